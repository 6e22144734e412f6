#ifndef REPLICA_IO_AUDIT_H
#define REPLICA_IO_AUDIT_H

#include "src/base/bytes.h"

/*
 * The audit log's lines (replica/server/audit.c), and those of the server's own start and end, go
 * where the log goes, with the area "audit".
 */
void audit_write(struct bytes line, bool is_failure, void *data); /* server_audit_fn */

/* The user that runs this process. */
const char *audit_user(void);

/* "serverStart", "success". */
void audit_process(const char *operation, const char *result);

#endif
