#ifndef REPLICA_HISTORY_READER_H
#define REPLICA_HISTORY_READER_H

#include "replica/history/cursor.h"
#include "replica/history/history_impl.h"

/* What reader.c, reader_children.c and reader_changes.c share. */

/* The children of a znode at a zxid never change, and may be costly to find. */
struct history_listings {
	struct map by_key; /* the least recently used first */
	size_t size;
	unsigned lineage;
};

/* The walk of history_next_change, which goes on as long as the queries follow each other. */
struct history_walk {
	struct history_cursor cursor;
	bool is_open;
	struct history_query query;
	struct buf path;
	unsigned lineage;
	zxid_t first_zxid;
	zxid_t last_zxid;
	bool ends_at_gap; /* A gap follows last_zxid. */
};

struct history_reader {
	struct history *history;
	struct history_present present;
	struct history_cursor cursor;
	struct history_walk walk;
	struct history_listings listings;
	struct buf value; /* Deltas are applied to it. */
	/* These hold what each function has returned. */
	struct buf znode_bytes;
	struct buf last_acls_bytes;
	struct buf znode_acls_bytes;
	struct buf change_acls_bytes;
	struct buf result_bytes;
};

/* Ask the loop about a path, which may be null. -ERANGE if there is no span. */
enum history_want { HISTORY_WANT_STAT, HISTORY_WANT_DATA, HISTORY_WANT_CHILDREN };
int history_reader_ask(struct history_reader *reader, struct bytes path, enum history_want want,
		       struct error *ret_error);

/* The same, and -ERANGE unless the tree after zxid is known. */
int history_reader_ask_at(struct history_reader *reader, zxid_t zxid, struct bytes path,
			  enum history_want want, struct error *ret_error);

/*
 * End a call that began with a question: returns result, or -ERANGE if history has begun again
 * since. It writes the sentence for -ERANGE.
 */
int history_reader_finish(struct history_reader *reader, int result, struct error *ret_error);

/*
 * The znode that the loop was asked about, as it was just before a place. Its ACL, and its data if
 * that was asked for, are copied to bytes, which may be NULL without the data. Its family is that
 * of its own next change, or the present.
 */
int history_reader_find(struct history_reader *reader, struct history_place place,
			struct buf *bytes, struct history_record *ret_znode,
			struct error *ret_error);

/* Find the ACL that a record of the same znode has omitted, and copy it to bytes. */
int history_reader_restore_acls(struct history_reader *reader, struct history_record *record,
				struct buf *bytes, struct error *ret_error);

static inline bool history_is_before(struct history_place a, struct history_place b)
{
	return a.zxid != b.zxid ? a.zxid < b.zxid : a.index < b.index;
}

/* Whether it is the create or the delete of a child of path. */
bool history_is_of_child(const struct history_entry *entry, struct bytes path);

void history_listings_release(struct history_listings *listings);

#endif
