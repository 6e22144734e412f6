#include "fs/events/prefetch.h"

#include <stdlib.h>

#include "fs/core/fs.h"
#include "fs/events/change.h"
#include "src/base/mem.h"
#include "src/zk/code.h"

struct prefetch_question {
	struct list link;
	struct prefetch *prefetch;
	struct command *command; /* NULL: forgotten */
};

/* ---- what a command needs ---- */

static struct command *find_end(const struct commands *commands, const struct command *command)
{
	return command_find(&commands->ends, bytes_of_text(command->path));
}

static bool needs_answer(const struct commands *commands, const struct command *command)
{
	if (command->is_answered)
		return false;
	switch (command->kind) {
	case COMMAND_CREATED: /* the node of its DELETED has the type */
		return !command->pair || !command->pair->node;
	case COMMAND_MODIFIED:
		return command->node ? command->node->attached : !find_end(commands, command);
	case COMMAND_ATTRS:
		return true;
	case COMMAND_MOVED:
		return !command->is_dir;
	default:
		return false;
	}
}

/* A change is raised under its name on the inode that has the name now. */
static void leave_former(struct fs *fs, struct command *command)
{
	if (command->kind != COMMAND_MODIFIED || !command->node || !command->node->events.is_former)
		return;
	command->node->events.change_waits = false;
	node_drop(fs->nodes, command->node);
	command->node = NULL;
	command->is_answered = false;
}

/* ---- answers ---- */

/* A MODIFIED gets the node that the notifier will find, where the kernel held none. */
static void take_modified(struct fs *fs, struct command *command, int32_t code,
			  const struct znode *znode)
{
	struct bytes path = bytes_of_text(command->path);
	struct node *file = node_of_key(fs->nodes, NODE_FILE, path, NULL);

	/* Only the mount holds this node, so the table of forgotten inodes does not list it. */
	if (!command->node && code == ZK_OK && command->is_dir && file)
		(void)change_is_of_value(fs, file, znode);
	if (command->node)
		command->is_void = code == ZK_OK && !change_is_of_value(fs, command->node, znode);
	else if (command->is_dir)
		command->is_void = true; /* its data is changed in itself */
	else if (code == ZK_OK)
		command->node = node_hold(node_of_znode(fs, znode));
	else if (code != ZK_NONODE)
		command->node = node_hold(node_new_detached(fs->nodes, NODE_FILE, path));
}

static bool is_about_inode(const struct command *command)
{
	return command->kind == COMMAND_MODIFIED || command->kind == COMMAND_ATTRS;
}

static void take_answer(struct fs *fs, struct command *command, int32_t code,
			const struct znode *znode)
{
	leave_former(fs, command);
	command->is_awaited = false;
	command->is_answered = true;
	command->is_missing = code == ZK_NONODE;
	command->is_unknown = code != ZK_OK && code != ZK_NONODE;
	if (code == ZK_OK) {
		command->attrs = znode->attrs;
		command->czxid = znode->stat.czxid;
		command->is_dir = node_shows_dir(fs->nodes, znode);
		command->is_link = znode_shows_link(znode);
		command->is_empty_dir = znode_is_empty_dir(fs->cache, znode);
		command->has_data = znode->stat.data_length > 0;
	}
	if (code == ZK_OK && is_about_inode(command) && change_compare_forgotten(fs, znode))
		command->is_void = true;
	else if (command->kind == COMMAND_MODIFIED)
		take_modified(fs, command, code, znode);
	else if (command->kind == COMMAND_ATTRS && code == ZK_OK)
		command->node = node_hold(node_of_znode(fs, znode));
}

/* The cache keeps neither of these answers. Taking them makes no node, so it may come early. */
static bool may_take_early(const struct command *command, int32_t code, const struct znode *znode)
{
	if (command->kind == COMMAND_MODIFIED)
		return false;
	return code == ZK_NONODE ||
	       (code == ZK_OK && znode->refused && command->kind != COMMAND_ATTRS);
}

static void on_znode(void *data, int32_t code, int error, struct znode *znode)
{
	struct prefetch_question *question = data;
	struct command *command = question->command;
	struct prefetch *prefetch = question->prefetch;

	list_remove(&question->link);
	free(question);
	prefetch->question_count--;
	if (command)
		command->question = NULL;
	if (command && (command->is_awaited || may_take_early(command, code, znode)))
		take_answer(prefetch->commands->fs, command, code, znode);
	commands_stir(prefetch->commands->fs);
}

/* ---- questions ---- */

static void ask(struct prefetch *prefetch, struct command *command)
{
	struct bytes path = bytes_of_text(command->path);
	struct fs *fs = prefetch->commands->fs;
	struct prefetch_question *question;

	if (command->question || !needs_answer(prefetch->commands, command))
		return;
	question = mem_alloc(sizeof(*question));
	*question = (struct prefetch_question){.prefetch = prefetch, .command = command};
	list_init(&question->link);
	list_append(&prefetch->questions, &question->link);
	prefetch->question_count++;
	command->question = question;
	if (command->node && command->node->kind == NODE_DATA)
		znode_get(fs, path, ZNODE_STAT | ZNODE_DATA, on_znode, question);
	else
		znode_get_shown(fs, path, on_znode, question);
}

/* A window that is evicted before its use would be asked again for each command. */
static size_t window_of(const struct commands *commands)
{
	enum { CACHE_SHARE = 4 };
	size_t capacity = commands->fs->cache->unpinned_max / sizeof(struct znode);
	size_t window = capacity / CACHE_SHARE / commands->queue_count + 1;

	return window < PREFETCH_WINDOW ? window : PREFETCH_WINDOW;
}

void prefetch_ask(struct prefetch *prefetch)
{
	struct list *to_ask = &prefetch->commands->to_ask;

	while (prefetch->question_count < PREFETCH_QUESTIONS_MAX && !list_is_empty(to_ask)) {
		struct queue *queue = list_item(to_ask->next, struct queue, to_ask);

		list_remove(&queue->to_ask);
		if (queue->ahead_count >= window_of(prefetch->commands) ||
		    queue->ahead->next == &queue->commands)
			continue;
		list_append(to_ask, &queue->to_ask);
		queue->ahead = queue->ahead->next;
		queue->ahead_count++;
		ask(prefetch, list_item(queue->ahead, struct command, link));
	}
}

bool prefetch_may_ask(const struct prefetch *prefetch)
{
	return prefetch->question_count < 2 * (size_t)PREFETCH_QUESTIONS_MAX;
}

void prefetch_forget(struct command *command)
{
	if (command->question)
		command->question->command = NULL;
	command->question = NULL;
}

/* ---- the turn of a command ---- */

/* False: the answer is not there yet. */
static bool await_answer(struct prefetch *prefetch, struct command *command)
{
	bool was_in_flight = command->question != NULL;

	command->is_awaited = true;
	ask(prefetch, command);
	if (command->is_awaited && !was_in_flight)
		queue_rewind(prefetch->commands, command->queue);
	return !command->is_awaited;
}

/* The change of a file that is gone is raised on the node that its DELETED will delete. */
static bool may_modify(const struct commands *commands, struct command *command)
{
	struct command *end = find_end(commands, command);

	if (!command->node && end)
		command->node = node_hold(command_tombstone(commands->fs, end));
	/* Any other detached node was removed through this mount. */
	return command->node && (command->node->attached || command->is_unknown ||
				 (end && command->node == end->node));
}

enum prefetch_result prefetch_take(struct prefetch *prefetch, struct command *command)
{
	const struct command *end = command->kind == COMMAND_CREATED ? command->pair : NULL;

	leave_former(prefetch->commands->fs, command);
	if (needs_answer(prefetch->commands, command) && !await_answer(prefetch, command))
		return PREFETCH_WAIT;
	if (end && end->node) {
		command->is_dir = end->is_dir;
		command->is_link = end->node->is_link;
		command->has_data |= end->node->stat.data_length > 0;
	}
	if (command->is_void ||
	    (command->kind == COMMAND_MODIFIED && !may_modify(prefetch->commands, command)))
		return PREFETCH_SKIP;
	return PREFETCH_PERFORM;
}

/* ---- life ---- */

void prefetch_init(struct prefetch *prefetch, struct commands *commands)
{
	*prefetch = (struct prefetch){.commands = commands};
	list_init(&prefetch->questions);
}

void prefetch_release(struct prefetch *prefetch)
{
	list_for_each_safe (&prefetch->questions, at)
		free(list_item(at, struct prefetch_question, link));
}
