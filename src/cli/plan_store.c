/* The memory of a plan grows with the number of its znodes, but not with their values. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "src/base/disk.h"
#include "src/base/mem.h"
#include "src/cli/plan.h"

enum { MEMORY_SIZE_MAX = 16 << 20 };

struct kept_acls {
	struct map_entry entry;
	char encoded[];
};

void plan_store_init(struct plan_store *store)
{
	*store = (struct plan_store){.fd = -1};
	map_init(&store->acls);
	buf_init(&store->values, SIZE_MAX);
	buf_init(&store->scratch, SIZE_MAX);
}

void plan_store_release(struct plan_store *store)
{
	map_for_each (&store->acls, at) {
		map_remove(&store->acls, at);
		free(at);
	}
	map_release(&store->acls);
	buf_release(&store->values);
	buf_release(&store->scratch);
	if (store->fd >= 0)
		close(store->fd);
}

struct zk_acls plan_keep_acls(struct plan *plan, const struct zk_acls *acls)
{
	struct map_entry *entry = map_find(&plan->store.acls, acls->encoded);
	size_t size = bytes_size(acls->encoded);

	if (!entry) {
		struct kept_acls *kept = mem_zalloc(sizeof(*kept) + size);

		memcpy(kept->encoded, acls->encoded.data, size);
		entry = &kept->entry;
		map_insert(&plan->store.acls, entry, bytes_of(kept->encoded, size));
	}
	return (struct zk_acls){acls->count, map_entry_key(entry)};
}

/* /tmp is often in memory. */
static const char *temporary_dir(void)
{
	const char *dir = getenv("TMPDIR");

	return dir && *dir ? dir : "/var/tmp";
}

static int move_to_file(struct plan_store *store)
{
	if (store->fd < 0) {
		char *path = mem_printf("%s/zkcli.XXXXXX", temporary_dir());
		int error = (store->fd = mkostemp(path, O_CLOEXEC)) < 0 || unlink(path) < 0 ? -errno
											    : 0;

		free(path);
		if (error)
			return error;
	}
	store->file_size += store->values.size;
	return disk_write(store->fd, store->values.data, store->values.size);
}

void plan_keep_value(struct plan *plan, struct plan_side *side)
{
	struct plan_store *store = &plan->store;

	if (!store->error && store->values.size > MEMORY_SIZE_MAX) {
		store->error = move_to_file(store);
		buf_reset(&store->values);
	}
	side->value_at = store->file_size + store->values.size;
	buf_append(&store->values, side->data.data, bytes_size(side->data));
}

struct bytes plan_value(struct plan *plan, const struct plan_side *side)
{
	struct plan_store *store = &plan->store;
	size_t size = bytes_size(side->data);
	ssize_t read_size;

	if (size == 0)
		return bytes_is_null(side->data) ? BYTES_NULL : bytes_of("", 0);
	if (side->value_at >= store->file_size)
		return bytes_of(store->values.data + (side->value_at - store->file_size), size);
	buf_reset(&store->scratch);
	read_size =
		pread(store->fd, buf_extend(&store->scratch, size), size, (off_t)side->value_at);
	if (read_size == (ssize_t)size)
		return buf_bytes(&store->scratch);
	store->error = read_size < 0 ? -errno : -EIO;
	return BYTES_NULL;
}

int plan_check_store(const struct plan *plan)
{
	if (!plan->store.error)
		return SHELL_OK;
	return shell_fail(plan->shell,
			  "Cannot keep the values in a temporary file in %s: %s; set TMPDIR",
			  temporary_dir(), strerror(-plan->store.error));
}
