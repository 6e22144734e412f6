/*
 * zkfs: mount the namespace of a ZooKeeper ensemble. See zkfs(8).
 *
 * The order matters: the helpers are forked while this process has no thread,
 * no loop and no /dev/fuse that they could inherit.
 */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "fs/events/notifier.h"
#include "fs/host/command_line.h"
#include "fs/host/configured.h"
#include "fs/host/invalidator.h"
#include "fs/host/mountpoint.h"
#include "fs/host/options.h"
#include "fs/host/report.h"
#include "fs/mount.h"
#include "fs/mount_flags.h"
#include "fs/server/child.h"
#include "fs/session/secure.h"
#include "src/base/daemon.h"
#include "src/base/inherited.h"
#include "src/base/log.h"
#include "src/base/workdir.h"
#include "src/io/log_signals.h"
#include "src/sasl/kerberos_files.h"

static int check_places(const struct fs_options *options, struct error *ret_error)
{
	int err;

	if (access("/dev/fuse", R_OK | W_OK) < 0)
		return error_set(
			ret_error, FS_EXIT_MOUNT,
			"/dev/fuse: %s; load the module (modprobe fuse), or give a container "
			"--device /dev/fuse, and let this user open it",
			strerror(errno));
	err = mountpoint_clean(options->dir);
	if (err)
		return error_set(ret_error, FS_EXIT_MOUNT,
				 "the dead mount at %s can't be removed: %s; run 'umount -l "
				 "%s' as root",
				 options->dir, strerror(-err), options->dir);
	if (mountpoint_is_zkfs(options->dir))
		return error_set(ret_error, FS_EXIT_MOUNT,
				 "%s is already a zkfs mount; run 'umount %s' first", options->dir,
				 options->dir);
	if (options->source_kind != FS_SOURCE_ENSEMBLE &&
	    mountpoint_is_inside_zkfs(options->source))
		return error_set(ret_error, FS_EXIT_CONFIG,
				 "%s is inside a zkfs mount, which could deadlock; keep "
				 "the replica's data elsewhere",
				 options->source);
	return FS_EXIT_OK;
}

/* The server checks the files that its configuration names. */
static int check_needs(const struct fs_options *options, struct error *ret_error)
{
	struct needs needs = {.mount_point = options->dir};

	if (options->source_kind != FS_SOURCE_ENSEMBLE)
		child_declare_needs(options, &needs);
	secure_declare_needs(options, &needs);
	needs_add(&needs, "the system directory", "/dev");
	needs_add(&needs, "the system directory", "/proc");
	return needs.is_hidden ? error_set(ret_error, FS_EXIT_CONFIG, "%s", needs.why.text)
			       : FS_EXIT_OK;
}

static int run(const struct fs_options *options)
{
	struct helper notifier = {.fd = -1}, invalidator;
	struct report report;
	struct mount_parts parts = {
		.options = options,
		.notifier = &notifier,
		.invalidator = &invalidator,
		.report = &report,
	};
	struct error why;
	int status;

	log_signals_ignore();
	log_set_level(options->log_level);
	report_init(&report, !options->foreground);
	/* A node in the background has no terminal to lose, and its ensemble needs its server. */
	if (!options->foreground) /* The call cannot fail. */
		(void)signal(SIGHUP, options->source_kind == FS_SOURCE_CONFIG ? SIG_IGN : SIG_DFL);
	else
		daemon_exit_at_stop_signals();
	status = invalidator_start(&invalidator);
	if (status < 0) {
		error_set(&why, status, "can't start a helper process: %s", strerror(-status));
		return report_failure(&report, FS_EXIT_MOUNT, why.text);
	}
	if (options->inotify)
		(void)notifier_start(
			&notifier); /* if it fails, .zkfs/status says that inotify is off */
	status = mount_run(&parts);
	helper_stop(&invalidator);
	helper_stop(&notifier);
	return status;
}

/* All that comes before the fork. *ret_done says that there is nothing to mount. */
static int prepare(struct fs_options *options, int argc, char **argv, bool *ret_done,
		   struct error *ret_error)
{
	int status;

	inherited_repair_daemon();
	if (inherited_repair(ret_error) < 0)
		return FS_EXIT_MOUNT;
	workdir_init();
	kerberos_files_resolve_variables();
	status = command_line_parse(options, argc, argv, ret_done, ret_error);
	*ret_done |= options->fake;
	if (status || *ret_done)
		return status;
	if (options->remount) {
		*ret_done = true;
		return mount_flags_remount(options, ret_error);
	}
	if (inherited_check_daemon(ret_error) < 0)
		return FS_EXIT_MOUNT;
	status = check_places(options, ret_error);
	if (!status)
		status = configured_apply(options, ret_error);
	return status ? status : check_needs(options, ret_error);
}

int main(int argc, char **argv)
{
	struct fs_options options = {0};
	struct error why;
	bool done = false;
	int status;

	/* With this variable, libfuse 3.18 would call the handlers on threads of its own. */
	(void)unsetenv("FUSE_URING_ENABLE"); /* the name is valid */
	status = prepare(&options, argc, argv, &done, &why);
	if (status)
		fprintf(stderr, "zkfs: %s\n", why.text);
	else if (!done)
		status = run(&options);
	fs_options_release(&options);
	return status;
}
