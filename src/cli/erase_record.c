/*
 * On Apache's servers, an unreadable record makes a walk of the tree fail. So a record
 * is readable whenever its path is known to be no secret.
 */
#include "src/cli/erase_record.h"

#include <sys/stat.h>

#include "src/cli/command.h"
#include "src/cli/past_log.h"
#include "src/client/attrs_entry.h"
#include "src/zk/code.h"
#include "src/zk/erase.h"
#include "src/zk/opcode.h"
#include "src/zk/path.h"

/* ---- private names ---- */

struct directory {
	struct shell *shell;
	bool is_public;
};

static bool lets_all_list(const struct zk_acls *acls)
{
	const mode_t needed = S_IRGRP | S_IXGRP | S_IROTH | S_IXOTH;
	struct attrs attrs = {0};

	if (attrs_parse(attrs_text_of(acls), &attrs) && (attrs.has & ATTRS_MODE) &&
	    (attrs.mode & needed) != needed)
		return false;
	return command_is_public(acls);
}

static int judge_earlier_acl(const struct zk_past_change *change, void *data)
{
	const struct zk_past_question question = {.kind = ZK_PAST_ZNODE,
						  .when = {ZK_WHEN_ZXID, change->zxid - 1},
						  .path = change->path,
						  .parts = ZK_PAST_ACL};
	struct directory *directory = data;
	struct past_answer answer;

	if (change->opcode != ZK_OP_DELETE && change->opcode != ZK_OP_SET_ACL)
		return SHELL_OK;
	directory->is_public = past_ask(directory->shell, &question, &answer) == ZK_PAST_OK &&
			       lets_all_list(&answer.past.znode.acls);
	answer_release(&answer.wire);
	return directory->is_public ? SHELL_OK : PAST_LOG_STOP;
}

/* Whether this path has or had a znode, and everybody could always list each of those. */
static bool is_directory_public(struct shell *shell, struct bytes path)
{
	struct directory directory = {.shell = shell};
	struct past_log log = {.path = path};
	struct zk_get_acl_response response;
	struct zk_request request;
	struct answer answer;
	int32_t code;

	zk_request_get_acl(&request, path);
	code = session_ask(shell->session, &request, &answer);
	if (code == ZK_OK) {
		zk_get_acl_response_read(&answer.body, &response);
		directory.is_public = !answer.body.error && lets_all_list(&response.acls);
	}
	answer_release(&answer);
	if (bytes_size(path) == 1 || (!directory.is_public && code != ZK_NONODE))
		return directory.is_public;
	return past_log_walk(shell, &log, judge_earlier_acl, &directory) == SHELL_OK &&
	       !(log.has_missed && log.end.zxid >= 0) && directory.is_public;
}

bool erase_is_name_public(struct shell *shell, struct bytes path)
{
	bool is_public = true;

	while (is_public && bytes_size(path) > 1) {
		path = zk_path_parent(path);
		is_public = is_directory_public(shell, path);
	}
	return is_public;
}

/* ---- records ---- */

static int refuse_user(struct shell *shell)
{
	return shell_fail(
		shell, "Only the super user may erase history, or root or the server's user on the "
		       "machine of a server that is named in -server");
}

/* Apache's servers enforce only the ACLs, so these let nobody but the super user write. */
static int create(struct shell *shell, const char *path, struct bytes data, bool is_readable,
		  int32_t flags)
{
	struct zk_request request;
	struct answer answer;
	struct zk_acls acls;
	struct buf encoded;
	int status = SHELL_OK;
	int32_t code;

	buf_init(&encoded, SIZE_MAX);
	acls = command_world_acls(is_readable ? ZK_PERM_READ : 0, &encoded);
	zk_request_create(&request, bytes_of_text(path), data, &acls, flags, 0);
	code = session_ask(shell->session, &request, &answer);
	if (code == ZK_NOAUTH)
		status = refuse_user(shell);
	else if (code != ZK_OK && (code != ZK_NODEEXISTS || flags != ZK_PERSISTENT))
		status = shell_fail_code(shell, &answer, ZK_PAST_ERASED_PATH);
	answer_release(&answer);
	buf_release(&encoded);
	return status;
}

static bool has_super_id(struct jute_reader *ids)
{
	struct zk_client_info id;

	for (int32_t left = jute_read_count(ids, ZK_CLIENT_INFO_SIZE_MIN); left > 0; left--) {
		zk_client_info_read(ids, &id);
		if (bytes_equal_text(id.scheme, "super"))
			return true;
	}
	return false;
}

static int require_right(struct shell *shell, struct erase_owner *owner)
{
	struct zk_request request;
	struct answer answer;
	int status = SHELL_OK;

	zk_request_who_am_i(&request);
	if (session_ask(shell->session, &request, &answer) != ZK_OK)
		status = shell_fail_code(shell, &answer, NULL);
	else if (!has_super_id(&answer.body) && !erase_owner_begin(shell, owner))
		status = refuse_user(shell);
	answer_release(&answer);
	return status;
}

int erase_begin(struct shell *shell, bool is_dry_run, struct erase_owner *owner)
{
	const struct zk_past_question question = {.kind = ZK_PAST_RESOLVE,
						  .when = {ZK_WHEN_AGE, 0}};
	struct past_answer answer;
	int status;

	(void)past_ask(shell, &question, &answer); /* other members may have a history */
	/* A server without this extension would let anybody create the znode, and erase nothing. */
	status = answer.wire.code == ZK_OK ? require_right(shell, owner)
					   : past_fail(shell, &answer, NULL);
	answer_release(&answer.wire);
	if (status != SHELL_OK || is_dry_run)
		return status;
	return create(shell, ZK_PAST_ERASED_PATH, BYTES_NULL, true, ZK_PERSISTENT);
}

int erase_record(struct shell *shell, struct bytes path, bool is_public)
{
	return create(shell, ZK_PAST_ERASED_PATH "/", path, is_public, ZK_PERSISTENT_SEQUENTIAL);
}
