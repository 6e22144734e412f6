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

/* The caller frees the result. It is NULL unless an old Apache server answers. */
static char *ask_old_version(const char *host, uint16_t port)
{
	const struct word_request request = {
		.host = host, .port = port, .word = "srvr", .timeout_ms = TIMEOUT_MS};
	char *text, *version = NULL;
	struct buf answer;
	struct error why;

	buf_init(&answer, ANSWER_SIZE_MAX);
	(void)word_ask_and_wait(&request, &answer, &why); /* without an answer nothing is known */
	text = bytes_dup(buf_bytes(&answer));
	buf_release(&answer);
	if (text && text_begins_with(text, VERSION_TITLE "3.") && !strstr(text, "-zkfs-")) {
		const char *number = text + strlen(VERSION_TITLE);

		if (strtol(number + strlen("3."), NULL, 10) < 10)
			version = mem_printf("%.*s", (int)strspn(number, "0123456789."), number);
	}
	free(text);
	return version;
}

/* server.ID=HOST:PORT:PORT:ROLE;HOST:PORT, as a leader writes it. */
static int check_member(struct shell *shell, char *line)
{
	const char *key = strsep(&line, "=");
	char *peer = strsep(&line, ";");
	const char *host;
	char *version;
	int64_t port;
	int status;

	if (!line)
		return SHELL_OK;
	host = cut_host(&line);
	if (host[strspn(host, "0.:")] == '\0')
		host = cut_host(&peer);
	if (!line || !number_parse(line, NUMBER_DIGITS, 1, UINT16_MAX, &port))
		return SHELL_OK;
	version = ask_old_version(host, (uint16_t)port);
	if (!version)
		return SHELL_OK;
	status = shell_fail(
		shell,
		"Arguments are not valid : %s runs Apache ZooKeeper %s, which can't read "
		"a server line with a TLS port; upgrade it first",
		key, version);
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
