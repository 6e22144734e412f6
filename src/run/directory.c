#include "src/run/directory.h"

#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "src/base/mem.h"
#include "src/base/proc.h"

static int compare_entries(const void *a, const void *b)
{
	return strcmp(((const struct entry *)a)->name, ((const struct entry *)b)->name);
}

static int compare_name(const void *name, const void *entry)
{
	return strcmp(name, ((const struct entry *)entry)->name);
}

static struct entry *find(const struct directory *directory, const char *name)
{
	if (directory->entry_count == 0)
		return NULL;
	return bsearch(name, directory->entries, directory->entry_count, sizeof(struct entry),
		       compare_name);
}

static void free_entries(struct directory *directory)
{
	for (size_t i = 0; i < directory->entry_count; i++) {
		free(directory->entries[i].name);
		directory_drop(&directory->entries[i].directory);
	}
	free(directory->entries);
	directory->entries = NULL;
	directory->entry_count = 0;
}

void directory_drop(struct directory **directory)
{
	if (*directory)
		free_entries(*directory);
	free(*directory);
	*directory = NULL;
}

/* .data has the zxids and the mode of its directory. */
static bool is_entry(const char *name)
{
	return strcmp(name, ".") != 0 && strcmp(name, "..") != 0 && strcmp(name, ".data") != 0;
}

static struct entry take_entry(struct directory *old, const char *name)
{
	struct entry *known = find(old, name);
	struct entry entry = known ? *known : (struct entry){.is_due = true};

	if (known)
		known->directory = NULL;
	entry.name = mem_strdup(name);
	return entry;
}

static int read_entries(struct directory *directory, struct directory *old, DIR *stream)
{
	size_t capacity = 0;

	for (;;) {
		const struct dirent *found;

		errno = 0;
		found = readdir(stream);
		if (!found)
			return -errno;
		if (!is_entry(found->d_name))
			continue;
		directory->entries = mem_grow(directory->entries, directory->entry_count, &capacity,
					      sizeof(struct entry));
		directory->entries[directory->entry_count++] = take_entry(old, found->d_name);
	}
}

int directory_list(struct directory *directory, int fd)
{
	struct directory old = *directory;
	DIR *stream = opendir(proc_path_of(fd).text);
	int error;

	*directory = (struct directory){.identity = old.identity, .has_due = true};
	memcpy(directory->ticket, old.ticket, sizeof(old.ticket));
	error = stream ? read_entries(directory, &old, stream) : -errno;
	if (stream)
		closedir(stream);
	free_entries(&old);
	if (error)
		free_entries(directory);
	if (directory->entry_count > 0)
		qsort(directory->entries, directory->entry_count, sizeof(struct entry),
		      compare_entries);
	return error;
}

void directory_mark(struct directory *directory, const char *name)
{
	struct entry *entry = find(directory, name);

	if (entry)
		entry->is_due = directory->has_due = true;
}
