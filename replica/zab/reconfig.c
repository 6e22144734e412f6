#include "replica/zab/reconfig.h"

#include "replica/zab/action.h"
#include "replica/zab/election_votes.h"
#include "replica/zab/lead.h"
#include "replica/zab/quorum.h"
#include "replica/zab/zab_impl.h"
#include "src/base/endian.h"
#include "src/zk/jute.h"
#include "src/zk/opcode.h"

/* A transaction's header: session, cxid, zxid, time, and behind them its type. */
enum { TYPE_AT = 28, HEADER_SIZE = 32 };

bool zab_is_reconfig(const struct zab *zab, const struct blob *txn)
{
	return zab->config.may_reconfigure && txn->size > HEADER_SIZE &&
	       endian_get_u32(txn->bytes + TYPE_AT) == ZK_OP_RECONFIG;
}

/* The text is null if the transaction is malformed. */
static struct bytes text_of(const struct blob *txn)
{
	size_t size = txn->size - HEADER_SIZE;
	struct jute_reader reader;
	struct bytes text;

	jute_reader_init(&reader, txn->bytes + HEADER_SIZE, size, size);
	(void)jute_read_ustring(&reader); /* its path is always the same */
	text = jute_read_buffer(&reader);
	return reader.error ? BYTES_NULL : text;
}

bool zab_read_reconfig(const struct blob *txn, struct members *ret_members)
{
	return members_parse(text_of(txn), ret_members) == 0;
}

/* The voters may be others from now on; the driver keeps both configurations. */
static void follow_up(struct zab *zab)
{
	election_set_members(&zab->election, &zab->committed_members, zab_last_seen(zab));
	if (zab->state == ZAB_LEADING)
		leader_for_each(zab, learner) learner->is_voter = zab_counts(zab, learner);
	(void)zab_emit(zab, ZAB_MEMBERS, NULL); /* it says all */
}

void zab_see_members(struct zab *zab, const struct members *members)
{
	if (members->version == zab->last_seen_members.version)
		return;
	members_release(&zab->last_seen_members);
	members_copy(&zab->last_seen_members, members);
	follow_up(zab);
}

void zab_refuse_unreadable(struct zab *zab, struct bytes text, zxid_t zxid)
{
	struct error why;
	zxid_t version = members_explain(text, &why);

	if (zxid != 0)
		version = zxid;
	if (zab->config.may_reconfigure && version > zab->committed_members.version)
		zab_fatal(
			zab,
			"this server can't read version %llx of the ensemble's configuration (%s), "
			"and must not vote with an older one. Upgrade it, or correct that with "
			"reconfig. If the other servers are no quorum, stop them, and start first "
			"those that have exited",
			(unsigned long long)version, why.text);
}

void zab_note_reconfig(struct zab *zab, zxid_t zxid, const struct blob *txn)
{
	struct members members;

	if (!zab_is_reconfig(zab, txn))
		return;
	if (!zab_read_reconfig(txn, &members)) {
		zab_refuse_unreadable(zab, text_of(txn), zxid);
		return;
	}
	if (members.version > zab->last_seen_members.version)
		zab_see_members(zab, &members);
	members_release(&members);
}

void zab_see_history(struct zab *zab)
{
	const struct history *history = zab_log_of(zab);

	for (size_t i = history->count; zab->config.may_reconfigure && i > 0; i--) {
		const struct history_entry *entry = history_at(history, i - 1);

		if (!zab_is_reconfig(zab, entry->txn))
			continue;
		zab_note_reconfig(zab, entry->zxid, entry->txn);
		return;
	}
}

/* ---- what follows from a committed one ---- */

static void follow_by(struct zab *zab, int64_t successor)
{
	int64_t leader = zab->vote.leader; /* not its master, if it is an observer */

	if (successor != ZAB_NOBODY && successor != leader) {
		zab->looking.appointed = successor;
		zab_leave(zab, LOG_LEVEL_INFO,
			  "server %lld leads, according to the new configuration",
			  (long long)successor);
	} else if (zab_learner_role(zab) != zab->state) {
		zab->looking.appointed = leader;
		zab_leave(zab, LOG_LEVEL_INFO,
			  "this server has a different role in the new configuration");
	} else if (!members_is_voter(&zab->committed_members, leader)) {
		zab_leave(zab, LOG_LEVEL_INFO,
			  "server %lld no longer leads, according to the new configuration",
			  (long long)leader);
	}
}

void zab_activate_members(struct zab *zab, const struct members *members, int64_t successor)
{
	bool is_other = !members_equal(members, &zab->committed_members);

	/* Of two with one version the leader's counts: one that was removed, say, has been started
	 * as an observer. */
	if (members->version < zab->committed_members.version ||
	    (members->version == zab->committed_members.version && !is_other) ||
	    members_is_stripped(members, &zab->committed_members))
		return;
	if (zab->state == ZAB_LEADING) {
		members_release(&zab->lead->former_members);
		members_copy(&zab->lead->former_members, &zab->committed_members);
		zab->lead->former_until = zab->lead->proposed;
	}
	members_release(&zab->committed_members);
	members_copy(&zab->committed_members, members);
	if (!zab_last_seen(zab)) {
		members_release(&zab->last_seen_members);
		members_copy(&zab->last_seen_members, members);
	}
	zab_set_voter_sets(zab, &zab->storing.voter_sets);
	follow_up(zab);
	if (!is_other)
		return;
	zab->misdirection.is_reconfigured = true;
	zab_log(zab, LOG_LEVEL_INFO, "the ensemble's configuration is version %llx: %zu voters",
		(unsigned long long)members->version, members_voter_count(members));
	if (zab->follow)
		follow_by(zab, successor);
}

void zab_activate_reconfig(struct zab *zab, const struct history_entry *entry)
{
	const struct follow *follow = zab->follow;
	bool is_named = follow && follow->named_at == entry->zxid;
	struct members members;

	if (!zab_is_reconfig(zab, entry->txn) || !zab_read_reconfig(entry->txn, &members))
		return;
	zab_activate_members(zab, &members, is_named ? follow->named : ZAB_NOBODY);
	members_release(&members);
}

/* ---- one that others have ---- */

static void adopt_newer(struct zab *zab, const struct members *members)
{
	if (zab->state != ZAB_LOOKING || members->version <= zab->committed_members.version ||
	    members->version < zab->config.members_floor)
		return;
	zab_activate_members(zab, members, ZAB_NOBODY);
	zab->looking.is_electing = false; /* it begins anew, with these voters */
}

/* /zookeeper/config can change without a transaction only while the server has no role. */
static void adopt_fuller(struct zab *zab, int64_t sid, const struct members *members)
{
	if (zab->state != ZAB_LOOKING)
		zab_leave(zab, LOG_LEVEL_INFO,
			  "the lines of server %lld have TLS ports that this server's copy lacks",
			  (long long)sid);
	zab_activate_members(zab, members, ZAB_NOBODY);
}

void zab_adopt_members(struct zab *zab, int64_t sid, struct bytes bytes)
{
	const struct election_peer *peer = election_find_peer(&zab->election, sid);
	const struct members *own = &zab->committed_members;
	bool is_member = members_find(own, sid) != NULL;
	struct notification notification;
	struct members members;

	if (!zab->config.may_reconfigure || (peer && peer->is_stranger) ||
	    notification_read(bytes, &notification) < 0 ||
	    bytes_equal(notification.config, bytes_of(own->text, own->text_size)))
		return;
	if (members_parse(notification.config, &members) < 0) {
		if (is_member && zab->state == ZAB_LOOKING)
			zab_refuse_unreadable(zab, notification.config, 0);
		return;
	}
	if (is_member && members_is_stripped(own, &members))
		adopt_fuller(zab, sid, &members);
	else if (zab->election.heard_version > own->version)
		adopt_newer(zab, &members);
	members_release(&members);
}

zxid_t zab_told_version(const struct zab *zab)
{
	const struct election_peer *leader =
		election_find_peer(&zab->election, zab->follow->leader);
	zxid_t version = zab->committed_members.version;

	return leader && leader->has_same_members && leader->config_version < version
		       ? leader->config_version
		       : version;
}

/* ---- a leader's ---- */

/* The configuration's files outlive the data, which may have been replaced with older data. */
uint32_t zab_members_epoch(const struct zab *zab)
{
	zxid_t version = zab_newest_members(zab)->version;

	if (zab->config.members_floor > version)
		version = zab->config.members_floor;
	return zab->config.may_reconfigure && version > 0 ? zxid_epoch(version - 1) : 0;
}

void zab_begin_members(struct zab *zab)
{
	struct members members;
	struct buf text;
	int error;

	if (!zab->config.may_reconfigure || zab_newest_members(zab)->version != 0)
		return;
	buf_init(&text, (size_t)2 * MEMBERS_TEXT_SIZE_MAX);
	members_write(&zab->committed_members, zxid_make(zab->lead->epoch, 0), &text);
	error = members_parse(buf_bytes(&text), &members);
	buf_release(&text);
	if (error < 0)
		return; /* a text that is almost too long becomes too long by its version */
	zab_see_members(zab, &members);
	members_release(&members);
}

int64_t zab_successor_by(const struct zab *zab, const struct members *members)
{
	int64_t best = zab->config.myid;
	zxid_t acked = -1;

	if (members_has_at_same_place(members, &zab->committed_members, best))
		return best;
	leader_for_each(zab, learner)
	{
		if (learner->phase != LEARNER_SYNCED || learner->acked <= acked ||
		    !members_is_voter(members, learner->sid))
			continue;
		best = learner->sid;
		acked = learner->acked;
	}
	return best;
}

bool zab_is_synced_quorum(const struct zab *zab, const struct members *members)
{
	struct zab_voters voters;

	zab_voters_init(zab, &voters);
	zab_voters_add(&voters, zab->config.myid);
	leader_for_each(zab, learner)
	{
		if (learner->phase == LEARNER_SYNCED && !learner->feed.is_behind &&
		    !learner->is_observer)
			zab_voters_add(&voters, learner->sid);
	}
	return zab_voters_are_quorum_of(&voters, members);
}
