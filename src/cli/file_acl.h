#ifndef CLI_FILE_ACL_H
#define CLI_FILE_ACL_H

#include <sys/stat.h>

#include "src/cli/plan.h"

/*
 * The ACL and the stored attributes of a local file's znode, by the rules of a mount
 * (src/client/privacy.h). A new znode inherits its directory's ACL, and an existing one keeps its
 * own. A mode that only comes from the usual umask was chosen by nobody, and adds no entry.
 */
struct local_user {
	uid_t uid;
	gid_t gid;
	mode_t umask;
};

struct local_file {
	struct attrs attrs;
	bool has_chosen_mode;
	bool needs_type; /* Without an entry, a mount would show another one. */
};

/* Set the plan's parent and is_top_inside. */
void file_acl_read_ancestors(struct plan *plan, struct bytes top);

struct local_file file_acl_describe(const struct local_user *user, const struct stat *status);

/*
 * Set the ACL and the permissions of the wanted side, which has the present Stat if the znode keeps
 * its type.
 */
void file_acl_choose(struct plan *plan, struct plan_znode *znode, const struct local_file *file);
/* Make the wanted side the present one, with an ACL that follows the directories above it. */
void file_acl_follow(struct plan *plan, struct plan_znode *znode);
/* Narrow the wanted ACL from a history or a backup if a directory above is private now. */
void file_acl_enclose(struct plan *plan, struct plan_znode *znode);
bool file_acl_is_narrowed(const struct plan_side *side);

#endif
