#include "fs/names/edit_warn.h"

#include <stdlib.h>

#include "fs/base/protect.h"
#include "src/base/log.h"
#include "src/base/mem.h"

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
		  "a program has replaced it with a new file, whose ACL has fewer readers");
}

void edit_warn_if_exposed(struct fs *fs, const char *path, const struct zk_acls *acls,
			  const char *copy, const struct zk_acls *copy_acls)
{
	char *text;

	if (protect_allows(acls, copy_acls))
		return;
	text = mem_printf("the temporary file %s exposes its protected value to more readers, also "
			  "in the history; a login for the mount and the umask 077 prevent that",
			  copy);
	edit_warn(fs, path, text);
	free(text);
}
