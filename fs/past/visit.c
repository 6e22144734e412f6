#include "fs/past/at.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "fs/request/credentials.h"
#include "src/base/mem.h"

struct visit {
	struct request *request;
	struct caller_credentials *credentials;
	struct old *old;
	struct old *dir; /* the next one to check, going up; NULL: none is left */
	int want;
	unsigned need;
	visit_then_fn then;
	void *data;
};

/* The cache of the present has this mount's own chmod, even if that could leave no notice. */
static bool permits(const struct visit *visit, const struct old *old, enum attrs_type type,
		    int want)
{
	const struct znode *today = znode_peek(fs_cache(old->past->fs), bytes_of_text(old->path));

	if (today && today->acl.is_known && today->acl.czxid >= old->stat.czxid &&
	    !credentials_permit(visit->credentials, &today->attrs, type, want))
		return false;
	return credentials_permit(visit->credentials, &old->last_attrs, type, want) &&
	       credentials_permit(visit->credentials, &old->newest_attrs, type, want);
}

static struct old *znode_of(struct old *old)
{
	return old_shares_znode(old) ? old->parent : old;
}

static void end(struct visit *visit, int error)
{
	visit->then(visit->request, visit->old, visit->data, error);
	free(visit->credentials);
	old_drop(visit->old, 1);
	request_drop(visit->request);
	free(visit);
}

static void on_znode(void *data, int error)
{
	struct visit *visit = data;
	struct old *old = visit->old;

	if (!error && visit->credentials &&
	    !permits(visit, znode_of(old), old->kind == OLD_DATA ? ATTRS_FILE : old->type,
		     visit->want))
		error = EACCES;
	end(visit, error);
}

static void go_on(struct visit *visit);

static void on_dir(void *data, int error)
{
	struct visit *visit = data;
	struct old *dir = visit->dir;

	if (error || !permits(visit, dir, ATTRS_DIR, X_OK)) {
		end(visit, error ? error : EACCES);
		return;
	}
	visit->dir = dir == dir->root ? NULL : dir->parent;
	go_on(visit);
}

static void go_on(struct visit *visit)
{
	if (visit->dir)
		old_get(visit->dir, OLD_MODES, on_dir, visit);
	else
		old_get(znode_of(visit->old), visit->need, on_znode, visit);
}

void visit_old(struct request *request, struct old *old, int want, unsigned need,
	       visit_then_fn then, void *data)
{
	struct visit *visit = mem_alloc(sizeof(*visit));

	*visit = (struct visit){
		.request = request_hold(request),
		.credentials = old_is_latest(old) ? NULL : credentials_new(request),
		.old = old_hold(old),
		.want = want,
		.need = need,
		.then = then,
		.data = data,
	};
	if (visit->credentials || (want && request->caller.user != 0))
		visit->need |= OLD_MODES;
	if (visit->credentials && old != old->root)
		visit->dir = old->parent;
	go_on(visit);
}
