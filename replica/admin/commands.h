#ifndef ADMIN_COMMANDS_H
#define ADMIN_COMMANDS_H

#include "replica/admin/json.h"
#include "replica/admin/view.h"
#include "src/base/error.h"

/*
 * The commands of Apache's AdminServer (Commands): GET COMMAND_URL/NAME is answered in JSON, with
 * the same fields.
 */
struct command_call {
	const struct admin_view *view;
	const struct admin_request *request;
	const char *name;
	struct json *json;
	struct admin_task *task; /* set by a command whose answer is made in steps */
	int status;              /* of the answer; 200 at first */
	const char *error;       /* what is wrong, if anything is; said behind the rest */
	char text[160];          /* room for it */
};

enum command_access {
	COMMAND_LOCAL,  /* for this machine and for super */
	COMMAND_PUBLIC, /* for everybody */
	COMMAND_NAMES,  /* it shows paths, sessions or clients: admin_visitor.sees_names */
	COMMAND_LOGIN,  /* it needs a login, and checks the permissions itself */
	COMMAND_SUPER,
};

struct command {
	const char
		*names[4]; /* the first is its own, the others are short forms; NULL behind them */
	void (*run)(struct command_call *call);
	enum command_access access;
	bool changes_state;      /* refused to a browser that another site may have sent */
	bool is_always;          /* answered by a server that serves nobody, too */
	bool is_upload;          /* POST, and no other way */
	const char *json_member; /* likewise, with a JSON object that has this member; or NULL */
};

/* By any of its names; NULL: there is none. */
const struct command *command_find(const char *name);
/* In the order of their names; NULL behind the last. */
const struct command *command_at(size_t index);

/*
 * May the visitor have the answer? 200; or the status to refuse with, and why in *ret_error. What
 * comes by another method than its own is refused, too.
 */
int command_check(const struct command *command, const struct admin_request *request,
		  struct error *ret_error);

/* The answer to a path below COMMAND_URL: "/ruok", or "" and "/" for the list of all. */
void command_answer(const struct admin_view *view, const struct admin_request *request,
		    const char *path, struct admin_answer *answer);

/* {"command" : name, "error" : error}: the answer of one that could not run. */
void command_refuse(const char *name, int status, const char *error, struct admin_answer *answer);

/* The last two fields of every answer, and its end. */
void command_write_end(struct json *json, const char *name, const char *error);

/* Reads the body of shed_connections. Returns NULL, or what is wrong with it. */
const char *command_read_percentage(const struct admin_request *request, int64_t *ret_percentage);

/* commands_*.c, for the table. */
void command_configuration(struct command_call *call);
void command_dirs(struct command_call *call);
void command_environment(struct command_call *call);
void command_get_trace_mask(struct command_call *call);
void command_hash(struct command_call *call);
void command_initial_configuration(struct command_call *call);
void command_is_read_only(struct command_call *call);
void command_last_snapshot(struct command_call *call);
void command_leader(struct command_call *call);
void command_monitor(struct command_call *call);
void command_observers(struct command_call *call);
void command_ruok(struct command_call *call);
void command_server_stats(struct command_call *call);
void command_set_trace_mask(struct command_call *call);
void command_system_properties(struct command_call *call);
void command_voting_view(struct command_call *call);
void command_zabstate(struct command_call *call);

void command_connections(struct command_call *call);
void command_connection_stat_reset(struct command_call *call);
void command_dump(struct command_call *call);
void command_observer_connection_stat_reset(struct command_call *call);
void command_shed_connections(struct command_call *call);
void command_stat_reset(struct command_call *call);
void command_stats(struct command_call *call);
void command_watch_summary(struct command_call *call);
void command_watches(struct command_call *call);
void command_watches_by_path(struct command_call *call);

#endif
