#include "replica/tree/x500.h"

#include <string.h>
#include <strings.h>

#include "src/base/text.h"

struct cursor {
	const char *at;
	const char *end;
};

/* strchr finds the '\0' behind the letters, too. */
static bool is_one_of(const char *letters, char letter)
{
	return letter && strchr(letters, letter);
}

static bool is_at_end_of_part(const struct cursor *cursor)
{
	return cursor->at == cursor->end || is_one_of("+,;", *cursor->at);
}

/* ---- what stands before the '=' ---- */

static bool is_number(const char *word, size_t size)
{
	size_t dots = 0;

	for (size_t i = 0; i < size; i++) {
		if (word[i] == '.' && i > 0 && i + 1 < size && word[i - 1] != '.')
			dots++;
		else if (word[i] < '0' || word[i] > '9')
			return false;
	}
	return dots > 0;
}

/* sun.security.x509.AVAKeyword */
static bool is_keyword(const char *word, size_t size)
{
	static const char *const keywords[] = {
		"CN",
		"C",
		"L",
		"S",
		"ST",
		"O",
		"OU",
		"T",
		"IP",
		"STREET",
		"DC",
		"DNQUALIFIER",
		"DNQ",
		"SURNAME",
		"GIVENNAME",
		"INITIALS",
		"GENERATION",
		"EMAIL",
		"EMAILADDRESS",
		"UID",
		"SERIALNUMBER",
	};

	if (size > 4 && strncasecmp(word, "OID.", 4) == 0)
		return is_number(word + 4, size - 4);
	for (size_t i = 0; i < sizeof(keywords) / sizeof(keywords[0]); i++)
		if (strlen(keywords[i]) == size && strncasecmp(keywords[i], word, size) == 0)
			return true;
	return is_number(word, size);
}

static bool skip_keyword(struct cursor *cursor)
{
	const char *equals = memchr(cursor->at, '=', (size_t)(cursor->end - cursor->at));
	const char *begin = cursor->at;
	const char *end = equals;

	if (!equals)
		return false;
	while (begin < end && is_one_of(" \n", *begin))
		begin++;
	while (end > begin && is_one_of(" \n", end[-1]))
		end--;
	cursor->at = equals + 1;
	return is_keyword(begin, (size_t)(end - begin));
}

/* ---- what stands behind it ---- */

/* Behind a backslash: two digits, or a letter that means something else without it. */
static bool skip_escaped(struct cursor *cursor)
{
	size_t left = (size_t)(cursor->end - cursor->at);

	if (left >= 2 && text_hex_digit(cursor->at[0]) >= 0 && text_hex_digit(cursor->at[1]) >= 0) {
		cursor->at += 2;
		return true;
	}
	return left > 0 && is_one_of(",=\n+<>#;\\\" ", *cursor->at++);
}

static void skip_blanks(struct cursor *cursor)
{
	while (cursor->at < cursor->end && is_one_of(" \n", *cursor->at))
		cursor->at++;
}

static bool skip_encoded(struct cursor *cursor)
{
	const char *begin = cursor->at;

	while (cursor->at < cursor->end && text_hex_digit(*cursor->at) >= 0)
		cursor->at++;
	if (cursor->at == begin || (cursor->at - begin) % 2 != 0)
		return false;
	skip_blanks(cursor);
	return is_at_end_of_part(cursor);
}

static bool skip_quoted(struct cursor *cursor)
{
	while (cursor->at < cursor->end && *cursor->at != '"')
		if (*cursor->at++ == '\\' && !skip_escaped(cursor))
			return false;
	if (cursor->at++ == cursor->end)
		return false;
	skip_blanks(cursor);
	return is_at_end_of_part(cursor);
}

static bool skip_value(struct cursor *cursor)
{
	skip_blanks(cursor);
	if (cursor->at < cursor->end && *cursor->at == '#') {
		cursor->at++;
		return skip_encoded(cursor);
	}
	if (cursor->at < cursor->end && *cursor->at == '"') {
		cursor->at++;
		return skip_quoted(cursor);
	}
	while (!is_at_end_of_part(cursor)) {
		char letter = *cursor->at++;

		if (letter == '\\' ? !skip_escaped(cursor) : is_one_of("<>\"", letter))
			return false;
	}
	return true;
}

bool x500_is_name(struct bytes text)
{
	struct cursor cursor = {.at = text.data};

	if (bytes_size(text) == 0)
		return true;
	cursor.end = cursor.at + bytes_size(text);
	while (skip_keyword(&cursor) && skip_value(&cursor)) {
		if (cursor.at == cursor.end)
			return true;
		cursor.at++;
	}
	return false;
}
