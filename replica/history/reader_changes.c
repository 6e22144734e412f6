/* The list of changes. One path is looked up in the index; a subtree takes a scan of all records.
 */
#include <errno.h>

#include "replica/history/reader.h"
#include "src/zk/opcode.h"
#include "src/zk/path.h"

static bool continues(const struct undo_log_reader *reader, const struct undo_log_query *query)
{
	const struct undo_log_walk *walk = &reader->walk;

	return walk->is_open && walk->lineage == reader->undo_log->lineage &&
	       walk->query.is_forward == query->is_forward &&
	       walk->query.is_recursive == query->is_recursive &&
	       walk->query.place.zxid == query->place.zxid &&
	       walk->query.place.index == query->place.index &&
	       bytes_equal(buf_bytes(&walk->path), query->path);
}

/* A walk stays between the gaps on either side of its query. */
static void bound_walk(struct undo_log_walk *walk, const struct undo_log_span *span,
		       const struct undo_log_query *query)
{
	zxid_t next_zxid = query->place.zxid - (!query->is_forward && query->place.index == 0);
	size_t at = 0;

	while (at < span->gap_count && span->gaps[at].from_zxid < next_zxid)
		at++;
	walk->first_zxid = at > 0 ? span->gaps[at - 1].to_zxid : span->first_zxid;
	walk->ends_at_gap = at < span->gap_count;
	walk->last_zxid = walk->ends_at_gap ? span->gaps[at].from_zxid : span->last_zxid;
}

static int open_walk(struct undo_log_reader *reader, const struct undo_log_query *query,
		     struct error *ret_error)
{
	struct undo_log_walk *walk = &reader->walk;
	uint32_t key = undo_log_key_of_znode(query->path);
	struct undo_log_span span;
	int error = undo_log_read_span(reader, &span, ret_error);

	if (error)
		return error;
	buf_reset(&walk->path);
	buf_append(&walk->path, query->path.data, bytes_size(query->path));
	walk->lineage = reader->present.lineage;
	bound_walk(walk, &span, query);
	if (query->is_forward && query->place.zxid <= walk->first_zxid)
		return -ERANGE;
	return undo_log_cursor_seek(&walk->cursor, query->place.zxid, query->is_forward,
				    query->is_recursive ? NULL : &key);
}

static void describe(const struct undo_log_record *record, struct undo_log_change *ret_change)
{
	static const int32_t opcodes[] = {
		[TREE_EDIT_CREATE] = ZK_OP_CREATE,
		[TREE_EDIT_DELETE] = ZK_OP_DELETE,
		[TREE_EDIT_SET_DATA] = ZK_OP_SET_DATA,
		[TREE_EDIT_SET_ACL] = ZK_OP_SET_ACL,
	};
	bool is_create = record->kind == TREE_EDIT_CREATE;
	bool has_size = is_create || record->kind == TREE_EDIT_SET_DATA || record->is_delta;

	*ret_change = (struct undo_log_change){
		.place = record->place,
		.time_ms = record->time_ms,
		.opcode = opcodes[record->kind],
		.txn_type = record->txn_type,
		.session_end = record->session_end,
		.path = record->path,
		.czxid = is_create ? record->place.zxid : record->stat.czxid,
		.size = has_size ? record->size : (int32_t)bytes_size(record->data),
		.acls = record->acls,
		.session_id = record->author.session_id,
		.author = bytes_size(record->author.bytes) > 0 ? record->author.bytes
							       : bytes_of("", 0),
		.caller = record->author.caller,
	};
}

static bool matches(const struct undo_log_query *query, struct bytes path)
{
	return query->is_recursive ? zk_path_is_within(path, query->path)
				   : bytes_equal(path, query->path);
}

/* Moves the query past a record; false if it was past it already. */
static bool pass(struct undo_log_query *query, struct undo_log_place place)
{
	if (undo_log_is_before(place, query->place) == query->is_forward)
		return false;
	query->place = place;
	query->place.index += query->is_forward;
	return true;
}

/* Forward, a walk pauses at a gap, so that the caller delivers what it has before the error. */
static int end_walk(struct undo_log_walk *walk, struct undo_log_query *query)
{
	walk->is_open = false;
	if (query->is_forward && query->place.zxid <= walk->last_zxid)
		query->place = (struct undo_log_place){.zxid = walk->last_zxid + 1};
	return query->is_forward && walk->ends_at_gap ? UNDO_LOG_PAUSED : UNDO_LOG_END;
}

/* A record that does not match is decoded only to pause at it, once the budget is used up. */
static int step(struct undo_log_walk *walk, struct undo_log_query *query,
		struct undo_log_record *ret_record, struct error *ret_error)
{
	walk->is_open = true;
	for (;;) {
		uint64_t read_size = walk->cursor.read_size;
		const struct undo_log_entry *entry;
		struct undo_log_record record;
		int result = undo_log_cursor_next(&walk->cursor, &entry, ret_error);
		bool is_match;

		query->budget -= (int64_t)(walk->cursor.read_size - read_size);
		if (result <= 0)
			return result < 0 ? result : end_walk(walk, query);
		is_match = matches(query, entry->path);
		if (entry->kind == TREE_EDIT_UPKEEP || (!is_match && query->budget > 0))
			continue;
		if (undo_log_cursor_read(&walk->cursor, entry, &record, ret_error) < 0)
			return -EIO;
		if (query->is_forward ? record.place.zxid > walk->last_zxid
				      : record.place.zxid <= walk->first_zxid)
			return end_walk(walk, query);
		if (record.place.zxid > walk->last_zxid || !pass(query, record.place))
			continue;
		if (!is_match)
			return UNDO_LOG_PAUSED;
		*ret_record = record;
		return UNDO_LOG_CHANGE;
	}
}

static int restore_acls(struct undo_log_reader *reader, struct undo_log_record *record,
			struct error *ret_error)
{
	int error = undo_log_reader_ask(reader, record->path, UNDO_LOG_WANT_STAT, ret_error);

	if (!error)
		error = undo_log_reader_restore_acls(reader, record, &reader->change_acls_bytes,
						     ret_error);
	return error ? error : UNDO_LOG_CHANGE;
}

int undo_log_next_change(struct undo_log_reader *reader, struct undo_log_query *query,
			 struct undo_log_change *ret_change, struct error *ret_error)
{
	struct undo_log_walk *walk = &reader->walk;
	bool is_resumed = continues(reader, query);
	struct undo_log_record record = {0};
	int result = UNDO_LOG_END;

	if (query->budget <= 0)
		return UNDO_LOG_PAUSED;
	if (is_resumed)
		result = step(walk, query, &record, ret_error);
	/* A walk ends at the present of the call that opened it, and more may have happened since.
	 */
	if (!is_resumed || (result == UNDO_LOG_END && query->is_forward)) {
		result = open_walk(reader, query, ret_error);
		if (result == 0)
			result = step(walk, query, &record, ret_error);
	}
	if (result == UNDO_LOG_CHANGE && record.omits_acls)
		result = restore_acls(reader, &record, ret_error);
	if (result == UNDO_LOG_CHANGE)
		describe(&record, ret_change);
	if (result >= 0 && walk->lineage != reader->undo_log->lineage)
		result = -ERANGE;
	walk->is_open = walk->is_open && result > 0;
	walk->query = *query;
	return result == -ERANGE ? undo_log_reader_finish(reader, result, ret_error) : result;
}
