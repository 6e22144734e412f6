#ifndef FS_POLICY_H
#define FS_POLICY_H

#include <stddef.h>
#include <stdint.h>

/*
 * The commit policy: one table that decides when the draft of a handle is committed. Pure.
 *
 * O_SYNC is an event of file.c, and the timer of commit= is set in commit.c.
 *
 * Its inputs are an event and a set of facts. Its aim is that a value is stored whole or not at
 * all, and is on the server when the program that wrote it has closed it. When in doubt, a late
 * value is better than half of one: the kernel's RELEASE always comes.
 */
enum policy_event {
	ON_WRITE = 1 << 0,    /* a write or a truncation has succeeded */
	ON_CHANGE = 1 << 1,   /* the draft or the locks have changed: does it need a timer? */
	ON_CLOSE = 1 << 2,    /* a FLUSH: some process closes some descriptor of the handle */
	ON_FINISH = 1 << 3,   /* follows the VERDICT_COMMIT of a close */
	ON_DEATH = 1 << 4,    /* a process closes another handle of the file, and ends a lock */
	ON_RELEASE = 1 << 5,  /* no descriptor is left; nobody waits for this */
	ON_SYNC = 1 << 6,     /* fsync, a write with O_SYNC, or a timer */
	ON_REOPEN = 1 << 7,   /* the file is being opened for writing, without O_TRUNC */
	ON_REPLACE = 1 << 8,  /* it is being opened with O_TRUNC */
	ON_REPLACED = 1 << 9, /* that open has succeeded */
	ON_APPEND = 1 << 10,  /* another handle is about to commit an append */
	ON_NEWER = 1 << 11,   /* somebody has stored a value since the handle was opened */
	ON_LOCK = 1 << 12,    /* a lock of the file is requested */
	ON_UNLOCK = 1 << 13,  /* one is released; the caller is its owner */
	ON_TOUCH = 1 << 14,   /* its times are set to now */
	ON_SETTLE = 1 << 15,  /* a rename or the like needs the file on the server */
	ON_END = 1 << 16,     /* the mount is stopping, or its session has expired */
	ON_UNMOUNT = 1 << 17, /* it was unmounted, which drops the RELEASEs that were not read */
	ON_COMMIT = 1 << 18,  /* any commit is about to be queued: may the draft be stored? */
	ON_SEND = 1 << 19,    /* its turn has come: may it replace any value? */
};

enum policy_fact {
	/* How the file was opened, and what was written: */
	DRAFT = 1 << 0,      /* something is uncommitted, or is being committed */
	EDITED = 1 << 1,     /* it is more than the truncation or creation by open(2) */
	UNFINISHED = 1 << 2, /* it is no append, and nobody has asked for its commit yet */
	EMPTY = 1 << 3,      /* it would leave the file empty */
	NUMBER = 1 << 4,     /* it would leave one decimal number, such as a process ID */
	REPLACES = 1 << 5,   /* it is unfinished, and is to be the whole value */
	PRECIOUS = 1 << 6,   /* it replaces a value that is not empty, or is a job for a queue */
	APPENDS = 1 << 7,    /* O_APPEND */
	TETHERED = 1 << 8,   /* its last close removes the file: fs/file/tether.h */
	BROKEN = 1 << 9,     /* a write was refused, and no bytes are left */
	UNBORN = 1 << 10,    /* the file is not on the server yet */
	NAMELESS = 1 << 11,  /* and no name leads to it, because it is sequential or tethered */

	/* The session and the locks: */
	LOCKED = 1 << 12, /* the handle holds a lock */
	LOST = 1 << 13,   /* it has lost a lock or its session, and its draft with that */

	/* What the handle remembers of earlier events: */
	NEEDS_FSYNC = 1 << 14, /* the stopping mount trusts no close: fs/session/ending.h */
	CUT_SHORT = 1 << 15,   /* an author was killed */
	SUSPECT =
		1 << 16, /* a process that was to write more may have been killed, or has failed */
	SUPERSEDED = 1 << 17,    /* the writer has opened the name again with O_TRUNC */
	MAY_BE_CLOSED = 1 << 18, /* /proc did not tell whether the latest close was the last */

	/* The process that causes the event: */
	OPENER = 1 << 19,       /* it has opened the handle */
	DESCENDANT = 1 << 20,   /* it is the opener or descends from it, and so sees the draft */
	AUTHOR = 1 << 21,       /* it is the opener, the last writer, or an ancestor of that */
	HIDDEN = 1 << 22,       /* /proc does not show it */
	CLOSER_KNOWN = 1 << 23, /* the next four have been looked up */
	KEEPS = 1 << 24,        /* it still has another descriptor of the handle */
	KILLED = 1 << 25,       /* it is dying by a signal other than SIGPIPE */
	INTERRUPTED = 1 << 26,  /* it is a Ctrl-C that the opener does not get */
	ORPHAN = 1 << 27,       /* the opener has ended */

	/* The other processes: */
	WRITER_STAYS = 1 << 28, /* one of them wrote last, and has not closed the file since */
	OTHERS_KNOWN = 1 << 29, /* the next has been looked up */
	LAST = 1 << 30,         /* certainly no process has a descriptor of the handle any more */

	REMEMBERED = NEEDS_FSYNC | CUT_SHORT | SUSPECT | SUPERSEDED | MAY_BE_CLOSED,
};

enum policy_verdict {
	VERDICT_WAIT,
	VERDICT_COMMIT,
	VERDICT_COMMIT_SOON, /* set a timer */
	VERDICT_YIELD,       /* commit, unless that would replace a value that was stored later */
	VERDICT_DROP,        /* forget what open(2) did; the handle stays usable */
	VERDICT_DISCARD,     /* lose the draft, and log that; later writes fail */
	/* These facts cost time. Add them, and ask again. */
	VERDICT_LOOK_AT_CLOSER,
	VERDICT_LOOK_AT_OTHERS,
};

struct policy_decision {
	enum policy_verdict verdict;
	uint32_t remembered; /* the facts of REMEMBERED that hold from now on */
	size_t row;          /* the one that has decided; policy_row_count() if none applies */
};

struct policy_decision policy_decide(enum policy_event event, uint32_t facts);
size_t policy_row_count(void);

#endif
