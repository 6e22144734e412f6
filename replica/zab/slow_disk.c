#include "replica/zab/slow_disk.h"

#include "replica/zab/zab_impl.h"
#include "src/base/number.h"

enum { LATE_FACTOR = 4, LATE_SHARE = 25, TREE_LIMITS = 2, REST_LIMITS = 120 };

static void time_next_proposal(struct zab *zab, msec_t late_ms)
{
	struct slow_disk *disk = &zab->slow_disk;

	disk->epoch = zab->lead.epoch;
	disk->timed = zab->lead.proposed + 1;
	disk->is_proposed = disk->is_committed = false;
	disk->own_ms = disk->quorum_ms = 0;
	disk->late_ms = late_ms;
}

/* A leader looks twice a tick. A longer gap is a pause of the process, and not the disk's fault. */
static void count_time(struct zab *zab)
{
	struct slow_disk *disk = &zab->slow_disk;
	msec_t passed_ms = number_min(zab->now_ms - disk->looked_ms, zab->config.tick_ms);

	disk->looked_ms = zab->now_ms;
	if (disk->is_proposed)
		disk->own_ms += passed_ms;
	if (!disk->is_committed)
		disk->quorum_ms = disk->own_ms;
	disk->is_proposed = zab->lead.proposed >= disk->timed;
	disk->is_committed = zab->known >= disk->timed;
}

/* Returns for how long the log has been late. */
static msec_t watch_log(struct zab *zab)
{
	struct slow_disk *disk = &zab->slow_disk;
	msec_t late_ms = 0;

	if (disk->epoch != zab->lead.epoch)
		time_next_proposal(zab, 0);
	count_time(zab);
	if (disk->own_ms > disk->quorum_ms * LATE_FACTOR &&
	    disk->own_ms * LATE_SHARE > zab->config.slow_disk_ms)
		late_ms = disk->late_ms + disk->own_ms;
	if (zab->logged >= disk->timed)
		time_next_proposal(zab, late_ms);
	return late_ms;
}

static msec_t tree_behind_ms(const struct zab *zab)
{
	return zab->slow_disk.is_tree_behind ? zab->now_ms - zab->slow_disk.tree_since_ms : 0;
}

const char *slow_disk_find(struct zab *zab)
{
	if (zab->now_ms < zab->slow_disk.rests_until_ms)
		return NULL;
	if (watch_log(zab) >= zab->config.slow_disk_ms) {
		time_next_proposal(zab, 0);
		return "its log stays far slower than the followers' logs";
	}
	if (tree_behind_ms(zab) >= zab->config.slow_disk_ms * TREE_LIMITS) {
		zab->slow_disk.tree_since_ms = zab->now_ms;
		return "all writes wait for its tree's database";
	}
	return NULL;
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
