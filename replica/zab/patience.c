#include "replica/zab/patience.h"

#include "replica/zab/candidacy.h"
#include "replica/zab/zab_impl.h"

/* Apache's followers connect within a second after an election. */
enum { LONELY_TICKS = 2, LONELY_MS_MIN = 1000 };

/* Three pings; but with a short tick, a busy machine must not look like a frozen one. */
enum { PATIENCE_PINGS = 3, PATIENCE_MS_MIN = 1500 };

msec_t zab_init_limit_ms(const struct zab *zab)
{
	return zab->config.init_limit * zab->config.tick_ms;
}

msec_t zab_sync_limit_ms(const struct zab *zab)
{
	return zab->config.sync_limit * zab->config.tick_ms;
}

msec_t view_patience_ms(const struct zab *zab)
{
	msec_t patience_ms = PATIENCE_PINGS * zab->config.tick_ms / 2;

	return patience_ms > PATIENCE_MS_MIN ? patience_ms : PATIENCE_MS_MIN;
}

msec_t leader_lonely_limit_ms(const struct zab *zab)
{
	msec_t limit_ms = LONELY_TICKS * zab->config.tick_ms;

	if (zab->config.followers_wait_ms > 0)
		return zab->config.followers_wait_ms;
	return limit_ms > LONELY_MS_MIN ? limit_ms : LONELY_MS_MIN;
}

/* Followers that make claims connect at once, however long a tick is. */
msec_t leader_first_lonely_limit_ms(const struct zab *zab)
{
	const struct election *election = &zab->election;

	for (size_t i = 0; i < election->peer_count; i++)
		if (election->peers[i].received.is_present && !election->peers[i].disk.is_claimed)
			return leader_lonely_limit_ms(zab);
	if (zab->config.followers_wait_ms > 0 || election->own.peer_epoch == 0)
		return leader_lonely_limit_ms(zab);
	return candidacy_patience_ms(&election->candidacy);
}

/* An attempt that ends quickly ends for another reason: a voter left, or knew more. */
bool leader_was_cut_off(const struct zab *zab)
{
	msec_t lasted_ms = zab->now_ms - zab->lead->began_ms;

	if (zab->lead->phase == LEAD_ESTABLISHED)
		return zab->lead->silence_ms == zab->now_ms;
	return lasted_ms >= CANDIDACY_PATIENCE_MS_MIN / 2 ||
	       lasted_ms >= zab_init_limit_ms(zab) / 2 || zab->now_ms >= zab->lead->lonely_until_ms;
}

/* The others have given this leader up by now, if it has lost its quorum: it checks at once. */
void leader_note_silence(struct zab *zab, const struct learner *learner)
{
	bool is_overdue = zab->now_ms >= learner->deadline_ms ||
			  (learner->watched != 0 && zab->now_ms >= learner->watched_until_ms);

	if (learner->is_voter && is_overdue && !zab_is_master(zab))
		zab->lead->silence_ms = zab->lead->check_at_ms = zab->now_ms;
}
