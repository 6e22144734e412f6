#include "fs/server/replica.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "fs/base/times.h"
#include "fs/server/child.h"
#include "fs/server/messages.h"
#include "src/base/disk.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/base/workdir.h"

enum {
	EARLY_LINES_SIZE_MAX = 256 << 10,
};

/*
 *	FIRST_START ---> SERVING ---> PAUSED <---> RESTARTING ---> SERVING
 *
 * Each of them can lead to STOPPING.
 */
enum state { FIRST_START, SERVING, PAUSED, RESTARTING, STOPPING };

struct replica {
	struct loop *loop;
	const struct fs_options *options;
	enum state state;
	struct child_process *child;   /* NULL: none runs */
	struct messages *output_lines; /* this and the next: of the child; or NULL */
	struct messages *report_lines;
	struct child_setup setup;
	uv_timer_t timer; /* ends the first start, or a pause */
	msec_t pause_ms;  /* the last one; 0: none yet */
	msec_t serving_since_ms;
	unsigned restart_count;
	bool has_log;
	struct buf early_lines; /* what came before that, each line with a NUL */
	char *complaint;        /* the child's last line, if that was an error; or NULL */
	char *last_exit;        /* how the last child ended; NULL: none has */
	char *warning;
	char *servers;
	char *log_file;
	char *pid_file;
	struct client *client; /* or NULL; it is not used in STOPPING */
};

static void set_text(char **field, const char *text)
{
	free(*field);
	*field = text ? mem_strdup(text) : NULL;
}

/* The rest of text, or NULL if it has another beginning. */
static const char *after_prefix(const char *text, const char *prefix)
{
	return strncmp(text, prefix, strlen(prefix)) == 0 ? text + strlen(prefix) : NULL;
}

/* ---- its log ---- */

struct line {
	enum log_level level;
	char area[32];
	const char *sentence;
};

/* A log line is "DATE TIME LEVEL AREA: SENTENCE". Anything else is a complaint, such as a crash. */
static struct line parse_line(const char *text)
{
	const char *complaint = after_prefix(text, "zkfsd: ");
	struct line line = {0};
	char level[8];
	int size = 0;

	if (sscanf(text, "%*[0-9-] %*[0-9:,] %7s %31[^: ]:%n", level, line.area, &size) == 2 &&
	    size > 0 && text[size] == ' ') {
		line.sentence = text + size + 1;
		if (log_parse_level(level, &line.level))
			return line;
	}
	return (struct line){LOG_LEVEL_ERROR, "replica", complaint ? complaint : text};
}

static void log_line(const char *text)
{
	struct line line = parse_line(text);

	log_say(line.level, line.area, "%s", line.sentence);
}

static void log_early_lines(struct replica *replica)
{
	const char *lines = (const char *)replica->early_lines.data;

	for (size_t at = 0; at < replica->early_lines.size; at += strlen(lines + at) + 1)
		log_line(lines + at);
}

static void on_message(void *data, const char *text)
{
	struct replica *replica = data;
	struct line line = parse_line(text);

	if (line.level == LOG_LEVEL_WARN && strcmp(line.area, "zab") == 0)
		set_text(&replica->warning, line.sentence);
	if (strcmp(line.area, "audit") != 0)
		set_text(&replica->complaint, line.level == LOG_LEVEL_ERROR ? line.sentence : NULL);
	if (replica->has_log) {
		log_line(text);
		return;
	}
	buf_append(&replica->early_lines, text, strlen(text) + 1);
	if (replica->state == FIRST_START)
		(void)uv_timer_again(&replica->timer); /* it was started */
}

/* ---- restarts ---- */

static void on_report(void *data, const char *text)
{
	struct replica *replica = data;
	const char *log_file = after_prefix(text, "log-file ");
	const char *pid_file = after_prefix(text, "pid-file ");
	bool is_restart = replica->state == RESTARTING;
	/* The pid file is the last name that a server with runAs sends as root. */
	bool takes_names = replica->state == FIRST_START && !replica->pid_file;
	struct zk_servers servers;
	struct error why;

	if (strcmp(text, "drops-root") == 0) {
		disk_distrust_links();
		return;
	}
	if (log_file && takes_names)
		set_text(&replica->log_file, log_file);
	if (pid_file && takes_names)
		set_text(&replica->pid_file, pid_file);
	if (log_file || pid_file || replica->state == STOPPING)
		return;
	set_text(&replica->servers, text);
	(void)uv_timer_stop(&replica->timer); /* always 0 */
	replica->state = SERVING;
	replica->serving_since_ms = loop_now_ms(replica->loop);
	if (!is_restart)
		return;
	log_info("replica", "it was restarted as process %d", replica->child->process.pid);
	if (!replica->client || zk_servers_parse(text, &servers, &why) != 0)
		return;
	client_set_first_port(replica->client, servers.servers[0].port);
	zk_servers_release(&servers);
}

static void on_pause_over(uv_timer_t *timer);

static void begin_pause(struct replica *replica, bool is_planned)
{
	bool was_steady =
		replica->state == SERVING &&
		loop_now_ms(replica->loop) - replica->serving_since_ms >= REPLICA_STEADY_MS;

	replica->pause_ms =
		was_steady || !replica->pause_ms ? REPLICA_PAUSE_MIN_MS : 2 * replica->pause_ms;
	if (replica->pause_ms > REPLICA_PAUSE_MAX_MS)
		replica->pause_ms = REPLICA_PAUSE_MAX_MS;
	replica->state = PAUSED;
	log_say(is_planned ? LOG_LEVEL_INFO : LOG_LEVEL_ERROR, "replica",
		"it %s; restarting it in %lld ms", replica->last_exit,
		(long long)replica->pause_ms);
	(void)uv_timer_start(&replica->timer, on_pause_over, (uint64_t)replica->pause_ms, 0);
}

static void on_child_exit(void *data, bool is_clean, const char *how)
{
	struct replica *replica = data;

	/* A process that it has started may keep the pipe open, so its end is not waited for. */
	while (replica->output_lines && messages_read(replica->output_lines, on_message) > 0)
		continue;
	messages_free(replica->output_lines);
	messages_free(replica->report_lines);
	replica->output_lines = replica->report_lines = NULL;
	replica->child = NULL;
	replica_forget_warning(replica);
	free(replica->last_exit);
	replica->last_exit = replica->complaint ? mem_printf("%s: %s", how, replica->complaint)
						: mem_strdup(how);
	if (replica->state == SERVING || replica->state == RESTARTING)
		begin_pause(replica, is_clean && replica->state == SERVING);
}

static void on_output_readable(uv_poll_t *poll, int status, int events)
{
	const struct replica *replica = poll->data;

	(void)messages_read(replica->output_lines, on_message); /* the loop comes back for more */
}

static void on_report_readable(uv_poll_t *poll, int status, int events)
{
	const struct replica *replica = poll->data;

	(void)messages_read(replica->report_lines, on_report);
}

static int start_child(struct replica *replica, struct error *ret_error)
{
	struct loop *loop = replica->loop;
	int error;

	set_text(&replica->complaint, NULL);
	error = child_start(loop, &replica->setup, on_child_exit, replica, &replica->child,
			    ret_error);
	if (error)
		return error;
	replica->output_lines =
		messages_new(loop, replica->child->output[0], on_output_readable, replica);
	replica->report_lines =
		messages_new(loop, replica->child->report[0], on_report_readable, replica);
	return 0;
}

/* An embedded replica would begin again with an empty tree, and the mount would show that. */
static int check_data(const struct child_setup *setup, struct error *ret_error)
{
	const struct fs_options *options = setup->options;
	char *name = mem_printf("%s/zkfs-1", setup->source);
	int error = 0;

	if (options->source_kind == FS_SOURCE_EMBEDDED && access(name, F_OK) < 0)
		error = error_set(ret_error, -ENOENT, "its data in %s is gone", options->source);
	free(name);
	return error;
}

static void on_pause_over(uv_timer_t *timer)
{
	struct replica *replica = timer->data;
	struct error why;

	replica->state = RESTARTING;
	replica->restart_count++;
	if (check_data(&replica->setup, &why) == 0 && start_child(replica, &why) == 0)
		return;
	set_text(&replica->complaint, why.text);
	on_child_exit(replica, false, "did not start");
}

/* ---- the first start, and the end ---- */

static void on_start_silent(uv_timer_t *timer)
{
	struct replica *replica = timer->data;

	replica->state = STOPPING;
	child_stop(replica->child);
}

static int wait_until_it_serves(struct replica *replica, struct error *ret_error)
{
	(void)uv_timer_start(&replica->timer, on_start_silent, START_SILENCE_MAX_MS,
			     START_SILENCE_MAX_MS);
	while (replica->child && !replica->servers)
		loop_turn(replica->loop, true);
	if (replica->servers)
		return FS_EXIT_OK;
	if (replica->complaint)
		return error_set(ret_error, FS_EXIT_CONFIG, "%s", replica->complaint);
	return error_set(ret_error, FS_EXIT_CONFIG,
			 "the replica of %s did not start: it %s; run 'zkfsd -f' on it to see why",
			 replica->options->source, replica->last_exit);
}

/* With the pid of zkfs, `zkServer.sh stop` ends the whole node, which would restart a replica. */
static void write_pid_file(struct replica *replica)
{
	int fd = disk_open_to_write(replica->pid_file, 0, 0644);
	int error = fd < 0 ? fd : 0;

	if (!error && (ftruncate(fd, 0) < 0 || dprintf(fd, "%ld\n", (long)getpid()) < 0))
		error = -errno;
	if (fd >= 0 && close(fd) < 0)
		error = -errno;
	if (!error)
		return;
	log_warn("replica", "can't write %s: %s", replica->pid_file, strerror(-error));
	set_text(&replica->pid_file, NULL);
}

/*
 * zkServer.sh repeats the command of a node that it has stopped, in the same directory. It finds
 * this file in /proc/PID/fd, where the server's user can't forge it. The file is never closed.
 */
static void publish_workdir(void)
{
	int fd = workdir_name() ? memfd_create("zkfs-workdir", MFD_CLOEXEC) : -1;

	if (fd >= 0)
		(void)dprintf(fd, "%s", workdir_name()); /* fails without memory */
}

static void open_files(struct replica *replica, struct report *report)
{
	report_open_log(report, replica->log_file);
	replica->has_log = true;
	log_early_lines(replica);
	if (!replica->pid_file)
		return;
	publish_workdir();
	write_pid_file(replica);
}

static int start_first(struct replica *replica, struct error *ret_error)
{
	int error = child_port_reserve(&replica->setup.port);

	replica_follow_log_level(replica);
	if (error)
		return error_set(ret_error, FS_EXIT_MOUNT,
				 "can't get a port on 127.0.0.1 for the replica: %s",
				 strerror(-error));
	if (start_child(replica, ret_error) < 0)
		return FS_EXIT_CONFIG;
	(void)setenv(WORKDIR_RESTART_VARIABLE, "1", 1); /* there are no threads yet */
	return wait_until_it_serves(replica, ret_error);
}

int replica_start(struct loop *loop, const struct fs_options *options, struct report *report,
		  struct replica **ret_replica, struct error *ret_error)
{
	struct replica *replica = mem_alloc(sizeof(*replica));
	int status;

	*replica = (struct replica){.loop = loop, .options = options};
	child_setup_init(&replica->setup, options);
	buf_init(&replica->early_lines, EARLY_LINES_SIZE_MAX);
	(void)uv_timer_init(&loop->uv, &replica->timer); /* never fails */
	replica->timer.data = replica;
	status = start_first(replica, ret_error);
	if (status == FS_EXIT_OK)
		open_files(replica, report);
	buf_release(&replica->early_lines);
	if (status == FS_EXIT_OK)
		*ret_replica = replica;
	else
		replica_stop(replica);
	return status;
}

void replica_set_client(struct replica *replica, struct client *client)
{
	replica->client = client;
}

void replica_follow_log_level(struct replica *replica)
{
	bool logs_debug = log_level() == LOG_LEVEL_DEBUG;

	if (replica->child && logs_debug != replica->setup.logs_debug)
		(void)kill(replica->child->process.pid,
			   logs_debug ? SIGUSR1 : SIGUSR2); /* or it ended */
	replica->setup.logs_debug = logs_debug;
}

void replica_stop(struct replica *replica)
{
	if (!replica)
		return;
	replica->state = STOPPING;
	(void)uv_timer_stop(&replica->timer); /* always 0 */
	/* The next replica of this data may start, and write the file, as soon as this one ends. */
	if (replica->pid_file)
		(void)disk_remove(replica->pid_file); /* zkServer.sh may have removed it */
	if (replica->child)
		child_stop(replica->child);
	while (replica->child)
		loop_turn(replica->loop, true);
	child_setup_release(&replica->setup);
	free(replica->complaint);
	free(replica->last_exit);
	free(replica->warning);
	free(replica->servers);
	free(replica->log_file);
	free(replica->pid_file);
	uv_close((uv_handle_t *)&replica->timer, loop_free_data);
}

/* ---- queries ---- */

const char *replica_servers(const struct replica *replica)
{
	return replica->servers;
}

uint16_t replica_mount_port(const struct replica *replica)
{
	return replica->setup.port.number;
}

const char *replica_warning(const struct replica *replica)
{
	return replica->warning;
}

void replica_forget_warning(struct replica *replica)
{
	set_text(&replica->warning, NULL);
}

void replica_print_status(const struct replica *replica, struct buf *buf)
{
	if (replica->state == SERVING)
		buf_append_text(buf, "replica running\n");
	else
		buf_printf(buf, "replica %s\n", replica->child ? "starting" : "down");
	if (replica->child)
		buf_printf(buf, "replica_pid %d\n", replica->child->process.pid);
	buf_printf(buf, "replica_restarts %u\n", replica->restart_count);
	if (replica->last_exit)
		buf_printf(buf, "replica_last_exit %s\n", replica->last_exit);
}
