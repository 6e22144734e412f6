#include "t/sim/core/core.h"

#include <inttypes.h>

#include "src/base/list.h"

struct sim_core *sim_core_of(const struct sim_host *host)
{
	return list_item(host, struct sim_core, host);
}

/* ---- the application ---- */

/* What the tree of the disk has. */
static void restore(struct sim_core *core)
{
	const struct sim_generation *valid = &core->host.disk.valid;

	if (!core->application->restore(core, valid->tree, valid->tree_zxid))
		sim_fail(core->host.world, "server %" PRId64 ": its tree can't be read",
			 core->host.sid);
	core->applied = valid->tree_zxid;
}

static void apply(struct sim_core *core, zxid_t zxid, struct blob *txn)
{
	core->applied = zxid;
	core->application->apply(core, zxid, txn);
}

static void deliver(struct sim_core *core, const struct zab_action *action)
{
	struct sim_host *host = &core->host;

	if (!host->is_listening && !core->is_uptodate)
		sim_fail(host->world, "server %" PRId64 " delivers 0x%" PRIx64 " before UPTODATE",
			 host->sid, action->zxid);
	if (action->zxid <= core->applied)
		sim_fail(host->world, "server %" PRId64 " delivers 0x%" PRIx64 " after 0x%" PRIx64,
			 host->sid, action->zxid, core->applied);
	else
		apply(core, action->zxid, action->txn);
}

/* ---- a process ---- */

/* Of the log the application gets what is known to be committed. */
static void recover(struct sim_core *core, zxid_t committed)
{
	const struct sim_generation *valid = &core->host.disk.valid;

	for (size_t i = 0; i < valid->row_count && !core->host.world->has_failed; i++) {
		const struct sim_row *row = &valid->rows[i];

		if (zab_recover(core->zab, row->zxid, row->txn))
			sim_fail(core->host.world,
				 "server %" PRId64 ": the core refuses 0x%" PRIx64 " of its log",
				 core->host.sid, row->zxid);
		if (row->zxid > valid->tree_zxid && row->zxid <= committed)
			apply(core, row->zxid, row->txn);
	}
}

static bool begin(struct sim_host *host, struct zab_durable *durable)
{
	struct sim_core *core = sim_core_of(host);

	restore(core);
	if (durable->tree_zxid != 0)
		durable->tree_digest = core->application->digest(core);
	core->zab = zab_new(&host->config, durable);
	zab_set_mutation(core->zab, core->mutation);
	recover(core, durable->committed_zxid);
	zab_start(core->zab, sim_host_now_ms(host));
	return true;
}

static void end(struct sim_host *host)
{
	struct sim_core *core = sim_core_of(host);

	core->application->leave(core);
	zab_free(core->zab);
	core->zab = NULL;
	core->is_uptodate = false;
	core->is_installing = false;
}

static void tick(struct sim_host *host)
{
	zab_tick(sim_core_of(host)->zab, sim_host_now_ms(host));
}

static msec_t next_tick_ms(const struct sim_host *host)
{
	return zab_next_tick_ms(sim_core_of(host)->zab);
}

static const struct zab *core_of(const struct sim_host *host)
{
	return sim_core_of(host)->zab;
}

static void hand_over(struct sim_host *host, int64_t target)
{
	zab_hand_over(sim_core_of(host)->zab, target);
}

/* A reconfig of the epoch in which a server serves is active only if it is committed. */
static void check_members(const struct sim_host *host, const struct zab *zab)
{
	zxid_t version = zab_members(zab)->version;

	if (!host->check || !host->is_serving || zxid_epoch(version) != host->epoch ||
	    zxid_counter(version) == 0)
		return;
	if (sim_check_place(host->check, version) == sim_check_count(host->check))
		sim_fail(host->world,
			 "server %" PRId64 " activates the uncommitted reconfig 0x%" PRIx64,
			 host->sid, version);
}

static void rest(struct sim_host *host)
{
	struct sim_core *core = sim_core_of(host);
	struct zab_status status;

	core->application->propose(core);
	if (!host->is_up || host->world->has_failed)
		return;
	zab_check(core->zab);
	sim_host_check_status(host, core->zab);
	check_members(host, core->zab);
	zab_get_status(core->zab, &status);
	if (zxid_counter(status.delivered) != 0 && status.delivered != core->applied)
		sim_fail(host->world,
			 "server %" PRId64 " says that it has delivered 0x%" PRIx64
			 ", its application has 0x%" PRIx64,
			 host->sid, status.delivered, core->applied);
}

/* ---- actions ---- */

static void change_role(struct sim_core *core, const struct zab_action *action)
{
	bool was_serving = core->host.is_serving;

	sim_host_perform(&core->host, action);
	if (action->state == ZAB_LOOKING)
		core->is_uptodate = false;
	if (was_serving || action->state == ZAB_LOOKING)
		core->application->leave(core);
}

static bool act(struct sim_host *host)
{
	struct sim_core *core = sim_core_of(host);
	struct zab_action action;

	if (!zab_take_action(core->zab, &action))
		return false;
	switch (action.type) {
	case ZAB_ROLE:
		change_role(core, &action);
		break;
	case ZAB_DELIVER:
		deliver(core, &action);
		break;
	case ZAB_RECEIVED:
		if (action.packet.type == ZAB_REQUEST && host->is_serving)
			core->application->ask(core, action.packet.data);
		break;
	case ZAB_MEMBERS:
		sim_host_keep_members(host, zab_members(core->zab), zab_last_seen(core->zab));
		break;
	case ZAB_PINGED:
		zab_pong(core->zab, bytes_of("", 0));
		zab_sessions_reported(core->zab);
		break;
	default:
		core->is_installing = core->is_installing || action.type == ZAB_INSTALL_SNAPSHOT;
		sim_host_perform(host, &action);
	}
	return true;
}

/* ---- events ---- */

/* A snapshot comes in one piece. */
static void receive_snapshot(struct sim_core *core, const struct sim_event *event)
{
	bool is_good = !sim_stream_is_damaged(event->bytes);
	struct blob *tree = blob_new(event->bytes);

	sim_stream_received(&core->host);
	if (is_good)
		sim_disk_stage_tree(&core->host.disk, tree);
	blob_unref(tree);
	zab_snapshot_received(core->zab, event->link, is_good);
}

static bool is_commit(enum zab_packet_type type)
{
	return type == ZAB_COMMIT || type == ZAB_COMMITANDACTIVATE || type == ZAB_INFORM ||
	       type == ZAB_INFORMANDACTIVATE;
}

static void receive_packet(struct sim_core *core, const struct sim_event *event)
{
	struct sim_link *link = sim_host_link(&core->host, event->link);
	struct zab_packet packet;

	if (zab_packet_read(event->bytes, core->host.config.data_size_max, &packet) !=
	    event->bytes.size) {
		sim_fail(core->host.world, "server %" PRId64 " gets what is not one packet",
			 core->host.sid);
		return;
	}
	sim_check_received(&link->talk, &packet);
	if (packet.type <= ZAB_INFORMANDACTIVATE)
		core->received[packet.type]++;
	/* A commit after NEWLEADER also shows that the epoch is established. */
	core->is_uptodate = core->is_uptodate || packet.type == ZAB_UPTODATE ||
			    (link->talk.newleader && is_commit(packet.type));
	zab_packet(core->zab, event->link, &packet);
}

static void epochs_durable(struct sim_core *core)
{
	if (core->is_installing) {
		(void)sim_check_restored(core->host.check, core->host.sid,
					 core->host.disk.valid.base);
		restore(core);
		core->is_installing = false;
	}
	zab_epochs_durable(core->zab);
}

static void tell(struct sim_host *host, const struct sim_event *event)
{
	struct sim_core *core = sim_core_of(host);
	struct zab *zab = core->zab;

	switch (event->type) {
	case SIM_HEARD:
		zab_notification(zab, event->sid, event->bytes);
		break;
	case SIM_REACHABLE:
		zab_set_reachable(zab, event->sid, ELECTION_REACHABLE);
		break;
	case SIM_UNREACHABLE:
		zab_set_reachable(zab, event->sid, ELECTION_UNREACHABLE);
		break;
	case SIM_ACCEPTED:
		zab_link_accepted(zab, event->link);
		break;
	case SIM_CONNECTED:
		zab_connected(zab, event->link);
		break;
	case SIM_CLOSED:
		zab_link_closed(zab, event->link);
		break;
	case SIM_RECEIVED:
		if (event->link == host->receiving)
			receive_snapshot(core, event);
		else
			receive_packet(core, event);
		break;
	case SIM_LOGGED:
		zab_logged(zab, event->zxid);
		break;
	case SIM_EPOCHS_DURABLE:
		epochs_durable(core);
		break;
	case SIM_TRUNCATED:
		zab_truncated(zab);
		break;
	case SIM_TREE_DURABLE:
		zab_tree_durable(zab, event->zxid);
		break;
	case SIM_SNAPSHOT_OPENED:
		zab_snapshot_opened(zab, event->link, event->zxid);
		break;
	case SIM_SNAPSHOT_SENT:
		zab_snapshot_sent(zab, event->link);
		break;
	case SIM_DRAINED:
		zab_link_drained(zab, event->link, event->txns);
		break;
	case SIM_DISK_FAILED:
		break; /* the host's */
	}
}

/* ---- the tree ---- */

static zxid_t tree_zxid(const struct sim_host *host)
{
	return sim_core_of(host)->applied;
}

static struct blob *save_tree(struct sim_host *host)
{
	struct sim_core *core = sim_core_of(host);

	return core->application->save(core);
}

static struct blob *new_tree(const struct sim_host *host)
{
	return sim_core_of(host)->application->new_tree();
}

void sim_core_init(struct sim_core *core, const struct sim_application *application,
		   struct sim_world *world, struct sim_net *net, const struct zab_config *config,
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
		.tree_zxid = tree_zxid,
		.save_tree = save_tree,
		.new_tree = new_tree,
	};

	*core = (struct sim_core){.application = application};
	sim_host_init(&core->host, &program, world, net, config, seed);
}
