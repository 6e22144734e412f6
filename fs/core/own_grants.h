#ifndef FS_OWN_GRANTS_H
#define FS_OWN_GRANTS_H

#include "src/zk/grants.h"

struct fs;
struct zk_reply;

/*
 * The session's rows in a closed ensemble (src/zk/grants.h). The server decides about each request.
 * The mount only needs to know where an ACL promises too much, so that open(2) fails and not the
 * commit.
 *
 * A server closes the connection when the rows change, so each connection asks once.
 */
struct own_grants {
	struct zk_grants *rows; /* NULL: they restrict nothing. */
	bool is_known;
};

void own_grants_release(struct own_grants *grants);
/* Take the reply to a getData of ZK_GRANTS_OWN_PATH. Return whether the rows have changed. */
bool own_grants_take(struct fs *fs, const struct zk_reply *reply);
enum zk_right own_grants_at(const struct fs *fs, struct bytes path);

#endif
