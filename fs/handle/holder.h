#ifndef FS_HOLDER_H
#define FS_HOLDER_H

#include <stdint.h>
#include <sys/types.h>

/*
 * Holders: the processes that still have a descriptor of an open file. The kernel sends FLUSH for
 * every descriptor that is closed, and does not say whether it was the last one. A shell sends one
 * before the first write of a redirection (open, dup2, close). /proc tells the two apart, because
 * the descriptor has left the caller's table before the FLUSH is sent.
 *
 * A descriptor can be with the process that opened the file, or with a process that was started
 * after that. One that was passed over a socket to an older process is not found.
 *
 * The search reads /proc/PID/fdinfo, which never waits for a file system. That does not tell two
 * opens of a file apart, so when in doubt, a descriptor counts.
 */
struct held_file {
	uint64_t ino;   /* as the kernel knows it */
	int flags;      /* of open(2) */
	pid_t last_pid; /* holder_last_pid() at open(2) */
	dev_t device;   /* 0: any */
	off_t position; /* 0: any */
};

/* Whether the descriptors of the two look the same, apart from their positions. */
bool holder_confuses(const struct held_file *one, const struct held_file *other);

/* A search that needs more descriptors than this has no answer. */
enum { HOLDER_DESCRIPTORS_MAX = 16384 };

/* A glance sees only the descriptors below this, where shells keep their redirections. */
enum { HOLDER_GLANCE_MAX = 32 };

struct holders {
	bool can_tell;     /* /proc names the files of descriptors at all */
	bool lacks_inodes; /* it does not, because Linux is older than 5.14 */
	int loadavg;       /* /proc/loadavg, which each open for writing reads; or -1 */
	long mount_id;     /* the latest mnt_id that was not found to be of another device; or -1 */
	pid_t glanced;     /* the thread of the latest glance */
	int fdinfo_dir;    /* its /proc/TID/fdinfo; or -1 */
	int fdinfos[HOLDER_GLANCE_MAX]; /* the files in that; or -1 */
};

void holders_init(struct holders *holders);
void holders_release(struct holders *holders);

/* The process id that was given out last; 0 if that is not known. */
pid_t holder_last_pid(const struct holders *holders);

/* Whether the process was started after the open, or may have been. */
bool holder_is_younger(const struct holders *holders, const struct held_file *file, pid_t process);

struct glance {
	bool holds;           /* a descriptor of the file was found */
	bool has_descriptors; /* any at all */
	bool is_complete;     /* if none was found, there is none */
};

/* Look for a descriptor of the file in one thread, at a cost that does not grow with it. */
struct glance holder_glance(struct holders *holders, const struct held_file *file, pid_t thread);

enum finding { FOUND_NONE, FOUND_HOLDER, FOUND_HIDDEN };

/*
 * Look for a remaining descriptor of the file in the process that closes it, unless that is
 * skipped, in its opener (0: none), and in younger processes. Any but the closer counts as a holder
 * while it is being killed, because /proc no longer shows its descriptors. The result is
 * FOUND_HIDDEN if /proc does not tell.
 */
enum finding holder_find(struct holders *holders, const struct held_file *file, pid_t closer,
			 bool skips_closer, pid_t opener);

/* Whether one process has more than that many descriptors of the file. */
enum finding holder_find_more_than(struct holders *holders, const struct held_file *file,
				   pid_t process, int count);

/* The first descriptors of a process, for a comparison with many files. */
enum { HOLDER_LIST_MAX = 64 };

struct descriptor_list {
	struct {
		uint64_t ino;
		int flags;
	} items[HOLDER_LIST_MAX];
	size_t count;
};

void holder_list(pid_t process, struct descriptor_list *ret_list);
/* This ignores the device and the position. */
bool holder_list_has(const struct descriptor_list *list, const struct held_file *file);

#endif
