#ifndef RUN_ONCE_H
#define RUN_ONCE_H

/*
 * The key of --once is the value of the lock file. White space at the end of either is ignored.
 * Both calls take the descriptor that holds the lock, so a lost lock makes them fail. They return 0
 * or a negative errno.
 */
int once_check(int fd, const char *key, bool *ret_is_stored);
/* The value is the key and a newline, and changes in one commit. */
int once_store(int fd, const char *key);

#endif
