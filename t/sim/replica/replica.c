#include "t/sim/replica/replica.h"

#include <inttypes.h>

#include "replica/server/replica_impl.h"
#include "replica/tree/replay.h"
#include "src/base/endian.h"
#include "t/sim/replica/expiry.h"
#include "t/sim/replica/memory.h"

enum {
	WALL_SKEW_MS_MAX = 500,
	PENDING_MAX_MIN = 2,
	PENDING_MAX_MAX = 60,
	CHECK_ONE_IN = 64,
	/* A large tree takes longer to reload than the core waits for anything. */
	RELOAD_TICKS_MAX = 25,
	WRITTEN_LOOK_US = 5000,
	PIECE_SIZE_MAX = 3000,
	LENGTH_SIZE = 4,
};

struct whole_replica *whole_replica_of(const struct sim_host *host)
{
	return list_item(host, struct whole_replica, host);
}

static msec_t wall_ms(const struct whole_replica *replica)
{
	return WHOLE_WALL_MS + replica->host.world->now_us / 1000 + replica->wall_skew_ms;
}

static bool leads(const struct whole_replica *replica)
{
	return replica->host.is_serving && replica->host.state == ZAB_LEADING;
}

/* ---- silent corruption ---- */

#define CORRUPTED_PATH bytes_of_text("/zookeeper")

static void corrupt(struct whole_replica *replica, struct tree *tree)
{
	const struct zk_acls acls = zk_acls_open();

	replica->host.world->has_corruption = true;
	(void)tree_set_acls(tree, CORRUPTED_PATH, &acls, 1); /* every tree has that znode */
}

static bool is_corrupt(const struct whole_replica *replica, const struct tree *tree)
{
	return replica->host.world->has_corruption && tree &&
	       znode_stored_stat(tree_find(tree, CORRUPTED_PATH)).aversion != 0;
}

void whole_replica_corrupt(struct whole_replica *replica)
{
	corrupt(replica, replica_tree(replica->replica));
}

bool whole_replica_is_corrupt(const struct whole_replica *replica)
{
	return is_corrupt(replica, replica_tree(replica->replica));
}

static void save_wrong_tree(struct whole_replica *replica)
{
	if (!replica->is_flagged && !whole_replica_is_corrupt(replica))
		sim_fail(replica->host.world, "server %" PRId64 " gives up a right tree",
			 replica->host.sid);
	replica->is_flagged = true;
	replica_tree_saved(replica->replica);
}

static void clear_flag(struct whole_replica *replica)
{
	if (!replica->is_flagged || zab_is_suspect(replica_zab(replica->replica)))
		return;
	replica->is_flagged = replica->loads_corrupt_tree = false;
	if (whole_replica_is_corrupt(replica))
		sim_fail(replica->host.world, "server %" PRId64 " accepts a wrong tree",
			 replica->host.sid);
}

/* ---- what the tree has become ---- */

static void look_at_txns(struct whole_replica *replica, zxid_t zxid)
{
	const struct sim_host *host = &replica->host;

	for (const struct sim_row *row = sim_disk_next_row(&host->disk, replica->seen);
	     row && row->zxid <= zxid && !host->world->has_failed;
	     row = sim_disk_next_row(&host->disk, row->zxid)) {
		(void)sim_check_delivered(host->check, host->sid, row->zxid, blob_bytes(row->txn));
		whole_check_delivered(replica->check, host->sid, row->zxid, row->txn);
		if (row->zxid == zxid && leads(replica) && zxid_epoch(zxid) == host->epoch)
			whole_memory_check(replica, blob_bytes(row->txn));
	}
}

static void look(struct whole_replica *replica)
{
	const struct sim_host *host = &replica->host;
	struct tree *tree = replica_tree(replica->replica);

	if (!replica->check || !tree || tree_zxid(tree) == replica->seen || host->world->has_failed)
		return;
	if (host->disk.is_staging) /* it is a snapshot's */
		(void)sim_check_restored(host->check, host->sid, tree_zxid(tree));
	else
		look_at_txns(replica, tree_zxid(tree));
	replica->seen = tree_zxid(tree);
	if (!host->world->has_failed && !is_corrupt(replica, tree))
		whole_check_tree(replica->check, host->sid, tree);
}

/* ---- loading ---- */

/* The tree of the disk; NULL: the run has failed. */
static struct tree *load(struct whole_replica *replica)
{
	const struct sim_host *host = &replica->host;
	const struct sim_generation *valid = &host->disk.valid;
	struct tree *tree = NULL;

	if (whole_rows_decode(replica->rows, valid->tree) == 0)
		tree = whole_rows_load(replica->rows, valid->tree_zxid);
	if (!tree)
		sim_fail(host->world, "server %" PRId64 ": its tree can't be read", host->sid);
	else if (replica->loads_corrupt_tree)
		corrupt(replica, tree);
	else if (replica->check && valid->tree && !is_corrupt(replica, tree))
		whole_check_tree(replica->check, host->sid, tree);
	replica->seen = valid->tree_zxid;
	return tree;
}

static void begin_reload(struct whole_replica *replica)
{
	struct sim_host *host = &replica->host;
	int64_t end_us = host->world->now_us +
			 sim_host_draw_us(host, RELOAD_TICKS_MAX * host->config.tick_ms * 1000);

	sim_timer_set(host->world, &replica->reload, end_us);
	if (host->world->reloaded_us < end_us)
		host->world->reloaded_us = end_us;
}

/* REPLICA_RELOAD, when nothing is being written any more: it takes a while. */
static void reload(void *data)
{
	struct whole_replica *replica = data;
	struct sim_host *host = &replica->host;
	const struct sim_generation *valid = &host->disk.valid;
	struct replay replay;
	struct tree *tree;
	int error = 0;

	if (sim_host_postpones(host, &replica->reload))
		return;
	if (host->disk.writing_tree) {
		sim_timer_set(host->world, &replica->reload, host->world->now_us + WRITTEN_LOOK_US);
		return;
	}
	if (!sim_turn_begin(host))
		return;
	tree = load(replica);
	if (!tree)
		return;
	(void)sim_check_restored(host->check, host->sid, valid->tree_zxid);
	replay_init(&replay, tree);
	for (size_t i = 0; i < valid->row_count && !error; i++)
		if (valid->rows[i].zxid > valid->tree_zxid &&
		    valid->rows[i].zxid <= replica_committed(replica->replica))
			error = replay_txn(&replay, valid->rows[i].zxid,
					   blob_bytes(valid->rows[i].txn));
	replay_release(&replay);
	if (error)
		sim_fail(host->world, "server %" PRId64 ": its log can't be applied again",
			 host->sid);
	sim_trace(host->world, host->sid, "reloaded", tree_zxid(tree), 0, 0);
	host->counts.reloads++;
	replica_reloaded(replica->replica, tree);
	sim_turn_end(host);
}

/* ---- a process ---- */

static void recover(struct whole_replica *replica)
{
	const struct sim_generation *valid = &replica->host.disk.valid;

	for (size_t i = 0; i < valid->row_count; i++)
		if (replica_recover(replica->replica, valid->rows[i].zxid,
				    blob_bytes(valid->rows[i].txn)))
			sim_fail(replica->host.world,
				 "server %" PRId64 ": the replica refuses 0x%" PRIx64 " of its log",
				 replica->host.sid, valid->rows[i].zxid);
}

static bool begin(struct sim_host *host, struct zab_durable *durable)
{
	struct whole_replica *replica = whole_replica_of(host);
	struct replica_config config = {
		.server = replica->server,
		.zab = host->config,
		.read_only_after_ms = replica->read_only_after_ms,
		.ignores_leases = replica->ignores_leases,
		.keeps_leader_free = replica->keeps_leader_free,
		.hold_ms = replica->hold_ms,
		.extends_hold = replica->extends_hold,
	};
	struct tree *tree = load(replica);

	if (!tree)
		return false;
	/* Clients have no password that would let them. */
	config.server.reconfig_enabled = config.server.skip_acl = host->config.may_reconfigure;
	config.server.traces |= host->world->is_tracing;
	if (durable->tree_zxid != 0)
		durable->tree_digest = tree_digest(tree);
	durable->is_tree_wrong = replica->is_flagged;
	replica->replica = replica_new(&config, durable, tree);
	replica_set_mutation(replica->replica, replica->mutation);
	recover(replica);
	replica_start(replica->replica, sim_host_now_ms(host), wall_ms(replica));
	whole_memory_plan(replica);
	look(replica);
	return true;
}

static void end(struct sim_host *host)
{
	struct whole_replica *replica = whole_replica_of(host);

	sim_timer_stop(host->world, &replica->reload);
	replica_free(replica->replica);
	replica->replica = NULL;
}

static void tick(struct sim_host *host)
{
	struct whole_replica *replica = whole_replica_of(host);

	replica_tick(replica->replica, sim_host_now_ms(host), wall_ms(replica));
}

static msec_t next_tick_ms(const struct sim_host *host)
{
	return replica_next_tick_ms(whole_replica_of(host)->replica);
}

/* The simulated clients have no super user, so the core is asked directly. */
static void hand_over(struct sim_host *host, int64_t target)
{
	zab_hand_over(whole_replica_of(host)->replica->zab, target);
}

/* A learner finds by itself that its tree isn't the one that the leader computed. */
static void check_digests(const struct whole_replica *replica)
{
	const struct server *server = replica_server(replica->replica);
	struct server_stats stats;

	if (!server || server_digest_mismatches(server) == 0 || replica->host.world->has_corruption)
		return;
	server_get_stats(server, &stats);
	sim_fail(replica->host.world, "server %" PRId64 " counts a digest mismatch at 0x%" PRIx64,
		 replica->host.sid, stats.digest_mismatch_zxid);
}

static void rest(struct sim_host *host)
{
	struct whole_replica *replica = whole_replica_of(host);

	whole_memory_plan(replica);
	replica_set_intake(replica->replica, sim_disk_pending(&host->disk) < replica->pending_max);
	sim_host_act(host);
	if (!host->is_up || host->world->has_failed)
		return;
	if (host->is_scripted || sim_one_in(&host->chance, CHECK_ONE_IN))
		replica_check(replica->replica);
	sim_host_check_status(host, replica_zab(replica->replica));
	check_digests(replica);
	clear_flag(replica);
}

/* ---- actions ---- */

/* The first that a client is told: a connect response. */
static void note_greeting(struct whole_replica *replica, struct sim_link *link, struct bytes bytes)
{
	struct zk_connect_response response;
	struct jute_reader reader;

	if (link->is_greeted)
		return;
	link->is_greeted = true;
	jute_reader_init(&reader, (const uint8_t *)bytes.data + LENGTH_SIZE,
			 bytes_size(bytes) - LENGTH_SIZE, bytes_size(bytes));
	zk_connect_response_read(&reader, &response);
	if (!reader.error && response.timeout_ms > 0)
		whole_check_welcomed(replica->check, replica->host.sid, response.session_id,
				     tree_zxid(replica_tree(replica->replica)));
}

static void perform_client(struct whole_replica *replica, const struct server_action *action)
{
	struct sim_host *host = &replica->host;
	struct sim_link *link = sim_host_link(host, action->connection);

	if (replica->perform_client) {
		replica->perform_client(replica->data, action);
		return;
	}
	if (!link || link->is_closing)
		return;
	switch (action->type) {
	case SERVER_SEND:
		sim_trace(host->world, host->sid, "reply", link->peer, action->bytes.size, 0);
		sim_trace_bytes(host->world, action->bytes);
		note_greeting(replica, link, action->bytes);
		sim_net_send(host->net, link->number, action->bytes);
		break;
	case SERVER_CLOSE:
		sim_trace(host->world, host->sid, "close client", link->peer, 0, 0);
		link->is_closing = true;
		sim_net_close(host->net, link->number);
		break;
	case SERVER_PAUSE:
	case SERVER_RESUME:
		sim_net_hold(host->net, link->number, action->type == SERVER_PAUSE);
		break;
	default:
		sim_fail(host->world, "server %" PRId64 ": action %d of a client is none",
			 host->sid, (int)action->type);
	}
}

static void stage_nothing(struct whole_replica *replica)
{
	whole_rows_release(replica->staged);
	whole_rows_init(replica->staged);
}

/* What was staged is the tree from now on. */
static void install(struct whole_replica *replica, const struct replica_action *action)
{
	struct whole_rows *rows = replica->staged;
	struct tree *tree = whole_rows_load(rows, action->zab.zxid);
	struct blob *blob = whole_rows_encode(rows);

	if (!tree || tree_digest(tree) != action->digest)
		sim_fail(replica->host.world,
			 "server %" PRId64 ": what is staged at 0x%" PRIx64
			 " is not the tree that came",
			 replica->host.sid, action->zab.zxid);
	if (is_corrupt(replica, tree) && !replica->may_copy_corrupt_tree)
		sim_fail(replica->host.world, "a wrong tree has spread to server %" PRId64,
			 replica->host.sid);
	if (tree)
		tree_free(tree);
	replica->staged = replica->rows;
	replica->rows = rows;
	sim_disk_stage_tree(&replica->host.disk, blob);
	blob_unref(blob);
}

static void note_proposal(struct whole_replica *replica, const struct zab_action *action)
{
	const struct sim_host *host = &replica->host;

	if (!replica->check || !leads(replica))
		return;
	sim_check_proposed(host->check, host->sid, action->zxid);
	whole_expiry_check(replica, blob_bytes(action->txn));
	whole_check_proposed(replica->check, host->sid, blob_bytes(action->txn),
			     sim_host_now_ms(host));
}

static void perform_zab(struct whole_replica *replica, const struct replica_action *action)
{
	struct sim_host *host = &replica->host;

	if (action->zab.type == ZAB_APPEND)
		note_proposal(replica, &action->zab);
	else if (action->zab.type == ZAB_RECEIVE_SNAPSHOT)
		stage_nothing(replica);
	else if (action->zab.type == ZAB_INSTALL_SNAPSHOT)
		install(replica, action);
	else if (action->zab.type == ZAB_SEND && replica->check)
		sim_strict_sent(&replica->strict, action->zab.link, action->zab.bytes);
	if (action->zab.type == ZAB_MEMBERS)
		sim_host_keep_members(host, zab_members(replica_zab(replica->replica)),
				      zab_last_seen(replica_zab(replica->replica)));
	else if (action->zab.type == ZAB_SAVE_TREE)
		save_wrong_tree(replica);
	else
		sim_host_perform(host, &action->zab);
	if (action->type == REPLICA_ROLE && replica->check && leads(replica))
		whole_check_leads(replica->check, host->sid, sim_host_now_ms(host));
}

/* Tell of a client's connection that was closed here. False: there is none. */
static bool report_closed(struct whole_replica *replica)
{
	list_for_each (&replica->host.links, at) {
		struct sim_link *link = list_item(at, struct sim_link, list);
		uint64_t number = link->number;

		if (!link->is_closing)
			continue;
		sim_host_forget_link(&replica->host, link);
		replica_client_closed(replica->replica, number);
		return true;
	}
	return false;
}

struct heard {
	const struct whole_replica *replica;
	int64_t since_us;
};

static bool was_heard(const void *data, int64_t sid)
{
	const struct heard *heard = data;

	return sid < SIM_NODES_MAX && heard->replica->heard_us[sid] >= heard->since_us;
}

/* Since when a leader has heard from a quorum: no sync that was asked later may be answered. */
static void note_quorum(struct whole_replica *replica)
{
	const struct members *members = zab_members(replica_zab(replica->replica));

	if (!replica->check || !leads(replica))
		return;
	replica->heard_us[replica->host.sid] = replica->host.world->now_us;
	for (int sid = 1; sid < SIM_NODES_MAX; sid++) {
		const struct heard heard = {replica, replica->heard_us[sid]};

		if (heard.since_us > whole_check_confirmed_us(replica->check) &&
		    members_is_quorum(members, was_heard, &heard))
			whole_check_confirm(replica->check, heard.since_us);
	}
}

/* A host may crash after a number of actions, so the messages of a trace must not add to it. */
static bool take_action(struct whole_replica *replica, struct replica_action *ret_action)
{
	while (replica_take_action(replica->replica, ret_action)) {
		if (ret_action->type != REPLICA_PEER || ret_action->zab.type != ZAB_LOG ||
		    ret_action->zab.level != LOG_LEVEL_DEBUG)
			return true;
		sim_host_perform(&replica->host, &ret_action->zab);
	}
	return false;
}

static bool act(struct sim_host *host)
{
	struct whole_replica *replica = whole_replica_of(host);
	struct replica_action action;
	bool is_any = take_action(replica, &action);

	look(replica);
	note_quorum(replica);
	if (!is_any)
		return report_closed(replica);
	switch (action.type) {
	case REPLICA_CLIENT:
		perform_client(replica, &action.client);
		break;
	case REPLICA_DISK:
	case REPLICA_PEER:
	case REPLICA_ROLE:
		perform_zab(replica, &action);
		break;
	case REPLICA_STAGE_SESSION:
		whole_rows_put_session(replica->staged, action.session.id,
				       action.session.timeout_ms);
		break;
	case REPLICA_STAGE_ROW:
		whole_rows_put(replica->staged, &action.row);
		break;
	case REPLICA_RELOAD:
		begin_reload(replica);
		break;
	case REPLICA_FAILOVER:
		break;
	}
	return true;
}

/* ---- bytes that come ---- */

/* A leader is told of sessions: what expiry has to respect. */
static void note_sessions(struct whole_replica *replica, const struct zab_packet *packet)
{
	struct zab_session session;

	if (!replica->check || !leads(replica) ||
	    (packet->type != ZAB_PING && packet->type != ZAB_REVALIDATE))
		return;
	for (size_t at = 0; at + ZAB_SESSION_SIZE <= bytes_size(packet->data);
	     at += ZAB_SESSION_SIZE)
		if (!zab_session_read(
			    bytes_of((const uint8_t *)packet->data.data + at, ZAB_SESSION_SIZE),
			    &session))
			whole_check_touched(replica->check, replica->host.sid, session.id,
					    sim_host_now_ms(&replica->host));
}

/* A run of COMMITs may be taken at once (replica_link_bytes). */
static void note_commits(struct sim_link *link, size_t size_max, struct bytes bytes)
{
	struct zab_packet packet;
	int64_t size;

	while ((size = zab_packet_read(bytes, size_max, &packet)) > 0) {
		if (packet.type != ZAB_COMMIT)
			return;
		sim_check_received(&link->talk, &packet);
		bytes = bytes_of((const uint8_t *)bytes.data + size,
				 bytes_size(bytes) - (size_t)size);
	}
}

static size_t peer_step(struct whole_replica *replica, struct sim_link *link)
{
	struct sim_host *host = &replica->host;
	struct bytes bytes = buf_bytes(&link->input);
	uint64_t number = link->number;
	bool is_stream = replica->replica->receiving == number;
	struct zab_packet packet;
	size_t consumed;

	if (is_stream) {
		sim_stream_moves(host);
	} else if (zab_packet_read(bytes, host->config.data_size_max, &packet) > 0) {
		sim_check_received(&link->talk, &packet);
		note_commits(link, host->config.data_size_max, bytes);
		note_sessions(replica, &packet);
		replica->heard_us[link->peer] = host->world->now_us;
	}
	consumed = replica_link_bytes(replica->replica, number, bytes);
	if (!is_stream && replica->check)
		sim_strict_received(&replica->strict, number, bytes_of(bytes.data, consumed));
	if (is_stream && replica->replica->receiving != number)
		sim_stream_received(host);
	return consumed;
}

static void note_client(struct whole_replica *replica, uint64_t number)
{
	struct server_connection_stats stats;

	if (leads(replica) && replica_is_serving(replica->replica) &&
	    server_get_connection_stats(replica_server(replica->replica), number, &stats) &&
	    stats.session_id != 0 && stats.timeout_ms != 0)
		whole_check_touched(replica->check, replica->host.sid, stats.session_id,
				    sim_host_now_ms(&replica->host));
}

static size_t client_step(struct whole_replica *replica, struct sim_link *link)
{
	struct bytes bytes = buf_bytes(&link->input);
	uint32_t size;

	if (bytes_size(bytes) < LENGTH_SIZE)
		return 0;
	size = endian_get_u32(bytes.data);
	if (bytes_size(bytes) - LENGTH_SIZE < size)
		return 0;
	note_client(replica, link->number);
	replica_client_frame(replica->replica, link->number,
			     bytes_of((const uint8_t *)bytes.data + LENGTH_SIZE, size));
	return LENGTH_SIZE + size;
}

/* One step, and what it asks for. False: nothing is whole, or the link or the process is gone. */
static bool step(struct whole_replica *replica, uint64_t number)
{
	struct sim_host *host = &replica->host;
	struct sim_link *link = sim_host_link(host, number);
	size_t consumed;

	if (!link || link->is_closing || link->input.size == 0)
		return false;
	consumed = sim_net_is_client(link->peer) ? client_step(replica, link)
						 : peer_step(replica, link);
	sim_host_act(host);
	link = host->is_up && !host->world->has_failed ? sim_host_link(host, number) : NULL;
	if (!link || consumed == 0)
		return false;
	buf_consume(&link->input, consumed);
	return true;
}

static void receive(struct whole_replica *replica, const struct sim_event *event)
{
	struct sim_link *link = sim_host_link(&replica->host, event->link);

	buf_append(&link->input, event->bytes.data, bytes_size(event->bytes));
	while (step(replica, event->link))
		;
}

/* ---- events ---- */

static void tell(struct sim_host *host, const struct sim_event *event)
{
	struct whole_replica *whole = whole_replica_of(host);
	struct replica *replica = whole->replica;
	bool is_client = sim_net_is_client(event->sid);

	switch (event->type) {
	case SIM_HEARD:
		replica_notification(replica, event->sid, event->bytes);
		break;
	case SIM_REACHABLE:
		replica_set_reachable(replica, event->sid, ELECTION_REACHABLE);
		break;
	case SIM_UNREACHABLE:
		replica_set_reachable(replica, event->sid, ELECTION_UNREACHABLE);
		break;
	case SIM_ACCEPTED:
		if (is_client)
			replica_client_opened(replica, event->link, "127.0.0.1");
		else
			replica_link_accepted(replica, event->link);
		break;
	case SIM_CONNECTED:
		replica_connected(replica, event->link);
		break;
	case SIM_CLOSED:
		if (is_client)
			replica_client_closed(replica, event->link);
		else
			replica_link_closed(replica, event->link);
		break;
	case SIM_RECEIVED:
		receive(whole, event);
		break;
	case SIM_LOGGED:
		replica_logged(replica, event->zxid);
		break;
	case SIM_EPOCHS_DURABLE:
		replica_epochs_durable(replica);
		break;
	case SIM_TRUNCATED:
		replica_truncated(replica);
		break;
	case SIM_TREE_DURABLE:
		replica_tree_durable(replica, event->zxid);
		break;
	case SIM_SNAPSHOT_OPENED:
		replica_snapshot_opened(replica, event->link, event->zxid);
		break;
	case SIM_SNAPSHOT_SENT:
		replica_snapshot_sent(replica, event->link);
		break;
	case SIM_DRAINED:
		replica_link_drained(replica, event->link, event->txns);
		break;
	case SIM_DISK_FAILED:
		break; /* the host's */
	}
}

static const struct zab *core_of(const struct sim_host *host)
{
	return replica_zab(whole_replica_of(host)->replica);
}

/* ---- the tree ---- */

static zxid_t tree_zxid_of(const struct sim_host *host)
{
	struct tree *tree = replica_tree(whole_replica_of(host)->replica);

	return tree ? tree_zxid(tree) : 0;
}

static struct blob *save_tree(struct sim_host *host)
{
	struct whole_replica *replica = whole_replica_of(host);

	tree_take_changes(replica_tree(replica->replica), whole_rows_change, replica->rows);
	return whole_rows_encode(replica->rows);
}

/* An empty store has the system nodes, and no bytes yet. */
static struct blob *new_tree(const struct sim_host *host)
{
	struct whole_rows rows;
	struct blob *blob;

	(void)host;
	whole_rows_init(&rows);
	(void)whole_rows_decode(&rows, NULL); /* nothing to read */
	blob = whole_rows_encode(&rows);
	whole_rows_release(&rows);
	return blob;
}

/* ---- life ---- */

void whole_replica_init(struct whole_replica *replica, struct sim_world *world, struct sim_net *net,
			const struct zab_config *config, const struct server_config *server,
			uint64_t seed)
{
	static const struct sim_program program = {
		.begin = begin,
		.end = end,
		.tick = tick,
		.tell = tell,
		.act = act,
		.rest = rest,
		.next_tick_ms = next_tick_ms,
		.hand_over = hand_over,
		.core = core_of,
		.tree_zxid = tree_zxid_of,
		.save_tree = save_tree,
		.new_tree = new_tree,
		.piece_size_max = PIECE_SIZE_MAX,
	};
	struct prng *chance = &replica->host.chance;

	*replica = (struct whole_replica){.server = *server};
	replica->server.server_id = (uint8_t)config->myid;
	sim_strict_init(&replica->strict, world, config->myid);
	replica->rows = &replica->tables[0];
	replica->staged = &replica->tables[1];
	whole_rows_init(replica->rows);
	whole_rows_init(replica->staged);
	sim_timer_init(&replica->reload, reload, replica);
	sim_host_init(&replica->host, &program, world, net, config, seed);
	replica->wall_skew_ms = sim_between(chance, -WALL_SKEW_MS_MAX, WALL_SKEW_MS_MAX);
	replica->pending_max = (size_t)sim_between(chance, PENDING_MAX_MIN, PENDING_MAX_MAX);
}

void whole_replica_release(struct whole_replica *replica)
{
	sim_host_release(&replica->host);
	sim_strict_release(&replica->strict);
	whole_rows_release(replica->rows);
	whole_rows_release(replica->staged);
}
