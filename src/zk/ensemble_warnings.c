#include "src/zk/ensemble_warnings.h"

#include <stdio.h>
#include <string.h>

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

void ensemble_get_warnings(const struct ensemble_view *view, const struct ensemble_member *member,
			   struct ensemble_warnings *ret_warnings)
{
	const struct ensemble_checkup *checkup = &member->checkup;

	ret_warnings->count = checkup->warning_count;
	for (size_t i = 0; i < checkup->warning_count; i++)
		ret_warnings->items[i] = checkup->warnings[i];
	if (checkup->freshness != ENSEMBLE_CURRENT)
		return;
	for (size_t i = 0; i < checkup->setting_count; i++)
		compare(view, &checkup->settings[i], ret_warnings);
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
			(void)snprintf(text, sizeof(text), "Server %lld%s: %s",
				       (long long)member->sid, is_outdated ? " last reported" : "",
				       warnings.items[j].text); /* it fits */
			visit(data, text);
		}
	}
	for (size_t i = 0; i < view->listed_warning_count; i++)
		visit(data, view->listed_warnings[i].text);
}
