#ifndef RUN_TASK_H
#define RUN_TASK_H

#include "src/run/message.h"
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
	bool has_started; /* the command. No error ends the task from then on */
	struct {
		int error; /* of the last round, or 0 */
		char connection[TARGET_CONNECTION_SIZE];
		msec_t since_ms;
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
};

/* A round returns one of these, or a negative errno. */
enum { TASK_AWAITS_CHANGE, TASK_DONE };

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
/* Returns TASK_DONE. */
int task_exit(const struct task *task, int status);
/* The result of a round whose condition does not hold yet. With -n, that ends zkrun. */
int task_conflict(const struct task *task);

#endif
