/* The commands on watches that last, and on those that are wanted no more. */
#include <stdlib.h>
#include <strings.h>

#include "src/cli/command.h"
#include "src/zk/code.h"
#include "src/zk/opcode.h"

static bool read_mode(const char *text, int32_t *ret_mode)
{
	if (!text || strcasecmp(text, "PERSISTENT_RECURSIVE") == 0)
		*ret_mode = ZK_WATCH_PERSISTENT_RECURSIVE;
	else if (strcasecmp(text, "PERSISTENT") == 0)
		*ret_mode = ZK_WATCH_PERSISTENT;
	else
		return false;
	return true;
}

int command_add_watch(struct shell *shell, const struct arguments *arguments)
{
	const char *path = arguments->operands[0];
	char *whole;
	struct zk_request request;
	struct answer answer;
	int32_t mode;
	int status = SHELL_OK;

	if (!read_mode(arguments_value(arguments, "m"), &mode))
		return shell_fail(shell, "addWatch [-m mode] path # optional mode is one of "
					 "[PERSISTENT, PERSISTENT_RECURSIVE] - default is "
					 "PERSISTENT_RECURSIVE");
	whole = shell_path(shell, path);
	if (!whole)
		return SHELL_FAILED;
	zk_request_add_watch(&request, bytes_of_text(whole), mode);
	free(whole);
	if (session_ask(shell->session, &request, &answer) != ZK_OK)
		status = shell_fail_code(shell, &answer, path);
	answer_release(&answer);
	return status;
}

/* ---- removewatches ---- */

static int32_t type_of(const struct arguments *arguments)
{
	if (arguments_have(arguments, "c"))
		return ZK_WATCHER_CHILDREN;
	if (arguments_have(arguments, "d"))
		return ZK_WATCHER_DATA;
	if (arguments_have(arguments, "p"))
		return ZK_WATCHER_PERSISTENT;
	return arguments_have(arguments, "r") ? ZK_WATCHER_PERSISTENT_RECURSIVE : ZK_WATCHER_ANY;
}

/* What is there, and is going to be removed: one event for each kind. */
struct removal {
	const char *events[3];
	int count;
};

static void add_kind(struct removal *removal, const struct zk_client *client, struct bytes path,
		     int32_t type, int32_t kind, const char *event)
{
	if ((type == ZK_WATCHER_ANY || type == kind) && zk_client_is_watching(client, path, kind) &&
	    (removal->count == 0 || removal->events[removal->count - 1] != event))
		removal->events[removal->count++] = event;
}

static struct removal find_removal(const struct zk_client *client, struct bytes path, int32_t type)
{
	static const char persistent[] = "PersistentWatchRemoved";
	struct removal removal = {.count = 0};

	add_kind(&removal, client, path, type, ZK_WATCHER_CHILDREN, "ChildWatchRemoved");
	add_kind(&removal, client, path, type, ZK_WATCHER_DATA, "DataWatchRemoved");
	add_kind(&removal, client, path, type, ZK_WATCHER_PERSISTENT, persistent);
	add_kind(&removal, client, path, type, ZK_WATCHER_PERSISTENT_RECURSIVE, persistent);
	return removal;
}

static void tell(struct shell *shell, const struct removal *removal, const char *path,
		 const char *state)
{
	for (int i = 0; i < removal->count && shell->prints_watches; i++) {
		const struct event event = {.state = state,
					    .type = removal->events[i],
					    .path = bytes_of_text(path),
					    .zxid = -1};

		show_event(&shell->out, &event);
	}
	shell_print(shell);
}

static int remove_watches(struct shell *shell, const char *path, struct bytes whole, int32_t type,
			  bool also_without_server)
{
	struct client *client = session_client(shell->session);
	struct removal removal = find_removal(client_session(client), whole, type);
	struct zk_request request;
	struct answer answer;
	int status = SHELL_OK;

	zk_request_remove_watches(&request, whole, type);
	if (session_ask(shell->session, &request, &answer) == ZK_OK && removal.count > 0) {
		tell(shell, &removal, path, "SyncConnected");
	} else if (answer.code != ZK_OK && also_without_server && removal.count > 0) {
		client_forget_watches(client, whole, type);
		tell(shell, &removal, path, "Disconnected");
	} else {
		answer.code = removal.count > 0 ? answer.code : ZK_NOWATCHER;
		status = shell_fail_code(shell, &answer, path);
	}
	answer_release(&answer);
	return status;
}

int command_removewatches(struct shell *shell, const struct arguments *arguments)
{
	const char *path = arguments->operands[0];
	char *whole = shell_path(shell, path);
	int status;

	if (!whole)
		return SHELL_FAILED;
	status = remove_watches(shell, path, bytes_of_text(whole), type_of(arguments),
				arguments_have(arguments, "l"));
	free(whole);
	return status;
}
