#include "replica/zab/slow_disk.h"

#include "replica/zab/zab_impl.h"

enum { TREE_LIMITS = 2, REST_LIMITS = 120 };

static msec_t tree_behind_ms(const struct zab *zab)
{
	return zab->slow_disk.is_tree_behind ? zab->now_ms - zab->slow_disk.tree_since_ms : 0;
}

bool slow_disk_is_due(struct zab *zab)
{
	if (zab->now_ms < zab->slow_disk.rests_until_ms ||
	    tree_behind_ms(zab) < zab->config.slow_disk_ms * TREE_LIMITS)
		return false;
	zab->slow_disk.tree_since_ms = zab->now_ms;
	return true;
}

void slow_disk_rest(struct zab *zab)
{
	zab->slow_disk.rests_until_ms = zab->now_ms + zab->config.slow_disk_ms * REST_LIMITS;
}

bool slow_disk_declines(const struct zab *zab)
{
	return tree_behind_ms(zab) >= zab->config.slow_disk_ms;
}

void zab_set_tree_behind(struct zab *zab, bool is_behind)
{
	if (!zab->slow_disk.is_tree_behind)
		zab->slow_disk.tree_since_ms = zab->now_ms;
	zab->slow_disk.is_tree_behind = is_behind;
}
