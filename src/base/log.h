#ifndef BASE_LOG_H
#define BASE_LOG_H

/*
 * Log lines for operators: time, level, area, one sentence. Libraries don't
 * log; programs and their drivers do, once, at the boundary where an error
 * ends.
 *
 *	log_warn("client", "%s: frame of %d bytes exceeds jute.maxbuffer; closed", peer, size);
 *
 * The sink is a process-wide choice of main: stderr (the default) or syslog, and
 * beside syslog a file (src/base/log_file.h).
 * A sentence is cut at LOG_SENTENCE_SIZE_MAX bytes; control characters but tabs in
 * them are printed as '?', so that a peer can't forge lines. Safe from several threads.
 */
enum log_level { LOG_LEVEL_ERROR, LOG_LEVEL_WARN, LOG_LEVEL_INFO, LOG_LEVEL_DEBUG };

enum { LOG_SENTENCE_SIZE_MAX = 1984 };

void log_use_syslog(const char *program); /* program must live as long as the process */
/* An absolute name. 0, or a negative errno and no change. */
int log_use_file_too(const char *name, bool takes_stderr);
/*
 * Lines that aren't syslog's are JSON objects: {"time":"2026-11-21T10:00:00.123Z","level":"INFO",
 * "area":"client","message":"..."}
 */
void log_use_json(void);
bool log_is_json(void);
/* The most verbose level that is printed. The area "audit" is printed at any level. */
void log_set_level(enum log_level level);

enum log_level log_level(void);
const char *log_level_name(enum log_level level);
bool log_parse_level(const char *name, enum log_level *ret_level); /* in any case */
void log_step_level(bool shows_more); /* by one level; the result is logged whatever it is */

void log_say(enum log_level level, const char *area, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
#define log_error(area, ...) log_say(LOG_LEVEL_ERROR, area, __VA_ARGS__)
#define log_warn(area, ...)  log_say(LOG_LEVEL_WARN, area, __VA_ARGS__)
#define log_info(area, ...)  log_say(LOG_LEVEL_INFO, area, __VA_ARGS__)
#define log_debug(area, ...) log_say(LOG_LEVEL_DEBUG, area, __VA_ARGS__)

/* Every connection that ends gets this line. peer is its address, "" if it never connected. */
static inline void log_closed(const char *area, const char *peer, const char *why)
{
	log_debug(area, "%s: closed: %s", *peer ? peer : "an attempt to connect", why);
}

#endif
