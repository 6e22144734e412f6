/*
 * This library for LD_PRELOAD delays syncs, and writes to files that were opened with O_DSYNC. The
 * file $SLOW_SYNC holds a struct control, which another process may read and change at any time.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

struct control {
	_Atomic int64_t delay_ms;
	_Atomic int64_t delayed_count;
};

static struct control *control;

__attribute__((constructor)) static void map_control(void)
{
	const char *name = getenv("SLOW_SYNC");
	int fd = name ? open(name, O_RDWR | O_CLOEXEC) : -1;

	control = mmap(NULL, sizeof(*control), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	if (control == MAP_FAILED)
		abort();
}

static void delay(void)
{
	int64_t delay_ms = control->delay_ms;
	struct timespec left = {.tv_sec = delay_ms / 1000, .tv_nsec = delay_ms % 1000 * 1000000};

	if (delay_ms == 0)
		return;
	control->delayed_count++;
	while (nanosleep(&left, &left) < 0 && errno == EINTR)
		continue;
}

int fsync(int fd)
{
	delay();
	return (int)syscall(SYS_fsync, fd);
}

int fdatasync(int fd)
{
	delay();
	return (int)syscall(SYS_fdatasync, fd);
}

ssize_t pwrite(int fd, const void *data, size_t size, off_t offset)
{
	if (control->delay_ms > 0 && fcntl(fd, F_GETFL) & O_DSYNC)
		delay();
	return syscall(SYS_pwrite64, fd, data, size, offset);
}
