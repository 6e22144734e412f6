/*
 * The present is read as a moment of the past, too. So it is one consistent state, however long the
 * survey takes, and the kind of each znode is known.
 */
#include <stdlib.h>

#include "src/base/mem.h"
#include "src/cli/command.h"
#include "src/cli/plan.h"
#include "src/zk/opcode.h"
#include "src/zk/path.h"
#include "src/zk/stamp.h"

enum { AHEAD = 64, OBSTACLES_SHOWN_MAX = 20 };

/* The questions about one znode. A side that its parent does not list is not asked for. */
struct reading {
	struct past_answer then, now;
};

void revert_note(const struct revert *revert, const struct revert_znode *znode, const char *text)
{
	struct bytes path = session_path_inside(revert->shell->session, bytes_of_text(znode->path));

	(void)shell_fail(revert->shell, "%.*s: %s", path.size, (const char *)path.data, text);
}

void revert_object(struct revert *revert, const struct revert_znode *znode, const char *text)
{
	if (revert->obstacle_count++ < OBSTACLES_SHOWN_MAX)
		revert_note(revert, znode, text);
}

void revert_warn(struct revert *revert, const struct revert_znode *znode, const char *text)
{
	char *whole = mem_printf("%s; --force accepts that", text);

	if (revert->is_forced)
		revert_note(revert, znode, text);
	else
		revert_object(revert, znode, whole);
	free(whole);
}

static bool is_excluded(const struct revert *revert, const char *path)
{
	for (char **excluded = revert->excluded; *excluded; excluded++)
		if (strcmp(*excluded, path) == 0)
			return true;
	return false;
}

static void add(struct revert *revert, char *path, size_t parent, bool was_there, bool is_there)
{
	revert->znodes = mem_grow(revert->znodes, revert->znode_count, &revert->znode_capacity,
				  sizeof(*revert->znodes));
	revert->znodes[revert->znode_count++] = (struct revert_znode){
		.path = path,
		.parent = parent,
		.then.exists = was_there,
		.now.exists = is_there,
		.is_left = is_excluded(revert, path),
	};
}

/* ---- children ---- */

static int compare_names(const void *a, const void *b)
{
	return bytes_compare(*(const struct bytes *)a, *(const struct bytes *)b);
}

/* A null ends them. */
static struct bytes *sorted_names(const struct revert_side *side)
{
	size_t count = side->exists && side->znode.children.count > 0
			       ? (size_t)side->znode.children.count
			       : 0;
	struct bytes *names = mem_alloc((count + 1) * sizeof(*names));

	for (size_t i = 0, at = 0; i < count; i++)
		(void)jute_strings_next(&side->znode.children, &at, &names[i]); /* it was counted */
	qsort(names, count, sizeof(*names), compare_names);
	names[count] = BYTES_NULL;
	return names;
}

static void add_children(struct revert *revert, size_t index)
{
	struct bytes parent = bytes_of_text(revert->znodes[index].path);
	struct bytes *old_names = sorted_names(&revert->znodes[index].then), *old = old_names;
	struct bytes *new_names = sorted_names(&revert->znodes[index].now), *new = new_names;

	while (!bytes_is_null(*old) || !bytes_is_null(*new)) {
		int order = bytes_is_null(*old)   ? 1
			    : bytes_is_null(*new) ? -1
						  : bytes_compare(*old, *new);
		char *path = zk_path_join(parent, order <= 0 ? *old : *new);

		if (zk_path_is_system(bytes_of_text(path)) ||
		    (revert->is_missing_only && order > 0))
			free(path);
		else
			add(revert, path, index, order <= 0, order >= 0);
		old += order <= 0;
		new += order >= 0;
	}
	free(old_names);
	free(new_names);
}

/* ---- differences ---- */

static bool is_ephemeral(const struct revert_side *side)
{
	return side->exists && side->znode.flags == ZK_EPHEMERAL;
}

/* An entry that permits nothing, such as a mount's attributes, needs no hash. */
static bool has_masked_entry(const struct zk_acls *acls)
{
	struct zk_acl acl;

	for (size_t at = 0; zk_acls_next(acls, &at, &acl);)
		if (revert_is_masked(&acl) && acl.perms != 0)
			return true;
	return false;
}

/* An earlier revert has renewed the stamp of a znode that it has created, and each narrowing. */
static bool are_acls_equal(const struct zk_past_znode *then, const struct zk_past_znode *now)
{
	const char *old = then->acls.encoded.data;
	size_t size = bytes_size(then->acls.encoded), stamp = zk_stamp_find(&then->acls);
	size_t narrowing = attrs_find_narrowing(&then->acls, then->stat.aversion);
	bool are_equal;
	char *new;

	if (size != bytes_size(now->acls.encoded) ||
	    narrowing != attrs_find_narrowing(&now->acls, now->stat.aversion))
		return false;
	new = mem_dup(now->acls.encoded.data, size);
	if (stamp && then->stat.czxid != now->stat.czxid)
		memcpy(new + stamp, old + stamp, ZK_STAMP_DIGITS);
	if (narrowing)
		memcpy(new + narrowing, old + narrowing, ATTRS_AVERSION_DIGITS);
	are_equal = bytes_equal(then->acls.encoded, bytes_of(new, size));
	free(new);
	return are_equal;
}

/* A client that sets null data, or replaces it, has not replaced a file with a directory. */
static bool has_other_type(const struct revert_znode *znode)
{
	return revert_type_of(&znode->then) != revert_type_of(&znode->now) &&
	       (znode->then.znode.stat.czxid != znode->now.znode.stat.czxid ||
		revert_attrs_of(&znode->then).type != revert_attrs_of(&znode->now).type);
}

static void compare(const struct revert *revert, struct revert_znode *znode)
{
	const struct zk_past_znode *then = &znode->then.znode, *now = &znode->now.znode;
	bool has_same_acl =
		then->stat.czxid == now->stat.czxid && then->stat.aversion == now->stat.aversion;

	znode->data_differs = !bytes_equal(then->data, now->data);
	/* Two masked ACLs may differ although they look the same. */
	znode->acl_differs = !has_same_acl && (znode->has_masked_acl || !are_acls_equal(then, now));
	if (then->flags != now->flags || then->ttl_ms != now->ttl_ms)
		revert_note(revert, znode,
			    "was another kind of znode (persistent, container or TTL); "
			    "it keeps its present kind");
	else
		znode->type_differs = has_other_type(znode);
}

/* With --missing, an existing znode only gets children back. A child would hide a mount's file. */
static void judge_kept(const struct revert *revert, struct revert_znode *znode)
{
	const struct zk_past_znode *then = &znode->then.znode, *now = &znode->now.znode;

	znode->was_more_private =
		revert_is_private(&znode->then) && revert_mode_exposes(&znode->now, &znode->then);
	if (then->stat.czxid == now->stat.czxid)
		return;
	znode->is_left = ((revert_attrs_of(&znode->now).has & ATTRS_TYPE) ||
			  (now->stat.data_length > 0 && now->stat.num_children == 0)) &&
			 revert_type_of(&znode->now) != ATTRS_DIR &&
			 revert_type_of(&znode->then) == ATTRS_DIR;
	if (znode->is_left)
		revert_note(revert, znode,
			    "is no longer a directory, so nothing is restored below it");
	else if (!bytes_equal(then->data, now->data))
		revert_note(revert, znode, "was created again, and keeps its new value");
}

static void judge(const struct revert *revert, struct revert_znode *znode)
{
	bool is_same = znode->then.exists && znode->now.exists &&
		       znode->then.znode.stat.czxid == znode->now.znode.stat.czxid;

	if (is_ephemeral(&znode->now) && is_same) {
		revert_note(revert, znode, "is ephemeral, and keeps its value");
		znode->is_left = true;
		return;
	}
	if (is_ephemeral(&znode->then)) {
		revert_note(revert, znode, "was ephemeral, and is not brought back");
		znode->then.exists = false;
	}
	if (is_ephemeral(&znode->now)) {
		revert_note(
			revert, znode,
			znode->then.exists
				? "is ephemeral, and is not replaced by the znode that was there"
				: "is ephemeral, and is not removed");
		znode->is_left = true;
		return;
	}
	znode->has_masked_acl = znode->then.exists && has_masked_entry(&znode->then.znode.acls);
	znode->is_left = revert->is_missing_only && !znode->then.exists;
	if (!znode->then.exists || !znode->now.exists)
		return;
	znode->is_private = revert_is_private(&znode->now);
	if (revert->is_missing_only)
		judge_kept(revert, znode);
	else
		compare(revert, znode);
}

/* ---- reading ---- */

static struct zk_past_question question_of(const struct revert *revert,
					   const struct revert_znode *znode, zxid_t zxid)
{
	return (struct zk_past_question){
		.kind = ZK_PAST_ZNODE,
		.when = {ZK_WHEN_ZXID, zxid},
		.path = bytes_of_text(znode->path),
		.parts = ZK_PAST_DATA | ZK_PAST_ACL | ZK_PAST_CHILDREN |
			 (zxid == revert->then_zxid ? ZK_PAST_COUNTER : 0),
	};
}

static void begin_side(struct revert *revert, const struct revert_znode *znode, zxid_t zxid,
		       struct past_answer *answer)
{
	const struct zk_past_question question = question_of(revert, znode, zxid);

	past_begin(revert->shell, &question, answer);
}

static void begin(struct revert *revert, const struct revert_znode *znode, struct reading *reading)
{
	reading->then.wire = reading->now.wire = (struct answer){.is_done = true};
	if (znode->is_left)
		return;
	if (znode->then.exists)
		begin_side(revert, znode, revert->then_zxid, &reading->then);
	if (znode->now.exists)
		begin_side(revert, znode, revert->now_zxid, &reading->now);
}

static int take_side(struct revert *revert, struct revert_znode *znode, struct revert_side *side,
		     struct past_answer *answer)
{
	const struct zk_past_question question = question_of(
		revert, znode, side == &znode->then ? revert->then_zxid : revert->now_zxid);

	if (!side->exists || znode->is_left)
		return SHELL_OK;
	switch (past_wait_any(revert->shell, &question, answer)) {
	case ZK_PAST_OK:
		side->znode = answer->past.znode;
		return SHELL_OK;
	case ZK_PAST_NONODE:
		side->exists = false;
		return SHELL_OK;
	case ZK_PAST_NOAUTH:
		revert_object(revert, znode,
			      side == &znode->then ? "you may not read what it was"
						   : "you may not read it");
		break;
	case ZK_PAST_ERASED:
		if (znode == revert->znodes)
			revert_object(revert, znode, "its history was erased");
		else
			revert_note(revert, znode,
				    znode->now.exists
					    ? "its history was erased, so it stays as it is"
					    : "its history was erased, so it is not brought back");
		break;
	default:
		return past_fail(revert->shell, answer, NULL);
	}
	znode->is_left = true;
	return SHELL_OK;
}

static int take(struct revert *revert, size_t index, struct reading *reading)
{
	struct revert_znode *znode = &revert->znodes[index];
	int status = take_side(revert, znode, &znode->then, &reading->then);

	if (status == SHELL_OK)
		status = take_side(revert, znode, &znode->now, &reading->now);
	if (status == SHELL_OK)
		revert_complete_counter(revert, znode);
	znode->keeps_content = znode->is_left && znode->now.exists;
	if (status == SHELL_OK && !znode->is_left)
		judge(revert, znode);
	if (status != SHELL_OK || znode->is_left)
		return status;
	if (revert_creates(znode) || znode->data_differs || znode->acl_differs) {
		znode->then.bytes = reading->then.wire.frame;
		reading->then.wire.frame = (struct buf){0};
	}
	if (znode->acl_differs) {
		znode->now.bytes = reading->now.wire.frame;
		reading->now.wire.frame = (struct buf){0};
	}
	add_children(revert, index);
	return SHELL_OK;
}

static void end(struct revert *revert, struct reading *reading)
{
	session_abandon(revert->shell->session, &reading->then.wire);
	session_abandon(revert->shell->session, &reading->now.wire);
	answer_release(&reading->then.wire);
	answer_release(&reading->now.wire);
}

/* Nothing is permitted above the user's root, or in a parent that can't be read. */
static void read_parent_perms(struct revert *revert, struct bytes path)
{
	struct zk_past_question question = {.kind = ZK_PAST_ZNODE,
					    .when = {ZK_WHEN_ZXID, revert->now_zxid}};
	struct past_answer answer;

	if (bytes_equal_text(session_path_inside(revert->shell->session, path), "/"))
		return;
	question.path = zk_path_parent(path);
	if (past_ask(revert->shell, &question, &answer) == ZK_PAST_OK)
		revert->parent_perms = answer.past.znode.perms;
	answer_release(&answer.wire);
}

/* A mistyped exclusion would revert what it was meant to protect. */
static void check_exclusion(struct revert *revert, char *path)
{
	for (size_t i = 0; i < revert->znode_count; i++)
		if (strcmp(path, revert->znodes[i].path) == 0)
			return;
	if (!command_exists(revert->shell, bytes_of_text(path)) &&
	    past_lacks(revert->shell, bytes_of_text(path)))
		revert_warn(revert, &(struct revert_znode){.path = path},
			    "is excluded, but was not found");
}

int revert_survey(struct revert *revert, const char *whole_path)
{
	struct reading *readings = mem_alloc(AHEAD * sizeof(*readings));
	size_t begun = 0, done = 0;
	int status = SHELL_OK;

	add(revert, mem_strdup(whole_path), 0, true, true);
	for (; status == SHELL_OK && done < revert->znode_count; done++) {
		for (; begun < revert->znode_count && begun < done + AHEAD; begun++)
			begin(revert, &revert->znodes[begun], &readings[begun % AHEAD]);
		status = take(revert, done, &readings[done % AHEAD]);
		end(revert, &readings[done % AHEAD]);
	}
	for (; done < begun; done++)
		end(revert, &readings[done % AHEAD]);
	free(readings);
	for (char **excluded = revert->excluded; status == SHELL_OK && *excluded; excluded++)
		check_exclusion(revert, *excluded);
	if (status == SHELL_OK && revert->znodes->type_differs)
		read_parent_perms(revert, bytes_of_text(whole_path));
	return status;
}
