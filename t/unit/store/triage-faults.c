#include "t/unit/store/triage-faults.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "replica/sqlite/store_resync.h"
#include "replica/sqlite/store_wal.h"
#include "replica/store/data_dir.h"
#include "replica/store/store_salvage_log.h"
#include "replica/store/store_work.h"
#include "src/base/number.h"

struct triage_faults faults;

/* ---- read(2) ---- */

static bool is_unreadable(int fd)
{
	size_t end_size = strlen(faults.unreadable);
	char link[32], path[PATH_MAX];
	ssize_t size;

	(void)snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
	size = readlink(link, path, sizeof(path));
	return size >= (ssize_t)end_size &&
	       memcmp(path + size - end_size, faults.unreadable, end_size) == 0;
}

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker defines these names. */
typeof(read) __real_read, __wrap_read;
/* NOLINTEND(bugprone-reserved-identifier) */

/* What a caller must not look at is misleading: errno after a success, and the unread bytes. */
ssize_t __wrap_read(int fd, void *buffer, size_t size)
{
	if (faults.unreadable && is_unreadable(fd)) {
		errno = faults.read_errno;
		return -1;
	}
	memset(buffer, 0xff, (size_t)number_min((int64_t)size, 32));
	errno = EIO;
	return __real_read(fd, buffer, size);
}

/* ---- the steps ---- */

static unsigned depth;

/* Return false if the step fails. */
static bool begin_step(const char *name)
{
	if (depth++ > 0)
		return true;
	if (faults.has_failed) {
		faults.steps_after_failure++;
		return true;
	}
	faults.has_failed = ++faults.step_count == faults.failing_step ||
			    (faults.failing_name && strcmp(name, faults.failing_name) == 0);
	return !faults.has_failed;
}

static int end_step(int error)
{
	depth--;
	return error;
}

static int failure(struct error *why)
{
	return error_set(why, -EMFILE, "%s", strerror(EMFILE));
}

/* The output is cleared, so that it shows nothing of an earlier call, and can be closed. */
static int cleared_failure(void *output, size_t size, struct error *why)
{
	memset(output, 0, size);
	return failure(why);
}

#define STEP(name, parameters, arguments, result_of_failure)                                       \
	typeof(name) __real_##name, __wrap_##name;                                                 \
	int __wrap_##name parameters                                                               \
	{                                                                                          \
		return end_step(begin_step(#name) ? __real_##name arguments                        \
						  : (result_of_failure));                          \
	}

/* clang-format off */
STEP(data_dir_lock_new, (const char *path, int *fd), (path, fd), -EMFILE)
STEP(data_dir_make, (const char *path), (path), -EMFILE)
STEP(data_dir_write_file, (const char *path, const char *text), (path, text), -EMFILE)
STEP(store_db_empty_wal, (struct store_db *db, struct error *why), (db, why), failure(why))
STEP(store_db_open, (struct store_db *db, const char *vfs, const char *path, struct error *why),
     (db, vfs, path, why), failure(why))
STEP(store_db_rename, (const char *from, const char *to, int fd, struct error *why),
     (from, to, fd, why), failure(why))
STEP(store_dir_list_remains, (const struct store_dir *dir, uint32_t generation, zxid_t **zxids,
     size_t *count, struct error *why), (dir, generation, zxids, count, why), failure(why))
STEP(store_dir_remove, (const struct store_dir *dir, const char *path, struct error *why),
     (dir, path, why), failure(why))
STEP(store_dir_remove_generation, (const struct store_dir *dir, uint32_t generation,
     struct error *why), (dir, generation, why), failure(why))
STEP(store_dir_remove_logs, (const struct store_dir *dir, uint32_t generation, zxid_t min,
     zxid_t max, struct error *why), (dir, generation, min, max, why), failure(why))
STEP(store_dir_remove_void, (const struct store_dir *dir, uint32_t generation, struct error *why),
     (dir, generation, why), failure(why))
STEP(store_position_apply, (const struct store_dir *dir, struct store_state_row *row,
     struct error *why), (dir, row, why), failure(why))
STEP(store_recover_check, (const struct store_dir *dir, const struct store_state_row *row,
     zxid_t zxid, size_t size, struct error *why), (dir, row, zxid, size, why), failure(why))
STEP(store_resync, (const char *vfs, const char *path, bool may_wait, struct error *why),
     (vfs, path, may_wait, why), failure(why))
STEP(store_salvage_log, (struct store_salvaged_log *log, const struct store_dir *dir,
     const struct store_state_row *row, struct error *why), (log, dir, row, why), failure(why))
STEP(store_segment_make, (const struct store_dir *dir, const char *path, struct error *why),
     (dir, path, why), failure(why))
STEP(store_segment_open, (struct store_segment *segment, const struct store_dir *dir,
     const char *path, const atomic_bool *is_hurried, struct error *why),
     (segment, dir, path, is_hurried, why), cleared_failure(segment, sizeof(*segment), why))
STEP(store_segment_write, (struct store_segment *segment, const struct store_batch *batch,
     struct error *why), (segment, batch, why), failure(why))
STEP(store_state_make, (const struct store_dir *dir, const struct store_state_row *row,
     struct error *why), (dir, row, why), failure(why))
STEP(store_state_open, (struct store_state_db *state, const struct store_dir *dir,
     struct error *why), (state, dir, why), cleared_failure(state, sizeof(*state), why))
STEP(store_state_read, (const struct store_dir *dir, struct store_state_row *row,
     struct error *why), (dir, row, why), cleared_failure(row, sizeof(*row), why))
STEP(store_state_write, (struct store_state_db *state, const struct store_state_row *row,
     struct error *why), (state, row, why), failure(why))
STEP(store_tree_check_structure, (struct store_tree_db *tree, struct error *why), (tree, why),
     failure(why))
STEP(store_tree_load, (struct store_tree_db *tree, const struct store_loader *loader, void *data,
     struct error *why), (tree, loader, data, why), failure(why))
STEP(store_tree_make, (const struct store_dir *dir, uint32_t generation, zxid_t zxid,
     struct error *why), (dir, generation, zxid, why), failure(why))
STEP(store_tree_open_read_only, (struct store_tree_db *tree, const struct store_dir *dir,
     uint32_t generation, struct error *why), (tree, dir, generation, why), failure(why))
STEP(store_wal_check, (const char *path, struct error *why), (path, why), failure(why))
/* clang-format on */
