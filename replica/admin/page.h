#ifndef ADMIN_PAGE_H
#define ADMIN_PAGE_H

#include "replica/admin/html.h"
#include "replica/admin/view.h"

/*
 * The pages for people, in plain HTML: no scripts, nothing from elsewhere.
 *
 *	/		what is wrong; the members; the last minutes
 *	/sessions	clients, and who watches what
 *	/tree?path=	znodes, as far as the visitor may see them (access.h)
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

/* False: the visitor may see no names or sessions, and the page now says how to get access. */
bool page_check_access(const struct admin_view *view, const struct admin_request *request,
		       struct buf *html);
/* Appends a sentence that says how to log in as the super user. */
void page_explain_login(const struct admin_view *view, const struct admin_request *request,
			struct buf *html);

void page_overview(const struct admin_view *view, struct buf *html);
void page_sessions(const struct admin_view *view, const struct admin_request *request,
		   struct buf *html);
/* False: there is nothing at that path, or nothing that the visitor may know of. */
bool page_tree(const struct admin_view *view, const struct admin_request *request,
	       struct buf *html);

#endif
