#include "fs/handle/holder.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "fs/host/process.h"
#include "fs/host/signals.h"
#include "src/base/mount_table.h"

/* The lines that are needed come first: pos, flags, mnt_id, and since Linux 5.14 ino. */
enum { TEXT_SIZE = 256, OCTAL = 8, DECIMAL = 10 };

/* The flags that tell two opens of one file apart. */
enum { TELLING_FLAGS = O_ACCMODE | O_APPEND };

struct search {
	struct holders *holders;
	const struct held_file *file;
	int flags_mask;
	pid_t closer;  /* its process */
	pid_t process; /* the one that is being looked at */
	unsigned descriptor_count;
	int ignored_count; /* so many more descriptors of the file don't count */
	bool lacks_inodes; /* an fdinfo was readable, but had no inode number */
};

/* Read the beginning of a file of /proc as a string. 0 or a negative errno. */
static int read_text(int fd, char ret_text[TEXT_SIZE])
{
	ssize_t size = pread(fd, ret_text, TEXT_SIZE - 1, 0);

	if (size < 0)
		return -errno;
	ret_text[size] = '\0';
	return 0;
}

static int read_text_at(int dir, const char *path, char ret_text[TEXT_SIZE])
{
	int fd = openat(dir, path, O_RDONLY | O_CLOEXEC);
	int error;

	if (fd < 0)
		return -errno;
	error = read_text(fd, ret_text);
	(void)close(fd); /* nothing was written */
	return error;
}

pid_t holder_last_pid(const struct holders *holders)
{
	char text[TEXT_SIZE] = "";
	const char *last;

	if (read_text(holders->loadavg, text) != 0)
		return 0;
	last = strrchr(text, ' ');
	return last ? (pid_t)strtol(last, NULL, DECIMAL) : 0;
}

/* A 32-bit kernel folds the two halves of an inode number into one. */
static bool is_ino(uint64_t shown, uint64_t ino)
{
	return shown == ino || shown == (uint32_t)(ino ^ ino >> 32);
}

bool holder_confuses(const struct held_file *one, const struct held_file *other)
{
	return one->ino == other->ino && !((one->flags ^ other->flags) & TELLING_FLAGS);
}

/*
 * All mounts of a tree have the same inode numbers. A stat(2) of /proc/PID/fd/N would be simpler,
 * but on some kernels it waits for an execve(2) of that process, which may wait for this mount.
 */
static bool is_on_other_device(const struct search *search, const char *text)
{
	const char *field = strstr(text, "\nmnt_id:");
	long id = field ? strtol(field + strlen("\nmnt_id:"), NULL, DECIMAL) : -1;
	struct mount_table table;
	bool is_other = false;

	if (search->file->device == 0 || id == search->holders->mount_id)
		return false;
	mount_table_init_from(&table, process_path(search->process, "mountinfo").text);
	for (size_t i = 0; i < table.count; i++)
		is_other |= table.entries[i].id == id &&
			    table.entries[i].device != search->file->device;
	mount_table_release(&table);
	if (!is_other)
		search->holders->mount_id = id;
	return is_other;
}

static enum finding look_at_fdinfo(struct search *search, const char *text)
{
	const struct held_file *file = search->file;
	const char *flags = strstr(text, "\nflags:");
	const char *ino = strstr(text, "\nino:");
	long differences;

	search->lacks_inodes = flags && !ino;
	if (!flags || !ino)
		return FOUND_HIDDEN;
	if (!is_ino(strtoull(ino + strlen("\nino:"), NULL, DECIMAL), file->ino))
		return FOUND_NONE;
	if (file->position && strtoll(text + strlen("pos:"), NULL, DECIMAL) != file->position)
		return FOUND_NONE;
	differences =
		strtol(flags + strlen("\nflags:"), NULL, OCTAL) ^ (file->flags & TELLING_FLAGS);
	if (differences & search->flags_mask)
		return FOUND_NONE;
	return is_on_other_device(search, text) ? FOUND_NONE : FOUND_HOLDER;
}

static enum finding look_at_descriptor(struct search *search, int dir, const char *name)
{
	char text[TEXT_SIZE] = "";

	if (++search->descriptor_count > HOLDER_DESCRIPTORS_MAX)
		return FOUND_HOLDER; /* there may be one */
	if (read_text_at(dir, name, text) == -ENOENT)
		return FOUND_NONE; /* it was closed meanwhile */
	return look_at_fdinfo(search, text);
}

static enum finding look_at_process(struct search *search, pid_t process)
{
	enum finding finding = FOUND_NONE;
	const struct dirent *entry;
	DIR *dir;

	search->process = process;
	dir = opendir(process_path(process, "fdinfo").text);
	if (!dir)
		return FOUND_HIDDEN;
	while (finding == FOUND_NONE && (entry = readdir(dir))) {
		if (entry->d_name[0] != '.')
			finding = look_at_descriptor(search, dirfd(dir), entry->d_name);
		if (finding == FOUND_HOLDER && search->ignored_count-- > 0)
			finding = FOUND_NONE;
	}
	(void)closedir(dir); /* nothing was written */
	return finding;
}

/* A process that begins to die during the search loses its descriptors, so that check is last. */
static enum finding look_at_other(struct search *search, pid_t process)
{
	enum finding finding = look_at_process(search, process);

	return finding != FOUND_HOLDER && signals_death_of(process).signal ? FOUND_HOLDER : finding;
}

/* ---- a glance ---- */

static void forget_glanced(struct holders *holders)
{
	/* Nothing was written to these. */
	for (int i = 0; i < HOLDER_GLANCE_MAX; i++) {
		if (holders->fdinfos[i] >= 0)
			(void)close(holders->fdinfos[i]);
		holders->fdinfos[i] = -1;
	}
	if (holders->fdinfo_dir >= 0)
		(void)close(holders->fdinfo_dir);
	holders->fdinfo_dir = -1;
}

static enum finding glance_at_descriptor(struct search *search, int number)
{
	struct holders *holders = search->holders;
	int *fdinfo = &holders->fdinfos[number];
	char text[TEXT_SIZE] = "";
	char name[16];
	int error;

	if (*fdinfo < 0) {
		(void)snprintf(name, sizeof(name), "%d", number);
		*fdinfo = openat(holders->fdinfo_dir, name, O_RDONLY | O_CLOEXEC);
	}
	error = *fdinfo < 0 ? -errno : read_text(*fdinfo, text);
	if (error)
		return error == -ENOENT ? FOUND_NONE : FOUND_HIDDEN;
	search->descriptor_count++;
	return look_at_fdinfo(search, text);
}

/* readdir(3) would list a thousand descriptors, which the kernel gives in ascending order. */
static struct glance glance_at_list(struct search *search)
{
	const struct holders *holders = search->holders;
	enum { ENTRY_SIZE = 24, LIST_SIZE = (2 + HOLDER_GLANCE_MAX + 2) * ENTRY_SIZE };
	alignas(struct dirent64) char entries[LIST_SIZE + sizeof(struct dirent64)];
	ssize_t size = lseek(holders->fdinfo_dir, 0, SEEK_SET) == 0
			       ? getdents64(holders->fdinfo_dir, entries, LIST_SIZE)
			       : -1;
	enum finding finding = size > 0 ? FOUND_NONE : FOUND_HIDDEN;

	for (ssize_t at = 0; at < size && finding == FOUND_NONE;) {
		const struct dirent64 *entry = (const void *)(entries + at);
		long number = strtol(entry->d_name, NULL, DECIMAL);

		at += entry->d_reclen;
		if (number >= HOLDER_GLANCE_MAX)
			return (struct glance){.has_descriptors = true};
		if (entry->d_name[0] != '.' && number != STDOUT_FILENO)
			finding = glance_at_descriptor(search, (int)number);
	}
	return (struct glance){.holds = finding == FOUND_HOLDER,
			       .has_descriptors = search->descriptor_count > 0,
			       .is_complete = finding != FOUND_HIDDEN};
}

static struct glance glance_again(struct search *search)
{
	/* Each shell redirection leaves the file there, so that is worth a look before the list. */
	if (glance_at_descriptor(search, STDOUT_FILENO) == FOUND_HOLDER)
		return (struct glance){.holds = true, .has_descriptors = true, .is_complete = true};
	return glance_at_list(search);
}

/*
 * The files of /proc stay open for the same thread's next close. They show nothing after it has
 * ended, even if another thread has the same id by then.
 */
struct glance holder_glance(struct holders *holders, const struct held_file *file, pid_t thread)
{
	struct search search = {
		.holders = holders, .file = file, .flags_mask = TELLING_FLAGS, .process = thread};
	struct glance glance;

	if (holders->glanced == thread) {
		glance = glance_again(&search);
		if (glance.has_descriptors)
			return glance;
	}
	forget_glanced(holders);
	holders->fdinfo_dir =
		open(process_path(thread, "fdinfo").text, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	holders->glanced = thread;
	return glance_again(&search);
}

/* ---- a search ---- */

void holders_init(struct holders *holders)
{
	static const struct held_file no_file;
	struct search search = {.file = &no_file};

	holders->can_tell = look_at_process(&search, getpid()) != FOUND_HIDDEN;
	holders->lacks_inodes = search.lacks_inodes;
	holders->mount_id = -1;
	holders->glanced = 0;
	holders->fdinfo_dir = -1;
	for (int i = 0; i < HOLDER_GLANCE_MAX; i++)
		holders->fdinfos[i] = -1;
	holders->loadavg = open("/proc/loadavg", O_RDONLY | O_CLOEXEC);
}

void holders_release(struct holders *holders)
{
	forget_glanced(holders);
	if (holders->loadavg >= 0)
		(void)close(holders->loadavg); /* nothing was written */
}

/* Process ids are given out in a cycle. */
static bool is_between(pid_t pid, pid_t after, pid_t last)
{
	return after <= last ? pid > after && pid <= last : pid > after || pid <= last;
}

bool holder_is_younger(const struct holders *holders, const struct held_file *file, pid_t process)
{
	return file->last_pid == 0 || is_between(process, file->last_pid, holder_last_pid(holders));
}

/* A younger process that can't be looked at has ended, or belongs to another user. */
static bool a_younger_may_hold(const struct holders *holders, struct search *search)
{
	pid_t after = search->file->last_pid;
	pid_t last = holder_last_pid(holders);
	const struct dirent *entry;
	bool holds = false;
	DIR *proc;

	if (last == after)
		return last == 0;
	proc = opendir("/proc");
	if (!proc)
		return true;
	while (!holds && (entry = readdir(proc))) {
		pid_t pid = (pid_t)strtol(entry->d_name, NULL, DECIMAL);

		if (pid > 0 && is_between(pid, after, last))
			holds = pid != search->closer && look_at_other(search, pid) == FOUND_HOLDER;
	}
	(void)closedir(proc); /* nothing was written */
	return holds;
}

enum finding holder_find(struct holders *holders, const struct held_file *file, pid_t closer,
			 bool skips_closer, pid_t opener)
{
	struct search search = {
		.holders = holders, .file = file, .flags_mask = TELLING_FLAGS, .closer = closer};
	enum finding finding = FOUND_NONE;

	if (opener != 0)
		finding = look_at_other(&search, opener);
	if (finding == FOUND_NONE && !skips_closer)
		finding = look_at_process(&search, closer);
	if (finding != FOUND_NONE)
		return finding;
	/* A child that is about to run another program has such descriptors for a moment only. */
	search.flags_mask |= O_CLOEXEC;
	return a_younger_may_hold(holders, &search) ? FOUND_HOLDER : FOUND_NONE;
}

enum finding holder_find_more_than(struct holders *holders, const struct held_file *file,
				   pid_t process, int count)
{
	struct search search = {.holders = holders,
				.file = file,
				.flags_mask = TELLING_FLAGS | O_PATH,
				.ignored_count = count};

	return look_at_process(&search, process);
}

/* ---- a list ---- */

static void list_descriptor(struct descriptor_list *list, const char *text)
{
	const char *flags = strstr(text, "\nflags:");
	const char *ino = strstr(text, "\nino:");

	if (!flags || !ino)
		return;
	list->items[list->count].ino = strtoull(ino + strlen("\nino:"), NULL, DECIMAL);
	list->items[list->count++].flags = (int)strtol(flags + strlen("\nflags:"), NULL, OCTAL);
}

void holder_list(pid_t process, struct descriptor_list *ret_list)
{
	const struct dirent *entry;
	char text[TEXT_SIZE] = "";
	DIR *dir;

	ret_list->count = 0;
	dir = opendir(process_path(process, "fdinfo").text);
	if (!dir)
		return;
	for (int i = 0; i < HOLDER_LIST_MAX && (entry = readdir(dir)); i++) {
		if (entry->d_name[0] != '.' && read_text_at(dirfd(dir), entry->d_name, text) == 0)
			list_descriptor(ret_list, text);
	}
	(void)closedir(dir); /* nothing was written */
}

bool holder_list_has(const struct descriptor_list *list, const struct held_file *file)
{
	for (size_t i = 0; i < list->count; i++) {
		if (is_ino(list->items[i].ino, file->ino) &&
		    !((list->items[i].flags ^ file->flags) & TELLING_FLAGS))
			return true;
	}
	return false;
}
