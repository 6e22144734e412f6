#ifndef ZK_LIST_LIMIT_H
#define ZK_LIST_LIMIT_H

#include "src/zk/client_request.h"

/*
 * A limit is zkfsd's extension that keeps the reply to a getChildren2 short. It follows the record:
 *
 *	"zkn1", int size_max, bool wants_part
 *
 * Each name counts with its 4 length bytes. If the names exceed size_max, the reply has the null
 * vector, or with wants_part the names that fit, but at least one. The watch and the Stat are as
 * usual. Keeper's listRecursive has neither of those, and does not bound the bytes.
 * The server lowers size_max to what its memory budget lets it send.
 *
 * Apache's server ignores the limit. Other servers may not, so a client sends it
 * only after a member of the ensemble has proved to be a zkfsd (unreported.h).
 */
struct zk_list_limit {
	uint32_t size_max;
	bool wants_part;
};

void zk_request_limit_list(struct zk_request *get_children2, struct zk_list_limit limit);

/* Return false if this body of a getChildren2 has no well-formed limit. */
bool zk_list_limit_read(struct bytes body, struct zk_list_limit *ret_limit);

#endif
