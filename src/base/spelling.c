#include "src/base/spelling.h"

#include <ctype.h>
#include <string.h>

enum { NAME_SIZE_MAX = 64, MISTAKES_MAX = 2 };

static size_t smallest(size_t a, size_t b, size_t c)
{
	size_t smaller = a < b ? a : b;

	return smaller < c ? smaller : c;
}

/* Letters to put in, leave out or replace (Levenshtein), whatever their case. */
static size_t count_mistakes(const char *typed, const char *meant)
{
	size_t row[NAME_SIZE_MAX + 1];
	size_t meant_size = strlen(meant);

	for (size_t i = 0; i <= meant_size; i++)
		row[i] = i;
	for (size_t i = 0; typed[i]; i++) {
		size_t diagonal = row[0];

		row[0] = i + 1;
		for (size_t j = 0; j < meant_size; j++) {
			bool is_equal = tolower((unsigned char)typed[i]) ==
					tolower((unsigned char)meant[j]);
			size_t best = smallest(diagonal + !is_equal, row[j] + 1, row[j + 1] + 1);

			diagonal = row[j + 1];
			row[j + 1] = best;
		}
	}
	return row[meant_size];
}

void spelling_consider(struct spelling_guess *guess, const char *typed, const char *name)
{
	size_t count;

	/* A short name is two mistakes away from any other. */
	if (strlen(typed) <= (size_t)2 * MISTAKES_MAX || strlen(typed) > NAME_SIZE_MAX ||
	    strlen(name) > NAME_SIZE_MAX)
		return;
	count = count_mistakes(typed, name);
	if (count <= MISTAKES_MAX && (!guess->name || count < guess->mistake_count))
		*guess = (struct spelling_guess){.name = name, .mistake_count = count};
}

bool spelling_is_near_miss(const char *typed, const char *name)
{
	struct spelling_guess guess = {0};

	spelling_consider(&guess, typed, name);
	return guess.name && strcmp(typed, name) != 0;
}
