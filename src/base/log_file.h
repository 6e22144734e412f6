#ifndef BASE_LOG_FILE_H
#define BASE_LOG_FILE_H

/*
 * A log file, for a program in the background. It may take the place of stderr: then what the
 * C library or a failed assertion says of the program's end is kept there, too.
 *
 * It is opened anew when it was moved away (logrotate), and moves itself to NAME.1,
 * over the one before, when it passes LOG_FILE_SIZE_MAX. If that fails it goes on
 * with the file that it has.
 *
 * Not safe from several threads: log.c calls it under a lock.
 */
enum { LOG_FILE_SIZE_MAX = 64 << 20 };

/* An absolute name. 0, or a negative errno with everything as it was. Call it once. */
int log_file_open(const char *name, bool takes_stderr);

/* Where lines are written to; without an open log file it is stderr. */
int log_file_fd(void);

/* Before each line. Without an open log file it does nothing. */
void log_file_look(void);

#endif
