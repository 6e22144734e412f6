#include "fs/child.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "src/base/mem.h"
#include "src/zk/opcode.h"

enum { ARGUMENTS_MAX = 24 };

struct child {
	uv_process_t process;
	const struct child_callbacks *callbacks;
	void *data;
	/* Pipes; the child's ends are closed once it runs. */
	int control[2];
	int report[2];
	int output[2];
	struct messages *report_lines;
	struct messages *output_lines;
};

static void close_fd(int *fd)
{
	if (*fd >= 0)
		(void)close(*fd); /* a pipe or a socket has nothing to flush */
	*fd = -1;
}

/* ---- the port ---- */

/* With SO_REUSEPORT, only sockets of the same user can share the port. */
static int bind_loopback(uint16_t port)
{
	const struct sockaddr_in address = {.sin_family = AF_INET,
					    .sin_port = htons(port),
					    .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	const int on = 1;
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	int error;

	if (fd < 0)
		return -errno;
	/* With port 0, the option could make the kernel pick the port of another mount. */
	if ((port == 0 || setsockopt(fd, SOL_SOCKET, SO_REUSEPORT, &on, sizeof(on)) == 0) &&
	    bind(fd, (const struct sockaddr *)&address, sizeof(address)) == 0 &&
	    setsockopt(fd, SOL_SOCKET, SO_REUSEPORT, &on, sizeof(on)) == 0)
		return fd;
	error = -errno;
	close_fd(&fd);
	return error;
}

int child_port_reserve(struct child_port *ret_port)
{
	struct sockaddr_in address = {0};
	socklen_t size = sizeof(address);
	int fd = bind_loopback(0);

	if (fd < 0)
		return fd;
	(void)getsockname(fd, (struct sockaddr *)&address, &size); /* it is a bound socket */
	*ret_port = (struct child_port){.fd = fd, .number = ntohs(address.sin_port)};
	return 0;
}

void child_port_release(struct child_port *port)
{
	close_fd(&port->fd);
}

/* ---- the command ---- */

/* Frees the flag. */
static void prepend_flag(char *flag)
{
	const char *flags = getenv("SERVER_JVMFLAGS");
	char *all = mem_printf("%s %s", flag, flags ? flags : "");

	(void)setenv("SERVER_JVMFLAGS", all, 1); /* fails without memory */
	free(all);
	free(flag);
}

/*
 * Give the server the limit of the mount, unless its own configuration has one.
 * SERVER_JVMFLAGS is for servers with a zoo.cfg, not for an embedded replica.
 */
void child_prepare(const struct fs_options *options)
{
	if (options->source_kind == FS_SOURCE_EMBEDDED)
		(void)unsetenv("SERVER_JVMFLAGS"); /* fails for a bad name only */
	if (options->jute_maxbuffer != ZK_JUTE_MAXBUFFER_DEFAULT)
		prepend_flag(mem_printf("-Djute.maxbuffer=%zu", options->jute_maxbuffer));
	if (options->history_retain)
		prepend_flag(mem_printf("-Dzookeeper.history.retain=%s", options->history_retain));
}

struct command {
	const char *words[ARGUMENTS_MAX];
	size_t count;
	char *config_name;
};

static void add(struct command *command, const char *word)
{
	command->words[command->count++] = word;
}

/* The files beside a zoo.cfg are shell scripts: zkEnv.sh reads them, as for zkServer.sh. */
static void add_shell(struct command *command, const char *environment, const char *source)
{
	if (access(environment, R_OK) < 0 || access("/bin/bash", X_OK) < 0)
		return;
	/* The shell looks for a name without a directory in PATH. */
	command->config_name = mem_printf(strchr(source, '/') ? "%s" : "./%s", source);
	add(command, "/bin/bash");
	add(command, "-c");
	add(command, "zoo_bin=${0%/*} zoo_name=$1; shift; . \"$0\"; find_log_dir; "
		     "export ZOOPIDFILE; exec \"$@\"");
	add(command, environment);
	add(command, command->config_name);
}

/* The numbers are the places of the descriptors in spawn. */
static void make_command(struct command *command, const struct child_setup *setup)
{
	const struct fs_options *options = setup->options;
	bool is_node = options->source_kind == FS_SOURCE_CONFIG;

	if (is_node)
		add_shell(command, setup->environment, options->source);
	add(command, setup->program);
	add(command, "-f");
	add(command, "--control-fd=3");
	add(command, "--port-fd=4");
	add(command, "--mount-fd=5");
	if (setup->logs_debug)
		add(command, "--log-level=debug");
	if (options->tls)
		add(command, "--mount-tls");
	if (is_node && !options->foreground)
		add(command, "--mount-log");
	if (!is_node && options->is_public)
		add(command, "--public");
	add(command, is_node ? "--" : "--embedded");
	add(command, options->source);
}

/* ---- the process ---- */

static void close_pipes(struct child *child)
{
	for (int i = 0; i < 2; i++) {
		close_fd(&child->control[i]);
		close_fd(&child->report[i]);
		close_fd(&child->output[i]);
	}
}

static void on_process_exit(uv_process_t *process, int64_t status, int signal)
{
	struct child *child = process->data;
	char how[64];

	if (signal)
		(void)snprintf(how, sizeof(how), "was killed by signal %d", signal);
	else
		(void)snprintf(how, sizeof(how), "exited with status %d", (int)status);
	/* A process that it has started may keep the pipe open, so its end is not waited for. */
	messages_drain(child->output_lines);
	messages_free(child->output_lines);
	messages_free(child->report_lines);
	close_pipes(child);
	uv_close((uv_handle_t *)process, loop_free_data);
	child->callbacks->on_exit(child->data, how);
}

static void ignore_end(void *data, int error)
{
}

static int spawn(struct child *child, struct loop *loop, const struct command *command,
		 int socket_fd)
{
	uv_stdio_container_t fds[] = {
		{.flags = UV_IGNORE},
		{.flags = UV_INHERIT_FD, .data.fd = child->output[1]},
		{.flags = UV_INHERIT_FD, .data.fd = child->output[1]},
		{.flags = UV_INHERIT_FD, .data.fd = child->control[0]},
		{.flags = UV_INHERIT_FD, .data.fd = child->report[1]},
		{.flags = UV_INHERIT_FD, .data.fd = socket_fd},
	};
	const uv_process_options_t options = {
		.exit_cb = on_process_exit,
		.file = command->words[0],
		.args = (char **)command->words,
		/* Ctrl-C in the terminal is for zkfs, which then stops the replica. */
		.flags = UV_PROCESS_DETACHED,
		.stdio_count = sizeof(fds) / sizeof(*fds),
		.stdio = fds,
	};
	int error = uv_spawn(&loop->uv, &child->process, &options);

	child->process.data = child;
	if (error) {
		close_pipes(child);
		uv_close((uv_handle_t *)&child->process, loop_free_data);
		return error;
	}
	close_fd(&child->control[0]);
	close_fd(&child->report[1]);
	close_fd(&child->output[1]);
	child->output_lines = messages_new(loop, child->output[0], child->callbacks->on_message,
					   ignore_end, child->data);
	child->report_lines = messages_new(loop, child->report[0], child->callbacks->on_report,
					   ignore_end, child->data);
	return 0;
}

/* NULL with errno if there are no descriptors. */
static struct child *child_new(const struct child_callbacks *callbacks, void *data)
{
	struct child *child = mem_alloc(sizeof(*child));
	int error;

	*child = (struct child){.callbacks = callbacks,
				.data = data,
				.control = {-1, -1},
				.report = {-1, -1},
				.output = {-1, -1}};
	if (pipe2(child->control, O_CLOEXEC) == 0 && pipe2(child->report, O_CLOEXEC) == 0 &&
	    pipe2(child->output, O_CLOEXEC) == 0)
		return child;
	error = errno;
	close_pipes(child);
	free(child);
	errno = error;
	return NULL;
}

int child_start(struct loop *loop, const struct child_setup *setup,
		const struct child_callbacks *callbacks, void *data, struct child **ret_child,
		struct error *ret_error)
{
	struct command command = {0};
	int socket_fd = bind_loopback(setup->port.number);
	struct child *child = socket_fd < 0 ? NULL : child_new(callbacks, data);
	int error = socket_fd < 0 ? socket_fd : -errno;

	make_command(&command, setup);
	if (child)
		error = spawn(child, loop, &command, socket_fd);
	if (error)
		error_set(ret_error, error, "can't run %s: %s%s", setup->program, strerror(-error),
			  error == -ENOENT ? "; install it beside zkfs" : "");
	else
		*ret_child = child;
	close_fd(&socket_fd);
	free(command.config_name);
	return error;
}

void child_stop(struct child *child)
{
	close_fd(&child->control[1]);
}

int child_pid(const struct child *child)
{
	return child->process.pid;
}
