#ifndef FS_INJECT_IMPL_H
#define FS_INJECT_IMPL_H

#include "fs/events/command.h"
#include "fs/events/inject.h"
#include "fs/events/prefetch.h"
#include "src/io/loop.h"

/* Shared by inject_queue.c, which queues commands, and inject.c, which performs them. */
struct inject {
	struct fs *fs;
	struct helper *notifier;
	struct commands commands;
	struct prefetch prefetch;
	struct list flushes;
	struct command *current;
	struct overflow *overflow;
	uv_poll_t poll;
	uv_timer_t pass_over; /* runs while commands wait and none may be performed */
	bool has_warned_of_path;
	bool has_poll;
	bool attached;            /* the first answer, to ATTACH, has come */
	void (*then)(void *data); /* of inject_attach; NULL once it has run */
	void *data;
	unsigned handle_count;
};

#endif
