#include "replica/sqlite/others.h"

#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "src/base/mem.h"

/*
 * A line of /proc/locks (proc(5)):
 *
 *	1: POSIX  ADVISORY  WRITE 4711 fe:00:131090 120 120
 */
struct lock {
	char access[8];
	int pid;
	unsigned major;
	unsigned minor;
	uint64_t inode;
};

static bool parse_lock(const char *line, struct lock *lock)
{
	return sscanf(line, "%*u: %*s %*s %7s %d %x:%x:%" SCNu64, lock->access, &lock->pid,
		      &lock->major, &lock->minor, &lock->inode) == 5;
}

/* Some file systems (btrfs, overlayfs) tell stat(2) another device: then the inode has to do. */
static bool is_on(const struct lock *lock, const char *path)
{
	struct stat file;

	return stat(path, &file) == 0 && lock->inode == file.st_ino &&
	       (lock->major == 0 ||
		(lock->major == major(file.st_dev) && lock->minor == minor(file.st_dev)));
}

static char *describe(int pid)
{
	char *path = mem_printf("/proc/%d/comm", pid);
	FILE *file = fopen(path, "re");
	char name[32] = "";

	free(path);
	if (file) {
		(void)!fgets(name, sizeof(name), file); /* without a name the number has to do */
		(void)fclose(file);                     /* it was only read */
	}
	name[strcspn(name, "\n")] = '\0';
	return *name ? mem_printf("%s (process %d)", name, pid) : mem_printf("process %d", pid);
}

char *others_lock_holder(const char *database)
{
	char *index = mem_printf("%s-shm", database);
	FILE *locks = fopen("/proc/locks", "re");
	struct lock lock;
	char line[256];
	int pid = 0;

	while (locks && pid == 0 && fgets(line, sizeof(line), locks))
		if (parse_lock(line, &lock) && strcmp(lock.access, "WRITE") == 0 && lock.pid > 0 &&
		    lock.pid != getpid() && (is_on(&lock, index) || is_on(&lock, database)))
			pid = lock.pid;
	if (locks)
		(void)fclose(locks); /* it was only read */
	free(index);
	return pid ? describe(pid) : NULL;
}

/* A lease for writing is given on a file that nobody else has open. */
bool others_have_open(const char *path)
{
	int fd = open(path, O_RDWR | O_CLOEXEC);
	/* A process that opens the file meanwhile breaks the lease. The kernel tells that by a
	 * signal, here by one that does nothing. */
	bool is_ours =
		fd >= 0 && fcntl(fd, F_SETSIG, SIGURG) == 0 && fcntl(fd, F_SETLEASE, F_WRLCK) == 0;

	/* Closing gives the lease back. */
	if (fd >= 0)
		(void)close(fd);
	return !is_ours;
}
