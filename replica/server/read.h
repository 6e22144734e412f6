#ifndef SERVER_READ_H
#define SERVER_READ_H

#include "replica/server/server_impl.h"
#include "replica/tree/request.h"

/* A read is being answered. A function that returns an error may have appended to out. */
struct read {
	struct server *server;
	struct connection *connection;
	int32_t opcode;
	struct bytes body;
	struct buf *out;
	struct bytes path;   /* that was looked up last */
	bool hides_value;    /* of the znode that was checked last (src/zk/erase.h) */
	bool lacks_grant;    /* for path, which the log is to show */
	bool only_passes;    /* The znode that was found is an ancestor of a grant. */
	size_t checked_size; /* Beyond AUTH_CHECKED_SIZE_MAX, the result is BADARGUMENTS. */
	size_t found_size;   /* of the values and the lists of children that have been written */
	struct read_listings *listings; /* Only a multiRead has them. */
};

/* ---- read.c ---- */

/* Answer the request. All earlier requests of the connection must have their answers. */
void read_execute(struct server *server, struct connection *connection,
		  const struct client_request *request);

bool read_may(struct read *read, const struct znode *znode, int32_t perms);
/* Find a znode that the connection may read, or at least pass. */
enum zk_code read_find(struct read *read, struct bytes path, const struct znode **ret_znode);
void read_write_stat(struct read *read, const struct znode *znode);
void read_write_value(struct read *read, const struct znode *znode);
/* Append the answer to a request that is ZK_OPCODE_IN_KEEPER_READ, and set its watch. */
enum zk_code read_query(struct read *read, const struct request *request);

/* ---- read_list.c ---- */

/* A long multiRead encodes the children of each znode only once. */
struct read_listings {
	struct map by_znode;
	size_t size;
};

void read_listings_init(struct read_listings *listings);
void read_listings_release(struct read_listings *listings);
/* Count the children of an ancestor that the client sees. If out is set, append their names. */
size_t read_ways(struct read *read, struct buf *out);
/* These are the cases of read_query that list znodes. */
enum zk_code read_children(struct read *read, int32_t opcode, const struct request_query *query);
enum zk_code read_descendants(struct read *read, const struct request_query *query);

/* ---- read_multi.c ---- */

/* Write the whole reply. */
void read_multi(struct read *read, int64_t xid);

/* ---- read_estimate.c ---- */

/* Estimate the bytes that the read would examine or answer, once the queued writes are applied. */
size_t read_estimate(const struct server *server, const struct connection *connection,
		     const struct client_request *request);
/* This is quicker than read_estimate, but it may be far too low. */
size_t read_guess(const struct server *server, const struct connection *connection,
		  const struct client_request *request);

#endif
