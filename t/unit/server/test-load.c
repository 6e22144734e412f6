/* The load of the last minute: its windows, its bounded tables, and its report on the wire. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "replica/metrics/metrics.h"
#include "src/base/prng.h"
#include "src/zk/opcode.h"
#include "t/unit/lib/cmocka.h"
#include "t/unit/server/fake-driver.h"

enum { START_MS = 123456, MINUTE_MS = LOAD_SLOT_COUNT * LOAD_SLOT_MS };

static struct metrics *metrics;
static struct zk_load_report report;
static struct zk_load_report sum;
static struct load_row *hint;

static int setup(void **state)
{
	metrics = metrics_new();
	metrics_tick(metrics, START_MS);
	memset(&sum, 0, sizeof(sum));
	hint = NULL;
	return 0;
}

static int teardown(void **state)
{
	metrics_free(metrics);
	return 0;
}

static void add_reads(const char *name, uint64_t count)
{
	const struct load_counts counts = {.reads = count, .read_size = 10 * count};

	load_table_add(&metrics->load.subtrees, metrics->load.slot, bytes_of_text(name), &hint,
		       &counts);
}

static void add_numbered(unsigned number, uint64_t count)
{
	char name[16];

	(void)snprintf(name, sizeof(name), "/%u", number);
	add_reads(name, count);
}

static const struct zk_load_table *subtrees_at(msec_t elapsed_ms)
{
	metrics_tick(metrics, START_MS + elapsed_ms);
	load_report(&metrics->load, &report);
	return &report.tables[ZK_LOAD_SUBTREES];
}

static uint64_t total_of(const struct zk_load_table *table)
{
	uint64_t total = table->others.reads;

	for (size_t i = 0; i < table->count; i++) {
		total += table->rows[i].counts.reads;
		assert_true(i == 0 ||
			    table->rows[i].counts.reads <= table->rows[i - 1].counts.reads);
	}
	return total;
}

static void assert_row(const struct zk_load_row *row, const char *name, uint64_t reads)
{
	assert_true(bytes_equal_text(bytes_of(row->name, row->name_size), name));
	assert_int_equal(row->counts.reads, reads);
}

static void test_request_is_forgotten_after_a_minute(void **state)
{
	add_reads("/early", 5);
	(void)subtrees_at(LOAD_SLOT_MS);
	add_reads("/late", 3);
	assert_row(&subtrees_at(MINUTE_MS - 1)->rows[0], "/early", 5);
	assert_int_equal(report.span_ms, MINUTE_MS);
	assert_row(&subtrees_at(MINUTE_MS)->rows[0], "/late", 3);
	assert_int_equal(total_of(subtrees_at(MINUTE_MS)), 3);
	assert_int_equal(total_of(subtrees_at((msec_t)100 * MINUTE_MS)), 0);
	add_reads("/late", 1);
	assert_row(&subtrees_at((msec_t)100 * MINUTE_MS)->rows[0], "/late", 1);
}

static void test_busy_name_gets_a_row_among_thousands_of_rare_ones(void **state)
{
	for (unsigned i = 0; i < 5000; i++)
		add_numbered(i, 1);
	add_reads("/busy", 100);
	assert_int_equal(total_of(subtrees_at(LOAD_SLOT_MS)), 5100);
	add_reads("/busy", 200);
	assert_row(&subtrees_at(LOAD_SLOT_MS)->rows[0], "/busy", 200);
}

static void test_sum_is_exact_whatever_is_given_up(void **state)
{
	enum { SLOTS = 200 };
	uint64_t added[SLOTS] = {0};
	struct prng prng;

	prng_init(&prng, 1);
	for (int slot = 0; slot < SLOTS; slot += 1 + (int)prng_below(&prng, 3)) {
		uint64_t expected = 0;

		(void)subtrees_at((msec_t)slot * LOAD_SLOT_MS);
		for (uint64_t left = prng_below(&prng, 400); left > 0; left--, added[slot]++)
			add_numbered((unsigned)prng_below(&prng, 300), 1);
		for (int i = slot; i >= 0 && i > slot - LOAD_SLOT_COUNT; i--)
			expected += added[i];
		assert_int_equal(total_of(subtrees_at((msec_t)slot * LOAD_SLOT_MS)), expected);
	}
}

static int add_to_sum(struct bytes bytes)
{
	struct jute_reader reader;

	jute_reader_init(&reader, bytes.data, bytes_size(bytes), bytes_size(bytes));
	zk_load_report_add(&reader, &sum);
	return reader.error;
}

static void test_reports_of_servers_add_up_by_name_and_by_rate(void **state)
{
	struct buf wire;

	buf_init(&wire, SIZE_MAX);
	add_reads("/a", 40);
	add_reads("/b", 30);
	(void)subtrees_at(19999);
	zk_load_report_write(&wire, &report);
	assert_int_equal(add_to_sum(buf_bytes(&wire)), 0);
	buf_reset(&wire);
	add_reads("/b", 70);
	(void)subtrees_at(39999);
	zk_load_report_write(&wire, &report);
	assert_int_equal(add_to_sum(buf_bytes(&wire)), 0);
	assert_row(&sum.tables[ZK_LOAD_SUBTREES].rows[0], "/b", 30 + 100 / 2);
	assert_row(&sum.tables[ZK_LOAD_SUBTREES].rows[1], "/a", 40 + 40 / 2);
	assert_int_equal(zk_load_tenths_per_second(&sum, 80), 40);
	for (size_t size = 0; size < wire.size; size++)
		assert_int_not_equal(add_to_sum(bytes_of(wire.data, size)), 0);
	buf_release(&wire);
}

static void read_times(struct fake_driver *driver, const char *path, int count)
{
	while (count-- > 0)
		fake_read(driver, 1, ZK_OP_EXISTS, path, false);
}

static void test_connection_counts_into_the_rows_of_its_paths(void **state)
{
	static struct fake_driver driver;
	struct server_config config;

	server_config_init(&config);
	config.metrics = metrics;
	fake_driver_init(&driver, &config);
	(void)fake_connect(&driver, 1);
	read_times(&driver, "/a", 2);
	read_times(&driver, "/a/b", 3);
	read_times(&driver, "/ab", 4);
	read_times(&driver, "/", 2);
	read_times(&driver, "/b", 1);
	(void)subtrees_at(LOAD_SLOT_MS);
	read_times(&driver, "/b", 2);
	fake_create(&driver, 1, "/b", "", 0);
	server_report_load(driver.server, &report);
	assert_row(&report.tables[ZK_LOAD_SUBTREES].rows[0], "/a", 5);
	assert_row(&report.tables[ZK_LOAD_SUBTREES].rows[3], "/", 2);
	for (int kind = 0; kind < ZK_LOAD_KIND_COUNT; kind++)
		assert_int_equal(total_of(&report.tables[kind]), 14);

	/* The rows that the connection used last are given up by now. */
	(void)subtrees_at((msec_t)10 * LOAD_SLOT_MS);
	read_times(&driver, "/b", 2);
	server_report_load(driver.server, &report);
	assert_row(&report.tables[ZK_LOAD_SUBTREES].rows[0], "/b", 2);
	for (int kind = 0; kind < ZK_LOAD_KIND_COUNT; kind++)
		assert_int_equal(total_of(&report.tables[kind]), 2);
	fake_driver_release(&driver);
}

static void test_namespaces_are_bounded_and_idle_ones_give_way(void **state)
{
	struct map *namespaces = &metrics->namespaces;
	char path[16];

	assert_null(namespaces_find(namespaces, bytes_of_text("/")));
	for (unsigned i = 0; i < 2 * NAMESPACES_MAX; i++) {
		(void)snprintf(path, sizeof(path), "/%u/below", i);
		summary_observe(&namespaces_find(namespaces, bytes_of_text(path))->reads, 1);
	}
	assert_int_equal(namespaces->count, NAMESPACES_MAX + 1);
	assert_string_equal(namespaces_find(namespaces, bytes_of_text("/7"))->name, "7");
	assert_string_equal(namespaces_find(namespaces, bytes_of_text("/new"))->name,
			    NAMESPACE_OTHERS);
	for (int i = 0; i < SUMMARY_WINDOW_COUNT; i++)
		namespaces_turn(namespaces);
	assert_string_equal(namespaces_find(namespaces, bytes_of_text("/new"))->name, "new");
}

int main(void)
{
#define LOAD(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
	const struct CMUnitTest tests[] = {
		LOAD(test_request_is_forgotten_after_a_minute),
		LOAD(test_busy_name_gets_a_row_among_thousands_of_rare_ones),
		LOAD(test_sum_is_exact_whatever_is_given_up),
		LOAD(test_reports_of_servers_add_up_by_name_and_by_rate),
		LOAD(test_connection_counts_into_the_rows_of_its_paths),
		LOAD(test_namespaces_are_bounded_and_idle_ones_give_way),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
