#ifndef ZK_SHED_H
#define ZK_SHED_H

#include "src/zk/jute.h"

/*
 * ZK_OP_SHED is the admin command shed_connections on the client port. The server closes a share of
 * its other connections, so that their clients move to other members (replica/server/shed.h).
 *
 *	request:   int percentage, from 0 to 100. With 0 the server only counts.
 *	response:  int closed | int movable | int fixed
 *
 * The answer is NOAUTH unless server_may_shed allows it. Other servers answer UNIMPLEMENTED, and
 * close the connection.
 */
struct zk_shed_result {
	int32_t closed_count;  /* including the busy ones, which first get their replies */
	int32_t movable_count; /* before the request, so it includes the closed ones */
	int32_t fixed_count;   /* These connections are never shed, or not at present. */
};

void zk_shed_result_write(struct buf *buf, const struct zk_shed_result *result);
/* A negative count is an error of the reader. */
void zk_shed_result_read(struct jute_reader *reader, struct zk_shed_result *ret_result);

#endif
