/* Queueing the commands for the notifier. Changes are merged, or left out when too many wait. */
#include "fs/core/inval.h"
#include "fs/core/place.h"
#include "fs/events/inject_impl.h"
#include "fs/events/overflow.h"
#include "src/zk/name.h"
#include "src/zk/path.h"

static void put(struct inject *inject, struct command *command)
{
	command_queue(&inject->commands, command, command->dir);
}

/*
 * Whether a change of dir is left out, because too many wait already; a
 * comparison of its list tells it then (fs/events/overflow.h). With one-shot watches,
 * changes are differences of lists already, and bounded by those.
 */
static bool leaves_out(struct inject *inject, struct node *dir)
{
	if (inject->commands.off_reason)
		return true;
	if (inject->fs->cache->one_shot)
		return false;
	if (inject->commands.count >= INJECT_COUNT_MAX)
		overflow_begin(inject->overflow, dir);
	return overflow_is_marked(inject->overflow, dir);
}

const char *inject_off_reason(const struct fs *fs)
{
	return fs->events.inject->commands.off_reason;
}

struct commands *inject_commands_for(struct fs *fs, struct node *dir)
{
	struct inject *inject = fs->events.inject;
	bool is_left_out =
		dir ? leaves_out(inject, dir) || inject->commands.count >= INJECT_COUNT_MAX
		    : inject->commands.off_reason != NULL;

	return is_left_out ? NULL : &inject->commands;
}

static void leave_out(struct inject *inject, struct node *dir, struct bytes path, bool is_there)
{
	overflow_left_out(inject->overflow, dir, zk_path_name(path), is_there);
	overflow_pump(inject->overflow);
}

void inject_created(struct fs *fs, struct node *dir, struct bytes path)
{
	if (leaves_out(fs->events.inject, dir))
		leave_out(fs->events.inject, dir, path, true);
	else
		commands_add_created(&fs->events.inject->commands, dir, path);
}

void inject_deleted(struct fs *fs, struct node *dir, struct bytes path, struct node *node,
		    bool was_dir)
{
	struct overflow *overflow = fs->events.inject->overflow;
	bool is_left_out = leaves_out(fs->events.inject, dir);

	if (!is_left_out) {
		commands_add_deleted(&fs->events.inject->commands, dir, path, node, was_dir);
	} else if (node && !fs->events.inject->commands.off_reason) {
		/* Watchers of the node itself must hear of it; inodes bound the number. */
		if (!overflow_knows(overflow, dir, zk_path_name(path)))
			commands_add_created(&fs->events.inject->commands, dir, path);
		overflow_told(overflow, dir, zk_path_name(path), false);
		commands_add_deleted(&fs->events.inject->commands, dir, path, node, was_dir);
	} else {
		char shown[NAME_SIZE_MAX + 1];

		place_shown_name(fs, path, shown);
		leave_out(fs->events.inject, dir, path, false);
		inval_entry(fs, dir->nodeid, shown);
	}
}

void inject_deleted_data(struct fs *fs, struct node *dir, struct node *data)
{
	struct commands *commands = inject_commands_for(fs, dir);

	if (commands)
		put(fs->events.inject, command_new(commands, COMMAND_DELETED, dir,
						   bytes_of_text(dir->path), ".data", data));
}

/* The CREATED of path, if it is the first command of its directory and so may have its answer. */
static struct command *first_creation(const struct fs *fs, struct bytes path)
{
	const struct node *dir =
		bytes_equal_text(path, "/") ? NULL : node_of_path(fs->nodes, zk_path_parent(path));
	const struct queue *queue = dir ? dir->events.queue : NULL;
	struct command *first = queue ? queue_first(queue) : NULL;

	if (first && first->kind == COMMAND_CREATED && bytes_equal_text(path, first->path))
		return first;
	return NULL;
}

bool inject_creates_predecessor(const struct fs *fs, struct bytes path, zxid_t czxid)
{
	const struct command *creation = first_creation(fs, path);

	return creation && creation->czxid && creation->czxid < czxid && !creation->is_missing &&
	       !command_find(&fs->events.inject->commands.ends, path);
}

void inject_own(struct fs *fs, struct bytes path, bool is_there)
{
	struct command *creation = first_creation(fs, path);
	const struct node *dir = NULL;

	if (!bytes_equal_text(path, "/"))
		dir = node_of_path(fs->nodes, zk_path_parent(path));
	if (dir)
		overflow_told(fs->events.inject->overflow, dir, zk_path_name(path), is_there);
	if (creation && !is_there)
		creation->is_missing = true;
}

void inject_modified(struct fs *fs, struct node *node)
{
	struct bytes path = bytes_of_text(node->path);
	bool is_data = node->kind == NODE_DATA;
	struct node *dir;

	/* Changes of one value coalesce: the command that waits will show the newest. */
	if (node->events.change_waits || fs->events.inject->commands.off_reason)
		return;
	dir = node_of_path(fs->nodes, is_data ? path : zk_path_parent(path));
	if (!dir || !node_is_dir(dir))
		return;
	node->events.change_waits = true;
	put(fs->events.inject, command_new(&fs->events.inject->commands, COMMAND_MODIFIED, dir,
					   path, is_data ? ".data" : NULL, node));
}

void inject_modified_name(struct fs *fs, struct node *dir, struct bytes path)
{
	struct inject *inject = fs->events.inject;

	if (!leaves_out(inject, dir)) {
		commands_add_modified(&inject->commands, dir, path);
	} else if (!inject->commands.off_reason) {
		overflow_changed(inject->overflow, dir, zk_path_name(path));
		overflow_pump(inject->overflow);
	}
}

void inject_reveal(struct fs *fs, struct node *mode_dir, const char *shown, struct node *node)
{
	struct commands *commands = &fs->events.inject->commands;

	if (fs->events.inject->commands.off_reason)
		return;
	/* A close(2) waits for it, so it goes before everything else. */
	put(fs->events.inject, command_new(commands, COMMAND_REVEAL, mode_dir,
					   bytes_of_text(node->path), shown, node));
}
