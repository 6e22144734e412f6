#ifndef ZAB_VOTER_SET_H
#define ZAB_VOTER_SET_H

#include <stddef.h>
#include <stdint.h>

#include "replica/quorum/members.h"
#include "src/base/buf.h"
#include "src/zk/jute.h"

/*
 * Keeps a change of the static server lines from producing two leaders.
 *
 * While three servers become five, 1 and 2 are a majority of the old lines, and 3, 4 and 5 of the
 * new ones. So each server stores the voter set of the leader whose history it has. A leader needs
 * a majority of that voter set as well as of its own lines to establish an epoch:
 *
 *	                    NEWLEADER               UPTODATE
 *	stored:   {old}    ----------->  {old, new}  ---------->  {new}
 *
 * A majority of the old voter set has then promised the new epoch and stored the new voter set. A
 * leader with the old lines has lost its quorum, and any later one needs a majority of the new
 * voter set too. This is joint consensus (Ongaro and Ousterhout 2014, section 6), with an epoch as
 * its entry.
 *
 * There is no voter set, and so no protection, with groups or with a server ID above
 * VOTER_SET_SID_MAX.
 */
enum {
	VOTER_SET_SID_MAX = 255,
	VOTER_SET_SIZE = (VOTER_SET_SID_MAX + 1) / 8,
	/* One is established; each other one is of a change that was interrupted. */
	VOTER_SETS_MAX = 3,
	VOTER_SETS_SIZE_MAX = VOTER_SETS_MAX * VOTER_SET_SIZE,
};

struct voter_set {
	uint8_t bits[VOTER_SET_SIZE]; /* bit sid % 8 of byte sid / 8 */
};

struct voter_sets {
	size_t count;
	struct voter_set sets[VOTER_SETS_MAX];
};

/* The voter set of members alone, or none if they have none. */
struct voter_sets voter_sets_of(const struct members *members);
bool voter_sets_equal(const struct voter_sets *a, const struct voter_sets *b);
/* Adds the voter set of members, if they have one and it is new. False: the list is full. */
bool voter_sets_add(struct voter_sets *voter_sets, const struct members *members);
/* Whether all of them, if any, are the voter set of members. */
bool voter_sets_match(const struct voter_sets *voter_sets, const struct members *members);

/* The first voter set of which the servers for which has() is true are no majority; else NULL. */
const struct voter_set *voter_sets_find_unmet(const struct voter_sets *voter_sets,
					      members_has_fn *has, const void *data);

/* "1, 2, 3" */
void voter_set_write_text(struct buf *text, const struct voter_set *voter_set);

/*
 * Each voter set's bits, up to the end of the bytes. They follow the identity wherever that is
 * written. The stored marks have at most 512 bytes, which leaves no space for a count.
 */
void voter_sets_write(struct buf *buf, const struct voter_sets *voter_sets);
/* Call after voter_sets_write where more fields follow. */
void voter_sets_write_end(struct buf *buf, const struct voter_sets *voter_sets);
struct voter_sets voter_sets_read(struct jute_reader *reader);

#endif
