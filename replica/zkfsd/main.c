/*
 * zkfsd: one replica. It reads its configuration, goes to the background once
 * it serves, and ends in order at SIGTERM, SIGINT, or the end of a control pipe.
 *
 * Exit status: 0 after an end in order, 1 for a wrong command line or what
 * failed while it ran, 2 when it can't start as it was configured: a bad
 * zoo.cfg, a directory in use or damaged, a port that is taken.
 */
#include <config.h> /* of configure: the one in quotes is zoo.cfg's */

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "replica/config/config_needs.h"
#include "replica/config/configuration.h"
#include "replica/driver/driver.h"
#include "replica/driver/fourletter.h"
#include "replica/store/data_dir.h"
#include "replica/store/store.h"
#include "replica/system/audit.h"
#include "replica/system/background.h"
#include "replica/system/memory.h"
#include "replica/system/notify.h"
#include "replica/zkfsd/by_hand.h"
#include "replica/zkfsd/check.h"
#include "replica/zkfsd/command_line.h"
#include "replica/zkfsd/dump.h"
#include "replica/zkfsd/log_print.h"
#include "replica/zkfsd/run_as.h"
#include "replica/zkfsd/status.h"
#include "src/base/daemon.h"
#include "src/base/disk.h"
#include "src/base/inherited.h"
#include "src/base/log.h"
#include "src/base/log_queue.h"
#include "src/base/mem.h"
#include "src/base/workdir.h"
#include "src/io/log_signals.h"
#include "src/io/loop.h"

#define WORKER_THREADS "24"

enum { EXIT_USAGE = 1, EXIT_FAILED = 1, EXIT_REFUSED = 2 };
enum { FILE_SIZE_MIN = 4 << 20 /* the smallest segment of the log */ };

/* ---- what ends it ---- */

struct service {
	struct loop loop;
	struct driver *driver;
	uv_signal_t signals[3];
	struct log_signals log_signals;
	uv_pipe_t control;
	bool has_control;
	struct loop_hook audit_hook;
};

static void on_signal(uv_signal_t *handle, int number)
{
	struct service *service = handle->data;

	driver_stop(service->driver);
}

static void on_log_level(void *data)
{
	struct service *service = data;

	driver_follow_log_level(service->driver);
}

static void on_control_buffer(uv_handle_t *handle, size_t size, uv_buf_t *ret_buffer)
{
	static char nothing[64];

	*ret_buffer = uv_buf_init(nothing, sizeof(nothing));
}

static void on_control_read(uv_stream_t *stream, ssize_t size, const uv_buf_t *buffer)
{
	struct service *service = stream->data;

	if (size >= 0)
		return;
	(void)uv_read_stop(stream); /* never fails */
	driver_stop(service->driver);
}

static void watch_signals(struct service *service)
{
	static const int numbers[] = {SIGTERM, SIGINT, SIGHUP};

	for (int i = 0; i < 3; i++) {
		uv_signal_t *handle = &service->signals[i];

		/* These fail for a bad number only. */
		(void)uv_signal_init(&service->loop.uv, handle);
		handle->data = service;
		if (numbers[i] != SIGHUP || !inherited_ignores_hangup())
			(void)uv_signal_start(handle, on_signal, numbers[i]);
	}
}

static int watch_control(struct service *service, int fd)
{
	int error = uv_pipe_init(&service->loop.uv, &service->control, 0);

	service->control.data = service;
	service->has_control = true;
	if (error == 0)
		error = uv_pipe_open(&service->control, fd);
	if (error == 0)
		error = uv_read_start((uv_stream_t *)&service->control, on_control_buffer,
				      on_control_read);
	return error;
}

static void stop_watching(struct service *service)
{
	for (int i = 0; i < 3; i++)
		uv_close((uv_handle_t *)&service->signals[i], NULL);
	log_signals_close(&service->log_signals);
	if (service->has_control)
		uv_close((uv_handle_t *)&service->control, NULL);
}

/* ---- serving ---- */

/* This hook runs after the driver's, and before the turn's replies are sent. */
static void await_audit_lines(struct loop_hook *hook)
{
	log_queue_wait();
}

static void run_loop(struct service *service)
{
	log_queue_start();
	loop_hook_add(&service->loop, &service->audit_hook, await_audit_lines);
	loop_run(&service->loop);
	loop_hook_remove(&service->audit_hook);
	log_queue_stop();
}

static int write_line(int fd, const char *text)
{
	char *line = mem_printf("%s\n", text);
	ssize_t size = write(fd, line, strlen(line));
	int error = size == (ssize_t)strlen(line) ? 0 : -EIO;

	free(line);
	return error;
}

/* A line "KEY NAME". The name is freed; NULL, and one with a newline, are left out. */
static int tell_file(int fd, const char *key, char *name)
{
	char *line = name && !strchr(name, '\n') ? mem_printf("%s %s", key, name) : NULL;
	int error = line ? write_line(fd, line) : 0;

	free(line);
	free(name);
	return error;
}

/* zkfs keeps the files that zkServer.sh would: only the configuration knows where they are. */
static int tell_files(const struct config *config, int fd)
{
	const char *pid_file = getenv("ZOOPIDFILE");
	int error;

	background_keep_log_in(config->data_dir);
	error = config->run_as ? write_line(fd, "drops-root") : 0;
	if (error < 0)
		return error;
	error = tell_file(fd, "log-file",
			  config->run_as ? background_log_name() : background_log_file());
	if (error < 0)
		return error;
	return tell_file(fd, "pid-file",
			 pid_file && *pid_file
				 ? workdir_path(pid_file)
				 : mem_printf("%s/zookeeper_server.pid", config->data_dir));
}

static int tell_mount(const struct service *service, const struct config *config,
		      const struct command_line *options)
{
	char *addresses = driver_addresses(service->driver);
	int error = options->mount_keeps_log && !config->run_as
			    ? tell_files(config, options->port_fd)
			    : 0;

	if (error == 0)
		error = write_line(options->port_fd, addresses);
	free(addresses);
	return error;
}

static int write_pid_file(const struct command_line *options)
{
	int fd = options->pid_fd;
	FILE *file;

	if (fd >= 0)
		return ftruncate(fd, 0) < 0 || dprintf(fd, "%ld\n", (long)getpid()) < 0 ? -errno
											: 0;
	file = fopen(options->pid_file, "we");
	if (!file)
		return -errno;
	(void)fprintf(file, "%ld\n", (long)getpid()); /* fclose tells */
	return fclose(file) == 0 ? 0 : -errno;
}

/* Everything between the driver's opening and its end. */
static int run(struct service *service, const struct config *config,
	       const struct command_line *options)
{
	watch_signals(service);
	service->log_signals = (struct log_signals){.on_change = on_log_level, .data = service};
	log_signals_watch(&service->log_signals, &service->loop);
	if (options->control_fd >= 0 && watch_control(service, options->control_fd) < 0) {
		background_report(EXIT_USAGE, "--control-fd is not a pipe");
		return EXIT_USAGE;
	}
	if (getenv(NEEDS_MOUNT_VARIABLE))
		workdir_leave(); /* zkfs may be in the background */
	if (options->port_fd >= 0 && tell_mount(service, config, options) < 0) {
		background_report(EXIT_USAGE, "--port-fd can't be written to");
		return EXIT_USAGE;
	}
	if (options->pid_file && write_pid_file(options) < 0) {
		background_report(EXIT_USAGE, "--pid-file can't be written");
		return EXIT_USAGE;
	}
	background_report(0, "");
	notify_manager("READY=1");
	if (config->has_audit)
		audit_process("serverStart", "success");
	run_loop(service);
	notify_manager("STOPPING=1");
	if (config->has_audit)
		audit_process("serverStop", "invoked");
	if (options->pid_fd >= 0)
		(void)!ftruncate(options->pid_fd, 0); /* the server may not remove it */
	else if (options->pid_file)
		(void)unlink(options->pid_file); /* somebody may have done that already */
	return 0;
}

static int serve(const struct config *config, const struct command_line *options)
{
	struct service service = {0};
	struct error why;
	int status = EXIT_REFUSED;
	int error = loop_init(&service.loop);

	if (error < 0) {
		background_report(EXIT_FAILED, "the event loop can't be created");
		return EXIT_FAILED;
	}
	if (options->port_fd >= 0 && config->client_port < 0 && !config->mount.fd) {
		(void)loop_release(&service.loop); /* nothing is on it */
		background_report(EXIT_REFUSED, "clientPort is missing, which a mount of this "
						"server needs");
		return EXIT_REFUSED;
	}
	error = driver_open(&service.loop, config, &service.driver, &why);
	if (error < 0) {
		background_report(EXIT_REFUSED, why.text);
	} else {
		status = run(&service, config, options);
		if (driver_close(service.driver) < 0)
			status = EXIT_FAILED;
		stop_watching(&service);
	}
	if (loop_release(&service.loop) < 0)
		log_error("zkfsd", "a handle was left on the loop");
	if (status == 0)
		log_info("zkfsd", "shut down cleanly");
	return status;
}

/* ---- configurations ---- */

static int load_embedded(struct config *config, const struct command_line *options)
{
	char *text =
		mem_printf("clientPort=0\nclientPortAddress=127.0.0.1\nmaxClientCnxns=0\n"
			   "history.showAuthors=true\n"
			   "extendedTypesEnabled=true\nznode.ttl.checkIntervalMs=1000\n"
			   "tickTime=2000\n4lw.commands.whitelist=*\nadmin.enableServer=false\n");
	const char *flags = getenv("SERVER_JVMFLAGS"); /* from the options of zkfs */
	int error = flags ? config_parse_jvm_flags(config, flags) : 0;

	if (error == 0)
		error = config_parse(config, "--embedded", text, strlen(text));
	free(text);
	if (error < 0)
		return error;
	/* Not by the text: a directory's name may hold anything. */
	config->data_dir = mem_strdup(options->embedded_dir);
	return config_check(config);
}

static void log_warnings(const struct config *config)
{
	for (size_t i = 0; i < config->warning_count; i++)
		log_warn("config", "%s", config->warnings[i]);
}

/* Root's zkfs trusts the names of its files, so they are sent before the user has any influence. */
static int load_as_user(struct config *config, struct command_line *options)
{
	const char *named = getenv("ZOO_LOG_DIR");
	char *log_dir = named && *named ? workdir_path(named) : NULL;
	struct run_as how = {.creates_data = true, .log_dir = options->foreground ? NULL : log_dir};
	int error;

	disk_distrust_links();
	if (options->mount_keeps_log) {
		if (log_dir && run_as_controls(config, log_dir))
			how.log_dir = log_dir;
		else if (log_dir)
			(void)data_dir_make(log_dir); /* zkfs warns if it can't write there */
		(void)tell_files(config,
				 options->port_fd); /* tell_mount fails too, and reports it */
	}
	if (options->pid_file && run_as_controls(config, options->pid_file))
		how.pid_file = options->pid_file;
	else if (options->pid_file)
		options->pid_fd = disk_open_to_write(options->pid_file, 0, 0644);
	error = run_as_load_rest(config, &how);
	free(log_dir);
	return error;
}

/* Refuses a configuration whose files the server would lose. */
static int check_needs(struct config *config, const struct command_line *options)
{
	struct needs needs = {.mount_point = getenv(NEEDS_MOUNT_VARIABLE)};
	char *log_file = background_log_name();

	config_declare_needs(config, &needs);
	needs_add(&needs, "the pid file", options->pid_file);
	if (options->mount_keeps_log)
		needs_add(&needs, "the pid file (ZOOPIDFILE)", getenv("ZOOPIDFILE"));
	if (options->mount_keeps_log || !options->foreground)
		needs_add(&needs, "the log file (ZOO_LOG_DIR)", log_file);
	free(log_file);
	if (!needs.is_hidden && config_check_workdir(config, &needs.why) == 0)
		return 0;
	config->error = mem_strdup(needs.why.text);
	return -EINVAL;
}

static int load_file(struct config *config, struct command_line *options)
{
	int error = config_load_main(config, options->operands[0], getenv("SERVER_JVMFLAGS"));

	if (error == 0)
		error = check_needs(config, options); /* before any of those files is touched */
	if (error < 0)
		return error;
	return config->run_as ? load_as_user(config, options) : run_as_load_rest(config, NULL);
}

static int load_config(struct config *config, struct command_line *options)
{
	int error;

	if (options->embedded_dir)
		error = load_embedded(config, options);
	else
		error = load_file(config, options);
	config->mount = options->mount;
	if (error == 0)
		error = check_needs(config, options);
	if (error == 0)
		log_warnings(config);
	return error;
}

static int check_limits(struct error *ret_error)
{
	struct rlimit size;

	if (getrlimit(RLIMIT_FSIZE, &size) == 0 && size.rlim_cur != RLIM_INFINITY) {
		error_set(ret_error, -EFBIG,
			  "files are limited to %llu bytes, and the server exits when a database "
			  "needs more; raise the limit with 'ulimit -f' or LimitFSIZE",
			  (unsigned long long)size.rlim_cur);
		if (size.rlim_cur < FILE_SIZE_MIN)
			return -EFBIG;
		log_warn("zkfsd", "%s", ret_error->text);
	}
	return inherited_check_daemon(ret_error);
}

static int start(struct command_line *options)
{
	struct config config;
	struct error why;
	int status;

	inherited_repair_daemon();
	/* The server of a mount has no terminal, and ends with that mount. */
	if (options->mount.fd)
		(void)signal(SIGHUP, SIG_IGN); /* It cannot fail. */
	if (options->foreground)
		daemon_exit_at_stop_signals();
	log_signals_ignore();
	log_set_level(options->log_level);
	if (options->logs_json)
		log_use_json();
	if (check_limits(&why) < 0) {
		background_report(EXIT_REFUSED, why.text);
		return EXIT_REFUSED;
	}
	config_init(&config);
	if (load_config(&config, options) < 0) {
		background_report(EXIT_REFUSED, config.error); /* in the foreground still */
		config_release(&config);
		return EXIT_REFUSED;
	}
	if (!options->foreground) {
		background_keep_log_in(config.data_dir);
		background_enter();
		log_warnings(&config); /* in the log, too */
	}
	(void)inherited_raise_file_limit(RLIM_INFINITY); /* the driver warns of a low limit */
	memory_tune();
	/* Logins of servers share libuv's threads with requests for OCSP and revocation lists. */
	if (config_is_ensemble(&config))
		(void)setenv("UV_THREADPOOL_SIZE", WORKER_THREADS, 0); /* fails without memory */
	status = serve(&config, options);
	config_release(&config);
	return status;
}

/* ---- commands ---- */

static int run_by_hand(const struct command_line *options)
{
	switch (options->what) {
	case OPTION_BACKUP:
		return by_hand_backup(options->dir, options->has_when ? &options->when : NULL,
				      options->operands[0]);
	case OPTION_SALVAGE:
		return by_hand_salvage(options->dir, options->operands[0]);
	case OPTION_RESTORE:
	case OPTION_RECOVER:
		return by_hand_restore(options->dir, options->epoch_min, options->operands[0]);
	case OPTION_MARK_CURRENT:
		return by_hand_mark_current(options->operands[0]);
	case OPTION_IMPORT:
		return by_hand_import(options->dir, options->operands[0]);
	case OPTION_EXPORT:
		return by_hand_export(options->dir, options->operands[0]);
	default:
		return by_hand_verify(options->operands[0]);
	}
}

static int run_command(struct command_line *options)
{
	switch (options->what) {
	case 0:
		return start(options);
	case OPTION_STATUS:
		return status_print(options->operands[0]);
	case OPTION_CHECK:
		return check_print(options->operands[0], options->is_strict);
	case OPTION_GET:
		return check_print_key(options->operands[0], options->key);
	case OPTION_LOG:
		return log_print(options->operands);
	case OPTION_DUMP:
		return dump_print(options->dir, options->operands[0]);
	case OPTION_VERSION:
		printf("zkfsd %s (Zookeeper version: %s)\n", PACKAGE_VERSION, fourletter_version());
		return 0;
	case 'h':
		fputs(command_line_usage, stdout);
		return 0;
	default:
		return run_by_hand(options);
	}
}

int main(int argc, char **argv)
{
	struct command_line options;
	struct error why;
	int status = EXIT_USAGE;

	if (inherited_repair(&why) < 0) {
		fprintf(stderr, "zkfsd: %s\n", why.text);
		return EXIT_REFUSED;
	}
	workdir_init();
	if (command_line_parse(&options, argc, argv, &why) == 0)
		status = run_command(&options);
	else
		command_line_complain(&why);
	free(options.pid_file);
	return status;
}
