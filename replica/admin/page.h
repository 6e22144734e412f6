#ifndef ADMIN_PAGE_H
#define ADMIN_PAGE_H

#include "replica/admin/html.h"
#include "replica/admin/view.h"
#include "src/zk/past.h"

/*
 * The pages for people, in plain HTML: no scripts, nothing from elsewhere.
 *
 *	/		the verdict, the members, recent events, the last minutes
 *	/load		who causes the requests
 *	/sessions	clients, and who watches what
 *	/tree?path=	znodes, as far as the visitor may see them (access.h)
 *	/login		a browser asks its user for name and password
 *
 * They change nothing. Text from clients and other servers enters a page only through html.h.
 */

/* False: there is no page at that path. It may leave a task (task.h). */
bool page_answer(const struct admin_view *view, const struct admin_request *request,
		 struct admin_answer *answer);

/* Whether the page at that path may leave a task. */
bool page_is_slow(const char *path);

/*
 * Whether the page shows the history of a znode. If so, the driver first gets the answer to this
 * question for the visitor, and passes it in admin_view.history.
 */
bool page_ask_history(const struct admin_request *request, struct zk_past_question *ret_question);

/* ---- for its parts ---- */

/* Each appends the content of its page to answer->body. One that leaves a task calls page_end. */
typedef void page_fn(const struct admin_view *view, const struct admin_request *request,
		     struct admin_answer *answer);
page_fn page_overview, page_load, page_sessions, page_tree;
void page_end(const struct admin_view *view, struct buf *html);

/* False: the visitor may see no names or sessions, and the page now says how to get access. */
bool page_check_access(const struct admin_view *view, const struct admin_request *request,
		       struct buf *html);
/* Appends a sentence that says how to log in as the super user. */
void page_explain_login(const struct admin_view *view, const struct admin_request *request,
			struct buf *html);

/* The ensemble's grade, lowered if any server has a warning. */
struct page_verdict {
	const char *headline;
	const char *tone; /* a class of the style sheet */
	bool is_lowered;
};
struct page_verdict page_judge(const struct admin_view *view);

/* The host of a member's "host:port". */
struct bytes page_member_host(const struct ensemble_member *member);

void page_write_style(struct buf *html);
void page_write_members(const struct admin_view *view, struct buf *html);
void page_write_charts(const struct admin_view *view, struct buf *html);
/* The Stat, the ACL and the value of a znode that the visitor may read. */
void page_write_znode(const struct admin_view *view, const struct admin_request *request,
		      const struct znode *znode, struct buf *html);
void page_write_history(const struct admin_view *view, struct bytes path, struct buf *html);
/* The first entries of its ACL, without password hashes. */
void page_write_acl(const struct znode *znode, size_t count_max, struct buf *html);
/* "ephemeral", ...; NULL for a persistent znode. */
const char *page_znode_kind(const struct admin_view *view, const struct znode *znode);

#endif
