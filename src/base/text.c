#include "src/base/text.h"

#include <errno.h>
#include <iconv.h>
#include <stdlib.h>
#include <string.h>

#include "src/base/assert.h"
#include "src/base/mem.h"
#include "src/base/utf8.h"

/* Append the input as UTF-8, up to its first fault. Return 0, -EILSEQ or -ENOTSUP. */
static int convert(struct buf *text, const char *encoding, struct bytes input)
{
	iconv_t converter = iconv_open("UTF-8", encoding);
	size_t in_left = bytes_size(input), out_left = 2 * in_left;
	char *in = (char *)input.data, *decoded, *out;

	if (converter == (iconv_t)-1) /* NOLINT(performance-no-int-to-ptr) */
		return -ENOTSUP;
	decoded = out = mem_alloc(out_left);
	(void)iconv(converter, &in, &in_left, &out, &out_left); /* in_left tells. */
	(void)iconv_close(converter);
	buf_append(text, decoded, (size_t)(out - decoded));
	free(decoded);
	return in_left > 0 ? -EILSEQ : 0;
}

void text_append_utf8(struct buf *text, uint32_t c)
{
	ASSERT(convert(text, "WCHAR_T", bytes_of(&c, sizeof(c))) == 0); /* It is built in. */
}

static const char *decode_utf16(struct buf *text, struct bytes file)
{
	int error = convert(text, "UTF-16", file);

	if (error == -ENOTSUP)
		return "the file is UTF-16, and iconv(3) can't convert it: save it as UTF-8";
	return error ? "the file begins as UTF-16, but is damaged: save it as UTF-8" : NULL;
}

struct text_fault text_decode(struct buf *text, const char *data, size_t size)
{
	const struct bytes file = bytes_of(data, size);
	struct text_fault fault = {.line = 1};

	if (bytes_begins_with(file, bytes_of_text("\xff\xfe")) ||
	    bytes_begins_with(file, bytes_of_text("\xfe\xff")))
		fault.phrase = decode_utf16(text, file);
	else if (bytes_begins_with(file, bytes_of_text("\xef\xbb\xbf")))
		buf_append(text, data + 3, size - 3);
	else
		buf_append(text, data, size);
	for (size_t at = 0; at < text->size; at++) {
		if (text->data[at] == '\0') {
			fault.phrase =
				"the file contains a zero byte, as UTF-16 does: save it as UTF-8";
			break;
		}
		fault.line += text->data[at] == '\n';
	}
	return fault;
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

struct bytes text_trim_bytes(struct bytes text)
{
	const uint8_t *at = text.data;
	size_t size = bytes_size(text);

	for (; size > 0 && *at <= ' '; size--)
		at++;
	while (size > 0 && at[size - 1] <= ' ')
		size--;
	return bytes_of(size > 0 ? at : (const uint8_t *)"", size);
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
