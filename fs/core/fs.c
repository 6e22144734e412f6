#include "fs/core/fs.h"

struct cache *fs_cache(const struct fs *fs)
{
	struct cache_moment *now = &fs->cache->now;

	now->ms = loop_now_ms(fs->loop);
	now->wall_ms = msec_wall();
	now->is_live = fs->session.is_live;
	now->is_listening = fs->fresh.is_listening;
	now->is_alone = fs->outage.is_stale && !fs->outage.standby_live;
	now->has_login = identity_entry(&fs->identity) != NULL;
	now->grants = fs->session.grants.rows;
	if (fs->client) {
		const struct zk_client *session = client_session(fs->client);

		now->heard_ms = zk_client_last_heard(session);
		now->timeout_ms = zk_client_timeout_ms(session);
		now->last_zxid = zk_client_last_zxid(session);
	}
	return fs->cache;
}
