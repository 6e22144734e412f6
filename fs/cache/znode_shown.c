/* Whether a znode is shown as a file or as a directory. */
#include <errno.h>
#include <stdlib.h>

#include "fs/base/name.h"
#include "fs/cache/znode_impl.h"
#include "fs/cache/znode_stale.h"
#include "fs/core/fs.h"
#include "src/base/mem.h"
#include "src/zk/code.h"

static bool all_are_contenders(const struct znode *znode)
{
	struct bytes name;

	for (size_t at = 0; jute_strings_next(&znode->children, &at, &name);) {
		if (!name_is_contender(name))
			return false;
	}
	return true;
}

/* Whether it has a child that makes it a directory. */
static bool has_real_child(const struct znode *znode)
{
	if (znode->stat.num_children == 0)
		return false;
	if (znode->stat.num_children > ZNODE_CONTENDERS_MAX || !(znode->known & ZNODE_CHILDREN))
		return true;
	return !all_are_contenders(znode);
}

bool znode_is_empty_dir(const struct fs *fs, const struct znode *znode)
{
	const struct zk_stat *stat = &znode->stat;

	if (!fs->options->emptydir || !(znode->known & ZNODE_DATA) || znode->value->is_null)
		return false;
	if (znode->attrs.has & ATTRS_TYPE)
		return false;
	/* What was set to nothing was written to, and an ephemeral can have no children. */
	return stat->data_length == 0 && stat->num_children == 0 && stat->version == 0 &&
	       stat->ephemeral_owner == 0 && stat->czxid != znode->file_czxid;
}

bool znode_is_shown_as_dir(const struct fs *fs, const struct znode *znode)
{
	if (has_real_child(znode) || znode_is_empty_dir(fs, znode) ||
	    ((znode->attrs.has & ATTRS_TYPE) && znode->attrs.type == ATTRS_DIR))
		return true;
	return znode->stat.data_length == 0 && (znode->known & ZNODE_DATA) && znode->value->is_null;
}

struct showing {
	struct fs *fs;
	unsigned asked; /* the parts that were asked for last */
	znode_then_fn then;
	void *data;
};

/* The parts that are still needed to tell the type; 0 if it is known. */
static unsigned missing_to_show(const struct fs *fs, const struct znode *znode)
{
	if (znode->stat.num_children > 0 && znode->stat.num_children <= ZNODE_CONTENDERS_MAX &&
	    !(znode->known & ZNODE_CHILDREN) && !znode_is_unlistable(znode))
		return ZNODE_CHILDREN;
	if (has_real_child(znode) || (znode->known & ZNODE_DATA))
		return 0;
	/* The target of a link is read next; so ls -l gets those of a directory all at once. */
	return znode->stat.data_length == 0 || node_shows_link(znode) ? ZNODE_DATA : 0;
}

bool znode_can_be_shown(const struct fs *fs, const struct znode *znode)
{
	return (znode->known & ZNODE_STAT) && znode_is_fresh(fs, znode) &&
	       !missing_to_show(fs, znode);
}

struct znode *znode_peek_shown(const struct fs *fs, struct bytes path)
{
	struct znode *znode = znode_peek(fs, path);

	return znode && znode_can_be_shown(fs, znode) ? znode : NULL;
}

static void on_show(void *data, int32_t code, int error, struct znode *znode)
{
	struct showing *showing = data;
	struct showing done = *showing;
	unsigned missing =
		code == ZK_OK && !znode->refused ? missing_to_show(showing->fs, znode) : 0;

	/* Without any server, the last list that showed a real child is enough for the type. */
	if (missing == ZNODE_CHILDREN && znode_stale_is_alone(showing->fs) &&
	    znode->children_memory && !all_are_contenders(znode))
		missing = 0;
	/* A znode that may not be read, or can't be listed, is shown by its Stat alone. */
	if ((code == ZK_NOAUTH || error == EFBIG) && showing->asked != ZNODE_STAT)
		missing = ZNODE_STAT;
	showing->asked = missing;
	if (missing) {
		znode_get(showing->fs, bytes_of_text(znode->path), missing, on_show, showing);
		return;
	}
	free(showing);
	done.then(done.data, code, error, znode);
}

void znode_get_shown(struct fs *fs, struct bytes path, znode_then_fn then, void *data)
{
	struct showing *showing = mem_alloc(sizeof(*showing));

	*showing = (struct showing){.fs = fs, .asked = ZNODE_STAT, .then = then, .data = data};
	znode_get(fs, path, ZNODE_STAT, on_show, showing);
}
