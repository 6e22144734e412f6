#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "replica/admin/commands.h"
#include "replica/admin/json.h"
#include "replica/admin/monitor.h"
#include "replica/admin/prometheus.h"
#include "replica/admin/routes.h"
#include "replica/metrics/summary.h"
#include "replica/sqlite/json_member.h"
#include "t/unit/lib/cmocka.h"

static void expect_text(struct buf *buf, const char *text)
{
	char *said = bytes_dup(buf_bytes(buf));

	assert_string_equal(said, text);
	free(said);
	buf_release(buf);
}

/* ---- json.h ---- */

static void objects_have_lines_and_arrays_have_none(void **state)
{
	struct json json;
	struct buf buf;

	buf_init(&buf, 4096);
	json_begin(&json, &buf);
	json_begin_array(&json, "connections");
	for (int i = 1; i <= 2; i++) {
		json_begin_object(&json, NULL);
		json_int(&json, "id", i);
		json_end_object(&json);
	}
	json_end_array(&json);
	json_begin_array(&json, "ids");
	json_int(&json, NULL, -1);
	json_int(&json, NULL, 2);
	json_end_array(&json);
	json_begin_array(&json, "none");
	json_end_array(&json);
	json_begin_object(&json, "nothing");
	json_end_object(&json);
	json_average(&json, "average", 4, 3);
	json_bool(&json, "is_so", true);
	json_null(&json, "error");
	json_end(&json);
	expect_text(&buf, "{\n"
			  "  \"connections\" : [ {\n"
			  "    \"id\" : 1\n"
			  "  }, {\n"
			  "    \"id\" : 2\n"
			  "  } ],\n"
			  "  \"ids\" : [ -1, 2 ],\n"
			  "  \"none\" : [ ],\n"
			  "  \"nothing\" : { },\n"
			  "  \"average\" : 1.3333,\n"
			  "  \"is_so\" : true,\n"
			  "  \"error\" : null\n"
			  "}");
}

static void text_in_json_stays_text(void **state)
{
	struct json json;
	struct buf buf;

	buf_init(&buf, 4096);
	json_begin(&json, &buf);
	json_bytes(&json, "a\"b", bytes_of("\\\n\x01\xff</script>\xc3\xbc", 15));
	json_end(&json);
	expect_text(&buf, "{\n  \"a\\\"b\" : \"\\\\\\n\\u0001\xef\xbf\xbd</script>\xc3\xbc\"\n}");
}

/* ---- summary.h ---- */

static void small_numbers_have_exact_quantiles_and_large_ones_near(void **state)
{
	struct summary summary = {0};

	assert_int_equal(summary_quantile(&summary, 500), -1);
	for (int i = 1; i <= 10; i++)
		summary_observe(&summary, i);
	assert_int_equal(summary_quantile(&summary, 500), 5);
	assert_int_equal(summary_quantile(&summary, 900), 9);
	assert_int_equal(summary_quantile(&summary, 999), 10);
	for (int64_t value = 16; value < INT64_C(1) << 35; value = value * 5 / 4 + 1) {
		struct summary one = {0};

		summary_observe(&one, value);
		assert_true(summary_quantile(&one, 500) <= value);
		assert_true(summary_quantile(&one, 500) > value - value / 8 - 1);
	}
	summary_observe(&summary, INT64_MAX / 2);
	summary_observe(&summary, -5);
	assert_int_equal(summary.min, 0);
	assert_int_equal(summary.max, INT64_MAX / 2);
	assert_int_equal(summary.count, 12);
}

static void quantiles_forget_what_is_old(void **state)
{
	struct summary summary = {0};

	summary_observe(&summary, 9);
	for (int i = 1; i < SUMMARY_WINDOW_COUNT; i++)
		summary_turn(&summary);
	assert_int_equal(summary_quantile(&summary, 500), 9);
	summary_turn(&summary);
	assert_int_equal(summary_quantile(&summary, 500), -1);
	assert_int_equal(summary.count, 1);
}

/* ---- who asks ---- */

/* "super:test" */
static const struct auth_rules auth = {.super_digest = "super:D/InIHSb7yEEbrWz8b9l71RjZJU="};
static const struct admin_rules open_server = {.auth = &auth};
static const char super[] = "digest super:test", super_in_browser[] = "Basic c3VwZXI6dGVzdA==";
static const char chromium[] = "Mozilla/5.0 (X11; Linux x86_64) Chrome/140.0.0.0";

static void expect_local(bool is_local, const char *address, const char *host,
			 const char *forwarded, const char *site)
{
	const struct admin_origin origin = {.address = address,
					    .host = host,
					    .forwarded = forwarded,
					    .fetch_site = site,
					    .hostname = "zk1"};
	struct admin_visitor visitor;

	admin_visitor_init(&visitor, &open_server, &origin, NULL);
	assert_int_equal(visitor.is_local, is_local);
	admin_visitor_release(&visitor);
}

static void only_who_speaks_for_this_machine_is_local(void **state)
{
	expect_local(true, "127.0.0.1", NULL, NULL, NULL);
	expect_local(true, "::1", "localhost:8080", NULL, "none");
	expect_local(true, "::ffff:127.0.0.1", "[::1]:8080", NULL, "same-origin");
	expect_local(true, "127.0.1.1", "ZK1:8080", NULL, NULL);
	expect_local(false, "10.0.0.1", "localhost", NULL, NULL);
	expect_local(false, "127.0.0.1", "localhost", "for=10.0.0.1", NULL);
	/* A name of elsewhere that leads here, and a page of elsewhere that sends the browser. */
	expect_local(false, "127.0.0.1", "evil.example:8080", NULL, NULL);
	expect_local(false, "127.0.0.1", "127.0.0.1.evil.example", NULL, NULL);
	expect_local(false, "127.0.0.1", "localhost", NULL, "cross-site");
}

static int check_at(const struct admin_rules *rules, const char *name, enum admin_method method,
		    struct admin_origin origin, const char *authorization)
{
	struct admin_request request = {.method = method};
	struct error why = {0};
	int status;

	origin.address = origin.address ? origin.address : "127.0.0.1";
	origin.hostname = "zk1";
	admin_visitor_init(&request.visitor, rules, &origin, authorization);
	status = command_check(command_find(name), &request, &why);
	assert_int_equal(status == 200, why.text[0] == 0);
	admin_visitor_release(&request.visitor);
	return status;
}

static int check(const char *name, enum admin_method method, bool is_local,
		 const char *authorization)
{
	const struct admin_origin origin = {.address = is_local ? "127.0.0.1" : "10.0.0.1"};

	return check_at(&open_server, name, method, origin, authorization);
}

static void a_request_from_another_site_gets_nothing_for_its_password(void **state)
{
	static const struct admin_origin origins[] = {
		{.host = "zk1:8080", .page = "http://zk1:8081"},
		{.host = "zk1:8080", .page = "null"},
		{.host = "zk1:8080", .fetch_site = "same-site"},
	};
	const struct admin_origin own = {.host = "zk1:8080", .page = "http://zk1:8080"};

	assert_int_equal(check_at(&open_server, "cons", ADMIN_GET, own, super), 200);
	for (size_t i = 0; i < sizeof(origins) / sizeof(origins[0]); i++)
		assert_int_equal(check_at(&open_server, "cons", ADMIN_GET, origins[i], super), 403);
}

static void expect_changes(int status, struct admin_origin origin)
{
	static const char *const names[] = {"srst", "crst", "orst", "stmk", "snap"};

	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
		assert_int_equal(
			check_at(&open_server, names[i], ADMIN_GET, origin, super_in_browser),
			status);
	assert_int_equal(check_at(&open_server, "rest", ADMIN_POST, origin, super_in_browser),
			 status);
}

static void no_other_site_can_make_a_browser_change_the_server(void **state)
{
	static const struct admin_origin refused[] = {
		/* An image without a referrer, over plain HTTP. */
		{.host = "zk1:8080", .agent = chromium},
		{.host = "zk1:8080", .referrer = "http://other.example/"},
		/* A form. */
		{.host = "zk1:8080", .page = "http://other.example"},
		/* A redirect from an address that the user typed. */
		{.host = "localhost:8080", .fetch_site = "none"},
		/* DNS rebinding; also through a proxy that replaces Host. */
		{.host = "other.example", .page = "http://other.example"},
		{.host = "other.example", .fetch_site = "same-origin"},
		{.host = "127.0.0.1:8080", .agent = chromium},
	};
	static const struct admin_origin allowed[] = {
		{.host = "zk1.example.org:8080", .agent = "curl/7.88.1"},
		{.host = "zk1:8080", .agent = "Mozilla/5.0 (Windows NT 10.0) PowerShell/7.4.0"},
		{.host = "localhost:8080", .agent = chromium, .fetch_site = "same-origin"},
	};

	for (size_t i = 0; i < sizeof(refused) / sizeof(refused[0]); i++)
		expect_changes(403, refused[i]);
	for (size_t i = 0; i < sizeof(allowed) / sizeof(allowed[0]); i++)
		expect_changes(200, allowed[i]);
}

static void where_clients_must_authenticate_names_need_a_login(void **state)
{
	static const char *const names[] = {"cons", "dump", "stat", "wchc", "wchp"};
	const struct admin_rules sasl = {.auth = &auth, .enforced_schemes = "sasl"};
	const struct admin_rules digest = {.auth = &auth, .enforced_schemes = "sasl, digest"};
	const struct admin_rules tls = {.auth = &auth, .needs_certificates = true};
	const struct admin_origin local = {0};

	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		assert_int_equal(check_at(&sasl, names[i], ADMIN_GET, local, NULL), 401);
		assert_int_equal(check_at(&sasl, names[i], ADMIN_GET, local, "digest a:b"), 403);
		assert_int_equal(check_at(&sasl, names[i], ADMIN_GET, local, super), 200);
		assert_int_equal(check_at(&digest, names[i], ADMIN_GET, local, NULL), 401);
		assert_int_equal(check_at(&digest, names[i], ADMIN_GET, local, "digest a:b"), 200);
		assert_int_equal(check_at(&tls, names[i], ADMIN_GET, local, "digest a:b"), 403);
		assert_int_equal(check_at(&tls, names[i], ADMIN_GET, local, super), 200);
	}
	assert_int_equal(check_at(&sasl, "mntr", ADMIN_GET, local, NULL), 200);
}

static void an_empty_path_is_no_command(void **state)
{
	assert_null(admin_command_path("", "\0ruok"));
	assert_string_equal(admin_command_path("", "/ruok"), "/ruok");
}

static void others_see_how_the_server_is_and_super_all(void **state)
{
	assert_int_equal(check("ruok", ADMIN_GET, false, NULL), 200);
	assert_int_equal(check("mntr", ADMIN_GET, false, NULL), 200);
	assert_int_equal(check("srvr", ADMIN_GET, false, NULL), 200);
	assert_int_equal(check("cons", ADMIN_GET, false, NULL), 403);
	assert_int_equal(check("cons", ADMIN_GET, true, NULL), 200);
	assert_int_equal(check("cons", ADMIN_GET, false, "digest anybody:test"), 403);
	assert_int_equal(check("cons", ADMIN_GET, false, super), 200);
	assert_int_equal(check("cons", ADMIN_GET, false, super_in_browser), 200);
	assert_int_equal(check("cons", ADMIN_GET, true, "Bearer x"), 401);
	assert_int_equal(check("snap", ADMIN_GET, true, NULL), 401);
	assert_int_equal(check("snap", ADMIN_GET, true, "digest"), 401);
	assert_int_equal(check("snap", ADMIN_GET, true, "digest anybody:test"), 403);
	assert_int_equal(check("snap", ADMIN_GET, false, super), 200);
	assert_int_equal(check("rest", ADMIN_GET, false, super), 405);
	assert_int_equal(check("rest", ADMIN_POST, false, super), 200);
	assert_int_equal(check("ruok", ADMIN_POST, true, NULL), 405);
}

static void every_command_is_found_by_all_its_names(void **state)
{
	const struct command *command;

	for (size_t i = 0; (command = command_at(i)); i++)
		for (const char *const *name = command->names; *name; name++)
			assert_ptr_equal(command_find(*name), command);
	assert_null(command_find(""));
	assert_null(command_find("ruo"));
}

/* ---- monitor.h ---- */

static void monitoring_gets_the_same_values_in_each_form(void **state)
{
	struct metrics *metrics = metrics_new();
	struct monitor monitor = {.version = "V", .mode = "standalone", .metrics = metrics};
	const struct admin_request request = {.arguments = {{"name[]", "fsynctime"},
							    {"name[]", "znode_count"},
							    {"name[]", "readlatency"}},
					      .argument_count = 3};
	struct buf buf;
	char *words;

	monitor.stats.znode_count = 5;
	metrics_observe(metrics, METRIC_FSYNC_TIME, 3);
	metrics_observe(metrics, METRIC_FSYNC_TIME, 4);
	buf_init(&buf, 1 << 20);
	prometheus_write(&monitor, &request, &buf);
	expect_text(&buf, "# HELP znode_count znode_count\n"
			  "# TYPE znode_count gauge\n"
			  "znode_count 5.0\n"
			  "# HELP fsynctime fsynctime\n"
			  "# TYPE fsynctime summary\n"
			  "fsynctime{quantile=\"0.5\",} 3.0\n"
			  "fsynctime_count 2.0\n"
			  "fsynctime_sum 7.0\n"
			  "# HELP readlatency readlatency\n"
			  "# TYPE readlatency summary\n"
			  "readlatency{quantile=\"0.5\",} NaN\n"
			  "readlatency{quantile=\"0.9\",} NaN\n"
			  "readlatency{quantile=\"0.95\",} NaN\n"
			  "readlatency{quantile=\"0.99\",} NaN\n"
			  "readlatency_count 0.0\n"
			  "readlatency_sum 0.0\n");
	buf_init(&buf, 1 << 20);
	monitor_write_words(&monitor, &buf);
	words = bytes_dup(buf_bytes(&buf));
	assert_non_null(strstr(words, "zk_version\tV\nzk_server_state\tstandalone\n"));
	assert_non_null(strstr(words, "\nzk_znode_count\t5\n"));
	assert_non_null(strstr(words, "\nzk_avg_fsynctime\t3.5\nzk_min_fsynctime\t3\n"
				      "zk_max_fsynctime\t4\nzk_cnt_fsynctime\t2\n"
				      "zk_sum_fsynctime\t7\n"));
	assert_non_null(strstr(words, "\nzk_p999_readlatency\t0\n"));
	free(words);
	buf_release(&buf);
	metrics_free(metrics);
}

static void only_the_older_counters_of_apache_have_two_names(void **state)
{
	struct metrics *metrics = metrics_new();
	const struct monitor monitor = {.metrics = metrics};
	const struct admin_request request = {.arguments = {{"name[]", "looking_count"},
							    {"name[]", "looking_count_total"},
							    {"name[]", "op_count_total"},
							    {"name[]", "op_count_total_total"},
							    {"name[]", "op_count_ping"},
							    {"name[]", "failovers_total"},
							    {"name[]", "limit_refusals_total"}},
					      .argument_count = 7};
	struct buf buf;

	metrics_count(metrics, METRIC_LOOKING, 3);
	buf_init(&buf, 1 << 20);
	prometheus_write(&monitor, &request, &buf);
	expect_text(&buf, "# HELP looking_count looking_count\n"
			  "# TYPE looking_count counter\n"
			  "looking_count 3.0\n"
			  "# HELP op_count_total op_count_total\n"
			  "# TYPE op_count_total counter\n"
			  "op_count_total 0.0\n"
			  "# HELP looking_count_total looking_count_total\n"
			  "# TYPE looking_count_total counter\n"
			  "looking_count_total 3.0\n");
	metrics_free(metrics);
}

/* ---- shed_connections ---- */

static const char *read_percentage(const char *body, int64_t *ret_percentage)
{
	char *member = NULL;
	int error = json_member_read(bytes_of_text(body), "percentage", &member);
	const struct admin_request request = {.member = member, .is_malformed = error == -EBADMSG};
	const char *fault = command_read_percentage(&request, ret_percentage);

	free(member);
	return fault;
}

static void expect_percentage(const char *body, int64_t expected)
{
	int64_t percentage = -1;

	assert_null(read_percentage(body, &percentage));
	assert_int_equal(percentage, expected);
}

static void expect_refused(const char *body, const char *beginning)
{
	int64_t percentage;
	const char *error = read_percentage(body, &percentage);

	if (!error || strncmp(error, beginning, strlen(beginning)) != 0)
		fail_msg("%s: %s", body, error ? error : "it was accepted");
}

static void a_percentage_is_read_from_any_json(void **state)
{
	char *member;

	assert_int_equal(json_member_read(bytes_of("{\"a\":1}\0x", 9), "a", &member), -EBADMSG);
	expect_percentage("{\"percentage\":0}", 0);
	expect_percentage(" {\r\n\t\"percentage\" : 100 }\n", 100);
	expect_percentage("{\"percentage\": \"25\"}", 25);
	expect_percentage("{\"percentage\": 33.9}", 33);
	expect_percentage("{\"percentage\": 1, \"percentage\": 2}", 2);
	expect_percentage("{\"a\\\"\": [true, false, null, -1.5e+3, {}, []], \"percentage\": 7,"
			  "\"b\": {\"percentage\": 9}}",
			  7);
}

static void a_wrong_body_is_explained(void **state)
{
	static const char *const malformed[] = {"percentage=5",
						"{",
						"{\"percentage\"",
						"{\"percentage\" 5}",
						"{\"percentage\":}",
						"{\"percentage\":5",
						"{\"percentage\":5,}",
						"{\"percentage\":5} and more",
						"{percentage:5}",
						"{\"percentage\":05}",
						"{\"percentage\":5.}",
						"{\"percentage\":5e}",
						"{\"percentage\":\"5\n\"}",
						"\"\\"};
	static const char *const wrong[] = {"101",  "-1",       "4294967346", "1.5e9", "1.5E9",
					    "\"\"", "\"many\"", "true",       "null",  "[5]"};
	char body[128] = "";

	for (size_t i = 0; i < sizeof(malformed) / sizeof(malformed[0]); i++)
		expect_refused(malformed[i], "Invalid JSON");
	for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
		(void)snprintf(body, sizeof(body), "{\"percentage\": %s}", wrong[i]);
		expect_refused(body, "Percentage must be between 0 and 100");
	}
	expect_refused("", "Missing required field");
	expect_refused("[{\"percentage\": 5}]", "Missing required field");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(objects_have_lines_and_arrays_have_none),
		cmocka_unit_test(text_in_json_stays_text),
		cmocka_unit_test(small_numbers_have_exact_quantiles_and_large_ones_near),
		cmocka_unit_test(quantiles_forget_what_is_old),
		cmocka_unit_test(only_who_speaks_for_this_machine_is_local),
		cmocka_unit_test(a_request_from_another_site_gets_nothing_for_its_password),
		cmocka_unit_test(no_other_site_can_make_a_browser_change_the_server),
		cmocka_unit_test(where_clients_must_authenticate_names_need_a_login),
		cmocka_unit_test(an_empty_path_is_no_command),
		cmocka_unit_test(others_see_how_the_server_is_and_super_all),
		cmocka_unit_test(every_command_is_found_by_all_its_names),
		cmocka_unit_test(monitoring_gets_the_same_values_in_each_form),
		cmocka_unit_test(only_the_older_counters_of_apache_have_two_names),
		cmocka_unit_test(a_percentage_is_read_from_any_json),
		cmocka_unit_test(a_wrong_body_is_explained),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
