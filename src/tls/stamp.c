#include "src/tls/stamp.h"

#include <sys/stat.h>

bool stamp_update(struct stamp *stamp, const char *file)
{
	const struct stamp old = *stamp;
	struct stat status;

	if (stat(file, &status) < 0)
		status = (struct stat){0};
	*stamp = (struct stamp){.device = status.st_dev,
				.inode = status.st_ino,
				.size = status.st_size,
				.changed = status.st_ctim};
	return stamp->device != old.device || stamp->inode != old.inode ||
	       stamp->size != old.size || stamp->changed.tv_sec != old.changed.tv_sec ||
	       stamp->changed.tv_nsec != old.changed.tv_nsec;
}
