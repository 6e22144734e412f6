#ifndef FS_REFUSAL_H
#define FS_REFUSAL_H

#include "fs/core/fs.h"

/*
 * A server at maxClientCnxns closes a new connection without a word, and so does one without a
 * quorum. Only the latter answers srvr. While the mount has no connection, it therefore sends srvr
 * to its servers in turn, less and less often, until one closes two such connections in a row.
 */
struct refusal;

/* It begins without a connection. */
struct refusal *refusal_new(struct fs *fs);
void refusal_free(struct refusal *refusal);

/* Call it when fs->session.is_live has changed. Once mounted, it logs one refusal an outage. */
void refusal_connection_changed(struct refusal *refusal);

/* The refusal that was found since the last connection, with its likely causes; or NULL. */
const char *refusal_text(const struct refusal *refusal);

#endif
