#ifndef REPLICA_ZKFSD_RUN_AS_H
#define REPLICA_ZKFSD_RUN_AS_H

#include "replica/config/configuration.h"

/*
 * runAs=USER: a process that root has started becomes that user, and confines its writes to its own
 * directories. It must have no threads yet, and must have read nothing that the user can write.
 *
 * Root's commands, such as --restore, become the user too, so that even an interrupted one leaves
 * no file of root's. They keep CAP_DAC_OVERRIDE to reach backups in directories of root's.
 */
struct run_as {
	bool is_command;   /* false for a server and for --check */
	bool creates_data; /* missing data directories are created */
	/* Further places to write to. Each is absolute, or NULL. */
	const char *log_dir;
	const char *pid_file;
	const char *operand; /* a command's directory, which may not exist yet */
};

/* Takes the place of config_load_rest, and fails like it. Without runAs, how may be NULL. */
int run_as_load_rest(struct config *config, const struct run_as *how);
/* Takes the place of config_load. */
int run_as_load(struct config *config, const char *file, const struct run_as *how);

/* Whether this absolute path leads through a directory that is, or will be, the user's. */
bool run_as_controls(const struct config *config, const char *path);

#endif
