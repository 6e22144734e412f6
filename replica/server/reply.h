#ifndef SERVER_REPLY_H
#define SERVER_REPLY_H

#include "replica/server/server_impl.h"

/*
 * To send a frame, begin it, append records to the returned buffer, and end it. The end closes the
 * connection if its output has passed a limit.
 */

/* The header has the tree's zxid. */
struct buf *reply_begin(struct server *server, struct connection *connection, int64_t xid,
			enum zk_code err);
struct buf *reply_begin_at(struct server *server, struct connection *connection, int64_t xid,
			   zxid_t zxid, enum zk_code err);
/* The answer to a connect request has no header. */
struct buf *reply_begin_bare(struct server *server, struct connection *connection);
/* Return whether the output is so long that more values should be inserted, and not copied. */
bool reply_is_long(const struct connection *connection);
/* Append the blob's bytes to the frame by a reference. */
void reply_insert(struct connection *connection, struct blob *blob);
/* Return false, and set the output's error, if the frame passes a limit. */
bool reply_fits(struct server *server, struct connection *connection);
/* Close a connection whose output or watches have passed their limit. */
void reply_refuse(struct server *server, struct connection *connection);
void reply_end(struct server *server, struct connection *connection);
void reply_end_event(struct server *server, struct connection *connection);
/* Take back the frame that was begun. */
void reply_cancel(struct server *server, struct connection *connection);
/* Send a frame that has only a header. */
void reply_code(struct server *server, struct connection *connection, int64_t xid,
		enum zk_code err);
/* The request is answered now: count its latency. */
void reply_count(struct server *server, struct connection *connection,
		 const struct client_request *request);

#endif
