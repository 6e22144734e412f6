/*
 * The fields of a record, in order. Most are differences, which keeps them short.
 *
 *	every record		zxid, index, time, transaction type, new size, author, ACL or 0
 *	all but a create	czxid, mzxid, pzxid, ctime, mtime, version, cversion, aversion,
 *				ephemeral owner, number of children
 *	a create or a delete	the parent's pzxid, cversion and number of children
 *	a session's end		its cause (not in format 1)
 *
 * An ACL has its elements as data and their number as field. An author has the session and a zxid.
 * The rest of its fields is its caller, which release 1.3.0 neither writes nor reads.
 */
#include "replica/history/block.h"

#include <errno.h>
#include <string.h>

#include "replica/crc/crc.h"
#include "src/base/endian.h"
#include "src/zk/caller.h"
#include "src/zk/opcode.h"
#include "src/zk/path.h"

enum {
	AT_SIZE = 4,
	AT_FLAGS = 8,
	AT_ORIGIN = 12,
	AT_BASE_ZXID = 16,
	AT_BASE_MS = 24,
	AT_LAST_ZXID = 32,
	AT_LAST_MS = 40,
	AT_EARLIEST_MS = 48,
	AT_DIGEST = 56,

	FLAG_CHECKPOINT = 1,
	FLAG_BEGINNING = 2,
	FLAG_ENDS_GAP = 4,
	KIND_LONG_ACL = 0x20,
	KIND_DELTA = 0x40,
	KIND_ERASED = 0x80,

	VARINT_SIZE_MAX = 10,
	/* What an entry needs besides its path and data: a kind, three sizes and 21 fields. */
	ENTRY_OVERHEAD_MAX = 2 + 23 * VARINT_SIZE_MAX,
};

/* An author has the kind, three sizes, two numbers and its caller. */
static_assert(3 + 3 * VARINT_SIZE_MAX + ZK_CALLER_SIZE_MAX <= ENTRY_OVERHEAD_MAX);

/* ---- writing ---- */

static inline uint8_t *put(uint8_t *at, uint64_t number)
{
	for (; number >= 0x80; number >>= 7)
		*at++ = (uint8_t)(number | 0x80);
	*at++ = (uint8_t)number;
	return at;
}

/* The sign goes into the lowest bit, so that a small difference is short either way. */
static inline uint8_t *put_difference(uint8_t *at, int64_t number, int64_t base)
{
	uint64_t difference = (uint64_t)number - (uint64_t)base;

	return put(at, (difference << 1) ^ (difference >> 63 ? UINT64_MAX : 0));
}

static inline uint8_t *put_bytes(uint8_t *at, struct bytes bytes)
{
	if (bytes.size > 0)
		memcpy(at, bytes.data, (size_t)bytes.size);
	return at + bytes_size(bytes);
}

static uint32_t offset_of_end(const struct undo_log_block_writer *writer)
{
	return (uint32_t)(writer->buf->size - writer->start);
}

/* Returns where the fields go. */
static inline uint8_t *begin_entry(struct undo_log_block_writer *writer, int kind,
				   struct bytes path, struct bytes data)
{
	uint8_t *at =
		buf_extend(writer->buf, bytes_size(path) + bytes_size(data) + ENTRY_OVERHEAD_MAX);

	ASSERT(at);
	*at++ = (uint8_t)kind;
	at = put_bytes(put(at, bytes_size(path)), path);
	at = put_bytes(put(at, (uint64_t)((int64_t)data.size + 1)), data);
	return at + 1;
}

static inline void end_entry(struct undo_log_block_writer *writer, uint8_t *fields, uint8_t *end)
{
	fields[-1] = (uint8_t)(end - fields);
	buf_truncate(writer->buf, (size_t)(end - writer->buf->data));
}

void undo_log_block_begin(struct undo_log_block_writer *writer, struct buf *buf)
{
	const struct undo_log_block head = {
		.base_zxid = writer->head.last_zxid,
		.last_zxid = writer->head.last_zxid,
		.base_ms = writer->head.last_ms,
		.last_ms = writer->head.last_ms,
		.earliest_ms = INT64_MAX,
	};

	*writer = (struct undo_log_block_writer){.buf = buf, .start = buf->size, .head = head};
	ASSERT(buf_extend(buf, UNDO_LOG_BLOCK_HEAD_SIZE));
}

uint32_t undo_log_block_add_author(struct undo_log_block_writer *writer,
				   const struct undo_log_author *author)
{
	uint32_t offset = offset_of_end(writer);
	uint8_t *fields = begin_entry(writer, UNDO_LOG_ENTRY_AUTHOR, BYTES_NULL, author->bytes);
	uint8_t *at = put(put(fields, (uint64_t)author->session_id), (uint64_t)author->zxid);

	ASSERT(author->caller.size <= ZK_CALLER_SIZE_MAX);
	end_entry(writer, fields, put_bytes(at, author->caller));
	return offset;
}

static void add_acls(struct undo_log_block_writer *writer, const struct zk_acls *acls)
{
	const uint8_t *last = writer->buf->data + writer->start + writer->acl_bytes;
	uint8_t *fields;

	if (writer->acl_entry != 0 && acls->count == writer->acls.count &&
	    bytes_equal(acls->encoded, (struct bytes){last, writer->acls.encoded.size}))
		return;
	writer->acl_entry = offset_of_end(writer);
	writer->acls = *acls;
	fields = begin_entry(writer, UNDO_LOG_ENTRY_ACL, BYTES_NULL, acls->encoded);
	writer->acl_bytes = (uint32_t)(fields - 1 - bytes_size(acls->encoded) -
				       (writer->buf->data + writer->start));
	end_entry(writer, fields, put(fields, (uint32_t)acls->count));
}

static uint8_t *put_stat(uint8_t *at, const struct undo_log_record *record)
{
	const struct znode_stat *stat = &record->stat;

	at = put_difference(at, stat->czxid, record->place.zxid);
	at = put_difference(at, stat->mzxid, record->place.zxid);
	at = put_difference(at, stat->pzxid, stat->czxid);
	at = put_difference(at, stat->ctime, record->time_ms);
	at = put_difference(at, stat->mtime, record->time_ms);
	at = put(at, (uint32_t)stat->version);
	at = put(at, (uint32_t)stat->cversion);
	at = put(at, (uint32_t)stat->aversion);
	at = put(at, (uint64_t)stat->ephemeral_owner);
	return put(at, record->child_count);
}

size_t undo_log_block_add(struct undo_log_block_writer *writer,
			  const struct undo_log_record *record, uint32_t author_entry)
{
	struct undo_log_block *head = &writer->head;
	int kind = (int)record->kind | (record->is_delta ? KIND_DELTA : 0);
	uint8_t *fields, *at;

	if (!record->omits_acls) {
		add_acls(writer, &record->acls);
		kind |= record->acls.encoded.size >= UNDO_LOG_LONG_SIZE ? KIND_LONG_ACL : 0;
	}
	at = fields = begin_entry(writer, kind, record->path, record->data);
	at = put_difference(at, record->place.zxid, head->base_zxid);
	at = put(at, record->place.index);
	at = put_difference(at, record->time_ms, head->base_ms);
	at = put_difference(at, record->txn_type, 0);
	at = put(at, (uint32_t)record->size);
	at = put(at, author_entry);
	at = put(at, record->omits_acls ? 0 : writer->acl_entry);
	if (record->kind != TREE_EDIT_CREATE)
		at = put_stat(at, record);
	if (undo_log_changes_parent(record->kind)) {
		at = put_difference(at, record->parent.pzxid, record->place.zxid);
		at = put(at, (uint32_t)record->parent.cversion);
		at = put(at, record->parent.child_count);
	}
	if (record->txn_type == ZK_OP_CLOSE_SESSION)
		at = put(at, record->session_end);
	end_entry(writer, fields, at);
	buf_prefetch(writer->buf, bytes_size(record->data) + ENTRY_OVERHEAD_MAX);
	head->last_zxid = record->place.zxid;
	head->last_ms = record->time_ms;
	if (record->time_ms < head->earliest_ms)
		head->earliest_ms = record->time_ms;
	return (size_t)(fields - 1 - writer->buf->data) - bytes_size(record->data);
}

void undo_log_block_end(struct undo_log_block_writer *writer)
{
	const struct undo_log_block *head = &writer->head;
	uint8_t *at = writer->buf->data + writer->start;

	endian_put_u32(at, 0);
	endian_put_u32(at + AT_SIZE, offset_of_end(writer));
	endian_put_u32(at + AT_FLAGS, (head->is_checkpoint ? FLAG_CHECKPOINT : 0) |
					      (head->is_beginning ? FLAG_BEGINNING : 0) |
					      (head->ends_gap ? FLAG_ENDS_GAP : 0));
	endian_put_u32(at + AT_ORIGIN, head->origin);
	endian_put_u64(at + AT_BASE_ZXID, (uint64_t)head->base_zxid);
	endian_put_u64(at + AT_BASE_MS, (uint64_t)head->base_ms);
	endian_put_u64(at + AT_LAST_ZXID, (uint64_t)head->last_zxid);
	endian_put_u64(at + AT_LAST_MS, (uint64_t)head->last_ms);
	endian_put_u64(at + AT_EARLIEST_MS, (uint64_t)head->earliest_ms);
	endian_put_u64(at + AT_DIGEST, head->digest);
	writer->buf = NULL;
}

static uint32_t crc_of(const uint8_t *block, size_t size)
{
	return crc_add(0, block + AT_SIZE, size - AT_SIZE);
}

void undo_log_block_set_crc(uint8_t *block, size_t size)
{
	endian_put_u32(block, crc_of(block, size));
}

/* ---- reading ---- */

size_t undo_log_block_size(const uint8_t *head)
{
	return endian_get_u32(head + AT_SIZE);
}

int undo_log_block_read(struct bytes bytes, struct undo_log_block *ret_block)
{
	const uint8_t *at = bytes.data;
	size_t size = bytes_size(bytes) >= UNDO_LOG_BLOCK_HEAD_SIZE ? undo_log_block_size(at) : 0;

	if (size < UNDO_LOG_BLOCK_HEAD_SIZE || size > bytes_size(bytes) ||
	    endian_get_u32(at + AT_ORIGIN) > UNDO_LOG_LOST)
		return -EBADMSG;
	*ret_block = (struct undo_log_block){
		.bytes = bytes_of(at, size),
		.is_checkpoint = endian_get_u32(at + AT_FLAGS) & FLAG_CHECKPOINT,
		.is_beginning = endian_get_u32(at + AT_FLAGS) & FLAG_BEGINNING,
		.ends_gap = endian_get_u32(at + AT_FLAGS) & FLAG_ENDS_GAP,
		.origin = (enum undo_log_origin)endian_get_u32(at + AT_ORIGIN),
		.base_zxid = (zxid_t)endian_get_u64(at + AT_BASE_ZXID),
		.base_ms = (msec_t)endian_get_u64(at + AT_BASE_MS),
		.last_zxid = (zxid_t)endian_get_u64(at + AT_LAST_ZXID),
		.last_ms = (msec_t)endian_get_u64(at + AT_LAST_MS),
		.earliest_ms = (msec_t)endian_get_u64(at + AT_EARLIEST_MS),
		.digest = endian_get_u64(at + AT_DIGEST),
	};
	return 0;
}

bool undo_log_block_is_intact(const struct undo_log_block *block)
{
	return endian_get_u32(block->bytes.data) ==
	       crc_of(block->bytes.data, bytes_size(block->bytes));
}

static inline struct jute_reader reader_of(struct bytes bytes, size_t offset)
{
	const uint8_t *start = bytes.data;

	return (struct jute_reader){.at = start + offset, .end = start + bytes_size(bytes)};
}

static inline uint64_t get(struct jute_reader *reader)
{
	uint64_t number = 0;

	for (int shift = 0; shift < 64 && reader->at < reader->end; shift += 7) {
		uint8_t byte = *reader->at++;

		number |= (uint64_t)(byte & 0x7f) << shift;
		if (byte < 0x80)
			return number;
	}
	reader->error = -EBADMSG;
	return 0;
}

static int64_t get_difference(struct jute_reader *reader, int64_t base)
{
	uint64_t number = get(reader);

	return (int64_t)((uint64_t)base + ((number >> 1) ^ (number & 1 ? UINT64_MAX : 0)));
}

static inline struct bytes get_bytes(struct jute_reader *reader, uint64_t size)
{
	const uint8_t *at = reader->at;

	if (size > jute_left(reader)) {
		reader->error = -EBADMSG;
		return BYTES_NULL;
	}
	reader->at += size;
	return (struct bytes){.data = at, .size = (int32_t)size};
}

static inline uint8_t get_byte(struct jute_reader *reader)
{
	const uint8_t *at = get_bytes(reader, 1).data;

	return at ? *at : 0;
}

int undo_log_entry_read(struct bytes block, size_t offset, struct undo_log_entry *ret_entry)
{
	struct undo_log_entry entry = {.block = block, .offset = (uint32_t)offset};
	struct jute_reader reader;
	uint64_t size;
	uint8_t kind;

	if (offset < UNDO_LOG_BLOCK_HEAD_SIZE || offset >= bytes_size(block))
		return -EBADMSG;
	reader = reader_of(block, offset);
	kind = get_byte(&reader);
	entry.kind = kind & ~(KIND_LONG_ACL | KIND_DELTA | KIND_ERASED);
	entry.has_long_acls = kind & KIND_LONG_ACL;
	entry.is_delta = kind & KIND_DELTA;
	entry.is_erased = kind & KIND_ERASED;
	entry.path = get_bytes(&reader, get(&reader));
	size = get(&reader);
	entry.data = size == 0 ? BYTES_NULL : get_bytes(&reader, size - 1);
	entry.fields = get_bytes(&reader, get_byte(&reader));
	entry.end = (uint32_t)(reader.at - (const uint8_t *)block.data);
	if (reader.error || entry.kind > UNDO_LOG_ENTRY_AUTHOR ||
	    (entry.is_delta && entry.kind != TREE_EDIT_SET_DATA && entry.kind != TREE_EDIT_SET_ACL))
		return -EBADMSG;
	/* Everyone who reads a record may rely on its path having a parent, or being the root. */
	if (undo_log_entry_is_record(&entry) &&
	    (entry.path.size <= undo_log_changes_parent(entry.kind) ||
	     *(const char *)entry.path.data != '/'))
		return -EBADMSG;
	*ret_entry = entry;
	return 0;
}

int undo_log_entry_read_author(const struct undo_log_entry *entry,
			       struct undo_log_author *ret_author)
{
	struct jute_reader reader = reader_of(entry->fields, 0);

	ret_author->session_id = (session_id_t)get(&reader);
	ret_author->zxid = (zxid_t)get(&reader);
	ret_author->bytes = entry->data;
	ret_author->caller = bytes_of(
		reader.at, jute_left(&reader) <= ZK_CALLER_SIZE_MAX ? jute_left(&reader) : 0);
	return entry->kind == UNDO_LOG_ENTRY_AUTHOR ? reader.error : -EBADMSG;
}

/* zk_acls_next trusts its list, so each element is checked here. */
static int read_acls(const struct undo_log_entry *entry, struct zk_acls *ret_acls)
{
	struct jute_reader reader = reader_of(entry->fields, 0);
	int32_t count = (int32_t)get(&reader);

	if (reader.error || entry->kind != UNDO_LOG_ENTRY_ACL || count < -1)
		return -EBADMSG;
	*ret_acls = (struct zk_acls){
		.count = count,
		.encoded = bytes_is_null(entry->data) ? bytes_of("", 0) : entry->data,
	};
	jute_reader_init(&reader, ret_acls->encoded.data, bytes_size(entry->data), INT32_MAX);
	for (; count > 0 && !reader.error; count--) {
		(void)jute_read_int(&reader); /* Any permissions are valid. */
		for (int i = 0; i < 2; i++)
			if (bytes_is_null(jute_read_buffer(&reader)))
				jute_fail(&reader);
	}
	return jute_left(&reader) > 0 ? -EBADMSG : reader.error;
}

static void get_stat(struct jute_reader *reader, struct undo_log_record *record)
{
	struct znode_stat *stat = &record->stat;

	stat->czxid = get_difference(reader, record->place.zxid);
	stat->mzxid = get_difference(reader, record->place.zxid);
	stat->pzxid = get_difference(reader, stat->czxid);
	stat->ctime = get_difference(reader, record->time_ms);
	stat->mtime = get_difference(reader, record->time_ms);
	stat->version = (int32_t)get(reader);
	stat->cversion = (int32_t)get(reader);
	stat->aversion = (int32_t)get(reader);
	stat->ephemeral_owner = (session_id_t)get(reader);
	record->child_count = (uint32_t)get(reader);
}

int undo_log_entry_read_record(const struct undo_log_entry *entry,
			       struct undo_log_record *ret_record)
{
	const uint8_t *head = entry->block.data;
	struct jute_reader reader = reader_of(entry->fields, 0);
	struct undo_log_record record = {
		.kind = (enum tree_edit_kind)entry->kind,
		.path = entry->path,
		.data = entry->is_erased ? BYTES_NULL : entry->data,
		.is_delta = entry->is_delta,
		.is_erased = entry->is_erased,
	};
	struct undo_log_entry author, acls;
	uint64_t acl_entry, session_end;

	ASSERT(undo_log_entry_is_record(entry));
	record.place.zxid = get_difference(&reader, (zxid_t)endian_get_u64(head + AT_BASE_ZXID));
	record.place.index = (uint32_t)get(&reader);
	record.time_ms = get_difference(&reader, (msec_t)endian_get_u64(head + AT_BASE_MS));
	record.txn_type = (int32_t)get_difference(&reader, 0);
	record.size = (int32_t)get(&reader);
	if (undo_log_entry_read(entry->block, get(&reader), &author) < 0 ||
	    undo_log_entry_read_author(&author, &record.author) < 0)
		return -EBADMSG;
	acl_entry = get(&reader);
	record.omits_acls = acl_entry == 0 && !entry->has_long_acls &&
			    (record.kind == TREE_EDIT_SET_DATA || record.kind == TREE_EDIT_UPKEEP);
	if (!record.omits_acls && (undo_log_entry_read(entry->block, acl_entry, &acls) < 0 ||
				   read_acls(&acls, &record.acls) < 0))
		return -EBADMSG;
	if (record.kind != TREE_EDIT_CREATE)
		get_stat(&reader, &record);
	if (undo_log_changes_parent(record.kind)) {
		record.parent.pzxid = get_difference(&reader, record.place.zxid);
		record.parent.cversion = (int32_t)get(&reader);
		record.parent.child_count = (uint32_t)get(&reader);
	}
	session_end = jute_left(&reader) > 0 ? get(&reader) : UNDO_LOG_SESSION_ENDED;
	if (session_end > UNDO_LOG_SESSION_EXPIRED)
		return -EBADMSG;
	record.session_end = (enum undo_log_session_end)session_end;
	if (!reader.error)
		*ret_record = record;
	return reader.error;
}

void undo_log_entry_erase(const struct undo_log_entry *entry, uint8_t *block)
{
	block[entry->offset] |= KIND_ERASED;
	if (bytes_size(entry->data) > 0)
		memset(block + ((const uint8_t *)entry->data.data - block), 0,
		       bytes_size(entry->data));
}
