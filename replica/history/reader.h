#ifndef REPLICA_HISTORY_READER_H
#define REPLICA_HISTORY_READER_H

#include "replica/history/cursor.h"
#include "replica/history/undo_log_impl.h"

/* What reader.c, reader_children.c and reader_changes.c share. */

/* The children of a znode at a zxid never change, and may be costly to find. */
struct undo_log_listings {
	struct map by_key; /* the least recently used first */
	size_t size;
	unsigned lineage;
};

/* The walk of undo_log_next_change, which goes on as long as the queries follow each other. */
struct undo_log_walk {
	struct undo_log_cursor cursor;
	bool is_open;
	struct undo_log_query query;
	struct buf path;
	unsigned lineage;
	zxid_t first_zxid;
	zxid_t last_zxid;
	bool ends_at_gap; /* A gap follows last_zxid. */
};

struct undo_log_reader {
	struct undo_log *undo_log;
	struct undo_log_present present;
	struct buf path; /* of the present */
	bool is_in_batch;
	bool may_reuse; /* The loop has answered in this batch. */
	bool has_data;  /* That answer includes the value. */
	struct undo_log_cursor cursor;
	/* It finds the deletes of successors, so that each cursor can keep its extent. */
	struct undo_log_cursor newest_cursor;
	struct undo_log_walk walk;
	struct undo_log_listings listings;
	struct buf value; /* Deltas are applied to it. */
	/* These hold what each function has returned. */
	struct buf znode_bytes;
	struct buf last_acls_bytes;
	struct buf newest_acls_bytes;
	struct buf repaired_acls_bytes;
	struct buf znode_acls_bytes;
	struct buf change_acls_bytes;
	struct buf result_bytes;
};

/* Ask the loop about a path, which may be null. -ERANGE if there is no span. */
enum undo_log_want { UNDO_LOG_WANT_STAT, UNDO_LOG_WANT_DATA, UNDO_LOG_WANT_CHILDREN };
int undo_log_reader_ask(struct undo_log_reader *reader, struct bytes path, enum undo_log_want want,
			struct error *ret_error);

/* The same, and -ERANGE unless the tree after zxid is known. */
int undo_log_reader_ask_at(struct undo_log_reader *reader, zxid_t zxid, struct bytes path,
			   enum undo_log_want want, struct error *ret_error);

/*
 * End a call that began with a question: returns result, or -ERANGE if history has begun again
 * since. It writes the sentence for -ERANGE.
 */
int undo_log_reader_finish(struct undo_log_reader *reader, int result, struct error *ret_error);

/*
 * The znode that the loop was asked about, as it was just before a place. Its ACL, and its data if
 * that was asked for, are copied to bytes, which may be NULL without the data. Its family is that
 * of its own next change, or the present.
 */
int undo_log_reader_find(struct undo_log_reader *reader, struct undo_log_place place,
			 struct buf *bytes, struct undo_log_record *ret_znode,
			 struct error *ret_error);

/* Find the ACL that a record of the same znode has omitted, and copy it to bytes. */
int undo_log_reader_restore_acls(struct undo_log_reader *reader, struct undo_log_record *record,
				 struct buf *bytes, struct error *ret_error);

static inline bool undo_log_is_before(struct undo_log_place a, struct undo_log_place b)
{
	return a.zxid != b.zxid ? a.zxid < b.zxid : a.index < b.index;
}

/* Whether it is the create or the delete of a child of path. */
bool undo_log_is_of_child(const struct undo_log_entry *entry, struct bytes path);

void undo_log_listings_release(struct undo_log_listings *listings);

#endif
