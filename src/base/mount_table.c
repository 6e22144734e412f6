#include "src/base/mount_table.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include "src/base/mem.h"

/* mountinfo writes spaces and the like as \ooo (proc(5)). */
static const char *unescape(char *text)
{
	char *to = text;

	for (const char *at = text; *at; at++) {
		if (*at == '\\' && strspn(at + 1, "01234567") >= 3) {
			*to++ = (char)((at[1] - '0') * 64 + (at[2] - '0') * 8 + (at[3] - '0'));
			at += 3;
		} else {
			*to++ = *at;
		}
	}
	*to = '\0';
	return text;
}

static long find_group(const char *tags, const char *key)
{
	const char *found = strstr(tags, key);

	return found ? strtol(found + strlen(key), NULL, 10) : 0;
}

static dev_t parse_device(const char *text)
{
	char *rest;
	unsigned major_id = (unsigned)strtoul(text, &rest, 10);

	return *rest == ':' ? makedev(major_id, (unsigned)strtoul(rest + 1, NULL, 10)) : 0;
}

/* A line is "36 35 98:0 /root /mount/point options [tags] - type source ...". */
static bool parse_line(char *line, struct mount_entry *ret_entry)
{
	char *rest = line, *type = strstr(line, " - ");
	char *fields[5];

	if (!type)
		return false;
	*type = '\0';
	type += strlen(" - ");
	for (int i = 0; i < 5; i++)
		fields[i] = strsep(&rest, " ");
	if (!rest)
		return false;
	*ret_entry = (struct mount_entry){.line = line,
					  .id = strtol(fields[0], NULL, 10),
					  .parent_id = strtol(fields[1], NULL, 10),
					  .device = parse_device(fields[2]),
					  .root = unescape(fields[3]),
					  .point = unescape(fields[4]),
					  .type = strsep(&type, " "),
					  .peer_group = find_group(rest, " shared:"),
					  .master_group = find_group(rest, " master:")};
	return true;
}

void mount_table_init(struct mount_table *table)
{
	mount_table_init_from(table, MOUNT_TABLE_OWN);
}

void mount_table_init_from(struct mount_table *table, const char *mountinfo)
{
	FILE *file = fopen(mountinfo, "re");
	struct mount_entry entry;
	char *line = NULL;
	size_t capacity = 0;

	*table = (struct mount_table){0};
	if (!file)
		return;
	while (getline(&line, &capacity, file) > 0) {
		if (!parse_line(line, &entry))
			continue;
		table->entries =
			mem_grow(table->entries, table->count, &table->capacity, sizeof(entry));
		table->entries[table->count++] = entry;
		line = NULL;
		capacity = 0;
	}
	free(line);
	(void)fclose(file); /* it was only read */
}

void mount_table_release(struct mount_table *table)
{
	while (table->count > 0)
		free(table->entries[--table->count].line);
	free(table->entries);
	*table = (struct mount_table){0};
}

static const char *without_final_slash(const char *path)
{
	return strcmp(path, "/") == 0 ? "" : path;
}

/* Returns "", the rest of path from a slash on, or NULL if path is not in that directory. */
static const char *part_below(const char *path, const char *directory)
{
	size_t size = strlen(without_final_slash(directory));

	if (strncmp(path, directory, size) != 0 || (path[size] && path[size] != '/'))
		return NULL;
	return without_final_slash(path + size);
}

static const struct mount_entry *parent_of(const struct mount_table *table,
					   const struct mount_entry *entry)
{
	for (size_t i = 0; i < table->count; i++)
		if (table->entries[i].id == entry->parent_id && &table->entries[i] != entry)
			return &table->entries[i];
	return NULL;
}

/* The first mount on parent that path passes; it covers the others. NULL stands for the top. */
static const struct mount_entry *find_child(const struct mount_table *table,
					    const struct mount_entry *parent, const char *path)
{
	const struct mount_entry *found = NULL;

	for (size_t i = 0; i < table->count; i++) {
		const struct mount_entry *entry = &table->entries[i];

		if (part_below(path, entry->point) && parent_of(table, entry) == parent &&
		    (!found || strlen(entry->point) <= strlen(found->point)))
			found = entry;
	}
	return found;
}

const struct mount_entry *mount_table_find(const struct mount_table *table, const char *path)
{
	const struct mount_entry *found = NULL;

	for (const struct mount_entry *child; (child = find_child(table, found, path));)
		found = child;
	return found;
}

static char *path_in_file_system(const struct mount_entry *entry, const char *path)
{
	return mem_printf("%s%s", without_final_slash(entry->root), part_below(path, entry->point));
}

bool mount_table_propagates(const struct mount_table *table, const char *point, const char *other)
{
	const struct mount_entry *from = mount_table_find(table, point);
	const struct mount_entry *to = mount_table_find(table, other);
	char *from_path, *to_path;
	bool is_same;

	if (!from || !to || !from->peer_group ||
	    (to->peer_group != from->peer_group && to->master_group != from->peer_group))
		return false;
	from_path = path_in_file_system(from, point);
	to_path = path_in_file_system(to, other);
	is_same = strcmp(from_path, to_path) == 0;
	free(from_path);
	free(to_path);
	return is_same;
}

uint64_t mount_table_namespace(void)
{
	struct stat link;

	return stat("/proc/self/ns/mnt", &link) == 0 ? link.st_ino : 0;
}
