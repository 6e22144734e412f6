#ifndef REPLICA_APACHE_APACHE_FILE_H
#define REPLICA_APACHE_APACHE_FILE_H

#include <stddef.h>

#include "src/base/bytes.h"

/*
 * A file of Apache's server as it was before it was compressed (SnapStream). Its first bytes tell
 * how, because a snapshot that an operator has downloaded can have any name:
 *
 *	NAME.gz		gzip
 *	NAME.snappy	byte 0x82, "SNAPPY", byte 0, int version, int oldest compatible version,
 *			then blocks: int size, a Snappy block (snappy-java's SnappyOutputStream)
 *
 * It is read piece by piece, and never as a whole in memory.
 */
struct apache_file;

/* 0 or a negative errno; nothing is ever written. */
int apache_file_open(const char *path, struct apache_file **ret_file);
void apache_file_close(struct apache_file *file); /* takes NULL */

/*
 * The next piece, valid until the next call; an empty one at the end. -EBADMSG: it is no such
 * file, or ends too early; else what the system said.
 */
int apache_file_read(struct apache_file *file, struct bytes *ret_piece);

#endif
