#ifndef BASE_LOG_QUEUE_H
#define BASE_LOG_QUEUE_H

/*
 * A thread writes the lines of log.h, so that a stalled disk or log daemon does not stop a server.
 *
 * The caller still waits for its line, so a crash loses none while the sink works. After
 * LOG_QUEUE_PATIENCE_MS the sink counts as stalled, and nobody waits until it has caught up. No
 * line is dropped: beyond LOG_QUEUE_SIZE_MAX, callers wait for space.
 */
enum { LOG_QUEUE_PATIENCE_MS = 100, LOG_QUEUE_SIZE_MAX = 16 << 20 };

/* Before the start, after the stop, or if no thread can be had, each caller writes its own line. */
void log_queue_start(void);
/* It waits for all lines. */
void log_queue_stop(void);

/* Have output called with priority and a copy of text. Any thread may call these two. */
void log_queue_add(int priority, const char *text, void (*output)(int priority, const char *text));
void log_queue_wait(void);

#endif
