/*
 * A library for LD_PRELOAD that measures how long the main thread's loop is held. It keeps the most
 * CPU time between two waits, in microseconds, in the first eight bytes of the file $TURN_METER. A
 * test reads the number there, and overwrites it with 0 to begin again. The machine's load does not
 * count, as it would for a client that times its pings.
 */
#include <fcntl.h>
#include <signal.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static __thread volatile int64_t *longest_us; /* Other threads have NULL. */
static int64_t woken_us;

__attribute__((constructor)) static void map_file(void)
{
	const char *name = getenv("TURN_METER");
	int fd = name ? open(name, O_RDWR | O_CLOEXEC) : -1;
	void *page = mmap(NULL, sizeof(int64_t), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);

	if (page == MAP_FAILED)
		abort();
	longest_us = page;
}

static int64_t cpu_us(void)
{
	struct timespec now;

	(void)clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now); /* Linux always has this clock */
	return (int64_t)now.tv_sec * 1000000 + now.tv_nsec / 1000;
}

int epoll_pwait(int fd, struct epoll_event *events, int count_max, int timeout_ms,
		const sigset_t *mask)
{
	int64_t held_us = longest_us ? cpu_us() - woken_us : 0;
	int count;

	if (longest_us && held_us > *longest_us)
		*longest_us = held_us;
	count = (int)syscall(SYS_epoll_pwait, fd, events, count_max, timeout_ms, mask, _NSIG / 8);
	if (longest_us)
		woken_us = cpu_us();
	return count;
}

int epoll_wait(int fd, struct epoll_event *events, int count_max, int timeout_ms)
{
	return epoll_pwait(fd, events, count_max, timeout_ms, NULL);
}
