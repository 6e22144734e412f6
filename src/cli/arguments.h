#ifndef CLI_ARGUMENTS_H
#define CLI_ARGUMENTS_H

#include <stddef.h>

#include "src/base/error.h"
#include "src/cli/words.h"

/*
 * A command's options and operands, as Apache's shell reads them (commons-cli, DefaultParser):
 *
 *	get -s /a    get /a -s    get -sw /a    delete -v 3 /a    delete -v3 /a    delete -v=3 /a
 *
 * An option may stand anywhere; behind "--" there are operands alone. Names may have several
 * letters, with one '-' (reconfig -add ...).
 */
struct option {
	const char *name;
	bool has_value;
	bool is_one_of; /* of those marked so, a command takes one */
};

enum { ARGUMENTS_OPTIONS_MAX = 8 };

/* All texts are those of the words. */
struct arguments {
	const struct option *options; /* one without a name ends them; or NULL */
	bool given[ARGUMENTS_OPTIONS_MAX];
	const char **values[ARGUMENTS_OPTIONS_MAX]; /* of each option; NULL ends them */
	const char **operands;                      /* without the command's name; NULL ends them */
	size_t count;
};

/* words are the command and what follows. 0, or -EINVAL with a sentence. */
int arguments_parse(struct arguments *arguments, const struct option *options,
		    const struct words *words, struct error *ret_error);
void arguments_release(struct arguments *arguments);

bool arguments_have(const struct arguments *arguments, const char *option);
/* The values of an option that may be repeated; NULL ends them. */
const char *const *arguments_values(const struct arguments *arguments, const char *option);
/* The first of them, or NULL. */
const char *arguments_value(const struct arguments *arguments, const char *option);
/* Was any option given? */
bool arguments_have_any(const struct arguments *arguments);

#endif
