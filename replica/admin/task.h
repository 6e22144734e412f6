#ifndef ADMIN_TASK_H
#define ADMIN_TASK_H

#include "replica/admin/view.h"

/*
 * An answer whose cost grows with the number of znodes, watches, sessions or connections is made in
 * steps. The page or command writes what it can at once and sets admin_answer.task. The driver then
 * calls admin_continue until the answer is complete, and serves clients in between.
 *
 * A step handles one item. The replica may change between two steps, so a task keeps only copies
 * and cursors that survive a change. The answer is therefore no snapshot: it has each item that
 * existed throughout, and may have those that came or went.
 *
 * A task is embedded in the struct that holds its state.
 */
enum admin_progress {
	ADMIN_MORE,
	ADMIN_DONE,
	ADMIN_LOST, /* the tree or the role ended, so the answer can't be completed */
};

struct admin_task {
	enum admin_progress (*step)(struct admin_task *task, const struct admin_view *view);
	void (*free)(struct admin_task *task);
};

/* Takes one step of answer->task. When none is left, answer->task is NULL. */
void admin_continue(const struct admin_view *view, struct admin_answer *answer);

/* Frees answer->task, if there is one, and makes the answer a 503. */
void admin_abandon(struct admin_answer *answer);

#endif
