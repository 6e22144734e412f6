#ifndef ZAB_STORAGE_H
#define ZAB_STORAGE_H

#include "replica/zab/zab.h"

/* This server's own disk: what the core has asked it to store, and what it held at the start. */

/*
 * Votes, promises and acknowledgments are made from these values, so they advance only when the
 * disk has reported a write as durable. The zxids are explained in zab.h.
 */
struct durable_state {
	enum zab_standing standing;
	uint32_t accepted_epoch;
	uint32_t current_epoch;
	struct identity identity;
	zxid_t base; /* of the generation */
	zxid_t tree;
	zxid_t logged;
	uint64_t first_digest; /* of the tree at the start */
};

/* A handful: more than one is on its way only under a mutation. */
enum { ZAB_PENDING_MAX = 8 };

/* ZAB_SET_EPOCHS or ZAB_INSTALL_SNAPSHOT that is not durable yet. */
struct zab_pending {
	uint32_t accepted_epoch;
	uint32_t current_epoch;
	zxid_t appended; /* and so becomes durable with it */
	bool is_install;
	enum zab_standing standing;
	struct identity identity;
};

struct storing_state {
	/* zab_set_epochs stores these three. */
	struct marks marks; /* of the first transactions of epochs */
	struct identity identity;
	struct voter_sets voter_sets;
	bool has_new_mark; /* zab_store_marks has something to store. */

	struct zab_pending pending[ZAB_PENDING_MAX];
	size_t pending_count;
	size_t truncating; /* ZAB_TRUNCATEs that are not durable yet */
	/* A generation that is being received: at base, with what is appended after it. */
	bool is_staging;
	struct history staged;
};

void zab_append(struct zab *zab, zxid_t zxid, struct blob *txn);
void zab_set_epochs(struct zab *zab, uint32_t accepted_epoch, uint32_t current_epoch,
		    enum zab_standing standing);
/* Once an epoch: its first transaction is known again when the log is gone. */
void zab_store_marks(struct zab *zab);
void zab_truncate(struct zab *zab, zxid_t zxid);
/* Whether nothing is on its way to the disk. */
bool zab_is_drained(const struct zab *zab);
/* Forget history that neither the tree, a learner nor a maximum wants kept. */
void zab_trim(struct zab *zab);
/* The oldest ZAB_SET_EPOCHS or ZAB_INSTALL_SNAPSHOT has become durable. */
void zab_finish_pending(struct zab *zab);
/* Unless its installation is on its way. */
void zab_abort_staged(struct zab *zab);
/* Read what was stored with the epochs. */
void zab_read_marks(struct zab *zab, struct bytes marks);

#endif
