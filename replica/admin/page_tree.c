/*
 * The page /tree: one znode, and a table of its children or of the znodes below it that match a
 * search. A task walks the subtree once, ranks the rows, and then writes them.
 *
 *	path=PATH	the znode, by default /
 *	sort=ORDER	one of `orders`
 *	after=NAME	in the order by name, the rows that follow this one
 *	before=ZXID	in the znode's history, the changes that precede this one
 *	find=TEXT	the znodes below PATH whose names contain TEXT
 */
#include <stdlib.h>
#include <string.h>

#include "replica/admin/access.h"
#include "replica/admin/page.h"
#include "replica/admin/ranking.h"
#include "replica/admin/task.h"
#include "replica/tree/subtree_walk.h"
#include "src/base/mem.h"

enum {
	NAME_KEPT_MAX = 2048, /* a longer name would not fit into a request's URL */
	NAME_SHOWN_MAX = 200,
	LINKS_MAX = 32, /* of a path's names: each link repeats all that is above it */
	ACL_ENTRIES_SHOWN_MAX = 2,
};

enum order { BY_NAME, BY_ZNODES, BY_SIZE, BY_TIME, ORDER_COUNT };
static const char *const orders[] = {"name", "znodes", "size", "modified"};

enum { NAME, CHILDREN, ZNODES, SIZE, MODIFIED, ACL };
static const char *const columns[] = {
	"Name", "#Children", "#Subtree znodes", "#Subtree size", "Modified", "ACL", NULL};
static const char *const search_columns[] = {"Path", "#Children", "#Size", "Modified", "ACL", NULL};

struct row {
	int64_t weight; /* the heaviest row comes first; equal ones go by name */
	uint64_t znode_count;
	uint64_t data_size;
	msec_t mtime;
	bool is_readable;
	bool is_cut;
	size_t name_size;
	char name[NAME_KEPT_MAX]; /* relative to the page's znode; a copy ends with the name */
};

struct listing {
	struct admin_task task;
	const struct admin_request *request;
	struct buf *html;
	struct bytes path; /* this and the next two are the request's */
	struct bytes after;
	struct bytes search;
	enum order order;
	struct subtree_walk walk;
	bool has_walked;
	struct row row; /* of the child whose subtree is being walked; name_size 0: none */
	struct ranking ranking;
	size_t written_count;
	uint64_t znode_count; /* below the page's znode, as is the next */
	uint64_t data_size;
	bool has_unreadable;
	struct buf scratch; /* for a path */
};

/* ---- links ---- */

static void begin_link(struct buf *html, struct bytes path)
{
	buf_append_text(html, "<a href=\"/tree?path=");
	html_url(html, path);
}

static void write_link(struct buf *html, struct bytes path, struct bytes name)
{
	begin_link(html, path);
	buf_append_text(html, "\">");
	html_short_text(html, name, NAME_SHOWN_MAX);
	buf_append_text(html, "</a>");
}

/* Each name of the path leads there, but for those of very deep ones. */
static void write_path(struct buf *html, struct bytes path)
{
	const char *text = path.data;
	size_t begin = 1, count = 0;

	buf_append_text(html, "<h2 id=path>");
	write_link(html, bytes_of_text("/"), bytes_of_text("/"));
	for (size_t i = 1; i <= bytes_size(path); i++) {
		if (i < bytes_size(path) && text[i] != '/')
			continue;
		if (i > begin) {
			struct bytes name = bytes_of(text + begin, i - begin);

			buf_append_text(html, begin > 1 ? " / " : " ");
			if (count++ < LINKS_MAX && i < bytes_size(path))
				write_link(html, bytes_of(text, i), name);
			else
				html_text(html, name);
		}
		begin = i + 1;
	}
	buf_append_text(html, "</h2>\n");
}

/* ---- the walk ---- */

static struct bytes name_of(const struct row *row)
{
	return bytes_of(row->name, row->name_size);
}

static int compare_rows(const void *a, const void *b)
{
	const struct row *one = a, *other = b;

	if (one->weight != other->weight)
		return one->weight > other->weight ? -1 : 1;
	return bytes_compare(name_of(one), name_of(other));
}

static void begin_row(struct row *row, struct bytes name, const struct znode *znode,
		      bool is_readable)
{
	row->weight = 0;
	row->znode_count = row->data_size = 0;
	row->mtime = is_readable ? znode_stored_stat(znode).mtime : 0;
	row->is_readable = is_readable;
	row->is_cut = bytes_size(name) > NAME_KEPT_MAX;
	row->name_size = row->is_cut ? NAME_KEPT_MAX : bytes_size(name);
	memcpy(row->name, name.data, row->name_size);
}

static bool was_on_earlier_page(const struct listing *listing, const struct row *row)
{
	return listing->order == BY_NAME && bytes_compare(name_of(row), listing->after) <= 0;
}

static void end_row(struct listing *listing)
{
	struct row *row = &listing->row;
	const int64_t weights[] = {[BY_ZNODES] = (int64_t)row->znode_count,
				   [BY_SIZE] = (int64_t)row->data_size,
				   [BY_TIME] = row->mtime};

	/* The order must not give away what the ACL hides. */
	row->weight = row->is_readable ? weights[listing->order] : 0;
	if (row->name_size > 0 && !was_on_earlier_page(listing, row))
		ranking_offer(&listing->ranking, row, offsetof(struct row, name) + row->name_size);
	row->name_size = 0;
}

/*
 * getAllChildrenNumber counts every znode below a readable one, so the counts do, too. The size of
 * a value is in its Stat, which the znode's own ACL protects.
 */
static void count_znode(struct listing *listing, const struct znode *znode, bool is_readable)
{
	uint64_t size = is_readable ? znode->data_size : 0;

	if (znode->parent == listing->walk.top) {
		end_row(listing);
		begin_row(&listing->row, znode_name(znode), znode, is_readable);
	}
	listing->row.znode_count++;
	listing->row.data_size += size;
	listing->znode_count++;
	listing->data_size += size;
}

static void match_znode(struct listing *listing, const struct znode *znode, bool is_readable)
{
	size_t top_size = bytes_size(listing->path) > 1 ? bytes_size(listing->path) + 1 : 1;
	struct bytes name = znode_name(znode), path;

	if (!is_readable)
		subtree_walk_skip_below(&listing->walk, znode);
	if (!memmem(name.data, bytes_size(name), listing->search.data, bytes_size(listing->search)))
		return;
	path = znode_path(znode, &listing->scratch);
	begin_row(&listing->row,
		  bytes_of((const char *)path.data + top_size, bytes_size(path) - top_size), znode,
		  is_readable);
	listing->row.data_size = znode->data_size;
	end_row(listing);
}

static bool is_search(const struct listing *listing)
{
	return bytes_size(listing->search) > 0;
}

/* False at the end of the subtree. */
static bool visit_next(struct listing *listing, const struct admin_view *view)
{
	const struct znode *znode = subtree_walk_take(&listing->walk);
	bool is_readable;

	if (!znode) {
		end_row(listing);
		return false;
	}
	is_readable = admin_may_read(view, &listing->request->visitor, znode);
	listing->has_unreadable |= !is_readable;
	if (is_search(listing))
		match_znode(listing, znode, is_readable);
	else
		count_znode(listing, znode, is_readable);
	return true;
}

/* ---- the table ---- */

static void write_tools(const struct listing *listing, struct buf *html)
{
	buf_append_text(html, "<div class=tools>");
	for (enum order order = 0; order < ORDER_COUNT && !is_search(listing); order++) {
		if (order == 0)
			buf_append_text(html, "<span class=dim>Sort by</span>");
		begin_link(html, listing->path);
		buf_printf(html, "&amp;sort=%s\"%s>%s</a>", orders[order],
			   order == listing->order ? " aria-current=true" : "", orders[order]);
	}
	buf_append_text(html, "<form action=/tree><input type=hidden name=path value=\"");
	html_escape(html, listing->path);
	buf_append_text(html, "\"><input type=search name=find aria-label=\"Part of a name\" "
			      "placeholder=\"Name in this subtree\" value=\"");
	html_escape(html, listing->search);
	buf_append_text(html, "\"><button>Find</button></form></div>\n");
}

static void begin_table(const struct listing *listing, struct buf *html)
{
	if (is_search(listing)) {
		buf_append_text(html, "<h2 id=children>Search <small>");
		html_count_of(html, listing->ranking.offered_count, "znode");
		buf_append_text(html, " found");
	} else {
		buf_append_text(html, "<h2 id=children>Children <small>");
		html_count_of(html, listing->znode_count, "znode");
		buf_append_text(html, " and ");
		html_size(html, listing->data_size);
		buf_append_text(html, " below this one");
	}
	buf_append_text(html, "</small></h2>\n");
	write_tools(listing, html);
	html_begin_table(html, is_search(listing) ? search_columns : columns);
}

static void write_details(const struct listing *listing, const struct row *row,
			  const struct znode *znode, struct buf *html)
{
	html_cell(html, columns[CHILDREN]);
	if (znode)
		html_count(html, znode_child_count(znode));
	if (!is_search(listing)) {
		html_cell(html, columns[ZNODES]);
		html_count(html, row->znode_count);
	}
	html_cell(html, is_search(listing) ? "#Size" : columns[SIZE]);
	html_size(html, row->data_size);
	html_cell(html, columns[MODIFIED]);
	html_time(html, row->mtime);
	html_cell(html, columns[ACL]);
	if (znode)
		page_write_acl(znode, ACL_ENTRIES_SHOWN_MAX, html);
}

static struct bytes path_of(struct listing *listing, const struct row *row)
{
	buf_reset(&listing->scratch);
	if (bytes_size(listing->path) > 1)
		buf_append(&listing->scratch, listing->path.data, bytes_size(listing->path));
	buf_append_text(&listing->scratch, "/");
	buf_append(&listing->scratch, row->name, row->name_size);
	return buf_bytes(&listing->scratch);
}

/* The znode may have been deleted, or its ACL changed, since the walk saw it. */
static void write_row(struct listing *listing, const struct admin_view *view, const struct row *row)
{
	struct bytes path = path_of(listing, row);
	const struct znode *znode =
		row->is_cut ? NULL : tree_find(replica_tree(view->replica), path);
	bool is_readable = row->is_readable &&
			   (!znode || admin_may_read(view, &listing->request->visitor, znode));
	const char *kind = znode && is_readable ? page_znode_kind(view, znode) : NULL;
	struct buf *html = listing->html;

	buf_append_text(html, "<tr><td class=wide>");
	if (znode)
		write_link(html, path, name_of(row));
	else
		html_short_text(html, name_of(row), NAME_SHOWN_MAX);
	if (kind)
		buf_printf(html, " <span class=\"pill unknown\">%s</span>", kind);
	if (is_readable)
		write_details(listing, row, znode, html);
	else
		buf_printf(html, "<td colspan=%d class=dim data-label=\"\">protected by its ACL",
			   is_search(listing) ? 4 : 5);
	buf_append_text(html, "\n");
}

static void write_rest(const struct listing *listing, struct buf *html)
{
	const struct ranking *ranking = &listing->ranking;

	buf_append_text(html, "<p>");
	html_count(html, ranking->offered_count - ranking->count);
	buf_append_text(html, " more not shown. ");
	if (listing->order == BY_NAME) {
		begin_link(html, listing->path);
		buf_append_text(html, "&amp;find=");
		html_url(html, listing->search);
		buf_append_text(html, "&amp;after=");
		html_url(html, name_of(ranking->rows[ranking->count - 1]));
		buf_append_text(html, "\">Next page</a>");
	}
	buf_append_text(html, "</p>\n");
}

static void end_table(const struct listing *listing, struct buf *html)
{
	html_end_table(html);
	if (listing->ranking.offered_count > listing->ranking.count)
		write_rest(listing, html);
	if (listing->has_unreadable)
		buf_printf(html, "<p class=dim>%s what you may not read.</p>\n",
			   is_search(listing) ? "The search leaves out" : "Sizes leave out");
}

/* ---- the task ---- */

static enum admin_progress step(struct admin_task *task, const struct admin_view *view)
{
	struct listing *listing = list_item(task, struct listing, task);

	if (listing->walk.is_cut)
		return ADMIN_LOST;
	if (!listing->has_walked) {
		listing->has_walked = !visit_next(listing, view);
		if (listing->has_walked)
			begin_table(listing, listing->html);
		return ADMIN_MORE;
	}
	if (listing->written_count < listing->ranking.count) {
		write_row(listing, view, listing->ranking.rows[listing->written_count++]);
		return ADMIN_MORE;
	}
	end_table(listing, listing->html);
	page_write_history(view, listing->path, listing->html);
	page_end(view, listing->html);
	return ADMIN_DONE;
}

static void free_listing(struct admin_task *task)
{
	struct listing *listing = list_item(task, struct listing, task);

	subtree_walk_release(&listing->walk);
	ranking_release(&listing->ranking);
	buf_release(&listing->scratch);
	free(listing);
}

static struct admin_task *begin_listing(struct tree *tree, struct bytes path,
					const struct admin_request *request, struct buf *html)
{
	struct listing *listing = mem_zalloc(sizeof(*listing));

	listing->task = (struct admin_task){.step = step, .free = free_listing};
	listing->request = request;
	listing->html = html;
	listing->path = path;
	listing->after = bytes_of_text(admin_argument(request, "after"));
	listing->search = bytes_of_text(admin_argument(request, "find"));
	listing->order = admin_choice(request, "sort", orders, ORDER_COUNT);
	subtree_walk_init(&listing->walk, tree, tree_find(tree, path));
	ranking_init(&listing->ranking, compare_rows);
	buf_init(&listing->scratch, INT32_MAX);
	return &listing->task;
}

void page_tree(const struct admin_view *view, const struct admin_request *request,
	       struct admin_answer *answer)
{
	const char *text = admin_argument(request, "path");
	struct bytes path = bytes_of_text(text && *text ? text : "/");
	struct tree *tree = replica_tree(view->replica);
	const struct znode *znode = tree ? tree_find(tree, path) : NULL;
	struct buf *html = &answer->body;

	if (!page_check_access(view, request, html))
		return;
	write_path(html, path);
	if (!znode || !admin_may_read(view, &request->visitor, znode)) {
		buf_append_text(html, "<p class=notice id=data>There is nothing here that you may "
				      "read.</p>\n");
		answer->status = 404;
		/* Nothing may tell a missing znode from a hidden one. */
		if (view->history && view->history->log.changes.count > 0)
			page_write_history(view, path, html);
		return;
	}
	if (!view->monitor.mode || replica_is_read_only(view->replica))
		buf_append_text(html, "<p class=notice>This server has no leader, so its copy of "
				      "the tree may be out of date.</p>\n");
	page_write_znode(view, request, znode, html);
	if (znode_child_count(znode) > 0)
		answer->task = begin_listing(tree, path, request, html);
	else
		page_write_history(view, path, html);
}
