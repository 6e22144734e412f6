#include "fs/inode/zkfs_dir.h"

#include <string.h>
#include <unistd.h>

const struct zkfs_entry zkfs_entries[] = {
	{.name = "at", .type = S_IFDIR},
	{.name = "events", .type = S_IFREG, .kind = NODE_EVENTS},
	{.name = "local", .type = S_IFLNK, .kind = NODE_LOCAL},
	{.name = "locks", .type = S_IFREG, .kind = NODE_LOCKS},
	{.name = "members", .type = S_IFREG, .kind = NODE_MEMBERS},
	{.name = "since", .type = S_IFDIR},
	{.name = "stale", .type = S_IFDIR},
	{.name = "status", .type = S_IFREG, .kind = NODE_STATUS},
	{0},
};

const struct zkfs_entry *zkfs_entry_of_name(const char *name)
{
	for (const struct zkfs_entry *entry = zkfs_entries; entry->name; entry++)
		if (entry->type != S_IFDIR && strcmp(entry->name, name) == 0)
			return entry;
	return NULL;
}

const struct zkfs_entry *zkfs_entry_of_kind(enum node_kind kind)
{
	for (const struct zkfs_entry *entry = zkfs_entries; entry->name; entry++)
		if (entry->type != S_IFDIR && entry->kind == kind)
			return entry;
	return NULL;
}

off_t zkfs_file_size(void)
{
	return sysconf(_SC_PAGESIZE);
}
