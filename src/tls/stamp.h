#ifndef TLS_STAMP_H
#define TLS_STAMP_H

#include <sys/types.h>
#include <time.h>

/* What shows that a file has changed, without reading it. All zero for a missing file. */
struct stamp {
	dev_t device;
	ino_t inode;
	off_t size;
	struct timespec changed;
};

/* Takes the file's current stamp. True if it differs from the previous one. */
bool stamp_update(struct stamp *stamp, const char *file);

#endif
