#include "fs/core/budget.h"

#include <errno.h>

#include "src/base/log.h"
#include "src/base/memory_limit.h"
#include "src/base/number.h"

enum {
	DIRTY_SIZE_MAX = 256 << 20,
	/* Drafts take at most this share of a memory limit, as a commit makes four more copies. */
	DIRTY_SHARE = 16,
	SMALL_SIZE_MAX = 4096,
	RESERVE_SHARE = 4,
};

void budget_init(struct budget *budget, const struct fs_options *options)
{
	*budget = (struct budget){
		.size_max = (size_t)number_max(options->cache_size, options->default_cache_size),
		.dirty_size_max = (size_t)number_min(
			DIRTY_SIZE_MAX, (int64_t)(memory_limit_of_process(0) / DIRTY_SHARE)),
	};
}

size_t budget_size(const struct budget *budget)
{
	return budget->open_size + budget->dirty_size;
}

void budget_count(struct budget *budget, size_t *counted, size_t size)
{
	budget->open_size += size - *counted;
	*counted = size;
}

static int refuse(struct budget *budget)
{
	if (!budget->has_warned)
		log_warn("memory",
			 "open files take %zu MiB, of which %zu MiB are uncommitted; opens, reads "
			 "and writes can fail with ENOMEM until some are closed",
			 budget_size(budget) >> 20, budget->dirty_size >> 20);
	budget->has_warned = true;
	return ENOMEM;
}

int budget_admit(struct budget *budget, size_t size)
{
	size_t used = budget_size(budget);
	size_t reserve = size <= SMALL_SIZE_MAX ? budget->size_max / RESERVE_SHARE : 0;

	if (used < budget->dirty_size_max / 2 && used < budget->size_max / 2)
		budget->has_warned = false;
	return used < budget->size_max + reserve ? 0 : refuse(budget);
}

int budget_admit_write(struct budget *budget, size_t own_size, size_t size)
{
	/* jute.maxbuffer bounds the draft itself. */
	if (budget->dirty_size - own_size >= budget->dirty_size_max)
		return refuse(budget);
	return budget_admit(budget, own_size + size);
}
