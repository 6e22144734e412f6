#ifndef BASE_UTF8_H
#define BASE_UTF8_H

#include "src/base/buf.h"
#include "src/base/bytes.h"

/*
 * Append text as an Apache server has it once it has made a String of it: what is no UTF-8 becomes
 * U+FFFD, one for each malformed piece (java.lang.String's decoder: a piece ends before the first
 * byte that can't go on; a surrogate is one piece).
 */
void utf8_append_repaired(struct buf *buf, struct bytes text);

bool utf8_is_valid(struct bytes text);

/* At most size_max bytes of text, cut between two characters. */
struct bytes utf8_prefix(struct bytes text, size_t size_max);

#endif
