#ifndef REPLICA_HISTORY_BLOCK_H
#define REPLICA_HISTORY_BLOCK_H

#include "replica/history/history.h"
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
	HISTORY_BLOCK_HEAD_SIZE = 64,
	/* A block ends when it has reached this size. */
	HISTORY_BLOCK_SIZE = 16 << 10,
	/* A shorter value or ACL takes little more space than the rest of its record. */
	HISTORY_LONG_SIZE = 256,
	/* The transaction type of the records that bridge a gap (recorder.h). */
	HISTORY_TXN_BRIDGE = -1000,
	/* Clocks of leaders differ. A larger step back in time means that a clock was set back. */
	HISTORY_SKEW_MS_MAX = 60000,
};

struct history_block {
	struct bytes bytes; /* with the head */
	/* The tree was written out here, at last_zxid and with this digest. */
	bool is_checkpoint;
	uint64_t digest;
	/* Everything before this block is void, for this reason. */
	bool is_beginning;
	enum history_origin origin;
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
struct history_family {
	zxid_t pzxid;
	int32_t cversion;
	uint32_t child_count;
};

struct history_author {
	session_id_t session_id;
	zxid_t zxid; /* of the transaction that carried the bytes; 0 if they are unknown */
	struct bytes bytes;
};

/* A change, and the znode before it. A create has no stat and no data, and the new ACL. */
struct history_record {
	enum tree_edit_kind kind;
	struct history_place place; /* Upkeep has the place of the change that follows it. */
	msec_t time_ms;
	int32_t txn_type;
	enum history_session_end session_end;
	int32_t size; /* of the new value */
	struct bytes path;
	struct bytes data;
	bool is_delta; /* The data is not the value itself (delta.h). */
	bool is_erased;
	bool omits_acls;
	struct zk_acls acls;
	struct znode_stat stat;
	uint32_t child_count;
	struct history_family parent; /* before a create or a delete */
	struct history_author author;
};

static inline bool history_changes_parent(int kind)
{
	return kind == TREE_EDIT_CREATE || kind == TREE_EDIT_DELETE;
}

static inline bool history_is_set_back(msec_t before_ms, msec_t after_ms)
{
	return after_ms < before_ms &&
	       (uint64_t)before_ms - (uint64_t)after_ms > HISTORY_SKEW_MS_MAX;
}

/* ---- writing: the block is the end of a buffer, from the offset start on ---- */

struct history_block_writer {
	struct buf *buf;
	size_t start;
	struct history_block head;
	/* The last ACL that was written: the offsets of its entry (0: none) and of its bytes. */
	uint32_t acl_entry;
	uint32_t acl_bytes;
	struct zk_acls acls; /* Only the sizes are valid. */
};

/* The new block follows the one in writer->head. */
void history_block_begin(struct history_block_writer *writer, struct buf *buf);
/* Returns the offset by which records refer to it. */
uint32_t history_block_add_author(struct history_block_writer *writer,
				  const struct history_author *author);
/* record->author is ignored. */
void history_block_add(struct history_block_writer *writer, const struct history_record *record,
		       uint32_t author_entry);
/* Writes the head, without the crc. */
void history_block_end(struct history_block_writer *writer);
void history_block_set_crc(uint8_t *block, size_t size);

/* ---- reading: each function returns 0 or -EBADMSG ---- */

/* The size that a head of HISTORY_BLOCK_HEAD_SIZE bytes gives its block. */
size_t history_block_size(const uint8_t *head);
/* The block at the start of bytes. */
int history_block_read(struct bytes bytes, struct history_block *ret_block);
bool history_block_is_intact(const struct history_block *block);

enum { HISTORY_ENTRY_ACL = TREE_EDIT_UPKEEP + 1, HISTORY_ENTRY_AUTHOR };

struct history_entry {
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

static inline bool history_entry_is_record(const struct history_entry *entry)
{
	return entry->kind <= TREE_EDIT_UPKEEP;
}

/* Whether the record has a value that earlier records may have omitted, or a delta for it. */
static inline bool history_entry_has_long_value(const struct history_entry *entry)
{
	return entry->is_delta ? entry->kind == TREE_EDIT_SET_DATA
			       : entry->data.size >= HISTORY_LONG_SIZE;
}

/* The first is at HISTORY_BLOCK_HEAD_SIZE, and each other one at the end of the one before. */
int history_entry_read(struct bytes block, size_t offset, struct history_entry *ret_entry);
int history_entry_read_record(const struct history_entry *entry, struct history_record *ret_record);
int history_entry_read_author(const struct history_entry *entry, struct history_author *ret_author);
/* Overwrites the data of a record in its block, which then needs a new crc. */
void history_entry_erase(const struct history_entry *entry, uint8_t *block);

#endif
