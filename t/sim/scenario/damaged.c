#include "t/sim/scenario/damaged.h"

#include "replica/zab/candidacy.h"
#include "t/sim/scenario/life.h"
#include "t/sim/world/faults.h"

enum { DAMAGES_MAX = 12, RETURN_MS_MAX = CANDIDACY_ABSTAIN_MS - 2000 };

static int minority_of(const struct sim_ensemble *ensemble)
{
	return (ensemble->voter_count - 1) / 2;
}

static bool can_spare(const struct sim_ensemble *ensemble, const struct sim_host *host)
{
	int count = 0;

	for (int i = 0; i < ensemble->voter_count; i++)
		count += ensemble->hosts[i] == host ||
			 ensemble->hosts[i]->disk.standing != ZAB_MEMBER;
	return count <= minority_of(ensemble);
}

void sim_damaged_minority(struct sim_ensemble *ensemble)
{
	struct sim_faults faults;

	life_begin(ensemble);
	sim_faults_init(&faults, ensemble, prng_next(&ensemble->chance));
	faults.keeps_disks = true;
	for (int64_t left = life_draw(ensemble, 1, DAMAGES_MAX);
	     left > 0 && !ensemble->world.has_failed; left--) {
		struct sim_host *host =
			ensemble->hosts[life_draw(ensemble, 0, ensemble->count - 1)];

		if (can_spare(ensemble, host)) {
			sim_host_damage(host);
			sim_host_start(host);
		}
		life_go_on(ensemble);
	}
	if (!ensemble->world.has_failed)
		sim_faults_stop(&faults);
	sim_faults_release(&faults);
}

/* So many voters stop, and the others commit more. */
static void leave_behind(struct sim_ensemble *ensemble, int64_t count)
{
	int64_t first = life_draw(ensemble, 0, ensemble->voter_count - 1);

	life_begin(ensemble);
	life_rest(ensemble);
	for (int64_t i = 0; i < count && !ensemble->world.has_failed; i++)
		sim_host_crash(ensemble->hosts[(first + i) % ensemble->voter_count], false);
	life_commit(ensemble, life_draw(ensemble, 2, LIFE_COMMITS_MAX));
}

/* A voter that is not damaged lags, is empty, or has a copy of its older data. */
void sim_damaged_majority(struct sim_ensemble *ensemble)
{
	bool lacks_id = sim_one_in(&ensemble->chance, 2);

	leave_behind(ensemble, life_draw(ensemble, 0, minority_of(ensemble)));
	for (int i = 0; i < ensemble->count && !ensemble->world.has_failed; i++) {
		struct sim_host *host = ensemble->hosts[i];

		if (host->is_up)
			sim_host_damage(host);
		else if (sim_one_in(&ensemble->chance, 3))
			sim_host_wipe(host);
		else if (sim_one_in(&ensemble->chance, 2))
			host->disk.standing = ZAB_COPY;
		if (lacks_id) {
			blob_unref(host->disk.marks);
			host->disk.marks = NULL;
		}
	}
	if (!ensemble->world.has_failed)
		life_refuse(ensemble);
}

static struct sim_host *draw_voter(struct sim_ensemble *ensemble, bool is_up)
{
	struct sim_host *host = life_draw_voter(ensemble);

	while (host->is_up != is_up)
		host = life_draw_voter(ensemble);
	return host;
}

/*
 * Of the voters that have the last commit, only one keeps it, and that one returns late. The others
 * are a quorum without it, even if one of those that lag stays away.
 */
static void lose_acknowledged_commit(struct sim_ensemble *ensemble)
{
	struct sim_host *intact = draw_voter(ensemble, true);
	struct sim_host *away =
		sim_one_in(&ensemble->chance, 2) ? draw_voter(ensemble, false) : NULL;

	for (int i = 0; i < ensemble->voter_count; i++) {
		struct sim_host *host = ensemble->hosts[i];

		if (host->is_up && sim_disk_logged(&host->disk) > sim_disk_logged(&intact->disk))
			intact = host;
	}
	for (int i = 0; i < ensemble->voter_count; i++) {
		struct sim_host *host = ensemble->hosts[i];

		if (!host->is_up)
			continue;
		sim_host_crash(host, false);
		if (host != intact)
			sim_disk_tear(&host->disk);
	}
	for (int i = 0; i < ensemble->voter_count; i++)
		if (ensemble->hosts[i] != intact && ensemble->hosts[i] != away)
			sim_host_start(ensemble->hosts[i]);
	sim_world_run_until(&ensemble->world,
			    ensemble->world.now_us + life_draw(ensemble, 0, RETURN_MS_MAX) * 1000);
	sim_host_start(intact);
	life_need(ensemble, sim_ensemble_has_leader, "no leader is elected");
	sim_ensemble_start(ensemble);
	life_need(ensemble, sim_ensemble_is_whole, "not every server serves");
}

/* A power failure tears only commits that nobody has acknowledged. */
static void cut_power(struct sim_ensemble *ensemble)
{
	int64_t first = life_draw(ensemble, 0, ensemble->voter_count - 1);

	sim_ensemble_crash(ensemble);
	for (int64_t i = life_draw(ensemble, 0, minority_of(ensemble)); i < ensemble->voter_count;
	     i++) {
		struct sim_host *host = ensemble->hosts[(first + i) % ensemble->voter_count];

		host->disk.has_torn_log = !sim_one_in(&ensemble->chance, 3);
		sim_host_start(host);
	}
	life_need(ensemble, sim_ensemble_has_leader, "a majority elects no leader");
	sim_ensemble_start(ensemble);
}

void sim_damaged_tail(struct sim_ensemble *ensemble)
{
	leave_behind(ensemble, minority_of(ensemble));
	if (!ensemble->world.has_failed)
		lose_acknowledged_commit(ensemble);
	if (!ensemble->world.has_failed)
		cut_power(ensemble);
}
