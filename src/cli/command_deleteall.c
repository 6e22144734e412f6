/*
 * deleteall removes a small subtree with one removeRecursive. Otherwise it works in rounds, so that
 * lists and transactions stay short, however large the subtree is. A round surveys a part of the
 * subtree, and deletes it in batches, children first. The first survey also shows whether a larger
 * removeRecursive can do all the work.
 *
 * An unreadable znode must stop the command before it deletes anything. So if one round is not
 * enough, a rehearsal first visits every znode, except those in a list that is too long to fetch.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "src/base/mem.h"
#include "src/base/number.h"
#include "src/cli/command.h"
#include "src/cli/rights.h"
#include "src/zk/code.h"
#include "src/zk/list_limit.h"
#include "src/zk/path.h"

enum {
	BATCH_DEFAULT = 1000,
	BATCHES_AT_ONCE = 10,
	LISTS_AT_ONCE = 128,
	LIST_SIZE_MAX = 256 << 10,
	SIBLING_LIST_SIZE_MAX = LIST_SIZE_MAX / 16,
	WHOLE_LIST_SIZE_MAX = 64 << 20,
	UNSURVEYED_COUNT_MAX = 10000,
	ROUND_COUNT_MAX = 100000,
	DELETE_SIZE = 16, /* A transaction needs this much for a delete, besides its path. */
};

enum listed { LISTED_NOTHING, LISTED_PART, LISTED_ALL };

struct place {
	char *path; /* whole */
	enum listed listed;
	/* The first list sets this, so a client that keeps creating can't prolong the work. */
	int64_t children_left;
};

struct places {
	struct place *items;
	size_t count, capacity;
};

struct deletion {
	const char *path; /* as the user gave it */
	struct shell *shell;
	struct session *session;
	size_t batch_count_max;
	bool limits_lists;
	bool is_rehearsal;
	struct places stack; /* A znode lies below its children. */
	struct places round; /* The round deletes these, in this order. */
	size_t seen_count, seen_size;
	size_t known_count;      /* It includes the children that only a Stat has shown. */
	const char *failed_path; /* The survey could not list this znode of the stack. */
	int32_t failed_code;
	size_t deleted_count;
	bool has_lost_batch;
};

static void push(struct places *places, char *path)
{
	places->items =
		mem_grow(places->items, places->count, &places->capacity, sizeof(*places->items));
	places->items[places->count++] = (struct place){.path = path};
}

static void release_places(struct places *places)
{
	for (size_t i = 0; i < places->count; i++)
		free(places->items[i].path);
	free(places->items);
	*places = (struct places){0};
}

static const struct zk_client *client_of(const struct deletion *deletion)
{
	return client_session(session_client(deletion->session));
}

static void show_progress(const struct deletion *deletion)
{
	if (isatty(STDERR_FILENO)) /* Scripts may compare what a command of Apache's prints. */
		shell_show_progress(deletion->shell, "Deleted", deletion->deleted_count,
				    deletion->known_count);
}

/* ---- the survey ---- */

static void discover(struct deletion *deletion, char *path)
{
	deletion->seen_count++;
	deletion->seen_size += DELETE_SIZE + strlen(path);
	push(&deletion->stack, path);
}

static int32_t take_list(struct deletion *deletion, struct place *place, struct answer *answer)
{
	struct zk_get_children2_response list;
	struct bytes parent = bytes_of_text(place->path), name;
	bool was_listed = place->listed != LISTED_NOTHING;

	place->listed = LISTED_ALL;
	if (session_wait(deletion->session, answer) != ZK_OK)
		return answer->code == ZK_NONODE ? ZK_OK : answer->code;
	zk_get_children2_response_read(&answer->body, &list);
	if (answer->body.error)
		return ZK_MARSHALLINGERROR;
	if (list.children.count < 0) {
		/* The rehearsal asks for a withheld list once more, with its largest limit. */
		place->listed = was_listed ? LISTED_ALL : LISTED_PART;
		return ZK_OK;
	}
	if (place->children_left == 0) {
		place->children_left = number_max(list.stat.num_children, 0);
		deletion->known_count += (size_t)place->children_left;
	}
	place->children_left -= list.children.count;
	if (list.children.count < list.stat.num_children && list.children.count > 0 &&
	    place->children_left > 0)
		place->listed = LISTED_PART;
	for (size_t at = 0; jute_strings_next(&list.children, &at, &name);)
		discover(deletion, zk_path_join(parent, name)); /* this moves the place */
	return ZK_OK;
}

static void ask_list(struct deletion *deletion, const char *path, uint32_t size_max,
		     struct answer *answer)
{
	struct zk_request request;

	zk_request_get_children2(&request, bytes_of_text(path), false);
	if (deletion->limits_lists)
		zk_request_limit_list(&request,
				      (struct zk_list_limit){size_max, !deletion->is_rehearsal});
	session_begin(deletion->session, &request, answer);
}

/* List the top of the stack, and with it the unlisted znodes that lie right below it. */
static void list_top(struct deletion *deletion)
{
	struct places *stack = &deletion->stack;
	struct answer answers[LISTS_AT_ONCE];
	size_t top = stack->count - 1, count = 0, size = 0;
	bool is_withheld = deletion->is_rehearsal && stack->items[top].listed == LISTED_PART;
	uint32_t top_size_max = is_withheld ? WHOLE_LIST_SIZE_MAX : LIST_SIZE_MAX;

	do {
		/* The server may have to hold all these replies at once. */
		ask_list(deletion, stack->items[top - count].path,
			 count == 0 ? top_size_max : SIBLING_LIST_SIZE_MAX, &answers[count]);
		size += strlen(stack->items[top - count].path);
	} while (++count < LISTS_AT_ONCE && !is_withheld && count <= top && size < LIST_SIZE_MAX &&
		 stack->items[top - count].listed == LISTED_NOTHING);
	for (size_t i = 0; i < count; i++) {
		if (deletion->failed_code == ZK_OK) {
			deletion->failed_path = stack->items[top - i].path;
			deletion->failed_code =
				take_list(deletion, &stack->items[top - i], &answers[i]);
		}
		session_abandon(deletion->session, &answers[i]);
		answer_release(&answers[i]);
	}
}

/* The next part of a list becomes visible only after the round has deleted the previous part. */
static void survey(struct deletion *deletion)
{
	struct places *stack = &deletion->stack, *round = &deletion->round;

	while (stack->count > 0 && round->count < ROUND_COUNT_MAX &&
	       deletion->failed_code == ZK_OK) {
		enum listed listed = stack->items[stack->count - 1].listed;

		if (listed == LISTED_ALL)
			push(round, stack->items[--stack->count].path);
		else if (listed == LISTED_NOTHING || round->count == 0)
			list_top(deletion);
		else
			return;
	}
}

static int fail_survey(const struct deletion *deletion)
{
	const char *reason = client_last_error(session_client(deletion->session));
	struct answer answer = {.code = deletion->failed_code};
	char *path = bytes_dup(
		session_path_inside(deletion->session, bytes_of_text(deletion->failed_path)));

	if (answer.code == ZK_CONNECTIONLOSS && *reason)
		answer.reason = reason;
	(void)shell_fail_code(deletion->shell, &answer, path);
	free(path);
	return SHELL_FAILED;
}

static int rehearse(struct shell *shell, const char *whole)
{
	struct deletion rehearsal = {
		.shell = shell,
		.session = shell->session,
		.limits_lists = command_is_zkfsd(shell->session),
		.is_rehearsal = true,
		.known_count = 1,
	};
	int status;

	discover(&rehearsal, mem_strdup(whole));
	while (rehearsal.stack.count > 0 && rehearsal.failed_code == ZK_OK) {
		survey(&rehearsal);
		release_places(&rehearsal.round);
		show_progress(&rehearsal);
	}
	status = rehearsal.failed_code == ZK_OK ? SHELL_OK : fail_survey(&rehearsal);
	release_places(&rehearsal.stack);
	return status;
}

/* ---- batches ---- */

/* A batch deletes the znodes of the round from begin up to end. */
struct batch {
	size_t begin, end;
	struct answer answer;
};

/* The batch ends earlier if its request gets too large. */
static void begin_batch(struct deletion *deletion, struct batch *batch)
{
	size_t size_max = zk_client_frame_size_max(client_of(deletion)) / 2, at = batch->begin;
	const struct place *places = deletion->round.items;
	struct zk_request request;

	zk_request_multi_begin(&request);
	do
		zk_request_multi_delete(&request, bytes_of_text(places[at].path), -1);
	while (++at < batch->end &&
	       zk_request_size(&request) + strlen(places[at].path) <= size_max);
	zk_request_multi_end(&request);
	batch->end = at;
	session_begin(deletion->session, &request, &batch->answer);
}

static bool delete_range(struct deletion *deletion, size_t at, size_t end, size_t count_max);

/*
 * A znode that has vanished, such as an ephemeral, fails its whole batch, and then the batch with
 * its parent. Smaller batches isolate it.
 */
static bool end_batch(struct deletion *deletion, struct batch *batch, bool may_repeat)
{
	size_t count = batch->end - batch->begin, part;
	int32_t code = session_wait_multi(deletion->session, &batch->answer, &part);

	answer_release(&batch->answer);
	if (code == ZK_OK || (code == ZK_NONODE && count == 1)) {
		deletion->deleted_count += count;
		show_progress(deletion);
		return true;
	}
	deletion->has_lost_batch |= code == ZK_CONNECTIONLOSS || code == ZK_SESSIONEXPIRED;
	return may_repeat && (code == ZK_NONODE || code == ZK_NOTEMPTY) &&
	       delete_range(deletion, batch->begin, batch->end, 1 + count / BATCHES_AT_ONCE);
}

/* After a failure, no more batches begin. */
static bool delete_range(struct deletion *deletion, size_t at, size_t end, size_t count_max)
{
	struct batch batches[BATCHES_AT_ONCE];
	bool is_divisible = end - at > 1, is_good = true;
	size_t begun = 0, ended = 0;

	while (ended < begun || (is_good && at < end)) {
		if (is_good && at < end && begun - ended < BATCHES_AT_ONCE) {
			struct batch *batch = &batches[begun++ % BATCHES_AT_ONCE];

			batch->begin = at;
			batch->end = end - at < count_max ? end : at + count_max;
			begin_batch(deletion, batch);
			at = batch->end;
		} else {
			is_good &= end_batch(deletion, &batches[ended++ % BATCHES_AT_ONCE],
					     is_good && is_divisible);
		}
	}
	return is_good;
}

/* Apache's shell exits with 0 after this message too. A missing grant makes it a failure. */
static int report_leftovers(struct shell *shell, const char *path)
{
	rights_note_refusal(shell, path);
	(void)shell_fail(shell, "Failed to delete some node(s) in the subtree!");
	return SHELL_OK;
}

static int fail_lost(struct shell *shell)
{
	return shell_fail(shell, "The connection was lost, and the subtree may still exist");
}

static int delete_in_rounds(struct deletion *deletion)
{
	struct places *round = &deletion->round;
	int status;

	while (deletion->failed_code == ZK_OK && round->count > 0 &&
	       delete_range(deletion, 0, round->count, deletion->batch_count_max)) {
		release_places(round);
		survey(deletion);
	}
	if (deletion->failed_code == ZK_OK && round->count == 0)
		return SHELL_OK;
	status = deletion->failed_code != ZK_OK ? fail_survey(deletion)
						: report_leftovers(deletion->shell, deletion->path);
	if (deletion->has_lost_batch)
		status = fail_lost(deletion->shell);
	if (deletion->deleted_count > 0)
		(void)shell_fail(deletion->shell, "Deleted %s%zu znode%s",
				 deletion->has_lost_batch ? "at least " : "",
				 deletion->deleted_count, deletion->deleted_count == 1 ? "" : "s");
	return status;
}

/* ---- the command ---- */

/* The server may allow larger transactions, but they need memory and delay other clients. */
static int64_t atomic_count_max(const struct deletion *deletion)
{
	return (int64_t)(2 * zk_client_frame_size_max(client_of(deletion)) /
			 (deletion->seen_size / deletion->seen_count));
}

/* Return false if the subtree is known to be unchanged. */
static bool remove_at_once(struct deletion *deletion, const char *whole, int64_t count_max,
			   int *ret_status)
{
	struct zk_request request;
	struct answer answer;
	int32_t code;

	if (!(zk_client_features(client_of(deletion)) & ZK_FEATURE(REMOVE_RECURSIVE)))
		return false;
	zk_request_remove_recursive(&request, bytes_of_text(whole), (int32_t)count_max);
	code = session_ask(deletion->session, &request, &answer);
	answer_release(&answer);
	if ((code == ZK_CONNECTIONLOSS && !answer.is_unsent) || code == ZK_SESSIONEXPIRED)
		*ret_status = fail_lost(deletion->shell);
	else if (code == ZK_OK)
		*ret_status = SHELL_OK;
	else
		return false;
	return true;
}

static int run_deletion(struct deletion *deletion, const char *whole, int64_t count_max)
{
	int status;

	if (remove_at_once(deletion, whole, number_min(count_max, UNSURVEYED_COUNT_MAX), &status))
		return status;
	deletion->limits_lists = command_is_zkfsd(deletion->session);
	discover(deletion, mem_strdup(whole));
	survey(deletion);
	count_max = number_min(count_max, atomic_count_max(deletion));
	if (count_max > UNSURVEYED_COUNT_MAX && deletion->known_count <= (size_t)count_max &&
	    remove_at_once(deletion, whole, count_max, &status))
		return status;
	if (deletion->failed_code == ZK_OK && deletion->stack.count > 0 &&
	    rehearse(deletion->shell, whole) != SHELL_OK)
		return SHELL_FAILED;
	return delete_in_rounds(deletion);
}

/* A count_max of 0 leaves the size of the transactions open. */
static int delete_subtree(struct shell *shell, const char *path, const char *whole,
			  int64_t count_max)
{
	struct deletion deletion = {
		.shell = shell,
		.session = shell->session,
		.path = path,
		.batch_count_max = count_max ? (size_t)count_max : BATCH_DEFAULT,
		.known_count = 1,
	};
	int status = run_deletion(&deletion, whole, count_max ? count_max : INT32_MAX);

	release_places(&deletion.stack);
	release_places(&deletion.round);
	return status;
}

int command_deleteall(struct shell *shell, const struct arguments *arguments)
{
	const char *count_text = arguments_value(arguments, "b"), *path = arguments->operands[0];
	int64_t count_max = 0;
	char *whole;
	int status;

	if (count_text && !number_parse(count_text, NUMBER_SIGN, INT32_MIN, INT32_MAX, &count_max))
		return shell_fail(shell, "-b argument must be an int value");
	if (shell_require_znode(shell, path, false, session_ask_with_offer) != SHELL_OK)
		return SHELL_FAILED;
	whole = session_path(shell->session, path);
	/* No server deletes the root, and the rounds would learn that only at their end. */
	if (strcmp(whole, "/") == 0)
		status = rehearse(shell, whole) == SHELL_OK ? report_leftovers(shell, path)
							    : SHELL_FAILED;
	else
		status = delete_subtree(shell, path, whole,
					count_text ? number_max(count_max, 1) : 0);
	free(whole);
	return status;
}
