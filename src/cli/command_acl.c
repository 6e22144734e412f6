/* The commands on who may do what to a znode. */
#include <stdlib.h>
#include <string.h>

#include "src/cli/command.h"
#include "src/cli/messages.h"
#include "src/cli/walk.h"
#include "src/client/attrs_entry.h"
#include "src/zk/code.h"

/* ---- an ACL as text ---- */

/* Return -1 for an unknown letter. */
static int32_t read_perms(struct shell *shell, const char *at, const char *end)
{
	static const struct {
		char letter;
		int32_t perm;
	} letters[] = {
		{'r', ZK_PERM_READ},   {'w', ZK_PERM_WRITE}, {'c', ZK_PERM_CREATE},
		{'d', ZK_PERM_DELETE}, {'a', ZK_PERM_ADMIN},
	};
	int32_t perms = 0;

	for (; at < end; at++) {
		size_t i = 0;

		while (i < sizeof(letters) / sizeof(letters[0]) && letters[i].letter != *at)
			i++;
		if (i == sizeof(letters) / sizeof(letters[0])) {
			(void)shell_fail(shell, "Unknown perm type: %c", *at);
			return -1;
		}
		perms |= letters[i].perm;
	}
	return perms;
}

static bool read_entry(struct shell *shell, const char *at, const char *end, struct buf *encoded)
{
	const char *first = memchr(at, ':', (size_t)(end - at));
	const char *last = memrchr(at, ':', (size_t)(end - at));
	struct zk_acl acl;

	if (!first || first == last) {
		(void)shell_fail(shell, "%.*s does not have the form scheme:id:perm",
				 (int)(end - at), at);
		return false;
	}
	acl = (struct zk_acl){
		.perms = read_perms(shell, last + 1, end),
		.scheme = bytes_of(at, (size_t)(first - at)),
		.id = bytes_of(first + 1, (size_t)(last - first - 1)),
	};
	zk_acl_write(encoded, &acl);
	return acl.perms >= 0;
}

/* Ids with commas (x509) are understood where all of the text is right. */
void command_acls(struct shell *shell, const char *text, struct buf *encoded,
		  struct zk_acls *ret_acls)
{
	bool is_whole = true;
	int32_t count = 0;

	if (zk_acls_parse(text, encoded, ret_acls) == 0)
		return;
	for (const char *at = text; *at;) {
		const char *end = strchrnul(at, ',');

		is_whole &= read_entry(shell, at, end, encoded);
		count++;
		at = *end ? end + 1 : end;
	}
	*ret_acls = (struct zk_acls){0};
	if (is_whole)
		*ret_acls = (struct zk_acls){.count = count, .encoded = buf_bytes(encoded)};
}

/* ---- the commands ---- */

int command_get_acl(struct shell *shell, const struct arguments *arguments)
{
	char *whole = shell_path(shell, arguments->operands[0]);
	struct zk_get_acl_response response;
	struct zk_request request;
	struct answer answer;
	int status = SHELL_OK;

	if (!whole)
		return SHELL_FAILED;
	zk_request_get_acl(&request, bytes_of_text(whole));
	free(whole);
	if (session_ask(shell->session, &request, &answer) == ZK_OK) {
		zk_get_acl_response_read(&answer.body, &response);
		show_acls(&shell->out, &response.acls);
		if (arguments_have(arguments, "s"))
			show_stat(&shell->out, &response.stat);
		shell_print(shell);
	} else {
		status = shell_fail_code(shell, &answer, arguments->operands[0]);
	}
	answer_release(&answer);
	return status;
}

enum { SET_TRIES_MAX = 100, VERSION_ANY = -1, VERSION_IMPOSSIBLE = INT32_MIN };

struct change {
	struct zk_acls acls;
	int32_t version;
	bool keeps_attrs;
	bool has_hit_replacement; /* a new znode has got the attributes of a deleted one */
};

/* A follower can lag, and must not fail a setACL that the leader would accept. */
static int32_t get_newest_acl(struct shell *shell, struct bytes whole, struct answer *answer)
{
	struct zk_request request;
	struct answer synced;

	zk_request_sync(&request, whole);
	session_begin(shell->session, &request, &synced);
	zk_request_get_acl(&request, whole);
	(void)session_ask(shell->session, &request, answer); /* the answer has the code */
	session_abandon(shell->session, &synced);
	answer_release(&synced);
	return answer->code;
}

/* A server without setACLIf checks only the version, which a new znode can have too. */
static void check_same_znode(struct shell *shell, struct bytes whole, zxid_t czxid,
			     struct jute_reader body, struct change *change)
{
	struct bytes path = session_path_inside(shell->session, whole);
	struct zk_stat stat;

	zk_stat_read(&body, &stat);
	if (body.error || stat.czxid == czxid)
		return;
	change->has_hit_replacement = true;
	(void)shell_fail(shell, "%.*s was replaced while its ACL was set; check its mode and owner",
			 path.size, (const char *)path.data);
}

/* The setACL applies only to the version whose attributes it carries, so it undoes no chmod. */
static int32_t set_keeping_attrs(struct shell *shell, struct bytes whole, struct change *change,
				 struct answer *answer)
{
	struct zk_get_acl_response old;
	struct zk_request request;
	struct zk_acls acls;
	struct buf memory;
	bool is_expected;

	if (get_newest_acl(shell, whole, answer) != ZK_OK)
		return answer->code;
	zk_get_acl_response_read(&answer->body, &old);
	if (answer->body.error)
		return answer->code = ZK_MARSHALLINGERROR;
	/* The server reports a wrong -v, because its other errors take precedence. */
	is_expected = change->version == VERSION_ANY || change->version == old.stat.aversion;
	buf_init(&memory, SIZE_MAX); /* the command and the reply bound it */
	acls = attrs_join_text(&change->acls, attrs_text_of(&old.acls), &memory);
	zk_request_set_acl(&request, whole, &acls,
			   is_expected ? old.stat.aversion : VERSION_IMPOSSIBLE);
	zk_request_expect(&request, whole, old.stat.czxid);
	buf_release(&memory);
	answer_release(answer);
	if (session_ask(shell->session, &request, answer) == ZK_OK && !answer->is_resolved)
		check_same_znode(shell, whole, old.stat.czxid, answer->body, change);
	return answer->code;
}

static int32_t set_acl(struct shell *shell, const char *path, struct change *change,
		       struct answer *answer)
{
	char *whole = session_path(shell->session, path);
	int tries_left = change->version == VERSION_ANY ? SET_TRIES_MAX : 1;
	struct zk_request request;

	if (change->keeps_attrs) {
		while (set_keeping_attrs(shell, bytes_of_text(whole), change, answer) ==
			       ZK_BADVERSION &&
		       --tries_left > 0)
			answer_release(answer);
	} else {
		zk_request_set_acl(&request, bytes_of_text(whole), &change->acls, change->version);
		(void)session_ask(shell->session, &request, answer); /* the answer has the code */
	}
	free(whole);
	return answer->code;
}

/* As Apache's, it goes on after a failure, says so between the output, and succeeds. */
static int set_one_of_many(struct shell *shell, const char *path, void *data)
{
	struct answer answer;

	if (set_acl(shell, path, data, &answer) != ZK_OK) {
		message_of_exception(&shell->out, answer.code, bytes_of_text(path));
		buf_append_text(&shell->out, "\n");
		shell_print(shell);
	}
	answer_release(&answer);
	return SHELL_OK;
}

static int set_one(struct shell *shell, const char *path, struct change *change, bool shows_stat)
{
	char *whole = shell_path(shell, path);
	struct answer answer;
	int status = SHELL_OK;

	if (!whole)
		return SHELL_FAILED;
	free(whole);
	if (set_acl(shell, path, change, &answer) != ZK_OK)
		status = shell_fail_code(shell, &answer, path);
	else if (shows_stat)
		command_print_stat(shell, &answer);
	answer_release(&answer);
	return status;
}

int command_set_acl(struct shell *shell, const struct arguments *arguments)
{
	const char *path = arguments->operands[0];
	struct change change = {0};
	struct buf encoded;
	int status;

	buf_init(&encoded, SIZE_MAX);
	command_acls(shell, arguments->operands[1], &encoded, &change.acls);
	change.keeps_attrs =
		!arguments_have(arguments, "D") && bytes_is_null(attrs_text_of(&change.acls));
	if (!command_version_option(shell, arguments_value(arguments, "v"), &change.version))
		status = SHELL_FAILED;
	else if (change.acls.count == 0)
		status = shell_fail_code(shell, &(struct answer){.code = ZK_INVALIDACL}, NULL);
	else if (arguments_have(arguments, "R"))
		status = walk(shell, path, false, set_one_of_many, &change);
	else
		status = set_one(shell, path, &change, arguments_have(arguments, "s"));
	buf_release(&encoded);
	return change.has_hit_replacement ? SHELL_FAILED : status;
}

/* ---- replacing an identity ---- */

struct replacement {
	struct zk_acl old, new; /* without permissions */
	bool has_failed;
};

static bool read_identity(struct shell *shell, const char *text, struct zk_acl *ret_acl)
{
	const char *colon = strchr(text, ':');

	if (!colon) {
		(void)shell_fail(shell, "%s does not have the form scheme:id", text);
		return false;
	}
	*ret_acl = (struct zk_acl){.scheme = bytes_of(text, (size_t)(colon - text)),
				   .id = bytes_of_text(colon + 1)};
	return true;
}

/* Return whether the ACL had the old identity. */
static bool write_replaced(const struct replacement *replacement, const struct zk_acls *acls,
			   struct buf *encoded)
{
	bool is_found = false;
	struct zk_acl acl;

	for (size_t at = 0; zk_acls_next(acls, &at, &acl);) {
		if (bytes_equal(acl.scheme, replacement->old.scheme) &&
		    bytes_equal(acl.id, replacement->old.id)) {
			acl.scheme = replacement->new.scheme;
			acl.id = replacement->new.id;
			is_found = true;
		}
		zk_acl_write(encoded, &acl);
	}
	return is_found;
}

/* Without the admin permission, a digest is shown as "user:x". */
static bool may_hide(const struct zk_acls *acls, const struct zk_acl *identity)
{
	struct zk_acl acl;

	for (size_t at = 0; zk_acls_next(acls, &at, &acl);)
		if (bytes_equal_text(acl.scheme, "digest") &&
		    bytes_equal(acl.scheme, identity->scheme) &&
		    bytes_ends_with(acl.id, bytes_of_text(":x")) &&
		    bytes_begins_with(identity->id, bytes_of(acl.id.data, bytes_size(acl.id) - 1)))
			return true;
	return false;
}

static int32_t replace_identity(struct shell *shell, struct bytes whole,
				const struct replacement *replacement, struct answer *answer)
{
	struct zk_get_acl_response old;
	struct zk_request request;
	struct buf encoded;

	if (get_newest_acl(shell, whole, answer) != ZK_OK)
		return answer->code;
	zk_get_acl_response_read(&answer->body, &old);
	if (answer->body.error)
		return answer->code = ZK_MARSHALLINGERROR;
	if (may_hide(&old.acls, &replacement->old))
		return answer->code = ZK_NOAUTH;
	buf_init(&encoded, SIZE_MAX); /* the command and the reply bound it */
	if (write_replaced(replacement, &old.acls, &encoded)) {
		struct zk_acls acls = {old.acls.count, buf_bytes(&encoded)};
		size_t narrowing = attrs_find_narrowing(&acls, old.stat.aversion);

		/* A wider chmod must still open a private file. */
		if (narrowing)
			attrs_renew_narrowing(&encoded, narrowing, (uint32_t)old.stat.aversion + 1);
		zk_request_set_acl(&request, whole, &acls, old.stat.aversion);
		zk_request_expect(&request, whole, old.stat.czxid);
		answer_release(answer);
		(void)session_ask(shell->session, &request, answer); /* the answer has the code */
	}
	buf_release(&encoded);
	return answer->code;
}

static int replace_in_one_of_many(struct shell *shell, const char *path, void *data)
{
	struct replacement *replacement = data;
	char *whole = session_path(shell->session, path);
	int tries_left = SET_TRIES_MAX;
	struct answer answer;

	while (replace_identity(shell, bytes_of_text(whole), replacement, &answer) ==
		       ZK_BADVERSION &&
	       --tries_left > 0)
		answer_release(&answer);
	if (answer.code != ZK_OK && answer.code != ZK_NONODE) {
		replacement->has_failed = true;
		(void)shell_fail_code(shell, &answer, path);
	}
	answer_release(&answer);
	free(whole);
	return SHELL_OK;
}

int command_replace_id(struct shell *shell, const struct arguments *arguments)
{
	struct replacement replacement = {0};
	int status;

	if (!read_identity(shell, arguments->operands[1], &replacement.old) ||
	    !read_identity(shell, arguments->operands[2], &replacement.new))
		return SHELL_FAILED;
	status = walk(shell, arguments->operands[0], false, replace_in_one_of_many, &replacement);
	return status == SHELL_OK && replacement.has_failed ? SHELL_FAILED : status;
}
