#include "t/sim/scenario/story.h"

#include <inttypes.h>

#include "t/sim/run.h"
#include "t/sim/scenario/damaged.h"
#include "t/sim/scenario/failovers.h"
#include "t/sim/scenario/life.h"
#include "t/sim/scenario/misdirected.h"
#include "t/sim/scenario/moved.h"
#include "t/sim/scenario/past.h"
#include "t/sim/scenario/resized.h"
#include "t/sim/scenario/severed.h"
#include "t/sim/scenario/strangers.h"

enum {
	STARTS_MAX = 4,
	PAUSE_TICKS_MAX = 4,
	LIFE_US_MAX = 500 * 1000,
	MIXED_ONE_IN = 4,
	/* initLimit is so long that a server that waits for it is found out. */
	INIT_TICKS = 1000,
	/* How long it may take from a quorum being there to a leader that serves. */
	SERVE_TICKS = 4,
	SERVE_MESSAGES = 40,
	/* ... and so long a leader waits for followers of Apache's after an election. */
	LONELY_MS = 1000,
	ELECTION_STEPS = 300,
	BACK_US_MAX = 100 * 1000,
};

static void tell_new(struct sim_ensemble *ensemble)
{
	sim_ensemble_start(ensemble);
}

/* ---- starts ---- */

/* Ticks, and messages one behind the other. */
static int64_t serve_ms_max(const struct sim_ensemble *ensemble)
{
	return SERVE_TICKS * ensemble->hosts[0]->config.tick_ms + ELECTION_FINALIZE_MS + LONELY_MS +
	       SERVE_MESSAGES * ensemble->net.delay_us_max / 1000;
}

static void expect_in(struct sim_ensemble *ensemble, int64_t ms_max, sim_condition_fn *condition,
		      const char *what)
{
	if (!sim_ensemble_wait_fairly(ensemble, condition, ms_max))
		sim_fail(&ensemble->world, "%s %" PRId64 " ms after the last start that it takes",
			 what, ms_max);
}

static void expect(struct sim_ensemble *ensemble, sim_condition_fn *condition, const char *what)
{
	expect_in(ensemble, serve_ms_max(ensemble), condition, what);
}

static bool has_all_voters(struct sim_ensemble *ensemble)
{
	for (int i = 0; i < ensemble->voter_count; i++)
		if (!ensemble->hosts[i]->is_serving)
			return false;
	return sim_ensemble_leader(ensemble);
}

/* A voter ends at some step of the election, and is back at once. */
static void end_one(struct sim_ensemble *ensemble)
{
	struct sim_host *host = life_draw_voter(ensemble);

	for (int64_t steps = life_draw(ensemble, 0, ELECTION_STEPS); steps > 0; steps--)
		(void)sim_world_step(&ensemble->world); /* the run may be over */
	if (!ensemble->world.has_failed)
		sim_host_crash(host, false);
	sim_world_run_until(&ensemble->world,
			    ensemble->world.now_us + life_draw(ensemble, 0, BACK_US_MAX));
	sim_ensemble_start(ensemble);
}

/* Start the servers one by one, in an order and with pauses that chance draws. */
static void start_one_by_one(struct sim_ensemble *ensemble, bool needs_all)
{
	struct sim_world *world = &ensemble->world;
	struct prng *chance = &ensemble->chance;
	int64_t pause_us_max =
		ensemble->hosts[0]->config.tick_ms * 1000 * sim_between(chance, 0, PAUSE_TICKS_MAX);
	int voters = 0;

	for (int left = ensemble->count; left > 0 && !world->has_failed; left--) {
		int chosen = (int)prng_below(chance, (uint64_t)ensemble->count);

		while (ensemble->hosts[chosen]->is_up)
			chosen = (chosen + 1) % ensemble->count;
		sim_host_start(ensemble->hosts[chosen]);
		voters += !ensemble->hosts[chosen]->is_observer;
		if (voters == ensemble->voter_count / 2 + 1 && !needs_all && sim_one_in(chance, 2))
			expect(ensemble, sim_ensemble_has_leader, "nobody leads");
		sim_world_run_until(world, world->now_us + sim_between(chance, 0, pause_us_max));
	}
	if (sim_one_in(chance, 2))
		end_one(ensemble);
	expect(ensemble, sim_ensemble_has_leader, "nobody leads");
	expect(ensemble, has_all_voters, "not every voter serves");
	/* An observer has to ask who leads, now and then. */
	expect_in(ensemble, serve_ms_max(ensemble) + INT64_C(2) * ELECTION_ASK_MS_MAX,
		  sim_ensemble_is_whole, "not every observer serves");
}

static void tell_starts(struct sim_ensemble *ensemble)
{
	struct sim_world *world = &ensemble->world;
	int64_t starts = sim_between(&ensemble->chance, 1, STARTS_MAX);

	for (int i = 0; i < ensemble->count; i++)
		ensemble->hosts[i]->config.init_limit = INIT_TICKS;
	start_one_by_one(ensemble, !ensemble->hosts[0]->config.may_bootstrap);
	while (starts-- > 0 && !world->has_failed) {
		sim_world_run_until(world,
				    world->now_us + sim_between(&ensemble->chance, 0, LIFE_US_MAX));
		sim_ensemble_crash(ensemble);
		start_one_by_one(ensemble, false);
	}
}

/* ---- a disk that doesn't write ---- */

static bool has_another_leader(struct sim_ensemble *ensemble)
{
	struct sim_host *leader = sim_ensemble_leader(ensemble);

	return leader && !leader->disk.is_stuck;
}

static bool is_stall_felt(struct sim_ensemble *ensemble)
{
	struct sim_host *leader = sim_ensemble_leader(ensemble);

	return !leader || !leader->disk.is_stuck || sim_disk_pending(&leader->disk) > 0;
}

static void tell_stalled(struct sim_ensemble *ensemble)
{
	struct sim_world *world = &ensemble->world;
	struct sim_host *stalled;
	int64_t limit_ms =
		ensemble->hosts[0]->config.sync_limit * ensemble->hosts[0]->config.tick_ms;

	tell_new(ensemble);
	if (!sim_ensemble_wait(ensemble, sim_ensemble_is_whole, SIM_RECOVERY_MS_MAX))
		return;
	sim_world_run_until(world, world->now_us + sim_between(&ensemble->chance, 0, LIFE_US_MAX));
	stalled = sim_ensemble_leader(ensemble);
	if (!stalled || ensemble->voter_count < 3)
		return;
	sim_disk_set_stuck(&stalled->disk, true);
	/* A leader notices its disk only when something waits for it, and clients may sleep. */
	if (sim_ensemble_wait(ensemble, is_stall_felt, SIM_RECOVERY_MS_MAX)) {
		sim_world_run_until(world, world->now_us + limit_ms * 1000);
		expect(ensemble, has_another_leader,
		       "nobody leads but the server that can't write");
	} else {
		world->unfelt_stalls++;
	}
	sim_disk_set_stuck(&stalled->disk, false);
	/* A follower of it that heard nothing of the others waits for syncLimit, too. */
	if (!sim_ensemble_wait(ensemble, sim_ensemble_is_whole, SIM_RECOVERY_MS_MAX))
		sim_fail(world, "not every server serves");
}

/* ---- members that change ---- */

static void tell_reconfigured(struct sim_ensemble *ensemble)
{
	for (int i = 0; i < ensemble->count; i++)
		ensemble->hosts[i]->config.may_reconfigure = true;
	sim_check_only_consequences(ensemble->check);
	tell_new(ensemble);
	if (!sim_ensemble_wait(ensemble, sim_ensemble_is_whole, SIM_RECOVERY_MS_MAX))
		sim_fail(&ensemble->world, "not every server serves");
}

/* ---- little memory ---- */

static void tell_full(struct sim_ensemble *ensemble)
{
	enum {
		TREE_SIZE_MIN = 4000,
		TREE_SIZE_MAX = 9000,
		LARGE_SIZE_MIN = 300,
		LARGE_SIZE_MAX = 900
	};

	for (int i = 0; i < ensemble->count; i++) {
		struct sim_host *host = ensemble->hosts[i];

		host->tree_size_max = life_draw(ensemble, TREE_SIZE_MIN, TREE_SIZE_MAX);
		host->config.common_txn_size_max =
			(size_t)life_draw(ensemble, LARGE_SIZE_MIN, LARGE_SIZE_MAX);
	}
	tell_new(ensemble);
}

/* ---- all ---- */

static const struct {
	const char *name;
	void (*tell)(struct sim_ensemble *ensemble);
	int voters_min;
	bool is_mixed; /* in some runs there are servers of an earlier version */
	bool ends_there;
	bool keeps_disks;
	bool is_reconfigured;
} stories[SIM_STORY_COUNT] = {
	[SIM_STORY_ANY] = {.name = "any"},
	[SIM_STORY_NEW] = {.name = "new", .tell = tell_new, .is_mixed = true},
	[SIM_STORY_STARTS] = {.name = "starts",
			      .tell = tell_starts,
			      .is_mixed = true,
			      .ends_there = true},
	[SIM_STORY_STALLED] = {.name = "stalled",
			       .tell = tell_stalled,
			       .is_mixed = true,
			       .voters_min = 3},
	[SIM_STORY_EARLIER] = {.name = "earlier",
			       .tell = sim_strangers_earlier,
			       .voters_min = 3,
			       .keeps_disks = true},
	[SIM_STORY_LEFT_OUT] = {.name = "left-out",
				.tell = sim_strangers_left_out,
				.voters_min = 3,
				.keeps_disks = true},
	[SIM_STORY_GROWN] = {.name = "grown", .tell = sim_past_grown},
	[SIM_STORY_RECONFIGURED] = {.name = "reconfigured",
				    .tell = tell_reconfigured,
				    .keeps_disks = true,
				    .is_reconfigured = true},
	[SIM_STORY_SEVERED] = {.name = "severed",
			       .tell = sim_severed_tell,
			       .is_mixed = true,
			       .voters_min = 3},
	[SIM_STORY_SEVERED_TWICE] = {.name = "severed-twice",
				     .tell = sim_severed_twice_tell,
				     .voters_min = 3,
				     .ends_there = true},
	[SIM_STORY_FAILOVERS] = {.name = "failovers",
				 .tell = sim_failovers_tell,
				 .voters_min = 3,
				 .ends_there = true},
	[SIM_STORY_RESIZED] = {.name = "resized",
			       .tell = sim_resized_tell,
			       .voters_min = 3,
			       .ends_there = true},
	[SIM_STORY_MISDIRECTED] = {.name = "misdirected",
				   .tell = sim_misdirected_tell,
				   .voters_min = 3},
	[SIM_STORY_DAMAGED] = {.name = "damaged",
			       .tell = sim_damaged_minority,
			       .is_mixed = true,
			       .voters_min = 3},
	[SIM_STORY_MOSTLY_DAMAGED] = {.name = "mostly-damaged",
				      .tell = sim_damaged_majority,
				      .voters_min = 3,
				      .ends_there = true},
	[SIM_STORY_TORN] = {.name = "torn", .tell = sim_damaged_tail, .voters_min = 3},
	[SIM_STORY_OLD_COPY] = {.name = "old-copy",
				.tell = sim_moved_old_copy,
				.voters_min = 3,
				.is_mixed = true,
				.keeps_disks = true},
	[SIM_STORY_MOVED] = {.name = "moved", .tell = sim_moved_voters, .voters_min = 3},
	[SIM_STORY_LOGLESS] = {.name = "logless", .tell = sim_moved_logs, .voters_min = 3},
	[SIM_STORY_FULL] = {.name = "full", .tell = tell_full, .is_mixed = true},
	[SIM_STORY_COPIES] = {.name = "copies", .tell = sim_past_copies},
	[SIM_STORY_SURVIVORS] = {.name = "survivors",
				 .tell = sim_past_survivors,
				 .voters_min = 3,
				 .ends_there = true},
	[SIM_STORY_TWO_ALONE] = {.name = "two-alone",
				 .tell = sim_strangers_two_alone,
				 .voters_min = 2,
				 .ends_there = true},
};

static enum sim_story draw(struct sim_ensemble *ensemble)
{
	enum sim_story story = SIM_STORY_NEW;

	if (sim_one_in(&ensemble->chance, ensemble->kind->story_one_in))
		story = (enum sim_story)sim_between(&ensemble->chance, SIM_STORY_NEW,
						    SIM_STORY_RECONFIGURED - 1);
	return story;
}

/* Servers that say nothing of their disks can't go on with a formation that was interrupted. */
static void mix(struct sim_ensemble *ensemble)
{
	for (int i = 0; i < ensemble->count; i++) {
		ensemble->hosts[i]->is_reticent = sim_one_in(&ensemble->chance, 2);
		ensemble->hosts[i]->config.may_bootstrap = true;
	}
}

const char *sim_story_name(int story)
{
	return story < SIM_STORY_COUNT ? stories[story].name : NULL;
}

void sim_story_tell(struct sim_ensemble *ensemble, enum sim_story story,
		    struct sim_story_end *ret_end)
{
	if (story == SIM_STORY_ANY)
		story = draw(ensemble);
	if (ensemble->voter_count < stories[story].voters_min)
		story = SIM_STORY_NEW;
	sim_trace(&ensemble->world, 0, stories[story].name, 0, 0, 0);
	if (stories[story].is_mixed && sim_one_in(&ensemble->chance, MIXED_ONE_IN))
		mix(ensemble);
	stories[story].tell(ensemble);
	*ret_end = (struct sim_story_end){.goes_on = !stories[story].ends_there &&
						     sim_strangers_stay_apart(ensemble),
					  .keeps_disks = stories[story].keeps_disks,
					  .is_reconfigured = stories[story].is_reconfigured};
}
