#ifndef TREE_TREE_DIGEST_H
#define TREE_TREE_DIGEST_H

#include "replica/tree/apply.h"

/*
 * Compares a tree with the digests that another server has computed. Apache's server computes
 * another digest for the same tree in two cases, and both are recomputed here:
 *
 *  - DigestCalculator encodes paths in the JVM's default charset, which may be ASCII or ISO 8859-1.
 *    The first mismatch walks the tree once; the tree maintains those two digests from then on.
 *  - PrepRequestProcessor predicts a container for a plain create with the container flag, but the
 *    znode becomes persistent. The error stays in its digests until no proposal is outstanding.
 */

/* Whether a server with an equal tree can have this digest. */
bool tree_matches_digest(struct tree *tree, uint64_t digest);

/* Call this after apply_txn, for a transaction that another server has proposed. */
void tree_check_txn(const struct apply *apply, const struct txn *txn);
/* The last checked transaction with a digest, if the tree contradicts that digest; or 0. */
enum { TREE_UNCHECKED = -1 }; /* before the first such transaction */
zxid_t tree_contradicted_zxid(const struct tree *tree);

/* A tree that is loaded from rows has the initial digest plus the digests of all those rows. */
uint64_t tree_initial_digest(void);
uint64_t tree_row_digest(const struct tree_row *row);

#endif
