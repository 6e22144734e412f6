#ifndef REPLICA_STORE_STORE_TREE_SCHEMA_H
#define REPLICA_STORE_STORE_TREE_SCHEMA_H

#include "replica/store/store_tree.h"

/*
 * The tables of a tree database, for the files that read and write them.
 *
 * Format 3 keeps the znodes in the table node. A znode is identified by its czxid and its path,
 * but the b-tree's key is one integer, so the size of a row costs its neighbours nothing:
 *
 *	czxid is null	The id is the czxid times 256. A new czxid is usually the highest, so a
 *			create appends to the table and touches no index.
 *	otherwise	That id was taken, as in a multi that creates several znodes, or is out of
 *			range. The row got the id after the highest, so it was appended too, and the
 *			index node_by_czxid finds it. The gaps between ids are for these rows.
 *
 * A row of just over half a page would leave the other half empty, and a value of 1 KiB makes such
 * a row. So the value is split: the table prefix holds its beginning under the same id, the column
 * data holds the rest, and has_prefix is 1.
 *
 * An ACL is a vector<ACL> as on the wire, or null. The column acl holds a short one itself, and
 * for a long one an id of the table acl (store_tree_acls.h). The Stat is ZooKeeper's StatPersisted.
 * Numbers wrap into SQLite's signed ones. The view znode hides all this from other programs.
 *
 * Format 2 has neither the table prefix nor the column has_prefix.
 * In format 1, znode is a table with the view's columns. Its key is (czxid, path), or the path in
 * the first release. Checksums and the tables session and tree are the same in all formats.
 */
enum {
	STORE_IDS_PER_CZXID = 256, /* also in the statements below */
	/*
	 * A changed row costs a page in the WAL, so pages are small. Smaller ones would cost more
	 * CPU for creates and large values, because a checkpoint copies them one by one.
	 */
	STORE_TREE_PAGE_SIZE = 2048,
};

#define STORE_ZNODE_COLUMNS                                                                        \
	"path, data, acl, czxid, mzxid, pzxid, ctime, mtime, version, cversion, aversion, "        \
	"ephemeral_owner, checksum"

/* The same columns, computed from a row of the table node. */
#define STORE_NODE_COLUMNS_WITH(data)                                                              \
	"path, " data ", "                                                                         \
	"iif(typeof(acl) = 'integer', (select entries from acl where acl.id = node.acl), acl), "   \
	"coalesce(czxid, id / 256), mzxid, pzxid, ctime, mtime, version, cversion, aversion, "     \
	"ephemeral_owner, checksum"

#define STORE_NODE_COLUMNS_2 STORE_NODE_COLUMNS_WITH("data")
#define STORE_NODE_COLUMNS                                                                         \
	STORE_NODE_COLUMNS_WITH("iif(has_prefix, cast((select bytes from prefix "                  \
				"where prefix.id = node.id) || data as blob), data)")

/* A query for the node with czxid ?1 and path ?2. */
#define STORE_SELECT_NODE(columns)                                                                 \
	"select " columns " from node where id = ?1 * 256 and czxid is null and path = ?2 "        \
	"union all select " columns " from node where czxid = ?1 and path = ?2"

#define STORE_SCHEMA                                                                               \
	"create table node ("                                                                      \
	"id integer primary key, czxid integer, mzxid integer, pzxid integer, ctime integer, "     \
	"mtime integer, version integer, cversion integer, aversion integer, "                     \
	"ephemeral_owner integer, checksum integer, path text, acl, has_prefix integer, "          \
	"data blob); "                                                                             \
	"create table prefix (id integer primary key, bytes blob); "                               \
	"create index node_by_czxid on node (czxid, path) where czxid is not null; "               \
	"create table acl ("                                                                       \
	"id integer primary key, crc integer not null unique, uses integer not null, "             \
	"entries blob not null); "                                                                 \
	"create view znode (" STORE_ZNODE_COLUMNS ") as select " STORE_NODE_COLUMNS " from node; " \
	"create table session ("                                                                   \
	"id integer primary key, timeout_ms integer not null, checksum integer not null); "        \
	"create table tree ("                                                                      \
	"id integer primary key check (id = 1), zxid integer not null, digest integer not null, "  \
	"row_count integer not null, checksum_sum integer not null, checksum integer not null); "

uint32_t store_head_checksum(const struct store_tree_head *head);

/* ---- store_tree_write.c ---- */

/* Prepares the statements for an open tree of format 3, and sets tree->writer even on failure. */
int store_tree_writer_open(struct store_tree_db *tree, struct error *ret_error);
/* Takes NULL. */
void store_tree_writer_free(struct store_tree_writer *writer);
/* The transaction of store_tree_write. */
int store_tree_commit(struct store_tree_db *tree, struct store_writeout *writeout,
		      struct error *ret_error);

#endif
