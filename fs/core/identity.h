#ifndef FS_IDENTITY_H
#define FS_IDENTITY_H

#include "src/client/identity.h"

struct fs;

/*
 * Settle the mount's identity on a new connection. The answer comes before that of any later
 * request.
 */
void identity_ask(struct fs *fs);

#endif
