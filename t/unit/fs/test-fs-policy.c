/* The commit policy: a story for each row of its table, and what holds for any facts. */
#include "fs/file/policy.h"

#include "t/unit/lib/cmocka.h"

/* Drafts as they occur. */
enum {
	/* After `>f` of a file that has a value, and after a write to it. */
	EMPTIED = DRAFT | UNFINISHED | EMPTY | REPLACES | PRECIOUS,
	HALF = DRAFT | EDITED | UNFINISHED | REPLACES | PRECIOUS,
	/* The same for a new file. */
	CREATED = DRAFT | UNFINISHED | EMPTY | REPLACES | UNBORN,
	NEW_HALF = DRAFT | EDITED | UNFINISHED | REPLACES | UNBORN,
	JOB = CREATED | PRECIOUS | NAMELESS,
	IN_PLACE = DRAFT | EDITED | UNFINISHED,
	LOG = DRAFT | EDITED | APPENDS,

	SHELL = OPENER | DESCENDANT | AUTHOR | CLOSER_KNOWN,
	CHILD = DESCENDANT | CLOSER_KNOWN,
};

static const struct story {
	const char *claim;
	enum policy_event event;
	uint32_t facts;
	enum policy_verdict verdict;
	uint32_t remembered;
} stories[] = {
	{"a log is committed by a timer", ON_CHANGE, LOG, VERDICT_COMMIT_SOON, 0},
	{"so is a locked pid", ON_CHANGE, HALF | LOCKED | NUMBER, VERDICT_COMMIT_SOON, 0},
	{"but no other locked value", ON_CHANGE, HALF | LOCKED, VERDICT_WAIT, 0},
	{"nor a number without a lock", ON_CHANGE, HALF | NUMBER, VERDICT_WAIT, 0},

	{"a clean close costs nothing", ON_CLOSE, OPENER, VERDICT_WAIT, 0},
	{"a refused value creates no file", ON_CLOSE, CREATED | BROKEN | OPENER, VERDICT_WAIT, 0},
	{"any close by the opener commits a log", ON_CLOSE, LOG | OPENER, VERDICT_COMMIT, 0},
	{"and a tethered file", ON_CLOSE, NEW_HALF | TETHERED | OPENER, VERDICT_COMMIT, 0},
	{"a hidden opener's close commits", ON_CLOSE, HALF | HIDDEN | OPENER, VERDICT_COMMIT, 0},
	{"but no bare truncation", ON_CLOSE, EMPTIED | HIDDEN | OPENER, VERDICT_WAIT, 0},
	{"other closes depend on the closer", ON_CLOSE, HALF | OPENER, VERDICT_LOOK_AT_CLOSER, 0},

	{"a killed opener replaces nothing", ON_CLOSE, HALF | SHELL | KILLED, VERDICT_DISCARD,
	 CUT_SHORT},
	{"nor does a killed writer", ON_CLOSE, HALF | CHILD | AUTHOR | KILLED, VERDICT_DISCARD,
	 CUT_SHORT},
	{"nor its lock's release", ON_DEATH, HALF | AUTHOR | KILLED, VERDICT_DISCARD, CUT_SHORT},
	{"a living holder's lock commits", ON_DEATH, HALF | AUTHOR, VERDICT_WAIT, 0},
	{"a killed bystander commits nothing", ON_CLOSE,
	 HALF | CHILD | KILLED | OTHERS_KNOWN | LAST, VERDICT_WAIT, 0},
	{"before the first byte it may be the writer", ON_CLOSE, EMPTIED | CHILD | KILLED,
	 VERDICT_WAIT, SUSPECT},
	{"Ctrl-C ends the whole command", ON_CLOSE, HALF | CHILD | KILLED | INTERRUPTED,
	 VERDICT_WAIT, SUSPECT},
	{"a write ends the suspicion", ON_WRITE, HALF | SUSPECT | MAY_BE_CLOSED, VERDICT_WAIT, 0},
	{"otherwise the old value stays", ON_FINISH, EMPTIED | SUSPECT, VERDICT_DISCARD, SUSPECT},
	{"but a script that goes on is trusted", ON_COMMIT, EMPTIED | SUSPECT, VERDICT_COMMIT,
	 SUSPECT},
	{"a new file keeps what was written", ON_CLOSE, NEW_HALF | SHELL | KILLED, VERDICT_COMMIT,
	 CUT_SHORT},
	{"but not in place of a later value", ON_SEND, NEW_HALF | CUT_SHORT, VERDICT_YIELD,
	 CUT_SHORT},
	{"writes in place survive a kill", ON_CLOSE, IN_PLACE | SHELL | KILLED, VERDICT_COMMIT, 0},

	{"an orphan's close commits a log", ON_CLOSE, LOG | CHILD | ORPHAN, VERDICT_COMMIT, 0},
	{"but no value", ON_CLOSE, HALF | CHILD | ORPHAN | OTHERS_KNOWN, VERDICT_WAIT, 0},
	{"a nested redirection commits nothing", ON_CLOSE, HALF | SHELL | KEEPS, VERDICT_WAIT, 0},
	{"the opener's last close commits", ON_CLOSE, HALF | SHELL, VERDICT_COMMIT, 0},
	{"unless a child goes on writing", ON_CLOSE, HALF | SHELL | WRITER_STAYS,
	 VERDICT_LOOK_AT_OTHERS, 0},
	{"or has yet to begin", ON_CLOSE, EMPTIED | SHELL | OTHERS_KNOWN, VERDICT_WAIT, 0},
	{"the last close of all commits", ON_CLOSE, HALF | CHILD | OTHERS_KNOWN | LAST,
	 VERDICT_COMMIT, 0},

	{"a second open supersedes a job", ON_REPLACED, JOB | OPENER | DESCENDANT, VERDICT_WAIT,
	 SUPERSEDED},
	{"so its close queues none", ON_CLOSE, JOB | SUPERSEDED | SHELL | OTHERS_KNOWN | LAST,
	 VERDICT_WAIT, SUPERSEDED},
	{"nor its release", ON_RELEASE, JOB | SUPERSEDED, VERDICT_DROP, SUPERSEDED},
	{"unless it is written to", ON_WRITE, JOB | EDITED | SUPERSEDED, VERDICT_WAIT, 0},
	{"a refused new file is forgotten", ON_RELEASE, CREATED | BROKEN, VERDICT_DROP, 0},
	{"the release commits what is left", ON_RELEASE, DRAFT | EDITED, VERDICT_COMMIT, 0},
	{"a rename needs the value", ON_SETTLE, HALF, VERDICT_COMMIT, 0},
	{"fsync commits whatever has happened", ON_SYNC, HALF | SUSPECT | NEEDS_FSYNC,
	 VERDICT_COMMIT, 0},

	{"a process writes in order", ON_REPLACE, HALF | OPENER, VERDICT_COMMIT, 0},
	{"but publishes no rival's half", ON_REPLACE, NEW_HALF, VERDICT_WAIT, 0},
	{"an unlock commits the owner's draft", ON_UNLOCK, EMPTIED | OPENER, VERDICT_COMMIT, 0},
	{"touch creates its file", ON_TOUCH, CREATED | OPENER, VERDICT_COMMIT, 0},
	{"a lock needs the znode", ON_LOCK, CREATED, VERDICT_COMMIT, 0},
	{"a waiter does not empty the file", ON_LOCK, EMPTIED | OPENER, VERDICT_WAIT, 0},
	{"a job is named before it is opened again", ON_REPLACE, JOB, VERDICT_COMMIT, 0},

	{"a child appends after the truncation", ON_REOPEN, EMPTIED | DESCENDANT, VERDICT_COMMIT,
	 0},
	{"a stranger's open publishes nothing", ON_REOPEN, EMPTIED, VERDICT_WAIT, 0},
	{"but its append does", ON_APPEND, EMPTIED, VERDICT_COMMIT, 0},
	{"a second open takes the truncation over", ON_REPLACED, EMPTIED | DESCENDANT, VERDICT_WAIT,
	 SUPERSEDED},
	{"so the unlock does not commit it", ON_COMMIT, EMPTIED | SUPERSEDED, VERDICT_DROP,
	 SUPERSEDED},
	{"a later value ends it", ON_NEWER, EMPTIED, VERDICT_DROP, 0},
	{"but not a draft with bytes", ON_NEWER, HALF, VERDICT_WAIT, 0},
	{"a truncation yields", ON_SEND, EMPTIED, VERDICT_YIELD, 0},
	{"a value does not", ON_SEND, HALF, VERDICT_COMMIT, 0},

	{"the end commits a log", ON_END, LOG, VERDICT_COMMIT, 0},
	{"but no half value", ON_END, HALF | MAY_BE_CLOSED, VERDICT_WAIT, MAY_BE_CLOSED},
	{"a lost draft fails at once", ON_END, HALF | LOST, VERDICT_COMMIT, 0},
	{"an unmount proves the close", ON_UNMOUNT, HALF | MAY_BE_CLOSED, VERDICT_COMMIT,
	 MAY_BE_CLOSED},
	{"a stopping mount trusts no close", ON_COMMIT, IN_PLACE | NEEDS_FSYNC, VERDICT_DISCARD,
	 NEEDS_FSYNC},
};

static void each_story_has_its_verdict_and_each_row_a_story(void **state)
{
	uint64_t used = 0;

	assert_true(policy_row_count() < 64);
	for (size_t i = 0; i < sizeof(stories) / sizeof(stories[0]); i++) {
		const struct story *story = &stories[i];
		struct policy_decision decision = policy_decide(story->event, story->facts);

		if (decision.verdict != story->verdict || decision.remembered != story->remembered)
			fail_msg("%s: row %zu says %d, and remembers %#x", story->claim,
				 decision.row, decision.verdict, decision.remembered);
		used |= UINT64_C(1) << decision.row;
	}
	for (size_t row = 0; row < policy_row_count(); row++) {
		if (!(used >> row & 1))
			fail_msg("row %zu has no story", row);
	}
}

static uint32_t next_facts(uint64_t *seed)
{
	*seed = *seed * 6364136223846793005u + 1442695040888963407u;
	return (uint32_t)(*seed >> 33);
}

static void a_close_is_decided_once_all_is_known_and_no_killed_closer_replaces_a_value(void **state)
{
	uint64_t seed = 1;

	for (int i = 0; i < 100000; i++) {
		uint32_t facts = next_facts(&seed) | CLOSER_KNOWN | OTHERS_KNOWN;
		uint32_t killed =
			(facts | KILLED | PRECIOUS) & ~(uint32_t)(APPENDS | TETHERED | HIDDEN);
		enum policy_verdict verdict = policy_decide(ON_CLOSE, facts).verdict;

		assert_true(verdict == VERDICT_WAIT || verdict == VERDICT_COMMIT ||
			    verdict == VERDICT_DISCARD);
		assert_int_not_equal(policy_decide(ON_CLOSE, killed).verdict, VERDICT_COMMIT);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_story_has_its_verdict_and_each_row_a_story),
		cmocka_unit_test(
			a_close_is_decided_once_all_is_known_and_no_killed_closer_replaces_a_value),
	};

	return cmocka_run_group_tests_name("policy", tests, NULL, NULL);
}
