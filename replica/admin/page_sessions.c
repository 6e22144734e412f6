/*
 * The page /sessions: the clients of this server, in the order that sort=ORDER names, and the first
 * of their watches. A task ranks the connections, writes them, and then walks the watches.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "replica/admin/access.h"
#include "replica/admin/page.h"
#include "replica/admin/ranking.h"
#include "replica/admin/task.h"
#include "src/base/mem.h"
#include "src/zk/opcode.h"

enum {
	USERS_SHOWN_MAX = 3,
	USER_SHOWN_MAX = 80,
	PATHS_SHOWN_MAX = 100,
	PATH_SHOWN_MAX = 200,
	WATCHERS_SHOWN_MAX = 4,
	/* The page reloads itself, so it must stay cheap however many watches there are. */
	WATCHES_VISITED_MAX = 20000,
};

enum order { BY_RATE, BY_EPHEMERALS, BY_WATCHES, BY_LATENCY, BY_CLIENT, ORDER_COUNT };
static const char *const orders[] = {"rate", "ephemerals", "watches", "latency", "client"};

enum { CLIENT, USER, RATE, EPHEMERALS, WATCHES, PENDING, LATENCY, LAST, TIMEOUT };
static const char *const columns[] = {
	"Client and session", "User",         "#Requests/s",  "#Ephemerals", "#Watches",
	"#Pending",           "#Max latency", "Last request", "#Timeout",    NULL};

struct row {
	uint64_t weight; /* the heaviest row comes first; equal ones go by address */
	struct server_connection_stats stats;
	size_t ephemeral_count;
	connection_id_t id;
	bool is_secure;
	char address[80];
};

struct listing {
	struct admin_task task;
	const struct admin_visitor *visitor;
	struct buf *html;
	enum { RANKING, WRITING, WATCHING } phase;
	enum order order;
	size_t connection_at;
	struct ranking ranking;
	size_t written_count;
	const struct admin_view *view; /* during a step of the walk */
	struct watch_walk walk;
	size_t visited_count;
	size_t path_count;    /* that are shown */
	size_t watcher_count; /* of the last path, if that is shown; else 0 */
	bool is_full;         /* there is more than the table shows */
};

/* ---- connections ---- */

static int compare_rows(const void *a, const void *b)
{
	const struct row *one = a, *other = b;

	if (one->weight != other->weight)
		return one->weight > other->weight ? -1 : 1;
	return strcmp(one->address, other->address);
}

static uint64_t weigh(const struct row *row, enum order order)
{
	const uint64_t weights[ORDER_COUNT] = {[BY_RATE] = row->stats.requests_per_minute,
					       [BY_EPHEMERALS] = row->ephemeral_count,
					       [BY_WATCHES] = row->stats.watch_count,
					       [BY_LATENCY] = (uint64_t)row->stats.latency_max_ms};

	return weights[order];
}

static void rank_connection(struct listing *listing, const struct admin_view *view,
			    const struct admin_connection *connection)
{
	struct row row = {.id = connection->id, .is_secure = connection->is_secure};
	const struct tree_session *session;

	if (!server_get_connection_stats(replica_server(view->replica), row.id, &row.stats))
		return;
	session = tree_find_session(replica_tree(view->replica), row.stats.session_id);
	row.ephemeral_count = session ? session->ephemerals.count : 0;
	row.weight = weigh(&row, listing->order);
	(void)snprintf(row.address, sizeof(row.address), "%s", connection->address); /* it fits */
	ranking_offer(&listing->ranking, &row, sizeof(row));
}

static void write_users(const struct admin_view *view, connection_id_t connection, struct buf *html)
{
	struct auth_ids ids = server_connection_ids(replica_server(view->replica), connection);
	struct auth_id id;
	size_t count = 0;

	for (size_t at = 0; count < USERS_SHOWN_MAX && auth_ids_next(&ids, &at, &id);) {
		struct bytes user = auth_user(view->settings.auth, &id);

		if (bytes_size(user) == 0 || bytes_equal_text(id.scheme, "ip"))
			continue;
		buf_append_text(html, "<div class=wide>");
		html_short_text(html, user, USER_SHOWN_MAX);
		buf_append_text(html, " <span class=dim>");
		html_text(html, id.scheme);
		buf_append_text(html, "</span></div>");
		count++;
	}
	if (count == 0)
		buf_append_text(html, "<span class=dim>anonymous</span>");
}

static void write_rate(uint64_t per_minute, struct buf *html)
{
	if (per_minute == 0 || per_minute >= 600)
		html_count(html, per_minute / 60);
	else if (per_minute < 6)
		buf_append_text(html, "&lt; 0.1");
	else
		buf_printf(html, "%" PRIu64 ".%" PRIu64, per_minute / 60, per_minute / 6 % 10);
}

static void write_last_request(const struct admin_view *view,
			       const struct server_connection_stats *stats, struct buf *html)
{
	const char *name = zk_opcode_name(stats->last_opcode);

	if (stats->last_reply_ms <= 0 || !name)
		return;
	buf_printf(html, "%s <span class=dim>", name);
	html_duration(html, view->now_ms - stats->last_reply_ms);
	buf_append_text(html, " ago</span>");
}

static void write_count(int column, uint64_t count, struct buf *html)
{
	html_cell(html, columns[column]);
	html_count(html, count);
}

static void write_row(const struct admin_view *view, const struct row *row, struct buf *html)
{
	buf_append_text(html, "<tr><td>");
	html_text(html, bytes_of_text(row->address));
	if (row->is_secure)
		buf_append_text(html, " <span class=\"pill unknown\">TLS</span>");
	if (row->stats.session_id != 0)
		buf_printf(html, "<small><code>0x%" PRIx64 "</code></small>",
			   (uint64_t)row->stats.session_id);
	else
		buf_append_text(html, "<small>no session yet</small>");
	html_cell(html, columns[USER]);
	write_users(view, row->id, html);
	html_cell(html, columns[RATE]);
	write_rate(row->stats.requests_per_minute, html);
	write_count(EPHEMERALS, row->ephemeral_count, html);
	write_count(WATCHES, row->stats.watch_count, html);
	write_count(PENDING, row->stats.outstanding, html);
	write_count(LATENCY, (uint64_t)row->stats.latency_max_ms, html);
	buf_append_text(html, " ms");
	html_cell(html, columns[LAST]);
	write_last_request(view, &row->stats, html);
	write_count(TIMEOUT, (uint64_t)row->stats.timeout_ms / 1000, html);
	buf_append_text(html, " s\n");
}

static void begin_connections(const struct listing *listing, struct buf *html)
{
	buf_append_text(html, "<h2 id=clients>Clients of this server <small>");
	html_count_of(html, listing->ranking.offered_count, "connection");
	if (listing->ranking.offered_count > listing->ranking.count)
		buf_printf(html, ", the first %zu shown", listing->ranking.count);
	buf_append_text(html, " &middot; rates of the last minute</small></h2>\n"
			      "<div class=tools><span class=dim>Sort by</span>");
	for (enum order order = 0; order < ORDER_COUNT; order++)
		buf_printf(html, "<a href=\"/sessions?sort=%s\"%s>%s</a>", orders[order],
			   order == listing->order ? " aria-current=true" : "", orders[order]);
	buf_append_text(html, "</div>\n");
	html_begin_table(html, columns);
}

/* ---- watches ---- */

static void end_path(struct listing *listing, const char *at_least)
{
	if (listing->watcher_count > WATCHERS_SHOWN_MAX)
		buf_printf(listing->html, " <span class=dim>and %s%zu more</span>", at_least,
			   listing->watcher_count - WATCHERS_SHOWN_MAX);
	listing->watcher_count = 0;
}

/* False: the path is not shown. */
static bool begin_path(struct listing *listing, struct bytes path)
{
	end_path(listing, "");
	if (!admin_may_name(listing->view, listing->visitor, path))
		return false;
	listing->is_full = listing->path_count++ == PATHS_SHOWN_MAX;
	if (listing->is_full)
		return false;
	buf_append_text(listing->html, "\n<tr><td class=wide>");
	html_short_text(listing->html, path, PATH_SHOWN_MAX);
	buf_append_text(listing->html, "<td class=wide data-label=\"Watched by\">");
	return true;
}

static void write_watch(void *data, struct bytes path, const struct watcher *watcher, bool is_first)
{
	struct listing *listing = data;
	const struct admin_view *view = listing->view;
	struct admin_connection connection;

	if (is_first ? !begin_path(listing, path) : listing->watcher_count == 0)
		return;
	if (++listing->watcher_count > WATCHERS_SHOWN_MAX)
		return;
	if (!is_first)
		buf_append_text(listing->html, ", ");
	if (view->sources->find_connection(view->owner, server_watcher_connection(watcher),
					   &connection))
		html_text(listing->html, bytes_of_text(connection.address));
	else
		buf_append_text(listing->html, "a closed connection");
}

static void begin_watches(struct listing *listing, struct watches *watches)
{
	static const char *const watch_columns[] = {"Path", "Watched by", NULL};

	buf_append_text(listing->html, "<h2 id=watches>Who watches what <small>data watches on ");
	html_count_of(listing->html, watches_count_data(watches).path_count, "path");
	buf_append_text(listing->html, "</small></h2>\n");
	html_begin_table(listing->html, watch_columns);
	watch_walk_begin(&listing->walk, watches, WATCH_BY_PATH);
}

static enum admin_progress step_watches(struct listing *listing, const struct admin_view *view)
{
	listing->view = view;
	listing->is_full |= listing->visited_count++ == WATCHES_VISITED_MAX;
	if (!listing->is_full && watch_walk_step(&listing->walk, write_watch, listing))
		return ADMIN_MORE;
	if (listing->walk.is_cut)
		return ADMIN_LOST;
	end_path(listing, listing->is_full ? "at least " : "");
	html_end_table(listing->html);
	if (listing->is_full)
		buf_printf(listing->html,
			   "<p>These are the oldest; <a href=\"%s/watches_by_path\">"
			   "watches_by_path</a> has all.</p>\n",
			   view->settings.command_url);
	page_end(view, listing->html);
	return ADMIN_DONE;
}

/* ---- the task ---- */

static enum admin_progress step(struct admin_task *task, const struct admin_view *view)
{
	struct listing *listing = list_item(task, struct listing, task);
	struct admin_connection connection;

	if (!replica_is_serving(view->replica))
		return ADMIN_LOST;
	if (listing->phase == WATCHING)
		return step_watches(listing, view);
	if (listing->phase == RANKING &&
	    view->sources->next_connection(view->owner, &listing->connection_at, &connection)) {
		rank_connection(listing, view, &connection);
	} else if (listing->phase == RANKING) {
		begin_connections(listing, listing->html);
		listing->phase = WRITING;
	} else if (listing->written_count < listing->ranking.count) {
		write_row(view, listing->ranking.rows[listing->written_count++], listing->html);
	} else {
		html_end_table(listing->html);
		begin_watches(listing, server_watches(replica_server(view->replica)));
		listing->phase = WATCHING;
	}
	return ADMIN_MORE;
}

static void free_listing(struct admin_task *task)
{
	struct listing *listing = list_item(task, struct listing, task);

	watch_walk_end(&listing->walk);
	ranking_release(&listing->ranking);
	free(listing);
}

void page_sessions(const struct admin_view *view, const struct admin_request *request,
		   struct admin_answer *answer)
{
	struct listing *listing;

	if (!page_check_access(view, request, &answer->body))
		return;
	if (!replica_is_serving(view->replica)) {
		buf_append_text(&answer->body, "<p class=notice id=clients>This server serves no "
					       "clients now.</p>\n");
		return;
	}
	listing = mem_zalloc(sizeof(*listing));
	listing->task = (struct admin_task){.step = step, .free = free_listing};
	listing->visitor = &request->visitor;
	listing->html = &answer->body;
	listing->order = admin_choice(request, "sort", orders, ORDER_COUNT);
	ranking_init(&listing->ranking, compare_rows);
	answer->task = &listing->task;
}
