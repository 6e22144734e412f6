/* revert: print the plan (revert.h), or send it. Each write names the version that was surveyed. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "src/base/mem.h"
#include "src/cli/command.h"
#include "src/cli/revert.h"
#include "src/zk/code.h"
#include "src/zk/opcode.h"
#include "src/zk/path.h"
#include "src/zk/stamp.h"

#define SCRATCH_NAME ".zkcli-revert"

enum {
	/* A revert that is not atomic anyway keeps its transactions short. */
	BATCH_COUNT_MAX = 1000,
	/* A part of a multi takes this much besides its path, value and ACL, as does the multi. */
	PART_SIZE_MAX = 40,
	SETS_OF_ACLS_AHEAD = 64,
};

struct sending {
	struct revert *revert;
	struct shell *shell;
	size_t size_max;   /* of all parts of a multi */
	size_t done_count; /* of the steps */
	bool is_in_doubt;  /* a write may have been applied without its answer */
	/* The entry of a temporary ACL, which permits this client everything. */
	struct buf own_entry;
	struct buf acls, joined_acls;
	char *word; /* the path, as the printed commands have it */
};

/* ---- one step ---- */

/* An mtime that a mount has stored is to hold for the new znode, if it did for the old one. */
static void renew_stamp(const struct revert_znode *znode, struct buf *encoded)
{
	const struct zk_stat *stat = &znode->then.znode.stat;
	struct bytes path = bytes_of_text(znode->path);
	size_t at = zk_stamp_find(&znode->then.znode.acls);
	char digits[ZK_STAMP_DIGITS + 1] = "", *end;
	uint64_t stamp;

	if (at == 0)
		return;
	memcpy(digits, encoded->data + at, ZK_STAMP_DIGITS);
	stamp = strtoull(digits, &end, 16);
	if (*end ||
	    (!zk_stamp_holds(stamp, path, stat, false) && !zk_stamp_holds(stamp, path, stat, true)))
		return;
	stamp = zk_stamp_ahead(path, (size_t)stat->data_length, 0, (size_t)znode->created_count);
	(void)snprintf(digits, sizeof(digits), "%016" PRIx64, stamp); /* it fits */
	memcpy(encoded->data + at, digits, ZK_STAMP_DIGITS);
}

/* A masked entry permits nothing here, so any hash will do. Mounts write "0". */
static struct zk_acls acls_of(struct sending *sending, const struct revert_step *step)
{
	struct zk_acls acls = step->znode->then.znode.acls;
	struct buf *encoded = &sending->acls;
	struct zk_acl acl;

	buf_reset(encoded);
	for (size_t at = 0; zk_acls_next(&acls, &at, &acl);) {
		zk_acl_write(encoded, &acl);
		if (revert_is_masked(&acl))
			encoded->data[encoded->size - 1] = '0';
	}
	if (revert_creates(step->znode))
		renew_stamp(step->znode, encoded);
	if (step->verb == REVERT_CREATE && step->znode->needs_temporary_acl) {
		buf_append(encoded, sending->own_entry.data, sending->own_entry.size);
		acls.count++;
	}
	return (struct zk_acls){acls.count, buf_bytes(encoded)};
}

/* Those whom both ACLs let read may go on reading. */
static struct zk_acls shared_acls_of(struct sending *sending, const struct revert_znode *znode)
{
	const struct zk_acls *then = &znode->then.znode.acls, *now = &znode->now.znode.acls;
	bool adds_old_readers = command_is_public(now) && !command_is_public(then);
	struct buf *encoded = &sending->acls;
	struct zk_acl acl;
	int32_t count = 1;

	buf_reset(encoded);
	for (size_t at = 0; zk_acls_next(now, &at, &acl);) {
		if (acl.perms != 0 && !revert_shares_reader(then, &acl))
			continue;
		acl.perms &= ZK_PERM_READ;
		zk_acl_write(encoded, &acl);
		count++;
	}
	for (size_t at = 0; adds_old_readers && zk_acls_next(then, &at, &acl);) {
		acl.perms &= ZK_PERM_READ;
		if (acl.perms == 0)
			continue;
		zk_acl_write(encoded, &acl);
		count++;
	}
	buf_append(encoded, sending->own_entry.data, sending->own_entry.size);
	return (struct zk_acls){count, buf_bytes(encoded)};
}

/* Of an existing znode. */
static struct zk_acls temporary_acls_of(struct sending *sending, const struct revert_znode *znode)
{
	const struct zk_acls acls =
		znode->keeps_permissions ? znode->now.znode.acls : shared_acls_of(sending, znode);
	const struct attrs attrs = revert_shared_attrs(znode);

	if (!revert_mode_exposes(&znode->now, &znode->then))
		return acls;
	return attrs_join(&acls, &attrs, &sending->joined_acls);
}

static size_t size_of(const struct sending *sending, const struct revert_step *step)
{
	const struct zk_past_znode *then = &step->znode->then.znode;
	size_t size = PART_SIZE_MAX + strlen(step->znode->path);

	if (step->verb == REVERT_ADVANCE)
		return 2 * (size + sizeof(SCRATCH_NAME)) + bytes_size(zk_acls_open().encoded);
	if (step->verb == REVERT_CREATE)
		size += bytes_size(then->acls.encoded) +
			(step->znode->needs_temporary_acl ? sending->own_entry.size : 0);
	if (step->verb == REVERT_CREATE || step->verb == REVERT_SET)
		size += bytes_size(then->data);
	return size;
}

/* Nobody may read the child, so no watcher receives its name. */
static void append_advance(struct sending *sending, struct zk_request *multi, struct bytes parent)
{
	char *path = zk_path_join(parent, bytes_of_text(SCRATCH_NAME));
	struct zk_acls acls = command_world_acls(0, &sending->acls);

	zk_request_multi_create(multi, bytes_of_text(path), BYTES_NULL, &acls, ZK_PERSISTENT);
	zk_request_multi_delete(multi, bytes_of_text(path), -1);
	free(path);
}

static void append_part(struct sending *sending, struct zk_request *multi,
			const struct revert_step *step)
{
	const struct zk_past_znode *then = &step->znode->then.znode;
	struct bytes path = bytes_of_text(step->znode->path);
	int32_t version = step->znode->now.znode.stat.version;
	struct zk_acls acls;

	if (step->verb == REVERT_CREATE) {
		acls = acls_of(sending, step);
		zk_request_multi_create(multi, path, then->data, &acls, then->flags);
		if (zk_create_has_ttl(then->flags))
			jute_write_long(&multi->frame, then->ttl_ms);
	} else if (step->verb == REVERT_SET) {
		zk_request_multi_set_data(multi, path, then->data, version);
	} else if (step->verb == REVERT_DELETE) {
		zk_request_multi_delete(multi, path, version);
	} else if (step->verb == REVERT_ADVANCE) {
		append_advance(sending, multi, path);
	} else {
		zk_request_multi_check(multi, path, version);
	}
}

/* For a setACL, and for a value so large that it does not fit in a multi. */
static void build_alone(struct sending *sending, struct zk_request *request,
			const struct revert_step *step)
{
	const struct zk_past_znode *then = &step->znode->then.znode;
	const struct zk_stat *now = &step->znode->now.znode.stat;
	struct bytes path = bytes_of_text(step->znode->path);
	struct zk_acls acls;

	if (step->verb == REVERT_SET) {
		zk_request_set_data(request, path, then->data, now->version);
	} else if (step->verb == REVERT_DELETE) {
		zk_request_delete(request, path, now->version);
	} else if (step->verb == REVERT_CREATE) {
		acls = acls_of(sending, step);
		zk_request_create(request, path, then->data, &acls, then->flags, then->ttl_ms);
	} else if (step->is_temporary) {
		acls = temporary_acls_of(sending, step->znode);
		zk_request_set_acl(request, path, &acls, now->aversion);
	} else {
		uint32_t changes = step->znode->acl_differs && step->znode->needs_temporary_acl;

		acls = acls_of(sending, step);
		zk_request_set_acl(request, path, &acls,
				   (int32_t)((uint32_t)now->aversion + changes));
	}
}

/* ---- transactions ---- */

static int fail_step(struct sending *sending, const struct revert_step *step,
		     const struct answer *answer)
{
	struct shell *shell = sending->shell;
	char *path =
		bytes_dup(session_path_inside(shell->session, bytes_of_text(step->znode->path)));
	int32_t code = answer->code;

	sending->is_in_doubt |=
		code == ZK_CONNECTIONLOSS || code == ZK_SESSIONEXPIRED || answer->reason;
	if (code == ZK_NONODE && step->verb == REVERT_CREATE)
		(void)shell_fail(shell, "%s: its parent does not exist; revert the parent", path);
	else if (code == ZK_BADVERSION || code == ZK_NODEEXISTS || code == ZK_NONODE ||
		 code == ZK_NOTEMPTY)
		(void)shell_fail(shell, "%s: another client has changed it meanwhile", path);
	else
		(void)shell_fail_code(shell, answer, path);
	free(path);
	return SHELL_FAILED;
}

static const struct revert_step *step_of_part(const struct revert_step *steps, size_t count,
					      size_t part)
{
	size_t step = 0;

	for (size_t end = 0; step + 1 < count; step++) {
		end += steps[step].verb == REVERT_ADVANCE ? 2 : 1;
		if (part < end)
			break;
	}
	return &steps[step];
}

static int send_multi(struct sending *sending, const struct revert_step *steps, size_t count)
{
	struct zk_request request;
	struct answer answer;
	size_t failed = 0;
	int status = SHELL_OK;

	zk_request_multi_begin(&request);
	for (size_t i = 0; i < count; i++)
		append_part(sending, &request, &steps[i]);
	zk_request_multi_end(&request);
	if (session_ask(sending->shell->session, &request, &answer) == ZK_OK && !answer.is_resolved)
		answer.code = zk_multi_reply_error(answer.body, &failed);
	if (answer.code != ZK_OK)
		status = fail_step(sending, step_of_part(steps, count, failed), &answer);
	else
		sending->done_count += count;
	answer_release(&answer);
	return status;
}

/* The steps do not depend on each other, so they are in flight together. */
static int send_alone(struct sending *sending, const struct revert_step *steps, size_t count)
{
	struct session *session = sending->shell->session;
	struct answer answers[SETS_OF_ACLS_AHEAD];
	int status = SHELL_OK;

	for (size_t i = 0; i < count; i++) {
		struct zk_request request;

		build_alone(sending, &request, &steps[i]);
		session_begin(session, &request, &answers[i]);
	}
	for (size_t i = 0; i < count; i++) {
		if (session_wait(session, &answers[i]) == ZK_OK)
			sending->done_count++;
		else if (status == SHELL_OK)
			status = fail_step(sending, &steps[i], &answers[i]);
		answer_release(&answers[i]);
	}
	return status;
}

/* How many of the steps from `first` on fit in one multi. */
static size_t count_fitting(const struct sending *sending, size_t first, size_t count_max)
{
	const struct revert_step *steps = sending->revert->steps + first;
	size_t count = 0, size = 0;

	for (; first + count < sending->revert->step_count && count < count_max; count++) {
		size += size_of(sending, &steps[count]);
		if (steps[count].verb == REVERT_SET_ACL || size > sending->size_max)
			break;
	}
	return count;
}

static size_t count_sets_of_acls(const struct revert *revert, size_t first)
{
	size_t count = 0;

	while (first + count < revert->step_count && count < SETS_OF_ACLS_AHEAD &&
	       revert->steps[first + count].verb == REVERT_SET_ACL)
		if (revert->steps[first + count++].is_awaited)
			break;
	return count;
}

static int send_in_steps(struct sending *sending)
{
	const struct revert *revert = sending->revert;
	int status = SHELL_OK;

	while (status == SHELL_OK && sending->done_count < revert->step_count) {
		const struct revert_step *steps = &revert->steps[sending->done_count];
		size_t count = count_fitting(sending, sending->done_count, BATCH_COUNT_MAX);

		if (count > 0 || steps->verb == REVERT_ADVANCE) {
			status = send_multi(sending, steps, count > 0 ? count : 1);
		} else {
			count = count_sets_of_acls(revert, sending->done_count);
			status = send_alone(sending, steps, count > 0 ? count : 1);
		}
	}
	return status;
}

/* The multi also checks the znodes that need no write, as far as they fit. */
static int send_as_one(struct sending *sending)
{
	const struct revert *revert = sending->revert;
	struct revert_step *steps =
		mem_alloc((revert->step_count + revert->znode_count) * sizeof(*steps));
	size_t count = 0, size = 0;
	int status;

	for (; count < revert->step_count; count++) {
		steps[count] = revert->steps[count];
		size += size_of(sending, &steps[count]);
	}
	for (size_t i = 0; i < revert->znode_count; i++) {
		const struct revert_znode *znode = &revert->znodes[i];
		const struct revert_step check = {.verb = REVERT_CHECK, .znode = znode};

		if (!znode->then.exists || !znode->now.exists || znode->is_left ||
		    znode->data_differs || znode->now.znode.flags == ZK_EPHEMERAL)
			continue;
		size += size_of(sending, &check);
		if (size <= sending->size_max)
			steps[count++] = check;
	}
	status = send_multi(sending, steps, count);
	free(steps);
	return status;
}

/* ---- temporary ACLs ---- */

static bool needs_temporary_acl(const struct revert *revert)
{
	for (size_t i = 0; i < revert->znode_count; i++)
		if (revert->znodes[i].needs_temporary_acl)
			return true;
	return false;
}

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

static int find_own_entry(struct sending *sending)
{
	struct zk_request request;
	struct answer answer;
	int status = SHELL_OK;

	zk_request_who_am_i(&request);
	if (session_ask(sending->shell->session, &request, &answer) == ZK_OK)
		write_own_entry(&sending->own_entry, &answer.body);
	else
		status = shell_fail_code(sending->shell, &answer, NULL);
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
	size_t counts[REVERT_CHECK] = {0};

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

/* The command is printed with a zxid, because an age will mean another moment. */
static void warn_of_steps(const struct revert *revert, const char *path)
{
	bool sets_acls = revert->steps[0].verb == REVERT_SET_ACL ||
			 revert->steps[revert->step_count - 1].verb == REVERT_SET_ACL;

	(void)shell_fail(revert->shell,
			 "This revert is not atomic: it takes several transactions, because %s.\n"
			 "If it is interrupted, run: revert %s 0x%" PRIx64,
			 sets_acls ? "a multi cannot set ACLs" : "it is too large for one multi",
			 path, (uint64_t)revert->then_zxid);
}

static int carry_out(struct sending *sending, const char *path, bool is_dry)
{
	struct revert *revert = sending->revert;
	bool is_one = count_fitting(sending, 0, SIZE_MAX) == revert->step_count;
	int status;

	revert->is_one_multi = is_one;
	if (!is_one && revert->step_count > 1)
		warn_of_steps(revert, sending->word);
	if (is_dry) {
		print_plan(revert);
		print_summary(revert, "Would revert", path);
		return SHELL_OK;
	}
	if (revert_find_replaced(revert, "another client has changed it meanwhile") != 0)
		return shell_fail(sending->shell, "Nothing was changed");
	status = is_one ? send_as_one(sending) : send_in_steps(sending);
	if (status != SHELL_OK && sending->done_count == 0 && !sending->is_in_doubt)
		return shell_fail(sending->shell, "Nothing was changed");
	if (status != SHELL_OK)
		(void)shell_fail(
			sending->shell,
			"The revert may be incomplete. To finish it, run: revert %s 0x%" PRIx64,
			sending->word, (uint64_t)revert->then_zxid);
	else
		print_summary(revert, "Reverted", path);
	buf_printf(&sending->shell->out, "To undo it, run: revert %s 0x%" PRIx64 "\n",
		   sending->word, (uint64_t)revert->now_zxid);
	shell_print(sending->shell);
	if (status == SHELL_OK &&
	    revert_find_replaced(revert, "another client replaced it during the revert, which then "
					 "overwrote that; log -p shows the lost value") > 0)
		return SHELL_FAILED;
	return status;
}

static int follow_plan(struct revert *revert, const char *path, bool is_dry)
{
	struct shell *shell = revert->shell;
	size_t frame_size =
		zk_client_frame_size_max(client_session(session_client(shell->session)));
	struct sending sending = {
		.revert = revert,
		.shell = shell,
		.size_max = frame_size > PART_SIZE_MAX ? frame_size - PART_SIZE_MAX : 0,
	};
	int status;

	if (revert->step_count == 0) {
		buf_printf(&shell->out, "Nothing to change in %s for zxid 0x%" PRIx64 "\n", path,
			   (uint64_t)revert->then_zxid);
		shell_print(shell);
		return SHELL_OK;
	}
	sending.word = quote(path);
	buf_init(&sending.own_entry, SIZE_MAX);
	buf_init(&sending.acls, SIZE_MAX);
	buf_init(&sending.joined_acls, SIZE_MAX);
	status = needs_temporary_acl(revert) ? find_own_entry(&sending) : SHELL_OK;
	if (status == SHELL_OK)
		status = carry_out(&sending, path, is_dry);
	buf_release(&sending.own_entry);
	buf_release(&sending.acls);
	buf_release(&sending.joined_acls);
	free(sending.word);
	return status;
}

static int find_moments(struct revert *revert, const char *when)
{
	const struct zk_client *client = client_session(session_client(revert->shell->session));
	int status = past_catch_up(revert->shell);

	if (status == SHELL_OK)
		status = past_resolve(revert->shell, when, &revert->then_zxid);
	revert->now_zxid = zk_client_last_zxid(client);
	return status;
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
}

int command_revert(struct shell *shell, const struct arguments *arguments)
{
	const char *path = arguments->operands[0];
	char *whole = shell_path(shell, path);
	struct revert revert = {.shell = shell};
	int status = whole ? SHELL_OK : SHELL_FAILED;

	if (whole && zk_path_is_system(bytes_of_text(whole)))
		status = shell_fail(shell, "The znodes of /zookeeper cannot be reverted");
	if (status == SHELL_OK)
		status = find_moments(&revert, arguments->operands[1]);
	if (status == SHELL_OK)
		status = revert_survey(&revert, whole);
	if (status == SHELL_OK && revert.znode_count == 1 && !revert.znodes->then.exists &&
	    !revert.znodes->now.exists)
		status = shell_fail(
			shell, "%s does not exist, and has nothing to bring back from then", path);
	if (status == SHELL_OK)
		status = revert_plan(&revert);
	if (status == SHELL_OK)
		status = follow_plan(&revert, path, arguments_have(arguments, "n"));
	release(&revert);
	free(whole);
	return status;
}
