#include "fs/events/inject.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "fs/cache/znode.h"
#include "fs/core/inval.h"
#include "fs/core/place.h"
#include "fs/events/change.h"
#include "fs/events/inject_impl.h"
#include "fs/events/overflow.h"
#include "fs/events/turn.h"
#include "src/base/assert.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/io/loop.h"
#include "src/zk/name.h"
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

	if (current && current->node == node)
		return true;
	list_for_each (&inject->commands.turns, at) {
		struct queue *queue = list_item(at, struct queue, turn);

		list_for_each_item (&queue->commands, struct command, command) {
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

	if (!is_at(fs->events.inject, node)) {
		then(data);
		return;
	}
	flush = mem_alloc(sizeof(*flush));
	*flush = (struct flush){.node = node, .then = then, .data = data};
	list_init(&flush->link);
	list_append(&fs->events.inject->flushes, &flush->link);
}

/* Run those who wait for node; for NULL, all. */
static void run_flushes(struct inject *inject, const struct node *node)
{
	struct list ready;

	list_init(&ready);
	list_for_each_item_safe (&inject->flushes, struct flush, flush) {
		if (node && flush->node != node)
			continue;
		list_remove(&flush->link);
		list_append(&ready, &flush->link);
	}
	list_for_each_item_safe (&ready, struct flush, flush) {
		list_remove(&flush->link);
		flush->then(flush->data);
		free(flush);
	}
}

/* ---- off ---- */

static void drop_all(struct inject *inject)
{
	for (struct list *at; (at = list_first(&inject->commands.turns));) {
		struct command *command = queue_first(list_item(at, struct queue, turn));

		prefetch_forget(command);
		command_unqueue(&inject->commands, command);
		command_free(&inject->commands, command);
	}
	run_flushes(inject, NULL);
}

static void attach_is_over(struct inject *inject)
{
	void (*then)(void *data) = inject->then;

	inject->then = NULL;
	if (then)
		then(inject->data);
}

/* Turn inotify off for good, and let nobody wait for it any more. */
static void turn_off(struct inject *inject, const char *reason)
{
	if (inject->commands.off_reason)
		return;
	inject->commands.off_reason = reason;
	if (inject->has_poll)
		uv_poll_stop(&inject->poll);
	inject->current = NULL;
	inject->fs->events.move_target = NULL;
	drop_all(inject);
	if (!inject->fs->ending.closing)
		log_warn("inotify", "remote changes no longer raise inotify events: %s", reason);
	attach_is_over(inject);
}

const struct helper *inject_notifier(const struct fs *fs)
{
	return fs->events.inject->notifier;
}

struct command *inject_current(const struct fs *fs)
{
	return fs->events.inject->current;
}

const struct commands *inject_commands(const struct fs *fs)
{
	return &fs->events.inject->commands;
}

/* ---- performing ---- */

/*
 * On a local disk only a rename gives a link another target, so watchers wait for IN_MOVED_TO. The
 * command of a recognized mv follows that of its MODIFIED.
 */
static bool lacks_move(const struct command *command)
{
	const struct command *next;

	if (command->kind != COMMAND_MODIFIED || !command->is_sent || !command->node->is_link ||
	    !command->node->attached || strcmp(command->node->path, command->path) != 0)
		return false;
	if (command->link.next == &command->queue->commands)
		return true;
	next = list_item(command->link.next, struct command, link);
	return (next->kind != COMMAND_MOVED && next->kind != COMMAND_ARRIVAL) ||
	       strcmp(next->path, command->path) != 0;
}

/*
 * A stand-in displaces the directory that has the name by now. getcwd(3) fails in that directory
 * until somebody looks it up.
 */
static void restore_name(struct inject *inject, const struct command *command)
{
	struct bytes path = bytes_of_text(command->path);
	struct node *dir = command->to_dir ? command->to_dir : command->dir;
	const struct node *node = node_of_path_live(inject->fs->nodes, path);

	if (node && node_is_dir(node) && dir->kind == NODE_DIR && dir->attached && dir != node)
		command_queue(&inject->commands,
			      command_new(&inject->commands, COMMAND_LOOKUP, dir, path, NULL, NULL),
			      dir);
}

static void command_done(struct inject *inject, struct command *command)
{
	struct command *arrival = command->kind == COMMAND_MOVED ? command->pair : NULL;

	if (lacks_move(command))
		inject_moved(inject->fs, NULL, BYTES_NULL, command->dir,
			     bytes_of_text(command->path), false);
	if (command->kind == COMMAND_MOVED || command->kind == COMMAND_DELETED ||
	    command->is_missing)
		restore_name(inject, command);
	/* The type was asked for before the kernel had the node, and may have changed since. */
	if (command->kind != COMMAND_REVEAL && command->node && command->node->attached)
		change_check_type(inject->fs, command->node);
	if (arrival) {
		command_unqueue(&inject->commands, arrival);
		command_free(&inject->commands, arrival);
	}
	prefetch_forget(command);
	command_unqueue(&inject->commands, command);
	inject->current = NULL;
	inject->fs->events.move_target = NULL;
	if (command->node)
		run_flushes(inject, command->node);
	/* The name in .zkfs would keep the kernel from forgetting the inode. */
	if (command->kind == COMMAND_FORMER)
		inval_entry(inject->fs, command->dir->nodeid, command->shown);
	command_free(&inject->commands, command);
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
	case COMMAND_LOOKUP:
		return NOTIFIER_LOOKUP;
	case COMMAND_ARRIVAL:
		break;
	}
	ASSERT(!"a kind that is performed");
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
	return node_of_path(fs->nodes, zk_path_parent(bytes_of_text(command->path)));
}

static unsigned dir_move_count(const struct command *command)
{
	return command->dir->names.move_count +
	       (command->to_dir ? command->to_dir->names.move_count : 0);
}

static void warn_of_long_path(struct inject *inject, const struct command *command)
{
	if (!inject->has_warned_of_path)
		log_warn("inotify",
			 "%.200s...: remote changes raise no events in a directory whose path "
			 "exceeds "
			 "%d KiB. This is logged once",
			 command->path, NOTIFIER_PATH_SIZE_MAX >> 10);
	inject->has_warned_of_path = true;
}

static void perform(struct inject *inject, struct command *command)
{
	struct fs *fs = inject->fs;
	struct node *to_dir = target_dir(fs, command);
	char *dir = place_shown_path(fs, command->dir);
	char *to_path = to_dir ? place_shown_path(fs, to_dir) : NULL;
	char to_name[NAME_SIZE_MAX + 1] = "";
	struct notifier_command packet = {
		.op = op_of(command),
		.has_data = command->has_data,
		.is_running = command->node &&
			      (command->node->open.running_count > 0 || command->node->is_link),
		.looks_again = must_look_again(fs, command),
		.dir = dir,
		.name = command->shown,
		.to_dir = to_path,
		.to_name = to_name,
	};
	int err = -ENOENT;

	if (to_dir)
		place_shown_name(fs, bytes_of_text(command->path), to_name);
	if (command->kind != COMMAND_REVEAL || to_dir)
		err = notifier_send(inject->notifier, &packet);
	free(dir);
	free(to_path);
	command->is_sent = true;
	command->send_count++;
	command->has_stand_in = false;
	command->dir_move_count = dir_move_count(command);
	if (command->kind == COMMAND_FORMER)
		command->node->events.former_waits = false;
	if (command->kind == COMMAND_MODIFIED) {
		/* A later change needs a command of its own. */
		command->node->events.change_waits = false;
		command_find_no_more(command);
	}
	if (err == -ENAMETOOLONG)
		warn_of_long_path(inject, command);
	if (err == -ENAMETOOLONG || err == -ENOENT)
		command_done(inject, command);
	else if (err)
		turn_off(inject, "the notifier process has exited; mount again to restore them");
}

static void start(struct inject *inject, struct command *command)
{
	enum prefetch_result result = prefetch_take(&inject->prefetch, command);

	if (result == PREFETCH_WAIT)
		return;
	inject->current = command;
	inject->fs->events.move_target = command->to_dir;
	if (result == PREFETCH_SKIP)
		command_done(inject, command);
	else
		perform(inject, command);
}

static void on_pass_over(uv_timer_t *timer)
{
	const struct inject *inject = timer->data;

	commands_stir(inject->fs);
}

void inject_pump(struct fs *fs)
{
	struct inject *inject = fs->events.inject;

	if (!inject->attached)
		return;
	while (inject->commands.count > 0 && !inject->current &&
	       prefetch_may_ask(&inject->prefetch)) {
		struct queue *queue = turn_next(&inject->commands);

		if (!queue) {
			uv_timer_start(&inject->pass_over, on_pass_over, TURN_POLL_MS, 0);
			break;
		}
		start(inject, queue_first(queue));
	}
	prefetch_ask(&inject->prefetch);
}

void inject_resume(struct fs *fs)
{
	overflow_pump(fs->events.inject->overflow);
	commands_stir(fs);
}

/* Other errors (ENOENT, EEXIST) mean that the kernel's state has moved on. */
static bool must_repeat(const struct command *command, int result)
{
	enum { SEND_COUNT_MAX = 4 };

	return result < 0 && command->send_count < SEND_COUNT_MAX &&
	       (result == -EAGAIN || command->dir_move_count != dir_move_count(command));
}

/*
 * The notifier cannot delete a name after a user of this mount has removed its directory. The
 * watches of the deleted inode itself must still end.
 */
static bool has_missed_inode(const struct command *command, int result)
{
	const struct node *node = command->node;

	return result < 0 && command->kind == COMMAND_DELETED && command->dir->kind == NODE_DIR &&
	       !command->dir->attached && node && !node->attached && !node->names.is_unlinked;
}

static void take_result(struct inject *inject, struct command *command, int result)
{
	if (must_repeat(command, result)) {
		perform(inject, command);
		return;
	}
	if (has_missed_inode(command, result))
		inject_former(inject->fs, command->node, ZK_EVENT_NODE_DELETED);
	command_done(inject, command);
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
	inject->attached = true;
	attach_is_over(inject);
	if (inject->current)
		take_result(inject, inject->current, result);
	commands_stir(inject->fs);
}

/* ---- life ---- */

struct inject *inject_new(struct fs *fs)
{
	struct inject *inject = mem_zalloc(sizeof(*inject));

	inject->fs = fs;
	commands_init(&inject->commands, fs);
	inject->commands.off_reason = fs->options->inotify ? NULL : "the mount option noinotify";
	prefetch_init(&inject->prefetch, &inject->commands);
	inject->overflow = overflow_new(&inject->commands);
	list_init(&inject->flushes);
	uv_timer_init(&fs->loop->uv, &inject->pass_over);
	inject->pass_over.data = inject;
	inject->handle_count = 1;
	return inject;
}

void inject_attach(struct fs *fs, struct helper *notifier, const char *dir,
		   void (*then)(void *data), void *data)
{
	struct inject *inject = fs->events.inject;
	struct notifier_command attach = {.op = NOTIFIER_ATTACH, .dir = dir};

	inject->then = then;
	inject->data = data;
	if (inject->commands.off_reason) {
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
	prefetch_release(&inject->prefetch);
	overflow_free(inject->overflow);
	commands_release(&inject->commands);
	inject->fs->events.inject = NULL;
	if (inject->has_poll)
		uv_close((uv_handle_t *)&inject->poll, on_closed);
	uv_close((uv_handle_t *)&inject->pass_over, on_closed);
}
