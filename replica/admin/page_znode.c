/* One znode on the page /tree: its Stat, its ACL and its value. */
#include <inttypes.h>
#include <string.h>

#include "replica/admin/access.h"
#include "replica/admin/page.h"
#include "src/base/utf8.h"

enum {
	TEXT_SHOWN_MAX = 16 << 10,
	BYTES_SHOWN_MAX = 512,
	ACL_ENTRIES_SHOWN_MAX = 32,
	ID_SHOWN_MAX = 100,
};

/* ---- the value ---- */

static bool is_text(struct bytes data)
{
	const uint8_t *bytes = data.data;

	for (size_t i = 0; i < bytes_size(data); i++)
		if (bytes[i] < 0x20 && bytes[i] != '\t' && bytes[i] != '\n' && bytes[i] != '\r')
			return false;
	return utf8_is_valid(data);
}

static void write_bytes(struct buf *html, struct bytes data)
{
	const uint8_t *bytes = data.data;

	for (size_t i = 0; i < bytes_size(data) && i < BYTES_SHOWN_MAX; i++)
		buf_printf(html, "%02x%s", bytes[i], i % 16 == 15 ? "\n" : " ");
}

static void write_value(struct buf *html, struct bytes data)
{
	struct bytes shown = utf8_prefix(data, TEXT_SHOWN_MAX);
	bool shows_text = is_text(shown);
	size_t shown_size = shows_text ? bytes_size(shown) : BYTES_SHOWN_MAX;

	buf_append_text(html, "<pre id=data>");
	if (shows_text)
		html_text(html, shown);
	else
		write_bytes(html, shown);
	buf_append_text(html, "</pre>\n");
	if (bytes_size(data) > shown_size)
		buf_printf(html, "<p class=dim>Only the first %zu bytes are shown.</p>\n",
			   shown_size);
}

/* ---- the ACL ---- */

/* Passwords could be tried against the hash of a digest id, so only its name is shown. */
static void write_entry(const struct zk_acl *acl, struct buf *html)
{
	static const int32_t perms[] = {ZK_PERM_CREATE, ZK_PERM_DELETE, ZK_PERM_READ, ZK_PERM_WRITE,
					ZK_PERM_ADMIN};
	struct bytes id = acl->id;
	const char *colon = bytes_size(id) > 0 ? memchr(id.data, ':', bytes_size(id)) : NULL;

	if (colon && bytes_equal_text(acl->scheme, "digest"))
		id = bytes_of(id.data, (size_t)(colon - (const char *)id.data));
	buf_append_text(html, "<code>");
	html_short_text(html, acl->scheme, ID_SHOWN_MAX);
	buf_append_text(html, ":");
	html_short_text(html, id, ID_SHOWN_MAX);
	buf_append_text(html, ":");
	for (size_t i = 0; i < sizeof(perms) / sizeof(perms[0]); i++)
		if (acl->perms & perms[i])
			buf_append(html, &"cdrwa"[i], 1);
	buf_append_text(html, "</code>");
}

void page_write_acl(const struct znode *znode, size_t count_max, struct buf *html)
{
	struct zk_acls acls = acl_list_acls(znode->acls);
	struct zk_acl acl;
	size_t count = 0;

	for (size_t at = 0; count < count_max && zk_acls_next(&acls, &at, &acl); count++) {
		if (count > 0)
			buf_append_text(html, "<br>");
		write_entry(&acl, html);
	}
	if (acls.count > (int32_t)count)
		buf_printf(html, " <span class=dim>and %zu more</span>",
			   (size_t)acls.count - count);
}

/* ---- the Stat ---- */

static enum znode_kind kind_of(const struct admin_view *view, const struct znode *znode)
{
	return tree_kind_of(replica_tree(view->replica), znode);
}

const char *page_znode_kind(const struct admin_view *view, const struct znode *znode)
{
	static const char *const names[] = {[ZNODE_PERSISTENT] = NULL,
					    [ZNODE_EPHEMERAL] = "ephemeral",
					    [ZNODE_CONTAINER] = "container",
					    [ZNODE_TTL] = "TTL"};

	return names[kind_of(view, znode)];
}

static void write_change(const char *name, msec_t wall_ms, zxid_t zxid, struct buf *html)
{
	buf_printf(html, "<div><dt>%s<dd>", name);
	html_time(html, wall_ms);
	buf_printf(html, "<dd class=dim><code>zxid 0x%" PRIx64 "</code></div>\n", (uint64_t)zxid);
}

static void write_stat(const struct admin_view *view, const struct znode *znode, struct buf *html)
{
	struct znode_stat stat = znode_stored_stat(znode);
	const char *kind = page_znode_kind(view, znode);

	buf_printf(html, "<dl class=facts><div><dt>Kind<dd>%s", kind ? kind : "persistent");
	if (kind_of(view, znode) == ZNODE_EPHEMERAL)
		buf_printf(html, "<dd class=dim><code>session 0x%" PRIx64 "</code>",
			   (uint64_t)stat.ephemeral_owner);
	buf_append_text(html, "</div>\n<div><dt>Value<dd>");
	if (bytes_is_null(znode_data(znode)))
		buf_append_text(html, "null");
	else
		html_size(html, znode->data_size);
	buf_printf(html, "<dd class=dim><code>version %" PRId32 "</code></div>\n", stat.version);
	write_change("Created", stat.ctime, stat.czxid, html);
	write_change("Modified", stat.mtime, stat.mzxid, html);
	buf_append_text(html, "<div><dt>ACL<dd>");
	page_write_acl(znode, ACL_ENTRIES_SHOWN_MAX, html);
	buf_append_text(html, "</div></dl>\n");
}

void page_write_znode(const struct admin_view *view, const struct admin_request *request,
		      const struct znode *znode, struct buf *html)
{
	write_stat(view, znode, html);
	if (znode->data_size == 0)
		return;
	if (admin_may_see_value(view, &request->visitor, znode)) {
		write_value(html, znode_data(znode));
		return;
	}
	buf_append_text(html, "<p class=notice id=data>The value is hidden: it needs a login, or "
			      "<code>admin.showValues=true</code> in zoo.cfg. ");
	page_explain_login(view, request, html);
	buf_append_text(html, "</p>\n");
}
