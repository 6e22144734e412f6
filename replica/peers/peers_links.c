#include "replica/peers/peers_links.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "replica/peers/sparse_log.h"
#include "src/base/assert.h"
#include "src/base/buf.h"
#include "src/base/endian.h"
#include "src/base/list.h"
#include "src/base/log.h"
#include "src/base/map.h"
#include "src/base/mem.h"
#include "src/io/conn.h"

enum {
	LISTEN_RETRY_MS = 1000,
	FIRST_PAUSE_MS = 2,
	/* Under load each turn of the loop writes so much to a link; links are few. */
	KEPT_SIZE_MAX = 4 << 20,
};

struct link {
	struct map_entry by_id;
	zab_link_t id; /* ZAB_LINK_NONE: it is being connected, and in no map */
	struct peers_links *links;
	struct conn *conn;
	struct list fresh;  /* accepted, and nothing whole has come */
	msec_t deadline_ms; /* for the first whole thing; for the stream to move on */
	bool is_streaming;
	struct buf behind; /* what follows the stream */
	struct peers_links_traffic traffic;
	struct peers_sasl *sasl; /* NULL: who it is, is known, or nobody asks */
};

/* What peers_links_connect is at. */
struct dial {
	struct quorum_server server; /* without an address: at nothing */
	bool is_master;              /* by the port for observers */
	size_t address_at;
	const char *host; /* of the last try */
	msec_t deadline_ms;
	msec_t retry_at_ms; /* while `link` is NULL */
	msec_t pause_ms;    /* before that; it doubles */
	struct link *link;  /* the try that is on its way */
	bool is_name_told;  /* that it can't be resolved */
	bool is_tls_told;   /* that TLS fails */
};

struct peers_links {
	struct loop *loop;
	struct peers_links_options options;
	struct peers_places places;
	struct peers_links_events events;
	void *data;
	struct conn_options dial_options;
	struct map links;
	zab_link_t last_id;
	struct list fresh; /* the oldest first */
	size_t fresh_count;
	size_t stream_count;
	struct dial dial;
	bool should_listen;
	enum peers_port port; /* where */
	struct peers_listen *listen;
	msec_t listen_at_ms;
	uv_timer_t timer;
	msec_t timer_ms; /* what it is set to; INT64_MAX: nothing */
	struct sparse_log refused;
};

/* ---- time ---- */

static msec_t now_ms(const struct peers_links *links)
{
	return loop_now_ms(links->loop);
}

static void act_on_time(struct peers_links *links);

static void on_timer(uv_timer_t *timer)
{
	struct peers_links *links = timer->data;

	links->timer_ms = INT64_MAX;
	act_on_time(links);
}

static void wake_at(struct peers_links *links, msec_t at_ms)
{
	msec_t now = now_ms(links);

	if (at_ms >= links->timer_ms)
		return;
	links->timer_ms = at_ms;
	/* Fails only for a handle that is closing. */
	(void)uv_timer_start(&links->timer, on_timer, at_ms > now ? (uint64_t)(at_ms - now) : 0, 0);
}

/* ---- links ---- */

static struct link *find_link(const struct peers_links *links, zab_link_t id)
{
	struct map_entry *entry = map_find(&links->links, bytes_of(&id, sizeof(id)));

	return entry ? map_item(entry, struct link, by_id) : NULL;
}

static struct link *new_link(struct peers_links *links)
{
	struct link *link = mem_zalloc(sizeof(*link));

	link->links = links;
	list_init(&link->fresh);
	buf_init(&link->behind, links->options.output_size_max);
	return link;
}

/* From now on it has a number, and events. */
static void register_link(struct link *link)
{
	struct peers_links *links = link->links;

	/* The replica's own limits are shorter, so they decide when a silent link ends. */
	conn_limit_backoff(link->conn,
			   links->options.first_timeout_ms + links->options.connect_timeout_ms);
	link->id = ++links->last_id;
	link->traffic.opened_ms = now_ms(links);
	map_insert(&links->links, &link->by_id, bytes_of(&link->id, sizeof(link->id)));
}

static void leave_fresh(struct link *link)
{
	if (!list_is_linked(&link->fresh))
		return;
	list_remove(&link->fresh);
	link->links->fresh_count--;
}

static void set_streaming(struct link *link, bool is_streaming)
{
	if (link->is_streaming == is_streaming)
		return;
	link->is_streaming = is_streaming;
	link->links->stream_count += is_streaming ? 1 : (size_t)-1;
}

/* The link's conn is gone already. */
static void free_link(struct link *link)
{
	leave_fresh(link);
	set_streaming(link, false);
	if (link->id != ZAB_LINK_NONE)
		map_remove(&link->links->links, &link->by_id);
	buf_release(&link->behind);
	peers_sasl_free(link->sasl);
	free(link);
}

static void drop_link(struct link *link, const char *why)
{
	log_closed("quorum", conn_peer(link->conn), why);
	conn_flush(link->conn);
	conn_close(link->conn);
	free_link(link);
}

void peers_links_end(struct peers_links *links, zab_link_t id, const char *why)
{
	struct link *link = find_link(links, id);

	if (link)
		drop_link(link, why);
}

void peers_links_fail(struct peers_links *links, zab_link_t id, const char *why)
{
	peers_links_end(links, id, why);
	links->events.closed(id, links->data);
}

/* By us, for a reason that the replica doesn't know. */
static void refuse(struct link *link, const char *why)
{
	struct peers_links *links = link->links;
	zab_link_t id = link->id;
	unsigned left_out;

	if (sparse_log_is_due(&links->refused, now_ms(links), &left_out))
		log_warn("quorum", "%s: %s; closed (%u earlier cases)", conn_peer(link->conn), why,
			 left_out);
	drop_link(link, why);
	links->events.closed(id, links->data);
}

/* ---- input ---- */

static void note_sasl(void *data);

/* False: the bytes are no more than these, or the link is gone. */
static bool take_sasl(struct link *link, struct bytes bytes, size_t *ret_used)
{
	enum peers_sasl_state state;

	*ret_used = peers_sasl_take(link->sasl, bytes);
	state = peers_sasl_state(link->sasl);
	if (state == PEERS_SASL_GOES_ON)
		return false;
	note_sasl(link);
	return state == PEERS_SASL_DONE && *ret_used == 0;
}

/* Does a packet of that type begin there? */
static bool is_packet(struct bytes bytes, enum zab_packet_type type)
{
	return bytes_size(bytes) >= 4 && endian_get_u32(bytes.data) == type;
}

static size_t on_bytes(struct conn *conn, struct bytes bytes, void *data)
{
	struct link *link = data;
	struct peers_links *links = link->links;
	zab_link_t id = link->id;
	bool is_request = is_packet(bytes, ZAB_REQUEST);
	size_t used;

	if (link->sasl && !take_sasl(link, bytes, &used))
		return used;
	used = links->events.bytes(id, bytes, links->data);

	link = find_link(links, id);
	if (link && used > 0) {
		leave_fresh(link);
		link->traffic.received_count++;
		link->traffic.request_count += is_request;
	}
	return used;
}

void peers_links_set_paused(struct peers_links *links, zab_link_t id, bool is_paused)
{
	struct link *link = find_link(links, id);

	if (link && is_paused)
		conn_pause(link->conn);
	else if (link)
		conn_resume(link->conn);
}

/* ---- output ---- */

void peers_links_send(struct peers_links *links, zab_link_t id, struct bytes packet)
{
	struct link *link = find_link(links, id);

	if (!link)
		return;
	link->traffic.sent_count++;
	if (conn_output_size(link->conn) == 0)
		link->traffic.queued_count = 0;
	link->traffic.queued_count++;
	if (!link->is_streaming)
		conn_write(link->conn, packet);
	else if (!is_packet(packet, ZAB_PING))
		buf_append(&link->behind, packet.data, bytes_size(packet));
}

void peers_links_flush(struct peers_links *links)
{
	map_for_each (&links->links, at)
		conn_flush(map_item(at, struct link, by_id)->conn);
}

/* The peer has taken something of the stream. */
static void note_movement(struct link *link)
{
	link->deadline_ms = now_ms(link->links) + link->links->options.first_timeout_ms;
	wake_at(link->links, link->deadline_ms);
}

void peers_links_begin_stream(struct peers_links *links, zab_link_t id)
{
	struct link *link = find_link(links, id);

	if (!link)
		return;
	set_streaming(link, true);
	note_movement(link);
}

void peers_links_chunk(struct peers_links *links, zab_link_t id, struct bytes chunk)
{
	struct link *link = find_link(links, id);

	if (!link)
		return;
	ASSERT(link->is_streaming);
	conn_write(link->conn, chunk);
	conn_flush(link->conn);
}

void peers_links_end_stream(struct peers_links *links, zab_link_t id)
{
	struct link *link = find_link(links, id);

	if (!link)
		return;
	set_streaming(link, false);
	conn_write(link->conn, buf_bytes(&link->behind));
	buf_release(&link->behind);
}

static bool wants_chunk(const struct link *link)
{
	return link && link->is_streaming && conn_output_size(link->conn) < PEERS_LINKS_STREAM_SIZE;
}

/* As long as the kernel takes them and there are any: no event may come that asks again. */
static void send_chunks(struct peers_links *links, zab_link_t id)
{
	while (wants_chunk(find_link(links, id)))
		if (!links->events.wants_chunk(id, links->data))
			return;
}

/* What is to be done for a stream; the link may be gone then. */
static void feed_stream(struct link *link)
{
	struct peers_links *links = link->links;

	if (link->behind.error) {
		refuse(link, "more follows its snapshot than is kept");
	} else if (wants_chunk(link)) {
		note_movement(link);
		send_chunks(links, link->id);
	} else if (link->deadline_ms <= now_ms(links)) {
		refuse(link, "does not take its snapshot");
	} else {
		wake_at(links, link->deadline_ms);
	}
}

/* A callback may close any link, so the round goes on by number. */
void peers_links_feed_streams(struct peers_links *links)
{
	zab_link_t done = 0;

	if (links->stream_count == 0)
		return;
	for (struct map_entry *entry = map_first(&links->links); entry;) {
		struct link *link = map_item(entry, struct link, by_id);
		zab_link_t id = link->id;

		if (id > done && link->is_streaming) {
			done = id;
			feed_stream(link);
			entry = map_first(&links->links);
		} else {
			entry = map_next(&links->links, entry);
		}
	}
}

/* ---- ends ---- */

void peers_links_close_clogged(struct peers_links *links, zab_link_t exempt, size_t size_max)
{
	size_t worst_size = 0, total_size = 0;
	struct link *worst = NULL;

	map_for_each (&links->links, at) {
		struct link *link = map_item(at, struct link, by_id);
		size_t size = link->is_streaming ? link->behind.size : conn_output_size(link->conn);

		total_size += size;
		if (link->id != exempt && size > worst_size) {
			worst = link;
			worst_size = size;
		}
	}
	if (worst && (worst_size > size_max || total_size / 3 > size_max))
		refuse(worst, "lags by more than this server can keep in memory");
}

static void fail_dial(struct peers_links *links, const struct conn *conn, int error);

static void on_closed(struct conn *conn, int error, void *data)
{
	struct link *link = data;
	struct peers_links *links = link->links;
	zab_link_t id = link->id;

	if (id != ZAB_LINK_NONE && error == -ENOBUFS)
		log_warn("quorum", "%s: did not read %zu bytes; closed", conn_peer(conn),
			 links->options.output_size_max);
	else
		log_closed("quorum", conn_peer(conn), conn_end_reason(conn, error));
	free_link(link);
	if (id == ZAB_LINK_NONE)
		fail_dial(links, conn, error);
	else
		links->events.closed(id, links->data);
}

/* ---- accepting ---- */

static void on_accept(struct conn *conn, void *data)
{
	struct peers_links *links = data;
	struct link *link = new_link(links);

	link->conn = conn;
	link->deadline_ms = now_ms(links) + links->options.first_timeout_ms;
	conn_set_data(conn, link);
	if (links->options.sasl)
		link->sasl = peers_sasl_accept(links->options.sasl, conn);
	register_link(link);
	list_append(&links->fresh, &link->fresh);
	links->fresh_count++;
	wake_at(links, link->deadline_ms);
	links->events.accepted(link->id, links->data);
	if (links->fresh_count > peers_listen_cap(links->listen, PEERS_LINKS_FRESH_MAX))
		refuse(list_item(list_first(&links->fresh), struct link, fresh),
		       "has sent nothing, and too many connections are waiting");
}

static void expire_fresh(struct peers_links *links)
{
	struct list *first;

	while ((first = list_first(&links->fresh))) {
		struct link *link = list_item(first, struct link, fresh);

		if (link->deadline_ms > now_ms(links)) {
			wake_at(links, link->deadline_ms);
			return;
		}
		refuse(link, "has sent nothing in time");
	}
}

static void listen_if_wanted(struct peers_links *links)
{
	struct error why;
	int error;

	if (!links->should_listen || peers_listen_is_open(links->listen))
		return;
	if (links->listen_at_ms > now_ms(links)) {
		wake_at(links, links->listen_at_ms);
		return;
	}
	error = peers_listen_open(links->listen, &links->places, links->port, &why);
	if (error == 0)
		return;
	log_error("quorum", "%s; tries again", why.text);
	links->listen_at_ms = now_ms(links) + LISTEN_RETRY_MS;
	wake_at(links, links->listen_at_ms);
}

int peers_links_try_to_listen(struct peers_links *links, struct error *ret_error)
{
	int error;

	ASSERT(!links->should_listen);
	error = peers_listen_open(links->listen, &links->places, PEERS_QUORUM_PORT, ret_error);
	peers_listen_close(links->listen);
	return error;
}

static void listen_at(struct peers_links *links, enum peers_port port)
{
	links->port = port;
	links->should_listen = true;
	listen_if_wanted(links);
}

void peers_links_listen(struct peers_links *links)
{
	listen_at(links, PEERS_QUORUM_PORT);
}

void peers_links_listen_for_observers(struct peers_links *links)
{
	listen_at(links, PEERS_MASTER_PORT);
}

void peers_links_unlisten(struct peers_links *links)
{
	links->should_listen = false;
	links->listen_at_ms = 0;
	peers_listen_close(links->listen);
}

/* ---- connecting ---- */

static bool is_dialing(const struct dial *dial)
{
	return dial->server.address_count > 0;
}

static void end_dial(struct dial *dial)
{
	quorum_server_release(&dial->server);
	*dial = (struct dial){0};
}

static void try_to_connect(struct peers_links *links)
{
	struct dial *dial = &links->dial;
	const struct quorum_address *at = &dial->server.addresses[dial->address_at];
	msec_t left_ms = dial->deadline_ms - now_ms(links);
	msec_t timeout_ms = links->options.connect_timeout_ms;
	uint16_t port = dial->is_master ? links->places.places[0].ports[PEERS_MASTER_PORT]
					: (uint16_t)at->quorum_port;

	dial->address_at = (dial->address_at + 1) % dial->server.address_count;
	dial->host = at->host;
	dial->link = new_link(links);
	dial->link->conn = conn_connect(links->loop, at->host, port,
					(uint64_t)(left_ms < timeout_ms ? left_ms : timeout_ms),
					&links->dial_options, dial->link);
}

static void connect_if_due(struct peers_links *links)
{
	struct dial *dial = &links->dial;

	if (!is_dialing(dial) || (dial->link && !dial->link->sasl))
		return;
	if (now_ms(links) >= dial->deadline_ms) {
		if (dial->link)
			drop_link(dial->link, "the leader did not answer in time");
		end_dial(dial);
		links->events.connected(ZAB_LINK_NONE, links->data);
	} else if (dial->link) {
		wake_at(links, dial->deadline_ms);
	} else if (now_ms(links) >= dial->retry_at_ms) {
		try_to_connect(links);
	} else {
		wake_at(links, dial->retry_at_ms);
		wake_at(links, dial->deadline_ms);
	}
}

/* A follower often knows its leader a moment before that listens, so the first pauses are short. */
static void retry_dial(struct peers_links *links)
{
	struct dial *dial = &links->dial;
	msec_t max_ms =
		links->options.retry_ms > 0 ? links->options.retry_ms : PEERS_LINKS_RETRY_MS;

	dial->link = NULL;
	dial->pause_ms = dial->pause_ms > 0 ? dial->pause_ms * 2 : FIRST_PAUSE_MS;
	if (dial->pause_ms > max_ms)
		dial->pause_ms = max_ms;
	dial->retry_at_ms = now_ms(links) + dial->pause_ms;
	connect_if_due(links);
}

static void fail_dial(struct peers_links *links, const struct conn *conn, int error)
{
	struct dial *dial = &links->dial;

	if (conn_unresolved(conn) && !dial->is_name_told) {
		dial->is_name_told = true;
		log_warn("quorum", "server %" PRId64 ": its name, %s, can't be resolved: %s",
			 dial->server.id, dial->host, conn_unresolved(conn));
	}
	if (conn_insecure(conn) && !dial->is_tls_told) {
		dial->is_tls_told = true;
		log_warn("quorum", "server %" PRId64 " can't be connected to: %s", dial->server.id,
			 conn_insecure(conn));
	}
	log_debug("quorum", "server %" PRId64 " can't be connected to yet: %s", dial->server.id,
		  strerror(-error));
	retry_dial(links);
}

static void begin_link(struct link *link)
{
	struct peers_links *links = link->links;

	end_dial(&links->dial);
	register_link(link);
	links->events.connected(link->id, links->data);
}

static void on_connected(struct conn *conn, void *data)
{
	struct link *link = data;
	struct peers_links *links = link->links;
	const struct peers_sasl_rules *sasl = links->options.sasl;

	if (!sasl || !sasl->connects) {
		begin_link(link);
		return;
	}
	link->sasl = peers_sasl_connect(links->loop, sasl, links->dial.host, conn, note_sasl, link);
	connect_if_due(links); /* from now on its deadline is ours to see */
}

/* The server at the other end is known, or will never be. */
static void note_sasl(void *data)
{
	struct link *link = data;
	struct peers_links *links = link->links;
	unsigned left_out;

	if (peers_sasl_state(link->sasl) == PEERS_SASL_DONE) {
		peers_sasl_free(link->sasl);
		link->sasl = NULL;
		if (link->id == ZAB_LINK_NONE)
			begin_link(link);
	} else if (link->id != ZAB_LINK_NONE) {
		refuse(link, peers_sasl_error(link->sasl));
	} else {
		if (sparse_log_is_due(&links->refused, now_ms(links), &left_out))
			log_warn("quorum", "%s: %s (%u such before)", conn_peer(link->conn),
				 peers_sasl_error(link->sasl), left_out);
		drop_link(link, peers_sasl_error(link->sasl));
		retry_dial(links);
	}
}

void peers_links_connect(struct peers_links *links, int64_t sid, msec_t deadline_ms)
{
	const struct quorum_server *server = links->options.servers;

	while (server->id != sid) {
		server++;
		ASSERT(server < links->options.servers + links->options.server_count);
	}
	peers_links_disconnect(links);
	quorum_server_copy(&links->dial.server, server);
	links->dial.deadline_ms = deadline_ms;
	/* Not from here: connected must not come before this returns. */
	wake_at(links, now_ms(links));
}

void peers_links_connect_as_observer(struct peers_links *links, int64_t sid, msec_t deadline_ms)
{
	peers_links_connect(links, sid, deadline_ms);
	links->dial.is_master = true;
}

void peers_links_disconnect(struct peers_links *links)
{
	if (links->dial.link) {
		drop_link(links->dial.link, "this server no longer follows that leader");
	}
	end_dial(&links->dial);
}

static void act_on_time(struct peers_links *links)
{
	expire_fresh(links);
	listen_if_wanted(links);
	connect_if_due(links);
}

/* ---- members that change ---- */

void peers_links_set_servers(struct peers_links *links, const struct quorum_server *servers,
			     size_t count)
{
	links->options.servers = servers;
	links->options.server_count = count;
}

void peers_links_move(struct peers_links *links, const struct peers_places *places)
{
	bool should_listen = links->should_listen;

	links->places = *places;
	peers_links_unlisten(links);
	if (should_listen)
		listen_at(links, links->port);
}

/* ---- life ---- */

static const struct conn_callbacks link_callbacks = {
	.on_connected = on_connected,
	.on_bytes = on_bytes,
	.on_refused = peers_listen_note_refused,
	.on_closed = on_closed,
};

struct peers_links *peers_links_new(struct loop *loop, const struct peers_links_options *options,
				    const struct peers_links_events *events, void *data)
{
	struct peers_links *links = mem_zalloc(sizeof(*links));

	links->loop = loop;
	links->options = *options;
	links->places = *options->places;
	links->events = *events;
	links->data = data;
	links->dial_options = (struct conn_options){
		.frame_size_max = options->input_size_max,
		.output_size_max = options->output_size_max,
		.output_kept_max = KEPT_SIZE_MAX,
		.callbacks = &link_callbacks,
		.tls = options->tls.outgoing,
	};
	links->listen = peers_listen_new(loop, &links->dial_options, &options->tls,
					 options->unknown_max, on_accept, links);
	links->timer_ms = INT64_MAX;
	map_init_for_ids(&links->links);
	list_init(&links->fresh);
	(void)uv_timer_init(&loop->uv, &links->timer); /* always 0 */
	links->timer.data = links;
	return links;
}

/* The memory holds the timer's handle, so it goes with that. */
void peers_links_free(struct peers_links *links)
{
	if (!links)
		return;
	peers_listen_free(links->listen);
	peers_links_disconnect(links);
	map_for_each (&links->links, entry)
		drop_link(map_item(entry, struct link, by_id), "this server is stopping");
	map_release(&links->links);
	uv_close((uv_handle_t *)&links->timer, loop_free_data);
}

/* ---- looking at it ---- */

bool peers_links_has(const struct peers_links *links, zab_link_t link)
{
	return find_link(links, link);
}

const char *peers_links_address(const struct peers_links *links, zab_link_t id)
{
	struct link *link = find_link(links, id);

	return link ? conn_peer(link->conn) : "";
}

const struct conn *peers_links_conn(const struct peers_links *links, zab_link_t id)
{
	struct link *link = find_link(links, id);

	return link ? link->conn : NULL;
}

bool peers_links_get_traffic(const struct peers_links *links, zab_link_t id,
			     struct peers_links_traffic *ret_traffic)
{
	struct link *link = find_link(links, id);

	if (!link)
		return false;
	*ret_traffic = link->traffic;
	ret_traffic->queued_size = conn_output_size(link->conn);
	if (ret_traffic->queued_size == 0)
		ret_traffic->queued_count = 0;
	return true;
}

void peers_links_reset_traffic(struct peers_links *links)
{
	map_for_each (&links->links, at) {
		struct peers_links_traffic *traffic = &map_item(at, struct link, by_id)->traffic;

		traffic->received_count = traffic->request_count = traffic->sent_count = 0;
	}
}

size_t peers_links_count(const struct peers_links *links)
{
	return links->links.count;
}

void peers_links_check(const struct peers_links *links)
{
	size_t fresh_count = 0, stream_count = 0;

	map_for_each (&links->links, entry) {
		struct link *link = map_item(entry, struct link, by_id);

		ASSERT(link->id != ZAB_LINK_NONE && link->id <= links->last_id);
		ASSERT(link->is_streaming || link->behind.size == 0);
		fresh_count += list_is_linked(&link->fresh);
		stream_count += link->is_streaming;
	}
	ASSERT(fresh_count == links->fresh_count && fresh_count <= PEERS_LINKS_FRESH_MAX);
	ASSERT(stream_count == links->stream_count);
	ASSERT(!links->dial.link || is_dialing(&links->dial));
}
