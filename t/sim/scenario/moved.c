#include "t/sim/scenario/moved.h"

#include <inttypes.h>

#include "t/sim/scenario/life.h"

enum { WAIT_TICKS = 40 };

static int minority_of(const struct sim_ensemble *ensemble)
{
	return (ensemble->voter_count - 1) / 2;
}

/* The voters in a ring, from a first one on. */
static struct sim_host *voter_at(const struct sim_ensemble *ensemble, int64_t index)
{
	return ensemble->hosts[index % ensemble->voter_count];
}

static void expect_no_leader(struct sim_ensemble *ensemble, const char *why)
{
	if (sim_ensemble_wait(ensemble, sim_ensemble_has_leader,
			      WAIT_TICKS * ensemble->hosts[0]->config.tick_ms))
		sim_fail(&ensemble->world, "a leader serves, although %s", why);
}

static void expect_whole(struct sim_ensemble *ensemble)
{
	sim_ensemble_start(ensemble);
	life_need(ensemble, sim_ensemble_is_whole, "not every server serves");
	life_commit(ensemble, 1);
}

/* A bare quorum commits, and stops. It begins after the minority that begins at first. */
static void commit_without_minority(struct sim_ensemble *ensemble, int64_t first)
{
	for (int i = 0; i < minority_of(ensemble) && !ensemble->world.has_failed; i++)
		sim_host_crash(voter_at(ensemble, first + i), false);
	life_commit(ensemble, life_draw(ensemble, 2, LIFE_COMMITS_MAX));
	sim_ensemble_crash(ensemble);
}

/* ---- copied directories ---- */

/* The copy and the voters that lag are a majority, and the others return late. */
void sim_moved_old_copy(struct sim_ensemble *ensemble)
{
	int64_t first = life_draw(ensemble, 0, ensemble->voter_count - 1);
	struct sim_host *copied = voter_at(ensemble, first + minority_of(ensemble));
	struct sim_disk_copy copy;

	life_begin(ensemble);
	life_rest(ensemble);
	sim_disk_save(&copied->disk, &copy);
	life_change_leaders(ensemble, life_draw(ensemble, 0, 2));
	life_rest(ensemble);
	commit_without_minority(ensemble, first);
	if (!ensemble->world.has_failed) {
		sim_host_wipe(copied);
		sim_disk_restore(&copied->disk, &copy, ZAB_MOVED);
		for (int i = 0; i <= minority_of(ensemble); i++)
			sim_host_start(voter_at(ensemble, first + i));
		expect_no_leader(ensemble, "an old copy is needed for its quorum");
		expect_whole(ensemble);
	}
	sim_disk_copy_release(&copy);
}

static void mark_current(struct sim_host *host)
{
	sim_host_crash(host, false);
	host->disk.standing = ZAB_MEMBER;
	sim_host_start(host);
}

/* Any number of voters moves at once. If too few stay, the operator marks just enough. */
void sim_moved_voters(struct sim_ensemble *ensemble)
{
	int64_t first = life_draw(ensemble, 0, ensemble->voter_count - 1);
	int64_t count = life_draw(ensemble, 1, ensemble->voter_count);

	life_begin(ensemble);
	life_change_leaders(ensemble, life_draw(ensemble, 0, 2));
	life_rest(ensemble);
	commit_without_minority(ensemble, life_draw(ensemble, 0, ensemble->voter_count - 1));
	if (ensemble->world.has_failed)
		return;
	for (int64_t i = 0; i < count; i++)
		voter_at(ensemble, first + i)->disk.standing = ZAB_MOVED;
	if (count > minority_of(ensemble) && count < ensemble->voter_count) {
		sim_ensemble_start(ensemble);
		expect_no_leader(ensemble, "too few voters have a vote");
		for (int64_t i = minority_of(ensemble); i < count && !ensemble->world.has_failed;
		     i++)
			mark_current(voter_at(ensemble, first + i));
	}
	life_form(ensemble);
	expect_whole(ensemble);
}

/* ---- missing logs ---- */

/* The store opens as it was only if the member has not written to it since. */
static void return_log(struct sim_host *host, const struct sim_disk_copy *whole)
{
	sim_host_crash(host, false);
	if (host->disk.standing != ZAB_LOGLESS ||
	    host->disk.accepted_epoch != whole->accepted_epoch)
		sim_fail(host->world, "server %" PRId64 " has given up its log without a leader",
			 host->sid);
	sim_disk_restore(&host->disk, whole, ZAB_MEMBER);
}

/* A minority gets the leader's data. Otherwise all wait, until the logs are back. */
void sim_moved_logs(struct sim_ensemble *ensemble)
{
	int64_t first = life_draw(ensemble, 0, ensemble->voter_count - 1);
	int64_t count = life_draw(ensemble, 1, ensemble->voter_count);
	struct sim_disk_copy wholes[SIM_NODES_MAX] = {{0}};

	life_begin(ensemble);
	life_rest(ensemble);
	commit_without_minority(ensemble, life_draw(ensemble, 0, ensemble->voter_count - 1));
	for (int64_t i = 0; i < count && !ensemble->world.has_failed; i++) {
		struct sim_host *host = voter_at(ensemble, first + i);

		sim_disk_save(&host->disk, &wholes[i]);
		sim_disk_lose_log(&host->disk);
		host->was_wiped = true;
	}
	if (count > minority_of(ensemble)) {
		sim_ensemble_start(ensemble);
		expect_no_leader(ensemble, "too few voters have their log");
		for (int64_t i = 0; i < count && !ensemble->world.has_failed; i++)
			return_log(voter_at(ensemble, first + i), &wholes[i]);
	}
	life_form(ensemble);
	expect_whole(ensemble);
	for (int64_t i = 0; i < count; i++)
		sim_disk_copy_release(&wholes[i]);
}
