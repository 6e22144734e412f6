/*
 * erase removes the old values of a path from the servers, and those of the other names that its
 * files had. A file that is renamed onto one with the secret counts as an edited copy of it.
 */
#include <stdlib.h>

#include "src/base/mem.h"
#include "src/cli/command.h"
#include "src/cli/erase_record.h"
#include "src/cli/erase_renames.h"
#include "src/cli/members.h"
#include "src/cli/past.h"
#include "src/zk/path.h"

enum { FIRST_ZXID = 1 };

struct erase {
	struct shell *shell;
	struct bytes path; /* whole */
	bool is_dry_run;
	struct renames renames;
	struct map others; /* struct stay: the other paths to erase */
};

/* How the user calls a whole path. The caller frees it. */
static char *name_of(struct shell *shell, struct bytes path)
{
	char *root = session_path(shell->session, "/");
	bool is_inside = zk_path_is_within(path, bytes_of_text(root));

	free(root);
	path = session_path_inside(shell->session, path);
	return mem_printf("%.*s%s", path.size, (const char *)path.data,
			  is_inside ? "" : " (outside the chroot)");
}

static int warn(struct shell *shell, struct bytes path, const char *text)
{
	char *name = name_of(shell, path);
	int status = shell_fail(shell, "%s %s", name, text);

	free(name);
	return status;
}

/* ---- following renames ---- */

static bool is_named(const struct erase *erase, const struct stay *stay)
{
	return zk_path_is_within(stay->path, erase->path);
}

static bool lacks_moment(enum zk_past_status status)
{
	return status == ZK_PAST_OUT_OF_SPAN || status == ZK_PAST_UNSUPPORTED;
}

static void read_znode(struct shell *shell, struct bytes path, zxid_t zxid,
		       struct past_answer *answer)
{
	const struct zk_past_question question = {.kind = ZK_PAST_ZNODE,
						  .when = {ZK_WHEN_ZXID, zxid},
						  .path = path,
						  .parts = ZK_PAST_DATA};

	for (size_t next = 1;
	     lacks_moment(past_ask(shell, &question, answer)) && members_get(shell, next); next++) {
		answer_release(&answer->wire);
		shell->session = members_get(shell, next);
	}
	shell->session = members_get(shell, 0);
}

static bool is_empty(const struct zk_past_answer *answer)
{
	return answer->status == ZK_PAST_NONODE ||
	       (answer->status == ZK_PAST_OK && answer->znode.stat.data_length == 0 &&
		answer->znode.stat.num_children == 0);
}

enum movement { NOT_MOVED, MOVED, PERHAPS_MOVED };

/* An application's multi can have the form of a rename, so the values decide if they are known. */
static enum movement judge(const struct stay *source, const struct zk_past_answer *from,
			   const struct zk_past_answer *to)
{
	/* A file that was emptied before its rename has older values. */
	if (is_empty(from) && is_empty(to) && to->status == ZK_PAST_OK &&
	    from->znode.stat.version > 0)
		return source->has_marker || source->is_of_tree ? MOVED : PERHAPS_MOVED;
	if (is_empty(from) || is_empty(to))
		return NOT_MOVED;
	if (from->status == ZK_PAST_OK && to->status == ZK_PAST_OK)
		return bytes_equal(from->znode.data, to->znode.data) ? MOVED : NOT_MOVED;
	if (from->status == ZK_PAST_ERASED && to->status == ZK_PAST_ERASED)
		return MOVED;
	return source->has_marker || source->is_of_tree ? MOVED : PERHAPS_MOVED;
}

/* A rename onto .data of a directory concerns none of its children. */
static bool is_onto_directory(const struct stay *source, const struct zk_past_answer *to)
{
	return !source->has_marker && !source->is_of_tree && to->status == ZK_PAST_OK &&
	       to->znode.stat.num_children > 0;
}

/* Follow the rename that ended source to other, which is its target or the source itself. */
static void follow(struct erase *erase, struct stay *source, struct stay *other)
{
	struct past_answer from, to;
	enum movement movement;

	source->is_followed = true;
	if (is_named(erase, other))
		return;
	read_znode(erase->shell, source->path, source->zxid - 1, &from);
	read_znode(erase->shell, source->target->path, source->zxid, &to);
	movement = judge(source, &from.past, &to.past);
	if (movement == PERHAPS_MOVED)
		(void)warn(erase->shell, other->path,
			   "may be another name, but the values can no longer be compared. "
			   "If it had the secret, erase it too");
	if (movement == MOVED) {
		source->needs_erase = from.past.status != ZK_PAST_ERASED;
		if (other == source) {
			other->secret_zxid = FIRST_ZXID;
		} else if (!other->secret_zxid) {
			other->secret_zxid = source->zxid;
			other->needs_erase = true;
			other->is_spared = source->is_spared || is_onto_directory(source, &to.past);
		}
	}
	answer_release(&to.wire);
	answer_release(&from.wire);
}

static bool has_secret(const struct erase *erase, const struct stay *stay, zxid_t zxid)
{
	return is_named(erase, stay) || (stay->secret_zxid && stay->secret_zxid < zxid);
}

static void follow_forward(struct erase *erase)
{
	struct list *stays = &erase->renames.stays;

	for (struct list *at = stays->prev; at != stays; at = at->prev) {
		struct stay *source = list_item(at, struct stay, link);

		if (!source->target || !has_secret(erase, source, source->zxid))
			continue;
		if (!source->is_followed)
			follow(erase, source, source->target);
		if (source->successor && !source->successor->secret_zxid)
			source->successor->secret_zxid = source->zxid;
	}
}

static void follow_backward(struct erase *erase)
{
	list_for_each (&erase->renames.stays, at) {
		struct stay *source = list_item(at, struct stay, link);

		if (source->successor && has_secret(erase, source->successor, source->zxid))
			source->secret_zxid = FIRST_ZXID;
		if (source->target && has_secret(erase, source->target, source->zxid))
			follow(erase, source, source);
	}
}

/* The last pass reaches the backups that were made under earlier names. */
static void follow_renames(struct erase *erase)
{
	follow_forward(erase);
	follow_backward(erase);
	follow_forward(erase);
}

static bool has_ancestor(const struct map *paths, struct bytes path)
{
	while (bytes_size(path) > 1) {
		path = zk_path_parent(path);
		if (map_find(paths, path))
			return true;
	}
	return false;
}

/* vim adds no second dot to a name that begins with one. */
static bool is_swap_of_erased(const struct erase *erase, struct bytes path)
{
	const struct bytes name = renames_swapped_name(path);
	bool is_erased = false;

	for (int dot_count = 0; dot_count < 2; dot_count++) {
		char *file = mem_printf("%.*s%.*s%.*s", path.size - zk_path_name(path).size,
					(const char *)path.data, dot_count, ".", name.size,
					(const char *)name.data);

		is_erased |= bytes_equal_text(erase->path, file) ||
			     map_find(&erase->others, bytes_of_text(file));
		free(file);
	}
	return is_erased;
}

static void add_swap_files(struct erase *erase)
{
	list_for_each (&erase->renames.stays, at) {
		struct stay *stay = list_item(at, struct stay, link);

		if (stay->is_swap_file && !is_named(erase, stay) &&
		    !map_find(&erase->others, stay->path) && is_swap_of_erased(erase, stay->path))
			map_insert(&erase->others, &stay->by_path, stay->path);
	}
}

static int choose_others(struct erase *erase)
{
	int status = SHELL_OK;

	list_for_each (&erase->renames.stays, at) {
		struct stay *stay = list_item(at, struct stay, link);

		if (!stay->needs_erase || is_named(erase, stay) ||
		    map_find(&erase->others, stay->path))
			continue;
		if (stay->is_spared)
			status = warn(erase->shell, stay->path,
				      "got the value by a rename, and is not erased: its children "
				      "would lose their history. To accept that, erase it");
		else
			map_insert(&erase->others, &stay->by_path, stay->path);
	}
	add_swap_files(erase);
	map_for_each (&erase->others, at)
		if (has_ancestor(&erase->others, map_entry_key(at)))
			map_remove(&erase->others, at);
	return status;
}

static bool are_siblings(struct bytes a, struct bytes b)
{
	return bytes_size(a) > 1 && bytes_size(b) > 1 &&
	       bytes_equal(zk_path_parent(a), zk_path_parent(b));
}

/* ---- erasing ---- */

static int erase_path(const struct erase *erase, struct bytes path, bool is_public,
		      const struct stay *other)
{
	struct shell *shell = erase->shell;
	char *name;

	if (!erase->is_dry_run && erase_record(shell, path, is_public) != SHELL_OK)
		return warn(shell, path, "may not be erased yet. Repeat the command");
	name = name_of(shell, path);
	if (other && !erase->is_dry_run)
		buf_printf(&shell->out, "%s, and erased the history of %s\n",
			   other->is_swap_file ? "Found a swap file" : "Followed a rename", name);
	else
		buf_printf(&shell->out, "%s the history of %s and of everything below it\n",
			   erase->is_dry_run ? "Would erase" : "Erased", name);
	shell_print(shell);
	free(name);
	if (command_exists(shell, path))
		(void)warn(shell, path,
			   "still exists. If its present value is the secret, replace or delete "
			   "it, and then erase again");
	return SHELL_OK;
}

/* Reads of the past come first, because they are slow while the servers overwrite their files. */
static int erase_paths(struct erase *erase)
{
	struct shell *shell = erase->shell;
	bool is_unknown = !command_exists(shell, erase->path) && past_lacks(shell, erase->path);
	bool is_public = erase_is_name_public(shell, erase->path);
	const struct stay *last = NULL;

	map_for_each (&erase->others, at) {
		struct stay *stay = map_item(at, struct stay, by_path);

		stay->is_public = last && are_siblings(last->path, stay->path)
					  ? last->is_public
					  : erase_is_name_public(shell, stay->path);
		last = stay;
	}
	if (erase_path(erase, erase->path, is_public, NULL) != SHELL_OK)
		return SHELL_FAILED;
	if (is_unknown)
		(void)warn(shell, erase->path,
			   "does not exist, and this server's history has no change of it. "
			   "Check the path");
	map_for_each (&erase->others, at) {
		const struct stay *stay = map_item(at, struct stay, by_path);

		if (erase_path(erase, stay->path, stay->is_public, stay) != SHELL_OK)
			return SHELL_FAILED;
	}
	return SHELL_OK;
}

static void name_kept_files(struct shell *shell)
{
	struct ensemble_view view = command_survey(shell, shell->server).view;

	for (size_t i = 0; i < ensemble_row_count(&view); i++) {
		if (ensemble_has_warning(&view.members[i].checkup, ENSEMBLE_KIND_REPLACED))
			(void)shell_fail(shell,
					 "Server %lld keeps old values in dataDir/replaced-tree, "
					 "which erase does not reach. Remove that directory",
					 (long long)view.members[i].sid);
		if (ensemble_has_warning(&view.members[i].checkup, ENSEMBLE_KIND_DAMAGED_FILES))
			(void)shell_fail(
				shell,
				"Server %lld keeps old values in zkfs-1/damaged, which erase does "
				"not reach. Remove that directory once the server is in sync",
				(long long)view.members[i].sid);
	}
	ensemble_view_release(&view);
}

/* The search comes first, because it compares values. If it fails, what is known is erased. */
static int erase_all(struct shell *shell, struct bytes path, bool is_dry_run, bool is_owner)
{
	struct erase erase = {.shell = shell, .path = path, .is_dry_run = is_dry_run};
	int status = renames_read(shell, &erase.renames);

	map_init(&erase.others);
	follow_renames(&erase);
	if (choose_others(&erase) != SHELL_OK)
		status = SHELL_FAILED;
	if (erase_paths(&erase) != SHELL_OK || erase.renames.has_hole)
		status = SHELL_FAILED;
	if (erase.renames.is_incomplete || erase.renames.has_hole)
		(void)shell_fail(shell,
				 "The history that was searched for renames is incomplete, "
				 "so the values may remain under other names%s",
				 is_owner ? ". In an ensemble, repeat the command on the other "
					    "members' machines"
					  : "");
	name_kept_files(shell);
	map_release(&erase.others);
	renames_release(&erase.renames);
	return status;
}

int command_erase(struct shell *shell, const struct arguments *arguments)
{
	char *whole = shell_path(shell, arguments->operands[0]);
	struct erase_owner owner = {0};
	int status;

	if (!whole)
		return SHELL_FAILED;
	status = erase_begin(shell, arguments_have(arguments, "n"), &owner);
	if (status == SHELL_OK)
		status = erase_all(shell, bytes_of_text(whole), arguments_have(arguments, "n"),
				   owner.session);
	erase_owner_end(shell, &owner);
	free(whole);
	return status;
}
