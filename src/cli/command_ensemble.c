/* The commands about the ensemble as a whole: status and handover. */
#include "src/base/number.h"
#include "src/cli/command.h"
#include "src/cli/rights.h"
#include "src/client/ensemble_survey.h"
#include "src/zk/code.h"
#include "src/zk/ensemble_text.h"
#include "src/zk/opcode.h"

enum { STATUS_HEALTHY = 0, STATUS_DEGRADED = 1, STATUS_NOT_SERVING = 2 };

/* Longer than a leader tries (replica/zab/handover.c), with time for the new epoch. */
enum { HANDOVER_WAIT_MS = 8000, HANDOVER_POLL_MS = 50 };

/* ---- asking ---- */

struct waiting {
	bool is_done;
	struct ensemble_result result;
};

static void on_result(const struct ensemble_result *result, void *data)
{
	*(struct waiting *)data = (struct waiting){.is_done = true, .result = *result};
}

static struct ensemble_result run_survey(struct shell *shell, const char *server,
					 bool checks_listed)
{
	struct client *client = shell->session ? session_client(shell->session) : NULL;
	struct waiting waiting = {0};
	struct ensemble_view *view = &waiting.result.view;
	struct ensemble_survey *survey;
	struct zk_servers servers;
	struct error why;

	if (zk_servers_parse(server, &servers, &why) < 0) {
		ensemble_view_init(view);
		view->grade = ENSEMBLE_NOT_SERVING;
		ensemble_set_text(view->summary, sizeof(view->summary), bytes_of_text(why.text));
		return waiting.result;
	}
	loop_catch_up(&shell->loop);
	survey = ensemble_survey_begin(&shell->loop, &servers, shell->profile->tls, client,
				       on_result, &waiting);
	if (checks_listed)
		ensemble_survey_check_listed(survey);
	while (!waiting.is_done)
		loop_turn(&shell->loop, true);
	zk_servers_release(&servers);
	return waiting.result;
}

struct ensemble_result command_survey(struct shell *shell, const char *server)
{
	return run_survey(shell, server, false);
}

/* A session costs the ensemble two writes, so one is opened only if a server demands a login. */
static void take_view(struct shell *shell, bool checks_listed, struct ensemble_view *ret_view)
{
	struct ensemble_result result = run_survey(shell, shell->server, checks_listed);
	bool prints_watches = shell->prints_watches;

	if (result.source == ENSEMBLE_FROM_SRVR_WITHOUT_LOGIN &&
	    result.view.grade != ENSEMBLE_NOT_SERVING) {
		shell->prints_watches = false; /* the session's events would spoil the output */
		if ((shell->session || shell_connect(shell, NULL) == SHELL_OK) &&
		    session_wait_connected(shell->session, ENSEMBLE_QUERY_TIMEOUT_MS, false)) {
			ensemble_view_release(&result.view);
			result = run_survey(shell, shell->server, checks_listed);
		}
		shell->prints_watches = prints_watches;
	}
	*ret_view = result.view;
}

/* ---- status ---- */

int command_status(struct shell *shell, const struct arguments *arguments)
{
	struct ensemble_view view;

	take_view(shell, true, &view);
	if (view.member_count == 0)
		(void)shell_fail(shell, "%s", view.summary); /* the connect string is wrong */
	else if (arguments_have_any(arguments))
		ensemble_write_json(&shell->out, &view);
	else
		ensemble_write_report(&shell->out, &view);
	shell_print(shell);
	ensemble_view_release(&view);
	if (view.grade == ENSEMBLE_NOT_SERVING)
		return STATUS_NOT_SERVING;
	return view.grade == ENSEMBLE_HEALTHY ? STATUS_HEALTHY : STATUS_DEGRADED;
}

/* ---- handover ---- */

/* A member that is short of memory would soon hand over again. */
static bool is_better_target(const struct ensemble_member *member,
			     const struct ensemble_member *best)
{
	bool is_short = ensemble_has_warning(&member->checkup, "memory");

	if (is_short != ensemble_has_warning(&best->checkup, "memory"))
		return !is_short;
	return member->zxid >= best->zxid;
}

/* The best follower that can take over; ENSEMBLE_NOT_KNOWN if there is none. */
static int64_t choose_target(const struct ensemble_view *view)
{
	const struct ensemble_member *best = NULL;
	char why[ENSEMBLE_TEXT_SIZE];

	for (size_t i = 0; i < view->member_count; i++) {
		const struct ensemble_member *member = &view->members[i];

		if (ensemble_can_hand_over(view, member->sid, why) &&
		    (!best || is_better_target(member, best)))
			best = member;
	}
	return best ? best->sid : ENSEMBLE_NOT_KNOWN;
}

static int fail_for_all(struct shell *shell, const struct ensemble_view *view)
{
	char why[ENSEMBLE_TEXT_SIZE];

	(void)shell_fail(shell, "handover: no server can take over");
	for (size_t i = 0; i < view->member_count; i++) {
		const struct ensemble_member *member = &view->members[i];

		if (member->sid == view->leader || ensemble_can_hand_over(view, member->sid, why))
			continue;
		(void)shell_fail(shell, "handover: %s", why);
		if (member->obstacle == ENSEMBLE_OBSTACLE_UNKNOWN)
			break; /* the reason is the same for all */
	}
	return SHELL_FAILED;
}

/* A reply that is lost may be the first sign of success, so the caller goes on then. */
static int request_handover(struct shell *shell, int64_t target)
{
	struct zk_request request;
	struct answer answer;
	int status = SHELL_OK;

	zk_request_init(&request, ZK_OP_HANDOVER, ZK_INTENT_NONE);
	request.connection_bound = true;
	jute_write_long(&request.frame, target);
	(void)session_ask(shell->session, &request, &answer); /* the answer has the code */
	if (answer.code == ZK_NOAUTH) {
		status = shell_fail(shell, "handover: only the super user may move the leadership");
		rights_note_refusal(shell, NULL);
	} else if (answer.code != ZK_OK && answer.code != ZK_CONNECTIONLOSS) {
		status = shell_fail_code(shell, &answer, NULL);
	}
	answer_release(&answer);
	return status;
}

static int report_leader(struct shell *shell, const struct ensemble_view *view)
{
	buf_printf(&shell->out, "Server %lld leads in epoch %lld.\n", (long long)view->leader,
		   (long long)view->epoch);
	shell_print(shell);
	return SHELL_OK;
}

static int report_outcome(struct shell *shell, const struct ensemble_view *view, int64_t target)
{
	char why[ENSEMBLE_TEXT_SIZE];

	if (view->leader == target)
		return report_leader(shell, view);
	if (view->leader == ENSEMBLE_NOT_KNOWN)
		return shell_fail(shell, "handover: no leader is seen now; run status");
	return shell_fail(shell,
			  "handover: server %lld has not taken over, and server %lld leads: %s",
			  (long long)target, (long long)view->leader,
			  ensemble_can_hand_over(view, target, why) ? "its log may say why" : why);
}

static int await_leader(struct shell *shell, int64_t target, int64_t old_epoch)
{
	msec_t end_ms = loop_now_ms(&shell->loop) + HANDOVER_WAIT_MS;
	struct ensemble_view view = {0};
	int status;

	do {
		ensemble_view_release(&view);
		session_pause(shell->session, HANDOVER_POLL_MS);
		take_view(shell, false, &view);
	} while (view.epoch <= old_epoch && loop_now_ms(&shell->loop) < end_ms);
	status = report_outcome(shell, &view, target);
	ensemble_view_release(&view);
	return status;
}

static int hand_over(struct shell *shell, const struct ensemble_view *view, int64_t target)
{
	char why[ENSEMBLE_TEXT_SIZE];
	int status;

	if (view->member_count == 1)
		return shell_fail(shell, "handover: there is no other server");
	if (target == ENSEMBLE_NOT_KNOWN)
		target = choose_target(view);
	if (target == ENSEMBLE_NOT_KNOWN)
		return fail_for_all(shell, view);
	if (target == view->leader)
		return report_leader(shell, view);
	if (!ensemble_can_hand_over(view, target, why))
		return shell_fail(shell, "handover: %s", why);
	status = request_handover(shell, target);
	return status == SHELL_OK ? await_leader(shell, target, view->epoch) : status;
}

int command_handover(struct shell *shell, const struct arguments *arguments)
{
	struct client *client = session_client(shell->session);
	int64_t target = ENSEMBLE_NOT_KNOWN;
	struct ensemble_result result;
	int status;

	if (arguments->count > 0 &&
	    !number_parse(arguments->operands[0], NUMBER_SIGN, 0, INT64_MAX, &target))
		return shell_fail(shell, "handover: %s is not a server ID", arguments->operands[0]);
	if (!session_wait_connected(shell->session, shell->settings->timeout_ms, false))
		return shell_fail(shell, "handover: no server accepts a session: %s",
				  client_last_error(client));
	result = command_survey(shell, client_server(client));
	if (result.source == ENSEMBLE_FROM_VIEW)
		status = hand_over(shell, &result.view, target);
	else if (result.source == ENSEMBLE_FROM_SRVR)
		status = shell_fail(
			shell,
			"handover: %s runs Apache ZooKeeper; connect to a member that runs zkfsd",
			client_server(client));
	else if (result.source == ENSEMBLE_FROM_SRVR_THEN_NOTHING)
		status = shell_fail(shell, "handover: %s did not report on the ensemble; try again",
				    client_server(client));
	else if (result.source == ENSEMBLE_FROM_NOTHING)
		status = shell_fail(shell, "handover: %s", result.view.advice[0]);
	else
		status = shell_fail(shell, "handover: the server demands a login");
	ensemble_view_release(&result.view);
	return status;
}
