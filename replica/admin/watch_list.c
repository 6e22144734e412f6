#include "replica/admin/watch_list.h"

#include <stdlib.h>

#include "src/base/mem.h"

/* The data table comes first, so its watches are those visited first. */
static void take_watch(void *data, struct bytes path, const struct watcher *watcher)
{
	struct watch_list *list = data;

	if (list->count == list->count_max)
		return;
	list->rows[list->count] = (struct watch_row){
		.session_id = server_watcher_session(watcher), .path = path, .order = list->count};
	list->count++;
}

void watch_list_init(struct watch_list *list, struct server *server)
{
	const struct watches *watches = server_watches(server);

	*list = (struct watch_list){.count_max = watches->tables[WATCH_DATA].watch_count};
	list->rows = mem_alloc((list->count_max + 1) * sizeof(*list->rows));
	watches_visit(watches, take_watch, list);
}

static int compare_sessions(const void *a, const void *b)
{
	const struct watch_row *one = a, *other = b;

	if (one->session_id != other->session_id)
		return one->session_id < other->session_id ? -1 : 1;
	return one->order < other->order ? -1 : one->order > other->order;
}

void watch_list_init_by_session(struct watch_list *list, struct server *server)
{
	watch_list_init(list, server);
	qsort(list->rows, list->count, sizeof(*list->rows), compare_sessions);
}

void watch_list_release(struct watch_list *list)
{
	free(list->rows);
}

bool watch_list_begins_path(const struct watch_list *list, size_t at)
{
	return at == 0 || !bytes_equal(list->rows[at].path, list->rows[at - 1].path);
}

bool watch_list_begins_session(const struct watch_list *list, size_t at)
{
	return at == 0 || list->rows[at].session_id != list->rows[at - 1].session_id;
}

void watch_summarize(struct server *server, struct watch_summary *ret_summary)
{
	struct watch_list list;
	size_t session_count = 0;

	watch_list_init_by_session(&list, server);
	for (size_t i = 0; i < list.count; i++)
		session_count += watch_list_begins_session(&list, i);
	*ret_summary = (struct watch_summary){
		.session_count = session_count,
		.path_count = server_watches(server)->tables[WATCH_DATA].paths.count,
		.watch_count = list.count,
	};
	watch_list_release(&list);
}
