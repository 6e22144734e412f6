#include "fs/check.h"

#include <stdlib.h>

#include "fs/cache/name_set.h"
#include "fs/file/handle.h"
#include "fs/lock/lock.h"
#include "fs/request/request.h"
#include "src/base/assert.h"
#include "src/base/mem.h"
#include "src/zk/path.h"

struct check {
	uv_check_t after_turn;
	struct fs *fs;
	size_t budget; /* the number of items that may be checked now */
};

static size_t length_of(const struct list *list)
{
	size_t length = 0;

	list_for_each (list, at)
		length++;
	return length;
}

/* ---- the cache ---- */

/* Whatever would be answered from the cache belongs to one version of the znode. */
static void check_known_parts(const struct znode *znode)
{
	ASSERT(znode->exists);
	if (znode->known & ZNODE_DATA) {
		ASSERT(znode->value);
		ASSERT(znode->value->czxid == znode->stat.czxid);
		ASSERT(znode->value->mzxid == znode->stat.mzxid);
	}
	if (znode->known & ZNODE_CHILDREN) {
		ASSERT(znode->list.memory);
		ASSERT(znode->list.cversion == znode->stat.cversion);
	}
}

static void check_znode(const struct fs *fs, const struct znode *znode)
{
	if (znode->known & ZNODE_STAT)
		check_known_parts(znode);
	ASSERT(list_is_linked(&znode->lru.link) || znode->use_count > 0);
	/* A caller waits only for a question that is in flight. */
	ASSERT(list_is_empty(&znode->asking.waiting) || znode->asking.asked);
	ASSERT(znode->use_count >= length_of(&znode->formers) + znode->asking.awaits_acl);
	ASSERT(!znode->acl.hash || znode_of_hash(fs->cache, znode->acl.hash) == znode);
	ASSERT(!znode->acl.is_refused || !znode->acl.memory);
	ASSERT(!znode->value || znode->value->reference_count > 0);
}

static void check_cache(const struct fs *fs)
{
	const struct cache *cache = fs->cache;
	size_t pinned_cost = 0;
	size_t spared_cost = 0;
	size_t overhead = 0;
	size_t size = 0;

	map_for_each (&cache->by_path, at) {
		const struct znode *znode = map_item(at, struct znode, by_path);

		check_znode(fs, znode);
		size += (znode->value ? znode->value->size : 0) +
			bytes_size(znode->children.encoded) + bytes_size(znode->acl.list.encoded) +
			(znode->listing.names ? znode->listing.names->size : 0);
		overhead += znode->lru.overhead;
		pinned_cost += znode->lru.pinned_cost;
		spared_cost += znode->lru.is_spared ? znode->lru.overhead : 0;
	}
	ASSERT(size == cache->size);
	ASSERT(overhead == cache->overhead);
	ASSERT(pinned_cost == cache->pinned_cost && pinned_cost <= size + overhead);
	ASSERT(spared_cost == cache->spared_cost);
	ASSERT(cache->arming_count <= CACHE_ARMING_MAX);
	ASSERT(!(cache->watched && cache->one_shot));
}

/* ---- nodes ---- */

static void check_node(const struct fs *fs, const struct node *node)
{
	struct bytes path = bytes_of_text(node->path);

	/* Nothing would ever free a node without references. */
	ASSERT(node_is_live(node) || node->hold_count > 0 || list_is_linked(&node->slot.age));
	ASSERT(node->hold_count >= node->locked.dir + node->locked.inode +
					   node->open.running_count +
					   length_of(&node->open.unborn) + (node->file != NULL));
	ASSERT(node->nodeid < fs->nodes->nodeid_next);
	ASSERT(zk_path_is_within(path, bytes_of_text(fs->root_path)));
	ASSERT(!node->is_link || node->kind == NODE_FILE);
	ASSERT(!node->file || node->file->node == node);
	ASSERT(!node->events.former_of || node->events.is_former);
	ASSERT((node->events.former_of != NULL) == list_is_linked(&node->events.former_link));
	ASSERT(!node->attached ||
	       map_find(&fs->nodes->by_key, bytes_of_text(node->key)) == &node->slot.by_key);
	ASSERT((node->znode != NULL) == (node->attached && node_has_znode(node)));
	/* znode_peek would make the entry forget what a reconnection can keep. */
	ASSERT(!node->znode || &node->znode->by_path == map_find(&fs->cache->by_path, path));
	ASSERT(!node->znode || node->znode->use_count > 0);
}

static void check_nodes(const struct fs *fs)
{
	const struct node *root = node_find(fs->nodes, FUSE_ROOT_ID);
	size_t attached_count = 0;
	size_t child_count = 0;
	size_t lock_count = 0;

	map_for_each (&fs->nodes->by_id, at) {
		const struct node_slot *slot = node_slot_at(at);
		const struct node *node = slot->is_bare ? NULL : list_item(slot, struct node, slot);

		attached_count += !node || node->attached;
		child_count += slot->child_count;
		if (!node)
			continue;
		check_node(fs, node);
		lock_count += node->locked.dir + node->locked.inode;
	}
	ASSERT(child_count < attached_count);
	ASSERT(length_of(&fs->nodes->recent) == fs->nodes->recent_count);
	/* The notifier would skip a directory for ever whose lock no request accounts for. */
	list_for_each_item (&fs->requests.all, const struct request, request) {
		ASSERT(request->answered == request->is_late);
		lock_count -= (request->dirs[0] != NULL) + (request->dirs[1] != NULL) +
			      (request->inode != NULL);
	}
	ASSERT(lock_count == 0);
	ASSERT(attached_count == fs->nodes->by_key.count);
	ASSERT(root->attached);
	ASSERT(root->czxid == 0);
}

/* ---- files and handles ---- */

static void check_handle(const struct file *file, const struct handle *handle)
{
	ASSERT(handle->file == file);
	ASSERT(handle->origin != HANDLE_CREATES || file->node->open.is_unborn);
	ASSERT(commit_is_under_way(&handle->commit) == (file->committing == handle));
	commit_check(&handle->commit);
	/* The kernel sends nothing more for a released handle, so only its commit can end it. */
	ASSERT(!handle->released || handle->use_count > 0 || handle_is_committing(handle));
}

static void check_file(const struct file *file)
{
	ASSERT(file->node->file == file);
	ASSERT(file->use_count > 0 || !list_is_empty(&file->handles) ||
	       list_is_linked(&file->failed_link));
	ASSERT(file->node->open.is_unborn == list_is_linked(&file->unborn_link));
	ASSERT(file->node->open.is_unborn == (file->dir != NULL));
	ASSERT(!file->committing || file->committing->file == file);
	/* A queued commit waits for something that will start it. */
	ASSERT(list_is_empty(&file->queue) || file->committing ||
	       list_is_linked(&file->blocked_link));
}

static void check_files(const struct files *files)
{
	size_t dirty_size = 0;

	list_for_each_item (&files->all, const struct file, file) {
		check_file(file);
		list_for_each_item (&file->handles, const struct handle, handle) {
			check_handle(file, handle);
			dirty_size += handle->accounted;
		}
	}
	ASSERT(dirty_size == files->fs->budget.dirty_size);
	ASSERT(length_of(&files->failed) == files->failed_count);
	ASSERT(files->failed_count <= FILES_FAILED_MAX);
}

/* ---- when ---- */

void check_step(struct check *check)
{
	const struct fs *fs;

	if (!check)
		return;
	fs = check->fs;
	check->budget += CHECK_ITEMS_PER_STEP;
	if (check->budget < fs->cache->by_path.count + fs->nodes->by_id.count)
		return;
	check->budget = 0;
	check_cache(fs);
	check_nodes(fs);
	check_files(fs->files);
	locks_check(fs);
}

static void on_turn(uv_check_t *after_turn)
{
	check_step(after_turn->data);
}

struct check *check_new(struct fs *fs)
{
	struct check *check;

	if (!getenv("ZKFS_CHECK"))
		return NULL;
	check = mem_zalloc(sizeof(*check));
	check->fs = fs;
	/* Both calls fail only without a callback. */
	(void)uv_check_init(&fs->loop->uv, &check->after_turn);
	check->after_turn.data = check;
	(void)uv_check_start(&check->after_turn, on_turn);
	return check;
}

void check_free(struct check *check)
{
	if (check)
		uv_close((uv_handle_t *)&check->after_turn, loop_free_data);
}
