/* The changes of one znode on the page /tree, also of one that was deleted. */
#include <inttypes.h>

#include "replica/admin/page.h"
#include "src/zk/opcode.h"
#include "src/zk/past.h"
#include "src/zk/path.h"

enum { ROWS_MAX = 20, AUTHOR_SHOWN_MAX = 200 };

enum { ZXID, TIME, OPERATION, SIZE, AUTHOR };
static const char *const columns[] = {"zxid", "Time", "Operation", "#Size", "Author", NULL};

/* The argument before=ZXID selects the changes that precede that transaction. */
bool page_ask_history(const struct admin_request *request, struct zk_past_question *ret_question)
{
	const char *path = admin_argument(request, "path");
	struct zk_when before;

	if (request->method != ADMIN_GET || strcmp(request->path, "/tree") != 0 ||
	    !request->visitor.sees_names)
		return false;
	*ret_question = (struct zk_past_question){
		.kind = ZK_PAST_LOG,
		.path = bytes_of_text(path && *path ? path : "/"),
		.cursor = ZK_PAST_NEWEST,
	};
	if (zk_when_parse(bytes_of_text(admin_argument(request, "before")), &before) == 0 &&
	    before.kind == ZK_WHEN_ZXID)
		ret_question->cursor = (struct zk_past_cursor){.zxid = before.value};
	return zk_path_is_valid(ret_question->path);
}

static void write_known(struct buf *html, const char *word, struct bytes text)
{
	if (bytes_size(text) == 0)
		return;
	buf_printf(html, " %s ", word);
	html_short_text(html, text, AUTHOR_SHOWN_MAX);
}

static void write_row(const struct zk_past_change *change, struct buf *html)
{
	buf_printf(html, "<tr><td><code>0x%" PRIx64 "</code>", (uint64_t)change->zxid);
	html_cell(html, columns[TIME]);
	html_time(html, change->time_ms);
	html_cell(html, columns[OPERATION]);
	buf_append_text(html, zk_opcode_name(change->opcode));
	html_cell(html, columns[SIZE]);
	if (change->size >= 0)
		html_size(html, (uint64_t)change->size);
	html_cell(html, columns[AUTHOR]);
	if (change->session_id != 0)
		buf_printf(html, "session <code>0x%" PRIx64 "</code>",
			   (uint64_t)change->session_id);
	else
		buf_append_text(html, "the server");
	write_known(html, "from", change->address);
	write_known(html, "as", change->ids);
	zk_past_append_claim(html, change); /* It has no character that HTML would interpret. */
	if (change->session_end != ZK_PAST_NO_SESSION_END)
		buf_printf(html, " (%s)", zk_past_session_end_text(change->session_end));
	buf_append_text(html, "\n");
}

/* Returns the zxid before which the next page continues, or 0 if there is none. */
static zxid_t write_table(const struct zk_past_log *log, struct buf *html)
{
	zxid_t next = log->is_complete ? 0 : log->next.zxid + (log->next.index > 0), last = 0;
	struct zk_past_change change;
	size_t count = 0;

	if (log->changes.count <= 0)
		return next;
	html_begin_table(html, columns);
	for (size_t at = 0; zk_past_changes_next(&log->changes, &at, &change); last = change.zxid) {
		if (count++ >= ROWS_MAX && change.zxid != last) {
			next = last;
			break;
		}
		write_row(&change, html);
	}
	html_end_table(html);
	return next;
}

void page_write_history(const struct admin_view *view, struct bytes path, struct buf *html)
{
	const struct zk_past_answer *answer = view->history;
	zxid_t next;

	if (!answer || answer->status == ZK_PAST_UNSUPPORTED)
		return;
	buf_append_text(html, "<h2 id=history>History</h2>\n");
	next = answer->status == ZK_PAST_OK ? write_table(&answer->log, html) : 0;
	if (next == 0) {
		buf_append_text(html, "<p class=dim>");
		html_text(html, answer->message);
		buf_append_text(html, ".</p>\n");
		if (answer->status != ZK_PAST_OK || answer->log.older.zxid < 0)
			return;
		next = answer->log.older.zxid + 1;
	}
	buf_append_text(html, "<p><a href=\"/tree?path=");
	html_url(html, path);
	buf_printf(html, "&amp;before=0x%" PRIx64 "#history\">Look for older changes</a></p>\n",
		   (uint64_t)next);
}
