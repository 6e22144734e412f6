#ifndef ZAB_RIGHTS_H
#define ZAB_RIGHTS_H

#include "replica/quorum/standing.h"
#include "src/zk/ensemble.h"

/*
 * What a server may do in its ensemble. That depends on the standing of its data
 * (quorum/standing.h), and on the conditions below. The rules are the two tables in rights.c.
 *
 * The first value of each right is that of a sound member. Where the standing and a condition, or
 * two conditions, give different values, the later value in the enum applies.
 *
 * Two questions come before the rights, and are answered elsewhere:
 *  - Does the configuration make the server a voter? An observer is in no quorum, whatever its
 *    rights are (quorum/members.h).
 *  - Is this process the server that its ID names? A clone, or a server that was reached by a wrong
 *    address, gets no link (zab/duplicate.h, zab/destination.h).
 */
enum rights_condition {
	RIGHTS_TORN_LOG = 1 << 0,      /* The start has dropped an incomplete commit. */
	RIGHTS_BROKEN_LOG = 1 << 1,    /* The leader's transactions do not continue the log. */
	RIGHTS_ONCE_DISPUTED = 1 << 2, /* A dispute about the tree has not been settled. */
	RIGHTS_CONTRADICTED = 1 << 3,  /* The tree contradicts the digest in a transaction. */
	RIGHTS_DISPUTED = 1 << 4,    /* The tree differed in the last comparison (zab/digests.h). */
	RIGHTS_SUSPECT = 1 << 5,     /* The tree is known to be wrong (zab/suspect.h). */
	RIGHTS_FOREIGN = 1 << 6,     /* A peer has another history (zab/strangers.h). */
	RIGHTS_UNSUPPORTED = 1 << 7, /* A peer runs an unsupported release (quorum/release.h). */
};
enum { RIGHTS_CONDITION_COUNT = 8 };

/* May it vote in an election? */
enum rights_vote {
	RIGHTS_VOTES,
	RIGHTS_VOTES_LATE,         /* It first waits for the other voters (candidacy_abstain). */
	RIGHTS_VOTES_IN_FORMATION, /* Only to form an ensemble (zab/formation.h). */
	/* It also keeps the others from forming an ensemble; formation_right has the exception. */
	RIGHTS_NEVER_VOTES,
};

/* When does it stand for election? A server that has no vote does not stand at all. */
enum rights_stand {
	RIGHTS_STANDS_FIRST,
	RIGHTS_STANDS_SECOND, /* From here on, it also declines a handover. */
	RIGHTS_STANDS_LAST,
};

/*
 * Does its promise count in the quorum of a new epoch? A learner acknowledges proposals only after
 * it has the leader's history, and is a member then.
 */
enum rights_count {
	RIGHTS_COUNTS,
	RIGHTS_COUNTS_FOR_NEWER, /* Only for a leader whose log is as new as its own. */
	RIGHTS_COUNTS_IN_FORMATION,
	RIGHTS_NEVER_COUNTS,
};

/* May it serve clients? */
enum rights_serve {
	RIGHTS_SERVES,
	RIGHTS_SERVES_READ_ONLY, /* Only in read-only mode, if zab_has_readable_data. */
	RIGHTS_NEVER_SERVES,     /* Nor does it establish an epoch if it is elected. */
};

/* May it send its tree to a learner, as a snapshot? */
enum rights_send {
	RIGHTS_SENDS,
	RIGHTS_SENDS_UNTIL_SERVING, /* Only while it needs the learner for its quorum. */
	/* Only to a learner without data. Once it serves, that must be its opponent. */
	RIGHTS_SENDS_TO_EMPTY,
	RIGHTS_NEVER_SENDS,
};

/* May a leader replace its data? */
enum rights_overwrite {
	RIGHTS_OVERWRITTEN_BY_LEADER,    /* A leader has every transaction that it has committed. */
	RIGHTS_OVERWRITTEN_AFTER_SAVING, /* It keeps a copy of its tree before a snapshot. */
	RIGHTS_OVERWRITTEN_FREELY,       /* It makes no further copy first. */
	RIGHTS_NEVER_OVERWRITTEN,        /* It follows only a leader that has all of its data. */
};

/* Status tells these groups of servers apart. */
enum rights_group {
	RIGHTS_GROUP_VOTING,
	RIGHTS_GROUP_EMPTY,
	RIGHTS_GROUP_UNCONFIRMED,
	RIGHTS_GROUP_MOVED,
	RIGHTS_GROUP_LOGLESS,
	RIGHTS_GROUP_DAMAGED,
	RIGHTS_GROUP_FOREIGN,
	RIGHTS_GROUP_UNSUPPORTED,
};
enum { RIGHTS_GROUP_COUNT = RIGHTS_GROUP_UNSUPPORTED + 1 };

struct rights {
	enum rights_vote vote;
	enum rights_stand stand;
	enum rights_count count;
	enum rights_serve serve;
	enum rights_send send;
	enum rights_overwrite overwrite;
	bool needs_snapshot; /* Its log may not be continued by a DIFF or a TRUNC. */
	/* Any ensemble may take it in, whatever its history, identity and epochs are. */
	bool joins_any_ensemble;
	enum rights_group group;
	const char *data; /* Why unconfirmed data has no vote, after "its data"; otherwise NULL. */
};

/* conditions is a set of enum rights_condition. */
struct rights rights_of(enum zab_standing standing, unsigned conditions);
/* Return whether data of that standing gives a vote by itself, without a formation. */
bool rights_has_vote(enum zab_standing standing);

/* What is known of data with some standing. */
struct standing_traits {
	bool is_confirmed;    /* It was synchronized with a leader, or has led a quorum. */
	bool is_members;      /* It is what a member has stored, or a part of that. */
	bool may_be_old;      /* It is all that a member had stored, but maybe not at its end. */
	bool is_of_ensemble;  /* Its log, epochs and voter sets are those of an ensemble. */
	bool keeps_id;        /* Its ensemble ID is binding (quorum/identity.h). */
	bool is_alone;        /* It was written without an ensemble, and no quorum has it. */
	bool is_expendable;   /* If it is damaged, the server may set it aside. */
	bool is_blank;        /* Nothing on the disk is a history. */
	bool may_lack_writes; /* It is not known where the history ended, or whose it is. */
	bool lacks_log;       /* The log is missing, and may return. */
	bool is_given_up;     /* The tree and the log were set aside, and the epochs remain. */
};

/* A number that is no standing has none of the traits. */
struct standing_traits standing_traits(int64_t standing);

struct rights_words {
	enum ensemble_state state; /* while the server looks for a leader */
	const char *title;         /* of a list of such servers; NULL if they vote */
	const char *obstacle;      /* after "Server 3", if it never votes; otherwise NULL */
};

struct rights_words rights_words(enum rights_group group);

#endif
