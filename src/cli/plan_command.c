/* What the commands print about a plan: its steps, its result, and the commands to run next. */
#include <inttypes.h>
#include <stdlib.h>

#include "src/base/mem.h"
#include "src/cli/diff.h"
#include "src/cli/plan.h"

/* ---- command lines ---- */

/* The path as one word for sh, and for zkcli's own shell wherever both can read the same. */
static char *quote(const char *path)
{
	static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
				    "0123456789/._-+=:,@%";
	struct buf word;
	char *text;

	if (*path && !path[strspn(path, plain)])
		return mem_strdup(path);
	if (strchr(path, '\'') && !strpbrk(path, "\"$`\\!"))
		return mem_printf("\"%s\"", path);
	buf_init(&word, SIZE_MAX);
	for (; *path; path++)
		if (*path == '\'')
			buf_append_text(&word, "'\\''");
		else
			buf_append(&word, path, 1);
	text = mem_printf("'%.*s'", (int)word.size, (const char *)word.data);
	buf_release(&word);
	return text;
}

static void append_word(struct buf *line, const char *path)
{
	char *word = quote(path);

	buf_printf(line, " %s", word);
	free(word);
}

static char *command_line(const char *name, const struct arguments *arguments, bool has_all_options,
			  const char *const *operands)
{
	struct buf line;
	char *text;

	buf_init(&line, SIZE_MAX);
	buf_append_text(&line, name);
	for (const struct option *option = arguments->options; option->name; option++) {
		if (strcmp(option->name, "n") == 0 ||
		    (!has_all_options && strcmp(option->name, "-exclude") != 0))
			continue;
		if (!option->has_value && arguments_have(arguments, option->name))
			buf_printf(&line, " -%s", option->name);
		for (const char *const *value = arguments_values(arguments, option->name); *value;
		     value++) {
			if (!has_all_options && **value != '/')
				continue;
			buf_printf(&line, " -%s", option->name);
			append_word(&line, *value);
		}
	}
	for (; *operands; operands++)
		append_word(&line, *operands);
	text = bytes_dup(buf_bytes(&line));
	buf_release(&line);
	return text;
}

char *plan_command_line(const struct plan *plan, const char *name)
{
	return command_line(name, plan->arguments, true, plan->arguments->operands);
}

/* An age would mean another moment later. */
char *plan_revert_line(const struct plan *plan, bool has_all_options, zxid_t zxid)
{
	char *when = mem_printf("0x%" PRIx64, (uint64_t)zxid);
	char *line = command_line("revert", plan->arguments, has_all_options,
				  (const char *[]){plan->top, when, NULL});

	free(when);
	return line;
}

/* ---- output ---- */

static void write_acl_difference(struct plan *plan, const struct plan_znode *znode)
{
	buf_reset(&plan->acls);
	buf_reset(&plan->joined_acls);
	zk_acls_format_masked(&plan->acls, &znode->now.acls);
	zk_acls_format_masked(&plan->joined_acls, &znode->wanted.acls);
	buf_append_text(&plan->acls, "\n");
	buf_append_text(&plan->joined_acls, "\n");
	diff_write_values(&plan->shell->out, buf_bytes(&plan->acls), buf_bytes(&plan->joined_acls));
}

static void write_difference(struct plan *plan, const struct plan_step *step)
{
	const struct plan_znode *znode = step->znode;
	struct bytes before = bytes_of("", 0), after = before;
	struct buf *copy = &plan->acls;

	if (step->verb == PLAN_SET_ACL && znode->acl_differs && !step->is_temporary)
		write_acl_difference(plan, znode);
	if (step->verb == PLAN_SET || step->verb == PLAN_DELETE)
		before = plan_value(plan, &znode->now);
	buf_reset(copy);
	buf_append(copy, before.data, bytes_size(before));
	if (step->verb == PLAN_SET || step->verb == PLAN_CREATE)
		after = plan_value(plan, &znode->wanted);
	diff_write_values(&plan->shell->out, buf_bytes(copy), after);
}

static void print_steps(struct plan *plan)
{
	static const char *const verbs[] = {[PLAN_CREATE] = "create",
					    [PLAN_DELETE] = "delete",
					    [PLAN_SET] = "set",
					    [PLAN_SET_ACL] = "setAcl",
					    [PLAN_ADVANCE] = "advance-counter"};
	struct shell *shell = plan->shell;

	for (size_t i = 0; i < plan->step_count; i++) {
		const struct plan_step *step = &plan->steps[i];
		struct bytes path =
			session_path_inside(shell->session, bytes_of_text(step->znode->path));

		if (i == 0 || step->verb != step[-1].verb || step->znode != step[-1].znode)
			buf_printf(&shell->out, "%s %.*s\n", verbs[step->verb], path.size,
				   (const char *)path.data);
		write_difference(plan, step);
		shell_print(shell);
	}
}

static void print_summary(const struct plan *plan, const char *verb, const char *what)
{
	size_t counts[PLAN_VERB_COUNT] = {0};

	for (size_t i = 0; i < plan->step_count; i++)
		counts[plan->steps[i].verb] += !plan->steps[i].is_temporary;
	buf_printf(&plan->shell->out,
		   "%s%s %s: %zu created, %zu deleted, %zu values and %zu ACLs set\n",
		   verb ? verb : "Would ", verb ? "" : plan->name, what, counts[PLAN_CREATE],
		   counts[PLAN_DELETE], counts[PLAN_SET], counts[PLAN_SET_ACL]);
	shell_print(plan->shell);
}

/* A revert is undone by a revert, as is an apply with many zxids, or with an unknown one. */
static void print_undo(const struct plan *plan)
{
	enum { ZXID_COUNT_MAX = 100 };
	bool is_revert = !plan->is_publication && !plan->is_undo;
	bool has_zxids = !is_revert && !plan->is_in_doubt &&
			 (plan->is_undo || plan->zxid_count <= ZXID_COUNT_MAX);
	struct buf *out = &plan->shell->out;

	for (size_t i = 0; i < plan->zxid_count; i++)
		has_zxids &= plan->zxids[i] > 0;
	if (!plan->has_history) {
		buf_append_text(out, "This server keeps no history, so no command undoes it");
	} else if (has_zxids) {
		buf_append_text(out, "To undo it, run: undo");
		for (size_t i = 0; i < plan->zxid_count; i++)
			buf_printf(out, " 0x%" PRIx64, (uint64_t)plan->zxids[i]);
	} else {
		char *line = plan_revert_line(plan, false, plan->first_now_zxid);

		buf_printf(out, "To undo it%s, run: %s",
			   plan->is_missing_only || !is_revert
				   ? " and all later changes in the subtree"
				   : "",
			   line);
		free(line);
	}
	buf_append_text(out, "\n");
	shell_print(plan->shell);
}

/* ---- following it ---- */

bool plan_may_try_again(const struct plan *plan)
{
	return plan->has_conflict && !plan->is_in_doubt && plan->try_count < plan->try_count_max;
}

static int report_failure(const struct plan *plan)
{
	if (plan->has_conflict && !plan->is_missing_only && !plan->is_undo)
		(void)shell_fail(plan->shell, "Leave a busy znode out with --exclude PATH%s",
				 plan->is_publication
					 ? ""
					 : ", or bring back only deleted znodes with --missing");
	if (plan->zxid_count == 0 && plan->done_count == 0 && !plan->is_in_doubt)
		return shell_fail(plan->shell, "Nothing was changed");
	(void)shell_fail(plan->shell, "The %s may be incomplete. To finish it, run: %s", plan->name,
			 plan->command);
	print_undo(plan);
	return SHELL_FAILED;
}

int plan_follow(struct plan *plan, const char *past_tense, const char *what)
{
	int status;

	if (plan->step_count == 0 && plan->zxid_count == 0) {
		buf_printf(&plan->shell->out, "Nothing to change in %s\n", plan->top);
		shell_print(plan->shell);
		return SHELL_OK;
	}
	status = plan_check_atomicity(plan);
	if (status == SHELL_OK && plan->is_dry_run) {
		print_steps(plan);
		print_summary(plan, NULL, what);
		return plan_check_store(plan);
	}
	if (plan->zxid_count == 0)
		plan->first_now_zxid = plan->now_zxid;
	if (status == SHELL_OK &&
	    plan_find_replaced(plan, "another client has changed it meanwhile") != 0)
		status = SHELL_FAILED;
	if (status == SHELL_OK)
		status = plan_send(plan);
	if (status != SHELL_OK)
		return plan_may_try_again(plan) ? status : report_failure(plan);
	print_summary(plan, past_tense, what);
	print_undo(plan);
	plan->try_count_max = plan->try_count;
	return plan_find_replaced(plan,
				  "another client replaced it just before it was overwritten; "
				  "log -p shows the lost value") > 0
		       ? SHELL_FAILED
		       : SHELL_OK;
}
