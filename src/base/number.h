#ifndef BASE_NUMBER_H
#define BASE_NUMBER_H

#include <stdint.h>

#include "src/base/bytes.h"

static inline int64_t number_min(int64_t a, int64_t b)
{
	return a < b ? a : b;
}

static inline int64_t number_max(int64_t a, int64_t b)
{
	return a > b ? a : b;
}

/* What a number may have besides decimal digits. At most one of the last three may be set. */
enum number_syntax {
	NUMBER_DIGITS = 0,
	NUMBER_SIGN = 1,      /* "+" or "-", as in Java's Long.parseLong */
	NUMBER_SPACE = 2,     /* leading white space, as strtoll(3) skips it */
	NUMBER_OCTAL = 4,     /* base 8 */
	NUMBER_HEX = 8,       /* base 16, with or without "0x" */
	NUMBER_ANY_BASE = 16, /* base 16 after "0x", and base 8 after "0" */
};

/* Return whether the whole text is a number from min to max. Null is no number. */
bool number_parse_bytes(struct bytes bytes, unsigned syntax, int64_t min, int64_t max,
			int64_t *ret_number);

static inline bool number_parse(const char *text, unsigned syntax, int64_t min, int64_t max,
				int64_t *ret_number)
{
	return number_parse_bytes(bytes_of_text(text), syntax, min, max, ret_number);
}

#endif
