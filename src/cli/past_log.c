/*
 * A member lists changes until it reaches a gap or the start of its history. The next member then
 * continues at that place. If none can, the walk skips to the newest older history that one has.
 */
#include "src/cli/past_log.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "src/cli/members.h"

struct walker {
	struct shell *shell;
	struct past_log *log;
	past_log_visit *visit;
	void *data;
	struct zk_past_question question; /* Its cursor only moves back. */
	bool has_moved;                   /* in this round of all members */
	bool has_failure;                 /* in this round */
	struct zk_past_moment older;      /* the newest that this round has heard of */
	size_t empty_page_count;
};

static bool is_before(struct zk_past_cursor a, struct zk_past_cursor b)
{
	return a.zxid < b.zxid || (a.zxid == b.zxid && a.index < b.index);
}

static bool move_to(struct walker *walker, struct zk_past_cursor cursor)
{
	if (!is_before(cursor, walker->question.cursor))
		return false;
	walker->question.cursor = cursor;
	return true;
}

static bool is_too_old(const struct past_log *log, zxid_t zxid, msec_t time_ms)
{
	return zxid < log->first_zxid || (time_ms > 0 && time_ms < log->first_ms);
}

/* ---- one member ---- */

static int take_end(struct walker *walker, const struct past_answer *answer)
{
	const struct zk_past_moment end = answer->past.log.end;
	struct past_log *log = walker->log;

	if (answer->past.log.older.zxid > walker->older.zxid)
		walker->older = answer->past.log.older;
	if (end.zxid < 0 || end.zxid > walker->question.cursor.zxid)
		return SHELL_OK;
	walker->has_moved |= move_to(walker, zk_past_after(end.zxid));
	log->end = end;
	return end.zxid == 0 || is_too_old(log, end.zxid, end.time_ms) ? PAST_LOG_STOP : SHELL_OK;
}

static int take_page(struct walker *walker, const struct past_answer *answer)
{
	const struct zk_past_log *page = &answer->past.log;
	struct past_log *log = walker->log;
	struct zk_past_change change;

	log->has_hidden |= page->has_hidden;
	log->page = page->changes;
	for (log->next_at = 0; zk_past_changes_next(&log->page, &log->next_at, &change);) {
		int status = is_too_old(log, change.zxid, change.time_ms)
				     ? PAST_LOG_STOP
				     : walker->visit(&change, walker->data);

		if (status != SHELL_OK)
			return status;
	}
	walker->has_moved |= move_to(walker, page->next);
	if (page->is_complete)
		return take_end(walker, answer);
	if (page->changes.count > 0) {
		walker->empty_page_count = 0;
	} else if (++walker->empty_page_count == log->empty_page_count_max) {
		log->has_missed = true;
		return PAST_LOG_STOP;
	}
	return page->next.zxid < log->first_zxid ? PAST_LOG_STOP : SHELL_OK;
}

/* Another member may have what this one can't read. Only the shell's own session must work. */
static int take_refusal(struct walker *walker, const struct past_answer *answer)
{
	struct shell *shell = walker->shell;

	if (past_is_lost(answer) && shell->session == members_get(shell, 0))
		return past_fail(shell, answer, NULL);
	if (answer->past.status != ZK_PAST_UNSUPPORTED &&
	    answer->past.status != ZK_PAST_OUT_OF_SPAN)
		walker->has_failure = true;
	return SHELL_OK;
}

/* SHELL_OK: this member has no more to give at the cursor. Its message is printed once. */
static int read_member(struct walker *walker, bool *is_described)
{
	struct shell *shell = walker->shell;
	bool is_verbose = walker->log->is_verbose, is_over = false;
	int status = SHELL_OK;

	while (status == SHELL_OK && !is_over) {
		struct past_answer answer;
		enum zk_past_status result = past_ask(shell, &walker->question, &answer);

		status = result == ZK_PAST_OK ? take_page(walker, &answer)
					      : take_refusal(walker, &answer);
		is_over = result != ZK_PAST_OK || answer.past.log.is_complete;
		if (status != SHELL_FAILED && is_over &&
		    ((is_verbose && !*is_described) || result == ZK_PAST_FAILED)) {
			(void)past_fail_at_member(shell, &answer);
			*is_described = true;
		}
		answer_release(&answer.wire);
	}
	if (status == PAST_LOG_STOP && is_verbose && !*is_described)
		past_name_member(shell);
	return status;
}

/* ---- all members ---- */

static void write_moment(struct buf *text, const char *before, struct zk_past_moment moment)
{
	buf_printf(text, "%s zxid 0x%" PRIx64 " (", before, (uint64_t)moment.zxid);
	zk_when_format_time(text, moment.time_ms);
	buf_append_text(text, ")");
}

static void report_missing(struct walker *walker)
{
	struct buf text;

	walker->log->has_missed = true;
	if (!walker->log->is_verbose || walker->log->end.zxid < 0)
		return;
	buf_init(&text, SIZE_MAX);
	if (walker->older.zxid >= 0)
		write_moment(&text, " after", walker->older);
	write_moment(&text, " up to", walker->log->end);
	(void)shell_fail(walker->shell, "No server that was asked has the changes%.*s",
			 (int)text.size, (const char *)text.data);
	buf_release(&text);
}

/* No member has the changes just before the cursor. */
static int skip(struct walker *walker)
{
	struct past_log *log = walker->log;
	const struct zk_past_moment older = walker->older;

	if (walker->has_failure)
		return SHELL_FAILED;
	if (older.zxid >= 0 || log->end.zxid < 0 || log->first_zxid || log->first_ms)
		report_missing(walker);
	if (older.zxid < 0 || !move_to(walker, zk_past_after(older.zxid))) {
		log->is_exhausted = true;
		return PAST_LOG_STOP;
	}
	log->end = older;
	return is_too_old(log, older.zxid, older.time_ms) ? PAST_LOG_STOP : SHELL_OK;
}

/* A server without a leader may lack the newest changes. */
static bool is_cut_off(const struct session *session)
{
	return zk_client_is_read_only(client_session(session_client(session)));
}

static int read_members(struct walker *walker, size_t first, bool is_described[])
{
	struct shell *shell = walker->shell;
	int status = SHELL_OK;

	walker->has_moved = walker->has_failure = false;
	walker->older = ZK_PAST_NO_MOMENT;
	for (size_t i = first; status == SHELL_OK && members_get(shell, i); i++) {
		shell->session = members_get(shell, i);
		status = read_member(walker, &is_described[i]);
	}
	return status;
}

int past_log_walk(struct shell *shell, struct past_log *log, past_log_visit *visit, void *data)
{
	struct walker walker = {.shell = shell, .log = log, .visit = visit, .data = data};
	bool is_described[1 + ZK_SERVERS_MAX] = {0};
	struct session *before = shell->session;
	int status = SHELL_OK;

	walker.question = (struct zk_past_question){
		.kind = ZK_PAST_LOG,
		.path = log->path,
		.is_recursive = log->is_recursive,
		.cursor = log->last_zxid ? zk_past_after(log->last_zxid) : ZK_PAST_NEWEST,
		.first_zxid = log->first_zxid,
	};
	log->has_missed = log->has_hidden = log->is_exhausted = false;
	log->end = ZK_PAST_NO_MOMENT;
	if (is_cut_off(members_get(shell, 0))) {
		status = read_members(&walker, 1, is_described);
		log->has_missed = status == SHELL_OK &&
				  walker.question.cursor.zxid >
					  zk_client_last_zxid(client_session(
						  session_client(members_get(shell, 0))));
	}
	while (status == SHELL_OK) {
		status = read_members(&walker, 0, is_described);
		if (status == SHELL_OK && !walker.has_moved)
			status = skip(&walker);
	}
	shell->session = before;
	return status == PAST_LOG_STOP ? SHELL_OK : status;
}
