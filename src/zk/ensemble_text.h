#ifndef ZK_ENSEMBLE_TEXT_H
#define ZK_ENSEMBLE_TEXT_H

#include <stdint.h>

#include "src/base/buf.h"
#include "src/zk/ensemble.h"

/* The view of an ensemble (zk/ensemble.h) as people and programs read it. */

typedef bool ensemble_filter_fn(const struct ensemble_member *member, const void *data);
/* Writes "server 3" or "servers 1, 2 and 3" for the members that pass, and counts them. */
size_t ensemble_write_servers(struct buf *text, const struct ensemble_view *view,
			      ensemble_filter_fn *filter, const void *data);

/* The grade, the summary, the warnings, the advice and the table of members. */
void ensemble_write_report(struct buf *text, const struct ensemble_view *view);
/* The table, in which "-" stands for what is unknown, and then a line for each warning. */
void ensemble_write_members(struct buf *text, const struct ensemble_view *view);
/* All of it as a JSON object. null stands for what is unknown. */
void ensemble_write_json(struct buf *text, const struct ensemble_view *view);
/* A text of the view in double quotes, as JSON and the labels of Prometheus want it. */
void ensemble_write_quoted(struct buf *text, const char *value);

/* Whether the leadership can move to target now. If not, ret_why gets the reason. */
bool ensemble_can_hand_over(const struct ensemble_view *view, int64_t target,
			    char ret_why[ENSEMBLE_TEXT_SIZE]);

#endif
