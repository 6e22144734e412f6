#ifndef FS_EDIT_H
#define FS_EDIT_H

#include "fs/modes/birth.h"
#include "fs/request/request.h"

/*
 * Edits. Few programs write a file in place. The others replace it, and copy its mode and owner,
 * but know neither its ACL nor its lifetime. So the mount carries those over:
 *
 *	PROGRAM          WHAT IT DOES                           WHO CARRIES THEM OVER
 *	vim, emacs       renames f to f~, and creates f         edit_carry_over
 *	install, tar     removes f, and creates f               edit_carry_over
 *	sed -i, rsync    renames a new file onto f              rename.c, from the target
 *	sed -i.b, mv -b  renames f away, and a new file to f    rename.c, from the predecessor
 *
 * Only the process that has removed or renamed a file finds it as a predecessor
 * (fs/inode/predecessor.h), so `rm f; echo x >f` creates an unrelated file.
 *
 * A predecessor expires after seconds. But emacs can ask its user for an encoding after it has
 * renamed f to f~, so the first new file after such a backup may come up to a day later.
 * For as long, any predecessor passes on an ACL that only takes permissions away from others.
 * Another ACL could bring back an entry that has been removed from the whole tree meanwhile.
 *
 * A file is "temporary" for the process that has created it, while it has the default ACL and
 * lifetime. Nobody has chosen those, so such a file passes nothing on.
 *
 * The mount can't tell apart callers in other pid namespaces. It takes those of one user for one
 * process, and carries over only their ACLs.
 */

/* ---- the old file ---- */

/* Describe a file of dir that the caller is about to remove or rename. Drop the result. */
struct predecessor *edit_describe(const struct request *request, const struct node *dir,
				  const struct znode *znode);
/* The same right before a delete, in whose round trip it reads the ACL. */
struct predecessor *edit_begin_unlink(const struct request *request, const struct node *dir,
				      struct bytes path);

/* Return whether the file is temporary for its remover. */
bool edit_is_temporary(const struct predecessor *file);

void edit_drop_lifetime(struct predecessor *file);

/* The file is gone. */
void edit_note_unlinked(struct fs *fs, struct predecessor *file);
void edit_note_renamed(struct fs *fs, struct predecessor *file, struct bytes to);

/*
 * The rename has failed because this mount can't create such a znode. An editor that was making its
 * backup now copies the file and removes it. If the removal fails too, it writes in place.
 */
void edit_note_immovable(struct fs *fs, struct predecessor *file, struct bytes to);
/* Return whether that removal is what the caller asks for. */
bool edit_is_pinned(const struct request *request, const struct node *dir, struct bytes path);

/* ---- the new file ---- */

/* Return the caller's predecessor at path, or NULL. It is valid during this turn of the loop. */
struct predecessor *edit_find(const struct request *request, const struct node *dir,
			      struct bytes path);

/*
 * Return its expired predecessor, if this session could write that, and it has a stricter ACL than
 * acls, which attrs describes. Its lifetime is not to be passed on.
 */
struct predecessor *edit_find_stricter(const struct request *request, const struct node *dir,
				       struct bytes path, const struct zk_acls *acls,
				       const struct attrs *attrs);

/*
 * The caller is giving path to a file with that ACL and lifetime. Warn if a predecessor that has
 * expired had a narrower ACL, or was ephemeral.
 */
void edit_warn_if_late(const struct request *request, const struct node *dir, struct bytes path,
		       const struct zk_acls *acls, bool is_persistent);

/*
 * Copy its ACL into memory, and warn of the entries that can't be copied. The result is empty if
 * none can.
 */
struct zk_acls edit_copy_acls(struct fs *fs, const struct predecessor *old, struct buf *memory);

/* Return its attributes as they describe that copy. */
struct attrs edit_old_attrs(const struct predecessor *old);

/* Return whether edit_carry_over needs an ACL in birth that was inherited just now. */
bool edit_needs_default_acl(const struct predecessor *old, const struct birth *birth);

/*
 * Change how the successor is created. mode is NULL if the caller has chosen one. The result is 0,
 * or EACCES if no entry of the ACL can be copied.
 */
int edit_carry_over(struct fs *fs, const struct predecessor *old, struct birth *birth,
		    struct create_mode *mode);

/* ---- warnings ---- */

/* A loop can cause many, so they have a limit. */
enum { EDIT_WARNINGS_MAX = 20, EDIT_WARNINGS_PERIOD_MS = 10 * 60 * 1000 };

void edit_warn(struct fs *fs, const char *path, const char *text);

/* The file is about to get a narrower ACL, because new files are private. */
void edit_warn_of_lost_readers(struct fs *fs, const char *path);

/* Warn if a copy of the value at path has readers that the file itself does not have. */
void edit_warn_if_exposed(struct fs *fs, const char *path, const struct zk_acls *acls,
			  const char *copy, const struct zk_acls *copy_acls);

#endif
