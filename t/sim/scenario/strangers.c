#include "t/sim/scenario/strangers.h"

#include "src/base/assert.h"
#include "t/sim/scenario/life.h"

enum {
	LEADERS_MAX = 5,
	MEETING_TICKS = 20,
};

/* All but the strangers are new, were told to begin an ensemble, and have written something. */
static void begin_without_them(struct sim_ensemble *ensemble)
{
	for (int i = 0; i < ensemble->count; i++) {
		struct sim_host *host = ensemble->hosts[i];

		if (host->must_not_serve)
			continue;
		sim_host_renew(host);
		host->config.may_bootstrap = true;
	}
	sim_ensemble_begin_anew(ensemble);
	for (int i = 0; i < ensemble->count; i++)
		if (!ensemble->hosts[i]->must_not_serve)
			sim_host_start(ensemble->hosts[i]);
	life_need(ensemble, sim_ensemble_has_leader, "no leader of the new ensemble");
	life_commit(ensemble, life_draw(ensemble, 2, LIFE_COMMITS_MAX));
	life_need(ensemble, sim_ensemble_is_whole, "not every server of the new ensemble serves");
}

/* A stranger that has promised a higher epoch, but has no data of one: it is let in by a new one,
 * or turns out to be a stranger then. */
static bool may_end_epoch(const struct sim_ensemble *ensemble, uint32_t epoch)
{
	for (int i = 0; i < ensemble->count; i++) {
		const struct sim_host *host = ensemble->hosts[i];

		if (host->must_not_serve && host->disk.accepted_epoch > epoch &&
		    host->disk.current_epoch <= epoch)
			return true;
	}
	return false;
}

/* The strangers come to an ensemble that works: it goes on as it was. */
static void meet(struct sim_ensemble *ensemble)
{
	struct sim_world *world = &ensemble->world;
	uint32_t epoch = sim_check_epoch(ensemble->check);
	bool may_end = may_end_epoch(ensemble, epoch);

	for (int i = 0; i < ensemble->count && !world->has_failed; i++)
		if (ensemble->hosts[i]->must_not_serve) {
			life_go_on(ensemble);
			sim_host_start(ensemble->hosts[i]);
		}
	sim_world_run_until(
		world, world->now_us + MEETING_TICKS * ensemble->hosts[0]->config.tick_ms * 1000);
	if (!may_end &&
	    (sim_check_epoch(ensemble->check) != epoch || !sim_ensemble_is_whole(ensemble)))
		sim_fail(world, "epoch %u has ended for a disk of another history", epoch);
	life_commit(ensemble, 1);
	for (int i = 0; i < ensemble->count; i++)
		ensemble->hosts[i]->has_met = true;
}

/*
 * A disk of the first release has neither an ID nor marks. All that zkfsd-operations(7) promises is
 * that it stays out while its epoch is higher than the ensemble's.
 */
static void forget_where_epochs_tell(struct sim_ensemble *ensemble)
{
	for (int i = 0; i < ensemble->count; i++) {
		struct sim_host *host = ensemble->hosts[i];

		if (host->must_not_serve && !host->is_up &&
		    host->disk.current_epoch > sim_check_epoch(ensemble->check))
			sim_disk_forget(&host->disk);
	}
}

bool sim_strangers_stay_apart(const struct sim_ensemble *ensemble)
{
	for (int i = 0; i < ensemble->count; i++)
		if (ensemble->hosts[i]->disk.has_forgotten &&
		    !ensemble->hosts[i]->disk.is_only_copy)
			return false;
	return true;
}

void sim_strangers_earlier(struct sim_ensemble *ensemble)
{
	int old_count = (int)life_draw(ensemble, 1, (ensemble->voter_count - 1) / 2);
	int first = (int)life_draw(ensemble, 0, ensemble->voter_count - 1);
	bool forgets = sim_one_in(&ensemble->chance, 3);

	life_begin(ensemble);
	life_commit(ensemble, 1);
	life_rest(ensemble);
	life_change_leaders(ensemble, life_draw(ensemble, 0, LEADERS_MAX));
	life_go_on(ensemble);
	if (ensemble->world.has_failed)
		return;
	sim_ensemble_crash(ensemble);
	for (int i = 0; i < old_count; i++)
		ensemble->hosts[(first + i) % ensemble->voter_count]->must_not_serve = true;
	for (int i = 0; i < ensemble->count; i++) {
		struct sim_host *host = ensemble->hosts[i];

		if (host->is_observer)
			host->must_not_serve = sim_one_in(&ensemble->chance, 3);
	}
	begin_without_them(ensemble);
	if (forgets)
		forget_where_epochs_tell(ensemble);
	meet(ensemble);
}

static bool has_founded(struct sim_ensemble *ensemble)
{
	for (int i = 0; i < ensemble->count; i++)
		if (ensemble->hosts[i]->disk.standing == ZAB_ALONE)
			return false;
	return true;
}

/* The founder's ensemble has begun: a quorum has its data. */
static bool has_quorum(const struct sim_ensemble *ensemble, const struct sim_host *founder)
{
	int count = 0;

	for (int i = 0; i < ensemble->voter_count; i++)
		count += ensemble->hosts[i]->disk.current_epoch == founder->disk.current_epoch;
	return count > ensemble->voter_count / 2;
}

void sim_strangers_left_out(struct sim_ensemble *ensemble)
{
	struct sim_host *founder = life_draw_voter(ensemble);

	life_alone(ensemble, founder);
	life_without_word(ensemble);
	sim_ensemble_start(ensemble);
	/* The founder leads a new epoch, and nobody has the data yet; or not even that. */
	if (sim_one_in(&ensemble->chance, 4))
		life_go_on(ensemble);
	else
		life_need(ensemble, has_founded, "the founder does not lead");
	if (ensemble->world.has_failed)
		return;
	sim_ensemble_crash(ensemble);
	founder->disk.is_only_copy = !has_quorum(ensemble, founder);
	founder->must_not_serve = true;
	/* The first release, which kept no marks, had no standing between ALONE and MEMBER. */
	if (sim_one_in(&ensemble->chance, 2) && founder->disk.is_only_copy &&
	    founder->disk.standing != ZAB_FORMING)
		sim_disk_forget(&founder->disk);
	begin_without_them(ensemble);
	meet(ensemble);
}

void sim_strangers_two_alone(struct sim_ensemble *ensemble)
{
	struct sim_host *one = life_draw_voter(ensemble);
	struct sim_host *other = ensemble->hosts[one->sid % ensemble->voter_count];

	ASSERT(one != other);
	life_alone(ensemble, one);
	one->must_not_serve = true;
	sim_ensemble_begin_anew(ensemble);
	life_alone(ensemble, other);
	one->disk.is_only_copy = true;
	other->disk.is_only_copy = true;
	life_without_word(ensemble);
	life_refuse(ensemble);
}
