#include "replica/admin/warnings.h"

#include <stdarg.h>
#include <stdio.h>

enum {
	SLOW_SYNC_MS = 100,
	SLOW_SYNCS_MIN = 20, /* fewer may be chance */
	LAG_COUNT = 1000,
	FILES_SHARE = 80, /* percent */
};

struct warnings {
	const struct admin_view *view;
	warning_fn *warn;
	void *data;
};

static void __attribute__((format(printf, 2, 3)))
say(const struct warnings *warnings, const char *format, ...)
{
	char text[2 * ZAB_REASON_SIZE_MAX];
	va_list args;

	va_start(args, format);
	(void)vsnprintf(text, sizeof(text), format, args); /* it fits */
	va_end(args);
	warnings->warn(warnings->data, text);
}

/* ---- the ensemble ---- */

static void look_for_leader(const struct warnings *warnings)
{
	const struct admin_view *view = warnings->view;
	size_t voter_count = view->monitor.voter_count, answering = 0;
	char reason[ZAB_REASON_SIZE_MAX];

	if (view->monitor.is_member || !replica_zab(view->replica))
		return;
	if (zab_why_no_leader(replica_zab(view->replica), reason)) {
		say(warnings, "This server has no leader, and takes no writes: %s.", reason);
		return;
	}
	for (size_t i = 0; i < view->member_count; i++)
		answering +=
			!view->members[i].is_observer &&
			(view->members[i].is_self || view->members[i].state > ADMIN_MEMBER_SILENT);
	say(warnings,
	    "This server has no leader, and takes no writes. %zu of %zu voters answer, and %zu "
	    "have "
	    "to find each other: start those that are down, and look whether the quorum and "
	    "election "
	    "ports of all can be reached.",
	    answering, voter_count, voter_count / 2 + 1);
}

static void look_at_members(const struct warnings *warnings)
{
	const struct admin_view *view = warnings->view;
	size_t voter_count = view->monitor.voter_count, silent = 0;

	for (size_t i = 0; i < view->member_count; i++) {
		const struct admin_member *member = &view->members[i];

		if (member->is_self || member->state != ADMIN_MEMBER_SILENT)
			continue;
		silent += !member->is_observer;
		say(warnings, "Server %lld does not answer at its client port: is it down?",
		    (long long)member->sid);
	}
	if (silent > 0 && view->monitor.is_member && voter_count - silent <= voter_count / 2 + 1)
		say(warnings, "If one more voter fails, nothing can be written: start the silent "
			      "ones first.");
}

static void look_at_lag(const struct warnings *warnings)
{
	const struct admin_view *view = warnings->view;
	zxid_t newest = view->monitor.stats.zxid;

	for (size_t i = 0; i < view->member_count; i++)
		if (view->members[i].zxid > newest)
			newest = view->members[i].zxid;
	for (size_t i = 0; i < view->member_count; i++) {
		const struct admin_member *member = &view->members[i];

		if (member->state == ADMIN_MEMBER_SERVES &&
		    zxid_epoch(member->zxid) == zxid_epoch(newest) &&
		    newest - member->zxid > LAG_COUNT)
			say(warnings,
			    "Server %lld is %lld transactions behind: its clients read what is "
			    "old. "
			    "Look at its disk, its processors and its network.",
			    (long long)member->sid, (long long)(newest - member->zxid));
	}
}

static void look_at_size(const struct warnings *warnings)
{
	size_t count = warnings->view->monitor.voter_count;

	if (count > 0 && count % 2 == 0)
		say(warnings,
		    "%zu voters outlive no more failures than %zu do: add one, or make one an "
		    "observer.",
		    count, count - 1);
}

/* ---- this server ---- */

static void look_at_disk(const struct warnings *warnings)
{
	const struct admin_view *view = warnings->view;
	const struct summary *syncs = &view->monitor.metrics->summaries[METRIC_FSYNC_TIME];
	int64_t slowest_ms = summary_quantile(syncs, 990);

	if (view->room_level > 0)
		say(warnings, "The disk is nearly full, and without room this server ends: remove "
			      "something else there, or enlarge it.");
	if (syncs->count >= SLOW_SYNCS_MIN && slowest_ms >= SLOW_SYNC_MS)
		say(warnings,
		    "The disk is slow: of 100 writes to the log, one waits for %lld ms, and so do "
		    "clients. Give the log a disk of its own (dataLogDir).",
		    (long long)slowest_ms);
}

static void look_at_process(const struct warnings *warnings)
{
	const struct monitor_process *process = &warnings->view->monitor.process;

	if (process->open_files * 100 > process->open_files_max * FILES_SHARE)
		say(warnings,
		    "%llu of %llu files and connections are open; beyond that nobody can connect: "
		    "raise the limit (LimitNOFILE, ulimit -n).",
		    (unsigned long long)process->open_files,
		    (unsigned long long)process->open_files_max);
}

static void look_at_tree(const struct warnings *warnings)
{
	const struct admin_view *view = warnings->view;

	if (view->monitor.stats.digest_mismatches > 0)
		say(warnings,
		    "The tree here differs from the leader's, since %llu transactions: see "
		    "zkfsd(8), DIAGNOSTICS.",
		    (unsigned long long)view->monitor.stats.digest_mismatches);
	if (view->settings.skips_acls)
		say(warnings, "Whoever can connect may read and write everything: remove skipACL "
			      "from the configuration.");
}

void warnings_find(const struct admin_view *view, warning_fn *warn, void *data)
{
	const struct warnings warnings = {.view = view, .warn = warn, .data = data};

	look_for_leader(&warnings);
	look_at_tree(&warnings);
	look_at_disk(&warnings);
	look_at_members(&warnings);
	look_at_lag(&warnings);
	look_at_process(&warnings);
	look_at_size(&warnings);
}
