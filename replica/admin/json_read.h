#ifndef ADMIN_JSON_READ_H
#define ADMIN_JSON_READ_H

#include "src/base/bytes.h"

/*
 * Finds a member of the JSON object at the beginning of text, and returns the text of its value,
 * with the quotes if it is a string. As in Jackson, the last member of that name counts, and what
 * follows the object is ignored. Escapes in names are not decoded.
 *
 * Returns 0; -ENOENT if the text is empty, or has no such member; or -EBADMSG if it is not JSON, or
 * is nested deeper than JSON_READ_DEPTH_MAX.
 */
enum { JSON_READ_DEPTH_MAX = 32 };
int json_find_member(struct bytes text, const char *name, struct bytes *ret_value);

#endif
