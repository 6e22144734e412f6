#include "src/cli/file_acl.h"

#include "src/cli/reading.h"
#include "src/client/protect.h"
#include "src/zk/code.h"
#include "src/zk/opcode.h"
#include "src/zk/path.h"

/* A narrowing that has ended is none. */
static struct attrs attrs_of(const struct plan_side *side)
{
	struct attrs attrs;

	(void)attrs_read(&side->acls, side->stat.aversion, &attrs); /* A malformed entry is none. */
	return attrs;
}

/* The question needs a directory in which the client may create a child. */
static const struct zk_acl *find_login(struct plan *plan)
{
	struct bytes dir = bytes_of_text(plan->znodes->path);
	struct zk_request request;
	struct answer answer;

	if (plan->identity.is_settled)
		return identity_entry(&plan->identity);
	identity_build_question(
		&plan->identity,
		plan->znodes->now.exists || dir.size == 1 ? dir : zk_path_parent(dir), &request);
	if (session_ask(plan->shell->session, &request, &answer) == ZK_OK)
		identity_take_answer(&plan->identity, answer.body);
	answer_release(&answer);
	plan->identity.is_settled = true;
	return identity_entry(&plan->identity);
}

void file_acl_read_ancestors(struct plan *plan, struct bytes top)
{
	struct bytes path = top;

	plan->parent = (struct plan_side){0};
	plan->is_top_inside = false;
	for (bool is_parent = true; path.size > 1 && !plan->is_top_inside; is_parent = false) {
		struct plan_side dir;
		struct attrs attrs;

		path = zk_path_parent(path);
		if (reading_ask_acl(plan, path, &dir) != ZK_PAST_OK)
			continue;
		if (is_parent)
			plan->parent = dir;
		attrs = attrs_of(&dir);
		plan->is_top_inside = attrs.narrowing.world_perms || attrs_are_private(&attrs);
	}
}

/* The file gets another owner, so as with cp(1) it runs as nobody but that one. */
struct local_file file_acl_describe(const struct local_user *user, const struct stat *status)
{
	bool is_own = status->st_uid == user->uid && status->st_gid == user->gid;
	enum attrs_type type = S_ISDIR(status->st_mode)   ? ATTRS_DIR
			       : S_ISLNK(status->st_mode) ? ATTRS_LINK
							  : ATTRS_FILE;
	mode_t mode = status->st_mode & (is_own || type == ATTRS_DIR ? 07777 : 01777);

	return (struct local_file){
		.attrs = {.has = ATTRS_ACCESS,
			  .type = type,
			  .mode = mode,
			  .uid = user->uid,
			  .gid = user->gid},
		.has_chosen_mode = (mode & ~(mode_t)(user->umask == 002 ? S_IWGRP : 0)) !=
				   attrs_usual_mode(type),
		.needs_type = type == ATTRS_LINK,
	};
}

/* Whether a directory above the znode is private, in the present or in the wanted tree. */
static bool is_inside(const struct plan *plan, const struct plan_znode *znode, bool is_wanted)
{
	while (znode != plan->znodes) {
		struct attrs attrs;

		znode = &plan->znodes[znode->parent];
		attrs = attrs_of(is_wanted ? &znode->wanted : &znode->now);
		if (attrs_are_private(&attrs) || attrs.narrowing.world_perms)
			return true;
	}
	return plan->is_top_inside;
}

static void set_acl(struct plan *plan, struct plan_side *wanted, const struct zk_acls *old,
		    struct attrs *attrs, bool is_private)
{
	struct zk_acls acls = privacy_apply(&plan->identity, find_login(plan), old, attrs,
					    is_private || attrs_are_private(attrs),
					    wanted->stat.aversion, &plan->acls);

	wanted->acls = plan_keep_acls(plan, &acls);
	if (attrs_are_private(attrs) && protect_is_public(&acls) && !plan->has_noted_login) {
		plan->has_noted_login = true;
		(void)shell_fail(
			plan->shell,
			"Without a login, only mounts enforce private modes; see -authfile");
	}
}

/* A protected znode without an entry shows a private mode, unless its directory has an entry. */
static void inherit(struct plan *plan, struct plan_znode *znode, const struct local_file *file)
{
	const struct plan_side *dir =
		znode == plan->znodes ? &plan->parent : &plan->znodes[znode->parent].wanted;
	const struct attrs of_dir = attrs_of(dir);
	struct zk_acls copy = identity_copy_acls(&plan->identity, &dir->acls, &plan->joined_acls);
	struct attrs attrs = {0};
	struct buf memory;

	if (file->has_chosen_mode || file->needs_type ||
	    (of_dir.is_protected && (of_dir.has & ATTRS_MODE)))
		attrs = file->attrs;
	if (copy.count == 0) {
		plan_object(plan, znode, "its parent does not exist, or does not show you its ACL");
		znode->is_left = true;
		return;
	}
	if (copy.count == dir->acls.count)
		attrs.narrowing = of_dir.narrowing;
	else
		plan_note(plan, znode,
			  "lacks the entries of other users, whose hashes only the admin "
			  "permission shows");
	buf_init(&memory, SIZE_MAX);
	copy = identity_empower(&plan->identity, &copy, &memory);
	set_acl(plan, &znode->wanted, &copy, &attrs, is_inside(plan, znode, true));
	znode->wanted.perms =
		dir->perms | identity_perms(&plan->identity, &znode->wanted.acls).certain;
	buf_release(&memory);
}

static bool needs_new_entry(const struct attrs *stored, const struct local_file *file)
{
	const struct attrs *local = &file->attrs;
	mode_t protected_mode = attrs_usual_mode(local->type) & S_IRWXU;

	if (stored->has & ATTRS_MODE)
		return stored->type != local->type || stored->mode != local->mode;
	if ((stored->has & ATTRS_TYPE) ? stored->type != local->type : file->needs_type)
		return true;
	return file->has_chosen_mode && !(stored->is_protected && local->mode == protected_mode);
}

/* The owner stays, so the file must not run as that unless it is the caller. */
static bool change_mode(struct attrs *stored, struct local_file file)
{
	if (file.attrs.type != ATTRS_DIR &&
	    (!(stored->has & ATTRS_UID) || stored->uid != file.attrs.uid ||
	     stored->gid != file.attrs.gid))
		file.attrs.mode &= ~(mode_t)(S_ISUID | S_ISGID);
	if (!needs_new_entry(stored, &file))
		return false;
	stored->has |= ATTRS_TYPE | ATTRS_MODE;
	stored->type = file.attrs.type;
	stored->mode = file.attrs.mode;
	return true;
}

/*
 * A narrowing that no mode explains stays, and so does an ACL that somebody has set after one. Any
 * other open ACL of a private znode is left over from an interruption or a client without a login.
 */
static void keep(struct plan *plan, struct plan_znode *znode, const struct local_file *file)
{
	struct plan_side *wanted = &znode->wanted;
	const struct plan_side *now = &znode->now;
	struct attrs attrs = attrs_of(now);
	bool was_private = is_inside(plan, znode, false) || attrs_are_private(&attrs);
	bool is_chosen = !attrs.narrowing.world_perms && plan_attrs_of(now).narrowing.world_perms;
	bool is_replaced = wanted->stat.czxid != now->stat.czxid;
	bool has_new_mode = file && change_mode(&attrs, *file);
	bool is_private = is_inside(plan, znode, true) || attrs_are_private(&attrs);

	wanted->acls = now->acls;
	wanted->perms = now->perms;
	znode->visits_others = (was_private || is_private) && find_login(plan);
	if (!is_replaced && !has_new_mode && was_private == is_private &&
	    (!is_private || is_chosen))
		return;
	if (is_replaced)
		attrs.has &= ATTRS_ACCESS;
	else
		wanted->stat.aversion = (int32_t)((uint32_t)now->stat.aversion + 1);
	set_acl(plan, wanted, &now->acls, &attrs,
		is_private || (attrs.narrowing.world_perms && !was_private));
	if (!is_replaced && !has_new_mode && protect_is_same(&wanted->acls, &now->acls)) {
		wanted->acls = now->acls;
		wanted->stat.aversion = now->stat.aversion;
	}
	if (file && has_new_mode && !protect_is_public(&now->acls) &&
	    protect_is_public(&wanted->acls))
		plan_note(plan, znode, "becomes readable for everybody, by its local mode");
}

void file_acl_follow(struct plan *plan, struct plan_znode *znode)
{
	znode->wanted = znode->now;
	znode->wanted.children = (struct jute_strings){0};
	znode->keeps_others = true;
	znode->is_left = !znode->now.exists || znode->now.flags == ZK_EPHEMERAL;
	if (!znode->is_left)
		keep(plan, znode, NULL);
}

static bool was_narrowed(struct plan *plan, struct bytes dir)
{
	const struct zk_past_question question = {.kind = ZK_PAST_ZNODE,
						  .when = {ZK_WHEN_ZXID, plan->then_zxid},
						  .path = dir,
						  .parts = ZK_PAST_ACL};
	struct past_answer answer;
	const struct zk_past_znode *then = &answer.past.znode;
	bool is_so = past_ask(plan->shell, &question, &answer) == ZK_PAST_OK &&
		     attrs_find_narrowing(&then->acls, then->stat.aversion);

	answer_release(&answer.wire);
	return is_so;
}

/* A znode that was open in a closed directory is meant to be open. */
static bool is_enclosed(struct plan *plan, const struct plan_znode *znode)
{
	const struct plan_znode *dir = &plan->znodes[znode->parent];

	if (znode != dir && (dir->is_enclosed || dir->acl_differs))
		return dir->is_enclosed;
	if (!file_acl_is_narrowed(znode == dir ? &plan->parent : &dir->now))
		return false;
	if (plan->reads_history)
		return !was_narrowed(plan, zk_path_parent(bytes_of_text(znode->path)));
	return znode == dir || !file_acl_is_narrowed(&dir->wanted);
}

void file_acl_enclose(struct plan *plan, struct plan_znode *znode)
{
	struct attrs attrs;

	if (!protect_is_public(&znode->wanted.acls) ||
	    (znode->now.exists && (plan->is_missing_only || protect_is_public(&znode->now.acls))) ||
	    !is_enclosed(plan, znode))
		return;
	znode->is_enclosed = true;
	attrs = attrs_of(&znode->wanted);
	set_acl(plan, &znode->wanted, &znode->wanted.acls, &attrs, true);
	znode->wanted.perms |= identity_perms(&plan->identity, &znode->wanted.acls).certain;
	if (protect_is_public(&znode->wanted.acls))
		plan_warn(plan, znode,
			  "would be open in a private directory, because you have no login");
}

bool file_acl_is_narrowed(const struct plan_side *side)
{
	return attrs_of(side).narrowing.world_perms;
}

void file_acl_choose(struct plan *plan, struct plan_znode *znode, const struct local_file *file)
{
	if (znode->now.exists)
		keep(plan, znode, file);
	else
		inherit(plan, znode, file);
}
