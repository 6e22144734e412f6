#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "replica/store/store_tree_acls.h"
#include "replica/store/store_tree_schema.h"
#include "replica/tree/tree_digest.h"
#include "src/base/assert.h"
#include "src/base/mem.h"
#include "src/zk/jute.h"

enum { ZNODE_COLUMN_COUNT = 13 };

/* A row with the columns of znode. Its spans are valid as long as SQLite's values. */
struct stored {
	struct tree_row row;
	struct bytes acl;
	int64_t checksum;
};

struct key {
	zxid_t czxid;
	char *path;
};

/* What the rows add up to must be what the head says. */
struct load {
	struct store_tree_db *tree;
	const struct store_loader *loader;
	void *data;
	struct error *ret_error;
	int64_t row_count;
	uint64_t checksum_sum;
	bool has_digest; /* A new store has no znodes, and nobody has computed its digest. */
	uint64_t digest;
	int error;         /* of the znode that ended the statement */
	zxid_t last_czxid; /* with last_path, the key of the row before */
	struct buf last_path;
	/* Znodes that came before their parents. They are read again after all others. */
	struct key *early;
	size_t early_count;
	size_t early_capacity;
	bool is_reading_again;
	/* Since format 2: the rows of the index, which are merged into the others. */
	sqlite3_stmt *indexed;
	bool has_indexed; /* the statement is at a row */
	struct stored next_indexed;
};

static int check_row(struct load *load, int64_t stored, uint32_t computed, const char *table,
		     struct bytes name)
{
	if (stored != computed)
		return store_db_damaged(
			&load->tree->db, load->ret_error, "the checksum of %s %.*s is wrong", table,
			(int)bytes_size(name), name.data ? (const char *)name.data : "");
	load->row_count++;
	load->checksum_sum += computed;
	return 0;
}

bool store_split_acl(struct bytes acl, struct zk_acls *ret_acls)
{
	struct jute_reader reader;

	if (bytes_is_null(acl)) {
		*ret_acls = (struct zk_acls){.count = -1, .encoded = {.data = "", .size = 0}};
		return true;
	}
	jute_reader_init(&reader, acl.data, bytes_size(acl), bytes_size(acl));
	*ret_acls = acl_list_read(&reader);
	return !reader.error && jute_left(&reader) == 0 && ret_acls->count >= 0;
}

static struct bytes value_bytes(sqlite3_value *value)
{
	const void *data = sqlite3_value_blob(value);

	if (data)
		return bytes_of(data, (size_t)sqlite3_value_bytes(value));
	return sqlite3_value_type(value) == SQLITE_NULL ? BYTES_NULL : bytes_of("", 0);
}

static struct stored znode_of_values(sqlite3_value **values)
{
	struct stored znode = {
		.row.path = value_bytes(values[0]),
		.row.data = value_bytes(values[1]),
		.acl = value_bytes(values[2]),
		.row.stat.czxid = sqlite3_value_int64(values[3]),
		.row.stat.mzxid = sqlite3_value_int64(values[4]),
		.row.stat.pzxid = sqlite3_value_int64(values[5]),
		.row.stat.ctime = sqlite3_value_int64(values[6]),
		.row.stat.mtime = sqlite3_value_int64(values[7]),
		.row.stat.version = sqlite3_value_int(values[8]),
		.row.stat.cversion = sqlite3_value_int(values[9]),
		.row.stat.aversion = sqlite3_value_int(values[10]),
		.row.stat.ephemeral_owner = sqlite3_value_int64(values[11]),
		.checksum = sqlite3_value_int64(values[12]),
	};

	return znode;
}

/* A column's value needs no mutex, because one thread uses the connection. */
static struct stored znode_of_columns(sqlite3_stmt *statement)
{
	sqlite3_value *values[ZNODE_COLUMN_COUNT];

	for (int i = 0; i < ZNODE_COLUMN_COUNT; i++)
		values[i] = sqlite3_column_value(statement, i);
	return znode_of_values(values);
}

static bool precedes(zxid_t czxid, struct bytes path, const struct tree_row *row)
{
	if (czxid != row->stat.czxid)
		return czxid < row->stat.czxid;
	return bytes_compare(path, row->path) < 0;
}

/* SQLite does not notice when a damaged page has its keys out of order. */
static int check_order(struct load *load, const struct tree_row *row)
{
	if (!precedes(load->last_czxid, buf_bytes(&load->last_path), row))
		return store_db_damaged(&load->tree->db, load->ret_error,
					"znode %.*s is out of order", row->path.size,
					(const char *)row->path.data);
	load->last_czxid = row->stat.czxid;
	buf_reset(&load->last_path);
	buf_append(&load->last_path, row->path.data, bytes_size(row->path));
	return 0;
}

/* A row that is put off counts in the sums when it is read again. */
static int offer_row(struct load *load, const struct tree_row *row, uint32_t checksum)
{
	int error = load->loader->row ? load->loader->row(row, load->data) : 0;

	if (error == -ENOENT && !load->is_reading_again) {
		load->early = mem_grow(load->early, load->early_count, &load->early_capacity,
				       sizeof(*load->early));
		load->early[load->early_count++] =
			(struct key){.czxid = row->stat.czxid, .path = bytes_dup(row->path)};
		load->row_count--;
		load->checksum_sum -= checksum;
		return 0;
	}
	if (error)
		return store_db_damaged(&load->tree->db, load->ret_error,
					"znode %.*s does not fit into the tree", row->path.size,
					(const char *)row->path.data);
	load->has_digest = load->loader->checks_digest;
	if (load->has_digest)
		load->digest += tree_row_digest(row);
	return 0;
}

static int load_znode(struct load *load, struct stored *znode)
{
	struct tree_row *row = &znode->row;
	uint32_t checksum = store_row_checksum(row, znode->acl);
	int error = check_row(load, znode->checksum, checksum, "znode", row->path);

	if (!error && !load->is_reading_again)
		error = check_order(load, row);
	if (!error && !store_split_acl(znode->acl, &row->acls))
		error = store_db_damaged(&load->tree->db, load->ret_error, "the ACL of %.*s",
					 row->path.size, (const char *)row->path.data);
	return error ? error : offer_row(load, row, checksum);
}

static int read_indexed(struct load *load)
{
	int error = store_db_next_row(&load->tree->db, load->indexed, &load->has_indexed,
				      load->ret_error);

	if (!error && load->has_indexed)
		load->next_indexed = znode_of_columns(load->indexed);
	return error;
}

/* Loads the rows of the index that precede row; all that are left if row is NULL. */
static int load_indexed_before(struct load *load, const struct tree_row *row)
{
	const struct tree_row *next = &load->next_indexed.row;
	int error = 0;

	while (!error && load->has_indexed &&
	       (!row || precedes(next->stat.czxid, next->path, row))) {
		error = load_znode(load, &load->next_indexed);
		if (!error)
			error = read_indexed(load);
	}
	return error;
}

static int load_session(struct load *load, sqlite3_stmt *statement)
{
	session_id_t id = sqlite3_column_int64(statement, 0);
	int32_t timeout_ms = sqlite3_column_int(statement, 1);
	char name[32];
	int error;

	snprintf(name, sizeof(name), "0x%" PRIx64, (uint64_t)id);
	error = check_row(load, sqlite3_column_int64(statement, 2),
			  store_session_checksum(id, timeout_ms), "session", bytes_of_text(name));
	if (!error && load->loader->session &&
	    load->loader->session(id, timeout_ms, load->data) != 0)
		error = store_db_damaged(&load->tree->db, load->ret_error,
					 "session %s does not fit into the tree", name);
	return error;
}

static int each_row(struct load *load, const char *sql,
		    int (*load_row)(struct load *load, sqlite3_stmt *statement))
{
	struct store_db *db = &load->tree->db;
	sqlite3_stmt *statement;
	int error;
	int code;

	error = store_db_prepare(db, sql, &statement, load->ret_error);
	if (error)
		return error;
	while (!error && (code = sqlite3_step(statement)) == SQLITE_ROW)
		error = load_row(load, statement);
	if (!error)
		error = load->error;
	if (!error && code != SQLITE_DONE)
		error = store_db_refuse(db, load->ret_error);
	(void)sqlite3_finalize(statement);
	return error;
}

/*
 * The statement hands each znode to a function of ours, as arguments, and has null for its
 * result: an argument costs half of what a column of the result does, and there are millions.
 */
#define LOAD_ZNODE "select load_znode(" STORE_ZNODE_COLUMNS ") from "

struct node_queries {
	const char *indexed; /* the rows of the index */
	const char *others;
	const char *one;
};

/* The checksum does not cover an id. A row with an impossible one is missing from the sums. */
#define NODE_QUERIES(columns)                                                                      \
	{                                                                                          \
		.indexed = "select " columns " from node indexed by node_by_czxid "                \
			   "where czxid is not null and id >= 0 and id < 3 << 61 "                 \
			   "order by czxid, path",                                                 \
		.others = "select load_znode(" columns ") from node where czxid is null and "      \
			  "id >= 0 and id < 1 << 62 and id % 256 = 0 order by id",                 \
		.one = STORE_SELECT_NODE("load_znode(" columns ")"),                               \
	}

static const struct node_queries *node_queries_of(const struct store_db *db)
{
	static const struct node_queries format_2 = NODE_QUERIES(STORE_NODE_COLUMNS_2);
	static const struct node_queries current = NODE_QUERIES(STORE_NODE_COLUMNS);

	return db->format == 2 ? &format_2 : &current;
}

static void take_znode(sqlite3_context *context, int count, sqlite3_value **values)
{
	struct load *load = sqlite3_user_data(context);
	struct stored znode = znode_of_values(values);

	ASSERT(count == ZNODE_COLUMN_COUNT);
	load->error = load_indexed_before(load, &znode.row);
	if (!load->error)
		load->error = load_znode(load, &znode);
	if (load->error)
		sqlite3_result_error(context, "refused", -1);
}

static int skip_result(struct load *load, sqlite3_stmt *statement)
{
	return 0;
}

/*
 * In files of the first release the key is the path, so they have to be sorted, and before the
 * function is called: an offset keeps SQLite from making one query of the two.
 */
static int scan_format_1(struct load *load)
{
	int64_t place;
	int error;

	error = store_db_query_number(&load->tree->db,
				      "select pk from pragma_table_info('znode') "
				      "where name = 'czxid'",
				      &place, load->ret_error);
	if (error)
		return error;
	return each_row(load,
			place > 0 ? LOAD_ZNODE "znode order by czxid, path"
				  : LOAD_ZNODE "(select * from znode order by czxid, path "
					       "limit -1 offset 0)",
			skip_result);
}

static int scan_nodes(struct load *load)
{
	struct store_db *db = &load->tree->db;
	const struct node_queries *queries = node_queries_of(db);
	int error = store_db_prepare(db, queries->indexed, &load->indexed, load->ret_error);

	if (!error)
		error = read_indexed(load);
	if (!error)
		error = each_row(load, queries->others, skip_result);
	if (!error)
		error = load_indexed_before(load, NULL);
	(void)sqlite3_finalize(load->indexed); /* it repeats the last step's result */
	return error ? error : store_acls_check(db, load->ret_error);
}

static int compare_paths(const void *a, const void *b)
{
	return strcmp(((const struct key *)a)->path, ((const struct key *)b)->path);
}

static int read_again(struct load *load, sqlite3_stmt *statement, const struct key *key)
{
	int code = sqlite3_bind_text(statement, 2, key->path, -1, SQLITE_STATIC);
	int error = 0;

	if (code == SQLITE_OK)
		code = sqlite3_bind_int64(statement, 1, key->czxid);
	if (code == SQLITE_OK)
		code = sqlite3_step(statement);
	/* A row that is not found again is missing from the sums. */
	if (code != SQLITE_ROW && code != SQLITE_DONE)
		error = load->error ? load->error
				    : store_db_refuse(&load->tree->db, load->ret_error);
	(void)sqlite3_reset(statement); /* it repeats the result of the step */
	return error;
}

/* In the order of paths a parent comes before its children. */
static int each_early_znode(struct load *load)
{
	sqlite3_stmt *statement;
	int error;

	if (load->early_count == 0)
		return 0;
	error = store_db_prepare(&load->tree->db,
				 load->tree->db.format > 1 ? node_queries_of(&load->tree->db)->one
							   : LOAD_ZNODE
					 "znode where czxid = ?1 and path = ?2",
				 &statement, load->ret_error);
	if (error)
		return error;
	qsort(load->early, load->early_count, sizeof(*load->early), compare_paths);
	load->is_reading_again = true;
	for (size_t i = 0; !error && i < load->early_count; i++)
		error = read_again(load, statement, &load->early[i]);
	(void)sqlite3_finalize(statement);
	return error;
}

static int each_znode(struct load *load)
{
	sqlite3 *sqlite = load->tree->db.sqlite;
	int error;
	int code;

	code = sqlite3_create_function(sqlite, "load_znode", ZNODE_COLUMN_COUNT, SQLITE_UTF8, load,
				       take_znode, NULL, NULL);
	if (code != SQLITE_OK)
		return store_db_refuse(&load->tree->db, load->ret_error);
	load->last_czxid = INT64_MIN;
	buf_init(&load->last_path, INT32_MAX);
	error = load->tree->db.format > 1 ? scan_nodes(load) : scan_format_1(load);
	if (!error)
		error = each_early_znode(load);
	buf_release(&load->last_path);
	for (size_t i = 0; i < load->early_count; i++)
		free(load->early[i].path);
	free(load->early);
	/* Without a function it takes one away, which can't fail as no statement is left. */
	code = sqlite3_create_function(sqlite, "load_znode", ZNODE_COLUMN_COUNT, SQLITE_UTF8, NULL,
				       NULL, NULL, NULL);
	ASSERT(code == SQLITE_OK);
	return error;
}

int store_tree_load(struct store_tree_db *tree, const struct store_loader *loader, void *data,
		    struct error *ret_error)
{
	struct load load = {
		.tree = tree,
		.loader = loader,
		.data = data,
		.ret_error = ret_error,
		.digest = tree_initial_digest(),
	};
	const struct store_tree_head *head = &tree->head;
	int error;

	if (loader->begin && head->row_count > 0)
		loader->begin((size_t)head->row_count, data);
	error = store_tree_set_cache(tree, STORE_TREE_LOAD_CACHE_KIB, ret_error);
	if (!error)
		error = each_row(&load, "select * from session order by id", load_session);
	if (!error)
		error = each_znode(&load);
	if (!error)
		error = store_tree_set_cache(tree, STORE_TREE_CACHE_KIB, ret_error);
	if (error)
		return error;
	if (load.row_count != head->row_count || load.checksum_sum != head->checksum_sum)
		return store_db_damaged(&tree->db, ret_error,
					"it has %" PRId64
					" rows; not those that were written, %" PRId64,
					load.row_count, head->row_count);
	if (load.has_digest && load.digest != head->digest)
		return store_db_damaged(
			&tree->db, ret_error,
			"its znodes do not match the digest that was stored with them");
	return loader->tree_done ? loader->tree_done(head->zxid, head->digest, ret_error, data) : 0;
}
