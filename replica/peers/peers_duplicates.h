#ifndef REPLICA_PEERS_PEERS_DUPLICATES_H
#define REPLICA_PEERS_PEERS_DUPLICATES_H

#include "src/zk/ensemble.h"

/*
 * The log and the checkup report each server that was refused because a member has its ID
 * (zab/duplicate.h). A zeroed struct is empty. Further IDs are reported when an entry has expired.
 */
enum { PEERS_DUPLICATES_MAX = 4 };

struct peers_duplicate {
	int64_t sid;
	msec_t until_ms;
	msec_t log_at_ms;
	char text[ENSEMBLE_WARNING_SIZE];
};

struct peers_duplicates {
	struct peers_duplicate items[PEERS_DUPLICATES_MAX];
};

/* The addresses are those of conn_peer. Each ID is logged about once a minute. */
void peers_duplicates_note(struct peers_duplicates *duplicates, int64_t sid, const char *kept,
			   const char *refused, msec_t now_ms);
void peers_duplicates_warn(const struct peers_duplicates *duplicates, msec_t now_ms,
			   struct ensemble_checkup *checkup);

#endif
