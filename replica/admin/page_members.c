/* The overview's table of the ensemble's members. */
#include <inttypes.h>
#include <string.h>

#include "replica/admin/page.h"
#include "src/zk/ensemble_warnings.h"

enum { SERVER, ROLE, STATE, WARNINGS, LAG, CONTACT, ZXID, RELEASE };
static const char *const columns[] = {"Server",        "Role",      "State",   "Warnings", "#Lag",
				      "#Last contact", "Last zxid", "Version", NULL};

static const char unknown[] = "<span class=dim>unknown</span>";

struct bytes page_member_host(const struct ensemble_member *member)
{
	const char *colon = strrchr(member->address, ':');

	return bytes_of(member->address,
			colon ? (size_t)(colon - member->address) : strlen(member->address));
}

/*
 * Members don't tell each other their HTTP ports. The link assumes this server's, which can't be
 * right for members that share a host.
 */
static bool has_link(const struct admin_view *view, const struct ensemble_member *member)
{
	const struct ensemble_view *ensemble = view->ensemble;

	for (size_t i = 0; i < ensemble->member_count; i++)
		if (&ensemble->members[i] != member &&
		    bytes_equal(page_member_host(&ensemble->members[i]), page_member_host(member)))
			return false;
	return member->sid != ensemble->self && member->address[0];
}

static void write_server(const struct admin_view *view, const struct ensemble_member *member,
			 struct buf *html)
{
	buf_printf(html, "<td><strong>%" PRId64 "</strong> &nbsp;", member->sid);
	if (has_link(view, member)) {
		buf_append_text(html, "<a href=\"//");
		html_escape(html, page_member_host(member));
		buf_printf(html, ":%d/\">", view->settings.http_port);
		html_text(html, page_member_host(member));
		buf_append_text(html, "</a>");
	} else {
		html_text(html, page_member_host(member));
	}
	if (member->sid == view->ensemble->self)
		buf_append_text(html, " <span class=dim>(this server)</span>");
	if (!ensemble_find(view->ensemble, member->sid))
		buf_append_text(html, " <span class=dim>(not a member)</span>");
}

static void write_role(const struct ensemble_member *member, struct buf *html)
{
	if (member->role == ENSEMBLE_LEADER)
		buf_append_text(html, "<span class=\"pill role\">leader</span>");
	else if (member->role != ENSEMBLE_NO_ROLE)
		buf_append_text(html, ensemble_role_name(member->role));
	else
		buf_printf(html, "<span class=dim>%s</span>",
			   member->is_voter ? "voter" : "non-voter");
}

static const char *tone_of(enum ensemble_state state)
{
	switch (state) {
	case ENSEMBLE_IN_SYNC:
		return "good";
	case ENSEMBLE_STATE_UNKNOWN:
	case ENSEMBLE_SERVING:
		return "unknown";
	case ENSEMBLE_LAGGING:
	case ENSEMBLE_SYNCING:
	case ENSEMBLE_LOOKING:
		return "warn";
	default:
		return "bad";
	}
}

static void write_warning_count(const struct ensemble_view *ensemble,
				const struct ensemble_member *member, struct buf *html)
{
	struct ensemble_warnings warnings;

	ensemble_get_warnings(ensemble, member, &warnings);
	if (warnings.count > 0)
		buf_printf(html, "<span class=\"pill warn\">%zu</span>", warnings.count);
	else
		buf_append_text(html,
				member->checkup.freshness == ENSEMBLE_CURRENT ? "none" : unknown);
}

static void write_contact(const struct ensemble_member *member, struct buf *html)
{
	if (member->contact_ms == ENSEMBLE_NOT_KNOWN) {
		buf_append_text(html, unknown);
	} else if (member->contact_ms < 1000) {
		buf_append_text(html, "just now");
	} else {
		html_duration(html, member->contact_ms);
		buf_append_text(html, " ago");
	}
}

static void write_zxid(const struct ensemble_view *ensemble, const struct ensemble_member *member,
		       struct buf *html)
{
	if (member->zxid == ENSEMBLE_NOT_KNOWN)
		buf_append_text(html, unknown);
	else
		buf_printf(html, "<code>0x%" PRIx64 "</code>", (uint64_t)member->zxid);
	if (member->sid == ensemble->newest)
		buf_append_text(html, " <span class=\"pill unknown\">newest</span>");
}

static void write_member(const struct admin_view *view, const struct ensemble_member *member,
			 struct buf *html)
{
	buf_printf(html, "<tr data-sid=%" PRId64 " data-role=\"%s\" data-state=\"%s\"%s>",
		   member->sid, ensemble_role_name(member->role),
		   ensemble_state_name(member->state),
		   member->role == ENSEMBLE_LEADER ? " class=leader" : "");
	write_server(view, member, html);
	html_cell(html, columns[ROLE]);
	write_role(member, html);
	html_cell(html, columns[STATE]);
	buf_printf(html, "<span class=\"pill %s\">%s</span>", tone_of(member->state),
		   ensemble_state_name(member->state));
	html_cell(html, columns[WARNINGS]);
	write_warning_count(view->ensemble, member, html);
	html_cell(html, columns[LAG]);
	if (member->lag == ENSEMBLE_NOT_KNOWN)
		buf_append_text(html, unknown);
	else
		html_count(html, (uint64_t)member->lag);
	html_cell(html, columns[CONTACT]);
	write_contact(member, html);
	html_cell(html, columns[ZXID]);
	write_zxid(view->ensemble, member, html);
	html_cell(html, columns[RELEASE]);
	if (member->version[0])
		html_text(html, bytes_of_text(member->version));
	else
		buf_append_text(html, unknown);
	buf_append_text(html, "\n");
}

void page_write_members(const struct admin_view *view, struct buf *html)
{
	const struct ensemble_view *ensemble = view->ensemble;

	if (!replica_zab(view->replica))
		return;
	buf_append_text(html, "<h2 id=members>Members <small>");
	if (ensemble->epoch != ENSEMBLE_NOT_KNOWN)
		buf_printf(html, "epoch %" PRId64 " &middot; ", ensemble->epoch);
	buf_append_text(html, "lag is in transactions</small></h2>\n");
	html_begin_table(html, columns);
	for (size_t i = 0; i < ensemble_row_count(ensemble); i++)
		write_member(view, &ensemble->members[i], html);
	html_end_table(html);
}
