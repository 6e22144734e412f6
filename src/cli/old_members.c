#include "src/cli/old_members.h"

#include <stdlib.h>
#include <string.h>

#include "src/base/mem.h"
#include "src/base/number.h"
#include "src/base/text.h"
#include "src/cli/command.h"
#include "src/client/word.h"

enum { TIMEOUT_MS = 2000, ANSWER_SIZE_MAX = 64 << 10 };

#define VERSION_TITLE "Zookeeper version: "

bool old_members_are_affected(const char *lines)
{
	for (const char *at = lines; at && (at = strchr(at, ';'));) {
		at += 1 + strcspn(at + 1, ";,\n");
		if (*at == ';' && at[1] && !strchr(",\n", at[1]))
			return true;
	}
	return false;
}

/* Cuts "host:rest" or "[host]:rest" in place, and returns the host. */
static char *cut_host(char **text)
{
	char *host = **text == '[' ? strsep(text, "]") + 1 : NULL;
	char *before_colon = strsep(text, ":");

	return host ? host : before_colon;
}

static void on_answer(int error, const struct error *why, void *data)
{
	*(bool *)data = true; /* without an answer, the buffer has no version */
}

/* Returns what follows the title in the answer to srvr, or NULL. The caller frees it. */
static char *ask_version(struct shell *shell, const char *host, uint16_t port)
{
	const struct word_request request = {
		.host = host, .port = port, .word = "srvr", .timeout_ms = TIMEOUT_MS};
	char *text, *version = NULL;
	bool is_done = false;
	struct buf answer;

	buf_init(&answer, ANSWER_SIZE_MAX);
	loop_catch_up(&shell->loop);
	(void)word_ask(&shell->loop, &request, &answer, on_answer, &is_done); /* it ends itself */
	while (!is_done)
		loop_turn(&shell->loop, true);
	text = bytes_dup(buf_bytes(&answer));
	if (text && text_begins_with(text, VERSION_TITLE))
		version = mem_strdup(text + strlen(VERSION_TITLE));
	free(text);
	buf_release(&answer);
	return version;
}

static bool is_wildcard(const char *host)
{
	return host[strspn(host, "0.:")] == '\0';
}

static bool is_local(const char *host)
{
	return text_begins_with(host, "127.") || strcmp(host, "localhost") == 0 ||
	       strcmp(host + strspn(host, "0:"), "1") == 0;
}

/* The value of a line is HOST:PORT:PORT:ROLE[;HOST:PORT], as a leader writes it. */
static char *ask_member(struct shell *shell, char *value)
{
	char *peer = strsep(&value, ";");
	const char *host, *peer_host;
	int64_t port;

	if (!value)
		return NULL;
	peer_host = cut_host(&peer);
	host = cut_host(&value);
	if (is_wildcard(host))
		host = peer_host;
	/* Another server may listen at that address on this machine. */
	if (is_wildcard(host) || (is_local(host) && !is_local(peer_host)))
		return NULL;
	if (!value || !number_parse(value, NUMBER_DIGITS, 1, UINT16_MAX, &port))
		return NULL;
	return ask_version(shell, host, (uint16_t)port);
}

static bool is_old_apache(const char *version)
{
	return text_begins_with(version, "3.") && !strstr(version, "-zkfs-") &&
	       strtol(version + strlen("3."), NULL, 10) < 10;
}

static int check_member(struct shell *shell, char *line)
{
	const char *key = strsep(&line, "=");
	int status = SHELL_OK;
	char *version;

	if (!text_begins_with(key, "server."))
		return SHELL_OK;
	version = ask_member(shell, line);
	if (!version)
		(void)shell_fail(
			shell,
			"warning: the version of %s is unknown; Apache ZooKeeper before 3.10 "
			"can't read a server line with a TLS port",
			key);
	else if (is_old_apache(version))
		status =
			shell_fail(shell,
				   "Arguments are not valid : %s runs Apache ZooKeeper %.*s, which "
				   "can't read a server line with a TLS port; upgrade it first",
				   key, (int)strspn(version, "0123456789."), version);
	free(version);
	return status;
}

int old_members_check(struct shell *shell, struct bytes config)
{
	char *copy = bytes_dup(config);
	char *rest = old_members_are_affected(copy) ? NULL : copy;
	int status = SHELL_OK;

	while (rest && status == SHELL_OK)
		status = check_member(shell, strsep(&rest, "\n"));
	free(copy);
	return status;
}
