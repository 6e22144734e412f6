/* revert: print the plan (revert.h), or send it. */
#include <inttypes.h>
#include <stdlib.h>

#include "src/base/mem.h"
#include "src/cli/command.h"
#include "src/cli/plan.h"
#include "src/cli/rights.h"
#include "src/zk/code.h"
#include "src/zk/path.h"

/* ---- temporary ACLs ---- */

/* The client's logins, or its address if it has none. */
static void write_own_entry(struct buf *entry, struct jute_reader *ids)
{
	struct zk_acl acl = {ZK_PERM_ALL, bytes_of_text("auth"), bytes_of_text("")};
	struct zk_client_info id;

	if (jute_read_count(ids, ZK_CLIENT_INFO_SIZE_MIN) == 1) {
		zk_client_info_read(ids, &id);
		acl.scheme = id.scheme;
		acl.id = id.user;
	}
	zk_acl_write(entry, &acl);
}

static int find_own_entry(struct revert *revert)
{
	struct zk_request request;
	struct answer answer;
	int status = SHELL_OK;

	zk_request_who_am_i(&request);
	if (session_ask(revert->shell->session, &request, &answer) == ZK_OK)
		write_own_entry(&revert->own_entry, &answer.body);
	else
		status = shell_fail_code(revert->shell, &answer, NULL);
	answer_release(&answer);
	return status;
}

/* ---- the command ---- */

static void print_plan(const struct revert *revert)
{
	static const char *const verbs[] = {[REVERT_CREATE] = "create",
					    [REVERT_DELETE] = "delete",
					    [REVERT_SET] = "set",
					    [REVERT_SET_ACL] = "setAcl",
					    [REVERT_ADVANCE] = "advance-counter"};
	struct shell *shell = revert->shell;

	for (size_t i = 0; i < revert->step_count; i++) {
		const struct revert_step *step = &revert->steps[i];
		struct bytes path =
			session_path_inside(shell->session, bytes_of_text(step->znode->path));

		if (i > 0 && step->verb == step[-1].verb && step->znode == step[-1].znode)
			continue;
		buf_printf(&shell->out, "%s %.*s\n", verbs[step->verb], path.size,
			   (const char *)path.data);
		shell_print(shell);
	}
}

static void print_summary(const struct revert *revert, const char *verb, const char *path)
{
	size_t counts[REVERT_VERB_COUNT] = {0};

	for (size_t i = 0; i < revert->step_count; i++)
		counts[revert->steps[i].verb] += !revert->steps[i].is_temporary;
	buf_printf(&revert->shell->out,
		   "%s %s to zxid 0x%" PRIx64
		   ": %zu created, %zu deleted, %zu values and %zu ACLs set\n",
		   verb, path, (uint64_t)revert->then_zxid, counts[REVERT_CREATE],
		   counts[REVERT_DELETE], counts[REVERT_SET], counts[REVERT_SET_ACL]);
	shell_print(revert->shell);
}

/* The path as one word for sh, and for zkcli's own shell wherever both can read the same. */
static char *quote(const char *path)
{
	static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
				    "0123456789/._-+=:,@%";
	struct buf word;
	char *text;

	if (!path[strspn(path, plain)])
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

static void append_word(struct buf *line, const char *before, const char *path)
{
	char *word = quote(path);

	buf_printf(line, "%s%s", before, word);
	free(word);
}

/* The command has a zxid, because an age will mean another moment. */
static char *command_line(const struct arguments *arguments, bool is_undo, zxid_t zxid)
{
	struct buf line;
	char *text;

	buf_init(&line, SIZE_MAX);
	buf_append_text(&line, "revert");
	if (!is_undo && arguments_have(arguments, "-missing"))
		buf_append_text(&line, " --missing");
	if (!is_undo && arguments_have(arguments, "-force"))
		buf_append_text(&line, " --force");
	for (const char *const *path = arguments_values(arguments, "-exclude"); *path; path++)
		append_word(&line, " --exclude ", *path);
	append_word(&line, " ", arguments->operands[0]);
	buf_printf(&line, " 0x%" PRIx64, (uint64_t)zxid);
	text = bytes_dup(buf_bytes(&line));
	buf_release(&line);
	return text;
}

static void print_undo(const struct revert *revert, const struct arguments *arguments)
{
	char *undo = command_line(arguments, true, revert->now_zxid);

	buf_printf(&revert->shell->out, "To undo it%s, run: %s\n",
		   revert->is_missing_only ? " and all later changes in the subtree" : "", undo);
	shell_print(revert->shell);
	free(undo);
}

static int carry_out(struct revert *revert, const struct arguments *arguments)
{
	struct shell *shell = revert->shell;
	int found = revert_find_replaced(revert, "another client has changed it meanwhile");
	int status = found == 0 ? revert_send(revert) : SHELL_FAILED;

	if ((found > 0 || revert->has_conflict) && !revert->is_missing_only)
		(void)shell_fail(shell, "Leave a busy znode out with --exclude PATH, or bring back "
					"only deleted znodes with --missing");
	if (status != SHELL_OK && revert->done_count == 0 && !revert->is_in_doubt)
		return shell_fail(shell, "Nothing was changed");
	if (status != SHELL_OK)
		(void)shell_fail(shell, "The revert may be incomplete. To finish it, run: %s",
				 revert->command);
	else
		print_summary(revert, "Reverted", arguments->operands[0]);
	print_undo(revert, arguments);
	if (status == SHELL_OK &&
	    revert_find_replaced(revert, "another client replaced it during the revert, which then "
					 "overwrote that; log -p shows the lost value") > 0)
		return SHELL_FAILED;
	return status;
}

static void suggest_earlier_moment(const struct revert *revert, const struct arguments *arguments)
{
	bool is_certain;
	zxid_t zxid = revert_find_deletion(revert, arguments->operands[1], &is_certain);
	char *command;

	if (zxid <= 0)
		return;
	command = command_line(arguments, false, zxid - 1);
	(void)shell_fail(revert->shell,
			 "To undo the deletion that began at zxid 0x%" PRIx64 ", run: %s",
			 (uint64_t)zxid, command);
	if (!is_certain)
		(void)shell_fail(revert->shell, "The search ended early, and the deletion may have "
						"begun before that; zkcli log -R shows all of it");
	free(command);
}

static int follow_plan(struct revert *revert, const struct arguments *arguments)
{
	const char *path = arguments->operands[0];

	if (revert->step_count == 0) {
		buf_printf(&revert->shell->out, "Nothing to change in %s for zxid 0x%" PRIx64 "\n",
			   path, (uint64_t)revert->then_zxid);
		shell_print(revert->shell);
		suggest_earlier_moment(revert, arguments);
		return SHELL_OK;
	}
	revert->command = command_line(arguments, false, revert->then_zxid);
	revert_check_atomicity(revert);
	if (!arguments_have(arguments, "n"))
		return carry_out(revert, arguments);
	print_plan(revert);
	print_summary(revert, "Would revert", path);
	return SHELL_OK;
}

static int read_exclusions(struct revert *revert, const char *const *paths, const char *top)
{
	size_t count = 0;

	while (paths[count])
		count++;
	revert->excluded = mem_zalloc((count + 1) * sizeof(*revert->excluded));
	for (size_t i = 0; i < count; i++) {
		char *whole = revert->excluded[i] = shell_path(revert->shell, paths[i]);

		if (!whole)
			return SHELL_FAILED;
		if (strcmp(whole, top) == 0 ||
		    !zk_path_is_within(bytes_of_text(whole), bytes_of_text(top)))
			return shell_fail(revert->shell,
					  "--exclude %s is not below the path to revert", paths[i]);
	}
	return SHELL_OK;
}

static int find_moments(struct revert *revert, const char *when)
{
	int status = past_catch_up(revert->shell);

	if (status == SHELL_OK)
		status =
			past_resolve(revert->shell, when, &revert->then_zxid, &revert->is_unbroken);
	revert->now_zxid =
		zk_client_last_zxid(client_session(session_client(revert->shell->session)));
	return status;
}

static size_t size_max_of_parts(const struct shell *shell)
{
	size_t frame_size =
		zk_client_frame_size_max(client_session(session_client(shell->session)));

	return frame_size > REVERT_PART_SIZE_MAX ? frame_size - REVERT_PART_SIZE_MAX : 0;
}

static void init(struct revert *revert, struct shell *shell, const struct arguments *arguments)
{
	*revert = (struct revert){
		.shell = shell,
		.is_missing_only = arguments_have(arguments, "-missing"),
		.is_forced = arguments_have(arguments, "-force"),
	};
	buf_init(&revert->own_entry, SIZE_MAX);
	buf_init(&revert->acls, SIZE_MAX);
	buf_init(&revert->joined_acls, SIZE_MAX);
}

static void release(struct revert *revert)
{
	for (size_t i = 0; i < revert->znode_count; i++) {
		free(revert->znodes[i].path);
		buf_release(&revert->znodes[i].then.bytes);
		buf_release(&revert->znodes[i].now.bytes);
	}
	free(revert->znodes);
	free(revert->steps);
	for (char **path = revert->excluded; path && *path; path++)
		free(*path);
	free(revert->excluded);
	free(revert->command);
	buf_release(&revert->own_entry);
	buf_release(&revert->acls);
	buf_release(&revert->joined_acls);
}

int command_revert(struct shell *shell, const struct arguments *arguments)
{
	const char *path = arguments->operands[0];
	char *whole = shell_path(shell, path);
	struct revert revert;
	int status = whole ? SHELL_OK : SHELL_FAILED;

	init(&revert, shell, arguments);
	client_want_offer(session_client(shell->session));
	if (whole && zk_path_is_system(bytes_of_text(whole)))
		status = shell_fail(shell, "The znodes of /zookeeper cannot be reverted");
	if (status == SHELL_OK)
		status = read_exclusions(&revert, arguments_values(arguments, "-exclude"), whole);
	if (status == SHELL_OK)
		status = find_moments(&revert, arguments->operands[1]);
	if (status == SHELL_OK)
		status = revert_survey(&revert, whole);
	if (status == SHELL_OK && revert.znode_count == 1 && !revert.znodes->then.exists &&
	    !revert.znodes->now.exists) {
		status = shell_fail(
			shell, "%s does not exist, and has nothing to bring back from then", path);
		suggest_earlier_moment(&revert, arguments);
	}
	if (status == SHELL_OK)
		status = find_own_entry(&revert);
	revert.size_max = size_max_of_parts(shell); /* the offer has arrived during the survey */
	if (status == SHELL_OK)
		status = revert_plan(&revert);
	if (status == SHELL_OK)
		status = follow_plan(&revert, arguments);
	if (revert.obstacle_count > 0)
		rights_note_refusal(shell, path);
	release(&revert);
	free(whole);
	return status;
}
