#include "src/cli/multi.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "src/base/mem.h"
#include "src/cli/command.h"
#include "src/zk/code.h"
#include "src/zk/opcode.h"

struct line {
	size_t number;
	struct multi_part part;
};

/* The limit of command_read_input bounds all of it. */
struct multi {
	struct zk_request request;
	struct line *lines; /* one for each operation */
	size_t count, capacity;
	struct words paths; /* owns the paths of the parts */
	size_t line_number;
};

struct zk_request *multi_add(struct multi *multi, struct multi_part part)
{
	words_add(&multi->paths, bytes_of_text(part.path));
	part.path = multi->paths.items[multi->count];
	multi->lines =
		mem_grow(multi->lines, multi->count, &multi->capacity, sizeof(*multi->lines));
	multi->lines[multi->count++] = (struct line){multi->line_number, part};
	return &multi->request;
}

/* ---- reading ---- */

static int add_check(struct shell *shell, const struct arguments *arguments)
{
	const struct multi_part part = {.path = arguments->operands[0]};
	int32_t version;
	char *whole;

	if (!command_version_option(shell, arguments_value(arguments, "v"), &version))
		return SHELL_FAILED;
	whole = shell_path(shell, part.path);
	if (!whole)
		return SHELL_FAILED;
	zk_request_multi_check(multi_add(shell->multi, part), bytes_of_text(whole), version);
	free(whole);
	return SHELL_OK;
}

/* By themselves, the commands take a surplus operand for a version. */
static int add_command(struct shell *shell, const struct command *command, size_t operands_max,
		       const struct words *words)
{
	struct arguments arguments;
	struct error why;
	int status;

	if (arguments_parse(&arguments, command->options, words, &why) < 0)
		return shell_fail(shell, "%s", why.text);
	if (arguments.count == 0 || arguments.count > operands_max)
		status = command_fail_usage(shell, command);
	else
		status = command->run(shell, &arguments);
	arguments_release(&arguments);
	return status;
}

static int add_words(struct shell *shell, const struct words *words)
{
	static const struct option options[] = {{.name = "v", .has_value = true}, {0}};
	static const struct command check = {.name = "check",
					     .usage = "[-v version] path",
					     .options = options,
					     .run = add_check};
	const char *name = words->items[0];

	if (strcmp(name, "check") == 0)
		return add_command(shell, &check, 1, words);
	if (strcmp(name, "create") == 0)
		return add_command(shell, command_named(name), 3, words);
	if (strcmp(name, "set") == 0)
		return add_command(shell, command_named(name), 2, words);
	if (strcmp(name, "delete") == 0)
		return add_command(shell, command_named(name), 1, words);
	return shell_fail(shell, "A transaction can only have check, create, set and delete");
}

static int add_line(struct shell *shell, struct bytes line)
{
	struct words words;
	struct error why;
	int status;

	if (shell_is_comment(line))
		return SHELL_OK;
	if (words_parse(&words, line, &why) < 0)
		return shell_fail(shell, "%s", why.text);
	status = words.count > 0 ? add_words(shell, &words) : SHELL_OK;
	words_release(&words);
	return status;
}

static int add_lines(struct shell *shell, struct bytes input)
{
	for (size_t at = 0; at < bytes_size(input);) {
		const char *line = (const char *)input.data + at;
		const char *end = memchr(line, '\n', bytes_size(input) - at);
		size_t size = end ? (size_t)(end - line) : bytes_size(input) - at;

		shell->multi->line_number++;
		if (add_line(shell, bytes_of(line, size)) != SHELL_OK)
			return shell_fail(shell, "multi: line %zu is invalid; nothing was changed",
					  shell->multi->line_number);
		at += size + 1;
	}
	return SHELL_OK;
}

/* ---- the outcome ---- */

static void print_result(struct shell *shell, const struct multi_part *part,
			 struct jute_reader *body)
{
	struct zk_multi_header header;
	struct bytes path = BYTES_NULL;
	struct zk_stat stat = {0};

	zk_multi_header_read(body, &header);
	if (part->creates)
		path = jute_read_ustring(body);
	if (header.type == ZK_OP_SET_DATA || (part->creates && header.type != ZK_OP_CREATE))
		zk_stat_read(body, &stat);
	if (body->error)
		return;
	if (!bytes_is_null(path)) {
		path = session_path_inside(shell->session, path);
		(void)shell_fail(shell, "Created %.*s", path.size, (const char *)path.data);
	}
	if (part->shows_stat) {
		show_stat(&shell->out, &stat);
		shell_print(shell);
	}
}

static int take_success(struct shell *shell, const struct multi *multi, struct answer *answer)
{
	if (answer->is_resolved)
		(void)shell_fail(shell, "multi: it was committed, but its results were lost");
	for (size_t i = 0; i < multi->count; i++) {
		const struct multi_part *part = &multi->lines[i].part;

		if (part->flags == ZK_EPHEMERAL || part->flags == ZK_EPHEMERAL_SEQUENTIAL)
			shell->has_ephemerals = true;
		if (!answer->is_resolved)
			print_result(shell, part, &answer->body);
	}
	return SHELL_OK;
}

static int fail_unknown(struct shell *shell)
{
	(void)shell_fail(shell, "multi: the outcome is unknown; all or none of it was committed");
	return SHELL_UNKNOWN;
}

static int take_answer(struct shell *shell, const struct multi *multi, struct answer *answer)
{
	size_t at = 0;

	if (answer->code != ZK_OK) {
		(void)shell_fail_code(shell, answer, NULL);
		return answer->is_in_doubt ? fail_unknown(shell)
					   : shell_fail(shell, "multi: nothing was changed");
	}
	if (!answer->is_resolved)
		answer->code = zk_multi_reply_error(answer->body, &at);
	if (answer->code == ZK_OK)
		return take_success(shell, multi, answer);
	if (answer->code == ZK_MARSHALLINGERROR || at >= multi->count)
		return fail_unknown(shell);
	(void)shell_fail_code(shell, answer, multi->lines[at].part.path);
	command_explain_ttl(shell, answer->code, multi->lines[at].part.flags);
	return shell_fail(shell, "multi: line %zu failed; nothing was changed",
			  multi->lines[at].number);
}

static int commit(struct shell *shell, struct multi *multi)
{
	struct zk_request probe;
	struct answer answer;
	int status;

	/* Without a server, this fails and leaves no doubt. It also learns the size limit. */
	zk_request_exists(&probe, bytes_of_text("/"), false);
	if (session_ask_with_offer(shell->session, &probe, &answer) == ZK_CONNECTIONLOSS) {
		answer.is_in_doubt = false;
	} else {
		answer_release(&answer);
		zk_request_multi_end(&multi->request);
		(void)session_ask(shell->session, &multi->request, &answer); /* it is answer.code */
	}
	status = take_answer(shell, multi, &answer);
	answer_release(&answer);
	return status;
}

int command_multi(struct shell *shell, const struct arguments *arguments)
{
	struct multi multi = {0};
	struct buf input;
	int status = command_read_input(shell, &input);

	/* The next lines of a script were meant to be atomic, so they must not run one by one. */
	if (!shell->settings->command && !isatty(STDIN_FILENO))
		shell->is_ended = true;
	zk_request_multi_begin(&multi.request);
	shell->multi = &multi;
	if (status == SHELL_OK)
		status = add_lines(shell, buf_bytes(&input));
	shell->multi = NULL;
	if (status == SHELL_OK && multi.count > 0)
		status = commit(shell, &multi);
	zk_request_release(&multi.request);
	words_release(&multi.paths);
	free(multi.lines);
	buf_release(&input);
	return status;
}
