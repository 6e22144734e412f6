#ifndef FS_PREFETCH_H
#define FS_PREFETCH_H

#include "fs/events/command.h"

/*
 * The questions of commands. An event names only a path, so most commands need the server to say
 * what the znode is. One question after the other would limit events to one a round trip.
 *
 *  1. The first PREFETCH_WINDOW commands of each queue are asked ahead, the queues in turn, with at
 *     most PREFETCH_QUESTIONS_MAX questions in flight. The cache keeps those answers, so a small
 *     one has smaller windows.
 *  2. A command takes its answer when its turn has come. If the cache has lost it to a later
 *     change, only that command's queue waits, and its whole window is asked again.
 */
enum { PREFETCH_WINDOW = 256, PREFETCH_QUESTIONS_MAX = 512 };

struct prefetch {
	struct commands *commands;
	struct list questions; /* in flight */
	size_t question_count;
};

void prefetch_init(struct prefetch *prefetch, struct commands *commands);
/* Call it after the client is gone. */
void prefetch_release(struct prefetch *prefetch);

/* Fill the windows. */
void prefetch_ask(struct prefetch *prefetch);

/* False: too many questions are in flight to call prefetch_take. */
bool prefetch_may_ask(const struct prefetch *prefetch);

enum prefetch_result {
	PREFETCH_PERFORM,
	PREFETCH_SKIP, /* there is nothing to raise any more */
	PREFETCH_WAIT, /* until command->is_awaited is false again */
};

/* The turn of a command has come: give it the type and the node that the notifier needs. */
enum prefetch_result prefetch_take(struct prefetch *prefetch, struct command *command);

/* The command is about to be freed: its answer is ignored. */
void prefetch_forget(struct command *command);

#endif
