/* The commands on who may do what to a znode. */
#include <stdlib.h>
#include <string.h>

#include "src/base/number.h"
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

/* ---- reading an ACL ---- */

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

/* ---- changing ACLs ---- */

enum {
	SET_TRIES_MAX = 100,
	VERSION_ANY = -1,
	VERSION_IMPOSSIBLE = INT32_MIN,
	BATCH_COUNT_MAX = 64,        /* znodes that are in flight together */
	BATCHED_SIZE_MAX = 64 << 10, /* a larger request is answered before the next is sent */
};

/* One znode of a change. */
struct target {
	const char *path; /* as the user has it */
	char *whole;
	struct answer answer; /* to its last request */
	zxid_t czxid;         /* that its setACL expects, or -1 */
};

/* What a command does to each znode. */
struct change {
	struct shell *shell;
	/* Call send_acl, or leave the result in the answer. old is NULL unless reads_first. */
	void (*edit)(struct change *change, struct target *target,
		     const struct zk_get_acl_response *old);
	void (*report)(struct change *change, struct target *target);
	bool reads_first;
	int32_t version;
	bool has_failed;

	struct zk_acls acls; /* of setAcl */
	bool drops_attrs;
	struct zk_acl old_id, new_id; /* of replaceId, without permissions */
};

static void send_acl(struct change *change, struct target *target, const struct zk_acls *acls,
		     int32_t version, zxid_t czxid)
{
	struct zk_request request;

	zk_request_set_acl(&request, bytes_of_text(target->whole), acls, version);
	if (czxid >= 0)
		zk_request_expect(&request, bytes_of_text(target->whole), czxid);
	target->czxid = czxid;
	answer_release(&target->answer);
	if (zk_request_size(&request) > BATCHED_SIZE_MAX)
		(void)session_ask(change->shell->session, &request, &target->answer); /* its code */
	else
		session_begin(change->shell->session, &request, &target->answer);
}

/* A follower can lag, and must not fail a setACL that the leader would accept. */
static void read_newest_acls(struct session *session, struct target targets[], size_t count)
{
	struct zk_request request;
	struct answer synced;

	zk_request_sync(&request, bytes_of_text(targets->whole));
	session_begin(session, &request, &synced);
	for (size_t i = 0; i < count; i++) {
		answer_release(&targets[i].answer);
		zk_request_get_acl(&request, bytes_of_text(targets[i].whole));
		session_begin(session, &request, &targets[i].answer);
	}
	for (size_t i = 0; i < count; i++)
		(void)session_wait(session, &targets[i].answer); /* the answer has the code */
	session_abandon(session, &synced);
	answer_release(&synced);
}

static void edit_old_acl(struct change *change, struct target *target)
{
	struct zk_get_acl_response old;

	zk_get_acl_response_read(&target->answer.body, &old);
	if (target->answer.body.error)
		target->answer.code = ZK_MARSHALLINGERROR;
	else
		change->edit(change, target, &old);
}

static void try_change(struct change *change, struct target targets[], size_t count)
{
	struct session *session = change->shell->session;

	if (change->reads_first)
		read_newest_acls(session, targets, count);
	for (size_t i = 0; i < count; i++) {
		targets[i].czxid = -1;
		if (!change->reads_first)
			change->edit(change, &targets[i], NULL);
		else if (targets[i].answer.code == ZK_OK)
			edit_old_acl(change, &targets[i]);
	}
	for (size_t i = 0; i < count; i++)
		(void)session_wait(session, &targets[i].answer); /* the answer has the code */
}

/* A server without setACLIf checks only the version, which a new znode can have too. */
static void check_same_znode(struct change *change, const struct target *target)
{
	struct jute_reader body = target->answer.body;
	struct zk_stat stat;

	if (target->czxid < 0 || target->answer.code != ZK_OK || target->answer.is_resolved)
		return;
	zk_stat_read(&body, &stat);
	if (body.error || stat.czxid == target->czxid)
		return;
	change->has_failed = true;
	(void)shell_fail(change->shell,
			 "%s was replaced while its ACL was set; check its mode and owner",
			 target->path);
}

/*
 * One lost connection must not fail a whole batch. A refusal of the second try may be due to the
 * first, so the outcome then stays unknown.
 */
static void repeat_in_doubt(struct change *change, struct target *target)
{
	if (!target->answer.is_in_doubt || change->version != VERSION_ANY)
		return;
	try_change(change, target, 1);
	if (target->answer.code == ZK_NOAUTH)
		target->answer.code = ZK_CONNECTIONLOSS;
}

/* A znode that another client has changed meanwhile is tried again, alone. */
static void finish_target(struct change *change, struct target *target)
{
	int tries_left = change->version == VERSION_ANY ? SET_TRIES_MAX : 1;

	while (target->answer.code == ZK_BADVERSION && --tries_left > 0)
		try_change(change, target, 1);
	check_same_znode(change, target);
	change->report(change, target);
	answer_release(&target->answer);
	free(target->whole);
}

static void change_all(struct shell *shell, const char *const paths[], size_t count, void *data)
{
	struct target targets[BATCH_COUNT_MAX];

	for (size_t first = 0; first < count; first += BATCH_COUNT_MAX) {
		size_t batch_count = (size_t)number_min((int64_t)(count - first), BATCH_COUNT_MAX);

		for (size_t i = 0; i < batch_count; i++)
			targets[i] = (struct target){
				.path = paths[first + i],
				.whole = session_path(shell->session, paths[first + i])};
		try_change(data, targets, batch_count);
		for (size_t i = 0; i < batch_count; i++) {
			if (batch_count > 1)
				repeat_in_doubt(data, &targets[i]);
			finish_target(data, &targets[i]);
		}
	}
}

/* ---- setting an ACL ---- */

/* The setACL applies only to the version whose attributes it carries, so it undoes no chmod. */
static void set_acl(struct change *change, struct target *target,
		    const struct zk_get_acl_response *old)
{
	struct zk_acls acls;
	struct buf memory;
	bool is_expected;

	if (!old) {
		send_acl(change, target, &change->acls, change->version, -1);
		return;
	}
	/* The server reports a wrong -v, because its other errors take precedence. */
	is_expected = change->version == VERSION_ANY || change->version == old->stat.aversion;
	buf_init(&memory, SIZE_MAX); /* the command and the reply bound it */
	acls = attrs_join_text(&change->acls,
			       change->drops_attrs ? BYTES_NULL : attrs_text_of(&old->acls),
			       &memory);
	send_acl(change, target, &acls, is_expected ? old->stat.aversion : VERSION_IMPOSSIBLE,
		 old->stat.czxid);
	buf_release(&memory);
}

static void report_failure(struct change *change, struct target *target)
{
	if (target->answer.code == ZK_OK)
		return;
	change->has_failed = true;
	(void)shell_fail_code(change->shell, &target->answer, target->path);
}

static void report_stat(struct change *change, struct target *target)
{
	report_failure(change, target);
	if (target->answer.code == ZK_OK)
		command_print_stat(change->shell, &target->answer);
}

/* As Apache's, it goes on after a failure, says so between the output, and succeeds. */
static void report_one_of_many(struct change *change, struct target *target)
{
	if (target->answer.code == ZK_OK)
		return;
	message_of_exception(&change->shell->out, target->answer.code, bytes_of_text(target->path));
	buf_append_text(&change->shell->out, "\n");
	shell_print(change->shell);
}

static int set_one(struct shell *shell, const char *path, struct change *change, bool shows_stat)
{
	char *whole = shell_path(shell, path);

	if (!whole)
		return SHELL_FAILED;
	free(whole);
	change->report = shows_stat ? report_stat : report_failure;
	change_all(shell, &path, 1, change);
	return SHELL_OK;
}

int command_set_acl(struct shell *shell, const struct arguments *arguments)
{
	const char *path = arguments->operands[0];
	struct change change = {.shell = shell, .edit = set_acl, .report = report_one_of_many};
	struct buf encoded;
	int status;

	buf_init(&encoded, SIZE_MAX);
	command_acls(shell, arguments->operands[1], &encoded, &change.acls);
	change.drops_attrs = arguments_have(arguments, "D");
	change.reads_first = bytes_is_null(attrs_text_of(&change.acls));
	if (!command_version_option(shell, arguments_value(arguments, "v"), &change.version))
		status = SHELL_FAILED;
	else if (change.acls.count == 0)
		status = shell_fail_code(shell, &(struct answer){.code = ZK_INVALIDACL}, NULL);
	else if (arguments_have(arguments, "R"))
		status = walk(shell, path, false, change_all, &change);
	else
		status = set_one(shell, path, &change, arguments_have(arguments, "s"));
	buf_release(&encoded);
	return change.has_failed ? SHELL_FAILED : status;
}

/* ---- replacing an identity ---- */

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
static bool write_replaced(const struct change *change, const struct zk_acls *acls,
			   struct buf *encoded)
{
	bool is_found = false;
	struct zk_acl acl;

	for (size_t at = 0; zk_acls_next(acls, &at, &acl);) {
		if (bytes_equal(acl.scheme, change->old_id.scheme) &&
		    bytes_equal(acl.id, change->old_id.id)) {
			acl.scheme = change->new_id.scheme;
			acl.id = change->new_id.id;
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

static void replace_identity(struct change *change, struct target *target,
			     const struct zk_get_acl_response *old)
{
	struct buf encoded;

	buf_init(&encoded, SIZE_MAX); /* the command and the reply bound it */
	if (may_hide(&old->acls, &change->old_id)) {
		target->answer.code = ZK_NOAUTH;
	} else if (write_replaced(change, &old->acls, &encoded)) {
		struct zk_acls acls = {old->acls.count, buf_bytes(&encoded)};
		size_t narrowing = attrs_find_narrowing(&acls, old->stat.aversion);

		/* A wider chmod must still open a private file. */
		if (narrowing)
			attrs_renew_narrowing(&encoded, narrowing,
					      (uint32_t)old->stat.aversion + 1);
		send_acl(change, target, &acls, old->stat.aversion, old->stat.czxid);
	}
	buf_release(&encoded);
}

static void report_unless_deleted(struct change *change, struct target *target)
{
	if (target->answer.code != ZK_NONODE)
		report_failure(change, target);
}

int command_replace_id(struct shell *shell, const struct arguments *arguments)
{
	struct change change = {.shell = shell,
				.edit = replace_identity,
				.report = report_unless_deleted,
				.reads_first = true,
				.version = VERSION_ANY};
	int status;

	if (!read_identity(shell, arguments->operands[1], &change.old_id) ||
	    !read_identity(shell, arguments->operands[2], &change.new_id))
		return SHELL_FAILED;
	status = walk(shell, arguments->operands[0], false, change_all, &change);
	return change.has_failed ? SHELL_FAILED : status;
}
