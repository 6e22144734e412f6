#include "fs/names/link_copy.h"

#include <errno.h>
#include <stdlib.h>

#include "fs/base/reply.h"
#include "fs/cache/listing.h"
#include "fs/core/place.h"
#include "fs/events/change.h"
#include "fs/file/file.h"
#include "fs/file/temporary.h"
#include "fs/file/ttl.h"
#include "fs/handle/view.h"
#include "fs/modes/privacy.h"
#include "fs/names/edit.h"
#include "fs/names/gone.h"
#include "src/base/mem.h"
#include "src/client/protect.h"
#include "src/zk/code.h"
#include "src/zk/name.h"
#include "src/zk/path.h"

enum { LINK_TRIES_MAX = 100 };

/* ---- the guard ---- */

/*
 * The directories above a file can keep users away from it, by their modes and by their ACLs. The
 * guard keeps those users away from a copy elsewhere too.
 *
 * No watch reports a setACL, so the directories are read for each copy. Their answers precede the
 * answer to the question that the caller sends next.
 */
struct link_guard {
	struct fs *fs;
	uint64_t connection_count;
	uint64_t acl_count; /* the cache's, when the directories were asked for */
	/* These are in use: first the directories above the source, then those above the copy. */
	struct znode **dirs;
	size_t source_count;
	size_t count;
};

static void add_dirs_above(struct link_guard *guard, struct bytes path)
{
	while (!fs_is_root(guard->fs, path)) {
		path = zk_path_parent(path);
		guard->dirs = mem_realloc(guard->dirs, (guard->count + 1) * sizeof(struct znode *));
		guard->dirs[guard->count++] = znode_use(fs_cache(guard->fs), path);
		znode_refresh_acl(fs_cache(guard->fs), path);
	}
}

/* Ask for the directories above both paths. Within one directory, nothing is asked. */
static void link_guard_init(struct link_guard *guard, struct fs *fs, struct bytes from,
			    struct bytes to)
{
	*guard = (struct link_guard){.fs = fs,
				     .connection_count = fs->session.connection_count,
				     .acl_count = fs->cache->acl_count};
	if (bytes_equal(zk_path_parent(from), zk_path_parent(to)))
		return;
	add_dirs_above(guard, from);
	guard->source_count = guard->count;
	add_dirs_above(guard, to);
}

/* A zeroed guard is fine. */
static void link_guard_release(struct link_guard *guard)
{
	for (size_t i = 0; i < guard->count; i++)
		znode_unuse(guard->fs->cache, guard->dirs[i]);
	free(guard->dirs);
	*guard = (struct link_guard){0};
}

/* is_doubted can't tell this, because another link may have asked again since. */
static bool has_answered(const struct link_guard *guard, const struct znode *dir)
{
	return dir->acl.is_known && dir->acl.serial > guard->acl_count;
}

/* Whether the answers have come, and still hold. If not, begin again. */
/* A directory above the copy may be gone. The create reports that. */
static bool link_guard_is_informed(const struct link_guard *guard)
{
	for (size_t i = 0; i < guard->count; i++)
		if (!has_answered(guard, guard->dirs[i]) &&
		    (i < guard->source_count || guard->dirs[i]->asking.awaits_acl))
			return false;
	return guard->connection_count == guard->fs->session.connection_count;
}

/* Both functions tell whether the directory other keeps out everybody whom dir keeps out. */
typedef bool (*covers_fn)(const struct fs *fs, const struct znode *other, const struct znode *dir);

static bool mode_covers(const struct fs *fs, const struct znode *other, const struct znode *dir)
{
	struct attrs of_other = attrs_shown(&other->attrs, ATTRS_DIR, fs->options);
	struct attrs of_dir = attrs_shown(&dir->attrs, ATTRS_DIR, fs->options);

	return attrs_enter_within(&of_other, &of_dir);
}

static bool acl_covers(const struct fs *fs, const struct znode *other, const struct znode *dir)
{
	return protect_allows(&dir->acl.list, &other->acl.list);
}

static bool is_copy_covered(const struct link_guard *guard, const struct znode *dir,
			    covers_fn covers)
{
	for (size_t i = guard->source_count; i < guard->count; i++) {
		const struct znode *other = guard->dirs[i];

		if (other == dir || (has_answered(guard, other) && !other->acl.is_refused &&
				     !dir->acl.is_refused && covers(guard->fs, other, dir)))
			return true;
	}
	return false;
}

/* The copy gets the ACL of the source. */
static bool keeps_acl(const struct link_guard *guard, const struct znode *dir,
		      const struct znode *source)
{
	return (!dir->acl.is_refused && acl_covers(guard->fs, source, dir)) ||
	       is_copy_covered(guard, dir, acl_covers);
}

/*
 * Narrow the mode in attrs, which are to be the copy's. False: the copy can't be hidden as well as
 * source is. The user insider is known to reach the source.
 */
static bool link_guard_confine(const struct link_guard *guard, const struct znode *source,
			       uid_t insider, struct attrs *attrs)
{
	enum attrs_type type = attrs_show_link(attrs, &source->stat) ? ATTRS_LINK : ATTRS_FILE;
	struct attrs shown = attrs_shown(attrs, type, guard->fs->options);
	mode_t mode = shown.mode;

	for (size_t i = 0; i < guard->source_count; i++) {
		const struct znode *dir = guard->dirs[i];
		struct attrs of_dir = attrs_shown(&dir->attrs, ATTRS_DIR, guard->fs->options);

		if (!keeps_acl(guard, dir, source))
			return false;
		if (!is_copy_covered(guard, dir, mode_covers) &&
		    !attrs_confine(&shown, &of_dir, insider))
			return false;
	}
	if (shown.mode == mode)
		return true;
	attrs_merge(attrs, &shown);
	return type != ATTRS_LINK; /* the kernel ignores the mode of a link */
}

/* ---- one link ---- */

struct linking {
	struct request *request; /* held */
	struct fs *fs;
	struct node *source; /* held */
	struct node *to_dir; /* held */
	char *to;            /* the path of the copy */
	struct zk_stat stat; /* of the source */
	struct attrs attrs;  /* of the copy */
	struct link_guard guard;
	struct create_mode mode; /* of the copy */
	int tries;
	unsigned losses; /* of connections that carried the multi */
};

static struct bytes from_path(const struct linking *linking)
{
	return bytes_of_text(linking->source->path);
}

static struct bytes to_path(const struct linking *linking)
{
	return bytes_of_text(linking->to);
}

static void release(struct linking *linking)
{
	link_guard_release(&linking->guard);
	node_drop(linking->fs->nodes, linking->source);
	node_drop(linking->fs->nodes, linking->to_dir);
	request_drop(linking->request);
	free(linking->to);
	free(linking);
}

static void fail(struct linking *linking, int error)
{
	request_reply_error(linking->request, error);
	release(linking);
}

static void fail_as_gone(struct linking *linking, struct node *node)
{
	gone_refuse(linking->request, node);
	release(linking);
}

/* ---- the multi ---- */

static void read_source(struct linking *linking);

static void try_again(struct linking *linking)
{
	if (++linking->tries < LINK_TRIES_MAX)
		read_source(linking);
	else
		fail(linking, EBUSY);
}

/* The reply has no Stat. The kernel gets that of the source, and may not cache it. */
static void answer(struct linking *linking, zxid_t czxid)
{
	struct node *copy = node_get(linking->fs->nodes, NODE_FILE, to_path(linking), NULL, czxid);

	copy->is_link = linking->source->is_link;
	copy->attrs = linking->attrs;
	copy->stat = linking->stat;
	copy->stat.czxid = copy->stat.mzxid = czxid;
	file_locked_by_name(linking->fs, copy, &linking->request->caller);
	request_reply_entry(linking->request, copy);
}

static void succeed(struct linking *linking, const struct zk_reply *reply)
{
	struct fs *fs = linking->fs;
	struct bytes path = to_path(linking);
	zxid_t czxid = reply->outcome == ZK_OUTCOME_REPLIED ? reply->zxid : reply->stat.czxid;

	znode_forget(fs_cache(fs), path, ZNODE_STAT | ZNODE_DATA);
	if (linking->stat.data_length == 0)
		znode_made_as_file(fs_cache(fs), path, czxid);
	ttl_remember(fs, path, &linking->mode, czxid);
	znode_listed_anew(fs_cache(fs), path);
	listing_expect(fs_cache(fs), path, true);
	predecessors_note_successor(&fs->names.predecessors, path);
	/* After a caller has stopped waiting, another one may have taken the name in the kernel. */
	if (!linking->request->answered)
		answer(linking, czxid);
	change_own_end_as(fs, ZK_EVENT_NODE_CREATED, path, path, czxid);
	release(linking);
}

static void on_multi(struct request *request, const struct zk_reply *reply, void *data)
{
	struct linking *linking = data;
	int32_t code;
	size_t at;
	int error = reply_multi_errno(reply, &code, &at);
	bool has_changed = at == 0 && (code == ZK_BADVERSION || code == ZK_NONODE);

	if (!error) {
		succeed(linking, reply);
		return;
	}
	change_own_end(linking->fs, ZK_EVENT_NODE_CREATED, to_path(linking), false);
	linking->losses = reply->outcome == ZK_OUTCOME_REPLIED ? 0 : reply->losses;
	if (has_changed || reply->outcome == ZK_OUTCOME_NOT_SENT)
		try_again(linking);
	else
		fail(linking, error);
}

static void submit(struct linking *linking, struct bytes value, const struct zk_acls *acls)
{
	struct fs *fs = linking->fs;
	struct zk_request multi;

	zk_request_multi_begin(&multi);
	zk_request_multi_check(&multi, from_path(linking), linking->stat.version);
	zk_request_expect(&multi, from_path(linking), linking->stat.czxid);
	zk_request_multi_create_ttl(&multi, to_path(linking), value, acls,
				    name_mode_flags(&linking->mode), linking->mode.ttl_ms);
	zk_request_multi_end(&multi);
	if (zk_request_size(&multi) > request_multi_size_max(linking->request)) {
		zk_request_release(&multi);
		fail(linking, EFBIG);
		return;
	}
	multi.session_bound = linking->mode.ephemeral;
	/* After a lost connection the source may be another znode, with the same version. */
	multi.connection_bound = true;
	multi.losses = linking->losses;
	change_own_begin(fs, ZK_EVENT_NODE_CREATED, to_path(linking));
	if (!request_submit(linking->request, &multi, on_multi, linking))
		return;
	listing_refresh(fs_cache(fs), to_path(linking));
	znode_refresh(fs_cache(fs), to_path(linking), ZNODE_STAT);
}

/* ---- the source ---- */

static void copy_source(struct linking *linking, const struct znode *znode)
{
	const struct predecessor *old =
		edit_find(linking->request, linking->to_dir, to_path(linking));
	bool is_inside = privacy_is_inside(linking->fs, to_path(linking)) ||
			 privacy_has_unknown_cause(linking->fs, from_path(linking), &znode->attrs);
	struct zk_acls acls;
	struct buf memory;

	if (old && linking->tries == 0 && !protect_allows(&old->acls, &znode->acl.list))
		edit_warn(linking->fs, linking->to,
			  "a program has given its name to another file, which has more readers");
	attrs_stamp_new(&linking->attrs, to_path(linking), znode->value->size, 0);
	buf_init(&memory, SIZE_MAX); /* a reply bounds it */
	acls = privacy_for_move(linking->fs, is_inside, &znode->acl.list, &linking->attrs, false,
				&memory);
	submit(linking, value_data(znode->value), &acls);
	buf_release(&memory);
}

/* The kernel has checked the caller's permissions for the inode, and for no other file. */
static bool is_source(const struct linking *linking, const struct znode *znode)
{
	const struct node *source = linking->source;

	return source->attached && source->czxid == znode->stat.czxid &&
	       !znode_is_shown_as_dir(linking->fs->cache, znode) &&
	       source->is_link == znode_shows_link(znode);
}

static int take_source(struct linking *linking, const struct znode *znode)
{
	const struct fs *fs = linking->fs;
	session_id_t owner = znode->stat.ephemeral_owner;
	struct zk_kind kind = ttl_kind_of(fs, from_path(linking), znode->stat.czxid);

	/* Only that session can create a znode which ends with it. */
	if (owner && owner != zk_client_session_id(client_session(fs->client)))
		return EPERM;
	if (znode->acl.is_refused || protect_is_masked(&znode->acl.list))
		return EACCES;
	linking->mode = (struct create_mode){
		.ephemeral = owner || (fs->options->ephemeral && !zk_kind_is_removable(kind)),
		.container = kind.is_container,
		.ttl_ms = kind.ttl_ms,
	};
	linking->stat = znode->stat;
	linking->attrs = node_attrs_to_keep(znode, false);
	linking->attrs.has &= ATTRS_ACCESS | ATTRS_MTIME;
	return link_guard_confine(&linking->guard, znode, linking->request->caller.user,
				  &linking->attrs)
		       ? 0
		       : EACCES;
}

static void on_source(void *data, int32_t code, int error, struct znode *znode)
{
	struct linking *linking = data;

	/* The list may have come with a newer Stat than the value. */
	if (!error && !(znode->known & ZNODE_DATA)) {
		try_again(linking);
		return;
	}
	if (code == ZK_NONODE || (!error && !is_source(linking, znode))) {
		fail_as_gone(linking, linking->source);
		return;
	}
	if (!linking->to_dir->attached) {
		fail_as_gone(linking, linking->to_dir);
		return;
	}
	if (!error && !link_guard_is_informed(&linking->guard)) {
		try_again(linking);
		return;
	}
	if (!error)
		error = take_source(linking, znode);
	if (error)
		fail(linking, error);
	else
		copy_source(linking, znode);
}

/* No watch reports a setACL, so the ACLs are read again, in the same round trip as the value. */
static void read_source(struct linking *linking)
{
	struct fs *fs = linking->fs;

	link_guard_release(&linking->guard);
	link_guard_init(&linking->guard, fs, from_path(linking), to_path(linking));
	znode_refresh_acl(fs_cache(fs), from_path(linking));
	znode_forget(fs_cache(fs), from_path(linking), ZNODE_STAT);
	znode_get(fs, from_path(linking), ZNODE_STAT | ZNODE_DATA | ZNODE_CHILDREN, on_source,
		  linking);
}

static void on_settled(void *data, int error)
{
	struct linking *linking = data;

	/* Shells ignore the error of close(2), and would publish an incomplete file. */
	if (linking->source->open.lacks_writes)
		error = EIO;
	if (error)
		fail(linking, error);
	else
		read_source(linking);
}

/* The uncommitted writes of other processes stay private, unless the caller may be one of them. */
static bool must_settle(const struct node *source, const struct viewer *caller)
{
	if (!source->file)
		return false;
	return source->open.is_unborn || (source->open.due.has & ATTRS_ACCESS) ||
	       viewer_resolve(caller).process == 0 || file_is_written_by(source, caller) ||
	       view_draft(source->file, caller);
}

static void settle_source(void *data, int error)
{
	struct linking *linking = data;
	struct node *source = linking->source;

	if (error)
		fail(linking, error);
	else if (must_settle(source, &linking->request->caller))
		file_settle(source, on_settled, linking);
	else
		file_after_commit(source, on_settled, linking);
}

/* ---- the place ---- */

static void on_turn(void *data, int error)
{
	struct linking *linking = data;

	root_guard(linking->fs, zk_path_parent(to_path(linking)), settle_source, linking);
}

static int check_place(const struct linking *linking, const struct place *place)
{
	const struct node *rival;

	if (place->kind != PLACE_ZNODE || place->has_mode)
		return EPERM;
	if (!zk_path_name_is_valid(zk_path_name(bytes_of_text(place->path))))
		return EINVAL;
	rival = node_of_path(linking->fs->nodes, bytes_of_text(place->path));
	return rival && rival->open.is_unborn ? EEXIST : 0;
}

static void on_place(void *data, int error, const struct place *place)
{
	struct linking *linking = data;

	if (!error)
		error = check_place(linking, place);
	if (error == ESTALE) {
		fail_as_gone(linking, linking->to_dir);
	} else if (error) {
		fail(linking, error);
	} else {
		linking->to = mem_strdup(place->path);
		file_before_change(linking->fs, &linking->request->caller, linking->source, on_turn,
				   linking);
	}
}

void link_copy(struct request *request, struct node *source, struct node *to_dir,
	       const char *to_shown)
{
	struct linking *linking;

	source = request_follow(request, source);
	if (source->kind != NODE_FILE || to_dir->kind != NODE_DIR) {
		request_reply_error(request, EPERM);
		return;
	}
	linking = mem_alloc(sizeof(*linking));
	*linking = (struct linking){.request = request_hold(request),
				    .fs = request->fs,
				    .source = node_hold(source),
				    .to_dir = node_hold(to_dir)};
	place_find(request->fs, to_dir, to_shown, on_place, linking);
}
