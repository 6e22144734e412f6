#ifndef REPLICA_IO_BACKGROUND_H
#define REPLICA_IO_BACKGROUND_H

/*
 * How zkfsd goes to the background: it forks before it opens anything, and the
 * parent waits for one report, says the sentence and ends with the status.
 *
 *	background_enter()		only the child returns
 *	background_report(0, "")	it serves, and holds nothing of its caller's
 */

/*
 * Fork. From here on the log goes to syslog, if there is one, and to the file
 * $ZOO_LOG_DIR/$ZOO_LOG_FILE, if ZOO_LOG_DIR is set; the file's name is by default that of
 * Apache's scripts, zookeeper-USER-server-HOST.log. Where there is neither, the file is in the
 * directory that background_keep_log_in named.
 *
 * SIGHUP is ignored, as by a server that was started with nohup(1).
 */
void background_enter(void);
void background_keep_log_in(const char *directory); /* it must live until background_enter */
/* Create that file and return its name, which the caller frees. NULL means that there is none. */
char *background_log_file(void);
/* The same name, without an attempt to create the file. */
char *background_log_name(void);

/* How the start went, once: an exit status, and a sentence or "". In the foreground, to stderr. */
void background_report(int status, const char *sentence);

#endif
