/*
 * undo: each znode that some transactions have changed becomes what it was before the first of
 * them. The plan has only those znodes and their ancestors.
 */
#include <inttypes.h>
#include <stdlib.h>

#include "src/base/mem.h"
#include "src/cli/command.h"
#include "src/cli/file_acl.h"
#include "src/cli/past_log.h"
#include "src/cli/save.h"
#include "src/cli/source.h"
#include "src/zk/name.h"
#include "src/zk/opcode.h"
#include "src/zk/path.h"
#include "src/zk/rename_marker.h"

struct place {
	struct map_entry entry;
	bool is_changed; /* Otherwise, it is only an ancestor. */
	bool was_absent; /* Its first change is a create. */
	bool has_conflict;
	bool has_later_content; /* Something below it was written after its first change. */
	zxid_t first_zxid;      /* of the changes of it, or else of those below it */
	struct buf names;       /* of the children that have a place */
	int32_t child_count;
	char path[];
};

struct undo {
	struct plan_source source;
	zxid_t *zxids; /* of the user's transactions, and the rest of their saves */
	size_t zxid_count, zxid_capacity;
	struct map places;
	bool sets_acl;
	/* Of the transaction that is being read: */
	const char *spared;
	size_t change_count;
};

/* ---- what the transactions have changed ---- */

static struct place *find_place(const struct undo *undo, struct bytes path)
{
	struct map_entry *entry = map_find(&undo->places, path);

	return entry ? map_item(entry, struct place, entry) : NULL;
}

static void add_change(struct undo *undo, struct bytes path, zxid_t zxid)
{
	struct bytes new_child = BYTES_NULL;

	for (bool is_changed = true;; is_changed = false, path = zk_path_parent(path)) {
		struct place *place = find_place(undo, path);
		bool is_new = !place;

		if (is_new) {
			place = mem_zalloc(sizeof(*place) + bytes_size(path) + 1);
			memcpy(place->path, path.data, bytes_size(path));
			buf_init(&place->names, SIZE_MAX);
			map_insert(&undo->places, &place->entry, bytes_of_text(place->path));
		}
		if (is_new || is_changed > place->is_changed ||
		    (is_changed == place->is_changed && zxid < place->first_zxid))
			place->first_zxid = zxid;
		place->is_changed |= is_changed;
		if (!bytes_is_null(new_child)) {
			jute_write_ustring(&place->names, new_child);
			place->child_count++;
		}
		if (path.size == 1)
			return;
		new_child = is_new ? zk_path_name(path) : BYTES_NULL;
	}
}

/* The last change of a transaction comes first. */
static int take_own_change(const struct zk_past_change *change, void *data)
{
	struct undo *undo = data;
	struct rename_marker marker;
	struct place *place;

	undo->change_count++;
	undo->sets_acl |= change->opcode == ZK_OP_SET_ACL;
	if (!zk_path_is_valid(change->path) || zk_path_is_system(change->path))
		return shell_fail(undo->source.plan->shell,
				  "The znodes of /zookeeper cannot be changed by undo");
	if (rename_marker_parse(change->path, &marker) || notice_parse(change->path, &marker) ||
	    bytes_equal_text(change->path, undo->spared))
		return SHELL_OK;
	add_change(undo, change->path, change->zxid);
	place = find_place(undo, change->path);
	if (place->first_zxid == change->zxid)
		place->was_absent = change->opcode == ZK_OP_CREATE;
	return SHELL_OK;
}

static int read_transaction(struct undo *undo, zxid_t zxid, const char *spared)
{
	struct shell *shell = undo->source.plan->shell;
	struct past_log log = {.path = bytes_of_text("/"),
			       .is_recursive = true,
			       .first_zxid = zxid,
			       .last_zxid = zxid};
	const char *why = NULL;
	int status;

	undo->zxids = mem_grow(undo->zxids, undo->zxid_count, &undo->zxid_capacity, sizeof(zxid_t));
	undo->zxids[undo->zxid_count++] = zxid;
	undo->spared = spared;
	undo->change_count = 0;
	status = past_log_walk(shell, &log, take_own_change, undo);
	if (undo->change_count == 0)
		why = "has changed no znode";
	if (log.has_hidden)
		why = "has changed a znode that you may not read";
	if (log.has_missed)
		why = "is not in the history";
	return status == SHELL_OK && why
		       ? shell_fail(shell, "The transaction 0x%" PRIx64 " %s", (uint64_t)zxid, why)
		       : status;
}

/* The deepest znode that has all changes at or below it. */
static const struct place *find_top(const struct undo *undo)
{
	const struct place *top = find_place(undo, bytes_of_text("/"));

	while (top && !top->is_changed && top->child_count == 1) {
		const struct jute_strings names = {.count = 1, .encoded = buf_bytes(&top->names)};
		struct bytes name;
		size_t at = 0;
		char *path;

		(void)jute_strings_next(&names, &at, &name); /* There is one. */
		path = zk_path_join(bytes_of_text(top->path), name);
		top = find_place(undo, bytes_of_text(path));
		free(path);
	}
	return top;
}

/* ---- later changes ---- */

static int compare_zxids(const void *a, const void *b)
{
	return (*(const zxid_t *)a > *(const zxid_t *)b) -
	       (*(const zxid_t *)a < *(const zxid_t *)b);
}

static void note_content(const struct undo *undo, const struct zk_past_change *change)
{
	for (struct bytes path = change->path; path.size > 1;) {
		struct place *place = find_place(undo, path = zk_path_parent(path));

		if (place && place->is_changed && change->zxid > place->first_zxid)
			place->has_later_content = true;
	}
}

static int take_later_change(const struct zk_past_change *change, void *data)
{
	struct undo *undo = data;
	struct place *place = find_place(undo, change->path);
	char *text;

	if (bsearch(&change->zxid, undo->zxids, undo->zxid_count, sizeof(zxid_t), compare_zxids))
		return SHELL_OK;
	if (change->opcode != ZK_OP_DELETE && change->opcode != ZK_OP_SET_ACL &&
	    zk_path_is_valid(change->path) && !name_is_contender(zk_path_name(change->path)))
		note_content(undo, change);
	if (!place || place->has_conflict || change->zxid <= place->first_zxid ||
	    (!place->is_changed && change->opcode != ZK_OP_DELETE))
		return SHELL_OK;
	place->has_conflict = true;
	text = mem_printf("the later %s at zxid 0x%" PRIx64 " would be undone too",
			  zk_opcode_name(change->opcode), (uint64_t)change->zxid);
	plan_warn(undo->source.plan, &(struct plan_znode){.path = place->path}, text);
	free(text);
	return SHELL_OK;
}

static int find_conflicts(struct undo *undo, const struct place *top)
{
	struct plan *plan = undo->source.plan;
	struct past_log log = {.path = bytes_of_text(top->path),
			       .is_recursive = top->child_count > 0 || undo->sets_acl,
			       .first_zxid = undo->zxids[0],
			       .last_zxid = plan->now_zxid};

	if (past_log_walk(plan->shell, &log, take_later_change, undo) != SHELL_OK)
		return SHELL_FAILED;
	if (log.has_missed)
		plan_warn(
			plan, &(struct plan_znode){.path = (char *)top->path},
			"a gap in the history may hide later changes; list all members in -server");
	return plan_check_obstacles(plan);
}

/* ---- the source ---- */

static void begin(struct plan_source *source, const struct plan_znode *znode,
		  struct reading *reading)
{
	const struct place *place = find_place((struct undo *)source, bytes_of_text(znode->path));

	if (place->is_changed && !place->was_absent)
		reading_begin_past(reading, source->plan, bytes_of_text(znode->path),
				   place->first_zxid - 1);
}

/* A znode without a place is a bystander, or a child of one that is to be deleted. */
static int take(struct plan_source *source, struct plan_znode *znode, struct reading *reading)
{
	const struct place *place = find_place((struct undo *)source, bytes_of_text(znode->path));
	int status = SHELL_OK;

	if (znode->is_bystander) {
		file_acl_follow(source->plan, znode);
		return SHELL_OK;
	}
	if (!place) {
		char *text = mem_printf("the later create at zxid 0x%" PRIx64
					" keeps its parent from being removed",
					(uint64_t)znode->now.stat.czxid);

		plan_warn(source->plan, znode, text);
		free(text);
		znode->is_left = true;
		return SHELL_OK;
	}
	if (place->was_absent)
		znode->wanted.exists = false;
	else if (place->is_changed)
		status = reading_take(reading, source->plan, znode, &znode->wanted);
	else if (source->plan->znodes[znode->parent].visits_others)
		file_acl_follow(source->plan, znode);
	else
		znode->wanted = znode->now;
	/* As after a chmod on a mount, the ACLs below a directory follow its mode. */
	znode->visits_others |=
		znode->wanted.exists && znode->now.exists &&
		file_acl_is_narrowed(&znode->wanted) != file_acl_is_narrowed(&znode->now);
	znode->wanted.children = (struct jute_strings){.count = place->child_count,
						       .encoded = buf_bytes(&place->names)};
	znode->keeps_others = znode->wanted.exists;
	znode->keeps_content = place->has_later_content;
	return status;
}

/* ---- the command ---- */

static int find_now(struct plan *plan, zxid_t first_zxid)
{
	char *when = mem_printf("0x%" PRIx64, (uint64_t)first_zxid - 1);
	int status = plan_find_now(plan, when);

	free(when);
	return status;
}

static int read_save(struct undo *undo, zxid_t zxid)
{
	struct save save;
	int status = save_find(undo->source.plan->shell, zxid, &save);

	for (size_t i = 0; status == SHELL_OK && i < save.count; i++)
		status = read_transaction(undo, save.zxids[i], save.spared[i]);
	save_release(&save);
	return status;
}

static int read_transactions(struct undo *undo, const char **texts, size_t count)
{
	struct plan *plan = undo->source.plan;
	zxid_t *given = mem_alloc(count * sizeof(zxid_t));
	int status = SHELL_OK;

	for (size_t i = 0; status == SHELL_OK && i < count; i++) {
		struct zk_when when = {0};

		if (zk_when_parse(bytes_of_text(texts[i]), &when) < 0 ||
		    when.kind != ZK_WHEN_ZXID || when.value == 0)
			status = shell_fail(plan->shell,
					    "undo: %s is not a zxid as log shows it, such as 0x1a",
					    texts[i]);
		given[i] = when.value;
	}
	if (status == SHELL_OK) {
		qsort(given, count, sizeof(zxid_t), compare_zxids);
		status = find_now(plan, given[0]);
	}
	for (size_t i = 0; status == SHELL_OK && i < count; i++) {
		status = read_save(undo, given[i]);
		shell_show_progress(plan->shell, "Found", undo->places.count, undo->places.count);
	}
	free(given);
	if (status == SHELL_OK)
		qsort(undo->zxids, undo->zxid_count, sizeof(zxid_t), compare_zxids);
	return status;
}

static int follow(struct undo *undo, const struct place *top)
{
	struct plan *plan = undo->source.plan;
	char *root = session_path(plan->shell->session, "/"), *what;
	bool is_outside = !zk_path_is_within(bytes_of_text(top->path), bytes_of_text(root));
	int status;

	free(root);
	if (is_outside)
		return shell_fail(plan->shell, "A change is outside of the chroot");
	/* The path inside is "/", or the end of the whole one. */
	if (plan_set_top(plan,
			 session_path_inside(plan->shell->session, bytes_of_text(top->path)).data,
			 (const char *[]){NULL}) != SHELL_OK ||
	    find_conflicts(undo, top) != SHELL_OK || plan_survey(plan, &undo->source) != SHELL_OK ||
	    plan_order(plan) != SHELL_OK)
		return SHELL_FAILED;
	plan->command = plan_command_line(plan, plan->is_forced ? "undo" : "undo --force");
	what = mem_printf("the changes in %s", plan->top);
	status = plan_follow(plan, "Undid", what);
	free(what);
	return status;
}

int command_undo(struct shell *shell, const struct arguments *arguments)
{
	struct plan plan;
	struct undo undo = {.source = {.plan = &plan, .begin = begin, .take = take}};
	int status;

	plan_init(&plan, shell, "undo", arguments);
	plan.is_undo = true;
	map_init(&undo.places);
	status = read_transactions(&undo, arguments->operands, arguments->count);
	if (status == SHELL_OK && undo.places.count == 0)
		status =
			shell_fail(shell, "That was only a notice for mounts, which needs no undo");
	if (status == SHELL_OK)
		status = follow(&undo, find_top(&undo));
	plan_release(&plan);
	map_for_each (&undo.places, at) {
		map_remove(&undo.places, at);
		buf_release(&map_item(at, struct place, entry)->names);
		free(at);
	}
	map_release(&undo.places);
	free(undo.zxids);
	return status;
}
