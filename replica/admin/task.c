#include "replica/admin/task.h"

static void end_task(struct admin_answer *answer)
{
	answer->task->free(answer->task);
	answer->task = NULL;
}

void admin_continue(const struct admin_view *view, struct admin_answer *answer)
{
	enum admin_progress progress = answer->task->step(answer->task, view);

	if (progress == ADMIN_LOST)
		admin_abandon(answer);
	else if (progress == ADMIN_DONE || answer->body.error)
		end_task(answer);
}

void admin_abandon(struct admin_answer *answer)
{
	if (answer->task)
		end_task(answer);
	answer->status = 503;
	answer->type = "text/plain; charset=utf-8";
	buf_reset(&answer->body);
	buf_append_text(&answer->body, "This server changed its role or is stopping; try again\n");
}
