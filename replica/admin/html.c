#include "replica/admin/html.h"

#include <inttypes.h>
#include <string.h>
#include <time.h>

#include "src/base/utf8.h"

enum { SECONDS_A_DAY = 86400 };

/* ---- text ---- */

static const char *replacement_of(uint8_t c)
{
	switch (c) {
	case '&':
		return "&amp;";
	case '<':
		return "&lt;";
	case '>':
		return "&gt;";
	case '"':
		return "&quot;";
	case '\'':
		return "&#39;";
	case '\n':
	case '\r':
	case '\t':
		return NULL;
	default:
		return c < 0x20 || c == 0x7f ? "\xef\xbf\xbd" : NULL;
	}
}

void html_escape(struct buf *html, struct bytes text)
{
	struct buf repaired;

	buf_init(&repaired, SIZE_MAX);
	utf8_append_repaired(&repaired, text);
	for (size_t i = 0; i < repaired.size; i++) {
		const char *replacement = replacement_of(repaired.data[i]);

		if (replacement)
			buf_append_text(html, replacement);
		else
			buf_append(html, &repaired.data[i], 1);
	}
	buf_release(&repaired);
}

void html_text(struct buf *html, struct bytes text)
{
	buf_append_text(html, "<bdi>");
	html_escape(html, text);
	buf_append_text(html, "</bdi>");
}

void html_short_text(struct buf *html, struct bytes text, size_t size_max)
{
	html_text(html, utf8_prefix(text, size_max));
	if (bytes_size(text) > size_max)
		buf_append_text(html, "&hellip;");
}

void html_url(struct buf *html, struct bytes text)
{
	static const char plain[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
				    "0123456789-._~/";
	static const char digits[] = "0123456789ABCDEF";
	const uint8_t *at = text.data;

	for (size_t i = 0; i < bytes_size(text); i++) {
		const char escape[] = {'%', digits[at[i] >> 4], digits[at[i] & 15]};

		if (at[i] && strchr(plain, at[i]))
			buf_append(html, &at[i], 1);
		else
			buf_append(html, escape, sizeof(escape));
	}
}

/* ---- numbers and times ---- */

void html_count(struct buf *html, uint64_t count)
{
	uint64_t unit = 1;

	while (count / unit >= 1000)
		unit *= 1000;
	buf_printf(html, "%" PRIu64, count / unit);
	while (unit /= 1000)
		buf_printf(html, ",%03" PRIu64, count / unit % 1000);
}

void html_count_of(struct buf *html, uint64_t count, const char *noun)
{
	html_count(html, count);
	buf_printf(html, " %s%s", noun, count == 1 ? "" : "s");
}

void html_size(struct buf *html, uint64_t size)
{
	const char *prefix = "KMGTPE";

	if (size < 1024) {
		buf_printf(html, "%" PRIu64 " B", size);
		return;
	}
	for (; size >= (uint64_t)1024 * 1024; size /= 1024)
		prefix++;
	buf_printf(html, "%" PRIu64 ".%" PRIu64 " %ciB", size / 1024, size % 1024 * 10 / 1024,
		   *prefix);
}

void html_duration(struct buf *html, msec_t duration_ms)
{
	int64_t seconds = duration_ms < 0 ? 0 : duration_ms / 1000;

	if (seconds < 60)
		buf_printf(html, "%" PRId64 " s", seconds);
	else if (seconds < 3600)
		buf_printf(html, "%" PRId64 " min", seconds / 60);
	else if (seconds < SECONDS_A_DAY)
		buf_printf(html, "%" PRId64 " h %" PRId64 " min", seconds / 3600,
			   seconds / 60 % 60);
	else
		buf_printf(html, "%" PRId64 " d %" PRId64 " h", seconds / SECONDS_A_DAY,
			   seconds / 3600 % 24);
}

static void append_time(struct buf *html, const char *format, msec_t wall_ms)
{
	const time_t seconds = wall_ms / 1000;
	char text[64];
	struct tm parts;

	if (gmtime_r(&seconds, &parts))
		buf_append(html, text, strftime(text, sizeof(text), format, &parts));
}

void html_clock(struct buf *html, msec_t wall_ms)
{
	append_time(html, "%T", msec_max(wall_ms, 0));
}

/* A Stat can hold any number, such as 0 for the znodes that no client created. */
void html_time(struct buf *html, msec_t wall_ms)
{
	const msec_t year_3000_ms = INT64_C(32503680000000);

	if (wall_ms <= 0 || wall_ms >= year_3000_ms)
		buf_append_text(html, "&ndash;");
	else
		append_time(html, "%F %T", wall_ms);
}

/* ---- tables ---- */

void html_begin_table(struct buf *html, const char *const *columns)
{
	buf_append_text(html, "<div class=scroll><table><thead><tr>");
	for (; *columns; columns++)
		if (**columns == '#')
			buf_printf(html, "<th class=n>%s", *columns + 1);
		else
			buf_printf(html, "<th>%s", *columns);
	buf_append_text(html, "</thead><tbody>\n");
}

void html_cell(struct buf *html, const char *column)
{
	if (*column == '#')
		buf_printf(html, "<td class=n data-label=\"%s\">", column + 1);
	else
		buf_printf(html, "<td data-label=\"%s\">", column);
}

void html_end_table(struct buf *html)
{
	buf_append_text(html, "</tbody></table></div>\n");
}
