#include "src/base/utf8.h"

#include <stdint.h>

/* The range of the second byte behind this first one; none that can be begun has a second from 0.
 */
struct second {
	uint8_t min;
	uint8_t max;
};

/* How many bytes a character has that begins so; 0: none does. */
static size_t size_of(uint8_t first)
{
	if (first < 0x80)
		return 1;
	if (first >= 0xc2 && first <= 0xdf)
		return 2;
	if (first >= 0xe0 && first <= 0xef)
		return 3;
	return first >= 0xf0 && first <= 0xf4 ? 4 : 0;
}

/* Without those that would make the character too long for its value, or larger than U+10FFFF. */
static struct second second_of(uint8_t first)
{
	switch (first) {
	case 0xe0:
		return (struct second){0xa0, 0xbf};
	case 0xf0:
		return (struct second){0x90, 0xbf};
	case 0xf4:
		return (struct second){0x80, 0x8f};
	default:
		return (struct second){0x80, 0xbf};
	}
}

/* Up to where the bytes belong together: a character, if is_whole. */
static size_t piece_size(const uint8_t *at, size_t left, bool *ret_is_whole)
{
	size_t size = size_of(at[0]);
	struct second second = second_of(at[0]);
	size_t have = 1;

	if (size > 1 && left > 1 && at[1] >= second.min && at[1] <= second.max)
		for (have = 2; have < size && have < left && (at[have] & 0xc0) == 0x80;)
			have++;
	*ret_is_whole = have == size && !(at[0] == 0xed && at[1] >= 0xa0);
	return have;
}

void utf8_append_repaired(struct buf *buf, struct bytes text)
{
	const uint8_t *bytes = text.data;
	size_t end = bytes_size(text), appended = 0;

	for (size_t at = 0, size; at < end; at += size) {
		bool is_whole;

		size = piece_size(bytes + at, end - at, &is_whole);
		if (is_whole)
			continue;
		if (at > appended)
			buf_append(buf, bytes + appended, at - appended);
		buf_append(buf, "\xef\xbf\xbd", 3);
		appended = at + size;
	}
	if (end > appended)
		buf_append(buf, bytes + appended, end - appended);
}

bool utf8_is_valid(struct bytes text)
{
	bool is_whole = true;

	for (size_t at = 0, end = bytes_size(text); is_whole && at < end;)
		at += piece_size((const uint8_t *)text.data + at, end - at, &is_whole);
	return is_whole;
}

struct bytes utf8_prefix(struct bytes text, size_t size_max)
{
	const uint8_t *bytes = text.data;
	size_t size = size_max;

	if (bytes_size(text) <= size_max)
		return text;
	while (size > 0 && size_max - size < 3 && (bytes[size] & 0xc0) == 0x80)
		size--;
	/* Four continuation bytes in a row are no character. */
	return bytes_of(bytes, (bytes[size] & 0xc0) == 0x80 ? size_max : size);
}
