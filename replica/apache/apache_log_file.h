#ifndef REPLICA_APACHE_APACHE_LOG_FILE_H
#define REPLICA_APACHE_APACHE_LOG_FILE_H

#include "replica/store/store.h"
#include "src/base/bytes.h"
#include "src/zk/zxid.h"

/* 0, or a negative errno with a sentence, which ends the reading. */
typedef int apache_txn_fn(zxid_t zxid, struct bytes txn, void *data, struct error *ret_error);

/* How a log file ends. */
enum apache_log_end {
	APACHE_LOG_WHOLE,   /* behind an entry */
	APACHE_LOG_TORN,    /* in an entry behind which nothing was written */
	APACHE_LOG_DAMAGED, /* an entry isn't whole, but something is behind it */
};

/*
 * Read one log file (replica/tree/apache_log.h) up to the first entry that isn't whole. After
 * DAMAGED ret_error says where that is. -EBADMSG: it is no such file, or has an entry that is no
 * transaction.
 */
int apache_log_file_read(const char *path, apache_txn_fn *take, void *data,
			 enum apache_log_end *ret_end, struct error *ret_error);

#endif
