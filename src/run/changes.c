#include "src/run/changes.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <unistd.h>

#include "src/base/mem.h"
#include "src/base/proc.h"
#include "src/run/message.h"

enum {
	PAUSE_MIN_MS = 250,
	PAUSE_MAX_MS = 4000,
	PAUSE_PER_FILE_MS = 5,
	/* One change raises several events, which this delay merges. It also limits the rounds. */
	MERGE_MS = 10,
	REMOVALS = IN_DELETE | IN_MOVED_FROM,
	EVENTS = REMOVALS | IN_CREATE | IN_MOVED_TO | IN_MODIFY | IN_CLOSE_WRITE | IN_ATTRIB,
};

struct watched_name {
	int watch;
	char *name;
};

int changes_init(struct changes *changes, int wake_fd)
{
	*changes = (struct changes){.inotify_fd = -1,
				    .mounts_fd = proc_open_mounts(),
				    .wake_fd = wake_fd,
				    .pause_ms = PAUSE_MIN_MS};
	return changes->mounts_fd < 0 ? -errno : 0;
}

void changes_forget_names(struct changes *changes)
{
	while (changes->name_count > 0)
		free(changes->names[--changes->name_count].name);
	changes->file_count = 0;
}

void changes_watch(struct changes *changes, int dir_fd, const char *name)
{
	int watch = -1;

	if (changes->inotify_fd < 0)
		changes->inotify_fd = inotify_init1(IN_CLOEXEC | IN_NONBLOCK);
	if (changes->inotify_fd >= 0)
		watch = inotify_add_watch(changes->inotify_fd, proc_path_of(dir_fd).text, EVENTS);
	if (watch < 0 && (errno == EMFILE || errno == ENOSPC))
		changes->lacks_watches = true;
	if (watch < 0 || !name)
		return;
	changes->names = mem_grow(changes->names, changes->name_count, &changes->name_capacity,
				  sizeof(*changes->names));
	changes->names[changes->name_count++] = (struct watched_name){watch, mem_strdup(name)};
}

/* Returns false for an event of another name in a directory on the way. */
static bool take_event(struct changes *changes, const struct inotify_event *event)
{
	bool is_sibling = false;

	for (size_t i = 0; i < changes->name_count && event->len > 0; i++) {
		if (changes->names[i].watch != event->wd)
			continue;
		if (strcmp(changes->names[i].name, event->name) == 0) {
			changes->removal_count += (event->mask & REMOVALS) != 0;
			return true;
		}
		is_sibling = true;
	}
	changes->removal_count += (event->mask & IN_Q_OVERFLOW) != 0;
	return !is_sibling;
}

static bool take_events(struct changes *changes)
{
	alignas(struct inotify_event) char events[16384];
	bool matters = false;

	for (ssize_t size; (size = read(changes->inotify_fd, events, sizeof(events))) > 0;) {
		for (const char *at = events; at < events + size;) {
			const struct inotify_event *event = (const void *)at;

			matters |= take_event(changes, event);
			at += sizeof(*event) + event->len;
		}
	}
	return matters;
}

void changes_await(struct changes *changes, bool merges, msec_t limit_ms)
{
	struct pollfd fds[] = {
		{changes->inotify_fd, POLLIN, 0},
		{changes->mounts_fd, POLLPRI, 0},
		{changes->wake_fd, POLLIN, 0},
	};
	msec_t pause_ms =
		msec_max(changes->pause_ms, (msec_t)changes->file_count * PAUSE_PER_FILE_MS);
	msec_t end_ms = msec_min(msec_monotonic() + pause_ms, limit_ms);

	while (msec_monotonic() < end_ms && message_poll(fds, 3, end_ms) && !fds[2].revents) {
		message_poll(NULL, 0, (merges ? msec_monotonic() : changes->woken_ms) + MERGE_MS);
		changes->woken_ms = msec_monotonic();
		if (take_events(changes) || fds[1].revents) {
			changes->pause_ms = PAUSE_MIN_MS;
			return;
		}
	}
	changes->pause_ms = msec_min(2 * changes->pause_ms, PAUSE_MAX_MS);
}

bool changes_await_mounts(struct changes *changes, msec_t end_ms)
{
	struct pollfd fds[] = {{changes->mounts_fd, POLLPRI, 0}, {changes->wake_fd, POLLIN, 0}};

	return message_poll(fds, 2, end_ms) && fds[0].revents;
}
