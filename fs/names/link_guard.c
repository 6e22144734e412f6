#include "fs/names/link_guard.h"

#include <stdlib.h>

#include "fs/base/protect.h"
#include "src/base/mem.h"
#include "src/zk/path.h"

static void add_dirs_above(struct link_guard *guard, struct bytes path)
{
	while (!fs_is_root(guard->fs, path)) {
		path = zk_path_parent(path);
		guard->dirs = mem_realloc(guard->dirs, (guard->count + 1) * sizeof(struct znode *));
		guard->dirs[guard->count++] = znode_use(guard->fs, path);
		znode_refresh_acl(guard->fs, path);
	}
}

void link_guard_init(struct link_guard *guard, struct fs *fs, struct bytes from, struct bytes to)
{
	*guard = (struct link_guard){.fs = fs,
				     .connection_count = fs->connection_count,
				     .acl_count = fs->znodes.acl_count};
	if (bytes_equal(zk_path_parent(from), zk_path_parent(to)))
		return;
	add_dirs_above(guard, from);
	guard->source_count = guard->count;
	add_dirs_above(guard, to);
}

void link_guard_release(struct link_guard *guard)
{
	for (size_t i = 0; i < guard->count; i++)
		znode_unuse(guard->fs, guard->dirs[i]);
	free(guard->dirs);
	*guard = (struct link_guard){0};
}

/* is_doubted can't tell this, because another link may have asked again since. */
static bool has_answered(const struct link_guard *guard, const struct znode *dir)
{
	return dir->acl.is_known && dir->acl.serial > guard->acl_count;
}

/* A directory above the copy may be gone. The create reports that. */
bool link_guard_is_informed(const struct link_guard *guard)
{
	for (size_t i = 0; i < guard->count; i++)
		if (!has_answered(guard, guard->dirs[i]) &&
		    (i < guard->source_count || guard->dirs[i]->acl.is_asked))
			return false;
	return guard->connection_count == guard->fs->connection_count;
}

/* Both functions tell whether the directory other keeps out everybody whom dir keeps out. */
typedef bool (*covers_fn)(const struct fs *fs, const struct znode *other, const struct znode *dir);

static bool mode_covers(const struct fs *fs, const struct znode *other, const struct znode *dir)
{
	struct attrs of_other = attrs_shown(&other->attrs, ATTRS_DIR, fs->options);
	struct attrs of_dir = attrs_shown(&dir->attrs, ATTRS_DIR, fs->options);

	return attrs_enter_within(&of_other, &of_dir);
}

static bool acl_covers(const struct fs *fs, const struct znode *other, const struct znode *dir)
{
	return protect_allows(&dir->acl.list, &other->acl.list);
}

static bool is_copy_covered(const struct link_guard *guard, const struct znode *dir,
			    covers_fn covers)
{
	for (size_t i = guard->source_count; i < guard->count; i++) {
		const struct znode *other = guard->dirs[i];

		if (other == dir || (has_answered(guard, other) && !other->acl.is_refused &&
				     !dir->acl.is_refused && covers(guard->fs, other, dir)))
			return true;
	}
	return false;
}

/* The copy gets the ACL of the source. */
static bool keeps_acl(const struct link_guard *guard, const struct znode *dir,
		      const struct znode *source)
{
	return (!dir->acl.is_refused && acl_covers(guard->fs, source, dir)) ||
	       is_copy_covered(guard, dir, acl_covers);
}

bool link_guard_confine(const struct link_guard *guard, const struct znode *source, uid_t insider,
			struct attrs *attrs)
{
	enum attrs_type type = attrs_show_link(attrs, &source->stat) ? ATTRS_LINK : ATTRS_FILE;
	struct attrs shown = attrs_shown(attrs, type, guard->fs->options);
	mode_t mode = shown.mode;

	for (size_t i = 0; i < guard->source_count; i++) {
		const struct znode *dir = guard->dirs[i];
		struct attrs of_dir = attrs_shown(&dir->attrs, ATTRS_DIR, guard->fs->options);

		if (!keeps_acl(guard, dir, source))
			return false;
		if (!is_copy_covered(guard, dir, mode_covers) &&
		    !attrs_confine(&shown, &of_dir, insider))
			return false;
	}
	if (shown.mode == mode)
		return true;
	attrs_merge(attrs, &shown);
	return type != ATTRS_LINK; /* the kernel ignores the mode of a link */
}
