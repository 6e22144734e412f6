#ifndef REPLICA_IO_CHECK_H
#define REPLICA_IO_CHECK_H

#include "replica/config/configuration.h"
#include "src/base/buf.h"

/*
 * `zkfsd --check zoo.cfg`: what a configuration would do, with nothing started and nothing written.
 *
 * On stdout is what counts: comments that say which server this is and what its directories hold,
 * and a line for each value, with defaults, in the syntax of zoo.cfg. The warnings of a start are
 * on stderr. 0; 1 if stdout can't be written to; 2 for a configuration that no server would start
 * with, or with a setting of TLS that can't be applied. A strict check also returns 2 for the
 * ignored keys that config_keys.h describes.
 */
int check_print(const char *config_file, bool is_strict);

/* `zkfsd --get KEY zoo.cfg`. Return 0, 1 for a failed output, or 2 for an unreadable file. */
int check_print_key(const char *config_file, const char *key);

/* Appends the text for a configuration that was loaded. */
void check_write(const struct config *config, struct buf *text);

#endif
