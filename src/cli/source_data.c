/*
 * The wanted tree is in a backup, a data directory or a snapshot. zkfsd reads those, and verifies
 * all of one before it writes the first frame of the subtree (replica/zkfsd/dump.h).
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "src/base/disk.h"
#include "src/base/endian.h"
#include "src/base/mem.h"
#include "src/cli/source.h"
#include "src/zk/code.h"

struct data_source {
	struct plan_source source;
	const char *name;
	pid_t pid;
	FILE *frames;
	struct buf frame;
	struct zk_past_answer answer; /* It points into the frame. */
};

static int read_frame(struct data_source *data)
{
	struct jute_reader body;
	uint8_t size[4];
	void *place = NULL;

	buf_reset(&data->frame);
	if (fread(size, sizeof(size), 1, data->frames) == 1)
		place = buf_extend(&data->frame, endian_get_u32(size));
	if (place && fread(place, data->frame.size, 1, data->frames) == 1) {
		jute_reader_init(&body, place, data->frame.size, data->frame.size);
		zk_past_answer_read(ZK_OK, body, &data->answer);
		if (data->answer.status != ZK_PAST_FAILED)
			return SHELL_OK;
	}
	return shell_fail(data->source.plan->shell, "Cannot read %s", data->name);
}

/* The frames have the order of the survey, which may leave some out. */
static int take(struct plan_source *source, struct plan_znode *znode, struct reading *reading)
{
	struct data_source *data = (struct data_source *)source;

	if (!znode->wanted.exists)
		return SHELL_OK;
	do {
		if (read_frame(data) != SHELL_OK)
			return SHELL_FAILED;
	} while (!bytes_equal_text(data->answer.message, znode->path));
	znode->wanted.exists = data->answer.status == ZK_PAST_OK;
	if (znode->wanted.exists)
		reading_fill(source->plan, &data->answer.znode, false, &znode->wanted);
	return SHELL_OK;
}

static void release(struct plan_source *source)
{
	struct data_source *data = (struct data_source *)source;

	if (data->pid > 0 && kill(data->pid, SIGKILL) == 0)
		(void)waitpid(data->pid, NULL, 0); /* Its frames were the result. */
	if (data->frames)
		(void)fclose(data->frames); /* It was only read. */
	buf_release(&data->frame);
	free(data);
}

/* zkfsd is installed beside zkcli. */
static int start_zkfsd(struct data_source *data, char *top)
{
	char self[PATH_MAX] = "", *dir = disk_parent(realpath("/proc/self/exe", self) ? self : "");
	char *program = mem_printf("%s/zkfsd", dir);
	char *words[] = {program,        (char[]){"--dump"}, top,
			 (char[]){"--"}, (char *)data->name, NULL};
	posix_spawn_file_actions_t actions;
	int ends[2], error = pipe2(ends, O_CLOEXEC) < 0 ? errno : 0;

	if (!error) {
		/* These three fail only without memory. */
		(void)posix_spawn_file_actions_init(&actions);
		(void)posix_spawn_file_actions_adddup2(&actions, ends[1], STDOUT_FILENO);
		data->frames = fdopen(ends[0], "r");
		error = data->frames
				? posix_spawn(&data->pid, program, &actions, NULL, words, environ)
				: ENOMEM;
		posix_spawn_file_actions_destroy(&actions);
		close(ends[1]);
	}
	if (error)
		(void)shell_fail(data->source.plan->shell, "Cannot run %s to read %s: %s", program,
				 data->name, strerror(error));
	free(program);
	free(dir);
	return error ? SHELL_FAILED : SHELL_OK;
}

/* The session must not expire while a large tree is loaded. */
static int await_first_frame(struct data_source *data)
{
	enum { TURN_MS = 100 };
	struct pollfd input = {.fd = fileno(data->frames), .events = POLLIN};

	while (poll(&input, 1, TURN_MS) == 0)
		loop_turn(&data->source.plan->shell->loop, false);
	return read_frame(data);
}

struct plan_source *source_data_new(struct plan *plan, const char *path)
{
	struct data_source *data = mem_alloc(sizeof(*data));
	char *top = session_path(plan->shell->session, plan->top);
	int status;

	*data = (struct data_source){
		.source = {.plan = plan, .is_foreign = true, .take = take, .free = release},
		.name = path};
	buf_init(&data->frame, INT32_MAX);
	status = start_zkfsd(data, top);
	if (status == SHELL_OK)
		status = await_first_frame(data);
	if (status == SHELL_OK && !data->answer.is_unbroken)
		plan_warn(plan, &(struct plan_znode){.path = top},
			  "the source may lack writes that it once had");
	free(top);
	if (status == SHELL_OK)
		return &data->source;
	release(&data->source);
	return NULL;
}
