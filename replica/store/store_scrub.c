/* This file decides when the scrub works, and keeps its result. */
#include "replica/store/store_scrub.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "replica/store/data_dir.h"
#include "replica/store/store_work.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/base/number.h"
#include "src/base/thread.h"

enum {
	REST_FACTOR = 30,
	/* A step during which the machine was suspended must not cause hours of rest. */
	REST_MS_MAX = 10 * 60 * 1000,
	/* The next pass comes this soon after a start, a finding, or a pass that did not finish. */
	SOON_MS = 5 * 60 * 1000,
	NAMES_INTERVAL_MS = 2000,
	PAUSE_MS = 500,
	CALM_MS = 10000,
};

/* ---- results ---- */

/* The mutex is held. */
static bool is_unchanged_since(const struct store_shared *shared, uint64_t revision)
{
	return revision == shared->scrub.revision && revision % 2 == 0 &&
	       !store_is_changing_generation(shared) && !shared->has_failed;
}

/* The mutex is held. Missing files are news even after other damage, because they stop writes. */
static bool is_news(const struct store_shared *shared, uint64_t revision, bool lacks_files)
{
	const struct store_scrub_report *report = &shared->scrub.report;

	return !(lacks_files ? report->lacks_files : report->is_damaged) &&
	       is_unchanged_since(shared, revision);
}

/* A finding is dropped if its files may have been replaced since that revision. */
static void report_damage(struct store_shared *shared, uint64_t revision, bool lacks_files,
			  const struct error *why)
{
	bool is_new;

	store_lock(shared);
	is_new = is_news(shared, revision, lacks_files);
	store_unlock(shared);
	if (!is_new)
		return;
	log_error("store", "the data check has failed: %s; " STORE_DAMAGE_ADVICE, why->text);
	store_lock(shared);
	if (is_news(shared, revision, lacks_files)) {
		shared->scrub.report.is_damaged = true;
		shared->scrub.report.lacks_files = lacks_files;
		shared->scrub.is_urgent = false;
	}
	store_unlock(shared);
	shared->fixed->events.notify(shared->fixed->data);
}

/* A pass follows at once, because the finding may have hidden other damage. */
static void report_return(struct store_shared *shared, uint64_t revision)
{
	bool is_new;

	store_lock(shared);
	is_new = !shared->scrub.is_repairing && is_unchanged_since(shared, revision) &&
		 shared->scrub.report.lacks_files;
	if (is_new) {
		shared->scrub.report.is_damaged = shared->scrub.report.lacks_files = false;
		shared->scrub.is_urgent = true;
		store_scrub_wake(shared);
	}
	store_unlock(shared);
	if (!is_new)
		return;
	log_info("store", "the missing files are back");
	shared->fixed->events.notify(shared->fixed->data);
}

/* A worker may have missed a file since the pass last looked. */
static void report_success(struct store_shared *shared, msec_t began_ms)
{
	log_info("store", "the data check has found no damage, and took %" PRId64 " ms",
		 msec_monotonic() - began_ms);
	store_lock(shared);
	shared->scrub.report.is_damaged = shared->scrub.report.lacks_files;
	shared->scrub.report.passed_ms = msec_monotonic();
	store_unlock(shared);
}

struct store_scrub_report store_scrub_report(struct store *store)
{
	struct store_scrub_report report;

	store_lock(&store->shared);
	report = store->shared.scrub.report;
	store_unlock(&store->shared);
	return report;
}

/* ---- a finding for the next process ---- */

/* A load does not check the b-trees, so without this file every start would end the same way. */
static char *finding_path(const struct store_shared *shared)
{
	return mem_printf("%s/needs-repair", shared->fixed->dir.data);
}

void store_scrub_leave_finding(struct store_shared *shared, const struct error *why)
{
	char *path = finding_path(shared);

	(void)data_dir_write_file(path, why->text); /* The store is failing anyway. */
	free(path);
}

static void take_finding(struct store *store)
{
	char *path = finding_path(&store->shared);
	struct error why;

	if (unlink(path) == 0 && !standing_traits(store->state.standing).is_given_up) {
		(void)error_set(&why, -EBADMSG,
				"a write to the tree has met damage before this start");
		report_damage(&store->shared, store->shared.scrub.revision, false, &why);
	}
	free(path);
}

/* ---- waiting ---- */

bool store_scrub_look(struct store_shared *shared)
{
	struct error why;
	uint64_t revision;
	bool is_settled, lacked_files;
	int error;

	store_lock(shared);
	revision = shared->scrub.revision;
	lacked_files = shared->scrub.report.lacks_files;
	is_settled = is_unchanged_since(shared, revision);
	store_unlock(shared);
	if (!is_settled)
		return false;
	error = store_scrub_check_names(shared, &why);
	if (error == -EBADMSG)
		report_damage(shared, revision, true, &why);
	else if (!error && lacked_files)
		report_return(shared, revision);
	return true;
}

bool store_scrub_look_for_files(struct store *store)
{
	return store_scrub_look(&store->shared);
}

/* Sleep until that time, or until is_over is true. is_over runs with the mutex held. */
static void sleep_until(struct store_shared *shared, msec_t end_ms,
			bool (*is_over)(const struct store_shared *))
{
	store_lock(shared);
	while (!is_over(shared) && msec_monotonic() < end_ms) {
		msec_t wake_ms = number_min(end_ms, shared->scrub.names_due_ms);
		const struct timespec wake = {.tv_sec = wake_ms / 1000,
					      .tv_nsec = wake_ms % 1000 * 1000000};

		/* The loop finds out why the wait has ended. */
		(void)pthread_cond_timedwait(&shared->scrub.wake, &shared->mutex, &wake);
		if (msec_monotonic() < shared->scrub.names_due_ms)
			continue;
		store_unlock(shared);
		(void)store_scrub_look(shared); /* It is tried again soon. */
		shared->scrub.names_due_ms = msec_monotonic() + NAMES_INTERVAL_MS;
		store_lock(shared);
	}
	store_unlock(shared);
	shared->scrub.working_since_us = usec_monotonic();
}

bool store_scrub_is_wanted(const struct store_shared *shared)
{
	return !shared->scrub.is_stopping &&
	       is_unchanged_since(shared, shared->scrub.pass_revision);
}

static bool ends_pause(const struct store_shared *shared)
{
	return !store_scrub_is_wanted(shared);
}

static bool ends_rest(const struct store_shared *shared)
{
	return shared->scrub.skips_rests || shared->scrub.is_urgent ||
	       !store_scrub_is_wanted(shared);
}

static bool ends_wait(const struct store_shared *shared)
{
	return shared->scrub.is_stopping ||
	       (shared->scrub.is_urgent && is_unchanged_since(shared, shared->scrub.revision));
}

static bool ends_interval(const struct store_shared *shared)
{
	return ends_wait(shared) || shared->scrub.report.is_damaged;
}

static msec_t at_most_interval(const struct store_shared *shared, msec_t time_ms)
{
	return shared->scrub.interval_ms > 0 ? number_min(time_ms, shared->scrub.interval_ms)
					     : time_ms;
}

void store_scrub_rest(struct store_shared *shared)
{
	msec_t rest_ms = (usec_monotonic() - shared->scrub.working_since_us) * REST_FACTOR / 1000;

	sleep_until(shared,
		    msec_monotonic() + at_most_interval(shared, number_min(rest_ms, REST_MS_MAX)),
		    ends_rest);
}

void store_scrub_pause(struct store_shared *shared)
{
	shared->scrub.skips_rests = true;
	sleep_until(shared, msec_monotonic() + PAUSE_MS, ends_pause);
}

/* ---- the thread ---- */

/* Return false if the store is being closed. */
static bool await_pass(struct store_shared *shared, bool is_soon)
{
	struct store_scrub *scrub = &shared->scrub;
	msec_t now_ms = msec_monotonic();
	bool is_stopping;

	sleep_until(shared, now_ms + at_most_interval(shared, SOON_MS), ends_wait);
	if (!is_soon && scrub->interval_ms == 0)
		sleep_until(shared, INT64_MAX, ends_interval);
	else if (!is_soon)
		sleep_until(shared, now_ms + number_min(scrub->interval_ms, INT64_MAX - now_ms),
			    ends_interval);
	store_lock(shared);
	scrub->pass_revision = scrub->revision;
	scrub->skips_rests = scrub->is_urgent;
	scrub->is_urgent = false;
	is_stopping = scrub->is_stopping;
	store_unlock(shared);
	return !is_stopping;
}

bool store_scrub_lacks_files(struct store_shared *shared)
{
	struct error why;

	return store_scrub_check_names(shared, &why) == -EBADMSG;
}

static int make_pass(struct store_shared *shared)
{
	msec_t began_ms = msec_monotonic();
	struct error why;
	int error = store_scrub_pass(shared, &why);

	if (!error)
		report_success(shared, began_ms);
	else if (error == -EBADMSG)
		report_damage(shared, shared->scrub.pass_revision, store_scrub_lacks_files(shared),
			      &why);
	else if (error != -ECANCELED)
		log_warn("store", "the data check could not finish: %s", why.text);
	return error;
}

static void *run(void *data)
{
	struct store_shared *shared = data;
	bool is_soon = shared->scrub.interval_ms > 0;

	thread_run_in_background();
	while (await_pass(shared, is_soon))
		is_soon = make_pass(shared) != 0;
	return NULL;
}

void store_scrub_hurry(struct store *store)
{
	store_lock(&store->shared);
	if (!store->shared.scrub.report.is_damaged &&
	    msec_monotonic() >= store->shared.scrub.calm_until_ms) {
		store->shared.scrub.is_urgent = true;
		store->shared.scrub.calm_until_ms = msec_monotonic() + CALM_MS;
	}
	store_scrub_wake(&store->shared);
	store_unlock(&store->shared);
}

/* ---- changes by the workers ---- */

void store_scrub_wake(struct store_shared *shared)
{
	ASSERT(pthread_cond_signal(&shared->scrub.wake) == 0);
}

void store_scrub_note_installed(struct store_shared *shared)
{
	shared->scrub.is_urgent |= shared->scrub.report.is_damaged;
	shared->scrub.report.is_damaged = shared->scrub.report.lacks_files = false;
	shared->scrub.is_repairing = false;
}

void store_scrub_await_open(struct store_shared *shared)
{
	ASSERT(pthread_mutex_lock(&shared->scrub.opening) == 0);
	ASSERT(pthread_mutex_unlock(&shared->scrub.opening) == 0);
}

static void count_change(struct store_shared *shared)
{
	store_lock(shared);
	shared->scrub.revision++;
	store_scrub_wake(shared);
	store_unlock(shared);
}

void store_scrub_begin_change(struct store_shared *shared)
{
	count_change(shared);
	store_scrub_await_open(shared);
}

void store_scrub_end_change(struct store_shared *shared)
{
	count_change(shared);
}

/* ---- life cycle ---- */

void store_scrub_init(struct store_scrub *scrub)
{
	pthread_condattr_t attributes;

	ASSERT(pthread_mutex_init(&scrub->opening, NULL) == 0);
	ASSERT(pthread_condattr_init(&attributes) == 0);
	ASSERT(pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC) == 0);
	ASSERT(pthread_cond_init(&scrub->wake, &attributes) == 0);
	ASSERT(pthread_condattr_destroy(&attributes) == 0);
}

void store_scrub_start(struct store *store, msec_t interval_ms)
{
	ASSERT(store->is_loaded && !store->shared.scrub.has_thread);
	store->shared.scrub.has_started = true;
	store->shared.scrub.interval_ms = interval_ms;
	take_finding(store);
	store->shared.scrub.has_thread =
		thread_start(&store->shared.scrub.thread, run, &store->shared) == 0;
	if (!store->shared.scrub.has_thread)
		log_warn("store", "the data check is off, because its thread could not be started");
}

void store_scrub_stop(struct store *store)
{
	if (!store->shared.scrub.has_thread)
		return;
	store_lock(&store->shared);
	store->shared.scrub.is_stopping = true;
	store_scrub_wake(&store->shared);
	store_unlock(&store->shared);
	ASSERT(pthread_join(store->shared.scrub.thread, NULL) == 0);
	store->shared.scrub.has_thread = false;
}

void store_scrub_release(struct store_scrub *scrub)
{
	ASSERT(!scrub->has_thread);
	for (size_t i = 0; i < 2 * (size_t)STORE_HELD_COUNT; i++)
		free(scrub->files[i].path);
	ASSERT(pthread_cond_destroy(&scrub->wake) == 0);
	ASSERT(pthread_mutex_destroy(&scrub->opening) == 0);
}
