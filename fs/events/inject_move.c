/*
 * The commands that raise what a mv or a chmod elsewhere means. A mv needs names that nobody
 * watches, for a former inode and for the end of a move that lies in no live directory. Those are
 * in .zkfs.
 */
#include <inttypes.h>
#include <stdio.h>

#include "fs/core/name.h"
#include "fs/core/place.h"
#include "fs/events/command.h"
#include "fs/events/inject.h"

static struct node *hold_aside(struct fs *fs)
{
	struct node *aside = node_get(fs, NODE_ZKFS, bytes_of_text(fs->root_path), NULL, 0);

	node_hold(aside);
	return aside;
}

void inject_former(struct fs *fs, struct node *node, enum zk_event_type type)
{
	bool is_end = type == ZK_EVENT_NODE_DELETED;
	struct commands *commands = inject_commands_for(fs, NULL);
	struct node *aside;
	char shown[32];

	if (!commands || !node_is_live(node) || (node->former_waits && !is_end))
		return;
	node->former_waits |= !is_end;
	aside = hold_aside(fs);
	(void)snprintf(shown, sizeof(shown), "%" PRIu64, node->nodeid);
	inject_put(fs, command_new(commands, is_end ? COMMAND_DELETED : COMMAND_FORMER, aside,
				   bytes_of_text(node->path), shown, node));
	node_drop(fs, aside);
}

void inject_attrs(struct fs *fs, struct node *dir, struct bytes path)
{
	struct commands *commands = inject_commands_for(fs, dir);

	if (commands)
		inject_put(fs, command_new(commands, COMMAND_ATTRS, dir, path, NULL, NULL));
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
	command->to_dir = to_dir ? to_dir : aside;
	node_hold(command->to_dir);
	inject_put(fs, command);
	node_drop(fs, aside);
}
