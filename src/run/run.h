#ifndef RUN_RUN_H
#define RUN_RUN_H

#include <sysexits.h>

#include "src/base/msec.h"

/*
 * zkrun runs a command under a lock, with a registration, or after changes. It uses only system
 * calls on a mount. It must stop the command in time even if the mount hangs or the user kills
 * zkrun, so it has four parts, which exchange messages (message.h):
 *
 *	front ------- reaper ------- command ------- descendants
 *	  |              |
 *	witnesses      task ------- mount
 *
 *  - The front is the process that the user has started. It forwards signals, prints messages,
 *    and returns the exit status.
 *  - The witnesses are children that tell the front which signals went to the whole process group.
 *  - The reaper is another child. It starts and stops the command, and while that runs, it makes
 *    no call that can block. A pure state machine (job.h) makes all its decisions.
 *  - The task is a thread of the reaper, and makes the calls on the mount. Its descriptors, and so
 *    the lock, last as long as the reaper.
 */
enum run_verb { RUN_LOCK, RUN_REGISTER, RUN_WATCH, RUN_WAIT };

/* The statuses that flock(1) has too are the same. */
enum {
	RUN_EXIT_USAGE = EX_USAGE,
	RUN_EXIT_PATH = EX_NOINPUT,
	RUN_EXIT_COMMAND = EX_UNAVAILABLE,
	RUN_EXIT_SYSTEM = EX_OSERR,
	RUN_EXIT_NO_ANSWER = EX_IOERR,
	RUN_EXIT_LOST = EX_TEMPFAIL,
	RUN_EXIT_SIGNAL = 128, /* plus the signal's number */
};

enum { RUN_HOLDERS_MAX = 256 };

/* These names lack "zkrun", so that pkill(1) and killall(1) hit only the front. */
#define REAPER_NAME  "zk-reaper"
#define WITNESS_NAME "zk-witness"

#define RUN_NEVER INT64_MAX

struct run_options {
	enum run_verb verb;
	char *path; /* absolute */
	const char *value;
	char **command;
	char *workdir;   /* the working directory if that is on zkfs, or NULL */
	char **argv;     /* the strings that ps(1) shows; no other field points into them */
	char **words;    /* their copy, without the first */
	msec_t wait_ms;  /* 0: try once; RUN_NEVER: no limit */
	msec_t grace_ms; /* -1: the default */
	int conflict_status;
	bool is_verbose;
	/* lock: */
	int holder_count;
	bool is_shared;
	bool keeps_processes;
	const char *once_key; /* or NULL */
	/* watch: */
	msec_t settle_ms;
	msec_t retry_ms; /* 0: a failed run is not repeated */
	bool skips_first_run;
	/* wait: */
	bool awaits_removal;
};

#endif
