/* revert: make a subtree what it was, or what it is in a backup or another ensemble. */
#include <inttypes.h>
#include <stdlib.h>

#include "src/base/disk.h"
#include "src/base/mem.h"
#include "src/cli/command.h"
#include "src/cli/revert_hint.h"
#include "src/cli/source.h"

/* ---- from the history ---- */

static void begin_past(struct plan_source *source, const struct plan_znode *znode,
		       struct reading *reading)
{
	reading_begin_past(reading, source->plan, bytes_of_text(znode->path),
			   source->plan->then_zxid);
}

static void suggest_earlier_moment(const struct plan *plan, const char *when)
{
	bool is_certain;
	zxid_t zxid = revert_find_deletion(plan, when, &is_certain);
	char *command;

	if (zxid <= 0)
		return;
	command = plan_revert_line(plan, true, zxid - 1);
	(void)shell_fail(plan->shell,
			 "To undo the deletion that began at zxid 0x%" PRIx64 ", run: %s",
			 (uint64_t)zxid, command);
	if (!is_certain)
		(void)shell_fail(plan->shell, "The search ended early, and the deletion may have "
					      "begun before that; zkcli log -R shows all of it");
	free(command);
}

static int revert_to_moment(struct plan *plan, const char *when)
{
	struct plan_source source = {.plan = plan, .begin = begin_past};
	struct shell *shell = plan->shell;
	char *what;
	int status;

	if (plan_find_now(plan, when) != SHELL_OK || plan_survey(plan, &source) != SHELL_OK)
		return SHELL_FAILED;
	if (!plan->znodes->wanted.exists && !plan->znodes->now.exists) {
		(void)shell_fail(shell,
				 "%s does not exist, and has nothing to bring back from then",
				 plan->top);
		suggest_earlier_moment(plan, when);
		return SHELL_FAILED;
	}
	if (plan_order(plan) != SHELL_OK)
		return SHELL_FAILED;
	if (plan->step_count == 0) {
		buf_printf(&shell->out, "Nothing to change in %s for zxid 0x%" PRIx64 "\n",
			   plan->top, (uint64_t)plan->then_zxid);
		shell_print(shell);
		suggest_earlier_moment(plan, when);
		return SHELL_OK;
	}
	plan->command = plan_revert_line(plan, true, plan->then_zxid);
	what = mem_printf("%s to zxid 0x%" PRIx64, plan->top, (uint64_t)plan->then_zxid);
	status = plan_follow(plan, "Reverted", what);
	free(what);
	return status;
}

/* ---- from elsewhere ---- */

static int copy(struct plan *plan, struct plan_source *source, const char *name)
{
	char *what;
	int status;

	if (plan_survey(plan, source) != SHELL_OK)
		return shell_fail(plan->shell, "Nothing was changed");
	if (!plan->znodes->wanted.exists)
		return shell_fail(plan->shell, "%s does not exist in %s", plan->top, name);
	for (size_t i = 0; i < plan->znode_count; i++)
		plan_find_lost_counter(plan, &plan->znodes[i]);
	if (plan_order(plan) != SHELL_OK)
		return SHELL_FAILED;
	plan->command = plan_command_line(plan, "revert");
	what = mem_printf("%s to its state in %s", plan->top, name);
	status = plan_follow(plan, "Reverted", what);
	free(what);
	return status == SHELL_OK && source->check ? source->check(source) : status;
}

static int revert_from(struct plan *plan, const char *name)
{
	bool is_server = !disk_exists(name) && strcspn(name, ":") < strcspn(name, "/");
	struct plan_source *source;
	int status;

	if (plan_find_now(plan, NULL) != SHELL_OK)
		return SHELL_FAILED;
	source = is_server ? source_ensemble_new(plan, name) : source_data_new(plan, name);
	if (!source)
		return shell_fail(plan->shell, "Nothing was changed");
	status = copy(plan, source, name);
	source->free(source);
	return status;
}

int command_revert(struct shell *shell, const struct arguments *arguments)
{
	const char *from = arguments_value(arguments, "-from");
	struct plan plan;
	int status;

	if (!from && arguments->count < 2)
		return command_fail_usage(shell, command_named("revert"));
	plan_init(&plan, shell, "revert", arguments);
	plan.is_missing_only = arguments_have(arguments, "-missing");
	status = plan_set_top(&plan, arguments->operands[0],
			      arguments_values(arguments, "-exclude"));
	if (status == SHELL_OK)
		status = from ? revert_from(&plan, from)
			      : revert_to_moment(&plan, arguments->operands[1]);
	plan_release(&plan);
	return status;
}
