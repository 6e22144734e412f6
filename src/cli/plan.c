#include "src/cli/plan.h"

#include <stdlib.h>

#include "src/base/mem.h"
#include "src/cli/reading.h"
#include "src/cli/rights.h"
#include "src/zk/code.h"
#include "src/zk/path.h"

static int read_exclusions(struct plan *plan, const char *const *rules, const char *top)
{
	size_t count = 0;

	while (rules[count])
		count++;
	plan->excluded = mem_zalloc((count + 2) * sizeof(*plan->excluded));
	for (size_t i = 0; i < count; i++) {
		const char *rule = rules[i] + (strncmp(rules[i], "./", 2) == 0 ? 2 : 0);
		size_t size = strlen(rule);
		char *whole;

		if (*rules[i] != '/' && plan->is_publication) {
			plan->excluded[i] =
				mem_dup(rule, size - (size > 0 && rule[size - 1] == '/'));
			continue;
		}
		whole = plan->excluded[i] = shell_path(plan->shell, rules[i]);
		if (!whole)
			return SHELL_FAILED;
		if (strcmp(whole, top) == 0 ||
		    !zk_path_is_within(bytes_of_text(whole), bytes_of_text(top)))
			return shell_fail(plan->shell, "--exclude %s is not below the path to %s",
					  rule, plan->name);
	}
	if (plan->is_publication)
		plan->excluded[count] = mem_strdup(".git");
	return SHELL_OK;
}

int plan_set_top(struct plan *plan, const char *path, const char *const *exclusions)
{
	char *whole = shell_path(plan->shell, path);
	int status = whole ? SHELL_OK : SHELL_FAILED;

	plan->top = path;
	if (whole && zk_path_is_system(bytes_of_text(whole)))
		status = shell_fail(plan->shell, "The znodes of /zookeeper cannot be changed by %s",
				    plan->name);
	if (status == SHELL_OK)
		status = read_exclusions(plan, exclusions, whole);
	free(whole);
	return status;
}

void plan_init(struct plan *plan, struct shell *shell, const char *name,
	       const struct arguments *arguments)
{
	const struct zk_client *client = client_session(session_client(shell->session));
	struct bytes scheme, auth;
	size_t count = 0;

	*plan = (struct plan){
		.shell = shell,
		.name = name,
		.arguments = arguments,
		.is_dry_run = arguments_have(arguments, "n"),
		.is_forced = arguments_have(arguments, "-force"),
		.try_count = 1,
		.try_count_max = 1,
	};
	for (; zk_client_get_auth(client, count, &scheme, &auth); count++)
		plan->logins[count] =
			mem_printf("%.*s:%.*s", scheme.size, (const char *)scheme.data, auth.size,
				   (const char *)auth.data);
	identity_init(&plan->identity, plan->logins, count, shell->profile->tls,
		      shell->profile->sasl);
	plan_store_init(&plan->store);
	buf_init(&plan->own_entry, SIZE_MAX);
	buf_init(&plan->acls, SIZE_MAX);
	buf_init(&plan->joined_acls, SIZE_MAX);
	client_want_offer(session_client(shell->session));
}

void plan_reset(struct plan *plan)
{
	for (size_t i = 0; i < plan->znode_count; i++)
		free(plan->znodes[i].path);
	plan->znode_count = plan->step_count = plan->done_count = 0;
	plan->has_conflict = false;
	plan_store_release(&plan->store);
	plan_store_init(&plan->store);
}

void plan_release(struct plan *plan)
{
	if (plan->obstacle_count > 0)
		rights_note_refusal(plan->shell, plan->top);
	plan_reset(plan);
	free(plan->znodes);
	free(plan->steps);
	free(plan->zxids);
	for (char **rule = plan->excluded; rule && *rule; rule++)
		free(*rule);
	free(plan->excluded);
	free(plan->command);
	for (size_t i = 0; i < plan->identity.login_count; i++)
		free(plan->logins[i]);
	identity_release(&plan->identity);
	answer_release(&plan->ids);
	buf_release(&plan->own_entry);
	buf_release(&plan->acls);
	buf_release(&plan->joined_acls);
}

/* A temporary ACL permits the client's logins, or its address if it has none. */
static void find_own_entry(struct plan *plan)
{
	struct zk_acl acl = {ZK_PERM_ALL, bytes_of_text("auth"), bytes_of_text("")};
	struct zk_request request;
	struct zk_client_info id;
	struct jute_reader ids;

	zk_request_who_am_i(&request);
	(void)session_ask(plan->shell->session, &request, &plan->ids); /* Keeper may lack it. */
	ids = plan->ids.body;
	if (plan->ids.code == ZK_OK && jute_read_count(&ids, ZK_CLIENT_INFO_SIZE_MIN) == 1) {
		zk_client_info_read(&ids, &id);
		acl.scheme = id.scheme;
		acl.id = id.user;
	}
	zk_acl_write(&plan->own_entry, &acl);
}

int plan_find_now(struct plan *plan, const char *when)
{
	struct shell *shell = plan->shell;
	struct zk_past_question question = {.kind = ZK_PAST_RESOLVE};
	struct past_answer answer;
	int status = past_catch_up(shell);

	if (status == SHELL_OK && when)
		status = past_resolve(shell, when, &plan->then_zxid, &plan->is_unbroken);
	if (status != SHELL_OK)
		return status;
	plan->now_zxid = zk_client_last_zxid(client_session(session_client(shell->session)));
	question.when = (struct zk_when){ZK_WHEN_ZXID, plan->now_zxid};
	plan->reads_history = when;
	plan->has_history = past_ask(shell, &question, &answer) == ZK_PAST_OK || when;
	answer_release(&answer.wire);
	plan->server_shows_kinds = when || reading_shows_kinds(shell->session);
	plan->knows_kinds = plan->server_shows_kinds;
	if (plan->own_entry.size == 0)
		find_own_entry(plan);
	return SHELL_OK;
}
