/* When a member offers to lead, and how long it waits (replica/zab/candidacy.h). */
#include "t/unit/zab/election-fixture.h"

#define SEVEN FIVE "server.6=f:1:2\nserver.7=g:1:2\n"

/* The election runs as server 3, with this history. */
enum { SELF = 3, ZXID = 7, EPOCH = 2 };

enum {
	PATIENCE_MS = CANDIDACY_PATIENCE_MS_MIN,
	VOTE_LIMIT_MS = PATIENCE_MS * 2 / 3,
	ATTEMPT_MS = PATIENCE_MS + 2 * ELECTION_FINALIZE_MS,
	ELECTION_MS = 3 * ELECTION_FINALIZE_MS,
};

static struct fixture f;
static struct candidacy *const candidacy = &f.election.candidacy;

static int release(void **state)
{
	election_release(&f.election);
	members_release(&f.members);
	return 0;
}

#define candidacy_test(name) cmocka_unit_test_teardown(name, release)

/* This replaces the election of any earlier case. */
static void configure(const char *server_lines, int failures)
{
	release(NULL);
	set_up(&f, server_lines, SELF);
	for (int i = 0; i < failures; i++)
		candidacy_fail(&f.election, f.now_ms);
}

static void look(const char *server_lines, int failures)
{
	configure(server_lines, failures);
	start(&f, ZXID, EPOCH);
}

/* The peer is looking, and votes for its own, older history. */
static void hear_looking(int64_t sid)
{
	say(&f, sid, ZAB_LOOKING, vote_of(sid, ZXID - 1, EPOCH), f.election.round);
}

static void hear_vote(int64_t sid, enum zab_state state, int64_t elected)
{
	say(&f, sid, state, vote_of(elected, ZXID, EPOCH), f.election.round);
}

/* The peer is looking, and casts no vote. */
static void hear_claim(int64_t sid, enum zab_standing standing, enum claim_part part, zxid_t logged)
{
	const struct claim claim = {.standing = standing,
				    .part = part,
				    .accepted_epoch = EPOCH,
				    .current_epoch = standing == ZAB_EMPTY ? 0 : EPOCH,
				    .logged = logged};

	say_with_claim(&f, sid, ZAB_LOOKING, vote_of(sid, -1, claim.current_epoch), 1, &claim);
}

/* ---- time ---- */

static msec_t patience_ms(uint32_t failures, msec_t ms_max)
{
	return candidacy_patience_ms(
		&(struct candidacy){.failures = failures, .patience_ms_max = ms_max});
}

static void patience_doubles_with_each_failure_within_its_limits(void **state)
{
	assert_int_equal(patience_ms(0, 100), CANDIDACY_PATIENCE_MS_MIN);
	assert_int_equal(patience_ms(0, 1200), 900);
	assert_int_equal(patience_ms(0, 5000), 1500);
	assert_int_equal(patience_ms(1, 5000), 3000);
	assert_int_equal(patience_ms(2, 5000), 5000);
	assert_int_equal(patience_ms(64, 5000), 5000);
}

static msec_t pause_ms(const char *server_lines, int failures)
{
	configure(server_lines, failures);
	return candidacy->pause_until_ms - f.now_ms;
}

static void a_pause_covers_the_attempts_of_the_other_servers(void **state)
{
	assert_int_equal(pause_ms(THREE, 1), ELECTION_MS);
	assert_int_equal(pause_ms(THREE, 2), ATTEMPT_MS + ELECTION_MS);
	assert_int_equal(pause_ms(SEVEN, 1), 2 * ATTEMPT_MS + ELECTION_MS);
}

static void the_next_tick_is_that_of_the_running_timer(void **state)
{
	look(THREE, 1);
	assert_int_equal(candidacy_next_tick_ms(&f.election), INT64_MAX);
	hear_looking(1);
	assert_int_equal(candidacy_next_tick_ms(&f.election), f.now_ms + ELECTION_MS);
	advance(&f, ELECTION_MS);
	assert_int_equal(candidacy_next_tick_ms(&f.election), f.now_ms + VOTE_LIMIT_MS);
	say(&f, 1, ZAB_LOOKING, vote_of(2, ZXID + 1, EPOCH), 1);
	assert_int_equal(candidacy_next_tick_ms(&f.election),
			 f.now_ms + VOTE_LIMIT_MS + ELECTION_FINALIZE_MS);
}

/* ---- who could elect this server ---- */

static bool could_elect(enum zab_standing standing, enum claim_part part, zxid_t logged)
{
	look(THREE, 0);
	hear_claim(1, standing, part, logged);
	return candidacy->has_audience;
}

static void a_member_could_elect_this_server_unless_its_history_is_newer(void **state)
{
	assert_true(could_elect(ZAB_MEMBER, CLAIM_FORMS, ZXID));
	assert_false(could_elect(ZAB_MEMBER, CLAIM_FORMS, ZXID + 1));
}

static void an_empty_server_could_if_it_begins_an_ensemble_or_all_are_looking(void **state)
{
	assert_true(could_elect(ZAB_EMPTY, CLAIM_BEGINS, 0));
	assert_false(could_elect(ZAB_EMPTY, CLAIM_FORMS, 0));
	hear_claim(2, ZAB_EMPTY, CLAIM_FORMS, 0);
	assert_true(candidacy->has_audience);
}

static void a_server_that_claims_nothing_could_whatever_it_votes_for(void **state)
{
	look(THREE, 0);
	say(&f, 1, ZAB_LOOKING, vote_of(2, ZXID + 1, EPOCH), 1);
	assert_true(candidacy->has_audience);
}

static bool judge_as_stranger(void *data, int64_t sid, const struct claim *claim)
{
	return true;
}

static void an_unreachable_voter_or_a_stranger_could_not(void **state)
{
	assert_true(could_elect(ZAB_MEMBER, CLAIM_FORMS, ZXID));
	reach(&f, 1, ELECTION_UNREACHABLE);
	assert_false(candidacy->has_audience);
	f.election.judge = judge_as_stranger;
	hear_claim(2, ZAB_MEMBER, CLAIM_FORMS, ZXID);
	assert_false(candidacy->has_audience);
}

static void a_follower_counts_only_if_it_follows_this_server_in_this_round(void **state)
{
	look(FIVE, 0);
	hear_looking(1);
	hear_vote(2, ZAB_FOLLOWING, 5);
	assert_false(candidacy->has_audience);
	hear_vote(2, ZAB_FOLLOWING, SELF);
	assert_true(candidacy->has_audience);
	say(&f, 1, ZAB_LOOKING, vote_of(1, ZXID - 1, EPOCH), 2);
	assert_false(candidacy->has_audience);
}

static void the_vote_of_a_server_that_has_gone_does_not_make_it_a_follower(void **state)
{
	look(FIVE, 0);
	hear_looking(1);
	hear_vote(2, ZAB_LOOKING, SELF);
	reach(&f, 2, ELECTION_UNREACHABLE);
	assert_false(candidacy->has_audience);
}

static void a_voter_that_has_synchronized_is_no_longer_taken_to_be_looking(void **state)
{
	look(THREE, 0);
	hear_looking(1);
	start(&f, ZXID, EPOCH);
	assert_true(candidacy->has_audience);
	candidacy_note_follower(&f.election, 1);
	start(&f, ZXID, EPOCH);
	assert_false(candidacy->has_audience);
}

/* ---- standing for election, and withdrawing ---- */

static void an_attempt_counts_from_the_moment_when_a_quorum_is_there(void **state)
{
	look(THREE, 0);
	advance(&f, VOTE_LIMIT_MS - 1);
	hear_looking(1);
	advance(&f, VOTE_LIMIT_MS - 1);
	assert_false(candidacy->is_withdrawn);
	advance(&f, 1);
	assert_true(candidacy->is_withdrawn);
	assert_int_equal(candidacy->failures, 1);
	assert_true(candidacy->has_audience);
}

static void a_failed_attempt_forgets_the_voters_that_have_not_answered(void **state)
{
	look(THREE, 0);
	hear_looking(1);
	start(&f, ZXID, EPOCH);
	advance(&f, VOTE_LIMIT_MS);
	assert_false(candidacy->has_audience);
}

static void a_candidate_that_has_its_quorum_does_not_withdraw(void **state)
{
	look(THREE, 0);
	hear_looking(1);
	advance(&f, VOTE_LIMIT_MS - 1);
	hear_vote(1, ZAB_LOOKING, SELF);
	advance(&f, 1);
	advance(&f, ELECTION_FINALIZE_MS);
	assert_int_equal(leader(&f), SELF);
}

static void only_a_server_that_has_withdrawn_refuses_a_vote_for_itself(void **state)
{
	const struct zab_vote own = vote_of(SELF, ZXID, EPOCH);

	look(THREE, 0);
	assert_true(candidacy_accepts(&f.election, &own));
	advance(&f, VOTE_LIMIT_MS);
	assert_false(candidacy_accepts(&f.election, &own));
}

static void the_only_voter_never_withdraws(void **state)
{
	look("server.3=c:1:2\n", 1);
	assert_int_equal(leader(&f), SELF);
}

static void a_server_without_a_vote_never_withdraws(void **state)
{
	configure(THREE, 0);
	start(&f, -1, EPOCH);
	advance(&f, 60000);
	assert_int_equal(f.election.round, 1);
}

static void assert_keeps_vote_for_unheard_server(struct zab_vote vote)
{
	say(&f, 1, ZAB_LOOKING, vote, f.election.round);
	advance(&f, 60000);
	assert_int_equal(f.election.proposal.leader, 5);
}

static void a_server_that_is_no_member_yet_need_not_hear_its_candidate(void **state)
{
	configure(FIVE, 0);
	election_start(&f.election, vote_of(INT64_MIN, INT64_MIN, INT64_MIN), f.now_ms);
	assert_keeps_vote_for_unheard_server(vote_of(5, ZXID, EPOCH));
	configure(FIVE, 0);
	election_set_bootstrap(&f.election, true);
	start(&f, -1, 0);
	assert_keeps_vote_for_unheard_server(vote_of(5, 0, 0));
}

static bool does_pause_restart_after(enum zab_state its_state, int64_t its_leader)
{
	look(FIVE, 1);
	hear_vote(1, its_state, its_leader);
	advance(&f, 60000);
	hear_looking(2);
	hear_looking(4);
	return candidacy->is_withdrawn;
}

static void a_pause_begins_again_if_a_voter_still_followed_this_server(void **state)
{
	assert_true(does_pause_restart_after(ZAB_FOLLOWING, SELF));
	assert_false(does_pause_restart_after(ZAB_FOLLOWING, 5));
	assert_false(does_pause_restart_after(ZAB_LOOKING, SELF));
}

static void a_follower_from_before_the_withdrawal_does_not_restart_the_pause(void **state)
{
	look(FIVE, 0);
	hear_vote(1, ZAB_FOLLOWING, SELF);
	candidacy_fail(&f.election, f.now_ms);
	start(&f, ZXID, EPOCH);
	advance(&f, 60000);
	hear_looking(1);
	hear_looking(2);
	assert_false(candidacy->is_withdrawn);
}

static void a_server_that_heard_too_few_has_no_pause_even_if_it_is_followed(void **state)
{
	look(FIVE, 0);
	advance(&f, VOTE_LIMIT_MS);
	assert_true(candidacy->is_withdrawn);
	hear_vote(1, ZAB_FOLLOWING, SELF);
	hear_looking(2);
	assert_false(candidacy->is_withdrawn);
}

/* ---- a leader with an older history ---- */

static bool puts_off(int64_t round)
{
	const struct zab_vote older = vote_of(1, ZXID - 1, EPOCH);

	return candidacy_puts_off(&f.election, &older, round);
}

static void only_a_server_that_has_withdrawn_or_failed_puts_off_an_older_leader(void **state)
{
	look(THREE, 0);
	assert_false(puts_off(1));
	advance(&f, VOTE_LIMIT_MS);
	assert_true(puts_off(1));
	look(THREE, 1);
	hear_looking(1);
	advance(&f, ELECTION_MS);
	assert_false(candidacy->is_withdrawn);
	assert_true(puts_off(1));
}

static void each_attempt_of_an_older_leader_is_put_off_once(void **state)
{
	look(THREE, 1);
	assert_true(puts_off(1));
	advance(&f, PATIENCE_MS);
	assert_false(puts_off(1));
	assert_true(puts_off(2));
}

static void the_last_leader_is_tried_at_once_but_only_once(void **state)
{
	look(THREE, 0);
	candidacy_succeed(candidacy, 1);
	advance(&f, VOTE_LIMIT_MS);
	assert_false(puts_off(1));
	assert_true(puts_off(1));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		candidacy_test(patience_doubles_with_each_failure_within_its_limits),
		candidacy_test(a_pause_covers_the_attempts_of_the_other_servers),
		candidacy_test(the_next_tick_is_that_of_the_running_timer),
		candidacy_test(a_member_could_elect_this_server_unless_its_history_is_newer),
		candidacy_test(an_empty_server_could_if_it_begins_an_ensemble_or_all_are_looking),
		candidacy_test(a_server_that_claims_nothing_could_whatever_it_votes_for),
		candidacy_test(an_unreachable_voter_or_a_stranger_could_not),
		candidacy_test(a_follower_counts_only_if_it_follows_this_server_in_this_round),
		candidacy_test(the_vote_of_a_server_that_has_gone_does_not_make_it_a_follower),
		candidacy_test(a_voter_that_has_synchronized_is_no_longer_taken_to_be_looking),
		candidacy_test(an_attempt_counts_from_the_moment_when_a_quorum_is_there),
		candidacy_test(a_failed_attempt_forgets_the_voters_that_have_not_answered),
		candidacy_test(a_candidate_that_has_its_quorum_does_not_withdraw),
		candidacy_test(only_a_server_that_has_withdrawn_refuses_a_vote_for_itself),
		candidacy_test(the_only_voter_never_withdraws),
		candidacy_test(a_server_without_a_vote_never_withdraws),
		candidacy_test(a_server_that_is_no_member_yet_need_not_hear_its_candidate),
		candidacy_test(a_pause_begins_again_if_a_voter_still_followed_this_server),
		candidacy_test(a_follower_from_before_the_withdrawal_does_not_restart_the_pause),
		candidacy_test(a_server_that_heard_too_few_has_no_pause_even_if_it_is_followed),
		candidacy_test(only_a_server_that_has_withdrawn_or_failed_puts_off_an_older_leader),
		candidacy_test(each_attempt_of_an_older_leader_is_put_off_once),
		candidacy_test(the_last_leader_is_tried_at_once_but_only_once),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
