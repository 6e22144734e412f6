/* These tests cover the division of the memory budget, and the refusals at its limits. */
#include <stdio.h>
#include <string.h>

#include "replica/tree/growth.h"
#include "src/base/prng.h"
#include "t/unit/server/server-fixture.h"

#define MIB (INT64_C(1) << 20)

enum { CAPACITY = 1 << 20, VALUE_SIZE_MAX = 100000 };

/* ---- the division ---- */

static const struct budget small = {.size = 384 * MIB, .clients_size_max = 96 * MIB};

static struct budget_plan plan_for(const struct budget *budget, int tree_mib, int watches_mib)
{
	return budget_divide(budget, &(struct budget_use){.tree_size = tree_mib * MIB,
							  .watches_size = watches_mib * MIB});
}

static int64_t bulk_mib(const struct budget *budget, int watches_mib)
{
	return plan_for(budget, 0, watches_mib).capacity.bulk_size_max / MIB;
}

static void clients_and_queues_get_what_the_tree_leaves(void **state)
{
	const struct budget_plan full = plan_for(&small, 288, 0);

	assert_int_equal(bulk_mib(&small, 0), 288);
	assert_int_equal(plan_for(&small, 200, 0).clients_size_max, 96 * MIB);
	assert_int_equal(full.clients_size_max, 16 * MIB);
	assert_true(full.clients_size_max + full.unapplied_size_max + 2 * full.cache_size_max +
			    full.disk_size_max + full.link_size_max + full.history_size_max <
		    80 * MIB);
	assert_true(plan_for(&(struct budget){.size = 2048 * MIB}, 900, 0).disk_size_max ==
		    SIZE_MAX);
}

static void bulk_growth_does_not_displace_watches(void **state)
{
	const struct ensemble_capacity capacity = plan_for(&small, 0, 60).capacity;

	assert_int_equal(bulk_mib(&small, 60), 236);
	assert_true(growth_limit(&capacity, GROWTH_EPHEMERAL) < 238 * MIB);
	assert_true(growth_limit(&capacity, GROWTH_MINOR) > 288 * MIB);
	assert_true(plan_for(&small, 236, 60).clients_size_max > 60 * MIB);
}

static void an_inherited_tree_keeps_its_creates_and_its_watches(void **state)
{
	struct budget budget = small;

	budget.inherited_size = 300 * MIB;
	assert_int_equal(bulk_mib(&budget, 40), 312);
	assert_true(plan_for(&budget, 305, 40).clients_size_max > 40 * MIB);
	assert_true(plan_for(&budget, 313, 30).clients_size_max > 30 * MIB);
	budget_note_headroom(&budget, 20 * MIB, 300 * MIB);
	budget_note_headroom(&budget, 19 * MIB, 301 * MIB);
	assert_int_equal(bulk_mib(&budget, 0), 312);
	budget_note_headroom(&budget, 5 * MIB, 302 * MIB);
	assert_int_equal(bulk_mib(&budget, 0), 302);
	assert_int_equal(plan_for(&budget, 302, 0).removal_size_max, 8 * MIB);
	budget_note_headroom(&budget, 19 * MIB, 302 * MIB);
	assert_int_equal(bulk_mib(&budget, 0), 312);
}

static void a_large_jute_maxbuffer_does_not_take_the_reserve(void **state)
{
	struct budget budget = small;

	budget.request_size_max = 50 * MIB;
	assert_int_equal(bulk_mib(&budget, 0), 224);
	assert_int_equal(plan_for(&budget, 224, 0).clients_size_max, 96 * MIB);
	assert_int_equal(plan_for(&budget, 288, 0).clients_size_max, 32 * MIB);
	budget.size = 128 * MIB;
	assert_int_equal(bulk_mib(&budget, 0), 64);
}

static void an_exhausted_heap_stops_growth_until_a_cleanup(void **state)
{
	struct budget budget = small;

	budget_note_headroom(&budget, 33 * MIB, 200 * MIB);
	budget_note_headroom(&budget, 23 * MIB, 200 * MIB);
	assert_true(plan_for(&budget, 200, 0).disk_size_max < 8 * MIB);
	assert_int_equal(bulk_mib(&budget, 0), 288);
	budget_note_headroom(&budget, 22 * MIB, 201 * MIB);
	assert_int_equal(bulk_mib(&budget, 0), 201);
	/* The heap keeps its size, and new znodes fill its holes. */
	budget_note_headroom(&budget, 22 * MIB, 10 * MIB);
	budget_note_headroom(&budget, 21 * MIB, 11 * MIB);
	budget_note_headroom(&budget, 21 * MIB, 250 * MIB);
	assert_int_equal(bulk_mib(&budget, 0), 288);
}

/* ---- the refusals ---- */

static int64_t footprint(const struct fake_driver *driver)
{
	return (int64_t)tree_footprint(driver->tree);
}

static void set_capacity(struct fake_driver *driver, int64_t size)
{
	struct budget_plan plan = plan_for(&small, 0, 0);

	plan.capacity = growth_capacity(size);
	server_limit_memory(driver->server, &plan);
}

static const char *value(size_t size)
{
	static char text[VALUE_SIZE_MAX + 1];

	memset(text, 'x', size);
	text[size] = '\0';
	return text;
}

/* Return how many znodes the session could create. */
static int fill(struct fake_driver *driver, connection_id_t id, size_t size, int32_t flags)
{
	int32_t code;
	int count = -1;

	do {
		fake_create(driver, id, "/n", value(size), flags);
		code = fake_take_code(driver, id);
		assert_true(++count < 1000);
	} while (code == ZK_OK);
	assert_int_equal(code, ZK_SYSTEMERROR);
	return count;
}

static void fill_with_bulk(struct fake_driver *driver)
{
	(void)fake_connect(driver, 1);
	set_capacity(driver, CAPACITY);
	assert_int_equal(fill(driver, 1, VALUE_SIZE_MAX, ZK_PERSISTENT_SEQUENTIAL), 10);
	assert_true(fill(driver, 1, 0, ZK_PERSISTENT_SEQUENTIAL) > 0);
}

static int32_t resize_first(struct fake_driver *driver, size_t size)
{
	fake_set_data(driver, 1, "/n0000000010", value(size), -1);
	return fake_take_code(driver, 1);
}

static void each_kind_of_growth_leaves_memory_for_the_next(void **state)
{
	struct fake_driver *driver = *state;
	connection_id_t id = 1;

	fill_with_bulk(driver);
	assert_int_equal(resize_first(driver, 600), ZK_SYSTEMERROR);
	assert_int_equal(resize_first(driver, 100), ZK_OK);
	assert_int_equal(fill(driver, 1, 5000, ZK_EPHEMERAL_SEQUENTIAL), 1);
	assert_true(fill(driver, 1, 0, ZK_EPHEMERAL_SEQUENTIAL) > 20);
	assert_int_equal(resize_first(driver, 101), ZK_SYSTEMERROR);
	do
		fake_send_connect(driver, ++id, 0, bytes_of("", 0), 0);
	while (!fake_is_closed(driver, id) && id < 40);
	assert_in_range(id, 12, 17);
	assert_int_equal(resize_first(driver, 100), ZK_OK);
}

static void proposed_growth_counts_before_it_is_applied(void **state)
{
	struct fake_driver *driver = *state;

	(void)fake_connect(driver, 1);
	set_capacity(driver, CAPACITY);
	driver->is_slow = true;
	for (int32_t xid = 1; xid <= 12; xid++)
		fake_create(driver, 1, "/n", value(VALUE_SIZE_MAX), ZK_PERSISTENT_SEQUENTIAL);
	fake_commit_all(driver);
	for (int32_t xid = 1; xid <= 12; xid++)
		fake_expect_reply(driver, 1, xid, xid <= 10 ? ZK_OK : ZK_SYSTEMERROR);
}

static void an_overfull_tree_gets_one_reserve_for_locks(void **state)
{
	struct fake_driver *driver = *state;

	fill_with_bulk(driver);
	set_capacity(driver, CAPACITY / 2);
	(void)fake_connect(driver, 2);
	assert_true(fill(driver, 2, 0, ZK_EPHEMERAL_SEQUENTIAL) > 10);
	set_capacity(driver, CAPACITY / 3);
	assert_int_equal(fill(driver, 2, 0, ZK_EPHEMERAL_SEQUENTIAL), 0);
}

static void random_writes_stay_within_the_capacity(void **state)
{
	struct fake_driver *driver = *state;
	int refused_count = 0;
	struct prng prng;

	prng_init(&prng, 1);
	(void)fake_connect(driver, 1);
	set_capacity(driver, CAPACITY / 16);
	for (int step = 0; step < 3000; step++) {
		const char *data = value(prng_below(&prng, prng_below(&prng, 2) ? 300 : 9000));
		uint64_t choice = prng_below(&prng, 6);
		int64_t before = footprint(driver);
		char path[32];

		(void)snprintf(path, sizeof(path), "/%d%s", (int)prng_below(&prng, 50),
			       step % 3 ? "" : "/child");
		if (choice == 0)
			fake_delete(driver, 1, path, -1);
		else if (choice < 3)
			fake_set_data(driver, 1, path, data, -1);
		else
			fake_create(driver, 1, path, data,
				    choice == 3 ? ZK_EPHEMERAL : ZK_PERSISTENT);
		if (fake_take_code(driver, 1) == ZK_SYSTEMERROR) {
			refused_count++;
			assert_true(choice != 0 && footprint(driver) == before);
			assert_true(before + (int64_t)strlen(data) + 500 > CAPACITY / 16);
		}
		assert_true(footprint(driver) <= growth_capacity(CAPACITY / 16).size_max);
	}
	assert_true(refused_count > 100);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(clients_and_queues_get_what_the_tree_leaves),
		cmocka_unit_test(bulk_growth_does_not_displace_watches),
		cmocka_unit_test(an_inherited_tree_keeps_its_creates_and_its_watches),
		cmocka_unit_test(a_large_jute_maxbuffer_does_not_take_the_reserve),
		cmocka_unit_test(an_exhausted_heap_stops_growth_until_a_cleanup),
		TEST(each_kind_of_growth_leaves_memory_for_the_next),
		TEST(proposed_growth_counts_before_it_is_applied),
		TEST(an_overfull_tree_gets_one_reserve_for_locks),
		TEST(random_writes_stay_within_the_capacity),
	};

	return cmocka_run_group_tests_name("budget", tests, NULL, NULL);
}
