#include "src/cli/arguments.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "src/base/assert.h"
#include "src/base/mem.h"
#include "src/base/mistyped.h"

enum { NONE = -1 };

struct parser {
	struct arguments *arguments;
	int waiting; /* the option whose value is next; NONE */
	size_t value_counts[ARGUMENTS_OPTIONS_MAX];
	int error;
	struct error *why;
};

/* The option of the first size letters of name; NONE. */
static int find(const struct arguments *arguments, const char *name, size_t size)
{
	const struct option *options = arguments->options;

	for (int i = 0; options && options[i].name; i++) {
		ASSERT(i < ARGUMENTS_OPTIONS_MAX);
		if (strlen(options[i].name) == size && memcmp(options[i].name, name, size) == 0)
			return i;
	}
	return NONE;
}

static void fail(struct parser *parser, const char *what, const char *name)
{
	if (!parser->error)
		parser->error =
			error_set(parser->why, -EINVAL, "%s: %s", what, mistyped_path(name).text);
}

static void require_value(struct parser *parser)
{
	if (parser->waiting != NONE)
		fail(parser, "Missing argument for option",
		     parser->arguments->options[parser->waiting].name);
}

static void check_one_of(struct parser *parser, int option)
{
	const struct option *options = parser->arguments->options;

	for (int i = 0; options[option].is_one_of && options[i].name; i++)
		if (i != option && options[i].is_one_of && parser->arguments->given[i] &&
		    !parser->error)
			parser->error = error_set(
				parser->why, -EINVAL,
				"The option '%s' was specified but an option from this group has "
				"already been selected: '%s'",
				options[option].name, options[i].name);
}

static void take_value(struct parser *parser, const char *value)
{
	parser->arguments->values[parser->waiting][parser->value_counts[parser->waiting]++] = value;
	parser->waiting = NONE;
}

static void take_option(struct parser *parser, int option)
{
	require_value(parser);
	check_one_of(parser, option);
	parser->arguments->given[option] = true;
	parser->waiting = parser->arguments->options[option].has_value ? option : NONE;
}

/* -sw, and -v3: letter by letter, up to one that takes the rest. */
static void take_letters(struct parser *parser, const char *word)
{
	for (const char *at = word + 1; *at; at++) {
		int option = find(parser->arguments, at, 1);

		if (option == NONE) {
			fail(parser, "Unrecognized option", word);
			return;
		}
		take_option(parser, option);
		if (parser->waiting != NONE && at[1]) {
			take_value(parser, at + 1);
			return;
		}
	}
}

static void take_dashed(struct parser *parser, const char *word)
{
	const char *equals = strchr(word, '=');
	int option = find(parser->arguments, word + 1, strlen(word + 1));

	if (option != NONE) {
		take_option(parser, option);
	} else if (word[1] == '-' && !equals) {
		fail(parser, "Unrecognized option", word);
	} else if (!equals) {
		take_letters(parser, word);
	} else {
		option = find(parser->arguments, word + 1, (size_t)(equals - word - 1));
		if (option == NONE || !parser->arguments->options[option].has_value) {
			fail(parser, "Unrecognized option", word);
			return;
		}
		take_option(parser, option);
		take_value(parser, equals + 1);
	}
}

/* Does it begin as one that there is? Only then it is no value. */
static bool looks_like_option(const struct arguments *arguments, const char *word)
{
	return word[0] == '-' && word[1] &&
	       (find(arguments, word + 1, strcspn(word + 1, "=")) != NONE ||
		find(arguments, word + 1, 1) != NONE);
}

static void take(struct parser *parser, const char *word, bool *is_behind)
{
	struct arguments *arguments = parser->arguments;
	bool is_dashed = !*is_behind && word[0] == '-' && word[1];

	if (is_dashed && strcmp(word, "--") == 0)
		*is_behind = true;
	else if (!*is_behind && parser->waiting != NONE && !looks_like_option(arguments, word))
		take_value(parser, word);
	else if (is_dashed)
		take_dashed(parser, word);
	else
		arguments->operands[arguments->count++] = word;
}

int arguments_parse(struct arguments *arguments, const struct option *options,
		    const struct words *words, struct error *ret_error)
{
	struct parser parser = {.arguments = arguments, .waiting = NONE, .why = ret_error};
	bool is_behind = false;

	ASSERT(words->count > 0);
	*arguments = (struct arguments){.options = options};
	arguments->operands = mem_zalloc(words->count * sizeof(*arguments->operands));
	for (size_t i = 0; i < ARGUMENTS_OPTIONS_MAX; i++)
		arguments->values[i] = mem_zalloc(words->count * sizeof(*arguments->values[i]));
	for (size_t i = 1; i < words->count && !parser.error; i++)
		take(&parser, words->items[i], &is_behind);
	require_value(&parser);
	if (!parser.error)
		return 0;
	arguments_release(arguments);
	return parser.error;
}

void arguments_release(struct arguments *arguments)
{
	for (size_t i = 0; i < ARGUMENTS_OPTIONS_MAX; i++)
		free(arguments->values[i]);
	free(arguments->operands);
	*arguments = (struct arguments){0};
}

bool arguments_have(const struct arguments *arguments, const char *option)
{
	int at = find(arguments, option, strlen(option));

	ASSERT(at != NONE);
	return arguments->given[at];
}

const char *const *arguments_values(const struct arguments *arguments, const char *option)
{
	int at = find(arguments, option, strlen(option));

	ASSERT(at != NONE);
	return arguments->values[at];
}

const char *arguments_value(const struct arguments *arguments, const char *option)
{
	return arguments_values(arguments, option)[0];
}

bool arguments_have_any(const struct arguments *arguments)
{
	for (size_t i = 0; i < ARGUMENTS_OPTIONS_MAX; i++)
		if (arguments->given[i])
			return true;
	return false;
}
