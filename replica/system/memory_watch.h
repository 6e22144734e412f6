#ifndef SYSTEM_MEMORY_WATCH_H
#define SYSTEM_MEMORY_WATCH_H

#include "src/base/memory_limit.h"

/*
 * A thread that reads the memory limits once a second. The loop must not do that itself: in an LXC
 * container, /proc/meminfo is served by a daemon of the host, which can be slow or stalled.
 */
struct memory_watch;

/* Return 0, or a negative errno if the thread can't be started. */
int memory_watch_new(struct memory_watch **ret_watch);
/* This takes NULL, and does not wait for a read in progress. */
void memory_watch_free(struct memory_watch *watch);

/* Take the latest reading. Return -EAGAIN if there is no new one, or the error of that reading. */
int memory_watch_take(struct memory_watch *watch, struct memory_limits *ret_limits);

#endif
