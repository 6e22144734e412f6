#include <stdlib.h>
#include <string.h>

#include "replica/admin/events.h"
#include "replica/admin/html.h"
#include "replica/admin/ranking.h"
#include "t/unit/lib/cmocka.h"

static void expect_html(struct buf *html, const char *text)
{
	char *said = bytes_dup(buf_bytes(html));

	assert_string_equal(said, text);
	free(said);
	buf_reset(html);
}

/* ---- html.h ---- */

static void numbers_and_times_are_written_for_people(void **state)
{
	struct buf html;

	buf_init(&html, 4096);
	html_count(&html, 1002030);
	expect_html(&html, "1,002,030");
	html_count(&html, UINT64_MAX);
	expect_html(&html, "18,446,744,073,709,551,615");
	html_count_of(&html, 1, "znode");
	expect_html(&html, "1 znode");
	html_size(&html, 1023);
	expect_html(&html, "1023 B");
	html_size(&html, (uint64_t)4700 * 1024);
	expect_html(&html, "4.5 MiB");
	html_duration(&html, 3900000);
	expect_html(&html, "1 h 5 min");
	html_time(&html, INT64_C(1709210096000));
	expect_html(&html, "2024-02-29 12:34:56");
	html_time(&html, INT64_C(4107542400000));
	expect_html(&html, "2100-03-01 00:00:00");
	html_time(&html, INT64_MAX);
	expect_html(&html, "&ndash;");
	html_short_text(&html, bytes_of_text("<\xc3\xbc>"), 2);
	expect_html(&html, "<bdi>&lt;</bdi>&hellip;");
	buf_release(&html);
}

/* ---- ranking.h ---- */

static int compare_ints(const void *a, const void *b)
{
	return *(const int *)a - *(const int *)b;
}

static void a_ranking_keeps_the_first_rows_in_order(void **state)
{
	struct ranking ranking;

	ranking_init(&ranking, compare_ints);
	for (int i = 0; i < 1000; i++)
		ranking_offer(&ranking, &(int){(i * 377 + 5) % 1000}, sizeof(int));
	assert_int_equal(ranking.offered_count, 1000);
	assert_int_equal(ranking.count, RANKING_COUNT_MAX);
	for (int i = 0; i < RANKING_COUNT_MAX; i++)
		assert_int_equal(*(int *)ranking.rows[i], i);
	ranking_release(&ranking);
}

/* ---- events.h ---- */

static void bursts_do_not_push_an_election_out_of_the_events(void **state)
{
	struct events events = {0};

	events_note_role(&events, ZAB_LEADING, 1, 7, 0);
	for (msec_t now_ms = 0; now_ms < 200000; now_ms += 1000) {
		events_note_slow_sync(&events, now_ms == 5000 ? 4000 : 1500, now_ms);
		events_note_expiries(&events, 2, now_ms);
	}
	assert_int_equal(events.count, 3);
	assert_string_equal(events.items[0].text, "400 sessions expired within 4 min.");
	assert_string_equal(events.items[1].text,
			    "Slow disk: 200 syncs of the log took up to 4000 ms, within 4 min.");
	assert_string_equal(events.items[2].text, "This server was elected leader of epoch 7.");
	events_note_expiries(&events, 1, 200000 + EVENTS_BURST_MS);
	assert_string_equal(events.items[0].text, "A session expired.");
	assert_int_equal(events.count, 4);
}

static void the_oldest_events_are_dropped(void **state)
{
	struct events events = {0};

	for (uint32_t epoch = 1; epoch <= 100; epoch++)
		events_note_role(&events, ZAB_FOLLOWING, 2, epoch, epoch);
	assert_int_equal(events.count, EVENTS_COUNT_MAX);
	assert_int_equal(events.items[0].at_ms, 100);
	assert_int_equal(events.items[EVENTS_COUNT_MAX - 1].at_ms, 101 - EVENTS_COUNT_MAX);
}

static void note_member(struct events *events, enum ensemble_state state)
{
	struct ensemble_view ensemble;

	ensemble_view_init(&ensemble);
	ensemble.self = 1;
	ensemble_add(&ensemble, 1)->state = state;
	ensemble_add(&ensemble, 2)->state = state;
	events_note_members(events, &ensemble, 0);
	ensemble_view_release(&ensemble);
}

static void a_member_makes_an_event_when_it_leaves_or_joins(void **state)
{
	struct events events = {0};

	note_member(&events, ENSEMBLE_IN_SYNC);
	note_member(&events, ENSEMBLE_STATE_UNKNOWN);
	note_member(&events, ENSEMBLE_IN_SYNC);
	assert_int_equal(events.count, 0);
	note_member(&events, ENSEMBLE_UNREACHABLE);
	note_member(&events, ENSEMBLE_LOOKING);
	note_member(&events, ENSEMBLE_IN_SYNC);
	assert_int_equal(events.count, 2);
	assert_string_equal(events.items[1].text, "Server 2 dropped out: unreachable.");
	assert_string_equal(events.items[0].text, "Server 2 joined.");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(numbers_and_times_are_written_for_people),
		cmocka_unit_test(a_ranking_keeps_the_first_rows_in_order),
		cmocka_unit_test(bursts_do_not_push_an_election_out_of_the_events),
		cmocka_unit_test(the_oldest_events_are_dropped),
		cmocka_unit_test(a_member_makes_an_event_when_it_leaves_or_joins),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
