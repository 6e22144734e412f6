/* The request for one step. Each write names the znode and the version that were surveyed. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "src/cli/command.h"
#include "src/cli/plan.h"
#include "src/zk/counter.h"
#include "src/zk/first_version.h"
#include "src/zk/keeper.h"
#include "src/zk/opcode.h"
#include "src/zk/path.h"
#include "src/zk/rename_marker.h"
#include "src/zk/stamp.h"

/* The name of a temporary child takes less than this. */
enum { CHILD_NAME_SIZE_MAX = 56 };

/* ---- ACLs ---- */

static uint64_t new_stamp(const struct plan_znode *znode)
{
	uint32_t skipped = (uint32_t)(znode->raise_to + znode->advance_count);
	const struct zk_stat stat = {
		.data_length = znode->wanted.stat.data_length,
		.version = znode->first_version,
		.cversion = (int32_t)(2 * skipped + (uint32_t)znode->created_count),
		.num_children = (int32_t)znode->created_count,
	};

	return zk_stamp_foresee(bytes_of_text(znode->path), &stat,
				stat.num_children > 0 || plan_type_of(&znode->wanted) == ATTRS_DIR);
}

/* An mtime that a mount has stored is to hold for the new znode, if it did for the old one. */
static void renew_stamp(const struct plan_znode *znode, struct buf *encoded)
{
	const struct zk_stat *stat = &znode->wanted.stat;
	struct bytes path = bytes_of_text(znode->path);
	size_t at = zk_stamp_find(&znode->wanted.acls);
	char digits[ZK_STAMP_DIGITS + 1] = "", *end;
	uint64_t stamp;

	if (at == 0)
		return;
	memcpy(digits, encoded->data + at, ZK_STAMP_DIGITS);
	stamp = strtoull(digits, &end, 16);
	if (*end ||
	    (!zk_stamp_holds(stamp, path, stat, false) && !zk_stamp_holds(stamp, path, stat, true)))
		return;
	(void)snprintf(digits, sizeof(digits), "%016" PRIx64, new_stamp(znode)); /* it fits */
	memcpy(encoded->data + at, digits, ZK_STAMP_DIGITS);
}

/* A private mode is to open the ACL again at a later chmod, if it did so for the old one. */
static void renew_narrowing(const struct plan_side *wanted, uint32_t aversion, struct buf *encoded)
{
	size_t at = attrs_find_narrowing(&wanted->acls, wanted->stat.aversion);

	/* One that had ended must not begin to hold again. */
	if (at == 0)
		at = attrs_find_narrowing(&wanted->acls, (int32_t)aversion--);
	if (at != 0)
		attrs_renew_narrowing(encoded, at, aversion);
}

/* The aversion that a final setACL expects. */
static uint32_t aversion_before(const struct plan_znode *znode)
{
	if (plan_creates(znode))
		return 0;
	return (uint32_t)znode->now.stat.aversion + znode->needs_temporary_acl;
}

/* A masked entry permits nothing here, so any hash will do. Mounts write "0". */
static struct zk_acls acls_of(struct plan *plan, const struct plan_step *step)
{
	struct zk_acls acls = step->znode->wanted.acls;
	struct buf *encoded = &plan->acls;
	struct zk_acl acl;

	buf_reset(encoded);
	for (size_t at = 0; zk_acls_next(&acls, &at, &acl);) {
		zk_acl_write(encoded, &acl);
		if (plan_is_masked(&acl))
			encoded->data[encoded->size - 1] = '0';
	}
	if (plan_creates(step->znode))
		renew_stamp(step->znode, encoded);
	renew_narrowing(&step->znode->wanted,
			step->verb == PLAN_CREATE ? 0 : aversion_before(step->znode) + 1, encoded);
	if (step->verb == PLAN_CREATE && step->znode->needs_temporary_acl) {
		buf_append(encoded, plan->own_entry.data, plan->own_entry.size);
		acls.count++;
	}
	return (struct zk_acls){acls.count, buf_bytes(encoded)};
}

/* Those whom both ACLs let read may go on reading. */
static struct zk_acls shared_acls_of(struct plan *plan, const struct plan_znode *znode)
{
	const struct zk_acls *wanted = &znode->wanted.acls, *now = &znode->now.acls;
	bool adds_old_readers = command_is_public(now) && !command_is_public(wanted);
	struct buf *encoded = &plan->acls;
	struct zk_acl acl;
	int32_t count = 1;

	buf_reset(encoded);
	for (size_t at = 0; zk_acls_next(now, &at, &acl);) {
		if (acl.perms != 0 && !plan_shares_reader(wanted, &acl))
			continue;
		acl.perms &= ZK_PERM_READ;
		zk_acl_write(encoded, &acl);
		count++;
	}
	for (size_t at = 0; adds_old_readers && zk_acls_next(wanted, &at, &acl);) {
		acl.perms &= ZK_PERM_READ;
		if (acl.perms == 0)
			continue;
		zk_acl_write(encoded, &acl);
		count++;
	}
	buf_append(encoded, plan->own_entry.data, plan->own_entry.size);
	return (struct zk_acls){count, buf_bytes(encoded)};
}

/* Of an existing znode. */
static struct zk_acls temporary_acls_of(struct plan *plan, const struct plan_znode *znode)
{
	const struct zk_acls acls =
		znode->keeps_permissions ? znode->now.acls : shared_acls_of(plan, znode);
	const struct attrs attrs = plan_shared_attrs(znode);

	if (!plan_mode_exposes(&znode->now, &znode->wanted))
		return acls;
	return attrs_join(&acls, &attrs, &plan->joined_acls);
}

/* ---- parts of a multi ---- */

size_t plan_count_parts(const struct plan_step *step)
{
	if (step->verb == PLAN_ADVANCE)
		return 2 * (size_t)step->child_count;
	return step->verb == PLAN_CREATE && step->znode->first_version != 0 ? 2 : 1;
}

size_t plan_size_of(const struct plan *plan, const struct plan_step *step)
{
	const struct plan_side *wanted = &step->znode->wanted;
	size_t size = PLAN_PART_SIZE_MAX + strlen(step->znode->path);

	if (step->verb == PLAN_ADVANCE)
		return plan_count_parts(step) * (size + CHILD_NAME_SIZE_MAX);
	size *= plan_count_parts(step);
	if (step->verb == PLAN_CREATE)
		size += bytes_size(wanted->acls.encoded) +
			(step->znode->needs_temporary_acl ? plan->own_entry.size : 0);
	if (step->verb == PLAN_CREATE || step->verb == PLAN_SET)
		size += bytes_size(wanted->data);
	return size;
}

/* Nobody may read the child. Servers that report it anyway give mounts a notice about nothing. */
static void append_advance(struct plan *plan, struct zk_request *multi,
			   const struct plan_step *step)
{
	char *path = notice_path(bytes_of_text(step->znode->path), &(struct rename_marker){0});
	struct zk_acls acls = command_world_acls(0, &plan->acls);

	if (step->znode->raise_to > 0) {
		zk_request_multi_raise(multi, bytes_of_text(path), step->znode->raise_to);
	} else {
		for (int32_t i = 0; i < step->child_count; i++) {
			zk_request_multi_create(multi, bytes_of_text(path), BYTES_NULL, &acls,
						ZK_PERSISTENT);
			zk_request_multi_delete(multi, bytes_of_text(path), -1);
		}
	}
	free(path);
}

/* The value is sent only once, with the version if there is one. */
static void append_create(struct plan *plan, struct zk_request *multi, const struct plan_step *step)
{
	const struct plan_side *wanted = &step->znode->wanted;
	struct bytes path = bytes_of_text(step->znode->path);
	int32_t version = step->znode->first_version;
	struct zk_acls acls = acls_of(plan, step);

	zk_request_multi_create_ttl(multi, path,
				    version != 0 ? bytes_of("", 0) : plan_value(plan, wanted),
				    &acls, wanted->flags, wanted->ttl_ms);
	if (version != 0)
		zk_request_multi_first_version(multi, path, plan_value(plan, wanted), version);
}

static void expect_znode(struct zk_request *request, const struct plan_step *step)
{
	const struct plan_znode *znode = step->znode;
	struct bytes path = bytes_of_text(znode->path);
	zxid_t czxid = znode->now.stat.czxid;

	if (step->verb == PLAN_SET_ACL)
		zk_request_expect(request, path, plan_creates(znode) ? znode->new_czxid : czxid);
	else if (step->verb == PLAN_SET || step->verb == PLAN_DELETE)
		zk_request_expect(request, path, czxid);
}

void plan_append_part(struct plan *plan, struct zk_request *multi, const struct plan_step *step)
{
	const struct plan_side *wanted = &step->znode->wanted;
	struct bytes path = bytes_of_text(step->znode->path);
	int32_t version = step->znode->now.stat.version;

	if (step->verb == PLAN_CREATE) {
		append_create(plan, multi, step);
	} else if (step->verb == PLAN_SET) {
		zk_request_multi_set_data(multi, path, plan_value(plan, wanted), version);
	} else if (step->verb == PLAN_DELETE) {
		zk_request_multi_delete(multi, path, version);
	} else {
		append_advance(plan, multi, step);
	}
	expect_znode(multi, step);
}

/* ---- the checks of a publication ---- */

static bool stays(const struct plan_znode *znode)
{
	return znode->now.exists && !znode->is_left && !plan_deletes(znode);
}

/* The children count only if the plan leaves no others, and clients may not starve it that way. */
static void expect_stat(const struct plan *plan, struct zk_request *multi,
			const struct plan_znode *znode)
{
	enum { TRY_COUNT_STRICT = 8 };
	struct zk_stat stat = ZK_STAT_ANY;

	stat.czxid = znode->now.stat.czxid;
	stat.version = znode->now.stat.version;
	stat.aversion = (int32_t)((uint32_t)znode->now.stat.aversion +
				  (znode->sets_acl_first || znode->needs_temporary_acl));
	/* The notice of a setACL is a child, too. */
	if (!znode->keeps_others && plan->done_count == 0 && plan->try_count <= TRY_COUNT_STRICT)
		stat.cversion = znode->now.stat.cversion;
	zk_request_expect_stat(multi, bytes_of_text(znode->path), &stat);
}

/*
 * A plain check shows no new child, and takes space in the multi. Where that matters, publications
 * exclude each other by setting the top to the value that it has.
 */
static void check_versions(struct plan *plan, struct zk_request *multi)
{
	enum { CHECK_SIZE = ZK_MULTI_HEADER_SIZE + 8 };
	const struct plan_znode *top = plan->znodes, *end = top + plan->znode_count, *znode;
	size_t top_size = PLAN_PART_SIZE_MAX + strlen(top->path) + bytes_size(top->now.data);
	bool sets_top = false;

	for (znode = top + 1; znode < end; znode++) {
		if (plan_creates(znode))
			sets_top |= !plan->znodes[znode->parent].keeps_others;
		if (!stays(znode) || znode->data_differs)
			continue;
		if (zk_request_size(multi) + CHECK_SIZE + strlen(znode->path) + top_size >
		    plan->size_max)
			sets_top = true;
		else
			zk_request_multi_check(multi, bytes_of_text(znode->path),
					       znode->now.stat.version);
	}
	if (!stays(top) || top->data_differs || zk_request_size(multi) + top_size > plan->size_max)
		return;
	if (sets_top && !top->acl_differs && plan_grants(&top->now, ZK_PERM_WRITE))
		zk_request_multi_set_data(multi, bytes_of_text(top->path),
					  plan_value(plan, &top->now), top->now.stat.version);
	else
		zk_request_multi_check(multi, bytes_of_text(top->path), top->now.stat.version);
}

void plan_append_checks(struct plan *plan, struct zk_request *multi)
{
	const struct zk_client *client = client_session(session_client(plan->shell->session));

	if (zk_client_features(client) & ZK_FEATURE(CHECK_STAT)) {
		for (size_t i = 0; i < plan->znode_count; i++)
			if (stays(&plan->znodes[i]))
				expect_stat(plan, multi, &plan->znodes[i]);
		if (zk_request_size(multi) + multi->expected.size < ZK_KEEPER_FRAME_SIZE_MAX / 2)
			return;
		buf_reset(&multi->expected);
	}
	check_versions(plan, multi);
}

/* ---- other requests ---- */

void plan_build_alone(struct plan *plan, struct zk_request *request, const struct plan_step *step)
{
	const struct plan_side *wanted = &step->znode->wanted;
	const struct zk_stat *now = &step->znode->now.stat;
	struct bytes path = bytes_of_text(step->znode->path);
	struct zk_acls acls;

	if (step->verb == PLAN_SET) {
		zk_request_set_data(request, path, plan_value(plan, wanted), now->version);
	} else if (step->verb == PLAN_DELETE) {
		zk_request_delete(request, path, now->version);
	} else if (step->verb == PLAN_CREATE) {
		acls = acls_of(plan, step);
		zk_request_create(request, path, plan_value(plan, wanted), &acls, wanted->flags,
				  wanted->ttl_ms);
	} else if (step->is_temporary) {
		acls = temporary_acls_of(plan, step->znode);
		zk_request_set_acl(request, path, &acls, now->aversion);
	} else {
		acls = acls_of(plan, step);
		zk_request_set_acl(request, path, &acls, (int32_t)aversion_before(step->znode));
	}
	expect_znode(request, step);
}

void plan_build_notice(const struct plan *plan, struct zk_request *request,
		       const struct plan_step *step, bool is_in_parent)
{
	const struct zk_client *client = client_session(session_client(plan->shell->session));
	struct bytes path = bytes_of_text(step->znode->path);
	bool removes_mode =
		!step->is_temporary && !(plan_attrs_of(&step->znode->wanted).has & ATTRS_MODE);
	const struct rename_marker notice = {
		.session =
			removes_mode ? NOTICE_OF_REMOVAL : (uint64_t)zk_client_session_id(client),
		.source_hash = rename_marker_hash(path),
	};

	notice_build(request, is_in_parent ? zk_path_parent(path) : path, &notice);
}
