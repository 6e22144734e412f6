#include "fs/events/command.h"

#include <stdlib.h>

#include "fs/core/fs.h"
#include "fs/core/place.h"
#include "fs/request/shown.h"
#include "src/base/assert.h"
#include "src/base/mem.h"
#include "src/io/loop.h"
#include "src/zk/name.h"

/* ---- queues ---- */

static struct queue *queue_get(struct commands *commands, struct node *dir)
{
	struct queue *queue = dir->events.queue;

	if (queue)
		return queue;
	queue = mem_zalloc(sizeof(*queue));
	queue->dir = node_hold(dir);
	list_init(&queue->commands);
	queue->ahead = &queue->commands;
	heap_entry_init(&queue->order);
	list_init(&queue->turn);
	list_init(&queue->looked_at);
	list_init(&queue->to_ask);
	list_append(&commands->turns, &queue->turn);
	commands->queue_count++;
	dir->events.queue = queue;
	return queue;
}

static void queue_free(struct commands *commands, struct queue *queue)
{
	heap_remove(&commands->order, &queue->order);
	list_remove(&queue->turn);
	list_remove(&queue->to_ask);
	commands->queue_count--;
	queue->dir->events.queue = NULL;
	node_drop(commands->fs->nodes, queue->dir);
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
	command->dir = node_hold(dir);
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
		deleted->node = node_hold(node_new_detached(fs->nodes,
							    deleted->is_dir ? NODE_DIR : NODE_FILE,
							    bytes_of_text(deleted->path)));
	}
	return deleted->node;
}

void command_free(struct commands *commands, struct command *command)
{
	ASSERT(!command->queue && !command->question);
	command_find_no_more(command);
	if (command->pair)
		command->pair->pair = NULL;
	if (command->node) {
		if (command->kind == COMMAND_MODIFIED)
			command->node->events.change_waits = false;
		if (command->kind == COMMAND_FORMER && !command->is_sent)
			command->node->events.former_waits = false;
		node_drop(commands->fs->nodes, command->node);
	}
	node_drop(commands->fs->nodes, command->to_dir);
	node_drop(commands->fs->nodes, command->dir);
	free(command->path);
	free(command->shown);
	free(command);
	commands->count--;
}

void commands_stir(struct fs *fs)
{
	fs->handoff.may_inject = true;
	loop_again(fs->loop);
}

void command_queue(struct commands *commands, struct command *command, struct node *dir)
{
	struct queue *queue = queue_get(commands, dir);

	commands_stir(commands->fs);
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

/* ---- changes of names ---- */

void commands_add_created(struct commands *commands, struct node *dir, struct bytes path)
{
	struct command *command = command_new(commands, COMMAND_CREATED, dir, path, NULL, NULL);

	command_find_in(command, &commands->births);
	command_queue(commands, command, dir);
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

void commands_add_deleted(struct commands *commands, struct node *dir, struct bytes path,
			  struct node *node, bool was_dir)
{
	struct command *command = command_new(commands, COMMAND_DELETED, dir, path, NULL, node);

	command->is_dir = was_dir;
	command_find_in(command, &commands->ends);
	meet_birth(commands, command);
	command_queue(commands, command, dir);
}

void commands_add_modified(struct commands *commands, struct node *dir, struct bytes path)
{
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
	command_queue(commands, command, dir);
}

bool commands_add_difference(struct commands *commands, struct node *dir, struct bytes path,
			     enum zk_event_type type)
{
	if (commands->off_reason)
		return true;
	if (commands->count >= INJECT_COUNT_MAX)
		return false;
	if (type == ZK_EVENT_NODE_CREATED)
		commands_add_created(commands, dir, path);
	else if (type == ZK_EVENT_NODE_DELETED)
		commands_add_deleted(commands, dir, path, NULL, false);
	else
		commands_add_modified(commands, dir, path);
	return true;
}

bool commands_are_drained(const struct commands *commands, const struct node *dir)
{
	return commands->count <= INJECT_COUNT_MAX / 2 && !node_is_behind(commands->fs, dir);
}

/* ---- all ---- */

void commands_init(struct commands *commands, struct fs *fs)
{
	*commands = (struct commands){.fs = fs};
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
	map_release(&commands->births);
	map_release(&commands->changes);
	map_release(&commands->ends);
}
