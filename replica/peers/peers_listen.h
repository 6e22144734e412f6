#ifndef REPLICA_PEERS_PEERS_LISTEN_H
#define REPLICA_PEERS_PEERS_LISTEN_H

#include <stddef.h>
#include <stdint.h>

#include "replica/quorum/quorum_server.h"
#include "src/base/error.h"
#include "src/io/address.h"
#include "src/io/conn.h"
#include "src/io/loop.h"
#include "src/tls/context.h"

/*
 * Where this server listens for its peers. As in ZooKeeper these are the
 * addresses of its own server line, or with quorumListenOnAllIPs, and where
 * that line says 0.0.0.0, all. A name is resolved once, at the start; one that
 * can't be, or whose address is not this machine's (that of a container's
 * service, say), means all addresses, too, with a warning.
 */
enum peers_port { PEERS_QUORUM_PORT, PEERS_ELECTION_PORT, PEERS_MASTER_PORT, PEERS_PORT_COUNT };

struct peers_place {
	char host[ADDRESS_TEXT_SIZE]; /* a literal address; "": all */
	uint16_t ports[PEERS_PORT_COUNT];
};

struct peers_places {
	size_t count;
	struct peers_place places[QUORUM_SERVER_ADDRESSES_MAX];
};

/* Blocks for a name that is not known yet. master_port is observerMasterPort, or 0. */
void peers_places_find(struct loop *loop, struct peers_places *ret_places,
		       const struct quorum_server *self, bool everywhere, uint16_t master_port);

/* TLS between servers (sslQuorum, portUnification). All zero: there is none. */
struct peers_tls {
	struct tls_context *incoming; /* NULL: those connections are plain, as for the next */
	struct tls_context *outgoing;
	bool takes_plain; /* an incoming connection may be plain, too */
};

struct peers_listen;

/* Takes conn over. */
typedef void peers_listen_on_accept(struct conn *conn, void *data);

/*
 * A port that can be opened, closed and moved. TLS is given once, here, and replaces that of
 * options, so a port cannot be reopened without it. options and tls are copied.
 *
 * unknown_max, unless it is 0, lowers the cap on each kind of connection that is not known to be a
 * member's. The port applies it to TLS handshakes, and its owner uses peers_listen_cap for the
 * rest.
 */
struct peers_listen *peers_listen_new(struct loop *loop, const struct conn_options *options,
				      const struct peers_tls *tls, size_t unknown_max,
				      peers_listen_on_accept *on_accept, void *data);
void peers_listen_free(struct peers_listen *listen); /* takes NULL */
/* Return count_max, or unknown_max if that is lower. */
size_t peers_listen_cap(const struct peers_listen *listen, size_t count_max);

/*
 * Listens at these places instead of any earlier ones. Returns 0, or a negative errno with a
 * sentence; the port is closed then.
 */
int peers_listen_open(struct peers_listen *listen, const struct peers_places *places,
		      enum peers_port port, struct error *ret_error);
void peers_listen_close(struct peers_listen *listen);
bool peers_listen_is_open(const struct peers_listen *listen);

/* The on_refused of the options' callbacks. */
void peers_listen_note_refused(struct conn *conn, int error, void *data);

#endif
