#include "replica/system/process.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

long long process_directory_size(const char *path)
{
	DIR *directory = opendir(path);
	struct dirent *at;
	struct stat stat;
	long long size = 0;

	if (!directory)
		return 0;
	while ((at = readdir(directory)))
		if (fstatat(dirfd(directory), at->d_name, &stat, AT_SYMLINK_NOFOLLOW) == 0 &&
		    S_ISREG(stat.st_mode))
			size += stat.st_size;
	(void)closedir(directory); /* it was only read */
	return size;
}

static size_t count_open_files(void)
{
	struct stat status;
	DIR *directory;
	size_t count = 0;

	/* Since Linux 6.2 the directory's size is the count, and reading it is not needed. */
	if (stat("/proc/self/fd", &status) == 0 && status.st_size > 0)
		return (size_t)status.st_size;
	directory = opendir("/proc/self/fd");
	if (!directory)
		return 0;
	while (readdir(directory))
		count++;
	(void)closedir(directory);        /* it was only read */
	return count > 3 ? count - 3 : 0; /* ".", "..", and the directory itself */
}

static void look_at_memory(struct monitor_process *process)
{
	uint64_t page_size = (uint64_t)sysconf(_SC_PAGESIZE);
	FILE *file = fopen("/proc/self/statm", "re");
	unsigned long long virtual_pages, resident_pages;

	if (!file)
		return;
	if (fscanf(file, "%llu %llu", &virtual_pages, &resident_pages) == 2) {
		process->virtual_size = virtual_pages * page_size;
		process->resident_size = resident_pages * page_size;
	}
	(void)fclose(file); /* it was only read */
}

static uint64_t ms_of(const struct timeval *time)
{
	return (uint64_t)time->tv_sec * 1000 + (uint64_t)time->tv_usec / 1000;
}

void process_look(struct monitor_process *process)
{
	struct rlimit limit = {0};
	struct rusage usage = {0};

	/* What the system does not tell stays 0. */
	(void)getrlimit(RLIMIT_NOFILE, &limit);
	(void)getrusage(RUSAGE_SELF, &usage);
	process->open_files = count_open_files();
	process->open_files_max = limit.rlim_cur;
	process->cpu_ms = ms_of(&usage.ru_utime) + ms_of(&usage.ru_stime);
	look_at_memory(process);
}

/* Without a writable /proc, the kernel chooses by size. */
void process_yield_memory(void)
{
	int fd = open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC);

	if (fd < 0)
		return;
	(void)dprintf(fd, "1000");
	(void)close(fd);
}
