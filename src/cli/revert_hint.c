/*
 * A zxid or a time from the log names the moment after its change, so a revert to that of a
 * deletion brings nothing back. One deleteall or rm -r can take many transactions, and the user
 * needs the moment before the first of them.
 */
#include "src/cli/revert_hint.h"

#include "src/cli/past_log.h"
#include "src/zk/opcode.h"

/* Deletes of one session belong together unless so much time passes between them. */
enum { PAUSE_MS = 10000 };

/* A hint is not worth a long wait. For an empty page, the server searches up to 16 MiB. */
enum { SEARCH_MS_MAX = 5000, EMPTY_PAGE_COUNT_MAX = 4 };

struct search {
	const struct plan *plan;
	msec_t named_ms; /* The user has named this time; it is -1 for a zxid or an age. */
	msec_t deadline_ms;
	/* These describe the oldest delete so far. */
	zxid_t zxid;
	msec_t time_ms;
	session_id_t session_id;
};

/* While the top exists, a deletion that the user has not named is no sign of a mistake. */
static bool is_meant(const struct search *search, const struct zk_past_change *change)
{
	return !search->plan->znodes->wanted.exists || change->zxid == search->plan->then_zxid ||
	       change->time_ms == search->named_ms;
}

static int visit(const struct zk_past_change *change, void *data)
{
	struct search *search = data;

	if (search->zxid ? change->time_ms < search->time_ms - PAUSE_MS : !is_meant(search, change))
		return PAST_LOG_STOP;
	if (msec_monotonic() > search->deadline_ms)
		return SHELL_FAILED;
	if (search->zxid && change->session_id != search->session_id)
		return SHELL_OK;
	/* A revert does not bring back the ephemerals that a session's end has deleted. */
	if (change->opcode != ZK_OP_DELETE || change->session_end)
		return PAST_LOG_STOP;
	search->zxid = change->zxid;
	search->time_ms = change->time_ms;
	search->session_id = change->session_id;
	return SHELL_OK;
}

zxid_t revert_find_deletion(const struct plan *plan, const char *when_text, bool *ret_is_certain)
{
	struct search search = {
		.plan = plan, .named_ms = -1, .deadline_ms = msec_monotonic() + SEARCH_MS_MAX};
	struct past_log log = {.path = bytes_of_text(plan->znodes->path),
			       .is_recursive = true,
			       .last_zxid = plan->then_zxid,
			       .empty_page_count_max = EMPTY_PAGE_COUNT_MAX};
	struct zk_when when;

	if (zk_when_parse(bytes_of_text(when_text), &when) == 0 && when.kind == ZK_WHEN_TIME)
		search.named_ms = when.value;
	*ret_is_certain =
		past_log_walk(plan->shell, &log, visit, &search) == SHELL_OK && !log.has_missed;
	return search.zxid;
}
