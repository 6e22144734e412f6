#include "src/cli/words.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "src/base/mem.h"

/* Java's \s, whatever the locale. */
static bool is_blank(char letter)
{
	return letter == ' ' || (letter >= '\t' && letter <= '\r');
}

void words_add(struct words *words, struct bytes word)
{
	words->items =
		mem_grow(words->items, words->count, &words->capacity, sizeof(*words->items));
	words->items[words->count++] = bytes_dup(word);
}

void words_release(struct words *words)
{
	for (size_t i = 0; i < words->count; i++)
		free(words->items[i]);
	free(words->items);
	*words = (struct words){0};
}

static int refuse(struct words *words, const char *sentence, struct error *ret_error)
{
	words_release(words);
	return error_set(ret_error, -EINVAL, "%s", sentence);
}

/* Behind the word that begins at `at`, which is no blank; NULL: it never ends. */
static const char *add_next(struct words *words, const char *at, const char *end)
{
	const char *begin = at;

	if (*at == '"' || *at == '\'') {
		begin++;
		at = memchr(begin, *at, (size_t)(end - begin));
		if (!at)
			return NULL;
		words_add(words, bytes_of(begin, (size_t)(at - begin)));
		return at + 1;
	}
	while (at < end && !is_blank(*at))
		at++;
	words_add(words, bytes_of(begin, (size_t)(at - begin)));
	return at;
}

int words_parse(struct words *words, struct bytes line, struct error *ret_error)
{
	const char *at = line.data;
	const char *end = at + bytes_size(line);

	*words = (struct words){0};
	if (bytes_size(line) > 0 && memchr(line.data, '\0', bytes_size(line)))
		return refuse(words, "a command must not contain zero bytes", ret_error);
	for (;;) {
		while (at < end && is_blank(*at))
			at++;
		if (at == end)
			return 0;
		at = add_next(words, at, end);
		if (!at)
			return refuse(words, "a quote is opened and not closed: nothing was done",
				      ret_error);
	}
}
