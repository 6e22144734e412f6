#include "src/cli/command.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "src/base/mistyped.h"
#include "src/base/number.h"
#include "src/cli/input.h"
#include "src/cli/members.h"
#include "src/cli/past.h"
#include "src/cli/rights.h"
#include "src/zk/code.h"
#include "src/zk/unreported.h"

static const struct option options_add_watch[] = {{.name = "m", .has_value = true}, {0}};
static const struct option options_config[] = {{.name = "s"}, {.name = "w"}, {.name = "c"}, {0}};
static const struct option options_create[] = {{.name = "e"}, {.name = "s"},
					       {.name = "c"}, {.name = "t", .has_value = true},
					       {.name = "i"}, {0}};
static const struct option options_delete[] = {{.name = "v", .has_value = true}, {0}};
static const struct option options_deleteall[] = {{.name = "b", .has_value = true}, {0}};
static const struct option options_delquota[] = {{.name = "n", .is_one_of = true},
						 {.name = "b", .is_one_of = true},
						 {.name = "N", .is_one_of = true},
						 {.name = "B", .is_one_of = true},
						 {0}};
static const struct option options_digest[] = {{.name = "a", .has_value = true}, {0}};
static const struct option options_get[] = {
	{.name = "s"}, {.name = "w"}, {.name = "b"}, {.name = "x"}, {0}};
static const struct option options_get_acl[] = {{.name = "s"}, {0}};
static const struct option options_erase[] = {{.name = "n"}, {0}};
static const struct option options_grant[] = {{.name = "-force"}, {0}};
static const struct option options_grants[] = {{.name = "enforce", .is_one_of = true},
					       {.name = "open", .is_one_of = true},
					       {.name = "-force"},
					       {0}};
static const struct option options_log[] = {{.name = "R"},
					    {.name = "p"},
					    {.name = "n", .has_value = true},
					    {.name = "-since", .has_value = true},
					    {.name = "-json"},
					    {0}};
static const struct option options_ls[] = {
	{.name = "?"}, {.name = "s"}, {.name = "w"}, {.name = "R"}, {0}};
static const struct option options_reconfig[] = {{.name = "s"},
						 {.name = "v", .has_value = true},
						 {.name = "file", .has_value = true},
						 {.name = "members", .has_value = true},
						 {.name = "add", .has_value = true},
						 {.name = "remove", .has_value = true},
						 {0}};
static const struct option options_removewatches[] = {{.name = "c"},
						      {.name = "d"},
						      {.name = "p"},
						      {.name = "r"},
						      {.name = "a"},
						      {.name = "l"},
						      {0}};
static const struct option options_revert[] = {{.name = "n"},
					       {.name = "-missing"},
					       {.name = "-force"},
					       {.name = "-exclude", .has_value = true},
					       {.name = "-from", .has_value = true},
					       {0}};
static const struct option options_apply[] = {{.name = "n"},
					      {.name = "-check"},
					      {.name = "-delete"},
					      {.name = "-force"},
					      {.name = "-exclude", .has_value = true},
					      {0}};
static const struct option options_undo[] = {{.name = "n"}, {.name = "-force"}, {0}};
static const struct option options_set[] = {
	{.name = "s"}, {.name = "v", .has_value = true}, {.name = "b"}, {.name = "i"}, {0}};
static const struct option options_set_acl[] = {
	{.name = "D"}, {.name = "s"}, {.name = "v", .has_value = true}, {.name = "R"}, {0}};
static const struct option options_setquota[] = {
	{.name = "n", .has_value = true, .is_one_of = true},
	{.name = "b", .has_value = true, .is_one_of = true},
	{.name = "N", .has_value = true, .is_one_of = true},
	{.name = "B", .has_value = true, .is_one_of = true},
	{0}};
static const struct option options_top[] = {{.name = "n", .has_value = true}, {0}};
static const struct option options_stat[] = {{.name = "w"}, {0}};
static const struct option options_status[] = {{.name = "-json"}, {.name = "json"}, {0}};

/* Names and usages are Apache's, letter by letter, where it has the command. */
const struct command commands[] = {
	{.name = "addWatch",
	 .usage = "[-m mode] path # optional mode is one of [PERSISTENT, PERSISTENT_RECURSIVE] - "
		  "default is PERSISTENT_RECURSIVE",
	 .options = options_add_watch,
	 .operands_min = 1,
	 .operands_max = 1,
	 .run = command_add_watch},
	{.name = "addauth",
	 .usage = "scheme auth",
	 .operands_min = 1,
	 .operands_max = 2,
	 .run = command_addauth},
	{.name = "apply",
	 .usage = "[-n | --check] [--delete] [--exclude path]... [--force] directory path",
	 .options = options_apply,
	 .operands_min = 2,
	 .operands_max = 2,
	 .run = command_apply,
	 .writes = true,
	 .dry_run = "n",
	 .is_extension = true},
	{.name = "close", .usage = "", .run = command_close},
	{.name = "compare",
	 .usage = "[path]",
	 .operands_max = 1,
	 .run = command_compare,
	 .is_extension = true},
	{.name = "config",
	 .usage = "[-c] [-w] [-s]",
	 .options = options_config,
	 .run = command_config},
	{.name = "connect",
	 .usage = "host:port",
	 .operands_max = 1,
	 .run = command_connect,
	 .is_local = true},
	{.name = "create",
	 .usage = "[-s] [-e] [-c] [-t ttl] path [data] [acl]",
	 .options = options_create,
	 .operands_min = 1,
	 .operands_max = 3,
	 .instead_of_operand = "i",
	 .run = command_create,
	 .writes = true},
	{.name = "delete",
	 .usage = "[-v version] path",
	 .options = options_delete,
	 .operands_min = 1,
	 .operands_max = 2,
	 .instead_of_operand = "v",
	 .run = command_delete,
	 .writes = true},
	{.name = "deleteall",
	 .usage = "path [-b batch size]",
	 .options = options_deleteall,
	 .operands_min = 1,
	 .operands_max = 1,
	 .run = command_deleteall,
	 .writes = true},
	{.name = "delquota",
	 .usage = "[-n|-b|-N|-B] path",
	 .options = options_delquota,
	 .operands_min = 1,
	 .operands_max = 1,
	 .run = command_delquota,
	 .needs_admin = true,
	 .writes = true},
	{.name = "digest",
	 .usage = "[-a algorithm] user",
	 .options = options_digest,
	 .operands_min = 1,
	 .operands_max = 1,
	 .run = command_digest,
	 .is_local = true,
	 .is_offline = true,
	 .is_extension = true},
	{.name = "erase",
	 .usage = "[-n] path",
	 .options = options_erase,
	 .operands_min = 1,
	 .operands_max = 1,
	 .run = command_erase,
	 .writes = true,
	 .is_extension = true},
	{.name = "exit", .usage = "", .run = command_quit, .is_local = true, .instead = ""},
	{.name = "get",
	 .usage = "[-s] [-w] [-b] [-x] path",
	 .details = " -b   Output data in base64 format\n"
		    " -s   Print znode stats additionally\n"
		    " -w   Watch for changes on the znode\n"
		    " -x   Output data in hexdump format\n",
	 .options = options_get,
	 .operands_min = 1,
	 .operands_max = 2,
	 .has_watch_operand = true,
	 .run = command_get},
	{.name = "getAcl",
	 .usage = "[-s] path",
	 .options = options_get_acl,
	 .operands_min = 1,
	 .operands_max = 1,
	 .run = command_get_acl},
	{.name = "getAllChildrenNumber",
	 .usage = "path",
	 .operands_min = 1,
	 .operands_max = 1,
	 .run = command_get_all_children_number},
	{.name = "getEphemerals",
	 .usage = "path",
	 .operands_max = 1,
	 .run = command_get_ephemerals},
	{.name = "grant",
	 .usage = "[--force] name right [path]...",
	 .options = options_grant,
	 .operands_min = 2,
	 .operands_max = SIZE_MAX,
	 .run = command_grant,
	 .writes = true,
	 .is_extension = true},
	{.name = "grants",
	 .usage = "[-enforce [name right [path]...] | -open] [--force]",
	 .options = options_grants,
	 .operands_max = SIZE_MAX,
	 .run = command_grants,
	 .is_extension = true},
	{.name = "handover",
	 .usage = "[id]",
	 .operands_max = 1,
	 .run = command_handover,
	 .writes = true,
	 .is_extension = true},
	{.name = "help",
	 .usage = "[command]",
	 .operands_max = 1,
	 .run = command_help,
	 .is_local = true,
	 .is_offline = true,
	 .is_extension = true},
	{.name = "history", .usage = "", .run = command_history, .is_local = true},
	{.name = "listquota",
	 .usage = "path",
	 .operands_min = 1,
	 .operands_max = 1,
	 .run = command_listquota},
	{.name = "log",
	 .usage = "[-R] [-p] [-n count] [--since when] [--json] path",
	 .options = options_log,
	 .operands_min = 1,
	 .operands_max = 1,
	 .run = command_log,
	 .is_extension = true},
	{.name = "ls",
	 .usage = "[-s] [-w] [-R] path",
	 .options = options_ls,
	 .operands_max = 2,
	 .has_watch_operand = true,
	 .run = command_ls},
	{.name = "ls2",
	 .usage = "path [watch]",
	 .options = options_ls,
	 .operands_min = 1,
	 .operands_max = 2,
	 .has_watch_operand = true,
	 .run = command_ls2,
	 .instead = "'ls2' has been deprecated. Please use 'ls [-s] path' instead."},
	{.name = "multi", .usage = "", .run = command_multi, .writes = true, .is_extension = true},
	{.name = "printwatches",
	 .usage = "on|off",
	 .operands_max = 1,
	 .run = command_printwatches,
	 .is_local = true},
	{.name = "quit", .usage = "", .run = command_quit, .is_local = true},
	{.name = "reconfig",
	 .usage = "[-s] [-v version] [[-file path] | [-members serverID=host:port1:port2;port3"
		  "[,...]*]] | [-add serverId=host:port1:port2;port3[,...]]* [-remove serverId"
		  "[,...]*]",
	 .options = options_reconfig,
	 .run = command_reconfig,
	 .writes = true},
	{.name = "redo",
	 .usage = "cmdno",
	 .operands_max = 1,
	 .run = command_redo,
	 .is_local = true},
	{.name = "removewatches",
	 .usage = "path [-c|-d|-a] [-l]",
	 .options = options_removewatches,
	 .operands_min = 1,
	 .operands_max = 1,
	 .run = command_removewatches},
	{.name = "replaceId",
	 .usage = "path scheme:old scheme:new",
	 .operands_min = 3,
	 .operands_max = 3,
	 .run = command_replace_id,
	 .writes = true,
	 .is_extension = true},
	{.name = "revert",
	 .usage = "[-n] [--missing] [--exclude path]... [--force] {path when | --from source path}",
	 .options = options_revert,
	 .operands_min = 1,
	 .operands_max = 2,
	 .instead_of_operand = "-from",
	 .run = command_revert,
	 .writes = true,
	 .dry_run = "n",
	 .is_extension = true},
	{.name = "revoke",
	 .usage = "name [path | admin | member]...",
	 .operands_min = 1,
	 .operands_max = SIZE_MAX,
	 .run = command_revoke,
	 .writes = true,
	 .is_extension = true},
	{.name = "rmr",
	 .usage = "path",
	 .options = options_deleteall,
	 .operands_min = 1,
	 .operands_max = 1,
	 .run = command_deleteall,
	 .writes = true,
	 .instead = "The command 'rmr' has been deprecated. Please use 'deleteall' instead."},
	{.name = "set",
	 .usage = "path data [-s] [-v version] [-b]",
	 .details = " -b         Supply data in base64 format\n"
		    " -s         Print znode stats additionally\n"
		    " -v <arg>   Set with an expected version\n",
	 .options = options_set,
	 .operands_min = 1,
	 .operands_max = 3,
	 .instead_of_operand = "v",
	 .run = command_set,
	 .writes = true},
	{.name = "setAcl",
	 .usage = "[-s] [-v version] [-R] path acl",
	 .options = options_set_acl,
	 .operands_min = 2,
	 .operands_max = 2,
	 .run = command_set_acl,
	 .writes = true},
	{.name = "setquota",
	 .usage = "-n|-b|-N|-B val path",
	 .options = options_setquota,
	 .choice = "[-n num soft quota, -b bytes soft quota, -N num hard quota, -B bytes hard "
		   "quota]",
	 .operands_min = 1,
	 .operands_max = 1,
	 .run = command_setquota,
	 .needs_admin = true,
	 .writes = true},
	{.name = "shed",
	 .usage = "[percentage]",
	 .operands_max = 1,
	 .run = command_shed,
	 .writes = true,
	 .is_extension = true},
	{.name = "stat",
	 .usage = "[-w] path",
	 .options = options_stat,
	 .operands_min = 1,
	 .operands_max = 2,
	 .has_watch_operand = true,
	 .run = command_stat},
	{.name = "status",
	 .usage = "[--json]",
	 .options = options_status,
	 .run = command_status,
	 .is_local = true,
	 .is_offline = true,
	 .is_extension = true},
	{.name = "sync",
	 .usage = "path",
	 .operands_min = 1,
	 .operands_max = 1,
	 .run = command_sync},
	{.name = "top",
	 .usage = "[-n rows]",
	 .options = options_top,
	 .run = command_top,
	 .is_extension = true},
	{.name = "undo",
	 .usage = "[-n] [--force] zxid...",
	 .options = options_undo,
	 .operands_min = 1,
	 .operands_max = SIZE_MAX,
	 .run = command_undo,
	 .writes = true,
	 .dry_run = "n",
	 .is_extension = true},
	{.name = "version", .usage = "", .run = command_version},
	{.name = "whoami", .usage = "", .run = command_whoami},
	{.name = NULL},
};

const struct command *command_named(const char *name)
{
	const struct command *command = commands;

	while (command->name && strcmp(command->name, name) != 0)
		command++;
	return command->name ? command : NULL;
}

static void print_help(struct shell *shell)
{
	fflush(stdout);
	fputs("ZooKeeper -server host:port -client-configuration properties-file cmd args\n",
	      stderr);
	for (const struct command *command = commands; command->name; command++)
		if (!command->instead && !command->is_extension)
			fprintf(stderr, "\t%s %s\n", command->name, command->usage);
}

int command_fail_usage(struct shell *shell, const struct command *command)
{
	if (command->details)
		return shell_fail(shell, "%s %s\n%s", command->name, command->usage,
				  command->details);
	return shell_fail(shell, "%s %s", command->name, command->usage);
}

/* ZooKeeper 3.4 took any word for this, so a second path would be dropped. */
static bool asks_for_watch(const char *word)
{
	return strcmp(word, "watch") == 0 || strcmp(word, "true") == 0 || strcmp(word, "1") == 0;
}

static bool has_too_many(const struct command *command, const struct arguments *arguments)
{
	size_t count_max = command->operands_max;

	if (command->instead_of_operand && arguments_have(arguments, command->instead_of_operand))
		count_max--;
	if (command->has_watch_operand && arguments->count > 1 &&
	    !asks_for_watch(arguments->operands[1]))
		return true;
	return arguments->count > count_max;
}

static bool is_write(const struct command *command, const struct arguments *arguments)
{
	if (command->run == command_grants)
		return arguments_have(arguments, "-force");
	if (command->run == command_apply && arguments_have(arguments, "-check"))
		return false;
	return command->writes &&
	       !(command->dry_run && arguments_have(arguments, command->dry_run));
}

static enum zk_right needed_right(const struct command *command, const struct arguments *arguments)
{
	if (command->needs_admin)
		return ZK_RIGHT_ADMIN;
	return is_write(command, arguments) ? ZK_RIGHT_WRITE : ZK_RIGHT_READ;
}

static int refuse_write(struct shell *shell, const struct command *command)
{
	(void)shell_fail(shell,
			 "zkcli: %s was not sent to %s, because the skipped file %s may be for "
			 "other servers. Correct that file, or choose the servers with "
			 "-server HOST:PORT or ZKCLI_CONFIG=FILE.",
			 command->name, shell->server, shell->skipped_config.path);
	return SETTINGS_INVALID;
}

static int check(struct shell *shell, const struct command *command,
		 const struct arguments *arguments)
{
	if (command->choice && !arguments_have_any(arguments))
		return shell_fail(shell, "Missing required option: %s", command->choice);
	if (arguments->count < command->operands_min || has_too_many(command, arguments))
		return command_fail_usage(shell, command);
	if (!shell->may_write && is_write(command, arguments))
		return refuse_write(shell, command);
	return SHELL_OK;
}

static int run_found(struct shell *shell, const struct command *command, const struct words *words)
{
	struct session_alias moment = {0};
	struct arguments arguments;
	struct error why;
	int status;

	if (arguments_parse(&arguments, command->options, words, &why) < 0)
		return shell_fail(shell, "%s", why.text);
	status = check(shell, command, &arguments);
	if (status == SHELL_OK && !command->is_local && arguments.count > 0)
		past_pin(shell, arguments.operands[0], &moment);
	shell->need = (struct shell_need){.right = needed_right(command, &arguments)};
	shell->progress_ms = msec_monotonic();
	shell->tick_ms = 0;
	if (status == SHELL_OK)
		status = command->run(shell, &arguments);
	shell_end_progress(shell);
	past_unpin(shell, &moment);
	members_close(shell);
	if (rights_explain_refusal(shell) && status == SHELL_OK)
		status = SHELL_FAILED;
	arguments_release(&arguments);
	return status;
}

int command_run(struct shell *shell, const struct words *words)
{
	const struct command *command = command_named(words->items[0]);
	int status;

	if (!command) {
		print_help(shell);
		(void)shell_fail(shell, "Command not found: Command not found %s",
				 mistyped_value(words->items[0]).text);
		return SHELL_NO_COMMAND;
	}
	if (!command->is_local && (!shell->session || !session_is_alive(shell->session))) {
		buf_append_text(&shell->out, "Not connected\n");
		shell_print(shell);
		return SHELL_FAILED;
	}
	if (command->instead && *command->instead)
		(void)shell_fail(shell, "%s", command->instead);
	status = run_found(shell, command, words);
	if (shell->session)
		session_await_readers(shell->session);
	if (status != SHELL_OK && command->run == command_connect)
		shell_leave_servers(shell);
	return status;
}

/* ---- what they share ---- */

int command_read_input(struct shell *shell, struct buf *ret_input)
{
	char piece[1 << 16];
	ssize_t size = 1;

	buf_init(ret_input, ZK_CLIENT_BYTES_MAX);
	if (shell->multi)
		return shell_fail(shell,
				  "-i can't be used, because standard input holds the transaction");
	if (!shell->settings->command)
		return shell_fail(shell, "standard input holds the commands: give this command as "
					 "the arguments of zkcli");
	while (size > 0 && !ret_input->error) {
		if (shell->session)
			(void)input_wait(&shell->loop, NULL); /* always true */
		size = read(STDIN_FILENO, piece, sizeof(piece));
		buf_append(ret_input, piece, size > 0 ? (size_t)size : 0);
	}
	if (size != 0)
		return shell_fail(shell, "standard input: %s", strerror(size < 0 ? errno : EFBIG));
	return SHELL_OK;
}

bool command_version_option(struct shell *shell, const char *text, int32_t *ret_version)
{
	int64_t version = -1;

	if (text && !number_parse(text, NUMBER_SIGN, INT32_MIN, INT32_MAX, &version)) {
		(void)shell_fail(shell, "%s is not a valid version: it must be a whole number",
				 text);
		return false;
	}
	*ret_version = (int32_t)version;
	return true;
}

struct zk_acls command_world_acls(int32_t perms, struct buf *memory)
{
	buf_reset(memory);
	zk_acl_write(memory,
		     &(struct zk_acl){perms, bytes_of_text("world"), bytes_of_text("anyone")});
	return (struct zk_acls){1, buf_bytes(memory)};
}

bool command_is_public(const struct zk_acls *acls)
{
	struct zk_acl acl;

	for (size_t at = 0; zk_acls_next(acls, &at, &acl);)
		if ((acl.perms & ZK_PERM_READ) && bytes_equal_text(acl.scheme, "world"))
			return true;
	return false;
}

bool command_is_zkfsd(struct session *session)
{
	struct zk_request request;
	struct answer answer;
	int32_t code;

	zk_request_unreported(&request);
	code = session_ask(session, &request, &answer);
	answer_release(&answer);
	return code == ZK_OK;
}

bool command_exists(struct shell *shell, struct bytes path)
{
	struct zk_request request;
	struct answer answer;
	int32_t code;

	zk_request_exists(&request, path, false);
	code = session_ask(shell->session, &request, &answer);
	answer_release(&answer);
	return code == ZK_OK || code == ZK_NOAUTH;
}

void command_print_stat(struct shell *shell, struct answer *answer)
{
	if (!answer->is_resolved) {
		zk_stat_read(&answer->body, &answer->stat);
		answer->has_stat = !answer->body.error;
	}
	if (!answer->has_stat)
		return;
	show_stat(&shell->out, &answer->stat);
	shell_print(shell);
}
