#include "replica/history/recorder.h"

#include <stdlib.h>
#include <string.h>

#include "replica/history/delta.h"
#include "src/base/mem.h"
#include "src/base/number.h"

/* Beyond this many sessions, the author that was named longest ago becomes unknown. */
enum { AUTHOR_COUNT_MAX = 100000 };
/* A value with a larger delta is recorded whole. */
enum { DELTA_SIZE_MAX = 1 << 20 };

struct known_author {
	struct map_entry entry;
	struct undo_log_author author;
	/* The block with this number has the author at this offset. */
	uint64_t block;
	uint32_t offset;
	uint8_t bytes[];
};

static struct undo_log_recorder *recorder_of(struct tree_observer *observer)
{
	return list_item(observer, struct undo_log_recorder, observer);
}

/* ---- authors ---- */

/* A transaction carries its author, or the zxid of an earlier one of its session that did. */
static struct undo_log_author author_of(const struct txn *txn)
{
	return (struct undo_log_author){txn->header.session_id, txn->author_zxid, txn->author,
					txn->caller};
}

static struct known_author *find_author(struct undo_log_recorder *recorder, session_id_t id)
{
	struct map_entry *entry;

	if (recorder->recent && recorder->recent->author.session_id == id)
		return recorder->recent;
	entry = map_find(&recorder->authors, bytes_of(&id, sizeof(id)));
	recorder->recent = entry ? map_item(entry, struct known_author, entry) : NULL;
	return recorder->recent;
}

static void forget_author(struct undo_log_recorder *recorder, struct known_author *known)
{
	if (!known)
		return;
	recorder->recent = NULL;
	map_remove(&recorder->authors, &known->entry);
	free(known);
}

void undo_log_recorder_add_author(struct undo_log_recorder *recorder,
				  const struct undo_log_author *author)
{
	size_t size = bytes_size(author->bytes), caller_size = bytes_size(author->caller);
	struct known_author *known;

	if (size == 0)
		return;
	forget_author(recorder, find_author(recorder, author->session_id));
	if (recorder->authors.count == AUTHOR_COUNT_MAX)
		forget_author(recorder,
			      map_item(map_first(&recorder->authors), struct known_author, entry));
	known = mem_zalloc(sizeof(*known) + size + caller_size);
	memcpy(known->bytes, author->bytes.data, size);
	if (caller_size > 0)
		memcpy(known->bytes + size, author->caller.data, caller_size);
	known->author = *author;
	known->author.bytes = bytes_of(known->bytes, size);
	known->author.caller = bytes_of(known->bytes + size, caller_size);
	map_insert(&recorder->authors, &known->entry,
		   bytes_of(&known->author.session_id, sizeof(session_id_t)));
}

/* Returns the offset of the current author in the block. */
static uint32_t write_author(struct undo_log_recorder *recorder)
{
	const struct undo_log_author named =
		recorder->txn ? author_of(recorder->txn) : (struct undo_log_author){0};
	struct known_author *known = named.zxid ? find_author(recorder, named.session_id) : NULL;

	if (!known || known->author.zxid != named.zxid) {
		known = recorder->unknown;
		if (known->author.session_id != named.session_id)
			*known = (struct known_author){.author.session_id = named.session_id};
	}
	if (known->block != recorder->block_count) {
		known->block = recorder->block_count;
		known->offset = undo_log_block_add_author(&recorder->writer, &known->author);
	}
	return known->offset;
}

/* ---- blocks ---- */

static void begin_block(struct undo_log_recorder *recorder)
{
	if (recorder->writer.buf)
		return;
	recorder->block_count++;
	undo_log_block_begin(&recorder->writer, &recorder->chunk);
}

void undo_log_recorder_end_block(struct undo_log_recorder *recorder)
{
	if (recorder->writer.buf)
		undo_log_block_end(&recorder->writer);
}

/* A block's head shows that the clock was set back only if its records begin there. */
static void begin_block_at(struct undo_log_recorder *recorder, msec_t time_ms)
{
	const struct undo_log_block *head = &recorder->writer.head;

	if (undo_log_is_set_back(head->last_ms, time_ms) && head->earliest_ms != INT64_MAX)
		undo_log_recorder_end_block(recorder);
	begin_block(recorder);
}

void undo_log_recorder_add_checkpoint(struct undo_log_recorder *recorder)
{
	begin_block_at(recorder, recorder->txn ? recorder->txn->header.time : recorder->time_ms);
	if (!recorder->txn) {
		recorder->writer.head.is_checkpoint = true;
		recorder->writer.head.last_zxid = recorder->zxid;
		recorder->writer.head.last_ms = recorder->time_ms;
		recorder->writer.head.digest = recorder->digest;
	}
	undo_log_block_end(&recorder->writer);
}

void undo_log_recorder_add_beginning(struct undo_log_recorder *recorder,
				     enum undo_log_origin origin)
{
	undo_log_recorder_end_block(recorder);
	begin_block(recorder);
	recorder->writer.head.is_beginning = true;
	recorder->writer.head.origin = origin;
	undo_log_recorder_add_checkpoint(recorder);
}

void undo_log_recorder_reset_chunk(struct undo_log_recorder *recorder)
{
	buf_reset(&recorder->chunk);
	while (recorder->value_count > 0)
		blob_unref(recorder->values[--recorder->value_count].blob);
	recorder->added_size = 0;
}

/* ---- the observer ---- */

static void begin_txn(struct tree_observer *observer, const struct txn *txn)
{
	struct undo_log_recorder *recorder = recorder_of(observer);
	const struct undo_log_author author = author_of(txn);

	recorder->txn = txn;
	recorder->index = 0;
	if (author.bytes.size > 0)
		undo_log_recorder_add_author(recorder, &author);
}

static void end_txn(struct tree_observer *observer, const struct tree *tree)
{
	struct undo_log_recorder *recorder = recorder_of(observer);
	const struct txn_header *header = &recorder->txn->header;

	if (header->type == ZK_OP_CLOSE_SESSION)
		forget_author(recorder, find_author(recorder, header->session_id));
	recorder->txn = NULL;
	recorder->zxid = header->zxid;
	recorder->time_ms = header->time;
	recorder->digest = tree_digest(tree);
}

/* A change outside a transaction, as of /zookeeper/config at a start, ends the last one. */
static void set_place(struct undo_log_recorder *recorder, struct undo_log_record *record)
{
	const struct txn *txn = recorder->txn;

	if (!txn) {
		record->kind = TREE_EDIT_UPKEEP;
		record->place = (struct undo_log_place){recorder->zxid, UINT32_MAX};
		record->time_ms = recorder->writer.head.last_ms;
		record->txn_type = 0;
		return;
	}
	record->place = (struct undo_log_place){txn->header.zxid, recorder->index};
	record->time_ms = txn->header.time;
	record->txn_type = txn->header.type;
	/* A leader closes an expired session by a request of its own, which has no xid. */
	record->session_end =
		txn->header.cxid == 0 ? UNDO_LOG_SESSION_EXPIRED : UNDO_LOG_SESSION_CLOSED;
	if (record->kind != TREE_EDIT_UPKEEP)
		recorder->index++;
}

static void note_values(struct undo_log_recorder *recorder, const struct tree_edit *edit,
			const struct undo_log_record *record, size_t offset)
{
	recorder->added_size += bytes_size(edit->data);
	if (record->is_delta || record->data.size <= ZNODE_INLINE_SIZE_MAX)
		return;
	recorder->values = mem_grow(recorder->values, recorder->value_count,
				    &recorder->value_capacity, sizeof(*recorder->values));
	recorder->values[recorder->value_count++] =
		(struct undo_log_value){offset, blob_ref(znode_blob(edit->znode))};
}

/* This runs for every write, so it leaves unset the fields that the kind of record lacks. */
static void edit(struct tree_observer *observer, const struct tree_edit *edit)
{
	struct undo_log_recorder *recorder = recorder_of(observer);
	struct undo_log_record record;
	size_t offset;
	bool has_grown;

	record.kind = edit->kind;
	record.path = edit->path;
	record.size = (int32_t)(edit->kind == TREE_EDIT_SET_ACL ? edit->znode->data_size
								: bytes_size(edit->data));
	if (edit->znode) {
		record.data = znode_data(edit->znode);
		record.acls = acl_list_acls(edit->znode->acls);
		record.stat = znode_stored_stat(edit->znode);
		record.child_count = znode_child_count(edit->znode);
	} else {
		record.data = BYTES_NULL;
		record.acls = *edit->acls;
	}
	if (undo_log_changes_parent(edit->kind)) {
		const struct znode_stat stat = znode_stored_stat(edit->parent);

		record.parent = (struct undo_log_family){stat.pzxid, stat.cversion,
							 znode_child_count(edit->parent)};
	}
	set_place(recorder, &record);
	record.omits_acls = edit->keeps_acls && record.acls.encoded.size >= UNDO_LOG_LONG_SIZE;
	record.is_delta = recorder->txn && undo_log_delta_make(edit, &recorder->delta);
	if (record.is_delta)
		record.data = buf_bytes(&recorder->delta);

	/* A large value gets a block of its own, so that nobody reads it for a neighbour. */
	if (record.data.size >= UNDO_LOG_BLOCK_SIZE)
		undo_log_recorder_end_block(recorder);
	begin_block_at(recorder, record.time_ms);
	offset = undo_log_block_add(&recorder->writer, &record, write_author(recorder));
	if (recorder->is_packing)
		note_values(recorder, edit, &record, offset);
	has_grown = recorder->added_size >= recorder->chunk_size;
	if (!has_grown && recorder->chunk.size - recorder->writer.start < UNDO_LOG_BLOCK_SIZE)
		return;
	undo_log_block_end(&recorder->writer);
	if (has_grown || recorder->chunk.size >= recorder->chunk_size)
		recorder->full(recorder);
}

bool undo_log_recorder_add_gap(struct undo_log_recorder *recorder, struct tree *old,
			       struct tree *tree, msec_t now_ms)
{
	const struct txn bridge = {
		.header = {.zxid = recorder->zxid + 1,
			   .time = number_min(recorder->time_ms, INT64_MAX - 1) + 1,
			   .type = UNDO_LOG_TXN_BRIDGE}};
	bool is_complete;

	ASSERT(tree_observer(old) == &recorder->observer && tree_zxid(tree) > recorder->zxid);
	undo_log_recorder_end_block(recorder);
	begin_txn(&recorder->observer, &bridge);
	is_complete = tree_observe_difference(old, tree);
	end_txn(&recorder->observer, tree);
	if (!is_complete)
		return false;
	undo_log_recorder_end_block(recorder);
	begin_block(recorder);
	recorder->writer.head.ends_gap = true;
	recorder->time_ms = now_ms;
	recorder->zxid = tree_zxid(tree);
	undo_log_recorder_add_checkpoint(recorder);
	tree_set_observer(tree, &recorder->observer);
	return true;
}

/* ---- life ---- */

void undo_log_recorder_init(struct undo_log_recorder *recorder, size_t chunk_size,
			    void (*full)(struct undo_log_recorder *recorder))
{
	*recorder = (struct undo_log_recorder){
		.observer = {.begin_txn = begin_txn, .edit = edit, .end_txn = end_txn},
		.full = full,
		.chunk_size = chunk_size,
		.unknown = mem_zalloc(sizeof(*recorder->unknown)),
	};
	buf_init(&recorder->chunk, SIZE_MAX);
	buf_init(&recorder->delta, DELTA_SIZE_MAX);
	map_init_for_ids(&recorder->authors);
}

void undo_log_recorder_release(struct undo_log_recorder *recorder)
{
	map_for_each (&recorder->authors, at)
		forget_author(recorder, map_item(at, struct known_author, entry));
	map_release(&recorder->authors);
	free(recorder->unknown);
	undo_log_recorder_reset_chunk(recorder);
	free(recorder->values);
	buf_release(&recorder->chunk);
	buf_release(&recorder->delta);
}

void undo_log_recorder_observe(struct undo_log_recorder *recorder, struct tree *tree,
			       msec_t last_ms)
{
	ASSERT(recorder->chunk.size == 0);
	recorder->zxid = tree_zxid(tree);
	recorder->digest = tree_digest(tree);
	recorder->writer.head.last_zxid = recorder->zxid;
	recorder->writer.head.last_ms = recorder->time_ms = last_ms;
	tree_set_observer(tree, &recorder->observer);
}
