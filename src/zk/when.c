#include "src/zk/when.h"

#include <errno.h>
#include <inttypes.h>

#define SECOND_MS INT64_C(1000)
#define MINUTE_MS (60 * SECOND_MS)
#define HOUR_MS   (60 * MINUTE_MS)
#define DAY_MS    (24 * HOUR_MS)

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

static int hex_value(uint8_t digit)
{
	if (digit >= '0' && digit <= '9')
		return digit - '0';
	digit |= 'a' - 'A';
	return digit >= 'a' && digit <= 'f' ? digit - 'a' + 10 : -1;
}

static bool parse_zxid(struct scan scan, struct zk_when *when)
{
	*when = (struct zk_when){.kind = ZK_WHEN_ZXID};
	if (!(accept_text(&scan, "0x") || accept_text(&scan, "0X")) || scan.at == scan.end)
		return false;
	for (; scan.at < scan.end; scan.at++) {
		if (hex_value(*scan.at) < 0 || when->value > INT64_MAX / 16)
			return false;
		when->value = when->value * 16 + hex_value(*scan.at);
	}
	return true;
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

/* ---- the calendar ---- */

/* The calendar repeats after each era. */
enum { ERA_YEARS = 400 };
#define ERA_MS (146097 * DAY_MS)

static int leap_years_through(int year)
{
	return year / 4 - year / 100 + year / 400;
}

static int64_t days_before_year(int year)
{
	return INT64_C(365) * (year - YEAR_MIN) + leap_years_through(year - 1) -
	       leap_years_through(YEAR_MIN - 1);
}

static int days_of_month(int year, int month)
{
	static const int days[] = {31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};

	return days[month - 1] +
	       (month == 2 ? leap_years_through(year) - leap_years_through(year - 1) : 0);
}

/* ---- times ---- */

static msec_t take_date_ms(struct scan *scan)
{
	int year = take_field(scan, 4, YEAR_MIN, YEAR_MAX);
	bool is_extended = accept_text(scan, "-");
	int month = take_field(scan, 2, 1, 12);
	int64_t days = days_before_year(year);

	if (is_extended != accept_text(scan, "-"))
		scan->is_bad = true;
	days += take_field(scan, 2, 1, days_of_month(year, month)) - 1;
	while (--month > 0)
		days += days_of_month(year, month);
	return days * DAY_MS;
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
	int64_t era = time_ms / ERA_MS - (time_ms % ERA_MS < 0);
	msec_t ms = (time_ms % ERA_MS + ERA_MS) % ERA_MS;
	int64_t days = ms / DAY_MS;
	int year = YEAR_MIN + (int)(days / 366);
	int month = 1;

	while (days_before_year(year + 1) <= days)
		year++;
	for (days -= days_before_year(year); days >= days_of_month(year, month); month++)
		days -= days_of_month(year, month);
	buf_printf(buf, "%04" PRId64 "-%02d-%02dT%02d:%02d:%02d.%03dZ", era * ERA_YEARS + year,
		   month, (int)days + 1, (int)(ms / HOUR_MS % 24), (int)(ms / MINUTE_MS % 60),
		   (int)(ms / SECOND_MS % 60), (int)(ms % SECOND_MS));
}

void zk_when_format_time(struct buf *buf, msec_t time_ms)
{
	msec_t last_ms = days_before_year(YEAR_MAX + 1) * DAY_MS - 1;

	zk_when_format_any_time(buf, msec_max(0, msec_min(time_ms, last_ms)));
}
