#include "fs/names/skip.h"

#include <stdlib.h>

#include "src/base/number.h"
#include "src/zk/code.h"
#include "src/zk/counter.h"
#include "src/zk/opcode.h"
#include "src/zk/rename_marker.h"

enum { SEQUENCE_DIGITS = 10 };

/* The limit excludes most names that end in a time, such as backup-1700000000. */
bool skip_is_sequential(const struct zk_stat *parent, struct bytes name)
{
	size_t size = bytes_size(name);
	int64_t number;

	return size >= SEQUENCE_DIGITS &&
	       number_parse_bytes(
		       bytes_of((const char *)name.data + size - SEQUENCE_DIGITS, SEQUENCE_DIGITS),
		       NUMBER_DIGITS, 0, INT32_MAX, &number) &&
	       number < zk_counter_of(parent);
}

int32_t skip_count(const struct zk_stat *stat)
{
	return (int32_t)number_max(0, (int64_t)zk_counter_of(stat) - stat->num_children);
}

/* Nobody may read the child. Servers that report it anyway give mounts a notice about nothing. */
static void pad(struct zk_request *multi, struct bytes child, int32_t count, size_t size_max)
{
	struct buf entry;

	buf_init(&entry, SIZE_MAX);
	zk_acl_write(&entry, &(struct zk_acl){0, bytes_of_text("world"), bytes_of_text("anyone")});
	for (int32_t i = 0; i < count && zk_request_size(multi) <= size_max; i++) {
		zk_request_multi_create(multi, child, BYTES_NULL,
					&(struct zk_acls){1, buf_bytes(&entry)}, ZK_PERSISTENT);
		zk_request_multi_delete(multi, child, -1);
	}
	buf_release(&entry);
}

static bool can_raise(const struct skip_plan *plan, const struct fs *fs)
{
	return fs->cache->limits_lists && !plan->is_raise_refused;
}

int32_t skip_choose(const struct skip_plan *plan, const struct fs *fs, const struct zk_stat *stat,
		    bool is_queue)
{
	int32_t count = skip_count(stat);
	bool is_worth_padding =
		count <= SKIP_PADS_MAX && (stat->num_children > 0 || stat->data_length == 0);

	if (is_queue)
		return count;
	return !plan->is_for_queues_only && (can_raise(plan, fs) || is_worth_padding) ? count : 0;
}

void skip_append(struct skip_plan *plan, const struct fs *fs, struct zk_request *multi,
		 struct bytes path, int32_t count)
{
	char *child;

	if (count == 0)
		return;
	child = notice_path(path, &(struct rename_marker){0});
	if (can_raise(plan, fs))
		zk_request_multi_raise(multi, bytes_of_text(child), count);
	else
		pad(multi, bytes_of_text(child), count, fs_request_size_max(fs));
	free(child);
	plan->is_used = true;
}

bool skip_after_overflow(struct skip_plan *plan)
{
	if (!plan->is_used || plan->is_for_queues_only)
		return false;
	plan->is_for_queues_only = true;
	return true;
}

bool skip_after_refusal(struct skip_plan *plan, int32_t code)
{
	if (code == ZK_INVALIDACL && plan->is_used && !plan->is_raise_refused) {
		plan->is_raise_refused = true;
		return true;
	}
	/* No counter can be raised below /zookeeper. */
	return (code == ZK_NOAUTH || code == ZK_BADARGUMENTS) && skip_after_overflow(plan);
}
