#include "replica/zkfsd/command_line.h"

#include <errno.h>
#include <fcntl.h>
#include <getopt.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "replica/data/restore.h"
#include "src/base/inherited.h"
#include "src/base/mistyped.h"
#include "src/base/number.h"
#include "src/base/workdir.h"
#include "src/io/loop.h"

const char command_line_usage[] =
	"usage: zkfsd [-f] [--pid-file FILE] [--log-format text|json]\n"
	"             [--log-level LEVEL] zoo.cfg\n"
	"       zkfsd --embedded DIR [--public] [--control-fd N] [--port-fd N]\n"
	"       zkfsd --status | --check [--strict] | --verify zoo.cfg\n"
	"       zkfsd --get KEY zoo.cfg\n"
	"       zkfsd --backup DIR [--at WHEN] zoo.cfg\n"
	"       zkfsd --import DIR | --export DIR | --salvage DIR zoo.cfg\n"
	"       zkfsd --restore SOURCE | --recover [--epoch N] zoo.cfg\n"
	"       zkfsd --mark-current zoo.cfg\n"
	"       zkfsd --verify SOURCE\n"
	"       zkfsd --salvage DIR SOURCE\n"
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
	"  --strict             with --check: fail for unknown and ineffective settings\n"
	"  --get KEY            print the value that zoo.cfg has for KEY; if KEY ends in\n"
	"                       a dot, print key=value for each key that begins with it\n"
	"  --verify             check and summarize a stopped server's data, or SOURCE\n"
	"  --log FILE...        print the transactions in these log segments\n"
	"\n"
	"Copy or replace its data:\n"
	"  --backup DIR         copy the data of a running or stopped server to DIR\n"
	"  --at WHEN            with --backup: copy the tree as it was at a zxid (0x1a),\n"
	"                       a time (2026-12-24T18:00:00Z) or an age (10m)\n"
	"  --salvage DIR        copy what is intact in damaged data to DIR, as a backup\n"
	"  --restore SOURCE     replace a stopped server's data with SOURCE: a backup,\n"
	"                       a copy of dataDir, a snapshot file or version-2\n"
	"  --recover            continue from this stopped server's data after a quorum\n"
	"                       of disks is lost; acknowledged writes may be missing\n"
	"  --epoch N            with --restore or --recover: continue from epoch N or later\n"
	"  --mark-current       declare that a stopped member's moved directory has all\n"
	"                       of its writes, so that it votes at once\n"
	"  --import DIR         convert the Apache ZooKeeper data in DIR/version-2\n"
	"  --export DIR         write the data to DIR/version-2 for Apache ZooKeeper\n"
	"\n"
	"For other programs, such as zkfs:\n"
	"  --control-fd N       stop when the pipe at descriptor N is closed\n"
	"  --port-fd N          write the client addresses to descriptor N when listening\n"
	"  --mount-fd N         also serve the server's user and root on TCP socket N\n"
	"  --mount-tls          accept TLS on that socket too\n"
	"  --mount-log          first write the log and pid file names to --port-fd\n"
	"  --dump PATH SOURCE   write a subtree of SOURCE for zkcli revert --from\n"
	"\n"
	"  --version            print the version\n"
	"  -h, --help           print this help\n"
	"\n"
	"See zkfsd(8) and zoo.cfg(5).\n";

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
	{"salvage", required_argument, NULL, OPTION_SALVAGE},
	{"restore", required_argument, NULL, OPTION_RESTORE},
	{"recover", no_argument, NULL, OPTION_RECOVER},
	{"mark-current", no_argument, NULL, OPTION_MARK_CURRENT},
	{"epoch", required_argument, NULL, OPTION_EPOCH},
	{"at", required_argument, NULL, OPTION_AT},
	{"check", no_argument, NULL, OPTION_CHECK},
	{"strict", no_argument, NULL, OPTION_STRICT},
	{"get", required_argument, NULL, OPTION_GET},
	{"dump", required_argument, NULL, OPTION_DUMP},
	{"log", no_argument, NULL, OPTION_LOG},
	{"log-format", required_argument, NULL, OPTION_LOG_FORMAT},
	{"log-level", required_argument, NULL, OPTION_LOG_LEVEL},
	{"version", no_argument, NULL, OPTION_VERSION},
	{"help", no_argument, NULL, 'h'},
	{0},
};

/* An open descriptor. */
static bool parse_fd(const char *text, int *ret_fd)
{
	int64_t fd;

	if (!number_parse(text, NUMBER_SPACE | NUMBER_SIGN, 0, INT_MAX, &fd) ||
	    fcntl((int)fd, F_GETFD) < 0)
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
	unsigned syntax = strncmp(text, "0x", 2) == 0 ? NUMBER_HEX : NUMBER_SPACE | NUMBER_SIGN;

	return number_parse(text, syntax, 1, RESTORE_EPOCH_MAX, ret_epoch);
}

static int require(bool is_met, const char *rule, struct error *ret_error)
{
	return is_met ? 0 : error_set(ret_error, -EINVAL, "%s", rule);
}

static int take_value(struct command_line *options, int option, const char *value,
		      struct error *ret_error)
{
	switch (option) {
	case OPTION_EMBEDDED:
		options->embedded_dir = value;
		options->mount.is_embedded = true;
		options->foreground = true;
		return 0;
	case OPTION_CONTROL_FD:
		return require(parse_fd(value, &options->control_fd),
			       "--control-fd takes the number of an open descriptor", ret_error);
	case OPTION_PORT_FD:
		return require(parse_fd(value, &options->port_fd),
			       "--port-fd takes the number of an open descriptor", ret_error);
	case OPTION_MOUNT_FD:
		return require(parse_fd(value, &options->mount.fd) &&
				       is_tcp_socket(options->mount.fd),
			       "--mount-fd takes the number of a TCP socket", ret_error);
	case OPTION_LOG_FORMAT:
		options->logs_json = strcmp(value, "json") == 0;
		return require(options->logs_json || strcmp(value, "text") == 0,
			       "--log-format takes text or json", ret_error);
	case OPTION_LOG_LEVEL:
		return require(log_parse_level(value, &options->log_level),
			       "--log-level takes error, warn, info or debug", ret_error);
	case OPTION_PID_FILE:
		free(options->pid_file);
		options->pid_file = workdir_path(value);
		return 0;
	case OPTION_EPOCH:
		if (parse_epoch(value, &options->epoch_min))
			return 0;
		return error_set(ret_error, -EINVAL, "--epoch takes a number from 1 to %d",
				 RESTORE_EPOCH_MAX);
	case OPTION_GET:
		options->key = value;
		options->what = option;
		return require(*value, "the key of --get is empty", ret_error);
	case OPTION_AT:
		options->has_when = true;
		return require(zk_when_parse(bytes_of_text(value), &options->when) == 0,
			       "--at takes " ZK_WHEN_FORMS, ret_error);
	default:
		options->dir = value;
		options->what = option;
		/* An unset variable in a script must not stand for the current directory. */
		return require(
			*value,
			"the path of --backup, --salvage, --restore, --import or --export is empty",
			ret_error);
	}
}

static void take_flag(struct command_line *options, int option)
{
	if (option == 'f')
		options->foreground = true;
	else if (option == OPTION_PUBLIC)
		options->mount.is_public = true;
	else if (option == OPTION_STRICT)
		options->is_strict = true;
	else if (option == OPTION_MOUNT_TLS)
		options->mount.has_tls = true;
	else if (option == OPTION_MOUNT_LOG)
		options->mount_keeps_log = true;
	else
		options->what = option;
}

static const char *find_conflict(const struct command_line *options)
{
	if (options->mount.is_public && !options->mount.is_embedded)
		return "--public needs --embedded";
	if (options->is_strict && options->what != OPTION_CHECK)
		return "--strict needs --check";
	if (options->has_when && options->what != OPTION_BACKUP)
		return "--at needs --backup";
	if (options->what == OPTION_RECOVER)
		return options->dir ? "--recover can't be combined with another command" : NULL;
	if (options->epoch_min && options->what != OPTION_RESTORE)
		return "--epoch needs --restore or --recover";
	return NULL;
}

static int check_operands(const struct command_line *options, struct error *ret_error)
{
	int count = options->embedded_dir && !options->what ? 0 : 1;

	if (options->what == OPTION_VERSION || options->what == 'h')
		return 0;
	if (options->what == OPTION_LOG)
		return require(options->operand_count > 0, "--log needs a file", ret_error);
	if (options->operand_count == count)
		return 0;
	if (count == 0)
		return require(false, "--embedded takes no zoo.cfg", ret_error);
	if (options->operand_count > 1)
		return error_set(ret_error, -EINVAL, "there are too many operands: '%s' and '%s'",
				 mistyped_option(options->operands[0]).text,
				 mistyped_option(options->operands[1]).text);
	return require(false,
		       options->dir ? "this command needs two paths, of which zoo.cfg is the second"
				    : "the path of zoo.cfg is missing",
		       ret_error);
}

int command_line_parse(struct command_line *options, int argc, char **argv, struct error *ret_error)
{
	const char *conflict;

	*options = (struct command_line){
		.control_fd = -1, .port_fd = -1, .pid_fd = -1, .log_level = LOG_LEVEL_INFO};
	for (int option;
	     (option = mistyped_getopt(argc, argv, "fh", known_options, ret_error)) != -1;) {
		if (option == '?')
			return -EINVAL;
		if (!optarg)
			take_flag(options, option);
		else if (take_value(options, option, optarg, ret_error) < 0)
			return -EINVAL;
	}
	options->operands = argv + optind;
	options->operand_count = argc - optind;
	conflict = find_conflict(options);
	return conflict ? require(false, conflict, ret_error) : check_operands(options, ret_error);
}

void command_line_complain(const struct error *why)
{
	int size = (int)(strstr(command_line_usage, "\n\n") - command_line_usage);

	fprintf(stderr, "zkfsd: %s\n%.*s\n", why->text, size, command_line_usage);
}
