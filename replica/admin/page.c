#include "replica/admin/page.h"

#include <stdlib.h>
#include <string.h>

#include "replica/zab/quorum_server.h"

/* ---- what all pages have ---- */

static const char style[] =
	":root{color-scheme:light dark;--back:#fff;--text:#1b1f24;--dim:#5b6470;--line:#d5dae0;"
	"--card:#f6f8fa;--link:#0a58ca;--good:#1a7f37;--bad:#b42318;--badback:#fdecea;"
	"--chart:#0a58ca}\n"
	"@media(prefers-color-scheme:dark){:root{--back:#14171b;--text:#e4e7eb;--dim:#9aa4b0;"
	"--line:#333a42;--card:#1c2127;--link:#7ab3ff;--good:#56d364;--bad:#ff8d80;"
	"--badback:#3a1d1b;--chart:#7ab3ff}}\n"
	"*{box-sizing:border-box}"
	"body{margin:0 auto;max-width:70rem;padding:1rem;background:var(--back);color:var(--text);"
	"font:16px/1.5 system-ui,sans-serif}"
	"a{color:var(--link)}h1{font-size:1.3rem;margin:.2rem 0}h2{font-size:1.05rem;"
	"margin:1.6rem 0 .5rem}"
	"nav{display:flex;flex-wrap:wrap;gap:1.2rem;padding:.4rem 0;border-bottom:1px solid "
	"var(--line)}nav a[aria-current]{color:var(--text);font-weight:600;text-decoration:none}"
	"p{margin:.5rem 0}.dim{color:var(--dim)}.good{color:var(--good)}.bad{color:var(--bad)}"
	".warnings{margin:.8rem 0;padding:.6rem 1rem .6rem 2rem;background:var(--badback);"
	"border-left:4px solid var(--bad)}.warnings li{margin:.3rem 0}"
	".scroll{overflow-x:auto}table{border-collapse:collapse;width:100%;"
	"font-variant-numeric:tabular-nums}"
	"th,td{text-align:left;padding:.35rem .8rem .35rem 0;border-bottom:1px solid var(--line);"
	"vertical-align:top;white-space:nowrap}th{font-weight:600;color:var(--dim);"
	"font-size:.85rem}td.wide{white-space:normal;overflow-wrap:anywhere;min-width:12rem}"
	".charts{display:grid;grid-template-columns:repeat(auto-fit,minmax(10rem,1fr));gap:.8rem}"
	"figure{margin:0;padding:.7rem;background:var(--card);border:1px solid var(--line);"
	"border-radius:6px}figcaption{display:flex;justify-content:space-between;"
	"font-size:.9rem}svg{display:block;width:100%;height:4rem;margin-top:.4rem}"
	"polyline{fill:none;stroke:var(--chart);stroke-width:1.5;vector-effect:non-scaling-stroke}"
	"pre{margin:.5rem 0;padding:.7rem;background:var(--card);border:1px solid var(--line);"
	"border-radius:6px;white-space:pre-wrap;overflow-wrap:anywhere;max-height:24rem;"
	"overflow-y:auto}code,pre{font:14px/1.45 ui-monospace,monospace}"
	"@media(max-width:30rem){body{padding:.7rem;font-size:15px}th,td{padding-right:.6rem}}\n";

struct tab {
	const char *path;
	const char *name;
	bool is_live; /* the browser asks again by itself */
};

static const struct tab tabs[] = {
	{"/", "Overview", true},
	{"/sessions", "Sessions", true},
	{"/tree", "Tree", false},
};

enum { TAB_COUNT = sizeof(tabs) / sizeof(tabs[0]), REFRESH_SECONDS = 5 };

static const struct tab *find_tab(const char *path)
{
	for (size_t i = 0; i < TAB_COUNT; i++)
		if (strcmp(tabs[i].path, path) == 0)
			return &tabs[i];
	return NULL;
}

static void write_name(const struct admin_view *view, struct buf *html)
{
	const struct quorum_server *self = view->settings.self;
	const char *mode = view->monitor.mode;

	if (self)
		buf_printf(html, "Server %lld", (long long)self->id);
	else
		buf_append_text(html, "ZooKeeper");
	buf_printf(html, " &ndash; %s", mode ? mode : "not serving");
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
	buf_append_text(html, "<a href=\"/login?next=");
	html_url(html, bytes_of_text(request->path));
	if (request->visitor.is_known)
		buf_printf(html, "&amp;instead-of=%lu", (unsigned long)sum_of(&request->visitor));
	buf_printf(html, "\">%s</a>", text);
}

static void begin(const struct admin_view *view, const struct admin_request *request,
		  const struct tab *tab, struct buf *html)
{
	buf_append_text(html, "<!DOCTYPE html>\n<html lang=en><head><meta charset=utf-8>\n"
			      "<meta name=viewport content=\"width=device-width\">\n");
	if (tab->is_live)
		buf_printf(html, "<meta http-equiv=refresh content=%d>\n", REFRESH_SECONDS);
	buf_append_text(html, "<title>");
	write_name(view, html);
	buf_printf(html, "</title>\n<style>%s</style></head><body>\n<header><h1>", style);
	write_name(view, html);
	buf_append_text(html, "</h1><nav>");
	for (size_t i = 0; i < TAB_COUNT; i++)
		buf_printf(html, "<a href=\"%s\"%s>%s</a>", tabs[i].path,
			   &tabs[i] == tab ? " aria-current=page" : "", tabs[i].name);
	write_login_link(request, request->visitor.is_known ? "Switch user" : "Log in", html);
	buf_append_text(html, "</nav></header>\n<main>\n");
}

static void end(const struct admin_view *view, struct buf *html)
{
	buf_printf(html, "</main><footer><p class=dim>%s</p></footer></body></html>\n",
		   view->monitor.version);
}

/* A browser sends the same name and password until it is told that they are not wanted. */
static void begin_login(const struct admin_request *request, struct admin_answer *answer)
{
	const char *unwanted = admin_argument(request, "instead-of");
	const char *next_path = admin_argument(request, "next");
	const struct tab *next = next_path ? find_tab(next_path) : NULL;

	if (request->visitor.is_known &&
	    (!unwanted || strtoul(unwanted, NULL, 10) != sum_of(&request->visitor))) {
		answer->status = 303;
		admin_add_header(answer, "Location", next ? next->path : "/");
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

bool page_needs_members(const char *path)
{
	return strcmp(path, "/") == 0;
}

static bool write_main(const struct admin_view *view, const struct admin_request *request,
		       const struct tab *tab, struct buf *html)
{
	if (strcmp(tab->path, "/tree") == 0)
		return page_tree(view, request, html);
	if (strcmp(tab->path, "/sessions") == 0)
		page_sessions(view, request, html);
	else
		page_overview(view, html);
	return true;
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
	if (!write_main(view, request, tab, &answer->body))
		answer->status = 404;
	end(view, &answer->body);
	return true;
}
