/* zoo.cfg(5) and the table of keys agree: in names, defaults, and the values that stop a start. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "replica/config/config_show.h"
#include "src/base/mem.h"
#include "src/base/text.h"
#include "t/unit/lib/cmocka.h"

#define NO_EFFECT   "Keys without an effect"
#define UNSUPPORTED "Unsupported values"
#define RANGES      "Values out of range"
#define CONFLICTS   "Missing and conflicting settings"

enum { ENTRIES_MAX = 1024, TEXT_SIZE_MAX = 128 };

/* A key that the page lists. "server. Ns Ar n" has the name "server.*". */
struct entry {
	char name[TEXT_SIZE_MAX];
	char subsection[TEXT_SIZE_MAX]; /* empty: one that describes keys */
	char detail[TEXT_SIZE_MAX];     /* the default; under RANGES, the range */
};

static struct entry entries[ENTRIES_MAX];
static size_t entry_count;

static void copy(char *to, const char *text)
{
	assert_true(snprintf(to, TEXT_SIZE_MAX, "%s", text) < TEXT_SIZE_MAX);
}

/* Adds the keys in the arguments of a Cm macro: each first word, up to a comma. */
static void add_entries(char *arguments, const char *subsection, const char *detail)
{
	for (char *part; (part = strsep(&arguments, ","));) {
		struct entry *entry = &entries[entry_count];

		if (sscanf(part, " Cm %120s", entry->name) != 1 &&
		    sscanf(part, "%120s", entry->name) != 1)
			continue;
		if (text_ends_with(entry->name, "."))
			entry->name[strlen(entry->name)] = '*';
		copy(entry->subsection, subsection);
		copy(entry->detail, detail);
		assert_true(++entry_count < ENTRIES_MAX);
	}
}

static bool is_list(const char *subsection)
{
	return strcmp(subsection, NO_EFFECT) == 0 || strcmp(subsection, UNSUPPORTED) == 0 ||
	       strcmp(subsection, RANGES) == 0 || strcmp(subsection, CONFLICTS) == 0;
}

static int read_page(void **state)
{
	const char *srcdir = getenv("srcdir");
	char *name = mem_printf("%s/src/man/zoo.cfg.5", srcdir ? srcdir : ".");
	char line[1024], subsection[TEXT_SIZE_MAX] = "", range[TEXT_SIZE_MAX] = "";
	FILE *file = fopen(name, "re");
	bool is_in_head = false;

	assert_non_null(file);
	while (fgets(line, sizeof(line), file)) {
		char *detail = strstr(line, " Pq default: ");

		line[strcspn(line, "\n")] = '\0';
		if (detail)
			*detail = '\0';
		detail = detail ? detail + strlen(" Pq default: ") : "none";
		if (text_begins_with(line, ".Ss ")) {
			copy(subsection, is_list(line + 4) ? line + 4 : "");
			range[0] = '\0';
		} else if (text_begins_with(line, ".It Cm ")) {
			add_entries(line + 7, subsection, detail);
		} else if (text_begins_with(line, ".Cm ") && (is_in_head || range[0])) {
			add_entries(line + 4, subsection, range);
		} else if (text_begins_with(line, ".It ") && strcmp(subsection, RANGES) == 0) {
			copy(range, line + 4);
		} else if (strcmp(line, ".It Xo") == 0 || strcmp(line, ".Xc") == 0) {
			is_in_head = line[1] == 'I';
		}
	}
	free(name);
	return fclose(file);
}

static const struct entry *find_exactly(const char *name, const char *subsection)
{
	for (size_t i = 0; i < entry_count; i++)
		if (strcmp(entries[i].name, name) == 0 &&
		    strcmp(entries[i].subsection, subsection) == 0)
			return &entries[i];
	return NULL;
}

/* The page describes most keys with these prefixes by their counterparts in ssl.*. */
static const struct entry *find(const char *name, const char *subsection)
{
	static const char *const prefixes[] = {"ssl.quorum.", "ssl.client.", "ssl.server.",
					       "metricsProvider.ssl."};
	const struct entry *entry = find_exactly(name, subsection);
	char counterpart[TEXT_SIZE_MAX];

	for (size_t i = 0; !entry && i < sizeof(prefixes) / sizeof(prefixes[0]); i++) {
		if (!text_begins_with(name, prefixes[i]))
			continue;
		(void)snprintf(counterpart, sizeof(counterpart), "ssl.%s",
			       name + strlen(prefixes[i]));
		entry = find(counterpart, subsection);
	}
	return entry;
}

static const char *subsection_of(const struct config_key *key)
{
	if (key->kind == CONFIG_IGNORED || key->kind == CONFIG_ABSENT)
		return NO_EFFECT;
	return key->kind == CONFIG_FIXED || key->kind == CONFIG_REFUSED ? UNSUPPORTED : "";
}

/* Returns the range outside of which the key stops a start, in the page's words, or NULL. */
static char *range_of(const struct config_key *key)
{
	if (key->kind == CONFIG_SHARE)
		return mem_strdup("0 to 1");
	if (key->kind == CONFIG_DURATION || key->kind == CONFIG_SIZE)
		return mem_strdup(key->kind == CONFIG_SIZE ? "a size" : "a duration");
	if (key->kind == CONFIG_BOOLEAN && key->reading == CONFIG_STRICT)
		return mem_strdup("true or false");
	if (key->kind != CONFIG_NUMBER || key->is_bent || key->min == INT_MIN)
		return NULL;
	if (key->max == INT_MAX)
		return mem_printf("%d or more", key->min);
	return mem_printf("%d to %d", key->min, key->max);
}

static void every_key_is_listed_where_it_belongs(void **state)
{
	const struct config_key *key;

	for (size_t at = 0; (key = config_key_at(at)); at++) {
		if (!find(key->name, subsection_of(key)))
			fail_msg("zoo.cfg(5) lacks %s (%s)", key->name, subsection_of(key));
		if (key->kind == CONFIG_LIST && key->value && !find(key->name, UNSUPPORTED))
			fail_msg("%s is missing under " UNSUPPORTED, key->name);
	}
}

static bool is_member_key(const char *name)
{
	return strcmp(name, "server.*") == 0 || strcmp(name, "group.*") == 0 ||
	       strcmp(name, "weight.*") == 0;
}

static void every_listed_key_exists(void **state)
{
	for (const struct entry *entry = entries; entry < entries + entry_count; entry++) {
		const struct config_key *key = config_key_find(entry->name);
		char *range;

		if (is_member_key(entry->name))
			continue;
		if (!key || strcmp(key->name, entry->name) != 0) {
			fail_msg("zoo.cfg(5) lists %s, which is not a key", entry->name);
		} else if (strcmp(entry->subsection, RANGES) == 0) {
			range = range_of(key);
			if (!range)
				fail_msg("%s accepts any number", key->name);
			free(range);
		} else if (strcmp(entry->subsection, CONFLICTS) != 0 && key->kind != CONFIG_LIST) {
			assert_string_equal(entry->subsection, subsection_of(key));
		}
	}
}

static void every_range_is_that_of_the_code(void **state)
{
	const struct config_key *key;

	for (size_t at = 0; (key = config_key_at(at)); at++) {
		const struct entry *entry = find(key->name, RANGES);
		char *range = range_of(key);

		if (range && (!entry || strcmp(entry->detail, range) != 0))
			fail_msg("zoo.cfg(5) does not say that %s is %s", key->name, range);
		free(range);
	}
}

/* The code stores these defaults in another form than the page gives. */
static const char *documented_default(const char *name, const char *value)
{
	static const char *const defaults[][3] = {
		{"initLimit", "0", "none"},
		{"syncLimit", "0", "none"},
		{"minSessionTimeout", "-1", "2 ticks"},
		{"maxSessionTimeout", "-1", "20 ticks"},
		{"connectToLearnerMasterLimit", "0", "initLimit"},
		{"quorumCnxnTimeoutMs", "-1", "syncLimit"},
		{"leader.maxTimeToWaitForEpoch", "-1", "2 ticks, but at least 1000"},
		{"leaderServes", "true", "yes"},
	};

	for (size_t i = 0; i < sizeof(defaults) / sizeof(defaults[0]); i++)
		if (strcmp(defaults[i][0], name) == 0 && strcmp(defaults[i][1], value) == 0)
			return defaults[i][2];
	return value;
}

static void compare_default(void *data, const struct config_key *key, const char *name,
			    const char *value)
{
	const struct entry *entry = find(name, "");

	if (!entry)
		fail_msg("zoo.cfg(5) does not list %s", name);
	else if (strcmp(entry->detail, documented_default(name, value)) != 0)
		fail_msg("the default of %s is %s, not '%s'", name, value, entry->detail);
}

static void every_default_is_that_of_the_code(void **state)
{
	struct config config;

	config_init(&config);
	config_show(&config, compare_default, NULL);
	config_release(&config);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(every_key_is_listed_where_it_belongs),
		cmocka_unit_test(every_listed_key_exists),
		cmocka_unit_test(every_range_is_that_of_the_code),
		cmocka_unit_test(every_default_is_that_of_the_code),
	};

	return cmocka_run_group_tests(tests, read_page, NULL);
}
