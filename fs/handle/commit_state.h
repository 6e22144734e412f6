#ifndef FS_COMMIT_STATE_H
#define FS_COMMIT_STATE_H

#include <stdint.h>

#include "fs/host/author.h"
#include "src/base/buf.h"
#include "src/base/list.h"
#include "src/zk/record.h"

struct commit_result;
struct handle;

/*
 * The state of a handle's commit. fs/file/commit.h says what a commit does.
 *
 *	IDLE <--> QUEUED --> DECIDING --+--> STORING --> IDLE
 *	                      |    ^    +--------------> IDLE
 *	                      v    |
 *	         READING, SENT, PAUSED or SUSPENDED
 *
 * From DECIDING on, the commit is "under way", and its handle is file->committing.
 */
enum commit_state {
	COMMIT_IDLE,
	COMMIT_QUEUED,    /* it waits for other commits, in file->queue */
	COMMIT_DECIDING,  /* it chooses its next step, within one turn of the loop */
	COMMIT_READING,   /* it waits for the newest version, or for the ACL to inherit */
	COMMIT_SENT,      /* it waits for the outcome of its write */
	COMMIT_PAUSED,    /* it waits for space in the client's queue */
	COMMIT_SUSPENDED, /* it is patient, and waits for a server: fs/file/outage.h */
	COMMIT_STORING,   /* the server has the value, and the due attributes follow */
};

enum commit_write {
	COMMIT_BY_CREATE,
	COMMIT_BY_SET,
};

enum commit_delay {
	COMMIT_ON_TIME,
	COMMIT_LATE,          /* no server has answered for the timeout */
	COMMIT_LATE_UNLOCKED, /* it is late, and a lock of this mount has ended since */
};

struct commit {
	enum commit_state state;
	struct list queued;       /* in file->queue */
	uint64_t turn;            /* files->queued_count when it was queued */
	struct list waiting;      /* the callers that wait for this commit */
	struct list waiting_next; /* the callers that wait for the one after it */
	/* For fs/file/outage.h: */
	struct list waiting_end; /* the closes that still wait, although it is late */
	msec_t begun_ms;
	enum commit_delay delay;
	bool wants_patience; /* the latest caller that has asked for a commit reports no error */
	bool is_patient;
	bool is_guarded;
	zxid_t contact_zxid; /* a value that is stored after it is a later one */
	/* While it is under way: */
	void (*then)(struct handle *handle, const struct commit_result *result);
	struct author author;
	bool yields;      /* it must not replace a later value: VERDICT_YIELD */
	bool is_rescued;  /* its draft was saved while the outcome was unknown: fs/file/rescue.h */
	bool is_reported; /* an fsync has reported the delay, so no failure is reported again */
	unsigned losses;  /* the number of lost connections that carried it */
	char *path; /* of the request, while READING or SENT; a rename may change the file's */
	/* Its latest write: */
	enum commit_write write;
	struct buf value;
	int32_t version;
	zxid_t czxid;      /* of the znode that a set is meant for; 0: any */
	zxid_t sent_after; /* its transaction has a greater zxid */
	bool is_in_doubt;  /* its session has expired before the reply: fs/file/doubt.c */
};

void commit_init(struct commit *commit);
void commit_release(struct commit *commit);

/* Make a legal move. IDLE resets all that belongs to a commit under way. */
void commit_enter(struct commit *commit, enum commit_state state);

/* Enter READING or SENT, for a request about path. */
void commit_begin_request(struct commit *commit, enum commit_state state, const char *path);
/* Return to DECIDING. The result is the path of the request, which the caller frees. */
char *commit_end_request(struct commit *commit);

static inline bool commit_is_under_way(const struct commit *commit)
{
	return commit->state != COMMIT_IDLE && commit->state != COMMIT_QUEUED;
}

static inline bool commit_is_late(const struct commit *commit)
{
	return commit->delay != COMMIT_ON_TIME;
}

/* Assert what holds between two turns of the loop. */
void commit_check(const struct commit *commit);

#endif
