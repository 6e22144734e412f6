#include "src/zk/ensemble_warnings.h"

#include <stdio.h>
#include <string.h>

/* ---- settings ---- */

/* Returns NULL if the member has no value that can be compared. */
static const char *value_of(const struct ensemble_member *member, const char *key)
{
	const struct ensemble_checkup *checkup = &member->checkup;

	if (checkup->freshness != ENSEMBLE_CURRENT)
		return NULL;
	for (size_t i = 0; i < checkup->setting_count; i++)
		if (strcmp(checkup->settings[i].key, key) == 0)
			return checkup->settings[i].value;
	return NULL;
}

/*
 * Finds the value of the majority, and a server that has it, by Boyer and Moore's vote. Without a
 * majority, the result is one of the values. It is NULL if no member has the key.
 */
static const char *find_usual(const struct ensemble_view *view, const char *key, int64_t *ret_sid)
{
	const char *usual = NULL;
	size_t lead = 0;

	for (size_t i = 0; i < view->member_count; i++) {
		const char *value = value_of(&view->members[i], key);

		if (!value)
			continue;
		if (lead == 0) {
			usual = value;
			*ret_sid = view->members[i].sid;
		}
		lead = strcmp(value, usual) == 0 ? lead + 1 : lead - 1;
	}
	return usual;
}

static void compare(const struct ensemble_view *view, const struct ensemble_setting *setting,
		    struct ensemble_warnings *warnings)
{
	int64_t sid = ENSEMBLE_NOT_KNOWN;
	const char *usual = find_usual(view, setting->key, &sid);
	struct ensemble_warning warning = {.kind = "settings"};

	if (!usual || strcmp(usual, setting->value) == 0)
		return;
	(void)snprintf(warning.text, sizeof(warning.text),
		       "%s is %s, but server %lld has %s. Use the same value on all servers.",
		       setting->key, setting->value, (long long)sid, usual); /* it fits */
	warnings->items[warnings->count++] = warning;
}

/* ---- connections ---- */

static bool takes_clients(const struct ensemble_member *member)
{
	return member->state == ENSEMBLE_IN_SYNC || member->state == ENSEMBLE_LAGGING ||
	       member->state == ENSEMBLE_SERVING;
}

/* How many connections of one address the others allow; ENSEMBLE_NOT_KNOWN: perhaps any number. */
static int64_t limit_of_others(const struct ensemble_view *view,
			       const struct ensemble_member *member)
{
	int64_t sum = 0;

	for (size_t i = 0; i < view->member_count; i++) {
		const struct ensemble_member *other = &view->members[i];

		if (other == member || !takes_clients(other))
			continue;
		if (other->checkup.crowds.limit == 0)
			return ENSEMBLE_NOT_KNOWN;
		sum += other->checkup.crowds.limit;
	}
	return sum;
}

static int64_t count_connections(const struct ensemble_view *view, uint16_t tag)
{
	int64_t sum = 0;

	for (size_t i = 0; i < view->member_count; i++) {
		const struct ensemble_crowd *crowds = view->members[i].checkup.crowds.largest;

		for (size_t j = 0; takes_clients(&view->members[i]) && j < ENSEMBLE_CROWDS_MAX; j++)
			sum += crowds[j].tag == tag ? crowds[j].count : 0;
	}
	return sum;
}

static void look_at_crowds(const struct ensemble_view *view, const struct ensemble_member *member,
			   struct ensemble_warnings *warnings)
{
	const struct ensemble_crowd *crowds = member->checkup.crowds.largest;
	struct ensemble_warning warning = {.kind = "connections"};
	int64_t limit = limit_of_others(view, member);

	if (view->tolerated_failures < 1 || !takes_clients(member) || limit <= 0)
		return;
	for (size_t i = 0; i < ENSEMBLE_CROWDS_MAX && crowds[i].count > 0; i++) {
		int64_t count = count_connections(view, crowds[i].tag);

		if (count <= limit)
			continue;
		(void)snprintf(warning.text, sizeof(warning.text),
			       "One address has %lld connections to the ensemble. If this server "
			       "fails, the others accept only %lld of them. Raise maxClientCnxns.",
			       (long long)count, (long long)limit); /* it fits */
		warnings->items[warnings->count++] = warning;
		return;
	}
}

/* ---- refused writes ---- */

static bool is_refusal(const struct ensemble_warning *warning)
{
	return strcmp(warning->kind, ENSEMBLE_KIND_REFUSAL) == 0;
}

static bool decides_on_writes(const struct ensemble_view *view,
			      const struct ensemble_member *member)
{
	return view->leader != ENSEMBLE_NOT_KNOWN && member->sid == view->leader &&
	       member->checkup.freshness == ENSEMBLE_CURRENT;
}

const char *ensemble_find_refusal(const struct ensemble_view *view)
{
	const struct ensemble_member *leader = ensemble_find(view, view->leader);

	if (!leader || !decides_on_writes(view, leader))
		return NULL;
	for (size_t i = 0; i < leader->checkup.warning_count; i++)
		if (is_refusal(&leader->checkup.warnings[i]))
			return leader->checkup.warnings[i].text;
	return NULL;
}

void ensemble_summarize_refusal(struct ensemble_view *view)
{
	const char *refusal = ensemble_find_refusal(view);
	char text[ENSEMBLE_WARNING_SIZE + ENSEMBLE_TEXT_SIZE];

	if (!refusal)
		return;
	(void)snprintf(text, sizeof(text), "%s %s", refusal, view->summary); /* it fits */
	ensemble_set_text(view->summary, sizeof(view->summary), bytes_of_text(text));
}

/* ---- all of them ---- */

void ensemble_get_warnings(const struct ensemble_view *view, const struct ensemble_member *member,
			   struct ensemble_warnings *ret_warnings)
{
	const struct ensemble_checkup *checkup = &member->checkup;

	ret_warnings->count = 0;
	for (size_t i = 0; i < checkup->warning_count; i++)
		if (!is_refusal(&checkup->warnings[i]) || decides_on_writes(view, member))
			ret_warnings->items[ret_warnings->count++] = checkup->warnings[i];
	if (checkup->freshness != ENSEMBLE_CURRENT)
		return;
	for (size_t i = 0; i < checkup->setting_count; i++)
		compare(view, &checkup->settings[i], ret_warnings);
	look_at_crowds(view, member, ret_warnings);
}

size_t ensemble_count_warnings(const struct ensemble_view *view)
{
	struct ensemble_warnings warnings;
	size_t count = view->listed_warning_count;

	for (size_t i = 0; i < ensemble_row_count(view); i++) {
		ensemble_get_warnings(view, &view->members[i], &warnings);
		count += warnings.count;
	}
	return count;
}

void ensemble_visit_warnings(const struct ensemble_view *view,
			     void (*visit)(void *data, const char *text), void *data)
{
	struct ensemble_warnings warnings;
	char text[ENSEMBLE_TEXT_SIZE];

	for (size_t i = 0; i < ensemble_row_count(view); i++) {
		const struct ensemble_member *member = &view->members[i];
		bool is_outdated = member->checkup.freshness == ENSEMBLE_OUTDATED;

		ensemble_get_warnings(view, member, &warnings);
		for (size_t j = 0; j < warnings.count; j++) {
			/* The summary has the details of a refusal. */
			const char *said = is_refusal(&warnings.items[j])
						   ? "It refuses some writes for lack of memory."
						   : warnings.items[j].text;

			(void)snprintf(text, sizeof(text), "Server %lld%s: %s",
				       (long long)member->sid, is_outdated ? " last reported" : "",
				       said); /* it fits */
			visit(data, text);
		}
	}
	for (size_t i = 0; i < view->listed_warning_count; i++)
		visit(data, view->listed_warnings[i].text);
}
