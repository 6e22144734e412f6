#ifndef BASE_MISTYPED_H
#define BASE_MISTYPED_H

#include "src/base/error.h"

/*
 * How a message names an argument that was not understood. Such an argument may be a misplaced
 * login, and messages end up in logs and bug reports. So "..." replaces what could be a password.
 *
 *	error_set(ret_error, -EINVAL, "unknown option '%s'", mistyped_option(argument).text);
 */
struct mistyped {
	char text[1024]; /* a longer argument is cut */
};

/* Keeps only the name: "auht=digest:bob:secret" becomes "auht=...". */
struct mistyped mistyped_option(const char *text);

/* Keeps a number or a word: "digest:bob:secret" becomes "digest:...". */
struct mistyped mistyped_value(const char *text);

/* Keeps a whole path, unless it looks like a login or has "auth=" in it. */
struct mistyped mistyped_path(const char *text);

/*
 * getopt_long(3), which explains a result of '?' in ret_error instead of printing the argument.
 * optarg is NULL for an option without a value. Options may follow operands, as mount(8) passes
 * them, even under POSIXLY_CORRECT.
 */
struct option;
int mistyped_getopt(int argc, char **argv, const char *letters, const struct option *long_options,
		    struct error *ret_error);

#endif
