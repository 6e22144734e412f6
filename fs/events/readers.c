#include "fs/events/readers.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>

#include "src/base/assert.h"
#include "src/base/mem.h"

struct waiting {
	struct list link;
	struct reading reading;
};

static void set_poll(struct readers *readers, struct fuse_pollhandle *poll)
{
	if (readers->poll)
		fuse_pollhandle_destroy(readers->poll);
	readers->poll = poll;
}

void readers_init(struct readers *readers)
{
	*readers = (struct readers){0};
	list_init(&readers->waiting);
}

void readers_release(struct readers *readers)
{
	ASSERT(list_is_empty(&readers->waiting));
	set_poll(readers, NULL);
}

static void waiting_free(struct waiting *waiting)
{
	struct request *request = waiting->reading.request;

	list_remove(&waiting->link);
	request->on_withdraw = NULL;
	free(waiting);
	request_drop(request);
}

/* At the kernel's limit nothing has failed, and programs repeat a read that is interrupted. */
static void on_withdraw(struct request *request, int error)
{
	if (error == ETIMEDOUT)
		request_reply_error(request, EINTR);
	waiting_free(request->data);
}

void readers_read(struct readers *readers, struct request *request, const struct fuse_file_info *fi,
		  size_t size, off_t offset, readers_answer_fn answer, void *data)
{
	struct reading reading = {request, size, offset, !(fi->flags & O_NONBLOCK)};
	struct waiting *waiting;

	if (answer(data, &reading))
		return;
	waiting = mem_alloc(sizeof(*waiting));
	waiting->reading = reading;
	list_init(&waiting->link);
	list_append(&readers->waiting, &waiting->link);
	request_hold(request);
	request->data = waiting;
	request->on_withdraw = on_withdraw;
}

void readers_wake(struct readers *readers, bool wakes_poll, readers_answer_fn answer, void *data)
{
	list_for_each_item_safe (&readers->waiting, struct waiting, waiting) {
		if (answer(data, &waiting->reading))
			waiting_free(waiting);
	}
	if (!wakes_poll || !readers->poll)
		return;
	/*
	 * The loop may send this notification itself: it takes no lock that a caller of this mount
	 * could hold. It fails for a file that nobody has open any more.
	 */
	(void)fuse_lowlevel_notify_poll(readers->poll);
	set_poll(readers, NULL);
}

unsigned readers_poll(struct readers *readers, struct fuse_pollhandle *poll, bool is_readable)
{
	if (poll)
		set_poll(readers, poll);
	return is_readable ? POLLIN | POLLRDNORM : 0;
}

void readers_give(const struct reading *reading, struct buf *text)
{
	size_t given = text->size < reading->size ? text->size : reading->size;

	request_reply_data(reading->request, text->data, given);
	buf_consume(text, given);
}

void readers_give_at(const struct reading *reading, const struct buf *text)
{
	size_t begin, left;

	begin = (size_t)reading->offset < text->size ? (size_t)reading->offset : text->size;
	left = text->size - begin;
	request_reply_data(reading->request, left > 0 ? text->data + begin : NULL,
			   left < reading->size ? left : reading->size);
}
