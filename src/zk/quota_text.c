#include "src/zk/quota_text.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "src/base/mem.h"
#include "src/base/number.h"
#include "src/base/utf8.h"

struct pair {
	struct bytes name;
	int64_t value;
};

struct pairs {
	struct pair *items;
	size_t count;
	size_t capacity;
};

static bool is_separator(char letter)
{
	return letter == ',' || letter == ';';
}

static const char *find(const char *at, const char *end, char letter)
{
	const char *found = memchr(at, letter, (size_t)(end - at));

	return found ? found : end;
}

/* As String.split("=") has it: "a=5=6" is 5, "a==6" is -1, and "a=" is nothing, as "a" is. */
static bool read_pair(const char *at, const char *end, struct pair *ret_pair)
{
	const char *equals = find(at, end, '=');
	const char *value = equals < end ? equals + 1 : end;
	const char *rest = find(value, end, '=');

	ret_pair->name = bytes_of(at, (size_t)(equals - at));
	ret_pair->value = -1;
	if (rest > value)
		return number_parse_bytes(bytes_of(value, (size_t)(rest - value)), NUMBER_SIGN,
					  INT64_MIN, INT64_MAX, &ret_pair->value);
	while (rest < end && *rest == '=')
		rest++;
	return rest < end;
}

static void add_pair(struct pairs *pairs, const struct pair *pair)
{
	pairs->items =
		mem_grow(pairs->items, pairs->count, &pairs->capacity, sizeof(*pairs->items));
	pairs->items[pairs->count++] = *pair;
}

/* Separators at the end are nothing, but before the first pair there is an empty one. */
static bool read_pairs(struct bytes text, struct pairs *pairs)
{
	const char *at = text.data;
	const char *end = at + bytes_size(text);

	while (end > at && is_separator(end[-1]))
		end--;
	while (at < end) {
		const char *next = at;
		struct pair pair;

		while (next < end && !is_separator(*next))
			next++;
		if (!read_pair(at, next, &pair))
			return false;
		add_pair(pairs, &pair);
		for (at = next; at < end && is_separator(*at);)
			at++;
	}
	return !bytes_is_null(text);
}

/* The last of a name counts. */
static int64_t value_of(const struct pairs *pairs, const char *name)
{
	for (size_t at = pairs->count; at-- > 0;)
		if (bytes_equal_text(pairs->items[at].name, name))
			return pairs->items[at].value;
	return -1;
}

static bool is_space(char letter)
{
	return letter == ' ' || (letter >= '\t' && letter <= '\r');
}

struct bytes quota_trim(struct bytes text)
{
	const char *at = text.data;
	size_t size = bytes_size(text);

	if (size == 0)
		return text;
	while (size > 0 && is_space(at[size - 1]))
		size--;
	for (; size > 0 && is_space(*at); size--)
		at++;
	return bytes_of(at, size);
}

bool quota_read(struct bytes text, struct quota *ret_quota)
{
	struct pairs pairs = {0};
	bool is_read = read_pairs(quota_trim(text), &pairs);

	if (is_read)
		*ret_quota = (struct quota){
			.count = value_of(&pairs, "count"),
			.bytes = value_of(&pairs, "bytes"),
			.count_hard = value_of(&pairs, "countHardLimit"),
			.bytes_hard = value_of(&pairs, "byteHardLimit"),
		};
	free(pairs.items);
	return is_read;
}

void quota_write(struct buf *text, int64_t count, int64_t bytes)
{
	buf_printf(text, "count=%" PRId64 ",bytes=%" PRId64, count, bytes);
}

/* By name, and in their order where that is equal: they are in one array. */
static int compare(const void *a, const void *b)
{
	const struct pair *first = a;
	const struct pair *second = b;
	int order = bytes_compare(first->name, second->name);

	if (order != 0)
		return order;
	return (first->name.data > second->name.data) - (first->name.data < second->name.data);
}

static bool is_written_first(const struct pair *pair)
{
	return bytes_equal_text(pair->name, "count") || bytes_equal_text(pair->name, "bytes");
}

static void write_others(struct pairs *pairs, struct buf *text)
{
	const char *before = "=;";

	if (pairs->count > 0)
		qsort(pairs->items, pairs->count, sizeof(*pairs->items), compare);
	for (size_t at = 0; at < pairs->count; at++) {
		const struct pair *pair = &pairs->items[at];
		bool is_last = at + 1 == pairs->count || !bytes_equal(pair->name, pair[1].name);

		if (!is_last || is_written_first(pair))
			continue;
		buf_append_text(text, before);
		buf_append(text, pair->name.data, bytes_size(pair->name));
		buf_printf(text, "=%" PRId64, pair->value);
		before = ";";
	}
}

/* The sum wraps, as Java's does. */
static int64_t plus(int64_t a, int64_t b)
{
	return (int64_t)((uint64_t)a + (uint64_t)b);
}

bool quota_add(struct bytes text, int64_t count, int64_t bytes, struct buf *ret_text)
{
	struct pairs pairs = {0};
	struct buf repaired;
	bool is_read;

	buf_init(&repaired, SIZE_MAX);
	utf8_append_repaired(&repaired, text);
	is_read = !bytes_is_null(text) && read_pairs(buf_bytes(&repaired), &pairs);
	if (is_read) {
		quota_write(ret_text, plus(value_of(&pairs, "count"), count),
			    plus(value_of(&pairs, "bytes"), bytes));
		write_others(&pairs, ret_text);
	}
	free(pairs.items);
	buf_release(&repaired);
	return is_read;
}

void quota_write_limits(struct buf *text, const struct quota *limits)
{
	quota_write(text, limits->count, limits->bytes);
	buf_printf(text, "=;byteHardLimit=%" PRId64 ";countHardLimit=%" PRId64, limits->bytes_hard,
		   limits->count_hard);
}
