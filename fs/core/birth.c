#include "fs/core/birth.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "fs/core/listing.h"
#include "fs/core/protect.h"
#include "fs/core/repair.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/zk/code.h"
#include "src/zk/path.h"

bool birth_inherits(const struct fs_options *options)
{
	return options->posix && !options->has_acl;
}

void birth_init(struct birth *birth, const struct fs_options *options)
{
	*birth = (struct birth){0};
	buf_init(&birth->memory, SIZE_MAX); /* a reply or the command line bounds it */
	/* The options were checked when they were read. */
	ASSERT(zk_acls_parse(options->acl, &birth->memory, &birth->acls) == 0);
}

void birth_release(struct birth *birth)
{
	buf_release(&birth->memory);
}

void birth_move(struct birth *birth, struct birth *ret_birth)
{
	birth_release(ret_birth);
	*ret_birth = *birth;
	*birth = (struct birth){0};
}

void birth_set_attrs(struct birth *birth, const struct attrs *attrs)
{
	struct buf memory;

	buf_init(&memory, SIZE_MAX);
	birth->acls = attrs_join(&birth->acls, attrs, &memory);
	birth->attrs = *attrs;
	buf_release(&birth->memory);
	birth->memory = memory;
}

/* Whether the mount has logged in as the user of a masked digest, "user:x". */
static bool is_own_user(const struct fs_options *options, struct bytes id)
{
	static const char scheme[] = "digest:";
	size_t size = sizeof(scheme) - 1;

	for (size_t i = 0; i < options->auth_count; i++) {
		if (strncmp(options->auths[i], scheme, size) == 0 &&
		    strncmp(options->auths[i] + size, id.data, bytes_size(id) - 1) == 0)
			return true;
	}
	return false;
}

/* A masked digest can't be copied, but the server fills in the session's own for "auth". */
static bool inherit(struct birth *birth, const struct fs_options *options,
		    const struct znode_acl *of_dir)
{
	struct zk_acl acl;

	buf_reset(&birth->memory);
	for (size_t at = 0; zk_acls_next(&of_dir->list, &at, &acl);) {
		if (protect_entry_is_masked(&acl) && !is_own_user(options, acl.id))
			return false;
		if (protect_entry_is_masked(&acl))
			acl = (struct zk_acl){acl.perms, bytes_of_text("auth"), bytes_of("", 0)};
		zk_acl_write(&birth->memory, &acl);
	}
	birth->acls = (struct zk_acls){of_dir->list.count, buf_bytes(&birth->memory)};
	birth->is_inherited = true;
	birth->dir_czxid = of_dir->czxid;
	birth->dir_aversion = of_dir->aversion;
	return !of_dir->is_refused;
}

static enum attrs_type type_of(mode_t mode)
{
	if (S_ISLNK(mode))
		return ATTRS_LINK;
	return S_ISDIR(mode) ? ATTRS_DIR : ATTRS_FILE;
}

int birth_in_dir(struct birth *birth, const struct fs *fs, const struct znode *dir,
		 const struct viewer *caller, mode_t mode)
{
	struct attrs of_dir = attrs_shown(&dir->attrs, ATTRS_DIR, fs->options);
	bool passes_group_on = of_dir.mode & S_ISGID;
	struct attrs attrs = {
		.has = ATTRS_ACCESS,
		.type = type_of(mode),
		.mode = (mode & 07777) | (passes_group_on && S_ISDIR(mode) ? S_ISGID : 0),
		.uid = caller->user,
		.gid = passes_group_on ? of_dir.gid : caller->group,
	};

	if (birth_inherits(fs->options) && !inherit(birth, fs->options, &dir->acl)) {
		log_warn("attributes",
			 "%s: new files can't inherit its ACL, because the server shows all of it "
			 "only with the admin permission; grant that, or mount with acl=",
			 dir->path);
		return EACCES;
	}
	birth_set_attrs(birth, &attrs);
	return 0;
}

bool birth_must_ask(const struct fs *fs, const struct znode *dir, bool is_sequential)
{
	const struct fs_options *options = fs->options;
	bool has_credentials = options->auth_count > 0 || options->sasl || options->cert;

	return birth_inherits(options) && has_credentials && (dir->has_answered || is_sequential);
}

void birth_before_create(const struct birth *birth, struct fs *fs, struct bytes path)
{
	if (birth->is_inherited)
		znode_refresh_acl(fs, zk_path_parent(path));
}

void birth_after_create(const struct birth *birth, struct fs *fs, struct bytes path,
			bool is_sequential)
{
	listing_refresh(fs, path);
	/* The new znode can be cached once a read has shown that events of it will come. */
	if (!is_sequential && (fs->znodes.one_shot || !protect_is_public(&birth->acls)))
		znode_refresh(fs, path, ZNODE_CHILDREN);
}

static bool has_other_acl(const struct birth *birth, const struct znode *dir)
{
	if (!birth->is_inherited || !dir)
		return false;
	return dir->acl.is_refused ||
	       (dir->acl.memory &&
		(dir->acl.czxid != birth->dir_czxid || dir->acl.aversion != birth->dir_aversion));
}

static void follow_dir(const struct birth *birth, struct fs *fs, struct bytes path,
		       void (*then)(void *data, int error), void *data)
{
	const struct znode *dir = znode_peek(fs, zk_path_parent(path));
	struct repair_order order = {.path = path, .may_delete = true};
	struct birth due;

	if (!has_other_acl(birth, dir)) {
		then(data, 0);
		return;
	}
	birth_init(&due, fs->options);
	if (inherit(&due, fs->options, &dir->acl)) {
		birth_set_attrs(&due, &birth->attrs);
		order.acls = due.acls;
	}
	/* A chmod of the directory changes the aversion, but no permission. */
	if (order.acls.count > 0 && bytes_equal(order.acls.encoded, birth->acls.encoded))
		then(data, 0);
	else
		repair_acl(fs, &order, then, data);
	birth_release(&due);
}

struct confirming {
	struct fs *fs;
	struct birth birth;
	char *path;
	void (*then)(void *data, int error);
	void *data;
};

static void on_dir_read_again(void *data, int32_t code, int error, struct znode *dir)
{
	struct confirming *confirming = data;

	if (code == ZK_OK || code == ZK_NOAUTH || code == ZK_NONODE) {
		follow_dir(&confirming->birth, confirming->fs, bytes_of_text(confirming->path),
			   confirming->then, confirming->data);
	} else {
		log_error("fs",
			  "%s was created, but its directory could not be read (%s); "
			  "check its ACL",
			  confirming->path, strerror(error));
		confirming->then(confirming->data, EIO);
	}
	birth_release(&confirming->birth);
	free(confirming->path);
	free(confirming);
}

void birth_confirm(const struct birth *birth, struct fs *fs, struct bytes path,
		   void (*then)(void *data, int error), void *data)
{
	const struct znode *dir = znode_peek(fs, zk_path_parent(path));
	struct confirming *confirming;

	/* After a lost connection, the outcome of a create overtakes the getACL before it. */
	if (fs->session_live || !birth->is_inherited || !dir || !dir->acl.is_asked) {
		follow_dir(birth, fs, path, then, data);
		return;
	}
	confirming = mem_alloc(sizeof(*confirming));
	*confirming = (struct confirming){fs, *birth, bytes_dup(path), then, data};
	buf_init(&confirming->birth.memory, SIZE_MAX);
	birth_set_attrs(&confirming->birth, &birth->attrs); /* it copies the ACL */
	znode_get(fs, zk_path_parent(path), ZNODE_STAT, on_dir_read_again, confirming);
}

struct zk_acls birth_acls_of_copy(const struct fs *fs, struct bytes path,
				  const struct zk_acls *of_option)
{
	const struct znode *dir;

	if (!birth_inherits(fs->options))
		return *of_option;
	dir = bytes_equal_text(path, "/") ? NULL : znode_peek(fs, zk_path_parent(path));
	return dir && dir->acl.is_known && !dir->acl.is_refused ? dir->acl.list : zk_acls_open();
}
