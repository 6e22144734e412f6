#include "replica/admin/prometheus.h"

#include <stdio.h>
#include <string.h>

#include "replica/admin/json.h"
#include "replica/admin/per_namespace.h"
#include "src/zk/ensemble_text.h"
#include "src/zk/ensemble_warnings.h"

enum { NAME_SIZE = 64 };

struct output {
	const struct admin_request *request;
	struct buf *text;
	char family[NAME_SIZE]; /* the last one that has a sample for each of several labels */
	struct output *totals;  /* It collects the counters under their names with _total. */
};

static bool is_wanted(const struct admin_request *request, const char *name)
{
	bool is_picky = false;

	for (size_t i = 0; i < request->argument_count; i++) {
		if (strcmp(request->arguments[i].key, "name[]") != 0)
			continue;
		is_picky = true;
		if (strcmp(request->arguments[i].value, name) == 0)
			return true;
	}
	return !is_picky;
}

static bool begin(const struct output *output, const char *name, const char *type)
{
	if (!is_wanted(output->request, name))
		return false;
	buf_printf(output->text, "# HELP %s %s\n# TYPE %s %s\n", name, name, name, type);
	return true;
}

/* The samples of one family have one heading. */
static bool begin_once(struct output *output, const char *name, const char *type)
{
	if (strcmp(output->family, name) == 0)
		return is_wanted(output->request, name);
	(void)snprintf(output->family, sizeof(output->family), "%s", name); /* it fits */
	return begin(output, name, type);
}

static void write_ratio(void *data, const char *name, uint64_t sum, uint64_t count)
{
	const struct output *output = data;

	if (!begin(output, name, "gauge"))
		return;
	buf_printf(output->text, "%s ", name);
	print_average(output->text, sum, count);
	buf_append_text(output->text, "\n");
}

/* With Java's comma behind each label. */
static void write_labels(struct buf *text, const char *key, const char *quantile)
{
	if (!key && !quantile)
		return;
	buf_append_text(text, "{");
	if (key) {
		buf_append_text(text, "key=");
		ensemble_write_quoted(text, key);
		buf_append_text(text, ",");
	}
	if (quantile)
		buf_printf(text, "quantile=\"%s\",", quantile);
	buf_append_text(text, "}");
}

static void write_quantile(struct buf *text, const struct monitor_summary *summary,
			   const char *quantile, unsigned thousandths)
{
	int64_t value = summary_quantile(summary->summary, thousandths);

	buf_append_text(text, summary->name);
	write_labels(text, summary->key, quantile);
	if (value < 0)
		buf_append_text(text, " NaN\n");
	else
		buf_printf(text, " %lld.0\n", (long long)value);
}

static void write_part(struct buf *text, const struct monitor_summary *summary, const char *part,
		       uint64_t value)
{
	buf_printf(text, "%s_%s", summary->name, part);
	write_labels(text, summary->key, NULL);
	buf_printf(text, " %llu.0\n", (unsigned long long)value);
}

static void write_summary(void *data, const struct monitor_summary *summary)
{
	struct output *output = data;
	struct buf *text = output->text;

	if (!begin_once(output, summary->name, "summary"))
		return;
	write_quantile(text, summary, "0.5", 500);
	if (summary->detail == METRIC_ADVANCED) {
		write_quantile(text, summary, "0.9", 900);
		write_quantile(text, summary, "0.95", 950);
		write_quantile(text, summary, "0.99", 990);
	}
	write_part(text, summary, "count", summary->summary->count);
	write_part(text, summary, "sum", summary->summary->sum);
}

static void write_sample(struct output *output, const char *name, enum monitor_kind kind,
			 const char *key, int64_t value)
{
	if (!begin_once(output, name, kind == MONITOR_GAUGE ? "gauge" : "counter"))
		return;
	buf_append_text(output->text, name);
	write_labels(output->text, key, NULL);
	buf_printf(output->text, " %lld.0\n", (long long)value);
}

/* Apache 3.10 appends _total to the name of a counter, unless it ends so already. */
static void write_keyed(void *data, const char *name, enum monitor_kind kind, const char *key,
			int64_t value)
{
	struct output *output = data;
	bool has_suffix = bytes_ends_with(bytes_of_text(name), bytes_of_text("_total"));
	char total[NAME_SIZE];

	if (kind != MONITOR_NEW_COUNTER || has_suffix)
		write_sample(output, name, kind, key, value);
	if (kind == MONITOR_GAUGE || kind == MONITOR_OWN_COUNTER || has_suffix)
		return;
	(void)snprintf(total, sizeof(total), "%s_total", name); /* it fits */
	write_sample(output->totals, total, kind, key, value);
}

static void write_number(void *data, const char *name, enum monitor_kind kind, int64_t value)
{
	write_keyed(data, name, kind, NULL, value);
}

static void write_labelled(struct output *output, const char *name, const char *label,
			   const char *text, int64_t value)
{
	if (begin_once(output, name, "gauge"))
		buf_printf(output->text, "%s{%s=\"%s\",} %lld.0\n", name, label, text,
			   (long long)value);
}

static void write_certificates(const struct monitor *monitor, struct output *output)
{
	const struct monitor_certificate *certificates = monitor->certificates;

	for (size_t i = 0; i < MONITOR_CERTIFICATE_COUNT; i++)
		if (certificates[i].expiry_s != 0)
			write_labelled(output, "zkfs_certificate_expiry_timestamp_seconds", "port",
				       certificates[i].port, certificates[i].expiry_s);
}

static void write_disks(const struct monitor_disk *disks, struct output *output)
{
	for (size_t i = 0; i < MONITOR_DISK_COUNT && disks[i].size > 0; i++)
		write_labelled(output, "zkfs_disk_free_bytes", "disk", disks[i].name,
			       (int64_t)disks[i].free_size);
	for (size_t i = 0; i < MONITOR_DISK_COUNT && disks[i].size > 0; i++)
		write_labelled(output, "zkfs_disk_size_bytes", "disk", disks[i].name,
			       (int64_t)disks[i].size);
}

/* What Prometheus' own libraries tell of every process (exportJvmInfo). */
static void write_process(const struct monitor_process *process, struct output *output)
{
	write_number(output, "process_open_fds", MONITOR_GAUGE, (int64_t)process->open_files);
	write_number(output, "process_max_fds", MONITOR_GAUGE, (int64_t)process->open_files_max);
	write_number(output, "process_resident_memory_bytes", MONITOR_GAUGE,
		     (int64_t)process->resident_size);
	write_number(output, "process_virtual_memory_bytes", MONITOR_GAUGE,
		     (int64_t)process->virtual_size);
	if (begin(output, "process_cpu_seconds_total", "counter"))
		buf_printf(output->text, "process_cpu_seconds_total %llu.%03llu\n",
			   (unsigned long long)process->cpu_ms / 1000,
			   (unsigned long long)process->cpu_ms % 1000);
	if (begin(output, "process_start_time_seconds", "gauge"))
		buf_printf(output->text, "process_start_time_seconds %lld.%03lld\n",
			   (long long)process->started_wall_ms / 1000,
			   (long long)process->started_wall_ms % 1000);
}

/* ---- the ensemble. What is unknown has no sample. ---- */

static bool begin_gauge(const struct output *output, const char *name, const char *help)
{
	if (!is_wanted(output->request, name))
		return false;
	buf_printf(output->text, "# HELP %s %s\n# TYPE %s gauge\n", name, help, name);
	return true;
}

static void write_gauge(const struct output *output, const char *name, const char *help,
			int64_t value)
{
	if (value != ENSEMBLE_NOT_KNOWN && begin_gauge(output, name, help))
		buf_printf(output->text, "%s %lld\n", name, (long long)value);
}

static void write_grades(const struct output *output, const struct ensemble_view *view)
{
	static const char *const labels[ENSEMBLE_GRADE_COUNT] = {
		[ENSEMBLE_GRADE_UNKNOWN] = "unknown",
		[ENSEMBLE_HEALTHY] = "healthy",
		[ENSEMBLE_DEGRADED] = "degraded",
		[ENSEMBLE_NOT_SERVING] = "not_serving",
	};

	if (!begin_gauge(output, "zkfs_ensemble_grade", "1 for the grade that this server sees."))
		return;
	for (size_t i = 0; i < ENSEMBLE_GRADE_COUNT; i++)
		buf_printf(output->text, "zkfs_ensemble_grade{grade=\"%s\"} %d\n", labels[i],
			   i == view->grade);
}

static int64_t in_sync_of(const struct ensemble_member *member)
{
	if (member->state == ENSEMBLE_STATE_UNKNOWN || member->state == ENSEMBLE_SERVING)
		return ENSEMBLE_NOT_KNOWN;
	return member->state == ENSEMBLE_IN_SYNC;
}

static int64_t lag_of(const struct ensemble_member *member)
{
	return member->lag;
}

static int64_t contact_of(const struct ensemble_member *member)
{
	return member->contact_ms;
}

static void write_members(const struct output *output, const struct ensemble_view *view)
{
	static const struct {
		const char *name;
		const char *help;
		int64_t (*get)(const struct ensemble_member *member);
		bool is_ms;
	} gauges[] = {
		{"zkfs_member_in_sync", "Whether the member is in sync.", in_sync_of, false},
		{"zkfs_member_lag_transactions", "Committed transactions that the member lacks.",
		 lag_of, false},
		{"zkfs_member_last_contact_seconds", "Time since the member was last heard.",
		 contact_of, true},
	};

	for (size_t i = 0; i < sizeof(gauges) / sizeof(gauges[0]); i++) {
		if (!begin_gauge(output, gauges[i].name, gauges[i].help))
			continue;
		for (size_t j = 0; j < view->member_count; j++) {
			long long value = gauges[i].get(&view->members[j]);

			if (value == ENSEMBLE_NOT_KNOWN)
				continue;
			buf_printf(output->text, "%s{member=\"%lld\"} ", gauges[i].name,
				   (long long)view->members[j].sid);
			if (gauges[i].is_ms)
				buf_printf(output->text, "%lld.%03lld\n", value / 1000,
					   value % 1000);
			else
				buf_printf(output->text, "%lld\n", value);
		}
	}
}

static void write_infos(const struct output *output, const struct ensemble_view *view)
{
	if (begin_gauge(output, "zkfs_build_info", "The version of this server."))
		buf_append_text(output->text,
				"zkfs_build_info{version=\"" PACKAGE_VERSION "\"} 1\n");
	if (!begin_gauge(output, "zkfs_member_info", "The role, state and version of the member."))
		return;
	for (size_t i = 0; i < view->member_count; i++) {
		const struct ensemble_member *member = &view->members[i];

		buf_printf(output->text,
			   "zkfs_member_info{member=\"%lld\",role=\"%s\",state=\"%s\",voter=\"%s\","
			   "version=",
			   (long long)member->sid, ensemble_role_name(member->role),
			   ensemble_state_name(member->state), member->is_voter ? "true" : "false");
		ensemble_write_quoted(output->text, member->version);
		buf_append_text(output->text, "} 1\n");
	}
}

static bool is_first_of_kind(const struct ensemble_warnings *warnings, size_t index)
{
	for (size_t i = 0; i < index; i++)
		if (strcmp(warnings->items[i].kind, warnings->items[index].kind) == 0)
			return false;
	return true;
}

static void write_warnings(const struct output *output, const struct ensemble_view *view)
{
	struct ensemble_warnings warnings;

	if (!begin_gauge(output, "zkfs_member_warning",
			 "1 for each kind of warning of the member."))
		return;
	for (size_t i = 0; i < ensemble_row_count(view); i++) {
		if (view->members[i].checkup.freshness != ENSEMBLE_CURRENT)
			continue;
		ensemble_get_warnings(view, &view->members[i], &warnings);
		for (size_t j = 0; j < warnings.count; j++) {
			if (!is_first_of_kind(&warnings, j))
				continue;
			buf_printf(output->text, "zkfs_member_warning{member=\"%lld\",kind=",
				   (long long)view->members[i].sid);
			ensemble_write_quoted(output->text, warnings.items[j].kind);
			buf_append_text(output->text, "} 1\n");
		}
	}
}

static void write_ensemble(const struct output *output, const struct ensemble_view *view)
{
	int64_t voter_count = 0;

	for (size_t i = 0; i < view->member_count; i++)
		voter_count += view->members[i].is_voter;
	write_gauge(output, "zkfs_has_leader", "Whether this server has a leader that it hears.",
		    view->leader != ENSEMBLE_NOT_KNOWN);
	write_grades(output, view);
	write_gauge(output, "zkfs_tolerated_failures", "How many more voters may fail.",
		    view->tolerated_failures);
	write_gauge(output, "zkfs_ensemble_voters", "Configured voters.", voter_count);
	write_members(output, view);
	write_infos(output, view);
	write_warnings(output, view);
}

static void write_history(const struct output *output, const struct monitor_history *history)
{
	write_gauge(output, "zkfs_history_size_bytes", "The size of the history files.",
		    (int64_t)history->size);
	write_gauge(output, "zkfs_history_first_zxid", "The oldest zxid whose tree can be read.",
		    history->first_zxid);
	write_gauge(output, "zkfs_history_span_seconds", "How far back history reaches.",
		    history->span_ms / 1000);
	write_gauge(output, "zkfs_history_gap_seconds", "How much of that span lies in gaps.",
		    history->gap_ms / 1000);
	write_gauge(output, "zkfs_history_retain_seconds", "The value of history.retain.",
		    history->retain_ms / 1000);
	write_gauge(output, "zkfs_history_truncated",
		    "Whether a limit or an error has removed the oldest history.",
		    history->is_truncated);
}

static void write_data_check(const struct output *output, const struct monitor_data_check *check)
{
	write_gauge(output, "zkfs_data_damaged",
		    "Whether the server has found damage in its files.", check->is_damaged);
	write_gauge(output, "zkfs_data_check_interval_seconds", "The value of dataCheck.interval.",
		    check->interval_ms / 1000);
	write_gauge(output, "zkfs_data_repairs", "The number of repairs since the start.",
		    (int64_t)check->repair_count);
	if (check->age_ms > 0)
		write_gauge(output, "zkfs_data_check_age_seconds",
			    "The time since the stored data last passed the check.",
			    check->age_ms / 1000);
}

void prometheus_write(const struct monitor *monitor, const struct admin_request *request,
		      struct buf *text)
{
	static const struct monitor_visitor visitor = {write_number, write_ratio, write_summary,
						       write_keyed};
	static const struct per_namespace_visitor keyed = {write_summary, write_keyed};
	struct buf totals_text;
	struct output totals = {.request = request, .text = &totals_text};
	struct output output = {.request = request, .text = text, .totals = &totals};

	buf_init(&totals_text, SIZE_MAX); /* no more than the counters in text */
	monitor_visit(monitor, &visitor, &output);
	if (!monitor->is_closed || request->visitor.is_super)
		per_namespace_visit(monitor, &keyed, &output);
	buf_append(text, totals_text.data, totals_text.size);
	buf_release(&totals_text);
	write_certificates(monitor, &output);
	write_disks(monitor->disks, &output);
	write_data_check(&output, &monitor->data_check);
	if (monitor->backup_due_s != 0)
		write_gauge(&output, "zkfs_backup_due_timestamp_seconds",
			    "When the next scheduled backup is overdue.", monitor->backup_due_s);
	if (monitor->history.is_on)
		write_history(&output, &monitor->history);
	if (monitor->ensemble)
		write_ensemble(&output, monitor->ensemble);
	if (!monitor->hides_process)
		write_process(&monitor->process, &output);
}
