#ifndef FS_COMMIT_IMPL_H
#define FS_COMMIT_IMPL_H

#include "fs/file/commit.h"

/* ---- commit.c ---- */

/* Drop all that is uncommitted, and finish. The handle may be freed, as in all of these. */
void commit_fail(struct handle *handle, int error);
/* EAGAIN means that the client's queue is full. A patient commit also outlasts ETIMEDOUT. */
void commit_fail_or_retry(struct handle *handle, int error);
/* The server has the value, as the version mzxid (0: not known). The due attributes follow. */
void commit_succeed(struct handle *handle, zxid_t mzxid);
/* End the commit under way, whose content knows the outcome: begin the next, then wake all. */
void commit_finish(struct handle *handle, int error);
/* No server has been found for the timeout: the waits end, the commit doesn't. */
void commit_take_late(struct handle *handle);

/* For fs/file/outage.h: */
bool commit_may_be_patient(const struct handle *handle);
/* A value that is stored from now on is a later one. */
void commit_note_contact(struct handle *handle);
/* A late, patient commit has a server again, or stops waiting for one. */
void commit_resume(struct handle *handle);
void commit_give_up(struct handle *handle);

/* ---- commit_send.c ---- */

/* Send what is frozen, in the way that the present state of the file asks for. */
void commit_proceed(struct handle *handle);

#endif
