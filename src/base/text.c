#include "src/base/text.h"

#include <string.h>

#include "src/base/utf8.h"

enum { REPLACEMENT = 0xfffd };

void text_append_utf8(struct buf *text, uint32_t c)
{
	uint8_t bytes[4];
	size_t size;

	if (c < 0x80) {
		bytes[0] = (uint8_t)c;
		size = 1;
	} else if (c < 0x800) {
		bytes[0] = (uint8_t)(0xc0 | c >> 6);
		bytes[1] = (uint8_t)(0x80 | (c & 0x3f));
		size = 2;
	} else if (c < 0x10000) {
		bytes[0] = (uint8_t)(0xe0 | c >> 12);
		bytes[1] = (uint8_t)(0x80 | (c >> 6 & 0x3f));
		bytes[2] = (uint8_t)(0x80 | (c & 0x3f));
		size = 3;
	} else {
		bytes[0] = (uint8_t)(0xf0 | c >> 18);
		bytes[1] = (uint8_t)(0x80 | (c >> 12 & 0x3f));
		bytes[2] = (uint8_t)(0x80 | (c >> 6 & 0x3f));
		bytes[3] = (uint8_t)(0x80 | (c & 0x3f));
		size = 4;
	}
	buf_append(text, bytes, size);
}

static bool begins_with(const char *data, size_t size, const char *mark)
{
	return size >= strlen(mark) && memcmp(data, mark, strlen(mark)) == 0;
}

static uint32_t unit_at(const char *data, bool is_little)
{
	uint8_t first = (uint8_t)data[0], second = (uint8_t)data[1];

	return is_little ? (uint32_t)(second << 8 | first) : (uint32_t)(first << 8 | second);
}

/* What is half a character becomes U+FFFD, which no key or number has in it. */
static void decode_utf16(struct buf *text, const char *data, size_t size, bool is_little)
{
	size_t at = 0;

	while (size - at >= 2) {
		uint32_t unit = unit_at(data + at, is_little);
		uint32_t low = size - at >= 4 ? unit_at(data + at + 2, is_little) : 0;

		at += 2;
		if (unit >= 0xd800 && unit < 0xdc00 && low >= 0xdc00 && low < 0xe000) {
			unit = 0x10000 + ((unit - 0xd800) << 10) + (low - 0xdc00);
			at += 2;
		} else if (unit >= 0xd800 && unit < 0xe000) {
			unit = REPLACEMENT;
		}
		text_append_utf8(text, unit);
	}
	if (at < size)
		text_append_utf8(text, REPLACEMENT);
}

void text_decode(struct buf *text, const char *data, size_t size)
{
	if (begins_with(data, size, "\xff\xfe"))
		decode_utf16(text, data + 2, size - 2, true);
	else if (begins_with(data, size, "\xfe\xff"))
		decode_utf16(text, data + 2, size - 2, false);
	else if (begins_with(data, size, "\xef\xbb\xbf"))
		buf_append(text, data + 3, size - 3);
	else
		buf_append(text, data, size);
}

static void append_escaped(struct buf *text, uint8_t c)
{
	static const char letters[] = {['\b'] = 'b', ['\t'] = 't', ['\n'] = 'n', ['\f'] = 'f',
				       ['\r'] = 'r', ['"'] = '"',  ['\\'] = '\\'};
	static const char digits[] = "0123456789ABCDEF";
	const char short_form[] = {'\\', letters[c]};
	const char long_form[] = {'\\', 'u', '0', '0', digits[c >> 4], digits[c & 15]};

	if (letters[c])
		buf_append(text, short_form, sizeof(short_form));
	else
		buf_append(text, long_form, sizeof(long_form));
}

void text_append_json(struct buf *text, struct bytes value)
{
	struct buf repaired;
	size_t from = 0;

	buf_init(&repaired, SIZE_MAX);
	utf8_append_repaired(&repaired, value);
	for (size_t i = 0; i < repaired.size; i++) {
		uint8_t c = repaired.data[i];

		if (c >= 0x20 && c != '"' && c != '\\')
			continue;
		if (i > from)
			buf_append(text, repaired.data + from, i - from);
		append_escaped(text, c);
		from = i + 1;
	}
	if (repaired.size > from)
		buf_append(text, repaired.data + from, repaired.size - from);
	buf_release(&repaired);
}

int text_hex_digit(char c)
{
	if (c >= '0' && c <= '9')
		return c - '0';
	if (c >= 'a' && c <= 'f')
		return c - 'a' + 10;
	if (c >= 'A' && c <= 'F')
		return c - 'A' + 10;
	return -1;
}

bool text_begins_with(const char *text, const char *prefix)
{
	return strncmp(text, prefix, strlen(prefix)) == 0;
}

bool text_ends_with(const char *text, const char *suffix)
{
	return bytes_ends_with(bytes_of_text(text), bytes_of_text(suffix));
}

char *text_trim(char *text, const char *blanks)
{
	size_t size;

	text += strspn(text, blanks);
	size = strlen(text);
	while (size > 0 && strchr(blanks, text[size - 1]))
		text[--size] = '\0';
	return text;
}

static bool is_quoted(const char *text)
{
	size_t size = strlen(text);

	return size > 1 && (*text == '"' || *text == '\'') && text[size - 1] == *text;
}

bool text_unquote(char *text)
{
	size_t size = strlen(text);

	if (!is_quoted(text))
		return false;
	memmove(text, text + 1, size - 2);
	text[size - 2] = '\0';
	return true;
}

const char *text_find_oddity(const char *value)
{
	if (is_quoted(value))
		return "the quotes are part of the value";
	if (strstr(value, " #") || strstr(value, "\t#"))
		return "the text after the # is part of the value: put a comment on its own line";
	return strstr(value, "\xc2\xa0") ? "there is a no-break space in the value" : NULL;
}

int text_compare(const void *a, const void *b)
{
	return strcmp(*(char *const *)a, *(char *const *)b);
}
