#ifndef REPLICA_IO_IMPORT_H
#define REPLICA_IO_IMPORT_H

#include "replica/apache/apache_data.h"
#include "replica/config/configuration.h"
#include "replica/store/store.h"

/*
 * Apache's data into a store of our own, as a new generation: a crash at any moment leaves the
 * store as it was, or with all of it.
 *
 *	import_open(&import, config, &refusal)		locks the directories
 *	import_load(&import, &refusal)			what the store has, by store_state
 *	import_take(&import, &data, may_be_part, &end, &refusal)
 *	import_close(&import)
 *
 * A member's tree is the snapshot's, at its zxid, and what Apache's server had logged behind it is
 * our log. A standalone's log is committed as a whole, and applied: nothing of it is kept.
 */
struct import {
	const struct config *config;
	const char *data_dir; /* These two are the store's. */
	const char *log_dir;
	struct store *store;
	struct import_events *events;
};

int import_open(struct import *import, const struct config *config, struct error *ret_error);
/* The same for a store in staging, which is to replace the configuration's (store_replace.h). */
int import_open_staged(struct import *import, const struct config *config, const char *staging,
		       struct error *ret_error);
int import_load(struct import *import, struct error *ret_error);
/*
 * Durable when it returns, with end's epochs and the standing that such data has. With may_be_part
 * what is damaged in the log is its end, if anything is before it: then end->is_part is set, and
 * end is where that is.
 */
int import_take(struct import *import, const struct apache_data *data, bool may_be_part,
		struct apache_end *end, struct error *ret_error);
/*
 * Make the tree, at its zxid and with an empty log, the store's new generation. The generation is
 * durable when the call returns. The tree is freed, also after an error.
 */
int import_install_tree(struct import *import, struct tree *tree, const struct store_epochs *epochs,
			struct error *ret_error);
/*
 * Replace a standalone's data by a snapshot file. The server continues in an epoch well above the
 * snapshot's and its own, so clients that saw transactions after the snapshot can connect. The
 * store must be closed; a failure leaves it as it was. `saved` and `text` are those of
 * restored_grants_keep.
 */
int import_restore(const struct config *config, const char *path, const struct tree *saved,
		   struct buf *text, struct error *ret_error);
/* Make it durable; nothing else changes. */
int import_accept_epoch(struct import *import, int64_t accepted_epoch, struct error *ret_error);
void import_close(struct import *import); /* also after a failure */

/* Reads Apache's data as import_take does, with the same errors, and stores nothing. */
int import_check(const struct config *config, const struct apache_data *data, bool may_be_part,
		 struct apache_end *end, struct error *ret_error);

#endif
