#include "replica/peers/peers_listen.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "replica/peers/sparse_log.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/io/resolver.h"

struct peers_listen {
	peers_listen_on_accept *on_accept;
	void *data;
	size_t count;
	struct listener *listeners[QUORUM_SERVER_ADDRESSES_MAX];
	struct loop *loop;
	struct conn_options options;
	struct conn_pool handshakes;
	struct sparse_log refused;
};

/* ---- where ---- */

static void find_host(struct loop *loop, struct peers_place *place, const char *host,
		      bool everywhere)
{
	union address address;

	if (everywhere || address_is_any(host))
		return;
	if (resolver_first_address(loop, host, &address) == 0) {
		address_host(&address.any, place->host);
		return;
	}
	log_warn("peers",
		 "this server's own name, %s, can't be resolved; listening for peers on all "
		 "addresses",
		 host);
}

void peers_places_find(struct loop *loop, struct peers_places *ret_places,
		       const struct quorum_server *self, bool everywhere, uint16_t master_port)
{
	*ret_places = (struct peers_places){.count = self->address_count};
	for (size_t i = 0; i < self->address_count; i++) {
		const struct quorum_address *at = &self->addresses[i];
		struct peers_place *place = &ret_places->places[i];

		place->ports[PEERS_QUORUM_PORT] = (uint16_t)at->quorum_port;
		place->ports[PEERS_ELECTION_PORT] = (uint16_t)at->election_port;
		place->ports[PEERS_MASTER_PORT] = master_port;
		find_host(loop, place, at->host, everywhere);
	}
}

/* ---- listening ---- */

void peers_listen_note_refused(struct conn *conn, int error, void *data)
{
	struct peers_listen *listen = data;
	const char *why = conn_refusal(conn, error == -EMFILE ? -EBUSY : error);
	unsigned left_out;

	log_closed("peers", conn_peer(conn), why ? why : conn_end_reason(conn, error));
	if (why && sparse_log_is_due(&listen->refused, loop_now_ms(listen->loop), &left_out))
		log_warn("peers", "%s: refused: %s (%u earlier cases)", conn_peer(conn), why,
			 left_out);
}

static void on_accept(struct listener *listener, struct conn *conn, void *data)
{
	struct peers_listen *listen = data;

	conn_leave_pool(conn);
	listen->on_accept(conn, listen->data);
}

/* Do those before it listen there already? All addresses include each. */
static bool is_covered(const struct peers_places *places, size_t at, enum peers_port port)
{
	const struct peers_place *place = &places->places[at];

	for (size_t i = 0; i < at; i++) {
		const struct peers_place *other = &places->places[i];

		if (other->ports[port] == place->ports[port] &&
		    (!*other->host || strcmp(other->host, place->host) == 0))
			return true;
	}
	return false;
}

static int listen_at(struct peers_listen *listen, const struct peers_place *place,
		     enum peers_port port)
{
	const char *host = *place->host ? place->host : NULL;
	char *where;
	struct listener **ret_listener = &listen->listeners[listen->count];
	int error = listener_open(listen->loop, host, place->ports[port], SOMAXCONN,
				  &listen->options, on_accept, listen, ret_listener);

	if (error == -EADDRNOTAVAIL && host) {
		log_warn("peers",
			 "this server's own name, %s, is not an address of this machine; listening "
			 "for peers on all addresses",
			 host);
		error = listener_open(listen->loop, NULL, place->ports[port], SOMAXCONN,
				      &listen->options, on_accept, listen, ret_listener);
	}
	if (error)
		return error;
	listen->count++;
	where = listener_describe(*ret_listener);
	log_say(port == PEERS_QUORUM_PORT ? LOG_LEVEL_DEBUG : LOG_LEVEL_INFO, "peers",
		"listens for %s at %s", port == PEERS_ELECTION_PORT ? "elections" : "learners",
		where);
	free(where);
	return 0;
}

int peers_listen_open(struct peers_listen *listen, const struct peers_places *places,
		      enum peers_port port, struct error *ret_error)
{
	peers_listen_close(listen);
	for (size_t i = 0; i < places->count; i++) {
		const struct peers_place *place = &places->places[i];
		int error = is_covered(places, i, port) ? 0 : listen_at(listen, place, port);

		if (error < 0) {
			error_set(ret_error, error, "can't listen for peers on %s port %u: %s",
				  *place->host ? place->host : "any address,", place->ports[port],
				  strerror(-error));
			peers_listen_close(listen);
			return error;
		}
	}
	return 0;
}

void peers_listen_close(struct peers_listen *listen)
{
	while (listen->count > 0)
		listener_close(listen->listeners[--listen->count]);
}

bool peers_listen_is_open(const struct peers_listen *listen)
{
	return listen->count > 0;
}

size_t peers_listen_cap(const struct peers_listen *listen, size_t count_max)
{
	return count_max < listen->handshakes.count_max ? count_max : listen->handshakes.count_max;
}

struct peers_listen *peers_listen_new(struct loop *loop, const struct conn_options *options,
				      const struct peers_tls *tls, size_t unknown_max,
				      peers_listen_on_accept *accept, void *data)
{
	struct peers_listen *listen = mem_zalloc(sizeof(*listen));

	listen->loop = loop;
	listen->options = *options;
	listen->options.tls = tls->incoming;
	listen->options.takes_plain = tls->takes_plain;
	listen->options.pool = &listen->handshakes;
	conn_pool_init(&listen->handshakes, unknown_max > 0 ? unknown_max : CONN_HANDSHAKES_MAX);
	listen->on_accept = accept;
	listen->data = data;
	return listen;
}

void peers_listen_free(struct peers_listen *listen)
{
	if (!listen)
		return;
	peers_listen_close(listen);
	free(listen);
}
