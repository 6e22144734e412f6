/* What zkrun does with a job, as a table of stories. t/unit/run/world.h has the setting. */
#include "t/unit/lib/cmocka.h"

#include <signal.h>

#include "src/base/buf.h"
#include "t/unit/run/world.h"

struct story {
	const char *claim;
	struct {
		enum run_verb verb;
		msec_t timeout_ms; /* 0: 10 seconds */
		msec_t grace_ms;   /* 0: the default */
		msec_t wait_ms;    /* 0: no limit; -1: try once */
		bool keep, once;
	} with;
	struct step steps[6];
	const char *orders; /* each after its time; the first start is left out */
};

/* clang-format off */
static const struct story stories[] = {
	/* ---- the command ends ---- */
	{"a command that leaves nothing releases the lock at once", {0},
	 {{500, CHILD_ENDS, 0}, {1000, EXITS, 7}},
	 "1000 exit=7 release"},
	{"a child may finish under the lock", {0},
	 {{1000, EXITS, 0}, {4900, CHILD_ENDS, 0}},
	 "4900 exit=0 release"},
	{"a child that stays gets SIGTERM after the grace period, and then SIGKILL", {0},
	 {{1000, EXITS, 3}},
	 "5020 TERM, 6520 KILL, 6525 exit=3 release"},
	{"--grace sets that period", {.grace_ms = 60000},
	 {{1000, EXITS, 0}},
	 "61020 TERM, 62520 KILL, 62525 exit=75 release"},
	{"a child that zkrun has stopped fails the job, however fast it ends", {0},
	 {{1000, EXITS, 0}, {5021, CHILD_ENDS, 0}},
	 "5020 TERM, 5021 exit=75 release"},
	{"one with its own session is stopped too, but does not", {0},
	 {{500, CHILD_DETACHES, 0}, {1000, EXITS, 0}},
	 "5020 TERM, 6520 KILL, 6525 exit=0 release"},
	{"a long session timeout gives at least the time of an emergency", {.timeout_ms = 60000},
	 {{1000, EXITS, 0}},
	 "10020 TERM, 19020 KILL, 19025 exit=75 release"},
	{"after a fatal signal, the period begins with SIGTERM", {0},
	 {{1000, DIES, SIGSEGV}},
	 "1020 TERM, 5020 KILL, 5025 exit=139 release"},
	{"a suspended front delays the period, but not for ever", {0},
	 {{500, FRONT_FROZEN, 0}, {1000, DIES, SIGKILL}, {2000, CHILD_ENDS, 0}},
	 "1500 TERM, 2000 exit=137 release"},
	{"a survivor of SIGKILL is reported, and keeps the lock", {0},
	 {{1, CHILD_IMMORTAL, 0}, {1000, EXITS, 0}, {50000, CHILD_ENDS, 0}},
	 "5020 TERM, 6520 KILL, 7583 survivor exit=75, 50000 release"},

	/* ---- signals ---- */
	{"a stop signal sets no deadline for the command, and stops what it leaves", {0},
	 {{1000, SIGNAL, SIGTERM}, {90000, EXITS, 0}},
	 "1000 forward=15, 90020 TERM, 94020 KILL, 94025 exit=0 release"},
	{"SIGHUP and SIGWINCH are no stop signals", {0},
	 {{1000, SIGNAL, SIGHUP}, {1100, SIGNAL, SIGWINCH}, {2000, EXITS, 0}, {5000, CHILD_ENDS, 0}},
	 "1000 forward=1, 1100 forward=28, 5000 exit=0 release"},
	{"neither is a signal that the caller ignores", {0},
	 {{1000, IGNORED_SIGNAL, SIGINT}, {2000, EXITS, 0}, {5000, CHILD_ENDS, 0}},
	 "1000 forward=2, 5000 exit=0 release"},
	{"a signal to the group is forwarded only to a command that has left it", {0},
	 {{1000, GROUP_SIGNAL, SIGUSR1}, {2000, GROUP_SIGNAL_MISSES, SIGUSR1}},
	 "2000 forward=10"},
	{"the group gets no second SIGTERM, even if its report follows the command's end", {0},
	 {{1000, DIES, SIGTERM}, {1010, GROUP_SIGNAL, SIGTERM}, {3000, CHILD_ENDS, 0}},
	 "1020 TERM-group, 3000 exit=143 release"},
	{"a child that may have missed that signal gets one before SIGKILL", {0},
	 {{1000, GROUP_SIGNAL, SIGTERM}, {1100, EXITS, 0}},
	 "1120 TERM-group, 5120 TERM, 6620 KILL, 6625 exit=0 release"},
	{"it does so after a short period too", {.grace_ms = 100},
	 {{1000, GROUP_SIGNAL, SIGTERM}, {1100, EXITS, 0}},
	 "1120 TERM-group, 1220 TERM, 2720 KILL, 2725 exit=0 release"},
	{"a stopping mount has no time for that", {0},
	 {{1000, GROUP_SIGNAL, SIGTERM}, {1100, MOUNT_STOPS, 5000}},
	 "1100 stopping, 1120 TERM-command-group, 5100 KILL, 5105 exit=75 release"},
	{"a SIGTERM to the service spares its other process groups too", {0},
	 {{1000, SERVICE_SIGNAL, SIGTERM}, {1100, EXITS, 0}},
	 "1120 TERM-group-service, 5120 TERM, 6620 KILL, 6625 exit=0 release"},
	{"it does so if the mount's stop is reported before it", {0},
	 {{1000, MOUNT_STOPS, 5000}, {1010, SERVICE_SIGNAL, SIGTERM}},
	 "1000 stopping, 1020 TERM-command-group-service, 5000 KILL, 5005 exit=75 release"},
	{"the answer about the mount's stop is not taken for one about the command's end", {0},
	 {{1000, MOUNT_STOPS, 5000}, {1010, DIES, SIGTERM}, {1025, GROUP_SIGNAL, SIGTERM}},
	 "1000 stopping, 1030 TERM-group, 5000 KILL, 5005 exit=75 release"},
	{"a suspended front delays that SIGTERM, but not for ever", {0},
	 {{500, FRONT_FROZEN, 0}, {1000, MOUNT_STOPS, 5000}},
	 "1000 stopping, 1500 TERM, 5000 KILL, 5005 exit=75 release"},
	{"another signal spares nobody", {0},
	 {{1000, GROUP_SIGNAL, SIGINT}, {1100, MOUNT_STOPS, 5000}},
	 "1100 stopping, 1120 TERM, 5100 KILL, 5105 exit=75 release"},
	{"a SIGTERM of long ago spares nobody", {0},
	 {{1000, GROUP_SIGNAL, SIGTERM}, {20000, MOUNT_STOPS, 5000}},
	 "20000 stopping, 20020 TERM, 24000 KILL, 24005 exit=75 release"},
	{"a stop signal during the period sends SIGTERM, and leaves the rest of it", {.grace_ms = 60000},
	 {{1000, EXITS, 0}, {2000, SIGNAL, SIGINT}, {3000, SIGNAL, SIGINT}},
	 "2000 TERM, 61020 KILL, 61025 exit=75 release"},
	{"SIGTERM to the reaper is forwarded, and another one does not delay that", {0},
	 {{1000, REAPER_SIGNAL, SIGTERM}, {1400, REAPER_SIGNAL, SIGTERM}},
	 "1500 forward=15"},
	{"it is forwarded once if the front gets one too", {0},
	 {{1000, REAPER_SIGNAL, SIGTERM}, {1100, SIGNAL, SIGTERM}},
	 "1100 forward=15"},
	{"or if the mount stops meanwhile", {0},
	 {{1000, REAPER_SIGNAL, SIGTERM}, {1100, MOUNT_STOPS, 5000}},
	 "1100 stopping, 1120 TERM, 5100 KILL, 5105 exit=75 release"},
	{"a deliberate second one is not lost then", {0},
	 {{100, SIGNAL, SIGTERM}, {2000, REAPER_SIGNAL, SIGTERM}, {2100, MOUNT_STOPS, 5000}},
	 "100 forward=15, 2100 stopping, 2120 TERM-command, 2500 forward=15, 6100 KILL, 6105 exit=75 release"},
	{"no other signal to the reaper is forwarded", {0},
	 {{1000, REAPER_SIGNAL, SIGHUP}},
	 ""},
	{"SIGTERM to every process is not repeated", {0},
	 {{1000, REAPER_SIGNAL, SIGTERM}, {1010, GROUP_SIGNAL, SIGTERM}},
	 ""},

	/* ---- waiting ---- */
	{"only a fatal signal ends a wait", {0},
	 {{0, NEVER_READY, 0}, {1000, SIGNAL, SIGWINCH}, {2000, IGNORED_SIGNAL, SIGHUP}, {3000, SIGNAL, SIGUSR1}},
	 "3000 exit=138 release"},
	{"the task ends a wait", {0},
	 {{0, NEVER_READY, 0}, {1000, TASK_EXITS, 66}},
	 "1000 exit=66 release"},
	{"-w ends a wait", {.wait_ms = 2500},
	 {{0, NEVER_READY, 0}},
	 "2500 exit=1 release"},
	{"-w does not end a command", {.wait_ms = 2500}, {{0}}, ""},
	{"-n gives up on a mount that does not answer", {.wait_ms = -1},
	 {{0, NEVER_READY, 0}},
	 "10000 no-answer exit=74 release"},
	{"a lease that has run out starts no command", {0},
	 {{0, REAPER_PAUSES, 7000}},
	 "7000 unconfirmed exit=75 release"},

	/* ---- the mount stops ---- */
	{"a stopping mount gives the command the period", {0},
	 {{1000, MOUNT_STOPS, 5000}},
	 "1000 stopping, 1020 TERM, 5000 KILL, 5005 exit=75 release"},
	{"the period can be longer than the session timeout", {.grace_ms = 60000},
	 {{1000, MOUNT_STOPS, 62000}, {50000, EXITS, 0}, {55000, CHILD_ENDS, 0}},
	 "1000 stopping, 1020 TERM, 55000 exit=75 release"},
	{"the period ends before the mount gives up", {.timeout_ms = 4000, .grace_ms = 60000},
	 {{1000, MOUNT_STOPS, 2000}},
	 "1000 stopping, 1020 TERM, 2600 KILL, 2605 exit=75 release"},
	{"it is never shorter than an emergency", {0},
	 {{1000, MOUNT_STOPS, 100}},
	 "1000 stopping TERM, 2500 KILL, 2505 exit=75 release"},
	{"a command that is already stopping gets no second SIGTERM", {0},
	 {{1000, SIGNAL, SIGTERM}, {1500, MOUNT_STOPS, 5000}},
	 "1000 forward=15, 1500 stopping, 1520 TERM-command, 5500 KILL, 5505 exit=75 release"},
	{"the child of a finished command is stopped too", {.grace_ms = 60000},
	 {{1000, EXITS, 0}, {2000, MOUNT_STOPS, 10000}},
	 "2020 TERM, 11000 KILL, 11005 exit=75 release"},
	{"so is that of a command which has just finished", {0},
	 {{1000, EXITS, 0}, {1010, MOUNT_STOPS, 5000}},
	 "1020 TERM, 5010 KILL, 5015 exit=75 release"},

	/* ---- the lock is in danger ---- */
	{"SIGKILL comes before the lease ends, whatever the options say", {.grace_ms = 60000, .keep = true},
	 {{100, SERVERS_SILENT, 0}},
	 "6500 unconfirmed TERM, 8000 KILL, 8005 exit=75 release"},
	{"a late SIGTERM does not delay it", {0},
	 {{100, REAPER_PAUSES, 7500}},
	 "7600 unconfirmed TERM, 8000 KILL, 8005 exit=75 release"},
	{"neither does a planned stop", {.grace_ms = 60000},
	 {{50, MOUNT_STOPS, 62000}, {100, SERVERS_SILENT, 0}},
	 "50 stopping, 70 TERM, 6500 unconfirmed, 8000 KILL, 8005 exit=75 release"},
	{"nor the period after the command", {.grace_ms = 60000},
	 {{50, EXITS, 0}, {100, SERVERS_SILENT, 0}},
	 "6500 unconfirmed TERM, 8000 KILL, 8005 exit=75 release"},
	{"a lost lock spares nobody", {.grace_ms = 60000},
	 {{900, GROUP_SIGNAL, SIGTERM}, {1000, LOCK_LOST, 0}},
	 "1000 stopping TERM, 2500 KILL, 2505 exit=75 release"},
	{"the end of zkrun is an emergency too", {.grace_ms = 60000},
	 {{1000, FRONT_KILLED, 0}},
	 "1000 TERM, 2500 KILL, 2505 exit=71 release"},
	{"a success after the end of the lease is none", {.keep = true},
	 {{100, REAPER_PAUSES, 20000}, {200, EXITS, 0}},
	 "20100 unconfirmed TERM KILL, 20105 exit=75 release"},
	{"even if the command has left nothing", {0},
	 {{50, CHILD_ENDS, 0}, {100, REAPER_PAUSES, 20000}, {200, EXITS, 0}},
	 "20100 unconfirmed exit=75 release"},
	{"a pause of the mount is subtracted once", {0},
	 {{100, MOUNT_PAUSES, 6000}},
	 ""},
	{"a longer pause stops the command", {0},
	 {{100, MOUNT_PAUSES, 7000}},
	 "6500 unconfirmed TERM, 8000 KILL, 8005 exit=75 release"},

	/* ---- --keep and --once ---- */
	{"--keep leaves a daemon after a success", {.keep = true},
	 {{1000, EXITS, 0}},
	 "1020 exit=0 release"},
	{"it does so while the mount stops", {.timeout_ms = 2000, .keep = true},
	 {{1000, EXITS, 0}, {1010, MOUNT_STOPS, 1000}},
	 "1020 exit=0 release"},
	{"it leaves none after a failure", {.keep = true},
	 {{1000, EXITS, 1}},
	 "5020 TERM, 6520 KILL, 6525 exit=1 release"},
	{"nor after a stop signal", {.keep = true},
	 {{1000, SIGNAL, SIGINT}, {1100, EXITS, 0}, {2000, CHILD_ENDS, 0}},
	 "1000 forward=2, 1120 TERM, 2000 exit=0 release"},
	{"it fails if it has to stop the daemon after all", {.keep = true},
	 {{500, CHILD_DETACHES, 0}, {1000, EXITS, 0}, {1010, LOCK_LOST, 0}},
	 "1010 stopping TERM, 2510 KILL, 2515 exit=75 release"},
	{"a failure keeps its status then", {.keep = true},
	 {{1000, EXITS, 3}, {1010, LOCK_LOST, 0}},
	 "1010 stopping TERM, 2510 KILL, 2515 exit=3 release"},
	{"the key is stored after the last process, and before the release", {.once = true},
	 {{1000, EXITS, 0}, {2000, CHILD_ENDS, 0}},
	 "2000 store, 2050 exit=0 release"},
	{"with --keep, it is stored after the command", {.keep = true, .once = true},
	 {{1000, EXITS, 0}},
	 "1020 store, 1070 exit=0 release"},
	{"a failure stores no key", {.once = true},
	 {{500, CHILD_ENDS, 0}, {1000, EXITS, 1}},
	 "1020 exit=1 release"},
	{"neither does a command that a signal to the group has made exit with 0", {.once = true},
	 {{500, CHILD_ENDS, 0}, {1000, EXITS, 0}, {1010, GROUP_SIGNAL, SIGTERM}},
	 "1020 not-stored exit=0 release"},
	{"nor one whose child has lost the lock", {.once = true},
	 {{1000, EXITS, 0}, {2000, LOCK_LOST, 0}},
	 "2000 stopping TERM, 3500 KILL, 3505 not-stored exit=75 release"},
	{"even if that child needed no signal", {.once = true},
	 {{1000, EXITS, 0}, {2000, LOCK_LOST, 0}, {2000, CHILD_ENDS, 0}},
	 "2000 stopping not-stored exit=75 release"},
	{"nor one whose child a stopping mount has interrupted", {.once = true},
	 {{1000, EXITS, 0}, {2000, MOUNT_STOPS, 5000}, {2100, CHILD_ENDS, 0}},
	 "2020 TERM, 2100 not-stored exit=75 release"},
	{"nor one whose child outlasts the grace period", {.once = true},
	 {{1000, EXITS, 0}},
	 "5020 TERM, 6520 KILL, 6525 not-stored exit=75 release"},
	{"or survives SIGKILL", {.once = true},
	 {{1, CHILD_IMMORTAL, 0}, {1000, EXITS, 0}, {9000, CHILD_ENDS, 0}},
	 "5020 TERM, 6520 KILL, 7583 survivor exit=75, 9000 release"},
	{"a child with its own session does not prevent the key", {.once = true},
	 {{500, CHILD_DETACHES, 0}, {1000, EXITS, 0}},
	 "5020 TERM, 6520 KILL, 6525 store, 6575 exit=0 release"},
	{"not even if a stopping mount ends it", {.once = true},
	 {{500, CHILD_DETACHES, 0}, {1000, EXITS, 0}, {2000, MOUNT_STOPS, 5000}, {2100, CHILD_ENDS, 0}},
	 "2020 TERM, 2100 store, 2150 exit=0 release"},
	{"a failure to store it is no success", {.once = true},
	 {{1, STORE_FAILS, 0}, {500, CHILD_ENDS, 0}, {1000, EXITS, 0}},
	 "1020 store, 1070 exit=74 release"},
	{"neither is silence", {.once = true},
	 {{1, STORE_HANGS, 0}, {500, CHILD_ENDS, 0}, {1000, EXITS, 0}},
	 "1020 store, 11020 key-unknown exit=74 release"},
	{"nor the loss of the lock meanwhile", {.once = true},
	 {{1, STORE_HANGS, 0}, {500, CHILD_ENDS, 0}, {1000, EXITS, 0}, {2000, LOCK_LOST, 0}},
	 "1020 store, 2000 stopping key-unknown exit=74 release"},
	{"nor a survivor, which delays the key", {.once = true},
	 {{1, CHILD_IMMORTAL, 0}, {500, CHILD_DETACHES, 0}, {1000, EXITS, 0}, {9000, CHILD_ENDS, 0}},
	 "5020 TERM, 6520 KILL, 7583 survivor exit=74, 9000 release"},
	{"a survivor changes no other status", {.once = true},
	 {{1, CHILD_IMMORTAL, 0}, {1000, EXITS, 3}, {9000, CHILD_ENDS, 0}},
	 "5020 TERM, 6520 KILL, 7583 survivor exit=3, 9000 release"},

	/* ---- register and watch ---- */
	{"register leaves the daemon of a command that has exited", {.verb = RUN_REGISTER},
	 {{1000, EXITS, 0}},
	 "1000 ended, 1020 exit=0 release"},
	{"it stops the server below a stopped shell, and removes the file first", {.verb = RUN_REGISTER},
	 {{1000, SIGNAL, SIGTERM}, {1001, DIES, SIGTERM}},
	 "1000 forward=15, 1001 ended, 1021 TERM, 5021 KILL, 5026 exit=143 release"},
	{"or below a shell that somebody else has killed", {.verb = RUN_REGISTER},
	 {{1000, DIES, SIGKILL}, {2000, CHILD_ENDS, 0}},
	 "1000 ended, 1020 TERM, 2000 exit=137 release"},
	{"it stops that server if the mount cannot return", {.verb = RUN_REGISTER},
	 {{1000, MOUNT_STOPS, 0}, {1100, EXITS, 0}},
	 "1000 stopping, 1020 TERM, 1100 ended, 5020 KILL, 5025 exit=75 release"},
	{"or if zkrun is killed", {.verb = RUN_REGISTER},
	 {{1000, FRONT_KILLED, 0}, {1100, EXITS, 0}},
	 "1000 TERM, 1100 ended, 2500 KILL, 2505 exit=71 release"},
	{"watch goes on after a failed run, and leaves its daemon", {.verb = RUN_WATCH},
	 {{1000, DIES, SIGKILL}, {2000, NEXT_RUN, 0}, {3000, EXITS, 0}, {4000, SIGNAL, SIGTERM}},
	 "1000 ended, 2000 start, 3000 ended, 4000 exit=143 release"},
	{"a stop signal ends its run", {.verb = RUN_WATCH},
	 {{1000, SIGNAL, SIGTERM}, {2000, EXITS, 0}, {3000, CHILD_ENDS, 0}},
	 "1000 forward=15, 2020 TERM, 3000 exit=143 release"},
	{"SIGWINCH does not end it", {.verb = RUN_WATCH},
	 {{1000, SIGNAL, SIGWINCH}, {2000, EXITS, 0}},
	 "1000 forward=28, 2000 ended"},
};
/* clang-format on */

/* Only the first round of SIGKILL is described. */
static void describe_orders(const struct record *record, bool has_killed, struct buf *text)
{
	static const char *const notices[] = {
		[JOB_NO_NOTICE] = "",
		[JOB_NOTICE_STOPPING] = " stopping",
		[JOB_NOTICE_UNCONFIRMED] = " unconfirmed",
		[JOB_NOTICE_NO_ANSWER] = " no-answer",
		[JOB_NOTICE_SURVIVOR] = " survivor",
		[JOB_NOTICE_KEY_NOT_STORED] = " not-stored",
		[JOB_NOTICE_KEY_UNKNOWN] = " key-unknown",
	};
	const struct job_orders *orders = &record->orders;

	buf_append_text(text, notices[orders->notice]);
	if (orders->forwarded_signal)
		buf_printf(text, " forward=%d", orders->forwarded_signal);
	if (orders->sweep.number == SIGTERM)
		buf_printf(text, " TERM%s%s%s", orders->sweep.spares_command ? "-command" : "",
			   orders->sweep.spares_group ? "-group" : "",
			   orders->sweep.spares_service ? "-service" : "");
	if (orders->sweep.number == SIGKILL && !has_killed)
		buf_append_text(text, " KILL");
	if (orders->starts_command && record->ms > 0)
		buf_append_text(text, " start");
	if (orders->tells_end)
		buf_append_text(text, " ended");
	if (orders->stores_key)
		buf_append_text(text, " store");
	if (orders->reports_status)
		buf_printf(text, " exit=%d", record->status);
	if (orders->releases)
		buf_append_text(text, " release");
}

static void describe(const struct history *history, struct buf *text)
{
	bool has_killed = false;
	msec_t last_ms = -1;

	for (size_t i = 0; i < history->count; i++) {
		const struct record *record = &history->records[i];
		size_t size = text->size, heading_size;

		if (record->ms != last_ms)
			buf_printf(text, "%s%lld", size ? ", " : "", (long long)record->ms);
		heading_size = text->size;
		describe_orders(record, has_killed, text);
		if (text->size == heading_size)
			buf_truncate(text, size);
		else
			last_ms = record->ms;
		has_killed |= record->orders.sweep.number == SIGKILL;
	}
	buf_append(text, "", 1);
}

static void play_story(void **state)
{
	static struct history history;
	const struct story *story = *state;
	const struct run_options options = {
		.verb = story->with.verb,
		.wait_ms = story->with.wait_ms ? msec_max(story->with.wait_ms, 0) : RUN_NEVER,
		.grace_ms = story->with.grace_ms ? story->with.grace_ms : -1,
		.conflict_status = 1,
		.keeps_processes = story->with.keep,
		.once_key = story->with.once ? "key" : NULL,
	};
	struct buf text;

	world_play(&options, story->with.timeout_ms ? story->with.timeout_ms : 10000, story->steps,
		   &history);
	buf_init(&text, SIZE_MAX);
	describe(&history, &text);
	assert_string_equal(text.data, story->orders);
	buf_release(&text);
}

int main(void)
{
	struct CMUnitTest tests[sizeof(stories) / sizeof(*stories)];

	for (size_t i = 0; i < sizeof(stories) / sizeof(*stories); i++)
		tests[i] = (struct CMUnitTest){.name = stories[i].claim,
					       .test_func = play_story,
					       .initial_state = (void *)&stories[i]};
	return cmocka_run_group_tests_name("job", tests, NULL, NULL);
}
