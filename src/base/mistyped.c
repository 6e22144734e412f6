#include "src/base/mistyped.h"

#include <errno.h>
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "src/base/text.h"

static struct mistyped cut_after(const char *text, const char *separators)
{
	size_t size = strcspn(text, separators);
	struct mistyped shown;

	(void)snprintf(shown.text, sizeof(shown.text), "%.*s%s", (int)size + 1, text,
		       text[size] && text[size + 1] ? "..." : ""); /* it may be cut */
	return shown;
}

struct mistyped mistyped_option(const char *text)
{
	/* A space that precedes the name is the mistake to show. */
	return cut_after(text, *text == ' ' ? "=:" : "=: ");
}

struct mistyped mistyped_value(const char *text)
{
	return cut_after(text, "=:");
}

struct mistyped mistyped_path(const char *text)
{
	bool has_login = strstr(text, "auth=") || strcspn(text, ":") < strcspn(text, "/");

	return cut_after(text, has_login ? "=:" : "");
}

static const char *find_fault(const char *letters, const char *long_option)
{
	if (!long_option)
		return optopt != ':' && strchr(letters, optopt) ? "lacks its value"
								: "is not an option";
	if (optopt == 0)
		return "is not an option";
	return strchr(long_option, '=') ? "takes no value" : "lacks its value";
}

int mistyped_getopt(int argc, char **argv, const char *letters, const struct option *long_options,
		    struct error *ret_error)
{
	int first = optind, option;
	char letter[] = "-?";
	bool is_long;

	(void)unsetenv("POSIXLY_CORRECT"); /* fails for a bad name only */
	opterr = 0;
	optarg = NULL;
	option = getopt_long(argc, argv, letters, long_options, NULL);
	if (option != '?')
		return option;
	/* Within a group of letters, optind does not move, so it follows an earlier argument. */
	is_long = optind > first && optind <= argc && text_begins_with(argv[optind - 1], "--");
	letter[1] = (char)optopt;
	error_set(ret_error, -EINVAL, "'%s' %s",
		  mistyped_option(is_long ? argv[optind - 1] : letter).text,
		  find_fault(letters, is_long ? argv[optind - 1] : NULL));
	return option;
}
