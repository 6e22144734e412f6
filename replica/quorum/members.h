#ifndef ZAB_MEMBERS_H
#define ZAB_MEMBERS_H

#include <stddef.h>
#include <stdint.h>

#include "src/base/buf.h"
#include "src/base/bytes.h"
#include "src/base/error.h"
#include "src/zk/zxid.h"

/*
 * A configuration of the ensemble: who belongs to it, who votes, and what a
 * quorum is (QuorumVerifier):
 *
 *	server.1=127.0.0.1:2888:3888:participant;127.0.0.1:2181
 *	group.1=1:2:3
 *	weight.1=2
 *	version=100000000
 *
 * The text is what peers exchange; it is kept as it came. Texts are never
 * compared (their order is a Java hash table's): versions and members are.
 */
enum {
	MEMBERS_MAX = 255,
	MEMBERS_TEXT_SIZE_MAX = 64 * 1024,
	MEMBER_WEIGHT_MAX = INT32_MAX,
	MEMBER_NO_GROUP = -1,
};

struct member {
	int64_t sid;
	bool is_observer;
	int64_t weight; /* 1 without a weight line; it counts inside groups only */
	int64_t group;  /* MEMBER_NO_GROUP: in none */
	/* The value of its server line, without escapes: "host:port:port:participant;..." */
	char *address;
	bool has_client_port; /* The line has a plain part. */
	bool has_secure_port; /* The line has a secure part. */
};

struct members {
	zxid_t version;
	size_t count;
	struct member *members; /* by sid, ascending */
	bool has_groups;        /* hierarchical quorums; else a majority of the voters */
	char *text;             /* '\0' behind it */
	size_t text_size;
};

/*
 * Parse a text: Java's properties (base/properties.h), server lines as in
 * zoo.cfg (quorum/quorum_server.h), numbers in decimal, the version in hexadecimal.
 * A text without `version` has version 0. 0, or -EBADMSG: an unknown key, a line
 * that can't be read, no voter; with groups, a voter that is in none, a server
 * in two, or one that is no member, or an observer without a weight
 * (QuorumHierarchical.parse); more than a maximum. ret_members is untouched
 * then. Of two lines with one key the later counts, as in Java.
 */
int members_parse(struct bytes text, struct members *ret_members);
/* Say why members_parse refuses a text. Return its version, or -1 if that is unreadable too. */
zxid_t members_explain(struct bytes text, struct error *ret_error);
void members_copy(struct members *ret_copy, const struct members *members);
void members_release(struct members *members); /* takes a zeroed one */

/* The same members as a text of that version, in the words of Apache's servers. */
void members_write(const struct members *members, zxid_t version, struct buf *text);

/* "host:port" of its first quorum port. */
void members_write_address(const struct member *member, struct buf *text);

/* NULL if it doesn't belong to it. */
const struct member *members_find(const struct members *members, int64_t sid);
bool members_is_voter(const struct members *members, int64_t sid);
size_t members_voter_count(const struct members *members);

/* Whether sids, roles and addresses are the same (QuorumVerifier.equals). */
bool members_equal(const struct members *a, const struct members *b);

/*
 * Return whether stripped is full without some secure parts, and perhaps without the plain parts
 * of the same lines. An operator makes such a copy for a server that can't read secure parts.
 */
bool members_is_stripped(const struct members *stripped, const struct members *full);

/* The first that is a voter in one of the two alone; false: there is none. */
bool members_find_odd_voter(const struct members *a, const struct members *b, int64_t *ret_sid);

/* Whether sid is a voter of both, and its peers find it at the same place. */
bool members_has_at_same_place(const struct members *a, const struct members *b, int64_t sid);

/* May it lead? A voter of weight 0 in its group is never voted for. */
bool members_may_lead(const struct members *members, int64_t sid);

/*
 * Is the set of voters for which has() is true a quorum? Others are not asked
 * about. A majority counts voters; hierarchical: more than half of the weight in
 * more than half of the groups that have any.
 */
typedef bool members_has_fn(const void *data, int64_t sid);
bool members_is_quorum(const struct members *members, members_has_fn *has, const void *data);
/* The fewest of those voters whose loss leaves no quorum; 0 if they are none now. */
size_t members_quorum_margin(const struct members *members, members_has_fn *has, const void *data);

#endif
