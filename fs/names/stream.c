#include "fs/names/stream.h"

#include <stdlib.h>
#include <sys/stat.h>

#include "fs/core/place.h"
#include "fs/file/file.h"
#include "fs/inode/zkfs_dir.h"
#include "fs/past/at.h"
#include "src/base/mem.h"
#include "src/zk/name.h"
#include "src/zk/path.h"

/* The dots, .data, and a few unborn files or those of .zkfs. */
enum { EXTRA_COUNT = 16 };

static void drop_entries(struct stream *stream)
{
	for (size_t i = 0; i < stream->count; i++)
		free(stream->entries[i].name);
	free(stream->entries);
	stream->entries = NULL;
	stream->count = stream->capacity = 0;
	stream->asked = 0;
	stream->error = 0;
	stream->has_moved = false;
	stream->generation++;
}

void stream_free(struct stream *stream)
{
	list_remove(&stream->link);
	drop_entries(stream);
	budget_count(&stream->fs->budget, &stream->size, 0);
	node_drop(stream->fs->nodes, stream->dir);
	free(stream);
}

void stream_free_if_unused(struct stream *stream)
{
	if (stream->released && stream->asking == 0 && list_is_empty(&stream->readers))
		stream_free(stream);
}

void stream_set_listing(struct stream *stream, bool is_listing)
{
	struct node *dir = stream->dir;

	if (is_listing)
		dir->names.listed_ms = loop_now_ms(stream->fs->loop);
	if (is_listing && !stream->is_listing)
		dir->names.lister_count++;
	else if (!is_listing && stream->is_listing)
		dir->names.lister_count--;
	stream->is_listing = is_listing;
}

struct stream *stream_new(struct fs *fs, struct node *dir)
{
	struct stream *stream = mem_zalloc(sizeof(*stream));

	stream->fs = fs;
	stream->dir = node_hold(dir);
	list_init(&stream->readers);
	list_append(&fs->names.streams, &stream->link);
	return stream;
}

void stream_release(struct stream *stream)
{
	stream_set_listing(stream, false);
	stream->released = true;
	stream_free_if_unused(stream);
}

/* ---- the snapshot ---- */

/* The entry owns name. */
static struct entry *add_entry(struct stream *stream, char *name)
{
	struct entry *entry;

	if (stream->count == stream->capacity) {
		stream->capacity += stream->capacity / 8 + 1;
		stream->entries =
			mem_realloc(stream->entries, stream->capacity * sizeof(*stream->entries));
	}
	entry = &stream->entries[stream->count++];
	*entry = (struct entry){.name = name};
	return entry;
}

static void add_known(struct stream *stream, const char *shown, mode_t type, uint64_t ino)
{
	struct entry *entry = add_entry(stream, mem_strdup(shown));

	entry->state = ENTRY_KNOWN;
	entry->type = type;
	entry->ino = ino;
}

static uint64_t ino_of_kind(const struct stream *stream, enum node_kind kind)
{
	struct bytes path = bytes_of_text(stream->dir->path);
	const struct node *node = node_of_key(stream->fs->nodes, kind, path, NULL);

	return node ? node->ino : node_ino(kind, path, 0);
}

static void take_dots(struct stream *stream)
{
	const struct node *dir = stream->dir;
	const struct node *parent = dir;

	if (!node_is_root(dir) && dir->kind == NODE_DIR)
		parent = node_of_path(stream->fs->nodes, zk_path_parent(bytes_of_text(dir->path)));
	add_known(stream, ".", S_IFDIR, node_is_root(dir) ? FUSE_ROOT_ID : dir->ino);
	add_known(stream, "..", S_IFDIR,
		  !parent || node_is_root(parent) ? FUSE_ROOT_ID : parent->ino);
}

static void take_unborn(struct stream *stream)
{
	char shown[NAME_SIZE_MAX + 1];

	for (struct node *node = file_unborn_first(stream->dir); node;
	     node = file_unborn_next(stream->dir, node)) {
		if (!node->attached || node->kind != NODE_FILE)
			continue;
		place_shown_name(stream->fs, bytes_of_text(node->path), shown);
		add_known(stream, shown, S_IFREG, node->ino);
	}
}

char *stream_path_of(const struct stream *stream, struct bytes name)
{
	return zk_path_join(bytes_of_text(stream->dir->path), name);
}

/* Another client has made it too: it is listed already. */
static bool is_unborn(const struct stream *stream, struct bytes name)
{
	const struct node *node;
	char *path;

	if (!file_unborn_first(stream->dir))
		return false;
	path = stream_path_of(stream, name);
	node = node_of_path(stream->fs->nodes, bytes_of_text(path));
	free(path);
	return node && node->kind == NODE_FILE && node->open.is_unborn;
}

static void take_children(struct stream *stream, const struct znode *znode)
{
	struct bytes name;

	for (size_t at = 0; jute_strings_next(&znode->children, &at, &name);)
		if (!name_is_contender(name) && !is_unborn(stream, name))
			add_entry(stream, bytes_dup(name))->is_znode = true;
}

/* Empty the snapshot, and make space for that many entries. Returns 0 or ENOMEM. */
static int begin_snapshot(struct stream *stream, size_t count, size_t names_size)
{
	size_t size = sizeof(*stream) + names_size + count * (sizeof(struct entry) + mem_cost(0));
	int error = size > stream->size ? budget_admit(&stream->fs->budget, size) : 0;

	if (error)
		return error;
	drop_entries(stream);
	budget_count(&stream->fs->budget, &stream->size, size);
	stream->entries = mem_alloc(count * sizeof(*stream->entries));
	stream->capacity = count;
	take_dots(stream);
	return 0;
}

int stream_take_znode(struct stream *stream, const struct znode *znode)
{
	int error = begin_snapshot(stream, (size_t)znode->stat.num_children + EXTRA_COUNT,
				   bytes_size(znode->children.encoded));

	if (error)
		return error;
	stream->stat = znode->stat;
	stream->has_unborn = file_unborn_first(stream->dir);
	if (znode->stat.data_length > 0)
		add_known(stream, ".data", S_IFREG, ino_of_kind(stream, NODE_DATA));
	take_unborn(stream);
	take_children(stream, znode);
	return 0;
}

static uint64_t ino_in_zkfs(const struct stream *stream, const struct zkfs_entry *entry)
{
	enum old_kind kind;

	return at_is_top(entry->name, &kind) ? old_ino(kind, bytes_of_text(entry->name), 0)
					     : ino_of_kind(stream, entry->kind);
}

int stream_take_virtual(struct stream *stream)
{
	int error = begin_snapshot(stream, EXTRA_COUNT, 0);

	if (error || stream->dir->kind != NODE_ZKFS)
		return error;
	for (const struct zkfs_entry *entry = zkfs_entries; entry->name; entry++)
		add_known(stream, entry->name, entry->type, ino_in_zkfs(stream, entry));
	return 0;
}

bool stream_is_up_to_date(const struct stream *stream, const struct zk_stat *stat)
{
	return stat->pzxid == stream->stat.pzxid && stat->mzxid == stream->stat.mzxid &&
	       !stream->has_unborn && !file_unborn_first(stream->dir);
}
