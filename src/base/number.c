#include "src/base/number.h"

#include <stdckdint.h>

#include "src/base/text.h"

/* Skip the "0x" of a hexadecimal number. */
static int take_base(const char *text, size_t size, size_t *at, unsigned syntax)
{
	bool has_zero = *at < size && text[*at] == '0';

	if ((syntax & (NUMBER_HEX | NUMBER_ANY_BASE)) && has_zero && size - *at > 1 &&
	    (text[*at + 1] == 'x' || text[*at + 1] == 'X')) {
		*at += 2;
		return 16;
	}
	if (syntax & NUMBER_HEX)
		return 16;
	return (syntax & NUMBER_OCTAL) || ((syntax & NUMBER_ANY_BASE) && has_zero) ? 8 : 10;
}

bool number_parse_bytes(struct bytes bytes, unsigned syntax, int64_t min, int64_t max,
			int64_t *ret_number)
{
	const char *text = bytes.data;
	size_t size = bytes_size(bytes), at = 0;
	int64_t number = 0;
	int sign = 1, base;

	while ((syntax & NUMBER_SPACE) && at < size && text[at] && strchr(" \t\n\v\f\r", text[at]))
		at++;
	if ((syntax & NUMBER_SIGN) && at < size && (text[at] == '-' || text[at] == '+'))
		sign = text[at++] == '-' ? -1 : 1;
	base = take_base(text, size, &at, syntax);
	if (at == size)
		return false;
	for (; at < size; at++) {
		int digit = text_hex_digit(text[at]);

		if (digit < 0 || digit >= base || ckd_mul(&number, number, base) ||
		    ckd_add(&number, number, sign * digit))
			return false;
	}
	if (number < min || number > max)
		return false;
	*ret_number = number;
	return true;
}
