#ifndef ZK_STORED_NAME_H
#define ZK_STORED_NAME_H

#include "src/base/bytes.h"

/*
 * Stored names: what ZooKeeper takes in no name, files may have all the same. These are
 * bytes that are no UTF-8, characters outside of the Basic Multilingual Plane (emoji),
 * U+E000-F8FF and U+FFF0-FFFF. Such a name is stored behind a mark, with those bytes, and
 * '%', as "%XX":
 *
 *	caf<E9>		=zkfs=caf%E9
 *	=zkfs=caf%E9	=zkfs=%3Dzkfs=caf%25E9		the name of a file that reads like one
 *
 * All other names are stored as they are, so each has one form, and each form means one name.
 */

/*
 * The stored form of a file's name, owned by the caller. One with control characters stays as
 * it is, and is refused.
 */
char *stored_name_of(struct bytes name);

/* The file's name of a stored one; NULL if that is as it is. The caller frees it. */
char *stored_name_read(struct bytes stored);

#endif
