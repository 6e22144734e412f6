#include "fs/names/edit_warn.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

#include "fs/core/protect.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/zk/path.h"

/* The names of side files, and how many characters they add to the name of the edited file. */
static const struct side_name {
	const char *pattern;
	size_t before, after;
} side_names[] = {
	{".?*.sw[a-p]", 1, 4}, /* vim's swap file */
	{".?*.sw[a-p]", 0, 4}, /* the same, for a name that begins with a dot */
	{".?*.un~", 1, 4},     /* vim's undo file */
	{"?*~", 0, 1},         /* a backup */
	{"#?*#", 1, 1},        /* the auto-save file of emacs */
};

void edit_warn(struct fs *fs, const char *path, const char *text)
{
	msec_t now_ms = loop_now_ms(fs->loop);

	if (now_ms >= fs->edit_warnings.until_ms) {
		fs->edit_warnings.until_ms = now_ms + EDIT_WARNINGS_PERIOD_MS;
		fs->edit_warnings.count = 0;
	}
	if (fs->edit_warnings.count == EDIT_WARNINGS_MAX)
		return;
	fs->edit_warnings.count++;
	log_warn("edit", "%s: %s; see EDITING in zkfs-semantics(7)%s", path, text,
		 fs->edit_warnings.count < EDIT_WARNINGS_MAX
			 ? ""
			 : ". Such warnings now pause for up to ten minutes");
}

void edit_warn_of_lost_readers(struct fs *fs, const char *path)
{
	edit_warn(fs, path,
		  "a program has replaced it with a new file, whose default ACL has fewer readers");
}

void edit_warn_if_exposed(struct fs *fs, const char *path, const struct zk_acls *acls,
			  const char *copy, const struct zk_acls *copy_acls)
{
	char *text;

	if (protect_allows(acls, copy_acls))
		return;
	text = mem_printf("the temporary file %s exposes its protected value to more readers, also "
			  "in the history; the mount option acl=auth::cdrwa prevents that",
			  copy);
	edit_warn(fs, path, text);
	free(text);
}

/* The editor has opened the file, so the cache has its ACL. */
static const struct znode *find_edited(const struct fs *fs, struct bytes dir, struct bytes name)
{
	char *path = bytes_equal_text(name, ".data") ? bytes_dup(dir) : zk_path_join(dir, name);
	const struct znode *znode = znode_peek(fs, bytes_of_text(path));

	free(path);
	return znode && znode->acl.list.count > 0 ? znode : NULL;
}

void edit_warn_of_side_file(struct fs *fs, const char *path, const struct zk_acls *acls)
{
	const char *name = strrchr(path, '/') + 1;

	for (size_t i = 0; i < sizeof(side_names) / sizeof(side_names[0]); i++) {
		const struct side_name *side = &side_names[i];
		const struct znode *edited;

		if (fnmatch(side->pattern, name, 0) != 0)
			continue;
		edited = find_edited(
			fs, zk_path_parent(bytes_of_text(path)),
			bytes_of(name + side->before, strlen(name) - side->before - side->after));
		if (edited)
			edit_warn_if_exposed(fs, edited->path, &edited->acl.list, path, acls);
	}
}
