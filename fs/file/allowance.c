#include "fs/file/allowance.h"

#include <stdlib.h>

#include "fs/base/path_map.h"
#include "fs/base/reply.h"
#include "src/base/mem.h"
#include "src/base/number.h"
#include "src/zk/code.h"
#include "src/zk/quota_text.h"

enum {
	LEVELS_MAX = 1000,
	/* The server needs less than this for a znode besides its name, its data and its ACL. */
	OVERHEAD_SIZE = 1024,
};

/* What /zookeeper/quota says about one path. */
struct level {
	struct map_entry by_path; /* "" for the root */
	struct allowance *allowance;
	unsigned asked_count;
	bool is_complete; /* No question has failed. */
	msec_t answered_ms;
	uint64_t connection;
	int32_t quota_serial;
	int64_t deeper_count; /* of the children that may lead to other quotas */
	bool has_quota;
	bool is_hidden;     /* The session may not read the limits or the usage. */
	bool is_unenforced; /* A dry run has exceeded it. */
	bool is_estimated;  /* The usage includes an upper bound of this mount's later writes. */
	struct quota limits;
	struct quota usage;
};

struct allowance {
	struct fs *fs;
	struct map levels;
	bool is_syncing;
};

/* ---- the news ---- */

static void on_synced(const struct zk_reply *reply, void *data)
{
	struct allowance *allowance = data;
	struct fs *fs = allowance->fs;

	if (reply->outcome == ZK_OUTCOME_LATE)
		return;
	allowance->is_syncing = false;
	fs->fresh.synced_connection = fs->session.connection_count;
	fs->fresh.synced_ms = loop_now_ms(fs->loop);
	loop_again(allowance->fs->loop);
}

/* Return NULL if the server tells nothing. */
static const struct zk_write_limits *news_of(const struct allowance *allowance)
{
	const struct fresh *fresh = &allowance->fs->fresh;

	return (fresh->is_listening || fresh->has_limits) && fresh->limits.growth_max >= 0
		       ? &fresh->limits
		       : NULL;
}

/* Notes and reads are late only if the server lags, so a sync lasts as long as a lease. */
bool allowance_is_current(struct allowance *allowance, msec_t when_ms)
{
	struct fs *fs = allowance->fs;
	struct zk_request sync;

	if (fs->fresh.synced_connection == fs->session.connection_count &&
	    (fs->options->nocto || when_ms - fs->fresh.synced_ms < ZK_READ_LEASE_MS))
		return true;
	if (!allowance->is_syncing) {
		zk_request_sync(&sync, bytes_of_text(ZK_WRITE_LIMITS_PATH));
		allowance->is_syncing = fetch_submit(fs, &sync, on_synced, allowance, NULL) == 0;
	}
	return !allowance->is_syncing;
}

/* ---- reading the quotas ---- */

static void drop_idle_levels(struct allowance *allowance)
{
	map_for_each (&allowance->levels, at) {
		struct level *level = map_item(at, struct level, by_path);

		if (level->asked_count == 0)
			path_map_remove(&allowance->levels, level);
	}
}

/* Return the code of the reply, or ZK_CONNECTIONLOSS if there is none. */
static int32_t take_reply(struct level *level, const struct zk_reply *reply)
{
	struct allowance *allowance = level->allowance;
	int32_t code = reply->outcome == ZK_OUTCOME_REPLIED ? reply->code : ZK_CONNECTIONLOSS;

	if (reply->outcome == ZK_OUTCOME_LATE)
		return code;
	level->asked_count--;
	level->answered_ms = loop_now_ms(allowance->fs->loop);
	level->is_complete &= code == ZK_OK || code == ZK_NONODE || code == ZK_NOAUTH;
	loop_again(allowance->fs->loop);
	return code;
}

static void on_stat(const struct zk_reply *reply, void *data)
{
	struct level *level = data;
	int32_t code = take_reply(level, reply);
	struct zk_stat stat;

	if (code == ZK_NOAUTH)
		level->deeper_count = INT32_MAX;
	else if (code == ZK_OK)
		level->deeper_count = reply_stat(reply, &stat) ? stat.num_children : 0;
}

/* Return whether the znode exists. A text that can't be parsed limits nothing. */
static bool take_text(struct level *level, const struct zk_reply *reply, struct quota *ret_quota)
{
	int32_t code = take_reply(level, reply);
	struct zk_get_data_response response;
	struct quota quota;

	if (code != ZK_OK && code != ZK_NOAUTH)
		return false;
	level->deeper_count--;
	level->is_hidden |= code == ZK_NOAUTH;
	if (reply_data(reply, &response) == 0 && quota_read(response.data, &quota))
		*ret_quota = quota;
	return true;
}

static void on_limits(const struct zk_reply *reply, void *data)
{
	struct level *level = data;

	level->has_quota = take_text(level, reply, &level->limits);
}

static void on_usage(const struct zk_reply *reply, void *data)
{
	struct level *level = data;

	(void)take_text(level, reply, &level->usage); /* without it, the usage is 0 */
}

static void ask(struct level *level, const char *name, zk_client_on_reply *on_reply)
{
	struct bytes of = map_entry_key(&level->by_path);
	char *path = mem_printf("/zookeeper/quota%.*s%s", of.size, (const char *)of.data, name);
	struct zk_request request;

	if (*name)
		zk_request_get_data(&request, bytes_of_text(path), false);
	else
		zk_request_exists(&request, bytes_of_text(path), false);
	free(path);
	if (fetch_submit(level->allowance->fs, &request, on_reply, level, NULL) == 0)
		level->asked_count++;
	else
		level->is_complete = false;
}

static void read_level(struct level *level, const struct zk_write_limits *news)
{
	const struct fs *fs = level->allowance->fs;

	*level = (struct level){.by_path = level->by_path,
				.allowance = level->allowance,
				.is_complete = true,
				.answered_ms = loop_now_ms(fs->loop),
				.connection = fs->session.connection_count,
				.quota_serial = news ? news->quota_serial : 0,
				.limits = {.count_hard = -1, .bytes_hard = -1}};
	ask(level, "", on_stat);
	if (map_entry_key(&level->by_path).size == 0)
		return;
	ask(level, "/zookeeper_limits", on_limits);
	ask(level, "/zookeeper_stats", on_usage);
}

static bool is_hard(const struct level *level)
{
	return level->limits.count_hard > -1 || level->limits.bytes_hard > -1;
}

static bool is_unchanged(const struct level *level, const struct zk_write_limits *news)
{
	return news && news->quota_serial == level->quota_serial && level->is_complete &&
	       level->connection == level->allowance->fs->session.connection_count;
}

/* Return the level, and ask for it unless its limits are known. */
static struct level *get_level(struct allowance *allowance, struct bytes path, msec_t when_ms)
{
	const struct zk_write_limits *news = news_of(allowance);
	struct level *level = path_map_find(&allowance->levels, path);

	if (!level) {
		level = path_map_add(&allowance->levels, path, sizeof(*level));
		level->allowance = allowance;
	} else if (level->asked_count > 0 || is_unchanged(level, news) ||
		   (level->answered_ms >= fresh_proof_since_ms(allowance->fs, when_ms) &&
		    !(news && level->is_complete))) {
		return level;
	}
	read_level(level, news);
	return level;
}

/* Return the size of the next longer path that leads to this one; more than its size at the end. */
static size_t next_prefix_size(struct bytes path, size_t size)
{
	const char *text = path.data;

	do
		size++;
	while (size < bytes_size(path) && text[size] != '/');
	return size;
}

/* Return the nearest quota, or a level that is being asked for, or NULL. */
static struct level *find_quota(struct allowance *allowance, struct bytes path, msec_t when_ms)
{
	const struct zk_write_limits *news = news_of(allowance);
	struct level *nearest = NULL;

	if (news && news->quota_serial == 0)
		return NULL;
	if (allowance->levels.count >= LEVELS_MAX + bytes_size(path))
		drop_idle_levels(allowance);
	for (size_t size = 0; size <= bytes_size(path); size = next_prefix_size(path, size)) {
		struct level *level = get_level(allowance, bytes_of(path.data, size), when_ms);

		if (level->asked_count > 0)
			return level;
		if (level->has_quota)
			nearest = level;
		if (level->deeper_count <= 0)
			break;
	}
	return nearest;
}

/* The same from what has been read, however long ago. */
static struct level *peek_quota(struct allowance *allowance, struct bytes path)
{
	struct level *nearest = NULL;

	for (size_t size = 0; size <= bytes_size(path); size = next_prefix_size(path, size)) {
		struct level *level = path_map_find(&allowance->levels, bytes_of(path.data, size));

		if (!level || level->asked_count > 0)
			break;
		if (level->has_quota)
			nearest = level;
		if (level->deeper_count <= 0)
			break;
	}
	return nearest;
}

void allowance_prepare(struct allowance *allowance, struct bytes path, msec_t when_ms)
{
	/* Both only ask. */
	if (!allowance->fs->fresh.lease.is_asking)
		(void)allowance_is_current(allowance, when_ms);
	(void)find_quota(allowance, path, when_ms);
}

/* ---- judging ---- */

/* The server also refuses a write that removes bytes, but not enough of them. */
static bool exceeds_limit(int64_t used, int64_t added, int64_t limit)
{
	return added != 0 && limit > -1 &&
	       added > limit - number_min(number_max(used, 0), INT64_MAX / 2);
}

static bool exceeds(const struct level *quota, const struct allowance_use *use)
{
	return exceeds_limit(quota->usage.count, use->count, quota->limits.count_hard) ||
	       exceeds_limit(quota->usage.bytes, use->bytes, quota->limits.bytes_hard);
}

static bool lacks_memory(const struct allowance *allowance, const struct allowance_use *use)
{
	const struct zk_write_limits *news = news_of(allowance);

	return news && use->bytes + use->other_size + OVERHEAD_SIZE > news->growth_max;
}

bool allowance_is_ample(struct allowance *allowance, const struct allowance_use *use,
			msec_t when_ms)
{
	const struct level *quota = find_quota(allowance, use->path, when_ms);

	return !lacks_memory(allowance, use) &&
	       (!quota || (quota->asked_count == 0 && !quota->is_hidden && !is_hard(quota)));
}

enum allowance_verdict allowance_judge(struct allowance *allowance, const struct allowance_use *use,
				       msec_t when_ms)
{
	struct level *quota;

	if (lacks_memory(allowance, use))
		return ALLOWANCE_DOUBTED;
	if (use->count == 0 && use->bytes == 0)
		return ALLOWANCE_ENOUGH;
	quota = find_quota(allowance, use->path, when_ms);
	if (!quota)
		return ALLOWANCE_ENOUGH;
	if (quota->asked_count == 0 && !quota->is_hidden && is_hard(quota) &&
	    (quota->answered_ms < when_ms - FRESH_PROOF_MS ||
	     (quota->is_estimated && !quota->is_unenforced && exceeds(quota, use))))
		read_level(quota, news_of(allowance));
	if (quota->asked_count > 0)
		return ALLOWANCE_ASKING;
	return quota->is_hidden || (exceeds(quota, use) && !quota->is_unenforced)
		       ? ALLOWANCE_DOUBTED
		       : ALLOWANCE_ENOUGH;
}

void allowance_note_accepted(struct allowance *allowance, const struct allowance_use *use)
{
	struct level *quota = peek_quota(allowance, use->path);

	/* An enforced quota also accepts the write if somebody has just freed some of it. */
	if (quota && !quota->is_estimated && exceeds(quota, use) && !news_of(allowance))
		quota->is_unenforced = true;
}

void allowance_note_used(struct allowance *allowance, const struct allowance_use *use)
{
	struct level *quota = peek_quota(allowance, use->path);

	if (!quota)
		return;
	quota->is_estimated = true;
	quota->usage.count = number_min(quota->usage.count, INT64_MAX / 2) + use->count;
	quota->usage.bytes = number_min(quota->usage.bytes, INT64_MAX / 2) + use->bytes;
}

/* ---- life ---- */

struct allowance *allowance_new(struct fs *fs)
{
	struct allowance *allowance = mem_alloc(sizeof(*allowance));

	*allowance = (struct allowance){.fs = fs};
	map_init(&allowance->levels);
	return allowance;
}

void allowance_free(struct allowance *allowance)
{
	path_map_clear(&allowance->levels);
	free(allowance);
}
