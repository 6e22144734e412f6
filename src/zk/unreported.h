#ifndef ZK_UNREPORTED_H
#define ZK_UNREPORTED_H

#include <stdint.h>

#include "src/zk/client_request.h"
#include "src/zk/code.h"
#include "src/zk/jute.h"
#include "src/zk/zxid.h"

/*
 * An extension of zkfsd, by which a client with a recursive watch proves that its cache is exact.
 *
 * The request is a getData of ZK_UNREPORTED_PATH. That path is invalid, so other servers answer
 * NONODE. zkfsd answers with a long: a zxid after which every change has been reported to the
 * watches of this connection. It is the greatest of
 *  - the last setACL;
 *  - the last event that was withheld because the client may not read the znode;
 *  - what the server had applied when the connection began, and when it last set a recursive watch.
 *
 * A znode below the watch that was read at that zxid or later, and has had no event, is unchanged.
 * The answer covers neither a change of the client's own ids, nor the znodes below /zookeeper,
 * which servers change without transactions.
 *
 * A second long is a hash of the connection's ids that is never 0. Two connections with the same
 * hash may read the same znodes. A server that answers also knows changed.h.
 */
#define ZK_UNREPORTED_PATH "/zookeeper//unreported"

struct zk_unreported {
	zxid_t zxid;
	uint64_t ids_hash;
};

static inline void zk_request_unreported(struct zk_request *request)
{
	zk_request_get_data(request, bytes_of_text(ZK_UNREPORTED_PATH), false);
}

/* The code and the body are those of the reply. False: the server does not know. */
static inline bool zk_unreported_read(int32_t code, struct jute_reader body,
				      struct zk_unreported *ret_answer)
{
	struct zk_unreported answer;

	if (code != ZK_OK)
		return false;
	answer.zxid = jute_read_long(&body);
	answer.ids_hash = (uint64_t)jute_read_long(&body);
	if (body.error)
		return false;
	*ret_answer = answer;
	return true;
}

#endif
