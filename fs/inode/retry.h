#ifndef FS_RETRY_H
#define FS_RETRY_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "src/base/msec.h"

/*
 * Which threads have used up the kernel's retry. When a request about a file that is
 * gone is answered with ESTALE, the kernel looks the name up anew and repeats the
 * system call, but only once: a second ESTALE goes to the program. Where others
 * replace a file all the time, the second try meets a file that is gone as well. A
 * stat(2) is then shown that file, and other calls get the one that has the name now.
 *
 * FUSE doesn't mark the second try, so the threads that were told ESTALE are noted.
 */
enum retry {
	RETRY_NONE,
	/*
	 * A getattr of a stat(2) or an access(2) was ESTALE. The kernel may not cache the file that
	 * the thread looks up next, so the retry ends with a getattr. Every call that reaches this
	 * file meanwhile has looked it up itself.
	 */
	RETRY_OF_STAT,
	/*
	 * The retry may have ended unseen. Either another getattr was ESTALE, and its call may be
	 * content with the lookup, or the retry of an open has looked up a missing name.
	 */
	RETRY_PERHAPS,
	/* An open was ESTALE. The retry ends with an open or a create. */
	RETRY_OF_OPEN,
	/* The same, and its lookup has found a file: that one had the name during this open(2). */
	RETRY_FOUND,
};

/* Notes beyond that count or age are dropped, the oldest first. */
enum { RETRY_COUNT_MAX = 1024, RETRY_MS_MAX = 10 * 1000 };

enum { RETRY_REFUSALS_MAX = 512 };

struct node;

/* All zeros is empty. */
struct retries {
	struct retry_note {
		pid_t thread;
		enum retry retry;
		uint64_t path_hash; /* These two name the file that was gone. */
		uint64_t nodeid;
		uint64_t found_nodeid; /* RETRY_OF_STAT: the file of the thread's last lookup */
		msec_t begun_ms;
	} notes[RETRY_COUNT_MAX]; /* oldest first */
	size_t count;
	/* The latest inodes that threads got ESTALE for (fs/names/gone.h), as a ring. */
	struct retry_refusal {
		pid_t thread;
		uint64_t nodeid;
		msec_t refused_ms;
	} refusals[RETRY_REFUSALS_MAX];
	size_t refusal_next;
};

/* gone is the file that was refused, or NULL. */
void retry_begin(struct retries *retries, pid_t thread, enum retry retry, const struct node *gone,
		 msec_t now_ms);
/* A lookup of the thread has found a file: RETRY_OF_OPEN becomes RETRY_FOUND. */
void retry_note_found(struct retries *retries, pid_t thread);
enum retry retry_of(struct retries *retries, pid_t thread, msec_t now_ms);
/*
 * The same for a request about node. A retry can end unseen, as with EISDIR, so a note about
 * another path may belong to an earlier call, and gives RETRY_PERHAPS. A retry that arrives at
 * another inode of its path gives RETRY_FOUND, even if the lookup was another caller's. A
 * RETRY_OF_STAT gives RETRY_NONE: it counts only for the file of retry_has_entry.
 */
enum retry retry_at(struct retries *retries, pid_t thread, const struct node *node, msec_t now_ms);
void retry_end(struct retries *retries, pid_t thread);

/* These tell a RETRY_OF_STAT that its thread gets the entry of a file, and then its attributes. */
void retry_note_entry(struct retries *retries, pid_t thread, uint64_t nodeid);
void retry_note_attr(struct retries *retries, pid_t thread);
/* Return whether the RETRY_OF_STAT of the thread has looked up this file. */
bool retry_has_entry(struct retries *retries, pid_t thread, uint64_t nodeid, msec_t now_ms);
/* Return whether that of any thread has. */
bool retry_forbids_caching(const struct retries *retries, uint64_t nodeid, msec_t now_ms);

/* Every ESTALE is also noted with this nodeid, because each may use up the retry. */
#define RETRY_ANY_NODE UINT64_MAX
void retry_note_refusal(struct retries *retries, pid_t thread, uint64_t nodeid, msec_t now_ms);
unsigned retry_count_refusals(const struct retries *retries, pid_t thread, uint64_t nodeid);
bool retry_was_refused_since(const struct retries *retries, pid_t thread, msec_t since_ms);

#endif
