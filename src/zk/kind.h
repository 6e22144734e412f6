#ifndef ZK_KIND_H
#define ZK_KIND_H

#include "src/zk/client_request.h"

/*
 * A Stat shows neither that a znode is a container nor its TTL. With this extension of zkfsd, a
 * getACL asks for both. The server answers from its own tree, in any role.
 *
 *	after the request's record	"zkk1"
 *	after the reply's record	"zkk1", bool is_container, long ttl_ms
 *
 * Apache's server and zkfsd 1.3.0 ignore the question. Other servers may not, so a client sends it
 * only after a member of the ensemble has proved to be a zkfsd (unreported.h).
 */
struct zk_kind {
	bool is_container;
	int64_t ttl_ms; /* 0: none */
};

/* Whether the leader removes a znode of this kind by itself. */
static inline bool zk_kind_is_removable(struct zk_kind kind)
{
	return kind.is_container || kind.ttl_ms != 0;
}

void zk_request_ask_kind(struct zk_request *get_acl);
/* Return whether the body of a getACL has the question. */
bool zk_kind_is_asked(struct bytes body);

void zk_kind_write(struct buf *reply, struct zk_kind kind);
/* Read the whole body of a getACL's reply. False: it has no valid kind. */
bool zk_kind_read(struct jute_reader body, struct zk_kind *ret_kind);

#endif
