#ifndef ZAB_STORAGE_H
#define ZAB_STORAGE_H

#include "replica/zab/zab.h"

/* This server's own disk: what the core has asked it to store, and what it held at the start. */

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
