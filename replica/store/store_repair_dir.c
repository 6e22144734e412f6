/*
 * A repair begins by bringing back directories that were removed. The store's descriptor of each
 * still tells whether it has a name anywhere, and on which volume it was.
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "replica/store/data_dir.h"
#include "replica/store/store_work.h"
#include "src/base/disk.h"
#include "src/base/mem.h"

/* The old modes of the directories above the store's are unknown, and may have been that strict. */
enum { PARENT_MODE = 0700, MYID_SIZE_MAX = 4096 };

struct place {
	const char *path;
	int fd;
	char *parent;
	struct stat locked;
	bool is_lost;
};

static bool is_same_file(const struct stat *a, const struct stat *b)
{
	return a->st_dev == b->st_dev && a->st_ino == b->st_ino;
}

/* ---- obstacles ---- */

/* Return whether the nearest existing directory of the path is on that device. */
static bool is_on_device(const char *path, dev_t device)
{
	struct stat status;
	char *parent;
	bool is_on;

	if (stat(path, &status) == 0)
		return status.st_dev == device;
	parent = disk_parent(path);
	is_on = strcmp(parent, path) != 0 && is_on_device(parent, device);
	free(parent);
	return is_on;
}

static bool has_entries(const char *path)
{
	DIR *stream = disk_open_dir(path);
	struct dirent *entry;
	bool has = false;

	if (!stream)
		return errno != ENOENT;
	while (!has && (entry = readdir(stream)))
		has = strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0;
	(void)closedir(stream); /* It was only read. */
	return has;
}

/* Apache's files in the old parent are those that this server has taken over. */
static bool has_new_apache_data(const struct place *place)
{
	struct stat old, now;

	return disk_exists_in(place->parent, "version-2") &&
	       !(fstatat(place->fd, "..", &old, 0) == 0 && stat(place->parent, &now) == 0 &&
		 is_same_file(&old, &now));
}

static int examine(struct place *place, struct error *ret_error)
{
	struct stat named;

	if (fstat(place->fd, &place->locked) < 0)
		return error_of_file(ret_error, place->path);
	place->is_lost = stat(place->path, &named) < 0 || !is_same_file(&named, &place->locked);
	if (!place->is_lost)
		return 0;
	if (!is_on_device(place->path, place->locked.st_dev))
		return error_set(
			ret_error, -ESTALE,
			"%s is no longer on the same volume; mount that volume there again",
			place->path);
	/* With two stores, a restart on the renamed one would lose the later writes. */
	if (place->locked.st_nlink > 0)
		return error_set(
			ret_error, -ESTALE,
			"%s was renamed or unmounted, and still has every write; put it back",
			place->path);
	if (has_entries(place->path) || has_new_apache_data(place))
		return error_set(ret_error, -EEXIST,
				 "%s now has other data; move it away to keep the server's data",
				 place->parent);
	return 0;
}

static int check_myid(const char *path, int64_t myid, struct error *ret_error)
{
	char *text = disk_read_text(path, MYID_SIZE_MAX);
	bool is_other = text ? strtoll(text, NULL, 10) != myid : disk_exists(path);

	free(text);
	if (is_other)
		return error_set(ret_error, -EEXIST,
				 "%s is another server's; move it away to keep this server's data",
				 path);
	return 0;
}

/* ---- making them ---- */

static int make_parents(const char *path)
{
	char *parent;
	int error;

	if (disk_exists(path))
		return 0;
	parent = disk_parent(path);
	error = strcmp(parent, path) != 0 ? make_parents(parent) : -ENOENT;
	if (!error)
		error = mkdir(path, PARENT_MODE) == 0 ? disk_sync_parent(path) : -errno;
	free(parent);
	return error;
}

/* The descriptor keeps its number, because other threads use it. */
static int make_again(const struct place *place, struct error *ret_error)
{
	int fd = -1, error = make_parents(place->parent);

	if (error)
		return error_set(ret_error, -ENOENT,
				 "%s can't be created: %s; run \"install -d -o %u -m 700 %s\"",
				 place->parent, strerror(-error), (unsigned)geteuid(),
				 place->parent);
	error = data_dir_lock_new(place->path, &fd);
	if (!error) {
		/* A file system without modes refuses, and its mount options decide. */
		(void)fchmod(fd, place->locked.st_mode & 07777);
		error = dup3(fd, place->fd, O_CLOEXEC) < 0 ? -errno : 0;
		(void)close(fd); /* The lock stays with the duplicate. */
	}
	return error ? error_set(ret_error, error, "%s: %s", place->path, strerror(-error)) : 0;
}

static int write_myid(const char *path, int64_t myid, struct error *ret_error)
{
	char *text = mem_printf("%" PRId64 "\n", myid);
	int error = disk_exists(path) ? 0 : data_dir_write_file(path, text);

	free(text);
	return error ? error_set(ret_error, error, "%s: %s", path, strerror(-error)) : 0;
}

int store_repair_directories(struct store *store, struct error *ret_error)
{
	const struct store_dir *dir = &store->fixed.dir;
	struct place places[] = {
		{.path = dir->data, .fd = dir->data_fd, .parent = disk_parent(dir->data)},
		{.path = dir->log, .fd = dir->log_fd, .parent = disk_parent(dir->log)},
	};
	size_t count = dir->log_fd == dir->data_fd ? 1 : 2;
	char *myid_path = mem_printf("%s/myid", places[0].parent);
	int error = 0;

	for (size_t i = 0; !error && i < count; i++)
		error = examine(&places[i], ret_error);
	if (!error && !store->fixed.is_standalone)
		error = check_myid(myid_path, store->state.myid, ret_error);
	for (size_t i = 0; !error && i < count; i++)
		if (places[i].is_lost)
			error = make_again(&places[i], ret_error);
	if (!error && !store->fixed.is_standalone)
		error = write_myid(myid_path, store->state.myid, ret_error);
	free(myid_path);
	free(places[0].parent);
	free(places[1].parent);
	return error;
}

bool store_has_directories(const struct store *store)
{
	struct error why;

	return store_dir_check_place(&store->fixed.dir, &why) == 0;
}
