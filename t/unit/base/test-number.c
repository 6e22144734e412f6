/* The bounded parser agrees with strtoll(3) wherever its syntax allows the text. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "src/base/number.h"
#include "src/base/prng.h"
#include "t/unit/lib/cmocka.h"

enum { ROUND_COUNT = 200000, TEXT_SIZE = 128, UNTOUCHED = 4711 };

#define PICK(prng, array) ((array)[prng_below(prng, sizeof(array) / sizeof((array)[0]))])

static bool parse_with_libc(const char *text, unsigned syntax, int base, int64_t *ret_number)
{
	size_t space_size = strspn(text, " \t\n\v\f\r");
	char *end;

	if ((!(syntax & NUMBER_SPACE) && space_size > 0) ||
	    (!(syntax & NUMBER_SIGN) && strspn(text + space_size, "+-") > 0))
		return false;
	errno = 0;
	*ret_number = strtoll(text, &end, base);
	return errno == 0 && end != text && !*end;
}

/* There is no "b", because newer C libraries take "0b" for the prefix of a binary number. */
static void make_text(struct prng *prng, char text[TEXT_SIZE])
{
	static const char *const pieces[] = {
		" ",
		"\t",
		"\n",
		"\v",
		"\f",
		"\r",
		"+",
		"-",
		"-",
		"0",
		"0",
		"0x",
		"0X",
		"x",
		"1",
		"7",
		"8",
		"9",
		"a",
		"F",
		"g",
		"/",
		":",
		".",
		"123",
		"65",
		"\xb1",
		"922337203685477580",
		"7fffffffffffffff",
		"8000000000000000",
		"77777777777777777777",
		"100000000000000000000",
	};
	int size = 0;

	text[0] = '\0';
	for (uint64_t count = prng_below(prng, 5); count > 0; count--)
		size += snprintf(text + size, TEXT_SIZE - (size_t)size, "%s", PICK(prng, pieces));
}

static void test_any_text_is_parsed_as_by_strtoll(void **state)
{
	static const struct {
		unsigned syntax;
		int base;
	} bases[] = {
		{NUMBER_DIGITS, 10}, {NUMBER_OCTAL, 8}, {NUMBER_HEX, 16}, {NUMBER_ANY_BASE, 0}};
	static const int64_t mins[] = {INT64_MIN, INT64_MIN, INT32_MIN, -1, 0, 1, 8};
	static const int64_t maxes[] = {INT64_MAX, INT64_MAX, INT32_MAX, 123, 7, 0};
	unsigned valid_count = 0;
	struct prng prng;

	prng_init(&prng, 1);
	for (unsigned round = 0; round < ROUND_COUNT; round++) {
		unsigned syntax = bases[round % 4].syntax | (round & 4 ? NUMBER_SIGN : 0) |
				  (round & 8 ? NUMBER_SPACE : 0);
		int64_t min = PICK(&prng, mins), max = PICK(&prng, maxes);
		int64_t expected = 0, number = UNTOUCHED;
		char text[TEXT_SIZE];
		bool is_valid;

		make_text(&prng, text);
		is_valid = parse_with_libc(text, syntax, bases[round % 4].base, &expected) &&
			   expected >= min && expected <= max;
		valid_count += is_valid;
		if (number_parse(text, syntax, min, max, &number) != is_valid ||
		    number != (is_valid ? expected : UNTOUCHED))
			fail_msg("'%s' with syntax %u gives %" PRId64, text, syntax, number);
	}
	assert_true(valid_count > ROUND_COUNT / 20);
}

static bool is_long(const char *text, int64_t expected)
{
	int64_t number;

	return number_parse(text, NUMBER_SIGN, INT64_MIN, INT64_MAX, &number) && number == expected;
}

static void test_the_extremes_are_numbers_and_their_neighbors_do_not_wrap(void **state)
{
	assert_true(is_long("9223372036854775807", INT64_MAX));
	assert_true(is_long("-9223372036854775808", INT64_MIN));
	assert_false(is_long("9223372036854775808", INT64_MIN));
	assert_false(is_long("-9223372036854775809", INT64_MAX));
	assert_false(is_long("18446744073709551617", 1));
}

static void test_exactly_the_given_bytes_are_read(void **state)
{
	const unsigned syntax = NUMBER_SPACE | NUMBER_SIGN | NUMBER_ANY_BASE;
	int64_t number;

	assert_true(number_parse_bytes(bytes_of("123", 2), syntax, 0, 999, &number));
	assert_int_equal(number, 12);
	assert_true(number_parse_bytes(bytes_of("0x1", 1), syntax, 0, 999, &number));
	assert_int_equal(number, 0);
	assert_false(number_parse_bytes(bytes_of("1\0", 2), syntax, 0, 999, &number));
	assert_false(number_parse_bytes(bytes_of("\0001", 2), syntax, 0, 999, &number));
	assert_false(number_parse(NULL, syntax, 0, 999, &number));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_any_text_is_parsed_as_by_strtoll),
		cmocka_unit_test(test_the_extremes_are_numbers_and_their_neighbors_do_not_wrap),
		cmocka_unit_test(test_exactly_the_given_bytes_are_read),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
