#include "src/cli/voters.h"

#include <stdlib.h>
#include <string.h>

#include "src/base/mem.h"
#include "src/base/number.h"
#include "src/base/text.h"
#include "src/cli/command.h"
#include "src/io/conn.h"

enum { CONNECT_TIMEOUT_MS = 2000, PENDING = 1 };

static void on_connected(struct conn *conn, void *data)
{
	*(int *)data = 0;
	conn_close(conn);
}

/* A connection needs a reader, although this one is closed before it reads. */
static size_t on_bytes(struct conn *conn, struct bytes bytes, void *data)
{
	return bytes_size(bytes);
}

static void on_closed(struct conn *conn, int error, void *data)
{
	*(int *)data = error;
}

static int try_port(struct loop *loop, const char *host, uint16_t port)
{
	static const struct conn_callbacks callbacks = {
		.on_connected = on_connected, .on_bytes = on_bytes, .on_closed = on_closed};
	static const struct conn_options options = {.callbacks = &callbacks};
	int result = PENDING;

	loop_catch_up(loop);
	(void)conn_connect(loop, host, port, CONNECT_TIMEOUT_MS, &options, &result);
	while (result == PENDING)
		loop_turn(loop, true);
	return result;
}

/* Cuts off what follows the last colon, and returns it. */
static char *cut_last(char *text)
{
	char *colon = strrchr(text, ':');

	if (!colon)
		return text + strlen(text);
	*colon = '\0';
	return colon + 1;
}

/* [server.]ID=HOST:PORT:PORT[:ROLE][|MORE ADDRESSES][;CLIENT ADDRESS] */
static void look_at(struct shell *shell, char *line)
{
	const char *key = text_trim(strsep(&line, "="), " \t");
	char *address = line ? text_trim(strsep(&line, "|;"), " \t") : NULL;
	int64_t port;
	int error;

	if (!address || strcasestr(address, ":observer"))
		return;
	if (strcasestr(address, ":participant"))
		(void)cut_last(address);
	if (!number_parse(cut_last(address), NUMBER_SIGN, 1, UINT16_MAX, &port) ||
	    !*cut_last(address))
		return;
	address = text_trim(address, "[]");
	error = try_port(&shell->loop, address, (uint16_t)port);
	if (error)
		(void)shell_fail(shell,
				 "warning: the voter %s is not running, or can't be reached from "
				 "here (%s, election port %d: %s). A voter that is not running "
				 "counts as a failed one.",
				 key, address, (int)port, strerror(-error));
}

void voters_warn_of_absent(struct shell *shell, const char *lines)
{
	char *copy = mem_strdup(lines ? lines : "");
	char *rest = copy;

	while (rest)
		look_at(shell, strsep(&rest, ",\n"));
	free(copy);
}
