#ifndef CLI_SHELL_H
#define CLI_SHELL_H

#include "src/cli/profile.h"
#include "src/cli/session.h"
#include "src/cli/settings.h"
#include "src/cli/words.h"
#include "src/zk/grants.h"

/*
 * The shell between its commands (cli/command.h) and its input: one session at a time, where output
 * goes, what was typed, and the status of the last command, which is the program's in the end.
 */
enum { SHELL_OK = 0, SHELL_FAILED = 1, SHELL_UNKNOWN = 3, SHELL_NO_COMMAND = 127 };

/* Lines that history and redo know; those before are forgotten. */
enum { SHELL_HISTORY_MAX = 10000 };

/* The grant that the running command needs, to explain a refusal (rights.h). */
struct shell_need {
	enum zk_right right;
	bool is_at_parent;
	char *refused_path; /* whole; "" if the request had none; NULL without a refusal */
};

struct shell {
	struct loop loop;
	const struct settings *settings;
	struct config_file config, skipped_config;
	/* Each profile is made at its first use, because its files may be pipes. */
	struct profile *with_config, *without_config;
	const struct profile *profile;   /* the one for server */
	bool has_explained_setup;        /* after a failure with that server */
	char *server;                    /* the connect string */
	struct session *session;         /* NULL: there never was one */
	struct member_sessions *members; /* of the running command (members.h), or NULL */
	struct multi *multi;             /* while its lines are read (multi.h), or NULL */
	bool may_write;                  /* false: skipped_config may be for other servers */
	struct shell_need need;
	bool prints_watches;
	bool has_ephemerals; /* a znode was made that ends with the session */
	bool is_ended;       /* by quit */
	int status;

	char *history[SHELL_HISTORY_MAX]; /* line n is at n modulo the maximum */
	size_t line_count;                /* the number of the line that is next */

	/* For the line editor: an event is about to be printed, and was printed. Or NULL. */
	void (*on_event_begins)(void *data);
	void (*on_event_ends)(void *data);
	void *data;
	struct buf out; /* what shell_print prints next */
	bool is_terminal;
	msec_t tick_ms, progress_ms; /* when shell_show_progress last acted, and last printed */
	bool has_progress_line;
};

int shell_init(struct shell *shell, const struct settings *settings);
/* The session is closed, but for one with ephemeral znodes that ends without a quit. */
void shell_release(struct shell *shell);

/* Read the configuration and choose the first servers, without connecting. Returns a status. */
int shell_configure(struct shell *shell);
/* Explains a mistyped connect string. Such a string may hold a password, and is not to be shown. */
int shell_check_servers(struct shell *shell, const char *server);

/* A further session, with what connect would send to these servers. NULL after a message. */
struct session *shell_open_other(struct shell *shell, const char *server);
/* End the session there is, and begin one with these servers; NULL: with the same. A status. */
int shell_connect(struct shell *shell, const char *server);
/*
 * A connect has failed, and the next lines are not meant for the former servers. A script ends. A
 * terminal loses its session, because its lines may have been pasted.
 */
void shell_leave_servers(struct shell *shell);

bool shell_is_comment(struct bytes line);
/* Run a line, and remember it. */
void shell_run_line(struct shell *shell, struct bytes line);
/* Run a command; it is no line of the history. */
void shell_run(struct shell *shell, const struct words *words);
/* In the history, this line was another one (redo). */
void shell_set_line(struct shell *shell, const char *line);
/* "[zk: host:2181(CONNECTED) 7] ", for the caller to free. */
char *shell_prompt(const struct shell *shell);
/* Line n of the history; NULL: it is not known (any more). */
const char *shell_line(const struct shell *shell, long number);

/* ---- for commands ---- */

/* Print what is in shell->out, and empty it. */
void shell_print(struct shell *shell);

/*
 * Now and then, print "VERB 5 of at least 9 znodes" on standard error, and keep the sessions alive.
 * On a terminal, any other output and the end of the command remove that line.
 */
void shell_show_progress(struct shell *shell, const char *verb, size_t count, size_t known_count);
void shell_end_progress(struct shell *shell);

/* A sentence for standard error; returns SHELL_FAILED. */
int shell_fail(struct shell *shell, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* The same for a result of the server's, about the path as the user names it (or NULL). */
int shell_fail_code(struct shell *shell, const struct answer *answer, const char *path);

/*
 * The whole path of what the user calls path, for the caller to free; NULL, once it was said that
 * there is no such path.
 */
char *shell_path(struct shell *shell, const char *path);

/* Read the znode with ask, such as session_ask, and report a failure. Returns a status. */
typedef int32_t shell_ask_fn(struct session *session, struct zk_request *request,
			     struct answer *answer);
int shell_require_znode(struct shell *shell, const char *path, bool watches, shell_ask_fn *ask);
#endif
