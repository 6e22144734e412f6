#include "replica/store/data_dir.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "replica/store/store.h"
#include "src/base/disk.h"
#include "src/base/mem.h"

static int make_one(const char *path)
{
	if (mkdir(path, 0755) == 0)
		return disk_sync_parent(path);
	return errno == EEXIST ? 0 : -errno;
}

int data_dir_make(const char *path)
{
	char *copy = mem_strdup(path);
	char *slash = copy;
	int error = 0;

	while (error == 0 && slash) {
		slash = strchr(slash + 1, '/');
		if (slash)
			*slash = '\0';
		error = make_one(copy);
		if (slash)
			*slash = '/';
	}
	free(copy);
	return error;
}

static int write_text(const char *path, const char *text, mode_t mode)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, mode);
	int error;

	if (fd < 0)
		return -errno;
	error = disk_write(fd, text, strlen(text));
	if (error == 0 && fsync(fd) < 0)
		error = -errno;
	if (close(fd) < 0 && error == 0)
		error = -errno;
	return error;
}

int data_dir_write_file(const char *path, const char *text)
{
	char *made = mem_printf("%s.new", path);
	struct stat before;
	bool is_there = stat(path, &before) == 0;
	int error = text ? write_text(made, text, is_there ? before.st_mode & 0777 : 0644) : 0;

	if (error == 0 && text && is_there)
		(void)!chown(made, before.st_uid, before.st_gid); /* only root can give it away */

	if (error == 0 && (text ? rename(made, path) : unlink(path)) < 0)
		error = -errno;
	if (error == 0)
		error = disk_sync_parent(path);
	free(made);
	return error;
}

int data_dir_rename(const char *from, const char *to)
{
	int error = rename(from, to) < 0 ? -errno : disk_sync_parent(to);

	return error ? error : disk_sync_parent(from);
}

int data_dir_lock_new(const char *path, int *ret_fd)
{
	int error = make_one(path);
	int fd;

	if (error)
		return error;
	fd = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	if (fd < 0)
		return -errno;
	if (flock(fd, LOCK_EX | LOCK_NB) < 0) {
		error = -errno;
		(void)close(fd); /* nothing was written through it */
		return error;
	}
	*ret_fd = fd;
	return 0;
}

bool data_dir_is_locked(const char *databases)
{
	int fd = open(databases, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	bool is_held = fd >= 0 && flock(fd, LOCK_SH | LOCK_NB) != 0;

	if (fd >= 0)
		(void)close(fd); /* it was only locked */
	return is_held;
}

char *data_dir_databases(const char *path)
{
	return mem_printf("%s/zkfs-%d", path, STORE_FORMAT);
}

/* What stays is told by who finds it. */
static void remove_files(DIR *dir, const char *prefix)
{
	struct dirent *entry;

	rewinddir(dir);
	while ((entry = readdir(dir)))
		if (entry->d_name[0] != '.' && strncmp(entry->d_name, prefix, strlen(prefix)) == 0)
			(void)unlinkat(dirfd(dir), entry->d_name, 0);
}

void data_dir_remove_databases(const char *path)
{
	char *databases = data_dir_databases(path);
	DIR *dir = disk_open_dir(databases);

	/* The lock is the store's (store_dir.h): another process may have come. */
	if (dir && flock(dirfd(dir), LOCK_EX | LOCK_NB) == 0) {
		remove_files(dir, "state.db");
		remove_files(dir, "");
		(void)rmdir(databases);
	}
	if (dir)
		(void)closedir(dir); /* it was only read */
	free(databases);
}

bool data_dir_may_bootstrap(const char *path)
{
	return disk_exists_in(path, "initialize");
}

void data_dir_forget_bootstrap(const char *path)
{
	char *name = mem_printf("%s/initialize", path);

	(void)unlink(name); /* most often there is none */
	free(name);
}

static char *address_file(const char *databases)
{
	return mem_printf("%s/address", databases);
}

int data_dir_write_address(const char *databases, const char *address)
{
	char *name = address_file(databases);
	FILE *file = fopen(name, "we");
	int error = 0;

	if (!file) {
		error = -errno;
	} else {
		/* stdio keeps the first error for fclose to tell. */
		(void)fprintf(file, "%s\n", address);
		if (fclose(file) != 0)
			error = -errno;
	}
	free(name);
	return error;
}

void data_dir_remove_address(const char *databases)
{
	char *name = address_file(databases);

	(void)unlink(name); /* left behind, it says nothing: the lock is what counts */
	free(name);
}

char *data_dir_read_address(const char *databases)
{
	char *name = address_file(databases);
	FILE *file = fopen(name, "re");
	char line[128] = "";

	free(name);
	if (!file)
		return NULL;
	(void)!fgets(line, sizeof(line), file);
	(void)fclose(file); /* it was only read */
	line[strcspn(line, "\n")] = '\0';
	return *line ? mem_strdup(line) : NULL;
}
