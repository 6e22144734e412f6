#include "replica/zab/delivery.h"

#include "replica/zab/action.h"
#include "replica/zab/digests.h"
#include "replica/zab/reconfig.h"
#include "replica/zab/zab_impl.h"
#include "src/base/number.h"

static void watch_log(struct zab *zab)
{
	struct delivery *delivery = &zab->delivery;

	if (zab->durable.logged >= zab->known || !zab->is_serving) {
		delivery->phase = DELIVERY_IN_STEP;
	} else if (delivery->phase == DELIVERY_IN_STEP) {
		delivery->phase = DELIVERY_WAITING;
		delivery->wait_end_ms = zab->now_ms + zab->config.log_wait_ms;
	} else if (zab->now_ms >= delivery->wait_end_ms) {
		delivery->phase = DELIVERY_AHEAD;
	}
}

static bool may_run_ahead(const struct zab *zab, const struct history_entry *entry)
{
	size_t ahead_size;

	if (zab->delivery.phase != DELIVERY_AHEAD)
		return false;
	if (zab_is_reconfig(zab, entry->txn) && !MUTATES(zab, ZAB_MUTATION_RECONFIG_BEFORE_LOGGED))
		return false;
	ahead_size = history_size_after(&zab->history, zab->durable.logged) -
		     history_size_after(&zab->history, entry->zxid);
	return ahead_size <= zab->config.batch_size;
}

void zab_advance(struct zab *zab)
{
	watch_log(zab);
	if (!zab->may_deliver)
		return;
	for (size_t i = history_after(&zab->history, zab->delivered); i < zab->history.count; i++) {
		const struct history_entry *entry = history_at(&zab->history, i);

		if (entry->zxid > zab->known ||
		    (entry->zxid > zab->durable.logged && !may_run_ahead(zab, entry)))
			break;
		zab_emit_txn(zab, ZAB_DELIVER, entry->zxid, entry->txn, 0);
		zab->delivered = entry->zxid;
		zab->delivery.last_ms = zab->now_ms;
		if (zab->digests.awaits_zxid)
			digests_note_delivery(zab);
		zab_activate_reconfig(zab, entry);
	}
	zab->committed = number_max(number_max(zab->committed, zab->delivered),
				    number_min(zab->known, zab->durable.logged));
}

bool delivery_is_blocked(const struct zab *zab)
{
	return zab->delivery.phase == DELIVERY_AHEAD && zab->delivered < zab->known;
}

msec_t delivery_next_tick_ms(const struct zab *zab)
{
	return zab->delivery.phase == DELIVERY_WAITING ? zab->delivery.wait_end_ms : INT64_MAX;
}
