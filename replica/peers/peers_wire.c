/* A connection of the election port: who is calling, and the frames that arrive on it. */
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
};

/* ---- wires ---- */

void wire_leave_half_open(struct wire *wire)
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
	wire_leave_half_open(wire);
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

const char *wire_find_refusal(const struct wire *wire, int64_t sid, struct bytes vote)
{
	const struct peers_election *peers = wire->peers;

	return peers->events.refuse ? peers->events.refuse(sid, wire->conn, vote, peers->data)
				    : NULL;
}

/* Return whether the wire is gone. So may its peer be. */
static bool refuse_if_kept_out(struct wire *wire, int64_t sid, struct bytes vote)
{
	const char *why = wire_find_refusal(wire, sid, vote);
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
	return peers_add(peers, sid, NULL);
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
	wire_leave_half_open(wire);
	conn_pause(wire->conn);
	wire->newcomer = newcomer;
	newcomer->wire = wire;
}

/* This admits at most one, because the resulting event can change the members. */
bool peers_admit_newcomer(struct peers_election *peers)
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
	peer = peers_find(peers, sid);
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
	return peers_find(wire->peers, wire->initiation->sid);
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

void peers_expire_half_open(struct peers_election *peers)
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

void peers_accept(struct conn *conn, void *data)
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
