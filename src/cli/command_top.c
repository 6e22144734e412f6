/* top: the load of the last minute on all servers of the connect string, and the largest znodes. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "src/base/mem.h"
#include "src/base/number.h"
#include "src/base/utf8.h"
#include "src/cli/command.h"
#include "src/cli/rights.h"
#include "src/zk/code.h"
#include "src/zk/largest.h"
#include "src/zk/load.h"

enum { ROWS_DEFAULT = 10 };

struct sum {
	struct zk_load_report load;
	bool has_largest;
	struct zk_largest largest; /* from the server with the most recent scan */
};

/* ---- asking ---- */

static void add_largest(struct jute_reader *reader, struct sum *sum)
{
	struct zk_largest largest;

	zk_largest_read(reader, &largest);
	if (reader->error || (sum->has_largest && largest.zxid <= sum->largest.zxid))
		return;
	sum->has_largest = true;
	sum->largest = largest;
}

/* Returns NULL, or why the answer holds no report. */
static const char *add_answer(struct answer *answer, struct sum *sum)
{
	struct zk_path_record path;

	if (answer->code == ZK_NOAUTH)
		return "top needs the permissions read and admin on /";
	if (answer->code != ZK_OK)
		return answer->reason ? answer->reason : zk_code_name(answer->code);
	zk_path_record_read(&answer->body, &path);
	if (jute_left(&answer->body) == 0)
		return "this server does not count its load: it is not zkfsd";
	zk_load_report_add(&answer->body, &sum->load);
	if (jute_left(&answer->body) > 0)
		add_largest(&answer->body, sum);
	return answer->body.error ? "the server's report is malformed" : NULL;
}

/* False: the server is not counted, and the reason was printed. */
static bool add_server(struct shell *shell, const struct zk_server *server, struct sum *sum)
{
	const struct zk_servers alone = {.servers = {*server}, .count = 1, .chroot = ""};
	struct session *session = session_open_like(shell->session, &alone);
	struct zk_request request;
	struct answer answer;
	const char *why;

	zk_request_sync(&request, bytes_of_text(ZK_LOAD_PATH));
	(void)session_ask(session, &request, &answer); /* the code is in the answer */
	if (answer.code == ZK_NOAUTH)
		rights_note_refusal(shell, NULL);
	why = add_answer(&answer, sum);
	if (why)
		(void)shell_fail(shell, "%s:%u is not counted: %s", server->host, server->port,
				 why);
	answer_release(&answer);
	session_end(session, false);
	return !why;
}

/* ---- printing ---- */

static void print_rate(struct buf *out, const struct zk_load_report *report, uint64_t count)
{
	uint64_t tenths = zk_load_tenths_per_second(report, count);

	buf_printf(out, "%10" PRIu64 ".%" PRIu64, tenths / 10, tenths % 10);
}

/* A name is any bytes that some client has sent, and must not break its line. */
static void print_name(struct buf *out, struct bytes name)
{
	size_t name_at = out->size;

	utf8_append_repaired(out, name);
	for (size_t at = name_at; at < out->size; at++)
		if (out->data[at] < ' ')
			out->data[at] = '?';
}

static void print_row(struct buf *out, const struct zk_load_report *report, struct bytes name,
		      const struct load_counts *counts)
{
	print_rate(out, report, counts->reads);
	print_rate(out, report, counts->writes);
	print_rate(out, report, counts->read_size);
	print_rate(out, report, counts->written_size);
	buf_append_text(out, "  ");
	print_name(out, name);
	buf_append_text(out, "\n");
}

static void print_table(struct buf *out, const struct zk_load_report *report,
			enum zk_load_kind kind, size_t rows_max)
{
	const struct zk_load_table *table = &report->tables[kind];
	struct load_counts others = table->others;

	buf_printf(out, "\n%12s%12s%12s%12s  %s\n", "Reads/s", "Writes/s", "Read B/s",
		   "Written B/s", zk_load_kind_title(kind));
	for (size_t i = 0; i < table->count; i++) {
		const struct zk_load_row *row = &table->rows[i];

		if (i < rows_max)
			print_row(out, report, bytes_of(row->name, row->name_size), &row->counts);
		else
			load_counts_add(&others, &row->counts);
	}
	if (load_counts_requests(&others) > 0)
		print_row(out, report, bytes_of_text("(others)"), &others);
}

static void print_largest_table(struct buf *out, const struct zk_largest *largest,
				enum zk_largest_kind kind, size_t rows_max)
{
	const struct zk_largest_table *table = &largest->tables[kind];
	size_t count = table->count < rows_max ? table->count : rows_max;

	buf_printf(out, "\n%12s%12s  %s, as of zxid 0x%" PRIx64 "\n", "Bytes", "Children",
		   zk_largest_title(kind), (uint64_t)largest->zxid);
	for (size_t i = 0; i < count; i++) {
		const struct zk_largest_row *row = &table->rows[i];

		buf_printf(out, "%12" PRIu64 "%12" PRIu32 "  ", row->size, row->child_count);
		print_name(out, zk_largest_name(row));
		buf_append_text(out, "\n");
	}
	for (size_t i = 0; i < count && zk_largest_warning(kind, table->rows[i].size); i++) {
		buf_printf(out, "! The %s of ", zk_largest_noun(kind));
		print_name(out, zk_largest_name(&table->rows[i]));
		buf_printf(out, " %s.\n", zk_largest_warning(kind, table->rows[i].size));
	}
}

static void print_tables(struct buf *out, const struct sum *sum, size_t rows_max)
{
	for (int kind = 0; kind < ZK_LOAD_KIND_COUNT; kind++)
		print_table(out, &sum->load, kind, rows_max);
	if (!sum->has_largest) {
		buf_append_text(out, "\nThe largest znodes are unknown: the servers are too old, "
				     "or still scanning.\n");
		return;
	}
	for (int kind = 0; kind < ZK_LARGEST_KIND_COUNT; kind++)
		if (kind != ZK_LARGEST_SUBTREES || sum->largest.tables[kind].count > 0)
			print_largest_table(out, &sum->largest, kind, rows_max);
}

int command_top(struct shell *shell, const struct arguments *arguments)
{
	const char *rows_text = arguments_value(arguments, "n");
	int64_t rows_max = ROWS_DEFAULT;
	struct sum *sum;
	struct zk_servers servers;
	struct error why;
	size_t counted = 0;
	int status;

	if (rows_text && !number_parse(rows_text, NUMBER_SIGN, 1, INT32_MAX, &rows_max))
		return shell_fail(shell, "top: -n needs a positive number of rows");
	if (zk_servers_parse(shell->server, &servers, &why) < 0)
		return shell_fail(shell, "%s", why.text);
	sum = mem_zalloc(sizeof(*sum));
	for (size_t i = 0; i < servers.count; i++)
		counted += add_server(shell, &servers.servers[i], sum);
	if (counted > 0) {
		buf_printf(&shell->out,
			   "Requests during the last %" PRId64 " s, at %zu of %zu listed servers\n",
			   (sum->load.span_ms + 999) / 1000, counted, servers.count);
		print_tables(&shell->out, sum, (size_t)rows_max);
		shell_print(shell);
	}
	status = counted == servers.count ? SHELL_OK : SHELL_FAILED;
	free(sum);
	zk_servers_release(&servers);
	return status;
}
