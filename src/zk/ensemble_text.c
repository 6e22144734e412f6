#include "src/zk/ensemble_text.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "src/zk/ensemble_warnings.h"

enum { CELL_SIZE = ENSEMBLE_ADDRESS_SIZE, LINE_WIDTH = 78, LISTED_MAX = 8 };

/* ---- lists of servers ---- */

size_t ensemble_write_servers(struct buf *text, const struct ensemble_view *view,
			      ensemble_filter_fn *filter, const void *data)
{
	size_t count = 0, listed = 0;

	for (size_t i = 0; i < view->member_count; i++)
		count += filter(&view->members[i], data);
	if (count > 0)
		buf_append_text(text, count > 1 ? "servers " : "server ");
	for (size_t i = 0; i < view->member_count && listed < LISTED_MAX; i++) {
		if (!filter(&view->members[i], data))
			continue;
		if (listed++ > 0)
			buf_append_text(text, listed == count ? " and " : ", ");
		buf_printf(text, "%lld", (long long)view->members[i].sid);
	}
	if (listed < count)
		buf_printf(text, " and %zu more", count - listed);
	return count;
}

/* ---- the table ---- */

enum column { ID, ROLE, VOTES, STATE, ZXID, LAG, CONTACT, ADDRESS, PROGRAM, COLUMN_COUNT };

struct row {
	char cells[COLUMN_COUNT][CELL_SIZE];
};

static void __attribute__((format(printf, 2, 3))) set(char *cell, const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	(void)vsnprintf(cell, CELL_SIZE, format, arguments); /* it fits */
	va_end(arguments);
}

static void set_age(char *cell, msec_t age_ms)
{
	long long seconds = age_ms / 1000;

	if (seconds < 10)
		set(cell, "%lld.%llds", seconds, (long long)age_ms % 1000 / 100);
	else if (seconds < 120)
		set(cell, "%llds", seconds);
	else if (seconds < 2LL * 3600)
		set(cell, "%lldmin", seconds / 60);
	else if (seconds < 48LL * 3600)
		set(cell, "%lldh", seconds / 3600);
	else
		set(cell, "%lldd", seconds / 3600 / 24);
}

/* Row 0 is the heading. */
static void fill_row(const struct ensemble_view *view, size_t index, struct row *row)
{
	static const char *const headings[COLUMN_COUNT] = {
		"ID", "ROLE", "VOTES", "STATE", "ZXID", "LAG", "CONTACT", "ADDRESS", "VERSION"};
	const struct ensemble_member *member = index > 0 ? &view->members[index - 1] : NULL;

	for (size_t i = 0; i < COLUMN_COUNT; i++)
		set(row->cells[i], "%s", member ? "-" : headings[i]);
	if (!member)
		return;
	if (member->sid != ENSEMBLE_NOT_KNOWN)
		set(row->cells[ID], "%lld", (long long)member->sid);
	if (member->role != ENSEMBLE_NO_ROLE)
		set(row->cells[ROLE], "%s", ensemble_role_name(member->role));
	if (member->sid != ENSEMBLE_NOT_KNOWN || member->role != ENSEMBLE_NO_ROLE)
		set(row->cells[VOTES], "%s", member->is_voter ? "yes" : "no");
	set(row->cells[STATE], "%s", ensemble_state_name(member->state));
	if (member->zxid != ENSEMBLE_NOT_KNOWN)
		set(row->cells[ZXID], "0x%llx", (unsigned long long)member->zxid);
	if (member->lag != ENSEMBLE_NOT_KNOWN)
		set(row->cells[LAG], "%lld", (long long)member->lag);
	if (member->contact_ms != ENSEMBLE_NOT_KNOWN)
		set_age(row->cells[CONTACT], member->contact_ms);
	if (*member->address)
		set(row->cells[ADDRESS], "%s", member->address);
	if (*member->version)
		set(row->cells[PROGRAM], "%s", member->version);
}

static void write_table(struct buf *text, const struct ensemble_view *view)
{
	size_t widths[COLUMN_COUNT] = {0};
	struct row row;

	for (size_t i = 0; i <= ensemble_row_count(view); i++) {
		fill_row(view, i, &row);
		for (size_t j = 0; j < COLUMN_COUNT; j++)
			if (strlen(row.cells[j]) > widths[j])
				widths[j] = strlen(row.cells[j]);
	}
	for (size_t i = 0; i <= ensemble_row_count(view); i++) {
		fill_row(view, i, &row);
		for (size_t j = 0; j < PROGRAM; j++)
			buf_printf(text, "%-*s  ", (int)widths[j], row.cells[j]);
		buf_printf(text, "%s\n", row.cells[PROGRAM]);
	}
}

static void write_warning_line(void *text, const char *warning)
{
	buf_printf(text, "! %s\n", warning);
}

void ensemble_write_members(struct buf *text, const struct ensemble_view *view)
{
	const char *refusal = ensemble_find_refusal(view);

	write_table(text, view);
	if (refusal)
		write_warning_line(text, refusal);
	ensemble_visit_warnings(view, write_warning_line, text);
}

/* ---- the report ---- */

/* Breaks lines between words. The first line begins with bullet, the others with as many spaces. */
static void write_paragraph(struct buf *text, const char *bullet, const char *words)
{
	size_t indent = strlen(bullet), column = indent;

	buf_append_text(text, bullet);
	while (*words) {
		size_t size = strcspn(words, " ");

		if (column > indent && column + 1 + size > LINE_WIDTH) {
			buf_printf(text, "\n%*s", (int)indent, "");
			column = indent;
		} else if (column > indent) {
			buf_append_text(text, " ");
			column++;
		}
		buf_append(text, words, size);
		column += size;
		words += size + strspn(words + size, " ");
	}
	buf_append_text(text, "\n");
}

static void write_history(struct buf *text, const struct ensemble_member *member)
{
	const struct ensemble_history *history = &member->history;
	char span[CELL_SIZE], retention[CELL_SIZE];

	if (member->sid == ENSEMBLE_NOT_KNOWN)
		buf_printf(text, "History of %s: ", member->address);
	else
		buf_printf(text, "History of server %lld: ", (long long)member->sid);
	if (history->span_ms <= 0) {
		buf_append_text(text, history->span_ms == 0 ? "none\n" : "unknown\n");
		return;
	}
	set_age(span, history->span_ms);
	set_age(retention, history->retain_ms);
	buf_append_text(text, span);
	if (history->gap_count > 0)
		buf_printf(text, " with %lld gap%s", (long long)history->gap_count,
			   history->gap_count > 1 ? "s" : "");
	buf_printf(text, " (retention: %s)\n", retention);
}

static msec_t data_check_ms_of(const struct ensemble_member *member)
{
	const struct ensemble_checkup *checkup = &member->checkup;

	return checkup->freshness == ENSEMBLE_CURRENT && checkup->data_check_ms > 0
		       ? checkup->data_check_ms
		       : ENSEMBLE_NOT_KNOWN;
}

static void write_data_check(struct buf *text, const struct ensemble_member *member)
{
	char age[CELL_SIZE];

	if (data_check_ms_of(member) == ENSEMBLE_NOT_KNOWN)
		return;
	set_age(age, data_check_ms_of(member));
	buf_printf(text, "Data check of server %lld: last passed %s ago\n", (long long)member->sid,
		   age);
}

static void write_warning_paragraph(void *text, const char *warning)
{
	write_paragraph(text, "! ", warning);
}

/* Without this line, a server that reports nothing would seem to have no warnings. */
static void write_unreported(struct buf *text, const struct ensemble_view *view)
{
	size_t count = 0;

	for (size_t i = 0; i < ensemble_row_count(view); i++) {
		const struct ensemble_member *member = &view->members[i];

		if (member->checkup.freshness != ENSEMBLE_CURRENT &&
		    member->sid != ENSEMBLE_NOT_KNOWN)
			buf_printf(text, "%s %lld",
				   count++ ? "," : "Servers whose current warnings are unknown:",
				   (long long)member->sid);
	}
	if (count > 0)
		buf_append_text(text, "\n");
}

static void write_headline(struct buf *text, const struct ensemble_view *view)
{
	size_t warning_count = ensemble_count_warnings(view);
	char age[CELL_SIZE];

	buf_printf(text, "Status: %s",
		   view->is_unanswered ? "no answer" : ensemble_grade_name(view->grade));
	if (view->since_ms != ENSEMBLE_NOT_KNOWN) {
		set_age(age, view->since_ms);
		buf_printf(text, " for %s", age);
	}
	if (view->self != ENSEMBLE_NOT_KNOWN && ensemble_row_count(view) > 1)
		buf_printf(text, ", according to server %lld", (long long)view->self);
	if (warning_count > 0)
		buf_printf(text, ", with %zu warning%s", warning_count,
			   warning_count > 1 ? "s" : "");
	buf_append_text(text, "\n");
}

void ensemble_write_report(struct buf *text, const struct ensemble_view *view)
{
	write_headline(text, view);
	/* The cause of refused writes and the remedy are both in the second line. */
	if (view->grade == ENSEMBLE_NOT_SERVING || ensemble_find_refusal(view))
		buf_printf(text, "%s\n", view->summary);
	else
		write_paragraph(text, "", view->summary);
	ensemble_visit_warnings(view, write_warning_paragraph, text);
	buf_append_text(text, "\n");
	write_table(text, view);
	if (view->advice_count > 0)
		buf_append_text(text, "\n");
	for (size_t i = 0; i < view->advice_count; i++)
		write_paragraph(text, "* ", view->advice[i]);
	buf_append_text(text, "\n");
	write_unreported(text, view);
	for (size_t i = 0; i < view->member_count; i++)
		write_data_check(text, &view->members[i]);
	for (size_t i = 0; i < view->member_count; i++)
		write_history(text, &view->members[i]);
}

/* ---- JSON ---- */

void ensemble_write_quoted(struct buf *text, const char *value)
{
	buf_append_text(text, "\"");
	for (; *value; value++)
		buf_printf(text, *value == '"' || *value == '\\' ? "\\%c" : "%c", *value);
	buf_append_text(text, "\"");
}

/* Each of these two writes the text before a value, then the value. */

static void write_text(struct buf *text, const char *before, const char *value)
{
	buf_append_text(text, before);
	if (*value)
		ensemble_write_quoted(text, value);
	else
		buf_append_text(text, "null");
}

static void write_number(struct buf *text, const char *before, int64_t value)
{
	if (value == ENSEMBLE_NOT_KNOWN)
		buf_printf(text, "%snull", before);
	else
		buf_printf(text, "%s%lld", before, (long long)value);
}

/* A zxid is text, because it can exceed the integers that many readers of JSON keep exactly. */
static void write_member(struct buf *text, const struct ensemble_member *member)
{
	bool has_role = member->role != ENSEMBLE_NO_ROLE;
	const char *voter = member->is_voter ? "true" : "false";
	char zxid[CELL_SIZE] = "";

	if (member->zxid != ENSEMBLE_NOT_KNOWN)
		set(zxid, "0x%llx", (unsigned long long)member->zxid);
	write_number(text, "    {\"id\": ", member->sid);
	write_text(text, ", \"role\": ", has_role ? ensemble_role_name(member->role) : "");
	buf_printf(text, ", \"voter\": %s",
		   has_role || member->sid != ENSEMBLE_NOT_KNOWN ? voter : "null");
	write_text(text, ", \"state\": ", ensemble_state_name(member->state));
	write_text(text, ", \"zxid\": ", zxid);
	write_number(text, ", \"lag\": ", member->lag);
	write_number(text, ", \"last_contact_ms\": ", member->contact_ms);
	write_text(text, ", \"address\": ", member->address);
	write_text(text, ", \"version\": ", member->version);
	buf_printf(text, ", \"warnings_known\": %s",
		   member->checkup.freshness == ENSEMBLE_CURRENT ? "true" : "false");
	write_number(text, ", \"data_check_ms\": ", data_check_ms_of(member));
	write_number(text, ", \"history_ms\": ", member->history.span_ms);
	write_number(text, ", \"history_retain_ms\": ", member->history.retain_ms);
	write_number(text, ", \"history_gaps\": ", member->history.gap_count);
	buf_append_text(text, "}");
}

static void write_rows(struct buf *text, const char *name, const struct ensemble_view *view,
		       size_t begin, size_t end)
{
	buf_printf(text, ",\n  \"%s\": [", name);
	for (size_t i = begin; i < end; i++) {
		buf_append_text(text, i > begin ? ",\n" : "\n");
		write_member(text, &view->members[i]);
	}
	buf_append_text(text, end > begin ? "\n  ]" : "]");
}

static void write_warning(struct buf *text, size_t index, int64_t sid, bool is_current,
			  const struct ensemble_warning *warning)
{
	buf_append_text(text, index > 0 ? ",\n" : "\n");
	write_number(text, "    {\"member\": ", sid);
	write_text(text, ", \"kind\": ", warning->kind);
	buf_printf(text, ", \"current\": %s", is_current ? "true" : "false");
	write_text(text, ", \"text\": ", warning->text);
	buf_append_text(text, "}");
}

static void write_warnings(struct buf *text, const struct ensemble_view *view)
{
	struct ensemble_warnings warnings;
	size_t count = 0;

	buf_append_text(text, ",\n  \"warnings\": [");
	for (size_t i = 0; i < ensemble_row_count(view); i++) {
		const struct ensemble_member *member = &view->members[i];
		bool is_current = member->checkup.freshness == ENSEMBLE_CURRENT;

		ensemble_get_warnings(view, member, &warnings);
		for (size_t j = 0; j < warnings.count; j++)
			write_warning(text, count++, member->sid, is_current, &warnings.items[j]);
	}
	for (size_t i = 0; i < view->listed_warning_count; i++)
		write_warning(text, count++, ENSEMBLE_NOT_KNOWN, true, &view->listed_warnings[i]);
	buf_append_text(text, count > 0 ? "\n  ]" : "]");
}

void ensemble_write_json(struct buf *text, const struct ensemble_view *view)
{
	write_text(text, "{\n  \"grade\": ", ensemble_grade_name(view->grade));
	write_number(text, ",\n  \"grade_age_ms\": ", view->since_ms);
	write_text(text, ",\n  \"summary\": ", view->summary);
	write_number(text, ",\n  \"server\": ", view->self);
	write_number(text, ",\n  \"leader\": ", view->leader);
	write_number(text, ",\n  \"epoch\": ", view->epoch);
	write_number(text, ",\n  \"tolerated_failures\": ", view->tolerated_failures);
	write_number(text, ",\n  \"newest_data\": ", view->newest);
	buf_append_text(text, ",\n  \"advice\": [");
	for (size_t i = 0; i < view->advice_count; i++) {
		buf_append_text(text, i > 0 ? ",\n    " : "\n    ");
		ensemble_write_quoted(text, view->advice[i]);
	}
	buf_append_text(text, view->advice_count > 0 ? "\n  ]" : "]");
	buf_printf(text, ",\n  \"answered\": %s", view->is_unanswered ? "false" : "true");
	write_warnings(text, view);
	write_rows(text, "members", view, 0, view->member_count);
	write_rows(text, "joining", view, view->member_count, ensemble_row_count(view));
	buf_append_text(text, "\n}\n");
}

/* ---- handovers ---- */

static bool __attribute__((format(printf, 2, 3)))
refuse(char why[ENSEMBLE_TEXT_SIZE], const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	(void)vsnprintf(why, ENSEMBLE_TEXT_SIZE, format, arguments); /* it fits */
	va_end(arguments);
	return false;
}

bool ensemble_can_hand_over(const struct ensemble_view *view, int64_t target,
			    char ret_why[ENSEMBLE_TEXT_SIZE])
{
	const struct ensemble_member *member = ensemble_find(view, target);
	long long sid = target;

	if (view->leader == ENSEMBLE_NOT_KNOWN)
		return refuse(ret_why, "there is no leader");
	if (!member)
		return refuse(ret_why, "server %lld is not a member of the ensemble", sid);
	if (target == view->leader)
		return refuse(ret_why, "server %lld is the leader already", sid);
	switch (member->obstacle) {
	case ENSEMBLE_NO_OBSTACLE:
		return true;
	case ENSEMBLE_HAS_NO_VOTE:
		return refuse(ret_why, "server %lld %s, so it cannot lead", sid,
			      member->is_voter && member->role != ENSEMBLE_OBSERVER
				      ? "has weight 0"
				      : "is an observer");
	case ENSEMBLE_IS_NOT_IN_SYNC:
		return refuse(ret_why, "server %lld is not in sync: it is %s", sid,
			      ensemble_state_name(member->state));
	case ENSEMBLE_IS_APACHE:
		return refuse(ret_why, "server %lld runs Apache ZooKeeper, which cannot take over",
			      sid);
	case ENSEMBLE_LACKS_QUORUM:
		return refuse(ret_why,
			      "too few voters are in sync and run zkfsd: they must be a quorum");
	case ENSEMBLE_IS_CHANGING:
		return refuse(ret_why, "a reconfiguration or another handover is in progress");
	default:
		return refuse(ret_why,
			      "the leader, server %lld, does not offer handovers: Apache ZooKeeper "
			      "must be stopped to give up the leadership",
			      (long long)view->leader);
	}
}
