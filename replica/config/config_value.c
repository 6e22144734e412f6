/* The value of one key, read as Apache's server reads it. */
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "replica/config/config_guard.h"
#include "replica/config/config_keys.h"
#include "replica/config/config_quantity.h"
#include "replica/config/configuration_impl.h"
#include "src/base/assert.h"
#include "src/base/mem.h"
#include "src/base/number.h"
#include "src/base/text.h"

enum { UNKNOWN_KEYS_SIZE_MAX = 512 };

/* ---- words ---- */

/* The one of the words, with blanks between them, that the value is, in any case; or NULL. */
static const char *find_among(const char *words, const char *value)
{
	size_t size = strlen(value);

	while (words && *words) {
		size_t word_size = strcspn(words, " ");

		if (word_size == size && strncasecmp(words, value, size) == 0)
			return words;
		words += word_size;
		words += strspn(words, " ");
	}
	return NULL;
}

static bool is_among(const char *words, const char *value)
{
	return find_among(words, value);
}

static bool is_exactly_among(const char *words, const char *value)
{
	const char *word = find_among(words, value);

	return word && strncmp(word, value, strlen(value)) == 0;
}

/* Long.parseLong for a key; Long.decode, which knows 0x, for a system property. */
static bool parse_long(const char *text, bool is_system, int64_t *ret_number)
{
	unsigned syntax = NUMBER_SPACE | NUMBER_SIGN | (is_system ? NUMBER_ANY_BASE : 0);

	return strspn(text, " \t") == 0 &&
	       number_parse(text, syntax, INT64_MIN, INT64_MAX, ret_number);
}

static bool parse_number(const char *text, bool is_system, int *ret_number)
{
	int64_t number;

	if (!parse_long(text, is_system, &number) || number < INT_MIN || number > INT_MAX)
		return false;
	*ret_number = (int)number;
	return true;
}

bool config_parse_id(const char *text, int64_t *ret_id)
{
	return number_parse(text, NUMBER_DIGITS, 0, INT64_MAX, ret_id);
}

/* ---- booleans ---- */

static bool read_boolean(enum config_reading reading, const char *value)
{
	switch (reading) {
	case CONFIG_STRICT:
	case CONFIG_IF_TRUE:
		return strcasecmp(value, "true") == 0;
	case CONFIG_IF_YES:
		return strcmp(value, "yes") == 0;
	case CONFIG_IF_NO:
		return strcmp(value, "no") != 0;
	case CONFIG_AS_IT_IS:
		break;
	}
	ASSERT(!"a boolean");
	return false;
}

static bool says_off(const char *value)
{
	return is_among("false no off 0 disabled", value);
}

/* Whoever writes yes and gets false, as Apache's server has it for most keys, is told. */
static void warn_of_reading(struct config *config, const struct place *place, const char *value,
			    enum config_reading reading, bool is_on)
{
	static const char *const on_words[] = {
		[CONFIG_STRICT] = "true",
		[CONFIG_IF_TRUE] = "true",
		[CONFIG_IF_YES] = "yes",
		[CONFIG_IF_NO] = "anything but no",
	};
	bool means_on = is_among("true yes on 1 enabled", value);
	bool means_off = says_off(value) || !*value;

	if (is_on ? means_on : means_off)
		return;
	config_warn(config, place,
		    "'%s' is treated as %s, as on Apache's server: %s switches it on", value,
		    is_on ? "on" : "off", on_words[reading]);
}

/* ---- kinds of keys ---- */

void config_note_ignored(struct config *config, const char *key)
{
	char *before = config->ignored_keys;

	if (before && strlen(before) > UNKNOWN_KEYS_SIZE_MAX)
		return;
	config->ignored_keys =
		mem_printf("%s%s%.80s", before ? before : "", before ? ", " : "", key);
	free(before);
}

static void *field(struct config *config, const struct config_key *key)
{
	return (char *)config + key->offset;
}

static int refuse_number(struct config *config, const struct config_key *key,
			 const struct place *place, const char *value)
{
	if (!key->is_lenient)
		return config_fail(config, place, "'%s' is not a number", value);
	config_note_ignored(config, key->name);
	config_warn(config, place, "'%s' is not a number, and is ignored", value);
	return 0;
}

static int set_number(struct config *config, const struct config_key *key,
		      const struct place *place, const char *value)
{
	int number, bound;

	if (!parse_number(value, key->is_system, &number))
		return refuse_number(config, key, place, value);
	bound = number < key->min ? key->min : number > key->max ? key->max : number;
	if (bound != number && key->is_bent)
		config_warn(config, place, "%d counts as %d", number, bound);
	else if (number < key->min)
		return config_fail(config, place, "%d is less than %d", number, key->min);
	else if (number > key->max)
		return config_fail(config, place, "%d is more than %d", number, key->max);
	*(int *)field(config, key) = bound;
	return 0;
}

static int set_long(struct config *config, const struct config_key *key, const struct place *place,
		    const char *value)
{
	int64_t number;

	if (!parse_long(value, key->is_system, &number))
		return refuse_number(config, key, place, value);
	*(int64_t *)field(config, key) = number;
	return 0;
}

static int set_quantity(struct config *config, const struct config_key *key,
			const struct place *place, const char *value)
{
	if (config_parse_quantity(key->kind, value, field(config, key)))
		return 0;
	if (key->kind == CONFIG_DURATION)
		return config_fail(config, place,
				   "'%s' is not a duration such as 90s, 30m, 24h or 7d", value);
	return config_fail(config, place, "'%s' is not a size such as 1048576, 512M or 2G", value);
}

static int set_share(struct config *config, const struct config_key *key, const struct place *place,
		     const char *value)
{
	char *end;
	double share = strtod(value, &end);

	if (!*value || strspn(value, "0123456789.eE-") != strlen(value) || *end)
		return config_fail(config, place, "'%s' is not a number", value);
	if (share < 0 || share > 1)
		return config_fail(config, place, "%s is not between 0 and 1", value);
	*(int *)field(config, key) = (int)(share * CONFIG_SHARE_ONE + 0.5);
	return 0;
}

static int set_boolean(struct config *config, const struct config_key *key,
		       const struct place *place, const char *value)
{
	bool is_on = read_boolean(key->reading, value);

	if (key->reading == CONFIG_STRICT && !is_on && strcasecmp(value, "false") != 0)
		return config_fail(config, place, "'%s' is neither true nor false", value);
	if (!is_on && !says_off(value) && config_guard_is_switch(key->name))
		return config_fail(config, place,
				   "'%s' would leave this protection off; write true or false",
				   value);
	warn_of_reading(config, place, value, key->reading, is_on);
	*(bool *)field(config, key) = is_on;
	return 0;
}

/*
 * Properties know no quotes and no comments behind a value. Apache's server keeps its data in a
 * directory of that odd name, then, so this one looks for it there, and says so. The value may be
 * a secret.
 */
static void set_text(struct config *config, const struct config_key *key, const struct place *place,
		     const char *value)
{
	char **text = field(config, key);
	const char *oddity = text_find_oddity(value);

	if (oddity)
		config_warn(config, place, "%s", oddity);
	free(*text);
	*text = mem_strdup(value);
}

/* As one property is set over another in Java. */
static int set_item(struct config *config, const struct config_key *key, const struct place *place,
		    const char *value)
{
	static const char prefix[] = "zookeeper.";
	struct config_list *list = field(config, key);
	const char *name = place->key;
	struct config_item *item = list->items;

	if (key->value && !is_exactly_among(key->value, value))
		return config_fail(config, place, "'%s' is not one of the supported values: %s",
				   value, key->value);
	if (strncmp(name, prefix, sizeof(prefix) - 1) == 0)
		name += sizeof(prefix) - 1;
	while (item < list->items + list->count && strcmp(item->key, name) != 0)
		item++;
	if (item == list->items + list->count) {
		list->items = mem_grow(list->items, list->count, &list->capacity, sizeof(*item));
		item = &list->items[list->count++];
		*item = (struct config_item){.key = mem_strdup(name)};
	}
	free(item->value);
	item->value = mem_strdup(value);
	return 0;
}

/* FourLetterCommands; the separators are those of fourletter_init. */
static void set_words(struct config *config, const struct config_key *key,
		      const struct place *place, const char *value)
{
	static const char known[] = "* conf cons crst dirs dump envi gtmk ruok stmk srst srvr stat "
				    "wchc wchp wchs mntr isro hash ftfl apiv";
	static const char separators[] = ", \t";
	char **text = field(config, key);
	char *copy = mem_strdup(value);
	char *rest = copy;
	char *word;

	while ((word = strsep(&rest, separators)))
		if (*word && !is_exactly_among(known, word))
			config_warn(config, place, "there is no four-letter word '%s'", word);
	free(copy);
	free(*text);
	*text = mem_strdup(value);
}

static int set_fixed(struct config *config, const struct config_key *key, const struct place *place,
		     const char *value)
{
	bool is_supported = key->reading == CONFIG_AS_IT_IS ? is_among(key->value, value)
							    : read_boolean(key->reading, value);

	if (is_supported)
		return 0;
	return config_fail(config, place, "only %.*s is supported", (int)strcspn(key->value, " "),
			   key->value);
}

static void ignore(struct config *config, const struct config_key *key, const struct place *place)
{
	static const char prefix[] = "zookeeper.";
	const char *name = place->key;

	if (!text_ends_with(key->name, "*"))
		return;
	if (text_begins_with(name, prefix))
		name += strlen(prefix);
	if (!is_exactly_among(key->value, name + strlen(key->name) - 1))
		config_note_ignored(config, place->key);
}

static void warn_absent(struct config *config, const struct config_key *key,
			const struct place *place, const char *value)
{
	if (!*value)
		return;
	if (key->reading != CONFIG_AS_IT_IS) {
		bool is_on = read_boolean(key->reading, value);

		warn_of_reading(config, place, value, key->reading, is_on);
		value = is_on ? "true" : "false";
	}
	if (is_among(key->value, value))
		return;
	config_note_ignored(config, place->key);
	config_warn(config, place, "has no effect in this version%s%s", key->instead ? ": " : "",
		    key->instead ? key->instead : "");
}

static bool is_switched_off(const struct config_key *key, const char *value)
{
	if (key->reading != CONFIG_AS_IT_IS)
		return !read_boolean(key->reading, value);
	return !*value || is_among("false no", value);
}

static int refuse(struct config *config, const struct config_key *key, const struct place *place,
		  const char *value)
{
	if (!is_switched_off(key, value))
		return config_fail(config, place, "is not available in this version");
	if (key->reading != CONFIG_AS_IT_IS)
		warn_of_reading(config, place, value, key->reading, false);
	return 0;
}

/* For the one sentence of a refused start. */
static void keep_unknown(struct config *config, const struct place *place, const char *guess)
{
	char *before = config->unknown_keys;

	if (before && strlen(before) > UNKNOWN_KEYS_SIZE_MAX)
		return;
	config->unknown_keys =
		mem_printf("%s%s%.64s (%s:%d%s%s%s)", before ? before : "", before ? ", " : "",
			   place->key, place->file, place->line, guess ? "; is " : "",
			   guess ? guess : "", guess ? " meant?" : "");
	free(before);
}

const char *config_wanted_guard(const char *name, const char *value)
{
	const char *guard = config_guard_like(name);

	return config_guard_is_switch(guard) && says_off(value) ? NULL : guard;
}

int config_refuse_misspelled_guard(struct config *config, const struct place *place,
				   const char *value)
{
	const char *guard = config_wanted_guard(place->key, value);

	if (!guard)
		return 0;
	return config_fail(config, place,
			   "unknown key that would leave a protection off; write %s, or remove it",
			   guard);
}

void config_warn_unknown(struct config *config, const struct place *place)
{
	const char *guess = config_key_guess(place->key);

	keep_unknown(config, place, guess);
	config_note_ignored(config, place->key);
	config_warn(config, place, "unknown key; it has no effect%s%s%s", guess ? " (is " : "",
		    guess ? guess : "", guess ? " meant?)" : "");
}

bool config_is_given(const struct config *config, const char *name)
{
	const struct config_key *key = config_key_find(name);

	return key && config->is_key_given[config_key_index(key)];
}

int config_set(struct config *config, const struct place *place, const char *value)
{
	const struct config_key *key = config_key_find(place->key);

	ASSERT(key);
	if (text_ends_with(key->name, "*") &&
	    config_refuse_misspelled_guard(config, place, value) < 0)
		return -EINVAL;
	config->is_key_given[config_key_index(key)] = true;
	switch (key->kind) {
	case CONFIG_NUMBER:
		return set_number(config, key, place, value);
	case CONFIG_LONG:
		return set_long(config, key, place, value);
	case CONFIG_DURATION:
	case CONFIG_SIZE:
		return set_quantity(config, key, place, value);
	case CONFIG_SHARE:
		return set_share(config, key, place, value);
	case CONFIG_BOOLEAN:
		return set_boolean(config, key, place, value);
	case CONFIG_TEXT:
		set_text(config, key, place, value);
		return 0;
	case CONFIG_WORDS:
		set_words(config, key, place, value);
		return 0;
	case CONFIG_LIST:
		return set_item(config, key, place, value);
	case CONFIG_FIXED:
		return set_fixed(config, key, place, value);
	case CONFIG_IGNORED:
		ignore(config, key, place);
		return 0;
	case CONFIG_ABSENT:
		warn_absent(config, key, place, value);
		return 0;
	case CONFIG_REFUSED:
		return refuse(config, key, place, value);
	}
	ASSERT(!"a kind of key");
	return -EINVAL;
}
