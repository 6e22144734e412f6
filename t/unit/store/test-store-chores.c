/* The workers do what may block, in order, and the loop thread does not wait for them. */
#include <errno.h>
#include <semaphore.h>
#include <unistd.h>

#include "replica/store/store_chore.h"
#include "replica/store/store_tail.h"
#include "src/base/msec.h"
#include "t/unit/lib/cmocka.h"
#include "t/unit/store/store-fixture.h"

enum { DEADLINE_MS = 10000 };

/* This chore blocks the log worker until the test opens it. */
static struct {
	struct store_chore chore;
	sem_t open;
	int result;
	bool is_done;
} gate;

static int run_gate(struct store_chore *chore, struct error *ret_error)
{
	(void)sem_wait(&gate.open); /* Workers get no signals. */
	return error_set(ret_error, gate.result, "the chore has failed");
}

static void end_gate(struct store_chore *chore)
{
	gate.is_done = true;
}

static void poll_before(struct rig *rig, msec_t deadline_ms)
{
	assert_true(msec_monotonic() < deadline_ms);
	usleep(100);
	store_poll(rig->store);
}

/* One transaction comes before the gate, and one after it. */
static void stall(struct rig *rig, int result)
{
	msec_t deadline_ms = msec_monotonic() + DEADLINE_MS;

	gate.chore = (struct store_chore){.run = run_gate, .done = end_gate};
	gate.result = result;
	gate.is_done = false;
	assert_int_equal(sem_init(&gate.open, 0, 0), 0);
	store_must_open(rig);
	store_start(rig->store);
	rig_append(rig, 1);
	store_hurry_chore(rig->store, &gate.chore);
	rig_append(rig, 1);
	while (rig->now.durable == 0)
		poll_before(rig, deadline_ms);
}

static void open_and_close_readers(struct rig *rig)
{
	struct store_tail *tail = store_tail_open(rig->store);
	struct store_snapshot *snapshot;

	store_tail_ask(tail, 0, 1);
	store_tail_close(tail);
	assert_int_equal(store_open_snapshot(rig->store, &snapshot, &rig->why), 0);
	store_close_snapshot(snapshot);
}

static void test_the_log_and_the_tree_wait_for_a_chore(void **state)
{
	msec_t deadline_ms = msec_monotonic() + DEADLINE_MS;
	struct rig *rig = *state;
	bool has_waited;

	stall(rig, 0);
	open_and_close_readers(rig);
	store_poll(rig->store);
	has_waited = rig->now.durable == 1 && !store_can_write_tree(rig->store) && !gate.is_done;
	assert_int_equal(sem_post(&gate.open), 0);
	assert_true(has_waited);
	while (store_has_chores(rig->store))
		poll_before(rig, deadline_ms);
	assert_true(gate.is_done);
	assert_int_equal(rig->now.durable, 2);
	assert_true(store_can_write_tree(rig->store));
}

static void test_nothing_is_durable_after_a_chore_that_fails(void **state)
{
	msec_t deadline_ms = msec_monotonic() + DEADLINE_MS;
	struct rig *rig = *state;

	stall(rig, -EIO);
	open_and_close_readers(rig);
	assert_int_equal(sem_post(&gate.open), 0);
	while (!rig->has_failed)
		poll_before(rig, deadline_ms);
	rig_close(rig);
	assert_true(gate.is_done);
	store_must_open(rig);
	assert_int_equal(rig->loaded, 1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, store_setup, store_teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_the_log_and_the_tree_wait_for_a_chore),
		TEST(test_nothing_is_durable_after_a_chore_that_fails),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
