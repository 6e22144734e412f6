/* The first page, for somebody who was woken at night: the verdict, and then the evidence. */
#include <inttypes.h>

#include "replica/admin/page.h"
#include "replica/admin/warnings.h"
#include "src/zk/ensemble_warnings.h"

enum { EVENTS_SHOWN_FIRST = 8 };

/* ---- the verdict ---- */

struct page_verdict page_judge(const struct admin_view *view)
{
	switch (view->ensemble->grade) {
	case ENSEMBLE_HEALTHY:
		return ensemble_count_warnings(view->ensemble) > 0
			       ? (struct page_verdict){"Needs attention", "warn", true}
			       : (struct page_verdict){"Healthy", "good", false};
	case ENSEMBLE_DEGRADED:
		return (struct page_verdict){"Degraded", "warn", false};
	case ENSEMBLE_NOT_SERVING:
		return (struct page_verdict){"Not serving", "bad", false};
	default:
		return (struct page_verdict){"Serving, health unknown", "unknown", false};
	}
}

/* The time of day; with the date, once that could be doubted. */
static void write_moment(const struct admin_view *view, msec_t age_ms, struct buf *html)
{
	const msec_t half_a_day_ms = (msec_t)12 * 3600 * 1000;

	if (age_ms < half_a_day_ms)
		html_clock(html, view->wall_ms - age_ms);
	else
		html_time(html, view->wall_ms - age_ms);
}

struct advice_list {
	struct buf *html;
	size_t count;
};

static void write_advice(void *data, const char *text)
{
	struct advice_list *list = data;

	if (list->count++ == 0)
		buf_append_text(list->html, "<h3>What to do</h3><ul id=warnings>\n");
	buf_append_text(list->html, "<li>");
	html_escape(list->html, bytes_of_text(text));
	buf_append_text(list->html, "\n");
}

static void write_since(const struct admin_view *view, struct buf *html)
{
	buf_append_text(html, "<span class=since>for ");
	html_duration(html, view->ensemble->since_ms);
	buf_append_text(html, ", since ");
	write_moment(view, view->ensemble->since_ms, html);
	buf_append_text(html, " UTC</span>");
}

static void write_verdict(const struct admin_view *view, struct buf *html)
{
	const struct ensemble_view *ensemble = view->ensemble;
	struct page_verdict verdict = page_judge(view);
	struct advice_list list = {.html = html};

	buf_printf(html, "<section id=verdict data-grade=\"%s\" class=%s><h2>%s</h2> ",
		   ensemble_grade_name(ensemble->grade), verdict.tone, verdict.headline);
	if (ensemble->since_ms != ENSEMBLE_NOT_KNOWN && !verdict.is_lowered)
		write_since(view, html);
	buf_append_text(html, "\n<p>");
	html_escape(html, bytes_of_text(ensemble->summary));
	buf_append_text(html, "</p>\n");
	for (size_t i = 0; i < ensemble->advice_count; i++)
		write_advice(&list, ensemble->advice[i]);
	ensemble_visit_warnings(ensemble, write_advice, &list);
	buf_append_text(html, list.count > 0 ? "</ul></section>\n" : "</section>\n");
}

static void write_remarks(const struct admin_view *view, struct buf *html)
{
	struct ensemble_checkup remarks = {0};

	warnings_find_remarks(view, &remarks);
	for (size_t i = 0; i < remarks.warning_count; i++) {
		buf_append_text(html, "<p class=notice>");
		html_escape(html, bytes_of_text(remarks.warnings[i].text));
		buf_append_text(html, "</p>\n");
	}
}

/* ---- events ---- */

static void write_event(const struct admin_view *view, const struct event *event, struct buf *html)
{
	static const char *const tones[] = {[EVENT_NEUTRAL] = "unknown",
					    [EVENT_GOOD] = "good",
					    [EVENT_WARNING] = "warn",
					    [EVENT_BAD] = "bad"};

	buf_printf(html, "<li class=%s><time>", tones[event->tone]);
	write_moment(view, view->now_ms - event->at_ms, html);
	buf_append_text(html, " &middot; ");
	html_duration(html, view->now_ms - event->at_ms);
	buf_append_text(html, " ago</time><i></i><span>");
	html_escape(html, bytes_of_text(event->text));
	buf_append_text(html, "</span>\n");
}

static void write_events(const struct admin_view *view, bool shows_all, struct buf *html)
{
	const struct events *events = view->events;
	size_t shown_count = shows_all || events->count < EVENTS_SHOWN_FIRST ? events->count
									     : EVENTS_SHOWN_FIRST;

	buf_append_text(html, "<h2 id=events>Recent events <small>as this server saw them</small>"
			      "</h2><ol class=events>\n");
	for (size_t i = 0; i < shown_count; i++)
		write_event(view, &events->items[i], html);
	buf_append_text(html, "</ol>\n");
	if (shown_count < events->count)
		buf_printf(html, "<p><a href=\"/?events=all#events\">Show all %zu events</a></p>\n",
			   events->count);
}

/* ---- figures ---- */

static void write_figure(const char *name, void (*print)(struct buf *html, uint64_t value),
			 uint64_t value, struct buf *html)
{
	buf_printf(html, "<div><dt>%s<dd>", name);
	print(html, value);
	buf_append_text(html, "</div>\n");
}

static void write_data_check(const struct monitor_data_check *check, struct buf *html)
{
	if (check->is_damaged) {
		buf_append_text(html, "failed");
	} else if (check->age_ms > 0) {
		html_duration(html, check->age_ms);
		buf_append_text(html, " ago");
	} else {
		buf_append_text(html, check->interval_ms > 0 ? "not yet" : "off");
	}
}

static void write_figures(const struct admin_view *view, struct buf *html)
{
	const struct server_stats *stats = &view->monitor.stats;

	buf_append_text(html, "<h2>This server</h2><dl class=\"facts figures\">\n");
	if (view->monitor.mode) {
		/* The root counts twice in srvr, and once here. */
		write_figure("Znodes", html_count, stats->znode_count - 1, html);
		write_figure("Data", html_size, stats->data_size, html);
		write_figure("All sessions", html_count,
			     stats->session_count + stats->local_session_count, html);
		write_figure("Watches", html_count, stats->watch_count, html);
	}
	write_figure("Connections", html_count, view->monitor.connection_count, html);
	buf_append_text(html, "<div><dt>Uptime<dd>");
	html_duration(html, view->monitor.uptime_ms);
	buf_append_text(html, "</div>\n<div><dt>Data check<dd>");
	write_data_check(&view->monitor.data_check, html);
	buf_append_text(html, "</div></dl>\n");
}

void page_overview(const struct admin_view *view, const struct admin_request *request,
		   struct admin_answer *answer)
{
	struct buf *html = &answer->body;

	write_verdict(view, html);
	write_remarks(view, html);
	page_write_members(view, html);
	write_events(view, admin_argument(request, "events") != NULL, html);
	write_figures(view, html);
	page_write_charts(view, html);
}
