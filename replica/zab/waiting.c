#include "replica/zab/waiting.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "replica/quorum/release.h"
#include "replica/zab/action.h"
#include "replica/zab/contacts.h"
#include "replica/zab/election_votes.h"
#include "replica/zab/formation.h"
#include "replica/zab/quorum.h"
#include "replica/zab/self.h"
#include "replica/zab/zab_impl.h"

/* The first explanation comes after a pause, a new one as soon, and the same one each minute. */
enum { EXPLAIN_AFTER_MS = 3000, EXPLAIN_EVERY_MS = 60000, LISTED_MAX = 6 };

#define MANUAL "zkfsd-operations(7)"
/* A recovery beside a serving ensemble would split it, so this precedes any other advice. */
#define ASK_OTHERS "the other servers may be serving: ask them with zkcli status. If they are not: "

#define CLONE_HINT " A clone gets no answer either, so check that no other server has this ID."

#define READ_ON_RECOVERY "read \"Recover from a lost quorum\" in " MANUAL
#define READ_ON_DAMAGE   "read \"Damaged data\" in " MANUAL

/* ---- who is there ---- */

struct census {
	struct zab_voters by_group[RIGHTS_GROUP_COUNT];
	struct zab_voters silent;
	int64_t newest; /* of those with the ensemble's data; ZAB_NOBODY */
	const struct election_disk *newest_disk;
};

static bool is_newer(const struct election_disk *disk, const struct election_disk *than)
{
	if (disk->current_epoch != than->current_epoch)
		return disk->current_epoch > than->current_epoch;
	return disk->logged > than->logged;
}

static void count(struct census *census, int64_t sid, enum rights_group group,
		  const struct election_disk *disk)
{
	zab_voters_add(&census->by_group[group], sid);
	if (group != RIGHTS_GROUP_VOTING ||
	    (census->newest_disk && !is_newer(disk, census->newest_disk)))
		return;
	census->newest = sid;
	census->newest_disk = disk;
}

static void take_census(const struct zab *zab, struct census *ret_census)
{
	const struct election *election = &zab->election;

	*ret_census = (struct census){.newest = ZAB_NOBODY};
	if (zab_is_voter(zab, zab->config.myid))
		count(ret_census, zab->config.myid, zab_rights(zab).group, &election->disk);
	for (size_t i = 0; i < election->peer_count; i++) {
		const struct election_peer *peer = &election->peers[i];

		if ((!peer->disk.is_known && !peer->is_unsupported) ||
		    peer->reach == ELECTION_UNREACHABLE)
			zab_voters_add(&ret_census->silent, peer->sid);
		else
			count(ret_census, peer->sid, election_peer_rights(election, peer).group,
			      &peer->disk);
	}
}

static int compare_sids(const void *a, const void *b)
{
	int64_t left = *(const int64_t *)a, right = *(const int64_t *)b;

	return (left > right) - (left < right);
}

/* " Empty, without a vote: servers 2, 3." */
static void list(struct buf *text, const char *title, const struct zab_voters *voters)
{
	struct zab_voters sorted = *voters;

	if (voters->count == 0)
		return;
	qsort(sorted.sids, sorted.count, sizeof(sorted.sids[0]), compare_sids);
	buf_printf(text, " %s: server%s", title, voters->count > 1 ? "s" : "");
	for (size_t i = 0; i < voters->count && i < LISTED_MAX; i++)
		buf_printf(text, "%s %lld", i > 0 ? "," : "", (long long)sorted.sids[i]);
	buf_append_text(text, voters->count > LISTED_MAX ? " and more." : ".");
}

static void list_those_without_vote(struct buf *text, const struct census *census)
{
	static const enum rights_group groups[] = {RIGHTS_GROUP_DAMAGED,     RIGHTS_GROUP_LOGLESS,
						   RIGHTS_GROUP_MOVED,       RIGHTS_GROUP_EMPTY,
						   RIGHTS_GROUP_UNCONFIRMED, RIGHTS_GROUP_FOREIGN,
						   RIGHTS_GROUP_UNSUPPORTED};

	for (size_t i = 0; i < sizeof(groups) / sizeof(groups[0]); i++)
		list(text, rights_words(groups[i]).title, &census->by_group[groups[i]]);
	list(text, "Not answering", &census->silent);
}

bool zab_may_be_cut_off(const struct zab *zab)
{
	struct zab_voters others;

	zab_voters_init(zab, &others);
	for (size_t i = 0; i < zab->election.peer_count; i++) {
		int64_t sid = zab->election.peers[i].sid;
		const struct contact *contact = contacts_get(zab, sid);

		if (!contacts_has_recent_vote(zab, contact) || contact->state != ZAB_LOOKING)
			zab_voters_add(&others, sid);
	}
	return zab_is_quorum(zab, &others);
}

/*
 * A recovery or a restore loses what only other disks have. So its command is named only if every
 * voter answers and has no leader: a server that gets no answer may be a clone.
 */
static bool knows_all_voters(const struct zab *zab, const struct census *census)
{
	return census->silent.count == 0 && !zab_may_be_cut_off(zab);
}

static bool could_vote_for_me(const void *data, int64_t sid)
{
	const struct election *election = data;
	const struct election_peer *peer = election_find_peer(election, sid);

	return sid == election->myid || (peer && peer->reach != ELECTION_UNREACHABLE &&
					 peer->is_looking && rights_has_vote(peer->disk.standing));
}

/* Return the former voters that a server with changed lines waits for, or NULL. */
static const struct voter_set *find_unmet_voters(const struct zab *zab)
{
	if (voter_sets_match(&zab->storing.voter_sets, &zab->committed_members))
		return NULL;
	return voter_sets_find_unmet(&zab->storing.voter_sets, could_vote_for_me, &zab->election);
}

/* A former voter, a copy, another history, or missing or damaged files may have later writes. */
static bool has_only_known_data(const struct zab *zab, const struct census *census)
{
	for (size_t i = 0; i < RIGHTS_GROUP_COUNT; i++)
		if (i != RIGHTS_GROUP_VOTING && i != RIGHTS_GROUP_EMPTY &&
		    census->by_group[i].count > 0)
			return false;
	return !find_unmet_voters(zab) && !zab_traits(zab).is_given_up;
}

bool zab_can_rank_data(const struct zab *zab)
{
	struct census census;

	take_census(zab, &census);
	return !zab_may_be_cut_off(zab) && has_only_known_data(zab, &census);
}

static bool may_offer_recovery(const struct zab *zab, const struct census *census)
{
	return knows_all_voters(zab, census) && census->newest != ZAB_NOBODY &&
	       has_only_known_data(zab, census);
}

/* This continues a sentence that begins with the condition. */
static void advise_on_recovery(const struct zab *zab, const struct census *census, struct buf *text)
{
	if (!may_offer_recovery(zab, census)) {
		buf_append_text(text, READ_ON_RECOVERY);
		return;
	}
	/* Only the survivor knows whether it had other voters before. */
	if (census->newest != zab->config.myid) {
		buf_printf(text,
			   "ask the survivor with the newest data (here server %lld, zxid 0x%llx) "
			   "for its status, and " READ_ON_RECOVERY,
			   (long long)census->newest,
			   (unsigned long long)census->newest_disk->logged);
		return;
	}
	buf_printf(text,
		   "stop the survivor with the newest data (here server %lld, zxid 0x%llx), run "
		   "\"zkfsd --recover zoo.cfg\" on it, and start it. First " READ_ON_RECOVERY,
		   (long long)census->newest, (unsigned long long)census->newest_disk->logged);
}

/* ---- the reasons; each writes nothing if it does not apply ---- */

static void explain_refusal(const struct zab *zab, struct buf *text)
{
	struct zab_voters refusers;

	if (!contacts_is_refused(zab))
		return;
	zab_voters_init(zab, &refusers);
	for (size_t i = 0; i < zab->election.peer_count; i++)
		if (contacts_get(zab, zab->election.peers[i].sid)->has_refused)
			zab_voters_add(&refusers, zab->election.peers[i].sid);
	buf_printf(text,
		   "this server was refused as a clone: another server was running with ID %lld.",
		   (long long)zab->config.myid);
	list(text, "Refused by", &refusers);
	buf_append_text(text,
			" Their status names both addresses. Stop the wrong server, or correct "
			"its myid and server lines. This server's data may be out of date, so "
			"do not continue from it");
}

/* A server without an ID cannot tell which of the two belongs to its own ensemble. */
static void explain_two_ensembles(const struct zab *zab, struct buf *text)
{
	const struct election *election = &zab->election;

	for (size_t i = 0; i < election->peer_count && text->size == 0; i++) {
		int64_t sid = election->peers[i].sid;
		const struct election_peer *rival =
			election_find_rival(election, &election->peers[i]);

		if (rival)
			buf_printf(text,
				   "two voters belong to different ensembles. Check server.%lld=%s "
				   "and server.%lld=%s. If both are right, read \"Two histories\" "
				   "in " MANUAL,
				   (long long)sid, zab_line_of(zab, sid), (long long)rival->sid,
				   zab_line_of(zab, rival->sid));
	}
}

/* A server of another ensemble may accept the connection and never answer under that number. */
static void explain_unheard_leader(const struct zab *zab, struct buf *text)
{
	const struct election *election = &zab->election;

	for (size_t i = 0; i < election->peer_count && text->size == 0; i++) {
		const struct election_peer *peer = &election->peers[i];
		long long sid = peer->out_of_election.vote.leader;
		const struct election_peer *leader = election_find_peer(election, sid);

		if (peer->out_of_election.is_present && peer->reach != ELECTION_UNREACHABLE &&
		    leader && (leader->is_stranger || !leader->is_heard))
			buf_printf(text,
				   "server %lld follows server %lld, which does not answer here. "
				   "Check the network and server.%lld=%s",
				   (long long)peer->sid, sid, sid, zab_line_of(zab, sid));
	}
}

static void explain_changed_lines(const struct zab *zab, const struct census *census,
				  struct buf *text)
{
	const struct voter_set *unmet = find_unmet_voters(zab);

	if (!unmet)
		return;
	buf_append_text(text, "the server lines differ from those under which this server last "
			      "served. To rule out two leaders, it waits for a majority of these "
			      "voters too: ");
	voter_set_write_text(text, unmet);
	buf_append_text(
		text, ". They may be serving. Restart them with the same lines; if too few of them "
		      "are still voters, "
		      "go back and shrink in steps. If they are lost for good, " READ_ON_RECOVERY);
}

/* New servers wait for all voters, and each for those of its own configuration. */
static void explain_other_voters(const struct zab *zab, const struct census *census,
				 struct buf *text)
{
	const struct election *election = &zab->election;

	for (size_t i = 0; i < election->peer_count && text->size == 0; i++) {
		const struct election_peer *peer = &election->peers[i];

		if (peer->has_odd_voter)
			buf_printf(text,
				   "no leader is found, and server %lld has a different "
				   "configuration: server %lld is a voter only in %s lines. All "
				   "servers need the same server lines",
				   (long long)peer->sid, (long long)peer->odd_voter,
				   members_is_voter(election->committed, peer->odd_voter)
					   ? "this server's"
					   : "its");
	}
}

static bool lacks_quorum_for(const struct zab *zab, const struct census *census,
			     enum rights_group group)
{
	return census->by_group[group].count > 0 &&
	       !zab_is_quorum(zab, &census->by_group[RIGHTS_GROUP_VOTING]);
}

static void explain_unsupported(const struct zab *zab, struct buf *text)
{
	struct census census;

	take_census(zab, &census);
	if (text->size > 0 || !lacks_quorum_for(zab, &census, RIGHTS_GROUP_UNSUPPORTED))
		return;
	buf_append_text(text, "too few voters run a release that this one supports.");
	list_those_without_vote(text, &census);
	buf_append_text(text, " The others may be serving. " RELEASE_ADVICE);
}

static void explain_missing_logs(const struct zab *zab, const struct census *census,
				 struct buf *text)
{
	if (!lacks_quorum_for(zab, census, RIGHTS_GROUP_LOGLESS))
		return;
	buf_append_text(text, "too few voters have their log to elect a leader.");
	list_those_without_vote(text, census);
	buf_append_text(text, " Mount or correct dataLogDir there, and restart them: no write is "
			      "lost. If the logs are lost for good, " READ_ON_RECOVERY);
}

static void explain_moved(const struct zab *zab, const struct census *census, struct buf *text)
{
	if (!lacks_quorum_for(zab, census, RIGHTS_GROUP_MOVED) ||
	    zab->election.right == ELECTION_FORMS)
		return;
	buf_append_text(text, "too few voters have a vote, because a copied directory may lack "
			      "acknowledged writes.");
	list_those_without_vote(text, census);
	if (zab_may_be_cut_off(zab))
		buf_append_text(text, " Start all voters." CLONE_HINT);
	else
		buf_append_text(
			text,
			" Start all voters. If that is not enough, and the original of such a "
			"directory has not run since it was copied, stop its server, run \"zkfsd "
			"--mark-current zoo.cfg\", and start it. For an old "
			"copy, " READ_ON_RECOVERY);
}

static void explain_damage(const struct zab *zab, const struct census *census, struct buf *text)
{
	if (!lacks_quorum_for(zab, census, RIGHTS_GROUP_DAMAGED))
		return;
	buf_append_text(text, "too few voters have undamaged data to elect a leader.");
	list_those_without_vote(text, census);
	if (!knows_all_voters(zab, census)) {
		buf_append_text(text, " Start all voters. If that is not enough, " READ_ON_DAMAGE);
		return;
	}
	/* Only a server with data knows of former voters, which may be serving. */
	if (census->newest != ZAB_NOBODY && census->newest != zab->config.myid) {
		buf_printf(text,
			   " Ask server %lld, which has the newest undamaged data, for its status, "
			   "and " READ_ON_DAMAGE,
			   (long long)census->newest);
		return;
	}
	if (census->newest == ZAB_NOBODY)
		buf_append_text(text,
				" If the server lines were changed, ask the former voters with "
				"zkcli status, and continue only if they are not serving. Back "
				"them up too.");
	buf_append_text(text,
			" Run \"zkfsd --salvage DIR zoo.cfg\" on the damaged ones, and "
			"\"zkfsd --backup DIR zoo.cfg\" on the others. Then stop all, run "
			"\"zkfsd --restore DIR zoo.cfg\" with the best copy on each, and start "
			"them. First " READ_ON_DAMAGE);
}

static void explain_data_without_vote(const struct zab *zab, const struct census *census,
				      struct buf *text)
{
	struct identity_holder own = zab_own_holder(zab);
	struct rights rights = zab_rights(zab);
	const char *obstacle;
	int64_t sid;

	if (rights.group != RIGHTS_GROUP_UNCONFIRMED || zab->election.right != ELECTION_NO_VOTE)
		return;
	obstacle = formation_obstacle(&zab->election, &sid);
	if (!obstacle)
		return;
	if (identity_is_freshly_restored(&own)) {
		buf_printf(text,
			   "this server's data was restored: it has a vote when all voters are "
			   "there, each empty or restored from the same source. Server %lld %s",
			   (long long)sid, obstacle);
		return;
	}
	buf_printf(text,
		   "this server's data %s: it has a vote when all voters are there to form an "
		   "ensemble, or when a leader has brought it in sync. Server %lld %s",
		   rights.data, (long long)sid, obstacle);
	if (census->newest != ZAB_NOBODY)
		buf_append_text(text, ". If a quorum of disks is lost for good, " READ_ON_RECOVERY);
}

static void explain_initialize(const struct zab *zab, const struct census *census, struct buf *text)
{
	int64_t sid;

	if (zab_traits(zab).is_blank && zab->election.right == ELECTION_NO_VOTE &&
	    zab->election.may_bootstrap && formation_waits_for_data(&zab->election, &sid))
		buf_printf(text,
			   "this server does not begin an empty ensemble in spite of the file "
			   "initialize, because server %lld has data for it. That data is served "
			   "when all "
			   "voters are running",
			   (long long)sid);
}

static void explain_too_few_members(const struct zab *zab, const struct census *census,
				    struct buf *text)
{
	if (census->newest == ZAB_NOBODY ||
	    zab_is_quorum(zab, &census->by_group[RIGHTS_GROUP_VOTING]))
		return;
	buf_append_text(text, "no leader can be elected here: the voters that answer and have the "
			      "ensemble's data are no quorum.");
	list_those_without_vote(text, census);
	if (census->silent.count > 0 && zab_may_be_cut_off(zab))
		buf_append_text(text, CLONE_HINT);
	buf_append_text(text, " Bring back a server with its data. If that is lost for good, ");
	advise_on_recovery(zab, census, text);
}

static void explain_empty(const struct zab *zab, const struct census *census, struct buf *text)
{
	if (!zab_traits(zab).is_blank || zab->election.right != ELECTION_NO_VOTE ||
	    census->newest != ZAB_NOBODY)
		return;
	if (zab->election.waits_for_data)
		buf_append_text(text,
				"this server has no data, and db.autocreate=false or an old "
				"version-2 keeps it from forming a new ensemble: it waits for "
				"a leader, or for a restored server.");
	else if (census->silent.count > 0)
		buf_append_text(text, "this server has no data: it waits for a leader, or for all "
				      "voters to form an ensemble.");
	else
		return;
	list(text, "Not answering", &census->silent);
	buf_append_text(text, " If a quorum of disks was lost, " READ_ON_RECOVERY);
}

static void find_reason(const struct zab *zab, struct buf *text)
{
	static void (*const reasons[])(const struct zab *, const struct census *, struct buf *) = {
		explain_changed_lines, explain_other_voters,    explain_missing_logs,
		explain_moved,         explain_damage,          explain_data_without_vote,
		explain_initialize,    explain_too_few_members, explain_empty,
	};
	struct census census;

	take_census(zab, &census);
	for (size_t i = 0; i < sizeof(reasons) / sizeof(reasons[0]) && text->size == 0; i++)
		reasons[i](zab, &census, text);
}

/* ---- saying it ---- */

static bool is_waiting(const struct zab *zab)
{
	return zab->state == ZAB_LOOKING && zab->looking.is_electing &&
	       zab->now_ms >= zab->looking.since_ms + EXPLAIN_AFTER_MS;
}

bool zab_why_no_leader(const struct zab *zab, char text[ZAB_REASON_SIZE_MAX])
{
	struct buf reason;
	bool holds_if_others_serve;

	text[0] = '\0';
	if (zab->state != ZAB_LOOKING || !zab->looking.is_electing)
		return false;
	buf_init(&reason, (size_t)4 * ZAB_REASON_SIZE_MAX);
	explain_refusal(zab, &reason);
	explain_unsupported(zab, &reason);
	explain_two_ensembles(zab, &reason);
	explain_unheard_leader(zab, &reason);
	holds_if_others_serve = reason.size > 0;
	find_reason(zab, &reason);
	if (reason.size > 0)
		(void)snprintf(text, ZAB_REASON_SIZE_MAX, "%s%.*s",
			       !holds_if_others_serve && zab_may_be_cut_off(zab) ? ASK_OTHERS : "",
			       (int)reason.size, (const char *)reason.data); /* a long one is cut */
	buf_release(&reason);
	return text[0] != '\0';
}

void zab_explain_waiting(struct zab *zab)
{
	msec_t silent_ms = zab->now_ms - zab->waiting.said_ms;
	char text[ZAB_REASON_SIZE_MAX];

	if (!is_waiting(zab) || (zab->waiting.said[0] && silent_ms < EXPLAIN_AFTER_MS) ||
	    !zab_why_no_leader(zab, text) ||
	    (strcmp(text, zab->waiting.said) == 0 && silent_ms < EXPLAIN_EVERY_MS))
		return;
	memcpy(zab->waiting.said, text, sizeof(text));
	zab->waiting.said_ms = zab->now_ms;
	zab_log(zab, LOG_LEVEL_WARN, "%s", text);
}
