#include "src/cli/completion.h"

#include <string.h>

#include "src/base/assert.h"

static bool is_blank(char letter)
{
	return letter == ' ' || (letter >= '\t' && letter <= '\r');
}

/* As words_parse goes, up to the word that does not end before the cursor. */
struct completion completion_of(struct bytes before)
{
	const char *at = before.data;
	const char *end = at + bytes_size(before);
	struct completion completion = {.is_command = true};

	for (;;) {
		const char *begin;

		while (at < end && is_blank(*at))
			at++;
		begin = at;
		if (at < end && (*at == '"' || *at == '\'')) {
			at = memchr(begin + 1, *begin, (size_t)(end - begin - 1));
			completion.is_quoted = !at;
			begin += !at;
			at = at ? at + 1 : end;
		} else {
			while (at < end && !is_blank(*at))
				at++;
		}
		if (at == end) {
			completion.word = bytes_of(begin, (size_t)(end - begin));
			completion.is_path = !completion.is_command && begin < end && *begin == '/';
			return completion;
		}
		completion.is_command = false;
	}
}

void completion_split(struct bytes word, struct bytes *ret_parent, struct bytes *ret_name)
{
	const char *begin = word.data;
	const char *slash = memrchr(begin, '/', bytes_size(word));
	size_t size;

	ASSERT(slash);
	size = (size_t)(slash - begin);
	*ret_parent = bytes_of(begin, size > 0 ? size : 1);
	*ret_name = bytes_of(slash + 1, bytes_size(word) - size - 1);
}

static bool is_continuation(char letter)
{
	return ((unsigned char)letter & 0xc0) == 0x80;
}

size_t completion_common_size(const struct words *names)
{
	const char *first = names->items[0];
	size_t size = strlen(first);

	for (size_t i = 1; i < names->count; i++) {
		size_t common = 0;

		while (common < size && names->items[i][common] == first[common])
			common++;
		size = common;
	}
	/* Whole characters. */
	while (size > 0 && is_continuation(first[size]))
		size--;
	return size;
}
