#ifndef FS_AHEAD_H
#define FS_AHEAD_H

#include "fs/events/command.h"

/*
 * The questions of commands. An event names only a path, so most commands need the server to say
 * what the znode is. One question after the other would limit events to one a round trip.
 *
 *  1. The first AHEAD_WINDOW commands of each queue are asked ahead, the queues in turn, with at
 *     most AHEAD_QUESTIONS_MAX questions in flight. The cache keeps those answers.
 *  2. A command takes its answer when its turn has come. If the cache has lost it to a later
 *     change, only that command's queue waits, and its whole window is asked again.
 */
enum { AHEAD_WINDOW = 256, AHEAD_QUESTIONS_MAX = 512 };

struct ahead {
	struct commands *commands;
	struct list questions; /* in flight */
	size_t question_count;
	bool is_taking; /* an answer is being taken: no command may be started */
	void (*on_answer)(struct fs *fs);
};

void ahead_init(struct ahead *ahead, struct commands *commands, void (*on_answer)(struct fs *fs));
/* Call it after the client is gone. */
void ahead_release(struct ahead *ahead);

/* Fill the windows. */
void ahead_ask(struct ahead *ahead);

/* False: too many questions are in flight to call ahead_take. on_answer runs for each of them. */
bool ahead_may_ask(const struct ahead *ahead);

enum ahead_verdict {
	AHEAD_PERFORM,
	AHEAD_SKIP, /* there is nothing to raise any more */
	AHEAD_WAIT, /* until command->is_awaited is false again */
};

/* The turn of a command has come: give it the type and the node that the notifier needs. */
enum ahead_verdict ahead_take(struct ahead *ahead, struct command *command);

/* The command is about to be freed: its answer is ignored. */
void ahead_forget(struct command *command);

#endif
