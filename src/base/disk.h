#ifndef BASE_DISK_H
#define BASE_DISK_H

#include <dirent.h>
#include <stddef.h>
#include <sys/types.h>

/* Files by name. A function that returns int returns 0 or a negative errno. */

/* The whole file, followed by '\0'; the caller frees it. -EFBIG: it exceeds size_max. */
int disk_read_file(const char *path, size_t size_max, char **ret_text, size_t *ret_size);
/* The same for an open file. */
int disk_read_rest(int fd, size_t size_max, char **ret_text, size_t *ret_size);
/* The same, decoded (text.h). NULL: the file is unreadable, or is no text. */
char *disk_read_text(const char *path, size_t size_max);

/* Writes all the bytes, also after a signal or a short write. */
int disk_write(int fd, const void *data, size_t size);

char *disk_parent(const char *path); /* dirname(3); the caller frees it */

/* Makes the creation, renaming or removal of path durable, by an fsync of its directory. */
int disk_sync_parent(const char *path);

/*
 * Evicts the clean pages of a range from the kernel's cache; a size of 0 reaches to the file's end.
 * The call opens and closes the file, which releases this process's fcntl(2) locks on it.
 */
int disk_drop_cache(const char *path, off_t offset, off_t size);

/*
 * These are for files that root keeps in another user's directory, such as a log. Once the process
 * has called disk_distrust_links, root follows a link there only to a directory of the same user,
 * and writes only to a regular file with one name.
 */
void disk_distrust_links(void);
int disk_open_to_write(const char *path, int flags,
		       mode_t mode); /* creates; returns a descriptor */
int disk_add_suffix(const char *path, const char *suffix);
int disk_remove(const char *path);

bool disk_exists(const char *path);
bool disk_exists_in(const char *directory, const char *name);
size_t disk_file_size(const char *path); /* 0 if there is no such file */

/*
 * This is opendir(3) for worker threads. ThreadSanitizer sees neither the open of opendir nor the
 * close of libuv, so it would report a race with the socket that had the same descriptor before.
 */
DIR *disk_open_dir(const char *path);

#endif
