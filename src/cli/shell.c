#include "src/cli/shell.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "src/base/mem.h"
#include "src/cli/command.h"
#include "src/cli/messages.h"
#include "src/cli/past.h"
#include "src/cli/rights.h"
#include "src/zk/code.h"

/* ---- what is printed ---- */

static void write_out(const struct shell *shell, struct bytes text)
{
	struct buf visible;

	if (!shell->is_terminal) {
		(void)fwrite(text.data, 1, bytes_size(text), stdout); /* main looks for errors */
		return;
	}
	buf_init(&visible, SIZE_MAX);
	show_for_terminal(&visible, text);
	(void)fwrite(visible.data, 1, visible.size, stdout);
	buf_release(&visible);
}

void shell_show_progress(struct shell *shell, const char *verb, size_t count, size_t known_count)
{
	enum { TICK_MS = 200, LINE_MS = 3000 };
	msec_t now_ms = msec_monotonic();
	bool is_terminal;

	if (now_ms - shell->tick_ms < TICK_MS)
		return;
	shell->tick_ms = now_ms;
	loop_turn(&shell->loop, false);
	is_terminal = isatty(STDERR_FILENO);
	if (!is_terminal && now_ms - shell->progress_ms < LINE_MS)
		return;
	shell_end_progress(shell);
	fprintf(stderr, "%s %zu of at least %zu znodes%s", verb, count, known_count,
		is_terminal ? "" : "\n");
	shell->has_progress_line = is_terminal;
	shell->progress_ms = now_ms;
}

void shell_end_progress(struct shell *shell)
{
	if (shell->has_progress_line)
		fputs("\r\033[K", stderr);
	shell->has_progress_line = false;
}

void shell_print(struct shell *shell)
{
	shell_end_progress(shell);
	write_out(shell, buf_bytes(&shell->out));
	buf_reset(&shell->out);
}

int shell_fail(struct shell *shell, const char *format, ...)
{
	va_list arguments;

	shell_end_progress(shell);
	fflush(stdout);
	va_start(arguments, format);
	vfprintf(stderr, format, arguments);
	va_end(arguments);
	fputc('\n', stderr);
	return SHELL_FAILED;
}

int shell_fail_code(struct shell *shell, const struct answer *answer, const char *path)
{
	struct buf text;

	buf_init(&text, SIZE_MAX);
	message_of_code(&text, answer->code, bytes_of_text(path));
	(void)shell_fail(shell, "%.*s", (int)text.size, (const char *)text.data);
	buf_release(&text);
	if (answer->reason)
		(void)shell_fail(shell, "%s", answer->reason);
	if (answer->code == ZK_NOAUTH)
		rights_note_refusal(shell, path);
	past_explain(shell, answer->code, path);
	return SHELL_FAILED;
}

char *shell_path(struct shell *shell, const char *path)
{
	struct buf text;
	bool is_bad;

	buf_init(&text, SIZE_MAX);
	is_bad = message_of_path(&text, bytes_of_text(path));
	if (is_bad)
		(void)shell_fail(shell, "%.*s", (int)text.size, (const char *)text.data);
	buf_release(&text);
	return is_bad ? NULL : session_path(shell->session, path);
}

int shell_require_znode(struct shell *shell, const char *path, bool watches, shell_ask_fn *ask)
{
	char *whole = shell_path(shell, path);
	struct zk_request request;
	struct answer answer;
	int status = SHELL_OK;

	if (!whole)
		return SHELL_FAILED;
	zk_request_get_data(&request, bytes_of_text(whole), watches);
	if (ask(shell->session, &request, &answer) != ZK_OK)
		status = shell_fail_code(shell, &answer, path);
	answer_release(&answer);
	free(whole);
	return status;
}

/* ---- the configuration ---- */

/*
 * Only this function sets the servers and their profile, so the credentials of a file that zkcli
 * has found can't reach a server that the file does not name. A failure changes neither.
 * given is NULL if the user has named no servers.
 */
static int choose_servers(struct shell *shell, const char *given)
{
	const char *server = given ? given : shell->config.server;
	char *named = config_file_match(&shell->config, server);
	bool uses_config = named || shell->settings->config_path;
	struct profile **profile = uses_config ? &shell->with_config : &shell->without_config;
	struct error why;

	if (!*profile)
		*profile = profile_new(shell->settings, uses_config ? &shell->config : NULL, &why);
	if (!*profile) {
		(void)shell_fail(shell, "%s", why.text);
		if (uses_config)
			(void)shell_fail(shell, "zkcli: the configuration is %s",
					 shell->config.path);
		free(named);
		return SETTINGS_INVALID;
	}
	free(shell->server);
	shell->server = mem_strdup(named && given && shell->config.has_server_key ? named : server);
	shell->may_write = config_file_allows(&shell->skipped_config, given, shell->server);
	shell->profile = *profile;
	shell->has_explained_setup = false;
	free(named);
	return SHELL_OK;
}

int shell_configure(struct shell *shell)
{
	const struct config_request request = {
		.path = shell->settings->config_path,
		.has_servers = shell->settings->server != NULL,
		.warn = message_warn,
	};
	struct error why;

	if (config_file_load(&shell->config, &shell->skipped_config, &request, &why) == 0)
		return choose_servers(shell, shell->settings->server);
	(void)shell_fail(shell, "%s", why.text);
	return SETTINGS_INVALID;
}

/* After a failure, the user learns once about a doubtful chroot, and about a file that was found.
 */
static void explain_setup(struct shell *shell)
{
	const char *advice = shell->server ? zk_servers_chroot_advice(shell->server) : NULL;
	const char *path = shell->config.path;

	if (shell->has_explained_setup)
		return;
	shell->has_explained_setup = true;
	if (advice)
		(void)shell_fail(shell, "zkcli: %s", advice);
	if (!path || shell->settings->config_path)
		return;
	if (shell->profile == shell->with_config)
		(void)shell_fail(shell, "zkcli: the configuration is %s", path);
	else if (!shell->session || zk_client_state(client_session(
					    session_client(shell->session))) != ZK_CLIENT_CONNECTED)
		(void)shell_fail(shell, "zkcli: %s was not used, because it is only for %s", path,
				 shell->config.server);
}

/* ---- the session ---- */

static bool is_shown(const struct shell *shell, const struct event *event)
{
	return shell->prints_watches && !(shell->settings->is_quiet && bytes_is_null(event->path));
}

static void on_event(const struct event *event, void *data)
{
	struct shell *shell = data;
	struct buf text;

	if (!is_shown(shell, event))
		return;
	if (shell->on_event_begins)
		shell->on_event_begins(shell->data);
	buf_init(&text, SIZE_MAX);
	show_event(&text, event);
	write_out(shell, buf_bytes(&text));
	fflush(stdout);
	buf_release(&text);
	if (shell->on_event_ends)
		shell->on_event_ends(shell->data);
}

static void end_session(struct shell *shell)
{
	session_end(shell->session, shell->has_ephemerals && !shell->is_ended);
	shell->session = NULL;
	shell->has_ephemerals = false;
}

static void begin_session(struct shell *shell, const struct zk_servers *servers, bool shows_events)
{
	const struct settings *settings = shell->settings;
	const struct session_options options = {
		.servers = servers,
		.client = {.timeout_ms = settings->timeout_ms,
			   .frame_size_max = shell->profile->frame_size_max,
			   .takes_read_only = settings->takes_read_only,
			   .begins_with_first = strcmp(shell->server, shell->config.server) == 0,
			   .waits_for_long_replies = true,
			   .awaits_readers = true,
			   .onexpire = ZK_ONEXPIRE_FAIL,
			   .tls = shell->profile->tls,
			   .sasl = shell->profile->sasl,
			   .server_principal = shell->profile->server_principal},
		.on_event = shows_events ? on_event : NULL,
		.data = shell,
	};

	shell->session = session_open(&shell->loop, &options);
}

static int log_in(struct shell *shell)
{
	const struct auth_file *auth = &shell->profile->auth;
	int error = 0;

	for (size_t i = 0; !error && i < auth->count; i++) {
		const char *login = auth->logins[i];
		size_t scheme_size = strcspn(login, ":");

		error = client_add_auth(session_client(shell->session),
					bytes_of(login, scheme_size),
					bytes_of_text(login + scheme_size + 1));
	}
	return error ? shell_fail(shell, "zkcli: the login can't be sent: %s", strerror(-error))
		     : SHELL_OK;
}

static int parse_servers(struct shell *shell, const char *server, struct zk_servers *ret_servers)
{
	struct error why;

	return zk_servers_parse(server, ret_servers, &why) < 0 ? shell_fail(shell, "%s", why.text)
							       : SHELL_OK;
}

int shell_check_servers(struct shell *shell, const char *server)
{
	struct zk_servers servers;

	if (parse_servers(shell, server, &servers) != SHELL_OK)
		return SHELL_FAILED;
	zk_servers_release(&servers);
	return SHELL_OK;
}

/* A mistyped connect string leaves the shell with its servers. */
static int change_servers(struct shell *shell, const char *server)
{
	return shell_check_servers(shell, server) == SHELL_OK ? choose_servers(shell, server)
							      : SHELL_FAILED;
}

int shell_connect(struct shell *shell, const char *server)
{
	struct zk_servers servers;
	int status = server ? change_servers(shell, server) : SHELL_OK;

	if (status == SHELL_OK)
		status = parse_servers(shell, shell->server, &servers);
	if (status != SHELL_OK)
		return status;
	/* Only the end of the program leaves ephemeral znodes to the session's timeout. */
	shell->has_ephemerals = false;
	end_session(shell);
	begin_session(shell, &servers, true);
	zk_servers_release(&servers);
	if (log_in(shell) != SHELL_OK)
		return SHELL_FAILED;
	if (shell->settings->waits_for_connection &&
	    !session_wait_connected(shell->session, shell->settings->timeout_ms, true))
		status = shell_fail(shell, "KeeperErrorCode = ConnectionLoss\n%s",
				    client_last_error(session_client(shell->session)));
	if (status != SHELL_OK)
		explain_setup(shell);
	return status;
}

struct session *shell_open_other(struct shell *shell, const char *server)
{
	struct session *own = shell->session, *other;
	const struct profile *profile = shell->profile;
	bool may_write = shell->may_write;
	char *own_server = mem_strdup(shell->server);
	struct zk_servers servers;
	int status;

	shell->session = NULL;
	status = change_servers(shell, server);
	if (status == SHELL_OK)
		status = parse_servers(shell, shell->server, &servers);
	if (status == SHELL_OK) {
		begin_session(shell, &servers, false);
		zk_servers_release(&servers);
		status = log_in(shell);
	}
	other = shell->session;
	free(shell->server);
	shell->server = own_server;
	shell->session = own;
	shell->profile = profile;
	shell->may_write = may_write;
	if (status == SHELL_OK)
		return other;
	session_end(other, true);
	return NULL;
}

void shell_leave_servers(struct shell *shell)
{
	if (!isatty(STDIN_FILENO))
		shell->is_ended = true;
	else if (session_is_alive(shell->session))
		session_close(shell->session);
}

/* ---- lines ---- */

static char **place(const struct shell *shell, size_t number)
{
	return (char **)&shell->history[number % SHELL_HISTORY_MAX];
}

const char *shell_line(const struct shell *shell, long number)
{
	if (number < 0 || (size_t)number > shell->line_count ||
	    shell->line_count - (size_t)number >= SHELL_HISTORY_MAX)
		return NULL;
	return *place(shell, (size_t)number);
}

char *shell_prompt(const struct shell *shell)
{
	return mem_printf("[zk: %s(%s) %zu] ", shell->server, session_state(shell->session),
			  shell->line_count);
}

void shell_set_line(struct shell *shell, const char *line)
{
	char **kept = place(shell, shell->line_count);
	char *copy = mem_strdup(line);

	free(*kept);
	*kept = copy;
}

void shell_run(struct shell *shell, const struct words *words)
{
	shell->status = command_run(shell, words);
	if (shell->status != SHELL_OK && !shell->is_ended)
		explain_setup(shell);
}

bool shell_is_comment(struct bytes line)
{
	const char *text = line.data;
	size_t at = 0;

	while (at < bytes_size(line) && (text[at] == ' ' || text[at] == '\t'))
		at++;
	return at < bytes_size(line) && text[at] == '#';
}

static bool is_connect(struct bytes line)
{
	char *text = bytes_dup(line);
	char word[sizeof("connect ")] = "";
	bool is_so = sscanf(text, "%8s", word) == 1 && strcmp(word, "connect") == 0;

	free(text);
	return is_so;
}

void shell_run_line(struct shell *shell, struct bytes line)
{
	struct words words;
	struct error why;
	char *text;

	if (shell_is_comment(line))
		return;
	if (words_parse(&words, line, &why) < 0) {
		shell->status = shell_fail(shell, "%s", why.text);
		if (is_connect(line))
			shell_leave_servers(shell);
	} else if (words.count == 0) {
		return;
	}
	text = bytes_dup(line);
	shell_set_line(shell, text);
	free(text);
	if (words.count > 0)
		shell_run(shell, &words);
	shell->line_count++;
	free(*place(shell, shell->line_count));
	*place(shell, shell->line_count) = NULL;
	words_release(&words);
}

/* ---- life ---- */

int shell_init(struct shell *shell, const struct settings *settings)
{
	int err;

	*shell = (struct shell){
		.settings = settings,
		.prints_watches = true,
		.is_terminal = isatty(STDOUT_FILENO),
	};
	buf_init(&shell->out, SIZE_MAX);
	err = loop_init(&shell->loop);
	if (err)
		return shell_fail(shell, "zkcli: %s", uv_strerror(err));
	return SHELL_OK;
}

void shell_release(struct shell *shell)
{
	shell->prints_watches = false; /* an end is no event, but for that which quit has printed */
	end_session(shell);
	for (size_t i = 0; i < SHELL_HISTORY_MAX; i++)
		free(shell->history[i]);
	free(shell->server);
	buf_release(&shell->out);
	(void)loop_release(&shell->loop); /* the program ends */
	profile_free(shell->with_config);
	profile_free(shell->without_config);
	config_file_release(&shell->config);
	config_file_release(&shell->skipped_config);
}
