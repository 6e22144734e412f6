#include "fs/events/turn.h"

#include "fs/request/request.h"
#include "src/io/loop.h"

static bool renames_are_unanswered(const struct fs *fs)
{
	list_for_each (&fs->requests.all, at)
		if (list_item(at, struct request, link)->renames_between_dirs)
			return true;
	return false;
}

static bool is_locked(const struct fs *fs, const struct command *command)
{
	if (command->dir->locked.dir > 0)
		return true;
	if (command->to_dir && command->to_dir->locked.dir > 0)
		return true;
	if (command->kind == COMMAND_REVEAL || (command->to_dir && command->to_dir != command->dir))
		return renames_are_unanswered(fs);
	return command->node && command->node->locked.inode > 0;
}

static bool deletes_listed_dir(const struct command *command, msec_t now_ms)
{
	return command->kind == COMMAND_DELETED && command->node &&
	       command->node->names.lister_count > 0 &&
	       now_ms - command->node->names.listed_ms < TURN_LISTER_MS;
}

/* A command only waits for older ones, so no two wait for each other. */
static bool waits_for_other_queue(const struct command *command)
{
	const struct queue *inner;

	switch (command->kind) {
	case COMMAND_ARRIVAL:
		return true;
	case COMMAND_MOVED:
		return command->pair && queue_first(command->pair->queue) != command->pair;
	case COMMAND_DELETED:
		inner = command->node ? command->node->events.queue : NULL;
		return inner && queue_first(inner)->sequence < command->sequence;
	default:
		return false;
	}
}

static bool is_passed_over(const struct commands *commands, struct queue *queue, msec_t now_ms)
{
	const struct command *command = queue_first(queue);

	if (waits_for_other_queue(command) || deletes_listed_dir(command, now_ms))
		return true;
	if (!is_locked(commands->fs, command)) {
		queue->passed_over_ms = 0;
		return false;
	}
	if (queue->passed_over_ms == 0)
		queue->passed_over_ms = now_ms;
	return !commands->fs->session.is_live || now_ms - queue->passed_over_ms < TURN_PASS_OVER_MS;
}

static bool is_overdue(const struct queue *queue, msec_t now_ms)
{
	return now_ms - queue_first(queue)->queued_ms >= TURN_PATIENCE_MS;
}

/* Return the queue with the oldest command among those that are not skipped, or NULL. */
static struct queue *find_oldest(struct commands *commands, msec_t now_ms)
{
	struct queue *oldest = NULL;
	struct heap_entry *first;
	struct list looked_at;

	list_init(&looked_at);
	while (!oldest && (first = heap_first(&commands->order))) {
		struct queue *queue = list_item(first, struct queue, order);

		if (is_passed_over(commands, queue, now_ms)) {
			heap_remove(&commands->order, first);
			list_append(&looked_at, &queue->looked_at);
		} else {
			oldest = queue;
		}
	}
	list_for_each_safe (&looked_at, at) {
		list_remove(at);
		queue_reorder(commands, list_item(at, struct queue, looked_at));
	}
	return oldest;
}

static struct queue *find_overdue(struct commands *commands, msec_t now_ms)
{
	for (size_t i = 0; i < commands->queue_count; i++) {
		struct queue *queue = list_item(commands->turns.next, struct queue, turn);

		list_remove(&queue->turn);
		list_append(&commands->turns, &queue->turn);
		if (is_overdue(queue, now_ms) && !queue_first(queue)->is_awaited &&
		    !is_passed_over(commands, queue, now_ms))
			return queue;
	}
	return NULL;
}

struct queue *turn_next(struct commands *commands)
{
	msec_t now_ms = loop_now_ms(commands->fs->loop);
	struct queue *oldest = find_oldest(commands, now_ms);

	if (oldest && is_overdue(oldest, now_ms))
		return find_overdue(commands, now_ms);
	return oldest && !queue_first(oldest)->is_awaited ? oldest : NULL;
}
