#include "replica/store/privacy.h"

#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "replica/store/data_dir.h"
#include "src/base/disk.h"

/* The classes of the target's users that lack access (S_IROTH or S_IXOTH) to this file. */
static mode_t shut_out(const struct stat *file, mode_t access, gid_t group)
{
	mode_t for_group = file->st_gid == group ? file->st_mode >> 3 : file->st_mode;

	return (for_group & access ? 0 : S_IRWXG) | (file->st_mode & access ? 0 : S_IRWXO);
}

static mode_t shut_out_of_files(const char *path, gid_t group)
{
	DIR *folder = disk_open_dir(path);
	struct dirent *entry;
	struct stat file;
	mode_t mask = 0;

	if (!folder)
		return 0;
	while ((entry = readdir(folder)))
		if (fstatat(dirfd(folder), entry->d_name, &file, 0) == 0 && S_ISREG(file.st_mode))
			mask |= shut_out(&file, S_IROTH, group);
	(void)closedir(folder); /* it was only read */
	return mask;
}

static mode_t shut_out_of_source(const char *source, gid_t group)
{
	char *path = realpath(source, NULL);
	struct stat file;
	mode_t mask;

	if (!path)
		return errno == ENOENT || errno == ENOTDIR ? 0 : S_IRWXG | S_IRWXO;
	mask = shut_out_of_files(path, group);
	for (char *slash; (slash = strrchr(path, '/')); *slash = '\0')
		if (stat(path, &file) == 0)
			mask |= shut_out(&file, S_ISDIR(file.st_mode) ? S_IXOTH : S_IROTH, group);
	free(path);
	return mask;
}

int privacy_inherit(const char *target, const char *source)
{
	struct stat file;
	mode_t mask;

	if (stat(target, &file) < 0)
		return -errno;
	mask = shut_out_of_source(source, file.st_gid);
	if (!(file.st_mode & mask))
		return 0;
	/* A file system without modes refuses; its mount options decide then. */
	if (chmod(target, file.st_mode & 07777 & ~mask) < 0 && errno != EPERM && errno != ENOTSUP)
		return -errno;
	return 0;
}

int privacy_give_to_store(const char *data_dir, const char *source)
{
	char *databases = data_dir_databases(data_dir);
	int error = privacy_inherit(databases, source);

	free(databases);
	return error;
}

int privacy_take_from_store(const char *target, const char *data_dir)
{
	char *databases = data_dir_databases(data_dir);
	int error = privacy_inherit(target, databases);

	free(databases);
	return error;
}
