#include "replica/store/store_tree.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "replica/crc/crc.h"
#include "replica/sqlite/store_resync.h"
#include "replica/store/store_tree_schema.h"
#include "src/base/assert.h"
#include "src/base/disk.h"
#include "src/base/endian.h"
#include "src/base/mem.h"

enum {
	/* The bounds of the WAL's length at which a checkpoint is worthwhile. */
	CHECKPOINT_FRAMES_MIN = (8 << 20) / STORE_TREE_PAGE_SIZE,
	CHECKPOINT_FRAMES_MAX = (64 << 20) / STORE_TREE_PAGE_SIZE,
	/* How far write-outs that wait may lengthen the WAL beyond that. */
	OVERRUN_FRAMES = (24 << 20) / STORE_TREE_PAGE_SIZE,
	/* Less free space than this is not worth a checkpoint. */
	SHRINK_PAGES_MIN = (64 << 10) / STORE_TREE_PAGE_SIZE,
};

/* ---- checksums ---- */

/* One CRC over what was put together costs less than one over each column. */
struct packed {
	uint32_t crc;
	size_t size;
	uint8_t bytes[512];
};

static void pack(struct packed *packed, const void *data, size_t size)
{
	if (size > sizeof(packed->bytes) - packed->size) {
		packed->crc = crc_add(packed->crc, packed->bytes, packed->size);
		packed->size = 0;
	}
	if (size > sizeof(packed->bytes)) {
		packed->crc = crc_add(packed->crc, data, size);
	} else if (size > 0) {
		memcpy(packed->bytes + packed->size, data, size);
		packed->size += size;
	}
}

static void pack_number(struct packed *packed, int64_t number)
{
	uint8_t bytes[8];

	endian_put_u64(bytes, (uint64_t)number);
	pack(packed, bytes, sizeof(bytes));
}

/* As store_crc_bytes. */
static void pack_bytes(struct packed *packed, struct bytes bytes)
{
	pack_number(packed, bytes.size);
	pack(packed, bytes.data, bytes_size(bytes));
}

uint32_t store_row_checksum(const struct tree_row *row, struct bytes acl)
{
	const int64_t numbers[] = {
		row->stat.czxid,    row->stat.mzxid,    row->stat.pzxid,
		row->stat.ctime,    row->stat.mtime,    row->stat.version,
		row->stat.cversion, row->stat.aversion, row->stat.ephemeral_owner,
	};
	struct packed packed;

	packed.crc = 0;
	packed.size = 0;
	pack_bytes(&packed, row->path);
	pack_bytes(&packed, row->data);
	pack_bytes(&packed, acl);
	for (size_t i = 0; i < sizeof(numbers) / sizeof(numbers[0]); i++)
		pack_number(&packed, numbers[i]);
	return crc_add(packed.crc, packed.bytes, packed.size);
}

uint32_t store_session_checksum(session_id_t id, int32_t timeout_ms)
{
	return store_crc_number(store_crc_number(0, id), timeout_ms);
}

uint32_t store_head_checksum(const struct store_tree_head *head)
{
	uint32_t crc = 0;

	crc = store_crc_number(crc, head->zxid);
	crc = store_crc_number(crc, (int64_t)head->digest);
	crc = store_crc_number(crc, head->row_count);
	return store_crc_number(crc, (int64_t)head->checksum_sum);
}

/* ---- opening ---- */

/* With auto_vacuum, each commit moves the last pages into free ones, and the file can shrink. */
int store_tree_make_at(const struct store_dir *dir, const char *path, zxid_t zxid,
		       struct error *ret_error)
{
	static const struct store_db_layout layout = {
		.format = STORE_TREE_FORMAT, .page_size = STORE_TREE_PAGE_SIZE, .shrinks = true};
	const struct store_tree_head head = {.zxid = zxid};
	char *schema = mem_printf(STORE_SCHEMA "insert into tree values "
					       "(1, %" PRId64 ", 0, 0, 0, %" PRIu32 ")",
				  zxid, store_head_checksum(&head));
	int error = store_db_make_as(dir->vfs, path, &layout, schema, ret_error);

	free(schema);
	return error;
}

int store_tree_make(const struct store_dir *dir, uint32_t generation, zxid_t base_zxid,
		    struct error *ret_error)
{
	char *made = store_dir_new_tree(dir);
	char *path = store_dir_tree(dir, generation);
	int error = store_tree_make_at(dir, made, base_zxid, ret_error);

	if (!error)
		error = store_db_rename(made, path, dir->data_fd, ret_error);
	free(made);
	free(path);
	return error;
}

static int read_head(struct store_tree_db *tree, struct error *ret_error)
{
	struct store_tree_head *head = &tree->head;
	sqlite3_stmt *statement;
	int error;

	error = store_db_prepare(&tree->db,
				 "select zxid, digest, row_count, checksum_sum, checksum "
				 "from tree where id = 1",
				 &statement, ret_error);
	if (error)
		return error;
	switch (sqlite3_step(statement)) {
	case SQLITE_ROW:
		head->zxid = sqlite3_column_int64(statement, 0);
		head->digest = (uint64_t)sqlite3_column_int64(statement, 1);
		head->row_count = sqlite3_column_int64(statement, 2);
		head->checksum_sum = (uint64_t)sqlite3_column_int64(statement, 3);
		if (sqlite3_column_int64(statement, 4) != store_head_checksum(head))
			error = store_db_damaged(&tree->db, ret_error,
						 "the checksum of the table tree is wrong");
		break;
	case SQLITE_DONE:
		error = store_db_damaged(&tree->db, ret_error, "the table tree is empty");
		break;
	default:
		error = store_db_refuse(&tree->db, ret_error);
	}
	(void)sqlite3_finalize(statement);
	return error;
}

static int note_commit(void *data, sqlite3 *sqlite, const char *name, int frame_count)
{
	struct store_tree_db *tree = data;

	tree->wal_frame_count = frame_count;
	return SQLITE_OK;
}

int store_tree_set_cache(struct store_tree_db *tree, int size_kib, struct error *ret_error)
{
	char *pragma = mem_printf("pragma cache_size = -%d", size_kib);
	int error = store_db_run(&tree->db, pragma, ret_error);

	free(pragma);
	return error;
}

typedef int open_fn(struct store_db *db, const char *vfs, const char *path,
		    struct error *ret_error);

static int count_pages(struct store_tree_db *tree, struct error *ret_error)
{
	int error =
		store_db_query_number(&tree->db, "pragma page_count", &tree->page_count, ret_error);

	if (tree->page_count > tree->peak_page_count)
		tree->peak_page_count = tree->page_count;
	return error;
}

static int open_to_write(struct store_tree_db *tree, const struct store_dir *dir, const char *path,
			 open_fn *open, struct error *ret_error)
{
	int error;

	*tree = (struct store_tree_db){0};
	tree->vfs = mem_alloc(sizeof(*tree->vfs));
	store_append_vfs_init_for_tree(tree->vfs, dir->vfs);
	error = open(&tree->db, tree->vfs->name, path, ret_error);
	if (!error)
		error = store_tree_set_cache(tree, STORE_TREE_CACHE_KIB, ret_error);
	if (!error && tree->db.format == STORE_TREE_FORMAT)
		error = store_tree_writer_open(tree, ret_error);
	if (!error)
		error = read_head(tree, ret_error);
	if (!error)
		error = count_pages(tree, ret_error);
	if (error)
		store_tree_close(tree);
	return error;
}

int store_tree_open(struct store_tree_db *tree, const struct store_dir *dir, uint32_t generation,
		    struct error *ret_error)
{
	char *path = store_dir_tree(dir, generation);
	int error = open_to_write(tree, dir, path, store_db_open, ret_error);
	int64_t file_page_count;

	free(path);
	if (error)
		return error;
	/* The last process may have ended before it could shrink the file. */
	file_page_count = (int64_t)(disk_file_size(tree->db.path) / STORE_TREE_PAGE_SIZE);
	if (file_page_count > tree->peak_page_count)
		tree->peak_page_count = file_page_count;
	tree->checkpoint_page_count = tree->page_count;
	store_db_keep_writing(&tree->db);
	/* The hook that was there before was none. */
	(void)sqlite3_wal_hook(tree->db.sqlite, note_commit, tree);
	return 0;
}

int store_tree_recover(struct store_tree_db *tree, const struct store_dir *dir, uint32_t generation,
		       struct error *ret_error)
{
	char *path = store_dir_tree(dir, generation);
	int error = store_resync(dir->vfs, path, false, ret_error);
	bool is_locked = error == -EAGAIN;

	free(path);
	if (!error || is_locked)
		error = store_tree_open(tree, dir, generation, ret_error);
	if (!error)
		tree->needs_resync = is_locked;
	return error;
}

int store_tree_open_to_fill_at(struct store_tree_db *tree, const struct store_dir *dir,
			       const char *path, struct error *ret_error)
{
	return open_to_write(tree, dir, path, store_db_open_to_fill, ret_error);
}

int store_tree_open_to_fill(struct store_tree_db *tree, const struct store_dir *dir,
			    uint32_t generation, struct error *ret_error)
{
	char *path = store_dir_tree(dir, generation);
	int error = store_tree_open_to_fill_at(tree, dir, path, ret_error);

	free(path);
	return error;
}

int store_tree_begin_reading(struct store_tree_db *tree, struct error *ret_error)
{
	int error = store_db_run(&tree->db, "begin", ret_error);

	return error ? error : read_head(tree, ret_error);
}

static int open_to_read(struct store_tree_db *tree, const struct store_dir *dir,
			uint32_t generation, bool is_read_only, struct error *ret_error)
{
	char *path = store_dir_tree(dir, generation);
	int error;

	*tree = (struct store_tree_db){0};
	error = is_read_only ? store_db_open_read_only(&tree->db, path, ret_error)
			     : store_db_open(&tree->db, dir->vfs, path, ret_error);
	if (!error)
		error = store_tree_begin_reading(tree, ret_error);
	if (error)
		store_tree_close(tree);
	free(path);
	return error;
}

int store_tree_open_to_read(struct store_tree_db *tree, const struct store_dir *dir,
			    uint32_t generation, struct error *ret_error)
{
	return open_to_read(tree, dir, generation, false, ret_error);
}

int store_tree_open_read_only(struct store_tree_db *tree, const struct store_dir *dir,
			      uint32_t generation, struct error *ret_error)
{
	return open_to_read(tree, dir, generation, true, ret_error);
}

void store_tree_close(struct store_tree_db *tree)
{
	store_tree_writer_free(tree->writer);
	if (tree->db.sqlite)
		store_db_close(&tree->db);
	if (tree->vfs)
		store_append_vfs_release(tree->vfs);
	free(tree->vfs);
	*tree = (struct store_tree_db){0};
}

int store_tree_check_structure(struct store_tree_db *tree, struct error *ret_error)
{
	sqlite3_stmt *statement = NULL;
	int error = store_db_prepare(&tree->db, "select " STORE_ZNODE_COLUMNS " from znode",
				     &statement, ret_error);

	(void)sqlite3_finalize(statement); /* It has not run. */
	return error ? error : store_db_check(&tree->db, ret_error);
}

/* ---- writing ---- */

int store_tree_finish_resync(struct store_tree_db *tree, struct error *ret_error)
{
	int error = tree->needs_resync ? store_resync_wal(&tree->db, ret_error) : 0;

	if (!error)
		tree->needs_resync = false;
	return error;
}

int store_tree_write(struct store_tree_db *tree, struct store_writeout *writeout,
		     struct error *ret_error)
{
	int error;

	ASSERT(tree->writer);
	error = store_tree_finish_resync(tree, ret_error);
	if (!error)
		error = store_tree_commit(tree, writeout, ret_error);
	return error ? error : count_pages(tree, ret_error);
}

/*
 * The kernel writes a database in blocks of 4 KiB. The longer the WAL, the more scattered changes
 * share a block at the checkpoint. New pages gain nothing by waiting.
 */
static int64_t checkpoint_frame_count(const struct store_tree_db *tree)
{
	int64_t new_page_count = tree->page_count - tree->checkpoint_page_count;
	int64_t count = tree->page_count / 2;

	if (count < CHECKPOINT_FRAMES_MIN || new_page_count >= CHECKPOINT_FRAMES_MIN / 2)
		return CHECKPOINT_FRAMES_MIN;
	return count < CHECKPOINT_FRAMES_MAX ? count : CHECKPOINT_FRAMES_MAX;
}

static bool has_shrunk(const struct store_tree_db *tree)
{
	int64_t freed = tree->peak_page_count - tree->page_count;

	return freed >= SHRINK_PAGES_MIN && freed >= tree->peak_page_count / 4;
}

/* Without a new frame, a checkpoint that a reader has prevented is not tried again. */
bool store_tree_wants_checkpoint(const struct store_tree_db *tree)
{
	return tree->wal_frame_count >= checkpoint_frame_count(tree) ||
	       (tree->wal_frame_count > 0 && has_shrunk(tree));
}

bool store_tree_needs_checkpoint(const struct store_tree_db *tree)
{
	return tree->wal_frame_count >= checkpoint_frame_count(tree) + OVERRUN_FRAMES;
}

/* A WAL grows without a limit beside a reader, and SQLite keeps the file's size afterwards. */
static bool has_overgrown_wal(const struct store_tree_db *tree)
{
	return tree->wal_frame_count >= 2 * (checkpoint_frame_count(tree) + OVERRUN_FRAMES);
}

int store_tree_checkpoint(struct store_tree_db *tree, struct error *ret_error)
{
	bool returns_space = has_shrunk(tree) || has_overgrown_wal(tree);
	bool is_empty = false;
	int error;

	tree->wal_frame_count = 0;
	tree->checkpoint_page_count = tree->page_count;
	if (!returns_space)
		return store_db_checkpoint(&tree->db, SQLITE_CHECKPOINT_PASSIVE, ret_error);
	error = store_db_try_to_empty_wal(&tree->db, &is_empty, ret_error);
	if (is_empty)
		tree->peak_page_count = tree->page_count;
	return error;
}
