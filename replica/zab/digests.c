#include "replica/zab/digests.h"

#include "replica/zab/action.h"
#include "replica/zab/dispute.h"
#include "replica/zab/lead.h"
#include "replica/zab/leader_catch_up.h"
#include "replica/zab/patience.h"
#include "replica/zab/quorum.h"
#include "replica/zab/suspect.h"
#include "replica/zab/view_exchange.h"
#include "replica/zab/zab_impl.h"
#include "src/zk/jute.h"

enum { REPORT_SIZE = 40 };

/* A contradiction can come and go with each transaction, so only a ping stores its end. */
void digests_note_ping(struct zab *zab)
{
	zab->digests.is_due = true;
	if (zab->dispute.is_contradicted != zab->dispute.is_contradiction_stored)
		zab->storing.has_new_mark = true;
}

/* ---- reports ---- */

static void add_report(struct digests *digests, struct digest_report report)
{
	size_t at = 0;

	while (at < digests->report_count && digests->reports[at].sid != report.sid)
		at++;
	if (at == MEMBERS_MAX)
		return;
	digests->reports[at] = report;
	if (at == digests->report_count)
		digests->report_count++;
}

static struct digest_report read_report(struct jute_reader *reader)
{
	struct digest_report report;

	report.sid = jute_read_long(reader);
	report.digest = (uint64_t)jute_read_long(reader);
	report.base = jute_read_long(reader);
	report.disputed_since = jute_read_long(reader);
	report.opponent = jute_read_long(reader);
	return report;
}

/* False: the packet has no report for the current round. */
static bool open_reports(const struct digests *digests, const struct zab_packet *packet,
			 struct jute_reader *ret_reader)
{
	size_t size = bytes_size(packet->data);

	jute_reader_init(ret_reader, packet->data.data, size, size);
	return digests->is_open && packet->zxid == digests->zxid && size >= REPORT_SIZE &&
	       size <= (size_t)MEMBERS_MAX * REPORT_SIZE;
}

static bool takes_part(const struct learner *learner)
{
	return learner->phase == LEARNER_SYNCED && learner->has_extensions &&
	       !learner->feed.is_behind;
}

static void send_to_learners(struct zab *zab, const struct zab_packet *packet)
{
	leader_for_each(zab, learner)
	{
		if (takes_part(learner))
			zab_send_packet(zab, learner->link, packet);
	}
}

static void send_reports(struct zab *zab, const struct digest_report *reports, size_t count)
{
	struct zab_packet packet = zab_plain(ZAB_DIGESTS, zab->digests.zxid);
	struct buf data;

	buf_init(&data, count * REPORT_SIZE);
	for (size_t i = 0; i < count; i++) {
		jute_write_long(&data, reports[i].sid);
		jute_write_long(&data, (int64_t)reports[i].digest);
		jute_write_long(&data, reports[i].base);
		jute_write_long(&data, reports[i].disputed_since);
		jute_write_long(&data, reports[i].opponent);
	}
	packet.data = buf_bytes(&data);
	if (zab->state == ZAB_LEADING)
		send_to_learners(zab, &packet);
	else
		zab_send_packet(zab, zab->follow->link, &packet);
	buf_release(&data);
}

/* ---- the verdict ---- */

/* Unless since is 0, voters count only with an older snapshot. */
static bool has_quorum(const struct zab *zab, uint64_t digest, zxid_t since)
{
	struct zab_voters voters;

	zab_voters_init(zab, &voters);
	for (size_t i = 0; i < zab->digests.report_count; i++) {
		const struct digest_report *report = &zab->digests.reports[i];

		if (report->digest == digest && (since == 0 || report->base < since))
			zab_voters_add(&voters, report->sid);
	}
	return zab_is_quorum(zab, &voters);
}

static bool has_any_quorum(const struct zab *zab, zxid_t since)
{
	for (size_t i = 0; i < zab->digests.report_count; i++)
		if (has_quorum(zab, zab->digests.reports[i].digest, since))
			return true;
	return false;
}

/* A voter whose digest is not this server's, the leader if possible; or ZAB_NOBODY. */
static int64_t find_opponent(const struct zab *zab)
{
	int64_t sid = ZAB_NOBODY;

	for (size_t i = 0; i < zab->digests.report_count && sid != zab->vote.leader; i++) {
		const struct digest_report *report = &zab->digests.reports[i];

		if (report->digest != zab->digests.own &&
		    (report->sid > sid || report->sid == zab->vote.leader))
			sid = report->sid;
	}
	return sid;
}

/* The absence of the other party settles nothing, unless it has been removed. */
static bool has_opponent_yielded(const struct zab *zab)
{
	int64_t sid = zab->dispute.opponent;
	const struct learner *learner = leader_find_server(zab, sid);

	for (size_t i = 0; i < zab->digests.report_count; i++)
		if (zab->digests.reports[i].sid == sid)
			return zab->digests.reports[i].digest == zab->digests.own;
	return !zab_is_voter(zab, sid) ||
	       (learner && learner->has_snapshot && learner->phase == LEARNER_SYNCED);
}

static void inherit_dispute(struct zab *zab)
{
	const struct digests *digests = &zab->digests;

	for (size_t i = 0; i < digests->report_count && zab->dispute.since == 0; i++) {
		const struct digest_report *report = &digests->reports[i];

		if (report->digest == digests->own && report->disputed_since > 0 &&
		    zab->durable.base >= report->disputed_since &&
		    report->opponent != zab->config.myid)
			dispute_store(zab, report->disputed_since, report->opponent);
	}
}

static void confirm(struct zab *zab)
{
	struct digests *digests = &zab->digests;

	if (zab_has_diverged(zab))
		zab_log(zab, LOG_LEVEL_INFO, "a quorum has confirmed this server's tree at 0x%llx",
			(unsigned long long)digests->zxid);
	zab->dispute.is_contradicted = zab->dispute.is_on_probation = false;
	dispute_store(zab, 0, 0);
	if (find_opponent(zab) == zab->vote.leader)
		zab->dispute.ignored_epoch = zab->durable.current_epoch;
}

static void dispute(struct zab *zab)
{
	struct digests *digests = &zab->digests;

	if (!zab->dispute.is_disputed)
		zab_log(zab, LOG_LEVEL_WARN,
			"digest mismatch: the tree at 0x%llx differs from that of server %lld, and "
			"it is not known which is right. " ZAB_WRONG_TREE_ADVICE,
			(unsigned long long)digests->zxid, (long long)find_opponent(zab));
	dispute_store(zab, zab->dispute.since ? zab->dispute.since : digests->zxid,
		      find_opponent(zab));
}

static void judge(struct zab *zab)
{
	struct digests *digests = &zab->digests;
	bool is_opposed = find_opponent(zab) != ZAB_NOBODY;
	bool did_differ = zab_has_diverged(zab);

	digests->is_open = false;
	zab->dispute.is_disputed = zab->dispute.since != 0;
	inherit_dispute(zab);
	if (!is_opposed && has_opponent_yielded(zab))
		dispute_store(zab, 0, 0);
	if (has_quorum(zab, digests->own, zab->dispute.since))
		confirm(zab);
	else if (!zab->dispute.is_on_probation && has_any_quorum(zab, zab->dispute.since))
		suspect_begin(zab, "a quorum agrees on another tree", digests->zxid);
	else if (is_opposed)
		dispute(zab);
	if (zab_has_diverged(zab) != did_differ)
		view_note_own_state(zab);
}

/* ---- every member ---- */

static void begin_round(struct zab *zab, zxid_t zxid)
{
	struct digests *digests = &zab->digests;

	digests->zxid = zxid;
	digests->began_ms = zab->now_ms;
	digests->is_open = digests->awaits_zxid = true;
	digests->is_due = digests->has_own = false;
	digests->report_count = 0;
	digests_note_delivery(zab);
}

void digests_note_delivery(struct zab *zab)
{
	zab->digests.awaits_zxid = zab->delivered < zab->digests.zxid;
	if (zab->delivered == zab->digests.zxid)
		zab_emit(zab, ZAB_MEASURE_TREE, NULL)->zxid = zab->delivered;
}

void digests_take_own(struct zab *zab, zxid_t zxid, uint64_t digest)
{
	const struct digest_report own = {zab->config.myid, digest, zab->durable.base,
					  zab->dispute.since, zab->dispute.opponent};
	struct digests *digests = &zab->digests;

	if (!digests->is_open || zxid != digests->zxid)
		return;
	digests->own = digest;
	digests->has_own = true;
	if (zab->state == ZAB_LEADING)
		add_report(digests, own);
	else if (digests->report_count > 0)
		judge(zab);
	else if (zab->state == ZAB_FOLLOWING)
		send_reports(zab, &own, 1);
}

void zab_set_contradicted(struct zab *zab, zxid_t zxid)
{
	bool is_contradicted = zxid != 0 && zxid_epoch(zxid) != zab->dispute.ignored_epoch;

	if (is_contradicted == zab->dispute.is_contradicted)
		return;
	zab->dispute.is_contradicted = is_contradicted;
	if (is_contradicted && !zab->dispute.is_contradiction_stored)
		zab->storing.has_new_mark = true;
	view_note_own_state(zab);
}

void digests_note_role(struct zab *zab)
{
	zab->digests.is_open = zab->digests.awaits_zxid = false;
	/* The new leader may begin no round that would end the dispute. */
	if (zab->is_serving && zab->state != ZAB_LEADING)
		zab->dispute.is_disputed = false;
}

/* ---- a learner ---- */

void digests_take_from_leader(struct zab *zab, const struct zab_packet *packet)
{
	struct jute_reader reader;

	if (!zab->config.compares_trees)
		return;
	if (zab_is_master(zab))
		send_to_learners(zab, packet);
	if (packet->type == ZAB_DIGEST_QUERY) {
		begin_round(zab, packet->zxid);
	} else if (open_reports(&zab->digests, packet, &reader)) {
		while (jute_left(&reader) >= REPORT_SIZE)
			add_report(&zab->digests, read_report(&reader));
		if (zab->digests.has_own)
			judge(zab);
	}
}

/* ---- the leader ---- */

void digests_take_from_learner(struct zab *zab, struct learner *learner,
			       const struct zab_packet *packet)
{
	struct digest_report report;
	struct jute_reader reader;

	if (!learner->owes_digest || !open_reports(&zab->digests, packet, &reader))
		return;
	report = read_report(&reader);
	report.sid = learner->sid;
	add_report(&zab->digests, report);
	learner->owes_digest = false;
}

static bool is_round_over(const struct zab *zab)
{
	const struct digests *digests = &zab->digests;

	leader_for_each(zab, learner)
	{
		if (learner->owes_digest)
			return digests->is_due &&
			       (zab->now_ms - digests->began_ms > view_patience_ms(zab) ||
				has_any_quorum(zab, 0));
	}
	return true;
}

bool digests_advance(struct zab *zab)
{
	struct digests *digests = &zab->digests;
	struct zab_packet query;

	if (digests->is_open && digests->has_own && is_round_over(zab)) {
		send_reports(zab, digests->reports, digests->report_count);
		judge(zab);
		leader_review_snapshots(zab);
		return true;
	}
	if (digests->is_open || !digests->is_due || !zab->config.compares_trees ||
	    zab_appended(zab) == 0)
		return false;
	query = zab_plain(ZAB_DIGEST_QUERY, zab_appended(zab));
	send_to_learners(zab, &query);
	leader_for_each(zab, learner)
	{
		learner->owes_digest = takes_part(learner) && learner->is_voter;
	}
	begin_round(zab, query.zxid);
	return true;
}
