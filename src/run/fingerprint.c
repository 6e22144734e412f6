#include "src/run/fingerprint.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "src/base/siphash.h"
#include "src/run/proc.h"

enum { DEPTH_MAX = 256 }; /* each level takes two descriptors */

struct scan {
	struct changes *changes;
	dev_t device;
	int depth;
	uint64_t sum; /* of the files' hashes, so that their order does not matter */
};

/* The fingerprint hashes these fields of each file. */
struct version {
	uint64_t place; /* the hash of its path */
	int64_t mode, uid, gid;
	char mzxid[24];
	char pzxid[24];
	int64_t ctime[2]; /* if the zxids can't be read */
};

static int add_file(struct scan *scan, int fd, uint64_t place);

static uint64_t hash(uint64_t seed, const void *data, size_t size)
{
	return siphash((const uint64_t[]){seed, 0}, data, size);
}

static int add_entry(struct scan *scan, int dir_fd, const char *name, uint64_t place)
{
	int fd = openat(dir_fd, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
	int error = fd < 0 ? -errno : add_file(scan, fd, hash(place, name, strlen(name)));

	if (fd >= 0)
		close(fd);
	/* The removal of an entry changes its directory, and so causes another scan. */
	return error == -ENOENT || error == -ESTALE || error == -EACCES ? 0 : error;
}

static int add_entries(struct scan *scan, int fd, uint64_t place)
{
	DIR *dir = opendir(proc_path_of(fd).text);
	int error;

	if (!dir)
		return -errno;
	error = ++scan->depth > DEPTH_MAX ? -ENAMETOOLONG : 0;
	while (!error) {
		const struct dirent *entry;

		errno = 0;
		entry = readdir(dir);
		error = -errno;
		if (!entry)
			break;
		if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0)
			error = add_entry(scan, fd, entry->d_name, place);
	}
	scan->depth--;
	closedir(dir);
	return error;
}

static int read_zxids(int fd, bool is_dir, struct version *version)
{
	struct proc_path path = proc_path_of(fd);

	if (getxattr(path.text, "user.zk.mzxid", version->mzxid, sizeof(version->mzxid)) < 0 ||
	    (is_dir &&
	     getxattr(path.text, "user.zk.pzxid", version->pzxid, sizeof(version->pzxid)) < 0))
		return -errno;
	return 0;
}

static int add_file(struct scan *scan, int fd, uint64_t place)
{
	struct version version;
	struct stat stat;
	int error;

	if (fstat(fd, &stat) < 0)
		return -errno;
	if (stat.st_dev != scan->device)
		return 0;
	scan->changes->file_count++;
	if (S_ISDIR(stat.st_mode))
		changes_watch(scan->changes, fd, NULL);
	version = (struct version){
		.place = place, .mode = stat.st_mode, .uid = stat.st_uid, .gid = stat.st_gid};
	/* The kernel allows no user attributes on a link. */
	error = S_ISLNK(stat.st_mode) ? -EACCES : read_zxids(fd, S_ISDIR(stat.st_mode), &version);
	if (error == -ENODATA)
		return 0; /* a new file of this mount is not committed yet */
	if (error == -EACCES) {
		version.ctime[0] = stat.st_ctim.tv_sec;
		version.ctime[1] = stat.st_ctim.tv_nsec;
	} else if (error) {
		return error;
	}
	scan->sum += hash(0, &version, sizeof(version));
	return S_ISDIR(stat.st_mode) ? add_entries(scan, fd, place) : 0;
}

int fingerprint_of(const struct target *target, struct changes *changes, uint64_t *ret_fingerprint)
{
	struct scan scan = {.changes = changes, .device = target->stat.st_dev};
	int error = target->fd < 0 ? 0 : add_file(&scan, target->fd, target->link_times);

	if (!error)
		*ret_fingerprint = scan.sum;
	return error == -ENOENT ? -ESTALE : error;
}
