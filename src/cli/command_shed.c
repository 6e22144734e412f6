/*
 * The command shed (src/zk/shed.h). With a percentage, it asks one server to shed that share.
 *
 * Without one, it spreads the clients over the servers of the connect string. A client chooses its
 * next server by itself, and may choose a full one. So this takes several rounds, in each of which
 * the fullest server sheds what it has above the mean.
 */
#include <stdlib.h>
#include <string.h>

#include "src/base/mem.h"
#include "src/base/number.h"
#include "src/cli/command.h"
#include "src/cli/members.h"
#include "src/cli/rights.h"
#include "src/zk/code.h"
#include "src/zk/opcode.h"
#include "src/zk/shed.h"

enum {
	ROUNDS_PER_SERVER = 10,
	/* A server may exceed the mean by such a part of it. */
	TOLERANCE_SHARE = 10,
	/* Java's client waits up to two seconds before it reconnects. */
	RETURN_WAIT_MS = 3000,
	/* The wait is shorter if the missing clients are so few that they may have just left. */
	FEW_WAIT_MS = 1000,
	RETURN_POLL_MS = 50,
};

/* The movable connections of each server, in the order of members_get. */
struct spread {
	int64_t counts[1 + ZK_SERVERS_MAX];
	int32_t fixed_counts[1 + ZK_SERVERS_MAX]; /* the others */
	size_t server_count;
	int64_t total;
};

struct round {
	int64_t closed_count;
	int64_t missing_count; /* The servers together have so many fewer than before. */
};

static int fail_for(struct shell *shell, const char *server, int32_t code)
{
	if (code == ZK_NOAUTH) {
		rights_note_refusal(shell, NULL);
		return shell_fail(shell,
				  "shed: you need all permissions on /, and must be the super "
				  "user, be named in its ACL, or connect to localhost");
	}
	if (code == ZK_UNIMPLEMENTED)
		return shell_fail(shell,
				  "shed: %s runs Apache ZooKeeper, which can't shed connections "
				  "through its client port",
				  server);
	return shell_fail(shell, "shed: the request to %s has failed: %s", server,
			  zk_code_name(code));
}

static int ask(struct shell *shell, struct session *session, int64_t percentage,
	       struct zk_shed_result *ret_result)
{
	char *server = mem_strdup(client_server(session_client(session)));
	struct zk_request request;
	struct answer answer;
	int32_t code;
	int status;

	zk_request_init(&request, ZK_OP_SHED, ZK_INTENT_NONE);
	request.connection_bound = true;
	jute_write_int(&request.frame, (int32_t)percentage);
	code = session_ask(session, &request, &answer);
	if (code == ZK_OK)
		zk_shed_result_read(&answer.body, ret_result);
	if (code == ZK_OK && answer.body.error)
		code = ZK_MARSHALLINGERROR;
	status = code == ZK_OK ? SHELL_OK : fail_for(shell, server, code);
	answer_release(&answer);
	free(server);
	return status;
}

static const char *plural(int64_t count)
{
	return count == 1 ? "" : "s";
}

/* ---- one server ---- */

static int shed_share(struct shell *shell, int64_t percentage)
{
	struct zk_shed_result result = {0};

	if (ask(shell, shell->session, percentage, &result) != SHELL_OK)
		return SHELL_FAILED;
	buf_printf(&shell->out, "Closed %d of %d connection%s to %s.\n", result.closed_count,
		   result.movable_count, plural(result.movable_count), members_current(shell));
	if (result.fixed_count > 0)
		buf_printf(&shell->out, "Another %d can't move.\n", result.fixed_count);
	shell_print(shell);
	return SHELL_OK;
}

/* ---- all servers ---- */

static bool lists_each_server_once(struct shell *shell)
{
	const struct zk_servers *list = client_servers(session_client(shell->session));

	for (size_t i = 0; i < list->count; i++) {
		const struct zk_server *server = &list->servers[i];

		for (size_t j = 0; j < i; j++) {
			if (server->port != list->servers[j].port ||
			    strcmp(server->host, list->servers[j].host) != 0)
				continue;
			(void)shell_fail(shell, "shed: port %u of %s is listed twice in -server",
					 server->port, server->host);
			return false;
		}
	}
	return true;
}

static bool count_connections(struct shell *shell, struct spread *ret_spread)
{
	struct spread spread = {0};
	struct zk_shed_result result = {0};
	struct session *session;

	if (!members_are_complete(shell))
		return false;
	while ((session = members_get(shell, spread.server_count))) {
		if (ask(shell, session, 0, &result) != SHELL_OK)
			return false;
		spread.fixed_counts[spread.server_count] = result.fixed_count;
		spread.counts[spread.server_count++] = result.movable_count;
		spread.total += result.movable_count;
	}
	*ret_spread = spread;
	return true;
}

/* It is rounded up. */
static int64_t mean_of(const struct spread *spread)
{
	int64_t count = number_max((int64_t)spread->server_count, 1);

	return (spread->total + count - 1) / count;
}

static size_t find_fullest(const struct spread *spread)
{
	size_t fullest = 0;

	for (size_t i = 1; i < spread->server_count; i++)
		if (spread->counts[i] > spread->counts[fullest])
			fullest = i;
	return fullest;
}

static bool is_even(const struct spread *spread)
{
	int64_t mean = mean_of(spread);

	return spread->counts[find_fullest(spread)] <= mean + mean / TOLERANCE_SHARE;
}

static bool shed_excess(struct shell *shell, const struct spread *spread, struct round *ret_round)
{
	size_t fullest = find_fullest(spread);
	int64_t count = number_max(spread->counts[fullest], 1), excess = count - mean_of(spread);
	struct zk_shed_result result = {0};

	if (ask(shell, members_get(shell, fullest), (excess * 100 + count / 2) / count, &result) !=
	    SHELL_OK)
		return false;
	*ret_round = (struct round){.closed_count = result.closed_count};
	return true;
}

/* Other clients come and go meanwhile, so a few missing ones mean nothing. */
static bool has_lost_clients(const struct round *round)
{
	return round->missing_count > (round->closed_count + 1) / 2;
}

static bool await_return(struct shell *shell, struct spread *spread, struct round *round)
{
	msec_t begin_ms = loop_now_ms(&shell->loop);
	int64_t total = spread->total;

	do {
		session_pause(shell->session, RETURN_POLL_MS);
		if (!count_connections(shell, spread))
			return false;
		round->missing_count = total - spread->total;
	} while (round->missing_count > 0 &&
		 loop_now_ms(&shell->loop) - begin_ms <
			 (has_lost_clients(round) ? RETURN_WAIT_MS : FEW_WAIT_MS));
	return true;
}

static void print_spread(struct shell *shell, const struct spread *first, const struct spread *last)
{
	for (size_t i = 0; i < last->server_count; i++) {
		buf_printf(&shell->out, "%s had %lld connection%s, and has %lld.",
			   client_server(session_client(members_get(shell, i))),
			   (long long)first->counts[i], plural(first->counts[i]),
			   (long long)last->counts[i]);
		if (last->fixed_counts[i] > 0)
			buf_printf(&shell->out, " Another %d can't move.", last->fixed_counts[i]);
		buf_append_text(&shell->out, "\n");
	}
	shell_print(shell);
}

static int spread_clients(struct shell *shell)
{
	struct spread first, last;
	struct round round = {0};

	if (!lists_each_server_once(shell) || !count_connections(shell, &first))
		return SHELL_FAILED;
	last = first;
	for (size_t left = ROUNDS_PER_SERVER * first.server_count; left > 0 && !is_even(&last);
	     left--) {
		struct spread before = last;

		if (!shed_excess(shell, &before, &round) || !await_return(shell, &last, &round))
			return SHELL_FAILED;
		if (has_lost_clients(&round))
			break; /* no more are disturbed */
		if (memcmp(last.counts, before.counts, sizeof(last.counts)) == 0)
			break; /* these clients know no other server */
	}
	print_spread(shell, &first, &last);
	if (has_lost_clients(&round))
		(void)shell_fail(shell, "shed: %lld %s not returned to these servers",
				 (long long)round.missing_count,
				 round.missing_count == 1 ? "client has" : "clients have");
	if (!is_even(&last))
		return shell_fail(shell, "shed: the spread is still uneven; check that the clients "
					 "know all servers, and try again");
	return SHELL_OK;
}

int command_shed(struct shell *shell, const struct arguments *arguments)
{
	const char *operand = arguments->operands[0];
	int64_t percentage = 0;

	if (operand && !number_parse(operand, NUMBER_DIGITS, 0, 100, &percentage))
		return shell_fail(shell, "shed: %s is not a percentage from 0 to 100", operand);
	if (operand && members_are_several(shell))
		return shell_fail(shell,
				  "shed: a percentage is for one server; name it in -server");
	if (!operand && !members_are_several(shell))
		return shell_fail(shell, "shed: give a percentage, or list all servers in -server");
	if (!session_wait_connected(shell->session, shell->settings->timeout_ms, false))
		return shell_fail(shell, "shed: no server accepts a session: %s",
				  client_last_error(session_client(shell->session)));
	return operand ? shed_share(shell, percentage) : spread_clients(shell);
}
