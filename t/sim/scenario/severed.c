#include "t/sim/scenario/severed.h"

#include <inttypes.h>

#include "t/sim/scenario/life.h"
#include "t/sim/world/faults.h"
#include "t/sim/world/shapes.h"

enum {
	ROUNDS_MAX = 3,
	ELECTION_MS = 2000,
	MIXED_ELECTION_MS = 3000,
	STAR_MS_PER_VOTER = 700,
	MESSAGES = 40, /* in sequence, from a failure to the next write */
	DISK_SYNCS = 10,
	DRIFT_PERCENT = 5,
	PROBE_US = 50 * 1000,
	CHAOS_US_MAX = 2000 * 1000,
	LONG_TICK_MS_MIN = 400,
	LONG_TICK_MS_MAX = 1200,
};

/* The network faults of one round, and the time that writes may pause because of them. */
struct damage {
	struct sim_obstacles obstacles;
	sim_servers_t quorum; /* nothing comes between these */
	int64_t victim;
	int64_t second_at_us;     /* when one more shape is added; INT64_MAX: never */
	int64_t more_ms;          /* how much longer than usual the writes may pause */
	int64_t excused_until_us; /* they may pause until then in any case */
};

static bool is_mixed(const struct sim_ensemble *ensemble)
{
	for (int i = 0; i < ensemble->voter_count; i++)
		if (ensemble->hosts[i]->is_reticent)
			return true;
	return false;
}

/* ---- the measure ---- */

static bool supports(const void *data, int64_t sid)
{
	const struct sim_host *leader = data;
	const struct sim_host *host = leader->servers[sid - 1];

	return host->is_serving && host->epoch == leader->epoch &&
	       sim_net_carries(leader->net, sid, leader->sid);
}

static bool can_commit(struct sim_ensemble *ensemble)
{
	const struct sim_host *leader = sim_ensemble_leader(ensemble);

	return leader && members_is_quorum(&ensemble->members, supports, leader);
}

static int64_t limit_us(const struct sim_ensemble *ensemble, int64_t more_ms)
{
	const struct zab_config *config = &ensemble->hosts[0]->config;
	int64_t timers_ms = config->sync_limit * config->tick_ms +
			    (is_mixed(ensemble) ? MIXED_ELECTION_MS : ELECTION_MS) + more_ms;
	int64_t sync_us = 0;

	for (int i = 0; i < ensemble->voter_count; i++)
		if (ensemble->hosts[i]->disk.sync_us_max > sync_us)
			sync_us = ensemble->hosts[i]->disk.sync_us_max;
	return timers_ms * 10 * (100 + DRIFT_PERCENT) + MESSAGES * ensemble->net.delay_us_max +
	       DISK_SYNCS * sync_us;
}

static void add_shape(struct sim_ensemble *ensemble, struct damage *damage)
{
	sim_shape_draw(ensemble, &ensemble->chance, damage->victim, damage->quorum,
		       &damage->obstacles);
}

/* The second shape comes only while nobody has noticed the first, so it hits no synchronization. */
static void perhaps_add_second_shape(struct sim_ensemble *ensemble, struct damage *damage)
{
	const struct zab_config *config = &ensemble->hosts[0]->config;
	int64_t now_us = ensemble->world.now_us;

	if (!sim_ensemble_is_whole(ensemble))
		damage->second_at_us = INT64_MAX;
	if (now_us < damage->second_at_us)
		return;
	add_shape(ensemble, damage);
	damage->second_at_us = INT64_MAX;
	damage->excused_until_us =
		now_us + limit_us(ensemble, -config->sync_limit * config->tick_ms / 2);
}

/* The time starts again when the simulator has spoiled a snapshot, or has delayed a reload. */
static void expect_writes(struct sim_ensemble *ensemble, struct damage *damage)
{
	struct sim_world *world = &ensemble->world;
	int64_t gap_us_max = limit_us(ensemble, damage->more_ms);
	int64_t end_us = world->now_us + gap_us_max * 3 / 2;
	int64_t written_us = world->now_us;
	bool has_written = false;

	while (!world->has_failed && (world->now_us < end_us || !has_written)) {
		size_t count = sim_check_count(ensemble->check);
		uint64_t spoiled = world->spoiled_snapshots;

		perhaps_add_second_shape(ensemble, damage);
		if (ensemble->kind->probe)
			ensemble->kind->probe(ensemble);
		sim_world_run_until(world, world->now_us + PROBE_US);
		has_written = ensemble->kind->probe ? sim_check_count(ensemble->check) > count
						    : can_commit(ensemble);
		if (has_written || spoiled != world->spoiled_snapshots ||
		    world->now_us < world->reloaded_us)
			written_us = world->now_us;
		else if (world->now_us - written_us > gap_us_max &&
			 world->now_us > damage->excused_until_us)
			sim_fail(world,
				 "a quorum is connected, and has not written for %" PRId64 " ms",
				 gap_us_max / 1000);
	}
	if (!ensemble->kind->probe)
		life_commit(ensemble, 1);
}

/* ---- the shapes ---- */

/* Most often the leader is left out, and next the voter that would win a tie. */
static sim_servers_t draw_quorum(struct sim_ensemble *ensemble, int64_t *ret_victim)
{
	const struct sim_host *leader = sim_ensemble_leader(ensemble);
	int count = ensemble->voter_count;
	sim_servers_t quorum = (UINT32_C(2) << count) - 2;
	int64_t sid = leader && life_draw(ensemble, 0, 2) ? leader->sid : count;

	for (int left_out = 0; left_out < (count - 1) / 2; sid = life_draw(ensemble, 1, count)) {
		if (!(quorum >> sid & 1))
			continue;
		quorum &= ~(UINT32_C(1) << sid);
		*ret_victim = sid;
		left_out++;
	}
	return quorum;
}

/* A fault of the network alone may go unnoticed without an election. */
static void perhaps_crash_leader(struct sim_ensemble *ensemble, sim_servers_t quorum)
{
	struct sim_host *leader = sim_ensemble_leader(ensemble);
	bool is_needed;

	if (!leader || sim_one_in(&ensemble->chance, 2))
		return;
	is_needed = quorum >> leader->sid & 1;
	sim_host_crash(leader, !is_needed && sim_one_in(&ensemble->chance, 2));
	if (is_needed || sim_one_in(&ensemble->chance, 2))
		sim_host_start(leader);
}

static void spare_quorum(struct sim_ensemble *ensemble, struct damage *damage)
{
	damage->quorum = draw_quorum(ensemble, &damage->victim);
	for (int64_t shapes = life_draw(ensemble, 1, 2); shapes > 0; shapes--)
		add_shape(ensemble, damage);
	perhaps_crash_leader(ensemble, damage->quorum);
}

/* A leader that is cut off at a bridge keeps one follower, until the second shape comes. */
static void spare_quorum_twice(struct sim_ensemble *ensemble, struct damage *damage)
{
	const struct zab_config *config = &ensemble->hosts[0]->config;
	const struct sim_host *leader = sim_ensemble_leader(ensemble);
	int64_t limit_ms = config->sync_limit * config->tick_ms;

	damage->quorum = draw_quorum(ensemble, &damage->victim);
	sim_shape_bridge(ensemble, &ensemble->chance, leader ? leader->sid : damage->victim,
			 damage->quorum, &damage->obstacles);
	damage->second_at_us =
		ensemble->world.now_us + life_draw(ensemble, limit_ms / 3, limit_ms) * 1000;
	/* The clients would take most of the run's time, and the probe measures without them. */
	ensemble->kind->let_ask(ensemble, !ensemble->kind->probe);
}

static bool have_same_logs(struct sim_ensemble *ensemble)
{
	for (int i = 0; i < ensemble->voter_count; i++) {
		const struct sim_disk *disk = &ensemble->hosts[i]->disk;

		if (sim_disk_appending(disk) > 0 ||
		    sim_disk_logged(disk) != sim_disk_logged(&ensemble->hosts[0]->disk))
			return false;
	}
	return sim_ensemble_is_whole(ensemble);
}

/* Only the hub can lead, and only if it has all that a quorum has. */
static void make_star(struct sim_ensemble *ensemble, struct sim_obstacles *obstacles)
{
	ensemble->kind->let_ask(ensemble, false);
	life_need(ensemble, have_same_logs, "the voters' logs are not the same");
	sim_shape_star(ensemble, life_draw_voter(ensemble)->sid, obstacles);
	ensemble->kind->let_ask(ensemble, true);
}

static void break_for_a_while(struct sim_ensemble *ensemble)
{
	struct sim_faults faults;

	sim_faults_init(&faults, ensemble, prng_next(&ensemble->chance));
	faults.keeps_disks = true;
	sim_world_run_until(&ensemble->world,
			    ensemble->world.now_us + life_draw(ensemble, 0, CHAOS_US_MAX));
	if (!ensemble->world.has_failed)
		sim_faults_stop(&faults);
	for (int i = 0; i < ensemble->count; i++)
		if (sim_host_is_paused(ensemble->hosts[i]))
			sim_world_run_until(&ensemble->world, ensemble->hosts[i]->paused_until_us);
	sim_faults_release(&faults);
}

static void sever(struct sim_ensemble *ensemble, struct damage *damage)
{
	const struct zab_config *config = &ensemble->hosts[0]->config;
	/* In a ring or a star followers take their leader's word, for which it must make claims. */
	bool is_sparse = ensemble->voter_count <= 5 && !is_mixed(ensemble);
	int64_t choice = life_draw(ensemble, is_sparse ? 0 : 2, 9);

	if (choice == 0) {
		make_star(ensemble, &damage->obstacles);
		damage->more_ms = (int64_t)ensemble->voter_count * STAR_MS_PER_VOTER;
	} else if (choice == 1) {
		sim_shape_ring(ensemble, &ensemble->chance, &damage->obstacles);
		perhaps_crash_leader(ensemble, UINT32_MAX);
	} else if (choice <= 4) {
		break_for_a_while(ensemble);
		if (!ensemble->world.has_failed)
			spare_quorum(ensemble, damage);
		damage->more_ms = (config->init_limit + config->sync_limit) * config->tick_ms;
	} else {
		spare_quorum(ensemble, damage);
	}
}

static void tell(struct sim_ensemble *ensemble,
		 void (*harm)(struct sim_ensemble *ensemble, struct damage *damage))
{
	life_begin(ensemble);
	for (int64_t rounds = life_draw(ensemble, 1, ROUNDS_MAX);
	     rounds > 0 && !ensemble->world.has_failed; rounds--) {
		struct damage damage = {.second_at_us = INT64_MAX};

		harm(ensemble, &damage);
		expect_writes(ensemble, &damage);
		sim_net_clear(&ensemble->net, &damage.obstacles);
		if (ensemble->world.has_failed)
			return;
		sim_trace(&ensemble->world, 0, "mended", 0, 0, 0);
		sim_ensemble_start(ensemble);
		life_need(ensemble, sim_ensemble_is_whole, "not every server is back");
		life_go_on(ensemble);
		life_need(ensemble, sim_ensemble_is_whole, "not every server has stayed");
	}
}

void sim_severed_tell(struct sim_ensemble *ensemble)
{
	tell(ensemble, sever);
}

void sim_severed_twice_tell(struct sim_ensemble *ensemble)
{
	msec_t tick_ms = life_draw(ensemble, LONG_TICK_MS_MIN, LONG_TICK_MS_MAX);

	for (int i = 0; i < ensemble->count; i++)
		ensemble->hosts[i]->config.tick_ms = tick_ms;
	tell(ensemble, spare_quorum_twice);
}
