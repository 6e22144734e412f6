#include "src/zk/grants.h"

#include "src/base/assert.h"
#include "src/zk/path.h"
#include "t/fuzz/fuzz.h"

/*
 * The table of grants. Claims: its rows can be written and parsed again, and the binary searches
 * agree with a scan of all rows.
 */
enum { CHECKED_COUNT_MAX = 64 };

static enum zk_right scan(const struct zk_grants *grants, struct bytes path)
{
	enum zk_right greatest = ZK_RIGHT_NONE;
	const struct zk_grant *row;

	for (size_t at = 0; (row = zk_grants_at(grants, at)); at++) {
		enum zk_right right = ZK_RIGHT_NONE;

		if (!zk_right_has_path(row->right) || zk_path_is_within(path, row->path))
			right = row->right;
		else if (zk_path_is_within(row->path, path))
			right = ZK_RIGHT_PASS;
		if (right > greatest)
			greatest = right;
	}
	return greatest == ZK_RIGHT_REVOKED ? ZK_RIGHT_NONE : greatest;
}

static void check_row(const struct zk_grants *grants, const struct zk_grant *row)
{
	size_t size = bytes_size(row->path);

	if (!zk_right_has_path(row->right))
		ASSERT(zk_grants_rank_of(grants, row->identity) >= row->right);
	for (size_t cut = 0; cut < size && cut < CHECKED_COUNT_MAX; cut++) {
		struct bytes path = bytes_of(row->path.data, size - cut);

		ASSERT(zk_grants_greatest_right(grants, path) == scan(grants, path));
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct error error;
	struct zk_grants *grants = zk_grants_parse(bytes_of(data, size), &error), *again;
	const struct zk_grant *row;
	struct buf text;
	size_t count;

	if (!grants)
		return 0;
	buf_init(&text, SIZE_MAX);
	for (count = 0; (row = zk_grants_at(grants, count)); count++) {
		if (count < CHECKED_COUNT_MAX)
			check_row(grants, row);
		zk_grant_write(&text, row);
	}
	again = zk_grants_parse(buf_bytes(&text), &error);
	ASSERT(again && !zk_grants_at(again, count));
	ASSERT(count == 0 || zk_grants_at(again, count - 1));
	zk_grants_unref(again);
	zk_grants_unref(grants);
	buf_release(&text);
	return 0;
}
