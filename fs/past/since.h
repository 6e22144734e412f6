#ifndef FS_SINCE_H
#define FS_SINCE_H

#include "fs/past/old.h"
#include "fs/request/request.h"

/*
 * .zkfs/since/WHEN: the lines of .zkfs/events, from the past on. Each has its zxid.
 *
 *  1. A zxid names the first transaction that is listed, so a reader that stopped within a multi
 *     misses none of it. A time or an age names the state after which the lines begin.
 *  2. All lines come from the server's log, those of the present too, so none is missed or
 *     repeated after a reconnect or a new session. Events and a timer only say when to ask again.
 *  3. The log is fetched as fast as it is read, so no line is lost for lack of memory. A reader
 *     that falls out of the history gets ERANGE after its last line.
 *  4. With O_NONBLOCK, EAGAIN means that the reader has every change that the mount has heard of.
 *  5. A user gets a line only if the modes of that time, and the last ones, let that user list and
 *     enter every directory on its path. Where they can't be found out, the line is "- LOST 1".
 */
void since_open(struct request *request, const struct old *old);
void since_read(struct request *request, const struct fuse_file_info *fi, size_t size);
unsigned since_poll(const struct fuse_file_info *fi, struct fuse_pollhandle *poll);
void since_release(struct request *request, const struct fuse_file_info *fi);

/* Something may have changed on the server. */
void since_look_again(struct past *past);
void since_free_all(struct past *past);

#endif
