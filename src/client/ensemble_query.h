#ifndef CLIENT_ENSEMBLE_QUERY_H
#define CLIENT_ENSEMBLE_QUERY_H

#include <stdint.h>

#include "src/client/client.h"
#include "src/zk/ensemble.h"

/*
 * Asks one server for its view of the ensemble (zk/ensemble.h). There is always a result: where
 * the server gives no view, the result has one member, that server, with what srvr says of it.
 *
 *	srvr ---> ENSEMBLE_WORD ---> ZK_OP_ENSEMBLE
 *	          unless srvr        if the server demands a login
 *	          shows Apache       and there is a session
 */
struct ensemble_query;

enum { ENSEMBLE_QUERY_TIMEOUT_MS = 3000 }; /* for each of the three questions */

struct ensemble_request {
	const char *host;
	uint16_t port;
	struct tls_context *tls; /* or NULL */
	struct client *client;   /* or NULL; a session that is used if it is with that server */
};

enum ensemble_source {
	ENSEMBLE_FROM_NOTHING, /* the server does not answer */
	ENSEMBLE_FROM_SRVR,
	ENSEMBLE_FROM_SRVR_WITHOUT_LOGIN, /* an authenticated session would get the view */
	ENSEMBLE_FROM_SRVR_THEN_NOTHING,  /* the next question got no complete answer */
	ENSEMBLE_FROM_VIEW,
};

struct ensemble_result {
	enum ensemble_source source;
	struct ensemble_view view; /* the receiver releases it */
};

typedef void ensemble_on_result(const struct ensemble_result *result, void *data);

/* on_result is called once, never from within ensemble_ask, and the query is gone by then. */
struct ensemble_query *ensemble_ask(struct loop *loop, const struct ensemble_request *request,
				    ensemble_on_result *on_result, void *data);
void ensemble_cancel(struct ensemble_query *query); /* on_result is not called. Takes NULL */
const char *ensemble_query_address(const struct ensemble_query *query); /* "host:port" */

/* A result from an answer to srvr alone. address names the server. */
void ensemble_read_srvr(struct bytes answer, const char *address, struct ensemble_view *ret_view);

#endif
