#include "src/run/fingerprint.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <linux/limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "src/base/mem.h"
#include "src/base/proc.h"
#include "src/base/siphash.h"
#include "src/run/directory.h"

enum {
	DEPTH_MAX = 256, /* each level takes a descriptor */
	WALK_PAUSE_PER_FILE_MS = 1000,
};

struct scan {
	struct changes *changes;
	dev_t device;
	uint64_t position;     /* in the journal, before the last scan */
	uint64_t new_position; /* before this one */
	int depth;
	size_t examined_count;
};

/* The fingerprint hashes these fields of each file. */
struct version {
	uint64_t place; /* the hash of its path */
	int64_t mode, uid, gid;
	char mzxid[24];
	char pzxid[24];
	int64_t ctime[2]; /* if the zxids can't be read */
};

static int examine(struct scan *scan, struct entry *entry, int fd, uint64_t place);

static uint64_t hash(uint64_t seed, const void *data, size_t size)
{
	return siphash((const uint64_t[]){seed, 0}, data, size);
}

/* The number with which an attribute begins; 0 if it can't be read. */
static uint64_t read_number(int fd, const char *name)
{
	char text[DIRECTORY_TICKET_SIZE] = "";

	return getxattr(proc_path_of(fd).text, name, text, sizeof(text) - 1) < 0
		       ? 0
		       : strtoull(text, NULL, 10);
}

/* ---- directories ---- */

/* Make the entries due that the journal names. False: the mount can't tell. */
static bool mark_changed(const struct scan *scan, struct directory *directory, int fd)
{
	char *names = mem_alloc(XATTR_SIZE_MAX);
	char attribute[XATTR_NAME_MAX + 1];
	ssize_t size;

	(void)snprintf(attribute, sizeof(attribute), "user.zk.journal.%s.%" PRIu64,
		       directory->ticket, scan->position);
	size = getxattr(proc_path_of(fd).text, attribute, names, XATTR_SIZE_MAX);
	for (char *name = names, *end;
	     size > 0 && (end = memchr(name, '\n', (size_t)(names + size - name)));
	     name = end + 1) {
		*end = '\0';
		directory_mark(directory, name);
	}
	free(names);
	return size >= 0;
}

/* Another inode has other entries, and other permissions can show or hide all that is below. */
static uint64_t identity_of(int fd, const struct stat *stat)
{
	const uint64_t fields[] = {stat->st_ino, stat->st_mode, stat->st_uid, stat->st_gid,
				   read_number(fd, "user.zk.aversion")};

	return hash(0, fields, sizeof(fields));
}

/* The journal has the changes of a bind mount under their own path. This sends no request. */
static bool is_mount_point(int fd)
{
#ifdef STATX_ATTR_MOUNT_ROOT
	struct statx status;

	return statx(fd, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, 0, &status) == 0 &&
	       (status.stx_attributes & STATX_ATTR_MOUNT_ROOT);
#else
	return false;
#endif
}

static int examine_entry(struct scan *scan, struct directory *directory, int dir_fd,
			 struct entry *entry, uint64_t place)
{
	int fd = openat(dir_fd, entry->name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
	int error = fd < 0 ? -errno : 0;

	entry->hash = 0;
	if (fd >= 0) {
		error = examine(scan, entry, fd, hash(place, entry->name, strlen(entry->name)));
		entry->is_due |= is_mount_point(fd);
		close(fd);
	}
	if (error != -ENOENT && error != -ESTALE && error != -EACCES)
		return error;
	/* The kernel may have had an outdated inode, so only a listing proves a removal. */
	directory_drop(&entry->directory);
	if (error != -EACCES)
		directory->listed_hash = 0;
	return 0;
}

static int examine_due_entries(struct scan *scan, struct directory *directory, int fd,
			       uint64_t place)
{
	int error = 0;

	scan->depth++;
	directory->has_due = false;
	directory->sum = 0;
	directory->file_count = directory->entry_count;
	for (size_t i = 0; !error && i < directory->entry_count; i++) {
		struct entry *entry = &directory->entries[i];

		if (entry->is_due)
			error = examine_entry(scan, directory, fd, entry, place);
		directory->has_due |= entry->is_due;
		directory->sum += entry->hash;
		directory->file_count += entry->directory ? entry->directory->file_count : 0;
	}
	scan->depth--;
	return error;
}

/* entry->hash is that of the directory alone, and gets those of its entries. */
static int examine_directory(struct scan *scan, struct entry *entry, int fd,
			     const struct stat *stat, uint64_t place)
{
	uint64_t identity = identity_of(fd, stat);
	struct directory *directory = entry->directory;
	int error = 0;

	if (!directory || directory->identity != identity || !mark_changed(scan, directory, fd)) {
		directory_drop(&entry->directory);
		directory = entry->directory = mem_zalloc(sizeof(*directory));
		directory->identity = identity;
		/* Without a ticket, mark_changed fails. */
		(void)getxattr(proc_path_of(fd).text, "user.zk.journal", directory->ticket,
			       sizeof(directory->ticket) - 1);
	}
	if (directory->listed_hash != entry->hash)
		error = directory_list(directory, fd);
	directory->listed_hash = entry->hash;
	if (!error && directory->has_due)
		error = examine_due_entries(scan, directory, fd, place);
	entry->hash += directory->sum;
	entry->is_due = error || directory->has_due;
	return error;
}

/* ---- files ---- */

static int read_zxids(int fd, bool is_dir, struct version *version)
{
	struct proc_path path = proc_path_of(fd);

	if (getxattr(path.text, "user.zk.mzxid", version->mzxid, sizeof(version->mzxid)) < 0 ||
	    (is_dir &&
	     getxattr(path.text, "user.zk.pzxid", version->pzxid, sizeof(version->pzxid)) < 0))
		return -errno;
	return 0;
}

/* The entry comes due and without a hash. It stays so if it is no znode, or after an error. */
static int examine(struct scan *scan, struct entry *entry, int fd, uint64_t place)
{
	struct version version;
	struct stat stat;
	int error;

	if (fstat(fd, &stat) < 0)
		return -errno;
	if (stat.st_dev != scan->device || !S_ISDIR(stat.st_mode))
		directory_drop(&entry->directory);
	if (stat.st_dev != scan->device)
		return 0;
	scan->examined_count++;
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
	entry->hash = hash(0, &version, sizeof(version));
	/* The journal makes the entry due after each change below it, and has moved on by then. */
	if (S_ISDIR(stat.st_mode) && scan->depth == DEPTH_MAX)
		entry->hash = hash(entry->hash, &scan->new_position, sizeof(scan->new_position));
	else if (S_ISDIR(stat.st_mode))
		return examine_directory(scan, entry, fd, &stat, place);
	entry->is_due = false;
	return 0;
}

/* ---- the whole tree ---- */

/* The session identifies the mount, and so its journal, which lasts through reconnections. */
static uint64_t origin_of(const struct target *target)
{
	const uint64_t fields[] = {(uint64_t)target->mount_id, target->link_times};

	return hash(hash(0, fields, sizeof(fields)), target->connection,
		    strcspn(target->connection, "."));
}

static bool must_walk(const struct fingerprint *fingerprint, const struct target *target)
{
	return !fingerprint->root || target->fd < 0 || target_is_stale(target) ||
	       fingerprint->origin != origin_of(target) ||
	       msec_monotonic() - fingerprint->walked_ms >=
		       (msec_t)fingerprint->root->file_count * WALK_PAUSE_PER_FILE_MS;
}

int fingerprint_update(struct fingerprint *fingerprint, const struct target *target,
		       struct changes *changes, uint64_t *ret_hash)
{
	struct scan scan = {.changes = changes,
			    .device = target->stat.st_dev,
			    .position = fingerprint->position};
	struct entry root = {.directory = fingerprint->root, .is_due = true};
	bool walks = must_walk(fingerprint, target);
	int error = 0;

	if (walks)
		directory_drop(&root.directory);
	if (target->fd >= 0) {
		fingerprint->position = scan.new_position =
			read_number(target->fd, "user.zk.journal");
		error = examine(&scan, &root, target->fd, target->link_times);
	}
	if (error)
		directory_drop(&root.directory);
	if (walks)
		fingerprint->walked_ms = msec_monotonic();
	fingerprint->root = root.directory;
	fingerprint->origin = origin_of(target);
	/* A single walk does not mean that the next update is expensive too. */
	changes->file_count = scan.examined_count < fingerprint->examined_count
				      ? scan.examined_count
				      : fingerprint->examined_count;
	fingerprint->examined_count = scan.examined_count;
	if (!error)
		*ret_hash = root.hash;
	return error == -ENOENT ? -ESTALE : error;
}
