#include "replica/history/direct.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
	PAGE = UNDO_LOG_DIRECT_ALIGNMENT,
	/* A smaller append is not worth waiting for the disk. */
	APPEND_SIZE_MIN = 64 << 10,
	/* The kernel pins one huge page, and hands it to the disk, faster than many small ones. */
	BUFFER_SIZE = 2 << 20,
};

/* The name may have been given to another file since the caller opened it. */
static bool is_same_file(int fd, int other_fd)
{
	struct stat one, other;

	return fstat(fd, &one) == 0 && fstat(other_fd, &other) == 0 && one.st_dev == other.st_dev &&
	       one.st_ino == other.st_ino;
}

static bool make_buffer(struct undo_log_direct *direct)
{
	if (direct->buffer)
		return true;
	direct->buffer = aligned_alloc(BUFFER_SIZE, BUFFER_SIZE);
	if (direct->buffer)
		(void)madvise(direct->buffer, BUFFER_SIZE, MADV_HUGEPAGE); /* It is only a hint. */
	return direct->buffer;
}

static bool open_file(struct undo_log_direct *direct, const char *path, int fd)
{
	direct->fd = open(path, O_WRONLY | O_DIRECT | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
	direct->is_open = direct->fd >= 0;
	return direct->is_open && is_same_file(fd, direct->fd) && make_buffer(direct);
}

/* Returns how many of the bytes it wrote; 0 after an error. */
static size_t append_some(struct undo_log_direct *direct, int fd, const uint8_t *bytes, size_t size,
			  uint64_t offset)
{
	size_t before = offset % PAGE;
	size_t count = size < BUFFER_SIZE - before ? size : BUFFER_SIZE - before;
	size_t used = before + count;
	size_t padded = (used + PAGE - 1) / PAGE * PAGE;
	off_t start = (off_t)(offset - before);

	if (direct->end != offset && pread(fd, direct->buffer, before, start) != (ssize_t)before)
		return 0;
	memcpy(direct->buffer + before, bytes, count);
	memset(direct->buffer + used, 0, padded - used);
	if (pwrite(direct->fd, direct->buffer, padded, start) != (ssize_t)padded)
		return 0;
	memmove(direct->buffer, direct->buffer + used / PAGE * PAGE, used % PAGE);
	direct->end = offset + count;
	return count;
}

bool undo_log_direct_append(struct undo_log_direct *direct, const char *path, int fd,
			    struct bytes bytes, uint64_t offset)
{
	const uint8_t *data = bytes.data;

	if (bytes_size(bytes) < APPEND_SIZE_MIN || direct->has_failed)
		return false;
	direct->has_failed = !direct->is_open && !open_file(direct, path, fd);
	for (size_t done = 0, count; !direct->has_failed && done < bytes_size(bytes);
	     done += count) {
		count = append_some(direct, fd, data + done, bytes_size(bytes) - done,
				    offset + done);
		direct->has_failed = count == 0;
	}
	return !direct->has_failed;
}

void undo_log_direct_forget(struct undo_log_direct *direct)
{
	direct->end = 0;
}

void undo_log_direct_close(struct undo_log_direct *direct)
{
	if (direct->is_open)
		(void)close(direct->fd); /* Errors that matter are those of the sync. */
	*direct = (struct undo_log_direct){.buffer = direct->buffer};
}

void undo_log_direct_pass_buffer(struct undo_log_direct *closed, struct undo_log_direct *next)
{
	if (next && !next->buffer)
		next->buffer = closed->buffer;
	else
		free(closed->buffer);
	closed->buffer = NULL;
}
