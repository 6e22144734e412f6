#ifndef CLI_SETTINGS_H
#define CLI_SETTINGS_H

#include "src/base/error.h"
#include "src/base/msec.h"

/* The command line of zkcli. */
enum { SETTINGS_INVALID = 2 }; /* ServiceUtils: ExitCode.INVALID_INVOCATION */

struct settings {
	const char *server; /* or NULL */
	msec_t timeout_ms;
	bool takes_read_only;
	bool waits_for_connection;
	bool is_quiet; /* nothing but what the commands say */
	bool stops_at_failure;
	bool is_help;
	bool is_version;
	const char *auth_file;   /* or NULL */
	const char *config_path; /* of -client-configuration, or NULL */
	const char *flags;       /* Java's options, or NULL */
	char **command;          /* what it is to run; NULL: what it reads */
	int command_count;
};

/* flags: $CLIENT_JVMFLAGS, or NULL. 0, or an exit status with a sentence. */
int settings_read(struct settings *settings, int argc, char **argv, const char *flags,
		  struct error *ret_error);

#endif
