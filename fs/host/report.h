#ifndef FS_REPORT_H
#define FS_REPORT_H

/*
 * How the start went. In the background (src/base/daemon.h), the child makes the mount and reports
 * once, and the parent exits with that status.
 *
 * In the foreground there is no fork, and the sentence of a failure goes
 * straight to stderr.
 */
struct report {
	int fd; /* -1: foreground, or reported already */
	bool background;
	bool has_log; /* report_open_log has run */
};

/* Fork if background is true; only the child returns. */
void report_init(struct report *report, bool background);

/* In the background, send the log to syslog from now on, and to file unless that is NULL. */
void report_open_log(struct report *report, const char *file);

/*
 * Give up the caller's directory and standard descriptors; the parent then prints the messages.
 * Call it before mounting, because with auto_unmount fusermount3 keeps what it inherits.
 */
void report_detach(const struct report *report);

/* The mount is ready: the parent exits with 0, messages go to syslog, the terminal is closed. */
void report_ready(struct report *report);

/* The mount has failed. Returns status, for main to return. Only the first report counts. */
int report_failure(struct report *report, int status, const char *sentence);

#endif
