#include "t/sim/world/host.h"

#include <inttypes.h>
#include <stdlib.h>

#include "src/base/assert.h"
#include "src/base/mem.h"

enum {
	CLOCK_MS_MAX = 1000 * 1000 * 1000,
	DRIFT_PPM_MAX = 50 * 1000, /* far beyond any quartz */
	MILLION = 1000 * 1000,
	TREE_US_MIN = 20 * 1000,
	TREE_US_MAX = 400 * 1000,
	/* A core that wants to be called at once, again and again, is called so often. */
	WAKE_US_MIN = 50,
	INPUT_SIZE_MAX = 16 << 20,
};

/* ---- its clock ---- */

static void start_clock(struct sim_host *host)
{
	host->clock.started_us = host->world->now_us;
	host->clock.first_ms = host->is_scripted ? host->world->now_us / 1000
						 : sim_between(&host->chance, 1, CLOCK_MS_MAX);
	host->clock.drift_ppm =
		host->is_scripted ? 0 : sim_between(&host->chance, -DRIFT_PPM_MAX, DRIFT_PPM_MAX);
}

msec_t sim_host_now_ms(const struct sim_host *host)
{
	int64_t elapsed_us = host->world->now_us - host->clock.started_us;

	return host->clock.first_ms +
	       elapsed_us * (MILLION + host->clock.drift_ppm) / MILLION / 1000;
}

int64_t sim_host_world_us(const struct sim_host *host, msec_t at_ms)
{
	int64_t elapsed_us = (at_ms - host->clock.first_ms) * 1000;

	return host->clock.started_us + elapsed_us * MILLION / (MILLION + host->clock.drift_ppm) +
	       1;
}

int64_t sim_host_draw_us(struct sim_host *host, int64_t us_max)
{
	return host->is_scripted ? 0 : sim_between(&host->chance, 0, us_max);
}

bool sim_host_is_paused(const struct sim_host *host)
{
	return host->paused_until_us > host->world->now_us;
}

bool sim_host_postpones(struct sim_host *host, struct sim_timer *timer)
{
	if (!sim_host_is_paused(host))
		return false;
	sim_timer_set(host->world, timer, host->paused_until_us);
	return true;
}

/* ---- turns ---- */

void sim_host_act(struct sim_host *host)
{
	while (host->is_up && !host->world->has_failed && host->program->act(host))
		if (host->actions_left > 0 && --host->actions_left == 0)
			sim_host_crash(host, sim_one_in(&host->chance, 4));
}

bool sim_turn_begin(struct sim_host *host)
{
	ASSERT(host->is_up);
	host->program->tick(host);
	sim_host_act(host);
	return host->is_up && !host->world->has_failed;
}

void sim_turn_end(struct sim_host *host)
{
	msec_t next_ms;
	int64_t at_us;

	sim_host_act(host);
	if (host->is_up && !host->world->has_failed)
		host->program->rest(host);
	if (!host->is_up || host->world->has_failed)
		return;
	next_ms = host->program->next_tick_ms(host);
	if (next_ms == INT64_MAX) {
		sim_timer_stop(host->world, &host->wake);
		return;
	}
	at_us = sim_host_world_us(host, next_ms);
	if (at_us < host->world->now_us + WAKE_US_MIN)
		at_us = host->world->now_us + WAKE_US_MIN;
	sim_timer_set(host->world, &host->wake, at_us);
}

static void wake(void *data)
{
	struct sim_host *host = data;

	if (!sim_host_postpones(host, &host->wake) && sim_turn_begin(host))
		sim_turn_end(host);
}

/* ---- links ---- */

struct sim_link *sim_host_link(const struct sim_host *host, uint64_t number)
{
	list_for_each (&host->links, at) {
		struct sim_link *link = list_item(at, struct sim_link, list);

		if (link->number == number)
			return link;
	}
	return NULL;
}

static void add_link(struct sim_host *host, const struct sim_event *event)
{
	struct sim_link *link = mem_zalloc(sizeof(*link));

	link->number = event->link;
	link->host = host;
	link->peer = event->sid;
	sim_drain_init(link);
	buf_init(&link->input, INPUT_SIZE_MAX);
	list_append(&host->links, &link->list);
}

void sim_host_forget_link(struct sim_host *host, struct sim_link *link)
{
	sim_stream_cancel(host, link->number);
	sim_timer_stop(host->world, &link->drain);
	list_remove(&link->list);
	buf_release(&link->input);
	free(link);
}

void sim_host_lose_link(struct sim_host *host, uint64_t number)
{
	struct sim_link *link = sim_host_link(host, number);
	struct sim_event event = {.type = SIM_CLOSED, .link = number};

	if (!link)
		return;
	event.sid = link->peer;
	sim_host_forget_link(host, link);
	sim_net_close(host->net, number);
	host->program->tell(host, &event);
}

/* ---- what it is told ---- */

static const char *event_name(enum sim_event_type type)
{
	static const char *const names[] = {
		[SIM_HEARD] = "heard",
		[SIM_REACHABLE] = "reachable",
		[SIM_UNREACHABLE] = "unreachable",
		[SIM_ACCEPTED] = "accepted",
		[SIM_CONNECTED] = "connected",
		[SIM_CLOSED] = "closed",
		[SIM_RECEIVED] = "received",
		[SIM_LOGGED] = "logged",
		[SIM_EPOCHS_DURABLE] = "epochs durable",
		[SIM_TRUNCATED] = "truncated",
		[SIM_TREE_DURABLE] = "tree durable",
		[SIM_DISK_FAILED] = "disk failed",
		[SIM_SNAPSHOT_OPENED] = "snapshot opened",
		[SIM_SNAPSHOT_SENT] = "snapshot sent",
		[SIM_DRAINED] = "drained",
	};

	return names[type];
}

static void hear(struct sim_host *host, struct sim_event *event)
{
	struct notification notification;

	if (notification_read(event->bytes, &notification))
		return;
	sim_trace(host->world, host->sid, event_name(event->type), event->sid,
		  notification.vote.leader, notification.vote.zxid);
	sim_check_heard(host->check, host->sid, event->sid, &notification);
	if (host->is_reticent)
		event->bytes.size -= notification.rest.size;
}

/* What the host itself has to do with it. False: it doesn't concern the program any more. */
static bool take(struct sim_host *host, struct sim_event *event)
{
	struct sim_link *link = event->link ? sim_host_link(host, event->link) : NULL;

	switch (event->type) {
	case SIM_HEARD:
		hear(host, event);
		return true;
	case SIM_ACCEPTED:
		if (!host->is_listening && !host->is_master && !sim_net_is_client(event->sid)) {
			sim_net_close(host->net, event->link); /* the tick has ended that */
			return false;
		}
		add_link(host, event);
		break;
	case SIM_CONNECTED:
		if (event->link)
			add_link(host, event);
		break;
	case SIM_CLOSED:
		if (!link) /* the tick has closed it */
			return false;
		sim_host_forget_link(host, link);
		break;
	case SIM_RECEIVED:
		return link; /* traced by who sent it */
	case SIM_EPOCHS_DURABLE:
		sim_check_epochs(host->check, host->sid, host->is_listening);
		break;
	default:
		break;
	}
	sim_trace(host->world, host->sid, event_name(event->type), event->sid, (int64_t)event->link,
		  event->zxid);
	return true;
}

static void on_event(void *data, const struct sim_event *event)
{
	struct sim_host *host = data;
	struct sim_event taken = *event;

	if (event->type == SIM_DISK_FAILED) {
		sim_host_crash(host, false);
	} else if (sim_turn_begin(host)) {
		if (take(host, &taken))
			host->program->tell(host, &taken);
		sim_turn_end(host);
	}
}

/* ---- its tree ---- */

void sim_host_write_tree(struct sim_host *host)
{
	zxid_t zxid = host->program->tree_zxid(host);
	struct blob *tree;
	zab_link_t link;

	if (zxid <= host->disk.valid.tree_zxid || !sim_disk_can_write_tree(&host->disk) ||
	    !sim_disk_holds(&host->disk, zxid))
		return;
	host->disk.kept_zxid = zab_log_needed_after(host->program->core(host), &link);
	tree = host->program->save_tree(host);
	sim_disk_write_tree(&host->disk, zxid, tree);
	blob_unref(tree);
}

/* The tree on disk follows behind the log, at a pace of its own. */
static void write_tree(void *data)
{
	struct sim_host *host = data;

	if (sim_host_postpones(host, &host->write_tree))
		return;
	sim_host_write_tree(host);
	sim_timer_set(host->world, &host->write_tree,
		      host->world->now_us + sim_between(&host->chance, TREE_US_MIN, TREE_US_MAX));
}

void sim_host_check_status(struct sim_host *host, const struct zab *zab)
{
	msec_t backed_ms = zab_get_lease(zab).backed_ms;
	struct zab_status status;

	zab_get_status(zab, &status);
	if (status.is_serving && backed_ms >= host->clock.first_ms)
		sim_check_backed(host->check, host->sid, status.current_epoch,
				 sim_host_world_us(host, backed_ms));
	if (status.logged > sim_disk_logged(&host->disk))
		sim_fail(host->world,
			 "server %" PRId64 " says that it has logged 0x%" PRIx64
			 ", its disk has 0x%" PRIx64,
			 host->sid, status.logged, sim_disk_logged(&host->disk));
}

/* ---- life ---- */

void sim_host_init(struct sim_host *host, const struct sim_program *program,
		   struct sim_world *world, struct sim_net *net, const struct zab_config *config,
		   uint64_t seed)
{
	const struct member *member = members_find(&config->members, config->myid);

	ASSERT(member);
	*host = (struct sim_host){
		.program = program,
		.world = world,
		.net = net,
		.sid = config->myid,
		.is_observer = member->is_observer,
		.config = *config,
		.survivors = -1,
	};
	prng_init(&host->chance, seed);
	sim_disk_init(&host->disk, world, host->sid, prng_next(&host->chance));
	list_init(&host->links);
	list_init(&host->streams);
	list_init(&host->former_members);
	sim_timer_init(&host->wake, wake, host);
	sim_timer_init(&host->write_tree, write_tree, host);
	sim_stream_init(host);
	sim_net_add(net, host->sid, on_event, host);
}

struct former_members {
	struct list link; /* newest first */
	struct members members, last_seen;
	struct zab_config config; /* It points into these, or at the ensemble's first members. */
};

static void set_members_aside(struct sim_host *host)
{
	struct former_members *former = mem_alloc(sizeof(*former));

	*former = (struct former_members){
		.members = host->members, .last_seen = host->last_seen, .config = host->config};
	list_prepend(&host->former_members, &former->link);
	host->members = host->last_seen = (struct members){0};
}

/* The process has ended, and the changes that were not durable are lost. */
static void take_members_back(struct sim_host *host)
{
	list_for_each_safe (&host->former_members, at) {
		struct former_members *former = list_item(at, struct former_members, link);
		bool is_lost = host->disk.unwritten_members > 0;

		members_release(is_lost ? &host->members : &former->members);
		members_release(is_lost ? &host->last_seen : &former->last_seen);
		if (is_lost) {
			host->disk.unwritten_members--;
			host->members = former->members;
			host->last_seen = former->last_seen;
			host->config.members = former->config.members;
			host->config.last_seen = former->config.last_seen;
			host->config.members_floor = former->config.members_floor;
		}
		list_remove(at);
		free(former);
	}
}

void sim_host_keep_members(struct sim_host *host, const struct members *members,
			   const struct members *last_seen)
{
	if (host->disk.is_open) {
		set_members_aside(host);
		sim_disk_write_members(&host->disk);
	}
	members_release(&host->members);
	members_copy(&host->members, members);
	members_release(&host->last_seen);
	if (last_seen)
		members_copy(&host->last_seen, last_seen);
	host->config.members = host->members;
	host->config.last_seen = host->last_seen;
	if (members->version > host->config.members_floor)
		host->config.members_floor = members->version;
	sim_trace(host->world, host->sid, "members", members->version,
		  last_seen ? last_seen->version : 0, 0);
}

/*
 * The operator of a removed server adds its line as an observer's. Servers with an even ID have a
 * read-only zoo.cfg, and start without being among their members.
 */
static void add_self(struct sim_host *host)
{
	struct members members, last_seen = {0};
	struct buf text;
	int error;

	if (host->members.count == 0 || host->sid % 2 == 0 ||
	    members_find(&host->members, host->sid))
		return;
	buf_init(&text, (size_t)2 * MEMBERS_TEXT_SIZE_MAX);
	buf_printf(&text, "server.%" PRId64 "=127.0.0.1:%" PRId64 ":%" PRId64 ":observer\n",
		   host->sid, 2000 + host->sid, 3000 + host->sid);
	members_write(&host->members, host->members.version, &text);
	error = members_parse(buf_bytes(&text), &members);
	ASSERT(!error);
	if (host->last_seen.count > 0)
		members_copy(&last_seen, &host->last_seen);
	sim_host_keep_members(host, &members, last_seen.count > 0 ? &last_seen : NULL);
	members_release(&last_seen);
	members_release(&members);
	buf_release(&text);
}

void sim_host_start(struct sim_host *host)
{
	struct sim_disk *disk = &host->disk;
	struct zab_durable durable = {
		.standing = disk->standing,
		.marks = disk->marks ? blob_bytes(disk->marks) : BYTES_NULL,
		.accepted_epoch = disk->accepted_epoch,
		.current_epoch = disk->current_epoch,
		.base_zxid = disk->valid.base,
		.tree_zxid = disk->valid.tree_zxid,
		.committed_zxid = sim_disk_committed(disk),
		.has_torn_log = disk->has_torn_log,
	};

	ASSERT(!host->is_up);
	if (host->world->has_failed)
		return; /* nothing begins any more */
	disk->has_torn_log = false;
	add_self(host);
	host->config.version = host->version ? host->version : SIM_VERSION;
	if (host->is_reticent || host->has_plain_links)
		host->config.version = NULL;
	host->config.founding_id =
		host->is_reticent
			? 0
			: host->id_salt | (uint64_t)host->world->now_us << 8 | (uint64_t)host->sid;
	sim_disk_open(disk, on_event, host);
	sim_trace(host->world, host->sid, "start", sim_disk_logged(disk), durable.committed_zxid,
		  durable.tree_zxid);
	start_clock(host);
	host->paused_until_us = 0;
	sim_check_epochs(host->check, host->sid, true);
	sim_check_restored(host->check, host->sid, durable.tree_zxid);
	host->is_up = host->program->begin(host, &durable);
	if (!host->is_up)
		return;
	sim_net_up(host->net, host->sid);
	if (!host->is_scripted)
		sim_timer_set(host->world, &host->write_tree, host->world->now_us);
	sim_turn_end(host);
}

void sim_host_hand_over(struct sim_host *host, int64_t target)
{
	if (!host->is_up || sim_host_is_paused(host) || !sim_turn_begin(host))
		return;
	sim_trace(host->world, host->sid, "hand over", target, 0, 0);
	host->program->hand_over(host, target);
	sim_turn_end(host);
}

void sim_host_crash(struct sim_host *host, bool is_silent)
{
	size_t pending = sim_disk_pending(&host->disk);
	size_t survivors = 0;

	ASSERT(host->is_up);
	if (host->survivors >= 0)
		survivors = (size_t)host->survivors;
	else if (sim_one_in(&host->chance, 2))
		survivors = (size_t)sim_between(&host->chance, 0, (int64_t)pending);
	sim_trace(host->world, host->sid, "crash", (int64_t)pending, (int64_t)survivors, 0);
	host->counts.crashes++;
	sim_timer_stop(host->world, &host->wake);
	sim_timer_stop(host->world, &host->write_tree);
	sim_stream_received(host);
	host->program->end(host);
	list_for_each_safe (&host->links, at)
		sim_host_forget_link(host, list_item(at, struct sim_link, list));
	sim_check_down(host->check, host->sid);
	host->is_up = false;
	host->is_serving = false;
	host->is_listening = host->is_master = false;
	host->state = ZAB_LOOKING;
	host->actions_left = 0;
	sim_disk_crash(&host->disk, survivors);
	take_members_back(host);
	sim_net_down(host->net, host->sid, is_silent);
}

void sim_host_pause(struct sim_host *host, int64_t until_us)
{
	sim_trace(host->world, host->sid, "pause", until_us, 0, 0);
	host->paused_until_us = until_us;
	host->disk.paused_until_us = until_us;
	sim_net_pause(host->net, host->sid, until_us);
}

void sim_host_wipe(struct sim_host *host)
{
	ASSERT(!host->is_up);
	sim_trace(host->world, host->sid, "wipe", 0, 0, 0);
	sim_disk_wipe(&host->disk);
	host->was_wiped = true;
	host->config.may_bootstrap = false;
}

void sim_host_damage(struct sim_host *host)
{
	if (host->is_up)
		sim_host_crash(host, false);
	sim_trace(host->world, host->sid, "damage", 0, 0, 0);
	sim_disk_damage(&host->disk);
	host->was_wiped = !host->is_observer; /* The votes of an observer count for nobody. */
}

void sim_host_renew(struct sim_host *host)
{
	ASSERT(!host->is_up);
	sim_disk_wipe(&host->disk);
	host->disk.wiped_zxid = 0;
	host->disk.wiped_epoch = 0;
	host->disk.wiped_accepted_epoch = 0;
}

void sim_host_release(struct sim_host *host)
{
	if (host->is_up)
		sim_host_crash(host, false);
	sim_disk_release(&host->disk);
	members_release(&host->members);
	members_release(&host->last_seen);
}
