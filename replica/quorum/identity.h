#ifndef ZAB_IDENTITY_H
#define ZAB_IDENTITY_H

#include <stdint.h>

#include "replica/quorum/rights.h"
#include "src/base/buf.h"
#include "src/zk/jute.h"
#include "src/zk/zxid.h"

/*
 * Which ensemble a server's data belongs to.
 *
 * A leader that was no member before bootstraps an ensemble (zab/formation.h), and draws its ID.
 * Every learner gets the identity with LEADERINFO, and stores it before or with the leader's
 * history. Servers with different IDs stay apart, whatever their epochs and transactions are.
 * They compare IDs in elections, and again on the quorum link (zab/destination.h).
 *
 * The ID is unknown in ensembles that Apache's server or zkfsd 0.1.0 founded, and on a server
 * that got all its data from such a leader. An unknown ID proves nothing; quorum/marks.h applies
 * then.
 *
 * A restore (zkfsd --restore, --recover) starts a new history from older data. The server is
 * ZAB_ALONE without an ID, and its tree is at restored_zxid, the start of an epoch far above those
 * of the old history. The ensemble that it founds keeps source and restored_zxid, so it recognizes
 * data of the old history even on a server that has no ID.
 */
struct identity {
	uint64_t id;          /* 0: unknown */
	uint64_t source;      /* a digest of the data that was restored; 0: none was */
	zxid_t restored_zxid; /* it may differ between servers that restored the same source */
};

/*
 * long id | long source | long restored_zxid. It follows the marks on disk and in a claim, and the
 * protocol version in LEADERINFO. Apache's servers stop reading before it.
 */
enum { IDENTITY_SIZE = 24 };
void identity_write(struct buf *buf, const struct identity *identity);
/* Where the bytes end before it, the identity is all zeros, and that is no error. */
struct identity identity_read(struct jute_reader *reader);

/* What the rules below need to know about one server. */
struct identity_holder {
	struct identity identity;
	enum zab_standing standing;
	int64_t accepted_epoch;
	int64_t current_epoch;
	zxid_t logged;
};

/* Whether the server was restored, and has neither founded nor joined an ensemble since. */
bool identity_is_freshly_restored(const struct identity_holder *holder);

/* Whether one is freshly restored, and the other has or continues the same data. */
bool identity_shares_source(const struct identity_holder *restored,
			    const struct identity_holder *other);

/* Whether data that ends at that zxid is older than the restore from which identity stems. */
bool identity_is_after(const struct identity *identity, zxid_t logged);

/* Whether both have an ensemble's ID, and a failed founding does not explain the difference. */
bool identity_have_different_ids(const struct identity_holder *a, const struct identity_holder *b);

enum identity_conflict {
	IDENTITY_NO_CONFLICT, /* as far as identities can tell */
	IDENTITY_OTHER_ENSEMBLE,
	IDENTITY_PEER_NOT_RESTORED, /* this server is restored; the peer has other data */
	IDENTITY_PEER_RESTORED,     /* the peer is restored; this server has other data */
};

/* The peer's accepted_epoch may be out of date, and is not used. */
enum identity_conflict identity_compare(const struct identity_holder *own,
					const struct identity_holder *peer);
/* An ID without a transaction may come from a founding that failed, so it binds no server. */
bool identity_is_binding(const struct identity_holder *holder);

#endif
