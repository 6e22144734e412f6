#include "replica/zab/learner_broadcast.h"

#include "replica/zab/action.h"
#include "replica/zab/delivery.h"
#include "replica/zab/digests.h"
#include "replica/zab/handover.h"
#include "replica/zab/heartbeat.h"
#include "replica/zab/leader_inform.h"
#include "replica/zab/master.h"
#include "replica/zab/storage.h"
#include "replica/zab/view_exchange.h"
#include "replica/zab/zab_impl.h"
#include "src/base/assert.h"
#include "src/base/endian.h"

enum { SUCCESSOR_SIZE = 8 };

static void send_ack(struct zab *zab, zxid_t zxid)
{
	struct zab_packet packet = zab_plain(ZAB_ACK, zxid);

	zab_send_packet(zab, zab->follow->link, &packet);
	zab->follow->acked = zxid;
}

/*
 * In order, behind the second ACK of NEWLEADER: an Apache leader takes the first ACK that comes
 * for that of NEWLEADER. Observers acknowledge no proposals. Apache's leader needs an ACK for each
 * proposal; for ours, the last one stands for all.
 */
void learner_ack(struct zab *zab)
{
	zxid_t limit = zab->durable.logged;
	bool is_early = MUTATES(zab, ZAB_MUTATION_ACK_OVERTAKES) &&
			zab->follow->phase >= FOLLOW_HISTORY && !zab->storing.is_staging;
	size_t from, to;

	if ((zab->follow->phase != FOLLOW_BROADCAST && !is_early) || zab->state == ZAB_OBSERVING)
		return;
	if (MUTATES(zab, ZAB_MUTATION_ACK_EARLY))
		limit = zab_appended(zab);
	/* A learner that has caught up no longer has all of that in memory. */
	if (zab->follow->acked < zab->history.base && zxid_counter(zab->history.base) != 0)
		send_ack(zab, zab->history.base);
	from = history_after(&zab->history, zab->follow->acked);
	to = history_after(&zab->history, limit);
	if (zab->follow->has_extensions && from < to)
		from = to - 1;
	for (size_t i = from; i < to; i++)
		send_ack(zab, history_at(&zab->history, i)->zxid);
}

/* False: it was not taken, as the link is being closed, or as we have it already. */
static bool take_txn(struct zab *zab, zxid_t zxid, struct bytes txn)
{
	zxid_t last = zab_appended(zab);
	struct blob *blob;

	if (bytes_is_null(txn)) {
		zab_leave(zab, LOG_LEVEL_WARN, "transaction 0x%llx has no data",
			  (unsigned long long)zxid);
		return false;
	}
	/*
	 * An Apache leader forwards from its decision on, but names the zxid at which its tree
	 * is when the stream begins: what came between is in both (LearnerHandler.run).
	 */
	if (zxid <= zab->follow->snapshot)
		return false;
	if (zxid == last) {
		/* A 3.9 leader does so for a request that it can't decode. */
		zab_log(zab, LOG_LEVEL_WARN,
			"the leader proposed 0x%llx twice: it may commit nothing any more",
			(unsigned long long)zxid);
		if (zab->follow->phase == FOLLOW_BROADCAST && zab->state == ZAB_FOLLOWING &&
		    zab->follow->acked == zxid)
			send_ack(zab, zxid);
		return false;
	}
	if (zxid_epoch(zxid) > zab->follow->epoch) {
		zab_leave(zab, LOG_LEVEL_ERROR, "transaction 0x%llx from the leader of epoch %u",
			  (unsigned long long)zxid, zab->follow->epoch);
		return false;
	}
	if (!history_follows(last, zxid)) {
		/* If what we have can't be continued, only a SNAP will do. */
		if (zab->follow->phase == FOLLOW_HISTORY)
			zab->has_broken_log = true;
		zab_leave(zab, LOG_LEVEL_ERROR, "transaction 0x%llx does not follow 0x%llx",
			  (unsigned long long)zxid, (unsigned long long)last);
		return false;
	}
	blob = blob_new_spooled(&zab->txns, txn);
	zab_append(zab, zxid, blob);
	blob_unref(blob);
	if (zab_is_master(zab))
		leader_check_lag(zab);
	if (MUTATES(zab, ZAB_MUTATION_ACK_EARLY))
		learner_ack(zab);
	return true;
}

static void take_commit(struct zab *zab, zxid_t zxid)
{
	zxid_t known_before = zab->known;

	/* Of a transaction that was not proposed here it would commit another one. */
	if (zxid > zab_appended(zab)) {
		zab_leave(zab, LOG_LEVEL_ERROR,
			  "COMMIT of 0x%llx, where the last PROPOSAL is 0x%llx",
			  (unsigned long long)zxid, (unsigned long long)zab_appended(zab));
		return;
	}
	if (zxid <= zab->known)
		return;
	zab->known = zxid;
	/* Only the leader of an established epoch commits in it, so its history is committed too.
	 */
	if (zab->follow->phase == FOLLOW_ACKED && zxid_epoch(zxid) == zab->follow->epoch &&
	    zab->config.version)
		zab->may_deliver = true;
	master_inform(zab, known_before);
	zab_advance(zab);
}

/* COMMITANDACTIVATE and INFORMANDACTIVATE begin with who leads by the new configuration. */
static bool take_successor(struct zab *zab, const struct zab_packet *packet)
{
	if (bytes_size(packet->data) < SUCCESSOR_SIZE) {
		zab_leave(zab, LOG_LEVEL_WARN, "%s is malformed", zab_packet_name(packet->type));
		return false;
	}
	zab->follow->named = (int64_t)endian_get_u64(packet->data.data);
	zab->follow->named_at = packet->zxid;
	if (!zab->follow->has_warned && !zab->config.may_reconfigure)
		zab_log(zab, LOG_LEVEL_WARN,
			"%s: the ensemble is being reconfigured, but not this server",
			zab_packet_name(packet->type));
	zab->follow->has_warned = true;
	return true;
}

bool learner_transaction(struct zab *zab, const struct zab_packet *packet)
{
	struct bytes data = packet->data;

	switch (packet->type) {
	case ZAB_PROPOSAL:
		(void)take_txn(zab, packet->zxid, data); /* either way nothing is left to do */
		return true;
	case ZAB_COMMITANDACTIVATE:
		if (take_successor(zab, packet))
			take_commit(zab, packet->zxid);
		return true;
	case ZAB_COMMIT:
		take_commit(zab, packet->zxid);
		return true;
	case ZAB_INFORMANDACTIVATE:
		if (!take_successor(zab, packet))
			return true;
		data = bytes_of((const uint8_t *)data.data + SUCCESSOR_SIZE,
				bytes_size(data) - SUCCESSOR_SIZE);
		break; /* what follows is an INFORM's */
	case ZAB_INFORM:
		break;
	default:
		return false;
	}
	if (zab->state == ZAB_OBSERVING && take_txn(zab, packet->zxid, data))
		take_commit(zab, packet->zxid);
	return true;
}

void learner_broadcast_packet(struct zab *zab, const struct zab_packet *packet)
{
	struct zab_action *action;

	if (learner_transaction(zab, packet))
		return;
	switch (packet->type) {
	case ZAB_PING:
		zab->follow->pinged = packet->zxid;
		zab_emit(zab, ZAB_PINGED, NULL)->link = zab->follow->link;
		digests_note_ping(zab);
		view_note_ping(zab);
		break;
	case ZAB_HEARTBEAT:
		heartbeat_take_from_leader(zab, packet->data);
		break;
	case ZAB_VIEW:
		view_take_from_leader(zab, packet->data);
		break;
	case ZAB_DIGEST_QUERY:
	case ZAB_DIGESTS:
		digests_take_from_leader(zab, packet);
		break;
	case ZAB_HANDOVER_OFFER:
	case ZAB_HANDOVER:
		handover_take_from_leader(zab, packet);
		break;
	case ZAB_SYNC:
	case ZAB_REVALIDATE:
	case ZAB_READERS:
		action = zab_emit(zab, ZAB_RECEIVED, NULL);
		action->link = zab->follow->link;
		action->sid = zab->follow->leader;
		action->packet = *packet;
		break;
	default:
		break; /* ignored, as Apache's follower does */
	}
}

void zab_pong(struct zab *zab, struct bytes table)
{
	const struct follow *follow = zab->follow;
	struct zab_packet packet;

	ASSERT(!bytes_is_null(table)); /* an Apache leader drops the connection */
	if (zab->is_dead || !follow ||
	    (follow->phase != FOLLOW_BROADCAST && !follow->owes_heartbeat))
		return;
	packet = zab_plain(ZAB_PING, follow->pinged);
	packet.data = table;
	zab_send_packet(zab, follow->link, &packet);
}
