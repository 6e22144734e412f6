#include "fs/modes/birth.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "fs/base/reply.h"
#include "fs/cache/listing.h"
#include "fs/cache/root.h"
#include "fs/modes/privacy.h"
#include "src/base/log.h"
#include "src/client/client.h"
#include "src/client/protect.h"
#include "src/zk/code.h"
#include "src/zk/keeper.h"
#include "src/zk/path.h"

void birth_init(struct birth *birth, struct fs *fs)
{
	*birth = (struct birth){.fs = fs, .is_ephemeral = fs->options->ephemeral};
	buf_init(&birth->memory, SIZE_MAX); /* a reply or the command line bounds it */
	/* The options were checked when they were read. */
	ASSERT(zk_acls_parse(fs->options->acl, &birth->memory, &birth->acls) == 0);
}

void birth_release(struct birth *birth)
{
	buf_release(&birth->memory);
	free(birth->dir_path);
	birth->dir_path = NULL;
}

void birth_move(struct birth *birth, struct birth *ret_birth)
{
	birth_release(ret_birth);
	*ret_birth = *birth;
	*birth = (struct birth){0};
}

/* ---- the ACL ---- */

/* A protected directory is never narrowed, so only those above it can tell. */
static void take_dir(struct birth *birth, const char *dir_path, const struct attrs *of_dir)
{
	birth->is_dir_narrowed = of_dir->narrowing.world_perms;
	birth->is_inside =
		birth->is_dir_narrowed || attrs_are_private(of_dir) ||
		(of_dir->is_protected && privacy_is_inside(birth->fs, bytes_of_text(dir_path)));
}

static bool depends_on_dir(const struct birth *birth)
{
	return birth->is_inherited ||
	       (identity_entry(&birth->fs->identity) && !birth->is_dir_hidden);
}

static bool is_private(const struct birth *birth)
{
	if (birth->keeps_acl && !birth->attrs.narrowing.world_perms)
		return birth->is_dir_narrowed;
	return birth->is_inside || attrs_are_private(&birth->attrs);
}

/* Use acls, which attrs.narrowing describes, with the present attributes. */
static void compose(struct birth *birth, const struct zk_acls *acls)
{
	const struct zk_acl *holder = identity_entry(&birth->fs->identity);
	int32_t world_perms = protect_perms_of_world(acls);
	const struct zk_acl world = {world_perms | ZK_PERM_ADMIN, bytes_of_text("world"),
				     bytes_of_text("anyone")};
	struct buf memory;

	/*
	 * install(1) widens its mode later. Until then, those who may replace the value may chmod.
	 */
	if (!holder && birth->is_successor && !(world_perms & ZK_PERM_ADMIN) &&
	    (world_perms & ZK_PERM_READ) && (world_perms & ZK_PERM_WRITE))
		holder = &world;
	buf_init(&memory, SIZE_MAX);
	birth->acls = privacy_apply(&birth->fs->identity, holder, acls, &birth->attrs,
				    is_private(birth), 0, &memory);
	buf_release(&birth->memory);
	birth->memory = memory;
}

static void warn_of_hidden_acl(const char *dir_path, const char *consequence)
{
	log_warn("attributes",
		 "%s: %s, because the server shows all of its ACL only with the admin permission; "
		 "grant that, or mount with acl=",
		 dir_path, consequence);
}

/* The list of_dir is empty if the server has refused it. */
static int inherit(struct birth *birth, const char *dir_path, const struct zk_acls *of_dir,
		   const struct attrs *dir_attrs)
{
	struct fs *fs = birth->fs;
	struct buf copied, empowered;
	struct zk_acls acls;

	buf_init(&copied, SIZE_MAX); /* a reply bounds both */
	buf_init(&empowered, SIZE_MAX);
	acls = identity_copy_acls(&fs->identity, of_dir, &copied);
	if (acls.count == 0) {
		warn_of_hidden_acl(dir_path, "no file can be created in it");
		buf_release(&copied);
		return EACCES;
	}
	if (acls.count < of_dir->count && !fs->warned.of_inheritance) {
		warn_of_hidden_acl(dir_path, "new files lack the entries of other users");
		fs->warned.of_inheritance = true;
	}
	birth->attrs.narrowing =
		acls.count == of_dir->count ? dir_attrs->narrowing : (struct narrowing){0};
	acls = identity_empower(&fs->identity, &acls, &empowered);
	compose(birth, &acls);
	birth->is_inherited = true;
	birth->awaits_commit =
		!(identity_perms(&fs->identity, &birth->acls).possible & ZK_PERM_WRITE);
	buf_release(&empowered);
	buf_release(&copied);
	return 0;
}

/* ---- the attributes ---- */

static enum attrs_type type_of(mode_t mode)
{
	if (S_ISLNK(mode))
		return ATTRS_LINK;
	return S_ISDIR(mode) ? ATTRS_DIR : ATTRS_FILE;
}

/* cp(1) asks for the mode of its source, which the same umask has made. */
static bool is_from_umask(const struct attrs *wanted, mode_t asked, mode_t umask)
{
	mode_t usual = attrs_usual_mode(wanted->type);

	return wanted->mode == usual || (umask == 002 && wanted->mode == (usual | S_IWGRP) &&
					 (wanted->type == ATTRS_FILE || asked == 0777));
}

/*
 * Store wanted if it differs from what the mount shows anyway. With is_unchosen, that can be
 * another mode.
 */
static void take_attrs(struct birth *birth, const struct attrs *wanted, bool is_unchosen)
{
	const struct fs_options *options = birth->fs->options;
	struct attrs others = *wanted;

	birth->attrs.has = 0;
	birth->attrs.type = wanted->type;
	others.has &= ~(unsigned)ATTRS_MODE;
	if (!is_unchosen || attrs_after(&birth->attrs, &others, wanted->type, options).has)
		birth->attrs = attrs_after(&birth->attrs, wanted, wanted->type, options);
}

int birth_in_dir(struct birth *birth, const struct znode *dir, const struct viewer *caller,
		 mode_t mode)
{
	const struct fs_options *options = birth->fs->options;
	struct attrs of_dir = attrs_shown(&dir->attrs, ATTRS_DIR, options);
	bool passes_group_on = of_dir.mode & S_ISGID;
	struct attrs wanted = {
		.has = ATTRS_ACCESS,
		.type = type_of(mode),
		.mode = (mode & 07777 & ~(S_ISLNK(mode) ? 0 : caller->umask)) |
			(passes_group_on && S_ISDIR(mode) ? S_ISGID : 0),
		.uid = caller->user,
		.gid = passes_group_on ? of_dir.gid : caller->group,
	};
	mode_t shown;
	int error = 0;

	birth->asked_mode = mode & 07777;
	birth->dir_czxid = dir->acl.czxid;
	birth->dir_aversion = dir->acl.aversion;
	birth->must_read = dir->attrs.type == ATTRS_LINK; /* see fs/cache/root.h */
	birth->is_dir_hidden = dir->acl.is_refused;
	take_dir(birth, dir->path, &dir->attrs);
	if (options->has_acl)
		compose(birth, &birth->acls);
	else
		error = inherit(birth, dir->path, &dir->acl.list, &dir->attrs);
	if (error)
		return error;
	/* In a directory with a stored mode, the umask also counts against a stricter default. */
	shown = attrs_shown(&birth->attrs, wanted.type, options).mode;
	take_attrs(
		birth, &wanted,
		is_from_umask(&wanted, birth->asked_mode, caller->umask) &&
			!(shown & ~wanted.mode & 0666) &&
			(shown == attrs_usual_mode(wanted.type) || !(dir->attrs.has & ATTRS_MODE)));
	compose(birth, &birth->acls);
	return 0;
}

void birth_change(struct birth *birth, const struct attrs *change)
{
	const struct fs_options *options = birth->fs->options;
	struct attrs shown = attrs_shown(&birth->attrs, birth->attrs.type, options);

	if ((change->has & ATTRS_MODE) && change->mode != shown.mode)
		birth->keeps_acl = false;
	birth->attrs = attrs_after(&birth->attrs, change, birth->attrs.type, options);
	compose(birth, &birth->acls);
}

void birth_succeed(struct birth *birth, const struct zk_acls *acls, const struct attrs *old,
		   bool keeps_mode)
{
	const struct fs_options *options = birth->fs->options;
	struct attrs old_shown = attrs_shown(old, ATTRS_FILE, options);
	struct attrs wanted = attrs_shown(&birth->attrs, ATTRS_FILE, options);
	bool was_unchosen = !birth->attrs.has;
	struct zk_acls usual;
	struct buf memory;

	if (keeps_mode)
		wanted.mode = birth->asked_mode & old_shown.mode;
	buf_init(&memory, SIZE_MAX); /* a reply bounds it */
	usual = privacy_base(&birth->acls, &birth->attrs, &memory);
	birth->is_successor = true;
	/* Only an editor's save leaves a file open that was private by its mode alone. */
	birth->keeps_acl = attrs_are_private(&wanted) == attrs_are_private(&old_shown) &&
			   (keeps_mode || !attrs_are_private(old));
	birth->attrs.narrowing = old->narrowing;
	birth->attrs.is_protected = old->is_protected;
	take_attrs(birth, &wanted,
		   (was_unchosen && !keeps_mode) || (!old->has && wanted.mode == old_shown.mode));
	compose(birth, acls);
	birth->is_inherited = false;
	birth->is_default &= protect_is_same(&usual, acls);
	buf_release(&memory);
}

/* ---- the create ---- */

static void on_dir_acl(const struct zk_reply *reply, void *data)
{
	struct birth *birth = data;
	struct zk_get_acl_response response = {0};
	struct attrs attrs;
	int error = ETIMEDOUT;

	if (reply->outcome == ZK_OUTCOME_LATE)
		client_abandon(birth->fs->client, birth->id);
	else
		error = reply_acl(reply, &response);
	if (!error && root_may_be_link(birth->fs->cache, bytes_of_text(birth->dir_path)) &&
	    root_acl_shows_link(birth->fs->cache, &response))
		error = ENOENT;
	(void)attrs_read(&response.acls, response.stat.aversion, &attrs); /* the cache warns */
	if (!error || error == EACCES) {
		take_dir(birth, birth->dir_path, &attrs);
		error = 0;
		if (birth->is_inherited)
			error = inherit(birth, birth->dir_path, &response.acls, &attrs);
		else
			compose(birth, &birth->acls);
	}
	birth->then(birth->data, error);
}

/* The cache keeps its ACL meanwhile, because a stale mount needs it if no reply comes. */
void birth_refresh(struct birth *birth, struct bytes path, void (*then)(void *data, int error),
		   void *data)
{
	struct zk_request request;
	int error;

	birth->is_checked = false;
	if (!depends_on_dir(birth)) {
		root_guard(birth->fs, zk_path_parent(path), then, data);
		return;
	}
	free(birth->dir_path);
	birth->dir_path = bytes_dup(zk_path_parent(path));
	birth->must_read = true;
	birth->then = then;
	birth->data = data;
	zk_request_get_acl(&request, zk_path_parent(path));
	error = fetch_submit(birth->fs, &request, on_dir_acl, birth, &birth->id);
	if (error)
		then(data, -error);
}

/* The client would leave the check out of a request that it makes too large. */
static bool can_be_checked(const struct birth *birth, struct bytes path, size_t value_size)
{
	enum { HEADERS_SIZE_MAX = 256 };
	const struct fs *fs = birth->fs;
	size_t size = value_size + 2 * bytes_size(path) + bytes_size(birth->acls.encoded) +
		      ATTRS_ENTRY_SIZE_MAX + bytes_size(fs->identity.entry.id) + HEADERS_SIZE_MAX;

	return depends_on_dir(birth) && !birth->must_read && fs->session.is_live &&
	       (zk_client_features(client_session(fs->client)) & ZK_FEATURE(CHECK_STAT)) &&
	       size <= fs_request_size_max(fs);
}

void birth_prepare(struct birth *birth, struct bytes path, size_t value_size,
		   void (*then)(void *data, int error), void *data)
{
	birth->is_checked = can_be_checked(birth, path, value_size);
	if (birth->is_checked)
		then(data, 0);
	else
		birth_refresh(birth, path, then, data);
}

void birth_build(const struct birth *birth, struct zk_request *ret_request, struct bytes path,
		 struct bytes value, int32_t flags, int64_t ttl_ms)
{
	zk_request_create(ret_request, path, value, &birth->acls, flags, ttl_ms);
	if (!birth->is_checked)
		return;
	zk_request_expect_acl(ret_request, zk_path_parent(path), birth->dir_czxid,
			      birth->dir_aversion);
	ret_request->connection_bound = true; /* the next server may lack the feature */
}

void birth_after_create(const struct birth *birth, struct bytes path, bool is_sequential)
{
	listing_refresh(fs_cache(birth->fs), path);
	/* The new znode can be cached once a read has shown that events of it will come. */
	if (!is_sequential && (birth->fs->cache->one_shot || !protect_is_public(&birth->acls)))
		znode_refresh(fs_cache(birth->fs), path, ZNODE_CHILDREN);
}

/* The check needs the read permission, which the create itself does not. */
bool birth_is_outdated(struct birth *birth, const struct zk_reply *reply)
{
	bool has_failed = reply->outcome == ZK_OUTCOME_REPLIED &&
			  (reply->code == ZK_BADVERSION || reply->code == ZK_NOAUTH);

	if (!birth->is_checked || (!has_failed && reply->outcome != ZK_OUTCOME_NOT_SENT))
		return false;
	birth->must_read = true;
	return true;
}

void birth_note_creator(const struct birth *birth, struct node *node, const struct viewer *caller)
{
	node->creator = (struct creator){.caller = viewer_resolve(caller),
					 .czxid = node->czxid,
					 .is_default = birth->is_default,
					 .is_successor = birth->is_successor};
}

struct zk_acls birth_acls_of_copy(const struct fs *fs, struct bytes path,
				  const struct zk_acls *of_option)
{
	const struct znode *dir;

	if (fs->options->has_acl)
		return *of_option;
	dir = bytes_equal_text(path, "/") ? NULL : znode_peek(fs_cache(fs), zk_path_parent(path));
	return dir && dir->acl.is_known && !dir->acl.is_refused ? dir->acl.list : zk_acls_open();
}
