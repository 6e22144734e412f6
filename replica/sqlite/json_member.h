#ifndef REPLICA_SQLITE_JSON_MEMBER_H
#define REPLICA_SQLITE_JSON_MEMBER_H

#include "src/base/bytes.h"

/*
 * Returns the last member of that name in a JSON object: a string or a number as text, otherwise
 * the name of its type. The caller frees it. The error is -ENOENT if the text is empty or has no
 * such member, and otherwise -EBADMSG.
 */
int json_member_read(struct bytes text, const char *name, char **ret_value);

#endif
