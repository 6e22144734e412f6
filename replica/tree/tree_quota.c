/*
 * The tree's part in quotas: it knows which there are by the znodes of their limits, and keeps the
 * statistics of each (DataTree.updateQuotaStat, updateQuotaForPath). A tree without quotas has one
 * look at a counter for each write.
 */
#include <stdlib.h>
#include <string.h>

#include "replica/tree/quota.h"
#include "replica/tree/tree_impl.h"
#include "src/base/assert.h"
#include "src/base/mem.h"

struct quota_entry {
	struct map_entry entry;
	char path[]; /* the key: whose quota it is */
};

/*
 * What a path has between /zookeeper/quota and /name: "/app", or "" of the root. As Apache's
 * server, for statistics, it asks for no '/' behind the first; null is none.
 */
static struct bytes quota_of(struct bytes path, const char *name)
{
	size_t above = sizeof(TREE_QUOTA_PATH) - 1;
	size_t below = strlen(name) + 1;
	const char *text = path.data;
	const char *end = text + bytes_size(path) - below;

	if (bytes_size(path) < above + below || memcmp(text, TREE_QUOTA_PATH, above) != 0 ||
	    *end != '/' || memcmp(end + 1, name, below - 1) != 0)
		return BYTES_NULL;
	return bytes_of(text + above, bytes_size(path) - above - below);
}

/* A quota of "/" is none. */
static struct bytes limited_by(struct bytes path)
{
	struct bytes quota = quota_of(path, TREE_QUOTA_LIMITS);

	return bytes_size(quota) > 0 && *(const char *)quota.data == '/' ? quota : BYTES_NULL;
}

void tree_quota_linked(struct tree *tree, struct bytes path)
{
	struct bytes quota = limited_by(path);
	struct quota_entry *entry;

	if (bytes_is_null(quota))
		return;
	tree->quota_change_count++;
	entry = mem_alloc(sizeof(*entry) + bytes_size(quota));
	memcpy(entry->path, quota.data, bytes_size(quota));
	map_insert(&tree->quotas, &entry->entry, bytes_of(entry->path, bytes_size(quota)));
}

void tree_quota_unlinked(struct tree *tree, struct bytes path)
{
	struct bytes quota = limited_by(path);
	struct map_entry *entry;

	if (bytes_is_null(quota))
		return;
	entry = map_find(&tree->quotas, quota);
	ASSERT(entry);
	tree->quota_change_count++;
	map_remove(&tree->quotas, entry);
	free(map_item(entry, struct quota_entry, entry));
}

int32_t tree_quota_serial(const struct tree *tree)
{
	return tree->quotas.count > 0 ? (int32_t)(tree->quota_change_count % INT32_MAX) + 1 : 0;
}

/* ---- finding ---- */

static struct znode *find_below(struct tree *tree, struct bytes quota, const char *name)
{
	buf_reset(&tree->quota_path);
	buf_append_text(&tree->quota_path, TREE_QUOTA_PATH);
	buf_append(&tree->quota_path, quota.data, bytes_size(quota));
	buf_append_text(&tree->quota_path, "/");
	buf_append_text(&tree->quota_path, name);
	return tree_find_mutable(tree, buf_bytes(&tree->quota_path));
}

/* The nearest at or above path; null if there is none. */
static struct bytes find_quota(const struct tree *tree, struct bytes path)
{
	struct bytes nearest = BYTES_NULL;
	struct siphash search;

	if (tree->quotas.count == 0)
		return nearest;
	map_begin_prefixes(&tree->quotas, &search);
	for (size_t size = 1; size <= bytes_size(path); size++) {
		struct map_entry *entry;

		if (size < bytes_size(path) && ((const char *)path.data)[size] != '/')
			continue;
		entry = map_find_prefix(&tree->quotas, &search, bytes_of(path.data, size));
		if (entry)
			nearest = map_entry_key(entry);
	}
	return nearest;
}

bool tree_find_quota(struct tree *tree, struct bytes path, struct tree_quota *ret_quota)
{
	struct bytes quota = find_quota(tree, path);

	if (bytes_is_null(quota))
		return false;
	*ret_quota = (struct tree_quota){
		.path = quota,
		.limits = find_below(tree, quota, TREE_QUOTA_LIMITS),
		.stats = find_below(tree, quota, TREE_QUOTA_STATS),
	};
	ASSERT(ret_quota->limits);
	return true;
}

/* ---- counting ---- */

/* stats is what find_below found last. */
static void write_stats(struct tree *tree, struct znode *stats)
{
	if (!bytes_equal(znode_data(stats), buf_bytes(&tree->quota_text)))
		tree_rewrite(tree, stats, buf_bytes(&tree->quota_path),
			     buf_bytes(&tree->quota_text));
}

/* From its beginning: path and all below it. */
static void recount(struct tree *tree, struct bytes quota)
{
	const struct znode *top = tree_find(tree, quota);
	struct znode *stats = find_below(tree, quota, TREE_QUOTA_STATS);
	int64_t count = 0;
	int64_t bytes = 0;

	if (!stats)
		return;
	if (top) {
		count = 1 + (int64_t)tree_descendant_count(tree, top);
		bytes = top->data_size + (int64_t)(top->rest ? top->rest->descendant_size : 0);
	}
	buf_reset(&tree->quota_text);
	quota_write(&tree->quota_text, count, bytes);
	write_stats(tree, stats);
}

void tree_quota_created(struct tree *tree, struct bytes path)
{
	struct bytes quota = quota_of(path, TREE_QUOTA_STATS);

	if (!bytes_is_null(quota))
		recount(tree, quota);
}

/* Statistics that can't be read stay as they are: Apache's servers end there (quota.h). */
void tree_quota_count(struct tree *tree, struct bytes path, int64_t count, int64_t bytes)
{
	struct bytes quota = find_quota(tree, path);
	struct znode *stats =
		bytes_is_null(quota) ? NULL : find_below(tree, quota, TREE_QUOTA_STATS);

	tree->quota_change_count += !bytes_is_null(limited_by(path));
	buf_reset(&tree->quota_text);
	if (stats && quota_add(znode_data(stats), count, bytes, &tree->quota_text))
		write_stats(tree, stats);
}

void tree_recount_quotas(struct tree *tree)
{
	map_for_each (&tree->quotas, at)
		recount(tree, map_entry_key(at));
}

/* Every quota has its znode of limits; tree_check counts those. */
void tree_quota_check(const struct tree *tree, struct bytes path, size_t *count)
{
	struct bytes quota = limited_by(path);

	if (bytes_is_null(quota))
		return;
	ASSERT(map_find(&tree->quotas, quota));
	(*count)++;
}
