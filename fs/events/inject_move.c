/*
 * The commands that raise what a mv or a chmod elsewhere means. A mv needs names that nobody
 * watches, for a former inode and for the end of a move that lies in no live directory. Those are
 * in .zkfs. Such a command still waits in the queue of the directory that it is about.
 */
#include <inttypes.h>
#include <stdio.h>

#include "fs/core/place.h"
#include "fs/events/command.h"
#include "fs/events/inject.h"
#include "src/zk/name.h"
#include "src/zk/path.h"

static struct node *hold_aside(struct fs *fs)
{
	struct node *aside = node_get(fs->nodes, NODE_ZKFS, bytes_of_text(fs->root_path), NULL, 0);

	node_hold(aside);
	return aside;
}

void inject_former(struct fs *fs, struct node *node, enum zk_event_type type)
{
	bool is_end = type == ZK_EVENT_NODE_DELETED;
	struct commands *commands = inject_commands_for(fs, NULL);
	struct bytes path = bytes_of_text(node->path);
	struct command *command;
	struct node *aside;
	struct node *dir;
	char shown[32];

	if (!commands || !node_is_live(node) || (node->events.former_waits && !is_end))
		return;
	node->events.former_waits |= !is_end;
	aside = hold_aside(fs);
	(void)snprintf(shown, sizeof(shown), "%" PRIu64, node->nodeid);
	dir = fs_is_root(fs, path) ? NULL : node_of_path(fs->nodes, zk_path_parent(path));
	command = command_new(commands, is_end ? COMMAND_DELETED : COMMAND_FORMER, aside, path,
			      shown, node);
	command->is_dir = node_is_dir(node);
	command_queue(commands, command, dir ? dir : aside);
	node_drop(fs->nodes, aside);
}

void former_tell(struct fs *fs, enum zk_event_type type, struct bytes path)
{
	struct znode *znode = znode_peek(fs_cache(fs), path);

	if (!znode || list_is_empty(&znode->formers) || type == ZK_EVENT_NODE_CREATED)
		return;
	znode = znode_use(fs_cache(fs), path);
	list_for_each_safe (&znode->formers, at) {
		struct node *node = list_item(at, struct node, events.former_link);

		if (type == ZK_EVENT_NODE_DELETED)
			node_leave_formers(fs->nodes, node);
		inject_former(fs, node, type);
	}
	znode_unuse(fs->cache, znode);
}

void inject_replaced(struct fs *fs, struct node *dir, struct bytes path, struct node *node)
{
	/* A comparison of lists would not find the new file. */
	if (!inject_commands_for(fs, dir))
		inject_deleted(fs, dir, path, node, false);
	else if (node)
		inject_former(fs, node, ZK_EVENT_NODE_DELETED);
}

void inject_attrs(struct fs *fs, struct node *dir, struct bytes path)
{
	struct commands *commands = inject_commands_for(fs, dir);

	if (!commands)
		return;
	command_queue(commands, command_new(commands, COMMAND_ATTRS, dir, path, NULL, NULL), dir);
}

void inject_moved(struct fs *fs, struct node *dir, struct bytes path, struct node *to_dir,
		  struct bytes to_path, bool is_dir)
{
	struct commands *commands =
		dir || to_dir ? inject_commands_for(fs, dir ? dir : to_dir) : NULL;
	char shown[NAME_SIZE_MAX + 1] = "moved";
	struct command *command;
	struct node *aside;

	if (!commands)
		return;
	aside = hold_aside(fs);
	if (dir)
		place_shown_name(fs, path, shown);
	command = command_new(commands, COMMAND_MOVED, dir ? dir : aside, to_path, shown, NULL);
	command->is_dir = is_dir;
	command->to_dir = node_hold(to_dir ? to_dir : aside);
	command_queue(commands, command, dir ? dir : to_dir);
	if (dir && to_dir && dir != to_dir) {
		command->pair = command_new(commands, COMMAND_ARRIVAL, to_dir, to_path, NULL, NULL);
		command->pair->pair = command;
		command_queue(commands, command->pair, to_dir);
	}
	node_drop(fs->nodes, aside);
}
