#include <inttypes.h>
#include <stdio.h>

#include "replica/admin/page.h"
#include "replica/admin/warnings.h"

enum { MINUTES_A_DAY = 1440 };

/* ---- what is wrong ---- */

struct warning_list {
	struct buf *html;
	size_t count;
};

static void write_warning(void *data, const char *text)
{
	struct warning_list *list = data;

	if (list->count++ == 0)
		buf_append_text(list->html, "<ul class=warnings id=warnings>\n");
	buf_printf(list->html, "<li>%s\n", text);
}

static void write_warnings(const struct admin_view *view, struct buf *html)
{
	struct warning_list list = {.html = html};

	warnings_find(view, write_warning, &list);
	buf_append_text(html, list.count > 0
				      ? "</ul>\n"
				      : "<p class=good id=warnings>Nothing is wrong here.</p>\n");
}

/* ---- members ---- */

static const char *describe(const struct admin_member *member)
{
	switch (member->state) {
	case ADMIN_MEMBER_SERVES:
		return member->mode;
	case ADMIN_MEMBER_LOOKING:
		return "<span class=bad>looks for a leader</span>";
	case ADMIN_MEMBER_SILENT:
		return "<span class=bad>does not answer</span>";
	default:
		return "<span class=dim>not known</span>";
	}
}

static void write_lag(const struct admin_member *member, zxid_t newest, struct buf *html)
{
	if (zxid_epoch(member->zxid) != zxid_epoch(newest))
		buf_append_text(html, "<td>an epoch");
	else
		buf_printf(html, "<td>%" PRId64, newest - member->zxid);
}

/* On a phone what comes first is seen first. */
static void write_member(const struct admin_member *member, zxid_t newest, struct buf *html)
{
	buf_printf(html, "<tr><td>%" PRId64 "%s<td>%s", member->sid,
		   member->is_self ? " (this)" : "", describe(member));
	if (member->state == ADMIN_MEMBER_SERVES) {
		write_lag(member, newest, html);
		buf_printf(html, "<td>%" PRIu64 "<td>%u<td>0x%" PRIx64, member->connection_count,
			   zxid_epoch(member->zxid), (uint64_t)member->zxid);
	} else {
		buf_append_text(html, "<td><td><td><td>");
	}
	buf_append_text(html, "<td>");
	if (member->address)
		html_text(html, bytes_of_text(member->address));
	buf_append_text(html, "\n");
}

static void write_members(const struct admin_view *view, struct buf *html)
{
	static const char *const columns[] = {
		"Server", "Role", "Behind", "Clients", "Epoch", "Last zxid", "Clients connect to",
		NULL};
	zxid_t newest = 0;

	if (view->member_count == 0)
		return;
	for (size_t i = 0; i < view->member_count; i++)
		if (view->members[i].zxid > newest)
			newest = view->members[i].zxid;
	buf_append_text(html, "<h2 id=members>Members</h2>\n");
	html_begin_table(html, columns);
	for (size_t i = 0; i < view->member_count; i++)
		write_member(&view->members[i], newest, html);
	html_end_table(html);
}

/* ---- the last minutes ---- */

static void print_value(struct buf *html, enum trend_line line, uint32_t value)
{
	if (line == TREND_WRITES || line == TREND_READS)
		buf_printf(html, "%" PRIu32 "/s", value);
	else
		buf_printf(html, "%" PRIu32 ".%02" PRIu32 " ms", value / 1000, value % 1000 / 10);
}

static void write_chart(const struct trend *trend, enum trend_line line, const char *name,
			struct buf *html)
{
	size_t count = trend_count(trend);
	uint32_t highest = 0, last = count > 0 ? trend_at(trend, line, count - 1) : 0;

	for (size_t i = 0; i < count; i++)
		if (trend_at(trend, line, i) > highest)
			highest = trend_at(trend, line, i);
	buf_printf(html, "<figure><figcaption><span>%s</span><strong>", name);
	print_value(html, line, last);
	buf_printf(html,
		   "</strong></figcaption><svg viewBox=\"0 0 %d 100\" preserveAspectRatio=none "
		   "role=img><title>%s in the last %d minutes, up to ",
		   TREND_COUNT_MAX - 1, name, TREND_COUNT_MAX * TREND_INTERVAL_MS / 60000);
	print_value(html, line, highest);
	buf_append_text(html, "</title><polyline points=\"");
	for (size_t i = 0; i < count; i++)
		buf_printf(html, "%zu,%" PRIu64 " ", TREND_COUNT_MAX - count + i,
			   98 - (uint64_t)trend_at(trend, line, i) * 96 / (highest ? highest : 1));
	buf_append_text(html, "\"/></svg><span class=dim>up to ");
	print_value(html, line, highest);
	buf_append_text(html, "</span></figure>\n");
}

static void write_charts(const struct admin_view *view, struct buf *html)
{
	buf_printf(html, "<h2>The last %d minutes of this server</h2><div class=charts>\n",
		   TREND_COUNT_MAX * TREND_INTERVAL_MS / 60000);
	write_chart(view->trend, TREND_WRITES, "Writes", html);
	write_chart(view->trend, TREND_READS, "Reads", html);
	write_chart(view->trend, TREND_LATENCY, "Latency", html);
	write_chart(view->trend, TREND_SYNC, "Disk sync", html);
	buf_append_text(html, "</div>\n");
}

/* ---- numbers ---- */

static void write_uptime(msec_t uptime_ms, struct buf *html)
{
	int64_t minutes = uptime_ms / 60000;

	if (minutes >= MINUTES_A_DAY)
		buf_printf(html, "%" PRId64 " days", minutes / MINUTES_A_DAY);
	else if (minutes >= 60)
		buf_printf(html, "%" PRId64 " hours", minutes / 60);
	else
		buf_printf(html, "%" PRId64 " minutes", minutes);
}

static void write_numbers(const struct admin_view *view, struct buf *html)
{
	const struct server_stats *stats = &view->monitor.stats;

	if (!view->monitor.mode)
		return;
	/* The root counts twice in srvr, and once here. */
	buf_printf(html,
		   "<p>Znodes: %zu (%" PRIu64
		   " KiB) &middot; sessions: %zu &middot; watches here: %zu "
		   "&middot; up for ",
		   stats->znode_count - 1, (stats->data_size + 1023) / 1024,
		   stats->session_count + stats->local_session_count, stats->watch_count);
	write_uptime(view->monitor.uptime_ms, html);
	buf_append_text(html, "</p>\n");
}

void page_overview(const struct admin_view *view, struct buf *html)
{
	write_warnings(view, html);
	write_numbers(view, html);
	write_members(view, html);
	write_charts(view, html);
}
