#ifndef REPLICA_IO_HTTP_FRONT_H
#define REPLICA_IO_HTTP_FRONT_H

#include <microhttpd.h>

#include "replica/http/http.h"
#include "src/base/error.h"

/*
 * The port of HTTP where visitors come by TLS. It is that of the ports for clients (src/io/conn.h),
 * with certificates that are renewed and asked for as there, in a thread of its own:
 *
 *	visitor -> front: TLS -> a pair of sockets -> libmicrohttpd
 *
 * libmicrohttpd is told the visitor's address.
 * Whoever libmicrohttpd lets go, or refuses, is let go here.
 */
struct http_front;

/*
 * Begin to listen. 0, or a negative errno with a sentence. The options
 * must outlive it.
 */
int http_front_open(const struct http_options *options, struct http_front **ret_front,
		    struct error *ret_error);
int http_front_port(const struct http_front *front);
/* On any thread: how many came without TLS. */
uint64_t http_front_insecure_count(const struct http_front *front);
/*
 * Begin to accept connections, and pass them to the daemon. Return 0 or a negative errno.
 * taken_count is the number of connections that the daemon has taken; its thread increments it.
 * Free the daemon and taken_count only after http_front_close.
 */
int http_front_start(struct http_front *front, struct MHD_Daemon *daemon,
		     const _Atomic int64_t *taken_count);
/* Ends all connections. Takes NULL. */
void http_front_close(struct http_front *front);

#endif
