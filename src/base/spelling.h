#ifndef BASE_SPELLING_H
#define BASE_SPELLING_H

#include <stddef.h>

/* Finds the name that a misspelled one stands for. A guess begins as {0}. */
struct spelling_guess {
	const char *name; /* NULL: no name was close enough */
	size_t mistake_count;
};

/* Takes name as the guess if it is close to typed, and closer than the guess so far. */
void spelling_consider(struct spelling_guess *guess, const char *typed, const char *name);

/* Whether typed is close to name, but not equal. */
bool spelling_is_near_miss(const char *typed, const char *name);

#endif
