#include "replica/data/oversized.h"

#include "replica/tree/tree_bound.h"
#include "src/base/log.h"
#include "src/base/number.h"

enum { NAMED_PATH_SIZE_MAX = 200 };

void oversized_warn(const struct tree *tree, const struct config *config)
{
	size_t size_max = (size_t)config->jute_maxbuffer_size, count = 0;
	const struct znode *largest = NULL;
	struct bytes path;
	struct buf buf;

	if (tree_znode_size_bound(tree) <= size_max)
		return;
	for (const struct znode *at = tree_walk_next(tree, NULL); at;
	     at = tree_walk_next(tree, at)) {
		if (at->data_size <= size_max)
			continue;
		count++;
		if (!largest || at->data_size > largest->data_size)
			largest = at;
	}
	if (!largest)
		return;
	buf_init(&buf, INT32_MAX);
	path = znode_path(largest, &buf);
	log_warn(
		"store",
		"stored values above jute.maxbuffer=%zu: %zu; the largest has %u bytes, at %.*s; "
		"clients cannot write such values here, and Apache's servers with this setting may "
		"be unable to synchronize",
		size_max, count, largest->data_size,
		(int)number_min((int64_t)bytes_size(path), NAMED_PATH_SIZE_MAX),
		(const char *)path.data);
	buf_release(&buf);
}
