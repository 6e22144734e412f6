#ifndef ADMIN_ROUTES_H
#define ADMIN_ROUTES_H

#include "replica/admin/view.h"

/*
 * What is served over HTTP:
 *
 *	/commands/NAME	the commands of Apache's AdminServer (commands.h); admin.commandURL
 *	/metrics	for Prometheus (prometheus.h)
 *	/		pages for people (page.h)
 *	/ready		200 while clients can read and write here, else 503, with the reason
 */
void admin_answer(const struct admin_view *view, const struct admin_request *request,
		  struct admin_answer *answer);

/* What stands behind COMMAND_URL in path; NULL: the path is not below it. */
const char *admin_command_path(const char *command_url, const char *path);

/* Each kind waits in a queue of its own, so that a slow page delays no probe and no scrape. */
enum admin_pace admin_pace_of(const char *command_url, const char *path);

#endif
