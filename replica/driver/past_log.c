/*
 * ZK_PAST_LOG: a page of the changes of a path. A change is listed if the client may read its
 * znode, and could have found the name: it may read each znode between the path and that one.
 */
#include <errno.h>

#include "replica/driver/past_job.h"
#include "replica/server/author.h"
#include "src/zk/caller.h"
#include "src/zk/opcode.h"
#include "src/zk/path.h"
#include "src/zk/rename_marker.h"

enum {
	PAGE_COUNT_MAX = 512,
	PAGE_SIZE_MAX = 256 << 10,
	/* A page ends after it has searched so many bytes of history. */
	SEARCH_SIZE_MAX = 16 << 20,
	/* After so many, it checks whether it has passed the question's first zxid. */
	SEARCH_STEP_SIZE = 128 << 10,
	/* A page does so much work even if its time is over, as it may be on a busy machine. */
	LOOKUP_COUNT_MIN = 32,
};

struct listing {
	struct past_inquiry *inquiry;
	struct undo_log_query query;
	/*
	 * At the walk's place, the client may list every znode from the query's path down to
	 * `open`, and not `closed`. Either is empty if none is known. They stay true because
	 * the walk passes every change of these znodes.
	 */
	struct buf open;
	struct buf closed;
	size_t lookup_count;     /* of the changes and directories that were examined */
	size_t lookup_count_min; /* 0 until the first change has been examined */
	struct buf last_caller;  /* of the last change that was listed, as is the next */
	session_id_t last_session_id;
};

/* ---- names ---- */

static bool is_within(struct bytes path, const struct buf *directory)
{
	return directory->size > 0 && zk_path_is_within(path, buf_bytes(directory));
}

static void keep_path(struct buf *kept, struct bytes path)
{
	buf_reset(kept);
	buf_append(kept, path.data, bytes_size(path));
}

/* On the other side of this change, its znode may have another ACL, or be another znode. */
static void forget_directory(struct listing *listing, const struct undo_log_change *change)
{
	bool is_top = bytes_equal(change->path, listing->query.path);

	if (change->opcode == ZK_OP_SET_DATA)
		return;
	if (bytes_equal(buf_bytes(&listing->closed), change->path))
		buf_reset(&listing->closed);
	if (listing->open.size > 0 && zk_path_is_within(buf_bytes(&listing->open), change->path))
		buf_truncate(&listing->open, is_top ? 0 : bytes_size(zk_path_parent(change->path)));
}

/* 1, 0 or an error, as for the next two functions. */
static int may_list(struct listing *listing, struct bytes path, struct undo_log_place place)
{
	struct past_inquiry *inquiry = listing->inquiry;
	struct zk_acls acls;
	zxid_t czxid;
	int result = undo_log_read_acls_at(inquiry->reader, place, path, &czxid, &acls,
					   &inquiry->message);

	listing->lookup_count++;
	if (result == 0)
		result = past_may_read(inquiry, path, czxid, &acls);
	if (result >= 0)
		keep_path(result ? &listing->open : &listing->closed, path);
	return result == -ENOENT ? 0 : result;
}

/* The size of the deepest directory above the path that is known to be open, or 0. */
static size_t find_open_size(const struct buf *open, struct bytes path)
{
	const uint8_t *text = path.data;
	size_t found = 0;

	if (open->size == 0)
		return 0;
	for (size_t at = 0; at <= open->size && at < bytes_size(path); at++) {
		if (at < open->size && open->data[at] != text[at])
			break;
		if (text[at] == '/')
			found = at > 0 ? at : 1;
	}
	return found;
}

static int may_name(struct listing *listing, const struct undo_log_change *change)
{
	size_t top_size = bytes_size(listing->query.path);
	size_t open_size = find_open_size(&listing->open, change->path);
	const char *path = change->path.data;
	int result = !is_within(change->path, &listing->closed) ||
		     bytes_size(change->path) == listing->closed.size;

	for (size_t size = open_size < top_size ? top_size : open_size + 1;
	     result > 0 && size < bytes_size(change->path); size++)
		if (size == top_size || path[size] == '/')
			result = may_list(listing, bytes_of(path, size), change->place);
	return result;
}

static int may_see(struct listing *listing, const struct undo_log_change *change)
{
	int result;

	if (granted_at(&listing->inquiry->job->granted, change->path) < ZK_RIGHT_READ)
		return 0;
	if (listing->inquiry->job->reads_all)
		return 1;
	result = past_may_read(listing->inquiry, change->path, change->czxid, &change->acls);
	return result > 0 ? may_name(listing, change) : result;
}

/* ---- the page ---- */

static enum zk_past_session_end session_end_of(const struct undo_log_change *change)
{
	if (change->txn_type != ZK_OP_CLOSE_SESSION)
		return ZK_PAST_NO_SESSION_END;
	if (change->session_end == UNDO_LOG_SESSION_EXPIRED)
		return ZK_PAST_SESSION_EXPIRED;
	return change->session_end == UNDO_LOG_SESSION_CLOSED ? ZK_PAST_SESSION_CLOSED
							      : ZK_PAST_SESSION_ENDED;
}

static enum zk_past_kinship compare_callers(struct listing *listing,
					    const struct undo_log_change *change)
{
	bool is_same = change->session_id == listing->last_session_id &&
		       bytes_equal(change->caller, buf_bytes(&listing->last_caller));
	bool is_known = bytes_size(change->caller) > 0 && listing->last_caller.size > 0 &&
			!bytes_ends_with(change->caller, bytes_of_text(" "));

	listing->last_session_id = change->session_id;
	buf_reset(&listing->last_caller);
	buf_append(&listing->last_caller, change->caller.data, bytes_size(change->caller));
	if (!is_known)
		return ZK_PAST_CALLER_UNKNOWN;
	return is_same && !bytes_ends_with(change->caller, bytes_of_text(" " ZK_CALLER_SHELL))
		       ? ZK_PAST_SAME_CALLER
		       : ZK_PAST_OTHER_CALLER;
}

static void append(struct listing *listing, const struct undo_log_change *found)
{
	struct past_inquiry *inquiry = listing->inquiry;
	bool sets_value = found->opcode == ZK_OP_CREATE || found->opcode == ZK_OP_SET_DATA;
	bool is_erased = found->place.zxid < past_erased_until(inquiry->job, found->path);
	struct zk_past_change change = {
		.zxid = found->place.zxid,
		.index = (int32_t)found->place.index,
		.time_ms = found->time_ms,
		.opcode = found->opcode,
		.path = found->path,
		.size = sets_value && !is_erased ? found->size : -1,
		.session_id = found->session_id,
		.address = BYTES_NULL,
		.ids = BYTES_NULL,
		.host = BYTES_NULL,
		.user = BYTES_NULL,
		.program = BYTES_NULL,
		.session_end = session_end_of(found),
		.kinship = compare_callers(listing, found),
	};

	if (inquiry->job->sees_authors) {
		author_split(found->author, &change.address, &change.ids);
		/* The words are empty if it has none. */
		(void)zk_caller_split(found->caller, &change.host, &change.user, &change.program);
	}
	zk_past_change_write(&inquiry->scratch, &change);
	inquiry->answer.log.changes.count++;
}

/* An undo must know that it sees a whole transaction. With another path, this would tell names. */
static void note_hidden(struct past_inquiry *inquiry, const struct undo_log_change *change)
{
	const struct zk_past_question *question = &inquiry->question;
	struct rename_marker notice;

	if (question->path.size == 1 && question->first_zxid == question->cursor.zxid &&
	    change->place.zxid == question->first_zxid && !notice_parse(change->path, &notice))
		inquiry->answer.log.has_hidden = true;
}

/* The first change has needed all of its directories, and the others share that cost. */
static bool is_page_over(struct listing *listing)
{
	const struct past_inquiry *inquiry = listing->inquiry;

	if (listing->lookup_count_min == 0)
		listing->lookup_count_min = LOOKUP_COUNT_MIN + 2 * listing->lookup_count;
	return inquiry->answer.log.changes.count >= PAGE_COUNT_MAX ||
	       inquiry->scratch.size >= PAGE_SIZE_MAX ||
	       (listing->lookup_count >= listing->lookup_count_min &&
		usec_monotonic() >= inquiry->due_us);
}

/* A forward log takes no steps: it pauses before a gap, and its page must end there. */
static int next_change(struct listing *listing, struct undo_log_change *ret_change)
{
	struct past_inquiry *inquiry = listing->inquiry;
	struct undo_log_query *query = &listing->query;
	int result = UNDO_LOG_PAUSED;

	if (query->is_forward)
		return undo_log_next_change(inquiry->reader, query, ret_change, &inquiry->message);
	while (result == UNDO_LOG_PAUSED && query->budget > 0 &&
	       query->place.zxid >= inquiry->question.first_zxid) {
		int64_t rest = query->budget - SEARCH_STEP_SIZE;

		query->budget = SEARCH_STEP_SIZE;
		result =
			undo_log_next_change(inquiry->reader, query, ret_change, &inquiry->message);
		query->budget += rest;
	}
	return result;
}

/* The oldest changes may be removed while they are listed. Another member may still have this one.
 */
static int end_before(struct listing *listing, const struct undo_log_change *change)
{
	listing->query.place.index++;
	listing->inquiry->answer.log.end =
		(struct zk_past_moment){change->place.zxid, change->time_ms};
	return UNDO_LOG_END;
}

/* Returns the last result of undo_log_next_change. */
static int fill_page(struct listing *listing)
{
	struct past_inquiry *inquiry = listing->inquiry;
	struct undo_log_change change;
	int result, is_seen;

	do {
		result = next_change(listing, &change);
		if (result != UNDO_LOG_CHANGE)
			return result;
		listing->lookup_count++;
		is_seen = may_see(listing, &change);
		forget_directory(listing, &change);
		if (is_seen == -ERANGE && !listing->query.is_forward)
			return end_before(listing, &change);
		if (is_seen < 0)
			return is_seen;
		if (is_seen)
			append(listing, &change);
		else
			note_hidden(inquiry, &change);
	} while (!is_page_over(listing));
	return result;
}

/* The end of a transaction is the start of the next, which is in the span if that one is. */
static struct undo_log_place place_of(struct zk_past_cursor cursor)
{
	if (cursor.index < INT32_MAX)
		return (struct undo_log_place){cursor.zxid, (uint32_t)cursor.index};
	return (struct undo_log_place){.zxid = cursor.zxid < INT64_MAX ? cursor.zxid + 1
								       : INT64_MAX};
}

static struct zk_past_cursor cursor_of(struct undo_log_place place)
{
	return (struct zk_past_cursor){place.zxid,
				       place.index < INT32_MAX ? (int32_t)place.index : INT32_MAX};
}

/* Say where the backward log from the question's cursor ends, and where history resumes. */
static int find_end(struct past_inquiry *inquiry)
{
	const struct undo_log_place place = place_of(inquiry->question.cursor);
	zxid_t newest = place.index > 0 ? place.zxid : place.zxid - 1;
	struct zk_past_log *log = &inquiry->answer.log;
	struct undo_log_span span;
	struct zk_past_moment end;
	int error = undo_log_read_span(inquiry->reader, &span, &inquiry->message);

	if (error < 0)
		return error;
	end = (struct zk_past_moment){span.first_zxid, span.first_ms};
	for (size_t i = 0; i < span.gap_count && span.gaps[i].from_zxid < newest; i++) {
		end = (struct zk_past_moment){span.gaps[i].to_zxid, span.gaps[i].to_ms};
		log->older = (struct zk_past_moment){span.gaps[i].from_zxid, span.gaps[i].from_ms};
	}
	if (end.zxid > log->end.zxid)
		log->end = end;
	undo_log_describe_span(&span, &inquiry->message);
	return 0;
}

int past_read_log(struct past_inquiry *inquiry)
{
	const struct zk_past_question *question = &inquiry->question;
	struct zk_past_log *log = &inquiry->answer.log;
	struct listing listing = {
		.inquiry = inquiry,
		.query = {.path = question->path,
			  .is_recursive = question->is_recursive,
			  .is_forward = question->is_forward,
			  .place = place_of(question->cursor),
			  .budget = SEARCH_SIZE_MAX},
	};
	int result;

	log->end = log->older = ZK_PAST_NO_MOMENT;
	if (question->is_forward && listing.query.place.zxid > inquiry->job->tree_zxid) {
		log->next = question->cursor;
		log->is_complete = true;
		return 0;
	}
	buf_init(&listing.open, SIZE_MAX);
	buf_init(&listing.closed, SIZE_MAX);
	buf_init(&listing.last_caller, SIZE_MAX);
	result = fill_page(&listing);
	buf_release(&listing.last_caller);
	buf_release(&listing.closed);
	buf_release(&listing.open);
	if (result < 0)
		return result;
	log->next = cursor_of(listing.query.place);
	log->is_complete = result == UNDO_LOG_END;
	log->changes.encoded = buf_bytes(&inquiry->scratch);
	inquiry->message.text[0] = '\0';
	return log->is_complete && !question->is_forward ? find_end(inquiry) : 0;
}
