#include "src/base/log.h"

#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <syslog.h>
#include <time.h>
#include <unistd.h>

#include "src/base/buf.h"
#include "src/base/log_file.h"
#include "src/base/log_queue.h"
#include "src/base/text.h"

static struct {
	_Atomic enum log_level level;
	bool to_syslog;
	bool to_stderr;
	bool is_json;
	pthread_mutex_t lock; /* of the log file */
} sink = {.level = LOG_LEVEL_INFO, .to_stderr = true, .lock = PTHREAD_MUTEX_INITIALIZER};

void log_use_syslog(const char *program)
{
	openlog(program, LOG_PID, LOG_DAEMON);
	sink.to_syslog = true;
	sink.to_stderr = false;
}

int log_use_file_too(const char *name, bool takes_stderr)
{
	int error = log_file_open(name, takes_stderr);

	if (error == 0)
		sink.to_stderr = true;
	return error;
}

void log_use_json(void)
{
	sink.is_json = true;
}

bool log_is_json(void)
{
	return sink.is_json;
}

void log_set_level(enum log_level level)
{
	sink.level = level;
}

enum log_level log_level(void)
{
	return sink.level;
}

const char *log_level_name(enum log_level level)
{
	static const char *const names[] = {"ERROR", "WARN", "INFO", "DEBUG"};

	return names[level];
}

bool log_parse_level(const char *name, enum log_level *ret_level)
{
	for (enum log_level level = LOG_LEVEL_ERROR; name && level <= LOG_LEVEL_DEBUG; level++) {
		if (strcasecmp(name, log_level_name(level)) != 0)
			continue;
		*ret_level = level;
		return true;
	}
	return false;
}

static int syslog_priority(enum log_level level)
{
	static const int priorities[] = {LOG_ERR, LOG_WARNING, LOG_INFO, LOG_DEBUG};

	return priorities[level];
}

static void mask_control_characters(char *line)
{
	for (; *line; line++)
		if (((unsigned char)*line < 0x20 && *line != '\t') || *line == 0x7f)
			*line = '?';
}

/* ---- the forms of a line ---- */

static void append_plain(struct buf *line, enum log_level level, const char *area,
			 const char *sentence)
{
	struct timespec now;
	struct tm day;

	clock_gettime(CLOCK_REALTIME, &now);
	localtime_r(&now.tv_sec, &day);
	buf_printf(line, "%04d-%02d-%02d %02d:%02d:%02d,%03ld %s %s: %s\n", day.tm_year + 1900,
		   day.tm_mon + 1, day.tm_mday, day.tm_hour, day.tm_min, day.tm_sec,
		   now.tv_nsec / 1000000, log_level_name(level), area, sentence);
}

static void append_json(struct buf *line, enum log_level level, const char *area,
			const char *sentence)
{
	struct timespec now;
	struct tm day;

	clock_gettime(CLOCK_REALTIME, &now);
	gmtime_r(&now.tv_sec, &day);
	buf_printf(line,
		   "{\"time\":\"%04d-%02d-%02dT%02d:%02d:%02d.%03ldZ\",\"level\":\"%s\","
		   "\"area\":\"%s\",\"message\":\"",
		   day.tm_year + 1900, day.tm_mon + 1, day.tm_mday, day.tm_hour, day.tm_min,
		   day.tm_sec, now.tv_nsec / 1000000, log_level_name(level), area);
	text_append_json(line, bytes_of_text(sentence));
	buf_append_text(line, "\"}\n");
}

/* One write(2) a line, so that lines of several threads don't mix. */
static void print_line(int priority, const char *line)
{
	(void)pthread_mutex_lock(&sink.lock); /* it is a plain one: neither can fail */
	log_file_look();
	/* There is nobody to tell that it is gone. */
	(void)!write(log_file_fd(), line, strlen(line));
	(void)pthread_mutex_unlock(&sink.lock);
}

static void send_line(int priority, const char *line)
{
	syslog(priority, "%s", line);
}

static void add_line(struct buf *line, enum log_level level,
		     void (*output)(int priority, const char *text))
{
	buf_append(line, "", 1);
	log_queue_add(syslog_priority(level), (const char *)line->data, output);
	buf_reset(line);
}

static void emit(enum log_level level, const char *area, const char *sentence)
{
	struct buf line;

	buf_init(&line, SIZE_MAX);
	if (sink.to_syslog) {
		buf_printf(&line, "%s: %s", area, sentence);
		add_line(&line, level, send_line);
	}
	if (sink.to_stderr) {
		(sink.is_json ? append_json : append_plain)(&line, level, area, sentence);
		add_line(&line, level, print_line);
	}
	buf_release(&line);
	/* Each write has an audit line, so the server waits for those only once a turn. */
	if (strcmp(area, "audit") != 0)
		log_queue_wait();
}

void log_step_level(bool shows_more)
{
	char sentence[32];

	if (sink.level != (shows_more ? LOG_LEVEL_DEBUG : LOG_LEVEL_ERROR))
		sink.level = shows_more ? sink.level + 1 : sink.level - 1;
	(void)snprintf(sentence, sizeof(sentence), "the level is %s", log_level_name(sink.level));
	emit(LOG_LEVEL_INFO, "log", sentence);
}

void log_say(enum log_level level, const char *area, const char *format, ...)
{
	char sentence[LOG_SENTENCE_SIZE_MAX];
	va_list args;

	if (level > sink.level && strcmp(area, "audit") != 0)
		return;
	va_start(args, format);
	vsnprintf(sentence, sizeof(sentence), format, args);
	va_end(args);
	mask_control_characters(sentence);
	emit(level, area, sentence);
}
