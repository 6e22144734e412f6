#include "fs/events/inject.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "fs/core/inval.h"
#include "fs/core/name.h"
#include "fs/core/place.h"
#include "fs/core/znode.h"
#include "fs/events/change.h"
#include "fs/events/inject_impl.h"
#include "fs/events/overflow.h"
#include "src/base/assert.h"
#include "src/base/buf.h"
#include "src/base/heap.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/io/loop.h"
#include "src/zk/code.h"
#include "src/zk/path.h"

/* A request that waits until the notifier is done with its file. */
struct flush {
	struct list link;
	struct node *node;
	void (*then)(void *data);
	void *data;
};

/* ---- waiting for the notifier ---- */

static bool is_at(const struct inject *inject, const struct node *node)
{
	const struct command *current = inject->current;

	if (current && current->node == node && current->is_sent)
		return true;
	for (struct map_entry *at = map_first(&inject->commands.queues); at;
	     at = map_next(&inject->commands.queues, at)) {
		struct queue *queue = map_item(at, struct queue, by_nodeid);

		list_for_each (&queue->commands, link) {
			struct command *command = list_item(link, struct command, link);

			if (command->kind != COMMAND_REVEAL)
				break; /* reveals are first */
			if (command->node == node)
				return true;
		}
	}
	return false;
}

void inject_when_done(struct fs *fs, struct node *node, void (*then)(void *data), void *data)
{
	struct flush *flush;

	if (!is_at(fs->inject, node)) {
		then(data);
		return;
	}
	flush = mem_zalloc(sizeof(*flush));
	list_init(&flush->link);
	flush->node = node;
	flush->then = then;
	flush->data = data;
	list_append(&fs->inject->flushes, &flush->link);
}

/* Run those who wait for node; for NULL, all. */
static void run_flushes(struct inject *inject, const struct node *node)
{
	struct list ready;

	list_init(&ready);
	list_for_each_safe (&inject->flushes, at) {
		struct flush *flush = list_item(at, struct flush, link);

		if (node && flush->node != node)
			continue;
		list_remove(at);
		list_append(&ready, at);
	}
	while (!list_is_empty(&ready)) {
		struct flush *flush = list_item(list_first(&ready), struct flush, link);

		list_remove(&flush->link);
		flush->then(flush->data);
		free(flush);
	}
}

/* ---- off ---- */

static void drop_all(struct inject *inject)
{
	struct map_entry *entry;

	while ((entry = map_first(&inject->commands.queues))) {
		struct queue *queue = map_item(entry, struct queue, by_nodeid);

		list_for_each_safe (&queue->commands, at)
			command_free(&inject->commands, list_item(at, struct command, link));
		queue_reorder(&inject->commands, queue); /* it is empty, so this frees it */
	}
	run_flushes(inject, NULL);
}

static void attach_is_over(struct inject *inject)
{
	void (*then)(void *data) = inject->on_attached;

	inject->on_attached = NULL;
	if (then)
		then(inject->on_attached_data);
}

/* Turn inotify off for good, and let nobody wait for it any more. */
static void turn_off(struct inject *inject, const char *reason)
{
	if (inject->off_reason)
		return;
	inject->off_reason = reason;
	if (inject->has_poll)
		uv_poll_stop(&inject->poll);
	if (inject->current) {
		/* The current command is in no list, but is freed with its queue. */
		list_prepend(&inject->current->queue->commands, &inject->current->link);
		inject->current = NULL;
	}
	drop_all(inject);
	if (!inject->fs->closing)
		log_warn("inotify", "remote changes no longer raise inotify events: %s", reason);
	attach_is_over(inject);
}

const char *inject_off_reason(const struct fs *fs)
{
	return fs->inject->off_reason;
}

const struct notifier *inject_notifier(const struct fs *fs)
{
	return fs->inject->notifier;
}

struct command *inject_current(const struct fs *fs)
{
	return fs->inject->current;
}

/* ---- performing ---- */

static void command_done(struct inject *inject, struct command *command)
{
	struct queue *queue = command->queue;

	/* The type was asked for before the kernel had the node, and may have changed since. */
	if (command->kind != COMMAND_REVEAL && command->node && command->node->attached)
		change_check_type(inject->fs, command->node);
	inject->current = NULL;
	if (command->node)
		run_flushes(inject, command->node);
	/* The name in .zkfs would keep the kernel from forgetting the inode. */
	if (command->kind == COMMAND_FORMER)
		inval_entry(inject->fs, queue->dir->nodeid, command->shown);
	command_free(&inject->commands, command);
	queue_reorder(&inject->commands, queue);
	overflow_pump(inject->overflow);
}

static enum notifier_op op_of(const struct command *command)
{
	switch (command->kind) {
	case COMMAND_CREATED:
		if (command->is_dir)
			return NOTIFIER_MKDIR;
		return command->is_link ? NOTIFIER_SYMLINK : NOTIFIER_MKNOD;
	case COMMAND_ATTRS:
		return NOTIFIER_ATTRIB;
	case COMMAND_DELETED:
		return command->is_dir ? NOTIFIER_RMDIR : NOTIFIER_UNLINK;
	case COMMAND_MODIFIED:
	case COMMAND_FORMER:
		return NOTIFIER_MODIFY;
	case COMMAND_REVEAL:
	case COMMAND_MOVED:
		return NOTIFIER_RENAME;
	}
	ASSERT(!"a kind that is in the list");
	return NOTIFIER_MODIFY;
}

/* Whether the kernel may have another inode under a name of the command than it is about. */
static bool must_look_again(const struct fs *fs, const struct command *command)
{
	const struct znode *znode = command->node ? command->node->znode : NULL;

	return command->kind == COMMAND_MOVED ||
	       (command->kind == COMMAND_MODIFIED && znode && !list_is_empty(&znode->formers));
}

/* The directory that the command moves something to, or NULL. */
static struct node *target_dir(const struct fs *fs, const struct command *command)
{
	if (command->kind != COMMAND_REVEAL)
		return command->to_dir;
	return node_of_path(fs, zk_path_parent(bytes_of_text(command->path)));
}

static void perform(struct inject *inject, struct command *command)
{
	struct fs *fs = inject->fs;
	struct node *to_dir = target_dir(fs, command);
	char *dir = place_shown_path(fs, command->queue->dir);
	char *to_path = to_dir ? place_shown_path(fs, to_dir) : NULL;
	char to_name[NAME_SIZE_MAX + 1] = "";
	struct notifier_command packet = {
		.op = op_of(command),
		.has_data = command->has_data,
		.is_running = command->node &&
			      (command->node->running_count > 0 || command->node->is_link),
		.looks_again = must_look_again(fs, command),
		.dir = dir,
		.name = command->shown,
		.to_dir = to_path,
		.to_name = to_name,
	};
	int err = -ENAMETOOLONG;

	if (to_dir)
		place_shown_name(fs, bytes_of_text(command->path), to_name);
	if (command->kind != COMMAND_REVEAL || to_dir)
		err = notifier_send(inject->notifier, &packet);
	free(dir);
	free(to_path);
	command->is_sent = true;
	if (command->kind == COMMAND_FORMER)
		command->node->former_waits = false;
	if (command->kind == COMMAND_MODIFIED) {
		/* A later change needs a command of its own. */
		command->node->change_waits = false;
		command_find_no_more(command);
	}
	if (err == -ENAMETOOLONG)
		command_done(inject, command);
	else if (err)
		turn_off(inject, "the notifier process has exited; mount again to restore them");
}

/* The file has gone meanwhile: the change is raised on what its DELETED will delete. */
static struct node *node_of_end(struct inject *inject, const struct command *command)
{
	struct command *deleted =
		command_find(&inject->commands.ends, bytes_of_text(command->path));

	return deleted ? command_tombstone(inject->fs, deleted) : NULL;
}

/*
 * Give a MODIFIED the node that the notifier will find, where the kernel held
 * none. False: there is nothing to raise.
 */
static bool find_modified_node(struct inject *inject, struct command *command, int32_t code,
			       const struct znode *znode)
{
	if (command->is_dir)
		return false; /* its data is changed in itself */
	if (code == ZK_OK)
		command->node = node_of_znode(inject->fs, znode);
	else if (code == ZK_NONODE)
		command->node = node_of_end(inject, command);
	else
		command->node =
			node_new_detached(inject->fs, NODE_FILE, bytes_of_text(command->path));
	if (command->node)
		node_hold(command->node);
	return command->node != NULL;
}

/* A change is raised under its name on the inode that has the name now. */
static void leave_former(struct inject *inject, struct command *command)
{
	if (!command->node || !command->node->is_former)
		return;
	command->node->change_waits = false;
	node_drop(inject->fs, command->node);
	command->node = NULL;
}

static bool may_modify(struct inject *inject, struct command *command, int32_t code,
		       const struct znode *znode)
{
	leave_former(inject, command);
	if (!command->node)
		return find_modified_node(inject, command, code, znode);
	return code != ZK_OK || change_is_of_value(inject->fs, command->node, znode);
}

static void on_znode(void *data, int32_t code, int error, struct znode *znode)
{
	struct fs *fs = data;
	struct inject *inject = fs->inject;
	struct command *command = inject->current;

	if (!command)
		return; /* inotify was turned off meanwhile */
	if (code == ZK_OK) {
		command->attrs = znode->attrs;
		command->is_dir = node_shows_dir(fs, znode);
		command->is_link = node_shows_link(fs, znode);
		command->is_empty_dir = znode_is_empty_dir(fs, znode);
		command->has_data = znode->stat.data_length > 0;
	}
	if (code == ZK_OK && command->kind == COMMAND_ATTRS) {
		command->node = node_of_znode(fs, znode);
		node_hold(command->node);
	}
	if (command->kind == COMMAND_MODIFIED && !may_modify(inject, command, code, znode))
		command_done(inject, command);
	else
		perform(inject, command);
	inject_pump(fs);
}

static void ask(struct fs *fs, const struct command *command)
{
	struct bytes path = bytes_of_text(command->path);

	if (command->node && command->node->kind == NODE_DATA)
		znode_get(fs, path, ZNODE_STAT | ZNODE_DATA, on_znode, fs);
	else
		znode_get_shown(fs, path, on_znode, fs);
}

/* The type of a CREATED needn't be asked for if it is known to be gone again. */
static void start_created(struct inject *inject, struct command *command)
{
	if (!command->pair || !command->pair->node) {
		ask(inject->fs, command);
		return;
	}
	command->is_dir = command->pair->is_dir;
	command->is_link = command->pair->node->is_link;
	command->has_data = command->has_data || command->pair->node->stat.data_length > 0;
	perform(inject, command);
}

static void start_modified(struct inject *inject, struct command *command)
{
	struct node *end = node_of_end(inject, command);

	leave_former(inject, command);
	if (command->node && command->node->attached) {
		ask(inject->fs, command);
	} else if (command->node && command->node != end) {
		command_done(inject, command); /* it was removed through this mount */
	} else if (end) {
		if (!command->node)
			node_hold(end);
		command->node = end;
		perform(inject, command);
	} else {
		ask(inject->fs, command);
	}
}

static void start(struct inject *inject, struct command *command)
{
	inject->current = command;
	list_remove(&command->link);
	if (command->kind == COMMAND_CREATED)
		start_created(inject, command);
	else if (command->kind == COMMAND_MODIFIED)
		start_modified(inject, command);
	else if (command->kind == COMMAND_ATTRS ||
		 (command->kind == COMMAND_MOVED && !command->is_dir))
		ask(inject->fs, command);
	else
		perform(inject, command);
}

/* ---- whose turn it is ---- */

static bool renames_are_unanswered(const struct fs *fs)
{
	list_for_each (&fs->requests, at)
		if (list_item(at, struct request, link)->renames_between_dirs)
			return true;
	return false;
}

static bool is_locked(const struct inject *inject, const struct queue *queue)
{
	const struct command *command =
		list_item(list_first(&queue->commands), struct command, link);

	if (queue->dir->locked_dir > 0)
		return true;
	if (command->to_dir && command->to_dir->locked_dir > 0)
		return true;
	if (command->kind == COMMAND_REVEAL || (command->to_dir && command->to_dir != queue->dir))
		return renames_are_unanswered(inject->fs);
	return command->node && command->node->locked_inode > 0;
}

/* Whether the next command would delete a directory before the eyes of who is listing it. */
static bool is_being_listed(const struct queue *queue, msec_t now_ms)
{
	const struct command *command =
		list_item(list_first(&queue->commands), struct command, link);

	return command->kind == COMMAND_DELETED && command->node &&
	       command->node->lister_count > 0 &&
	       now_ms - command->node->listed_ms < INJECT_LISTER_MS;
}

/* Whether a queue may be served: it isn't locked, or has been passed over for long enough. */
static bool may_serve(struct inject *inject, struct queue *queue)
{
	msec_t now_ms = loop_now_ms(inject->fs->loop);

	if (is_being_listed(queue, now_ms))
		return false;
	if (!is_locked(inject, queue)) {
		queue->passed_over_ms = 0;
		return true;
	}
	if (queue->passed_over_ms == 0)
		queue->passed_over_ms = now_ms;
	return inject->fs->session_live && now_ms - queue->passed_over_ms >= INJECT_PASS_OVER_MS;
}

static void on_pass_over(uv_timer_t *timer)
{
	const struct inject *inject = timer->data;

	inject_pump(inject->fs);
}

/* The queue with the oldest command of those that may be served; the others stay. */
static struct queue *choose(struct inject *inject)
{
	struct queue *chosen = NULL;
	struct heap_entry *first;
	struct list looked_at;
	bool passed_over;

	list_init(&looked_at);
	while (!chosen && (first = heap_first(&inject->commands.order))) {
		struct queue *queue = list_item(first, struct queue, order);

		heap_remove(&inject->commands.order, first);
		list_append(&looked_at, &queue->looked_at);
		if (may_serve(inject, queue))
			chosen = queue;
	}
	passed_over = !list_is_empty(&looked_at);
	list_for_each_safe (&looked_at, at) {
		list_remove(at);
		queue_reorder(&inject->commands, list_item(at, struct queue, looked_at));
	}
	if (!chosen && passed_over)
		uv_timer_start(&inject->pass_over, on_pass_over, INJECT_PASS_OVER_MS / 4, 0);
	return chosen;
}

void inject_pump(struct fs *fs)
{
	struct inject *inject = fs->inject;

	while (inject && inject->attached && !inject->off_reason && !inject->current) {
		struct queue *queue = choose(inject);

		if (!queue)
			return;
		start(inject, list_item(list_first(&queue->commands), struct command, link));
	}
}

void inject_resume(struct fs *fs)
{
	overflow_pump(fs->inject->overflow);
	inject_pump(fs);
}

static void on_notifier(uv_poll_t *poll, int status, int events)
{
	struct inject *inject = poll->data;
	int result = 0;
	int err = notifier_receive(inject->notifier, &result);

	if (err == -EAGAIN)
		return;
	if (err) {
		turn_off(inject, "the notifier process has exited; mount again to restore them");
		return;
	}
	if (result == -ENODEV) {
		turn_off(inject, "the notifier process can no longer find the mount point");
		return;
	}
	if (!inject->attached && result < 0) {
		turn_off(inject, "the notifier process can't see the mount");
		return;
	}
	/* Other errors (ENOENT, EEXIST) mean that the kernel's state has moved on. */
	inject->attached = true;
	attach_is_over(inject);
	if (inject->current)
		command_done(inject, inject->current);
	inject_pump(inject->fs);
}

/* ---- life ---- */

struct inject *inject_new(struct fs *fs)
{
	struct inject *inject = mem_zalloc(sizeof(*inject));

	inject->fs = fs;
	fs->on_unlocked = inject_pump;
	fs->is_behind = inject_is_behind;
	inject->off_reason = fs->options->inotify ? NULL : "the mount option noinotify";
	commands_init(&inject->commands, fs);
	inject->count_max = INJECT_COUNT_MAX;
	inject->overflow = overflow_new(fs, inject_raise_difference, inject_is_drained, inject);
	list_init(&inject->flushes);
	uv_timer_init(&fs->loop->uv, &inject->pass_over);
	inject->pass_over.data = inject;
	inject->handle_count = 1;
	return inject;
}

void inject_attach(struct fs *fs, struct notifier *notifier, const char *dir,
		   void (*then)(void *data), void *data)
{
	struct inject *inject = fs->inject;
	struct notifier_command attach = {.op = NOTIFIER_ATTACH, .dir = dir};

	inject->on_attached = then;
	inject->on_attached_data = data;
	if (inject->off_reason) {
		attach_is_over(inject);
		return;
	}
	inject->notifier = notifier;
	if (notifier->fd < 0 || notifier_send(notifier, &attach) != 0 ||
	    uv_poll_init(&fs->loop->uv, &inject->poll, notifier->fd) != 0) {
		turn_off(inject, "the notifier process could not be started");
		return;
	}
	inject->has_poll = true;
	inject->handle_count++;
	inject->poll.data = inject;
	uv_poll_start(&inject->poll, UV_READABLE, on_notifier);
}

/* libuv uses a handle until its close callback, so the last of these frees the struct. */
static void on_closed(uv_handle_t *handle)
{
	struct inject *inject = handle->data;

	if (--inject->handle_count == 0)
		free(inject);
}

void inject_free(struct inject *inject)
{
	if (!inject)
		return;
	turn_off(inject, "the mount has ended");
	overflow_free(inject->overflow);
	commands_release(&inject->commands);
	inject->fs->inject = NULL;
	if (inject->has_poll)
		uv_close((uv_handle_t *)&inject->poll, on_closed);
	uv_close((uv_handle_t *)&inject->pass_over, on_closed);
}
