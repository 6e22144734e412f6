#ifndef CLI_SAVE_H
#define CLI_SAVE_H

#include "src/cli/shell.h"

/*
 * A program's save of one file on a mount, which can take several transactions:
 *
 *	sed -i, rsync   rename a temporary file onto f
 *	vim, emacs      rename f to a backup, and create f
 *	git, install    remove f, create it empty, and write it
 *
 * Any of them may then set the mode or the time. The changes belong together if they follow each
 * other quickly in the log of f, and have the same caller (src/zk/past.h). A file is temporary if
 * it takes the place of f, and the renaming process has created it (src/zk/rename_marker.h).
 */
enum { SAVE_COUNT_MAX = 8 };

struct save {
	size_t count;
	zxid_t zxids[SAVE_COUNT_MAX];
	char *spared[SAVE_COUNT_MAX]; /* the backup or temporary file of each, or NULL */
};

/* Find the save of a transaction, which may be just itself. A status; release it in any case. */
int save_find(struct shell *shell, zxid_t zxid, struct save *ret_save);
void save_release(struct save *save);

#endif
