#include "replica/peers/peers_election.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "replica/peers/peers_impl.h"
#include "src/base/assert.h"
#include "src/base/endian.h"
#include "src/base/log.h"
#include "src/base/mem.h"

enum { ANONYMOUS_FIRST = -1 };

/* ---- time ---- */

msec_t peers_now_ms(const struct peers_election *peers)
{
	return loop_now_ms(peers->loop);
}

static void tell_reach(struct peer *peer, enum election_reach reach);

static void on_timer(uv_timer_t *timer)
{
	struct peers_election *peers = timer->data;

	peers->timer_ms = INT64_MAX;
	peers_expire_half_open(peers);
	while (peers_admit_newcomer(peers))
		;
	map_for_each (&peers->peers, entry) {
		struct peer *peer = map_item(entry, struct peer, by_sid);

		if (peer->is_reach_due && peer->wire)
			tell_reach(peer, ELECTION_REACHABLE);
		peer->is_reach_due = false;
		peer_keep_alive(peer);
		peer_ask_if_found(peer);
		peer_dial_on_time(peer);
	}
}

void peers_wake_at(struct peers_election *peers, msec_t at_ms)
{
	msec_t now = peers_now_ms(peers);

	if (at_ms >= peers->timer_ms)
		return;
	peers->timer_ms = at_ms;
	/* Fails only for a handle that is closing. */
	(void)uv_timer_start(&peers->timer, on_timer, at_ms > now ? (uint64_t)(at_ms - now) : 0, 0);
}

/* ---- peers ---- */

struct peer *peers_find(const struct peers_election *peers, int64_t sid)
{
	struct map_entry *entry = map_find(&peers->peers, bytes_of(&sid, sizeof(sid)));

	return entry ? map_item(entry, struct peer, by_sid) : NULL;
}

static void set_server(struct peer *peer, const struct quorum_server *server)
{
	peers_names_free(peer->names);
	peer->names = server ? peers_names_new(peer->peers->loop, server) : NULL;
	peer->server = server;
}

struct peer *peers_add(struct peers_election *peers, int64_t sid,
		       const struct quorum_server *server)
{
	struct peer *peer = mem_zalloc(sizeof(*peer));

	peer->sid = sid;
	peer->peers = peers;
	set_server(peer, server);
	peer->pause_ms = PEERS_REDIAL_MS_MIN;
	peer->lost_pause_ms = PEERS_REDIAL_MS_MIN;
	buf_init(&peer->slot, PEERS_FRAME_SIZE_MAX);
	buf_init(&peer->last, PEERS_FRAME_SIZE_MAX);
	map_insert(&peers->peers, &peer->by_sid, bytes_of(&peer->sid, sizeof(peer->sid)));
	if (!server)
		peers->stranger_count++;
	return peer;
}

static void free_peer(struct peer *peer)
{
	ASSERT(!peer->wire && !peer->dial && !peer->newcomer);
	map_remove(&peer->peers->peers, &peer->by_sid);
	if (!peer->server)
		peer->peers->stranger_count--;
	peers_names_free(peer->names);
	buf_release(&peer->slot);
	buf_release(&peer->last);
	free(peer);
}

void peer_forget_if_stranger(struct peer *peer)
{
	if (!peer->server && !peer->wire && !peer->dial)
		free_peer(peer);
}

static void tell_reach(struct peer *peer, enum election_reach reach)
{
	struct peers_election *peers = peer->peers;

	if (!peer->server)
		return;
	peer->reach = reach;
	peers->events.reach(peer->sid, reach, peers->data);
}

void peer_tell_reach_if_news(struct peer *peer, enum election_reach reach)
{
	if (peer->reach != reach)
		tell_reach(peer, reach);
}

/* ---- sending ---- */

static void write_frame(struct wire *wire, const struct buf *message)
{
	size_t begin;

	if (wire_find_refusal(wire, wire->peer->sid, BYTES_NULL))
		return;
	begin = conn_frame_begin(wire->conn);
	conn_write(wire->conn, buf_bytes(message));
	conn_frame_end(wire->conn, begin);
	conn_flush(wire->conn);
	wire->sent_ms = peers_now_ms(wire->peers);
}

/* The slot's message, if the peer has taken the one before. */
static void send_slot(struct peer *peer)
{
	struct buf sent = peer->slot;

	if (!peer->is_full || !peer->wire)
		return;
	if (conn_output_size(peer->wire->conn) > 0) {
		peer->peers->is_clogged = true;
		return;
	}
	write_frame(peer->wire, &peer->slot);
	peer->slot = peer->last;
	peer->last = sent;
	peer->has_last = true;
	peer->is_full = false;
}

/* Once a turn: whoever has taken what was sent gets what waits. */
static void unclog(struct loop_hook *hook)
{
	struct peers_election *peers = list_item(hook, struct peers_election, hook);

	if (!peers->is_clogged)
		return;
	peers->is_clogged = false;
	map_for_each (&peers->peers, entry)
		send_slot(map_item(entry, struct peer, by_sid));
}

void peers_election_send(struct peers_election *peers, int64_t sid, struct bytes message)
{
	struct peer *peer = peers_find(peers, sid);

	ASSERT(sid != peers->options.myid);
	ASSERT(bytes_size(message) > 0 && bytes_size(message) <= PEERS_FRAME_SIZE_MAX);
	if (!peer)
		return;
	buf_reset(&peer->slot);
	buf_append(&peer->slot, message.data, bytes_size(message));
	peer->is_full = true;
	send_slot(peer);
	peer_dial_if_wanted(peer);
}

void peers_election_doubt(struct peers_election *peers, int64_t sid)
{
	struct peer *peer = peers_find(peers, sid);

	if (peer && peer->server && peer->wire &&
	    peers_now_ms(peers) - peer->wire->begin_ms >= PEERS_DOUBT_MS)
		wire_drop(peer->wire, "it may lead to another ensemble");
}

static msec_t acknowledge_ms(const struct peers_election *peers)
{
	msec_t timeout_ms = peers->options.connect_timeout_ms;

	return timeout_ms > PEERS_ACKNOWLEDGE_MS_MIN ? timeout_ms : PEERS_ACKNOWLEDGE_MS_MIN;
}

/* The wire may be a clone's, and the original connects only if this server's call reaches it. */
static bool must_finish_call(const struct peer *peer, const struct wire *wire)
{
	return peer->server && peer->dial && !peer->dial->is_check && !peer->dial->awaits_refusal &&
	       !peer_is_at_line(peer, wire);
}

void peer_adopt(struct peer *peer, struct wire *wire)
{
	peer_drop_newcomer(peer, "a newer connection replaces it");
	if (peer->wire != wire)
		wire_drop(peer->wire, "a newer connection replaces it");
	if (peer->dial == wire)
		peer->dial = NULL;
	if (!must_finish_call(peer, wire))
		wire_drop(peer->dial, "a newer connection replaces it");
	wire_leave_half_open(wire);
	if (peer->peers->options.keeps_alive)
		conn_set_keep_alive(wire->conn);
	conn_limit_backoff(wire->conn, acknowledge_ms(peer->peers));
	wire->peer = peer;
	wire->begin_ms = peers_now_ms(peer->peers);
	peer->wire = wire;
	if (peer->server && peer_is_at_line(peer, wire))
		peer->has_reached_line = true;
	peer_keep_alive(peer);
	peer->pause_ms = PEERS_REDIAL_MS_MIN;
	peer->dial_at_ms = 0;
	peer->is_called = false;
	peer->has_called = false;
	peers_names_refresh(peer->names);
	if (peer->server)
		log_info("election", "server %" PRId64 " is connected, %s", peer->sid,
			 conn_peer(wire->conn));
	if (peer->is_full)
		send_slot(peer);
	else if (peer->has_last)
		write_frame(wire, &peer->last);
	tell_reach(peer, ELECTION_REACHABLE);
}

/* ---- life ---- */

static void set_self(struct peers_election *peers, const struct quorum_server *self)
{
	ASSERT(self);
	peers_names_free(peers->own_names);
	peers->own_names = peers_names_new(peers->loop, self);
	peers->self = self;
}

static void add_members(struct peers_election *peers)
{
	for (size_t i = 0; i < peers->options.server_count; i++) {
		const struct quorum_server *server = &peers->options.servers[i];

		if (server->id == peers->options.myid)
			set_self(peers, server);
		else
			(void)peers_add(peers, server->id, server);
	}
	ASSERT(peers->self);
}

static const struct quorum_server *find_server(const struct peers_election *peers, int64_t sid)
{
	for (size_t i = 0; i < peers->options.server_count; i++)
		if (peers->options.servers[i].id == sid)
			return &peers->options.servers[i];
	return NULL;
}

static void become_stranger(struct peer *peer)
{
	peer_drop_newcomer(peer, "its server is no longer a member");
	set_server(peer, NULL);
	peer->reach = ELECTION_UNKNOWN;
	peer->address_at = 0;
	/* A stranger has no address but those that it has called from. */
	if (peer->called_count == 0) {
		wire_drop(peer->dial, "its server is no longer a member");
		peer->has_called = false;
	}
	if (++peer->peers->stranger_count >
	    peers_listen_cap(peer->peers->listen, PEERS_STRANGERS_MAX)) {
		wire_drop(peer->wire, "its server is no longer a member");
		wire_drop(peer->dial, "its server is no longer a member");
	}
	peer_forget_if_stranger(peer);
}

static void become_member(struct peer *peer, const struct quorum_server *server)
{
	if (!peer->server) {
		peer->peers->stranger_count--;
		/* Not from here, as this is no event. */
		peer->is_reach_due = peer->wire != NULL;
		peers_wake_at(peer->peers, 0);
	}
	set_server(peer, server);
	peer->address_at = 0;
}

void peers_election_set_servers(struct peers_election *peers, const struct quorum_server *servers,
				size_t count)
{
	peers->options.servers = servers;
	peers->options.server_count = count;
	set_self(peers, find_server(peers, peers->options.myid));
	map_for_each (&peers->peers, entry) {
		struct peer *peer = map_item(entry, struct peer, by_sid);
		const struct quorum_server *server = find_server(peers, peer->sid);

		if (server)
			become_member(peer, server);
		else if (peer->server)
			become_stranger(peer);
	}
	for (size_t i = 0; i < count; i++)
		if (servers[i].id != peers->options.myid && !peers_find(peers, servers[i].id))
			(void)peers_add(peers, servers[i].id, &servers[i]);
}

int peers_election_move(struct peers_election *peers, const struct peers_places *places,
			struct error *ret_error)
{
	return peers_listen_open(peers->listen, places, PEERS_ELECTION_PORT, ret_error);
}

int peers_election_open(struct loop *loop, const struct peers_election_options *options,
			const struct peers_election_events *events, void *data,
			struct peers_election **ret_peers, struct error *ret_error)
{
	struct peers_election *peers = mem_zalloc(sizeof(*peers));
	int error;

	peers->loop = loop;
	peers->options = *options;
	peers->events = *events;
	peers->data = data;
	peers->anonymous_next = ANONYMOUS_FIRST;
	peers->timer_ms = INT64_MAX;
	peers->opened_ms = peers_now_ms(peers);
	map_init(&peers->peers);
	list_init(&peers->half_open);
	(void)uv_timer_init(&loop->uv, &peers->timer); /* always 0 */
	peers->timer.data = peers;
	loop_hook_add(loop, &peers->hook, unclog);
	add_members(peers);
	peers->listen = peers_listen_new(loop, &wire_options, &options->tls, options->unknown_max,
					 peers_accept, peers);
	error = peers_election_move(peers, options->places, ret_error);
	if (error < 0) {
		peers_election_close(peers);
		return error;
	}
	*ret_peers = peers;
	return 0;
}

/* The memory holds the timer's handle, so it goes with that. */
void peers_election_close(struct peers_election *peers)
{
	struct list *first;

	if (!peers)
		return;
	peers_listen_free(peers->listen);
	while ((first = list_first(&peers->half_open)))
		wire_drop(list_item(first, struct wire, half_open), "this server stops listening");
	map_for_each (&peers->peers, entry) {
		struct peer *peer = map_item(entry, struct peer, by_sid);

		peer_drop_newcomer(peer, "this server stops listening");
		wire_drop(peer->wire, "this server stops listening");
		wire_drop(peer->dial, "this server stops listening");
		free_peer(peer);
	}
	map_release(&peers->peers);
	peers_names_free(peers->own_names);
	loop_hook_remove(&peers->hook);
	uv_close((uv_handle_t *)&peers->timer, loop_free_data);
}

/* ---- looking at it ---- */

bool peers_election_is_connected(const struct peers_election *peers, int64_t sid)
{
	struct peer *peer = peers_find(peers, sid);

	return peer && peer->wire;
}

size_t peers_election_half_open_count(const struct peers_election *peers)
{
	return peers->half_open_count;
}

size_t peers_election_stranger_count(const struct peers_election *peers)
{
	return peers->stranger_count;
}

void peers_election_check(const struct peers_election *peers)
{
	size_t half_open_count = 0, stranger_count = 0;

	list_for_each (&peers->half_open, at) {
		ASSERT(!list_item(at, struct wire, half_open)->peer);
		half_open_count++;
	}
	ASSERT(half_open_count == peers->half_open_count);
	ASSERT(half_open_count <= PEERS_HALF_OPEN_MAX);
	map_for_each (&peers->peers, entry) {
		struct peer *peer = map_item(entry, struct peer, by_sid);

		ASSERT(peer->sid != peers->options.myid);
		ASSERT(!peer->wire || peer->wire->peer == peer);
		ASSERT(!peer->dial || peer->dial->peer == peer);
		ASSERT(!peer->wire || !peer->dial || !peer->dial->is_check);
		ASSERT(!peer->dial || !peer->dial->is_held || peer->dial->is_check);
		ASSERT(!peer->has_called || peer->dial);
		ASSERT(peer->server || peer->wire || peer->dial);
		ASSERT(peer->server || !peer->newcomer);
		stranger_count += !peer->server;
	}
	ASSERT(stranger_count == peers->stranger_count);
	ASSERT(stranger_count <= PEERS_STRANGERS_MAX);
}
