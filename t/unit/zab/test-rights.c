/* The rights of every standing under every set of conditions, and the traits of the standings. */
#include "replica/quorum/rights.h"

#include "t/unit/lib/cmocka.h"

enum {
	CONDITION_SETS = 1 << RIGHTS_CONDITION_COUNT,
	CASE_COUNT = STANDING_COUNT * CONDITION_SETS,
};

/* One combination, with the facts by which the tests state the rules. */
struct server {
	enum zab_standing standing;
	unsigned conditions;
	struct rights rights;
	bool is_member, is_damaged, is_alone;
	bool is_foreign, is_suspect, is_disputed, is_contradicted;
};

static struct server server_at(int index)
{
	enum zab_standing standing = (enum zab_standing)(index / CONDITION_SETS);
	unsigned conditions = (unsigned)index % CONDITION_SETS;

	return (struct server){
		.standing = standing,
		.conditions = conditions,
		.rights = rights_of(standing, conditions),
		.is_member = standing == ZAB_MEMBER,
		.is_damaged = standing == ZAB_DAMAGED || standing == ZAB_LOGLESS,
		.is_alone = standing == ZAB_ALONE || standing == ZAB_FORMING,
		.is_foreign = conditions & (RIGHTS_FOREIGN | RIGHTS_UNSUPPORTED),
		.is_suspect = conditions & RIGHTS_SUSPECT,
		.is_disputed = conditions & RIGHTS_DISPUTED,
		.is_contradicted = conditions & RIGHTS_CONTRADICTED,
	};
}

static void expect(const struct server *server, int actual, int expected)
{
	if (actual != expected)
		fail_msg("standing %d with conditions 0x%x has %d, not %d", server->standing,
			 server->conditions, actual, expected);
}

static void only_a_member_votes_outside_a_formation(void **state)
{
	for (int i = 0; i < CASE_COUNT; i++) {
		struct server s = server_at(i);

		if (s.is_damaged || s.is_foreign)
			expect(&s, s.rights.vote, RIGHTS_NEVER_VOTES);
		else if (!s.is_member)
			expect(&s, s.rights.vote, RIGHTS_VOTES_IN_FORMATION);
		else if (s.conditions & RIGHTS_TORN_LOG)
			expect(&s, s.rights.vote, RIGHTS_VOTES_LATE);
		else
			expect(&s, s.rights.vote, RIGHTS_VOTES);
		expect(&s, rights_has_vote(s.standing), s.is_member);
	}
}

static void sound_trees_stand_before_doubtful_ones_and_wrong_ones_last(void **state)
{
	for (int i = 0; i < CASE_COUNT; i++) {
		struct server s = server_at(i);

		if (s.is_suspect)
			expect(&s, s.rights.stand, RIGHTS_STANDS_LAST);
		else if (s.is_disputed || s.is_contradicted)
			expect(&s, s.rights.stand, RIGHTS_STANDS_SECOND);
		else
			expect(&s, s.rights.stand, RIGHTS_STANDS_FIRST);
	}
}

static void a_promise_counts_only_where_a_vote_does(void **state)
{
	for (int i = 0; i < CASE_COUNT; i++) {
		struct server s = server_at(i);

		if (s.rights.vote == RIGHTS_NEVER_VOTES)
			expect(&s, s.rights.count, RIGHTS_NEVER_COUNTS);
		else if (s.rights.vote == RIGHTS_VOTES_IN_FORMATION)
			expect(&s, s.rights.count, RIGHTS_COUNTS_IN_FORMATION);
		else
			expect(&s, s.rights.count,
			       s.is_suspect ? RIGHTS_COUNTS_FOR_NEWER : RIGHTS_COUNTS);
	}
}

static void damaged_or_wrong_data_is_never_served(void **state)
{
	for (int i = 0; i < CASE_COUNT; i++) {
		struct server s = server_at(i);

		if (s.is_damaged || s.is_suspect)
			expect(&s, s.rights.serve, RIGHTS_NEVER_SERVES);
		else
			expect(&s, s.rights.serve,
			       s.is_member ? RIGHTS_SERVES : RIGHTS_SERVES_READ_ONLY);
	}
}

static void only_a_sound_tree_is_sent_to_every_learner(void **state)
{
	for (int i = 0; i < CASE_COUNT; i++) {
		struct server s = server_at(i);

		if (s.is_damaged || s.is_suspect)
			expect(&s, s.rights.send, RIGHTS_NEVER_SENDS);
		else if (s.is_disputed)
			expect(&s, s.rights.send, RIGHTS_SENDS_TO_EMPTY);
		else
			expect(&s, s.rights.send,
			       s.is_contradicted ? RIGHTS_SENDS_UNTIL_SERVING : RIGHTS_SENDS);
	}
}

static void what_may_be_the_only_copy_is_kept_or_saved(void **state)
{
	for (int i = 0; i < CASE_COUNT; i++) {
		struct server s = server_at(i);

		if (s.is_alone || s.is_foreign)
			expect(&s, s.rights.overwrite, RIGHTS_NEVER_OVERWRITTEN);
		else if ((!s.is_member && s.standing != ZAB_MOVED) || s.is_suspect)
			expect(&s, s.rights.overwrite, RIGHTS_OVERWRITTEN_FREELY);
		else if (s.is_disputed || s.is_contradicted || s.conditions & RIGHTS_ONCE_DISPUTED)
			expect(&s, s.rights.overwrite, RIGHTS_OVERWRITTEN_AFTER_SAVING);
		else
			expect(&s, s.rights.overwrite, RIGHTS_OVERWRITTEN_BY_LEADER);
	}
}

static void untrusted_data_is_replaced_as_a_whole(void **state)
{
	for (int i = 0; i < CASE_COUNT; i++) {
		struct server s = server_at(i);

		expect(&s, s.rights.needs_snapshot,
		       s.standing == ZAB_COPY || s.is_damaged || s.is_suspect ||
			       s.conditions & RIGHTS_BROKEN_LOG);
	}
}

static void only_an_empty_disk_or_a_copy_joins_any_ensemble(void **state)
{
	for (int i = 0; i < CASE_COUNT; i++) {
		struct server s = server_at(i);

		expect(&s, s.rights.joins_any_ensemble,
		       s.standing == ZAB_EMPTY || s.standing == ZAB_COPY);
	}
}

static void status_has_words_for_each_server_without_a_vote(void **state)
{
	for (int i = 0; i < CASE_COUNT; i++) {
		struct server s = server_at(i);
		struct rights_words words = rights_words(s.rights.group);

		expect(&s, words.title != NULL, s.rights.vote > RIGHTS_VOTES_LATE);
		expect(&s, words.obstacle != NULL, s.rights.vote == RIGHTS_NEVER_VOTES);
		if (s.rights.group == RIGHTS_GROUP_UNCONFIRMED)
			assert_non_null(s.rights.data);
		if (s.conditions & RIGHTS_UNSUPPORTED)
			expect(&s, words.state, ENSEMBLE_UNSUPPORTED);
		else if (s.is_foreign)
			expect(&s, words.state, ENSEMBLE_FOREIGN);
		else if (s.standing == ZAB_EMPTY)
			expect(&s, words.state, ENSEMBLE_EMPTY);
		else if (s.standing == ZAB_DAMAGED)
			expect(&s, words.state, ENSEMBLE_DAMAGED);
		else
			expect(&s, words.state,
			       s.is_member ? ENSEMBLE_LOOKING : ENSEMBLE_UNCONFIRMED);
	}
}

static void each_trait_belongs_to_its_standings_and_to_no_other_number(void **state)
{
	for (int64_t n = -1; n <= STANDING_COUNT; n++) {
		struct standing_traits traits = standing_traits(n);

		assert_int_equal(standing_is_valid(n), n != -1 && n != STANDING_COUNT);
		assert_int_equal(traits.is_confirmed, n == ZAB_MEMBER);
		assert_int_equal(traits.is_members,
				 n == ZAB_MEMBER || n == ZAB_MOVED || n == ZAB_LOGLESS);
		assert_int_equal(traits.may_be_old, n == ZAB_MOVED);
		assert_int_equal(traits.is_of_ensemble,
				 n == ZAB_MEMBER || n == ZAB_FORMING || n == ZAB_MOVED);
		assert_int_equal(traits.keeps_id,
				 traits.is_members || n == ZAB_FORMING || n == ZAB_DAMAGED);
		assert_int_equal(traits.is_alone, n == ZAB_ALONE || n == ZAB_FORMING);
		assert_int_equal(traits.is_expendable,
				 traits.is_members || n == ZAB_EMPTY || n == ZAB_DAMAGED);
		assert_int_equal(traits.is_blank, n == ZAB_EMPTY);
		assert_int_equal(traits.may_lack_writes, n == ZAB_COPY);
		assert_int_equal(traits.lacks_log, n == ZAB_LOGLESS);
		assert_int_equal(traits.is_given_up, n == ZAB_DAMAGED);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_a_member_votes_outside_a_formation),
		cmocka_unit_test(sound_trees_stand_before_doubtful_ones_and_wrong_ones_last),
		cmocka_unit_test(a_promise_counts_only_where_a_vote_does),
		cmocka_unit_test(damaged_or_wrong_data_is_never_served),
		cmocka_unit_test(only_a_sound_tree_is_sent_to_every_learner),
		cmocka_unit_test(what_may_be_the_only_copy_is_kept_or_saved),
		cmocka_unit_test(untrusted_data_is_replaced_as_a_whole),
		cmocka_unit_test(only_an_empty_disk_or_a_copy_joins_any_ensemble),
		cmocka_unit_test(status_has_words_for_each_server_without_a_vote),
		cmocka_unit_test(each_trait_belongs_to_its_standings_and_to_no_other_number),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
