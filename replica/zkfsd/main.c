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
#include <fcntl.h>
#include <getopt.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "replica/config/config_needs.h"
#include "replica/config/configuration.h"
#include "replica/data/restore.h"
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
#include "replica/zkfsd/log_print.h"
#include "replica/zkfsd/run_as.h"
#include "replica/zkfsd/status.h"
#include "src/base/disk.h"
#include "src/base/inherited.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/base/workdir.h"
#include "src/io/log_signals.h"
#include "src/io/loop.h"
#include "src/sasl/kerberos_files.h"

#define WORKER_THREADS "16"

enum { EXIT_USAGE = 1, EXIT_FAILED = 1, EXIT_REFUSED = 2 };
enum { DESCRIPTORS_MIN = 32 /* to start; replica/driver/descriptors.h shares out the rest */ };

struct options {
	int what; /* an option that is a command of its own, or 0 */
	char **operands;
	int operand_count;
	const char *dir;   /* of --backup, --restore, --import and --export */
	int64_t epoch_min; /* of --restore and --recover; 0: none */
	bool has_when;     /* --at, of --backup */
	struct zk_when when;
	const char *embedded_dir;
	bool foreground;
	bool logs_json;
	enum log_level log_level;
	int control_fd; /* -1: none */
	int port_fd;
	struct config_mount mount;
	bool mount_keeps_log;
	char *pid_file; /* absolute; NULL: none */
	int pid_fd;     /* that file, if it was opened before runAs took effect; else negative */
};

static const char usage[] =
	"usage: zkfsd [-f] [--pid-file FILE] [--log-format text|json]\n"
	"             [--log-level LEVEL] zoo.cfg\n"
	"       zkfsd --embedded DIR [--public] [--control-fd N] [--port-fd N]\n"
	"       zkfsd --status | --check | --verify zoo.cfg\n"
	"       zkfsd --backup DIR [--at WHEN] zoo.cfg\n"
	"       zkfsd --import DIR | --export DIR zoo.cfg\n"
	"       zkfsd --restore SOURCE | --recover [--epoch N] zoo.cfg\n"
	"       zkfsd --verify SOURCE\n"
	"       zkfsd --downgrade zoo.cfg | DIR\n"
	"       zkfsd --log FILE...\n"
	"       zkfsd --version | --help\n"
	"\n"
	"Run a server:\n"
	"  -f, --foreground     stay in the foreground, and log to standard error\n"
	"  --pid-file FILE      write the process ID to FILE\n"
	"  --log-format FORMAT  text (default), or json for one JSON object per line\n"
	"  --log-level LEVEL    error, warn, info (default) or debug; SIGUSR1 makes a\n"
	"                       running server log more, and SIGUSR2 less\n"
	"  --embedded DIR       run a standalone server with its data in DIR, in the\n"
	"                       foreground, on a free port of 127.0.0.1\n"
	"  --public             with --embedded: accept all local users, not only the\n"
	"                       server's user and root\n"
	"\n"
	"Inspect a server:\n"
	"  --status             print the role of the running server\n"
	"  --check              test the configuration, and print it with all defaults\n"
	"  --verify             check and summarize a stopped server's data, or SOURCE\n"
	"  --log FILE...        print the transactions in these log segments\n"
	"\n"
	"Copy or replace its data:\n"
	"  --backup DIR         copy the data of a running or stopped server to DIR\n"
	"  --at WHEN            with --backup: copy the tree as it was at a zxid (0x1a),\n"
	"                       a time (2026-12-24T18:00:00Z) or an age (10m)\n"
	"  --restore SOURCE     replace a stopped server's data with SOURCE: a backup,\n"
	"                       a snapshot file or a version-2 directory\n"
	"  --recover            continue from this stopped server's data after a quorum\n"
	"                       of disks is lost; acknowledged writes may be missing\n"
	"  --epoch N            with --restore or --recover: continue from epoch N or later\n"
	"  --import DIR         convert the Apache ZooKeeper data in DIR/version-2\n"
	"  --export DIR         write the data to DIR/version-2 for Apache ZooKeeper\n"
	"  --downgrade          convert a stopped server's data, or the data directory or\n"
	"                       backup DIR, to the format of zkfsd 0.1.0\n"
	"\n"
	"For programs that start a server, such as zkfs:\n"
	"  --control-fd N       stop when the pipe at descriptor N is closed\n"
	"  --port-fd N          write the client addresses to descriptor N when listening\n"
	"  --mount-fd N         also serve the server's user and root on TCP socket N\n"
	"  --mount-tls          accept TLS on that socket too\n"
	"  --mount-log          first write the log and pid file names to --port-fd\n"
	"\n"
	"  --version            print the version\n"
	"  -h, --help           print this help\n"
	"\n"
	"See zkfsd(8) and zoo.cfg(5).\n";

/* ---- what ends it ---- */

struct service {
	struct loop loop;
	struct driver *driver;
	uv_signal_t signals[3];
	struct log_signals log_signals;
	uv_pipe_t control;
	bool has_control;
};

static void on_signal(uv_signal_t *handle, int number)
{
	struct service *service = handle->data;

	driver_stop(service->driver);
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
		      const struct options *options)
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

static int write_pid_file(const struct options *options)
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
static int run(struct service *service, const struct config *config, const struct options *options)
{
	watch_signals(service);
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
	loop_run(&service->loop);
	notify_manager("STOPPING=1");
	if (config->has_audit)
		audit_process("serverStop", "invoked");
	if (options->pid_fd >= 0)
		(void)!ftruncate(options->pid_fd, 0); /* the server may not remove it */
	else if (options->pid_file)
		(void)unlink(options->pid_file); /* somebody may have done that already */
	return 0;
}

static int serve(const struct config *config, const struct options *options)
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

static int load_embedded(struct config *config, const struct options *options)
{
	char *text =
		mem_printf("clientPort=0\nclientPortAddress=127.0.0.1\nmaxClientCnxns=0\n"
			   "history.showAuthors=true\n"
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
static int load_as_user(struct config *config, struct options *options)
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

/* Refuses a configuration whose files the mount of zkfs would hide. */
static int check_needs(struct config *config, const struct options *options)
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
	if (!needs.is_hidden)
		return 0;
	config->error = mem_strdup(needs.why.text);
	return -EINVAL;
}

static int load_file(struct config *config, struct options *options)
{
	int error = config_load_main(config, options->operands[0], getenv("SERVER_JVMFLAGS"));

	if (error == 0)
		error = check_needs(config, options); /* before any of those files is touched */
	if (error < 0)
		return error;
	return config->run_as ? load_as_user(config, options) : config_load_rest(config);
}

static int load_config(struct config *config, struct options *options)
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

static int start(struct options *options)
{
	struct config config;
	int status;

	inherited_repair_daemon();
	kerberos_files_resolve_variables();
	log_signals_ignore();
	log_set_level(options->log_level);
	if (options->logs_json)
		log_use_json();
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

/* ---- the command line ---- */

/* An open descriptor. */
static bool parse_fd(const char *text, int *ret_fd)
{
	char *end;
	long fd = strtol(text, &end, 10);

	if (!*text || *end || fd < 0 || fd > INT_MAX || fcntl((int)fd, F_GETFD) < 0)
		return false;
	inherited_keep((int)fd);
	*ret_fd = (int)fd;
	return true;
}

static bool is_tcp_socket(int fd)
{
	return fd > STDERR_FILENO && uv_guess_handle(fd) == UV_TCP;
}

/* Decimal, or hexadecimal after 0x, as zxids are printed. */
static bool parse_epoch(const char *text, int64_t *ret_epoch)
{
	char *end;
	long long epoch = strtoll(text, &end, strncmp(text, "0x", 2) == 0 ? 16 : 10);

	if (*end || epoch < 1 || epoch > RESTORE_EPOCH_MAX) {
		fprintf(stderr, "zkfsd: --epoch takes a number from 1 to %d\n", RESTORE_EPOCH_MAX);
		return false;
	}
	*ret_epoch = epoch;
	return true;
}

static bool parse_when(const char *text, struct zk_when *ret_when)
{
	if (zk_when_parse(bytes_of_text(text), ret_when) == 0)
		return true;
	fputs("zkfsd: --at takes " ZK_WHEN_FORMS "\n", stderr);
	return false;
}

enum {
	OPTION_EMBEDDED = 256,
	OPTION_CONTROL_FD,
	OPTION_PORT_FD,
	OPTION_PUBLIC,
	OPTION_MOUNT_FD,
	OPTION_MOUNT_TLS,
	OPTION_MOUNT_LOG,
	OPTION_LOG,
	OPTION_VERSION,
	OPTION_PID_FILE,
	OPTION_STATUS,
	OPTION_IMPORT,
	OPTION_EXPORT,
	OPTION_VERIFY,
	OPTION_BACKUP,
	OPTION_RESTORE,
	OPTION_RECOVER,
	OPTION_DOWNGRADE,
	OPTION_EPOCH,
	OPTION_AT,
	OPTION_CHECK,
	OPTION_LOG_LEVEL,
	OPTION_LOG_FORMAT
};

static const struct option known_options[] = {
	{"foreground", no_argument, NULL, 'f'},
	{"embedded", required_argument, NULL, OPTION_EMBEDDED},
	{"control-fd", required_argument, NULL, OPTION_CONTROL_FD},
	{"port-fd", required_argument, NULL, OPTION_PORT_FD},
	{"public", no_argument, NULL, OPTION_PUBLIC},
	{"mount-fd", required_argument, NULL, OPTION_MOUNT_FD},
	{"mount-tls", no_argument, NULL, OPTION_MOUNT_TLS},
	{"mount-log", no_argument, NULL, OPTION_MOUNT_LOG},
	{"pid-file", required_argument, NULL, OPTION_PID_FILE},
	{"status", no_argument, NULL, OPTION_STATUS},
	{"import", required_argument, NULL, OPTION_IMPORT},
	{"export", required_argument, NULL, OPTION_EXPORT},
	{"verify", no_argument, NULL, OPTION_VERIFY},
	{"backup", required_argument, NULL, OPTION_BACKUP},
	{"restore", required_argument, NULL, OPTION_RESTORE},
	{"recover", no_argument, NULL, OPTION_RECOVER},
	{"downgrade", no_argument, NULL, OPTION_DOWNGRADE},
	{"epoch", required_argument, NULL, OPTION_EPOCH},
	{"at", required_argument, NULL, OPTION_AT},
	{"check", no_argument, NULL, OPTION_CHECK},
	{"log", no_argument, NULL, OPTION_LOG},
	{"log-format", required_argument, NULL, OPTION_LOG_FORMAT},
	{"log-level", required_argument, NULL, OPTION_LOG_LEVEL},
	{"version", no_argument, NULL, OPTION_VERSION},
	{"help", no_argument, NULL, 'h'},
	{0},
};

/* False: the usage is the answer. */
static bool parse_options(int argc, char **argv, struct options *options)
{
	int option;

	while ((option = getopt_long(argc, argv, "fh", known_options, NULL)) != -1) {
		switch (option) {
		case 'f':
			options->foreground = true;
			break;
		case OPTION_EMBEDDED:
			options->embedded_dir = optarg;
			options->mount.is_embedded = true;
			options->foreground = true;
			break;
		case OPTION_CONTROL_FD:
			if (!parse_fd(optarg, &options->control_fd))
				return false;
			break;
		case OPTION_PORT_FD:
			if (!parse_fd(optarg, &options->port_fd))
				return false;
			break;
		case OPTION_PUBLIC:
			options->mount.is_public = true;
			break;
		case OPTION_MOUNT_FD:
			if (!parse_fd(optarg, &options->mount.fd) ||
			    !is_tcp_socket(options->mount.fd))
				return false;
			break;
		case OPTION_MOUNT_TLS:
			options->mount.has_tls = true;
			break;
		case OPTION_MOUNT_LOG:
			options->mount_keeps_log = true;
			break;
		case OPTION_LOG_FORMAT:
			options->logs_json = strcmp(optarg, "json") == 0;
			if (!options->logs_json && strcmp(optarg, "text") != 0)
				return false;
			break;
		case OPTION_LOG_LEVEL:
			if (!log_parse_level(optarg, &options->log_level))
				return false;
			break;
		case OPTION_PID_FILE:
			free(options->pid_file);
			options->pid_file =
				workdir_path(optarg); /* the server leaves this directory */
			break;
		case OPTION_EPOCH:
			if (!parse_epoch(optarg, &options->epoch_min))
				return false;
			break;
		case OPTION_AT:
			options->has_when = true;
			if (!parse_when(optarg, &options->when))
				return false;
			break;
		case OPTION_BACKUP:
		case OPTION_RESTORE:
		case OPTION_IMPORT:
		case OPTION_EXPORT:
			options->dir = optarg;
			options->what = option;
			break;
		case OPTION_LOG:
		case OPTION_RECOVER:
		case OPTION_DOWNGRADE:
		case OPTION_VERIFY:
		case OPTION_STATUS:
		case OPTION_CHECK:
		case OPTION_VERSION:
		case 'h':
			options->what = option;
			break;
		default:
			return false;
		}
	}
	options->operands = argv + optind;
	options->operand_count = argc - optind;
	if (options->mount.is_public && !options->mount.is_embedded)
		return false;
	if (options->has_when && options->what != OPTION_BACKUP)
		return false;
	if (options->what == OPTION_RECOVER)
		return !options->dir;
	return options->epoch_min == 0 || options->what == OPTION_RESTORE;
}

static int complain(void)
{
	fputs(usage, stderr);
	return EXIT_USAGE;
}

static int run_by_hand(const struct options *options)
{
	/* An unset variable in a script must not stand for the current directory. */
	if (options->operand_count != 1 || (options->dir && !*options->dir))
		return complain();
	switch (options->what) {
	case OPTION_BACKUP:
		return by_hand_backup(options->dir, options->has_when ? &options->when : NULL,
				      options->operands[0]);
	case OPTION_RESTORE:
	case OPTION_RECOVER:
		return by_hand_restore(options->dir, options->epoch_min, options->operands[0]);
	case OPTION_IMPORT:
		return by_hand_import(options->dir, options->operands[0]);
	case OPTION_EXPORT:
		return by_hand_export(options->dir, options->operands[0]);
	case OPTION_DOWNGRADE:
		return by_hand_downgrade(options->operands[0]);
	default:
		return by_hand_verify(options->operands[0]);
	}
}

int main(int argc, char **argv)
{
	struct options options = {
		.control_fd = -1, .port_fd = -1, .pid_fd = -1, .log_level = LOG_LEVEL_INFO};
	struct error why;
	int status;

	if (inherited_repair(DESCRIPTORS_MIN, &why) < 0) {
		fprintf(stderr, "zkfsd: %s\n", why.text);
		return EXIT_REFUSED;
	}
	workdir_init();
	if (!parse_options(argc, argv, &options))
		return complain();
	switch (options.what) {
	case OPTION_STATUS:
		return options.operand_count == 1 ? status_print(options.operands[0]) : complain();
	case OPTION_BACKUP:
	case OPTION_IMPORT:
	case OPTION_EXPORT:
	case OPTION_RESTORE:
	case OPTION_RECOVER:
	case OPTION_DOWNGRADE:
	case OPTION_VERIFY:
		return run_by_hand(&options);
	case OPTION_CHECK:
		return options.operand_count == 1 ? check_print(options.operands[0]) : complain();
	case OPTION_LOG:
		return options.operand_count > 0 ? log_print(options.operands) : complain();
	case OPTION_VERSION:
		printf("zkfsd %s (Zookeeper version: %s)\n", PACKAGE_VERSION, fourletter_version());
		return 0;
	case 'h':
		fputs(usage, stdout);
		return 0;
	}
	if (options.operand_count != (options.embedded_dir ? 0 : 1))
		return complain();
	status = start(&options);
	free(options.pid_file);
	return status;
}
