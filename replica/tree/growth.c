#include "replica/tree/growth.h"

#include "src/base/number.h"

enum {
	MINOR_SIZE_MAX = 512,
	LOCK_SIZE_MAX = 4096,
	LOCK_PATHS_SIZE_MAX = 8192,
	/* The limit of a kind exceeds the previous one by about this share of the capacity. */
	STEP_SHARE = 160,
	MODEST_CHARGE_MAX = 32768,
	/* Registrants may have this share of the capacity even in a tree that is nearly full. */
	REGISTER_SHARE = 16,
};

enum growth_kind growth_kind_of(const struct growth *growth, size_t ephemeral_size)
{
	if (growth->persistent_count > 0)
		return GROWTH_BULK;
	if (growth->ephemeral_count <= 0)
		return growth->size <= MINOR_SIZE_MAX ? GROWTH_MINOR : GROWTH_BULK;
	if (growth->size > LOCK_SIZE_MAX || ephemeral_size > LOCK_PATHS_SIZE_MAX)
		return GROWTH_EPHEMERAL;
	return GROWTH_LOCK;
}

void growth_move_charge(struct growth_charges *charges, int64_t from, int64_t to)
{
	charges->all += to - from;
	charges->modest +=
		(to <= MODEST_CHARGE_MAX ? to : 0) - (from <= MODEST_CHARGE_MAX ? from : 0);
}

bool growth_may_register(const struct growth_charges *charges, int64_t charge, int64_t free_size,
			 int64_t capacity_size)
{
	int64_t share = number_max(free_size, capacity_size / REGISTER_SHARE);

	return charges->all <= share ||
	       (charge <= MODEST_CHARGE_MAX && charges->modest <= share / 2);
}

int64_t growth_limit(const struct ensemble_capacity *capacity, enum growth_kind kind)
{
	if (capacity->size_max == 0)
		return INT64_MAX;
	if (kind == GROWTH_BULK)
		return capacity->bulk_size_max;
	if (kind == GROWTH_EPHEMERAL)
		return capacity->bulk_size_max + capacity->bulk_size_max / STEP_SHARE;
	return capacity->size_max - (GROWTH_SESSION - kind) * (capacity->size_max / STEP_SHARE);
}

struct ensemble_capacity growth_capacity(int64_t bulk_size)
{
	return (struct ensemble_capacity){
		.bulk_size_max = bulk_size,
		.size_max = bulk_size + GROWTH_SESSION * (bulk_size / STEP_SHARE),
	};
}

struct ensemble_capacity growth_allow_locks(struct ensemble_capacity capacity, int64_t tree_size)
{
	int64_t size = tree_size + (GROWTH_SESSION - GROWTH_MINOR) * (tree_size / STEP_SHARE);

	if (capacity.size_max > 0 && size > capacity.size_max)
		capacity.size_max = size;
	return capacity;
}
