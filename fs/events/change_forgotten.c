/*
 * A watcher knows the names of a directory longer than the kernel keeps their inodes. No watch
 * event says that a file has become a directory, and one-shot watches report a replacement during
 * an outage as a write. So a table keeps what each forgotten inode was.
 *
 * The table has a fixed size, and a full set drops its oldest record. A key includes the nodeid of
 * the directory, so no record is found after the directory itself was forgotten.
 */
#include <string.h>

#include "fs/core/fs.h"
#include "fs/events/change_impl.h"
#include "fs/events/inject.h"
#include "src/base/mem.h"
#include "src/base/number.h"
#include "src/base/siphash.h"
#include "src/zk/code.h"
#include "src/zk/path.h"

enum {
	SET_SIZE = 64,
	CACHE_BYTES_PER_RECORD = 1024,
	RECORD_COUNT_MIN = 32768, /* With half as many records, no set is likely to be full. */
	RECORD_COUNT_MAX = 262144,
};

struct forgotten_record {
	uint64_t key : 61;
	uint64_t is_dir : 1;
	uint64_t is_link : 1;
	uint64_t is_empty_dir : 1;
	zxid_t czxid; /* 0: the record is free */
};

/* ---- the table ---- */

static uint64_t key_of(uint64_t dir_nodeid, struct bytes path)
{
	const uint64_t hash_key[2] = {dir_nodeid};
	struct bytes name = zk_path_name(path);

	return siphash(hash_key, name.data, bytes_size(name)) >> 3;
}

static size_t set_count(const struct fs *fs)
{
	int64_t record_count = fs->options->cache_size / CACHE_BYTES_PER_RECORD;

	record_count = number_min(number_max(record_count, RECORD_COUNT_MIN), RECORD_COUNT_MAX);
	return (size_t)record_count / SET_SIZE;
}

/* Its newest record comes first. */
static struct forgotten_record *set_of(const struct fs *fs, uint64_t key)
{
	return &fs->change->forgotten[key % set_count(fs) * SET_SIZE];
}

void change_note_forgotten(struct fs *fs, const struct forgotten_node *node)
{
	struct forgotten_record *set;
	uint64_t key;
	size_t at = 0;

	if (!fs->options->inotify || node->czxid == 0 || node->parent_nodeid == 0)
		return;
	if (!fs->change->forgotten)
		fs->change->forgotten = mem_zalloc(set_count(fs) * SET_SIZE * sizeof(*set));
	key = key_of(node->parent_nodeid, node->path);
	set = set_of(fs, key);
	for (size_t i = 0; i < SET_SIZE; i++)
		if (set[i].key == key)
			set[i].czxid = 0;
	while (at < SET_SIZE - 1 && set[at].czxid != 0)
		at++;
	memmove(set + 1, set, at * sizeof(*set));
	*set = (struct forgotten_record){
		.key = key,
		.is_dir = node->is_dir,
		.is_link = node->is_link,
		.is_empty_dir = node->is_empty_dir,
		.czxid = node->czxid,
	};
}

/* NULL also if the kernel does not hold the directory, because then nobody watches it. */
static struct forgotten_record *find(struct fs *fs, struct bytes path)
{
	struct forgotten_record *set;
	const struct node *dir;
	uint64_t key;

	if (!fs->change->forgotten || fs_is_root(fs, path))
		return NULL;
	dir = node_of_path_live(fs, zk_path_parent(path));
	if (!dir)
		return NULL;
	key = key_of(dir->nodeid, path);
	set = set_of(fs, key);
	for (size_t i = 0; i < SET_SIZE; i++)
		if (set[i].czxid != 0 && set[i].key == key)
			return &set[i];
	return NULL;
}

void change_drop_forgotten(struct fs *fs, struct bytes path)
{
	struct forgotten_record *record = find(fs, path);

	if (record)
		record->czxid = 0;
}

void change_move_forgotten(struct fs *fs, struct bytes path, zxid_t czxid)
{
	struct forgotten_record *record = find(fs, path);

	if (record)
		record->czxid = node_of_path(fs, path) ? 0 : czxid;
}

bool change_is_forgotten_file(struct fs *fs, struct bytes path)
{
	const struct forgotten_record *record = find(fs, path);

	return record && !record->is_dir && !node_of_path(fs, path);
}

/* ---- events ---- */

void change_retype_forgotten(struct fs *fs, struct bytes path)
{
	struct forgotten_record *record = find(fs, path);
	struct node *dir = node_of_path(fs, zk_path_parent(path));

	record->czxid = 0;
	inject_deleted(fs, dir, path, NULL, record->is_dir);
	inject_created(fs, dir, path);
}

static bool has_other_type(const struct fs *fs, const struct forgotten_record *record,
			   const struct znode *znode)
{
	if (znode_is_shown_as_dir(fs, znode))
		return !record->is_dir;
	if (record->is_dir)
		return record->is_empty_dir ||
		       (znode->stat.cversion == 0 && znode->stat.version != 0 && !znode->refused);
	return record->is_link != node_shows_link(znode);
}

bool change_compare_forgotten(struct fs *fs, const struct znode *znode)
{
	struct bytes path = bytes_of_text(znode->path);
	const struct forgotten_record *record = find(fs, path);
	bool differs;

	if (!record || node_of_path(fs, path) || change_own_find(fs->change, path))
		return false;
	/* With a recursive watch, an event or the comparison reports a replacement. */
	if (record->czxid != znode->stat.czxid)
		differs = fs->znodes.one_shot;
	else
		differs = has_other_type(fs, record, znode);
	if (differs)
		change_retype_forgotten(fs, path);
	return differs;
}

static void on_shown(void *data, int32_t code, int error, struct znode *znode)
{
	if (code == ZK_OK)
		(void)change_compare_forgotten(data, znode);
}

static void on_children(void *data, int32_t code, int error, struct znode *znode)
{
	if (code == ZK_OK)
		znode_get_shown(data, bytes_of_text(znode->path), on_shown, data);
}

void change_check_forgotten(struct fs *fs, struct bytes path)
{
	if (!change_is_forgotten_file(fs, path))
		return;
	/* The list sets the child watch again. */
	if (fs->znodes.one_shot)
		znode_get(fs, path, ZNODE_CHILDREN, on_children, fs);
	else
		znode_get_shown(fs, path, on_shown, fs);
}
