#ifndef RUN_TASK_H
#define RUN_TASK_H

#include "src/run/fingerprint.h"
#include "src/run/message.h"
#include "src/run/origin.h"
#include "src/run/pace.h"
#include "src/run/target.h"

/*
 * The task does the work of one verb on the mount. Any of its calls may block forever. It repeats
 * a round until the round returns TASK_DONE, or fails in a way that waiting can't cure.
 */
struct task {
	const struct run_options *options;
	int reaper_fd;
	struct changes changes;
	struct target target; /* released after each round */
	bool has_seen_zkfs;
	bool has_started;     /* the command. No error ends the task from then on */
	msec_t next_round_ms; /* the latest time for it after TASK_AWAITS_CHANGE */
	struct origin origin;
	struct {
		int error; /* of the last round, or 0 */
		char connection[TARGET_CONNECTION_SIZE];
		msec_t since_ms;
		msec_t same_since_ms; /* since when the error has been this one */
		bool is_reported;
	} failure;
	struct {
		int fd; /* -1: there is no entry */
		uint64_t czxid;
		bool has_reported_rival;
	} entry;
	struct {
		uint64_t fingerprint;
		unsigned removal_count;
		bool is_valid; /* false: the command may have missed this state */
		bool was_stale;
	} last_run;
	struct fingerprint fingerprint;
	struct pace pace;
	bool has_begun_wait; /* the first look of zkrun wait, which sets no watches, was in vain */
};

/* A round returns one of these, or a negative errno. */
enum { TASK_AWAITS_CHANGE, TASK_REPEATS, TASK_DONE };

int task_lock(struct task *task);
int task_register(struct task *task);
int task_watch(struct task *task);
int task_wait(struct task *task);

/* Start the thread. Returns 0 or a negative errno. */
int task_start(const struct run_options *options, int reaper_fd);

/* ---- for the rounds ---- */

/* Set task->target. Returns the result of target_find. */
int task_find(struct task *task, enum target_age age);
void task_start_command(struct task *task);
/* Let the reaper stop the command without hurry, and exit. See JOB_MUST_STOP for end_ms. */
void task_stop_command(const struct task *task, int status, const char *why, msec_t end_ms);
/* Wait for the reaper's next message, and return its number. */
int task_await_message(const struct task *task);
/* Print a line that begins with the path. task_report does that only with -v. */
void task_note(const struct task *task, const char *format, ...)
	__attribute__((format(printf, 2, 3)));
void task_report(const struct task *task, const char *format, ...)
	__attribute__((format(printf, 2, 3)));
/* Returns TASK_DONE. */
int task_exit(const struct task *task, int status);
/* The result of a round whose condition does not hold yet. With -n, that ends zkrun. */
int task_conflict(const struct task *task);

#endif
