/*
 * The window is filled in passes. A pass goes through what the cache has, and asks for what is
 * missing. The answers show subdirectories and the sizes of values, so the next pass gets further.
 */
#include "fs/core/ahead.h"

#include <stdlib.h>

#include "fs/core/fs.h"
#include "src/base/mem.h"
#include "src/zk/name.h"
#include "src/zk/path.h"

enum {
	WALK_PAUSE_MS = 5000,
	CREDIT_OF_NAME = 128,
	CREDIT_OF_DIR = 256,
	PASSES_MAX = 8,
	PENDING_MAX = 2 * ZK_CLIENT_FLIGHT_MAX, /* with more requests waiting, no pass begins */
	VALUE_STEPS = 64,
	LOOKUP_DIRS = 32,
	/* A window takes at most this share of the cache, or it would be evicted before its use. */
	CACHE_SHARE = 4,
	/* A value that a lookup fetches counts as its size plus the cost of a request. */
	UNUSED_SIZE_MAX = 64 << 10,
	REQUEST_COST = 4 << 10,
};

struct wanted {
	char *path;
	bool is_value; /* else its Stat and type */
};

struct pass {
	struct fs *fs;
	unsigned left; /* of the window */
	size_t size;   /* of the values in it */
	struct wanted *wanted;
	size_t count;
};

/* ---- the walk ---- */

static bool is_in_walk(const struct fs *fs, const struct node *dir)
{
	const struct ahead *ahead = &fs->ahead;

	return dir && dir->kind == NODE_DIR && dir->names.listed_ms > 0 &&
	       dir->names.listed_ms >= ahead->began_ms &&
	       loop_now_ms(fs->loop) - ahead->stepped_ms <= WALK_PAUSE_MS;
}

static bool parent_is_in_walk(const struct fs *fs, struct bytes path)
{
	return !fs_is_root(fs, path) &&
	       is_in_walk(fs, node_of_path(fs->nodes, zk_path_parent(path)));
}

/* A program that comes back to the same file again and again is not walking. */
static bool is_first_visit(const struct fs *fs, const struct node *dir, msec_t *visited_ms)
{
	if (*visited_ms >= dir->names.listed_ms)
		return false;
	*visited_ms = loop_now_ms(fs->loop);
	return true;
}

static void step(struct fs *fs, unsigned credit)
{
	struct ahead *ahead = &fs->ahead;

	ahead->stepped_ms = loop_now_ms(fs->loop);
	ahead->credit += credit;
	if (ahead->credit > AHEAD_WINDOW_MAX)
		ahead->credit = AHEAD_WINDOW_MAX;
	if (ahead->value_steps > 0)
		ahead->value_steps--;
}

/* ---- a pass ---- */

/* About how many entries the cache holds. */
static size_t capacity_count(const struct fs *fs)
{
	return fs->cache->unpinned_max / sizeof(struct znode);
}

static bool is_worth_reading(const struct znode *znode)
{
	return !znode->refused && znode->stat.data_length <= AHEAD_VALUE_SIZE_MAX;
}

/* Whether the last answer was NOAUTH or NONODE, neither of which is cached. */
static bool is_out_of_reach(const struct znode *znode)
{
	return znode->refused || (!znode->exists && znode->trust.checked_ms > 0);
}

static void want(struct pass *pass, struct bytes path, bool is_value)
{
	pass->wanted[pass->count++] = (struct wanted){bytes_dup(path), is_value};
}

static void visit_children(struct pass *pass, const struct znode *dir, size_t at);

static void visit(struct pass *pass, struct bytes path)
{
	struct fs *fs = pass->fs;
	const struct znode *znode = znode_peek_shown(fs_cache(fs), path);

	pass->left--;
	if (!znode) {
		znode = znode_peek(fs_cache(fs), path);
		if (!znode || !is_out_of_reach(znode))
			want(pass, path, false);
	} else if (znode_is_shown_as_dir(fs->cache, znode)) {
		visit_children(pass, znode, 0);
	} else if (fs->ahead.value_steps > 0 && is_worth_reading(znode)) {
		pass->size += (size_t)znode->stat.data_length;
		if (!(znode->known & ZNODE_DATA))
			want(pass, path, true);
	}
}

static bool is_full(const struct pass *pass)
{
	return pass->left == 0 || pass->size >= AHEAD_WINDOW_SIZE_MAX ||
	       pass->size >= pass->fs->cache->unpinned_max / CACHE_SHARE;
}

/* The list may be outdated: it is only a hint. */
static void visit_children(struct pass *pass, const struct znode *dir, size_t at)
{
	struct bytes name;

	while (!is_full(pass) && jute_strings_next(&dir->children, &at, &name)) {
		char *path;

		if (name_is_contender(name)) {
			pass->left--;
			continue;
		}
		path = zk_path_join(bytes_of_text(dir->path), name);
		visit(pass, bytes_of_text(path));
		free(path);
	}
}

/*
 * Visit what follows path in its directory. Programs such as du sort the names of a large one. If
 * the cache can't hold it, nearly every window would be evicted before its use.
 */
static void visit_siblings(struct pass *pass, struct bytes path)
{
	const struct znode *dir = znode_peek(fs_cache(pass->fs), zk_path_parent(path));
	struct bytes own = zk_path_name(path);
	struct bytes name;

	if (!dir || dir->children.count > (int64_t)(capacity_count(pass->fs) / 2))
		return;
	for (size_t at = 0; jute_strings_next(&dir->children, &at, &name);) {
		if (bytes_equal(name, own)) {
			visit_children(pass, dir, at);
			return;
		}
	}
}

static void plan(struct pass *pass, struct bytes path)
{
	visit(pass, path);
	for (; !is_full(pass) && parent_is_in_walk(pass->fs, path); path = zk_path_parent(path))
		visit_siblings(pass, path);
}

static void run_pass(struct fs *fs);

static void on_answer(void *data, int32_t code, int error, struct znode *znode)
{
	struct fs *fs = data;

	if (--fs->ahead.asking_count == 0)
		run_pass(fs);
}

static bool has_idle_server(const struct fs *fs)
{
	return fs->session.is_live && !fs->ending.closing &&
	       zk_client_pending(client_session(fs->client)) < PENDING_MAX;
}

static void run_pass(struct fs *fs)
{
	struct ahead *ahead = &fs->ahead;
	struct pass pass = {.fs = fs, .left = ahead->window};

	pass.wanted = mem_alloc(ahead->window * sizeof(*pass.wanted));
	if (++ahead->pass_count <= PASSES_MAX && has_idle_server(fs))
		plan(&pass, bytes_of_text(ahead->first->path));
	if (pass.count == 0) {
		znode_unuse(fs->cache, ahead->first);
		ahead->first = NULL;
	}
	ahead->asking_count = (unsigned)pass.count;
	for (size_t i = 0; i < pass.count; i++) {
		struct bytes path = bytes_of_text(pass.wanted[i].path);

		if (pass.wanted[i].is_value)
			znode_get(fs, path, ZNODE_DATA, on_answer, fs);
		else
			znode_get_shown(fs, path, on_answer, fs);
		free(pass.wanted[i].path);
	}
	free(pass.wanted);
}

/* The walk has to wait for the server at path. A window that is being filled moves there. */
static void miss(struct fs *fs, struct bytes path)
{
	struct ahead *ahead = &fs->ahead;
	struct znode *earlier = ahead->first;
	size_t window_max = capacity_count(fs) / CACHE_SHARE + 1;

	if (!earlier && ahead->credit < CREDIT_OF_NAME)
		return;
	ahead->first = znode_use(fs_cache(fs), path);
	if (earlier) {
		znode_unuse(fs->cache, earlier);
		return;
	}
	ahead->window = (unsigned)(ahead->credit < window_max ? ahead->credit : window_max);
	ahead->credit /= 2;
	ahead->pass_count = 0;
	run_pass(fs);
}

/* ---- the value that goes with a lookup ---- */

static void on_guessed(void *data, int32_t code, int error, struct znode *znode)
{
	struct fs *fs = data;

	if (!error)
		fs->ahead.unused_size += (size_t)znode->stat.data_length + REQUEST_COST;
}

static void guess_value(struct fs *fs, struct bytes path)
{
	const struct znode *znode = znode_peek(fs_cache(fs), path);
	bool is_new = !znode || !znode->exists;

	if (!fs->session.is_live || fs->ahead.unused_size >= UNUSED_SIZE_MAX)
		return;
	/* Of a known znode, only a value that was read and has changed is fetched. */
	if (!is_new && (!znode->value || (znode->known & ZNODE_DATA) || !is_worth_reading(znode)))
		return;
	znode_get(fs, path, ZNODE_DATA, on_guessed, fs);
	/* The list tells the type. */
	if (is_new)
		znode_refresh(fs_cache(fs), path, ZNODE_CHILDREN);
}

/* ---- the steps of a program ---- */

static bool has_first_child(const struct fs *fs, const struct znode *dir)
{
	struct bytes name;
	size_t at = 0;
	bool is_cached;
	char *path;

	if (!jute_strings_next(&dir->children, &at, &name))
		return true;
	path = zk_path_join(bytes_of_text(dir->path), name);
	is_cached = znode_peek_shown(fs_cache(fs), bytes_of_text(path)) != NULL;
	free(path);
	return is_cached;
}

void ahead_opendir(struct fs *fs, const struct znode *znode)
{
	struct ahead *ahead = &fs->ahead;
	struct bytes path = bytes_of_text(znode->path);
	msec_t now_ms = loop_now_ms(fs->loop);
	bool descends = parent_is_in_walk(fs, path);

	ahead->has_several_lists = now_ms - ahead->stepped_ms <= WALK_PAUSE_MS;
	if (!ahead->has_several_lists) {
		ahead->began_ms = now_ms;
		ahead->credit = ahead->value_steps = ahead->lookup_dirs = 0;
	}
	if (ahead->lookup_dirs > 0)
		ahead->lookup_dirs--;
	step(fs, descends ? CREDIT_OF_DIR : 0);
	if (descends && !has_first_child(fs, znode))
		miss(fs, path);
}

void ahead_lookup(struct fs *fs, const struct node *dir, struct bytes path)
{
	bool is_cached = znode_peek_shown(fs_cache(fs), path) != NULL;
	struct znode *znode;

	if (!is_cached)
		guess_value(fs, path);
	if (!is_in_walk(fs, dir))
		return;
	znode = znode_use(fs_cache(fs), path);
	if (is_first_visit(fs, dir, &znode->walk.looked_up_ms)) {
		if (!is_cached)
			miss(fs, path);
		step(fs, CREDIT_OF_NAME);
		if (!is_cached || !znode_is_shown_as_dir(fs->cache, znode))
			fs->ahead.lookup_dirs = LOOKUP_DIRS;
	}
	znode_unuse(fs->cache, znode);
}

void ahead_open(struct fs *fs, const struct node *node)
{
	struct ahead *ahead = &fs->ahead;
	struct znode *znode = node->znode;
	struct bytes path = bytes_of_text(node->path);
	size_t used = (size_t)znode->stat.data_length + UNUSED_SIZE_MAX;
	bool follows_open = ahead->value_steps > 0;

	ahead->unused_size -= used < ahead->unused_size ? used : ahead->unused_size;
	if (node->kind != NODE_FILE || !parent_is_in_walk(fs, path) ||
	    !is_first_visit(fs, node_of_path(fs->nodes, zk_path_parent(path)),
			    &znode->walk.opened_ms))
		return;
	step(fs, CREDIT_OF_NAME);
	ahead->value_steps = VALUE_STEPS;
	/* One file of one listed directory is no reason to read the others. */
	if (!follows_open && !parent_is_in_walk(fs, zk_path_parent(path)))
		return;
	if (is_worth_reading(znode) &&
	    !(znode_is_fresh(fs_cache(fs), znode) && (znode->known & ZNODE_DATA)))
		miss(fs, path);
}

bool ahead_expects_lookups(const struct fs *fs)
{
	return fs->ahead.lookup_dirs > 0;
}

bool ahead_expects_no_lookups(const struct fs *fs)
{
	return fs->ahead.has_several_lists && !ahead_expects_lookups(fs);
}
