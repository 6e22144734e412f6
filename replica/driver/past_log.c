/*
 * ZK_PAST_LOG: a page of the changes of a path. A change is listed if the client may read its
 * znode, and could have found the name: it may read each znode between the path and that one.
 */
#include <errno.h>

#include "replica/driver/past_job.h"
#include "replica/server/author.h"
#include "src/zk/caller.h"
#include "src/zk/opcode.h"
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
	DIRECTORIES_KEPT = 16,
};

/* Whether the client may list a znode, between two zxids. */
struct directory {
	struct buf path;
	zxid_t first_zxid;
	zxid_t last_zxid;
	bool exists;
	bool is_listable;
};

struct listing {
	struct past_inquiry *inquiry;
	struct undo_log_query query;
	struct directory directories[DIRECTORIES_KEPT]; /* by their depth */
	struct buf last_caller; /* of the last change that was listed, as is the next */
	session_id_t last_session_id;
};

/* ---- names ---- */

/* A znode that did not exist then is not listable. */
static int look_at(struct past_inquiry *inquiry, struct directory *directory, zxid_t zxid)
{
	struct bytes path = buf_bytes(&directory->path);
	struct undo_log_znode found;
	int error = undo_log_read_metadata(inquiry->reader, zxid, path, &found, &inquiry->message);

	inquiry->lookup_count++;
	directory->first_zxid = directory->last_zxid = zxid;
	directory->exists = error != -ENOENT;
	if (error == 0) {
		if (found.stat.aversion == 0 && found.stat.czxid < zxid)
			directory->first_zxid = found.stat.czxid;
		error = past_may_read(inquiry, path, found.stat.czxid, &found.acls);
	}
	directory->is_listable = error > 0;
	return error > 0 || error == -ENOENT ? 0 : error;
}

static bool is_known_at(const struct directory *directory, zxid_t zxid)
{
	return zxid >= directory->first_zxid && zxid <= directory->last_zxid;
}

/* Most directories still exist with their first ACL, so the present answers for all changes. */
static int find_directory(struct past_inquiry *inquiry, struct directory *directory,
			  struct bytes path, zxid_t zxid)
{
	int error = 0;

	if (!bytes_equal(buf_bytes(&directory->path), path)) {
		buf_reset(&directory->path);
		buf_append(&directory->path, path.data, bytes_size(path));
		error = look_at(inquiry, directory, inquiry->job->tree_zxid);
	}
	return error < 0 || is_known_at(directory, zxid) ? error
							 : look_at(inquiry, directory, zxid);
}

/* 1, 0 or an error. */
static int may_name(struct listing *listing, const struct undo_log_change *change)
{
	zxid_t zxid = change->place.zxid;
	size_t top_size = bytes_size(listing->query.path), depth = 0;
	const char *path = change->path.data;

	for (size_t size = top_size; size < bytes_size(change->path); size++) {
		struct directory *directory;
		int error;

		if (size > top_size && path[size] != '/')
			continue;
		directory = &listing->directories[depth++ % DIRECTORIES_KEPT];
		error = find_directory(listing->inquiry, directory, bytes_of(path, size), zxid);
		/* The transaction may have deleted the directory, too. */
		if (error == 0 && !directory->exists) {
			error = look_at(listing->inquiry, directory, zxid - 1);
			directory->last_zxid = zxid;
		}
		if (error < 0 || !directory->is_listable)
			return error;
	}
	return 1;
}

/* 1, 0 or an error. */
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

static bool is_page_over(const struct past_inquiry *inquiry)
{
	return inquiry->answer.log.changes.count >= PAGE_COUNT_MAX ||
	       inquiry->scratch.size >= PAGE_SIZE_MAX ||
	       (inquiry->lookup_count >= LOOKUP_COUNT_MIN && usec_monotonic() >= inquiry->due_us);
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
		inquiry->lookup_count++;
		is_seen = may_see(listing, &change);
		if (is_seen == -ERANGE && !listing->query.is_forward)
			return end_before(listing, &change);
		if (is_seen < 0)
			return is_seen;
		if (is_seen)
			append(listing, &change);
		else
			note_hidden(inquiry, &change);
	} while (!is_page_over(inquiry));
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
	for (size_t i = 0; i < DIRECTORIES_KEPT; i++)
		buf_init(&listing.directories[i].path, SIZE_MAX);
	buf_init(&listing.last_caller, SIZE_MAX);
	result = fill_page(&listing);
	buf_release(&listing.last_caller);
	for (size_t i = 0; i < DIRECTORIES_KEPT; i++)
		buf_release(&listing.directories[i].path);
	if (result < 0)
		return result;
	log->next = cursor_of(listing.query.place);
	log->is_complete = result == UNDO_LOG_END;
	log->changes.encoded = buf_bytes(&inquiry->scratch);
	inquiry->message.text[0] = '\0';
	return log->is_complete && !question->is_forward ? find_end(inquiry) : 0;
}
