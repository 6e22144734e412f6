#ifndef FS_WRITER_H
#define FS_WRITER_H

#include <sys/types.h>

/*
 * The last writer of a handle. Its ancestors are noted when it writes, because they are lost when
 * it ends: in `timeout 5 sh -c 'date; sleep 9; date' >f`, the death of sh cuts the value short.
 */
enum { WRITER_LINE_MAX = 8 };

struct writer {
	pid_t thread;
	pid_t line[WRITER_LINE_MAX]; /* its process, then the ancestors below the opener; then 0 */
	bool has_closed;             /* it has closed its descriptors of the handle since */
	bool was_opener;             /* the opener itself has written, at any time */
	off_t position;              /* the end of its last write */
};

/* The thread has edited the file that the process `opener` has opened. */
void writer_note(struct writer *writer, pid_t opener, pid_t thread);

/* Whether the process is the writer, or one of its ancestors below the opener. */
bool writer_has_in_line(const struct writer *writer, pid_t process);

#endif
