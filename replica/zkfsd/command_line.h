#ifndef REPLICA_ZKFSD_COMMAND_LINE_H
#define REPLICA_ZKFSD_COMMAND_LINE_H

#include "replica/config/configuration.h"
#include "src/base/error.h"
#include "src/base/log.h"
#include "src/zk/when.h"

/*
 * The command line of zkfsd, which zkfsd(8) describes. A parent process, such as zkfs of any
 * release, relies on these options:
 *
 *	--control-fd N  The server shuts down when the other end of this pipe is closed.
 *	--port-fd N     Once it listens, the server writes one line: its own client address,
 *	                HOST:PORT, and those of the other members, separated by commas.
 *	--mount-fd N    It also serves its own user and root on this TCP socket, which is bound
 *	                to 127.0.0.1.
 *	--mount-tls     It accepts TLS there too, and the line has the others' secure ports.
 *	--mount-log     It first writes "log-file NAME" and "pid-file NAME" to --port-fd. With
 *	                runAs, the line "drops-root" precedes them.
 */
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
	OPTION_SALVAGE,
	OPTION_RESTORE,
	OPTION_RECOVER,
	OPTION_MARK_CURRENT,
	OPTION_EPOCH,
	OPTION_AT,
	OPTION_CHECK,
	OPTION_STRICT,
	OPTION_GET,
	OPTION_DUMP,
	OPTION_LOG_LEVEL,
	OPTION_LOG_FORMAT
};

struct command_line {
	int what; /* an option that is a command of its own, or 0 */
	char **operands;
	int operand_count;
	const char *key;   /* of --get */
	const char *dir;   /* of --backup, --salvage, --restore, --import, --export and --dump */
	int64_t epoch_min; /* of --restore and --recover; 0: none */
	bool has_when;     /* --at, of --backup */
	struct zk_when when;
	bool is_strict; /* of --check */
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

extern const char command_line_usage[];

/* Returns 0 if the options and operands fit together, or -EINVAL. The caller frees pid_file. */
int command_line_parse(struct command_line *options, int argc, char **argv,
		       struct error *ret_error);

/* Prints the error and the synopsis to standard error. */
void command_line_complain(const struct error *why);

#endif
