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
	const char *off_reason;
	struct commands commands;
	struct prefetch prefetch;
	struct list flushes;
	struct command *current;
	size_t count_max;
	struct overflow *overflow;
	uv_poll_t poll;
	uv_timer_t pass_over; /* runs while commands wait and none may be performed */
	bool has_warned_of_path;
	bool is_pumping;
	bool has_poll;
	bool attached;                   /* the first answer, to ATTACH, has come */
	void (*on_attached)(void *data); /* NULL once it has run */
	void *on_attached_data;
	unsigned handle_count;
};

/* The callbacks of overflow_new; data is the struct inject. */
bool inject_raise_difference(void *data, struct node *dir, struct bytes path,
			     enum zk_event_type type);
bool inject_is_drained(void *data, const struct node *dir);

#endif
