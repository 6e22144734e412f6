#include "replica/data/takeover_fence.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "replica/store/data_dir.h"
#include "src/base/disk.h"
#include "src/base/mem.h"

static const char text[] =
	"This file keeps Apache ZooKeeper from starting. zkfsd has taken over, so the data in "
	"this\n"
	"directory is outdated, and lacks all later writes.\n"
	"\n"
	"To go back to Apache ZooKeeper, stop zkfsd, and run: zkfsd --export DATADIR zoo.cfg\n"
	"That writes the current data here, and removes this file. See zkfsd-migrate(7).\n";

typedef int folder_fn(const char *folder, const char *fence, struct error *ret_error);

static int visit_folders(const struct config *config, folder_fn *visit, struct error *ret_error)
{
	const char *parents[] = {config->data_dir, config->data_log_dir};
	int error = 0;

	for (size_t i = 0; !error && i < 2; i++) {
		char *folder = mem_printf("%s/version-2", parents[i]);
		char *fence = mem_printf("%s/" TAKEOVER_FENCE_NAME, folder);

		error = visit(folder, fence, ret_error);
		free(fence);
		free(folder);
	}
	return error;
}

static bool lacks_fence(const char *folder, const char *fence)
{
	struct stat status;

	if (stat(folder, &status) < 0 || !S_ISDIR(status.st_mode) || disk_exists(fence))
		return false;
	return access(folder, W_OK) == 0 ||
	       (errno != EROFS && (status.st_mode & (S_IWUSR | S_IWGRP | S_IWOTH)));
}

static int find_one(const char *folder, const char *fence, struct error *ret_error)
{
	return lacks_fence(folder, fence) ? -ENOENT : 0;
}

static int check_one(const char *folder, const char *fence, struct error *ret_error)
{
	if (!lacks_fence(folder, fence) || access(folder, W_OK) == 0)
		return 0;
	return error_set(ret_error, -EPERM,
			 "%s is not writable, so zkfsd can't keep Apache's server from starting on "
			 "its outdated data; run: chown %u %s",
			 folder, (unsigned)geteuid(), folder);
}

static int write_fence(const char *fence, const char *content, struct error *ret_error)
{
	int error = data_dir_write_file(fence, content);

	return error ? error_set(ret_error, error, "%s: %s", fence, strerror(-error)) : 0;
}

static int set_one(const char *folder, const char *fence, struct error *ret_error)
{
	return lacks_fence(folder, fence) ? write_fence(fence, text, ret_error) : 0;
}

static int remove_one(const char *folder, const char *fence, struct error *ret_error)
{
	return disk_exists(fence) ? write_fence(fence, NULL, ret_error) : 0;
}

bool takeover_fence_is_set(const struct config *config)
{
	return visit_folders(config, find_one, NULL) == 0;
}

int takeover_fence_check(const struct config *config, struct error *ret_error)
{
	return visit_folders(config, check_one, ret_error);
}

int takeover_fence_set(const struct config *config, struct error *ret_error)
{
	int error = takeover_fence_check(config, ret_error);

	return error ? error : visit_folders(config, set_one, ret_error);
}

int takeover_fence_remove(const struct config *config, struct error *ret_error)
{
	return visit_folders(config, remove_one, ret_error);
}
