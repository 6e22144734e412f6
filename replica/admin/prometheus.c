#include "replica/admin/prometheus.h"

#include <string.h>

#include "replica/admin/json.h"

struct output {
	const struct admin_request *request;
	struct buf *text;
	bool has_keys; /* the last summary was one of several with one name */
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

static void write_number(void *data, const char *name, enum monitor_kind kind, int64_t value)
{
	const struct output *output = data;

	if (begin(output, name, kind == MONITOR_COUNTER ? "counter" : "gauge"))
		buf_printf(output->text, "%s %lld.0\n", name, (long long)value);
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
	if (key)
		buf_printf(text, "key=\"%s\",", key);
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

/* Summaries of one name have one heading. */
static void write_summary(void *data, const struct monitor_summary *summary)
{
	struct output *output = data;
	struct buf *text = output->text;
	bool goes_on = summary->key && output->has_keys;

	if (goes_on ? !is_wanted(output->request, summary->name)
		    : !begin(output, summary->name, "summary"))
		return;
	output->has_keys = summary->key != NULL;
	write_quantile(text, summary, "0.5", 500);
	if (summary->detail == METRIC_ADVANCED) {
		write_quantile(text, summary, "0.9", 900);
		write_quantile(text, summary, "0.99", 990);
	}
	write_part(text, summary, "count", summary->summary->count);
	write_part(text, summary, "sum", summary->summary->sum);
}

static void write_certificates(const struct monitor *monitor, const struct output *output)
{
	static const char name[] = "zkfs_certificate_expiry_timestamp_seconds";
	bool has_begun = false;

	for (size_t i = 0; i < MONITOR_CERTIFICATE_COUNT; i++) {
		const struct monitor_certificate *certificate = &monitor->certificates[i];

		if (certificate->expiry_s == 0 || !(has_begun || begin(output, name, "gauge")))
			continue;
		has_begun = true;
		buf_printf(output->text, "%s{port=\"%s\",} %lld.0\n", name, certificate->port,
			   (long long)certificate->expiry_s);
	}
}

/* What Prometheus' own libraries tell of every process (exportJvmInfo). */
static void write_process(const struct monitor_process *process, const struct output *output)
{
	write_number((void *)output, "process_open_fds", MONITOR_GAUGE,
		     (int64_t)process->open_files);
	write_number((void *)output, "process_max_fds", MONITOR_GAUGE,
		     (int64_t)process->open_files_max);
	write_number((void *)output, "process_resident_memory_bytes", MONITOR_GAUGE,
		     (int64_t)process->resident_size);
	write_number((void *)output, "process_virtual_memory_bytes", MONITOR_GAUGE,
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

void prometheus_write(const struct monitor *monitor, const struct admin_request *request,
		      struct buf *text)
{
	static const struct monitor_visitor visitor = {write_number, write_ratio, write_summary};
	struct output output = {.request = request, .text = text};

	monitor_visit(monitor, &visitor, &output);
	write_certificates(monitor, &output);
	if (!monitor->hides_process)
		write_process(&monitor->process, &output);
}
