#include <inttypes.h>
#include <stdio.h>

#include "replica/admin/access.h"
#include "replica/admin/opcode_names.h"
#include "replica/admin/page.h"
#include "replica/admin/watch_list.h"

enum { ROWS_MAX = 200 };

static void write_rest(struct buf *html, size_t count, const char *what)
{
	if (count > ROWS_MAX)
		buf_printf(html,
			   "<p class=dim>%zu more %s are not shown; "
			   "<code>/commands/</code> has all.</p>\n",
			   count - ROWS_MAX, what);
}

/* ---- connections ---- */

static void write_connection(const struct admin_view *view,
			     const struct admin_connection *connection, struct buf *html)
{
	struct server_connection_stats stats = {0};

	/* A connection that the server has given up already keeps zeros. */
	(void)server_get_connection_stats(replica_server(view->replica), connection->id, &stats);
	buf_printf(html, "<tr><td>%s<td>0x%" PRIx64 "<td>%s<td>", connection->address,
		   (uint64_t)stats.session_id, opcode_short_name(stats.last_opcode));
	if (stats.last_reply_ms > 0)
		buf_printf(html, "%" PRId64 " s ago", (view->now_ms - stats.last_reply_ms) / 1000);
	buf_printf(html,
		   "<td>%" PRIu64 "<td>%" PRIu64 "<td>%" PRId64 " ms<td>%zu<td>%" PRId32 " s\n",
		   stats.packets_received, stats.outstanding, stats.latency_max_ms,
		   stats.watch_count, stats.timeout_ms / 1000);
}

static void write_connections(const struct admin_view *view, struct buf *html)
{
	static const char *const columns[] = {"Client",   "Session", "Last request",    "Answered",
					      "Requests", "Waiting", "Longest latency", "Watches",
					      "Timeout",  NULL};
	struct admin_connection connection;
	const void *at = NULL;
	size_t count = 0;

	buf_append_text(html, "<h2 id=clients>Clients of this server</h2>\n");
	html_begin_table(html, columns);
	while (view->sources->next_connection(view->owner, &at, &connection))
		if (count++ < ROWS_MAX)
			write_connection(view, &connection, html);
	html_end_table(html);
	write_rest(html, count, "connections");
}

/* ---- watches ---- */

static void write_watches(const struct admin_view *view, const struct admin_request *request,
			  struct buf *html)
{
	static const char *const columns[] = {"Path", "Watched by", NULL};
	struct watch_list list;
	size_t path_count = 0;
	bool is_shown = false;

	buf_append_text(html, "<h2 id=watches>Who watches what</h2>\n");
	html_begin_table(html, columns);
	watch_list_init(&list, replica_server(view->replica));
	for (size_t i = 0; i < list.count; i++) {
		if (watch_list_begins_path(&list, i)) {
			is_shown = admin_may_name(view, &request->visitor, list.rows[i].path) &&
				   path_count++ < ROWS_MAX;
			if (is_shown) {
				buf_append_text(html, "<tr><td class=wide>");
				html_text(html, list.rows[i].path);
				buf_append_text(html, "<td class=wide>");
			}
		}
		if (is_shown)
			buf_printf(html, "0x%" PRIx64 " ", (uint64_t)list.rows[i].session_id);
	}
	watch_list_release(&list);
	html_end_table(html);
	write_rest(html, path_count, "paths");
}

void page_sessions(const struct admin_view *view, const struct admin_request *request,
		   struct buf *html)
{
	if (!page_check_access(view, request, html))
		return;
	if (!replica_is_serving(view->replica)) {
		buf_append_text(html, "<p id=clients>This server serves nobody now.</p>\n");
	} else {
		write_connections(view, html);
		write_watches(view, request, html);
	}
}
