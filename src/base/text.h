#ifndef BASE_TEXT_H
#define BASE_TEXT_H

#include <stddef.h>
#include <stdint.h>

#include "src/base/buf.h"

/*
 * Strings, and text files as editors save them. A byte-order mark at the beginning says that
 * a file is UTF-8 (Notepad) or UTF-16 (PowerShell's `>`); without one its bytes
 * are taken as they are.
 */

struct text_fault {
	const char *phrase; /* NULL: there is none */
	int line;
};

/* Fills an empty buffer with the text in UTF-8, without the mark. Zero bytes are a fault. */
[[nodiscard]] struct text_fault text_decode(struct buf *text, const char *data, size_t size);

/* Appends one character. c is at most 0x10ffff, and no surrogate. */
void text_append_utf8(struct buf *text, uint32_t c);

/* Appends the inside of a JSON string. Invalid UTF-8 is repaired (utf8.h). */
void text_append_json(struct buf *text, struct bytes value);

int text_hex_digit(char c); /* its value, or -1 */
bool text_begins_with(const char *text, const char *prefix);
bool text_ends_with(const char *text, const char *suffix);
char *text_trim(char *text, const char *blanks); /* in place */
int text_compare(const void *a, const void *b);  /* for qsort(3) of an array of strings */

/* As Java's String.trim, it cuts spaces and control characters. */
struct bytes text_trim_bytes(struct bytes text);

/* Removes a pair of quotes around the text, in place. Returns whether there was one. */
bool text_unquote(char *text);
/* A phrase about something in a typed value that is probably not meant to belong to it, or NULL. */
const char *text_find_oddity(const char *value);

#endif
