#ifndef ZAB_ROSTER_H
#define ZAB_ROSTER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "replica/quorum/members.h"
#include "src/base/buf.h"
#include "src/zk/jute.h"

/*
 * Keeps a change of the static server lines from producing two leaders.
 *
 * While three servers become five, 1 and 2 are a majority of the old lines, and 3, 4 and 5 of the
 * new ones. So each server stores the roster, the set of voters, of the leader whose history it
 * has. A leader needs a majority of that roster as well as of its own lines to establish an epoch:
 *
 *	                    NEWLEADER               UPTODATE
 *	stored:   {old}    ----------->  {old, new}  ---------->  {new}
 *
 * A majority of the old roster has then promised the new epoch and stored the new roster. A leader
 * with the old lines has lost its quorum, and any later one needs a majority of the new roster too.
 * This is joint consensus (Ongaro and Ousterhout 2014, section 6), with an epoch as its entry.
 *
 * There is no roster, and so no protection, with groups or with a server ID above ROSTER_SID_MAX.
 */
enum {
	ROSTER_SID_MAX = 255,
	ROSTER_SIZE = (ROSTER_SID_MAX + 1) / 8,
	/* One is established; each other one is of a change that was interrupted. */
	ROSTERS_MAX = 3,
	ROSTERS_SIZE_MAX = ROSTERS_MAX * ROSTER_SIZE,
};

struct roster {
	uint8_t bits[ROSTER_SIZE]; /* bit sid % 8 of byte sid / 8 */
};

struct rosters {
	size_t count;
	struct roster rosters[ROSTERS_MAX];
};

/* The roster of members alone, or none if they have none. */
struct rosters rosters_of(const struct members *members);
bool rosters_equal(const struct rosters *a, const struct rosters *b);
/* Adds the roster of members, if they have one and it is new. False: there is no space for it. */
bool rosters_add(struct rosters *rosters, const struct members *members);
/* Whether all of them, if any, are the roster of members. */
bool rosters_match(const struct rosters *rosters, const struct members *members);

/* The first roster of which the servers for which has() is true are no majority; else NULL. */
const struct roster *rosters_find_unmet(const struct rosters *rosters, members_has_fn *has,
					const void *data);

/* "1, 2, 3" */
void roster_write_text(struct buf *text, const struct roster *roster);

/*
 * Each roster's bits, up to the end of the bytes. They follow the identity wherever that is
 * written. A released zkfsd can read at most 512 bytes of marks, which leaves no space for a count.
 */
void rosters_write(struct buf *buf, const struct rosters *rosters);
/* Call after rosters_write where more fields follow. */
void rosters_write_end(struct buf *buf, const struct rosters *rosters);
struct rosters rosters_read(struct jute_reader *reader);

#endif
