/* The survey goes breadth first, with the children of each znode in the order of their names. */
#include <fnmatch.h>
#include <stdlib.h>

#include "src/base/mem.h"
#include "src/cli/command.h"
#include "src/cli/file_acl.h"
#include "src/cli/source.h"
#include "src/zk/opcode.h"
#include "src/zk/path.h"
#include "src/zk/stamp.h"

enum { AHEAD = 64, OBSTACLES_SHOWN_MAX = 20 };

/* The questions about one znode. A side that its parent does not list is not asked for. */
struct readings {
	struct reading wanted, now;
};

void plan_note(const struct plan *plan, const struct plan_znode *znode, const char *text)
{
	struct bytes path = session_path_inside(plan->shell->session, bytes_of_text(znode->path));

	(void)shell_fail(plan->shell, "%.*s: %s", path.size, (const char *)path.data, text);
}

void plan_object(struct plan *plan, const struct plan_znode *znode, const char *text)
{
	if (plan->obstacle_count++ < OBSTACLES_SHOWN_MAX)
		plan_note(plan, znode, text);
}

void plan_warn(struct plan *plan, const struct plan_znode *znode, const char *text)
{
	char *whole = mem_printf("%s; --force accepts that", text);

	if (plan->is_forced)
		plan_note(plan, znode, text);
	else
		plan_object(plan, znode, whole);
	free(whole);
}

void plan_note_conflict(struct plan *plan, const struct plan_znode *znode, const char *text)
{
	plan->has_conflict = true;
	if (plan->try_count == plan->try_count_max)
		plan_note(plan, znode, text);
}

int plan_check_obstacles(const struct plan *plan)
{
	if (plan->obstacle_count == 0)
		return SHELL_OK;
	return shell_fail(plan->shell, "Nothing was changed, because of %zu obstacle%s",
			  plan->obstacle_count, plan->obstacle_count > 1 ? "s" : "");
}

/* A pattern matches the name, or if it has a slash, the path below the top. */
bool plan_is_excluded(const struct plan *plan, const char *path)
{
	const char *below = path + strlen(plan->znodes->path), *name = strrchr(path, '/') + 1;

	below += *below == '/';
	for (char **rule = plan->excluded; *rule; rule++)
		if (**rule == '/'
			    ? strcmp(*rule, path) == 0
			    : !fnmatch(*rule, strchr(*rule, '/') ? below : name, FNM_PATHNAME))
			return true;
	return false;
}

static void add(struct plan *plan, char *path, size_t parent, bool was_there, bool is_there)
{
	bool is_top = plan->znode_count == 0, is_excluded = !is_top && plan_is_excluded(plan, path);
	bool is_bystander = !is_top && is_there && plan->znodes[parent].visits_others &&
			    (is_excluded || (!was_there && plan->znodes[parent].keeps_others));

	plan->znodes = mem_grow(plan->znodes, plan->znode_count, &plan->znode_capacity,
				sizeof(*plan->znodes));
	plan->znodes[plan->znode_count++] = (struct plan_znode){
		.path = path,
		.parent = parent,
		.wanted.exists = was_there,
		.now.exists = is_there,
		.is_bystander = is_bystander,
		.is_left = is_excluded && !is_bystander,
	};
}

/* ---- children ---- */

static int compare_names(const void *a, const void *b)
{
	return bytes_compare(*(const struct bytes *)a, *(const struct bytes *)b);
}

/* A null ends them. */
static struct bytes *sorted_names(const struct plan_side *side)
{
	size_t count = side->children.count > 0 ? (size_t)side->children.count : 0;
	struct bytes *names = mem_alloc((count + 1) * sizeof(*names));

	for (size_t i = 0, at = 0; i < count; i++)
		(void)jute_strings_next(&side->children, &at, &names[i]); /* it was counted */
	qsort(names, count, sizeof(*names), compare_names);
	names[count] = BYTES_NULL;
	return names;
}

static void add_children(struct plan *plan, size_t index)
{
	struct bytes parent = bytes_of_text(plan->znodes[index].path);
	struct bytes *old_names = sorted_names(&plan->znodes[index].wanted), *old = old_names;
	struct bytes *new_names = sorted_names(&plan->znodes[index].now), *new = new_names;

	while (!bytes_is_null(*old) || !bytes_is_null(*new)) {
		int order = bytes_is_null(*old)   ? 1
			    : bytes_is_null(*new) ? -1
						  : bytes_compare(*old, *new);
		char *path = zk_path_join(parent, order <= 0 ? *old : *new);
		bool is_kept = order > 0 && plan->znodes[index].keeps_others;

		plan->znodes[index].keeps_child |= is_kept;
		plan->znodes[index].keeps_content |= is_kept && !plan->is_undo;
		if ((is_kept && !plan->znodes[index].visits_others) ||
		    zk_path_is_system(bytes_of_text(path)))
			free(path);
		else
			add(plan, path, index, order <= 0, order >= 0);
		old += order <= 0;
		new += order >= 0;
	}
	free(old_names);
	free(new_names);
}

/* ---- differences ---- */

static bool is_ephemeral(const struct plan_side *side)
{
	return side->exists && side->flags == ZK_EPHEMERAL;
}

/* An entry that permits nothing, such as a mount's attributes, needs no hash. */
static bool has_masked_entry(const struct zk_acls *acls)
{
	struct zk_acl acl;

	for (size_t at = 0; zk_acls_next(acls, &at, &acl);)
		if (plan_is_masked(&acl) && acl.perms != 0)
			return true;
	return false;
}

/* An earlier plan has renewed the stamp of a znode that it has created, and each narrowing. */
static bool are_acls_equal(const struct plan_znode *znode)
{
	const struct plan_side *wanted = &znode->wanted, *now = &znode->now;
	const char *old = wanted->acls.encoded.data;
	size_t size = bytes_size(wanted->acls.encoded), stamp = zk_stamp_find(&wanted->acls);
	size_t narrowing = attrs_find_narrowing(&wanted->acls, wanted->stat.aversion);
	bool are_equal;
	char *new;

	if (size != bytes_size(now->acls.encoded) ||
	    narrowing != attrs_find_narrowing(&now->acls, now->stat.aversion))
		return false;
	new = mem_dup(now->acls.encoded.data, size);
	if (stamp && !znode->is_same)
		memcpy(new + stamp, old + stamp, ZK_STAMP_DIGITS);
	if (narrowing)
		memcpy(new + narrowing, old + narrowing, ATTRS_AVERSION_DIGITS);
	are_equal = bytes_equal(wanted->acls.encoded, bytes_of(new, size));
	free(new);
	return are_equal;
}

/*
 * A client that sets null data, or replaces it, has not replaced a file with a directory. Children
 * make a directory of any znode.
 */
static bool has_other_type(const struct plan_znode *znode)
{
	if (znode->is_same &&
	    (znode->wanted.stat.num_children > 0 || znode->now.stat.num_children > 0))
		return false;
	return plan_type_of(&znode->wanted) != plan_type_of(&znode->now) &&
	       (!znode->is_same ||
		plan_attrs_of(&znode->wanted).type != plan_attrs_of(&znode->now).type);
}

static void compare(const struct plan *plan, struct plan_znode *znode)
{
	const struct plan_side *wanted = &znode->wanted, *now = &znode->now;
	bool has_same_acl = znode->is_same && wanted->stat.aversion == now->stat.aversion;

	znode->data_differs = !bytes_equal(wanted->data, now->data);
	/* Two masked ACLs may differ although they look the same. */
	znode->acl_differs = !has_same_acl && (znode->has_masked_acl || !are_acls_equal(znode));
	if (plan->knows_kinds && (wanted->flags != now->flags || wanted->ttl_ms != now->ttl_ms))
		plan_note(plan, znode,
			  "was another kind of znode (persistent, container or TTL); "
			  "it keeps its present kind");
	else
		znode->type_differs = has_other_type(znode);
}

/* With --missing, an existing znode only gets children back. A child would hide a mount's file. */
static void judge_kept(const struct plan *plan, struct plan_znode *znode)
{
	const struct plan_side *wanted = &znode->wanted, *now = &znode->now;

	znode->was_more_private =
		plan_is_private(&znode->wanted) && plan_mode_exposes(&znode->now, &znode->wanted);
	if (znode->is_same)
		return;
	znode->is_left = ((plan_attrs_of(&znode->now).has & ATTRS_TYPE) ||
			  (now->stat.data_length > 0 && now->stat.num_children == 0)) &&
			 plan_type_of(&znode->now) != ATTRS_DIR &&
			 plan_type_of(&znode->wanted) == ATTRS_DIR;
	if (znode->is_left)
		plan_note(plan, znode, "is no longer a directory, so nothing is restored below it");
	else if (!bytes_equal(wanted->data, now->data))
		plan_note(plan, znode, "was created again, and keeps its new value");
}

static void judge(struct plan *plan, struct plan_znode *znode)
{
	if (is_ephemeral(&znode->now) && znode->is_same) {
		plan_note(plan, znode, "is ephemeral, and keeps its value");
		znode->is_left = true;
		return;
	}
	if (is_ephemeral(&znode->wanted)) {
		plan_note(plan, znode, "was ephemeral, and is not brought back");
		znode->wanted.exists = false;
	}
	if (is_ephemeral(&znode->now)) {
		plan_note(plan, znode,
			  znode->wanted.exists
				  ? "is ephemeral, and is not replaced by the znode that was there"
				  : "is ephemeral, and is not removed");
		znode->is_left = true;
		return;
	}
	znode->has_masked_acl = znode->wanted.exists && has_masked_entry(&znode->wanted.acls);
	znode->is_left = plan->is_missing_only && !znode->wanted.exists;
	znode->keeps_others |= plan->is_missing_only;
	if (plan_creates(znode) && !zk_path_is_valid(bytes_of_text(znode->path)))
		plan_object(plan, znode, "no new znode can have this name");
	if (!znode->wanted.exists || !znode->now.exists)
		return;
	znode->is_private = plan_is_private(&znode->now);
	if (plan->is_missing_only)
		judge_kept(plan, znode);
	else
		compare(plan, znode);
}

/* ---- reading ---- */

static void begin(struct plan *plan, struct plan_source *source, const struct plan_znode *znode,
		  struct readings *readings)
{
	*readings = (struct readings){0};
	if (znode->is_left)
		return;
	if (znode->wanted.exists && source->begin)
		source->begin(source, znode, &readings->wanted);
	if (znode->now.exists)
		reading_begin_now(&readings->now, plan, bytes_of_text(znode->path), READING_ALL);
}

static int take(struct plan *plan, struct plan_source *source, size_t index,
		struct readings *readings)
{
	struct plan_znode *znode = &plan->znodes[index];
	int status = SHELL_OK;

	if (!znode->is_left && znode->now.exists)
		status = reading_take(&readings->now, plan, znode, &znode->now);
	if (status == SHELL_OK && !znode->is_left && source->take)
		status = source->take(source, znode, &readings->wanted);
	else if (status == SHELL_OK && !znode->is_left && znode->wanted.exists)
		status = reading_take(&readings->wanted, plan, znode, &znode->wanted);
	znode->keeps_content |= znode->is_left && znode->now.exists;
	znode->is_same = !source->is_foreign && znode->wanted.exists && znode->now.exists &&
			 znode->wanted.stat.czxid == znode->now.stat.czxid;
	if (status == SHELL_OK && !znode->is_left && znode->wanted.exists &&
	    !plan->is_publication && znode->wanted.flags != ZK_EPHEMERAL)
		file_acl_enclose(plan, znode);
	if (status == SHELL_OK && !znode->is_left)
		judge(plan, znode);
	if (status != SHELL_OK || znode->is_left)
		return status;
	if (plan_creates(znode) || znode->data_differs || znode->type_differs)
		plan_keep_value(plan, &znode->wanted);
	if (index == 0 || (plan->is_dry_run && (plan_writes(znode) || znode->type_differs)))
		plan_keep_value(plan, &znode->now);
	add_children(plan, index);
	return plan_check_store(plan);
}

static void end(struct readings *readings)
{
	reading_end(&readings->wanted);
	reading_end(&readings->now);
}

/* A mistyped exclusion would change what it was meant to protect. */
static void check_exclusion(struct plan *plan, char *path)
{
	for (size_t i = 0; i < plan->znode_count; i++)
		if (strcmp(path, plan->znodes[i].path) == 0)
			return;
	if (!command_exists(plan->shell, bytes_of_text(path)) &&
	    (!plan->has_history || past_lacks(plan->shell, bytes_of_text(path))))
		plan_warn(plan, &(struct plan_znode){.path = path},
			  "is excluded, but was not found");
}

int plan_survey(struct plan *plan, struct plan_source *source)
{
	struct readings *readings = mem_alloc(AHEAD * sizeof(*readings));
	char *top = session_path(plan->shell->session, plan->top);
	size_t begun = 0, done = 0;
	int status = SHELL_OK;

	add(plan, top, 0, true, true);
	file_acl_read_ancestors(plan, bytes_of_text(top));
	for (; status == SHELL_OK && done < plan->znode_count; done++) {
		for (; begun < plan->znode_count && begun < done + AHEAD; begun++)
			begin(plan, source, &plan->znodes[begun], &readings[begun % AHEAD]);
		status = take(plan, source, done, &readings[done % AHEAD]);
		end(&readings[done % AHEAD]);
		shell_show_progress(plan->shell, "Compared", done, plan->znode_count);
	}
	for (; done < begun; done++)
		end(&readings[done % AHEAD]);
	free(readings);
	for (char **rule = plan->excluded; status == SHELL_OK && *rule; rule++)
		if (**rule == '/')
			check_exclusion(plan, *rule);
	return status;
}
