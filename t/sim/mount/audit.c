#include "t/sim/mount/audit.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "src/base/assert.h"
#include "t/sim/mount/truth.h"

enum {
	/* What an inode may cost: its node, its znode with a value, and its watches. */
	INODE_COST_MAX = SIM_VALUE_SIZE_MAX + 2048,
	/* The open status counts too, and so do one-shot watches, which stay. */
	FIXED_COST_MAX = 12 << 10,
	/* The mount keeps the directories above an inode, also if that has lost its name. */
	DEPTH_MAX = 3,
	/* The mount may still be busy with the last events. */
	TRIES_MAX = 20,
	PAUSE_US = 100 * 1000,
};

struct account {
	uint64_t inode_count, limit, used_size;
	uint64_t held_count; /* by the kernel */
};

static uint64_t value_of(const char *status, const char *key)
{
	const char *line = strstr(status, key);

	ASSERT(line);
	return strtoull(line + strlen(key), NULL, 10);
}

static uint64_t count_held(const struct sim_audit *audit)
{
	const struct sim_kernel *kernel = audit->thread.kernel;
	uint64_t count = audit->lost_count * DEPTH_MAX;

	list_for_each (&kernel->inodes, at) {
		const struct sim_inode *inode = list_item(at, struct sim_inode, link);

		count += inode != kernel->root && list_is_empty(&inode->names) ? DEPTH_MAX : 1;
	}
	return count;
}

static bool read_account(struct sim_audit *audit, struct account *ret_account)
{
	struct sim_thread *thread = &audit->thread;
	char status[VFS_SIZE_MAX + 1];
	struct sim_file file;
	struct bytes text;
	int error = vfs_open(thread, NULL, "/.zkfs/status", O_RDONLY, &file);

	if (error)
		return false;
	error = vfs_read(thread, &file, &text);
	if (!error) {
		(void)snprintf(status, sizeof(status), "%.*s", (int)text.size,
			       (const char *)text.data);
		*ret_account = (struct account){.inode_count = value_of(status, "\ninodes "),
						.limit = value_of(status, "\ncache_limit "),
						.used_size = value_of(status, "\ncache_used "),
						.held_count = count_held(audit)};
	}
	return vfs_close(thread, &file) == 0 && !error;
}

static bool is_in_order(const struct account *account)
{
	return account->inode_count <= account->held_count &&
	       (account->used_size <= account->limit ||
		account->used_size <= FIXED_COST_MAX + account->held_count * INODE_COST_MAX);
}

static void run(struct sim_task *task)
{
	struct sim_audit *audit = list_item(task, struct sim_audit, thread.task);
	struct account account = {0};

	for (int i = 0; i < TRIES_MAX; i++) {
		sim_dcache_shrink(audit->thread.kernel, NULL, 1);
		if (read_account(audit, &account) && is_in_order(&account)) {
			audit->is_under_pressure = account.used_size > account.limit / 4 * 3;
			return;
		}
		sim_task_sleep(PAUSE_US);
	}
	sim_fail(task->world,
		 "memory is not bounded: the mount uses %" PRIu64 " of %" PRIu64
		 " bytes, and has %" PRIu64 " inodes where the kernel needs %" PRIu64,
		 account.used_size, account.limit, account.inode_count, account.held_count);
}

void sim_audit_start(struct sim_audit *audit, struct sim_kernel *kernel, uint64_t lost_count,
		     uint64_t seed)
{
	*audit = (struct sim_audit){.lost_count = lost_count};
	sim_thread_start(&audit->thread, kernel, "audit", seed, run);
}
