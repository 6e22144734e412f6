#include "replica/admin/page.h"

#include <stdlib.h>
#include <string.h>

#include "replica/quorum/quorum_server.h"

/* ---- what all pages have ---- */

struct tab {
	const char *path;
	const char *name;
	page_fn *write;
	bool is_live; /* the browser asks again by itself */
	bool is_slow;
};

static const struct tab tabs[] = {
	{"/", "Overview", page_overview, .is_live = true},
	{"/load", "Load", page_load, .is_live = true},
	{"/sessions", "Sessions", page_sessions, .is_live = true, .is_slow = true},
	{"/tree", "Tree", page_tree, .is_slow = true},
};

enum {
	TAB_COUNT = sizeof(tabs) / sizeof(tabs[0]),
	REFRESH_SECONDS = 5,
	HOSTS_SHOWN_MAX = 3,
	RETURN_PATH_SIZE_MAX = 80, /* its URL fits into an admin_header */
};

static const struct tab *find_tab(const char *path)
{
	for (size_t i = 0; i < TAB_COUNT; i++)
		if (strcmp(tabs[i].path, path) == 0)
			return &tabs[i];
	return NULL;
}

static void write_server(const struct admin_view *view, struct buf *html)
{
	if (view->settings.self)
		buf_printf(html, "server %lld, ", (long long)view->settings.self->id);
	buf_append_text(html, view->monitor.mode ? view->monitor.mode : "no role");
}

/* An ensemble has a name only with ensembleAuthName. Otherwise its hosts tell it from others. */
static void write_ensemble(const struct admin_view *view, struct buf *html)
{
	const struct ensemble_view *ensemble = view->ensemble;
	const char *names = view->settings.auth->ensemble_names;

	if (names) {
		buf_append_text(html, " &middot; ensemble ");
		html_escape(html, bytes_of(names, strcspn(names, ",")));
		return;
	}
	for (size_t i = 0; view->settings.self && i < ensemble->member_count; i++) {
		buf_append_text(html, i == 0 ? " &middot; ensemble " : ", ");
		if (i == HOSTS_SHOWN_MAX) {
			buf_printf(html, "and %zu more", ensemble->member_count - i);
			return;
		}
		html_escape(html, page_member_host(&ensemble->members[i]));
	}
}

/* Tells one who has logged in from another, and nothing more of either. */
static uint32_t sum_of(const struct admin_visitor *visitor)
{
	struct auth_ids ids = auth_get_ids(&visitor->auth);
	const uint8_t *bytes = ids.encoded.data;
	uint32_t sum = 2166136261U; /* FNV-1a */

	for (size_t i = 0; i < bytes_size(ids.encoded); i++)
		sum = (sum ^ bytes[i]) * 16777619U;
	return sum;
}

/* The link leads back to the page that it is on. */
static void write_login_link(const struct admin_request *request, const char *text,
			     struct buf *html)
{
	const char *znode = admin_argument(request, "path");

	buf_append_text(html, "<a href=\"/login?next=");
	html_url(html, bytes_of_text(request->path));
	if (znode && strlen(znode) <= RETURN_PATH_SIZE_MAX) {
		buf_append_text(html, "&amp;path=");
		html_url(html, bytes_of_text(znode));
	}
	if (request->visitor.is_known)
		buf_printf(html, "&amp;instead-of=%lu", (unsigned long)sum_of(&request->visitor));
	buf_printf(html, "\">%s</a>", text);
}

static void write_head(const struct admin_view *view, const struct tab *tab, struct buf *html)
{
	buf_append_text(html, "<!DOCTYPE html>\n<html lang=en><head><meta charset=utf-8>\n"
			      "<meta name=viewport content=\"width=device-width\">\n");
	if (tab->is_live)
		buf_printf(html, "<meta http-equiv=refresh content=%d>\n", REFRESH_SECONDS);
	buf_printf(html, "<title>%s &middot; ", page_judge(view).headline);
	html_escape(html, bytes_of_text(view->settings.hostname));
	buf_append_text(html, " (");
	write_server(view, html);
	buf_append_text(html, ")");
	write_ensemble(view, html);
	buf_append_text(html, " &middot; zkfs</title>\n");
	page_write_style(html);
	buf_append_text(html, "</head><body>\n");
}

static void write_navigation(const struct admin_request *request, const struct tab *tab,
			     struct buf *html)
{
	buf_append_text(html, "<nav>");
	for (size_t i = 0; i < TAB_COUNT; i++)
		buf_printf(html, "<a href=\"%s\"%s>%s</a>", tabs[i].path,
			   &tabs[i] == tab ? " aria-current=page" : "", tabs[i].name);
	write_login_link(request, request->visitor.is_known ? "Switch user" : "Log in", html);
	buf_append_text(html, "</nav>");
}

static void begin(const struct admin_view *view, const struct admin_request *request,
		  const struct tab *tab, struct buf *html)
{
	struct page_verdict verdict = page_judge(view);

	write_head(view, tab, html);
	buf_append_text(html, "<header><div><h1><span class=dim>zkfs on</span> ");
	html_text(html, bytes_of_text(view->settings.hostname));
	if (tab->write != page_overview)
		buf_printf(html, " &nbsp;<a href=\"/\" class=\"pill %s\">%s</a>", verdict.tone,
			   verdict.headline);
	buf_append_text(html, "</h1><p>");
	html_time(html, view->wall_ms);
	buf_append_text(html, " UTC</p></div><p>");
	write_server(view, html);
	write_ensemble(view, html);
	buf_append_text(html, "</p>");
	write_navigation(request, tab, html);
	buf_append_text(html, "</header>\n<main>\n");
}

void page_end(const struct admin_view *view, struct buf *html)
{
	buf_printf(html, "</main><footer>%s &middot; All times are UTC.</footer></body></html>\n",
		   view->monitor.version);
}

/* Only to one of our own pages, whatever the request says. */
static void send_back(const struct admin_request *request, struct admin_answer *answer)
{
	const char *next = admin_argument(request, "next");
	const char *znode = admin_argument(request, "path");
	struct buf url;

	buf_init(&url, SIZE_MAX);
	buf_append_text(&url, next && find_tab(next) ? next : "/");
	if (znode && strlen(znode) <= RETURN_PATH_SIZE_MAX) {
		buf_append_text(&url, "?path=");
		html_url(&url, bytes_of_text(znode));
	}
	answer->status = 303;
	admin_print_header(answer, "Location", "%.*s", (int)url.size, (const char *)url.data);
	buf_release(&url);
}

/* A browser sends the same name and password until it is told that they are not wanted. */
static void begin_login(const struct admin_request *request, struct admin_answer *answer)
{
	const char *unwanted = admin_argument(request, "instead-of");

	if (request->visitor.is_known &&
	    (!unwanted || strtoul(unwanted, NULL, 10) != sum_of(&request->visitor))) {
		send_back(request, answer);
		return;
	}
	answer->status = 401;
	answer->asks_for_name = true;
	buf_append_text(&answer->body,
			"Name and password are those of ZooKeeper's scheme digest (addauth)\n");
}

/* ---- access ---- */

void page_explain_login(const struct admin_view *view, const struct admin_request *request,
			struct buf *html)
{
	if (!view->settings.auth->super_digest) {
		buf_append_text(html, "This server has no super user yet. Put the output of "
				      "<code>zkcli digest super</code> into zoo.cfg as "
				      "<code>DigestAuthenticationProvider.superDigest</code>, and "
				      "restart the server. Then ");
		write_login_link(request, "log in", html);
		buf_append_text(html, ".");
		return;
	}
	if (request->visitor.is_known)
		buf_append_text(html, "Your name and password are not those of the super user. ");
	write_login_link(request, "Log in", html);
	buf_append_text(html,
			" as the super user "
			"(<code>DigestAuthenticationProvider.superDigest</code> in zoo.cfg).");
}

bool page_check_access(const struct admin_view *view, const struct admin_request *request,
		       struct buf *html)
{
	if (request->visitor.sees_names)
		return true;
	buf_printf(html, "<div class=notice id=access><h2>This page needs a login</h2><p>%s<p>",
		   request->visitor.is_local
			   ? "Clients of this server must authenticate, so names and sessions are "
			     "not public here either."
			   : "From another machine or another site, only the super user sees names "
			     "and sessions.");
	page_explain_login(view, request, html);
	buf_append_text(html, "</div>\n");
	return false;
}

/* ---- answers ---- */

bool page_is_slow(const char *path)
{
	const struct tab *tab = find_tab(path);

	return tab && tab->is_slow;
}

bool page_answer(const struct admin_view *view, const struct admin_request *request,
		 struct admin_answer *answer)
{
	const struct tab *tab = find_tab(request->path);

	if (strcmp(request->path, "/login") == 0) {
		begin_login(request, answer);
		return true;
	}
	if (!tab)
		return false;
	answer->type = "text/html; charset=utf-8";
	admin_add_header(answer, "Content-Security-Policy",
			 "default-src 'none'; style-src 'unsafe-inline'; base-uri 'none'; "
			 "form-action 'self'; frame-ancestors 'none'");
	admin_add_header(answer, "Referrer-Policy", "no-referrer");
	begin(view, request, tab, &answer->body);
	tab->write(view, request, answer);
	if (!answer->task)
		page_end(view, &answer->body);
	return true;
}
