#include "replica/data/snapshot_file.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "replica/store/data_dir.h"
#include "replica/store/privacy.h"
#include "replica/system/room.h"
#include "replica/tree/apache_writer.h"
#include "src/base/disk.h"
#include "src/base/mem.h"

enum {
	/* Of those that stay (autopurge.snapRetainCount). */
	KEPT_COUNT = 3,
	/* What ends the stream of replica/tree/snapshot.h, and no file: "BenWasHere". */
	SIGNATURE_SIZE = 14,
};

/* ---- room on the disk ---- */

/* What may be written until the server itself would be short of room. */
uint64_t snapshot_file_room(const char *path)
{
	struct statvfs disk;
	uint64_t size, free_size, mark;

	if (statvfs(path, &disk) != 0)
		return 0;
	size = (uint64_t)disk.f_blocks * disk.f_frsize;
	free_size = (uint64_t)disk.f_bavail * disk.f_frsize;
	mark = room_mark(size, 1);
	return free_size > mark ? free_size - mark : 0;
}

/* A file without a name: it goes with its descriptor. */
int snapshot_file_make(const char *dir)
{
	char *name = mem_printf("%s/snapshot.XXXXXX", dir);
	int fd = mkostemp(name, O_CLOEXEC);

	if (fd >= 0)
		(void)unlink(name); /* or it stays, and takes room */
	free(name);
	return fd;
}

/* ---- writing ---- */

struct output {
	int fd;
	uint32_t adler;
	struct buf held; /* the end of what came, which may be the signature */
	uint64_t size;
	uint64_t room;
};

static int put(struct output *output, const uint8_t *bytes, size_t size)
{
	if (output->size + size > output->room)
		return -ENOSPC;
	output->size += size;
	return disk_write(output->fd, bytes, size);
}

static int put_all_but(struct output *output, size_t held_size)
{
	size_t size = output->held.size > held_size ? output->held.size - held_size : 0;
	int error;

	if (size == 0)
		return 0;
	output->adler = apache_adler(output->adler, bytes_of(output->held.data, size));
	error = put(output, output->held.data, size);
	buf_consume(&output->held, size);
	return error;
}

static int write_all(struct output *output, struct store_snapshot *snapshot, zxid_t zxid,
		     struct error *ret_error)
{
	struct bytes piece;
	int result, error = 0;

	apache_write_snapshot_header(&output->held);
	while (!error && (result = store_snapshot_wait(snapshot, &piece, ret_error)) ==
				 STORE_SNAPSHOT_PIECE) {
		buf_append(&output->held, piece.data, bytes_size(piece));
		error = put_all_but(output, SIGNATURE_SIZE);
	}
	if (error || result < 0)
		return error ? error : result;
	buf_reset(&output->held);
	apache_write_tail(&output->held, output->adler, zxid, store_snapshot_digest(snapshot));
	return put_all_but(output, 0);
}

int snapshot_file_write(const char *dir, struct store_snapshot *snapshot, zxid_t zxid, int *ret_fd,
			struct error *ret_error)
{
	struct output output = {
		.fd = snapshot_file_make(dir), .adler = 1, .room = snapshot_file_room(dir)};
	int error;

	if (output.fd < 0)
		return error_set(ret_error, -errno, "%s can't be written to: %s", dir,
				 strerror(errno));
	buf_init(&output.held, SIZE_MAX);
	error = write_all(&output, snapshot, zxid, ret_error);
	buf_release(&output.held);
	if (!error) {
		*ret_fd = output.fd;
		return 0;
	}
	(void)close(output.fd); /* it is no good */
	return ret_error->text[0] ? error : error_set(ret_error, error, "%s", strerror(-error));
}

/* ---- snapshots that stay ---- */

static int compare_names(const struct dirent **a, const struct dirent **b)
{
	size_t one = strlen((*a)->d_name), other = strlen((*b)->d_name);

	/* Hexadecimal numbers without zeros before them. */
	if (one != other)
		return one < other ? -1 : 1;
	return strcmp((*a)->d_name, (*b)->d_name);
}

static int is_snapshot(const struct dirent *entry)
{
	return strncmp(entry->d_name, "snapshot.", 9) == 0;
}

static void remove_old(const char *dir)
{
	struct dirent **entries;
	int count = scandir(dir, &entries, is_snapshot, compare_names);

	for (int i = 0; i < count; i++) {
		char *path = mem_printf("%s/%s", dir, entries[i]->d_name);

		if (i + KEPT_COUNT < count)
			(void)unlink(path); /* or it stays */
		free(path);
		free(entries[i]);
	}
	if (count >= 0)
		free(entries);
}

static int copy_file(int from, const char *path)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0640);
	off_t at = 0;
	ssize_t copied = 1;
	int error = 0;

	if (fd < 0)
		return -errno;
	while (copied > 0)
		copied = copy_file_range(from, &at, fd, NULL, 1 << 30, 0);
	if (copied < 0 || fsync(fd) < 0)
		error = -errno;
	if (close(fd) < 0 && !error)
		error = -errno;
	if (error)
		(void)unlink(path); /* a part is no snapshot */
	return error;
}

int snapshot_file_keep(const char *data_dir, int fd, zxid_t zxid)
{
	char *dir = mem_printf("%s/snapshots", data_dir);
	char *path = mem_printf("%s/snapshot.%" PRIx64, dir, (uint64_t)zxid);
	int error = data_dir_make(dir);

	if (!error)
		error = privacy_take_from_store(dir, data_dir);
	if (!error)
		error = copy_file(fd, path);
	if (!error)
		error = privacy_take_from_store(path, data_dir);
	if (!error)
		error = disk_sync_parent(path);
	if (!error)
		remove_old(dir);
	free(path);
	free(dir);
	return error;
}
