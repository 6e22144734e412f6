/* apply: make a subtree equal to a local directory, in one transaction. */
#include <stdlib.h>

#include "src/base/mem.h"
#include "src/base/number.h"
#include "src/cli/command.h"
#include "src/cli/source.h"

enum { TRY_COUNT_MAX = 30, PAUSE_MS_MAX = 250 };

/* The statuses of --check are those of diff(1). */
enum { CHECK_DIFFERS = 1, CHECK_FAILED = 2 };

static int survey(struct plan *plan)
{
	const struct arguments *arguments = plan->arguments;
	struct plan_source *source;
	int status;

	if (plan_find_now(plan, NULL) != SHELL_OK)
		return SHELL_FAILED;
	source = source_files_new(plan, arguments->operands[0],
				  arguments_have(arguments, "-delete"));
	if (!source)
		return SHELL_FAILED;
	status = plan_survey(plan, source);
	source->free(source);
	return status;
}

/* A client that may only read gets its answer, too. */
static int check(struct plan *plan)
{
	struct shell *shell = plan->shell;
	int status = SHELL_OK;

	if (survey(plan) != SHELL_OK || plan_check_obstacles(plan) != SHELL_OK)
		return CHECK_FAILED;
	plan_tell_parents(plan);
	for (size_t i = 0; i < plan->znode_count; i++) {
		const struct plan_znode *znode = &plan->znodes[i];
		struct bytes path = session_path_inside(shell->session, bytes_of_text(znode->path));

		if (!plan_writes(znode))
			continue;
		buf_printf(&shell->out, "%.*s %s\n", path.size, (const char *)path.data,
			   !znode->now.exists      ? "is missing"
			   : !znode->wanted.exists ? "is extra"
						   : "differs");
		shell_print(shell);
		status = CHECK_DIFFERS;
	}
	return status;
}

/* Rivals would meet again if they paused for the same time. */
static int publish(struct plan *plan)
{
	char *what = mem_printf("%s to %s", plan->arguments->operands[0], plan->top);
	int status;

	plan->command = plan_command_line(plan, "apply");
	for (plan->try_count_max = TRY_COUNT_MAX;; plan->try_count++) {
		status = survey(plan);
		if (status == SHELL_OK)
			status = plan_order(plan);
		if (status == SHELL_OK)
			status = plan_follow(plan, "Applied", what);
		if (status == SHELL_OK || !plan_may_try_again(plan))
			break;
		plan_reset(plan);
		session_pause(plan->shell->session,
			      usec_monotonic() %
				      number_min((int64_t)2 << plan->try_count, PAUSE_MS_MAX));
	}
	free(what);
	return status;
}

int command_apply(struct shell *shell, const struct arguments *arguments)
{
	bool is_check = arguments_have(arguments, "-check");
	struct plan plan;
	int status;

	plan_init(&plan, shell, "apply", arguments);
	plan.is_publication = true;
	status = plan_set_top(&plan, arguments->operands[1],
			      arguments_values(arguments, "-exclude"));
	if (is_check)
		status = status == SHELL_OK ? check(&plan) : CHECK_FAILED;
	else if (status == SHELL_OK)
		status = publish(&plan);
	plan_release(&plan);
	return status;
}
