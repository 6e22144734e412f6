#ifndef T_UNIT_CMOCKA_H
#define T_UNIT_CMOCKA_H

/* cmocka.h asks for these before it, in this order. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

/* cmocka 2 deprecates assert_in_range, and cmocka 1 lacks its replacement. */
#ifdef assert_uint_in_range
#undef assert_in_range
#define assert_in_range assert_uint_in_range
#endif

/* The tests compare buffers of uint8_t as strings, which cmocka 1.1.7 and later no longer cast. */
#undef assert_string_equal
#define assert_string_equal(a, b)                                                                  \
	_assert_string_equal((const char *)(a), (const char *)(b), __FILE__, __LINE__)

#endif
