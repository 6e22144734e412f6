/*
 * The answer to ZK_CHANGED_PATH (src/zk/changed.h). One scan of the history collects the paths.
 *
 * A record has the ACL from before its change. So the records of a path, together with its ACL at
 * the end, show every ACL that it has had meanwhile. Only that last one is looked up, because each
 * lookup waits for the loop.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "replica/driver/past_job.h"
#include "replica/history/block.h"
#include "src/base/map.h"
#include "src/base/mem.h"
#include "src/base/number.h"
#include "src/zk/changed.h"
#include "src/zk/opcode.h"
#include "src/zk/path.h"

/* Beyond one of these limits, the question is refused. */
enum {
	SEARCH_SIZE_MAX = 8 << 20,
	PATHS_SIZE_MAX = 512 << 10,
	LOOKUP_COUNT_MAX = 256,
};

/* The time of a change may be so much later than the moment when a client saw it. */
enum { OWN_CLOCK_SLACK_MS = 20, LEADER_CLOCK_SLACK_MS = 2000 };

static const char foreign[] = ZK_CHANGED_FOREIGN;

/* The znode of a path after the last transaction. */
enum outcome { NOT_LOOKED_UP, MISSING, READABLE, UNREADABLE };

/* A path that has changed, or lies above one that has. */
struct trace {
	struct map_entry by_path;
	struct zk_changed_znode znode;
	bool has_changed;
	bool was_readable; /* Both tell of the ACLs in its records. */
	bool was_unreadable;
	enum outcome outcome;
	char path[];
};

struct search {
	const struct past_job *job;
	struct undo_log_reader *reader;
	const struct zk_changed_question *question;
	struct map traces;
	size_t paths_size;
	size_t lookup_count;
	const char *refusal; /* A message of the history could name a hidden znode. */
	struct error ignored;
};

static bool refuse(struct search *search, const char *why)
{
	search->refusal = why;
	return false;
}

static bool refuse_for(struct search *search, int error)
{
	return refuse(search, error == -ERANGE ? "the history does not reach back that far"
					       : "the history cannot be read");
}

static bool may_read(const struct search *search, const struct zk_acls *acls)
{
	return past_granted(search->job, acls, ZK_PERM_READ) != 0;
}

static bool count_lookup(struct search *search)
{
	return ++search->lookup_count <= LOOKUP_COUNT_MAX ||
	       refuse(search, "there are too many ACLs to check");
}

/* NULL after a refusal. */
static struct trace *trace_of(struct search *search, struct bytes path)
{
	struct map_entry *entry = map_find(&search->traces, path);
	size_t size = bytes_size(path);
	struct trace *trace;

	if (entry)
		return map_item(entry, struct trace, by_path);
	search->paths_size += size;
	if (search->traces.count == ZK_CHANGED_COUNT_MAX || search->paths_size > PATHS_SIZE_MAX) {
		(void)refuse(search, "too many znodes have changed");
		return NULL;
	}
	trace = mem_zalloc(sizeof(*trace) + size);
	memcpy(trace->path, path.data, size);
	trace->znode.path = bytes_of(trace->path, size);
	trace->znode.czxid = INT64_MAX;
	map_insert(&search->traces, &trace->by_path, trace->znode.path);
	return trace;
}

static bool is_top(const struct search *search, struct bytes path)
{
	return bytes_equal(path, search->question->path);
}

/* ---- the scan ---- */

static bool note_parent(struct search *search, struct bytes path)
{
	struct trace *parent;

	if (is_top(search, path))
		return true;
	parent = trace_of(search, zk_path_parent(path));
	if (parent)
		parent->has_changed = true;
	return parent != NULL;
}

static bool note_change(struct search *search, const struct undo_log_change *change)
{
	bool is_readable = may_read(search, &change->acls);
	bool is_of_acl = change->opcode == ZK_OP_SET_ACL;
	bool is_of_value = change->opcode == ZK_OP_SET_DATA;
	struct trace *trace;

	if (granted_at(&search->job->granted, change->path) == ZK_RIGHT_NONE)
		return true;
	/* The history has looked up an ACL that the record omits. */
	if (change->acls.encoded.size >= UNDO_LOG_LONG_SIZE && !count_lookup(search))
		return false;
	if (is_readable ? search->question->is_only_unreported && !is_of_acl : is_of_value)
		return true;
	trace = trace_of(search, change->path);
	if (!trace)
		return false;
	trace->has_changed |= is_readable || is_of_acl;
	trace->was_readable |= is_readable;
	trace->was_unreadable |= !is_readable;
	if (is_readable)
		trace->znode.czxid = number_min(trace->znode.czxid, change->czxid);
	if (trace->znode.kind != ZK_CHANGED_ACL)
		trace->znode.kind = is_of_acl ? ZK_CHANGED_ACL : ZK_CHANGED_ZNODE;
	return is_of_acl || is_of_value || note_parent(search, change->path);
}

static bool scan(struct search *search)
{
	struct undo_log_query query = {.path = search->question->path,
				       .is_recursive = true,
				       .is_forward = true,
				       .place = {.zxid = search->question->since_zxid + 1},
				       .budget = SEARCH_SIZE_MAX};
	struct undo_log_change change;
	int result;

	while ((result = undo_log_next_change(search->reader, &query, &change, &search->ignored)) ==
	       UNDO_LOG_CHANGE) {
		if (change.place.zxid > search->job->tree_zxid)
			return true;
		if (!note_change(search, &change))
			return false;
	}
	if (result == UNDO_LOG_PAUSED)
		return refuse(search, query.budget > 0 ? "the history has a gap"
						       : "there is too much history to search");
	return result == UNDO_LOG_END || refuse_for(search, result);
}

/* ---- whether the client's zxids are of this history ---- */

static bool is_too_young(const struct search *search, const struct undo_log_change *change)
{
	const struct past_job *job = search->job;
	msec_t asked_ms = msec_wall() - (usec_monotonic() - job->begun_us) / 1000;
	msec_t slack_ms = job->is_standalone ? OWN_CLOCK_SLACK_MS : LEADER_CLOCK_SLACK_MS;

	return change->time_ms > asked_ms + slack_ms - search->question->age_ms;
}

/* Nothing can be checked before the span or in a gap. */
static bool check_witness_is_unlisted(struct search *search)
{
	struct undo_log_span span;
	int error = undo_log_read_span(search->reader, &span, &search->ignored);
	zxid_t first_zxid;

	if (error < 0)
		return refuse_for(search, error);
	first_zxid = span.gap_count > 0 ? span.gaps[span.gap_count - 1].to_zxid : span.first_zxid;
	return search->question->witness_zxid <= first_zxid || refuse(search, foreign);
}

static bool check_zxids(struct search *search)
{
	const struct zk_changed_question *question = search->question;
	zxid_t seen_zxid = number_max(question->since_zxid, question->witness_zxid);
	struct undo_log_query query = {
		.path = bytes_of_text("/"), .is_recursive = true, .budget = SEARCH_SIZE_MAX};
	struct undo_log_change last;
	int result;

	if (seen_zxid > search->job->applied_zxid)
		return refuse(search, foreign);
	query.place.zxid = seen_zxid + 1;
	result = undo_log_next_change(search->reader, &query, &last, &search->ignored);
	if (result < 0)
		return refuse_for(search, result);
	if (result != UNDO_LOG_CHANGE)
		return check_witness_is_unlisted(search);
	return (last.place.zxid >= question->witness_zxid && !is_too_young(search, &last)) ||
	       refuse(search, foreign);
}

/* ---- what may be named ---- */

static bool look_up(struct search *search, struct trace *trace)
{
	struct undo_log_znode found;
	int error;

	if (trace->outcome != NOT_LOOKED_UP)
		return true;
	if (!count_lookup(search))
		return false;
	error = undo_log_read_metadata(search->reader, search->job->tree_zxid, trace->znode.path,
				       &found, &search->ignored);
	if (error < 0 && error != -ENOENT)
		return refuse_for(search, error);
	trace->outcome = error ? MISSING : may_read(search, &found.acls) ? READABLE : UNREADABLE;
	return true;
}

static bool check_parents(struct search *search, struct bytes path)
{
	while (!is_top(search, path)) {
		struct trace *parent;

		path = zk_path_parent(path);
		parent = trace_of(search, path);
		if (!parent || !look_up(search, parent))
			return false;
		if (parent->was_unreadable || parent->outcome == UNREADABLE)
			return refuse(search, "a znode below an unreadable one has changed");
	}
	return true;
}

static bool list_znodes(struct search *search, struct buf *list, int32_t *count)
{
	map_for_each (&search->traces, at) {
		struct trace *trace = map_item(at, struct trace, by_path);

		if (!trace->has_changed)
			continue;
		if (!trace->was_readable && !look_up(search, trace))
			return false;
		if (!trace->was_readable && trace->outcome != READABLE)
			continue;
		if (!check_parents(search, trace->znode.path))
			return false;
		zk_changed_znode_write(list, &trace->znode);
		++*count;
	}
	return true;
}

/* The loop has already refused a question that has waited for too long. */
static bool may_begin(struct search *search)
{
	if (granted_at(&search->job->granted, search->question->path) == ZK_RIGHT_NONE)
		return refuse(search, "no grant covers the path");
	if (!search->reader)
		return refuse(search, "the server keeps no history");
	return usec_monotonic() - search->job->begun_us < ZK_CHANGED_WAIT_MS_MAX * 1000LL ||
	       refuse(search, "the server is busy");
}

void past_answer_changed(const struct past_job *job, struct undo_log_reader *reader,
			 const struct zk_changed_question *question, struct buf *out)
{
	struct search search = {.job = job, .reader = reader, .question = question};
	struct zk_changed_answer answer = {.zxid = job->applied_zxid};
	struct buf list;

	map_init(&search.traces);
	buf_init(&list, SIZE_MAX); /* PATHS_SIZE_MAX bounds it */
	if (may_begin(&search) && check_zxids(&search) && scan(&search) &&
	    list_znodes(&search, &list, &answer.znodes.count)) {
		answer.znodes.encoded = buf_bytes(&list);
		zk_changed_answer_write(out, &answer);
	} else {
		zk_changed_refusal_write(out, search.refusal);
	}
	buf_release(&list);
	map_for_each (&search.traces, at) {
		map_remove(&search.traces, at);
		free(map_item(at, struct trace, by_path));
	}
	map_release(&search.traces);
}
