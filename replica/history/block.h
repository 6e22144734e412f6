#ifndef REPLICA_HISTORY_BLOCK_H
#define REPLICA_HISTORY_BLOCK_H

#include "replica/history/undo_log.h"
#include "replica/tree/tree_observer.h"
#include "src/base/buf.h"

/*
 * A block holds undo records, and can be read without any other. It is the unit of checksums.
 *
 *	block	crc(4) size(4) flags(4) origin(4) base_zxid(8) base_ms(8) last_zxid(8) last_ms(8)
 *		earliest_ms(8) digest(8) entry...
 *	entry	kind(1) path_size(v) path data_size+1(v) data fields_size(1) field(v)...
 *
 * Numbers of a fixed size are big-endian; (v) is a varint of 7 bits a byte, low bits first. The
 * crc covers everything after it. An entry is a record, an ACL or an author. A record refers to an
 * ACL and an author by their offsets in the block; block.c lists its fields.
 *
 * A record omits a long value or a long ACL that its change kept. A reader finds that part in the
 * znode's next record that has it, or in the present tree.
 */
enum {
	UNDO_LOG_BLOCK_HEAD_SIZE = 64,
	/* A block ends when it has reached this size. */
	UNDO_LOG_BLOCK_SIZE = 16 << 10,
	/* A shorter value or ACL takes little more space than the rest of its record. */
	UNDO_LOG_LONG_SIZE = 256,
	/* The transaction type of the records that bridge a gap (recorder.h). */
	UNDO_LOG_TXN_BRIDGE = -1000,
	/* Clocks of leaders differ. A larger step back in time means that a clock was set back. */
	UNDO_LOG_SKEW_MS_MAX = 60000,
};

struct undo_log_block {
	struct bytes bytes; /* with the head */
	/* The tree was written out here, at last_zxid and with this digest. */
	bool is_checkpoint;
	uint64_t digest;
	/* Everything before this block is invalid, for this reason. */
	bool is_beginning;
	enum undo_log_origin origin;
	/* A gap ends with this block. The records of base_zxid are its bridge. */
	bool ends_gap;
	/* The base is the previous block's last. A transaction may continue in the next block. */
	zxid_t base_zxid;
	zxid_t last_zxid;
	msec_t base_ms;
	msec_t last_ms;     /* of the last record, or of a checkpoint's last transaction */
	msec_t earliest_ms; /* of all records; INT64_MAX if there is none */
};

/* The part of a znode's Stat that the create or delete of a child changes. */
struct undo_log_family {
	zxid_t pzxid;
	int32_t cversion;
	uint32_t child_count;
};

struct undo_log_author {
	session_id_t session_id;
	zxid_t zxid; /* of the transaction that carried the bytes; 0 if they are unknown */
	struct bytes bytes;
	struct bytes caller; /* at most ZK_CALLER_SIZE_MAX bytes (src/zk/caller.h) */
};

/* A change, and the znode before it. A create has no stat and no data, and the new ACL. */
struct undo_log_record {
	enum tree_edit_kind kind;
	struct undo_log_place place; /* Upkeep has the place of the change that follows it. */
	msec_t time_ms;
	int32_t txn_type;
	enum undo_log_session_end session_end;
	int32_t size; /* of the new value */
	struct bytes path;
	struct bytes data;
	bool is_delta; /* The data is not the value itself (delta.h). */
	bool is_erased;
	bool omits_acls;
	struct zk_acls acls;
	struct znode_stat stat;
	uint32_t child_count;
	struct undo_log_family parent; /* before a create or a delete */
	struct undo_log_author author;
};

static inline bool undo_log_changes_parent(int kind)
{
	return kind == TREE_EDIT_CREATE || kind == TREE_EDIT_DELETE;
}

static inline bool undo_log_is_set_back(msec_t before_ms, msec_t after_ms)
{
	return after_ms < before_ms &&
	       (uint64_t)before_ms - (uint64_t)after_ms > UNDO_LOG_SKEW_MS_MAX;
}

/* ---- writing: the block is the end of a buffer, from the offset start on ---- */

struct undo_log_block_writer {
	struct buf *buf;
	size_t start;
	struct undo_log_block head;
	/* The last ACL that was written: the offsets of its entry (0: none) and of its bytes. */
	uint32_t acl_entry;
	uint32_t acl_bytes;
	struct zk_acls acls; /* Only the sizes are valid. */
};

/* The new block follows the one in writer->head. */
void undo_log_block_begin(struct undo_log_block_writer *writer, struct buf *buf);
/* Returns the offset by which records refer to it. */
uint32_t undo_log_block_add_author(struct undo_log_block_writer *writer,
				   const struct undo_log_author *author);
/* record->author is ignored. Returns the offset of the record's data in the buffer. */
size_t undo_log_block_add(struct undo_log_block_writer *writer,
			  const struct undo_log_record *record, uint32_t author_entry);
/* Writes the head, without the crc. */
void undo_log_block_end(struct undo_log_block_writer *writer);
void undo_log_block_set_crc(uint8_t *block, size_t size);

/* ---- reading: each function returns 0 or -EBADMSG ---- */

/* The size that a head of UNDO_LOG_BLOCK_HEAD_SIZE bytes gives its block. */
size_t undo_log_block_size(const uint8_t *head);
/* The block at the start of bytes. */
int undo_log_block_read(struct bytes bytes, struct undo_log_block *ret_block);
bool undo_log_block_is_intact(const struct undo_log_block *block);

enum { UNDO_LOG_ENTRY_ACL = TREE_EDIT_UPKEEP + 1, UNDO_LOG_ENTRY_AUTHOR };

struct undo_log_entry {
	struct bytes block;
	uint32_t offset; /* in the block */
	uint32_t end;
	int kind; /* enum tree_edit_kind for a record */
	bool is_delta;
	bool is_erased;
	bool has_long_acls; /* Earlier records may have omitted them. */
	struct bytes path;
	struct bytes data;
	struct bytes fields;
};

static inline bool undo_log_entry_is_record(const struct undo_log_entry *entry)
{
	return entry->kind <= TREE_EDIT_UPKEEP;
}

/* Whether the record has a value that earlier records may have omitted, or a delta for it. */
static inline bool undo_log_entry_has_long_value(const struct undo_log_entry *entry)
{
	return entry->is_delta ? entry->kind == TREE_EDIT_SET_DATA
			       : entry->data.size >= UNDO_LOG_LONG_SIZE;
}

/* The first is at UNDO_LOG_BLOCK_HEAD_SIZE, and each other one at the end of the one before. */
int undo_log_entry_read(struct bytes block, size_t offset, struct undo_log_entry *ret_entry);
int undo_log_entry_read_record(const struct undo_log_entry *entry,
			       struct undo_log_record *ret_record);
int undo_log_entry_read_author(const struct undo_log_entry *entry,
			       struct undo_log_author *ret_author);
/* Overwrites the data of a record in its block, which then needs a new crc. */
void undo_log_entry_erase(const struct undo_log_entry *entry, uint8_t *block);

#endif
