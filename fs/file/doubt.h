#ifndef FS_DOUBT_H
#define FS_DOUBT_H

#include "fs/file/file.h"
#include "src/zk/client_outcome.h"

/*
 * No server recalls the reply to a write of an expired session, but the znodes may prove that it
 * had no effect (src/zk/client_outcome.h). Only then may it be sent again.
 *
 * They prove nothing about a create in a directory that has changed. zkfsd's history does
 * (src/zk/changed.h), if the znode would have been public, because it hides others.
 *
 * then gets 0 for a proof, EIO without one, or the errno of a failed request. The bytes that doubt
 * points to must stay valid until then.
 */
void doubt_refute(struct fs *fs, const struct zk_doubt *doubt, bool is_public_create,
		  file_then_fn then, void *data);

#endif
