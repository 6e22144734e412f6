#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "replica/admin/access.h"
#include "replica/admin/page.h"
#include "src/base/utf8.h"

enum {
	CHILDREN_MAX = 200,
	DATA_SIZE_MAX = 16 << 10,
	BYTES_SHOWN_MAX = 512,
	/* Of a path's names: each link has all that is above it once more. */
	LINKS_MAX = 32,
};

static void write_link(struct buf *html, struct bytes path, struct bytes name)
{
	buf_append_text(html, "<a href=\"/tree?path=");
	html_url(html, path);
	buf_append_text(html, "\">");
	html_text(html, name);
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
			if (count++ < LINKS_MAX)
				write_link(html, bytes_of(text, i), name);
			else
				html_text(html, name);
		}
		begin = i + 1;
	}
	buf_append_text(html, "</h2>\n");
}

/* ---- data ---- */

static bool is_text(struct bytes data)
{
	const uint8_t *bytes = data.data;
	struct buf repaired;
	bool is_same;

	for (size_t i = 0; i < bytes_size(data); i++)
		if (bytes[i] < 0x20 && bytes[i] != '\t' && bytes[i] != '\n' && bytes[i] != '\r')
			return false;
	buf_init(&repaired, SIZE_MAX);
	utf8_append_repaired(&repaired, data);
	is_same = bytes_equal(buf_bytes(&repaired), data);
	buf_release(&repaired);
	return is_same;
}

/* Cut behind a whole character. */
static struct bytes begin_of(struct bytes data)
{
	const uint8_t *bytes = data.data;
	size_t size = bytes_size(data);

	if (size <= DATA_SIZE_MAX)
		return data;
	for (size = DATA_SIZE_MAX; size > 0 && (bytes[size] & 0xc0) == 0x80;)
		size--;
	return bytes_of(bytes, size);
}

static void write_bytes(struct buf *html, struct bytes data)
{
	const uint8_t *bytes = data.data;

	for (size_t i = 0; i < bytes_size(data) && i < BYTES_SHOWN_MAX; i++)
		buf_printf(html, "%02x%s", bytes[i], i % 16 == 15 ? "\n" : " ");
}

static void write_data(struct buf *html, struct bytes data)
{
	struct bytes shown = begin_of(data);
	bool shows_text = is_text(shown);
	size_t shown_size = shows_text ? bytes_size(shown) : BYTES_SHOWN_MAX;

	if (bytes_size(data) == 0) {
		buf_printf(html, "<p class=dim id=data>%s</p>\n",
			   bytes_is_null(data) ? "no data (null)" : "no data (empty)");
		return;
	}
	buf_append_text(html, "<pre id=data>");
	if (shows_text)
		html_text(html, shown);
	else
		write_bytes(html, shown);
	buf_append_text(html, "</pre>\n");
	if (bytes_size(data) > shown_size)
		buf_printf(html, "<p class=dim>%zu more bytes are not shown.</p>\n",
			   bytes_size(data) - shown_size);
}

/* ---- children ---- */

static size_t read_first(const struct admin_request *request)
{
	const char *text = admin_argument(request, "from");
	char *end;
	unsigned long first = text ? strtoul(text, &end, 10) : 0;

	return text && !*end ? first : 0;
}

static void write_more(struct buf *html, struct bytes path, size_t first, const char *text)
{
	buf_append_text(html, "<a href=\"/tree?path=");
	html_url(html, path);
	buf_printf(html, "&amp;from=%zu\">%s</a> ", first, text);
}

static const char *kind_of(const struct znode *znode, bool extended_types)
{
	static const char *const kinds[] = {[ZNODE_PERSISTENT] = "",
					    [ZNODE_EPHEMERAL] = "ephemeral",
					    [ZNODE_CONTAINER] = "container",
					    [ZNODE_TTL] = "with a time to live"};

	return kinds[znode_kind_of(znode_stored_stat(znode).ephemeral_owner, extended_types)];
}

static void write_child(struct buf *html, struct buf *path, const struct znode *child,
			bool extended_types)
{
	buf_append_text(html, "<tr><td class=wide>");
	write_link(html, znode_path(child, path), znode_name(child));
	buf_printf(html, "<td>%" PRIu32 "<td>%" PRIu32 "<td>%s\n", znode_child_count(child),
		   child->data_size, kind_of(child, extended_types));
}

static void write_children(struct buf *html, const struct znode *znode, struct bytes path,
			   size_t first, bool extended_types)
{
	static const char *const columns[] = {"Name", "Children", "Bytes", "Kind", NULL};
	const struct znode *child = NULL;
	struct buf child_path;
	size_t at = 0;

	if (znode_child_count(znode) == 0)
		return;
	buf_init(&child_path, INT32_MAX);
	html_begin_table(html, columns);
	while ((child = znode_next_child(znode, child)) && at < first + CHILDREN_MAX)
		if (at++ >= first)
			write_child(html, &child_path, child, extended_types);
	html_end_table(html);
	buf_append_text(html, "<p>");
	if (first > 0)
		write_more(html, path, first > CHILDREN_MAX ? first - CHILDREN_MAX : 0, "before");
	if (child)
		write_more(html, path, first + CHILDREN_MAX, "more");
	buf_append_text(html, "</p>\n");
	buf_release(&child_path);
}

/* ---- a znode ---- */

static void write_stat(struct buf *html, const struct znode *znode)
{
	struct znode_stat stat = znode_stored_stat(znode);

	buf_printf(html,
		   "<p class=dim>version %" PRId32 ", created by 0x%" PRIx64
		   ", changed by 0x%" PRIx64,
		   stat.version, (uint64_t)stat.czxid, (uint64_t)stat.mzxid);
	if (stat.ephemeral_owner)
		buf_printf(html, ", owned by 0x%" PRIx64, (uint64_t)stat.ephemeral_owner);
	buf_append_text(html, "</p>\n");
}

/* What is not there, and what the visitor may not know of, look the same. */
bool page_tree(const struct admin_view *view, const struct admin_request *request, struct buf *html)
{
	const char *text = admin_argument(request, "path");
	struct bytes path = bytes_of_text(text && *text ? text : "/");
	const struct tree *tree = replica_tree(view->replica);
	const struct znode *znode = tree ? tree_find(tree, path) : NULL;

	if (!page_check_access(view, request, html))
		return true;
	write_path(html, path);
	if (!znode || !admin_may_read(view, &request->visitor, znode)) {
		buf_append_text(html, "<p id=data>There is nothing here that you may read.</p>\n");
		return false;
	}
	write_stat(html, znode);
	if (admin_may_see_value(view, &request->visitor, znode)) {
		write_data(html, znode_data(znode));
	} else if (znode->data_size > 0) {
		buf_append_text(html, "<p id=data>Values need a login, or "
				      "<code>admin.showValues=true</code> in zoo.cfg. ");
		page_explain_login(view, request, html);
	}
	write_children(html, znode, path, read_first(request), tree_extended_types(tree));
	return true;
}
