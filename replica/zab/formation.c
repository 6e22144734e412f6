#include "replica/zab/formation.h"

#include "replica/zab/election_votes.h"
#include "replica/zab/mutation.h"

/* ---- what is known of the others' disks ---- */

/*
 * Apache's servers say nothing of their disks. Their epochs begin with 1 in an ensemble, so data
 * of epoch 0 is a standalone's. A vote for another is no worse than the own one.
 */
static struct election_disk disk_of_vote(const struct zab_vote *vote)
{
	struct election_disk disk = {
		.is_known = true,
		.standing = ZAB_MEMBER,
		.current_epoch = vote->peer_epoch,
		.logged = vote->zxid,
	};

	if (election_is_empty_vote(vote)) {
		disk.standing = ZAB_EMPTY;
		disk.logged = 0;
	} else if (vote->peer_epoch == 0) {
		disk.standing = ZAB_ALONE;
	}
	return disk;
}

void formation_note(struct election_peer *peer, const struct notification *notification,
		    const struct claim *claim)
{
	bool is_own = notification->vote.leader == peer->sid;

	peer->had_data = claim && !rights_has_vote(claim->standing) &&
			 !standing_traits(claim->standing).is_blank;
	if (peer->is_unsupported) {
		peer->disk = (struct election_disk){0};
		peer->had_data = true; /* It may have. */
	} else if (claim) {
		peer->disk = (struct election_disk){
			.is_known = true,
			.is_claimed = true,
			.standing = claim->standing,
			.part = claim->part,
			.accepted_epoch = claim->accepted_epoch,
			.current_epoch = claim->current_epoch,
			.logged = claim->logged,
			.marks = claim->marks,
			.identity = claim->identity,
			.voter_sets = claim->voter_sets,
		};
	} else if (notification->state == ZAB_LOOKING &&
		   (is_own || !peer->disk.is_known || peer->disk.is_claimed ||
		    election_is_empty_vote(&notification->vote))) {
		peer->disk = disk_of_vote(&notification->vote);
	}
}

/* ---- may they vote? ---- */

/* A moved directory does not show which epoch was its ensemble's last. */
static bool is_of_ensemble(const struct election_disk *disk)
{
	struct standing_traits traits = standing_traits(disk->standing);

	return traits.is_of_ensemble && !traits.may_be_old;
}

/* The last epoch of their ensemble; -1: none belongs to one. */
static int64_t last_epoch(const struct election *election)
{
	int64_t epoch = is_of_ensemble(&election->disk) ? election->disk.current_epoch : -1;

	for (size_t i = 0; i < election->peer_count; i++) {
		const struct election_disk *disk = &election->peers[i].disk;

		if (is_of_ensemble(disk) && disk->current_epoch > epoch)
			epoch = disk->current_epoch;
	}
	return epoch;
}

static const char *disk_obstacle(const struct election_disk *disk, int64_t epoch)
{
	if (standing_traits(disk->standing).may_be_old && disk->current_epoch >= epoch)
		return "has a copied or moved directory";
	if (!is_of_ensemble(disk) && disk->current_epoch >= epoch)
		return "has data that does not belong to the others' ensemble";
	if (disk->accepted_epoch < epoch)
		return "has a new or an older disk since the others formed an ensemble";
	return NULL;
}

static bool is_member(const void *data, int64_t sid)
{
	const struct election *election = data;
	const struct election_peer *peer = election_find_peer(election, sid);

	if (sid == election->myid)
		return rights_has_vote(election->disk.standing);
	return peer && rights_has_vote(peer->disk.standing);
}

/* Whether the newest members served under other lines, and a majority of those is here. */
static bool has_grown(const struct election *election, int64_t epoch)
{
	for (size_t i = 0; i <= election->peer_count; i++) {
		const struct election_disk *disk =
			i < election->peer_count ? &election->peers[i].disk : &election->disk;

		if (standing_traits(disk->standing).is_blank ||
		    (rights_has_vote(disk->standing) && disk->current_epoch < epoch))
			continue;
		if (!rights_has_vote(disk->standing) ||
		    voter_sets_match(&disk->voter_sets, election->committed) ||
		    voter_sets_find_unmet(&disk->voter_sets, is_member, election))
			return false;
	}
	return true;
}

/* A moved directory proves that there was an ensemble, whose other disks are not here. */
static const char *find_unmoved_beside_moved(const struct election *election, int64_t *ret_sid)
{
	bool is_moved = standing_traits(election->disk.standing).may_be_old;

	for (size_t i = 0; i < election->peer_count; i++) {
		if (standing_traits(election->peers[i].disk.standing).may_be_old == is_moved)
			continue;
		*ret_sid = is_moved ? election->peers[i].sid : election->myid;
		return "has a new disk, beside the moved directory of another voter";
	}
	return NULL;
}

const char *formation_obstacle(const struct election *election, int64_t *ret_sid)
{
	const char *obstacle = NULL;
	int64_t epoch;

	for (size_t i = 0; i < election->peer_count && !obstacle; i++) {
		const struct election_peer *peer = &election->peers[i];
		struct rights rights = election_peer_rights(election, peer);

		*ret_sid = peer->sid;
		if (rights.vote == RIGHTS_NEVER_VOTES)
			obstacle = rights_words(rights.group).obstacle;
		else if (!peer->looking.is_present || !peer->is_looking_fresh)
			obstacle = "can't be heard, or is not looking for a leader";
	}
	epoch = last_epoch(election);
	if (obstacle || MUTATES(election, ZAB_MUTATION_LAGGING_LEADS))
		return obstacle;
	if (epoch < 0)
		return find_unmoved_beside_moved(election, ret_sid);
	if (has_grown(election, epoch))
		return NULL;
	for (size_t i = 0; i < election->peer_count && !obstacle; i++) {
		*ret_sid = election->peers[i].sid;
		obstacle = disk_obstacle(&election->peers[i].disk, epoch);
	}
	if (!obstacle) {
		*ret_sid = election->myid;
		obstacle = disk_obstacle(&election->disk, epoch);
	}
	return obstacle;
}

/*
 * A new ensemble is not begun beside data that could be its own, nor while who has that is away.
 * But one that has a member was begun.
 */
bool formation_waits_for_data(const struct election *election, int64_t *ret_sid)
{
	bool is_data_about = false;

	for (size_t i = 0; i < election->peer_count; i++) {
		const struct election_peer *peer = &election->peers[i];

		if (peer->looking.is_present && rights_has_vote(peer->disk.standing))
			return false;
		if (!peer->had_data)
			continue;
		*ret_sid = peer->sid;
		is_data_about = true;
	}
	return is_data_about;
}

void formation_note_history(struct election *election, const struct zab_vote *vote,
			    const struct claim *claim)
{
	if (vote->peer_epoch > election->seen_epoch)
		election->seen_epoch = vote->peer_epoch;
	if ((vote->peer_epoch > 0 && vote->zxid > 0) ||
	    (claim && rights_has_vote(claim->standing) && claim->logged != 0))
		election->has_seen_transactions = true;
}

bool formation_is_over(const struct election *election)
{
	return election->has_seen_transactions ||
	       election->seen_epoch > election->disk.accepted_epoch;
}

/* Restored data is what a server waits for that must not begin an empty ensemble. */
static bool has_restored_peer(const struct election *election)
{
	for (size_t i = 0; i < election->peer_count; i++) {
		const struct election_disk *disk = &election->peers[i].disk;

		if (disk->identity.source != 0 && standing_traits(disk->standing).is_alone)
			return true;
	}
	return false;
}

enum election_right formation_right(const struct election *election)
{
	bool is_blank = standing_traits(election->disk.standing).is_blank;
	int64_t sid;

	if (election_rights_of(election, election->disk.standing, 0).vote == RIGHTS_NEVER_VOTES)
		return ELECTION_NO_VOTE;
	if (election->waits_for_data && !election->may_bootstrap && is_blank &&
	    !has_restored_peer(election))
		return ELECTION_NO_VOTE;
	if (election->may_bootstrap && is_blank && !formation_is_over(election) &&
	    !formation_waits_for_data(election, &sid))
		return ELECTION_BEGINS;
	return formation_obstacle(election, &sid) ? ELECTION_NO_VOTE : ELECTION_FORMS;
}

/* ---- whom they vote for ---- */

static struct zab_vote vote_of(int64_t sid, const struct election_disk *disk)
{
	if (standing_traits(disk->standing).is_blank)
		return (struct zab_vote){.leader = sid};
	return (struct zab_vote){sid, disk->logged, disk->current_epoch};
}

/*
 * Of two that end alike a copy is the worse one: what was written alone stays, and its end may be
 * unknown to who has a copy.
 */
static bool is_preferred(const struct election *election, const struct zab_vote *vote,
			 const struct election_disk *disk, struct zab_vote than,
			 const struct election_disk *than_disk)
{
	bool is_tie = vote->peer_epoch == than.peer_epoch && vote->zxid == than.zxid;
	bool is_copy = standing_traits(disk->standing).may_lack_writes;
	bool is_than_copy = standing_traits(than_disk->standing).may_lack_writes;

	if (is_tie && is_copy && !is_than_copy)
		return false;
	if (is_tie && !is_copy && is_than_copy)
		than.leader = INT64_MIN;
	return election_is_better(election, vote, &than);
}

struct zab_vote formation_best(const struct election *election)
{
	const struct election_disk *best_disk = &election->disk;
	struct zab_vote best = vote_of(election->myid, best_disk);

	for (size_t i = 0; i < election->peer_count; i++) {
		const struct election_peer *peer = &election->peers[i];
		const struct election_disk *disk = &peer->disk;
		struct zab_vote vote = vote_of(peer->sid, disk);

		if (standing_traits(disk->standing).is_blank && disk->part == CLAIM_WAITS)
			continue; /* it doesn't vote, and so can't lead */
		/* A vote for another tells nothing of the voter but that it holds no more. */
		if (!disk->is_claimed && peer->looking.vote.zxid != -1)
			vote = peer->looking.vote;
		if (!is_preferred(election, &vote, disk, best, best_disk))
			continue;
		best = vote;
		best_disk = disk;
	}
	return best;
}
