/* erase removes the old values of a path from the servers. */
#include <stdlib.h>

#include "src/cli/command.h"
#include "src/cli/past.h"
#include "src/zk/code.h"
#include "src/zk/opcode.h"
#include "src/zk/path.h"

static int32_t create(struct shell *shell, const char *path, struct bytes data,
		      const struct zk_acls *acls, int32_t flags, struct answer *answer)
{
	struct zk_request request;

	zk_request_create(&request, bytes_of_text(path), data, acls, flags, 0);
	return session_ask(shell->session, &request, answer);
}

/* Whether everybody may list all znodes above the path. */
static bool is_name_public(struct shell *shell, struct bytes path)
{
	bool is_public = true;

	while (is_public && bytes_size(path) > 1) {
		struct zk_get_acl_response response;
		struct zk_request request;
		struct answer answer;

		path = zk_path_parent(path);
		zk_request_get_acl(&request, path);
		is_public = session_ask(shell->session, &request, &answer) == ZK_OK;
		if (is_public) {
			zk_get_acl_response_read(&answer.body, &response);
			is_public = !answer.body.error && command_is_public(&response.acls);
		}
		answer_release(&answer);
	}
	return is_public;
}

/* Apache's servers enforce only the ACLs, so these let nobody but the super user write. */
static int record_erase(struct shell *shell, struct bytes path)
{
	struct zk_acls acls = zk_acls_read_only();
	struct answer answer;
	struct buf encoded;
	int status = SHELL_OK;
	int32_t code =
		create(shell, ZK_PAST_ERASED_PATH, BYTES_NULL, &acls, ZK_PERSISTENT, &answer);

	buf_init(&encoded, SIZE_MAX);
	if (code == ZK_OK || code == ZK_NODEEXISTS) {
		answer_release(&answer);
		/* An unreadable znode stops ls -R, so only a private name gets one. */
		acls = command_world_acls(is_name_public(shell, path) ? ZK_PERM_READ : 0, &encoded);
		code = create(shell, ZK_PAST_ERASED_PATH "/", path, &acls, ZK_PERSISTENT_SEQUENTIAL,
			      &answer);
	}
	if (code == ZK_NOAUTH)
		status = shell_fail(shell, "Only the super user may erase history");
	else if (code != ZK_OK)
		status = shell_fail_code(shell, &answer, ZK_PAST_ERASED_PATH);
	answer_release(&answer);
	buf_release(&encoded);
	return status;
}

/* A server without this extension would let anybody create the znode, and erase nothing. */
static int check_server(struct shell *shell)
{
	struct zk_past_question question = {.kind = ZK_PAST_RESOLVE, .when = {ZK_WHEN_AGE, 0}};
	struct past_answer answer;
	int status = SHELL_OK;

	(void)past_ask(shell, &question, &answer); /* other members may have a history */
	if (answer.wire.code != ZK_OK)
		status = past_fail(shell, &answer, NULL);
	answer_release(&answer.wire);
	return status;
}

int command_erase(struct shell *shell, const struct arguments *arguments)
{
	const char *path = arguments->operands[0];
	char *whole = shell_path(shell, path);
	int status = whole ? check_server(shell) : SHELL_FAILED;

	if (status == SHELL_OK)
		status = record_erase(shell, bytes_of_text(whole));
	if (status == SHELL_OK) {
		buf_printf(&shell->out, "Erased the history of %s and of everything below it\n",
			   path);
		shell_print(shell);
		if (command_exists(shell, bytes_of_text(whole)))
			(void)shell_fail(shell,
					 "%s still exists. If its present value is the secret, "
					 "replace or delete it, and then erase again",
					 path);
		else if (past_lacks(shell, bytes_of_text(whole)))
			(void)shell_fail(
				shell,
				"%s does not exist, and this server's history has no change "
				"of it. Check the path",
				path);
	}
	free(whole);
	return status;
}
