#ifndef FS_CONTENDER_H
#define FS_CONTENDER_H

#include "fs/host/author.h"
#include "src/base/bytes.h"

struct contender_name;
struct fs;
struct grant;
struct jute_strings;
struct zk_request;

/*
 * Contenders for a cluster-wide lock, as ZooKeeper's lock recipe has them. A lock
 * is a znode, here that of a file; who wants it makes an ephemeral sequential child,
 * named as kazoo names them, so that its Lock, WriteLock and ReadLock take part:
 *
 *	<32 hex digits>__lock__0000000012	exclusive: waits for all before it
 *	<32 hex digits>__rlock__0000000013	shared: waits for the exclusive ones
 *
 * Curator's locks take part too, through the 32 digits (src/zk/name.h). A new contender sorts first
 * for Curator, so all later ones wait for it. But so does an earlier one that is still waiting.
 * A contender that has to wait for one of Curator's is therefore placed: one multi replaces its
 * znode with one that has the same number, and sorts by it. It keeps its turn and its token.
 *
 * A try, which may not wait, also sorts first for a moment, so programs that poll could starve
 * Curator. After a refusal because of Curator, the mount's next try therefore begins with a list.
 *
 * Curator's read lock waits only for names with "__WRIT__", so it ignores an exclusive contender.
 * Mounts of release 1.3.0 would ignore a contender with such a name.
 *
 * Each waits for the end of its predecessor alone, so an unlock wakes one. A free lock takes one
 * round trip, because the list is requested together with the create. Only a list grants the lock,
 * so a waiter takes one more round trip after the release.
 *
 *	CREATING ---> LOOKING ---> HELD ---> ENDING
 *	                | ^
 *	                v |
 *	              WAITING
 *
 * An upgrade that may not wait still gives the other readers a few round trips to leave. They may
 * be upgrading too: each later one is refused at once because of the first, and then unlocks. If
 * the first were refused as well, all of them could retry in step for ever.
 */
struct contenders;
struct contender;

/* A held contender that is lost still needs contender_end: see lock_end_lost. */
struct contenders *contenders_new(struct fs *fs);
/* Call it after the client is gone. */
void contenders_free(struct contenders *contenders);

struct contest {
	struct bytes path; /* of the znode whose lock it is */
	bool exclusive;
	bool may_wait;
	const struct contender *beside; /* held by the caller, and not waited for; or NULL */
	const char *who;                /* for people: kazoo's contenders() shows it */
	struct author author;           /* of its znode's create and delete */
};

/*
 * Contend for a lock. then runs once, never before this returns: with 0
 * it is held until contender_end; else it has ended, and the caller must not use it again:
 *
 *	EWOULDBLOCK  another has it, and may_wait is false
 *	EDEADLK      an earlier one waits for beside, so neither would get its turn
 *	ENOLCK       an ephemeral znode can't have contenders
 *	EIO          the session has expired
 *	others       what the server, or its absence, says
 */
typedef void (*contender_then_fn)(void *data, int error);
struct contender *contender_new(struct fs *fs, const struct contest *contest,
				contender_then_fn then, void *data);

/* One that is held gets another user, and needs another contender_end. */
struct contender *contender_share(struct contender *contender);

/* Release the lock, or withdraw: then doesn't run any more. */
void contender_end(struct contender *contender);
/* Call this before contender_end. The grant counts as lost unless the delete finds the znode. */
void contender_release_grant(struct contender *contender, struct grant *grant);

/* The znode of one that is held. */
struct bytes contender_path(const struct contender *contender);

/*
 * The holder deletes the znode together with the locked file, in this multi. That is no loss.
 * contenders_end_deletes takes the outcome, with the file's path.
 */
void contender_add_delete(struct contender *contender, struct zk_request *request);
void contenders_end_deletes(struct fs *fs, struct bytes path, bool succeeded);

/* Whether anybody's contender has to wait for another of these names. */
bool contender_waits(const struct contender_name *contender, const struct jute_strings *names);

/* A znode was deleted: its holder loses the lock, and its waiters look again. */
void contenders_deleted(struct fs *fs, struct bytes path);
/* The connection is back, or the recursive watch is gone: events may have been missed. */
void contenders_resume(struct fs *fs);
/* The session has expired, and with it all contenders of this mount. */
void contenders_session_lost(struct fs *fs);
/* Whether the mount holds any lock. */
bool contenders_hold_lock(const struct fs *fs);
/* Whether no contender is being created, waits, or is being deleted. */
bool contenders_are_all_held(const struct fs *fs);

/* Assert the invariants. user_count locks hold a contender or wait for one. */
void contenders_check(const struct contenders *contenders, size_t user_count);

#endif
