/* The overview's charts of the last minutes. The plot is SVG; its labels are HTML, which does not
 * stretch with it. */
#include <inttypes.h>

#include "replica/admin/page.h"

enum { WIDTH = TREND_COUNT_MAX, HEIGHT = 100, SPAN_MS = TREND_COUNT_MAX * TREND_INTERVAL_MS };

static bool is_rate(enum trend_line line)
{
	return line == TREND_WRITES || line == TREND_READS;
}

static void write_value(enum trend_line line, uint64_t value, struct buf *html)
{
	if (is_rate(line)) {
		html_count(html, value);
		buf_append_text(html, "/s");
	} else if (value >= 10000 || value % 1000 == 0) {
		html_count(html, value / 1000);
		buf_append_text(html, " ms");
	} else {
		buf_printf(html, "%" PRIu64 ".%" PRIu64 " ms", value / 1000, value % 1000 / 100);
	}
}

static void write_latest(const struct trend *trend, enum trend_line line, struct buf *html)
{
	size_t count = trend_count(trend);
	uint32_t value = count > 0 ? trend_at(trend, line, count - 1) : TREND_NONE;

	if (value == TREND_NONE)
		buf_printf(html, "<span class=dim>%s</span>", count > 0 ? "idle" : "no data yet");
	else if (!is_rate(line) && value < 100)
		buf_append_text(html, "&lt; 0.1 ms");
	else
		write_value(line, value, html);
}

/* The top of the axis: 2, 4 or 10 times a power of ten, so that its half is round, too. */
static uint64_t find_top(const struct trend *trend, enum trend_line line)
{
	uint64_t highest = is_rate(line) ? 10 : 1000, power = 1;

	for (size_t i = 0; i < trend_count(trend); i++)
		if (trend_at(trend, line, i) != TREND_NONE && trend_at(trend, line, i) > highest)
			highest = trend_at(trend, line, i);
	while (power * 10 < highest)
		power *= 10;
	if (highest <= 2 * power)
		return 2 * power;
	return highest <= 4 * power ? 4 * power : 10 * power;
}

/* The line has a gap where nothing was measured. "h0" makes a dot of a lone point. */
static void write_line(const struct trend *trend, enum trend_line line, uint64_t top,
		       struct buf *html)
{
	size_t count = trend_count(trend);

	buf_append_text(html, "<path class=line d=\"");
	for (size_t i = 0; i < count; i++) {
		uint64_t value = trend_at(trend, line, i);
		bool begins = i == 0 || trend_at(trend, line, i - 1) == TREND_NONE;

		if (value != TREND_NONE)
			buf_printf(html, "%s%zu,%" PRIu64 "%s", begins ? "M" : "L",
				   WIDTH + 1 - count + i, HEIGHT - value * HEIGHT / top,
				   begins ? "h0" : "");
	}
	buf_append_text(html, "\"/>");
}

static void write_time_axis(const struct admin_view *view, struct buf *html)
{
	buf_append_text(html, "<div class=x>");
	for (msec_t age_ms = SPAN_MS; age_ms >= 0; age_ms -= SPAN_MS / 2) {
		buf_append_text(html, "<span>");
		html_clock(html, view->wall_ms - age_ms);
		buf_append_text(html, "</span>");
	}
	buf_append_text(html, "</div>");
}

static void write_chart(const struct admin_view *view, enum trend_line line, const char *name,
			struct buf *html)
{
	uint64_t top = find_top(view->trend, line);

	buf_printf(html, "<figure><figcaption><span>%s</span><strong>", name);
	write_latest(view->trend, line, html);
	buf_append_text(html, "</strong></figcaption><div class=plot><div class=y><span>");
	write_value(line, top, html);
	buf_append_text(html, "</span><span>");
	write_value(line, top / 2, html);
	buf_printf(
		html,
		"</span><span>0</span></div>\n<svg viewBox=\"0 0 %d %d\" "
		"preserveAspectRatio=none role=img aria-label=\"%s over time\">"
		"<path class=grid d=\"M0,0H%dM0,%dH%dM%d,0V%d\"/><path class=zero d=\"M0,%dH%d\"/>",
		WIDTH, HEIGHT, name, WIDTH, HEIGHT / 2, WIDTH, WIDTH / 2, HEIGHT, HEIGHT, WIDTH);
	write_line(view->trend, line, top, html);
	buf_append_text(html, "</svg>\n");
	write_time_axis(view, html);
	buf_append_text(html, "</div></figure>\n");
}

void page_write_charts(const struct admin_view *view, struct buf *html)
{
	buf_append_text(html, "<div class=charts>\n");
	write_chart(view, TREND_WRITES, "Writes", html);
	write_chart(view, TREND_READS, "Reads", html);
	write_chart(view, TREND_LATENCY, "Request latency", html);
	write_chart(view, TREND_SYNC, "Disk sync time", html);
	buf_append_text(html, "</div>\n");
}
