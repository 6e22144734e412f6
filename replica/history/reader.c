/* The span, and single znodes of the past. */
#include "replica/history/reader.h"

#include <errno.h>
#include <stdlib.h>

#include "replica/history/delta.h"
#include "src/base/mem.h"
#include "src/base/number.h"
#include "src/zk/path.h"

struct undo_log_reader *undo_log_reader_new(struct undo_log *undo_log)
{
	struct undo_log_reader *reader = mem_zalloc(sizeof(*reader));

	reader->undo_log = undo_log;
	buf_init(&reader->present.bytes, SIZE_MAX);
	buf_init(&reader->present.names, UNDO_LOG_CHILDREN_SIZE_MAX);
	buf_init(&reader->path, SIZE_MAX);
	undo_log_cursor_init(&reader->cursor, &undo_log->archive, &undo_log->archive_lock);
	undo_log_cursor_init(&reader->newest_cursor, &undo_log->archive, &undo_log->archive_lock);
	undo_log_cursor_init(&reader->walk.cursor, &undo_log->archive, &undo_log->archive_lock);
	buf_init(&reader->walk.path, SIZE_MAX);
	map_init(&reader->listings.by_key);
	buf_init(&reader->value, SIZE_MAX);
	buf_init(&reader->znode_bytes, SIZE_MAX);
	buf_init(&reader->last_acls_bytes, SIZE_MAX);
	buf_init(&reader->newest_acls_bytes, SIZE_MAX);
	buf_init(&reader->repaired_acls_bytes, SIZE_MAX);
	buf_init(&reader->znode_acls_bytes, SIZE_MAX);
	buf_init(&reader->change_acls_bytes, SIZE_MAX);
	buf_init(&reader->result_bytes, SIZE_MAX);
	return reader;
}

void undo_log_reader_free(struct undo_log_reader *reader)
{
	if (!reader)
		return;
	buf_release(&reader->present.bytes);
	buf_release(&reader->present.names);
	buf_release(&reader->path);
	undo_log_cursor_release(&reader->cursor);
	undo_log_cursor_release(&reader->newest_cursor);
	undo_log_cursor_release(&reader->walk.cursor);
	buf_release(&reader->walk.path);
	undo_log_listings_release(&reader->listings);
	buf_release(&reader->value);
	buf_release(&reader->znode_bytes);
	buf_release(&reader->last_acls_bytes);
	buf_release(&reader->newest_acls_bytes);
	buf_release(&reader->repaired_acls_bytes);
	buf_release(&reader->znode_acls_bytes);
	buf_release(&reader->change_acls_bytes);
	buf_release(&reader->result_bytes);
	free(reader);
}

void undo_log_begin_batch(struct undo_log_reader *reader)
{
	reader->is_in_batch = true;
}

void undo_log_end_batch(struct undo_log_reader *reader)
{
	reader->is_in_batch = reader->may_reuse = false;
}

/* ---- the span ---- */

/* As of the last question to the loop. */
static int get_span(struct undo_log_reader *reader, struct undo_log_span *ret_span,
		    struct error *ret_error)
{
	struct undo_log_span span = {0};
	bool has_span;

	if (!reader->present.is_recorded || reader->present.lineage != reader->undo_log->lineage)
		return error_set(ret_error, -ERANGE,
				 "history is empty: it begins when this server has synchronized");
	undo_log_lock_archive(reader->undo_log);
	has_span = undo_log_archive_span(&reader->undo_log->archive, &span);
	undo_log_unlock_archive(reader->undo_log);
	if (!has_span)
		return error_set(ret_error, -ERANGE, "history is empty: %s",
				 undo_log_origin_text(span.origin));
	span.last_zxid =
		reader->present.zxid > span.first_zxid ? reader->present.zxid : span.first_zxid;
	*ret_span = span;
	return 0;
}

int undo_log_reader_finish(struct undo_log_reader *reader, int result, struct error *ret_error)
{
	struct undo_log_span span = {0};

	if (result == -ECANCELED ||
	    (result != -ERANGE && reader->present.lineage == reader->undo_log->lineage))
		return result;
	if (get_span(reader, &span, ret_error) < 0)
		return -ERANGE;
	undo_log_describe_span(&span, ret_error);
	return error_set(ret_error, -ERANGE, "that moment is out of range: %s", ret_error->text);
}

static bool has_answer(const struct undo_log_reader *reader, struct bytes path,
		       enum undo_log_want want)
{
	if (!reader->may_reuse || reader->present.lineage != reader->undo_log->lineage)
		return false;
	return bytes_is_null(path) ||
	       (bytes_equal(path, reader->present.path) &&
		(want == UNDO_LOG_WANT_STAT || (want == UNDO_LOG_WANT_DATA && reader->has_data)));
}

int undo_log_reader_ask(struct undo_log_reader *reader, struct bytes path, enum undo_log_want want,
			struct error *ret_error)
{
	struct undo_log_present *present = &reader->present;

	present->wants_data = want == UNDO_LOG_WANT_DATA;
	if (has_answer(reader, path, want))
		return 0;
	buf_reset(&reader->path);
	buf_append(&reader->path, path.data, bytes_size(path));
	present->path = bytes_is_null(path) ? path : buf_bytes(&reader->path);
	present->wants_children = want == UNDO_LOG_WANT_CHILDREN;
	reader->has_data = present->wants_data;
	reader->may_reuse = false;
	if (undo_log_ask(reader->undo_log, present) < 0)
		return error_set(ret_error, -ECANCELED, "the server is stopping");
	reader->may_reuse = reader->is_in_batch && present->is_recorded;
	return present->is_recorded ? 0 : -ERANGE;
}

int undo_log_reader_ask_at(struct undo_log_reader *reader, zxid_t zxid, struct bytes path,
			   enum undo_log_want want, struct error *ret_error)
{
	struct undo_log_span span = {0};
	int error = undo_log_reader_ask(reader, path, want, ret_error);

	if (!error)
		error = get_span(reader, &span, ret_error);
	if (!error && (!undo_log_span_has(&span, zxid) || zxid > reader->present.zxid))
		error = -ERANGE;
	return error;
}

int undo_log_read_span(struct undo_log_reader *reader, struct undo_log_span *ret_span,
		       struct error *ret_error)
{
	int error = undo_log_reader_ask(reader, BYTES_NULL, UNDO_LOG_WANT_STAT, ret_error);

	return error == -ECANCELED ? error : get_span(reader, ret_span, ret_error);
}

int undo_log_find_zxid(struct undo_log_reader *reader, msec_t time_ms, zxid_t *ret_zxid,
		       struct error *ret_error)
{
	int error = undo_log_reader_ask(reader, BYTES_NULL, UNDO_LOG_WANT_STAT, ret_error);

	if (!error)
		error = undo_log_cursor_find_time(&reader->cursor, time_ms, ret_zxid, ret_error);
	/* The files may already have a part of a later transaction. */
	if (!error && *ret_zxid > reader->present.zxid)
		*ret_zxid = reader->present.zxid;
	return undo_log_reader_finish(reader, error, ret_error);
}

/* ---- searching ---- */

struct wanted {
	uint32_t key;
	bool (*matches)(const struct undo_log_entry *entry, struct bytes path);
	struct undo_log_place from;
	zxid_t last_zxid;
};

static bool is_of_znode(const struct undo_log_entry *entry, struct bytes path)
{
	return bytes_equal(entry->path, path);
}

bool undo_log_is_of_child(const struct undo_log_entry *entry, struct bytes path)
{
	return undo_log_changes_parent(entry->kind) &&
	       bytes_equal(zk_path_parent(entry->path), path);
}

/* The next record that is wanted for the path of the last question: 1, or 0 if there is none. */
static int find_next(struct undo_log_reader *reader, const struct wanted *wanted,
		     struct undo_log_record *ret_record, struct error *ret_error)
{
	const struct undo_log_entry *entry;
	int result;

	while ((result = undo_log_cursor_next(&reader->cursor, &entry, ret_error)) > 0) {
		if (!wanted->matches(entry, reader->present.path))
			continue;
		if (undo_log_cursor_read(&reader->cursor, entry, ret_record, ret_error) < 0)
			return -EIO;
		if (!undo_log_is_before(ret_record->place, wanted->from))
			return ret_record->place.zxid <= wanted->last_zxid;
	}
	return result;
}

static int find_first(struct undo_log_reader *reader, const struct wanted *wanted,
		      struct undo_log_record *ret_record, struct error *ret_error)
{
	int error = undo_log_cursor_seek(&reader->cursor, wanted->from.zxid, true, &wanted->key);

	return error ? error : find_next(reader, wanted, ret_record, ret_error);
}

static void keep_bytes(struct undo_log_record *znode, struct buf *bytes)
{
	size_t data_size = bytes_size(znode->data);

	buf_reset(bytes);
	ASSERT(buf_extend(bytes, 0));
	buf_append(bytes, znode->data.data, data_size);
	buf_append(bytes, znode->acls.encoded.data, bytes_size(znode->acls.encoded));
	if (!bytes_is_null(znode->data))
		znode->data.data = bytes->data;
	znode->acls.encoded.data = bytes->data + data_size;
}

static int fail_about(const struct undo_log_reader *reader, int code, const char *what,
		      struct error *ret_error)
{
	struct bytes path = reader->present.path;

	return error_set(ret_error, code, "%.*s %s", (int)path.size, (const char *)path.data, what);
}

static int fail_as_erased(const struct undo_log_reader *reader, struct error *ret_error)
{
	return fail_about(reader, -EIDRM, "had a value that was erased", ret_error);
}

static int fail_as_damaged(const struct undo_log_reader *reader, struct error *ret_error)
{
	return fail_about(reader, -EIO, "has a damaged history", ret_error);
}

static bool has_long_value(const struct undo_log_entry *entry, struct bytes path)
{
	return undo_log_entry_has_long_value(entry) && is_of_znode(entry, path);
}

/* The reader takes the first setACL of a chain, and skips the others. */
enum { DELTA_COUNT_MAX = UNDO_LOG_DELTA_CHAIN_MAX + 1 };

/* The cursor has just returned a record with a delta. Copy it and those that follow it. */
static int collect_deltas(struct undo_log_reader *reader, struct wanted wanted,
			  struct undo_log_record record, struct blob *ret_deltas[],
			  size_t *ret_count, struct error *ret_error)
{
	while (record.is_delta) {
		int found;

		if (*ret_count == DELTA_COUNT_MAX)
			return fail_as_damaged(reader, ret_error);
		ret_deltas[(*ret_count)++] = blob_new(record.data);
		/* Files of format 1 lack this key, but none of them follows such a record. */
		if (record.kind == TREE_EDIT_SET_ACL) {
			reader->cursor.key = wanted.key + UNDO_LOG_KEY_LONG_VALUE;
			wanted.matches = has_long_value;
		}
		found = find_next(reader, &wanted, &record, ret_error);
		if (found < 0)
			return found;
		if (!found)
			record = reader->present.znode;
		if (record.is_erased)
			return fail_as_erased(reader, ret_error);
	}
	buf_reset(&reader->value);
	buf_append(&reader->value, record.data.data, bytes_size(record.data));
	return 0;
}

/* Replace the delta that the cursor has just returned by the value. */
static int restore_value(struct undo_log_reader *reader, const struct wanted *wanted,
			 struct buf *bytes, struct undo_log_record *znode, struct error *ret_error)
{
	struct blob *acls = blob_new(znode->acls.encoded); /* The cursor will move on. */
	struct blob *deltas[DELTA_COUNT_MAX];
	size_t count = 0;
	int error = collect_deltas(reader, *wanted, *znode, deltas, &count, ret_error);

	while (count-- > 0) {
		if (!error && undo_log_delta_apply(blob_bytes(deltas[count]), reader->present.path,
						   &reader->value) < 0)
			error = fail_as_damaged(reader, ret_error);
		blob_unref(deltas[count]);
	}
	znode->data = buf_bytes(&reader->value);
	znode->acls.encoded = blob_bytes(acls);
	keep_bytes(znode, bytes);
	blob_unref(acls);
	return error;
}

static bool has_long_acls(const struct undo_log_entry *entry, struct bytes path)
{
	return entry->has_long_acls && is_of_znode(entry, path);
}

int undo_log_reader_restore_acls(struct undo_log_reader *reader, struct undo_log_record *record,
				 struct buf *bytes, struct error *ret_error)
{
	const struct undo_log_present *present = &reader->present;
	struct wanted wanted = {undo_log_key_of_znode(present->path) + UNDO_LOG_KEY_LONG_ACLS,
				has_long_acls, record->place, present->zxid};
	struct undo_log_record later = {0};
	int found;

	wanted.from.index += record->kind != TREE_EDIT_UPKEEP;
	found = find_first(reader, &wanted, &later, ret_error);
	if (found < 0)
		return found;
	if (!found)
		later = present->znode;
	if ((!found && !present->exists) || later.stat.czxid != record->stat.czxid ||
	    later.stat.aversion != record->stat.aversion)
		return fail_as_damaged(reader, ret_error);
	later.data = BYTES_NULL;
	keep_bytes(&later, bytes);
	record->acls = later.acls;
	return 0;
}

int undo_log_reader_find(struct undo_log_reader *reader, struct undo_log_place place,
			 struct buf *bytes, struct undo_log_record *ret_znode,
			 struct error *ret_error)
{
	const struct undo_log_present *present = &reader->present;
	const struct wanted wanted = {undo_log_key_of_znode(present->path), is_of_znode, place,
				      present->zxid};
	int found = find_first(reader, &wanted, ret_znode, ret_error);
	int error = 0;

	if (found < 0)
		return found;
	if (found ? ret_znode->kind == TREE_EDIT_CREATE : !present->exists)
		return fail_about(reader, -ENOENT, "did not exist at that moment", ret_error);
	if (!found) {
		*ret_znode = present->znode;
		ret_znode->place = (struct undo_log_place){present->zxid, UINT32_MAX};
	}
	if (!present->wants_data)
		ret_znode->data = BYTES_NULL;
	else if (ret_znode->is_erased)
		return fail_as_erased(reader, ret_error);
	if (!bytes)
		return 0;
	if (present->wants_data && ret_znode->is_delta)
		error = restore_value(reader, &wanted, bytes, ret_znode, ret_error);
	else
		keep_bytes(ret_znode, bytes);
	if (!error && ret_znode->omits_acls)
		error = undo_log_reader_restore_acls(reader, ret_znode, &reader->znode_acls_bytes,
						     ret_error);
	return error;
}

/* ---- znodes ---- */

static bool never_had_children(const struct undo_log_record *znode)
{
	return znode->child_count == 0 && znode->stat.cversion == 0 &&
	       znode->stat.pzxid == znode->stat.czxid;
}

/* A child that came or went before the znode's own next change has recorded the family. */
static int undo_family(struct undo_log_reader *reader, struct undo_log_place from,
		       struct undo_log_record *znode, struct error *ret_error)
{
	const struct wanted wanted = {undo_log_key_of_children(reader->present.path),
				      undo_log_is_of_child, from, znode->place.zxid};
	struct undo_log_record child = {0};
	int found = never_had_children(znode) ? 0 : find_first(reader, &wanted, &child, ret_error);

	if (found > 0 && undo_log_is_before(child.place, znode->place)) {
		znode->stat.pzxid = child.parent.pzxid;
		znode->stat.cversion = child.parent.cversion;
		znode->child_count = child.parent.child_count;
	}
	return found < 0 ? found : 0;
}

static int read_znode(struct undo_log_reader *reader, zxid_t zxid, struct bytes path,
		      enum undo_log_want want, struct undo_log_znode *ret_znode,
		      struct error *ret_error)
{
	int error = undo_log_reader_ask_at(reader, zxid, path, want, ret_error);
	const struct undo_log_place after = {.zxid = error ? 0 : zxid + 1};
	struct undo_log_record znode = {0};

	if (!error)
		error = undo_log_reader_find(reader, after, &reader->znode_bytes, &znode,
					     ret_error);
	if (!error)
		error = undo_family(reader, after, &znode, ret_error);
	error = undo_log_reader_finish(reader, error, ret_error);
	if (error)
		return error;
	*ret_znode = (struct undo_log_znode){
		.stat = znode_stat_for_client(&znode.stat, bytes_size(znode.data),
					      znode.child_count, reader->present.extended_types),
		.ephemeral_owner = znode.stat.ephemeral_owner,
		.data = znode.data,
		.acls = znode.acls,
	};
	return 0;
}

int undo_log_read_znode(struct undo_log_reader *reader, zxid_t zxid, struct bytes path,
			struct undo_log_znode *ret_znode, struct error *ret_error)
{
	return read_znode(reader, zxid, path, UNDO_LOG_WANT_DATA, ret_znode, ret_error);
}

int undo_log_read_metadata(struct undo_log_reader *reader, zxid_t zxid, struct bytes path,
			   struct undo_log_znode *ret_znode, struct error *ret_error)
{
	return read_znode(reader, zxid, path, UNDO_LOG_WANT_STAT, ret_znode, ret_error);
}

static bool is_delete(const struct undo_log_entry *entry, struct bytes path)
{
	return entry->kind == TREE_EDIT_DELETE && bytes_equal(entry->path, path);
}

enum { ANY_CZXID = -1 };

/* One multi can create and delete a path several times, so the last delete counts. */
static int find_deleted(struct undo_log_reader *reader, zxid_t czxid,
			struct undo_log_record *ret_znode, struct error *ret_error)
{
	const struct bytes path = reader->present.path;
	bool is_any = czxid == ANY_CZXID;
	struct undo_log_cursor *cursor = is_any ? &reader->newest_cursor : &reader->cursor;
	uint32_t key = is_any ? undo_log_key_of_znode(path) : undo_log_key_of_delete(path, czxid);
	const struct undo_log_entry *entry;
	int result = undo_log_cursor_seek(cursor, INT64_MAX, false, &key);

	while (result >= 0 && (result = undo_log_cursor_next(cursor, &entry, ret_error)) > 0) {
		if (!is_delete(entry, path))
			continue;
		result = undo_log_cursor_read(cursor, entry, ret_znode, ret_error);
		if (result == 0 && (is_any || ret_znode->stat.czxid == czxid))
			return 0;
	}
	return result < 0 ? result : -ERANGE;
}

/* *ret_znode stays as it is if there is no such successor. */
static int find_private_successor(struct undo_log_reader *reader,
				  const struct undo_log_record *deleted,
				  struct undo_log_record *ret_znode, struct error *ret_error)
{
	const struct bytes path = reader->present.path;
	struct undo_log_cursor *cursor = &reader->newest_cursor;
	uint32_t key = undo_log_key_of_znode(path) + UNDO_LOG_KEY_PRIVATE_DELETE;
	const struct undo_log_entry *entry;
	int result = undo_log_cursor_seek(cursor, deleted->place.zxid, true, &key);

	while (result >= 0 && (result = undo_log_cursor_next(cursor, &entry, ret_error)) > 0) {
		struct undo_log_record record;

		if (!is_delete(entry, path))
			continue;
		result = undo_log_cursor_read(cursor, entry, &record, ret_error);
		if (result == 0 && record.stat.czxid > deleted->stat.czxid &&
		    !zk_acls_are_public(&record.acls)) {
			record.data = BYTES_NULL;
			keep_bytes(&record, &reader->repaired_acls_bytes);
			*ret_znode = record;
			return 0;
		}
	}
	return result;
}

int undo_log_read_last_acls(struct undo_log_reader *reader, struct bytes path, zxid_t czxid,
			    struct undo_log_last_acls *ret_acls, struct error *ret_error)
{
	int error = undo_log_reader_ask(reader, path, UNDO_LOG_WANT_STAT, ret_error);
	struct undo_log_record newest = reader->present.znode, own, repaired;

	if (!error && !reader->present.exists)
		error = find_deleted(reader, ANY_CZXID, &newest, ret_error);
	newest.data = BYTES_NULL;
	if (!error)
		keep_bytes(&newest, &reader->newest_acls_bytes);
	own = repaired = newest;
	if (!error && own.stat.czxid != czxid) {
		error = find_deleted(reader, czxid, &own, ret_error);
		if (!error)
			error = find_private_successor(reader, &own, &repaired, ret_error);
	}
	error = undo_log_reader_finish(reader, error, ret_error);
	if (error)
		return error;
	own.data = BYTES_NULL;
	keep_bytes(&own, &reader->last_acls_bytes);
	*ret_acls = (struct undo_log_last_acls){
		.own = own.acls, .newest = newest.acls, .repaired = repaired.acls};
	return own.txn_type == UNDO_LOG_TXN_BRIDGE || newest.txn_type == UNDO_LOG_TXN_BRIDGE
		       ? UNDO_LOG_DELETED_IN_GAP
		       : 0;
}

/* The search jumps from any write of a znode to its create, so a busy znode costs no more. */
static int find_lost_counter(struct undo_log_reader *reader, int32_t *counter,
			     struct error *ret_error)
{
	struct undo_log_cursor *cursor = &reader->cursor;
	uint32_t key = undo_log_key_of_znode(reader->present.path);
	const struct undo_log_entry *entry;
	zxid_t last_zxid = INT64_MAX;
	int result = undo_log_cursor_seek(cursor, last_zxid, false, &key);

	while (result >= 0 && (result = undo_log_cursor_next(cursor, &entry, ret_error)) > 0) {
		struct undo_log_record record;

		if (entry->kind == TREE_EDIT_CREATE || !is_of_znode(entry, reader->present.path))
			continue;
		if (undo_log_cursor_read(cursor, entry, &record, ret_error) < 0)
			return -EIO;
		if (record.kind == TREE_EDIT_DELETE && record.txn_type == UNDO_LOG_TXN_BRIDGE) {
			*counter = -1;
			return 0;
		}
		if (record.kind == TREE_EDIT_DELETE) {
			*counter = (int32_t)number_max(*counter, record.stat.cversion);
		} else if (record.stat.czxid < last_zxid) {
			last_zxid = record.stat.czxid;
			result = undo_log_cursor_seek(cursor, last_zxid, false, &key);
		}
	}
	return result == -ERANGE ? 0 : result; /* The search has left the span. */
}

int undo_log_read_lost_counter(struct undo_log_reader *reader, struct bytes path, zxid_t czxid,
			       int32_t *ret_counter, struct error *ret_error)
{
	int error = undo_log_reader_ask(reader, path, UNDO_LOG_WANT_STAT, ret_error);
	struct undo_log_record deleted = {0};

	if (!error && !(reader->present.exists && reader->present.znode.stat.czxid == czxid)) {
		error = find_deleted(reader, czxid, &deleted, ret_error);
		if (!error)
			error = find_lost_counter(reader, &deleted.stat.cversion, ret_error);
	}
	error = undo_log_reader_finish(reader, error, ret_error);
	if (!error)
		*ret_counter = deleted.stat.cversion;
	return error;
}

int undo_log_read_acls_at(struct undo_log_reader *reader, struct undo_log_place place,
			  struct bytes path, zxid_t *ret_czxid, struct zk_acls *ret_acls,
			  struct error *ret_error)
{
	int error = undo_log_reader_ask_at(reader, place.zxid, path, UNDO_LOG_WANT_STAT, ret_error);
	struct undo_log_record znode = {0};

	if (!error)
		error = undo_log_reader_find(reader, place, &reader->result_bytes, &znode,
					     ret_error);
	error = undo_log_reader_finish(reader, error, ret_error);
	if (error)
		return error;
	*ret_czxid = znode.stat.czxid;
	*ret_acls = znode.acls;
	return 0;
}

int undo_log_read_result(struct undo_log_reader *reader, const struct undo_log_change *change,
			 struct bytes *ret_data, struct zk_acls *ret_acls, struct error *ret_error)
{
	const struct undo_log_place after = {change->place.zxid, change->place.index + 1};
	int error = undo_log_reader_ask(reader, change->path, UNDO_LOG_WANT_DATA, ret_error);
	struct undo_log_record znode = {0};

	if (!error)
		error = undo_log_reader_find(reader, after, &reader->result_bytes, &znode,
					     ret_error);
	error = undo_log_reader_finish(reader, error, ret_error);
	if (error)
		return error;
	*ret_data = znode.data;
	*ret_acls = znode.acls;
	return 0;
}
