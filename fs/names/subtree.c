#include "fs/names/subtree.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "fs/base/reply.h"
#include "fs/file/file.h"
#include "fs/file/ttl.h"
#include "fs/names/skip.h"
#include "src/base/assert.h"
#include "src/base/mem.h"
#include "src/client/protect.h"
#include "src/zk/name.h"
#include "src/zk/path.h"

enum {
	/* The headers and fixed fields of a create and of a delete in a multi. */
	ITEM_OVERHEAD = 64,
	ACL_SIZE_MAX = 1 << 20,
};

static void add_item(struct subtree *subtree, const struct subtree_item *parent, char *path);

void subtree_free(struct subtree *subtree)
{
	if (!subtree)
		return;
	list_for_each_item_safe (&subtree->items, struct subtree_item, item) {
		value_drop(item->value);
		buf_release(&item->acl_buf);
		free(item->path);
		free(item);
	}
	request_drop(subtree->request);
	free(subtree);
}

static void fail(struct subtree *subtree, int error)
{
	if (!subtree->error)
		subtree->error = error;
}

static void one_less(struct subtree *subtree)
{
	ASSERT(subtree->pending > 0);
	if (--subtree->pending > 0)
		return;
	if (!subtree->error) {
		subtree->then(subtree->data, 0, subtree);
		return;
	}
	subtree->then(subtree->data, subtree->error, NULL);
	subtree_free(subtree);
}

static void add_size(struct subtree *subtree, size_t size)
{
	subtree->size += size;
	if (subtree->size > subtree->size_max)
		fail(subtree, EXDEV);
}

/* ---- the answers about an item ---- */

static void on_value(void *data, int32_t code, int error, struct znode *znode)
{
	struct subtree_item *item = data;
	struct subtree *subtree = item->subtree;
	const struct fs *fs = subtree->request->fs;
	session_id_t session_id = zk_client_session_id(client_session(fs->client));

	if (error) {
		fail(subtree, error);
	} else if (znode->stat.ephemeral_owner && znode->stat.ephemeral_owner != session_id) {
		fail(subtree, EPERM);
	} else if (!subtree->error) {
		item->value = value_hold(znode->value);
		item->is_file = !znode_is_shown_as_dir(fs->cache, znode);
		item->stat = znode->stat;
		item->attrs = node_attrs_to_keep(znode, !item->is_file);
		add_size(subtree, item->value->size);
	}
	one_less(subtree);
}

static void on_children(void *data, int32_t code, int error, struct znode *znode)
{
	struct subtree_item *item = data;
	struct subtree *subtree = item->subtree;
	struct bytes name;

	if (error)
		fail(subtree, error);
	else
		item->child_count = (size_t)znode->stat.num_children;
	for (size_t at = 0; !subtree->error && jute_strings_next(&znode->children, &at, &name);) {
		item->is_queue |= skip_is_sequential(&znode->stat, name);
		if (name_is_contender(name))
			fail(subtree, EBUSY);
		else if (subtree->count >= SUBTREE_COUNT_MAX)
			fail(subtree, EXDEV);
		else
			add_item(subtree, item, zk_path_join(bytes_of_text(item->path), name));
	}
	one_less(subtree);
}

static void on_acl(struct request *request, const struct zk_reply *reply, void *data)
{
	struct subtree_item *item = data;
	struct subtree *subtree = item->subtree;
	struct zk_get_acl_response response;
	int error = reply_acl(reply, &response);

	if (error) {
		fail(subtree, error);
	} else if (protect_is_masked(&response.acls)) {
		fail(subtree, EXDEV);
	} else if (!subtree->error) {
		item->kind = ttl_kind_in_reply(request->fs, bytes_of_text(item->path), reply,
					       response.stat.czxid);
		item->newest_stat = response.stat;
		buf_append(&item->acl_buf, response.acls.encoded.data,
			   bytes_size(response.acls.encoded));
		item->acls = response.acls;
		item->acls.encoded.data = item->acl_buf.data;
		add_size(subtree, item->acl_buf.size);
	}
	one_less(subtree);
}

static void on_settled(void *data, int error)
{
	struct subtree_item *item = data;
	struct subtree *subtree = item->subtree;
	struct fs *fs = subtree->request->fs;
	struct bytes path = bytes_of_text(item->path);
	struct zk_request zk_request;

	if (error)
		fail(subtree, error);
	if (!subtree->error) {
		subtree->pending += 3;
		znode_build_get_acl(fs->cache, path, &zk_request);
		request_submit(subtree->request, &zk_request, on_acl, item);
		znode_get(fs, path, ZNODE_DATA, on_value, item);
		znode_get(fs, path, ZNODE_CHILDREN, on_children, item);
	}
	one_less(subtree);
}

/* Add an item, which owns path. */
static void add_item(struct subtree *subtree, const struct subtree_item *parent, char *path)
{
	struct fs *fs = subtree->request->fs;
	struct node *node = node_of_path(fs->nodes, bytes_of_text(path));
	struct subtree_item *item = mem_zalloc(sizeof(*item));

	item->parent = parent;
	item->path = path;
	item->subtree = subtree;
	buf_init(&item->acl_buf, ACL_SIZE_MAX);
	list_append(&subtree->items, &item->link);
	subtree->count++;
	add_size(subtree, 2 * strlen(path) + ITEM_OVERHEAD);

	subtree->pending++;
	if (subtree->error || !node)
		on_settled(item, 0);
	else if (node_is_dir(node))
		file_settle_dir(node, on_settled, item);
	else
		file_settle(node, on_settled, item);
}

void subtree_read(struct request *request, struct bytes path, size_t size_max,
		  void (*then)(void *data, int error, struct subtree *subtree), void *data)
{
	struct subtree *subtree = mem_zalloc(sizeof(*subtree));

	subtree->request = request_hold(request);
	subtree->size_max = size_max;
	subtree->then = then;
	subtree->data = data;
	list_init(&subtree->items);
	subtree->pending = 1; /* until the first item has been added */
	add_item(subtree, NULL, bytes_dup(path));
	one_less(subtree);
}
