#include "src/cli/members.h"

#include <stdlib.h>

#include "src/base/mem.h"
#include "src/base/number.h"
#include "src/cli/command.h"
#include "src/zk/code.h"

/* For all servers together: to connect, to log in and to catch up. */
enum { OPEN_TIMEOUT_MS = 3000 };

struct member_sessions {
	struct session *sessions[1 + ZK_SERVERS_MAX];
	size_t count;
};

struct candidate {
	char *address;
	struct session *session; /* NULL for the server of the shell's own session */
	struct answer sync;
};

static void begin(struct shell *shell, const struct zk_server *server, char *chroot,
		  struct candidate *candidate)
{
	const struct zk_servers alone = {.servers = {*server}, .count = 1, .chroot = chroot};
	struct zk_request request;

	candidate->address = mem_printf(strchr(server->host, ':') ? "[%s]:%u" : "%s:%u",
					server->host, server->port);
	if (strcmp(candidate->address, members_current(shell)) == 0)
		return;
	candidate->session = session_open_like(shell->session, &alone);
	zk_request_sync(&request, bytes_of_text("/"));
	session_begin(candidate->session, &request, &candidate->sync);
}

static const char *reason_of(const struct answer *sync)
{
	if (sync->code == ZK_NOTREADONLY)
		return "it has no leader";
	if (sync->reason)
		return sync->reason;
	return sync->code == ZK_CONNECTIONLOSS ? "it does not answer" : zk_code_name(sync->code);
}

static void admit(struct shell *shell, struct candidate *candidate, msec_t end_ms)
{
	msec_t left_ms = number_max(end_ms - loop_now_ms(&shell->loop), 0);

	if (session_wait_for(candidate->session, &candidate->sync, left_ms) == ZK_OK) {
		shell->members->sessions[shell->members->count++] = candidate->session;
	} else {
		(void)shell_fail(shell, "Cannot ask %s: %s", candidate->address,
				 reason_of(&candidate->sync));
		session_end(candidate->session, true); /* a close could wait for it again */
	}
	answer_release(&candidate->sync);
}

static void open_others(struct shell *shell)
{
	struct candidate candidates[ZK_SERVERS_MAX] = {0};
	struct zk_servers servers;
	struct error why;
	msec_t end_ms;

	shell->members = mem_alloc(sizeof(*shell->members));
	*shell->members = (struct member_sessions){.sessions = {shell->session}, .count = 1};
	if (zk_servers_parse(shell->server, &servers, &why) < 0)
		return;
	for (size_t i = 0; i < servers.count; i++)
		begin(shell, &servers.servers[i], servers.chroot, &candidates[i]);
	end_ms = loop_now_ms(&shell->loop) + OPEN_TIMEOUT_MS;
	for (size_t i = 0; i < servers.count; i++) {
		if (candidates[i].session)
			admit(shell, &candidates[i], end_ms);
		free(candidates[i].address);
	}
	zk_servers_release(&servers);
}

struct session *members_get(struct shell *shell, size_t index)
{
	if (!shell->members && index == 0)
		return shell->session;
	if (!shell->members)
		open_others(shell);
	return index < shell->members->count ? shell->members->sessions[index] : NULL;
}

bool members_are_several(const struct shell *shell)
{
	const struct session *own = shell->members ? shell->members->sessions[0] : shell->session;

	return client_servers(session_client(own))->count > 1;
}

bool members_are_complete(struct shell *shell)
{
	const struct client *own = session_client(members_get(shell, 0));
	const struct session *other;
	size_t count = 1;

	for (; (other = members_get(shell, count)); count++) {
		if (strcmp(client_server(own), client_server(session_client(other))) == 0) {
			(void)shell_fail(shell, "A session has moved to %s: try again",
					 client_server(own));
			return false;
		}
	}
	return count == client_servers(own)->count;
}

const char *members_current(const struct shell *shell)
{
	return client_server(session_client(shell->session));
}

/* Members expire at different zxids, so what one keeps beyond its retention does not count. */
static bool may_reach_further(const struct ensemble_member *member, struct zk_past_moment start)
{
	const struct ensemble_history *history = &member->history;

	if (member->role == ENSEMBLE_STANDALONE || history->span_ms == 0)
		return false;
	return start.zxid < 0 || history->span_ms == ENSEMBLE_NOT_KNOWN ||
	       (history->first_zxid < start.zxid &&
		history->retain_ms > msec_wall() - start.time_ms);
}

bool members_warn_of_unasked(struct shell *shell, struct zk_past_moment start)
{
	struct ensemble_result result = command_survey(shell, shell->server);
	size_t asked_count = shell->members ? shell->members->count : 1;
	bool is_possible = false;

	if (result.source != ENSEMBLE_FROM_VIEW || asked_count < result.view.member_count)
		for (size_t i = 0; i < result.view.member_count; i++)
			is_possible |= may_reach_further(&result.view.members[i], start);
	ensemble_view_release(&result.view);
	if (is_possible)
		(void)shell_fail(shell, "A member that was not asked may have more history: run "
					"status, and list all members in -server");
	return is_possible;
}

void members_close(struct shell *shell)
{
	if (!shell->members)
		return;
	shell->session = shell->members->sessions[0];
	for (size_t i = 1; i < shell->members->count; i++)
		session_end(shell->members->sessions[i], false);
	free(shell->members);
	shell->members = NULL;
}
