#ifndef FS_COMMAND_H
#define FS_COMMAND_H

#include <stddef.h>
#include <stdint.h>

#include "fs/base/attrs.h"
#include "src/base/bytes.h"
#include "src/base/heap.h"
#include "src/base/list.h"
#include "src/base/map.h"
#include "src/base/msec.h"
#include "src/zk/opcode.h"

struct fs;
struct helper;
struct node;
struct prefetch_question;

/*
 * Commands for the notifier, and their queues. Each directory has a FIFO, and a command stays in it
 * until it is done. One command at a time is with the notifier:
 *
 *	queued ---> asked (what is the znode now? prefetch.h) ---> its turn (turn.h) ---> performed
 */
enum command_kind {
	COMMAND_CREATED,
	COMMAND_DELETED,
	COMMAND_MODIFIED,
	COMMAND_ATTRS,
	COMMAND_REVEAL,
	COMMAND_FORMER,  /* MODIFIED of a former inode, which gets a name in .zkfs for that */
	COMMAND_MOVED,   /* path is the target's; dir and shown are the source's */
	COMMAND_ARRIVAL, /* keeps the place of a MOVED, its pair, in the target's queue */
	COMMAND_LOOKUP,  /* raises nothing: gives a directory its name back after a stand-in */
};

struct command {
	struct list link;
	enum command_kind kind;
	uint64_t sequence;
	msec_t queued_ms;
	struct queue *queue;
	char *path;       /* the znode's */
	struct node *dir; /* held; the queue's, or .zkfs */
	char *shown;      /* its name in dir */
	/* Held; NULL until the notifier asks for it, where the kernel has none. */
	struct node *node;
	struct node *to_dir; /* MOVED: held */
	bool has_stand_in;   /* MOVED, DELETED: the kernel has just been given the tombstone */
	struct attrs attrs;  /* of the znode, when it was asked for */
	zxid_t czxid;        /* likewise; 0: not known */
	bool is_dir;
	bool is_link;
	bool is_empty_dir; /* a directory by znode_is_empty_dir alone */
	bool has_data;
	struct prefetch_question *question; /* in flight, or NULL */
	bool is_awaited;                    /* its turn has come, and the answer is missing */
	bool is_answered;
	bool is_unknown; /* the question has failed */
	bool is_missing; /* the znode was gone when it was asked for, or has gone since */
	bool is_void;    /* the answer has left nothing to raise */
	bool is_sent;    /* the notifier is at it: a later change isn't shown by it any more */
	unsigned send_count;
	unsigned dir_move_count; /* the renames of dir and to_dir, when it was sent */
	/*
	 * by_path finds the first command of its kind for a path. A CREATED that
	 * waits is paired with the DELETED of the same znode. The two share one
	 * detached node: by the time they are performed, that name belongs to
	 * another znode, or to none. A MODIFIED between them has that node, too.
	 */
	struct map_entry by_path;
	struct map *found_in;  /* the map that has by_path, or NULL */
	struct list namesakes; /* a ring of the DELETEDs of one path, in their order */
	struct command *pair;
};

struct queue {
	struct heap_entry order; /* by the sequence of the first command */
	struct list turn;        /* in commands->turns */
	struct list looked_at;   /* used by fs/events/turn.c alone */
	struct node *dir;        /* held */
	struct list commands;
	msec_t passed_over_ms; /* since when it is passed over; 0: it isn't */
	/* The first ahead_count commands have been asked ahead; ahead is the link of the last. */
	struct list *ahead;
	size_t ahead_count;
	struct list to_ask; /* in commands->to_ask */
};

struct commands {
	struct fs *fs;
	size_t queue_count;
	/* By path: */
	struct map births;  /* CREATED */
	struct map changes; /* MODIFIED of files that had no node; later changes coalesce with it */
	struct map ends;    /* DELETED */
	struct heap order;
	struct list turns;  /* all queues; the one that was served last is the last */
	struct list to_ask; /* the queues that may have commands to ask ahead */
	uint64_t sequence;
	size_t count;
	const char *off_reason; /* why inotify is off; or NULL */
};

enum { INJECT_COUNT_MAX = 100000 };

void commands_init(struct commands *commands, struct fs *fs);
void commands_release(struct commands *commands); /* the queues must be empty */

/* Have inject_pump run after this input. Nothing is performed while a change is raised. */
void commands_stir(struct fs *fs);

/* A command that is in no queue yet. shown NULL: the name that path is shown by. */
struct command *command_new(struct commands *commands, enum command_kind kind, struct node *dir,
			    struct bytes path, const char *shown, struct node *node);
/* The command must be in no queue. */
void command_free(struct commands *commands, struct command *command);

/* Let map find the command by its path, unless it has another one. */
void command_find_in(struct command *command, struct map *map);
void command_find_no_more(struct command *command);
struct command *command_find(const struct map *map, struct bytes path);

/*
 * The node to delete for a znode that is gone: the one that the kernel had, or a
 * new one in its place. The node that is attached at that path now belongs to a
 * later znode, and must not be deleted.
 */
struct node *command_tombstone(struct fs *fs, struct command *deleted);

/* Append a command to the queue of a directory. A REVEAL goes before all other commands. */
void command_queue(struct commands *commands, struct command *command, struct node *dir);
/* This frees the queue with its last command. */
void command_unqueue(struct commands *commands, struct command *command);

/* Queue a change of path in dir, or merge it with one that waits. */
void commands_add_created(struct commands *commands, struct node *dir, struct bytes path);
void commands_add_deleted(struct commands *commands, struct node *dir, struct bytes path,
			  struct node *node, bool was_dir);
void commands_add_modified(struct commands *commands, struct node *dir, struct bytes path);
/* One of those three. False: too many wait. */
bool commands_add_difference(struct commands *commands, struct node *dir, struct bytes path,
			     enum zk_event_type type);
/* Whether all that waits for this directory has been raised, and more may be queued. */
bool commands_are_drained(const struct commands *commands, const struct node *dir);

static inline struct command *queue_first(const struct queue *queue)
{
	return list_item(queue->commands.next, struct command, link);
}

/* Put a queue in commands->order, where its first command belongs. */
void queue_reorder(struct commands *commands, struct queue *queue);
/* Have the commands of a queue asked ahead again, from the first. */
void queue_rewind(struct commands *commands, struct queue *queue);

/* NULL where changes of dir (or NULL) are left out: inotify is off, or too many wait. */
struct commands *inject_commands_for(struct fs *fs, struct node *dir);

/* The command that is with the notifier, or NULL; the notifier, NULL before it is attached. */
struct command *inject_current(const struct fs *fs);
const struct helper *inject_notifier(const struct fs *fs);
const struct commands *inject_commands(const struct fs *fs);

#endif
