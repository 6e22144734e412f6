#include "fs/host/caller_mounts.h"

#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "fs/host/process.h"
#include "src/base/mem.h"
#include "src/base/mount_table.h"
#include "src/base/text.h"

/* The kernel appends this to the root of a bind mount once it has dropped that name. */
#define DROPPED "//deleted"

/* ---- our own mounts: they spare most callers the reading of their table ---- */

/* The call sends no request, even if the directory is on this mount. */
static bool find_mount_id(const char *path, uint64_t *ret_id)
{
#ifdef STATX_MNT_ID
	struct statx status;

	if (statx(AT_FDCWD, path, AT_STATX_DONT_SYNC, STATX_MNT_ID, &status) == 0 &&
	    (status.stx_mask & STATX_MNT_ID)) {
		*ret_id = status.stx_mnt_id;
		return true;
	}
#endif
	return false;
}

/* After chroot(2) into a mere directory, the table lacks the root's mount and others on it. */
static void read_own(struct caller_mounts *mounts, dev_t device)
{
	struct mount_table table;

	mount_table_init(&table);
	mounts->is_whole =
		mount_table_find(&table, "/") && find_mount_id("/", &mounts->root_mount_id);
	for (size_t i = 0; i < table.count; i++)
		if (table.entries[i].device == device && strcmp(table.entries[i].root, "/") != 0)
			mounts->is_whole = false;
	mount_table_release(&table);
}

/* A mount belongs to one namespace, so a thread whose root is on the same one has our mounts. */
static bool has_only_whole_mounts(struct caller_mounts *mounts, dev_t device, pid_t thread)
{
	struct pollfd change = {.fd = mounts->own_fd, .events = POLLPRI};
	uint64_t mount_id;

	if (mounts->own_fd < 0)
		mounts->own_fd = open(MOUNT_TABLE_OWN, O_RDONLY | O_CLOEXEC);
	if (change.fd < 0 || poll(&change, 1, 0) != 0)
		read_own(mounts, device);
	return mounts->is_whole && find_mount_id(process_path(thread, "root").text, &mount_id) &&
	       mount_id == mounts->root_mount_id;
}

/* ---- the mounts of any thread ---- */

bool caller_mounts_know_threads(struct caller_mounts *mounts)
{
	if (!mounts->is_open)
		*mounts = (struct caller_mounts){
			.is_open = true, .knows_threads = process_ids_match_proc(), .own_fd = -1};
	return mounts->knows_threads;
}

void caller_mounts_release(struct caller_mounts *mounts)
{
	if (mounts->is_open && mounts->own_fd >= 0)
		(void)close(mounts->own_fd); /* it was only polled */
}

static bool is_on(const struct mount_table *table, const char *path, dev_t device)
{
	const struct mount_entry *entry = mount_table_find(table, path);

	return entry && entry->device == device;
}

/* The size of a directory's path as a prefix of others. */
static size_t prefix_size(const char *dir)
{
	if (strcmp(dir, "/") == 0)
		return 0;
	return strlen(dir) - (text_ends_with(dir, DROPPED) ? strlen(DROPPED) : 0);
}

char *caller_mounts_find_path(struct caller_mounts *mounts, dev_t device, pid_t thread,
			      const char *path)
{
	const struct mount_entry *entry;
	struct mount_table table;
	char *found = NULL;

	if (!caller_mounts_know_threads(mounts))
		return NULL;
	mount_table_init_from(&table, process_path(thread, "mountinfo").text);
	entry = mount_table_find(&table, path);
	if (entry && entry->device == device)
		found = mem_printf("%.*s%s", (int)prefix_size(entry->root), entry->root,
				   path + prefix_size(entry->point));
	mount_table_release(&table);
	return found;
}

/* Returns the rest of link from a slash on, or NULL if it is not below root. */
static const char *part_below(const char *link, const char *root)
{
	const char *end = root + prefix_size(root);

	while (end - root > 1) {
		size_t root_size = 1 + strcspn(root + 1, "/");
		size_t size = 1 + strcspn(link + 1, "/");

		if (!link[size] ||
		    (size > 1 && (size != root_size || memcmp(link, root, size) != 0)))
			return NULL;
		root += root_size;
		link += size;
	}
	return link;
}

static unsigned count_dirs(const char *link)
{
	unsigned count = 0;

	while ((link = strchr(link + 1, '/')))
		count++;
	return count;
}

/* Above the root of a mount, ".." continues at its mount point. */
static bool climb_ends_on_device(const struct mount_table *table, const struct mount_entry *entry,
				 unsigned dir_count, unsigned step_count)
{
	char *top;
	bool ends_there;

	if (step_count <= dir_count)
		return true;
	top = mem_strdup(entry->point);
	for (unsigned i = dir_count; i < step_count && *top; i++)
		*strrchr(top, '/') = '\0';
	ends_there = is_on(table, *top ? top : "/", entry->device);
	free(top);
	return ends_there;
}

bool caller_mounts_allow_climb(struct caller_mounts *mounts, dev_t device, pid_t thread,
			       const char *link, unsigned step_count)
{
	struct mount_table table;
	bool is_shown = false, stays = true;

	if (thread == 0 || !caller_mounts_know_threads(mounts))
		return step_count <= count_dirs(link);
	if (step_count <= count_dirs(link) && has_only_whole_mounts(mounts, device, thread))
		return true;
	mount_table_init_from(&table, process_path(thread, "mountinfo").text);
	for (size_t i = 0; i < table.count; i++) {
		const struct mount_entry *entry = &table.entries[i];
		const char *part = entry->device == device ? part_below(link, entry->root) : NULL;

		if (!part)
			continue;
		is_shown = true;
		stays &= climb_ends_on_device(&table, entry, count_dirs(part), step_count);
	}
	mount_table_release(&table);
	return is_shown && stays;
}
