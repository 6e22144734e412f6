#include "src/zk/when.h"

#include <errno.h>
#include <time.h>

#include "src/base/number.h"

#define SECOND_MS INT64_C(1000)
#define MINUTE_MS (60 * SECOND_MS)
#define HOUR_MS   (60 * MINUTE_MS)
#define DAY_MS    (24 * HOUR_MS)

#define YEAR_MAX_END_MS INT64_C(253402300799999)

enum { YEAR_MIN = 1970, YEAR_MAX = 9999, AGE_DIGITS_MAX = 9, AGE_SIZE_MAX = 64 };

/* This is the unread rest of the text. The first mismatch sets is_bad. */
struct scan {
	const uint8_t *at;
	const uint8_t *end;
	bool is_bad;
};

static bool accept_text(struct scan *scan, const char *text)
{
	size_t size = strlen(text);

	if ((size_t)(scan->end - scan->at) < size || memcmp(scan->at, text, size) != 0)
		return false;
	scan->at += size;
	return true;
}

static bool is_at_digit(const struct scan *scan)
{
	return scan->at < scan->end && *scan->at >= '0' && *scan->at <= '9';
}

/* Exactly so many digits, whose number is between min and max. */
static int take_field(struct scan *scan, int digits, int min, int max)
{
	int value = 0;

	for (; digits > 0 && is_at_digit(scan); digits--)
		value = value * 10 + (*scan->at++ - '0');
	if (digits == 0 && value >= min && value <= max)
		return value;
	scan->is_bad = true;
	return min;
}

/* ---- zxids and ages ---- */

static bool parse_zxid(struct scan scan, struct zk_when *when)
{
	const struct bytes text = bytes_of(scan.at, (size_t)(scan.end - scan.at));

	*when = (struct zk_when){.kind = ZK_WHEN_ZXID};
	return (accept_text(&scan, "0x") || accept_text(&scan, "0X")) &&
	       number_parse_bytes(text, NUMBER_HEX, 0, INT64_MAX, &when->value);
}

/* 0 if there is none. */
static msec_t take_unit_ms(struct scan *scan)
{
	static const struct {
		const char *name;
		msec_t ms;
	} units[] = {{"ms", 1},      {"s", SECOND_MS}, {"m", MINUTE_MS},
		     {"h", HOUR_MS}, {"d", DAY_MS},    {"w", 7 * DAY_MS}};

	for (size_t i = 0; i < sizeof(units) / sizeof(units[0]); i++)
		if (accept_text(scan, units[i].name))
			return units[i].ms;
	return 0;
}

/* The limits on the digits and on the text keep the sum far below an overflow. */
static bool parse_age(struct scan scan, struct zk_when *when)
{
	*when = (struct zk_when){.kind = ZK_WHEN_AGE};
	if (scan.end - scan.at > AGE_SIZE_MAX)
		return false;
	do {
		int64_t count = 0;
		int digits = 0;
		msec_t unit_ms;

		for (; digits < AGE_DIGITS_MAX && is_at_digit(&scan); digits++)
			count = count * 10 + (*scan.at++ - '0');
		unit_ms = take_unit_ms(&scan);
		if (digits == 0 || unit_ms == 0)
			return false;
		when->value += count * unit_ms;
	} while (scan.at < scan.end);
	return true;
}

/* ---- times ---- */

static msec_t take_date_ms(struct scan *scan)
{
	struct tm date = {.tm_year = take_field(scan, 4, YEAR_MIN, YEAR_MAX) - 1900};
	bool is_extended = accept_text(scan, "-");
	time_t seconds;
	int day;

	date.tm_mon = take_field(scan, 2, 1, 12) - 1;
	if (is_extended != accept_text(scan, "-"))
		scan->is_bad = true;
	date.tm_mday = day = take_field(scan, 2, 1, 31);
	seconds = timegm(&date);
	/* timegm turns 30 February into a day of March, and fails beyond the range of time_t. */
	if (date.tm_mday != day || seconds < 0)
		scan->is_bad = true;
	return seconds * SECOND_MS;
}

static bool has_next_field(struct scan *scan)
{
	return accept_text(scan, ":") || is_at_digit(scan);
}

/* Digits after the third are dropped. */
static msec_t take_fraction_ms(struct scan *scan)
{
	msec_t ms = 0;

	if (!is_at_digit(scan))
		scan->is_bad = true;
	for (msec_t weight = 100; is_at_digit(scan); weight /= 10)
		ms += weight * (*scan->at++ - '0');
	return ms;
}

static msec_t take_clock_ms(struct scan *scan)
{
	msec_t ms = take_field(scan, 2, 0, 23) * HOUR_MS;

	if (!has_next_field(scan))
		return ms;
	ms += take_field(scan, 2, 0, 59) * MINUTE_MS;
	if (!has_next_field(scan))
		return ms;
	ms += take_field(scan, 2, 0, 60) * SECOND_MS;
	if (accept_text(scan, ".") || accept_text(scan, ","))
		ms += take_fraction_ms(scan);
	return ms;
}

static msec_t take_offset_ms(struct scan *scan)
{
	msec_t ms = take_field(scan, 2, 0, 23) * HOUR_MS;

	return has_next_field(scan) ? ms + take_field(scan, 2, 0, 59) * MINUTE_MS : ms;
}

static bool parse_time(struct scan scan, struct zk_when *when)
{
	bool has_clock;

	*when = (struct zk_when){.kind = ZK_WHEN_TIME, .value = take_date_ms(&scan)};
	has_clock = accept_text(&scan, "T") || accept_text(&scan, "t") || accept_text(&scan, " ");
	if (has_clock)
		when->value += take_clock_ms(&scan);
	if (has_clock && accept_text(&scan, "+"))
		when->value -= take_offset_ms(&scan);
	else if (has_clock && accept_text(&scan, "-"))
		when->value += take_offset_ms(&scan);
	else if (!accept_text(&scan, "Z") && !accept_text(&scan, "z"))
		when->kind = ZK_WHEN_LOCAL_TIME;
	return !scan.is_bad && scan.at == scan.end && when->value >= 0;
}

int zk_when_parse(struct bytes text, struct zk_when *ret_when)
{
	struct scan scan = {.at = text.data};
	struct zk_when when;

	if (bytes_size(text) == 0)
		return -EINVAL;
	scan.end = scan.at + bytes_size(text);
	if (!parse_zxid(scan, &when) && !parse_age(scan, &when) && !parse_time(scan, &when))
		return -EINVAL;
	*ret_when = when;
	return 0;
}

void zk_when_format_any_time(struct buf *buf, msec_t time_ms)
{
	const time_t seconds = time_ms / SECOND_MS - (time_ms % SECOND_MS < 0);
	char text[64] = "";
	struct tm parts;

	if (gmtime_r(&seconds, &parts))
		(void)strftime(text, sizeof(text), "%04Y-%m-%dT%H:%M:%S", &parts); /* it fits */
	buf_printf(buf, "%s.%03dZ", text, (int)((time_ms % SECOND_MS + SECOND_MS) % SECOND_MS));
}

void zk_when_format_time(struct buf *buf, msec_t time_ms)
{
	zk_when_format_any_time(buf, msec_max(0, msec_min(time_ms, YEAR_MAX_END_MS)));
}
