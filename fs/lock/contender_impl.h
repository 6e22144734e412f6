#ifndef FS_CONTENDER_IMPL_H
#define FS_CONTENDER_IMPL_H

#include "fs/base/grant.h"
#include "fs/core/fs.h"
#include "fs/lock/contender.h"
#include "src/zk/name.h"

enum { REFUSAL_SLOT_COUNT = 256 };

enum contender_state { CREATING, LOOKING, WAITING, HELD, ENDING };

struct contenders {
	struct fs *fs;
	struct list all;
	bool is_anonymous; /* the server has refused an ACL with the scheme auth */
	uv_timer_t retry;  /* for what could not be sent, or was without effect */
	/* The hashes of the locks whose last try was refused because of Curator. */
	uint64_t refusals[REFUSAL_SLOT_COUNT];
};

struct contender {
	struct list link;
	struct fs *fs;
	enum contender_state state;
	char *lock; /* the znode that it contends for */
	uint64_t lock_hash;
	char id[CONTENDER_ID_SIZE + 1];
	char *path;   /* its own znode's; NULL until that is known */
	zxid_t czxid; /* of its first znode: the fencing token. 0 while a lost reply delays it */
	char *predecessor;     /* WAITING */
	char *beside;          /* the name of the contender that it passes over, or NULL */
	unsigned sharer_count; /* users beyond the first */
	bool exclusive;
	bool may_wait;
	msec_t begun_ms;      /* loop time */
	uv_timer_t *grace;    /* ends the wait of an upgrade that may not wait; or NULL */
	bool is_asking;       /* a request is in flight */
	uint64_t early_id;    /* of the list that went out with the create and is in flight, or 0 */
	bool is_uncertain;    /* only a sync and a list can tell which znode it has */
	bool must_look_again; /* the predecessor ended while a request was in flight */
	bool grants_to_auth;  /* its create has added an entry with the scheme auth */
	/* HELD: */
	bool must_verify;    /* the deletion of its znode could go unnoticed */
	uint64_t verify_id;  /* of the read of its znode that is in flight, or 0 */
	bool is_unlinking;   /* its holder is deleting it together with the file */
	bool is_unlinked;    /* that has succeeded */
	bool is_lost;        /* the state stays HELD */
	struct grant *grant; /* ENDING: held, and GRANT_RELEASING; or NULL */
	int failed;          /* an errno to tell when the timer runs */
	char *who;
	struct author author;   /* unknown once it is shared */
	contender_then_fn then; /* NULL once it has run */
	void *data;
};

/* ---- contender.c ---- */

void contender_free(struct contender *contender);
void contender_tell(struct contender *contender, int error);
/* Do what the state asks for. Nothing is in flight. It may free the contender. */
void contender_act(struct contender *contender);
/* Read its znode, and watch it unless the recursive watch does. Nothing waits for the answer. */
void contender_verify(struct contender *contender);
/* This may free any contender. Closing the session deletes the znodes too, which is no loss. */
void contender_take_deletion(struct contender *contender);
/* Let each contender do what it could not send before. */
void contenders_retry(struct fs *fs);

#endif
