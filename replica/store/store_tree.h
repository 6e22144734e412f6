#ifndef REPLICA_STORE_STORE_TREE_H
#define REPLICA_STORE_STORE_TREE_H

#include "replica/sqlite/store_append.h"
#include "replica/sqlite/store_db.h"
#include "replica/store/store_dir.h"
#include "replica/store/store_writeout.h"

/*
 * tree.<generation>.db: the tree at one exact zxid. Every row has a checksum
 * over its columns; the one row of the table tree has their number and sum, so
 * that a row that was changed, lost or brought back is noticed at load.
 * store_tree_schema.h has the tables. All formats are read; only the current one is written.
 */
struct store_tree_head {
	zxid_t zxid;
	uint64_t digest;
	int64_t row_count;     /* znodes and sessions */
	uint64_t checksum_sum; /* of their checksums, mod 2^64 */
};

struct store_tree_db {
	struct store_db db;
	struct store_append_vfs *vfs;     /* the writer's, or NULL */
	struct store_tree_head head;      /* as it is on disk */
	struct store_tree_writer *writer; /* NULL: it only reads, or has an older format */
	int wal_frame_count;
	int64_t page_count;
	int64_t checkpoint_page_count; /* at the last checkpoint */
	int64_t peak_page_count;       /* since the files last shrank */
	bool needs_resync;             /* The head may not be durable: see store_tree_recover. */
};

/* The zxid of a staged tree before its last row is in it. No load takes such a tree. */
enum { STORE_TREE_NOT_WHOLE = -1 };

/* Make a tree at base_zxid, without a row. */
int store_tree_make(const struct store_dir *dir, uint32_t generation, zxid_t base_zxid,
		    struct error *ret_error);

/* Make a tree at that zxid, without a row. The caller renames it. */
int store_tree_make_at(const struct store_dir *dir, const char *path, zxid_t zxid,
		       struct error *ret_error);

/* Opens it and reads the head. */
int store_tree_open(struct store_tree_db *tree, const struct store_dir *dir, uint32_t generation,
		    struct error *ret_error);
/*
 * The same for a tree that another process wrote, which needs a resync (store_resync.h). A start
 * does not wait for a program that holds the write lock. The resync is then finished before the
 * first write, and until then the log must be kept.
 */
int store_tree_recover(struct store_tree_db *tree, const struct store_dir *dir, uint32_t generation,
		       struct error *ret_error);
int store_tree_finish_resync(struct store_tree_db *tree, struct error *ret_error);
/* For the rows of a tree that doesn't count yet (store_db_open_to_fill). */
int store_tree_open_to_fill(struct store_tree_db *tree, const struct store_dir *dir,
			    uint32_t generation, struct error *ret_error);
int store_tree_open_to_fill_at(struct store_tree_db *tree, const struct store_dir *dir,
			       const char *path, struct error *ret_error);
/*
 * To read it beside the one that writes: the connection is in a read
 * transaction, which the head is of. Nothing is synced, as that was.
 */
int store_tree_open_to_read(struct store_tree_db *tree, const struct store_dir *dir,
			    uint32_t generation, struct error *ret_error);
/* The same for another process than the server, which may lack the permission to write. */
int store_tree_open_read_only(struct store_tree_db *tree, const struct store_dir *dir,
			      uint32_t generation, struct error *ret_error);
/* For a caller that has opened tree->db itself: begin that transaction, and read the head. */
int store_tree_begin_reading(struct store_tree_db *tree, struct error *ret_error);
/* Takes one that is all zeros. */
void store_tree_close(struct store_tree_db *tree);

/*
 * The connection's cache of pages. A write-out is in order of rows: what it needs again is
 * the inner pages above the current row.
 */
enum {
	STORE_TREE_CACHE_KIB = 1 << 10,
	/* A load looks at each page once. Its pages would stay among the znodes' memory. */
	STORE_TREE_LOAD_CACHE_KIB = 512,
};
int store_tree_set_cache(struct store_tree_db *tree, int size_kib, struct error *ret_error);

/*
 * The sessions, then row by row in order of czxid and path; then whether all of it was there. A row
 * for which the loader returns -ENOENT, because its parent has a higher czxid and has not come yet,
 * is offered again after the others, in order of paths.
 */
int store_tree_load(struct store_tree_db *tree, const struct store_loader *loader, void *data,
		    struct error *ret_error);

/* Check what a load does not: the b-trees, and the view that snapshots use. */
int store_tree_check_structure(struct store_tree_db *tree, struct error *ret_error);

/* The column acl: null, or the count as on the wire and the elements. False for anything else. */
bool store_split_acl(struct bytes acl, struct zk_acls *ret_acls);

/* What a row's column checksum holds; acl is the column of that name. */
uint32_t store_row_checksum(const struct tree_row *row, struct bytes acl);
uint32_t store_session_checksum(session_id_t id, int32_t timeout_ms);

/* All of it in one transaction, durable when it returns. */
int store_tree_write(struct store_tree_db *tree, struct store_writeout *writeout,
		     struct error *ret_error);

/*
 * Whether it is worth it, if nothing waits; whether it must be now, before more is written.
 * Once the tree has lost a quarter of its pages, a checkpoint returns their space and the WAL's.
 */
bool store_tree_wants_checkpoint(const struct store_tree_db *tree);
bool store_tree_needs_checkpoint(const struct store_tree_db *tree);
int store_tree_checkpoint(struct store_tree_db *tree, struct error *ret_error);

#endif
