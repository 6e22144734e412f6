#include "fs/past/latest.h"

#include <errno.h>
#include <stdlib.h>

#include "fs/past/latest_ask.h"
#include "src/base/mem.h"
#include "src/zk/path.h"

/* ---- answers ---- */

static enum attrs_type type_of(const struct old *old, const struct latest_answer *answer)
{
	if (old->kind == OLD_DATA)
		return ATTRS_FILE;
	return old_type_of(old, &answer->stat, &answer->attrs, answer->value, answer->names);
}

/* Servers that have come back with another history use the same zxids, but not the same times. */
static bool stands_for(const struct old *old, const struct latest_answer *answer)
{
	const struct zk_stat *stat = &answer->stat;

	if (old == old->root || !old->has_stat)
		return true;
	if (stat->czxid != old->stat.czxid || stat->ctime != old->stat.ctime ||
	    type_of(old, answer) != old->type)
		return false;
	return old->type == ATTRS_DIR ||
	       (stat->mzxid == old->stat.mzxid && stat->mtime == old->stat.mtime);
}

/* As in the present, a mode that a setACL has removed protects for as long as it is remembered. */
static struct attrs attrs_of(const struct old *old, const struct latest_answer *answer)
{
	const struct fs *fs = old->past->fs;
	struct bytes path = bytes_of_text(old->path);
	struct attrs attrs = answer->attrs;
	const struct attrs *known = &attrs;
	const struct znode *today;

	attrs.is_root = fs_is_root(fs, path);
	if ((attrs.has & ATTRS_MODE) || answer->stat.aversion == 0)
		return attrs;
	(void)node_of_path(fs->nodes,
			   path); /* a bare node gives its attributes back to the cache */
	today = znode_peek(fs_cache(fs), path);
	if (today && today->attrs_of.czxid == answer->stat.czxid)
		known = &today->attrs;
	if (!attrs_are_private(known) && old->stat.czxid == answer->stat.czxid)
		known = &old->attrs;
	if (attrs_are_private(known)) {
		attrs = *known;
		attrs.has &= ATTRS_ACCESS;
	}
	return attrs;
}

static void take_part(struct value **kept, struct value *part)
{
	value_drop(*kept);
	*kept = part ? value_hold(part) : NULL;
}

static void take_answer(struct old *old, const struct latest_answer *answer)
{
	old->type = type_of(old, answer);
	old->attrs = attrs_of(old, answer);
	old->stat = answer->stat;
	old->has_stat = true;
	take_part(&old->value, old->type == ATTRS_DIR ? NULL : answer->value);
	take_part(&old->names, old->type == ATTRS_DIR ? answer->names : NULL);
	old_keep(old);
}

/* ---- a node that the kernel has ---- */

struct getting {
	struct old *old;
	unsigned need;
	struct attrs checked; /* those that the kernel has checked its caller against */
	old_then_fn then;
	void *data;
};

static int take_for(const struct getting *getting, int error, const struct latest_answer *answer)
{
	struct old *old = getting->old;

	if (error)
		return error == ENOENT && old != old->root ? ESTALE : error;
	if (!stands_for(old, answer))
		return ESTALE;
	take_answer(old, answer);
	if ((getting->need & OLD_MODES) && !attrs_are_shown_alike(&getting->checked, &old->attrs))
		return ESTALE;
	if (getting->need & OLD_VALUE)
		return answer->value_error;
	return getting->need & OLD_NAMES ? answer->names_error : 0;
}

static void on_got(void *data, int error, const struct latest_answer *answer)
{
	struct getting *getting = data;
	struct past *past = getting->old->past;

	getting->then(getting->data, take_for(getting, error, answer));
	free(getting);
	old_trim(past);
}

static void get(const struct getting *getting)
{
	const struct old *old = getting->old;

	latest_ask(old->past->latest, old->path, getting->need & OLD_NAMES, on_got,
		   mem_dup(getting, sizeof(*getting)));
}

void latest_get(struct old *old, unsigned need, old_then_fn then, void *data)
{
	if (old->value)
		then(data, 0);
	else
		get(&(struct getting){old, need, old->attrs, then, data});
}

/* ---- lookups ---- */

struct finding {
	struct getting dir; /* the check that follows the answer */
	enum old_kind kind;
	char *name;
	struct old *found; /* held, or NULL */
	int error;
	latest_found_fn then;
	void *data;
};

static void end_finding(void *data, int dir_error)
{
	struct finding *finding = data;

	finding->then(finding->data, dir_error ? dir_error : finding->error, finding->found);
	free(finding->name);
	free(finding);
}

static struct old *take_found(const struct finding *finding, const struct latest_answer *answer)
{
	struct old *dir = finding->dir.old;
	struct bytes name = bytes_of_text(finding->name);
	struct old *old = old_child(dir->past, dir, finding->kind, name);

	if (!stands_for(old, answer)) {
		struct old *former = old;

		old_unname(former);
		old = old_child(dir->past, dir, finding->kind, name);
		old->stat = former->stat; /* for attrs_of */
		old->attrs = former->attrs;
		old_drop(former, 1);
	}
	take_answer(old, answer);
	return old;
}

static void on_found(void *data, int error, const struct latest_answer *answer)
{
	struct finding *finding = data;
	struct past *past = finding->dir.old->past;

	if (!error && finding->kind == OLD_DATA)
		error = answer->value && answer->value->is_null ? ENOENT : answer->value_error;
	if (!error)
		finding->found = take_found(finding, answer);
	finding->error = error;
	if ((finding->dir.need & OLD_MODES) && (!error || error == ENOENT))
		get(&finding->dir);
	else
		end_finding(finding, 0);
	old_trim(past);
}

void latest_find(struct old *dir, enum old_kind kind, struct bytes name, unsigned need,
		 latest_found_fn then, void *data)
{
	struct finding *finding = mem_alloc(sizeof(*finding));
	char *path = kind == OLD_DATA ? mem_strdup(dir->path)
				      : zk_path_join(bytes_of_text(dir->path), name);

	*finding = (struct finding){.dir = {dir, need, dir->attrs, end_finding, finding},
				    .kind = kind,
				    .name = bytes_dup(name),
				    .then = then,
				    .data = data};
	latest_ask(dir->past->latest, path, false, on_found, finding);
	free(path);
}
