#include "fs/server/child.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <libgen.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "fs/host/program.h"
#include "src/base/buf.h"
#include "src/base/mem.h"
#include "src/base/memory_limit.h"
#include "src/base/workdir.h"
#include "src/zk/opcode.h"

#define SHELL_PATH "/bin/bash"

enum { ARGUMENTS_MAX = 24 };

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

/* ---- the setup ---- */

/*
 * The path of a program or script beside zkfs, so that a build tree and an
 * installation each use their own; else beside the installed zkfsd.
 */
static char *find_beside(const char *name)
{
	struct program self;
	const char *slash;

	program_find(&self);
	slash = strrchr(self.path, '/');
	if (slash) {
		char *path = mem_printf("%.*s/%s", (int)(slash - self.path), self.path, name);

		if (access(path, R_OK) == 0)
			return path;
		free(path);
	}
	return mem_printf("%.*s/%s", (int)(strrchr(ZKFSD_PATH, '/') - ZKFSD_PATH), ZKFSD_PATH,
			  name);
}

static void declare_scripts_in(const char *directory, struct needs *needs)
{
	static const char *const names[] = {"environment", "zookeeper-env.sh", "java.env"};

	for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++)
		needs_add_in(needs, "the configuration", directory, names[i]);
}

static void declare_scripts_near(const char *file, const char *way, struct needs *needs)
{
	char *copy = mem_strdup(file);
	char *directory = mem_printf("%s%s", dirname(copy), way);

	declare_scripts_in(directory, needs);
	free(directory);
	free(copy);
}

/* zkEnv.sh looks for scripts in these places. */
static void declare_scripts(const char *source, const char *program, struct needs *needs)
{
	const char *named = getenv("ZOOCFGDIR");

	needs_add(needs, "the program", SHELL_PATH);
	if (named && *named) {
		declare_scripts_in(named, needs);
		return;
	}
	declare_scripts_near(program, "/../conf", needs);
	declare_scripts_near(program, "/../etc/zookeeper", needs);
	declare_scripts_near(source, "", needs);
}

void child_declare_needs(const struct fs_options *options, struct needs *needs)
{
	bool is_node = options->source_kind == FS_SOURCE_CONFIG;
	char *program = find_beside("zkfsd");

	needs_add(needs, is_node ? "the configuration" : "the data directory", options->source);
	needs_add(needs, "the program", program);
	if (is_node)
		declare_scripts(options->source, program, needs);
	needs_add(needs, "the system directory", "/etc");
	free(program);
}

/* A restart must not look into the mount, which waits for that very server. */
static void remove_hidden(const char *variable, const char *mount_point)
{
	const char *list = getenv(variable);
	char *copy = list ? mem_strdup(list) : NULL;
	struct buf kept;

	buf_init(&kept, SIZE_MAX);
	for (char *rest = copy; rest;) {
		const char *path = strsep(&rest, ":");

		if (!*path || strcmp(path, ".") == 0 || !needs_is_hidden(mount_point, path))
			buf_printf(&kept, ":%s", path);
	}
	buf_append(&kept, "", 1);
	/* These fail without memory. */
	if (kept.size > 1)
		(void)setenv(variable, (const char *)kept.data + 1, 1);
	else
		(void)unsetenv(variable);
	buf_release(&kept);
	free(copy);
}

static void set_places(const char *mount_point)
{
	static const char *const searched[] = {"PATH",   "LD_LIBRARY_PATH", "PWD",     "OLDPWD",
					       "TMPDIR", "SQLITE_TMPDIR",   "BASH_ENV"};

	for (size_t i = 0; i < sizeof(searched) / sizeof(*searched); i++)
		remove_hidden(searched[i], mount_point);
	/* These fail without memory. */
	(void)setenv(NEEDS_MOUNT_VARIABLE, mount_point, 1);
	(void)setenv(WORKDIR_VARIABLE, workdir_name() ? workdir_name() : "", 1);
}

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
static void set_flags(const struct fs_options *options)
{
	if (options->source_kind == FS_SOURCE_EMBEDDED)
		(void)unsetenv("SERVER_JVMFLAGS"); /* fails for a bad name only */
	if (options->jute_maxbuffer && options->jute_maxbuffer != ZK_JUTE_MAXBUFFER_DEFAULT)
		prepend_flag(mem_printf("-Djute.maxbuffer=%zu", options->jute_maxbuffer));
	if (options->history_retain)
		prepend_flag(mem_printf("-Dzookeeper.history.retain=%s", options->history_retain));
}

/* Besides its cache, a mount has its program, its buffers, its notifier and holes in its heap. */
static void set_memory(const struct fs_options *options)
{
	enum { PROGRAM_SIZE = 4 << 20, HOLES_SHARE = 8 };
	char *text = mem_printf("%" PRId64, PROGRAM_SIZE + options->cache_size +
						    options->cache_size / HOLES_SHARE);

	(void)setenv(MEMORY_LIMIT_MOUNT_VARIABLE, text, 1); /* fails without memory */
	free(text);
}

void child_setup_init(struct child_setup *setup, const struct fs_options *options)
{
	*setup = (struct child_setup){
		.options = options,
		.program = find_beside("zkfsd"),
		.environment = find_beside("zkEnv.sh"),
		.source = workdir_path(options->source),
		.enters_workdir = workdir_name() && !needs_is_hidden(options->dir, workdir_name()),
		.port.fd = -1,
	};
	if (options->source_kind == FS_SOURCE_CONFIG && workdir_name() && !setup->enters_workdir)
		workdir_stay(); /* the scripts could not get back there */
	set_flags(options);
	set_memory(options);
	set_places(options->dir);
	(void)unsetenv("SHELLOPTS"); /* xtrace would log passwords, and errexit end the scripts */
	(void)unsetenv("NOTIFY_SOCKET"); /* the server must not speak for the caller's service */
}

void child_setup_release(struct child_setup *setup)
{
	close_fd(&setup->port.fd);
	free(setup->program);
	free(setup->environment);
	free(setup->source);
}

/* ---- the command ---- */

struct command {
	const char *words[ARGUMENTS_MAX];
	size_t count;
	char *config_name;
};

static void add(struct command *command, const char *word)
{
	command->words[command->count++] = word;
}

#define ENTER_WORKDIR "cd \"$" WORKDIR_VARIABLE "\" 2>/dev/null && unset " WORKDIR_VARIABLE "; "
#define RUN_SERVER                                                                                 \
	"zoo_bin=${0%/*} zoo_name=$1; shift; . \"$0\"; find_log_dir; export ZOOPIDFILE; exec "     \
	"\"$@\""

/*
 * The files beside a zoo.cfg are shell scripts: zkEnv.sh reads them, as for zkServer.sh. They run
 * in the directory in which zkfs was started, if that still exists.
 */
static void add_shell(struct command *command, const struct child_setup *setup)
{
	if (access(setup->environment, R_OK) < 0 || access(SHELL_PATH, X_OK) < 0)
		return;
	/* The shell looks for a name without a directory in PATH. */
	command->config_name =
		mem_printf(strchr(setup->source, '/') ? "%s" : "./%s", setup->source);
	add(command, SHELL_PATH);
	add(command, "-c");
	add(command, setup->enters_workdir ? ENTER_WORKDIR RUN_SERVER : RUN_SERVER);
	add(command, setup->environment);
	add(command, command->config_name);
}

/* The numbers are the places of the descriptors in spawn. */
static void make_command(struct command *command, const struct child_setup *setup)
{
	const struct fs_options *options = setup->options;
	bool is_node = options->source_kind == FS_SOURCE_CONFIG;

	if (is_node)
		add_shell(command, setup);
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
	add(command, setup->source);
}

/* ---- the process ---- */

static void close_pipes(struct child_process *child)
{
	for (int i = 0; i < 2; i++) {
		close_fd(&child->control[i]);
		close_fd(&child->report[i]);
		close_fd(&child->output[i]);
	}
}

static void on_process_exit(uv_process_t *process, int64_t status, int signal)
{
	struct child_process *child = process->data;
	char how[64];

	if (signal)
		(void)snprintf(how, sizeof(how), "was killed by signal %d", signal);
	else
		(void)snprintf(how, sizeof(how), "exited with status %d", (int)status);
	child->then(child->data, !signal && status == 0, how);
	close_pipes(child);
	uv_close((uv_handle_t *)process, loop_free_data);
}

static int spawn(struct child_process *child, struct loop *loop, const struct command *command,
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
	return 0;
}

/* NULL with errno if there are no descriptors. */
static struct child_process *child_new(void (*then)(void *data, bool is_clean, const char *how),
				       void *data)
{
	struct child_process *child = mem_alloc(sizeof(*child));
	int error;

	*child = (struct child_process){.then = then,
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
		void (*then)(void *data, bool is_clean, const char *how), void *data,
		struct child_process **ret_child, struct error *ret_error)
{
	struct command command = {0};
	int socket_fd = bind_loopback(setup->port.number);
	struct child_process *child = socket_fd < 0 ? NULL : child_new(then, data);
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

void child_stop(struct child_process *child)
{
	close_fd(&child->control[1]);
}
