#ifndef BASE_MOUNT_TABLE_H
#define BASE_MOUNT_TABLE_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#define MOUNT_TABLE_OWN "/proc/self/mountinfo"

/*
 * The mounts of this process, from /proc/self/mountinfo. The table is empty without /proc. All
 * paths here are absolute and have no symbolic links, and no function accesses them.
 */
struct mount_entry {
	char *line; /* the memory of the strings */
	long id;    /* mnt_id in /proc/PID/fdinfo */
	long parent_id;
	dev_t device;     /* the same for all mounts of one file system */
	const char *root; /* the directory of the file system that is mounted */
	const char *point;
	const char *type;
	long peer_group;   /* see mount_namespaces(7); 0: none */
	long master_group; /* the group from which it receives mounts; 0: none */
};

struct mount_table {
	struct mount_entry *entries;
	size_t count;
	size_t capacity;
};

void mount_table_init(struct mount_table *table);
/* Reads the mounts of any process from its /proc/PID/mountinfo. */
void mount_table_init_from(struct mount_table *table, const char *mountinfo);
void mount_table_release(struct mount_table *table);

/* Returns the mount that is visible at path, or NULL. */
const struct mount_entry *mount_table_find(const struct mount_table *table, const char *path);

/* Whether a new mount at point would also appear at other, through a bind mount. */
bool mount_table_propagates(const struct mount_table *table, const char *point, const char *other);

/* Returns the inode number of this process's mount namespace, or 0 without /proc. */
uint64_t mount_table_namespace(void);

#endif
