#include "fs/events/former.h"

#include "fs/core/fs.h"
#include "fs/core/inval.h"
#include "fs/events/change_impl.h"
#include "fs/events/inject.h"
#include "fs/handle/state.h"
#include "fs/request/request.h"
#include "src/zk/code.h"
#include "src/zk/rename_marker.h"

static size_t count_formers(const struct znode *znode)
{
	size_t count = 0;

	list_for_each (&znode->formers, at)
		count++;
	return count;
}

/* False: nothing is open that has to be kept. */
static bool retire(struct fs *fs, struct node *node, zxid_t zxid)
{
	struct znode *znode = node->znode;

	if (!file_replaced(node, zxid))
		return false;
	node->events.is_former = true;
	node->events.remains = node->file->remains ? value_hold(node->file->remains) : NULL;
	if (count_formers(znode) < FORMER_COUNT_MAX) {
		node->events.former_of = znode_use(fs_cache(fs), bytes_of_text(node->path));
		list_append(&znode->formers, &node->events.former_link);
		inject_former(fs, node, ZK_EVENT_NODE_DATA_CHANGED);
	}
	node_retyped(fs, bytes_of_text(node->path));
	inval_inode(fs, node->nodeid);
	return true;
}

void former_replaced(struct fs *fs, struct bytes path, zxid_t zxid)
{
	struct node *node = node_of_key(fs->nodes, NODE_FILE, path, NULL);
	struct znode *znode;

	if (!node)
		return;
	znode = znode_use(fs_cache(fs), path);
	if (retire(fs, node, zxid))
		znode_count_replaced(znode);
	znode_unuse(fs->cache, znode);
}

/* The name has no node any more, so nothing else would report that it is now a directory. */
static void on_new_type(void *data, int32_t code, int error, struct znode *znode)
{
	struct fs *fs = data;
	struct node *stand_in;

	if (code != ZK_OK || !znode_is_shown_as_dir(fs->cache, znode))
		return;
	former_tell(fs, ZK_EVENT_NODE_DELETED, bytes_of_text(znode->path));
	stand_in = node_hold(node_new_detached(fs->nodes, NODE_FILE, bytes_of_text(znode->path)));
	change_retype(fs, stand_in);
	node_drop(fs->nodes, stand_in);
}

void former_answered(struct fs *fs, struct znode *znode)
{
	struct bytes path = bytes_of_text(znode->path);
	const struct zk_stat *stat = &znode->stat;
	struct node *node = node_of_key(fs->nodes, NODE_FILE, path, NULL);

	if (!node || node->stat.czxid != stat->czxid || node->stat.mzxid >= stat->mzxid)
		return;
	node_hold(node);
	if (rename_marker_is_shown_by(stat))
		former_replaced(fs, path, stat->mzxid);
	else if (node->open.running_count > 0)
		(void)retire(fs, node, stat->mzxid); /* the inode number stays */
	if (node->attached)
		node->stat = *stat; /* each version is looked at once */
	else
		znode_get_shown(fs, path, on_new_type, fs);
	node_drop(fs->nodes, node);
}

bool former_holds_back(const struct request *request, struct node *dir)
{
	const struct fs *fs = request->fs;

	/* Also after the longest wait: only one request for each replacement is slow then. */
	if (dir->events.stale_until &&
	    (inval_done_count(fs) >= dir->events.stale_until ||
	     loop_now_ms(fs->loop) - request->begun_ms >= FORMER_WAIT_MS))
		dir->events.stale_until = 0;
	return dir->events.stale_until != 0;
}
