#include "t/unit/zab/election-fixture.h"

/* Servers that cannot win withdraw (replica/zab/candidacy.h). */
enum {
	VOTE_LIMIT_MS = CANDIDACY_PATIENCE_MS_MIN * 2 / 3,
	PAUSE_MS_MAX = 3000,
};

static void assert_proposal(const struct fixture *f, int64_t sid, zxid_t zxid, int64_t round)
{
	assert_int_equal(f->election.proposal.leader, sid);
	assert_int_equal(f->election.proposal.zxid, zxid);
	assert_int_equal(f->election.round, round);
}

/* Server 5 of five hears only server 1, which votes for it. */
static void be_behind_a_bridge(struct fixture *f)
{
	set_up(f, FIVE, 5);
	start(f, 7, 1);
	say(f, 1, ZAB_LOOKING, vote_of(5, 7, 1), 1);
	advance(f, VOTE_LIMIT_MS - 1);
	assert_proposal(f, 5, 7, 1);
	advance(f, 1);
}

static void a_candidate_without_a_quorum_withdraws_its_vote_in_a_new_round(void **state)
{
	struct fixture f;

	be_behind_a_bridge(&f);
	assert_broadcast(&f, vote_of(5, -1, 1), 2);
	advance(&f, 60000);
	assert_proposal(&f, 5, -1, 2);
	tear_down(&f);
}

static void it_stands_again_as_soon_as_it_hears_a_quorum(void **state)
{
	struct fixture f;

	be_behind_a_bridge(&f);
	say(&f, 2, ZAB_LOOKING, vote_of(2, 6, 1), 1);
	assert_proposal(&f, 5, 7, 2);
	tear_down(&f);
}

static void withdrawn_it_votes_for_an_equal_history_and_never_for_an_older_one(void **state)
{
	struct fixture f;

	be_behind_a_bridge(&f);
	say(&f, 1, ZAB_LOOKING, vote_of(1, 6, 1), 2);
	say(&f, 1, ZAB_LOOKING, vote_of(2, 9, 0), 3);
	say(&f, 1, ZAB_LOOKING, vote_of(5, 7, 1), 3);
	assert_proposal(&f, 5, -1, 3);
	say(&f, 1, ZAB_LOOKING, vote_of(3, 7, 1), 4);
	assert_proposal(&f, 3, 7, 4);
	tear_down(&f);
}

static void withdrawn_it_brings_a_candidate_of_an_older_round_to_its_own(void **state)
{
	struct fixture f;

	be_behind_a_bridge(&f);
	say(&f, 1, ZAB_LOOKING, vote_of(1, 7, 1), 1);
	assert_proposal(&f, 1, 7, 2);
	tear_down(&f);
}

static void a_leader_that_nobody_reached_pauses_and_then_stands_again(void **state)
{
	struct fixture f;

	set_up(&f, THREE, 3);
	candidacy_fail(&f.election, f.now_ms);
	start(&f, 7, 1);
	assert_broadcast(&f, vote_of(3, -1, 1), 1);
	say(&f, 1, ZAB_LOOKING, vote_of(1, 6, 1), 1);
	advance(&f, 2 * (msec_t)ELECTION_FINALIZE_MS);
	assert_proposal(&f, 3, -1, 1);
	advance(&f, PAUSE_MS_MAX);
	assert_proposal(&f, 3, 7, 1);
	tear_down(&f);
}

static void a_server_that_is_not_heard_itself_is_not_elected(void **state)
{
	struct fixture f;

	set_up(&f, FIVE, 2);
	start(&f, 7, 1);
	say(&f, 1, ZAB_LOOKING, vote_of(5, 7, 1), 1);
	say(&f, 3, ZAB_LOOKING, vote_of(5, 7, 1), 1);
	advance(&f, VOTE_LIMIT_MS);
	assert_int_equal(leader(&f), 0);
	advance(&f, ELECTION_FINALIZE_MS);
	assert_proposal(&f, 2, 7, 2);
	tear_down(&f);
}

static void a_voter_whose_candidate_withdraws_votes_again(void **state)
{
	struct fixture f;

	set_up(&f, FIVE, 1);
	start(&f, 7, 1);
	say(&f, 5, ZAB_LOOKING, vote_of(5, 7, 1), 1);
	say(&f, 5, ZAB_LOOKING, vote_of(5, -1, 1), 2);
	assert_proposal(&f, 1, 7, 2);
	tear_down(&f);
}

static void withdrawn_it_follows_an_older_history_only_once_that_is_established(void **state)
{
	struct fixture f;

	set_up(&f, THREE, 3);
	candidacy_fail(&f.election, f.now_ms);
	start(&f, 7, 1);
	say(&f, 1, ZAB_FOLLOWING, vote_of(2, 6, 1), 1);
	say(&f, 2, ZAB_LEADING, vote_of(2, 6, 1), 1);
	assert_int_equal(leader(&f), 0);
	say(&f, 1, ZAB_FOLLOWING, vote_of(2, 6, 2), 1);
	assert_int_equal(leader(&f), 2);
	tear_down(&f);
}

/* After a reconfig has named the leader, each server reports a round of its own. */
static void withdrawn_it_rejoins_servers_that_report_different_rounds(void **state)
{
	struct fixture f;

	set_up(&f, THREE, 3);
	candidacy_fail(&f.election, f.now_ms);
	start(&f, 7, 1);
	for (int i = 0; i < 20 && leader(&f) == 0; i++) {
		say(&f, 1, ZAB_FOLLOWING, vote_of(2, 6, 1), 4);
		if (leader(&f) == 0)
			say(&f, 2, ZAB_LEADING, vote_of(2, 6, 1), 5);
		advance(&f, ELECTION_RESEND_MS_MIN);
	}
	assert_int_equal(leader(&f), 2);
	tear_down(&f);
}

/* Server 2 has won round 1 with a voter that server 1 cannot hear, and makes no claim. */
static void a_voter_follows_its_candidate_that_has_won_an_older_round(void **state)
{
	struct fixture f;

	set_up(&f, THREE, 1);
	start(&f, 6, 1);
	advance(&f, VOTE_LIMIT_MS);
	say(&f, 2, ZAB_LEADING, vote_of(2, 8, 1), 1);
	assert_int_equal(leader(&f), 0);
	say(&f, 2, ZAB_LOOKING, vote_of(2, 8, 1), 1);
	assert_proposal(&f, 2, 8, 2);
	say(&f, 2, ZAB_LEADING, vote_of(2, 8, 1), 1);
	assert_int_equal(leader(&f), 2);
	tear_down(&f);
}

static void a_member_of_epoch_0_never_withdraws_as_it_would_look_empty(void **state)
{
	struct fixture f;

	set_up(&f, THREE, 3);
	start(&f, 7, 0);
	advance(&f, 60000);
	assert_proposal(&f, 3, 7, 1);
	tear_down(&f);
}

/* The notification ends with the claim of a member, as that of a zkfsd does. */
static void say_it_leads(struct fixture *f, struct zab_vote vote, int64_t round)
{
	const struct claim claim = {
		.standing = ZAB_MEMBER,
		.accepted_epoch = vote.peer_epoch,
		.current_epoch = vote.peer_epoch,
		.logged = vote.zxid,
	};

	say_with_claim(f, vote.leader, ZAB_LEADING, vote, round, &claim);
}

/* Whom server 2 of five follows at once, if it hears only leader 5 and its follower 3. */
static int64_t leader_of_latecomer(zxid_t leaders_zxid, int64_t leaders_round)
{
	struct fixture f;
	int64_t sid;

	set_up(&f, FIVE, 2);
	start(&f, 7, 1);
	start(&f, 7, 1);
	say_it_leads(&f, vote_of(5, leaders_zxid, 1), leaders_round);
	assert_int_equal(leader(&f), 0);
	say(&f, 3, ZAB_FOLLOWING, vote_of(5, leaders_zxid, 1), leaders_round);
	sid = leader(&f);
	tear_down(&f);
	return sid;
}

static void a_member_that_missed_the_election_completes_the_new_leaders_quorum(void **state)
{
	assert_int_equal(leader_of_latecomer(8, 2), 5);
	assert_int_equal(leader_of_latecomer(7, 3), 5);
	assert_int_equal(leader_of_latecomer(6, 2), 0);
	assert_int_equal(leader_of_latecomer(8, 1), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_candidate_without_a_quorum_withdraws_its_vote_in_a_new_round),
		cmocka_unit_test(it_stands_again_as_soon_as_it_hears_a_quorum),
		cmocka_unit_test(
			withdrawn_it_votes_for_an_equal_history_and_never_for_an_older_one),
		cmocka_unit_test(withdrawn_it_brings_a_candidate_of_an_older_round_to_its_own),
		cmocka_unit_test(a_leader_that_nobody_reached_pauses_and_then_stands_again),
		cmocka_unit_test(a_server_that_is_not_heard_itself_is_not_elected),
		cmocka_unit_test(a_voter_whose_candidate_withdraws_votes_again),
		cmocka_unit_test(
			withdrawn_it_follows_an_older_history_only_once_that_is_established),
		cmocka_unit_test(a_voter_follows_its_candidate_that_has_won_an_older_round),
		cmocka_unit_test(withdrawn_it_rejoins_servers_that_report_different_rounds),
		cmocka_unit_test(
			a_member_that_missed_the_election_completes_the_new_leaders_quorum),
		cmocka_unit_test(a_member_of_epoch_0_never_withdraws_as_it_would_look_empty),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
