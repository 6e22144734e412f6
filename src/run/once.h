#ifndef RUN_ONCE_H
#define RUN_ONCE_H

/*
 * The key of --once is the value of the lock file. White space at the end of either is ignored.
 *
 * The calls open the name in dir_fd, because the descriptor that holds the lock keeps the old file
 * after an edit such as sed -i. They return 0 or a negative errno.
 */
int once_check(int dir_fd, const char *name, const char *key, bool *ret_is_stored);
/*
 * The value is the key and a newline, and changes in one commit. This fails if lock_fd has lost
 * its lock, and never overwrites what a later holder has written.
 */
int once_store(int dir_fd, const char *name, const char *key, int lock_fd);

#endif
