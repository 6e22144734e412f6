#include "fs/events/command.h"

#include <stdlib.h>
#include <string.h>

#include "fs/base/name.h"
#include "fs/core/fs.h"
#include "fs/core/place.h"
#include "src/base/assert.h"
#include "src/base/mem.h"
#include "src/io/loop.h"

/* ---- queues ---- */

struct queue *queue_find(const struct commands *commands, const struct node *dir)
{
	struct map_entry *entry =
		map_find(&commands->queues, bytes_of(&dir->nodeid, sizeof(dir->nodeid)));

	return entry ? map_item(entry, struct queue, by_nodeid) : NULL;
}

static struct queue *queue_get(struct commands *commands, struct node *dir)
{
	struct queue *queue = queue_find(commands, dir);

	if (queue)
		return queue;
	queue = mem_zalloc(sizeof(*queue));
	queue->dir = dir;
	node_hold(dir);
	list_init(&queue->commands);
	queue->ahead = &queue->commands;
	heap_entry_init(&queue->order);
	list_init(&queue->turn);
	list_init(&queue->looked_at);
	list_init(&queue->to_ask);
	list_append(&commands->turns, &queue->turn);
	map_insert(&commands->queues, &queue->by_nodeid,
		   bytes_of(&dir->nodeid, sizeof(dir->nodeid)));
	return queue;
}

static void queue_free(struct commands *commands, struct queue *queue)
{
	heap_remove(&commands->order, &queue->order);
	list_remove(&queue->turn);
	list_remove(&queue->to_ask);
	map_remove(&commands->queues, &queue->by_nodeid);
	node_drop(commands->fs, queue->dir);
	free(queue);
}

void queue_reorder(struct commands *commands, struct queue *queue)
{
	heap_update(&commands->order, &queue->order, (int64_t)queue_first(queue)->sequence);
}

static void queue_changed(struct commands *commands, struct queue *queue)
{
	queue_reorder(commands, queue);
	if (!list_is_linked(&queue->to_ask))
		list_append(&commands->to_ask, &queue->to_ask);
}

void queue_rewind(struct commands *commands, struct queue *queue)
{
	queue->ahead = &queue->commands;
	queue->ahead_count = 0;
	queue_changed(commands, queue);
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
	list_init(&command->namesakes);
	command->kind = kind;
	command->sequence = ++commands->sequence;
	command->path = bytes_dup(path);
	command->shown = mem_strdup(shown ? shown : name);
	command->node = node;
	if (node)
		node_hold(node);
	command->dir = dir;
	node_hold(dir);
	commands->count++;
	return command;
}

void command_find_in(struct command *command, struct map *map)
{
	struct command *first = command_find(map, bytes_of_text(command->path));

	ASSERT(!command->found_in);
	if (first && command->kind == COMMAND_DELETED)
		list_append(&first->namesakes, &command->namesakes);
	if (first)
		return;
	map_insert(map, &command->by_path, bytes_of_text(command->path));
	command->found_in = map;
}

void command_find_no_more(struct command *command)
{
	struct list *next = list_first(&command->namesakes);
	struct map *map = command->found_in;

	list_remove(&command->namesakes);
	command->found_in = NULL;
	if (map)
		map_remove(map, &command->by_path);
	if (map && next)
		command_find_in(list_item(next, struct command, namesakes), map);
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
	ASSERT(!command->queue && !command->question);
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
	node_drop(commands->fs, command->dir);
	free(command->path);
	free(command->shown);
	free(command);
	commands->count--;
}

void command_queue(struct commands *commands, struct command *command, struct node *dir)
{
	struct queue *queue = queue_get(commands, dir);

	command->queue = queue;
	if (command->kind != COMMAND_REVEAL) {
		command->queued_ms = loop_now_ms(commands->fs->loop);
		list_append(&queue->commands, &command->link);
		queue_changed(commands, queue);
		return;
	}
	command->sequence = 0;
	list_prepend(&queue->commands, &command->link);
	list_remove(&queue->turn);
	list_prepend(&commands->turns, &queue->turn);
	queue_rewind(commands, queue);
}

void command_unqueue(struct commands *commands, struct command *command)
{
	struct queue *queue = command->queue;
	bool was_first = command == queue_first(queue);

	list_remove(&command->link);
	command->queue = NULL;
	if (list_is_empty(&queue->commands)) {
		queue_free(commands, queue);
	} else if (was_first && queue->ahead_count > 1) {
		queue->ahead_count--;
		queue_changed(commands, queue);
	} else {
		queue_rewind(commands, queue);
	}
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
	list_init(&commands->turns);
	list_init(&commands->to_ask);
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
