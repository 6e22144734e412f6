#ifndef ADMIN_PAGE_H
#define ADMIN_PAGE_H

#include "replica/admin/view.h"

/*
 * The pages for people, in plain HTML: no scripts, nothing from elsewhere.
 *
 *	/		what is wrong; the members; the last minutes
 *	/sessions	clients, and who watches what: for this machine and for super
 *	/tree?path=	znodes, as far as the visitor may read: for the same
 *	/login		a browser asks its user for name and password
 *
 * They change nothing. Text of clients is escaped wherever it stands: html_text is the only way for
 * it into a page.
 */

/* False: there is no page at that path. */
bool page_answer(const struct admin_view *view, const struct admin_request *request,
		 struct admin_answer *answer);

/* Does it show what other servers say (admin_view.members)? */
bool page_needs_members(const char *path);

/* ---- for its parts: page_overview.c, page_sessions.c, page_tree.c ---- */

/* Text as text: markup, control characters and what is no UTF-8 become harmless. */
void html_text(struct buf *html, struct bytes text);
/* As it stands in a URL, behind "?path=". */
void html_url(struct buf *html, struct bytes text);

/* A table in a box that scrolls by itself where a phone is too narrow. */
void html_begin_table(struct buf *html, const char *const *columns); /* NULL behind the last */
void html_end_table(struct buf *html);

void page_overview(const struct admin_view *view, struct buf *html);
void page_sessions(const struct admin_view *view, const struct admin_request *request,
		   struct buf *html);
/* False: there is nothing at that path, or nothing that the visitor may know of. */
bool page_tree(const struct admin_view *view, const struct admin_request *request,
	       struct buf *html);

#endif
