#ifndef FS_TRACE_H
#define FS_TRACE_H

#include "src/base/bytes.h"

/*
 * The trace of one FUSE request, at the log level debug. fs->requests.trace owns it from the
 * request's arrival until request_begin takes it. A handler that refuses a request without a struct
 * request ends fs->requests.trace itself. At other levels the pointers are NULL.
 */
struct trace;

/* text describes the request (fs/describe.h), and is copied. */
struct trace *trace_new(struct bytes text);

/* Log that the answer has to wait, unless that was logged before. NULL is fine. */
void trace_waits(struct trace *trace);

/* Log the result, 0 or an errno, and the time taken. Frees and clears *trace, which may be NULL. */
void trace_end(struct trace **trace, int error);

#endif
