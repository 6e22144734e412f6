#include "replica/config/config_show.h"

#include <stdlib.h>
#include <string.h>

#include "replica/config/config_quantity.h"
#include "src/base/mem.h"
#include "src/base/properties.h"
#include "src/base/text.h"

/* ---- the text ---- */

#define HIDDEN "********"

static bool mentions_secret(const char *text)
{
	return strcasestr(text, "password") || strcasestr(text, "secret") ||
	       strcasestr(text, "superDigest");
}

/* A misspelled key holds the same secret as the right one. */
static bool is_secret(const struct property *property)
{
	const struct config_key *key = config_key_find(property->key);
	const char *guess = key ? NULL : config_key_guess(property->key);

	if (guess)
		key = config_key_find(guess);
	return (key && key->is_secret) || mentions_secret(property->key) ||
	       strcasestr(property->value, "password=");
}

/* Appends a masked entry if the text has a secret or can't be parsed; else returns false. */
static bool hide_entry(const char *prefix, const char *text, size_t size, struct buf *shown)
{
	struct properties properties;
	bool is_hidden = true;

	properties_init(&properties);
	if (properties_parse(&properties, text, size) < 0)
		buf_printf(shown, "%s" HIDDEN "\n", prefix);
	else if (properties.count > 0 && is_secret(&properties.entries[0]))
		buf_printf(shown, "%s%s=" HIDDEN "\n", prefix, properties.entries[0].key);
	else
		is_hidden = false;
	properties_release(&properties);
	return is_hidden;
}

/* A comment may be a disabled entry, or quote one after other words. */
static bool hide_comment(const char *line, struct buf *shown)
{
	const char *text = line + strspn(line, "#! \t\f");
	size_t size = strlen(text);
	char *name;
	bool is_hidden;

	if (hide_entry("#", text, size, shown))
		return true;
	while (size > 0 && text[size] != '=' && text[size] != ':')
		size--;
	name = mem_dup(text, size);
	is_hidden = mentions_secret(name);
	if (is_hidden)
		buf_append_text(shown, "#" HIDDEN "\n");
	free(name);
	return is_hidden;
}

static bool ends_with_backslash(const char *line)
{
	size_t size = strcspn(line, "\r\n");

	return size > 0 && line[size - 1] == '\\';
}

void config_hide_secrets(const char *text, size_t size, struct buf *shown)
{
	bool is_in_disabled_secret = false;
	struct buf decoded;

	buf_init(&decoded, 2 * (size_t)PROPERTIES_SIZE_MAX);
	if (text_decode(&decoded, text, size).phrase)
		buf_reset(&decoded); /* A secret could not be recognized. */
	for (size_t at = 0, piece_size; at < decoded.size; at += piece_size) {
		const char *start = (const char *)decoded.data + at;
		bool is_comment, is_hidden;
		char *piece;

		piece_size = properties_piece_size(start, decoded.size - at);
		piece = mem_dup(start, piece_size);
		is_comment = strspn(piece + strspn(piece, " \t\f"), "#!") > 0;
		if (is_comment)
			is_hidden = is_in_disabled_secret || hide_comment(piece, shown);
		else
			is_hidden = hide_entry("", piece, piece_size, shown);
		if (!is_hidden)
			buf_append(shown, piece, piece_size);
		is_in_disabled_secret = is_comment && is_hidden && ends_with_backslash(piece);
		free(piece);
	}
	buf_release(&decoded);
}

/* ---- values ---- */

static void show_number(const struct config_key *key, int value, struct buf *text)
{
	/* What is less than it may be stands for none. */
	if (value >= key->min)
		buf_printf(text, "%d", value);
}

/* False: the field says nothing. */
static bool show_value(const struct config *config, const struct config_key *key, struct buf *text)
{
	const void *field = (const char *)config + key->offset;
	bool is_yes_no = key->reading == CONFIG_IF_YES;

	switch (key->kind) {
	case CONFIG_NUMBER:
		show_number(key, *(const int *)field, text);
		return text->size > 0;
	case CONFIG_LONG:
		buf_printf(text, "%lld", (long long)*(const int64_t *)field);
		return true;
	case CONFIG_DURATION:
	case CONFIG_SIZE:
		config_format_quantity(key->kind, *(const int64_t *)field, text);
		return text->size > 0;
	case CONFIG_SHARE:
		buf_printf(text, "%g", (double)*(const int *)field / CONFIG_SHARE_ONE);
		return true;
	case CONFIG_BOOLEAN:
		buf_append_text(text, *(const bool *)field ? (is_yes_no ? "yes" : "true")
							   : (is_yes_no ? "no" : "false"));
		return true;
	case CONFIG_TEXT:
	case CONFIG_WORDS:
		if (*(char *const *)field)
			buf_append_text(text, *(char *const *)field);
		return text->size > 0;
	default:
		return false;
	}
}

static void show_list(const struct config_list *list, config_show_fn *show, void *data)
{
	for (size_t i = 0; i < list->count; i++)
		show(data, NULL, list->items[i].key, list->items[i].value);
}

void config_show(const struct config *config, config_show_fn *show, void *data)
{
	const struct config_key *key;
	struct buf text;

	buf_init(&text, PROPERTIES_SIZE_MAX + 1);
	for (size_t i = 0; (key = config_key_at(i)); i++) {
		buf_reset(&text);
		if (key->kind == CONFIG_LIST) {
			show_list((const void *)((const char *)config + key->offset), show, data);
		} else if (show_value(config, key, &text)) {
			buf_append(&text, "", 1);
			show(data, key, key->name, key->is_secret ? NULL : (char *)text.data);
		}
	}
	buf_release(&text);
}
