#include "fs/mount_flags.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <unistd.h>

#include "fs/events/inject.h"
#include "fs/host/mountpoint.h"
#include "fs/host/new_calls.h"
#include "fs/request/trace.h"
#include "src/base/log.h"
#include "src/base/mem.h"

/* The commands of a remount, and the bits of their result. */
enum { MAKE_WRITABLE = _IO('z', 0xe0), MAKE_READ_ONLY = _IO('z', 0xe1) };
enum { WAS_READ_ONLY = 1, MAY_FLAG_READ_ONLY = 2 };

/* The result of this command is 1 if the mount has another setting for the option. */
struct comparison {
	char name[32];
	uint64_t hash; /* fs_options_hash */
};
#define COMPARE_OPTION _IOW('z', 0xe2, struct comparison)

/* libfuse takes its mount options as text; a comma within one is written "\,". */
char *mount_flags_text(const struct fs_options *options)
{
	struct buf text;
	char *result;

	buf_init(&text, 64 << 10);
	buf_append_text(&text, "nosuid,nodev,default_permissions,subtype=zkfs,fsname=");
	for (const char *at = options->fsname; *at; at++) {
		if (*at == ',' || *at == '\\')
			buf_append(&text, "\\", 1);
		buf_append(&text, at, 1);
	}
	if (options->noexec)
		buf_append_text(&text, ",noexec");
	if (options->read_only && !options->inotify)
		buf_append_text(&text, ",ro");
	if (options->auto_unmount)
		buf_append_text(&text, ",auto_unmount");
	if (options->allow_root)
		buf_append_text(&text, ",allow_root");
	if (options->allow_other)
		buf_append_text(&text, ",allow_other");
	result = mem_dup(text.data, text.size);
	buf_release(&text);
	return result;
}

/* The notifier runs as the same user, so it has a clone if this process can make one. */
static bool may_flag_read_only(const struct fs *fs)
{
	int clone;

	if (inject_off_reason(fs))
		return true;
	clone = new_open_tree_clone("/proc");
	if (clone < 0)
		return errno ==
		       EINVAL; /* permitted, but a container has locked mounts below /proc */
	(void)close(clone);    /* nothing was written */
	return true;
}

/* flags has MS_BIND to change this mount point alone. The kernel keeps the atime flags. */
static int set_flags(const struct fs_options *options, unsigned long flags)
{
	flags |= MS_REMOUNT | MS_NOSUID | MS_NODEV;
	if (options->noexec)
		flags |= MS_NOEXEC;
	if (options->nosymfollow)
		flags |= MS_NOSYMFOLLOW;
	return mount(NULL, options->dir, NULL, flags, NULL) < 0 ? -errno : 0;
}

int mount_flags_apply(const struct fs *fs, struct error *ret_error)
{
	const struct fs_options *options = fs->options;
	bool is_flagged = options->read_only && may_flag_read_only(fs);
	int error = 0;

	if (is_flagged || options->nosymfollow)
		error = set_flags(options, MS_BIND | (is_flagged ? MS_RDONLY : 0));
	if (error && options->nosymfollow)
		return error_set(ret_error, error, "can't set nosymfollow at %s: %s; it needs root",
				 options->dir, strerror(-error));
	return 0; /* ro is enforced without its flag, too */
}

/*
 * fusermount3 wakes up when its socket to this process closes, and then unmounts only if opening
 * the mount point fails with ENOTCONN. If the FUSE device is released after the socket, that open
 * can fail with ECONNABORTED instead, and the dead mount stays. The kernel releases the files of a
 * killed process from the highest descriptor down, so a high copy makes the device go first.
 */
int mount_flags_keep_auto_unmount(const struct fs *fs)
{
	enum { ABOVE_THE_SOCKET = 255 };

	if (!fs->options->auto_unmount)
		return -1;
	return fcntl(fuse_session_fd(fs->fuse), F_DUPFD_CLOEXEC, ABOVE_THE_SOCKET);
}

/* ---- remount ---- */

static bool differs(const struct fs_options *options, struct bytes input)
{
	struct comparison comparison;

	memcpy(&comparison, input.data, sizeof(comparison));
	comparison.name[sizeof(comparison.name) - 1] = '\0';
	return comparison.hash != fs_options_hash(options, comparison.name);
}

void mount_flags_ioctl(struct fs *fs, fuse_req_t fuse, unsigned command, struct bytes input)
{
	bool compares = command == COMPARE_OPTION && bytes_size(input) == sizeof(struct comparison);
	uid_t user = fuse_req_ctx(fuse)->uid;
	int result = fs->kernel.is_read_only ? WAS_READ_ONLY : 0;

	/* libfuse fails for a caller that is gone. */
	if (command != MAKE_WRITABLE && command != MAKE_READ_ONLY && !compares) {
		trace_end(&fs->handoff.trace, ENOTTY);
		(void)fuse_reply_err(fuse, ENOTTY);
	} else if (user != 0 && user != geteuid()) {
		trace_end(&fs->handoff.trace, EPERM);
		(void)fuse_reply_err(fuse, EPERM);
	} else if (compares) {
		(void)fuse_reply_ioctl(fuse, differs(fs->options, input), NULL, 0);
	} else {
		fs->kernel.is_read_only = command == MAKE_READ_ONLY;
		log_info("mount", "%s is remounted %s", fs->options->dir,
			 fs->kernel.is_read_only ? "read-only" : "read-write");
		(void)fuse_reply_ioctl(
			fuse, result | (may_flag_read_only(fs) ? MAY_FLAG_READ_ONLY : 0), NULL, 0);
	}
}

static bool is_changeable(const char *name)
{
	static const char *const names[] = {"remount", "ro",        "rw",         "exec",
					    "noexec",  "symfollow", "nosymfollow"};

	for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++)
		if (strcmp(names[i], name) == 0)
			return true;
	return false;
}

/* Finds a given option that the mount has with another setting, and can't change. */
static int find_conflict(int status_fd, const struct fs_options *options, const char **ret_name)
{
	for (size_t i = 0; i < options->given_count; i++) {
		const char *name = options->given[i];
		struct comparison comparison = {.hash = fs_options_hash(options, name)};
		int result;

		(void)snprintf(comparison.name, sizeof(comparison.name), "%s", name); /* it fits */
		result = is_changeable(name) ? 0 : ioctl(status_fd, COMPARE_OPTION, &comparison);
		if (result < 0)
			return -errno;
		if (result > 0) {
			*ret_name = name;
			break;
		}
	}
	return 0;
}

static int remount_by(int status_fd, const struct fs_options *options)
{
	int result = ioctl(status_fd, options->read_only ? MAKE_READ_ONLY : MAKE_WRITABLE);
	unsigned long flags = 0;
	int error;

	if (result < 0)
		return -errno;
	if (options->read_only)
		flags = MS_BIND | (result & MAY_FLAG_READ_ONLY ? MS_RDONLY : 0);
	error = set_flags(options, flags);
	if (error) /* if this fails too, the mount is gone */
		(void)ioctl(status_fd, result & WAS_READ_ONLY ? MAKE_READ_ONLY : MAKE_WRITABLE);
	return error;
}

int mount_flags_remount(const struct fs_options *options, struct error *ret_error)
{
	const char *conflict = NULL;
	char *name;
	int error;
	int fd;

	if (!mountpoint_is_zkfs(options->dir))
		return error_set(ret_error, FS_EXIT_MOUNT, "%s is not a zkfs mount", options->dir);
	name = mem_printf("%s/.zkfs/status", options->dir);
	fd = open(name, O_RDONLY | O_CLOEXEC);
	error = fd < 0 ? -errno : find_conflict(fd, options, &conflict);
	if (!error && !conflict)
		error = remount_by(fd, options);
	free(name);
	if (fd >= 0)
		(void)close(fd); /* nothing was written */
	if (conflict)
		return error_set(ret_error, FS_EXIT_MOUNT,
				 "can't remount %s: option '%s' differs from that of the running "
				 "mount; to change it, unmount and mount again",
				 options->dir, conflict);
	if (!error)
		return FS_EXIT_OK;
	return error_set(ret_error, FS_EXIT_MOUNT, "can't remount %s: %s", options->dir,
			 error == -EBUSY ? "a file is open for writing" : strerror(-error));
}
