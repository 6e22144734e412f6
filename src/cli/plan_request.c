/* The request for one step. Each write names the znode and the version that were surveyed. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "src/cli/command.h"
#include "src/cli/plan.h"
#include "src/zk/counter.h"
#include "src/zk/first_version.h"
#include "src/zk/opcode.h"
#include "src/zk/path.h"
#include "src/zk/rename_marker.h"
#include "src/zk/stamp.h"

/* The name of a temporary child takes less than this. */
enum { CHILD_NAME_SIZE_MAX = 56 };

/* ---- ACLs ---- */

static uint64_t new_stamp(const struct revert_znode *znode)
{
	uint32_t skipped = (uint32_t)(znode->raise_to + znode->advance_count);
	const struct zk_stat stat = {
		.data_length = znode->then.znode.stat.data_length,
		.version = znode->first_version,
		.cversion = (int32_t)(2 * skipped + (uint32_t)znode->created_count),
		.num_children = (int32_t)znode->created_count,
	};

	return zk_stamp_foresee(bytes_of_text(znode->path), &stat,
				stat.num_children > 0 || revert_type_of(&znode->then) == ATTRS_DIR);
}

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
	(void)snprintf(digits, sizeof(digits), "%016" PRIx64, new_stamp(znode)); /* it fits */
	memcpy(encoded->data + at, digits, ZK_STAMP_DIGITS);
}

/* A private mode is to open the ACL again at a later chmod, if it did so for the old one. */
static void renew_narrowing(const struct zk_past_znode *then, uint32_t aversion,
			    struct buf *encoded)
{
	size_t at = attrs_find_narrowing(&then->acls, then->stat.aversion);

	/* One that had ended must not begin to hold again. */
	if (at == 0)
		at = attrs_find_narrowing(&then->acls, (int32_t)aversion--);
	if (at != 0)
		attrs_renew_narrowing(encoded, at, aversion);
}

/* The aversion that a final setACL expects. */
static uint32_t aversion_before(const struct revert_znode *znode)
{
	if (revert_creates(znode))
		return 0;
	return (uint32_t)znode->now.znode.stat.aversion + znode->needs_temporary_acl;
}

/* A masked entry permits nothing here, so any hash will do. Mounts write "0". */
static struct zk_acls acls_of(struct revert *revert, const struct revert_step *step)
{
	struct zk_acls acls = step->znode->then.znode.acls;
	struct buf *encoded = &revert->acls;
	struct zk_acl acl;

	buf_reset(encoded);
	for (size_t at = 0; zk_acls_next(&acls, &at, &acl);) {
		zk_acl_write(encoded, &acl);
		if (revert_is_masked(&acl))
			encoded->data[encoded->size - 1] = '0';
	}
	if (revert_creates(step->znode))
		renew_stamp(step->znode, encoded);
	renew_narrowing(&step->znode->then.znode,
			step->verb == REVERT_CREATE ? 0 : aversion_before(step->znode) + 1,
			encoded);
	if (step->verb == REVERT_CREATE && step->znode->needs_temporary_acl) {
		buf_append(encoded, revert->own_entry.data, revert->own_entry.size);
		acls.count++;
	}
	return (struct zk_acls){acls.count, buf_bytes(encoded)};
}

/* Those whom both ACLs let read may go on reading. */
static struct zk_acls shared_acls_of(struct revert *revert, const struct revert_znode *znode)
{
	const struct zk_acls *then = &znode->then.znode.acls, *now = &znode->now.znode.acls;
	bool adds_old_readers = command_is_public(now) && !command_is_public(then);
	struct buf *encoded = &revert->acls;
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
	buf_append(encoded, revert->own_entry.data, revert->own_entry.size);
	return (struct zk_acls){count, buf_bytes(encoded)};
}

/* Of an existing znode. */
static struct zk_acls temporary_acls_of(struct revert *revert, const struct revert_znode *znode)
{
	const struct zk_acls acls =
		znode->keeps_permissions ? znode->now.znode.acls : shared_acls_of(revert, znode);
	const struct attrs attrs = revert_shared_attrs(znode);

	if (!revert_mode_exposes(&znode->now, &znode->then))
		return acls;
	return attrs_join(&acls, &attrs, &revert->joined_acls);
}

/* ---- requests ---- */

size_t revert_count_parts(const struct revert_step *step)
{
	if (step->verb == REVERT_ADVANCE)
		return 2 * (size_t)step->child_count;
	return step->verb == REVERT_CREATE && step->znode->first_version != 0 ? 2 : 1;
}

size_t revert_size_of(const struct revert *revert, const struct revert_step *step)
{
	const struct zk_past_znode *then = &step->znode->then.znode;
	size_t size = REVERT_PART_SIZE_MAX + strlen(step->znode->path);

	if (step->verb == REVERT_ADVANCE)
		return revert_count_parts(step) * (size + CHILD_NAME_SIZE_MAX);
	size *= revert_count_parts(step);
	if (step->verb == REVERT_CREATE)
		size += bytes_size(then->acls.encoded) +
			(step->znode->needs_temporary_acl ? revert->own_entry.size : 0);
	if (step->verb == REVERT_CREATE || step->verb == REVERT_SET)
		size += bytes_size(then->data);
	return size;
}

/* Nobody may read the child. Servers that report it anyway give mounts a notice about nothing. */
static void append_advance(struct revert *revert, struct zk_request *multi,
			   const struct revert_step *step)
{
	char *path = notice_path(bytes_of_text(step->znode->path), &(struct rename_marker){0});
	struct zk_acls acls = command_world_acls(0, &revert->acls);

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
static void append_create(struct revert *revert, struct zk_request *multi,
			  const struct revert_step *step)
{
	const struct zk_past_znode *then = &step->znode->then.znode;
	struct bytes path = bytes_of_text(step->znode->path);
	int32_t version = step->znode->first_version;
	struct zk_acls acls = acls_of(revert, step);

	zk_request_multi_create_ttl(multi, path, version != 0 ? bytes_of("", 0) : then->data, &acls,
				    then->flags, then->ttl_ms);
	if (version != 0)
		zk_request_multi_first_version(multi, path, then->data, version);
}

static void expect_znode(struct zk_request *request, const struct revert_step *step)
{
	const struct revert_znode *znode = step->znode;
	struct bytes path = bytes_of_text(znode->path);
	zxid_t czxid = znode->now.znode.stat.czxid;

	if (step->verb == REVERT_SET_ACL)
		zk_request_expect(request, path, revert_creates(znode) ? znode->new_czxid : czxid);
	else if (step->verb == REVERT_SET || step->verb == REVERT_DELETE)
		zk_request_expect(request, path, czxid);
}

void revert_append_part(struct revert *revert, struct zk_request *multi,
			const struct revert_step *step)
{
	const struct zk_past_znode *then = &step->znode->then.znode;
	struct bytes path = bytes_of_text(step->znode->path);
	int32_t version = step->znode->now.znode.stat.version;

	if (step->verb == REVERT_CREATE) {
		append_create(revert, multi, step);
	} else if (step->verb == REVERT_SET) {
		zk_request_multi_set_data(multi, path, then->data, version);
	} else if (step->verb == REVERT_DELETE) {
		zk_request_multi_delete(multi, path, version);
	} else {
		append_advance(revert, multi, step);
	}
	expect_znode(multi, step);
}

void revert_build_alone(struct revert *revert, struct zk_request *request,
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
		acls = acls_of(revert, step);
		zk_request_create(request, path, then->data, &acls, then->flags, then->ttl_ms);
	} else if (step->is_temporary) {
		acls = temporary_acls_of(revert, step->znode);
		zk_request_set_acl(request, path, &acls, now->aversion);
	} else {
		acls = acls_of(revert, step);
		zk_request_set_acl(request, path, &acls, (int32_t)aversion_before(step->znode));
	}
	expect_znode(request, step);
}

void revert_build_notice(const struct revert *revert, struct zk_request *request,
			 const struct revert_step *step, bool is_in_parent)
{
	const struct zk_client *client = client_session(session_client(revert->shell->session));
	struct bytes path = bytes_of_text(step->znode->path);
	bool removes_mode =
		!step->is_temporary && !(revert_attrs_of(&step->znode->then).has & ATTRS_MODE);
	const struct rename_marker notice = {
		.session =
			removes_mode ? NOTICE_OF_REMOVAL : (uint64_t)zk_client_session_id(client),
		.source_hash = rename_marker_hash(path),
	};

	notice_build(request, is_in_parent ? zk_path_parent(path) : path, &notice);
}
