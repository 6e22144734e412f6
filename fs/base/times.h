#ifndef FS_TIMES_H
#define FS_TIMES_H

/*
 * The times that users notice, each with its reason. The periods of retries, polls and log lines
 * stay in their modules, and the lease is that of src/zk/read_lease.h.
 */

/* The session timeout is divided by these. */
enum {
	/* A client pings that often, so a server that is silent for longer is not trusted. */
	SILENCE_SHARE = 3,
	/* A stopping mount waits for lock holders and services, and still has time to commit. */
	STOP_SHARE = 2,
};

/* Reads */
enum {
	/* An answer stands for what no event reports: a changed ACL, or an unreadable child. */
	ZNODE_RECENT_MS = 1000,
	/*
	 * The kernel's cache ends this long before a lease. A program that calls only stat(2) then
	 * causes a request in time for the renewal. Also, a lifetime starts when the caller runs.
	 */
	KERNEL_MARGIN_MS = 100,
	/* Many programs call stat and df of the root, so a silent server must not hang them. */
	SILENT_SERVER_MS = 1000,
	/* Any signal interrupts a caller, SIGCHLD too, and programs expect no EINTR from files. */
	INTERRUPT_GRACE_MS = 100,
	/* fstat shows a reader the version that it has just read. Then tail -f gets the new one. */
	READING_MS = 500,
	/* With the option stale, no server has claimed a quorum for so long, so changes fail. */
	STALE_GRACE_MS = 2000,
	/* A majority that answers has this long to elect a leader, or it counts as no quorum. */
	STALE_ELECTION_MS = 7000,
	/* An age in .zkfs/at keeps its zxid until it is idle, so that a walk sees one tree. */
	OLD_IDLE_MS = 5000,
};

/* Writes */
enum {
	/* A write relies on an answer whose change the server would not report. */
	FRESH_PROOF_MS = 200,
	/* An outage is no refusal, so an edit is admitted after this wait for a verdict. */
	ADMIT_PATIENCE_MS = 2000,
	/* A log stays open, so its appends are committed when the oldest has this age. */
	FILE_APPEND_AGE_MS = 1000,
	/* A commit outlasts an election or a restart. After this time, its caller gets an error. */
	COMMIT_PATIENCE_MS = 60000,
	/* The chmod of a temporary file waits for a rename, which stores it in its transaction. */
	TEMPORARY_WAIT_MS = 100,
	/* Editors remove a file and create it again. Within this time, it keeps its ACL. */
	PREDECESSOR_AGE_MAX_MS = 5000,
};

/* Events and locks */
enum {
	/* A path walk waits for a replaced name to leave the kernel, but may hold that up. */
	FORMER_WAIT_MS = 200,
	/* A deletion waits for a lister, to whom the kernel would show the rest as empty. */
	TURN_LISTER_MS = 1000,
	/* With one-shot watches, all mounts that wait for a lock list it about that often. */
	HERD_DELAY_PER_WAITER_MS = 1000,
	/* If the kernel ends the wait for a lock, the caller can ask again and keep its place. */
	PARKING_MS = 1000,
};

/* The start */
enum {
	/* A replica of an ensemble may be the first that is started, and waits for the others. */
	QUORUM_TIMEOUT_MS = 60000,
	/* With bg, a server has this long to accept or refuse the mount before that is made. */
	BG_TIMEOUT_MS = 500,
	/* A replica may need long to recover its log, or wait for an earlier one to end. */
	START_SILENCE_MAX_MS = 120000,
};

#endif
