/*
 * fsload: repeats a small file operation in a directory. One process makes the system calls of the
 * command itself, so that starting programs isn't what is measured.
 *
 *	fsload DIR KIND SECONDS
 *	fsload DIR KIND COUNTx
 *
 * The files f0 .. f999 must be in DIR, and the operations take them in turn; find walks
 * DIR/tree. KIND is one of the table in main. Prints the number of operations, their seconds, and
 * the CPU seconds of this process.
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

enum { FILE_COUNT = 1000 };

typedef void (*operation_fn)(int dir, const char *name);

static int checked(int result, const char *what)
{
	if (result >= 0)
		return result;
	fprintf(stderr, "fsload: %s: %s\n", what, strerror(errno));
	exit(1);
}

static double clock_s(clockid_t clock)
{
	struct timespec now;

	clock_gettime(clock, &now);
	return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

/* ---- files ---- */

static void do_stat(int dir, const char *name)
{
	struct stat stat_buf;

	checked(fstatat(dir, name, &stat_buf, AT_SYMLINK_NOFOLLOW), "stat");
}

static void do_cat(int dir, const char *name)
{
	int fd = checked(openat(dir, name, O_RDONLY), "open");
	char buf[4096];

	while (checked((int)read(fd, buf, sizeof(buf)), "read") > 0)
		;
	checked(close(fd), "close");
}

static int open_to_write(int dir, const char *name, int flags)
{
	return checked(openat(dir, name, O_WRONLY | O_CREAT | flags, 0644), "open");
}

/* Shells and touch(1) move the descriptor, and so close it once before they use it. */
static int move(int fd, int to)
{
	checked(dup2(fd, to), "dup2");
	checked(close(fd), "close");
	return to;
}

static void redirect_line(int fd)
{
	int saved = checked(dup(STDOUT_FILENO), "dup");

	checked((int)write(move(fd, STDOUT_FILENO), "hi\n", 3), "write");
	move(saved, STDOUT_FILENO);
}

static void do_echo(int dir, const char *name)
{
	int fd = open_to_write(dir, name, O_TRUNC);

	checked((int)write(fd, "hi\n", 3), "write");
	checked(close(fd), "close");
}

static void do_shell(int dir, const char *name)
{
	redirect_line(open_to_write(dir, name, O_TRUNC));
}

static void do_append(int dir, const char *name)
{
	redirect_line(open_to_write(dir, name, O_APPEND));
}

static void do_touch(int dir, const char *name)
{
	int saved = checked(dup(STDIN_FILENO), "dup");

	checked(futimens(move(open_to_write(dir, name, O_NONBLOCK), STDIN_FILENO), NULL),
		"futimens");
	move(saved, STDIN_FILENO);
}

static void do_flock(int dir, const char *name)
{
	int fd = checked(openat(dir, name, O_RDONLY), "open");

	checked(flock(fd, LOCK_EX), "flock");
	checked(close(fd), "close");
}

/* ---- names ---- */

static void do_new(int dir, const char *name)
{
	do_shell(dir, "new");
	checked(unlinkat(dir, "new", 0), "unlink");
}

static void do_replace(int dir, const char *name)
{
	do_shell(dir, "new");
	checked(renameat(dir, "new", dir, name), "rename");
}

static void do_mkdir(int dir, const char *name)
{
	checked(mkdirat(dir, "new", 0755), "mkdir");
	checked(unlinkat(dir, "new", AT_REMOVEDIR), "rmdir");
}

/* ---- directories ---- */

static DIR *open_stream(int dir, const char *name)
{
	DIR *stream = fdopendir(checked(openat(dir, name, O_RDONLY | O_DIRECTORY), "open"));

	checked(stream ? 0 : -1, "opendir");
	return stream;
}

static void list(int dir, bool is_long)
{
	DIR *stream = open_stream(dir, ".");

	for (struct dirent *entry; (entry = readdir(stream));)
		if (is_long || entry->d_type == DT_UNKNOWN)
			do_stat(dir, entry->d_name);
	closedir(stream);
}

/* It needs the type of each entry, as ls -F does. */
static void do_ls(int dir, const char *name)
{
	list(dir, false);
}

static void do_ls_long(int dir, const char *name)
{
	list(dir, true);
}

static void walk(int dir, const char *name)
{
	DIR *stream = open_stream(dir, name);

	for (struct dirent *entry; (entry = readdir(stream));)
		if (entry->d_type == DT_DIR && entry->d_name[0] != '.')
			walk(dirfd(stream), entry->d_name);
	closedir(stream);
}

static void do_find(int dir, const char *name)
{
	walk(dir, "tree");
}

static void repeat(operation_fn operation, int dir, const char *end)
{
	double begin_s = clock_s(CLOCK_MONOTONIC), cpu_s = clock_s(CLOCK_PROCESS_CPUTIME_ID);
	char *unit;
	double limit = strtod(end, &unit);
	double count = 0, seconds;

	do {
		char name[32];

		snprintf(name, sizeof(name), "f%lu", (unsigned long)count++ % FILE_COUNT);
		operation(dir, name);
		seconds = clock_s(CLOCK_MONOTONIC) - begin_s;
	} while ((*unit == 'x' ? count : seconds) < limit);
	printf("%.0f %.6f %.6f\n", count, seconds, clock_s(CLOCK_PROCESS_CPUTIME_ID) - cpu_s);
}

int main(int argc, char **argv)
{
	static const struct {
		const char *name;
		operation_fn operation;
	} kinds[] = {
		{"stat", do_stat},   {"cat", do_cat},       {"echo", do_echo},
		{"shell", do_shell}, {"append", do_append}, {"touch", do_touch},
		{"flock", do_flock}, {"new", do_new},       {"replace", do_replace},
		{"mkdir", do_mkdir}, {"ls", do_ls},         {"long", do_ls_long},
		{"find", do_find},
	};

	for (size_t i = 0; argc == 4 && i < sizeof(kinds) / sizeof(*kinds); i++) {
		if (strcmp(argv[2], kinds[i].name) != 0)
			continue;
		repeat(kinds[i].operation, checked(open(argv[1], O_RDONLY | O_DIRECTORY), argv[1]),
		       argv[3]);
		return 0;
	}
	fputs("usage: fsload DIR KIND SECONDS|COUNTx\n", stderr);
	return 1;
}
