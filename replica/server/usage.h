#ifndef SERVER_USAGE_H
#define SERVER_USAGE_H

#include "replica/server/server_impl.h"

/* Who causes the load: requests by subtree, client address and session, and Apache's namespaces. */

/* Count a request of one of this server's own clients, whether it succeeds or not. */
void usage_count_read(struct server *server, struct connection *connection,
		      const struct client_request *request, size_t reply_size);
void usage_count_write(struct server *server, struct connection *connection,
		       const struct client_request *request);
uint64_t usage_per_minute(const struct server *server, const struct connection *connection);
/* Append the report of src/zk/load.h, or return NOAUTH. The server must have metrics. */
enum zk_code usage_write_report(const struct server *server, const struct connection *connection,
				struct buf *out);

/* These three feed the metrics of namespaces. The size is that of the data or the names. */
void usage_note_read(const struct server *server, struct bytes path, size_t size);
void usage_note_applied(const struct server *server, const struct txn *txn);
/* The bytes are the request's transaction. */
void usage_note_prepared(const struct server *server, const struct prep_request *request,
			 struct bytes bytes);

#endif
