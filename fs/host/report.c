#include "fs/host/report.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "fs/host/options.h"
#include "src/base/daemon.h"
#include "src/base/log.h"

void report_init(struct report *report, bool background)
{
	*report = (struct report){.fd = background ? daemon_fork("zkfs", FS_EXIT_MOUNT) : -1,
				  .background = background};
}

static void send_report(struct report *report, int status)
{
	daemon_report(report->fd, status);
	report->fd = -1;
}

void report_open_log(struct report *report, const char *file)
{
	int error;

	if (!report->background || report->has_log)
		return;
	report->has_log = true;
	log_use_syslog("zkfs");
	error = file ? log_use_file_too(file, false) : 0;
	if (error)
		log_warn("mount", "can't write the log file %s: %s", file, strerror(-error));
}

void report_detach(const struct report *report)
{
	if (report->fd >= 0)
		daemon_detach(report->fd);
}

void report_ready(struct report *report)
{
	if (report->fd < 0)
		return;
	/* Until the caller has its answer, autofs lets only the caller's group reach the mount. */
	(void)setsid(); /* can't fail: the child of a fork leads no group */
	daemon_detach(DAEMON_NO_STDERR);
	report_open_log(report, NULL);
	send_report(report, FS_EXIT_OK);
}

int report_failure(struct report *report, int status, const char *sentence)
{
	if (report->has_log)
		log_error("mount", "%s", sentence);
	if (report->fd >= 0 || !report->background)
		fprintf(stderr, "zkfs: %s\n", sentence);
	if (report->fd >= 0)
		send_report(report, status);
	return status;
}
