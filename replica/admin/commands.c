#include "replica/admin/commands.h"

#include <stdio.h>
#include <string.h>

enum { LINE_SIZE_MAX = 256 };

static const char not_serving[] = "This ZooKeeper instance is not currently serving requests";

/* ---- the table ---- */

/* Commands.java; by their names. */
static const struct command commands[] = {
	{.names = {"configuration", "conf", "config"}, .run = command_configuration},
	{.names = {"connection_stat_reset", "crst"},
	 .run = command_connection_stat_reset,
	 .changes_state = true},
	{.names = {"connections", "cons"}, .run = command_connections, .access = COMMAND_NAMES},
	{.names = {"dirs"}, .run = command_dirs},
	{.names = {"dump"}, .run = command_dump, .access = COMMAND_NAMES},
	{.names = {"environment", "env", "envi"}, .run = command_environment, .is_always = true},
	{.names = {"get_trace_mask", "gtmk"}, .run = command_get_trace_mask, .is_always = true},
	{.names = {"hash"}, .run = command_hash},
	{.names = {"initial_configuration", "icfg"}, .run = command_initial_configuration},
	{.names = {"is_read_only", "isro"}, .run = command_is_read_only},
	{.names = {"last_snapshot", "lsnp"}, .run = command_last_snapshot},
	{.names = {"leader", "lead"}, .run = command_leader},
	{.names = {"monitor", "mntr"},
	 .run = command_monitor,
	 .access = COMMAND_PUBLIC,
	 .is_always = true},
	{.names = {"observer_connection_stat_reset", "orst"},
	 .run = command_observer_connection_stat_reset,
	 .changes_state = true},
	{.names = {"observers", "obsr"}, .run = command_observers},
	{.names = {"restore", "rest"},
	 .run = NULL,
	 .access = COMMAND_SUPER,
	 .changes_state = true,
	 .is_upload = true},
	{.names = {"ruok"}, .run = command_ruok, .access = COMMAND_PUBLIC},
	{.names = {"server_stats", "srvr"}, .run = command_server_stats, .access = COMMAND_PUBLIC},
	{.names = {"set_trace_mask", "stmk"},
	 .run = command_set_trace_mask,
	 .changes_state = true,
	 .is_always = true},
	{.names = {"shed_connections", "shed"},
	 .run = command_shed_connections,
	 .access = COMMAND_LOGIN,
	 .changes_state = true,
	 .json_member = "percentage"},
	{.names = {"snapshot", "snap"},
	 .run = NULL,
	 .access = COMMAND_SUPER,
	 .changes_state = true},
	{.names = {"stat_reset", "srst"}, .run = command_stat_reset, .changes_state = true},
	{.names = {"stats", "stat"}, .run = command_stats, .access = COMMAND_NAMES},
	{.names = {"system_properties", "sysp"},
	 .run = command_system_properties,
	 .is_always = true},
	{.names = {"voting_view"}, .run = command_voting_view},
	{.names = {"watch_summary", "wchs"}, .run = command_watch_summary},
	{.names = {"watches", "wchc"}, .run = command_watches, .access = COMMAND_NAMES},
	{.names = {"watches_by_path", "wchp"},
	 .run = command_watches_by_path,
	 .access = COMMAND_NAMES},
	{.names = {"zabstate"}, .run = command_zabstate, .is_always = true},
};

enum { COMMAND_COUNT = sizeof(commands) / sizeof(commands[0]) };

const struct command *command_at(size_t index)
{
	return index < COMMAND_COUNT ? &commands[index] : NULL;
}

const struct command *command_find(const char *name)
{
	for (size_t i = 0; i < COMMAND_COUNT; i++)
		for (const char *const *at = commands[i].names; *at; at++)
			if (strcmp(*at, name) == 0)
				return &commands[i];
	return NULL;
}

/* ---- who may ---- */

static int check_login(const struct admin_visitor *visitor, struct error *ret_error)
{
	if (visitor->is_known)
		return 200;
	return error_set(ret_error, 401,
			 visitor->has_tried ? "Not authenticated"
					    : "Auth info is missing for the command");
}

static int check_access(const struct command *command, const struct admin_visitor *visitor,
			struct error *ret_error)
{
	if (command->access == COMMAND_SUPER && visitor->is_known && !visitor->is_super)
		return error_set(ret_error, 403,
				 "Not authorized: this command needs the super user");
	if (command->access == COMMAND_SUPER || command->access == COMMAND_LOGIN)
		return check_login(visitor, ret_error);
	if (visitor->has_tried && !visitor->is_known)
		return error_set(ret_error, 401, "Not authenticated");
	if (command->access != COMMAND_PUBLIC && !visitor->is_local && !visitor->is_super)
		return error_set(
			ret_error, 403,
			"Not authorized: from another machine this command needs the super "
			"user");
	if (command->access == COMMAND_NAMES && !visitor->sees_names)
		return error_set(
			ret_error, visitor->is_known ? 403 : 401,
			"Not authorized: clients of this server must authenticate, so this "
			"command needs a login (curl -u super:PASSWORD)");
	return 200;
}

static bool needs_post(const struct command *command)
{
	return command->is_upload || command->json_member;
}

int command_check(const struct command *command, const struct admin_request *request,
		  struct error *ret_error)
{
	int status;

	if (command->changes_state && request->visitor.is_suspect)
		return error_set(
			ret_error, 403,
			"Not authorized: this command changes the server, and another site "
			"could make a browser send it; use curl");
	status = check_access(command, &request->visitor, ret_error);
	if (status != 200)
		return status;
	if (request->method != (needs_post(command) ? ADMIN_POST : ADMIN_GET))
		return error_set(ret_error, 405, "This command needs %s",
				 command->is_upload     ? "POST, with a snapshot"
				 : command->json_member ? "POST, with JSON"
							: "GET");
	return 200;
}

/* ---- answers ---- */

void command_write_end(struct json *json, const char *name, const char *error)
{
	json_text(json, "command", name);
	if (error)
		json_text(json, "error", error);
	else
		json_null(json, "error");
	json_end(json);
}

void command_refuse(const char *name, int status, const char *error, struct admin_answer *answer)
{
	struct json json;

	answer->status = status;
	answer->type = "application/json";
	json_begin(&json, &answer->body);
	command_write_end(&json, name, error);
}

/* What Apache's println writes. */
static void write_list(const struct admin_view *view, struct admin_answer *answer)
{
	answer->type = "text/html; charset=utf-8";
	for (size_t i = 0; i < COMMAND_COUNT; i++)
		buf_printf(&answer->body, "<a href=\"%s/%s\">%s</a>\n<br/>\n",
			   view->settings.command_url, commands[i].names[0], commands[i].names[0]);
}

static void run(const struct command *command, const struct admin_view *view,
		const struct admin_request *request, struct admin_answer *answer)
{
	struct json json;
	struct command_call call = {.view = view,
				    .request = request,
				    .name = command->names[0],
				    .json = &json,
				    .status = 200};

	answer->type = "application/json";
	json_begin(&json, &answer->body);
	command->run(&call);
	answer->status = call.status;
	answer->task = call.task;
	if (!call.task)
		command_write_end(&json, call.name, call.error);
}

void command_answer(const struct admin_view *view, const struct admin_request *request,
		    const char *path, struct admin_answer *answer)
{
	const char *name = *path == '/' ? path + 1 : path;
	const struct command *command = command_find(name);
	char line[LINE_SIZE_MAX];
	struct error why;
	int status;

	if (!*name) {
		write_list(view, answer);
		return;
	}
	if (!command) {
		(void)snprintf(line, sizeof(line), "Unknown command: %s", name); /* or its begin */
		command_refuse(name, 200, line, answer);
		return;
	}
	status = command_check(command, request, &why);
	answer->asks_for_name = status == 401;
	if (status == 405)
		admin_add_header(answer, "Allow", needs_post(command) ? "POST" : "GET, HEAD");
	if (status != 200)
		command_refuse(name, status, why.text, answer);
	else if (!command->is_always && !replica_is_serving(view->replica))
		command_refuse(name, 200, not_serving, answer);
	else
		run(command, view, request, answer);
}
