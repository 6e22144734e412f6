#ifndef ZAB_CLAIM_H
#define ZAB_CLAIM_H

#include <stdint.h>

#include "replica/quorum/identity.h"
#include "replica/quorum/marks.h"
#include "replica/quorum/rights.h"
#include "replica/quorum/voter_set.h"
#include "src/base/buf.h"
#include "src/base/bytes.h"

/* Of a server that has nothing: the part that it takes in beginning an ensemble. */
enum claim_part {
	CLAIM_FORMS,  /* with all voters (zab/formation.h) */
	CLAIM_BEGINS, /* it was told to begin one, and votes */
	CLAIM_WAITS,  /* none: it waits for a leader's data */
};

/*
 * What a server says of its own disk, beside the vote that it casts, in each
 * notification behind the configuration's text, where Apache's servers read nothing
 * (FastLeaderElection.WorkerReceiver):
 *
 *	int "zkfs" | int standing | int part | int acceptedEpoch | int currentEpoch |
 *	long logged | int count, count * (long zxid, long hash) | identity (quorum/identity.h) |
 *	voter sets (quorum/voter_set.h) | the end of the voter sets | ustring version |
 *	long process ID | bool has_grants
 *
 * A later release may append fields. It must send a new standing or part in such a field, with a
 * known one in the old place, because an unknown value makes the claim unsupported.
 */
struct claim {
	enum zab_standing standing;
	enum claim_part part;
	uint32_t accepted_epoch;
	uint32_t current_epoch;
	zxid_t logged; /* the last transaction of the log; of an empty disk 0 */
	/* Of the epochs' first transactions, and of the last one where its bytes are at hand. */
	struct marks marks;
	struct identity identity;
	struct voter_sets voter_sets;
	struct bytes version; /* of its program */
	uint64_t process_id;  /* See zab/destination.h. */
	bool has_grants;      /* It enforces them (src/zk/grants.h). 1.3.0 omits this. */
};

enum claim_kind {
	CLAIM_NONE, /* The sender is Apache's server. */
	CLAIM_VALID,
	CLAIM_UNSUPPORTED, /* The claim is too old, or can't be read (quorum/release.h). */
};

void claim_write(struct buf *buf, const struct claim *claim);
/* Of an unsupported claim only the version is set, and release_is_unsupported holds for it. */
enum claim_kind claim_read(struct bytes bytes, struct claim *ret_claim);

#endif
