#include "replica/peers/peers_election.h"

#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "replica/peers/peers_impl.h"
#include "src/base/assert.h"
#include "src/base/endian.h"
#include "src/base/log.h"
#include "src/base/mem.h"

enum {
	LENGTH_SIZE = 4,
	/* A frame that the kernel does not take, an initiation, and a frame begun behind it. */
	OUTPUT_SIZE_MAX = 2 * PEERS_FRAME_SIZE_MAX,
	ANONYMOUS_FIRST = -1,
};

/* ---- time ---- */

msec_t peers_now_ms(const struct peers_election *peers)
{
	return loop_now_ms(peers->loop);
}

static void expire_half_open(struct peers_election *peers);
static bool admit_newcomer(struct peers_election *peers);
static void tell_reach(struct peer *peer, enum election_reach reach);

static void on_timer(uv_timer_t *timer)
{
	struct peers_election *peers = timer->data;

	peers->timer_ms = INT64_MAX;
	expire_half_open(peers);
	while (admit_newcomer(peers))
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

static struct peer *find_peer(const struct peers_election *peers, int64_t sid)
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

static struct peer *add_peer(struct peers_election *peers, int64_t sid,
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

/* ---- wires ---- */

static void leave_half_open(struct wire *wire)
{
	if (!list_is_linked(&wire->half_open))
		return;
	list_remove(&wire->half_open);
	wire->peers->half_open_count--;
}

struct wire *wire_new(struct peers_election *peers, struct peer *peer)
{
	struct wire *wire = mem_zalloc(sizeof(*wire));

	wire->peers = peers;
	wire->peer = peer;
	wire->begin_ms = peers_now_ms(peers);
	list_init(&wire->half_open);
	return wire;
}

void wire_free(struct wire *wire)
{
	leave_half_open(wire);
	if (wire->newcomer)
		wire->newcomer->wire = NULL;
	if (wire->peer && wire->peer->newcomer)
		peers_wake_at(wire->peers, 0);
	if (wire->peer && wire->peer->wire == wire)
		wire->peer->wire = NULL;
	if (wire->peer && wire->peer->dial == wire)
		wire->peer->dial = NULL;
	peers_sasl_free(wire->sasl);
	free(wire->initiation);
	free(wire);
}

void wire_drop(struct wire *wire, const char *why)
{
	if (!wire)
		return;
	log_closed("election", conn_peer(wire->conn), why);
	conn_close(wire->conn);
	wire_free(wire);
}

__attribute__((format(printf, 2, 3))) static void refuse(struct wire *wire, const char *format, ...)
{
	unsigned left_out;
	char why[256];
	va_list args;

	va_start(args, format);
	(void)vsnprintf(why, sizeof(why), format, args); /* a sentence is short */
	va_end(args);
	if (sparse_log_is_due(&wire->peers->refused, peers_now_ms(wire->peers), &left_out))
		log_warn("election", "%s: %s; closed (%u earlier cases)", conn_peer(wire->conn),
			 why, left_out);
	wire_drop(wire, why);
}

static const char *find_refusal(const struct wire *wire, int64_t sid, struct bytes vote)
{
	const struct peers_election *peers = wire->peers;

	return peers->events.refuse ? peers->events.refuse(sid, wire->conn, vote, peers->data)
				    : NULL;
}

/* Return whether the wire is gone. So may its peer be. */
static bool refuse_if_kept_out(struct wire *wire, int64_t sid, struct bytes vote)
{
	const char *why = find_refusal(wire, sid, vote);
	struct peer *peer = wire->peer;

	if (!why)
		return false;
	refuse(wire, "server %" PRId64 " %s", sid, why);
	if (peer && peer->server)
		peer_tell_reach_if_news(peer, ELECTION_UNREACHABLE);
	else if (peer)
		peer_forget_if_stranger(peer);
	return true;
}

/* ---- sending ---- */

static void write_frame(struct wire *wire, const struct buf *message)
{
	size_t begin;

	if (find_refusal(wire, wire->peer->sid, BYTES_NULL))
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
	struct peer *peer = find_peer(peers, sid);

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
	struct peer *peer = find_peer(peers, sid);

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
	leave_half_open(wire);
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

/* ---- being called ---- */

static struct peer *admit_stranger(struct wire *wire, int64_t sid)
{
	struct peers_election *peers = wire->peers;
	unsigned left_out;

	if (peers->stranger_count >= peers_listen_cap(peers->listen, PEERS_STRANGERS_MAX)) {
		refuse(wire, "server %" PRId64 " is not configured, and neither are %zu others",
		       sid, peers->stranger_count);
		return NULL;
	}
	if (sparse_log_is_due(&peers->strangers, peers_now_ms(peers), &left_out))
		log_info("election", "%s: server %" PRId64 " is not configured (%u earlier cases)",
			 conn_peer(wire->conn), sid, left_out);
	return add_peer(peers, sid, NULL);
}

/* A smaller sid, whose wire is gone: only what we dial ourselves stays. */
static void call_back(struct peer *peer, const struct initiation *initiation)
{
	peer_drop_newcomer(peer, "a newer call replaces it");
	wire_drop(peer->wire, "the peer has asked to be called back");
	memcpy(peer->called, initiation->addresses, sizeof(peer->called));
	peer->called_count = initiation->address_count;
	if (peer_address_count(peer) > 0) {
		peer_dial_back(peer);
		return;
	}
	wire_drop(peer->dial, "the peer has asked to be called back");
	peer_forget_if_stranger(peer);
}

/*
 * The call came before the peer's wire was connected, and is read only now. That wire goes to the
 * process that called, or to a later one: it is what the call asks for.
 */
static bool is_outdated(const struct wire *wire, const struct peer *peer)
{
	return peer->wire && peer->wire->number > wire->number;
}

static void hold_wire(struct newcomer *newcomer, struct wire *wire)
{
	leave_half_open(wire);
	conn_pause(wire->conn);
	wire->newcomer = newcomer;
	newcomer->wire = wire;
}

/* This admits at most one, because the resulting event can change the members. */
static bool admit_newcomer(struct peers_election *peers)
{
	map_for_each (&peers->peers, entry) {
		struct peer *peer = map_item(entry, struct peer, by_sid);
		struct newcomer *newcomer = peer->newcomer;

		if (!peer_has_failed_probe(peer))
			continue;
		peer->newcomer = NULL;
		if (peer->sid < peers->options.myid) {
			wire_drop(newcomer->wire, "this server has the higher ID and calls back");
			call_back(peer, &newcomer->initiation);
		} else if (newcomer->wire) {
			newcomer->wire->newcomer = NULL;
			conn_resume(newcomer->wire->conn);
			peer_adopt(peer, newcomer->wire);
		}
		free(newcomer);
		return true;
	}
	return false;
}

/* True: the wire is the peer's now. False: it is gone, or waits for a probe. */
static bool welcome(struct wire *wire, const struct initiation *initiation)
{
	struct peers_election *peers = wire->peers;
	int64_t sid = initiation->sid;
	struct peer *peer;

	if (sid == INITIATION_ANONYMOUS)
		sid = peers->anonymous_next--;
	if (sid == peers->options.myid) {
		refuse(wire, "says that it is server %" PRId64 ", which is this server's own ID",
		       sid);
		return false;
	}
	peer = find_peer(peers, sid);
	if (!peer)
		peer = admit_stranger(wire, sid);
	if (!peer)
		return false;
	if (is_outdated(wire, peer)) {
		wire_drop(wire, "the peer has a newer connection");
		return false;
	}
	if (sid < peers->options.myid)
		peer->called_with_sasl = wire->had_sasl;
	if (peer_begin_probe(peer, wire, initiation)) {
		hold_wire(peer->newcomer, wire);
		return false;
	}
	if (sid > peers->options.myid) {
		peer_adopt(peer, wire);
		return true;
	}
	wire_drop(wire, "this server has the higher ID and calls back");
	call_back(peer, initiation);
	return false;
}

static size_t take_initiation(struct wire *wire, struct bytes bytes)
{
	const struct peers_sasl_rules *sasl = wire->peers->options.sasl;
	struct initiation initiation;
	int used = initiation_read(bytes, &initiation);

	if (used == 0)
		return 0;
	if (used < 0) {
		refuse(wire, "its first message is not an election message");
		return bytes_size(bytes);
	}
	if (refuse_if_kept_out(wire, initiation.sid, BYTES_NULL))
		return bytes_size(bytes);
	if (initiation.address_count > 0)
		wire->election_port = initiation.addresses[0].port;
	if (sasl) {
		wire->initiation = mem_dup(&initiation, sizeof(initiation));
		wire->sasl = peers_sasl_accept(sasl, wire->conn);
	} else {
		(void)welcome(wire, &initiation); /* there is nothing more to do with it */
	}
	return (size_t)used;
}

/* True: it is over without a byte of these, and the wire is its peer's. */
static bool take_sasl(struct wire *wire, struct bytes bytes, size_t *ret_used)
{
	struct initiation initiation;

	*ret_used = peers_sasl_take(wire->sasl, bytes);
	if (peers_sasl_state(wire->sasl) == PEERS_SASL_GOES_ON)
		return false;
	if (wire->peer) {
		peer_note_sasl(wire);
		return false;
	}
	if (peers_sasl_state(wire->sasl) == PEERS_SASL_FAILED) {
		refuse(wire, "%s", peers_sasl_error(wire->sasl));
		return false;
	}
	wire->had_sasl = !peers_sasl_is_optional(wire->sasl);
	peers_sasl_free(wire->sasl);
	wire->sasl = NULL;
	initiation = *wire->initiation; /* the wire may go */
	return welcome(wire, &initiation) && *ret_used == 0;
}

static bool is_notification(const struct peers_election *peers, struct bytes frame)
{
	return !peers->events.is_notification || peers->events.is_notification(frame);
}

static size_t take_frame(struct wire *wire, struct bytes bytes)
{
	struct peers_election *peers = wire->peers;
	struct peer *peer = wire->peer;
	const uint8_t *data = bytes.data;
	size_t size = bytes_size(bytes);
	uint32_t length;
	struct bytes frame;

	if (size < LENGTH_SIZE)
		return 0;
	length = endian_get_u32(data);
	if (length < 1 || length > PEERS_FRAME_SIZE_MAX) {
		refuse(wire, "server %" PRId64 " sent a length of %d", peer->sid, (int32_t)length);
		peer_forget_if_stranger(peer);
		return size;
	}
	if (size - LENGTH_SIZE < length)
		return 0;
	frame = bytes_of(data + LENGTH_SIZE, length);
	if (wire == peer->wire && refuse_if_kept_out(wire, peer->sid, BYTES_NULL))
		return size;
	if (wire_take_probe(wire, frame) || wire->awaits_refusal)
		return LENGTH_SIZE + length;
	if (!is_notification(peers, frame)) {
		refuse(wire, "server %" PRId64 " sent %u bytes that are not a valid notification",
		       peer->sid, length);
		peer_forget_if_stranger(peer);
		return size;
	}
	if (refuse_if_kept_out(wire, peer->sid, frame))
		return size;
	wire_note_frame(wire, frame);
	peer_ask_if_found(peer);
	peer_dial_if_wanted(peer);
	peers->events.notification(peer->sid, frame, peers->data);
	return LENGTH_SIZE + length;
}

static size_t on_bytes(struct conn *conn, struct bytes bytes, void *data)
{
	struct wire *wire = data;
	size_t used;

	if (wire->sasl && !take_sasl(wire, bytes, &used))
		return used;
	return wire->peer ? take_frame(wire, bytes) : take_initiation(wire, bytes);
}

/* The peer has said who it is, and need not show it: one with a smaller sid says no more. */
static struct peer *find_caller(const struct wire *wire, struct initiation *ret_initiation)
{
	if (!wire->sasl || !peers_sasl_is_optional(wire->sasl) ||
	    wire->initiation->sid >= wire->peers->options.myid)
		return NULL;
	*ret_initiation = *wire->initiation;
	return find_peer(wire->peers, wire->initiation->sid);
}

static void on_closed(struct conn *conn, int error, void *data)
{
	struct wire *wire = data;
	struct initiation initiation;
	struct peer *caller = NULL;
	struct peer *peer = wire->peer;
	bool was_dial = peer && peer->dial == wire;
	bool was_check = wire->is_check;
	bool was_made_call = wire->awaits_refusal;
	msec_t lasted_ms = peers_now_ms(wire->peers) - wire->begin_ms;

	if (!peer)
		caller = find_caller(wire, &initiation);
	if (caller && peer_begin_probe(caller, wire, &initiation))
		caller = NULL;
	log_closed("election", conn_peer(conn), conn_end_reason(conn, error));
	wire_free(wire);
	if (caller) {
		caller->called_with_sasl = false;
		call_back(caller, &initiation);
	}
	if (was_made_call)
		peer_dial_if_wanted(peer);
	else if (was_dial)
		peer_note_failed_dial(peer, conn, was_check, error);
	else if (peer)
		peer_lose(peer, lasted_ms, error);
}

static const struct conn_callbacks wire_callbacks = {
	.on_connected = peer_note_connected,
	.on_bytes = on_bytes,
	.on_refused = peers_listen_note_refused,
	.on_closed = on_closed,
};

const struct conn_options wire_options = {
	.frame_size_max = PEERS_FRAME_SIZE_MAX,
	.output_size_max = OUTPUT_SIZE_MAX,
	.callbacks = &wire_callbacks,
};

static void expire_half_open(struct peers_election *peers)
{
	struct list *first;

	while ((first = list_first(&peers->half_open))) {
		struct wire *wire = list_item(first, struct wire, half_open);
		msec_t deadline_ms = wire->begin_ms + peers->options.initiation_timeout_ms;

		if (deadline_ms > peers_now_ms(peers)) {
			peers_wake_at(peers, deadline_ms);
			return;
		}
		refuse(wire, "did not identify itself in time");
	}
}

static void on_accept(struct conn *conn, void *data)
{
	struct peers_election *peers = data;
	struct wire *wire = wire_new(peers, NULL);

	wire->conn = conn;
	wire->number = conn_number(conn);
	conn_set_data(conn, wire);
	list_append(&peers->half_open, &wire->half_open);
	if (++peers->half_open_count > peers_listen_cap(peers->listen, PEERS_HALF_OPEN_MAX))
		refuse(list_item(list_first(&peers->half_open), struct wire, half_open),
		       "has not identified itself, and neither have %zu others",
		       peers->half_open_count - 1);
	peers_wake_at(peers, peers_now_ms(peers) + peers->options.initiation_timeout_ms);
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
			(void)add_peer(peers, server->id, server);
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
		if (servers[i].id != peers->options.myid && !find_peer(peers, servers[i].id))
			(void)add_peer(peers, servers[i].id, &servers[i]);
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
					 on_accept, peers);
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
	struct peer *peer = find_peer(peers, sid);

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
