#ifndef CLI_PAST_H
#define CLI_PAST_H

#include "src/cli/shell.h"
#include "src/zk/past.h"

/* Questions about the past (src/zk/past.h), as the shell asks them. */
struct past_answer {
	struct answer wire; /* It holds the bytes, and is released by the caller. */
	struct zk_past_answer past;
};

/* As session_begin and session_wait. A failure of the session is ZK_PAST_FAILED. */
void past_begin(struct shell *shell, const struct zk_past_question *question,
		struct past_answer *answer);
enum zk_past_status past_wait(struct shell *shell, struct past_answer *answer);
enum zk_past_status past_ask(struct shell *shell, const struct zk_past_question *question,
			     struct past_answer *answer);

/* The answer of the next other member that has one. *index begins at 0. False at the end. */
bool past_ask_next(struct shell *shell, size_t *index, const struct zk_past_question *question,
		   struct past_answer *answer);

/* As past_wait, but another member answers if this one lacks the moment or the value. */
enum zk_past_status past_wait_any(struct shell *shell, const struct zk_past_question *question,
				  struct past_answer *answer);

/* Say why the question about the user's path has failed. Returns SHELL_FAILED. */
int past_fail(struct shell *shell, const struct past_answer *answer, const char *path);

/* The same, beginning with the server's address if the connect string has several. */
int past_fail_at_member(struct shell *shell, const struct past_answer *answer);

/* Whether the session has failed, so that there is no answer. */
bool past_is_lost(const struct past_answer *answer);

/* Say which member answers, unless it is that of the shell's own session. */
void past_name_member(struct shell *shell);

/* Wait until the server has caught up with the leader, unless it is read-only. A status. */
int past_catch_up(struct shell *shell);

/* Whether the history shows no change at or below a whole path. */
bool past_lacks(struct shell *shell, struct bytes path);

/*
 * The zxid of a WHEN, whose local time is that of this process. The rest of the command runs on a
 * member that has this moment, and if possible no gap after it. A status.
 */
int past_resolve(struct shell *shell, const char *text, zxid_t *ret_zxid, bool *ret_is_unbroken);

/*
 * The first zxid after a WHEN. If this server can't resolve a time, the first millisecond after it.
 * The other result is untouched. A status.
 */
int past_resolve_limit(struct shell *shell, const char *text, zxid_t *ret_zxid, msec_t *ret_ms);

/*
 * If the user's path is below /zookeeper/at/WHEN, resolve WHEN as past_resolve does. All requests
 * use that zxid, and a member that has it, until past_unpin, which also takes a zeroed alias.
 */
void past_pin(struct shell *shell, const char *path, struct session_alias *ret_alias);
void past_unpin(struct shell *shell, struct session_alias *alias);

/* An ordinary request has failed. If its path is below /zookeeper/at, print the server's reason. */
void past_explain(struct shell *shell, int32_t code, const char *path);

#endif
