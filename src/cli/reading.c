#include "src/cli/reading.h"

#include "src/cli/command.h"
#include "src/zk/code.h"
#include "src/zk/kind.h"
#include "src/zk/opcode.h"

/* ---- requests ---- */

static void begin_past(struct reading *reading, struct plan *plan, struct bytes path, zxid_t zxid,
		       int32_t parts)
{
	reading->session = plan->shell->session;
	reading->is_past = true;
	reading->question = (struct zk_past_question){
		.kind = ZK_PAST_ZNODE, .when = {ZK_WHEN_ZXID, zxid}, .path = path, .parts = parts};
	past_begin(plan->shell, &reading->question, &reading->answer);
}

static void begin_live(struct reading *reading, struct session *session, struct bytes path,
		       int32_t parts, bool asks_for_kind)
{
	struct zk_request request;

	reading->session = session;
	reading->question.parts = parts;
	if (parts == READING_ALL) {
		zk_request_get_data(&request, path, false);
		session_begin(session, &request, &reading->data);
		zk_request_get_children2(&request, path, false);
		session_begin(session, &request, &reading->children);
	}
	zk_request_get_acl(&request, path);
	if (asks_for_kind)
		zk_request_ask_kind(&request);
	session_begin(session, &request, &reading->answer.wire);
}

void reading_begin_now(struct reading *reading, struct plan *plan, struct bytes path, int32_t parts)
{
	if (plan->reads_history)
		begin_past(reading, plan, path, plan->now_zxid, parts);
	else
		begin_live(reading, plan->shell->session, path, parts, plan->server_shows_kinds);
}

void reading_begin_past(struct reading *reading, struct plan *plan, struct bytes path, zxid_t zxid)
{
	begin_past(reading, plan, path, zxid, READING_ALL | ZK_PAST_COUNTER);
}

void reading_begin_live(struct reading *reading, struct session *session, struct bytes path,
			bool asks_for_kind)
{
	begin_live(reading, session, path, READING_ALL, asks_for_kind);
}

bool reading_shows_kinds(struct session *session)
{
	struct reading reading = {0};
	struct zk_kind kind;
	bool has_kind;

	if (!command_is_zkfsd(session))
		return false;
	begin_live(&reading, session, bytes_of_text("/"), ZK_PAST_ACL, true);
	has_kind = session_wait(session, &reading.answer.wire) == ZK_OK &&
		   zk_kind_read(reading.answer.wire.body, &kind);
	reading_end(&reading);
	return has_kind;
}

void reading_end(struct reading *reading)
{
	struct answer *answers[] = {&reading->answer.wire, &reading->data, &reading->children};
	size_t count = reading->is_past || reading->question.parts != READING_ALL ? 1 : 3;

	for (size_t i = 0; reading->session && i < count; i++) {
		session_abandon(reading->session, answers[i]);
		answer_release(answers[i]);
	}
}

/* ---- answers ---- */

/* The Stat is the oldest of the three, so every later change can be told from it. */
static int32_t wait_for_content(struct reading *reading, struct zk_past_znode *znode)
{
	struct zk_get_children2_response list;
	struct zk_get_data_response value;

	if (session_wait(reading->session, &reading->data) != ZK_OK)
		return reading->data.code;
	if (session_wait(reading->session, &reading->children) != ZK_OK)
		return reading->children.code;
	zk_get_data_response_read(&reading->data.body, &value);
	zk_get_children2_response_read(&reading->children.body, &list);
	if (reading->data.body.error || reading->children.body.error)
		return ZK_MARSHALLINGERROR;
	/* A value must not end up under an ACL that it never had. */
	if (value.stat.czxid != znode->stat.czxid || value.stat.aversion != znode->stat.aversion)
		return ZK_BADVERSION;
	znode->stat = value.stat;
	znode->data = value.data;
	znode->children = list.children;
	return ZK_OK;
}

static enum zk_past_status wait_live(struct reading *reading)
{
	struct zk_past_znode *znode = &reading->answer.past.znode;
	struct answer *wire = &reading->answer.wire;
	struct zk_get_acl_response acl = {0};
	struct zk_kind kind = {0};

	if (session_wait(reading->session, wire) == ZK_OK) {
		(void)zk_kind_read(wire->body, &kind); /* Without one, it counts as persistent. */
		zk_get_acl_response_read(&wire->body, &acl);
		wire->code = wire->body.error ? ZK_MARSHALLINGERROR : ZK_OK;
	}
	*znode = (struct zk_past_znode){
		.stat = acl.stat,
		.flags = kind.is_container          ? ZK_CONTAINER
			 : kind.ttl_ms              ? ZK_PERSISTENT_WITH_TTL
			 : acl.stat.ephemeral_owner ? ZK_EPHEMERAL
						    : ZK_PERSISTENT,
		.ttl_ms = kind.ttl_ms,
		.acls = acl.acls.count > 0 ? acl.acls : zk_acls_open(), /* Keeper stores none. */
	};
	if (wire->code == ZK_OK && reading->question.parts == READING_ALL)
		wire->code = wait_for_content(reading, znode);
	if (wire->code == ZK_NONODE || wire->code == ZK_NOAUTH)
		return wire->code == ZK_NONODE ? ZK_PAST_NONODE : ZK_PAST_NOAUTH;
	return wire->code == ZK_OK ? ZK_PAST_OK : ZK_PAST_FAILED;
}

/* whoAmI does not show the hash of a digest, and the ACL's form of an address can be a network. */
static struct own_perms perms_of(const struct plan *plan, const struct zk_acls *acls)
{
	struct own_perms perms = identity_perms(&plan->identity, acls);
	struct jute_reader ids = plan->ids.body;
	struct zk_client_info id;
	struct zk_acl acl;

	if (perms.certain == ZK_PERM_ALL || plan->ids.code != ZK_OK)
		return perms;
	for (int32_t count = jute_read_count(&ids, ZK_CLIENT_INFO_SIZE_MIN); count > 0; count--) {
		zk_client_info_read(&ids, &id);
		if (bytes_equal_text(id.scheme, "super"))
			return (struct own_perms){ZK_PERM_ALL, ZK_PERM_ALL};
		for (size_t at = 0; zk_acls_next(acls, &at, &acl);)
			if (bytes_equal(acl.scheme, id.scheme) && bytes_equal(acl.id, id.user))
				perms.certain |= acl.perms;
	}
	return perms;
}

void reading_fill(struct plan *plan, const struct zk_past_znode *znode, bool has_perms,
		  struct plan_side *ret_side)
{
	*ret_side = (struct plan_side){
		.exists = true,
		.flags = znode->flags,
		.ttl_ms = znode->ttl_ms,
		.perms = has_perms ? znode->perms : perms_of(plan, &znode->acls).certain,
		.lost_counter = znode->lost_counter,
		.stat = znode->stat,
		.acls = plan_keep_acls(plan, &znode->acls),
		.data = znode->data,
		.children = znode->children,
	};
}

/* For an existing znode, the server has the last word on what may be permitted. */
static enum zk_past_status wait_for_side(struct reading *reading, struct plan *plan, bool is_now,
					 struct plan_side *side)
{
	enum zk_past_status status =
		reading->is_past ? past_wait_any(plan->shell, &reading->question, &reading->answer)
				 : wait_live(reading);

	if (status == ZK_PAST_OK)
		reading_fill(plan, &reading->answer.past.znode, reading->is_past, side);
	if (status == ZK_PAST_OK && is_now && !reading->is_past)
		side->perms |= perms_of(plan, &side->acls).possible;
	return status;
}

int reading_take(struct reading *reading, struct plan *plan, struct plan_znode *znode,
		 struct plan_side *side)
{
	bool is_now = side == &znode->now;

	switch (wait_for_side(reading, plan, is_now, side)) {
	case ZK_PAST_OK:
		if (reading->is_past && !is_now)
			plan_complete_counter(plan, znode, reading->question.when.value);
		return SHELL_OK;
	case ZK_PAST_NONODE:
		side->exists = false;
		return SHELL_OK;
	case ZK_PAST_NOAUTH:
		if (znode->is_bystander)
			break;
		plan_object(plan, znode,
			    is_now             ? "you may not read it"
			    : reading->is_past ? "you may not read what it was"
					       : "you may not read it in the source");
		break;
	case ZK_PAST_ERASED:
		if (znode == plan->znodes)
			plan_object(plan, znode, "its history was erased");
		else
			plan_note(plan, znode,
				  znode->now.exists
					  ? "its history was erased, so it stays as it is"
					  : "its history was erased, so it is not brought back");
		break;
	default:
		if (reading->answer.wire.code != ZK_BADVERSION)
			return past_fail(plan->shell, &reading->answer, NULL);
		plan_note_conflict(plan, znode, "another client changed it while it was read");
		return SHELL_FAILED;
	}
	znode->is_left = true;
	return SHELL_OK;
}

enum zk_past_status reading_ask_acl(struct plan *plan, struct bytes path,
				    struct plan_side *ret_side)
{
	struct reading reading = {0};
	enum zk_past_status status;

	reading_begin_now(&reading, plan, path, ZK_PAST_ACL);
	status = wait_for_side(&reading, plan, true, ret_side);
	reading_end(&reading);
	return status;
}
