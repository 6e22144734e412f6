#include "fs/events/command.h"

#include <stdlib.h>
#include <string.h>

#include "fs/core/fs.h"
#include "fs/core/name.h"
#include "fs/core/place.h"
#include "src/base/assert.h"
#include "src/base/mem.h"

/* ---- queues ---- */

static struct queue *queue_get(struct commands *commands, struct node *dir)
{
	struct bytes key = bytes_of(&dir->nodeid, sizeof(dir->nodeid));
	struct map_entry *entry = map_find(&commands->queues, key);
	struct queue *queue;

	if (entry)
		return map_item(entry, struct queue, by_nodeid);
	queue = mem_zalloc(sizeof(*queue));
	queue->dir = dir;
	node_hold(dir);
	list_init(&queue->commands);
	heap_entry_init(&queue->order);
	list_init(&queue->looked_at);
	map_insert(&commands->queues, &queue->by_nodeid, key);
	return queue;
}

static void queue_free(struct commands *commands, struct queue *queue)
{
	heap_remove(&commands->order, &queue->order);
	map_remove(&commands->queues, &queue->by_nodeid);
	node_drop(commands->fs, queue->dir);
	free(queue);
}

void queue_reorder(struct commands *commands, struct queue *queue)
{
	struct list *first = list_first(&queue->commands);

	if (!first)
		queue_free(commands, queue);
	else
		heap_update(&commands->order, &queue->order,
			    (int64_t)list_item(first, struct command, link)->sequence);
}

/* ---- commands ---- */

struct command *command_new(struct commands *commands, enum command_kind kind, struct node *dir,
			    struct bytes path, const char *shown, struct node *node)
{
	struct command *command = mem_zalloc(sizeof(*command));
	char name[NAME_SIZE_MAX + 1];

	if (!shown)
		place_shown_name(commands->fs, path, name);
	list_init(&command->link);
	command->kind = kind;
	command->sequence = ++commands->sequence;
	command->path = bytes_dup(path);
	command->shown = mem_strdup(shown ? shown : name);
	command->node = node;
	if (node)
		node_hold(node);
	command->queue = queue_get(commands, dir);
	commands->count++;
	return command;
}

void command_find_in(struct command *command, struct map *map)
{
	ASSERT(!command->found_in);
	if (map_find(map, bytes_of_text(command->path)))
		return;
	map_insert(map, &command->by_path, bytes_of_text(command->path));
	command->found_in = map;
}

void command_find_no_more(struct command *command)
{
	if (command->found_in)
		map_remove(command->found_in, &command->by_path);
	command->found_in = NULL;
}

struct command *command_find(const struct map *map, struct bytes path)
{
	struct map_entry *entry = map_find(map, path);

	return entry ? map_item(entry, struct command, by_path) : NULL;
}

struct node *command_tombstone(struct fs *fs, struct command *deleted)
{
	if (!deleted->node) {
		deleted->node = node_new_detached(fs, deleted->is_dir ? NODE_DIR : NODE_FILE,
						  bytes_of_text(deleted->path));
		node_hold(deleted->node);
	}
	return deleted->node;
}

bool command_moves_into(const struct command *command, const struct node *dir)
{
	return command && command->to_dir && command->to_dir->kind == dir->kind &&
	       strcmp(command->to_dir->path, dir->path) == 0;
}

void command_free(struct commands *commands, struct command *command)
{
	list_remove(&command->link);
	command_find_no_more(command);
	if (command->pair)
		command->pair->pair = NULL;
	if (command->node) {
		if (command->kind == COMMAND_MODIFIED)
			command->node->change_waits = false;
		if (command->kind == COMMAND_FORMER && !command->is_sent)
			command->node->former_waits = false;
		node_drop(commands->fs, command->node);
	}
	if (command->to_dir)
		node_drop(commands->fs, command->to_dir);
	free(command->path);
	free(command->shown);
	free(command);
	commands->count--;
}

void command_queue(struct commands *commands, struct command *command, bool first)
{
	if (first) {
		command->sequence = 0;
		list_prepend(&command->queue->commands, &command->link);
	} else {
		list_append(&command->queue->commands, &command->link);
	}
	queue_reorder(commands, command->queue);
}

/* ---- all ---- */

void commands_init(struct commands *commands, struct fs *fs)
{
	*commands = (struct commands){.fs = fs};
	map_init(&commands->queues);
	map_init(&commands->births);
	map_init(&commands->changes);
	map_init(&commands->ends);
	heap_init(&commands->order);
}

void commands_release(struct commands *commands)
{
	ASSERT(commands->count == 0);
	heap_release(&commands->order);
	map_release(&commands->queues);
	map_release(&commands->births);
	map_release(&commands->changes);
	map_release(&commands->ends);
}
