#ifndef ADMIN_WATCH_LIST_H
#define ADMIN_WATCH_LIST_H

#include <stdbool.h>
#include <stddef.h>

#include "replica/server/server.h"

/* The watches of the data table alone, as Apache's wchs, wchc and wchp tell it. */
struct watch_row {
	session_id_t session_id;
	struct bytes path; /* the table's */
	size_t order;
};

struct watch_list {
	struct watch_row *rows;
	size_t count;
	size_t count_max;
};

/* By path, or by session. */
void watch_list_init(struct watch_list *list, struct server *server);
void watch_list_init_by_session(struct watch_list *list, struct server *server);
void watch_list_release(struct watch_list *list);

/* Is the row the first of its path, or of its session? */
bool watch_list_begins_path(const struct watch_list *list, size_t at);
bool watch_list_begins_session(const struct watch_list *list, size_t at);

/* What wchs tells. */
struct watch_summary {
	size_t session_count;
	size_t path_count;
	size_t watch_count;
};
void watch_summarize(struct server *server, struct watch_summary *ret_summary);

#endif
