#ifndef CLI_MESSAGES_H
#define CLI_MESSAGES_H

#include <stdint.h>

#include "src/base/buf.h"
#include "src/base/bytes.h"

/*
 * Apache's sentences for what was not done, which scripts look for. Each appends one, without the
 * line's end.
 */

/* "Node does not exist: /a" (CliWrapperException). path null: the request had none. */
void message_of_code(struct buf *text, int32_t code, struct bytes path);

/* "KeeperErrorCode = NoNode for /a" (KeeperException). */
void message_of_exception(struct buf *text, int32_t code, struct bytes path);

/*
 * Why no znode can have that path (PathUtils.validatePath). False, and nothing appended, where one
 * can: zk_path_is_valid.
 */
bool message_of_path(struct buf *text, struct bytes path);

/* Prints a warning on standard error. */
void message_warn(const char *format, ...) __attribute__((format(printf, 1, 2)));

#endif
