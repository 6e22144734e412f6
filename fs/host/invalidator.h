#ifndef FS_INVALIDATOR_H
#define FS_INVALIDATOR_H

#include <stddef.h>
#include <stdint.h>

#include "fs/host/helper.h"

/*
 * The invalidator is the helper that makes the kernel forget names (FUSE_NOTIFY_INVAL_ENTRY).
 * That write to /dev/fuse waits uninterruptibly for the lock of the directory, which a caller of
 * the mount holds until its request is answered. These rules keep the death of zkfs from leaving
 * that caller without an answer:
 *
 *  1. The invalidator writes to a clone of the device. So the device of zkfs is released when zkfs
 *     dies, and the kernel fails the requests that were read from it.
 *  2. Once zkfs is gone, a second thread fails all further requests with ENOTCONN. Their callers
 *     may be ahead of the write in the lock's queue.
 *  3. Each batch of names brings its own clone, which is closed after it. So an idle invalidator
 *     does not delay the end of the connection.
 */
int invalidator_start(struct helper *invalidator); /* as helper_start */

enum { INVALIDATOR_BATCH_SIZE_MAX = 8192 };

/* Notifications in the kernel's format. It starts zeroed. */
struct invalidator_batch {
	size_t size;
	uint8_t data[INVALIDATOR_BATCH_SIZE_MAX];
};

/* False if the batch is too full. An empty batch takes any name of up to 4,096 bytes. */
bool invalidator_batch_add(struct invalidator_batch *batch, uint64_t parent_nodeid,
			   const char *name);

/* device is the mount's descriptor of /dev/fuse. Returns 0 or a negative errno. */
int invalidator_send(const struct helper *invalidator, int device,
		     const struct invalidator_batch *batch);

/*
 * Returns the number of names in the oldest batch, once that is done; -EAGAIN until then; or
 * -EPIPE if the process is gone.
 */
int invalidator_receive(const struct helper *invalidator);

#endif
