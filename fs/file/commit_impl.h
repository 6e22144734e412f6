#ifndef FS_COMMIT_IMPL_H
#define FS_COMMIT_IMPL_H

#include "fs/file/commit.h"
#include "src/zk/client_outcome.h"

/* ---- commit.c ---- */

/* For fs/file/outage.h: */
bool commit_may_be_patient(const struct handle *handle);
/* A value that is stored from now on is a later one. */
void commit_note_contact(struct handle *handle);
/* A late, patient commit has a server again, or stops waiting for one. */
void commit_resume(struct handle *handle);
void commit_give_up(struct handle *handle);

/* ---- commit_send.c ---- */

struct commit_result {
	enum {
		RESULT_WRITTEN, /* the server has the value */
		RESULT_YIELDED, /* it keeps a later one */
		RESULT_NOTHING, /* a rival has created the file, and there is nothing to write */
		RESULT_FAILED,
		RESULT_UNSENT, /* it may be tried again */
		RESULT_LATE, /* no server has been found for the timeout; another result follows */
	} kind;
	int error;
	zxid_t mzxid;               /* of what was written; 0: not known */
	const struct zk_stat *stat; /* likewise; or NULL */
};

/*
 * Send what is frozen, in the way that the present state of the file asks for. handle->commit.then
 * takes the result, perhaps at once, and may free the handle.
 */
void commit_proceed(struct handle *handle);

/* ---- doubt.c ---- */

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
