/* The page /load: who has caused this server's requests during the last minute, and the largest
 * znodes. */
#include <inttypes.h>
#include <stdlib.h>

#include "replica/admin/access.h"
#include "replica/admin/page.h"
#include "src/base/mem.h"

enum { ROWS_SHOWN_MAX = 20 };

enum { READS = 1, WRITES, READ_SIZE, WRITTEN_SIZE };

static void write_rate(const struct zk_load_report *report, uint64_t count, struct buf *html)
{
	uint64_t tenths = zk_load_tenths_per_second(report, count);

	html_count(html, tenths / 10);
	if (tenths > 0 && tenths < 100)
		buf_printf(html, ".%" PRIu64, tenths % 10);
}

static void write_counts(const struct zk_load_report *report, const char *const *columns,
			 const struct load_counts *counts, struct buf *html)
{
	html_cell(html, columns[READS]);
	write_rate(report, counts->reads, html);
	html_cell(html, columns[WRITES]);
	write_rate(report, counts->writes, html);
	html_cell(html, columns[READ_SIZE]);
	html_size(html, zk_load_tenths_per_second(report, counts->read_size) / 10);
	html_cell(html, columns[WRITTEN_SIZE]);
	html_size(html, zk_load_tenths_per_second(report, counts->written_size) / 10);
	buf_append_text(html, "\n");
}

/* A subtree that the visitor may not know of is counted among the others. */
static void write_table(const struct admin_view *view, const struct admin_visitor *visitor,
			const struct zk_load_report *report, enum zk_load_kind kind,
			struct buf *html)
{
	static const char *const headings[ZK_LOAD_KIND_COUNT] = {"By top-level subtree",
								 "By client address", "By session"};
	const char *const columns[] = {
		zk_load_kind_title(kind), "#Reads/s", "#Writes/s", "#Read/s", "#Written/s", NULL};
	const struct zk_load_table *table = &report->tables[kind];
	struct load_counts others = table->others;

	buf_printf(html, "<h2>%s</h2>\n", headings[kind]);
	html_begin_table(html, columns);
	for (size_t i = 0; i < table->count; i++) {
		const struct zk_load_row *row = &table->rows[i];
		struct bytes name = bytes_of(row->name, row->name_size);

		if (i >= ROWS_SHOWN_MAX ||
		    (kind == ZK_LOAD_SUBTREES && !admin_may_name(view, visitor, name))) {
			load_counts_add(&others, &row->counts);
			continue;
		}
		buf_append_text(html, "<tr><td class=wide>");
		html_text(html, name);
		write_counts(report, columns, &row->counts, html);
	}
	if (load_counts_requests(&others) > 0) {
		buf_append_text(html, "<tr><td class=dim>others");
		write_counts(report, columns, &others, html);
	}
	html_end_table(html);
}

/* ---- the largest znodes ---- */

struct asker {
	const struct admin_view *view;
	const struct admin_visitor *visitor;
};

static bool may_read(const void *data, const struct znode *znode)
{
	const struct asker *asker = data;

	return admin_may_read(asker->view, asker->visitor, znode);
}

/* The page needs no admin permission, so it shows nothing of a hidden znode but its warning. */
static void write_largest_table(const struct zk_largest_table *table, struct buf *html)
{
	enum { SIZE = 1, CHILDREN };
	static const char *const columns[] = {"Path", "#Size", "#Children", NULL};

	html_begin_table(html, columns);
	for (size_t i = 0; i < table->count; i++) {
		const struct zk_largest_row *row = &table->rows[i];

		if (row->path_size == 0)
			continue;
		buf_append_text(html, "<tr><td class=wide>");
		html_text(html, zk_largest_name(row));
		html_cell(html, columns[SIZE]);
		html_size(html, row->size);
		html_cell(html, columns[CHILDREN]);
		html_count(html, row->child_count);
		buf_append_text(html, "\n");
	}
	html_end_table(html);
}

static void write_size_warnings(const struct zk_largest_table *table, enum zk_largest_kind kind,
				struct buf *html)
{
	for (size_t i = 0; i < table->count && zk_largest_warning(kind, table->rows[i].size); i++) {
		buf_printf(html, "<p class=notice>The %s of ", zk_largest_noun(kind));
		html_text(html, zk_largest_name(&table->rows[i]));
		buf_printf(html, " %s.</p>\n", zk_largest_warning(kind, table->rows[i].size));
	}
}

static void write_largest(const struct asker *asker, struct buf *html)
{
	const struct size_scan *scan = server_size_scan(replica_server(asker->view->replica));
	struct zk_largest largest;

	if (!size_scan_has_result(scan)) {
		buf_append_text(html, "<p class=dim>The largest znodes are not known yet.</p>\n");
		return;
	}
	size_scan_report(scan, may_read, asker, &largest);
	for (enum zk_largest_kind kind = 0; kind < ZK_LARGEST_KIND_COUNT; kind++) {
		buf_printf(html, "<h2>%s <small>as of zxid 0x%" PRIx64 "</small></h2>\n",
			   zk_largest_title(kind), (uint64_t)largest.zxid);
		write_size_warnings(&largest.tables[kind], kind, html);
		write_largest_table(&largest.tables[kind], html);
	}
}

void page_load(const struct admin_view *view, const struct admin_request *request,
	       struct admin_answer *answer)
{
	struct buf *html = &answer->body;
	struct zk_load_report *report;

	if (!page_check_access(view, request, html))
		return;
	if (!replica_is_serving(view->replica)) {
		buf_append_text(html, "<p>This server serves no clients now.</p>\n");
		return;
	}
	report = mem_alloc(sizeof(*report));
	server_report_load(replica_server(view->replica), report);
	buf_append_text(html, "<p class=dim>Requests of this server's clients during the last ");
	html_duration(html, report->span_ms);
	buf_append_text(html, ". <code>zkcli top</code> adds up all servers.</p>\n");
	for (enum zk_load_kind kind = 0; kind < ZK_LOAD_KIND_COUNT; kind++)
		write_table(view, &request->visitor, report, kind, html);
	free(report);
	write_largest(&(struct asker){view, &request->visitor}, html);
}
