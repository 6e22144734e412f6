#ifndef T_FUZZ_SCRATCH_SERVER_H
#define T_FUZZ_SCRATCH_SERVER_H

#include "replica/config/configuration.h"
#include "src/base/bytes.h"

/*
 * For fuzzers of files: a server whose data folder is temporary, with its real store and replica
 * but without sockets. It is a standalone, or the only member of an ensemble.
 */
enum {
	SCRATCH_MEMBER = 1,
	SCRATCH_EXTENDED_TYPES = 2,
	SCRATCH_CHECKS_ACLS = 4,
	SCRATCH_RESTORES = 8,
	/* by scratch_restore */
};

void scratch_init(struct config *config, unsigned flags);
void scratch_release(struct config *config); /* removes the folder */

/* Append to the file of that name in the data folder, and make its folder if necessary. */
void scratch_append(const struct config *config, const char *name, struct bytes bytes);

/*
 * Start the server, let a client read and write all over the tree, let every session expire, and
 * stop. False if the start or a write to the disk was refused, which must come with a reason.
 *
 * Otherwise the claims are: the server's invariants hold throughout, a SNAP of the store gives the
 * stored tree, and the next start finds the tree that the server had.
 */
bool scratch_serve(const struct config *config);

/* zkfsd --restore, or --recover if source is NULL. Claims that what it accepts can be served. */
void scratch_restore(const struct config *config, const char *source);

#endif
