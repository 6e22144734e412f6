#include "src/cli/past_log.h"

static int visit_page(const struct past_log *log, const struct zk_past_log *page,
		      past_log_visit *visit, void *data)
{
	struct zk_past_change change;
	int status = SHELL_OK;

	for (size_t at = 0;
	     status == SHELL_OK && zk_past_changes_next(&page->changes, &at, &change);)
		status = change.zxid < log->first_zxid ? PAST_LOG_STOP : visit(&change, data);
	return status;
}

static bool knows(struct shell *shell, zxid_t zxid)
{
	const struct zk_past_question question = {.kind = ZK_PAST_RESOLVE,
						  .when = {ZK_WHEN_ZXID, zxid}};
	struct past_answer answer;
	bool is_known = past_ask(shell, &question, &answer) == ZK_PAST_OK;

	answer_release(&answer.wire);
	return is_known;
}

int past_log_walk(struct shell *shell, struct past_log *log, past_log_visit *visit, void *data)
{
	struct zk_past_question question = {
		.kind = ZK_PAST_LOG,
		.path = log->path,
		.is_recursive = log->is_recursive,
		.cursor = log->last_zxid ? zk_past_after(log->last_zxid) : ZK_PAST_NEWEST,
	};
	int status = SHELL_OK;

	log->has_missed = false;
	while (status == SHELL_OK && !log->has_missed && question.cursor.zxid >= log->first_zxid) {
		struct past_answer answer;
		enum zk_past_status result = past_ask(shell, &question, &answer);

		if (result == ZK_PAST_OK)
			status = visit_page(log, &answer.past.log, visit, data);
		else if (result == ZK_PAST_UNSUPPORTED || result == ZK_PAST_OUT_OF_SPAN)
			log->has_missed = true;
		else
			status = past_fail(shell, &answer, NULL);
		if (status == SHELL_OK && answer.past.log.is_complete) {
			log->has_missed = log->first_zxid && !knows(shell, log->first_zxid - 1);
			status = PAST_LOG_STOP;
		}
		question.cursor = answer.past.log.next;
		answer_release(&answer.wire);
	}
	return status == PAST_LOG_STOP ? SHELL_OK : status;
}
