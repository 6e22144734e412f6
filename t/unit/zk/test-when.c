#include "t/unit/lib/cmocka.h"

#include "src/zk/when.h"

#define CHRISTMAS_MS INT64_C(1798135200000) /* 2026-12-24T18:00:00Z */

static void assert_when(const char *text, enum zk_when_kind kind, int64_t value)
{
	struct zk_when when;

	assert_int_equal(zk_when_parse(bytes_of_text(text), &when), 0);
	assert_int_equal(when.kind, kind);
	assert_int_equal(when.value, value);
}

static void zxids_and_ages_are_read(void **state)
{
	assert_when("0x0", ZK_WHEN_ZXID, 0);
	assert_when("0x10000004a", ZK_WHEN_ZXID, 0x10000004a);
	assert_when("0X7FFFFFFFFFFFFFFF", ZK_WHEN_ZXID, INT64_MAX);
	assert_when("0s", ZK_WHEN_AGE, 0);
	assert_when("250ms", ZK_WHEN_AGE, 250);
	assert_when("10m", ZK_WHEN_AGE, 600000);
	assert_when("1h30m", ZK_WHEN_AGE, 5400000);
	assert_when("1w1d", ZK_WHEN_AGE, INT64_C(8) * 86400000);
}

static void a_time_has_many_forms(void **state)
{
	static const char *const forms[] = {
		"2026-12-24T18:00:00Z",   "2026-12-24 18:00Z",         "2026-12-24t18z",
		"20261224T180000Z",       "2026-12-24T19:00:00+01:00", "2026-12-24T12:30-0530",
		"2026-12-25T03:00:00+09", "2026-12-24T18:00:00.0009Z",
	};

	for (size_t i = 0; i < sizeof(forms) / sizeof(forms[0]); i++)
		assert_when(forms[i], ZK_WHEN_TIME, CHRISTMAS_MS);
	assert_when("2026-12-24T18:00:00,25Z", ZK_WHEN_TIME, CHRISTMAS_MS + 250);
	assert_when("2026-12-24T18:00", ZK_WHEN_LOCAL_TIME, CHRISTMAS_MS);
	assert_when("2026-12-24", ZK_WHEN_LOCAL_TIME, CHRISTMAS_MS - INT64_C(18) * 3600000);
	assert_when("2000-02-29Z", ZK_WHEN_TIME, INT64_C(951782400000));
}

static void other_texts_are_refused(void **state)
{
	static const char *const texts[] = {
		"",
		"0x",
		"0xg",
		"0x8000000000000000",
		"10",
		"m",
		"-1m",
		"10m5",
		"10y",
		"1.5h",
		"1000000000s",
		"2026-12",
		"2026-1224",
		"2026-13-01",
		"2100-02-29",
		"1969-12-31",
		"2026-12-24T",
		"2026-12-24T24:00",
		"2026-12-24T18:0",
		"2026-12-24T18:00:00.",
		"2026-12-24T18:00Z ",
		"2026-12-24T18:00+",
		"1970-01-01T00:00+01",
	};
	struct zk_when when;

	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++)
		if (zk_when_parse(bytes_of_text(texts[i]), &when) == 0)
			fail_msg("%s was accepted", texts[i]);
}

static void a_time_is_read_as_it_was_written(void **state)
{
	struct buf text;

	buf_init(&text, 64);
	for (msec_t ms = 0; ms < 100 * CHRISTMAS_MS; ms += INT64_C(7777777777)) {
		buf_reset(&text);
		zk_when_format_time(&text, ms);
		buf_append(&text, "", 1);
		assert_when((const char *)text.data, ZK_WHEN_TIME, ms);
	}
	buf_release(&text);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(zxids_and_ages_are_read),
		cmocka_unit_test(a_time_has_many_forms),
		cmocka_unit_test(other_texts_are_refused),
		cmocka_unit_test(a_time_is_read_as_it_was_written),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
