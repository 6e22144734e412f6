#include "replica/zab/memory.h"

#include "replica/zab/contacts.h"
#include "replica/zab/lead.h"
#include "replica/zab/quorum.h"
#include "replica/zab/zab_impl.h"
#include "src/base/number.h"

enum {
	SHORT_SHARE = 8,
	GAIN_SHARE = 4,
	GROWTH_SHARE = 32,
	BRIEF_REST_MS = 10000,
	LONG_REST_MS = 3600 * 1000
};

typedef int64_t limit_fn(const struct ensemble_capacity *capacity);

static int64_t bulk_limit(const struct ensemble_capacity *capacity)
{
	return capacity->size_max > 0 ? capacity->bulk_size_max : INT64_MAX;
}

static int64_t last_limit(const struct ensemble_capacity *capacity)
{
	return capacity->size_max > 0 ? capacity->size_max : INT64_MAX;
}

/* Return 0 for a learner that can't be part of a quorum. */
static int64_t limit_of(const struct zab *zab, const struct learner *learner, limit_fn *limit)
{
	if (learner->is_observer || learner->phase < LEARNER_SYNCING)
		return 0;
	/* After a reconnect, the last report applies until a new one arrives. */
	return learner->has_extensions ? limit(&contacts_get(zab, learner->sid)->checkup.capacity)
				       : INT64_MAX;
}

static bool quorum_can_hold(const struct zab *zab, int64_t size, int64_t own_size, limit_fn *limit)
{
	struct zab_voters voters;

	zab_voters_init(zab, &voters);
	if (own_size >= size)
		zab_voters_add(&voters, zab->config.myid);
	leader_for_each(zab, learner)
	{
		if (limit_of(zab, learner, limit) >= size)
			zab_voters_add(&voters, learner->sid);
	}
	return zab_is_quorum(zab, &voters);
}

static int64_t shared_limit(const struct zab *zab, int64_t own_size, limit_fn *limit)
{
	int64_t best = 0;

	if (quorum_can_hold(zab, own_size, own_size, limit))
		return own_size;
	leader_for_each(zab, learner)
	{
		int64_t size = limit_of(zab, learner, limit);

		if (size > best && quorum_can_hold(zab, size, own_size, limit))
			best = size;
	}
	return best > 0 ? best : own_size;
}

struct ensemble_capacity zab_shared_capacity(const struct zab *zab, struct ensemble_capacity own)
{
	struct ensemble_capacity shared;

	if (zab->state != ZAB_LEADING)
		return own;
	shared.bulk_size_max = shared_limit(zab, bulk_limit(&own), bulk_limit);
	shared.size_max = shared_limit(zab, last_limit(&own), last_limit);
	return shared.size_max == INT64_MAX ? own : shared;
}

/* ---- the handover ---- */

void zab_set_tree_size(struct zab *zab, int64_t tree_size)
{
	zab->tree_size = tree_size;
}

static int64_t with_gain(int64_t size)
{
	return size + size / GAIN_SHARE;
}

static int64_t relief_size(const struct zab *zab)
{
	return number_max(with_gain(zab->view.checkup.capacity.bulk_size_max),
			  zab->tree_size + zab->tree_size / GROWTH_SHARE);
}

bool memory_needs_relief(const struct zab *zab)
{
	int64_t own_size = bulk_limit(&zab->view.checkup.capacity);

	return zab->tree_size >= own_size - own_size / SHORT_SHARE &&
	       quorum_can_hold(zab, relief_size(zab), own_size, bulk_limit);
}

/* A member that reports no capacity may have any amount of memory, so it is not chosen. */
bool memory_can_relieve(const struct zab *zab, const struct learner *learner)
{
	const struct contact *contact = contacts_get(zab, learner->sid);
	bool rests = zab->now_ms < contact->memory_rest_ms &&
		     contact->name.process_id == contact->resting_process;

	return !rests && contact->checkup.capacity.bulk_size_max >= relief_size(zab);
}

void memory_skip(struct zab *zab, int64_t sid, msec_t duration_ms)
{
	struct contact *contact = contacts_edit(zab, sid);

	if (!contact)
		return;
	contact->memory_rest_ms = zab->now_ms + duration_ms;
	contact->resting_process = contact->name.process_id;
}

void memory_note_handover(struct zab *zab, int64_t leader)
{
	int64_t size = bulk_limit(&contacts_get(zab, leader)->checkup.capacity);

	memory_skip(zab, leader, size < with_gain(zab->tree_size) ? LONG_REST_MS : BRIEF_REST_MS);
}

/* ---- the history ---- */

void zab_limit_history(struct zab *zab, size_t size_max)
{
	size_t configured = zab->config.history_size_max;

	zab->history_cut_size = size_max < configured ? configured - size_max : 0;
}
