#include "src/client/ensemble_survey.h"

#include <stdio.h>
#include <stdlib.h>

#include "src/base/mem.h"
#include "src/zk/ensemble_warnings.h"

/* How long the other servers get to answer after the leader's view has arrived. */
enum { GRACE_MS = 300, LISTED_GRACE_MS = 1000 };

struct question {
	struct ensemble_survey *survey;
	struct ensemble_query *query; /* NULL: it is over */
	struct ensemble_result result;
	char address[ENSEMBLE_ADDRESS_SIZE];
};

struct ensemble_survey {
	ensemble_on_result *on_result;
	void *data;
	bool has_tls;
	bool checks_listed;
	uv_timer_t grace;
	size_t open_count;
	size_t count;
	struct question questions[];
};

/* ---- choosing ---- */

static bool runs_alone(const struct ensemble_result *result)
{
	return result->view.member_count == 1 &&
	       result->view.members[0].role == ENSEMBLE_STANDALONE;
}

/* A standalone server knows nothing of the other servers of a connect string. */
static bool knows_members(const struct ensemble_result *result)
{
	return result->source == ENSEMBLE_FROM_VIEW && !runs_alone(result);
}

/* A leader's view, from the leader or a learner, cannot be improved by the other servers. */
static bool is_complete(const struct ensemble_result *result)
{
	return knows_members(result) && result->view.tolerated_failures != ENSEMBLE_NOT_KNOWN;
}

static bool serves(const struct ensemble_result *result)
{
	return result->source != ENSEMBLE_FROM_NOTHING &&
	       result->view.grade != ENSEMBLE_NOT_SERVING;
}

/* A server that serves says more about the ensemble than one that is cut off from it. */
static int rank_of(const struct ensemble_result *result)
{
	if (is_complete(result))
		return 5;
	if (knows_members(result))
		return serves(result) ? 4 : 2;
	if (runs_alone(result))
		return 1;
	return serves(result) ? 3 : result->source != ENSEMBLE_FROM_NOTHING;
}

static struct ensemble_result *find_best(struct question *questions, size_t count)
{
	struct ensemble_result *best = &questions[0].result;

	for (size_t i = 1; i < count; i++)
		if (rank_of(&questions[i].result) > rank_of(best))
			best = &questions[i].result;
	return best;
}

static void advise_on_source(struct ensemble_view *view, enum ensemble_source source)
{
	if (source == ENSEMBLE_FROM_SRVR_WITHOUT_LOGIN)
		ensemble_advise(
			view,
			"The server enforces authentication, and shows the ensemble only to a "
			"client that has logged in. Without a quorum no login is possible: "
			"use a client certificate, or read the server's status page.");
	else if (source == ENSEMBLE_FROM_SRVR_THEN_NOTHING && view->grade != ENSEMBLE_HEALTHY)
		ensemble_advise(view,
				"A server answered srvr, but not the request for its view of "
				"the ensemble. It may be overloaded: try again. The table shows "
				"the servers of the connect string, which may not be all members.");
	else if (source == ENSEMBLE_FROM_SRVR && view->grade != ENSEMBLE_HEALTHY)
		ensemble_advise(view,
				"Apache ZooKeeper reports only on itself. The table shows the "
				"servers of the connect string, which may not be all members.");
}

static void explain_silence(struct ensemble_view *view, bool has_tls)
{
	view->is_unanswered = true;
	ensemble_set_text(
		view->summary, sizeof(view->summary),
		bytes_of_text("No server answered, so the state of the ensemble is unknown."));
	if (has_tls)
		ensemble_advise(view, "This client uses TLS. If the servers are running, check the "
				      "certificates, and that the port is their secureClientPort.");
	else
		ensemble_advise(view,
				"This client does not use TLS. If the servers require it, use "
				"their secureClientPort and -client-configuration; see zkcli(1).");
}

/* One row for each server that was asked. */
static void combine(const struct question *questions, size_t count, struct ensemble_view *view)
{
	size_t serving_count = 0;

	ensemble_view_init(view);
	for (size_t i = 0; i < count; i++) {
		const struct ensemble_result *result = &questions[i].result;
		const struct ensemble_member *own =
			ensemble_find_row(&result->view, result->view.self);

		if (own)
			*ensemble_add(view, own->sid) = *own;
		serving_count += serves(result);
		if (result->source == ENSEMBLE_FROM_NOTHING &&
		    view->advice_count + 1 < ENSEMBLE_ADVICE_MAX)
			ensemble_advise(view, "%s", result->view.advice[0]);
		if (runs_alone(result) && view->advice_count + 1 < ENSEMBLE_ADVICE_MAX)
			ensemble_advise(
				view,
				"Server number %zu of the connect string runs alone, and shares "
				"no data with other servers.",
				i + 1);
	}
	if (serving_count == 0)
		view->grade = ENSEMBLE_NOT_SERVING;
	else if (serving_count < count)
		view->grade = ENSEMBLE_DEGRADED;
	(void)snprintf(view->summary, sizeof(view->summary),
		       "%zu of the %zu servers that were asked are serving.", serving_count, count);
}

static bool is_foreign(const struct ensemble_view *view, const struct ensemble_view *other)
{
	return view->ensemble_id != 0 && other->ensemble_id != 0 &&
	       view->ensemble_id != other->ensemble_id;
}

/* Returns NULL if the server's answer agrees with the view. */
static const char *find_contradiction(const struct ensemble_view *view,
				      const struct ensemble_result *result)
{
	const struct ensemble_view *other = &result->view;

	if (result->source == ENSEMBLE_FROM_NOTHING)
		return "does not answer.";
	if (runs_alone(result))
		return "runs alone, so its clients see another tree.";
	if (is_foreign(view, other))
		return "belongs to another ensemble, so its clients see another tree.";
	if (!serves(result))
		return view->grade == ENSEMBLE_NOT_SERVING ? NULL : "is not serving.";
	if (view->leader != ENSEMBLE_NOT_KNOWN && other->leader != ENSEMBLE_NOT_KNOWN &&
	    (view->leader != other->leader || view->epoch != other->epoch))
		return "has another leader. Unless the leader has just changed, it belongs to "
		       "another ensemble.";
	return NULL;
}

static void warn_of_listed(const struct question *questions, size_t count,
			   struct ensemble_view *view)
{
	view->listed_warnings = mem_alloc(count * sizeof(*view->listed_warnings));
	for (size_t i = 0; i < count; i++) {
		const char *contradiction = find_contradiction(view, &questions[i].result);
		struct ensemble_warning warning = {.kind = "listed"};

		if (!contradiction)
			continue;
		(void)snprintf(warning.text, sizeof(warning.text), "The listed server %.190s %s",
			       questions[i].address, contradiction); /* it fits */
		view->listed_warnings[view->listed_warning_count++] = warning;
	}
}

/* Apache's leaders do not list a server that follows them without being a member. */
static void add_joiner(struct ensemble_view *view, const struct ensemble_view *other,
		       const struct ensemble_member *own)
{
	struct ensemble_member *joiner;

	if (view->leader == ENSEMBLE_NOT_KNOWN || other->leader != view->leader ||
	    other->epoch != view->epoch)
		return;
	joiner = ensemble_add_joiner(view, own->sid);
	if (!joiner)
		return;
	*joiner = *own;
	joiner->is_voter = false;
}

/* Under a leader that does not pass them on, each server knows only its own history and checkup. */
static void add_own_reports(const struct question *questions, size_t count,
			    struct ensemble_view *view)
{
	for (size_t i = 0; i < count; i++) {
		const struct ensemble_view *other = &questions[i].result.view;
		const struct ensemble_member *own = ensemble_find_row(other, other->self);
		struct ensemble_member *member = ensemble_find_row(view, other->self);

		if (!own || !knows_members(&questions[i].result) || is_foreign(view, other))
			continue;
		if (!member) {
			add_joiner(view, other, own);
			continue;
		}
		/* This answer may come from a second server with the member's ID. */
		if (member->state == ENSEMBLE_IN_SYNC && !serves(&questions[i].result))
			continue;
		if (member->history.span_ms == ENSEMBLE_NOT_KNOWN)
			member->history = own->history;
		if (own->checkup.freshness == ENSEMBLE_CURRENT)
			member->checkup = own->checkup;
		if (own->state == ENSEMBLE_DIVERGED && ensemble_set_diverged(view, own->sid) &&
		    view->grade == ENSEMBLE_DEGRADED)
			(void)snprintf(view->summary, sizeof(view->summary),
				       "The tree of server %lld differs from another member's.",
				       (long long)own->sid); /* it fits */
	}
}

static bool has_all_checkups(const struct ensemble_view *view)
{
	for (size_t i = 0; i < view->member_count; i++)
		if (view->members[i].checkup.freshness != ENSEMBLE_CURRENT)
			return false;
	return true;
}

/* ---- asking ---- */

void ensemble_survey_cancel(struct ensemble_survey *survey)
{
	if (!survey)
		return;
	for (size_t i = 0; i < survey->count; i++) {
		ensemble_cancel(survey->questions[i].query);
		ensemble_view_release(&survey->questions[i].result.view);
	}
	uv_close((uv_handle_t *)&survey->grace, loop_free_data);
}

static void finish(struct ensemble_survey *survey)
{
	struct ensemble_result *best = find_best(survey->questions, survey->count);
	struct ensemble_result result;
	ensemble_on_result *on_result = survey->on_result;
	void *data = survey->data;

	if (survey->checks_listed && knows_members(best))
		warn_of_listed(survey->questions, survey->count, &best->view);
	result = *best;
	if (knows_members(best) || survey->count == 1)
		best->view = (struct ensemble_view){0}; /* the result owns it now */
	else
		combine(survey->questions, survey->count, &result.view);
	add_own_reports(survey->questions, survey->count, &result.view);
	advise_on_source(&result.view, result.source);
	if (result.source == ENSEMBLE_FROM_NOTHING)
		explain_silence(&result.view, survey->has_tls);
	ensemble_survey_cancel(survey);
	on_result(&result, data);
}

static void on_grace(uv_timer_t *timer)
{
	finish(timer->data);
}

static void on_answer(const struct ensemble_result *result, void *data)
{
	struct question *question = data;
	struct ensemble_survey *survey = question->survey;
	bool is_enough = !survey->checks_listed && has_all_checkups(&result->view);

	question->query = NULL;
	question->result = *result;
	if (--survey->open_count == 0 || (is_complete(result) && is_enough))
		finish(survey);
	else if (is_complete(result))
		(void)uv_timer_start(&survey->grace, on_grace,
				     survey->checks_listed ? LISTED_GRACE_MS : GRACE_MS,
				     0); /* always 0 */
}

struct ensemble_survey *ensemble_survey_begin(struct loop *loop, const struct zk_servers *servers,
					      struct tls_context *tls, struct client *client,
					      ensemble_on_result *on_result, void *data)
{
	struct ensemble_survey *survey =
		mem_zalloc(sizeof(*survey) + servers->count * sizeof(survey->questions[0]));

	survey->on_result = on_result;
	survey->data = data;
	survey->has_tls = tls;
	(void)uv_timer_init(&loop->uv, &survey->grace); /* always 0 */
	survey->grace.data = survey;
	survey->count = survey->open_count = servers->count;
	for (size_t i = 0; i < servers->count; i++) {
		const struct ensemble_request request = {.host = servers->servers[i].host,
							 .port = servers->servers[i].port,
							 .tls = tls,
							 .client = client};
		struct question *question = &survey->questions[i];

		question->survey = survey;
		question->query = ensemble_ask(loop, &request, on_answer, question);
		ensemble_set_text(question->address, sizeof(question->address),
				  bytes_of_text(ensemble_query_address(question->query)));
	}
	return survey;
}

void ensemble_survey_check_listed(struct ensemble_survey *survey)
{
	survey->checks_listed = true;
}
