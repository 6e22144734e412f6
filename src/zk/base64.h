#ifndef ZK_BASE64_H
#define ZK_BASE64_H

#include "src/base/buf.h"

/* Appends the decoded text, whose padding is optional, as in Java. 0, or -EINVAL and nothing. */
int base64_decode(struct buf *value, const char *text);

#endif
