/* Say that a disk is nearly full before the store can't write, which ends the server. */
#include "replica/driver/driver_room.h"

#include <dirent.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "src/base/disk.h"
#include "src/base/log.h"

enum {
	/* Looked at so often: the least mark of a disk is written in some seconds at most. */
	LOOK_INTERVAL_MS = 5000,
	BLOCK_SIZE = 512, /* of st_blocks */
	MIB = 1 << 20,
};

/* What the databases take; what can't be looked at takes nothing. */
static uint64_t databases_size(const char *path)
{
	DIR *stream = disk_open_dir(path);
	struct dirent *entry;
	struct stat file;
	uint64_t size = 0;

	if (!stream)
		return 0;
	while ((entry = readdir(stream)))
		if (fstatat(dirfd(stream), entry->d_name, &file, AT_SYMLINK_NOFOLLOW) == 0 &&
		    S_ISREG(file.st_mode))
			size += (uint64_t)file.st_blocks * BLOCK_SIZE;
	(void)closedir(stream); /* it was only read */
	return size;
}

static void look_at(struct room *room, const char *path)
{
	struct statvfs disk;
	uint64_t size, free_size;

	if (statvfs(path, &disk) != 0 || disk.f_blocks == 0)
		return;
	size = (uint64_t)disk.f_blocks * disk.f_frsize;
	free_size = (uint64_t)disk.f_bavail * disk.f_frsize;
	switch (room_look(room, size, free_size)) {
	case ROOM_IS_SHORT:
		log_warn("store",
			 "the disk of %s is nearly full: %" PRIu64 " of %" PRIu64
			 " MiB are free, %" PRIu64
			 " are used by this server, which exits when the disk is full: free some "
			 "space, or enlarge the disk",
			 path, free_size / MIB, size / MIB, databases_size(path) / MIB);
		break;
	case ROOM_IS_BACK:
		log_info("store",
			 "the disk of %s has enough free space again: %" PRIu64 " of %" PRIu64
			 " MiB are free",
			 path, free_size / MIB, size / MIB);
		break;
	default:
		break;
	}
}

bool driver_is_on_one_disk(const struct driver *driver)
{
	struct stat of_data, of_log;

	return stat(driver->data_path, &of_data) != 0 || stat(driver->log_path, &of_log) != 0 ||
	       of_data.st_dev == of_log.st_dev;
}

void driver_look_for_room(struct driver *driver)
{
	if (loop_now_ms(driver->loop) < driver->room->due_ms)
		return;
	driver->room->due_ms = loop_now_ms(driver->loop) + LOOK_INTERVAL_MS;
	look_at(&driver->room->data, driver->data_path);
	if (!driver_is_on_one_disk(driver))
		look_at(&driver->room->log, driver->log_path);
}
