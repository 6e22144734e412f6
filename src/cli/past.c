#include "src/cli/past.h"

#include <stdlib.h>

#include "src/base/local_time.h"
#include "src/zk/code.h"
#include "src/zk/path.h"

void past_begin(struct shell *shell, const struct zk_past_question *question,
		struct past_answer *answer)
{
	struct zk_request request;

	zk_request_past(&request, question);
	session_begin(shell->session, &request, &answer->wire);
}

enum zk_past_status past_wait(struct shell *shell, struct past_answer *answer)
{
	int32_t code = session_wait(shell->session, &answer->wire);

	zk_past_answer_read(code, answer->wire.body, &answer->past);
	return answer->past.status;
}

enum zk_past_status past_ask(struct shell *shell, const struct zk_past_question *question,
			     struct past_answer *answer)
{
	past_begin(shell, question, answer);
	return past_wait(shell, answer);
}

static int print_message(struct shell *shell, const struct past_answer *answer, const char *path)
{
	struct bytes message = answer->past.message;

	return shell_fail(shell, "%s%s%.*s", path ? path : "", path ? ": " : "", message.size,
			  (const char *)message.data);
}

int past_fail(struct shell *shell, const struct past_answer *answer, const char *path)
{
	if (answer->wire.code != ZK_OK && answer->wire.code != ZK_NONODE)
		return shell_fail_code(shell, &answer->wire, path);
	return print_message(shell, answer, path);
}

int past_catch_up(struct shell *shell)
{
	struct zk_request request;
	struct answer answer;
	int status = SHELL_OK;

	zk_request_sync(&request, bytes_of_text("/"));
	if (session_ask(shell->session, &request, &answer) == ZK_NOTREADONLY)
		(void)shell_fail(shell, "This server has no leader, so it may lack recent changes");
	else if (answer.code != ZK_OK)
		status = shell_fail_code(shell, &answer, NULL);
	answer_release(&answer);
	return status;
}

static int fail_when(struct shell *shell)
{
	return shell_fail(shell, "A moment of the past must be " ZK_WHEN_FORMS);
}

int past_resolve(struct shell *shell, const char *when, zxid_t *ret_zxid)
{
	struct zk_past_question question = {.kind = ZK_PAST_RESOLVE};
	struct past_answer answer;
	int status = SHELL_OK;

	if (zk_when_parse(bytes_of_text(when), &question.when) < 0)
		return fail_when(shell);
	if (question.when.kind == ZK_WHEN_LOCAL_TIME)
		question.when =
			(struct zk_when){ZK_WHEN_TIME, local_time_to_wall(question.when.value)};
	if (past_ask(shell, &question, &answer) == ZK_PAST_OK)
		*ret_zxid = answer.past.zxid;
	else
		status = past_fail(shell, &answer, NULL);
	answer_release(&answer.wire);
	return status;
}

static void explain_path(struct shell *shell, struct bytes path)
{
	struct zk_past_question question = {0};
	struct past_answer answer;

	if (zk_past_path_parse(path, &question) < 0) {
		(void)fail_when(shell);
		return;
	}
	if (past_ask(shell, &question, &answer) != ZK_PAST_OK)
		(void)print_message(shell, &answer, NULL);
	answer_release(&answer.wire);
}

void past_explain(struct shell *shell, int32_t code, const char *path)
{
	char *whole;

	if (!path ||
	    (code != ZK_BADARGUMENTS && code != ZK_UNIMPLEMENTED && code != ZK_SYSTEMERROR))
		return;
	whole = session_path(shell->session, path);
	if (bytes_begins_with(bytes_of_text(whole), bytes_of_text(ZK_PAST_AT_PATH "/")))
		explain_path(shell, bytes_of_text(whole));
	free(whole);
}
