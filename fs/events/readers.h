#ifndef FS_READERS_H
#define FS_READERS_H

#include "fs/request/request.h"

/* The reads and the poll(2) that wait at one open file of .zkfs. Reads are answered in order. */
struct reading {
	struct request *request;
	size_t size;
	off_t offset;
	bool may_wait; /* false with O_NONBLOCK */
};

/* Answer the request, or return false to let it wait. */
typedef bool (*readers_answer_fn)(void *data, const struct reading *reading);

struct readers {
	struct list waiting;
	struct fuse_pollhandle *poll; /* or NULL */
};

void readers_init(struct readers *readers);
/* No read may wait any more. */
void readers_release(struct readers *readers);

void readers_read(struct readers *readers, struct request *request, const struct fuse_file_info *fi,
		  size_t size, off_t offset, readers_answer_fn answer, void *data);

/* Offer the waiting reads to answer again. */
void readers_wake(struct readers *readers, bool wakes_poll, readers_answer_fn answer, void *data);

/* The events for poll(2). poll is taken over; or NULL. */
unsigned readers_poll(struct readers *readers, struct fuse_pollhandle *poll, bool is_readable);

/* Answer a read with the start of a stream's text, and remove that. */
void readers_give(const struct reading *reading, struct buf *text);
/* Answer it with the part of a fixed text that is at its offset. */
void readers_give_at(const struct reading *reading, const struct buf *text);

#endif
