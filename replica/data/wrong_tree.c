#include "replica/data/wrong_tree.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "replica/data/snapshot_file.h"
#include "replica/store/data_dir.h"
#include "replica/store/store_backup.h"
#include "src/base/disk.h"
#include "src/base/mem.h"

/* Without this, a crash just after the replacement would save the new tree over the wrong one. */
#define SAVED "The tree is saved in " WRONG_TREE_BACKUP ".\n"

static int write_flag(const char *data_dir, const char *text, struct error *ret_error)
{
	char *path = mem_printf("%s/" WRONG_TREE_FLAG, data_dir);
	int error = data_dir_write_file(path, text);

	if (error)
		(void)error_set(ret_error, error, "%s: %s", path, strerror(-error));
	free(path);
	return error;
}

bool wrong_tree_is_flagged(const char *data_dir)
{
	return disk_exists_in(data_dir, WRONG_TREE_FLAG);
}

int wrong_tree_set_flag(const char *data_dir, bool is_wrong, struct error *ret_error)
{
	if (!is_wrong && !wrong_tree_is_flagged(data_dir))
		return 0;
	return write_flag(data_dir, is_wrong ? "" : NULL, ret_error);
}

static bool is_saved(const char *data_dir)
{
	char *path = mem_printf("%s/" WRONG_TREE_FLAG, data_dir);
	FILE *file = fopen(path, "re");
	char line[sizeof(SAVED)];
	bool says_so = file && fgets(line, sizeof(line), file) && strcmp(line, SAVED) == 0;

	if (file)
		(void)fclose(file); /* it was only read */
	free(path);
	return says_so;
}

static uint64_t size_of_files(const char *parent, const char *prefix)
{
	char *path = data_dir_databases(parent);
	DIR *dir = disk_open_dir(path);
	const struct dirent *entry;
	struct stat status;
	uint64_t size = 0;

	while (dir && (entry = readdir(dir)))
		if (strncmp(entry->d_name, prefix, strlen(prefix)) == 0 &&
		    fstatat(dirfd(dir), entry->d_name, &status, 0) == 0)
			size += (uint64_t)status.st_size;
	if (dir)
		(void)closedir(dir); /* it was only read */
	free(path);
	return size;
}

/* A full disk would end the server. The backup and the new tree need space at the same time. */
static int check_space(const char *data_dir, struct error *ret_error)
{
	uint64_t size = 2 * size_of_files(data_dir, "tree.");
	uint64_t free_size = snapshot_file_room(data_dir);

	if (size <= free_size)
		return 0;
	return error_set(ret_error, -ENOSPC, "%s needs at least %llu MiB more free space", data_dir,
			 (unsigned long long)((size - free_size) >> 20) + 1);
}

static int back_up(const char *data_dir, const char *log_dir, struct error *ret_error)
{
	char *backup = mem_printf("%s/" WRONG_TREE_BACKUP, data_dir);
	int error = check_space(data_dir, ret_error);

	if (!error) {
		data_dir_remove_databases(backup);
		error = store_backup_as_evidence(data_dir, log_dir, backup, ret_error);
	}
	free(backup);
	return error;
}

int wrong_tree_save(const char *data_dir, const char *log_dir, struct error *ret_error)
{
	int error;

	if (is_saved(data_dir))
		return 0;
	error = wrong_tree_set_flag(data_dir, true, ret_error);
	if (!error)
		error = back_up(data_dir, log_dir, ret_error);
	return error ? error : write_flag(data_dir, SAVED, ret_error);
}

bool wrong_tree_has_backup(const char *data_dir)
{
	return disk_exists_in(data_dir, WRONG_TREE_BACKUP);
}
