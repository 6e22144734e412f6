#ifndef FS_INQUIRY_H
#define FS_INQUIRY_H

#include "fs/events/command.h"

/*
 * The questions of commands. An event names only a path, so most commands need the server to say
 * what the znode is. One question after the other would limit events to one a round trip.
 *
 *  1. The first INQUIRY_WINDOW commands of each queue are asked ahead, the queues in turn, with at
 *     most INQUIRY_QUESTIONS_MAX questions in flight. The cache keeps those answers.
 *  2. A command takes its answer when its turn has come. If the cache has lost it to a later
 *     change, only that command's queue waits, and its whole window is asked again.
 */
enum { INQUIRY_WINDOW = 256, INQUIRY_QUESTIONS_MAX = 512 };

struct inquiry {
	struct commands *commands;
	struct list questions; /* in flight */
	size_t question_count;
	bool is_taking; /* an answer is being taken: no command may be started */
	void (*on_answer)(struct fs *fs);
};

void inquiry_init(struct inquiry *inquiry, struct commands *commands,
		  void (*on_answer)(struct fs *fs));
/* Call it after the client is gone. */
void inquiry_release(struct inquiry *inquiry);

/* Fill the windows. */
void inquiry_ask(struct inquiry *inquiry);

/* False: too many questions are in flight to call inquiry_take. on_answer runs for each of them. */
bool inquiry_may_ask(const struct inquiry *inquiry);

enum inquiry_verdict {
	INQUIRY_PERFORM,
	INQUIRY_SKIP, /* there is nothing to raise any more */
	INQUIRY_WAIT, /* until command->is_awaited is false again */
};

/* The turn of a command has come: give it the type and the node that the notifier needs. */
enum inquiry_verdict inquiry_take(struct inquiry *inquiry, struct command *command);

/* The command is about to be freed: its answer is ignored. */
void inquiry_forget(struct command *command);

#endif
