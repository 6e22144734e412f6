/* The commands on znodes: their values, their children, their lives. */
#include <stdlib.h>
#include <string.h>

#include "src/base/mem.h"
#include "src/base/number.h"
#include "src/cli/command.h"
#include "src/cli/messages.h"
#include "src/cli/multi.h"
#include "src/cli/walk.h"
#include "src/zk/base64.h"
#include "src/zk/code.h"
#include "src/zk/opcode.h"

/* EphemeralType.TTL: what there is room for in the owner's place. */
#define TTL_MAX_MS INT64_C(1099511627775)

/* ---- what most commands do: one request about one path ---- */

typedef void build_function(struct zk_request *request, struct bytes path, bool watch);

/* Ask; SHELL_OK with an answer that the caller releases, or a failure that was told. */
static int ask(struct shell *shell, struct zk_request *request, const char *path,
	       struct answer *answer)
{
	int status = SHELL_OK;

	if (session_ask(shell->session, request, answer) == ZK_OK)
		return SHELL_OK;
	status = shell_fail_code(shell, answer, path);
	answer_release(answer);
	return status;
}

static int read_path(struct shell *shell, build_function *build, const char *path, bool watch,
		     struct answer *answer)
{
	char *whole = shell_path(shell, path);
	struct zk_request request;

	if (!whole)
		return SHELL_FAILED;
	build(&request, bytes_of_text(whole), watch);
	free(whole);
	return ask(shell, &request, path, answer);
}

/* Before 3.5 it was `get path watch`. */
static bool wants_watch(struct shell *shell, const struct arguments *arguments, const char *old,
			const char *now)
{
	if (arguments->count > 1) {
		(void)shell_fail(shell,
				 "'%s path [watch]' has been deprecated. Please use '%s' "
				 "instead.",
				 old, now);
		return true;
	}
	return arguments_have(arguments, "w");
}

/* ---- create, delete, set ---- */

struct creation {
	const char *path;
	int32_t flags;
	int64_t ttl_ms;
};

static int read_ttl(struct shell *shell, const struct arguments *arguments,
		    struct creation *creation)
{
	const char *ttl = arguments_value(arguments, "t");

	if (!ttl)
		return SHELL_OK;
	if (!number_parse(ttl, NUMBER_SIGN, INT64_MIN, INT64_MAX, &creation->ttl_ms))
		return shell_fail(shell, "-t argument must be a long value");
	if (arguments_have(arguments, "e"))
		return shell_fail(shell, "TTLs cannot be used with Ephemeral znodes");
	if (arguments_have(arguments, "c"))
		return shell_fail(shell, "TTLs cannot be used with Container znodes");
	if (creation->ttl_ms <= 0 || creation->ttl_ms > TTL_MAX_MS)
		return shell_fail(shell,
				  "ttl must be positive and cannot be larger than: 1099511627775");
	return SHELL_OK;
}

static int read_creation(struct shell *shell, const struct arguments *arguments,
			 struct creation *creation)
{
	bool is_ephemeral = arguments_have(arguments, "e");
	bool is_sequential = arguments_have(arguments, "s");
	bool is_container = arguments_have(arguments, "c");

	*creation = (struct creation){.path = arguments->operands[0]};
	if (is_container && (is_ephemeral || is_sequential))
		return shell_fail(shell, "-c cannot be combined with -s or -e. Containers cannot "
					 "be ephemeral or sequential.");
	if (is_container)
		creation->flags = ZK_CONTAINER;
	else if (arguments_have(arguments, "t"))
		creation->flags =
			is_sequential ? ZK_PERSISTENT_SEQUENTIAL_WITH_TTL : ZK_PERSISTENT_WITH_TTL;
	else
		creation->flags = (is_ephemeral ? ZK_EPHEMERAL : 0) |
				  (is_sequential ? ZK_PERSISTENT_SEQUENTIAL : 0);
	return read_ttl(shell, arguments, creation);
}

/* A number is to follow, so that a name may still be missing: "/a/". */
static char *path_of_creation(struct shell *shell, const struct creation *creation, bool has_number)
{
	char *numbered;
	char *whole;

	if (!has_number)
		return shell_path(shell, creation->path);
	numbered = mem_printf("%s1", creation->path);
	whole = shell_path(shell, numbered);
	if (whole)
		whole[strlen(whole) - 1] = '\0';
	free(numbered);
	return whole;
}

static void tell_created(struct shell *shell, const struct creation *creation,
			 struct answer *answer)
{
	struct zk_create2_response response = {.path = BYTES_NULL};
	struct bytes path = bytes_of_text(creation->path);

	if (!answer->is_resolved)
		zk_create2_response_read(&answer->body, &response);
	if (!bytes_is_null(response.path))
		path = session_path_inside(shell->session, response.path);
	(void)shell_fail(shell, "Created %.*s", path.size, (const char *)path.data);
	if (creation->flags == ZK_EPHEMERAL || creation->flags == ZK_EPHEMERAL_SEQUENTIAL)
		shell->has_ephemerals = true;
}

static int fail_creation(struct shell *shell, const struct answer *answer, const char *path)
{
	struct buf text;

	if (answer->code == ZK_EPHEMERALONLOCALSESSION) {
		(void)shell_fail(shell, "Unable to create ephemeral node on a local session");
	} else if (answer->code == ZK_INVALIDACL) {
		buf_init(&text, SIZE_MAX);
		message_of_exception(&text, answer->code, bytes_of_text(path));
		(void)shell_fail(shell, "%.*s", (int)text.size, (const char *)text.data);
		buf_release(&text);
	}
	return shell_fail_code(shell, answer, path);
}

void command_explain_ttl(struct shell *shell, int32_t code, int32_t flags)
{
	if (code == ZK_UNIMPLEMENTED && zk_create_has_ttl(flags))
		(void)shell_fail(shell, "A TTL needs extendedTypesEnabled=true on all servers");
}

static void add_creation(struct multi *multi, const struct creation *creation, const char *whole,
			 struct bytes data, const struct zk_acls *acls)
{
	const struct multi_part part = {
		.path = creation->path, .creates = true, .flags = creation->flags};
	struct zk_request *request = multi_add(multi, part);

	zk_request_multi_create(request, bytes_of_text(whole), data, acls, creation->flags);
	if (zk_create_has_ttl(creation->flags))
		jute_write_long(&request->frame, creation->ttl_ms);
}

static int create(struct shell *shell, const struct creation *creation, struct bytes data,
		  const struct zk_acls *acls)
{
	char *path = path_of_creation(shell, creation, zk_create_is_sequential(creation->flags));
	struct zk_request request;
	struct answer answer;
	int status = SHELL_OK;

	if (!path)
		return SHELL_FAILED;
	if (acls->count == 0) {
		free(path);
		return fail_creation(shell, &(struct answer){.code = ZK_INVALIDACL}, NULL);
	}
	if (shell->multi) {
		add_creation(shell->multi, creation, path, data, acls);
		free(path);
		return SHELL_OK;
	}
	zk_request_create(&request, bytes_of_text(path), data, acls, creation->flags,
			  creation->ttl_ms);
	free(path);
	shell->need.is_at_parent = zk_create_is_sequential(creation->flags);
	if (zk_create_is_ephemeral(creation->flags))
		shell->need.right = ZK_RIGHT_REGISTER;
	if (session_ask(shell->session, &request, &answer) == ZK_OK)
		tell_created(shell, creation, &answer);
	else
		status = fail_creation(shell, &answer, creation->path);
	command_explain_ttl(shell, answer.code, creation->flags);
	answer_release(&answer);
	return status;
}

int command_create(struct shell *shell, const struct arguments *arguments)
{
	struct zk_acls acls = zk_acls_open();
	bool reads_input = arguments_have(arguments, "i");
	size_t acl_at = reads_input ? 1 : 2;
	struct creation creation;
	struct buf encoded, input = {0};
	int status = read_creation(shell, arguments, &creation);

	if (status != SHELL_OK)
		return status;
	buf_init(&encoded, SIZE_MAX);
	if (arguments->count > acl_at && !shell->multi)
		command_acls(shell, arguments->operands[acl_at], &encoded, &acls);
	else if (arguments->count > acl_at &&
		 zk_acls_parse(arguments->operands[acl_at], &encoded, &acls) < 0)
		status = shell_fail(shell, "The ACL does not have the form scheme:id:perm[,...]");
	if (reads_input)
		status = command_read_input(shell, &input);
	if (status == SHELL_OK)
		status = create(shell, &creation,
				reads_input ? buf_bytes(&input)
					    : bytes_of_text(arguments->operands[1]),
				&acls);
	buf_release(&input);
	buf_release(&encoded);
	return status;
}

/* Before 3.5 it was `delete path version`, which later shells take and ignore. */
int command_delete(struct shell *shell, const struct arguments *arguments)
{
	const char *path = arguments->operands[0];
	const char *version_text = arguments_value(arguments, "v");
	char *whole;
	struct zk_request request;
	struct answer answer;
	int32_t version;
	int status;

	if (arguments->count > 1) {
		(void)shell_fail(shell, "'delete path [version]' has been deprecated. Please use "
					"'delete [-v version] path' instead.");
		version_text = version_text ? version_text : arguments->operands[1];
	}
	if (!command_version_option(shell, version_text, &version))
		return SHELL_FAILED;
	whole = shell_path(shell, path);
	if (!whole)
		return SHELL_FAILED;
	if (shell->multi) {
		const struct multi_part part = {.path = path};

		zk_request_multi_delete(multi_add(shell->multi, part), bytes_of_text(whole),
					version);
		free(whole);
		return SHELL_OK;
	}
	zk_request_delete(&request, bytes_of_text(whole), version);
	free(whole);
	status = ask(shell, &request, path, &answer);
	if (status == SHELL_OK)
		answer_release(&answer);
	return status;
}

static int set(struct shell *shell, const char *path, struct bytes data, int32_t version,
	       bool shows_stat)
{
	char *whole = shell_path(shell, path);
	struct zk_request request;
	struct answer answer;
	int status;

	if (!whole)
		return SHELL_FAILED;
	if (shell->multi) {
		const struct multi_part part = {.path = path, .shows_stat = shows_stat};

		zk_request_multi_set_data(multi_add(shell->multi, part), bytes_of_text(whole), data,
					  version);
		free(whole);
		return SHELL_OK;
	}
	zk_request_set_data(&request, bytes_of_text(whole), data, version);
	free(whole);
	status = ask(shell, &request, path, &answer);
	if (status != SHELL_OK)
		return status;
	if (shows_stat)
		command_print_stat(shell, &answer);
	answer_release(&answer);
	return SHELL_OK;
}

/* `set path data version` is of before 3.5, too. */
int command_set(struct shell *shell, const struct arguments *arguments)
{
	const char *text = arguments->operands[1];
	const char *version_text = arguments_value(arguments, "v");
	bool reads_input = arguments_have(arguments, "i");
	struct buf value;
	int32_t version;
	int status = SHELL_OK;

	if (reads_input && (text || arguments_have(arguments, "b")))
		return shell_fail(
			shell,
			"set -i reads the value from standard input: it takes no data and no -b");
	if (!reads_input && !text)
		return command_fail_usage(shell, command_named("set"));
	if (!version_text && arguments->count > 2) {
		(void)shell_fail(shell, "'set path data [version]' has been deprecated. Please use "
					"'set [-s] [-v version] path data' instead.");
		version_text = arguments->operands[2];
	}
	if (!command_version_option(shell, version_text, &version))
		return SHELL_FAILED;
	buf_init(&value, SIZE_MAX);
	if (reads_input)
		status = command_read_input(shell, &value);
	else if (!arguments_have(arguments, "b"))
		buf_append_text(&value, text);
	else if (base64_decode(&value, text) < 0)
		return shell_fail(shell, "%s is not valid base64", text);
	if (status == SHELL_OK)
		status = set(shell, arguments->operands[0], buf_bytes(&value), version,
			     arguments_have(arguments, "s"));
	buf_release(&value);
	return status;
}

/* ---- get, ls, stat ---- */

static void show_value(struct shell *shell, const struct arguments *arguments, struct bytes value)
{
	if (bytes_is_null(value))
		value = bytes_of_text("null");
	if (arguments_have(arguments, "x"))
		show_dump(&shell->out, value);
	else if (arguments_have(arguments, "b"))
		show_base64(&shell->out, value);
	else
		show_text(&shell->out, value);
}

int command_get(struct shell *shell, const struct arguments *arguments)
{
	const char *path = arguments->operands[0];
	bool watch = wants_watch(shell, arguments, "get", "get [-s] [-w] path");
	struct zk_get_data_response response;
	struct answer answer;
	int status = read_path(shell, zk_request_get_data, path, watch, &answer);

	if (status != SHELL_OK)
		return status;
	zk_get_data_response_read(&answer.body, &response);
	show_value(shell, arguments, response.data);
	if (arguments_have(arguments, "s"))
		show_stat(&shell->out, &response.stat);
	shell_print(shell);
	if (!arguments_have(arguments, "x") && !arguments_have(arguments, "b") &&
	    !show_is_text(response.data))
		(void)shell_fail(shell,
				 "the value of %s is not text: get -x shows its bytes, and get -b "
				 "prints them in base64",
				 path);
	answer_release(&answer);
	return SHELL_OK;
}

static int list(struct shell *shell, const char *path, bool watch, bool shows_stat)
{
	struct zk_get_children2_response response;
	struct answer answer;
	int status = read_path(shell, zk_request_get_children2, path, watch, &answer);

	if (status != SHELL_OK)
		return status;
	zk_get_children2_response_read(&answer.body, &response);
	show_names(&shell->out, &response.children, true);
	if (shows_stat)
		show_stat(&shell->out, &response.stat);
	shell_print(shell);
	answer_release(&answer);
	return SHELL_OK;
}

static void print_paths(struct shell *shell, const char *const paths[], size_t count, void *data)
{
	for (size_t i = 0; i < count; i++) {
		buf_printf(&shell->out, "%s\n", paths[i]);
		shell_print(shell);
	}
}

int command_ls(struct shell *shell, const struct arguments *arguments)
{
	bool watch;

	if (arguments_have(arguments, "?")) {
		buf_append_text(&shell->out, "usage: ls [options] path\n -?   help\n -R   recurse\n"
					     " -s   stat\n -w   watch\n");
		shell_print(shell);
	}
	if (arguments->count == 0)
		return shell_fail(shell, "ls [-s] [-w] [-R] path");
	watch = wants_watch(shell, arguments, "ls", "ls [-w] path");
	if (arguments_have(arguments, "R"))
		return walk(shell, arguments->operands[0], watch, print_paths, NULL);
	return list(shell, arguments->operands[0], watch, arguments_have(arguments, "s"));
}

int command_ls2(struct shell *shell, const struct arguments *arguments)
{
	return list(shell, arguments->operands[0], arguments->count > 1, true);
}

int command_stat(struct shell *shell, const struct arguments *arguments)
{
	bool watch = wants_watch(shell, arguments, "stat", "stat [-w] path");
	struct answer answer;
	int status = read_path(shell, zk_request_exists, arguments->operands[0], watch, &answer);

	if (status != SHELL_OK)
		return status;
	command_print_stat(shell, &answer);
	answer_release(&answer);
	return SHELL_OK;
}

/* ---- the others ---- */

int command_get_all_children_number(struct shell *shell, const struct arguments *arguments)
{
	char *whole = shell_path(shell, arguments->operands[0]);
	struct zk_request request;
	struct answer answer;
	int status;

	if (!whole)
		return SHELL_FAILED;
	zk_request_get_all_children_number(&request, bytes_of_text(whole));
	free(whole);
	status = ask(shell, &request, arguments->operands[0], &answer);
	if (status != SHELL_OK)
		return status;
	buf_printf(&shell->out, "%d\n", jute_read_int(&answer.body));
	shell_print(shell);
	answer_release(&answer);
	return SHELL_OK;
}

/* The paths as the user has them: written anew, as some begin with a chroot. */
static void show_ephemerals(struct shell *shell, struct answer *answer)
{
	struct jute_strings whole = jute_read_strings(&answer->body);
	struct jute_strings inside = {.count = 0};
	struct bytes path;
	struct buf encoded;

	buf_init(&encoded, SIZE_MAX);
	for (size_t at = 0; jute_strings_next(&whole, &at, &path); inside.count++)
		jute_write_ustring(&encoded, session_path_inside(shell->session, path));
	inside.encoded = buf_bytes(&encoded);
	show_names(&shell->out, &inside, false);
	shell_print(shell);
	buf_release(&encoded);
}

int command_get_ephemerals(struct shell *shell, const struct arguments *arguments)
{
	char *whole = shell_path(shell, arguments->count > 0 ? arguments->operands[0] : "/");
	struct zk_request request;
	struct answer answer;
	int status;

	if (!whole)
		return SHELL_FAILED;
	zk_request_get_ephemerals(&request, bytes_of_text(whole));
	free(whole);
	status = ask(shell, &request, NULL, &answer);
	if (status != SHELL_OK)
		return status;
	show_ephemerals(shell, &answer);
	answer_release(&answer);
	return SHELL_OK;
}

int command_sync(struct shell *shell, const struct arguments *arguments)
{
	char *whole = shell_path(shell, arguments->operands[0]);
	struct zk_request request;
	struct answer answer;

	if (!whole)
		return SHELL_FAILED;
	zk_request_sync(&request, bytes_of_text(whole));
	free(whole);
	if (session_ask(shell->session, &request, &answer) == ZK_OK)
		buf_append_text(&shell->out, "Sync is OK\n");
	else
		buf_printf(&shell->out, "Sync has failed. rc=%d\n", answer.code);
	shell_print(shell);
	answer_release(&answer);
	return SHELL_OK;
}
