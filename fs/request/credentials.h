#ifndef FS_CREDENTIALS_H
#define FS_CREDENTIALS_H

#include "fs/base/attrs.h"

struct request;

/*
 * The user and the groups of a caller. The kernel enforces modes, but only those of the inodes that
 * it has looked up. The mount checks the rest itself: a file that turns up while it is being
 * created or opened, and the directories on the path of an event.
 *
 * NULL stands for a caller whom no mode restricts, and all functions take it.
 */
struct caller_credentials;

/* The credentials of the caller of a request, which the caller of this function frees. */
struct caller_credentials *credentials_new(const struct request *request);

/* Whether the stored attributes permit all of want: R_OK, W_OK and X_OK. */
bool credentials_permit(const struct caller_credentials *credentials, const struct attrs *stored,
			enum attrs_type type, int want);
/* Whether the caller may change the stored attributes of a file. */
bool credentials_own(const struct caller_credentials *credentials, const struct attrs *stored);

#endif
