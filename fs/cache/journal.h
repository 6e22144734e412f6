#ifndef FS_JOURNAL_H
#define FS_JOURNAL_H

#include <stdint.h>

#include "src/base/buf.h"
#include "src/base/bytes.h"
#include "src/zk/zxid.h"

/*
 * The journal has the paths of the znodes that may have changed lately. With it, a program that
 * has examined a tree finds the changes without another walk (src/run/fingerprint.h). Unlike
 * inotify, it needs no inode and no notifier, and costs no request. The cache adds a path when
 *
 *  - an event or an own write outdates the znode;
 *  - the server names it after a reconnection, or to renew the cache (src/zk/changed.h);
 *  - a reply shows a change that no event has reported;
 *  - a reply is about a znode whose changes no event will report, so that its reader asks again.
 *
 * A setACL by another client, and a new child that the session may not read, are therefore missing
 * until the mount learns of them. After a reconnection, the journal gets the paths that the server
 * names as changed, or is cleared.
 *
 * A position counts the bytes that were ever added. The journal stays empty until the first
 * position is taken, and drops its older half when it is full. A zeroed struct is ready for use.
 */
enum { JOURNAL_SIZE_MAX = 1 << 20 };

struct journal {
	struct buf paths; /* each ends with a NUL */
	uint64_t begin;   /* the position of the first; 0: no position was taken */
	uint64_t key[2];  /* of the proofs; whoever takes the first position draws it */
};

void journal_release(struct journal *journal);

void journal_add(struct journal *journal, struct bytes path);
/* Anything may have changed: no earlier position is valid any more. */
void journal_clear(struct journal *journal);

uint64_t journal_take_position(struct journal *journal);

/*
 * A number that nobody can guess. It is given out with a position, and later shows that its holder
 * was allowed to read that very directory at the time.
 */
uint64_t journal_proof(const struct journal *journal, uint64_t position, struct bytes dir,
		       zxid_t czxid);

/*
 * Call visit with the path of each child of dir that was added since a position, or that has such a
 * descendant. A child may be repeated. False: the journal does not have that position.
 */
typedef void (*journal_visit_fn)(void *data, struct bytes child);
bool journal_visit(const struct journal *journal, uint64_t position, struct bytes dir,
		   journal_visit_fn visit, void *data);

#endif
