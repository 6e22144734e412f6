/*
 * Disks of another ensemble: an old one that comes back to servers that were begun anew,
 * a standalone's data beside that of others. Nothing here decides which is right; the
 * operator is told, on both sides, what to do with the one that is to be given up.
 */
#include <inttypes.h>
#include <stdlib.h>

#include "replica/zab/election_votes.h"
#include "replica/zab/formation.h"
#include "replica/zab/zab_impl.h"
#include "src/base/mem.h"

/* An election that others can't decide is explained after a while, and then each minute. */
enum { EXPLAIN_AFTER_MS = 3000, EXPLAIN_EVERY_MS = 60000 };

#define WAY_OUT "stop it, move zkfs-1 in its dataDir (and dataLogDir) away, and start it again"

/* ---- who is one ---- */

static struct zab_stranger *find(const struct zab *zab, int64_t sid)
{
	for (size_t i = 0; i < zab->stranger_count; i++)
		if (zab->strangers[i].sid == sid)
			return &zab->strangers[i];
	return NULL;
}

static void remember(struct zab *zab, const struct zab_stranger *stranger)
{
	struct zab_stranger *known = find(zab, stranger->sid);

	if (!known) {
		zab->strangers = mem_realloc(zab->strangers,
					     (zab->stranger_count + 1) * sizeof(*zab->strangers));
		known = &zab->strangers[zab->stranger_count++];
	}
	*known = *stranger;
}

static void forget(struct zab *zab, int64_t sid)
{
	struct zab_stranger *known = find(zab, sid);

	if (known)
		*known = zab->strangers[--zab->stranger_count];
}

/* ---- marks ---- */

static bool find_mark(const struct zab *zab, zxid_t zxid, struct mark *ret_mark)
{
	const struct mark *mark = marks_find(&zab->marks, zxid);
	size_t after = history_after(&zab->history, zxid);
	const struct history_entry *entry = after > 0 ? history_at(&zab->history, after - 1) : NULL;

	if (entry && entry->zxid == zxid)
		*ret_mark = mark_of(zxid, entry->txn);
	else if (mark)
		*ret_mark = *mark;
	else
		return false;
	return true;
}

enum marks_relation zab_compare_mark(const struct zab *zab, const struct mark *mark)
{
	struct mark own;

	if (!find_mark(zab, mark->zxid, &own))
		return MARKS_UNKNOWN;
	return own.hash == mark->hash ? MARKS_SAME : MARKS_DIFFER;
}

/*
 * Where what was written alone ends, and who has that goes on from, stays known. The last
 * transaction of any other leader tells nothing later, but as the base of this server's log: nobody
 * else may know it.
 */
static bool is_lasting(const struct zab *zab, const struct election_disk *leader,
		       const struct mark *mark)
{
	return mark->zxid != leader->logged || zxid_counter(mark->zxid) == 1 ||
	       zab_is_alone(leader->standing) ||
	       (zab->is_staging && mark->zxid == zab->staged.base);
}

bool zab_has_our_end(const struct zab *zab, const struct election_disk *disk)
{
	const struct mark *end = marks_find(&disk->marks, zab->logged);

	return end && zab_compare_mark(zab, end) == MARKS_SAME;
}

/*
 * Without a log, as after an import, the tree tells who has the same data. Where others have a log
 * of that, it seems to be another; but nothing could show that it is not.
 */
void zab_mark_end(struct zab *zab)
{
	struct mark end = {.zxid = zab->tree, .hash = zab->digest};

	if (find_mark(zab, zab->logged, &end) || (zab->logged == zab->tree && zab->digest != 0))
		marks_add(&zab->marks, &end);
}

void zab_take_over_marks(struct zab *zab, int64_t leader)
{
	const struct election_peer *peer = election_find_peer(&zab->election, leader);
	bool is_claimed = peer && peer->disk.is_claimed;
	struct marks marks = {0};

	/* What a SNAP replaces was a member's, and so of this history; or it was not. */
	if (!zab->is_staging || (zab->standing == ZAB_MEMBER && !is_claimed))
		marks = zab->marks;
	for (size_t i = 0; is_claimed && i < peer->disk.marks.count; i++) {
		const struct mark *mark = &peer->disk.marks.marks[i];

		if (is_lasting(zab, &peer->disk, mark) && mark->zxid <= zab_appended(zab))
			marks_add(&marks, mark);
	}
	for (size_t i = 0; zab->is_staging && i < zab->staged.count; i++) {
		const struct history_entry *entry = history_at(&zab->staged, i);
		struct mark mark = mark_of(entry->zxid, entry->txn);

		if (zxid_counter(entry->zxid) == 1)
			marks_add(&marks, &mark);
	}
	zab->marks = marks;
}

void zab_store_marks(struct zab *zab)
{
	bool is_established =
		zab->state == ZAB_LEADING
			? zab->lead.phase == LEAD_ESTABLISHED
			: zab->state != ZAB_LOOKING && zab->follow.phase == FOLLOW_BROADCAST;

	if (zab->has_new_mark && is_established && zab->pending_count == 0)
		zab_set_epochs(zab, zab->accepted_epoch, zab->current_epoch, zab->standing);
}

/* ---- what this server says ---- */

static enum claim_part part_of(const struct election *election)
{
	if (election->right == ELECTION_BEGINS)
		return CLAIM_BEGINS;
	return election->waits_for_data && !election->may_bootstrap ? CLAIM_WAITS : CLAIM_FORMS;
}

void zab_write_claim(const struct zab *zab, int64_t sid, struct buf *buf)
{
	const struct zab_stranger *stranger = find(zab, sid);
	const struct election_peer *peer = election_find_peer(&zab->election, sid);
	struct claim claim = {
		.standing = zab->standing,
		.part = part_of(&zab->election),
		.accepted_epoch = zab->accepted_epoch,
		.current_epoch = zab->current_epoch,
		.logged = zab->standing == ZAB_EMPTY ? 0 : zab->logged,
	};
	struct mark own;

	if (zab->standing != ZAB_EMPTY) {
		claim.marks = zab->marks;
		if (find_mark(zab, zab->logged, &own))
			marks_add(&claim.marks, &own);
	}
	/* What tells the two apart, so that the other side sees it, too; or that they are one. */
	if (stranger && find_mark(zab, stranger->mark.zxid, &own))
		marks_add(&claim.marks, &own);
	if (peer && zab_is_alone(peer->disk.standing) && find_mark(zab, peer->disk.logged, &own))
		marks_add(&claim.marks, &own);
	claim_write(buf, &claim);
}

/* ---- what others say ---- */

bool zab_is_alone(enum zab_standing standing)
{
	return standing == ZAB_ALONE || standing == ZAB_FORMING;
}

static bool claims(const struct claim *claim, const struct mark *mark)
{
	const struct mark *claimed = marks_find(&claim->marks, mark->zxid);

	return claimed && claimed->hash == mark->hash;
}

/*
 * False: nothing tells them apart. A copy is replaced by whatever history its ensemble has. Two
 * servers that have written alone are one history only if that can be seen.
 */
static bool is_other_history(const struct zab *zab, const struct claim *claim,
			     struct mark *ret_mark)
{
	bool is_same = false;

	if (zab->standing == ZAB_COPY || claim->standing == ZAB_COPY ||
	    zab->standing == ZAB_EMPTY || claim->standing == ZAB_EMPTY)
		return false;
	for (size_t i = 0; i < claim->marks.count; i++) {
		const struct mark *mark = &claim->marks.marks[i];
		enum marks_relation relation = zab_compare_mark(zab, mark);

		is_same = is_same || relation == MARKS_SAME;
		if (relation != MARKS_DIFFER)
			continue;
		*ret_mark = *mark;
		return true;
	}
	*ret_mark = (struct mark){0};
	return zab_is_alone(zab->standing) && zab_is_alone(claim->standing) && !is_same;
}

bool zab_judge(void *data, int64_t sid, const struct claim *claim)
{
	struct zab *zab = data;
	const struct zab_stranger *known = find(zab, sid);
	struct zab_stranger stranger = {.sid = sid};

	if (MUTATES(zab, ZAB_MUTATION_IGNORE_MARKS))
		return false;
	if (!is_other_history(zab, claim, &stranger.mark)) {
		/* What told them apart may be gone from memory; or the own history was replaced. */
		if (known && known->mark.zxid != 0 && claims(claim, &known->mark) &&
		    zab_compare_mark(zab, &known->mark) != MARKS_SAME)
			return true;
		if (known && !(known->is_kept_out && known->its_epoch == claim->current_epoch))
			forget(zab, sid);
		return false;
	}
	if (known && !known->is_kept_out)
		return true;
	remember(zab, &stranger);
	if (stranger.mark.zxid != 0)
		zab_log(zab, LOG_LEVEL_WARN,
			"server %lld has another history than this server: 0x%llx is another "
			"transaction there. Neither follows the other or counts its votes. The one "
			"whose data is to be given up: " WAY_OUT,
			(long long)sid, (unsigned long long)stranger.mark.zxid);
	else
		zab_log(zab, LOG_LEVEL_WARN,
			"server %lld has data that was written without an ensemble, as this server "
			"has, and nothing shows that it is the same. The one whose data is to be "
			"given up: " WAY_OUT,
			(long long)sid);
	return true;
}

void zab_keep_out(struct zab *zab, int64_t sid)
{
	const struct zab_stranger *known = find(zab, sid);
	const struct election_disk *disk = &election_find_peer(&zab->election, sid)->disk;
	struct zab_stranger stranger = {
		.sid = sid,
		.is_kept_out = true,
		.its_epoch = disk->current_epoch,
	};

	if (known && known->is_kept_out && known->its_epoch == stranger.its_epoch)
		return;
	remember(zab, &stranger);
	if (zab_is_alone(disk->standing))
		zab_log(zab, LOG_LEVEL_WARN,
			"server %lld has data that it wrote without an ensemble, and that this one "
			"doesn't have: it stays out. To let it in without that data: " WAY_OUT,
			(long long)sid);
	else
		zab_log(zab, LOG_LEVEL_WARN,
			"server %lld has data of epoch %lld, which this ensemble, in epoch %u, "
			"never had: it stays out. To let it in without that data: " WAY_OUT,
			(long long)sid, (long long)disk->current_epoch, zab->lead.epoch);
}

/* ---- an election that does not end ---- */

static bool is_time_to_say(struct zab *zab, const char *obstacle)
{
	if (!obstacle ||
	    (obstacle == zab->obstacle && zab->now_ms < zab->said_waiting_ms + EXPLAIN_EVERY_MS))
		return false;
	zab->obstacle = obstacle;
	zab->said_waiting_ms = zab->now_ms;
	return true;
}

/* Only who was told to begin an ensemble has to say why it doesn't. */
static void explain_empty(struct zab *zab)
{
	int64_t sid;

	if (!zab->election.may_bootstrap || !formation_waits_for_data(&zab->election, &sid) ||
	    !is_time_to_say(zab, "data"))
		return;
	zab_log(zab, LOG_LEVEL_WARN,
		"doesn't begin a new ensemble, though it was told to: server %lld has data for it, "
		"and all voters have to be there. To begin without that data: stop that server, "
		"and start this one again",
		(long long)sid);
}

static const struct election_peer *find_misconfigured(const struct election *election)
{
	for (size_t i = 0; i < election->peer_count; i++)
		if (election->peers[i].has_odd_voter)
			return &election->peers[i];
	return NULL;
}

/* New servers wait for all voters, and each for those of its own configuration. */
static void explain_other_voters(struct zab *zab, const struct election_peer *peer)
{
	bool is_ours = members_is_voter(zab->election.committed, peer->odd_voter);

	if (!is_time_to_say(zab, "voters"))
		return;
	zab_log(zab, LOG_LEVEL_WARN,
		"no leader is found, and server %lld has another configuration than this one: "
		"server %lld votes by %s lines alone. All servers need the same server lines",
		(long long)peer->sid, (long long)peer->odd_voter, is_ours ? "this one's" : "its");
}

void zab_explain_waiting(struct zab *zab)
{
	const struct election *election = &zab->election;
	const struct election_peer *misconfigured = find_misconfigured(election);
	const char *obstacle;
	int64_t sid;

	if (zab->state != ZAB_LOOKING || !zab->is_electing ||
	    zab->now_ms < zab->looking_since_ms + EXPLAIN_AFTER_MS)
		return;
	if (misconfigured) {
		explain_other_voters(zab, misconfigured);
		return;
	}
	if (zab->standing == ZAB_MEMBER || election->right != ELECTION_NO_VOTE)
		return;
	if (zab->standing == ZAB_EMPTY) {
		explain_empty(zab);
		return;
	}
	obstacle = formation_obstacle(election, &sid);
	if (!is_time_to_say(zab, obstacle))
		return;
	zab_log(zab, LOG_LEVEL_WARN,
		"%s: it has a vote when all voters are there to form an ensemble, or when a leader "
		"has brought it in sync. Server %lld %s",
		zab->standing == ZAB_COPY
			? "this server's data is a copy, or may lack its last transactions"
			: "this server's data was written without an ensemble",
		(long long)sid, obstacle);
}
