#ifndef RUN_CHANGES_H
#define RUN_CHANGES_H

#include <stddef.h>

#include "src/run/run.h"

/*
 * A task sleeps here until its path may have changed. Events only wake it: the task then looks at
 * the path itself. Some changes raise no event, such as the commit of a local file that stays open,
 * so the sleep also ends after a pause, which grows while nothing happens. Such a look is cheap: it
 * resolves the path, and asks the mount what has changed below it (fingerprint.h).
 *
 * inotify does not keep a mount busy, as a descriptor of .zkfs/events would.
 */
struct changes {
	int inotify_fd; /* -1: not opened yet, or the user's limit is reached */
	int mounts_fd;
	int wake_fd;                /* every sleep ends when this is readable */
	struct watched_name *names; /* the components of the path */
	size_t name_count;
	size_t name_capacity;
	size_t file_count;      /* that each round examines; more files mean longer pauses */
	unsigned removal_count; /* how often one of the names was removed */
	bool lacks_watches;     /* a limit of inotify was reached */
	msec_t pause_ms;
	msec_t woken_ms; /* by the last event */
};

/* Returns 0 or a negative errno. The descriptors last as long as the process. */
int changes_init(struct changes *changes, int wake_fd);

/* Call it before the path is looked up again. */
void changes_forget_names(struct changes *changes);
/* Watch one name of a directory, or all if name is NULL. Call it before reading the directory. */
void changes_watch(struct changes *changes, int dir_fd, const char *name);

/*
 * The sleep ends at limit_ms at the latest. If merges is set, it goes on briefly after an event, so
 * that the other events of that change end the same sleep.
 */
void changes_await(struct changes *changes, bool merges, msec_t limit_ms);
/* Sleep until end_ms. Returns true, and earlier, if anything was mounted or unmounted. */
bool changes_await_mounts(struct changes *changes, msec_t end_ms);

#endif
