/* These tests cover the division of the memory budget, and the refusals at its limits. */
#include <stdio.h>
#include <string.h>

#include "replica/server/readers.h"
#include "replica/tree/growth.h"
#include "src/base/prng.h"
#include "src/zk/client_request.h"
#include "src/zk/opcode.h"
#include "src/zk/read_lease.h"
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

/* ---- the forecast ---- */

static void send_request(struct fake_driver *driver, connection_id_t id, struct zk_request *request)
{
	struct bytes body = zk_request_body(request);
	struct buf record = fake_record();

	buf_append(&record, body.data, bytes_size(body));
	fake_request(driver, id, request->opcode, &record);
	buf_release(&record);
	zk_request_release(request);
}

static void expect_dry_run(struct fake_driver *driver, int32_t version, size_t size, int32_t code,
			   size_t at)
{
	struct zk_request request;
	struct jute_reader reader;
	struct fake_reply reply;
	size_t failed_at = SIZE_MAX;

	zk_request_multi_begin(&request);
	zk_request_multi_set_data(&request, bytes_of_text("/n0000000000"),
				  bytes_of_text(value(size)), -1);
	zk_request_multi_check(&request, bytes_of_text("/"), version);
	zk_request_multi_check(&request, bytes_of_text("/"), ZK_VERSION_TRIAL + 1);
	zk_request_multi_end(&request);
	send_request(driver, 1, &request);
	assert_true(fake_take_reply(driver, 1, &reply));
	jute_reader_init(&reader, reply.body.data, bytes_size(reply.body), bytes_size(reply.body));
	assert_int_equal(zk_multi_reply_error(reader, &failed_at), code);
	assert_int_equal(failed_at, at);
}

static void a_dry_run_fails_at_a_write_that_does_not_fit(void **state)
{
	struct fake_driver *driver = *state;
	int64_t before;

	(void)fake_connect(driver, 1);
	set_capacity(driver, CAPACITY / 16);
	assert_true(fill(driver, 1, 5000, ZK_PERSISTENT_SEQUENTIAL) > 0);
	before = footprint(driver);
	expect_dry_run(driver, ZK_VERSION_DRY_RUN, 20000, ZK_SYSTEMERROR, 0);
	expect_dry_run(driver, ZK_VERSION_DRY_RUN, 10, ZK_BADVERSION, 1);
	assert_int_equal(footprint(driver), before);
}

static void a_trial_that_does_not_fit_raises_no_alarm(void **state)
{
	struct fake_driver *driver = *state;

	(void)fake_connect(driver, 1);
	set_capacity(driver, CAPACITY / 16);
	fake_create(driver, 1, "/n", "", ZK_PERSISTENT_SEQUENTIAL);
	assert_int_equal(fake_take_code(driver, 1), ZK_OK);
	expect_dry_run(driver, ZK_VERSION_TRIAL, VALUE_SIZE_MAX, ZK_SYSTEMERROR, 0);
	assert_int_equal(server_get_refusal(driver->server).scope, GROWTH_REFUSES_NOTHING);
	expect_dry_run(driver, ZK_VERSION_DRY_RUN, VALUE_SIZE_MAX, ZK_SYSTEMERROR, 0);
	assert_int_equal(server_get_refusal(driver->server).scope, GROWTH_REFUSES_SIZE);
}

static bool has_no_plain_learner(const void *data)
{
	return false;
}

/* Return how many notes the subscriber has got, and the limits of the last. */
static int take_limits(struct fake_driver *driver, struct zk_write_limits *ret_limits)
{
	struct fake_reply reply;
	int count = 0;

	while (fake_take_reply(driver, 2, &reply)) {
		struct jute_reader reader;
		struct zk_lease_note note;

		if (reply.header.xid != ZK_XID_LEASE_NOTE)
			continue;
		jute_reader_init(&reader, reply.body.data, bytes_size(reply.body),
				 bytes_size(reply.body));
		zk_lease_note_read(&reader, &note);
		assert_int_equal(reader.error, 0);
		assert_int_equal(note.kind, ZK_LEASE_LIMITS);
		*ret_limits = note.limits;
		count++;
	}
	return count;
}

static struct fake_driver *start_with_subscriber(void **state, bool enforces_quotas)
{
	static struct readers_memory memory;
	struct zk_write_limits limits = {0};
	struct server_config config;
	struct zk_request request;

	memory = (struct readers_memory){.has_plain_learner = has_no_plain_learner};
	server_config_init(&config);
	config.readers = &memory;
	config.enforce_quota = enforces_quotas;
	server_start_anew(state, &config);
	(void)fake_connect(*state, 1);
	(void)fake_connect(*state, 2);
	zk_request_sync(&request, bytes_of_text(ZK_WRITE_LIMITS_PATH));
	send_request(*state, 2, &request);
	assert_int_equal(take_limits(*state, &limits), 1);
	assert_true(zk_write_limits_equal(limits, ZK_WRITE_LIMITS_NONE));
	return *state;
}

static void few_notes_keep_the_promise_of_memory_covered(void **state)
{
	struct fake_driver *driver = start_with_subscriber(state, false);
	struct zk_write_limits limits = ZK_WRITE_LIMITS_NONE;
	int note_count = 0;
	int32_t code;

	set_capacity(driver, CAPACITY);
	fake_advance(driver, 1);
	do {
		note_count += take_limits(driver, &limits);
		assert_true(limits.growth_max == 0 ||
			    footprint(driver) + limits.growth_max <= CAPACITY);
		fake_create(driver, 1, "/n", value(2000), ZK_PERSISTENT_SEQUENTIAL);
		code = fake_take_code(driver, 1);
	} while (code == ZK_OK);
	assert_in_range(note_count + take_limits(driver, &limits), 5, 15);
	set_capacity(driver, 64 * MIB);
	fake_advance(driver, 1);
	assert_int_equal(take_limits(driver, &limits), 1);
	assert_int_equal(limits.growth_max, INT32_MAX);
}

static void each_change_of_an_enforced_quota_is_news(void **state)
{
	const char *path = "/zookeeper/quota/app/zookeeper_limits";

	for (int enforces = 0; enforces <= 1; enforces++) {
		struct fake_driver *driver = start_with_subscriber(state, enforces);
		struct zk_write_limits limits = ZK_WRITE_LIMITS_NONE;

		fake_create(driver, 1, "/zookeeper/quota/app", "", 0);
		fake_create(driver, 1, path, "count=5,bytes=-1", 0);
		assert_int_equal(take_limits(driver, &limits), enforces);
		assert_int_equal(limits.quota_serial != 0, enforces);
		fake_create(driver, 1, "/app", "value", 0);
		assert_int_equal(take_limits(driver, &limits), 0);
		fake_set_data(driver, 1, path, "count=6,bytes=-1", -1);
		assert_int_equal(take_limits(driver, &limits), enforces);
		fake_delete(driver, 1, path, -1);
		assert_int_equal(take_limits(driver, &limits), enforces);
		assert_int_equal(limits.quota_serial, 0);
	}
}

/* ---- random writes ---- */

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
		TEST(a_dry_run_fails_at_a_write_that_does_not_fit),
		TEST(a_trial_that_does_not_fit_raises_no_alarm),
		TEST(few_notes_keep_the_promise_of_memory_covered),
		TEST(each_change_of_an_enforced_quota_is_news),
		TEST(random_writes_stay_within_the_capacity),
	};

	return cmocka_run_group_tests_name("budget", tests, NULL, NULL);
}
