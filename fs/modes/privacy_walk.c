#include "fs/modes/privacy.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "fs/base/reply.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/client/protect.h"
#include "src/zk/code.h"
#include "src/zk/name.h"
#include "src/zk/path.h"

enum { VISITS_MAX = 128, TRIES_MAX = 100 };

struct walk {
	struct fs *fs;
	char *path;
	bool narrows;
	mode_t old_mode;
	struct author author;
	struct list waiting;  /* struct visit; the newest comes first, which keeps the list short */
	unsigned visit_count; /* of those under way */
	size_t changed_count;
	int error;
	void (*then)(void *data, int error);
	void *data;
};

struct visit {
	struct list link;
	struct walk *walk;
	char *path;
	uint64_t id;
	int tries;
	struct zk_acls acls; /* of the last setACL */
	struct buf memory;
};

static int read_acl(struct visit *visit);

static struct bytes path_of(const struct visit *visit)
{
	return bytes_of_text(visit->path);
}

/* The visit takes the path over. */
static struct visit *visit_new(struct walk *walk, char *path)
{
	struct visit *visit = mem_alloc(sizeof(*visit));

	*visit = (struct visit){.walk = walk, .path = path};
	list_init(&visit->link);
	buf_init(&visit->memory, SIZE_MAX); /* a reply bounds it */
	return visit;
}

static void visit_free(struct visit *visit)
{
	list_remove(&visit->link);
	buf_release(&visit->memory);
	free(visit->path);
	free(visit);
}

static void report(const struct walk *walk)
{
	const struct fs *fs = walk->fs;
	const char *below = walk->path + (strcmp(fs->root_path, "/") ? strlen(fs->root_path) : 0);

	if (walk->narrows && walk->changed_count > 0)
		log_warn("attributes",
			 "%s: chmod has closed %zu existing znodes to clients without the login of "
			 "this mount; to undo that, run: chmod %o '%s%s'",
			 walk->path, walk->changed_count, (unsigned)walk->old_mode,
			 fs->options->dir, below);
}

static void finish(struct walk *walk)
{
	list_for_each_safe (&walk->waiting, at)
		visit_free(list_item(at, struct visit, link));
	report(walk);
	walk->then(walk->data, walk->error);
	free(walk->path);
	free(walk);
}

/* Only a refusal leaves hope for the other znodes. */
static bool may_go_on(const struct walk *walk)
{
	return !walk->error || walk->error == EACCES;
}

static void note_error(const struct visit *visit, int error)
{
	struct walk *walk = visit->walk;

	if (!walk->error)
		log_error("attributes",
			  "%s: the ACL of this znode, and perhaps of others, does not follow the "
			  "mode of %s: %s; to try again, give that a private mode%s",
			  visit->path, walk->path, strerror(error),
			  walk->narrows ? " once more" : ", and then the wider one");
	if (may_go_on(walk))
		walk->error = error;
}

static int submit(struct visit *visit, struct zk_request *request, zk_client_on_reply *on_reply)
{
	return -fetch_submit(visit->walk->fs, request, on_reply, visit, &visit->id);
}

static void end_visit(struct visit *visit, int error)
{
	struct walk *walk = visit->walk;

	if (error && error != ENOENT)
		note_error(visit, error);
	visit_free(visit);
	walk->visit_count--;
	while (may_go_on(walk) && walk->visit_count < VISITS_MAX &&
	       !list_is_empty(&walk->waiting)) {
		struct visit *next = list_item(walk->waiting.next, struct visit, link);

		error = read_acl(next);
		if (error) {
			note_error(next, error);
			break;
		}
		list_remove(&next->link);
		walk->visit_count++;
	}
	if (walk->visit_count == 0)
		finish(walk);
}

/* The visit goes on if its next request was submitted. */
static void end_if_failed(struct visit *visit, int error)
{
	if (error)
		end_visit(visit, error);
}

static bool is_late(struct visit *visit, const struct zk_reply *reply)
{
	if (reply->outcome != ZK_OUTCOME_LATE)
		return false;
	client_abandon(visit->walk->fs->client, visit->id);
	end_visit(visit, EIO);
	return true;
}

static void on_children(const struct zk_reply *reply, void *data)
{
	struct visit *visit = data;
	struct zk_get_children2_response response = {0};
	int error = reply_children(reply, &response);
	struct bytes name;

	if (is_late(visit, reply))
		return;
	for (size_t at = 0; !error && jute_strings_next(&response.children, &at, &name);) {
		struct visit *child = visit_new(visit->walk, zk_path_join(path_of(visit), name));

		if (name_is_contender(name) || zk_path_is_system(path_of(child)))
			visit_free(child);
		else
			list_prepend(&visit->walk->waiting, &child->link);
	}
	end_visit(visit, error);
}

static void descend(struct visit *visit, const struct zk_stat *stat)
{
	struct zk_request request;

	if (stat && stat->num_children == 0) {
		end_visit(visit, 0);
		return;
	}
	zk_request_get_children2(&request, path_of(visit), false);
	end_if_failed(visit, submit(visit, &request, on_children));
}

/*
 * `cp -a` ends with a walk through all that it has written, which should stay cached. The ACL has
 * to be read again if it is not public, or if the one that it replaces was not the cached one.
 */
static void update_cache(const struct visit *visit, const struct zk_reply *reply)
{
	struct cache *cache = fs_cache(visit->walk->fs);
	const struct znode *znode = znode_peek(cache, path_of(visit));
	struct zk_stat stat;

	if (znode && reply_stat(reply, &stat) && protect_is_public(&visit->acls) &&
	    znode->acl.czxid == stat.czxid && znode->acl.aversion + 1LL == stat.aversion)
		znode_acl_set(cache, path_of(visit), &visit->acls, &stat);
	else
		znode_doubt(cache, path_of(visit));
}

static void on_set(const struct zk_reply *reply, void *data)
{
	struct visit *visit = data;
	struct zk_stat stat;
	int error = reply_errno(reply);

	if (is_late(visit, reply))
		return;
	update_cache(visit, reply);
	if ((reply->outcome == ZK_OUTCOME_NOT_SENT || reply->outcome == ZK_OUTCOME_UNKNOWN ||
	     reply->code == ZK_BADVERSION) &&
	    ++visit->tries < TRIES_MAX) {
		end_if_failed(visit, read_acl(visit));
	} else if (error == EACCES) {
		note_error(visit, error);
		descend(visit, NULL);
	} else if (error) {
		end_visit(visit, error);
	} else {
		visit->walk->changed_count++;
		descend(visit, reply_stat(reply, &stat) ? &stat : NULL);
	}
}

/* False: the ACL is right already. */
static bool set_acl(struct visit *visit, const struct zk_get_acl_response *now, struct attrs *attrs)
{
	const struct fs *fs = visit->walk->fs;
	struct zk_request request;

	visit->acls = privacy_apply(&fs->identity, identity_entry(&fs->identity), &now->acls, attrs,
				    visit->walk->narrows,
				    (int32_t)((uint32_t)now->stat.aversion + 1), &visit->memory);
	if (protect_is_same(&visit->acls, &now->acls))
		return false;
	zk_request_set_acl(&request, path_of(visit), &visit->acls, now->stat.aversion);
	author_sign(&visit->walk->fs->authors, &visit->walk->author, &request);
	zk_request_expect(&request, path_of(visit), now->stat.czxid);
	request.connection_bound = true;
	end_if_failed(visit, submit(visit, &request, on_set));
	return true;
}

/* A session that sees masked digests lacks the admin permission, so its setACL is refused. */
static void on_acl(const struct zk_reply *reply, void *data)
{
	struct visit *visit = data;
	struct zk_get_acl_response now;
	struct attrs attrs;
	int error;

	if (is_late(visit, reply))
		return;
	error = reply_acl(reply, &now);
	if (error) {
		end_visit(visit, error == EACCES ? 0 : error); /* then it is not public */
	} else if (!attrs_read(&now.acls, now.stat.aversion, &attrs) && visit->walk->narrows) {
		note_error(visit, EACCES); /* the entry may be that of a later release */
		descend(visit, &now.stat);
	} else if (!visit->walk->narrows && attrs_are_private(&attrs)) {
		end_visit(visit, 0);
	} else if (!set_acl(visit, &now, &attrs)) {
		descend(visit, &now.stat);
	}
}

static int read_acl(struct visit *visit)
{
	struct zk_request request;

	zk_request_get_acl(&request, path_of(visit));
	return submit(visit, &request, on_acl);
}

void privacy_walk(struct fs *fs, struct bytes path, bool narrows, mode_t old_mode,
		  const struct author *author, void (*then)(void *data, int error), void *data)
{
	struct walk *walk = mem_alloc(sizeof(*walk));

	*walk = (struct walk){.fs = fs,
			      .path = bytes_dup(path),
			      .narrows = narrows,
			      .old_mode = old_mode,
			      .author = *author,
			      .visit_count = 1,
			      .then = then,
			      .data = data};
	list_init(&walk->waiting);
	descend(visit_new(walk, bytes_dup(path)), NULL);
}
