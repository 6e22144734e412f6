#include "replica/admin/routes.h"

#include <inttypes.h>
#include <string.h>

#include "replica/admin/commands.h"
#include "replica/admin/page.h"
#include "replica/admin/prometheus.h"
#include "src/zk/ensemble_text.h"

static const char ready_path[] = "/ready";

const char *admin_command_path(const char *command_url, const char *path)
{
	size_t size = strlen(command_url);

	if (strncmp(path, command_url, size) != 0 || (path[size] && path[size] != '/'))
		return NULL;
	/* With admin.commandURL=/ commands and pages are neighbours. */
	if (size == 0 && (!*path || !command_find(path + 1)))
		return NULL;
	return path + size;
}

enum admin_pace admin_pace_of(const char *command_url, const char *path)
{
	const char *name = admin_command_path(command_url, path);
	const struct command *command = name && *name ? command_find(name + 1) : NULL;

	if (strcmp(path, ready_path) == 0 || (command && command->run == command_ruok))
		return ADMIN_URGENT;
	if (command ? command->access == COMMAND_NAMES : page_is_slow(path))
		return ADMIN_SLOW;
	return ADMIN_QUICK;
}

static const char *find_obstacle(const struct admin_view *view)
{
	if (view->is_stopping)
		return "is stopping";
	if (replica_is_serving(view->replica))
		return replica_is_read_only(view->replica)
			       ? "has no quorum, and serves clients that only read"
			       : NULL;
	if (view->monitor.mode)
		return "leads, and serves no clients (leaderServes)";
	return replica_zab(view->replica) ? "looks for a leader" : "is not serving yet";
}

static void answer_ready(const struct admin_view *view, struct admin_answer *answer)
{
	const char *obstacle = find_obstacle(view);

	answer->status = obstacle || view->awaits_voter ? 503 : 200;
	if (obstacle)
		buf_printf(&answer->body, "not ready: this server %s\n", obstacle);
	else if (view->awaits_voter)
		buf_printf(&answer->body,
			   "not ready: server %" PRId64
			   " has not reached this server at its configured address\n",
			   view->awaited_sid);
	else
		buf_append_text(&answer->body, "ready\n");
}

static void refuse(struct admin_answer *answer, int status, const char *text)
{
	answer->status = status;
	buf_append_text(&answer->body, text);
}

static void answer_get(const struct admin_view *view, const struct admin_request *request,
		       struct admin_answer *answer)
{
	if (strcmp(request->path, "/metrics") == 0) {
		answer->type = PROMETHEUS_TYPE;
		prometheus_write(&view->monitor, request, &answer->body);
	} else if (strcmp(request->path, "/status.json") == 0) {
		answer->type = "application/json";
		ensemble_write_json(&answer->body, view->ensemble);
	} else if (strcmp(request->path, ready_path) == 0) {
		answer_ready(view, answer);
	} else if (!page_answer(view, request, answer)) {
		refuse(answer, 404, "There is nothing at this path\n");
	}
}

void admin_answer(const struct admin_view *view, const struct admin_request *request,
		  struct admin_answer *answer)
{
	const char *command = admin_command_path(view->settings.command_url, request->path);

	answer->type = "text/plain; charset=utf-8";
	if (request->method == ADMIN_TRACE) {
		refuse(answer, 403, "TRACE is not allowed\n");
	} else if (request->method == ADMIN_OTHER || (request->method != ADMIN_GET && !command)) {
		admin_add_header(answer, "Allow", "GET, HEAD");
		refuse(answer, 405, "Only GET is allowed here\n");
	} else if (command) {
		command_answer(view, request, command, answer);
	} else {
		answer_get(view, request, answer);
	}
}
