#include "fs/names/edit.h"

#include <errno.h>
#include <stdlib.h>

#include "fs/base/reply.h"
#include "fs/file/access.h"
#include "fs/file/ttl.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/client/privacy.h"
#include "src/client/protect.h"
#include "src/zk/code.h"
#include "src/zk/path.h"

/* The pause of an editor has a limit, because process IDs are reused. */
enum { PAUSE_MAX_MS = 24 * 3600 * 1000 };

/* A question that precedes a delete. */
struct asking {
	struct fs *fs;
	struct predecessor *file; /* held */
	void (*take)(struct predecessor *file, const struct zk_reply *reply);
	uint64_t id;
};

static bool is_same_process(const struct viewer *one, const struct viewer *other)
{
	if (one->thread == 0 && other->thread == 0)
		return one->user == other->user;
	return viewer_is_same_process(one, other);
}

/* A mode directory has no czxid of its own. */
static zxid_t czxid_of_dir(const struct fs *fs, const struct node *dir)
{
	const struct node *node = node_of_path(fs->nodes, bytes_of_text(dir->path));

	return node ? node->czxid : 0;
}

/* ---- warnings ---- */

void edit_warn(struct fs *fs, const char *path, const char *text)
{
	msec_t now_ms = loop_now_ms(fs->loop);

	if (now_ms >= fs->names.edit_warnings.until_ms) {
		fs->names.edit_warnings.until_ms = now_ms + EDIT_WARNINGS_PERIOD_MS;
		fs->names.edit_warnings.count = 0;
	}
	if (fs->names.edit_warnings.count == EDIT_WARNINGS_MAX)
		return;
	fs->names.edit_warnings.count++;
	log_warn("edit", "%s: %s; see EDITING in zkfs-semantics(7)%s", path, text,
		 fs->names.edit_warnings.count < EDIT_WARNINGS_MAX
			 ? ""
			 : ". Such warnings now pause for up to ten minutes");
}

void edit_warn_of_lost_readers(struct fs *fs, const char *path)
{
	edit_warn(fs, path,
		  "a program has replaced it with a new file, whose ACL has fewer readers");
}

void edit_warn_if_exposed(struct fs *fs, const char *path, const struct zk_acls *acls,
			  const char *copy, const struct zk_acls *copy_acls)
{
	char *text;

	if (protect_allows(acls, copy_acls))
		return;
	text = mem_printf("the temporary file %s exposes its protected value to more readers, also "
			  "in the history; a login for the mount and the umask 077 prevent that",
			  copy);
	edit_warn(fs, path, text);
	free(text);
}

/* ---- the old file ---- */

struct predecessor *edit_describe(const struct request *request, const struct node *dir,
				  const struct znode *znode)
{
	struct bytes path = bytes_of_text(znode->path);
	struct predecessor *file = predecessor_new(path, &request->caller);
	const struct node *node = node_of_path(request->fs->nodes, path);

	if (node)
		file->creator = node->creator;
	file->dir_czxid = czxid_of_dir(request->fs, dir);
	file->stat = znode->stat;
	file->kind = ttl_kind_of(request->fs, path, znode->stat.czxid);
	file->attrs = znode->attrs;
	file->is_acl_hidden = znode->acl.is_refused;
	predecessor_set_acls(file, &znode->acl.list);
	return file;
}

/* Without an answer, the description from the cache stays. */
static void take_acl(struct predecessor *file, const struct zk_reply *reply)
{
	struct zk_get_acl_response response = {0};
	int error = reply_acl(reply, &response);

	if (error && error != EACCES)
		return;
	file->is_acl_hidden = error == EACCES;
	predecessor_set_acls(file, &response.acls);
	if (!error && !zk_kind_read(reply->body, &file->kind) &&
	    response.stat.czxid != file->stat.czxid)
		file->kind = (struct zk_kind){0};
	if (!error)
		file->stat = response.stat;
	(void)attrs_read(&response.acls, response.stat.aversion,
			 &file->attrs); /* the cache warns */
}

static void take_probe(struct predecessor *file, const struct zk_reply *reply)
{
	file->is_writable = reply->outcome == ZK_OUTCOME_REPLIED && reply->code == ZK_BADVERSION;
}

static void on_answer(const struct zk_reply *reply, void *data)
{
	struct asking *asking = data;

	if (reply->outcome == ZK_OUTCOME_LATE)
		client_abandon(asking->fs->client, asking->id);
	else if (asking->file->fate == PREDECESSOR_PRESENT)
		asking->take(asking->file, reply);
	predecessor_drop(asking->file);
	free(asking);
}

static void ask(struct asking question, struct zk_request *request)
{
	struct asking *asking = mem_dup(&question, sizeof(question));

	if (fetch_submit(asking->fs, request, on_answer, asking, &asking->id) == 0)
		predecessor_hold(asking->file);
	else
		free(asking);
}

/* The session has read the ACL, so one of its entries applies. */
static bool is_writing_in_doubt(const struct fs *fs, const struct zk_acls *acls)
{
	struct own_perms perms = identity_perms(&fs->identity, acls);
	struct zk_acl acl;

	for (size_t at = 0; zk_acls_next(acls, &at, &acl);) {
		if (!(acl.perms & ZK_PERM_WRITE))
			return perms.possible & ~perms.certain & ZK_PERM_WRITE;
	}
	return false;
}

/* No watch reports a setACL, so the cached ACL may be outdated. */
static void ask_about(struct fs *fs, struct predecessor *file)
{
	struct zk_request request;

	znode_build_get_acl(fs->cache, bytes_of_text(file->path), &request);
	ask((struct asking){.fs = fs, .file = file, .take = take_acl}, &request);
	if (!is_writing_in_doubt(fs, &file->acls))
		return;
	access_build_probe(bytes_of_text(file->path), &request);
	ask((struct asking){.fs = fs, .file = file, .take = take_probe}, &request);
}

struct predecessor *edit_begin_unlink(const struct request *request, const struct node *dir,
				      struct bytes path)
{
	struct znode *znode = znode_use(fs_cache(request->fs), path);
	struct predecessor *file = edit_describe(request, dir, znode);

	znode_unuse(request->fs->cache, znode);
	ask_about(request->fs, file);
	return file;
}

bool edit_is_temporary(const struct predecessor *file)
{
	const struct creator *creator = &file->creator;

	return creator->is_default && creator->czxid == file->stat.czxid &&
	       creator->aversion == file->stat.aversion && !file->is_acl_hidden &&
	       is_same_process(&creator->caller, &file->remover);
}

/* vim changes the rest of the name if f~ exists already. */
static bool may_be_backup_of(const struct predecessor *file, struct bytes path)
{
	return bytes_ends_with(path, bytes_of_text("~")) &&
	       bytes_equal(zk_path_parent(path), zk_path_parent(bytes_of_text(file->path)));
}

static bool is_backup_of(const struct predecessor *file, struct bytes path)
{
	struct bytes own = bytes_of_text(file->path);

	return may_be_backup_of(file, path) && bytes_begins_with(path, own) &&
	       !may_be_backup_of(file, own);
}

void edit_drop_lifetime(struct predecessor *file)
{
	file->stat.ephemeral_owner = 0;
	file->kind = (struct zk_kind){0};
}

static void note(struct fs *fs, struct predecessor *file, enum predecessor_fate fate,
		 bool passes_on)
{
	struct bytes path = bytes_of_text(file->path);

	file->fate = fate;
	if (file->remover.thread == 0)
		edit_drop_lifetime(file);
	if (passes_on && (file->acls.count > 0 || file->is_acl_hidden))
		predecessors_add(&fs->names.predecessors, file, loop_now_ms(fs->loop));
	else
		predecessors_forget(&fs->names.predecessors, path);
}

void edit_note_unlinked(struct fs *fs, struct predecessor *file)
{
	note(fs, file, PREDECESSOR_UNLINKED, !edit_is_temporary(file));
}

void edit_note_renamed(struct fs *fs, struct predecessor *file, struct bytes to)
{
	if (is_backup_of(file, to))
		note(fs, file, PREDECESSOR_BACKED_UP, true);
	else
		note(fs, file, PREDECESSOR_RENAMED, !edit_is_temporary(file));
}

void edit_note_immovable(struct fs *fs, struct predecessor *file, struct bytes to)
{
	struct buf memory;

	buf_init(&memory, SIZE_MAX); /* a reply bounds it */
	if (may_be_backup_of(file, to) &&
	    (file->stat.ephemeral_owner ||
	     identity_copy_acls(&fs->identity, &file->acls, &memory).count < file->acls.count))
		note(fs, file, PREDECESSOR_PINNED, true);
	buf_release(&memory);
}

/* Return the caller's predecessor at path, if it has expired at most late_ms ago. */
static struct predecessor *find(const struct request *request, const struct node *dir,
				struct bytes path, msec_t late_ms)
{
	struct predecessor *found = predecessors_find(&request->fs->names.predecessors, path,
						      request->begun_ms - late_ms);

	if (!found || found->dir_czxid != czxid_of_dir(request->fs, dir))
		return NULL;
	return is_same_process(&found->remover, &request->caller) ? found : NULL;
}

bool edit_is_pinned(const struct request *request, const struct node *dir, struct bytes path)
{
	struct predecessor *found = find(request, dir, path, 0);

	return found && found->fate == PREDECESSOR_PINNED;
}

/* ---- the new file ---- */

/* Return the caller's predecessor if it has no successor yet, even if it has expired. */
static struct predecessor *find_pending(const struct request *request, const struct node *dir,
					struct bytes path)
{
	struct predecessor *found = find(request, dir, path, PAUSE_MAX_MS);

	if (!found || found->has_successor || found->remover.thread == 0)
		return NULL;
	return found->fate != PREDECESSOR_PINNED ? found : NULL;
}

struct predecessor *edit_find(const struct request *request, const struct node *dir,
			      struct bytes path)
{
	struct predecessor *found = find_pending(request, dir, path);

	if (!found || found->fate != PREDECESSOR_BACKED_UP)
		found = find(request, dir, path, 0);
	return found && found->fate != PREDECESSOR_PINNED ? found : NULL;
}

static void warn_of_lateness(struct fs *fs, const struct predecessor *old, const char *lost)
{
	char *text = mem_printf("a program has replaced it too late to keep its %s", lost);

	edit_warn(fs, old->path, text);
	free(text);
}

void edit_warn_if_late(const struct request *request, const struct node *dir, struct bytes path,
		       const struct zk_acls *acls, bool is_persistent)
{
	const struct predecessor *old = find_pending(request, dir, path);

	if (!old || edit_find(request, dir, path))
		return;
	if (!protect_allows(&old->acls, acls) ||
	    (protect_perms_of_world(acls) & ~protect_perms_of_world(&old->acls)))
		warn_of_lateness(request->fs, old, "ACL");
	else if (old->stat.ephemeral_owner && is_persistent)
		warn_of_lateness(request->fs, old, "lifetime");
}

static bool has_several_identities(const struct fs_options *options)
{
	return options->auth_count + (options->cert != NULL) + options->sasl > 1;
}

struct zk_acls edit_copy_acls(struct fs *fs, const struct predecessor *old, struct buf *memory)
{
	struct zk_acls acls = identity_copy_acls(&fs->identity, &old->acls, memory);

	if (acls.count == 0)
		edit_warn(fs, old->path,
			  "a program has removed it and may not create it again, because the "
			  "server has hidden its ACL from this mount");
	else if (acls.count < old->acls.count)
		edit_warn(fs, old->path,
			  "a program has replaced it, and other users have lost their ACL entries, "
			  "which this mount can copy only with the admin permission");
	else if (protect_is_masked(&old->acls) && has_several_identities(fs->options))
		edit_warn(fs, old->path,
			  "a program has replaced it, and all identities of this mount get the "
			  "permissions of one, whose digest it can copy only with the admin "
			  "permission");
	return acls;
}

struct attrs edit_old_attrs(const struct predecessor *old)
{
	struct attrs attrs = old->attrs;

	if (protect_is_masked(&old->acls)) {
		attrs.narrowing = (struct narrowing){0};
		attrs.is_protected = !protect_is_public(&old->acls);
	}
	return attrs;
}

/*
 * Return what the old ACL permits this session. A rename sends no probe. Programs break lock files
 * in that way, and their O_EXCL must take effect at once, so they get the benefit of the doubt.
 */
static int32_t perms_of_session(const struct fs *fs, const struct predecessor *old)
{
	struct own_perms perms = identity_perms(&fs->identity, &old->acls);

	if (old->is_writable || old->fate == PREDECESSOR_RENAMED)
		return perms.possible;
	return is_writing_in_doubt(fs, &old->acls) ? perms.certain : perms.possible;
}

/* Return the entries that do not name this session. */
static struct zk_acls entries_of_others(const struct fs *fs, const struct zk_acls *acls,
					struct buf *memory)
{
	struct zk_acl acl;
	int32_t count = 0;

	for (size_t at = 0; zk_acls_next(acls, &at, &acl);) {
		if (identity_is_own(&fs->identity, &acl))
			continue;
		zk_acl_write(memory, &acl);
		count++;
	}
	return (struct zk_acls){count, buf_bytes(memory)};
}

/* The old ACL gives others nothing that acls does not, and less than acls without its narrowing. */
static bool is_stricter(const struct fs *fs, const struct predecessor *old,
			const struct zk_acls *acls, const struct attrs *attrs)
{
	const struct attrs of_old = edit_old_attrs(old);
	struct zk_acls before, of_others, widest;
	struct buf memory[3];
	bool result;

	for (size_t i = 0; i < 3; i++)
		buf_init(&memory[i], SIZE_MAX); /* replies bound them */
	before = privacy_base(&old->acls, &of_old, &memory[0]);
	of_others = entries_of_others(fs, &before, &memory[1]);
	widest = privacy_base(acls, attrs, &memory[2]);
	result = protect_allows_copy(acls, &of_others) && !protect_allows_copy(&before, &widest);
	for (size_t i = 0; i < 3; i++)
		buf_release(&memory[i]);
	return result;
}

struct predecessor *edit_find_stricter(const struct request *request, const struct node *dir,
				       struct bytes path, const struct zk_acls *acls,
				       const struct attrs *attrs)
{
	struct predecessor *old = find_pending(request, dir, path);

	if (!old || edit_find(request, dir, path) ||
	    !(perms_of_session(request->fs, old) & ZK_PERM_WRITE))
		return NULL;
	return is_stricter(request->fs, old, acls, attrs) ? old : NULL;
}

static bool closes_public_file(const struct predecessor *old, const struct birth *birth)
{
	return old->fate != PREDECESSOR_BACKED_UP && protect_is_public(&old->acls) &&
	       attrs_are_private(&birth->attrs) && !attrs_are_private(&old->attrs);
}

/* Without a login, only the default ACL can protect the value that a private mode announces. */
bool edit_needs_default_acl(const struct predecessor *old, const struct birth *birth)
{
	return closes_public_file(old, birth) && !identity_entry(&birth->fs->identity);
}

static int carry_acls_over(struct fs *fs, const struct predecessor *old, struct birth *birth)
{
	const struct attrs attrs = edit_old_attrs(old);
	struct zk_acls acls;
	struct buf memory;

	buf_init(&memory, SIZE_MAX); /* a reply bounds it */
	acls = edit_copy_acls(fs, old, &memory);
	if (acls.count > 0) {
		birth_succeed(birth, &acls, &attrs, old->fate == PREDECESSOR_BACKED_UP);
		/* tar(1) widens the mode before its commit, so no reader need ever be refused. */
		birth->awaits_commit =
			!(perms_of_session(fs, old) & ZK_PERM_WRITE) ||
			(closes_public_file(old, birth) && identity_entry(&fs->identity));
	}
	buf_release(&memory);
	return acls.count > 0 ? 0 : EACCES;
}

static void carry_lifetime_over(struct fs *fs, const struct predecessor *old, struct birth *birth,
				struct create_mode *mode)
{
	session_id_t owner = old->stat.ephemeral_owner;

	if (owner && owner != zk_client_session_id(client_session(fs->client)))
		edit_warn(fs, old->path,
			  "a program has replaced the ephemeral znode of another session, and the "
			  "new one lasts as long as the session of this mount");
	if (zk_kind_is_removable(old->kind) || birth->is_ephemeral != (owner != 0))
		birth->is_default = false;
	birth->is_ephemeral = owner != 0;
	mode->container = old->kind.is_container;
	mode->ttl_ms = old->kind.ttl_ms;
}

int edit_carry_over(struct fs *fs, const struct predecessor *old, struct birth *birth,
		    struct create_mode *mode)
{
	if (edit_needs_default_acl(old, birth) && birth->attrs.is_protected)
		edit_warn_of_lost_readers(fs, old->path);
	else if (carry_acls_over(fs, old, birth) != 0)
		return EACCES;
	log_debug("edit", "%s: the new file succeeds the one that its creator has removed",
		  old->path);
	if (mode && old->remover.thread != 0)
		carry_lifetime_over(fs, old, birth, mode);
	return 0;
}
