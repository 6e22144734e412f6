#ifndef SERVER_WATCHING_H
#define SERVER_WATCHING_H

#include "replica/server/server_impl.h"

/* This module answers the requests about watches, and sends the events. */

/* These four return the code of their answer. */
enum zk_code watching_set_watches(struct server *server, struct connection *connection,
				  struct bytes body, bool has_persistent, size_t *ret_checked_size);
enum zk_code watching_add(struct server *server, struct connection *connection, struct bytes body);
enum zk_code watching_check(struct server *server, struct connection *connection,
			    struct bytes body);
enum zk_code watching_remove(struct server *server, struct connection *connection,
			     struct bytes body);
/* Set the watch of a read. */
void watching_register(struct server *server, struct connection *connection,
		       enum watch_table_id table, struct bytes path);
/* Append the answer to ZK_UNREPORTED_PATH. */
void watching_write_unreported(const struct server *server, const struct connection *connection,
			       struct buf *out);

/* This is an apply_event_fn, whose data is the server. */
void watching_event(void *data, struct watcher *watcher, zxid_t zxid, enum zk_event_type type,
		    struct bytes path, const struct zk_acls *acls);
/* Call it after the last event of a transaction. */
void watching_count_told(struct server *server);

#endif
