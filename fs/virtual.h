#ifndef FS_VIRTUAL_H
#define FS_VIRTUAL_H

#include "fs/request/request.h"

/*
 * The files of .zkfs/, which have no znode. fs/inode/zkfs_dir.h has their table.
 *
 * status has one "key value" a line, as things were at the first read:
 *
 *	source 10.0.0.1:2181,10.0.0.2:2181/app
 *	session 0x100001a2b3c0000
 *	state CONNECTED
 *	server 10.0.0.2:2181
 *	mode follower
 *	timeout_ms 10000
 *	zxid 0x500000123
 *	...
 *
 * The mode (by srvr) is asked for when the session is connected, and at open
 * where the last answer is older than VIRTUAL_MODE_AGE_MAX_MS; the first read
 * waits for it.
 *
 * members has the table of the ensemble's members (src/zk/ensemble_text.h), for which the
 * servers are asked at open. A read waits for their answer.
 *
 * locks has a line for each lock that was held or awaited at open:
 * "STATE KIND CALL PID OPENER TIME PATH". A read waits for the filter of fs/events/audience.h.
 *
 * events is an endless stream with a line for each change below the mount's
 * root, from open on: "ZXID CREATED|CHANGED|DELETED PATH". The zxid is in hex,
 * and "-" where the server doesn't tell it (before 3.9); the path is the
 * znode's, relative to the mount. Each reader has a queue of at most
 * AUDIENCE_SIZE_MAX bytes, within fs/core/budget.h; one that reads too slowly
 * finds "- LOST COUNT" in the place of missing lines. A read waits for a line
 * (O_NONBLOCK: EAGAIN), and poll works.
 *
 * at, since and stale are those of fs/past/past.h, which begins and ends with this module.
 */
enum { VIRTUAL_MODE_AGE_MAX_MS = 1000 };

struct virtual *virtual_new(struct fs *fs);
void virtual_free(struct virtual *virtual);

/* The session is connected, maybe to another server; or it is disconnected. */
void virtual_connected(struct fs *fs);
void virtual_disconnected(struct fs *fs);

/* node is a regular file of that table. */
void virtual_open(struct request *request, struct node *node, struct fuse_file_info *fi);
void virtual_read(struct request *request, struct node *node, struct fuse_file_info *fi,
		  size_t size, off_t offset);
void virtual_release(struct request *request, struct fuse_file_info *fi);

/* The events for poll(2). poll is taken over, and woken when there is more; or NULL. */
unsigned virtual_poll(struct node *node, struct fuse_file_info *fi, struct fuse_pollhandle *poll);

#endif
