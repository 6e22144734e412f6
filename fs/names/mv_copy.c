#include "fs/names/mv_copy.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "fs/base/reply.h"
#include "fs/file/file.h"
#include "fs/file/ttl.h"
#include "fs/modes/birth.h"
#include "fs/modes/privacy.h"
#include "fs/names/skip.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/client/protect.h"
#include "src/zk/list_limit.h"
#include "src/zk/name.h"
#include "src/zk/path.h"

enum { VISITS_MAX = 128 };

struct walk {
	struct request *request; /* held */
	char *from;
	char *to;
	enum mv_copy_scope scope;
	struct zk_acls target_acls; /* empty if there is no target */
	void *memory;
	struct walked_dir *dir; /* the newest is walked first, which keeps them few */
	size_t names_size;
	unsigned visit_count;
	int error;
	void (*then)(void *data, int error);
	void *data;
};

/* A znode whose children are being visited. */
struct walked_dir {
	struct walked_dir *older;
	char *path;
	struct jute_strings names;
	void *memory;
	size_t at;
};

/* A getACL, and then a getChildren2 if the znode has children. */
struct visit {
	struct walk *walk;
	char *path;
};

static void advance(struct walk *walk);

static void fail(struct walk *walk, int error)
{
	if (!walk->error)
		walk->error = error;
}

static int refuse(const struct visit *visit, int error, const char *loss)
{
	if (!visit->walk->error)
		log_warn("rename",
			 "%s can't be moved in one transaction, and a copy of %s would %s; see "
			 "RENAMING AND REMOVING in zkfs-semantics(7)",
			 visit->walk->from, visit->path, loss);
	return error;
}

/* ---- one znode ---- */

static bool is_top(const struct visit *visit)
{
	return strcmp(visit->path, visit->walk->from) == 0;
}

static void end_visit(struct visit *visit, int error)
{
	struct walk *walk = visit->walk;

	/* What was removed meanwhile will not be copied. */
	if (error != ENOENT || is_top(visit))
		fail(walk, error);
	free(visit->path);
	free(visit);
	walk->visit_count--;
	advance(walk);
}

static int judge_children(const struct visit *visit, const struct zk_get_children2_response *list)
{
	struct bytes name;

	if (list->children.count < 0 ||
	    visit->walk->names_size + bytes_size(list->children.encoded) > MV_COPY_NAMES_SIZE_MAX)
		return EFBIG;
	for (size_t at = 0; jute_strings_next(&list->children, &at, &name);) {
		if (name_is_contender(name))
			return EBUSY;
		if (skip_count(&list->stat) > 0 && skip_is_sequential(&list->stat, name))
			return refuse(visit, EPERM, "repeat its sequence numbers");
	}
	return 0;
}

static void add_dir(struct walk *walk, const char *path, const struct jute_strings *names)
{
	struct walked_dir *dir = mem_zalloc(sizeof(*dir));
	size_t size = bytes_size(names->encoded);

	dir->path = mem_strdup(path);
	dir->memory = mem_dup(names->encoded.data, size);
	dir->names = (struct jute_strings){names->count, bytes_of(dir->memory, size)};
	dir->older = walk->dir;
	walk->dir = dir;
	walk->names_size += size;
}

static void pop_dir(struct walk *walk)
{
	struct walked_dir *dir = walk->dir;

	walk->names_size -= bytes_size(dir->names.encoded);
	walk->dir = dir->older;
	free(dir->memory);
	free(dir->path);
	free(dir);
}

static void on_children(struct request *request, const struct zk_reply *reply, void *data)
{
	struct visit *visit = data;
	struct zk_get_children2_response list = {0};
	int error = reply_children(reply, &list);

	if (!error)
		error = judge_children(visit, &list);
	if (!error)
		add_dir(visit->walk, visit->path, &list.children);
	end_visit(visit, error);
}

static void list_children(struct visit *visit)
{
	struct request *request = visit->walk->request;
	struct zk_request zk_request;

	zk_request_get_children2(&zk_request, bytes_of_text(visit->path), false);
	if (request->fs->cache->limits_lists)
		zk_request_limit_list(&zk_request,
				      (struct zk_list_limit){ZNODE_LIST_SIZE_MAX, false});
	request_submit(request, &zk_request, on_children, visit);
}

/* With the option ephemeral, the copy of a file belongs to this session. */
static bool would_outlive(const struct fs *fs, session_id_t owner)
{
	return owner && !(fs->options->ephemeral &&
			  owner == zk_client_session_id(client_session(fs->client)));
}

/* mv(1) keeps modes, so a mount with a login narrows the copy again where that is due. */
static bool would_widen(const struct visit *visit, const struct zk_get_acl_response *response)
{
	const struct walk *walk = visit->walk;
	const struct fs *fs = walk->request->fs;
	struct zk_acls of_copy = birth_acls_of_copy(fs, bytes_of_text(walk->to), file_acls(fs));
	struct zk_acls base;
	struct attrs attrs;
	struct buf memory;
	bool is_wider;

	(void)attrs_read(&response->acls, response->stat.aversion, &attrs); /* else it is blank */
	if (!identity_entry(&fs->identity))
		attrs.narrowing = (struct narrowing){0};
	buf_init(&memory, SIZE_MAX); /* the reply bounds it */
	base = privacy_base(&response->acls, &attrs, &memory);
	is_wider = !protect_allows_copy(&base, &of_copy) ||
		   (is_top(visit) && !protect_allows_copy(&base, &walk->target_acls));
	buf_release(&memory);
	return is_wider;
}

static int judge_znode(const struct visit *visit, const struct zk_reply *reply,
		       const struct zk_get_acl_response *response)
{
	const struct walk *walk = visit->walk;
	struct fs *fs = walk->request->fs;
	struct zk_kind kind =
		ttl_kind_in_reply(fs, bytes_of_text(visit->path), reply, response->stat.czxid);

	if (would_widen(visit, response))
		return refuse(visit, EACCES, "get a wider ACL");
	if (walk->scope != MV_COPY_ALL && is_top(visit))
		return 0;
	if (zk_kind_is_removable(kind) || would_outlive(fs, response->stat.ephemeral_owner))
		return refuse(visit, EPERM, "lose its lifetime");
	return 0;
}

static void on_acl(struct request *request, const struct zk_reply *reply, void *data)
{
	struct visit *visit = data;
	struct zk_get_acl_response response;
	int error = reply_acl(reply, &response);

	if (!error)
		error = judge_znode(visit, reply, &response);
	if (!error && response.stat.num_children > 0 && visit->walk->scope != MV_COPY_VALUE)
		list_children(visit);
	else
		end_visit(visit, error);
}

/* The visit owns path. */
static void begin_visit(struct walk *walk, char *path)
{
	struct zk_request zk_request;

	walk->visit_count++;
	znode_build_get_acl(walk->request->fs->cache, bytes_of_text(path), &zk_request);
	request_submit(walk->request, &zk_request, on_acl,
		       mem_dup(&(struct visit){walk, path}, sizeof(struct visit)));
}

/* ---- the walk ---- */

static void finish(struct walk *walk)
{
	while (walk->dir)
		pop_dir(walk);
	walk->then(walk->data, walk->error ? walk->error : EXDEV);
	request_drop(walk->request);
	free(walk->memory);
	free(walk->from);
	free(walk->to);
	free(walk);
}

static void advance(struct walk *walk)
{
	if (walk->request->answered)
		fail(walk, EINTR);
	walk->visit_count++; /* a visit that ends at once must not finish the walk */
	while (!walk->error && walk->visit_count <= VISITS_MAX && walk->dir) {
		struct walked_dir *dir = walk->dir;
		struct bytes name;

		if (jute_strings_next(&dir->names, &dir->at, &name))
			begin_visit(walk, zk_path_join(bytes_of_text(dir->path), name));
		else
			pop_dir(walk);
	}
	if (--walk->visit_count == 0)
		finish(walk);
}

/* The copy can get the ACL of the file that it replaces (fs/names/edit.h), or of .data. */
static void on_target_acl(struct request *request, const struct zk_reply *reply, void *data)
{
	struct walk *walk = data;
	struct zk_get_acl_response response;
	int error = reply_acl(reply, &response);

	if (!error) {
		size_t size = bytes_size(response.acls.encoded);

		walk->memory = mem_dup(response.acls.encoded.data, size);
		walk->target_acls =
			(struct zk_acls){response.acls.count, bytes_of(walk->memory, size)};
	} else if (error != ENOENT) {
		fail(walk, error);
		finish(walk);
		return;
	}
	begin_visit(walk, mem_strdup(walk->from));
}

void mv_copy_check(struct request *request, struct bytes from, struct bytes to,
		   enum mv_copy_scope scope, void (*then)(void *data, int error), void *data)
{
	struct walk *walk = mem_alloc(sizeof(*walk));
	struct zk_request zk_request;

	*walk = (struct walk){.request = request_hold(request),
			      .from = bytes_dup(from),
			      .to = bytes_dup(to),
			      .scope = scope,
			      .then = then,
			      .data = data};
	/* The copy inherits this ACL, and no watch reports a setACL. */
	if (!bytes_equal_text(to, "/"))
		znode_refresh_acl(fs_cache(request->fs), zk_path_parent(to));
	zk_request_get_acl(&zk_request, to);
	request_submit(request, &zk_request, on_target_acl, walk);
}
