#include "t/sim/world/faults.h"

#include "src/base/assert.h"
#include "t/sim/world/shapes.h"

enum {
	PACE_US_MIN = 20 * 1000,
	SHORT_US_MIN = 5 * 1000,
	SHORT_US_MAX = 300 * 1000,
	LONG_US_MAX = 1500 * 1000,
	ACTIONS_MAX = 40,
	SLOWNESS_MAX = 200,
	COPY_ONE_IN = 6,
	HANDOVER_US_MAX = 400 * 1000,
};

enum fault_type {
	FAULT_CRASH,
	FAULT_CRASH_LATER,
	FAULT_POWER,
	FAULT_PARTITION,
	FAULT_ISOLATE,
	FAULT_ONE_WAY,
	FAULT_SHAPE,
	FAULT_BREAK,
	FAULT_SLOW_DISK,
	FAULT_FULL_DISK,
	FAULT_STUCK_DISK,
	FAULT_PAUSE,
	FAULT_WIPE,
	FAULT_COPY,
	FAULT_COUNT,
};

static const char *fault_name(enum fault_type type)
{
	static const char *const names[] = {
		[FAULT_CRASH] = "fault: crash",         [FAULT_CRASH_LATER] = "fault: crash later",
		[FAULT_POWER] = "fault: power",         [FAULT_PARTITION] = "fault: partition",
		[FAULT_ISOLATE] = "fault: isolate",     [FAULT_ONE_WAY] = "fault: one way",
		[FAULT_SHAPE] = "fault: shape",         [FAULT_BREAK] = "fault: break",
		[FAULT_SLOW_DISK] = "fault: slow disk", [FAULT_FULL_DISK] = "fault: full disk",
		[FAULT_PAUSE] = "fault: pause",         [FAULT_WIPE] = "fault: wipe",
		[FAULT_COPY] = "fault: copy",           [FAULT_STUCK_DISK] = "fault: stuck disk",
	};

	return names[type];
}

static void cut(struct sim_fault *fault, int64_t from, int64_t to)
{
	sim_net_obstruct(&fault->faults->ensemble->net, &fault->obstacles, SIM_CUT, from, to);
}

static void crash(struct sim_faults *faults, struct sim_host *host)
{
	if (host->is_up)
		sim_host_crash(host, sim_one_in(&faults->chance, 4));
}

/* A voter of an epoch; who was only told to begin has no history yet. */
static bool is_member(const struct sim_disk *disk)
{
	return disk->standing == ZAB_MEMBER && disk->current_epoch > 0;
}

/* Every server that stays has been in sync with an epoch, so that they are an ensemble without it.
 */
static bool can_be_wiped(struct sim_faults *faults, const struct sim_host *host)
{
	const struct sim_ensemble *ensemble = faults->ensemble;

	if (faults->was_wiped || faults->keeps_disks || host->is_observer ||
	    ensemble->voter_count < 3)
		return false;
	for (int i = 0; i < ensemble->voter_count; i++)
		if (ensemble->hosts[i] != host && !is_member(&ensemble->hosts[i]->disk))
			return false;
	return true;
}

/* Beside a member without transactions, an ensemble can look as if it were still forming. */
static bool have_others_logged(const struct sim_ensemble *ensemble, const struct sim_host *host)
{
	for (int i = 0; i < ensemble->voter_count; i++)
		if (ensemble->hosts[i] != host && sim_disk_logged(&ensemble->hosts[i]->disk) == 0)
			return false;
	return true;
}

/* False: it has lost nothing. */
static bool lose_disk(struct sim_faults *faults, struct sim_host *host)
{
	if (!can_be_wiped(faults, host))
		return false;
	faults->was_wiped = true;
	crash(faults, host);
	sim_host_wipe(host);
	/* A script that installs servers also initializes this one. */
	host->config.may_bootstrap =
		host->sid % 3 != 0 && have_others_logged(faults->ensemble, host);
	return true;
}

static void make_copy(struct sim_faults *faults)
{
	const struct sim_ensemble *ensemble = faults->ensemble;
	const struct sim_disk *disk =
		&ensemble->hosts[prng_below(&faults->chance, (uint64_t)ensemble->voter_count)]
			 ->disk;

	if (!is_member(disk))
		return;
	sim_disk_copy_release(&faults->copy);
	sim_disk_save(disk, &faults->copy);
}

/* Clients, too, where they are on the network. */
static void partition(struct sim_fault *fault)
{
	const struct sim_node *nodes = fault->faults->ensemble->net.nodes;
	uint64_t sides = prng_next(&fault->faults->chance);

	for (int a = 1; a < SIM_NET_NODES_MAX; a++)
		for (int b = 1; b < SIM_NET_NODES_MAX; b++)
			if (nodes[a].sid && nodes[b].sid && (sides >> a & 1) != (sides >> b & 1))
				cut(fault, a, b);
}

static void isolate(struct sim_fault *fault)
{
	int64_t sid = fault->host->sid;

	for (int other = 1; other <= fault->faults->ensemble->count; other++)
		if (other != sid) {
			cut(fault, other, sid);
			cut(fault, sid, other);
		}
}

static void cut_one_way(struct sim_fault *fault)
{
	int count = fault->faults->ensemble->count;
	int64_t sid = fault->host->sid;
	int64_t other = sim_between(&fault->faults->chance, 1, count);

	if (other == sid)
		other = other % count + 1;
	if (sim_one_in(&fault->faults->chance, 2))
		cut(fault, other, sid);
	else
		cut(fault, sid, other);
}

static void begin(struct sim_fault *fault)
{
	struct sim_faults *faults = fault->faults;
	struct sim_ensemble *ensemble = faults->ensemble;
	struct sim_host *host = fault->host;

	switch ((enum fault_type)fault->type) {
	case FAULT_CRASH:
		crash(faults, host);
		break;
	case FAULT_CRASH_LATER:
		if (host->is_up)
			host->actions_left = 1 + prng_below(&faults->chance, ACTIONS_MAX);
		break;
	case FAULT_POWER:
		for (int i = 0; i < ensemble->count; i++)
			crash(faults, ensemble->hosts[i]);
		break;
	case FAULT_PARTITION:
		partition(fault);
		break;
	case FAULT_ISOLATE:
		isolate(fault);
		break;
	case FAULT_ONE_WAY:
		cut_one_way(fault);
		break;
	case FAULT_SHAPE:
		sim_shape_draw(ensemble, &faults->chance, host->sid, 0, &fault->obstacles);
		break;
	case FAULT_BREAK:
		sim_net_break_one(&ensemble->net);
		break;
	case FAULT_SLOW_DISK:
		sim_disk_set_slowness(&host->disk, sim_between(&faults->chance, 5, SLOWNESS_MAX));
		break;
	case FAULT_FULL_DISK:
		host->disk.is_full = true;
		break;
	case FAULT_STUCK_DISK:
		sim_disk_set_stuck(&host->disk, true);
		break;
	case FAULT_PAUSE:
		if (host->is_up)
			sim_host_pause(host, ensemble->world.now_us + sim_between(&faults->chance,
										  SHORT_US_MIN,
										  LONG_US_MAX));
		break;
	case FAULT_WIPE:
		(void)lose_disk(faults, host);
		break;
	case FAULT_COPY:
		if (faults->copy.current_epoch > 0 && lose_disk(faults, host))
			sim_disk_restore(&host->disk, &faults->copy, ZAB_COPY);
		break;
	case FAULT_COUNT:
		break;
	}
}

static void repair(void *data)
{
	struct sim_fault *fault = data;
	struct sim_ensemble *ensemble = fault->faults->ensemble;
	struct sim_host *host = fault->host;

	ASSERT(fault->is_active);
	fault->is_active = false;
	sim_trace(&ensemble->world, host->sid, "repair", fault->type, 0, 0);
	sim_net_clear(&ensemble->net, &fault->obstacles);
	switch ((enum fault_type)fault->type) {
	case FAULT_SLOW_DISK:
		sim_disk_set_slowness(&host->disk, 1);
		break;
	case FAULT_FULL_DISK:
		host->disk.is_full = false;
		break;
	case FAULT_STUCK_DISK:
		sim_disk_set_stuck(&host->disk, false);
		break;
	case FAULT_CRASH_LATER:
		host->actions_left = 0;
		break;
	case FAULT_POWER:
		sim_ensemble_start(ensemble);
		return;
	default:
		break;
	}
	if (!host->is_up)
		sim_host_start(host);
}

static struct sim_host *choose_target(struct sim_faults *faults)
{
	struct sim_ensemble *ensemble = faults->ensemble;
	struct sim_host *leader = sim_ensemble_leader(ensemble);

	if (leader && sim_one_in(&faults->chance, 2))
		return leader;
	return ensemble->hosts[prng_below(&faults->chance, (uint64_t)ensemble->count)];
}

static void next_fault(void *data)
{
	struct sim_faults *faults = data;
	struct sim_world *world = &faults->ensemble->world;
	struct sim_fault *fault = NULL;

	sim_timer_set(world, &faults->next,
		      world->now_us +
			      sim_between(&faults->chance, PACE_US_MIN, faults->pace_us_max));
	for (int i = 0; i < SIM_FAULTS_MAX; i++)
		if (!faults->active[i].is_active)
			fault = &faults->active[i];
	if (sim_one_in(&faults->chance, COPY_ONE_IN))
		make_copy(faults);
	if (!fault)
		return;
	fault->is_active = true;
	fault->host = choose_target(faults);
	fault->type = (int)prng_below(&faults->chance, FAULT_COUNT);
	sim_trace(world, fault->host->sid, fault_name(fault->type), 0, 0, 0);
	sim_timer_set(world, &fault->repair,
		      world->now_us + sim_between(&faults->chance, SHORT_US_MIN,
						  sim_one_in(&faults->chance, 3) ? LONG_US_MAX
										 : SHORT_US_MAX));
	begin(fault);
}

static void plan_handover(struct sim_faults *faults)
{
	struct sim_world *world = &faults->ensemble->world;

	sim_timer_set(world, &faults->next_handover,
		      world->now_us + sim_between(&faults->handover_chance, 1, HANDOVER_US_MAX));
}

static void next_handover(void *data)
{
	struct sim_faults *faults = data;
	struct sim_ensemble *ensemble = faults->ensemble;
	int64_t asked = sim_between(&faults->handover_chance, 1, ensemble->count);

	plan_handover(faults);
	sim_host_hand_over(sim_ensemble_host(ensemble, asked),
			   sim_between(&faults->handover_chance, 1, ensemble->count));
}

void sim_faults_init(struct sim_faults *faults, struct sim_ensemble *ensemble, uint64_t seed)
{
	*faults = (struct sim_faults){.ensemble = ensemble};
	prng_init(&faults->chance, seed);
	faults->pace_us_max = sim_between(&faults->chance, 60 * INT64_C(1000), 800 * INT64_C(1000));
	sim_timer_init(&faults->next, next_fault, faults);
	for (int i = 0; i < SIM_FAULTS_MAX; i++) {
		faults->active[i].faults = faults;
		sim_timer_init(&faults->active[i].repair, repair, &faults->active[i]);
	}
	sim_timer_set(&ensemble->world, &faults->next, ensemble->world.now_us + PACE_US_MIN);
	prng_init(&faults->handover_chance, ~seed);
	sim_timer_init(&faults->next_handover, next_handover, faults);
	if (sim_one_in(&faults->handover_chance, 2)) /* the others keep their long epochs */
		plan_handover(faults);
}

void sim_faults_stop(struct sim_faults *faults)
{
	struct sim_ensemble *ensemble = faults->ensemble;

	sim_timer_stop(&ensemble->world, &faults->next);
	sim_timer_stop(&ensemble->world, &faults->next_handover);
	for (int i = 0; i < SIM_FAULTS_MAX; i++)
		if (faults->active[i].is_active) {
			sim_timer_stop(&ensemble->world, &faults->active[i].repair);
			repair(&faults->active[i]);
		}
	for (int i = 0; i < ensemble->count; i++) {
		struct sim_disk *disk = &ensemble->hosts[i]->disk;

		sim_disk_set_slowness(disk, 1);
		sim_disk_set_stuck(disk, false);
		disk->is_full = false;
	}
	sim_ensemble_start(ensemble);
}

void sim_faults_release(struct sim_faults *faults)
{
	struct sim_world *world = &faults->ensemble->world;

	sim_timer_stop(world, &faults->next);
	sim_timer_stop(world, &faults->next_handover);
	for (int i = 0; i < SIM_FAULTS_MAX; i++)
		sim_timer_stop(world, &faults->active[i].repair);
	sim_disk_copy_release(&faults->copy);
}
