#ifndef REPLICA_PEERS_PEERS_SASL_H
#define REPLICA_PEERS_PEERS_SASL_H

#include <stddef.h>

#include "replica/quorum/quorum_server.h"
#include "src/base/bytes.h"
#include "src/io/conn.h"
#include "src/io/loop.h"
#include "src/sasl/login.h"

/*
 * SASL between servers (quorum.auth.*): who connects shows who it is, by packets that come before
 * all else on the quorum port, and behind the initiation on the election port (QuorumAuth):
 *
 *	long magic | int status | buffer token
 *
 * Status is 0 while it goes on, and in the end 1 for success or -1 for an error.
 *
 * Who accepts looks at the first 8 bytes. If they are no magic, the peer does not authenticate:
 * they are the port's own, and it may go on unless authentication is required.
 */
enum {
	PEERS_SASL_TOKEN_SIZE_MAX = 128 * 1024,
	PEERS_SASL_STEPS_MAX = 5, /* that somebody who connects may take */
};

struct peers_sasl_rules {
	struct login *connects; /* NULL: learnerRequireSasl is false */
	struct login *accepts;
	bool is_required;      /* serverRequireSasl */
	const char *principal; /* service/host of the others, for GSSAPI; _HOST is each one's own */
	/* By GSSAPI those may come who are of these hosts. */
	const struct quorum_server *servers;
	size_t server_count;
};

struct peers_sasl;

enum peers_sasl_state {
	PEERS_SASL_GOES_ON,
	PEERS_SASL_DONE,   /* what else comes is the port's own */
	PEERS_SASL_FAILED, /* the connection is to be closed; peers_sasl_error says why */
};

/*
 * Of one connection, whose output and reading it uses until it is done or freed. changed is called
 * when its state has changed, but never from within a function of this header. host: the peer's, as
 * it is configured.
 */
struct peers_sasl *peers_sasl_connect(struct loop *loop, const struct peers_sasl_rules *rules,
				      const char *host, struct conn *conn,
				      void (*changed)(void *data), void *data);
struct peers_sasl *peers_sasl_accept(const struct peers_sasl_rules *rules, struct conn *conn);
void peers_sasl_free(struct peers_sasl *sasl); /* takes NULL */

/* Bytes that came; returns how many were used up. */
size_t peers_sasl_take(struct peers_sasl *sasl, struct bytes bytes);
enum peers_sasl_state peers_sasl_state(const struct peers_sasl *sasl);
/* The peer has shown nothing yet, and need not: it may end its connection without. */
bool peers_sasl_is_optional(const struct peers_sasl *sasl);
const char *peers_sasl_error(const struct peers_sasl *sasl);

#endif
