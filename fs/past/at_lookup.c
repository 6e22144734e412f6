/* The names in .zkfs/at, .zkfs/since and .zkfs/stale, and which zxid a WHEN stands for. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "fs/past/ask.h"
#include "fs/past/at.h"
#include "fs/past/latest.h"
#include "src/base/mem.h"
#include "src/zk/name.h"
#include "src/zk/path.h"

struct lookup {
	struct request *request; /* held */
	struct old *dir;         /* held */
	struct old *found;       /* held, or NULL */
	char *shown;
};

static struct lookup *lookup_begin(struct request *request, struct old *dir, const char *shown)
{
	struct lookup *lookup = mem_alloc(sizeof(*lookup));

	*lookup = (struct lookup){
		.request = request_hold(request), .dir = old_hold(dir), .shown = mem_strdup(shown)};
	return lookup;
}

/* In a directory whose mode has changed since, each user's lookup must come here. */
static double entry_timeout(const struct old *dir)
{
	if (dir && !(attrs_are_shown_alike(&dir->attrs, &dir->last_attrs) &&
		     attrs_are_shown_alike(&dir->attrs, &dir->newest_attrs)))
		return 0;
	return OLD_ENTRY_MS / 1000.0;
}

static void give_entry(struct request *request, struct old *old)
{
	struct fuse_entry_param entry = {
		.ino = old->nodeid,
		.attr_timeout = at_attr_timeout(old),
		.entry_timeout = old_is_latest(old) ? 0 : entry_timeout(old->parent),
	};

	old_stat(old, &entry.attr);
	if (request_reply_own_entry(request, &entry))
		old_hold(old);
}

static void lookup_end(void *data, int error)
{
	struct lookup *lookup = data;

	if (error)
		request_reply_error(lookup->request, error);
	else
		give_entry(lookup->request, lookup->found);
	if (lookup->found)
		old_drop(lookup->found, 1);
	old_drop(lookup->dir, 1);
	request_drop(lookup->request);
	free(lookup->shown);
	free(lookup);
}

static struct old *find(struct lookup *lookup, enum old_kind kind, struct bytes name)
{
	lookup->found = old_child(lookup->dir->past, lookup->dir, kind, name);
	return lookup->found;
}

static void end_with(struct lookup *lookup, enum old_kind kind)
{
	find(lookup, kind, bytes_of_text(lookup->shown));
	lookup_end(lookup, 0);
}

/* ---- WHEN ---- */

static struct old *find_root(const struct lookup *lookup)
{
	return old_find_child(lookup->dir->past, lookup->dir, OLD_ZNODE,
			      bytes_of_text(lookup->shown));
}

static void end_with_root(struct lookup *lookup, zxid_t zxid)
{
	struct old *root = find(lookup, OLD_ZNODE, bytes_of_text(lookup->shown));

	root->zxid = zxid;
	root->used_ms = loop_now_ms(lookup->request->fs->loop);
	old_keep(root);
	old_get(root, 0, lookup_end, lookup);
}

static void on_resolved(void *data, int error, const struct zk_past_answer *answer)
{
	struct lookup *lookup = data;
	struct old *root = find_root(lookup);

	if (error) {
		lookup_end(lookup, error);
	} else if (root && !old_is_idle(root)) {
		end_with_root(lookup, root->zxid); /* another lookup was faster */
	} else {
		if (root && root->zxid != answer->zxid)
			old_unname(root);
		end_with_root(lookup, answer->zxid);
	}
}

static void look_in_at(struct lookup *lookup)
{
	struct zk_past_question question = {.kind = ZK_PAST_RESOLVE};
	struct past *past = lookup->dir->past;
	struct old *root = find_root(lookup);
	int error;

	/* A moment at which the root was not found is not held on to. */
	if (root && !root->has_stat && !root->is_asking) {
		old_unname(root);
	} else if (root && !old_is_idle(root)) {
		end_with_root(lookup, root->zxid);
		return;
	}
	error = ask_parse_when(past, lookup->shown, &question.when);
	if (!error)
		error = ask_past(past, &question, on_resolved, lookup);
	if (error)
		lookup_end(lookup, error);
}

static void look_in_since(struct lookup *lookup)
{
	struct zk_when when;
	int error = ask_parse_when(lookup->dir->past, lookup->shown, &when);

	if (!error)
		find(lookup, OLD_STREAM, bytes_of_text(lookup->shown))->when = when;
	lookup_end(lookup, error);
}

/* ---- znodes ---- */

static void on_latest(void *data, int error, struct old *found)
{
	struct lookup *lookup = data;

	lookup->found = found;
	lookup_end(lookup, error);
}

static void look_for_latest(struct lookup *lookup, enum old_kind kind, struct bytes name)
{
	latest_find(lookup->dir, kind, name, lookup->request->caller.user != 0 ? OLD_MODES : 0,
		    on_latest, lookup);
}

static void look_for_old(struct lookup *lookup, struct bytes name)
{
	struct old *dir = old_hold(lookup->dir);
	struct old *old = old_hold(find(lookup, OLD_ZNODE, name));
	bool was_asking = old->is_asking;

	old_get(old, 0, lookup_end, lookup);
	if (old->is_asking && !was_asking)
		old_read_ahead(dir);
	old_drop(old, 1);
	old_drop(dir, 1);
}

static void look_for_znode(struct lookup *lookup, struct bytes name)
{
	if (old_is_latest(lookup->dir))
		look_for_latest(lookup, OLD_ZNODE, name);
	else
		look_for_old(lookup, name);
}

/* The shown form of an overlong name is found in the list. */
static void on_names(void *data, int error)
{
	struct lookup *lookup = data;
	const struct old *dir = lookup->dir;
	char shown[NAME_SIZE_MAX + 1];
	struct jute_strings names;
	struct bytes name;

	if (error) {
		lookup_end(lookup, error);
		return;
	}
	names = old_names(dir->names);
	for (size_t at = 0; jute_strings_next(&names, &at, &name);) {
		name_show(name, dir == dir->root, shown);
		if (strcmp(shown, lookup->shown) == 0) {
			look_for_znode(lookup, name);
			return;
		}
	}
	lookup_end(lookup, ENOENT);
}

static void on_value(void *data, int error)
{
	struct lookup *lookup = data;

	if (error || lookup->dir->value->is_null)
		lookup_end(lookup, error ? error : ENOENT);
	else
		end_with(lookup, OLD_DATA);
}

static void look_in_znode(struct request *request, struct old *dir, void *data, int error)
{
	struct lookup *lookup = data;
	struct create_mode mode;
	enum name_meaning meaning;
	char *name = NULL;

	if (error) {
		lookup_end(lookup, error);
		return;
	}
	meaning = name_parse(lookup->shown, dir == dir->root, &name, &mode);
	if (meaning == NAME_ZNODE && zk_path_name_is_valid(bytes_of_text(name)))
		look_for_znode(lookup, bytes_of_text(name));
	else if (meaning == NAME_DIGEST)
		old_get(dir, OLD_NAMES, on_names, lookup);
	else if (meaning == NAME_DATA && old_is_latest(dir))
		look_for_latest(lookup, OLD_DATA, bytes_of_text(lookup->shown));
	else if (meaning == NAME_DATA)
		old_get(dir, OLD_VALUE, on_value, lookup);
	else if (meaning == NAME_ZKFS)
		end_with(lookup, OLD_ZKFS);
	else
		lookup_end(lookup, ENOENT);
	free(name);
}

void at_lookup(struct request *request, struct old *dir, const char *shown)
{
	struct lookup *lookup = lookup_begin(request, dir, shown);

	if (strlen(shown) > NAME_SIZE_MAX)
		lookup_end(lookup, ENAMETOOLONG);
	else if (dir->kind == OLD_AT)
		look_in_at(lookup);
	else if (dir->kind == OLD_SINCE)
		look_in_since(lookup);
	else if (dir->kind == OLD_ZNODE && old_is_latest(dir))
		look_in_znode(request, dir, lookup, 0);
	else if (dir->kind == OLD_ZNODE)
		visit_old(request, dir, X_OK, 0, look_in_znode, lookup);
	else if (dir->kind == OLD_ZKFS && strcmp(shown, "local") == 0)
		end_with(lookup, OLD_LOCAL);
	else
		lookup_end(lookup, ENOENT);
}

/* ---- .zkfs ---- */

bool at_is_top(const char *shown, enum old_kind *ret_kind)
{
	if (strcmp(shown, "at") == 0)
		*ret_kind = OLD_AT;
	else if (strcmp(shown, "since") == 0)
		*ret_kind = OLD_SINCE;
	else if (strcmp(shown, "stale") == 0)
		*ret_kind = OLD_ZNODE;
	else
		return false;
	return true;
}

void at_lookup_top(struct request *request, enum old_kind kind, const char *shown)
{
	struct old *top = old_child(request->fs->past, NULL, kind, bytes_of_text(shown));

	give_entry(request, top);
	old_drop(top, 1);
}
