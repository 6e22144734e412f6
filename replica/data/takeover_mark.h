#ifndef REPLICA_IO_TAKEOVER_MARK_H
#define REPLICA_IO_TAKEOVER_MARK_H

#include <time.h>

#include "replica/apache/apache_data.h"
#include "src/base/error.h"

/* The file dataDir/served-by-zkfs: takeover.h says what it means. */
struct takeover_mark {
	bool exists;
	bool is_pending;       /* a takeover has begun, and zkfs-1 may hold part of its result */
	bool is_replacing;     /* of served data, in place; only 1.3.0 and earlier write it */
	bool is_import;        /* by hand, of another folder than this one's version-2 */
	bool is_exporting;     /* an export has begun to replace the files in version-2 */
	int64_t current_epoch; /* of version-2 at that time */
	zxid_t zxid;           /* TAKEOVER_MARK_NOTHING: there was none */
	struct timespec time;  /* of the file that was read */
};

enum { TAKEOVER_MARK_NOTHING = -1 };

/* -EBADMSG, with a sentence, for a file that is no mark. */
int takeover_mark_read(const char *data_dir, struct takeover_mark *ret_mark,
		       struct error *ret_error);
/* Durably, whatever was there; one that doesn't exist removes it. */
int takeover_mark_write(const char *data_dir, const struct takeover_mark *mark,
			struct error *ret_error);

#endif
