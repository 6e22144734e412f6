/*
 * Before each task, a worker makes sure that the store's files are still in place. If they are not,
 * it waits as for a stalled disk. So nothing becomes durable in removed files, and nothing is
 * created in or removed from a directory that has taken the place of the store's.
 */
#include <sys/stat.h>
#include <time.h>

#include "replica/store/store_work.h"

enum { WAIT_NS = 10 * 1000 * 1000 };

/* A directory's ctime moves with each change of its names, so most tasks need no other look. */
static bool has_changed(const char *path, struct stat *last)
{
	struct stat now = {0};
	bool is_same = stat(path, &now) == 0 && now.st_dev == last->st_dev &&
		       now.st_ino == last->st_ino && now.st_ctim.tv_sec == last->st_ctim.tv_sec &&
		       now.st_ctim.tv_nsec == last->st_ctim.tv_nsec;

	*last = now;
	return !is_same;
}

static bool may_have_lost_files(struct store_shared *shared, struct stat *last)
{
	bool has_data_changed = has_changed(shared->fixed->dir.data, &last[0]);

	return (shared->fixed->dir.log_fd != shared->fixed->dir.data_fd &&
		has_changed(shared->fixed->dir.log, &last[1])) ||
	       has_data_changed;
}

/* The mutex is held. A repair needs the workers, and so does the removal of an aborted one. */
static bool must_wait(const struct store_shared *shared)
{
	return shared->scrub.report.lacks_files && !shared->scrub.is_repairing &&
	       !store_is_changing_generation(shared) && !shared->has_failed;
}

/* Return whether there was a wait. */
static bool wait_for_files(struct store_shared *shared)
{
	const struct timespec pause = {.tv_nsec = WAIT_NS};
	bool has_waited = false, gives_up;

	store_lock(shared);
	while (must_wait(shared) && !shared->is_stopping) {
		store_unlock(shared);
		(void)nanosleep(&pause, NULL); /* A signal only shortens the pause. */
		has_waited = true;
		store_lock(shared);
	}
	gives_up = must_wait(shared);
	store_unlock(shared);
	if (gives_up)
		store_fail(shared, &(struct error){.text = "files of the store are missing"});
	return has_waited;
}

/* A new generation can't wait for missing files, and must not go on in the wrong place either. */
static void look(struct store_shared *shared, struct stat *last)
{
	bool can_wait = store_scrub_look(shared);
	struct error why;

	if (!can_wait) /* The next task repeats the look. */
		last[0] = (struct stat){0};
	store_lock(shared);
	can_wait &= !shared->scrub.is_repairing;
	store_unlock(shared);
	if (!can_wait && store_dir_check_place(&shared->fixed->dir, &why) < 0)
		store_fail(shared, &why);
}

bool store_scrub_guard(struct store_shared *shared, struct stat *last)
{
	bool has_failed;

	if (!shared->scrub.has_started)
		return true;
	do {
		if (may_have_lost_files(shared, last))
			look(shared, last);
	} while (wait_for_files(shared));
	store_lock(shared);
	has_failed = shared->has_failed;
	store_unlock(shared);
	return !has_failed;
}
