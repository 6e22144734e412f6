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

/* Say why the question about the user's path has failed. Returns SHELL_FAILED. */
int past_fail(struct shell *shell, const struct past_answer *answer, const char *path);

/* Wait until the server has caught up with the leader, unless it is read-only. A status. */
int past_catch_up(struct shell *shell);

/* The zxid of a WHEN, whose local time is that of this process. A status. */
int past_resolve(struct shell *shell, const char *when, zxid_t *ret_zxid);

/* An ordinary request has failed. If its path is below /zookeeper/at, print the server's reason. */
void past_explain(struct shell *shell, int32_t code, const char *path);

#endif
