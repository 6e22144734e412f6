#ifndef SERVER_COMMIT_H
#define SERVER_COMMIT_H

#include "replica/server/server_impl.h"

/* A committed transaction changes the tree and is answered (FinalRequestProcessor). */

/* Apply the transaction, fire its watches, answer those that waited for it. */
void commit_apply(struct server *server, const struct txn *txn);
/* Apply the committed proposals. After much output it stops early, and sets is_applying. */
void commit_apply_proposals(struct server *server);

#endif
