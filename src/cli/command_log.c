/* log lists the changes of a path. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "src/cli/command.h"
#include "src/cli/diff.h"
#include "src/cli/past.h"
#include "src/zk/code.h"
#include "src/zk/opcode.h"
#include "src/zk/path.h"

/* ---- log -p ---- */

static struct bytes text_of(const struct past_answer *answer, int32_t parts, struct buf *memory)
{
	if (answer->past.status != ZK_PAST_OK)
		return bytes_of("", 0);
	if (parts == ZK_PAST_DATA)
		return answer->past.znode.data;
	zk_acls_format_masked(memory, &answer->past.znode.acls);
	return buf_bytes(memory);
}

static void write_difference(struct buf *out, const struct past_answer sides[2], int32_t parts)
{
	struct buf memory[2];
	struct bytes texts[2];

	for (int i = 0; i < 2; i++) {
		struct bytes why = sides[i].past.message;

		if (sides[i].past.status != ZK_PAST_OK && sides[i].past.status != ZK_PAST_NONODE) {
			buf_printf(out, "(%.*s)\n", why.size, (const char *)why.data);
			return;
		}
	}
	for (int i = 0; i < 2; i++) {
		buf_init(&memory[i], SIZE_MAX);
		texts[i] = text_of(&sides[i], parts, &memory[i]);
	}
	if (show_is_text(texts[0]) && show_is_text(texts[1]))
		diff_write(out, texts[0], texts[1]);
	else if (!bytes_equal(texts[0], texts[1]))
		buf_append_text(out, "(Binary values differ)\n");
	for (int i = 0; i < 2; i++)
		buf_release(&memory[i]);
}

/* The znode before and after the whole transaction. */
static int write_patch(struct shell *shell, const struct zk_past_change *change)
{
	struct zk_past_question question = {
		.kind = ZK_PAST_ZNODE,
		.path = change->path,
		.parts = change->opcode == ZK_OP_SET_ACL ? ZK_PAST_ACL : ZK_PAST_DATA,
	};
	struct past_answer sides[2];
	int status = SHELL_OK;

	for (int i = 0; i < 2; i++) {
		question.when = (struct zk_when){ZK_WHEN_ZXID, change->zxid - 1 + i};
		past_begin(shell, &question, &sides[i]);
	}
	for (int i = 0; i < 2; i++)
		if (past_wait(shell, &sides[i]) == ZK_PAST_FAILED && status == SHELL_OK)
			status = past_fail(shell, &sides[i], NULL);
	if (status == SHELL_OK)
		write_difference(&shell->out, sides, question.parts);
	for (int i = 0; i < 2; i++)
		answer_release(&sides[i].wire);
	return status;
}

/* ---- log ---- */

static void write_known(struct buf *out, const char *word, struct bytes text)
{
	if (bytes_size(text) > 0)
		buf_printf(out, " %s %.*s", word, text.size, (const char *)text.data);
}

static void write_change(struct shell *shell, const struct zk_past_change *change)
{
	struct bytes path = session_path_inside(shell->session, change->path);
	struct buf *out = &shell->out;

	buf_printf(out, "0x%" PRIx64 " ", (uint64_t)change->zxid);
	zk_when_format_time(out, change->time_ms);
	buf_printf(out, " %-7s ", zk_opcode_name(change->opcode));
	if (change->size >= 0)
		buf_printf(out, "%7" PRId32, change->size);
	else
		buf_printf(out, "%7s", "-");
	buf_printf(out, " %.*s by ", path.size, (const char *)path.data);
	if (change->session_id != 0)
		buf_printf(out, "session 0x%" PRIx64, (uint64_t)change->session_id);
	else
		buf_append_text(out, "the server");
	write_known(out, "from", change->address);
	write_known(out, "as", change->ids);
	buf_append_text(out, "\n");
}

static int print_page(struct shell *shell, const struct zk_past_log *log, bool has_patches)
{
	struct zk_past_change change, previous = {0};
	int status = SHELL_OK;

	for (size_t at = 0; status == SHELL_OK && zk_past_changes_next(&log->changes, &at, &change);
	     previous = change) {
		write_change(shell, &change);
		if (has_patches &&
		    !(change.zxid == previous.zxid && bytes_equal(change.path, previous.path)))
			status = write_patch(shell, &change);
		shell_print(shell);
	}
	return status;
}

/* The server would leave out all changes, which looks as if there were none. */
static int check_readable(struct shell *shell, const char *path, struct bytes whole)
{
	struct zk_request request;
	struct answer answer;
	int status = SHELL_OK;

	zk_request_exists(&request, whole, false);
	if (session_ask(shell->session, &request, &answer) == ZK_NOAUTH)
		status = shell_fail_code(shell, &answer, path);
	answer_release(&answer);
	return status;
}

int command_log(struct shell *shell, const struct arguments *arguments)
{
	const char *path = arguments->operands[0];
	char *whole = shell_path(shell, path);
	struct zk_past_question question = {
		.kind = ZK_PAST_LOG,
		.path = bytes_of_text(whole),
		.is_recursive = arguments_have(arguments, "R"),
		.cursor = ZK_PAST_NEWEST,
	};
	int status = whole ? past_catch_up(shell) : SHELL_FAILED;
	bool is_complete = false;

	if (status == SHELL_OK)
		status = check_readable(shell, path, question.path);
	while (status == SHELL_OK && !is_complete && !ferror(stdout)) {
		struct past_answer answer;

		if (past_ask(shell, &question, &answer) == ZK_PAST_OK)
			status =
				print_page(shell, &answer.past.log, arguments_have(arguments, "p"));
		else
			status = past_fail(shell, &answer, NULL);
		question.cursor = answer.past.log.next;
		is_complete = answer.past.log.is_complete;
		if (is_complete) /* The message names the span. */
			(void)past_fail(shell, &answer, NULL);
		answer_release(&answer.wire);
	}
	free(whole);
	return status;
}
