/* Queueing the commands for the notifier. Changes are merged, or left out when too many wait. */
#include "fs/base/name.h"
#include "fs/core/inval.h"
#include "fs/core/place.h"
#include "fs/events/inject_impl.h"
#include "fs/events/overflow.h"
#include "src/zk/path.h"

static void put(struct inject *inject, struct command *command)
{
	command_queue(&inject->commands, command, command->dir);
	inject_pump(inject->fs);
}

/*
 * Whether a change of dir is left out, because too many wait already; a
 * comparison of its list tells it then (fs/events/overflow.h). With one-shot watches,
 * changes are differences of lists already, and bounded by those.
 */
static bool leaves_out(struct inject *inject, struct node *dir)
{
	if (inject->off_reason)
		return true;
	if (inject->fs->znodes.one_shot)
		return false;
	if (inject->commands.count >= inject->count_max)
		overflow_begin(inject->overflow, dir);
	return overflow_is_marked(inject->overflow, dir);
}

struct commands *inject_commands_for(struct fs *fs, struct node *dir)
{
	struct inject *inject = fs->inject;
	bool is_left_out =
		dir ? leaves_out(inject, dir) || inject->commands.count >= inject->count_max
		    : inject->off_reason != NULL;

	return is_left_out ? NULL : &inject->commands;
}

static void leave_out(struct inject *inject, struct node *dir, struct bytes path, bool is_there)
{
	overflow_left_out(inject->overflow, dir, zk_path_name(path), is_there);
	overflow_pump(inject->overflow);
}

static void queue_created(struct inject *inject, struct node *dir, struct bytes path)
{
	struct commands *commands = &inject->commands;
	struct command *command = command_new(commands, COMMAND_CREATED, dir, path, NULL, NULL);

	command_find_in(command, &commands->births);
	put(inject, command);
}

void inject_created(struct fs *fs, struct node *dir, struct bytes path)
{
	if (leaves_out(fs->inject, dir))
		leave_out(fs->inject, dir, path, true);
	else
		queue_created(fs->inject, dir, path);
}

/* Pair a DELETED with the CREATED that still waits, if there is one: both will be raised. */
static void meet_birth(struct commands *commands, struct command *deleted)
{
	struct command *created = command_find(&commands->births, bytes_of_text(deleted->path));

	if (!created)
		return;
	command_find_no_more(created);
	created->pair = deleted;
	deleted->pair = created;
}

static void queue_deleted(struct inject *inject, struct node *dir, struct bytes path,
			  struct node *node, bool was_dir)
{
	struct command *command =
		command_new(&inject->commands, COMMAND_DELETED, dir, path, NULL, node);

	command->is_dir = was_dir;
	command_find_in(command, &inject->commands.ends);
	meet_birth(&inject->commands, command);
	put(inject, command);
}

void inject_deleted(struct fs *fs, struct node *dir, struct bytes path, struct node *node,
		    bool was_dir)
{
	struct overflow *overflow = fs->inject->overflow;
	bool is_left_out = leaves_out(fs->inject, dir);

	if (!is_left_out) {
		queue_deleted(fs->inject, dir, path, node, was_dir);
	} else if (node && !fs->inject->off_reason) {
		/* Watchers of the node itself must hear of it; inodes bound the number. */
		if (!overflow_knows(overflow, dir, zk_path_name(path)))
			queue_created(fs->inject, dir, path);
		overflow_told(overflow, dir, zk_path_name(path), false);
		queue_deleted(fs->inject, dir, path, node, was_dir);
	} else {
		char shown[NAME_SIZE_MAX + 1];

		place_shown_name(fs, path, shown);
		leave_out(fs->inject, dir, path, false);
		inval_entry(fs, dir->nodeid, shown);
	}
}

void inject_deleted_data(struct fs *fs, struct node *dir, struct node *data)
{
	struct commands *commands = inject_commands_for(fs, dir);

	if (commands)
		put(fs->inject, command_new(commands, COMMAND_DELETED, dir,
					    bytes_of_text(dir->path), ".data", data));
}

/* The CREATED of path, if it is the first command of its directory and so may have its answer. */
static struct command *first_creation(const struct fs *fs, struct bytes path)
{
	const struct node *dir =
		bytes_equal_text(path, "/") ? NULL : node_of_path(fs, zk_path_parent(path));
	const struct queue *queue = dir ? queue_find(&fs->inject->commands, dir) : NULL;
	struct command *first = queue ? queue_first(queue) : NULL;

	if (first && first->kind == COMMAND_CREATED && bytes_equal_text(path, first->path))
		return first;
	return NULL;
}

bool inject_creates_predecessor(const struct fs *fs, struct bytes path, zxid_t czxid)
{
	const struct command *creation = first_creation(fs, path);

	return creation && creation->czxid && creation->czxid < czxid && !creation->is_missing &&
	       !command_find(&fs->inject->commands.ends, path);
}

void inject_own(struct fs *fs, struct bytes path, bool is_there)
{
	struct command *creation = first_creation(fs, path);
	const struct node *dir = NULL;

	if (!bytes_equal_text(path, "/"))
		dir = node_of_path(fs, zk_path_parent(path));
	if (dir)
		overflow_told(fs->inject->overflow, dir, zk_path_name(path), is_there);
	if (creation && !is_there)
		creation->is_missing = true;
}

void inject_modified(struct fs *fs, struct node *node)
{
	struct bytes path = bytes_of_text(node->path);
	bool is_data = node->kind == NODE_DATA;
	struct node *dir;

	/* Changes of one value coalesce: the command that waits will show the newest. */
	if (node->change_waits || fs->inject->off_reason)
		return;
	dir = node_of_path(fs, is_data ? path : zk_path_parent(path));
	if (!dir || !node_is_dir(dir))
		return;
	node->change_waits = true;
	put(fs->inject, command_new(&fs->inject->commands, COMMAND_MODIFIED, dir, path,
				    is_data ? ".data" : NULL, node));
}

static void queue_modified_name(struct inject *inject, struct node *dir, struct bytes path)
{
	struct commands *commands = &inject->commands;
	struct command *created = command_find(&commands->births, path);
	struct command *command;

	/* The CREATED will show this value, or, if that is gone by then, that there was one. */
	if (created && !created->is_sent) {
		created->has_data = true;
		return;
	}
	if (command_find(&commands->changes, path))
		return;
	command = command_new(commands, COMMAND_MODIFIED, dir, path, NULL, NULL);
	command_find_in(command, &commands->changes);
	put(inject, command);
}

void inject_modified_name(struct fs *fs, struct node *dir, struct bytes path)
{
	struct inject *inject = fs->inject;

	if (!leaves_out(inject, dir)) {
		queue_modified_name(inject, dir, path);
	} else if (!inject->off_reason) {
		overflow_changed(inject->overflow, dir, zk_path_name(path));
		overflow_pump(inject->overflow);
	}
}

bool inject_raise_difference(void *data, struct node *dir, struct bytes path,
			     enum zk_event_type type)
{
	struct inject *inject = data;

	if (inject->off_reason)
		return true;
	if (inject->commands.count >= inject->count_max)
		return false;
	if (type == ZK_EVENT_NODE_CREATED)
		queue_created(inject, dir, path);
	else if (type == ZK_EVENT_NODE_DELETED)
		queue_deleted(inject, dir, path, NULL, false);
	else
		queue_modified_name(inject, dir, path);
	return true;
}

bool inject_is_drained(void *data, const struct node *dir)
{
	const struct inject *inject = data;

	return inject->commands.count <= inject->count_max / 2 &&
	       !inject_is_behind(inject->fs, dir);
}

void inject_reveal(struct fs *fs, struct node *mode_dir, const char *shown, struct node *node)
{
	struct commands *commands = &fs->inject->commands;

	if (fs->inject->off_reason)
		return;
	/* A close(2) waits for it, so it goes before everything else. */
	put(fs->inject, command_new(commands, COMMAND_REVEAL, mode_dir, bytes_of_text(node->path),
				    shown, node));
}

bool inject_is_behind(const struct fs *fs, const struct node *dir)
{
	return fs->inject && (queue_find(&fs->inject->commands, dir) ||
			      command_moves_into(fs->inject->current, dir));
}
