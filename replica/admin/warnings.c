#include "replica/admin/warnings.h"

#include <stdarg.h>
#include <stdio.h>

#include "src/base/number.h"

enum {
	SLOW_SYNC_MS = 100,
	SLOW_SYNCS_MIN = 5, /* fewer may be chance */
	FILES_SHARE = 80,   /* percent */
	/* A restart is not worth a limit that is higher by less than this share. */
	RESTART_GAIN_SHARE = 16,
	DAY_S = 24 * 3600,
	EXPIRY_NOTICE_DAYS = 14, /* as in the log */
};

struct warnings {
	const struct admin_view *view;
	struct ensemble_checkup *checkup;
};

static void __attribute__((format(printf, 3, 4)))
say(const struct warnings *warnings, const char *kind, const char *format, ...)
{
	char text[ENSEMBLE_WARNING_SIZE];
	va_list args;

	va_start(args, format);
	(void)vsnprintf(text, sizeof(text), format, args); /* it fits */
	va_end(args);
	ensemble_add_warning(warnings->checkup, bytes_of_text(kind), bytes_of_text(text));
}

static void look_at_disk(const struct warnings *warnings)
{
	const struct admin_view *view = warnings->view;
	const struct summary *syncs = &view->monitor.metrics->summaries[METRIC_FSYNC_TIME];
	int64_t slowest_ms = summary_quantile(syncs, 990);

	if (view->has_given_up_data)
		say(warnings, ENSEMBLE_KIND_DAMAGE,
		    "The server has given up damaged data. It does not vote or serve until a "
		    "quorum of the others has elected a leader. If they cannot, read \"Damaged "
		    "data\" in zkfsd-operations(7).");
	else if (view->monitor.data_check.lacks_files)
		say(warnings, ENSEMBLE_KIND_DAMAGE,
		    "Files of the running server were removed, renamed or replaced, and the log "
		    "names one. If a directory was renamed, rename it back. The server "
		    "acknowledges no write until the files are back or repaired. Before you stop "
		    "it, read its log and \"Damaged data\" in zkfsd-operations(7).");
	else if (view->monitor.data_check.is_damaged)
		say(warnings, ENSEMBLE_KIND_DAMAGE,
		    "The stored data is damaged, and the log names the file. The server still "
		    "serves from memory, but may not start again. Before you stop it, read "
		    "\"Damaged data\" in zkfsd-operations(7).");
	else if (view->monitor.data_check.doubts_disk)
		say(warnings, "repaired",
		    "The server has repaired damaged files in the last 24 hours. Its log names "
		    "them. Check the health of the disk.");
	else if (view->monitor.data_check.was_repaired)
		say(warnings, "repaired",
		    "Files of the running server were removed, renamed or replaced in the last 24 "
		    "hours, and it has written them again from memory. Its log names one. Keep "
		    "other programs away from its data directories.");
	if (view->has_damaged_files)
		say(warnings, ENSEMBLE_KIND_DAMAGED_FILES,
		    "The server keeps damaged files in zkfs-1/damaged, under dataDir and "
		    "dataLogDir. %s",
		    view->has_given_up_data
			    ? "They may hold the last copy of some writes."
			    : "It no longer needs them, so you can remove that directory.");
	if (view->room_level > 0)
		say(warnings, ENSEMBLE_KIND_SPACE,
		    "The disk is nearly full, and the server stops when it "
		    "can't write. Free some space, or enlarge the disk.");
	if (view->volatile_key)
		say(warnings, "not_durable",
		    "%s is not durable: it is on tmpfs or ramfs, and a reboot loses the "
		    "acknowledged writes in it. Move it to a disk.",
		    view->volatile_key);
	if (slowest_ms >= SLOW_SYNC_MS &&
	    summary_count_recent(syncs, SLOW_SYNC_MS) >= SLOW_SYNCS_MIN)
		say(warnings, "slow_disk",
		    "The disk is slow: 1 in 100 writes to the log takes %lld ms or more, "
		    "and clients wait as long. Give the log a disk of its own (dataLogDir).",
		    (long long)slowest_ms);
}

static void look_at_backup(const struct warnings *warnings)
{
	int64_t due_s = warnings->view->monitor.backup_due_s;

	if (due_s != 0 && warnings->view->wall_ms / 1000 > due_s)
		say(warnings, "backup",
		    "A scheduled backup is overdue. Check zkfs-backup.timer and journalctl -u "
		    "zkfs-backup. If you have changed or ended the schedule, see "
		    "ZKFS_BACKUP_DUE_HOURS in zkfs-backup(8).");
}

static void look_at_process(const struct warnings *warnings)
{
	const struct monitor *monitor = &warnings->view->monitor;

	if (monitor->client_descriptor_count * 100 >
	    monitor->client_descriptor_count_max * FILES_SHARE)
		say(warnings, "descriptors",
		    "The server has %zu clients, and its limit on open files allows only %zu. "
		    "Raise that limit (LimitNOFILE, ulimit -n).",
		    monitor->client_descriptor_count, monitor->client_descriptor_count_max);
}

static void look_at_memory(const struct warnings *warnings)
{
	const struct monitor *monitor = &warnings->view->monitor;
	const struct budget_use use = replica_memory_use(warnings->view->replica);
	int64_t size_max = monitor->tree_memory_size_max;

	if (warnings->view->unfragmented_size_max > size_max + size_max / RESTART_GAIN_SHARE)
		say(warnings, ENSEMBLE_KIND_FRAGMENTATION,
		    "The process has run out of memory, probably through fragmentation, so the "
		    "tree may take only %lld MiB instead of %lld. Restart the server. If that does "
		    "not help, give it more memory.",
		    (long long)(size_max >> 20),
		    (long long)(warnings->view->unfragmented_size_max >> 20));
	if (size_max > 0 && use.tree_size * 100 >= size_max * WARNINGS_MEMORY_PERCENT)
		say(warnings, "memory",
		    "The tree takes %lld of the %lld MiB of memory that it may use here. A leader "
		    "refuses more data at its own or a quorum's limit; a smaller member may crash. "
		    "zkcli top names the largest subtrees. Read \"Out of memory\" in "
		    "zkfsd-operations(7).",
		    (long long)(use.tree_size >> 20), (long long)(size_max >> 20));
	size_max = (int64_t)monitor->client_memory_size_max;
	if (size_max > 0 && use.watches_size * 100 >= size_max * WARNINGS_MEMORY_PERCENT)
		say(warnings, "watches",
		    "Watches take %lld of the %lld MiB of memory that clients may use. At that "
		    "limit, the server closes the connections that hold the most.",
		    (long long)(use.watches_size >> 20), (long long)(size_max >> 20));
}

#define TREE_ADVICE "Read \"Damaged data\" in zkfsd-operations(7)."

static void look_at_tree(const struct warnings *warnings)
{
	const struct admin_view *view = warnings->view;
	const struct zab *zab = replica_zab(view->replica);

	if (zab && zab_is_suspect(zab))
		say(warnings, "digest",
		    "The tree is wrong, so the server does not serve until it has the snapshot of "
		    "another member. " TREE_ADVICE);
	else if (zab && zab_has_diverged(zab))
		say(warnings, "digest",
		    "The tree differs from that of another member (digest mismatch), and either "
		    "may be wrong. Run zkcli compare. " TREE_ADVICE);
	else if (view->monitor.stats.unfit_count > 0)
		say(warnings, "digest",
		    "Transactions without a digest did not fit the tree, so it may differ from the "
		    "leader's. Run zkcli compare. " TREE_ADVICE);
	if (view->has_replaced_tree)
		say(warnings, ENSEMBLE_KIND_REPLACED,
		    "After a digest mismatch, the server has saved its former tree in "
		    "dataDir/replaced-tree. Check that it has nothing that the ensemble lacks, and "
		    "then remove it. " TREE_ADVICE);
}

static void look_at_certificates(const struct warnings *warnings)
{
	const struct admin_view *view = warnings->view;

	for (size_t i = 0; i < MONITOR_CERTIFICATE_COUNT; i++) {
		const struct monitor_certificate *certificate = &view->monitor.certificates[i];
		int64_t left_s = certificate->expiry_s - view->wall_ms / 1000;

		if (certificate->expiry_s == 0 || left_s > (int64_t)EXPIRY_NOTICE_DAYS * DAY_S)
			continue;
		if (left_s < 0)
			say(warnings, "certificate",
			    "The certificate of the %s port, or its CA, has expired. "
			    "Renew it; the log names it.",
			    certificate->port);
		else
			say(warnings, "certificate",
			    "The certificate of the %s port, or its CA, expires within "
			    "%lld day%s. Renew it; the log names it.",
			    certificate->port, (long long)(left_s / DAY_S) + 1,
			    left_s < DAY_S ? "" : "s");
	}
}

/* An operator who has raised the server's limit is assumed to have raised that of the clients. */
static void look_at_sizes(const struct warnings *warnings)
{
	const struct admin_view *view = warnings->view;
	uint64_t limit =
		(uint64_t)number_max(view->settings.jute_maxbuffer_size, ZK_LARGEST_DEFAULT_LIMIT);
	const struct size_scan *scan;

	if (!view->monitor.mode)
		return;
	scan = server_size_scan(replica_server(view->replica));
	for (enum zk_largest_kind kind = 0; kind < ZK_LARGEST_SUBTREES; kind++) {
		enum zk_largest_risk risk = zk_largest_risk(size_scan_maximum(scan, kind), limit);

		if (risk != ZK_LARGEST_FITS)
			say(warnings, "size",
			    "A %s is %s for a client with jute.maxbuffer=%llu. zkcli top and the "
			    "page /load name the znode.",
			    zk_largest_noun(kind),
			    risk == ZK_LARGEST_EXCEEDS ? "too large" : "nearly too large",
			    (unsigned long long)limit);
	}
}

void warnings_find(const struct admin_view *view, struct ensemble_checkup *checkup)
{
	const struct warnings warnings = {.view = view, .checkup = checkup};

	look_at_tree(&warnings);
	look_at_disk(&warnings);
	look_at_memory(&warnings);
	look_at_process(&warnings);
	look_at_certificates(&warnings);
	look_at_sizes(&warnings);
	look_at_backup(&warnings);
}

void warnings_find_remarks(const struct admin_view *view, struct ensemble_checkup *checkup)
{
	const struct warnings warnings = {.view = view, .checkup = checkup};
	size_t count = view->monitor.voter_count;

	if (count > 0 && count % 2 == 0)
		say(&warnings, "voters",
		    "An ensemble of %zu voters tolerates no more failures than one of %zu. Add a "
		    "voter, or make one an observer.",
		    count, count - 1);
	if (view->settings.skips_acls)
		say(&warnings, "acl",
		    "ACLs are not checked, so every client may read and write "
		    "everything. Remove skipACL from the configuration to check them.");
}
