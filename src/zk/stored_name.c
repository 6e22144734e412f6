#include "src/zk/stored_name.h"

#include <stdlib.h>
#include <string.h>

#include "src/base/buf.h"
#include "src/base/text.h"
#include "src/zk/path.h"

static const char mark[] = "=zkfs=";

enum { MARK_SIZE = sizeof(mark) - 1, UTF8_SIZE_MAX = 3, STORED_SIZE_MAX = 4096 };

/* The size of the character at text that ZooKeeper stores; 0: it doesn't. */
static size_t storable_size(const char *text, size_t left)
{
	if (*text == '.')
		return 1; /* alone, it is no name */
	for (size_t size = 1; size <= UTF8_SIZE_MAX && size <= left; size++)
		if (zk_path_name_is_valid(bytes_of(text, size)))
			return size;
	return 0;
}

static bool is_control(const char *text, size_t left)
{
	uint8_t first = (uint8_t)text[0];
	uint8_t second = left > 1 ? (uint8_t)text[1] : 0;

	return first < 0x20 || first == 0x7f || (first == 0xc2 && second >= 0x80 && second < 0xa0);
}

static bool is_storable(struct bytes name)
{
	const char *text = name.data;
	size_t left = bytes_size(name);

	for (size_t size; left > 0; text += size, left -= size) {
		size = storable_size(text, left);
		if (size == 0)
			return false;
	}
	return true;
}

/* False: it has control characters. A first '=' is escaped where the name begins with the mark. */
static bool encode(struct bytes name, struct buf *ret_stored)
{
	const char *text = name.data;
	size_t left = bytes_size(name);
	bool escapes_first = left >= MARK_SIZE && memcmp(text, mark, MARK_SIZE) == 0;

	buf_append_text(ret_stored, mark);
	while (left > 0) {
		size_t size = storable_size(text, left);

		if (size == 0 && is_control(text, left))
			return false;
		if (size == 0 || *text == '%' || escapes_first) {
			buf_printf(ret_stored, "%%%02X", (uint8_t)*text);
			size = 1;
		} else {
			buf_append(ret_stored, text, size);
		}
		escapes_first = false;
		text += size;
		left -= size;
	}
	return true;
}

/* Undo encode(), after the mark. False: a '%' lacks two digits, or a byte is of no name. */
static bool decode(struct bytes coded, struct buf *ret_name)
{
	const char *text = coded.data;

	for (size_t at = 0; at < bytes_size(coded); at++) {
		char byte = text[at];

		if (byte == '%') {
			int high = at + 2 < bytes_size(coded) ? text_hex_digit(text[at + 1]) : -1;
			int low = high >= 0 ? text_hex_digit(text[at + 2]) : -1;

			if (low < 0)
				return false;
			byte = (char)(high << 4 | low);
			at += 2;
		}
		if (byte == '\0' || byte == '/')
			return false;
		buf_append(ret_name, &byte, 1);
	}
	return true;
}

/* Whether the name can't be stored as it is, or would be taken for another one's stored form. */
static bool needs_mark(struct bytes name)
{
	char *other;

	if (!is_storable(name))
		return true;
	other = stored_name_read(name);
	free(other);
	return other != NULL;
}

char *stored_name_of(struct bytes name)
{
	struct buf stored;
	char *result;

	if (!needs_mark(name))
		return bytes_dup(name);
	buf_init(&stored, STORED_SIZE_MAX);
	result = bytes_dup(encode(name, &stored) ? buf_bytes(&stored) : name);
	buf_release(&stored);
	return result;
}

char *stored_name_read(struct bytes stored)
{
	struct buf name, again;
	char *result = NULL;

	if (bytes_size(stored) <= MARK_SIZE || bytes_size(stored) > STORED_SIZE_MAX ||
	    memcmp(stored.data, mark, MARK_SIZE) != 0)
		return NULL;
	buf_init(&name, STORED_SIZE_MAX);
	buf_init(&again, STORED_SIZE_MAX);
	/* Only what encode() makes, of a name that needs it, is a stored form. */
	if (decode(bytes_of((const char *)stored.data + MARK_SIZE, bytes_size(stored) - MARK_SIZE),
		   &name) &&
	    needs_mark(buf_bytes(&name)) && encode(buf_bytes(&name), &again) &&
	    bytes_equal(buf_bytes(&again), stored))
		result = bytes_dup(buf_bytes(&name));
	buf_release(&name);
	buf_release(&again);
	return result;
}
