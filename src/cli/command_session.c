/* The commands about the shell itself, its session, and who we are. */
#include <inttypes.h>
#include <string.h>

#include "src/base/number.h"
#include "src/cli/command.h"
#include "src/zk/code.h"
#include "src/zk/version.h"

/* How many lines history shows besides its own. */
enum { LINES_BEFORE = 10 };

int command_connect(struct shell *shell, const struct arguments *arguments)
{
	return shell_connect(shell, arguments->operands[0]);
}

int command_close(struct shell *shell, const struct arguments *arguments)
{
	session_close(shell->session);
	return SHELL_OK;
}

int command_quit(struct shell *shell, const struct arguments *arguments)
{
	if (shell->session && session_is_alive(shell->session)) {
		(void)session_wait_connected(shell->session, shell->settings->timeout_ms, false);
		session_close(shell->session);
	}
	shell->is_ended = true;
	return shell->status;
}

int command_history(struct shell *shell, const struct arguments *arguments)
{
	long last = (long)shell->line_count;

	for (long i = last > LINES_BEFORE ? last - LINES_BEFORE : 0; i <= last; i++) {
		const char *line = shell_line(shell, i);

		buf_printf(&shell->out, "%ld - %s\n", i, line ? line : "null");
	}
	shell_print(shell);
	return SHELL_OK;
}

static int run_again(struct shell *shell, const char *line)
{
	struct words words;
	struct error why;
	int status;

	if (words_parse(&words, bytes_of_text(line), &why) < 0)
		return shell_fail(shell, "%s", why.text);
	if (words.count > 0 && strcmp(words.items[0], "redo") == 0) {
		status = shell_fail(shell, "No redoing redos");
	} else {
		shell_set_line(shell, line);
		status = words.count > 0 ? command_run(shell, &words) : SHELL_OK;
	}
	words_release(&words);
	return status;
}

int command_redo(struct shell *shell, const struct arguments *arguments)
{
	int64_t number;
	const char *line;

	if (arguments->count == 0)
		return SHELL_OK;
	if (!number_parse(arguments->operands[0], NUMBER_SIGN, 0, (int64_t)shell->line_count - 1,
			  &number))
		return shell_fail(shell, "Command index out of range");
	line = shell_line(shell, (long)number);
	return line ? run_again(shell, line) : shell_fail(shell, "Command index out of range");
}

int command_printwatches(struct shell *shell, const struct arguments *arguments)
{
	if (arguments->count > 0) {
		shell->prints_watches = strcmp(arguments->operands[0], "on") == 0;
		return SHELL_OK;
	}
	buf_printf(&shell->out, "printwatches is %s\n", shell->prints_watches ? "on" : "off");
	shell_print(shell);
	return SHELL_OK;
}

int command_version(struct shell *shell, const struct arguments *arguments)
{
	buf_printf(&shell->out, "ZooKeeper CLI version: %s\n", zk_version);
	shell_print(shell);
	return SHELL_OK;
}

/* What the server says to it comes with the next command. */
int command_addauth(struct shell *shell, const struct arguments *arguments)
{
	int err = client_add_auth(
		session_client(shell->session), bytes_of_text(arguments->operands[0]),
		arguments->count > 1 ? bytes_of_text(arguments->operands[1]) : BYTES_NULL);

	if (err)
		return shell_fail(shell, "addauth: %s", strerror(-err));
	return SHELL_OK;
}

static void show_clients(struct buf *text, struct jute_reader *reader)
{
	int32_t count = jute_read_count(reader, ZK_CLIENT_INFO_SIZE_MIN);
	struct zk_client_info info;

	buf_append_text(text, "Auth scheme: User\n");
	for (int32_t i = 0; i < count; i++) {
		zk_client_info_read(reader, &info);
		if (reader->error)
			return;
		buf_printf(text, "%.*s: %.*s\n", (int)bytes_size(info.scheme),
			   (const char *)info.scheme.data, (int)bytes_size(info.user),
			   (const char *)info.user.data);
	}
}

int command_whoami(struct shell *shell, const struct arguments *arguments)
{
	struct zk_request request;
	struct answer answer;
	int status = SHELL_OK;

	zk_request_who_am_i(&request);
	if (session_ask(shell->session, &request, &answer) == ZK_OK) {
		show_clients(&shell->out, &answer.body);
		shell_print(shell);
	} else {
		status = shell_fail_code(shell, &answer, NULL);
	}
	answer_release(&answer);
	return status;
}
