#include "fs/replica.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "config.h"
#include "src/base/buf.h"
#include "src/base/mem.h"
#include "src/zk/opcode.h"

enum {
	MESSAGE_SIZE_MAX = 64 << 10,
	SERVERS_SIZE_MAX = 64 << 10,
	/* A replica may need long to recover its log, or wait for that of an earlier mount to end.
	 */
	START_TIMEOUT_MS = 120000,
	/* How often the end of a replica is looked for. */
	END_LOOK_MS = 10,
};

struct start {
	int control[2];
	int port[2];
	int messages[2];
};

static void close_pair(int fds[2])
{
	for (int i = 0; i < 2; i++)
		if (fds[i] >= 0)
			close(fds[i]);
}

static int open_pipes(struct start *start)
{
	*start = (struct start){{-1, -1}, {-1, -1}, {-1, -1}};
	if (pipe2(start->control, O_CLOEXEC) < 0 || pipe2(start->port, O_CLOEXEC) < 0 ||
	    pipe2(start->messages, O_CLOEXEC) < 0)
		return -errno;
	return 0;
}

/*
 * The path of a program or script beside zkfs, so that a build tree and an
 * installation each use their own; else beside the installed zkfsd.
 */
static char *find_beside(const char *name)
{
	char self[PATH_MAX];
	ssize_t size = readlink("/proc/self/exe", self, sizeof(self) - 1);
	char *path = NULL;

	if (size > 0) {
		self[size] = '\0';
		path = mem_printf("%.*s/%s", (int)(strrchr(self, '/') - self), self, name);
		if (access(path, R_OK) == 0)
			return path;
		free(path);
	}
	return mem_printf("%.*s/%s", (int)(strrchr(ZKFSD_PATH, '/') - ZKFSD_PATH), ZKFSD_PATH,
			  name);
}

static void keep_over_exec(int fd)
{
	(void)fcntl(fd, F_SETFD, 0);
}

/*
 * Give the server the limit of the mount, unless its own configuration has one.
 * SERVER_JVMFLAGS is for servers with a zoo.cfg, not for an embedded replica.
 */
static void pass_maxbuffer(const struct fs_options *options)
{
	const char *flags = getenv("SERVER_JVMFLAGS");
	char *all;

	if (options->source_kind == FS_SOURCE_EMBEDDED) {
		(void)unsetenv("SERVER_JVMFLAGS"); /* fails for a bad name only */
		flags = NULL;
	}
	if (options->jute_maxbuffer == ZK_JUTE_MAXBUFFER_DEFAULT)
		return;
	all = mem_printf("-Djute.maxbuffer=%zu %s", options->jute_maxbuffer, flags ? flags : "");
	(void)setenv("SERVER_JVMFLAGS", all, 1); /* fails without memory */
	free(all);
}

/*
 * Run zkfsd with the options that are set in the files beside its zoo.cfg. Those
 * are shell scripts: zkEnv.sh reads them, as for zkServer.sh.
 */
static void exec_with_options(const char *program, const char *control, const char *port,
			      const char *source)
{
	static const char script[] = "zoo_bin=${0%/*} zoo_name=$1; shift; . \"$0\"; exec \"$@\"";
	char *environment = find_beside("zkEnv.sh");
	/* The shell looks for a name without a directory in PATH. */
	char *name = mem_printf(strchr(source, '/') ? "%s" : "./%s", source);

	if (access(environment, R_OK) == 0)
		execl("/bin/bash", "bash", "-c", script, environment, name, program, "-f",
		      "--control-fd", control, "--port-fd", port, source, (char *)NULL);
	free(name);
	free(environment);
}

static _Noreturn void exec_replica(const struct start *start, const struct fs_options *options,
				   const char *program)
{
	char control[16], port[16];

	snprintf(control, sizeof(control), "%d", start->control[0]);
	snprintf(port, sizeof(port), "%d", start->port[1]);
	keep_over_exec(start->control[0]);
	keep_over_exec(start->port[1]);
	(void)dup2(start->messages[1], STDERR_FILENO);
	/* A pipe that zkfs was started with must not stay open while the replica runs. */
	(void)dup2(STDERR_FILENO, STDOUT_FILENO);
	/* Ctrl-C in the terminal is for zkfs, which then stops the replica. */
	setpgid(0, 0);
	pass_maxbuffer(options);
	if (options->source_kind == FS_SOURCE_EMBEDDED) {
		execl(program, "zkfsd", "-f", "--embedded", options->source, "--control-fd",
		      control, "--port-fd", port, (char *)NULL);
	} else {
		exec_with_options(program, control, port, options->source);
		execl(program, "zkfsd", "-f", "--control-fd", control, "--port-fd", port,
		      options->source, (char *)NULL);
	}
	fprintf(stderr, "zkfsd: can't run %s: %s; install it beside zkfs\n", program,
		strerror(errno));
	_exit(127);
}

/* Read once; false at the end of the pipe. */
static bool read_some(int fd, struct buf *buf)
{
	char chunk[4096];
	ssize_t size = read(fd, chunk, sizeof(chunk));

	if (size > 0)
		buf_append(buf, chunk, (size_t)size);
	return size > 0 || (size < 0 && (errno == EINTR || errno == EAGAIN));
}

/*
 * Wait until the replica has told its address by a line on the port pipe; false
 * if it ends before. Its messages are kept for explain_failure.
 */
static bool wait_until_it_serves(const struct start *start, struct buf *servers,
				 struct buf *messages)
{
	struct pollfd fds[2] = {
		{.fd = start->port[0], .events = POLLIN},
		{.fd = start->messages[0], .events = POLLIN},
	};

	for (;;) {
		int ready = poll(fds, 2, START_TIMEOUT_MS);

		if (ready == 0 || (ready < 0 && errno != EINTR))
			return false;
		if (fds[1].revents && !read_some(fds[1].fd, messages))
			fds[1].fd = -1;
		if (fds[0].revents && !read_some(fds[0].fd, servers))
			return false;
		if (servers->size > 0 && servers->data[servers->size - 1] == '\n')
			return true;
	}
}

/* The last line of the replica's messages, without "zkfsd: ". */
static char *last_sentence(const struct buf *messages)
{
	char *text = mem_dup(messages->size ? (const char *)messages->data : "", messages->size);
	char *end = text + strlen(text);
	char *line;
	char *sentence;

	while (end > text && end[-1] == '\n')
		*--end = '\0';
	line = strrchr(text, '\n');
	line = line ? line + 1 : text;
	sentence = mem_strdup(strncmp(line, "zkfsd: ", 7) == 0 ? line + 7 : line);
	free(text);
	return sentence;
}

static int explain_failure(struct replica *replica, const struct fs_options *options,
			   struct buf *messages, struct error *ret_error)
{
	char *sentence;

	close(replica->control_fd);
	replica->control_fd = -1;
	while (read_some(replica->messages_fd, messages))
		;
	sentence = last_sentence(messages);
	replica_stop(replica);
	if (*sentence)
		error_set(ret_error, FS_EXIT_CONFIG, "%s", sentence);
	else
		error_set(ret_error, FS_EXIT_CONFIG,
			  "the replica of %s did not start; run 'zkfsd -f' on it to see why",
			  options->source);
	free(sentence);
	return FS_EXIT_CONFIG;
}

int replica_start(struct replica *replica, const struct fs_options *options,
		  struct error *ret_error)
{
	struct start start;
	struct buf servers, messages;
	char *program = find_beside("zkfsd");
	int status = FS_EXIT_OK;

	*replica = (struct replica){.control_fd = -1, .messages_fd = -1};
	buf_init(&servers, SERVERS_SIZE_MAX);
	buf_init(&messages, MESSAGE_SIZE_MAX);
	if (open_pipes(&start) < 0 || (replica->pid = fork()) < 0) {
		replica->pid = 0;
		close_pair(start.control);
		close_pair(start.port);
		close_pair(start.messages);
		status = error_set(ret_error, FS_EXIT_MOUNT, "can't start the replica of %s: %s",
				   options->source, strerror(errno));
		goto out;
	}
	if (replica->pid == 0)
		exec_replica(&start, options, program);
	close(start.control[0]);
	close(start.port[1]);
	close(start.messages[1]);
	replica->control_fd = start.control[1];
	replica->messages_fd = start.messages[0];
	if (wait_until_it_serves(&start, &servers, &messages))
		replica->servers = mem_dup(servers.data, servers.size - 1);
	else
		status = explain_failure(replica, options, &messages, ret_error);
	close(start.port[0]);
out:
	buf_release(&servers);
	buf_release(&messages);
	free(program);
	return status;
}

/* A replica that waits for room in a full pipe never ends, so what it still says is read. */
static void wait_for_end(const struct replica *replica)
{
	struct pollfd messages = {.fd = replica->messages_fd, .events = POLLIN};
	char chunk[4096];
	pid_t ended;

	while ((ended = waitpid(replica->pid, NULL, WNOHANG)) == 0 || (ended < 0 && errno == EINTR))
		if (poll(&messages, 1, END_LOOK_MS) > 0 &&
		    read(messages.fd, chunk, sizeof(chunk)) <= 0)
			messages.fd = -1; /* it is closed: from now on poll only waits */
}

void replica_stop(struct replica *replica)
{
	if (replica->control_fd >= 0)
		close(replica->control_fd);
	if (replica->pid > 0)
		wait_for_end(replica);
	if (replica->messages_fd >= 0)
		close(replica->messages_fd);
	free(replica->servers);
	*replica = (struct replica){.control_fd = -1, .messages_fd = -1};
}
