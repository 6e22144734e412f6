#include "src/cli/past.h"

#include <inttypes.h>
#include <stdlib.h>

#include "src/base/local_time.h"
#include "src/base/mem.h"
#include "src/base/number.h"
#include "src/cli/members.h"
#include "src/cli/past_log.h"
#include "src/cli/rights.h"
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

static bool has_moment(const struct past_answer *answer)
{
	enum zk_past_status status = answer->past.status;

	return status == ZK_PAST_OK || status == ZK_PAST_NONODE || status == ZK_PAST_NOAUTH ||
	       status == ZK_PAST_ERASED;
}

bool past_ask_next(struct shell *shell, size_t *index, const struct zk_past_question *question,
		   struct past_answer *answer)
{
	struct session *own = shell->session, *other;

	if (!members_are_several(shell))
		return false;
	while ((other = members_get(shell, (*index)++))) {
		if (other == own)
			continue;
		shell->session = other;
		(void)past_ask(shell, question, answer); /* The answer has the status. */
		shell->session = own;
		if (has_moment(answer))
			return true;
		answer_release(&answer->wire);
	}
	return false;
}

enum zk_past_status past_wait_any(struct shell *shell, const struct zk_past_question *question,
				  struct past_answer *answer)
{
	struct past_answer other;
	size_t index = 0;

	if (past_wait(shell, answer) == ZK_PAST_OUT_OF_SPAN &&
	    past_ask_next(shell, &index, question, &other)) {
		answer_release(&answer->wire);
		*answer = other;
	}
	return answer->past.status;
}

static int print_message(struct shell *shell, const struct past_answer *answer, const char *path)
{
	struct bytes message = answer->past.message;

	return shell_fail(shell, "%s%s%.*s", path ? path : "", path ? ": " : "", message.size,
			  (const char *)message.data);
}

bool past_is_lost(const struct past_answer *answer)
{
	return answer->wire.code != ZK_OK && answer->wire.code != ZK_NONODE;
}

int past_fail(struct shell *shell, const struct past_answer *answer, const char *path)
{
	if (past_is_lost(answer))
		return shell_fail_code(shell, &answer->wire, path);
	if (answer->past.status == ZK_PAST_NOAUTH && path)
		rights_note_refusal(shell, path);
	return print_message(shell, answer, path);
}

int past_fail_at_member(struct shell *shell, const struct past_answer *answer)
{
	return print_message(shell, answer,
			     members_are_several(shell) ? members_current(shell) : NULL);
}

void past_name_member(struct shell *shell)
{
	if (shell->session != members_get(shell, 0))
		(void)shell_fail(shell, "Using the history of %s", members_current(shell));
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

static int note_change(const struct zk_past_change *change, void *data)
{
	*(bool *)data = true;
	return PAST_LOG_STOP;
}

bool past_lacks(struct shell *shell, struct bytes path)
{
	struct past_log log = {.path = path, .is_recursive = true};
	bool has_change = false;

	return past_log_walk(shell, &log, note_change, &has_change) == SHELL_OK && !has_change &&
	       log.end.zxid >= 0;
}

static int fail_when(struct shell *shell)
{
	return shell_fail(shell, "A moment of the past must be " ZK_WHEN_FORMS);
}

static bool parse_when(const char *text, struct zk_when *ret_when)
{
	if (zk_when_parse(bytes_of_text(text), ret_when) < 0)
		return false;
	if (ret_when->kind == ZK_WHEN_LOCAL_TIME)
		*ret_when = (struct zk_when){ZK_WHEN_TIME, local_time_to_wall(ret_when->value)};
	return true;
}

static char *text_of_time(const char *prefix, msec_t time_ms)
{
	struct buf buf;
	char *text;

	buf_init(&buf, SIZE_MAX);
	buf_append_text(&buf, prefix);
	zk_when_format_time(&buf, time_ms);
	text = bytes_dup(buf_bytes(&buf));
	buf_release(&buf);
	return text;
}

/* Prints what a time or an age stands for. */
static bool resolve(struct shell *shell, const char *text, struct zk_when when,
		    struct past_answer *answer)
{
	const struct zk_past_question question = {.kind = ZK_PAST_RESOLVE, .when = when};
	char *time;

	if (past_ask(shell, &question, answer) != ZK_PAST_OK)
		return false;
	if (when.kind == ZK_WHEN_ZXID)
		return true;
	time = text_of_time(", the state at ",
			    when.kind == ZK_WHEN_TIME ? when.value : answer->past.time_ms);
	(void)shell_fail(shell, "%s is zxid 0x%" PRIx64 "%s", text, (uint64_t)answer->past.zxid,
			 time);
	free(time);
	return true;
}

/* How well a member's history serves a moment. */
enum fitness { LACKS_MOMENT, HAS_MOMENT, HAS_ALL_SINCE, IS_LOST };

static enum fitness probe(struct shell *shell, const struct zk_past_question *question,
			  bool says_why)
{
	enum fitness fitness = LACKS_MOMENT;
	struct past_answer answer;

	(void)past_ask(shell, question, &answer); /* The answer has the status. */
	if (has_moment(&answer))
		fitness = answer.past.is_unbroken ? HAS_ALL_SINCE : HAS_MOMENT;
	else if (past_is_lost(&answer) && shell->session == members_get(shell, 0))
		fitness = IS_LOST;
	else if (says_why)
		(void)past_fail_at_member(shell, &answer);
	answer_release(&answer.wire);
	return fitness;
}

/*
 * Move to the first member that is fit enough, or else to the best. If all lack the moment, print
 * the reasons of the others, and leave that of the shell's own session to the caller.
 */
static void choose_member(struct shell *shell, const struct zk_past_question *question,
			  enum fitness enough)
{
	enum fitness best = LACKS_MOMENT;
	size_t chosen = 0;

	if (!members_are_several(shell))
		return;
	for (size_t i = 0; best < enough && members_get(shell, i); i++) {
		enum fitness fitness;

		shell->session = members_get(shell, i);
		fitness = probe(shell, question, false);
		if (fitness > best) {
			best = fitness;
			chosen = i;
		}
	}
	for (size_t i = 1; best == LACKS_MOMENT && members_get(shell, i); i++) {
		shell->session = members_get(shell, i);
		(void)probe(shell, question, true);
	}
	shell->session = members_get(shell, chosen);
	past_name_member(shell);
}

static int fail_for_all(struct shell *shell, const struct past_answer *answer)
{
	(void)past_fail_at_member(shell, answer);
	if (answer->past.status == ZK_PAST_UNSUPPORTED ||
	    answer->past.status == ZK_PAST_OUT_OF_SPAN)
		(void)members_warn_of_unasked(shell, ZK_PAST_NO_MOMENT);
	return SHELL_FAILED;
}

int past_resolve(struct shell *shell, const char *text, zxid_t *ret_zxid, bool *ret_is_unbroken)
{
	struct past_answer answer;
	struct zk_when when;
	int status = SHELL_OK;

	if (!parse_when(text, &when))
		return fail_when(shell);
	choose_member(shell, &(struct zk_past_question){.kind = ZK_PAST_RESOLVE, .when = when},
		      HAS_ALL_SINCE);
	if (resolve(shell, text, when, &answer)) {
		*ret_zxid = answer.past.zxid;
		*ret_is_unbroken = answer.past.is_unbroken;
	} else {
		status = past_is_lost(&answer) ? past_fail(shell, &answer, NULL)
					       : fail_for_all(shell, &answer);
	}
	answer_release(&answer.wire);
	return status;
}

static zxid_t zxid_after(zxid_t zxid)
{
	return zxid < INT64_MAX ? zxid + 1 : zxid;
}

int past_resolve_limit(struct shell *shell, const char *text, zxid_t *ret_zxid, msec_t *ret_ms)
{
	struct past_answer answer;
	struct zk_when when;
	int status = SHELL_OK;

	if (!parse_when(text, &when))
		return fail_when(shell);
	if (when.kind == ZK_WHEN_ZXID) {
		if (when.value >
		    zk_client_last_zxid(client_session(session_client(shell->session))))
			return shell_fail(shell, "This server has not reached that zxid");
		*ret_zxid = zxid_after(when.value);
		return SHELL_OK;
	}
	if (resolve(shell, text, when, &answer))
		*ret_zxid = zxid_after(answer.past.zxid);
	else if (answer.past.status == ZK_PAST_INVALID)
		status = past_fail(shell, &answer, NULL);
	else if (when.kind == ZK_WHEN_AGE)
		*ret_ms = number_max(msec_wall() - when.value, 0) + 1;
	else if (when.value <= msec_wall())
		*ret_ms = number_max(when.value, 0) + 1;
	else
		status = shell_fail(shell, "That time is in the future");
	answer_release(&answer.wire);
	return status;
}

/* A real znode of that path hides the past. A server without history has none, or refuses. */
static bool means_past(struct shell *shell)
{
	struct zk_stat stat = {.czxid = -1};
	struct zk_request request;
	struct answer answer;

	zk_request_exists(&request, bytes_of_text(ZK_PAST_AT_PATH), false);
	if (session_ask(shell->session, &request, &answer) == ZK_OK)
		zk_stat_read(&answer.body, &stat);
	answer_release(&answer);
	return stat.czxid == 0 || answer.code == ZK_NONODE || answer.code == ZK_UNIMPLEMENTED;
}

/* If the moment is refused, the command's own request is refused too, and reports that. */
static char *path_of_moment(struct shell *shell, const char *text, const char *znode)
{
	struct zk_past_question question = {.kind = ZK_PAST_ZNODE,
					    .path = bytes_of_text(*znode ? znode : "/"),
					    .parts = ZK_PAST_DATA,
					    .size_max = 1};
	struct past_answer answer;
	struct zk_when when;
	char *path = NULL;

	if (!parse_when(text, &when) || !means_past(shell))
		return NULL;
	question.when = when;
	choose_member(shell, &question, HAS_MOMENT);
	if (when.kind == ZK_WHEN_ZXID)
		return NULL;
	if (resolve(shell, text, when, &answer))
		path = mem_printf(ZK_PAST_AT_PATH "/0x%" PRIx64, (uint64_t)answer.past.zxid);
	else if (when.kind == ZK_WHEN_TIME)
		path = text_of_time(ZK_PAST_AT_PATH "/", when.value);
	answer_release(&answer.wire);
	return path;
}

void past_pin(struct shell *shell, const char *path, struct session_alias *ret_alias)
{
	const struct bytes top = bytes_of_text(ZK_PAST_AT_PATH "/");
	char *when, *znode;

	*ret_alias = (struct session_alias){.from = session_path(shell->session, path)};
	if (!bytes_begins_with(bytes_of_text(ret_alias->from), top))
		return;
	when = ret_alias->from + top.size;
	znode = mem_strdup(when + strcspn(when, "/"));
	when[strcspn(when, "/")] = '\0';
	ret_alias->to = path_of_moment(shell, when, znode);
	free(znode);
	if (ret_alias->to)
		session_set_alias(shell->session, ret_alias);
}

void past_unpin(struct shell *shell, struct session_alias *alias)
{
	if (alias->to)
		session_set_alias(shell->session, NULL);
	free(alias->from);
	free(alias->to);
}

static void explain_path(struct shell *shell, struct bytes path)
{
	struct zk_past_question question = {.parts = ZK_PAST_DATA, .size_max = 1};
	struct past_answer answer;

	if (zk_past_path_parse(path, &question) < 0) {
		(void)fail_when(shell);
		return;
	}
	if (past_ask(shell, &question, &answer) != ZK_PAST_OK)
		(void)fail_for_all(shell, &answer);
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
