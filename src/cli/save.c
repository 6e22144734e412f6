#include "src/cli/save.h"

#include <stdlib.h>

#include "src/cli/past_log.h"
#include "src/zk/opcode.h"
#include "src/zk/path.h"
#include "src/zk/rename_marker.h"

/* The rename of one file has few changes. */
enum { PAUSE_MS_MAX = 10000, CHANGE_COUNT_MAX = 16 };

/* ---- one transaction ---- */

/* It changes one file, or renames one within its directory. Otherwise, both paths are NULL. */
struct form {
	char *source; /* which it deletes */
	char *target; /* which it writes */
	bool has_marker, replaces, is_of_temporary, is_other;
	size_t change_count;
};

static void release_form(struct form *form)
{
	free(form->source);
	free(form->target);
	*form = (struct form){0};
}

/* The last change comes first. In a rename, that is the delete of the source. */
static int take_part(const struct zk_past_change *change, void *data)
{
	struct form *form = data;
	struct rename_marker marker;

	if (form->change_count++ == 0 && change->opcode == ZK_OP_DELETE) {
		form->source = bytes_dup(change->path);
	} else if (rename_marker_parse(change->path, &marker)) {
		form->has_marker = true;
		form->is_of_temporary |= change->size > 0;
	} else if (!notice_parse(change->path, &marker)) {
		form->target = form->target ? form->target : bytes_dup(change->path);
		form->replaces |= change->opcode != ZK_OP_CREATE;
		form->is_other |= !bytes_equal_text(change->path, form->target);
	}
	form->is_other |= form->change_count > CHANGE_COUNT_MAX || !zk_path_is_valid(change->path);
	return form->is_other ? PAST_LOG_STOP : SHELL_OK;
}

static int read_form(struct shell *shell, zxid_t zxid, struct form *form)
{
	struct past_log log = {.path = bytes_of_text("/"),
			       .is_recursive = true,
			       .first_zxid = zxid,
			       .last_zxid = zxid};
	int status = past_log_walk(shell, &log, take_part, form);

	if (form->is_other || (form->source && form->target &&
			       (!form->has_marker || strcmp(form->target, "/") == 0 ||
				strcmp(form->source, "/") == 0 ||
				!bytes_equal(zk_path_parent(bytes_of_text(form->source)),
					     zk_path_parent(bytes_of_text(form->target))))))
		release_form(form);
	return status;
}

/* ---- the transactions of one file ---- */

enum progress { UNRELATED, REMOVED, EMPTY, WRITTEN };

/* The last change of the file in each transaction around one, newest first. */
struct neighbors {
	struct zk_past_change changes[2 * SAVE_COUNT_MAX]; /* without their spans */
	size_t count;
};

static int take_neighbor(const struct zk_past_change *change, void *data)
{
	struct neighbors *near = data;

	if (near->count == 0 || near->changes[near->count - 1].zxid != change->zxid)
		near->changes[near->count++] = *change;
	return near->count == sizeof(near->changes) / sizeof(*near->changes) ? PAST_LOG_STOP
									     : SHELL_OK;
}

static int read_neighbors(struct shell *shell, const char *path, zxid_t zxid,
			  struct neighbors *near)
{
	const struct zk_past_question question = {.kind = ZK_PAST_LOG,
						  .path = bytes_of_text(path),
						  .is_forward = true,
						  .cursor = zk_past_after(zxid)};
	struct past_log log = {.path = question.path, .last_zxid = zxid};
	struct zk_past_change change;
	struct past_answer answer;

	(void)past_ask(shell, &question, &answer); /* A failure lists nothing. */
	for (size_t at = 0, count = 1;
	     count < SAVE_COUNT_MAX && zk_past_changes_next(&answer.past.log.changes, &at, &change);
	     count++)
		log.last_zxid = change.zxid;
	answer_release(&answer.wire);
	return past_log_walk(shell, &log, take_neighbor, near);
}

/* Two mv are no save. Without callers, only the name of a backup or a temporary file shows one. */
static bool is_replacement(struct shell *shell, const struct zk_past_change *removal,
			   zxid_t next_zxid)
{
	struct form old = {0}, new = {0};
	bool is_save =
		read_form(shell, removal->zxid, &old) == SHELL_OK &&
		read_form(shell, next_zxid, &new) == SHELL_OK && old.source && new.target &&
		((removal->kinship == ZK_PAST_SAME_CALLER && !new.source) || new.is_of_temporary ||
		 (old.target && bytes_ends_with(bytes_of_text(old.target), bytes_of_text("~"))));

	release_form(&old);
	release_form(&new);
	return is_save;
}

/* older[-1] is the next change of the file. */
static bool continues(struct shell *shell, enum progress progress,
		      const struct zk_past_change *older)
{
	const struct zk_past_change *next = older - 1;

	if (older->kinship == ZK_PAST_OTHER_CALLER || older->session_id != next->session_id ||
	    next->time_ms - older->time_ms > PAUSE_MS_MAX)
		return false;
	if (progress == REMOVED)
		return is_replacement(shell, older, next->zxid);
	return older->kinship == ZK_PAST_SAME_CALLER && progress != UNRELATED &&
	       (next->opcode == ZK_OP_SET_ACL ||
		(next->opcode == ZK_OP_SET_DATA && progress == EMPTY));
}

static int find_zxids(struct shell *shell, const char *path, zxid_t zxid, struct save *save)
{
	struct neighbors near = {0};
	enum progress progress = UNRELATED;
	int status = read_neighbors(shell, path, zxid, &near);
	struct save found = {0};

	for (size_t i = near.count; i-- > 0;) {
		const struct zk_past_change *change = &near.changes[i];
		bool is_joined = found.count > 0 && found.count < SAVE_COUNT_MAX &&
				 continues(shell, progress, change + 1);

		if (!is_joined && change->zxid > zxid)
			break;
		if (!is_joined)
			found.count = 0;
		found.zxids[found.count++] = change->zxid;
		if (change->opcode == ZK_OP_DELETE)
			progress = REMOVED;
		else if (change->opcode != ZK_OP_SET_ACL)
			progress = change->opcode == ZK_OP_CREATE && change->size == 0 ? EMPTY
										       : WRITTEN;
		else if (!is_joined)
			progress = UNRELATED;
	}
	if (found.count > 1 && found.zxids[found.count - 1] >= zxid)
		*save = found;
	return status;
}

int save_find(struct shell *shell, zxid_t zxid, struct save *ret_save)
{
	struct form own = {0}, form = {0};
	int status = read_form(shell, zxid, &own);
	const char *file = own.target;

	*ret_save = (struct save){.count = 1, .zxids = {zxid}};
	if (status == SHELL_OK && file)
		status = find_zxids(shell, file, zxid, ret_save);
	if (status == SHELL_OK && ret_save->count == 1 && own.source) {
		status = find_zxids(shell, own.source, zxid, ret_save);
		file = ret_save->count > 1 ? own.source : file;
	}
	for (size_t i = 0; status == SHELL_OK && file && i < ret_save->count; i++) {
		status = read_form(shell, ret_save->zxids[i], &form);
		if (form.source && strcmp(form.source, file) == 0)
			ret_save->spared[i] = bytes_dup(bytes_of_text(form.target));
		else if (form.is_of_temporary && (form.replaces || i > 0))
			ret_save->spared[i] = bytes_dup(bytes_of_text(form.source));
		release_form(&form);
	}
	release_form(&own);
	return status;
}

void save_release(struct save *save)
{
	for (size_t i = 0; i < save->count; i++)
		free(save->spared[i]);
}
