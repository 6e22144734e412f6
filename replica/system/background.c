#include "replica/system/background.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <syslog.h>
#include <unistd.h>

#include "replica/store/data_dir.h"
#include "src/base/daemon.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/base/workdir.h"

/* The pipe to the parent (daemon.h); -1 in the foreground. */
static int report_fd = -1;

/* Whoever names a folder for the log has all there that the server says, as by Apache's script. */
static bool is_stderr_kept;

static const char *last_directory; /* see background_keep_log_in; or NULL */

void background_report(int status, const char *sentence)
{
	if (report_fd < 0) {
		if (*sentence && log_is_json())
			log_error("zkfsd", "%s", sentence);
		else if (*sentence)
			fprintf(stderr, "zkfsd: %s\n", sentence);
		return;
	}
	if (*sentence)
		(void)dprintf(report_fd, "zkfsd: %s\n", sentence); /* the parent may be gone */
	if (status == 0)
		daemon_detach(is_stderr_kept ? STDERR_FILENO : DAEMON_NO_STDERR);
	daemon_report(report_fd, status);
	report_fd = -1;
}

/* ---- the log ---- */

/* syslog(3) never says that nobody listens, as in most containers. */
static bool has_syslog(void)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX, .sun_path = _PATH_LOG};
	int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	bool is_there;

	if (fd < 0)
		return false;
	is_there = connect(fd, (struct sockaddr *)&address, sizeof(address)) == 0 ||
		   errno == EPROTOTYPE; /* it wants a stream, which syslog(3) tries next */
	(void)close(fd);                /* nothing was sent */
	return is_there;
}

static char *absolute(char *name)
{
	char *path = workdir_path(name);

	free(name);
	return path;
}

void background_keep_log_in(const char *directory)
{
	last_directory = directory;
}

char *background_log_name(void)
{
	const char *directory = getenv("ZOO_LOG_DIR");
	const char *name = getenv("ZOO_LOG_FILE");
	const char *user = getenv("USER");
	char host[256] = "";

	if ((!directory || !*directory) && !has_syslog())
		directory = last_directory;
	if (!directory || !*directory)
		return NULL;
	if (name && *name)
		return absolute(mem_printf("%s/%s", directory, name));
	(void)gethostname(host, sizeof(host) - 1); /* a long name is cut */
	return absolute(
		mem_printf("%s/zookeeper-%s-server-%s.log", directory, user ? user : "", host));
}

/* The parent tries, since it still has a terminal for the answer. Apache's script makes the folder.
 */
static bool can_log_to(char *name)
{
	char *slash = strrchr(name, '/');
	int error, fd;

	*slash = '\0';
	error = *name ? data_dir_make(name) : 0;
	*slash = '/';
	fd = error < 0 ? -1 : open(name, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0644);
	if (fd < 0) {
		log_warn("zkfsd", "%s can't be written to, so there is no log file: %s", name,
			 strerror(error < 0 ? -error : errno));
		return false;
	}
	(void)close(fd); /* nothing was written */
	return true;
}

char *background_log_file(void)
{
	char *name = background_log_name();

	if (name && !can_log_to(name)) {
		free(name);
		return NULL;
	}
	return name;
}

static void open_log(const char *file)
{
	const char *directory = getenv("ZOO_LOG_DIR");
	bool is_named = directory && *directory;
	bool to_syslog = has_syslog();

	if (to_syslog || !file)
		log_use_syslog("zkfsd");
	/* The file could be opened a moment ago; if not now, syslog has to do. */
	is_stderr_kept = file && log_use_file_too(file, is_named) == 0 && is_named;
}

/* ---- going there ---- */

void background_enter(void)
{
	char *log_file = background_log_file();

	report_fd = daemon_fork("zkfsd", EXIT_FAILURE);
	(void)setsid();                /* can't fail: the child of a fork leads no group */
	(void)signal(SIGHUP, SIG_IGN); /* can't fail */
	open_log(log_file);
	free(log_file);
}
