#include "fs/file/policy.h"

/* A row applies to its events if all facts of `with` hold, and none of `without`. */
struct row {
	uint32_t events;
	uint32_t with;
	uint32_t without;
	enum policy_verdict verdict;
};

/* clang-format off */

/* Each of these that applies changes what the handle remembers, before the rows below decide. */
static const struct lesson {
	uint32_t events;
	uint32_t with;
	uint32_t without;
	uint32_t learns;
	uint32_t forgets;
} lessons[] = {
	{ON_CLOSE | ON_DEATH, KILLED | AUTHOR | REPLACES, 0,           CUT_SHORT,  0},
	/* In "timeout 5 curl URL >f", curl may never have written. */
	{ON_CLOSE,            KILLED | PRECIOUS | EMPTY,  0,           SUSPECT,    0},
	/* An interactive shell survives Ctrl-C, but abandons the rest of its command. */
	{ON_CLOSE,            INTERRUPTED | PRECIOUS,     0,           SUSPECT,    0},
	/* The second open has the truncation, or the creation, from now on. */
	{ON_REPLACED,         DRAFT | DESCENDANT,         EDITED,      SUPERSEDED, 0},
	{ON_WRITE,            0, 0, 0, SUSPECT | SUPERSEDED | MAY_BE_CLOSED},
	{ON_SYNC,             0, 0, 0, SUSPECT | NEEDS_FSYNC},
};

/* The first row that applies decides. If none does, the draft waits. */
static const struct row rows[] = {
	/* Logs and pid files are held open, and must be readable meanwhile. */
	{ON_CHANGE, APPENDS,         0, VERDICT_COMMIT_SOON},
	{ON_CHANGE, LOCKED | NUMBER, 0, VERDICT_COMMIT_SOON},

	/* A close that needs no look at /proc, or can't have one. */
	{ON_CLOSE, 0,                          DRAFT,        VERDICT_WAIT},
	{ON_CLOSE, BROKEN,                     EDITED,       VERDICT_WAIT},
	{ON_CLOSE, OPENER | EDITED | APPENDS,  0,            VERDICT_COMMIT},
	{ON_CLOSE, OPENER | EDITED | TETHERED, 0,            VERDICT_COMMIT},
	{ON_CLOSE, OPENER | EDITED | HIDDEN,   0,            VERDICT_COMMIT},
	{ON_CLOSE, HIDDEN,                     0,            VERDICT_WAIT},
	{ON_CLOSE, 0,                          CLOSER_KNOWN, VERDICT_LOOK_AT_CLOSER},

	/* The processes of a killed script close in any order, so none of them may commit. */
	{ON_CLOSE | ON_DEATH, CUT_SHORT | PRECIOUS, 0, VERDICT_DISCARD},
	{ON_CLOSE,            KILLED | PRECIOUS,    0, VERDICT_WAIT},

	/* A shell closes a descriptor for each redirection, and so does each child at its exit. */
	{ON_CLOSE, ORPHAN | EDITED | APPENDS, 0,            VERDICT_COMMIT},
	{ON_CLOSE, KEEPS,                     0,            VERDICT_WAIT},
	{ON_CLOSE, SUPERSEDED,                EDITED,       VERDICT_WAIT},
	/* A daemon that has merely inherited the file must not delay its value. */
	{ON_CLOSE, OPENER | EDITED,           WRITER_STAYS, VERDICT_COMMIT},
	{ON_CLOSE, 0,                         OTHERS_KNOWN, VERDICT_LOOK_AT_OTHERS},
	{ON_CLOSE, LAST,                      0,            VERDICT_COMMIT},

	{ON_FINISH | ON_RELEASE, SUSPECT | PRECIOUS, 0,      VERDICT_DISCARD},
	{ON_RELEASE,             SUPERSEDED,         EDITED, VERDICT_DROP},
	{ON_RELEASE,             BROKEN | UNBORN,    0,      VERDICT_DROP},
	{ON_FINISH | ON_RELEASE | ON_SYNC | ON_SETTLE, 0, 0, VERDICT_COMMIT},

	/* What a process does next with the file comes after its own writes. */
	{ON_REOPEN | ON_REPLACE | ON_LOCK, OPENER | EDITED, 0,      VERDICT_COMMIT},
	{ON_UNLOCK,                        OPENER,          0,      VERDICT_COMMIT},
	{ON_TOUCH,                         OPENER,          EDITED, VERDICT_COMMIT},
	/* These need the znode; a lock is its child. */
	{ON_REOPEN | ON_LOCK,              UNBORN,          0,      VERDICT_COMMIT},
	{ON_REPLACE,                       NAMELESS,        0,      VERDICT_COMMIT},

	/* A truncation comes before the writes of other handles, or not at all. */
	{ON_REOPEN, DESCENDANT,         EDITED, VERDICT_COMMIT},
	{ON_APPEND, EMPTY | UNFINISHED, UNBORN, VERDICT_COMMIT},
	{ON_NEWER,  DRAFT,              EDITED, VERDICT_DROP},

	/* A file that is still being written keeps its old value. A lost handle's commit fails. */
	{ON_END | ON_UNMOUNT, 0,             UNFINISHED, VERDICT_COMMIT},
	{ON_END | ON_UNMOUNT, LOST,          0,          VERDICT_COMMIT},
	{ON_UNMOUNT,          MAY_BE_CLOSED, 0,          VERDICT_COMMIT},

	{ON_COMMIT, NEEDS_FSYNC | UNFINISHED, 0,               VERDICT_DISCARD},
	{ON_COMMIT, SUPERSEDED,               EDITED | UNBORN, VERDICT_DROP},

	{ON_SEND, EMPTY,     0, VERDICT_YIELD},
	{ON_SEND, CUT_SHORT, 0, VERDICT_YIELD},
	{ON_COMMIT | ON_SEND, 0, 0, VERDICT_COMMIT},
};

/* clang-format on */

size_t policy_row_count(void)
{
	return sizeof(rows) / sizeof(rows[0]);
}

static bool holds(uint32_t facts, uint32_t with, uint32_t without)
{
	return (facts & with) == with && (facts & without) == 0;
}

struct policy_decision policy_decide(enum policy_event event, uint32_t facts)
{
	for (size_t i = 0; i < sizeof(lessons) / sizeof(lessons[0]); i++) {
		const struct lesson *lesson = &lessons[i];

		if ((lesson->events & event) && holds(facts, lesson->with, lesson->without))
			facts = (facts | lesson->learns) & ~lesson->forgets;
	}
	for (size_t i = 0; i < policy_row_count(); i++) {
		if ((rows[i].events & event) && holds(facts, rows[i].with, rows[i].without))
			return (struct policy_decision){rows[i].verdict, facts & REMEMBERED, i};
	}
	return (struct policy_decision){VERDICT_WAIT, facts & REMEMBERED, policy_row_count()};
}
