#include "replica/zab/leader_sync.h"

#include <string.h>

#include "replica/zab/action.h"
#include "replica/zab/lead.h"
#include "replica/zab/leader_answers.h"
#include "replica/zab/quorum.h"
#include "replica/zab/zab_impl.h"
#include "src/base/mem.h"

/* ---- the queue ---- */

static struct zab_sync *first_waiting(const struct zab_syncs *syncs)
{
	return syncs->first < syncs->end ? &syncs->waiting[syncs->first] : NULL;
}

/* An entry of the link's that waits for the same things, or NULL. */
static struct zab_sync *find_equal(const struct zab_syncs *syncs, const struct zab_sync *sync)
{
	for (size_t i = syncs->end; i > syncs->first; i--) {
		struct zab_sync *other = &syncs->waiting[i - 1];

		if (other->after != sync->after || other->round != sync->round)
			return NULL;
		if (other->link == sync->link)
			return other;
	}
	return NULL;
}

static void add_waiting(struct zab_syncs *syncs, const struct zab_sync *sync)
{
	struct zab_sync *equal = find_equal(syncs, sync);

	if (equal) {
		equal->count++;
		return;
	}
	if (syncs->first > syncs->end / 2) {
		syncs->end -= syncs->first;
		memmove(syncs->waiting, syncs->waiting + syncs->first, syncs->end * sizeof(*sync));
		syncs->first = 0;
	}
	syncs->waiting = mem_grow(syncs->waiting, syncs->end, &syncs->capacity, sizeof(*sync));
	syncs->waiting[syncs->end++] = *sync;
}

static void answer_first(struct zab *zab)
{
	const struct zab_sync *sync = &zab->lead->syncs.waiting[zab->lead->syncs.first++];
	const struct zab_packet packet = zab_plain(ZAB_SYNC, 0);

	for (size_t i = 0; i < sync->count; i++) {
		if (sync->link == ZAB_LINK_NONE)
			zab_emit(zab, ZAB_RECEIVED, NULL)->packet = packet;
		else
			leader_answer(zab, sync->link, &packet);
	}
}

/* ---- rounds of PINGs ---- */

void leader_sync_ask(struct zab *zab, const struct learner *learner)
{
	const struct zab_packet ping = zab_plain(ZAB_PING, -zab->lead->syncs.asked);

	if (zab->state == ZAB_LEADING && zab->lead->syncs.asked > zab->lead->syncs.confirmed &&
	    learner->phase == LEARNER_SYNCED && !learner->is_observer)
		zab_send_packet(zab, learner->link, &ping);
}

static bool is_round_confirmed(const struct zab *zab, int64_t round)
{
	struct zab_voters voters;

	zab_voters_init(zab, &voters);
	zab_voters_add(&voters, zab->config.myid);
	leader_for_each(zab, learner)
	{
		if (!learner->is_observer && learner->confirmed >= round)
			zab_voters_add(&voters, learner->sid);
	}
	return leader_is_quorum(zab, &voters);
}

static void confirm_rounds(struct zab *zab)
{
	struct zab_syncs *syncs = &zab->lead->syncs;

	while (syncs->confirmed < syncs->asked && is_round_confirmed(zab, syncs->confirmed + 1)) {
		zab->lease.backed_ms = syncs->asked_ms[++syncs->confirmed % ZAB_ROUNDS_MAX];
		syncs->confirmed_ms = zab->now_ms;
	}
}

static void begin_round(struct zab *zab)
{
	struct zab_syncs *syncs = &zab->lead->syncs;

	if (syncs->asked - syncs->confirmed == ZAB_ROUNDS_MAX)
		return;
	syncs->asked_ms[++syncs->asked % ZAB_ROUNDS_MAX] = zab->now_ms;
	leader_for_each(zab, learner) leader_sync_ask(zab, learner);
	confirm_rounds(zab); /* a single voter needs no answer */
}

static void advance_rounds(struct zab *zab)
{
	struct zab_syncs *syncs = &zab->lead->syncs;

	confirm_rounds(zab);
	if (syncs->confirmed < syncs->asked_for_sync || !first_waiting(syncs) ||
	    syncs->waiting[syncs->end - 1].round <= syncs->asked)
		return;
	begin_round(zab);
	syncs->asked_for_sync = syncs->asked;
}

/* ---- events ---- */

static bool leads(const struct zab *zab)
{
	return !zab->is_dead && zab->state == ZAB_LEADING && zab->lead->phase == LEAD_ESTABLISHED;
}

void leader_sync_advance(struct zab *zab)
{
	const struct zab_sync *sync;

	if (!leads(zab))
		return;
	advance_rounds(zab);
	while ((sync = first_waiting(&zab->lead->syncs)) &&
	       sync->round <= zab->lead->syncs.confirmed && sync->after <= zab->known)
		answer_first(zab);
}

void leader_sync_renew(struct zab *zab)
{
	if (leads(zab))
		begin_round(zab);
}

void leader_sync_before_commit(struct zab *zab, zxid_t zxid)
{
	const struct zab_sync *sync;

	while ((sync = first_waiting(&zab->lead->syncs)) && sync->after < zxid)
		answer_first(zab);
}

bool leader_sync_is_waiting(const struct zab *zab)
{
	return first_waiting(&zab->lead->syncs);
}

void leader_sync_take_ping(struct zab *zab, struct learner *learner, zxid_t zxid)
{
	if (zxid >= -learner->confirmed || zxid < -zab->lead->syncs.asked)
		return;
	learner->confirmed = -zxid;
	leader_sync_advance(zab);
}

void zab_sync(struct zab *zab, zab_link_t link)
{
	struct zab_sync sync = {.link = link, .after = zab_appended(zab), .count = 1};

	if (!leads(zab))
		return;
	sync.round = zab->lead->syncs.asked + 1;
	add_waiting(&zab->lead->syncs, &sync);
	leader_sync_advance(zab);
}
