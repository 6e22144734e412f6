#include "replica/driver/driver_peers.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "replica/data/takeover.h"
#include "replica/driver/descriptors.h"
#include "replica/driver/driver_feeds.h"
#include "replica/driver/driver_grants.h"
#include "replica/driver/driver_sasl.h"
#include "replica/driver/driver_store.h"
#include "replica/store/data_dir.h"
#include "replica/store/store_chore.h"
#include "replica/tree/txn.h"
#include "src/base/assert.h"
#include "src/base/endian.h"
#include "src/base/log.h"
#include "src/base/mem.h"

enum {
	/* Of one link. What a leader keeps for a learner's DIFF, what is proposed and not yet
	   committed, and room beside both. */
	LINK_OUTPUT_SIZE_MAX = 256 << 20,
	/* Of a packet, or of a field of a snapshot, that is not whole yet. */
	LINK_INPUT_EXTRA_SIZE = 4 << 20,
	/* A learner takes so much of a snapshot or of the log in one turn: some milliseconds. */
	SYNC_SLICE_SIZE = 512 << 10,
	BIND_RETRY_SECONDS = 1,
	/* Common idle timeouts of proxies and firewalls begin at 30 seconds. */
	ELECTION_IDLE_TICKS = 10,
	ELECTION_IDLE_MS_MAX = 20000,
};

/* ---- snapshots for learners ---- */

struct snapshot_stream {
	struct list link; /* on driver->peers->streams, the oldest first */
	zab_link_t to;
	struct store_snapshot *snapshot; /* NULL: it waits until fewer are on their way */
	bool has_begun;                  /* The snapshot is open, and the core knows its zxid. */
};

static struct snapshot_stream *find_stream(const struct driver *driver, zab_link_t to)
{
	list_for_each (&driver->peers->streams, at) {
		struct snapshot_stream *stream = list_item(at, struct snapshot_stream, link);

		if (stream->to == to)
			return stream;
	}
	return NULL;
}

static void free_stream(struct snapshot_stream *stream)
{
	list_remove(&stream->link);
	store_close_snapshot(stream->snapshot);
	free(stream);
}

/* The link has gone, and what was on its way. */
static void drop_stream(struct driver *driver, zab_link_t to)
{
	struct snapshot_stream *stream = find_stream(driver, to);

	if (stream)
		free_stream(stream);
}

/* A learner whose stream ends early connects again. */
static void fail_stream(struct driver *driver, struct snapshot_stream *stream, int error,
			const char *why)
{
	zab_link_t to = stream->to;

	log_error("store", "a snapshot can't be read for %s: %s",
		  peers_links_address(driver->peers->links, to), why);
	metrics_count(driver->metrics, METRIC_SNAPSHOT_ERRORS, 1);
	driver_note_failed_read(driver, error);
	peers_links_fail(driver->peers->links, to, why);
}

static void begin_stream(struct driver *driver, struct snapshot_stream *stream)
{
	struct error why = {0};
	zab_link_t to = stream->to;
	zxid_t zxid;
	int error = 0;

	if (!stream->snapshot)
		error = store_open_snapshot(driver->store, &stream->snapshot, &why);
	if (!error)
		error = store_snapshot_zxid(stream->snapshot, false, &zxid, &why);
	if (error) {
		if (error != -EINPROGRESS)
			fail_stream(driver, stream, error, why.text);
		return;
	}
	/* A later tree was reported meanwhile, so the core may lack what follows this one. */
	if (zxid < store_state(driver->store)->tree_zxid) {
		store_close_snapshot(stream->snapshot);
		stream->snapshot = NULL;
		return;
	}
	stream->has_begun = true;
	log_info("quorum", "%s: is sent a snapshot of 0x%" PRIx64,
		 peers_links_address(driver->peers->links, to), (uint64_t)zxid);
	/* The core sends SNAP; what is sent from then on has to wait. */
	replica_snapshot_opened(driver->replica, to, zxid);
	driver_pump(driver);
	peers_links_begin_stream(driver->peers->links, to);
}

static void begin_waiting_streams(struct driver *driver)
{
	struct snapshot_stream *waiting = NULL;
	int count = 0;

	list_for_each (&driver->peers->streams, at) {
		struct snapshot_stream *stream = list_item(at, struct snapshot_stream, link);

		count += stream->has_begun;
		if (!waiting && !stream->has_begun)
			waiting = stream;
	}
	/* A closed snapshot keeps its thread and its files until a chore has run. */
	if (waiting && count < driver->config->snapshots_max && !store_has_chores(driver->store))
		begin_stream(driver, waiting);
}

static void measure_streams(struct driver *driver)
{
	int64_t count = 0;

	list_for_each (&driver->peers->streams, at)
		count++;
	metrics_observe(driver->metrics, METRIC_SNAPSHOTS_IN_FLIGHT, count);
}

static void send_snapshot(struct driver *driver, zab_link_t to)
{
	struct snapshot_stream *stream = mem_zalloc(sizeof(*stream));

	ASSERT(!find_stream(driver, to));
	stream->to = to;
	list_append(&driver->peers->streams, &stream->link);
	measure_streams(driver);
	/* Not from here: an action is not the place for an event. */
}

static void end_stream(struct driver *driver, struct snapshot_stream *stream)
{
	zab_link_t to = stream->to;

	free_stream(stream);
	peers_links_end_stream(driver->peers->links, to);
	replica_snapshot_sent(driver->replica, to);
	driver_pump(driver);
}

static bool on_wants_chunk(zab_link_t link, void *data)
{
	struct driver *driver = data;
	struct snapshot_stream *stream = find_stream(driver, link);
	struct error why = {0};
	struct bytes piece;
	int state;

	if (!stream || driver_is_over(driver))
		return false;
	state = store_snapshot_read(stream->snapshot, &piece, &why);
	if (state == STORE_SNAPSHOT_PIECE)
		peers_links_chunk(driver->peers->links, link, piece);
	else if (state == STORE_SNAPSHOT_END)
		end_stream(driver, stream);
	else if (state < 0)
		fail_stream(driver, stream, state, why.text);
	return state != STORE_SNAPSHOT_WAIT;
}

/* ---- events: the election ---- */

/* Apache's server drops the message alone, but what comes behind it is no better. */
static bool is_notification(struct bytes frame)
{
	struct notification notification;

	return notification_read(frame, &notification) == 0;
}

static const char *refuse_voter(int64_t sid, const struct conn *conn, struct bytes vote, void *data)
{
	return driver_refuse_voter(data, sid, conn, vote);
}

static void on_notification(int64_t sid, struct bytes frame, void *data)
{
	struct driver *driver = data;

	if (driver_is_over(driver))
		return;
	driver_enter(driver);
	replica_notification(driver->replica, sid, frame);
	driver_pump(driver);
}

static void on_reach(int64_t sid, enum election_reach reach, void *data)
{
	struct driver *driver = data;

	if (driver_is_over(driver))
		return;
	driver_enter(driver);
	replica_set_reachable(driver->replica, sid, reach);
	driver_pump(driver);
}

/* This omits driver_enter, which could change the members while the caller walks them. */
static void on_idle(int64_t sid, void *data)
{
	struct driver *driver = data;

	if (driver_is_over(driver))
		return;
	replica_repeat_vote(driver->replica, sid);
	driver_pump(driver);
}

static bool is_foreign(int64_t sid, void *data)
{
	const struct driver *driver = data;

	return zab_is_stranger(replica_zab(driver->replica), sid);
}

static void on_duplicate(int64_t sid, const char *kept, const char *refused, void *data)
{
	struct driver *driver = data;

	peers_duplicates_note(&driver->peers->duplicates, sid, kept, refused,
			      loop_now_ms(driver->loop));
}

static void on_refused(int64_t sid, void *data)
{
	struct driver *driver = data;

	if (!driver_is_over(driver))
		replica_note_refused(driver->replica, sid);
}

/* ---- events: links ---- */

static void on_link_accepted(zab_link_t link, void *data)
{
	struct driver *driver = data;

	if (driver_is_over(driver))
		return;
	driver_enter(driver);
	if (!driver->peers->is_listening) {
		peers_links_end(driver->peers->links, link, "this server is not leading");
		return;
	}
	replica_link_accepted(driver->replica, link);
	driver_pump(driver);
}

static void on_link_connected(zab_link_t link, void *data)
{
	struct driver *driver = data;
	uint64_t connect_count = driver->peers->connect_count;

	if (driver_is_over(driver))
		return;
	driver_enter(driver);
	/* The core gave this attempt up in this very turn. */
	if (driver->peers->connect_count != connect_count) {
		peers_links_end(driver->peers->links, link,
				"this server no longer follows that leader");
		return;
	}
	driver->peers->leader_link = link;
	driver->peers->is_leader_paused = false;
	replica_connected(driver->replica, link);
	driver_pump(driver);
}

static void on_link_closed(zab_link_t link, void *data)
{
	struct driver *driver = data;

	drop_stream(driver, link);
	driver_end_feed(driver, link);
	if (driver_is_over(driver))
		return;
	driver->peers->lost_link = link;
	driver_enter(driver);
	if (driver->peers->lost_link != ZAB_LINK_NONE)
		replica_link_closed(driver->replica, link);
	driver->peers->lost_link = ZAB_LINK_NONE;
	driver_pump(driver);
}

/* The leader has to wait while the disk is behind, and after a slice until the next turn. */
static void pause_leader(struct driver *driver)
{
	if (driver->peers->leader_link == ZAB_LINK_NONE || driver->peers->is_leader_paused ||
	    (driver_store_has_room(driver) && driver->peers->sync_size < SYNC_SLICE_SIZE))
		return;
	driver->peers->is_leader_paused = true;
	peers_links_set_paused(driver->peers->links, driver->peers->leader_link, true);
}

static void resume_leader(struct driver *driver)
{
	driver->peers->sync_size = 0;
	if (driver->peers->is_leader_paused)
		replica_link_paused(driver->replica, driver->peers->leader_link);
	if (!driver->peers->is_leader_paused || !driver_store_has_room(driver))
		return;
	driver->peers->is_leader_paused = false;
	driver->peers->leader_read_ms = loop_now_ms(driver->loop);
	peers_links_set_paused(driver->peers->links, driver->peers->leader_link, false);
}

msec_t driver_snapshot_due_ms(const struct driver *driver)
{
	const struct driver_peers *peers = driver->peers;

	if (driver->disk->staging != DRIVER_STAGING_ROWS || peers->leader_link == ZAB_LINK_NONE ||
	    peers->is_leader_paused)
		return INT64_MAX;
	return peers->leader_read_ms +
	       (msec_t)driver->config->tick_time_ms * driver->config->init_limit_ticks;
}

/* The core does not see a snapshot's bytes, so it can't tell that its leader has frozen. */
static void end_silent_snapshot(struct driver *driver)
{
	zab_link_t link = driver->peers->leader_link;

	if (loop_now_ms(driver->loop) < driver_snapshot_due_ms(driver))
		return;
	log_warn("quorum", "%s: the leader's snapshot has not moved within initLimit",
		 peers_links_address(driver->peers->links, link));
	driver->peers->leader_link = ZAB_LINK_NONE;
	peers_links_fail(driver->peers->links, link, "its snapshot does not move");
}

static size_t on_link_bytes(zab_link_t link, struct bytes bytes, void *data)
{
	struct driver *driver = data;
	int64_t leader;
	size_t used;

	if (driver_is_over(driver))
		return bytes_size(bytes);
	driver_enter(driver);
	leader = link == driver->peers->leader_link ? driver->peers->leader_sid : -1;
	if (!peers_links_has(driver->peers->links, link) ||
	    !driver_admit_link(driver, link, leader, bytes))
		return bytes_size(bytes);
	used = replica_link_bytes(driver->replica, link, bytes);
	driver_pump(driver);
	if (link == driver->peers->leader_link) {
		driver->peers->leader_read_ms = loop_now_ms(driver->loop);
		if (!replica_server(driver->replica))
			driver->peers->sync_size += used;
		pause_leader(driver);
	}
	return used;
}

/* ---- actions ---- */

static void end_link(struct driver *driver, zab_link_t link, const char *why)
{
	if (link == driver->peers->leader_link)
		driver->peers->leader_link = ZAB_LINK_NONE;
	if (link == driver->peers->lost_link)
		driver->peers->lost_link = ZAB_LINK_NONE;
	drop_stream(driver, link);
	driver_end_feed(driver, link);
	peers_links_end(driver->peers->links, link, why);
}

/* A learner gets what it lacks, or loses what it has too much: LearnerHandler's DIFF_COUNT. */
static bool is_sync_by_log(struct bytes packet)
{
	uint32_t type = bytes_size(packet) >= 4 ? endian_get_u32(packet.data) : 0;

	return type == ZAB_DIFF || type == ZAB_TRUNC;
}

/* A learner's backlog is sampled at each PING, which costs a write nothing. */
static void measure_queue(struct driver *driver, const struct zab_action *send)
{
	struct peers_links_traffic traffic;
	int64_t sid;

	if (endian_get_u32(send->bytes.data) != ZAB_PING)
		return;
	sid = zab_link_sid(replica_zab(driver->replica), send->link);
	if (sid >= 0 && peers_links_get_traffic(driver->peers->links, send->link, &traffic))
		metrics_queued(driver->metrics, sid, traffic.queued_count);
}

bool driver_perform_peer(struct driver *driver, const struct zab_action *action)
{
	/* Leaving the others, it may still want something of them. */
	if (!driver->peers->links || !driver->peers->election)
		return true;
	switch (action->type) {
	case ZAB_NOTIFY:
		if (action->is_doubted)
			peers_election_doubt(driver->peers->election, action->sid);
		peers_election_send(driver->peers->election, action->sid, action->bytes);
		return true;
	case ZAB_LISTEN:
		driver->peers->is_listening = true;
		if (action->is_master)
			peers_links_listen_for_observers(driver->peers->links);
		else
			peers_links_listen(driver->peers->links);
		return true;
	case ZAB_UNLISTEN:
		driver->peers->is_listening = false;
		peers_links_unlisten(driver->peers->links);
		return true;
	case ZAB_CONNECT:
		driver->peers->leader_sid = action->sid;
		driver->peers->connect_count++;
		if (action->is_master)
			peers_links_connect_as_observer(driver->peers->links, action->sid,
							action->deadline_ms);
		else
			peers_links_connect(driver->peers->links, action->sid, action->deadline_ms);
		return true;
	case ZAB_DISCONNECT:
		driver->peers->connect_count++;
		peers_links_disconnect(driver->peers->links);
		return true;
	case ZAB_SEND:
		if (is_sync_by_log(action->bytes))
			metrics_count(driver->metrics, METRIC_DIFFS_SENT, 1);
		measure_queue(driver, action);
		peers_links_send(driver->peers->links, action->link, action->bytes);
		return true;
	case ZAB_SEND_SNAPSHOT:
		metrics_count(driver->metrics, METRIC_SNAPSHOTS_SENT, 1);
		send_snapshot(driver, action->link);
		return true;
	case ZAB_AWAIT_DRAIN:
		driver_await_drain(driver, action);
		return true;
	case ZAB_CLOSE:
		if (action->member_link != ZAB_LINK_NONE)
			on_duplicate(action->sid,
				     peers_links_address(driver->peers->links, action->member_link),
				     peers_links_address(driver->peers->links, action->link),
				     driver);
		if (action->level == LOG_LEVEL_WARN)
			log_warn("quorum", "%s: %s",
				 peers_links_address(driver->peers->links, action->link),
				 action->why);
		end_link(driver, action->link, action->why);
		return true;
	default:
		return false;
	}
}

void driver_update_peers(struct driver *driver)
{
	if (!driver->peers->links)
		return;
	resume_leader(driver);
	end_silent_snapshot(driver);
	begin_waiting_streams(driver);
	peers_links_feed_streams(driver->peers->links);
	driver_update_feeds(driver, driver->peers->links);
}

/* ---- life ---- */

static struct peers_tls tls_of(const struct driver *driver)
{
	return (struct peers_tls){
		.incoming = driver->tls.quorum,
		.outgoing = driver->config->quorum_has_tls ? driver->tls.outgoing : NULL,
		.takes_plain = driver->config->quorum_port_unification,
	};
}

static void open_links(struct driver *driver, const struct peers_places *places)
{
	static const struct peers_links_events events = {
		.accepted = on_link_accepted,
		.connected = on_link_connected,
		.bytes = on_link_bytes,
		.closed = on_link_closed,
		.wants_chunk = on_wants_chunk,
	};
	const struct config *config = driver->config;
	const struct peers_links_options options = {
		.servers = driver->servers.servers,
		.server_count = driver->servers.count,
		.places = places,
		.tls = tls_of(driver),
		.unknown_max = descriptors_plan(config, driver->servers.count).unknown_peers_max,
		.input_size_max = TXN_SIZE_MAX + LINK_INPUT_EXTRA_SIZE,
		.output_size_max = LINK_OUTPUT_SIZE_MAX,
		.first_timeout_ms = (msec_t)config->tick_time_ms * config->init_limit_ticks,
		.connect_timeout_ms = (msec_t)config->tick_time_ms * config->sync_limit_ticks,
		.retry_ms = config->leader_retry_ms,
		.sasl = driver_peer_sasl(driver),
	};

	driver->peers->links = peers_links_new(driver->loop, &options, &events, driver);
	driver->grants->peers_links = driver->peers->links;
}

static int open_election(struct driver *driver, const struct peers_places *places,
			 struct error *ret_error)
{
	static const struct peers_election_events events = {
		.is_notification = is_notification,
		.refuse = refuse_voter,
		.notification = on_notification,
		.reach = on_reach,
		.idle = on_idle,
		.is_foreign = is_foreign,
		.duplicate = on_duplicate,
		.refused = on_refused,
	};
	const struct config *config = driver->config;
	const struct peers_election_options options = {
		.servers = driver->servers.servers,
		.server_count = driver->servers.count,
		.myid = config->myid,
		.places = places,
		.tls = tls_of(driver),
		.unknown_max = descriptors_plan(config, driver->servers.count).unknown_peers_max,
		.tells_all_addresses = config->multi_address,
		.initiation_timeout_ms =
			config->initiation_timeout_ms > 0
				? config->initiation_timeout_ms
				: (msec_t)config->tick_time_ms * config->sync_limit_ticks,
		.connect_timeout_ms = config->peer_connect_timeout_ms,
		.idle_ms = msec_min((msec_t)config->tick_time_ms * ELECTION_IDLE_TICKS,
				    ELECTION_IDLE_MS_MAX),
		.keeps_alive = config->peer_keep_alive,
		.sasl = driver_peer_sasl(driver),
	};

	return peers_election_open(driver->loop, &options, &events, driver,
				   &driver->peers->election, ret_error);
}

static void say_who_it_is(const struct driver *driver)
{
	const struct config *config = driver->config;

	log_info("node", "is server %" PRId64 " of an ensemble of %zu, %zu of them voters",
		 config->myid, config->server_count, config_voter_count(config));
	/* Whoever starts two of three new servers, and waits, reads this. */
	if (!standing_traits(store_state(driver->store)->standing).is_blank ||
	    data_dir_may_bootstrap(config->data_dir))
		return;
	if (takeover_has_old_data(config))
		log_warn("node",
			 "has only the Apache data from before zkfsd served here: it votes after "
			 "it has synchronized with a leader. To continue with that old data: zkfsd "
			 "--import %s %s; to start a new ensemble, create an empty file "
			 "%s/initialize",
			 config->data_dir, config->file, config->data_dir);
	else if (config->db_autocreate)
		log_info("node",
			 "has no data: it votes after it has synchronized with a leader, or when "
			 "all voters are running and none has ensemble data; to start a new "
			 "ensemble with fewer voters, create an empty file %s/initialize",
			 config->data_dir);
	else
		log_info("node",
			 "has no data, and db.autocreate is false: it votes after it has "
			 "synchronized with a leader; to start a new ensemble, create an empty "
			 "file %s/initialize",
			 config->data_dir);
}

static int try_to_listen(struct driver *driver, const struct peers_places *places,
			 struct error *ret_error)
{
	int error = peers_links_try_to_listen(driver->peers->links, ret_error);

	return error < 0 ? error : open_election(driver, places, ret_error);
}

/* The process that has the port may be about to end, and an address that isn't there yet about to
 * come. */
static int listen_in_time(struct driver *driver, const struct peers_places *places,
			  struct error *ret_error)
{
	int tries_max = driver->config->bind_tries_max;
	int error = try_to_listen(driver, places, ret_error);

	for (int tries = 1; error < 0 && (tries_max == 0 || tries < tries_max); tries++) {
		log_warn("peers", "%s; tries again", ret_error->text);
		(void)sleep(BIND_RETRY_SECONDS); /* a signal ends the process, or only the wait */
		error = try_to_listen(driver, places, ret_error);
	}
	return error;
}

int driver_open_peers(struct driver *driver, struct error *ret_error)
{
	struct peers_places places;
	int error;

	peers_places_find(driver->loop, &places, driver->self,
			  driver->config->quorum_listen_on_all_ips,
			  (uint16_t)driver->config->observer_master_port);
	driver->peers->places = places;
	open_links(driver, &places);
	error = listen_in_time(driver, &places, ret_error);
	if (error == 0)
		say_who_it_is(driver);
	/* The databases may have taken long to open, and the own names to resolve. */
	loop_catch_up(driver->loop);
	return error;
}

void driver_close_peers(struct driver *driver)
{
	struct list *first;

	while ((first = list_first(&driver->peers->streams)))
		free_stream(list_item(first, struct snapshot_stream, link));
	driver_end_feeds(driver);
	peers_links_free(driver->peers->links);
	peers_election_close(driver->peers->election);
	driver->peers->links = driver->grants->peers_links = NULL;
	driver->peers->election = NULL;
	driver->peers->leader_link = ZAB_LINK_NONE;
}
