/*
 * dump: who lives until when (DumpCommand). Sessions expire where they are tracked, at a leader or
 * a standalone, in buckets of a tick; a learner knows those of its tree, and no time, but that of
 * its local ones. Connections are shown as Apache's factory would let them expire: by what their
 * session has left.
 */
#include "replica/driver/fourletter_dump.h"

#include <stdlib.h>
#include <time.h>

#include "src/base/mem.h"

void fourletter_reset_rows(struct fourletter_listing *listing, size_t count_max)
{
	free(listing->rows);
	listing->rows = mem_alloc((count_max + 1) * sizeof(*listing->rows));
	listing->row_count = listing->row_at = 0;
}

static int compare_rows(const void *a, const void *b)
{
	const struct fourletter_row *one = a, *other = b;

	if (one->due_ms != other->due_ms)
		return one->due_ms < other->due_ms ? -1 : 1;
	return (one->session_id > other->session_id) - (one->session_id < other->session_id);
}

static void sort_rows(struct fourletter_listing *listing)
{
	qsort(listing->rows, listing->row_count, sizeof(*listing->rows), compare_rows);
}

/* ---- sets of rows that expire together: ExpiryQueue.dump ---- */

static bool begins_set(const struct fourletter_listing *listing, size_t at)
{
	return at == 0 || listing->rows[at].due_ms != listing->rows[at - 1].due_ms;
}

static size_t set_size(const struct fourletter_listing *listing, size_t from)
{
	size_t to = from + 1;

	while (to < listing->row_count && !begins_set(listing, to))
		to++;
	return to - from;
}

/* java.util.Date.toString: "Fri Nov 20 20:31:23 UTC 2026" */
static void print_date(struct buf *answer, msec_t wall_ms)
{
	time_t seconds = (time_t)(wall_ms / 1000);
	struct tm local = {0};
	char text[64] = "";

	(void)localtime_r(&seconds, &local); /* a year that is too large stays 1900 */
	(void)strftime(text, sizeof(text), "%a %b %d %H:%M:%S %Z %Y", &local); /* it fits */
	buf_append_text(answer, text);
}

static void begin_sets(struct fourletter_listing *listing, const char *name, struct buf *answer)
{
	size_t set_count = 0;

	sort_rows(listing);
	for (size_t i = 0; i < listing->row_count; i++)
		set_count += begins_set(listing, i);
	buf_printf(answer, "%s Sets (%zu)/(%zu):\n", name, set_count, listing->row_count);
}

/* Return false after the last row. */
static bool print_next_of_sets(struct fourletter_listing *listing,
			       const struct fourletter_view *view, struct buf *answer)
{
	const struct fourletter_row *row = &listing->rows[listing->row_at];
	const struct client_socket *client;

	if (listing->row_at == listing->row_count)
		return false;
	if (begins_set(listing, listing->row_at)) {
		buf_printf(answer, "%zu expire at ", set_size(listing, listing->row_at));
		print_date(answer, view->wall_ms + row->due_ms - view->now_ms);
		buf_append_text(answer, ":\n");
	}
	client = clients_find(view->clients, row->connection);
	if (row->connection == 0)
		buf_printf(answer, "\t0x%llx\n", (unsigned long long)row->session_id);
	else if (client && client->conn)
		buf_printf(answer, "\tip: %s sessionId: 0x%llx\n", conn_peer(client->conn),
			   (unsigned long long)row->session_id);
	listing->row_at++;
	return true;
}

/* The parts of the answer follow from the last to the first, as each one names the next. */

/* ---- connections ---- */

/* ExpiryQueue.roundToNextInterval: the factory looks that often. */
static msec_t next_interval(msec_t due_ms, msec_t interval_ms)
{
	return (due_ms / interval_ms + 1) * interval_ms;
}

static msec_t due_of(const struct fourletter_view *view, const struct client_socket *client,
		     const struct server_connection_stats *stats)
{
	msec_t interval_ms = view->config->sessionless_timeout_ms;
	msec_t heard_ms;

	if (stats->session_id == 0)
		return next_interval(client->opened_ms + interval_ms, interval_ms);
	/* crst forgets the last reply. */
	heard_ms =
		stats->last_reply_ms > client->opened_ms ? stats->last_reply_ms : client->opened_ms;
	return next_interval(heard_ms + stats->timeout_ms, interval_ms);
}

static void step_connections(struct fourletter_listing *listing, const struct fourletter_view *view,
			     struct buf *answer)
{
	if (!print_next_of_sets(listing, view, answer))
		listing->step = NULL;
}

static void begin_connections(struct fourletter_listing *listing,
			      const struct fourletter_view *view, struct buf *answer)
{
	fourletter_reset_rows(listing, view->clients->count);
	for (const struct client_socket *at = clients_first(view->clients); at;
	     at = clients_next(view->clients, at)) {
		struct server_connection_stats stats = {0};

		/* A connection that the server does not know has no session, and keeps zeros. */
		(void)server_get_connection_stats(replica_server(view->replica), at->id, &stats);
		listing->rows[listing->row_count++] = (struct fourletter_row){
			.due_ms = due_of(view, at, &stats),
			.session_id = stats.session_id,
			.connection = at->id,
		};
	}
	buf_append_text(answer, "Connections dump:\n");
	begin_sets(listing, "Connections", answer);
	listing->step = step_connections;
}

/* ---- ephemerals: DataTree.dumpEphemerals ---- */

/* A step lists one session, whose paths together are no larger than a transaction. */
static void step_ephemerals(struct fourletter_listing *listing, const struct fourletter_view *view,
			    struct buf *answer)
{
	const struct tree_session *session;
	session_id_t id;

	if (listing->row_at == listing->row_count) {
		listing->step = begin_connections;
		return;
	}
	id = listing->rows[listing->row_at++].session_id;
	buf_printf(answer, "0x%llx:\n", (unsigned long long)id);
	session = tree_find_session(replica_tree(view->replica), id);
	if (!session)
		return;
	map_for_each (&session->ephemerals, at) {
		struct bytes path = map_entry_key(at);

		buf_append(answer, "\t", 1);
		buf_append(answer, path.data, bytes_size(path));
		buf_append(answer, "\n", 1);
	}
}

static void begin_ephemerals(struct fourletter_listing *listing, const struct fourletter_view *view,
			     struct buf *answer)
{
	const struct tree *tree = replica_tree(view->replica);
	const struct tree_session *session = NULL;
	size_t count = 0;

	while ((session = tree_next_session(tree, session)))
		count += session->ephemerals.count > 0;
	fourletter_reset_rows(listing, count);
	while ((session = tree_next_session(tree, session)))
		if (session->ephemerals.count > 0)
			listing->rows[listing->row_count++] =
				(struct fourletter_row){.session_id = session->id};
	buf_printf(answer, "ephemeral nodes dump:\nSessions with Ephemerals (%zu):\n", count);
	listing->step = step_ephemerals;
}

/* ---- sessions ---- */

static void begin_tracked(struct fourletter_listing *listing, const struct fourletter_view *view,
			  bool is_local, const char *name, struct buf *answer)
{
	const struct session_tracker *tracker = server_sessions(replica_server(view->replica));

	fourletter_reset_rows(listing, tracker->sessions.count);
	map_for_each (&tracker->sessions, at) {
		const struct session *session = map_item(at, const struct session, entry);

		if (!session->closing && session->is_local == is_local)
			listing->rows[listing->row_count++] = (struct fourletter_row){
				.due_ms = session->expiry.key, .session_id = session->id};
	}
	begin_sets(listing, name, answer);
}

static void step_tracked(struct fourletter_listing *listing, const struct fourletter_view *view,
			 struct buf *answer)
{
	if (!print_next_of_sets(listing, view, answer))
		listing->step = begin_ephemerals;
}

/* LearnerSessionTracker.dumpSessions */
static void step_untracked(struct fourletter_listing *listing, const struct fourletter_view *view,
			   struct buf *answer)
{
	const struct tree_session *session;

	if (listing->row_at == listing->row_count) {
		listing->step = begin_ephemerals;
		return;
	}
	session = tree_find_session(replica_tree(view->replica),
				    listing->rows[listing->row_at++].session_id);
	if (session)
		buf_printf(answer, "0x%llx\t%dms\n", (unsigned long long)session->id,
			   session->timeout_ms);
}

static void begin_untracked(struct fourletter_listing *listing, const struct tree *tree,
			    struct buf *answer)
{
	const struct tree_session *at = NULL;

	fourletter_reset_rows(listing, tree_session_count(tree));
	while ((at = tree_next_session(tree, at)))
		if (at->open)
			listing->rows[listing->row_count++] =
				(struct fourletter_row){.session_id = at->id};
	sort_rows(listing);
	buf_printf(answer, "Global Sessions(%zu):\n", listing->row_count);
	listing->step = step_untracked;
}

static bool is_learner(const struct fourletter_view *view)
{
	struct zab_status status;

	if (!replica_zab(view->replica))
		return false;
	zab_get_status(replica_zab(view->replica), &status);
	return status.state != ZAB_LEADING;
}

static bool has_local(const struct fourletter_view *view)
{
	return view->config->local_sessions && replica_zab(view->replica);
}

static void begin_global(struct fourletter_listing *listing, const struct fourletter_view *view,
			 struct buf *answer)
{
	if (is_learner(view)) {
		begin_untracked(listing, replica_tree(view->replica), answer);
		return;
	}
	begin_tracked(listing, view, false, has_local(view) ? "Global Session" : "Session", answer);
	listing->step = step_tracked;
}

static void step_local(struct fourletter_listing *listing, const struct fourletter_view *view,
		       struct buf *answer)
{
	if (!print_next_of_sets(listing, view, answer))
		listing->step = begin_global;
}

void fourletter_dump(struct fourletter_listing *listing, const struct fourletter_view *view,
		     struct buf *answer)
{
	buf_append_text(answer, "SessionTracker dump:\n");
	if (has_local(view))
		begin_tracked(listing, view, true, "Local Session", answer);
	listing->step = has_local(view) ? step_local : begin_global;
}
