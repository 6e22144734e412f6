/* log lists the changes of a path. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "src/base/number.h"
#include "src/base/text.h"
#include "src/cli/command.h"
#include "src/cli/diff.h"
#include "src/cli/members.h"
#include "src/cli/past_log.h"
#include "src/client/attrs_entry.h"
#include "src/zk/code.h"
#include "src/zk/opcode.h"
#include "src/zk/path.h"

enum {
	MODE_TEXT_SIZE = sizeof("default"),
	AHEAD_COUNT_MAX = 64,      /* comparisons that are in flight together */
	AHEAD_SIZE_MAX = 64 << 10, /* a larger value is read only when its change is printed */
};

/* The znode of a change, before and after the whole transaction. */
struct comparison {
	struct session *session;
	struct zk_past_question questions[2];
	struct past_answer sides[2];
};

struct listing {
	struct shell *shell;
	const struct past_log *log;
	bool has_patches;
	bool is_json;
	int64_t count;
	int64_t count_max;
	zxid_t previous_zxid;
	struct buf previous_path;
	struct comparison *ahead; /* of the next changes of the page that need one */
	size_t asked_count, taken_count;

	/* Of the change that is being printed. */
	char modes[2][MODE_TEXT_SIZE]; /* before and after; equal unless it is a chmod */
	struct buf patch;
};

/* ---- patches and modes ---- */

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
	diff_write_values(out, texts[0], texts[1]);
	for (int i = 0; i < 2; i++)
		buf_release(&memory[i]);
}

static void format_mode(const struct past_answer *side, char ret_text[MODE_TEXT_SIZE])
{
	struct attrs attrs;

	if (attrs_parse(attrs_text_of(&side->past.znode.acls), &attrs) && (attrs.has & ATTRS_MODE))
		(void)snprintf(ret_text, MODE_TEXT_SIZE, "%04o", attrs.mode & 07777);
	else
		(void)snprintf(ret_text, MODE_TEXT_SIZE, "default");
}

static bool is_chmod(const struct listing *listing)
{
	return strcmp(listing->modes[0], listing->modes[1]) != 0;
}

/* A transaction that changes a znode several times in a row gets one comparison. */
static bool needs_comparison(const struct listing *listing, const struct zk_past_change *change,
			     zxid_t previous_zxid, struct bytes previous_path)
{
	return (listing->has_patches || change->opcode == ZK_OP_SET_ACL) &&
	       (change->zxid != previous_zxid || !bytes_equal(change->path, previous_path));
}

static void begin_comparison(struct listing *listing, const struct zk_past_change *change,
			     int32_t size_max)
{
	struct comparison *comparison = &listing->ahead[listing->asked_count++];

	comparison->session = listing->shell->session;
	for (int i = 0; i < 2; i++) {
		comparison->questions[i] = (struct zk_past_question){
			.kind = ZK_PAST_ZNODE,
			.when = {ZK_WHEN_ZXID, change->zxid - 1 + i},
			.path = change->path,
			.parts = change->opcode == ZK_OP_SET_ACL ? ZK_PAST_ACL : ZK_PAST_DATA,
			.size_max = size_max,
		};
		past_begin(listing->shell, &comparison->questions[i], &comparison->sides[i]);
	}
}

static void end_comparison(struct listing *listing)
{
	struct comparison *comparison = &listing->ahead[listing->taken_count++];

	for (int i = 0; i < 2; i++) {
		session_abandon(comparison->session, &comparison->sides[i].wire);
		answer_release(&comparison->sides[i].wire);
	}
}

/* Begin the comparisons of the visited change and of the next ones, as far as -n goes. */
static void ask_ahead(struct listing *listing, struct zk_past_change change)
{
	size_t at = listing->log->next_at;
	struct zk_past_change next;

	listing->asked_count = listing->taken_count = 0;
	begin_comparison(listing, &change, 0);
	for (int64_t count = listing->count + 1;
	     count < listing->count_max && listing->asked_count < AHEAD_COUNT_MAX &&
	     zk_past_changes_next(&listing->log->page, &at, &next);
	     count++, change = next)
		if (needs_comparison(listing, &next, change.zxid, change.path))
			begin_comparison(listing, &next, AHEAD_SIZE_MAX);
}

static enum zk_past_status wait_for_side(struct shell *shell, struct zk_past_question *question,
					 struct past_answer *side)
{
	if (past_wait_any(shell, question, side) != ZK_PAST_OK || question->parts != ZK_PAST_DATA ||
	    question->size_max == 0 || side->past.znode.stat.data_length <= question->size_max)
		return side->past.status;
	question->size_max = 0;
	answer_release(&side->wire);
	past_begin(shell, question, side);
	return past_wait_any(shell, question, side);
}

static int compare(struct listing *listing, const struct zk_past_change *change)
{
	struct shell *shell = listing->shell;
	struct zk_past_question *questions;
	struct past_answer *sides;
	int status = SHELL_OK;

	if (listing->taken_count == listing->asked_count)
		ask_ahead(listing, *change);
	questions = listing->ahead[listing->taken_count].questions;
	sides = listing->ahead[listing->taken_count].sides;
	for (int i = 0; i < 2; i++)
		if (wait_for_side(shell, &questions[i], &sides[i]) == ZK_PAST_FAILED &&
		    status == SHELL_OK)
			status = past_fail(shell, &sides[i], NULL);
	if (status == SHELL_OK && listing->has_patches)
		write_difference(&listing->patch, sides, questions->parts);
	if (questions->parts == ZK_PAST_ACL && sides[0].past.status == ZK_PAST_OK &&
	    sides[1].past.status == ZK_PAST_OK)
		for (int i = 0; i < 2; i++)
			format_mode(&sides[i], listing->modes[i]);
	end_comparison(listing);
	return status;
}

/* ---- text ---- */

static void write_known(struct buf *out, const char *word, struct bytes text)
{
	if (bytes_size(text) > 0)
		buf_printf(out, " %s %.*s", word, text.size, (const char *)text.data);
}

static void write_line(const struct listing *listing, const struct zk_past_change *change)
{
	struct shell *shell = listing->shell;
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
	zk_past_append_claim(out, change);
	if (change->session_end != ZK_PAST_NO_SESSION_END)
		buf_printf(out, " (%s)", zk_past_session_end_text(change->session_end));
	if (is_chmod(listing))
		buf_printf(out, " (mode %s -> %s)", listing->modes[0], listing->modes[1]);
	buf_append_text(out, "\n");
	buf_append(out, listing->patch.data, listing->patch.size);
}

/* ---- JSON ---- */

static void write_field(struct buf *out, const char *name, struct bytes text)
{
	buf_printf(out, ", \"%s\": ", name);
	if (bytes_size(text) == 0) {
		buf_append_text(out, "null");
		return;
	}
	buf_append_text(out, "\"");
	text_append_json(out, text);
	buf_append_text(out, "\"");
}

/* Zxids and sessions are text, because many readers of JSON would round them. */
static void write_object(const struct listing *listing, const struct zk_past_change *change)
{
	static const char *const ends[] = {[ZK_PAST_SESSION_ENDED] = "ended",
					   [ZK_PAST_SESSION_CLOSED] = "closed",
					   [ZK_PAST_SESSION_EXPIRED] = "expired"};
	struct buf *out = &listing->shell->out;

	buf_printf(out, "{\"zxid\": \"0x%" PRIx64 "\", \"time\": \"", (uint64_t)change->zxid);
	zk_when_format_time(out, change->time_ms);
	buf_append_text(out, "\"");
	write_field(out, "operation", bytes_of_text(zk_opcode_name(change->opcode)));
	if (change->size >= 0)
		buf_printf(out, ", \"size\": %" PRId32, change->size);
	else
		write_field(out, "size", BYTES_NULL);
	write_field(out, "path", session_path_inside(listing->shell->session, change->path));
	if (change->session_id != 0)
		buf_printf(out, ", \"session\": \"0x%" PRIx64 "\"", (uint64_t)change->session_id);
	else
		write_field(out, "session", BYTES_NULL);
	write_field(out, "address", change->address);
	write_field(out, "identities", change->ids);
	write_field(out, "host", change->host);
	write_field(out, "user", change->user);
	write_field(out, "program", change->program);
	write_field(out, "session_end", bytes_of_text(ends[change->session_end]));
	write_field(out, "old_mode", bytes_of_text(is_chmod(listing) ? listing->modes[0] : NULL));
	write_field(out, "new_mode", bytes_of_text(is_chmod(listing) ? listing->modes[1] : NULL));
	write_field(out, "patch", buf_bytes(&listing->patch));
	write_field(out, "server", bytes_of_text(members_current(listing->shell)));
	buf_append_text(out, "}\n");
}

/* ---- the command ---- */

static int print_change(const struct zk_past_change *change, void *data)
{
	struct listing *listing = data;
	int status = SHELL_OK;

	buf_reset(&listing->patch);
	listing->modes[0][0] = listing->modes[1][0] = '\0';
	if (needs_comparison(listing, change, listing->previous_zxid,
			     buf_bytes(&listing->previous_path)))
		status = compare(listing, change);
	if (listing->is_json)
		write_object(listing, change);
	else
		write_line(listing, change);
	shell_print(listing->shell);
	listing->previous_zxid = change->zxid;
	buf_reset(&listing->previous_path);
	buf_append(&listing->previous_path, change->path.data, bytes_size(change->path));
	if (status == SHELL_OK && (++listing->count == listing->count_max || ferror(stdout)))
		return PAST_LOG_STOP;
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

/* An empty list must mean that nothing has changed, and a list with a limit must be whole. */
static int judge(const struct listing *listing, const struct past_log *log)
{
	if (log->has_missed) {
		(void)members_warn_of_unasked(listing->shell, ZK_PAST_NO_MOMENT);
		return listing->count == 0 || listing->count_max < INT64_MAX || log->first_zxid ||
				       log->first_ms
			       ? SHELL_FAILED
			       : SHELL_OK;
	}
	if (log->is_exhausted && members_warn_of_unasked(listing->shell, log->end) &&
	    listing->count == 0)
		return SHELL_FAILED;
	return SHELL_OK;
}

int command_log(struct shell *shell, const struct arguments *arguments)
{
	const char *path = arguments->operands[0], *count = arguments_value(arguments, "n");
	const char *since = arguments_value(arguments, "-since");
	char *whole = shell_path(shell, path);
	struct past_log log = {.path = bytes_of_text(whole),
			       .is_recursive = arguments_have(arguments, "R"),
			       .is_verbose = true};
	struct comparison ahead[AHEAD_COUNT_MAX];
	struct listing listing = {.shell = shell,
				  .log = &log,
				  .ahead = ahead,
				  .has_patches = arguments_have(arguments, "p") ||
						 bytes_equal_text(log.path, ZK_GRANTS_PATH),
				  .is_json = arguments_have(arguments, "-json"),
				  .count_max = INT64_MAX};
	int status = whole ? SHELL_OK : SHELL_FAILED;

	buf_init(&listing.previous_path, SIZE_MAX);
	buf_init(&listing.patch, SIZE_MAX);
	if (count && !number_parse(count, NUMBER_SIGN, 1, INT64_MAX, &listing.count_max))
		status = shell_fail(shell, "log: -n needs a positive number of changes");
	if (status == SHELL_OK)
		status = past_catch_up(shell);
	if (status == SHELL_OK)
		status = check_readable(shell, path, log.path);
	if (status == SHELL_OK && since)
		status = past_resolve_limit(shell, since, &log.first_zxid, &log.first_ms);
	if (status == SHELL_OK)
		status = past_log_walk(shell, &log, print_change, &listing);
	while (listing.taken_count < listing.asked_count)
		end_comparison(&listing);
	if (status == SHELL_OK)
		status = judge(&listing, &log);
	buf_release(&listing.previous_path);
	buf_release(&listing.patch);
	free(whole);
	return status;
}
