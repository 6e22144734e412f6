/* The invariants of src/run/job.h hold for random options and events. */
#include "t/unit/lib/cmocka.h"

#include <inttypes.h>
#include <signal.h>

#include "src/base/prng.h"
#include "t/unit/run/world.h"

enum { SEED_COUNT = 20000, STEPS_MAX = 8 };

struct trial {
	uint64_t seed;
	struct run_options options;
	msec_t timeout_ms;
	struct step steps[STEPS_MAX + 2];
	struct history history;
};

/* How many trials have reached each check, so that none of them is idle. */
static struct {
	int emergencies, safe_kills, kept, stored, cut_short, stopped_daemons;
} reached;

static void require(const struct trial *trial, bool holds, const char *claim)
{
	if (!holds)
		fail_msg("seed %" PRIu64 ": %s", trial->seed, claim);
}

/* ---- making a trial ---- */

static struct step draw_step(struct prng *prng, msec_t ms)
{
	static const struct step menu[] = {
		{0, EXITS, 0},
		{0, EXITS, 0},
		{0, EXITS, 1},
		{0, DIES, SIGTERM},
		{0, CHILD_ENDS, 0},
		{0, CHILD_DETACHES, 0},
		{0, SIGNAL, SIGTERM},
		{0, SIGNAL, SIGHUP},
		{0, GROUP_SIGNAL, SIGTERM},
		{0, SERVICE_SIGNAL, SIGTERM},
		{0, REAPER_SIGNAL, SIGTERM},
		{0, FRONT_FROZEN, 0},
		{0, FRONT_KILLED, 0},
		{0, MOUNT_STOPS, 0},
		{0, MOUNT_STOPS, 30000},
		{0, MOUNT_PAUSES, 30000},
		{0, SERVERS_SILENT, 0},
		{0, LOCK_LOST, 0},
		{0, STORE_FAILS, 0},
	};
	struct step step = menu[prng_below(prng, sizeof(menu) / sizeof(*menu))];

	step.ms = ms;
	if (step.number == 30000)
		step.number = 1 + (int)prng_below(prng, 30000);
	return step;
}

/* The last step ends the command, so each trial must end. */
static void draw_trial(struct trial *trial, uint64_t seed)
{
	static const msec_t graces_ms[] = {-1, -1, 0, 700, 60000};
	static const msec_t timeouts_ms[] = {2000, 4000, 10000, 10000, 40000};
	static const uint64_t gaps_ms[] = {2, 40, 1000, 10000};
	struct prng prng;
	size_t count;
	msec_t ms = 0;

	prng_init(&prng, seed);
	trial->seed = seed;
	trial->options = (struct run_options){.verb = RUN_LOCK, .wait_ms = RUN_NEVER};
	trial->options.grace_ms = graces_ms[prng_below(&prng, 5)];
	trial->options.keeps_processes = prng_below(&prng, 3) == 0;
	trial->options.once_key = prng_below(&prng, 3) == 0 ? "key" : NULL;
	trial->timeout_ms = timeouts_ms[prng_below(&prng, 5)];
	count = prng_below(&prng, STEPS_MAX + 1);
	for (size_t i = 0; i < count; i++) {
		ms += 1 + (msec_t)prng_below(&prng, gaps_ms[prng_below(&prng, 4)]);
		trial->steps[i] = draw_step(&prng, ms);
	}
	trial->steps[count] = (struct step){ms + 30000, EXITS, 0};
	trial->steps[count + 1] = (struct step){0};
}

/* ---- judging it ---- */

/* Returns the first time of either happening, or RUN_NEVER. */
static msec_t first_ms(const struct trial *trial, enum happening one, enum happening other)
{
	for (const struct step *step = trial->steps; step->happening; step++)
		if (step->happening == one || step->happening == other)
			return step->ms;
	return RUN_NEVER;
}

static msec_t first_sweep_ms(const struct trial *trial, int number)
{
	for (size_t i = 0; i < trial->history.count; i++)
		if (trial->history.records[i].orders.sweep.number == number)
			return trial->history.records[i].ms;
	return RUN_NEVER;
}

static bool has_succeeded(const struct trial *trial, msec_t now_ms)
{
	const struct step *end = NULL;

	for (const struct step *step = trial->steps; step->happening && step->ms < now_ms; step++) {
		bool is_signal = step->happening >= SIGNAL && step->happening <= REAPER_SIGNAL;

		if ((is_signal && step->number == SIGTERM) || step->happening == LOCK_LOST ||
		    (!end && step->happening == MOUNT_STOPS))
			return false;
		if (!end && (step->happening == EXITS || step->happening == DIES))
			end = step;
	}
	return end && end->happening == EXITS && end->number == 0;
}

static void check_deadlines(const struct trial *trial, const struct record *record)
{
	msec_t lost_ms = first_ms(trial, LOCK_LOST, FRONT_KILLED);
	msec_t kill_ms = msec_min(first_sweep_ms(trial, SIGKILL), record->ms);

	if (!record->has_command && !record->has_child && record->orders.stores_key)
		return;
	if (record->has_command || (record->has_child && !record->orders.releases))
		require(trial, record->ms < record->lease_end_ms, "no process outlives the lease");
	if (record->orders.sweep.number == SIGKILL && lost_ms <= record->ms) {
		require(trial, kill_ms - lost_ms <= trial->timeout_ms * 15 / 100,
			"SIGKILL follows the loss of the lock in time");
		reached.emergencies++;
	}
}

static void check_patience(const struct trial *trial, const struct record *record)
{
	msec_t trouble_ms = msec_min(first_ms(trial, LOCK_LOST, FRONT_KILLED),
				     first_ms(trial, SERVERS_SILENT, MOUNT_PAUSES));
	msec_t grace_ms = trial->options.grace_ms < 0 ? 4000 : trial->options.grace_ms;

	if (record->orders.sweep.number == SIGKILL)
		require(trial, first_sweep_ms(trial, SIGTERM) <= record->ms, "SIGTERM comes first");
	if (msec_min(trouble_ms, first_ms(trial, MOUNT_STOPS, MOUNT_STOPS)) <= record->ms)
		return;
	if (record->orders.sweep.number)
		require(trial, !record->has_command, "a safe command gets no signal from zkrun");
	if (record->orders.sweep.number == SIGKILL) {
		require(trial, record->ms >= first_ms(trial, EXITS, DIES) + grace_ms,
			"a safe child has the whole grace period");
		reached.safe_kills++;
	}
}

static void check_end(const struct trial *trial, const struct record *record)
{
	if (record->orders.forwarded_signal)
		require(trial, record->has_command, "a signal is forwarded only to a command");
	if (!record->orders.stores_key && !record->orders.releases)
		return;
	require(trial, !record->has_command, "the command ends first");
	require(trial, !record->has_child || trial->options.keeps_processes, "so does its child");
	if (record->orders.stores_key || (record->has_child && !trial->options.once_key))
		require(trial, has_succeeded(trial, record->ms),
			"--keep and --once need a success");
	reached.kept += record->has_child;
	reached.stored += record->orders.stores_key;
}

/* This judges the jobs that had succeeded until zkrun signalled their child. */
static void check_stopped_child(const struct trial *trial)
{
	const struct history *history = &trial->history;
	const struct record *last = &history->records[history->count - 1];
	msec_t term_ms = first_sweep_ms(trial, SIGTERM);
	msec_t trouble_ms = msec_min(first_ms(trial, LOCK_LOST, FRONT_KILLED),
				     first_ms(trial, SERVERS_SILENT, MOUNT_PAUSES));

	/* The front can take half a second to report the signal that has ended the command. */
	if (term_ms == RUN_NEVER || !has_succeeded(trial, term_ms + 501))
		return;
	if (first_ms(trial, CHILD_DETACHES, CHILD_DETACHES) > term_ms) {
		require(trial, last->status != 0, "a job whose worker was stopped fails");
		for (size_t i = 0; i < history->count; i++)
			require(trial, !history->records[i].orders.stores_key, "and has no key");
		reached.cut_short++;
	} else if (msec_min(trouble_ms, first_ms(trial, STORE_FAILS, STORE_FAILS)) > last->ms) {
		require(trial, last->status == 0, "a stopped daemon fails no job");
		reached.stopped_daemons++;
	}
}

static void check_trial(const struct trial *trial)
{
	const struct history *history = &trial->history;
	int term_count = 0, report_count = 0;

	for (size_t i = 0; i < history->count; i++) {
		const struct record *record = &history->records[i];

		check_deadlines(trial, record);
		check_patience(trial, record);
		check_end(trial, record);
		term_count += record->orders.sweep.number == SIGTERM &&
			      !record->orders.sweep.spares_group;
		report_count += record->orders.reports_status && record->status >= 0;
	}
	require(trial, term_count <= 1, "the group gets one SIGTERM from zkrun");
	require(trial, report_count == 1, "the status is reported once");
	require(trial, history->records[history->count - 1].orders.releases,
		"the lock is released");
	check_stopped_child(trial);
}

static void random_jobs_keep_the_invariants(void **state)
{
	static struct trial trial;

	for (uint64_t seed = 1; seed <= SEED_COUNT; seed++) {
		draw_trial(&trial, seed);
		world_play(&trial.options, trial.timeout_ms, trial.steps, &trial.history);
		check_trial(&trial);
	}
	assert_true(reached.emergencies > 500 && reached.safe_kills > 500);
	assert_true(reached.kept > 500 && reached.stored > 500);
	assert_true(reached.cut_short > 500 && reached.stopped_daemons > 100);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(random_jobs_keep_the_invariants),
	};

	return cmocka_run_group_tests_name("job-seeds", tests, NULL, NULL);
}
