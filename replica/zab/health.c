#include "replica/zab/health.h"

#include <stdarg.h>
#include <stdio.h>

#include "replica/quorum/release.h"
#include "replica/zab/contacts.h"
#include "replica/zab/destination.h"
#include "replica/zab/storage.h"
#include "replica/zab/suspect.h"
#include "replica/zab/view.h"
#include "replica/zab/waiting.h"
#include "replica/zab/zab_impl.h"
#include "src/zk/ensemble_text.h"

#define MANUAL "zkfsd-operations(7)"

/* What a state means and what helps, most urgent first. The subject is "Server 3". */
static const struct {
	enum ensemble_state state;
	const char *singular;
	const char *plural;
	const char *remedy;
} findings[] = {
	{ENSEMBLE_FOREIGN, "has data of another history", "have data of another history",
	 "Servers with different histories do not follow each other. Either side may have the only "
	 "copy of some data: read \"Two histories\" in " MANUAL " before you remove any."},
	{ENSEMBLE_DIVERGED, "has a tree that differs from another member's",
	 "have trees that differ from another member's",
	 "Clients may read wrong data. \"zkcli compare\" lists the "
	 "differences. " ZAB_WRONG_TREE_ADVICE " before you remove any data."},
	{ENSEMBLE_UNREACHABLE, "cannot be reached", "cannot be reached",
	 "Start a server that is down; its log says why it stopped, for example for a full disk. "
	 "If it is running, check the network, the firewall and the TLS settings of its election "
	 "port."},
	{ENSEMBLE_SILENT, "has stopped answering", "have stopped answering",
	 "Look for a stopped process, an overloaded machine or a network that drops packets."},
	{ENSEMBLE_DISCONNECTED, "is not connected to the leader", "are not connected to the leader",
	 "Check that the process is running and can reach the leader's quorum port, and read its "
	 "log."},
	{ENSEMBLE_LAGGING, "does not log transactions in time", "do not log transactions in time",
	 "Clients read old data there. Check the disk, the CPU and the network."},
	{ENSEMBLE_DAMAGED, "has given up damaged data, and has no vote",
	 "have given up damaged data, and have no vote",
	 "Such a server gets new data from a leader that the others elect. Keep its directory "
	 "zkfs-1/damaged until then: it may hold the last copy of some writes."},
	{ENSEMBLE_EMPTY, "has no data and no vote", "have no data and no vote",
	 "An empty server gets both from a leader. If that does not happen, check that it can "
	 "reach "
	 "the quorum ports of the others."},
	{ENSEMBLE_UNCONFIRMED, "has data but no vote", "have data but no vote",
	 "Copied, restored or standalone data needs a leader, or all voters, before it gives a "
	 "vote. Data without its log needs a leader. The server's log says what it waits for."},
	{ENSEMBLE_LOOKING, "is running but has not joined the leader",
	 "are running but have not joined the leader",
	 "Check that the leader's quorum port and the election ports can be reached from there, "
	 "and "
	 "read the server's log."},
	{ENSEMBLE_SYNCING, "is catching up with the leader", "are catching up with the leader",
	 "Wait for that before you stop another server."},
};

static void __attribute__((format(printf, 2, 3)))
summarize(struct ensemble_view *view, const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	(void)vsnprintf(view->summary, sizeof(view->summary), format, arguments); /* it fits */
	va_end(arguments);
}

static size_t count_in(const struct ensemble_view *view, enum ensemble_state state)
{
	size_t count = 0;

	for (size_t i = 0; i < view->member_count; i++)
		count += view->members[i].state == state;
	return count;
}

static bool is_in_state(const struct ensemble_member *member, const void *state)
{
	return member->state == *(const enum ensemble_state *)state;
}

/* Without a leader, it is normal to look for one. */
static bool is_finding(const struct zab *zab, enum ensemble_state state)
{
	return zab->is_serving || (state != ENSEMBLE_LOOKING && state != ENSEMBLE_SYNCING);
}

static void advise_on_members(const struct zab *zab, struct ensemble_view *view)
{
	struct buf who;

	buf_init(&who, ENSEMBLE_TEXT_SIZE);
	for (size_t i = 0; i < sizeof(findings) / sizeof(findings[0]); i++) {
		size_t count;

		buf_reset(&who);
		count = ensemble_write_servers(&who, view, is_in_state, &findings[i].state);
		if (count == 0 || !is_finding(zab, findings[i].state))
			continue;
		ensemble_advise(view, "S%.*s %s. %s", (int)who.size - 1, (const char *)who.data + 1,
				count > 1 ? findings[i].plural : findings[i].singular,
				findings[i].remedy);
	}
	buf_release(&who);
	for (size_t i = 0; i < view->member_count; i++)
		if (view_is_miscast(&view->members[i]))
			ensemble_advise(
				view,
				"Server %lld is a voter, but runs as an observer, so it is part "
				"of no quorum. Give all servers the same server lines.",
				(long long)view->members[i].sid);
}

/* Such a member is still in sync while the previous release leads. */
static void advise_on_releases(struct ensemble_view *view)
{
	for (size_t i = 0; i < ensemble_row_count(view); i++) {
		const struct ensemble_member *member = &view->members[i];

		if (member->state != ENSEMBLE_UNREACHABLE &&
		    release_is_unsupported(bytes_of_text(member->version)))
			ensemble_advise(view,
					"Server %lld runs %s, which this release does not support. "
					"%s.",
					(long long)member->sid, member->version, RELEASE_ADVICE);
	}
}

static void advise_on_joiners(struct ensemble_view *view)
{
	for (size_t i = view->member_count; i < ensemble_row_count(view); i++)
		ensemble_advise(view,
				"Server %lld is not a member, so it has no vote. Add it when it is "
				"in sync, or stop it if it was removed.",
				(long long)view->members[i].sid);
}

/* ---- with a leader ---- */

static void write_serving(struct ensemble_view *view)
{
	size_t in_sync = count_in(view, ENSEMBLE_IN_SYNC);
	long long tolerated = view->tolerated_failures;
	char margin[96] = "The ensemble tolerates no failure of a voter.";

	if (tolerated > 0)
		(void)snprintf(margin, sizeof(margin),
			       "The ensemble tolerates the failure of %lld%s voter%s.", tolerated,
			       view->grade == ENSEMBLE_HEALTHY ? "" : " more",
			       tolerated > 1 ? "s" : ""); /* it fits */
	else if (view->grade != ENSEMBLE_HEALTHY)
		(void)snprintf(margin, sizeof(margin), "If one more voter fails, writes stop.");
	if (in_sync == view->member_count)
		summarize(view, "Every member is in sync. %s", margin);
	else
		summarize(view, "%zu of %zu members are in sync. %s", in_sync, view->member_count,
			  margin);
	if (count_in(view, ENSEMBLE_STATE_UNKNOWN) > 0)
		ensemble_advise(view, "An observer that follows an Apache observer master is "
				      "hidden from the leader. Ask that observer itself.");
}

static void write_without_view(const struct zab *zab, struct ensemble_view *view)
{
	long long upstream = zab->follow->leader;

	if (view->leader == ENSEMBLE_NOT_KNOWN) {
		summarize(view,
			  "This server follows server %lld, but has stopped hearing from it. The "
			  "state of the ensemble is unknown.",
			  upstream);
		return;
	}
	summarize(view,
		  "This server follows server %lld, which does not report on the other members.",
		  upstream);
	ensemble_advise(view,
			"Apache ZooKeeper sends no such report. Ask the leader, server %lld: its "
			"mntr shows zk_synced_followers.",
			(long long)view->leader);
}

/* ---- without one ---- */

static const struct ensemble_member *find_leader(const struct ensemble_view *view)
{
	for (size_t i = 0; i < view->member_count; i++)
		if (view->members[i].role == ENSEMBLE_LEADER)
			return &view->members[i];
	return NULL;
}

static bool is_absent_voter(const struct ensemble_member *member, const void *data)
{
	return member->is_voter &&
	       (member->state == ENSEMBLE_UNREACHABLE || member->state == ENSEMBLE_SILENT);
}

/* A server exits when its disk is full. */
static bool may_have_full_disk(const struct ensemble_member *member, const void *data)
{
	return is_absent_voter(member, data) &&
	       ensemble_has_warning(&member->checkup, ENSEMBLE_KIND_SPACE);
}

/* Writes nothing unless a member passes the filter. */
static bool write_sentence(struct buf *text, const struct ensemble_view *view, const char *before,
			   ensemble_filter_fn *filter, const char *after)
{
	size_t begin = text->size;

	buf_append_text(text, before);
	if (ensemble_write_servers(text, view, filter, NULL) == 0) {
		buf_truncate(text, begin);
		return false;
	}
	buf_append_text(text, after);
	return true;
}

static void summarize_election(const struct zab *zab, struct ensemble_view *view)
{
	struct buf remedy;

	buf_init(&remedy, ENSEMBLE_TEXT_SIZE);
	if (find_leader(view) ||
	    !write_sentence(&remedy, view, " Start or reconnect ", is_absent_voter, "."))
		buf_append_text(&remedy, " Follow the advice below.");
	else
		(void)write_sentence(&remedy, view, " First free disk space on ",
				     may_have_full_disk,
				     ", where little was left."); /* It is optional. */
	summarize(view, "%sThis server has no leader, and accepts no writes.%.*s",
		  zab_may_be_cut_off(zab) ? "The other servers may be serving. " : "",
		  (int)remedy.size, (const char *)remedy.data);
	buf_release(&remedy);
}

static bool advise_on_reason(const struct zab *zab, struct ensemble_view *view)
{
	char reason[ZAB_REASON_SIZE_MAX];

	if (!zab_why_no_leader(zab, reason))
		return false;
	ensemble_advise(view, "%c%s.", reason[0] - 'a' + 'A', reason + 1);
	return true;
}

static void advise_on_progress(const struct zab *zab, struct ensemble_view *view)
{
	if (!zab_is_drained(zab))
		ensemble_advise(view, "This server cannot vote before its disk has finished "
				      "writing. If that lasts, check the disk.");
	else if (!zab->strangers.has_said_kept_out)
		ensemble_advise(view, "An election is in progress. If it lasts, check that all "
				      "voters can reach each other's election and quorum ports.");
}

/* A clone learns nothing about the others, so it gives no advice on them. */
static void explain_refusal(const struct zab *zab, struct ensemble_view *view)
{
	summarize(view,
		  "This server accepts no writes: it was refused as a clone, because another "
		  "server was running with ID %lld. Stop the wrong one. The other servers may be "
		  "serving.",
		  (long long)view->self);
	(void)advise_on_reason(zab, view); /* The summary is enough. */
	ensemble_advise(view, "If the other server with this ID has ended, check that the "
			      "remaining voters are running, and restart this one.");
}

/* Where the others have a leader, advice on a lost quorum would be dangerous. */
static void explain_election(const struct zab *zab, struct ensemble_view *view)
{
	const struct ensemble_member *newest = ensemble_find(view, view->newest);
	const struct ensemble_member *leader = find_leader(view);

	summarize_election(zab, view);
	if (leader) {
		ensemble_advise(
			view,
			"Server %lld says that it leads, but this server has not joined it. "
			"The others may be serving: ask server %lld for the status.",
			(long long)leader->sid, (long long)leader->sid);
		return;
	}
	if (!advise_on_reason(zab, view))
		advise_on_progress(zab, view);
	if (newest && zab_can_rank_data(zab))
		ensemble_advise(view,
				"Of the voters that answer, server %lld has the newest data: zxid "
				"0x%llx.",
				(long long)newest->sid, (unsigned long long)newest->zxid);
}

static void explain_joining(const struct zab *zab, struct ensemble_view *view)
{
	if (!zab->follow) {
		summarize(view, "This server was elected, and waits for a quorum to follow it. It "
				"accepts no writes until then.");
		ensemble_advise(view,
				"If that lasts, check that the others can reach this server's "
				"quorum port, and check the disks.");
	} else if (zab->follow->phase == FOLLOW_CONNECTING) {
		summarize(view,
			  "This server is not connected to its leader, server %lld, and accepts no "
			  "writes. Follow the advice below.",
			  (long long)zab->follow->leader);
		ensemble_advise(
			view, "Check that the quorum port of server %lld can be reached from here.",
			(long long)zab->follow->leader);
	} else {
		summarize(view,
			  "This server is catching up with server %lld, and accepts no writes "
			  "until then.",
			  (long long)zab->follow->leader);
	}
}

static void advise_on_address(const struct zab *zab, struct ensemble_view *view)
{
	char text[ZAB_REASON_SIZE_MAX];

	if (!destination_is_in_doubt(zab))
		return;
	destination_explain(zab, text);
	ensemble_advise(view, "The %s.", text);
}

void health_describe(const struct zab *zab, struct ensemble_view *view)
{
	if (zab->state == ZAB_LOOKING && contacts_is_refused(zab)) {
		explain_refusal(zab, view);
		return;
	}
	if (!zab->is_serving && zab->state == ZAB_LOOKING)
		explain_election(zab, view);
	else if (!zab->is_serving)
		explain_joining(zab, view);
	else if (view->grade == ENSEMBLE_NOT_SERVING)
		summarize(view,
			  "Server %lld leads, but too few voters keep up with it: writes wait. "
			  "Follow the advice below.",
			  (long long)view->leader);
	else if (view->tolerated_failures == ENSEMBLE_NOT_KNOWN)
		write_without_view(zab, view);
	else
		write_serving(view);
	advise_on_releases(view);
	advise_on_address(zab, view);
	advise_on_members(zab, view);
	advise_on_joiners(view);
}
