/* Commands that wait follow their directory when this mount renames it. */
#include <stdlib.h>

#include "fs/events/inject_impl.h"
#include "src/base/mem.h"
#include "src/zk/path.h"

struct follower {
	struct command *command;
	struct map *map; /* that found it by its old path, or NULL */
};

static const struct node *dir_of(const struct command *command)
{
	return command->to_dir ? command->to_dir : command->dir;
}

/* NULL if the path of the command is still right; otherwise the caller frees it. */
static char *new_path(const struct command *command)
{
	const struct node *dir = dir_of(command);
	struct bytes path = bytes_of_text(command->path);

	if (dir->names.move_count == 0)
		return NULL;
	if (command->node && command->node->kind == NODE_DATA)
		return bytes_equal_text(path, dir->path) ? NULL : mem_strdup(dir->path);
	if (bytes_equal_text(zk_path_parent(path), dir->path))
		return NULL;
	return zk_path_join(bytes_of_text(dir->path), zk_path_name(path));
}

/* This takes path over. */
static struct follower follow(struct commands *commands, struct command *command, char *path)
{
	struct follower follower = {
		.command = command,
		.map = list_is_empty(&command->namesakes) ? command->found_in : &commands->ends,
	};

	command_find_no_more(command);
	free(command->path);
	command->path = path;
	/* One transaction has created the directory and all znodes in it again. */
	if (command->czxid)
		command->czxid = dir_of(command)->czxid;
	if (!command->is_sent) {
		/* The server may have looked at the old path after the rename. */
		prefetch_forget(command);
		command->is_awaited = false;
		command->is_answered &= !command->is_missing;
		queue_rewind(commands, command->queue);
	}
	return follower;
}

/* All leave their paths first: in an exchange, the new path of one is the old path of another. */
void inject_follow_dirs(struct fs *fs)
{
	struct commands *commands = &fs->events.inject->commands;
	struct follower *followers;
	size_t count = 0;

	if (commands->count == 0)
		return;
	followers = mem_alloc(commands->count * sizeof(*followers));
	list_for_each (&commands->turns, turn) {
		list_for_each (&list_item(turn, struct queue, turn)->commands, link) {
			struct command *command = list_item(link, struct command, link);
			char *path = new_path(command);

			if (path)
				followers[count++] = follow(commands, command, path);
		}
	}
	for (size_t i = 0; i < count; i++) {
		if (followers[i].map)
			command_find_in(followers[i].command, followers[i].map);
	}
	free(followers);
}
