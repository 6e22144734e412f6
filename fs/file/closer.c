#include "fs/file/closer.h"

#include <errno.h>
#include <signal.h>
#include <unistd.h>

#include "fs/file/commit.h"
#include "fs/host/call.h"
#include "fs/host/signals.h"

struct closer {
	struct handle *handle;
	pid_t thread;
	pid_t process;
	uint32_t facts;
	struct held_file held;
	bool is_searched; /* all its descriptors have been looked at */
};

static uint32_t facts_of_death(const struct handle *handle, pid_t thread)
{
	struct death death = signals_death_of(thread);

	if (death.signal == 0 || death.signal == SIGPIPE)
		return 0;
	/* A shell with job control gives the terminal to each command, and so misses its Ctrl-C. */
	if (death.signal == SIGINT && death.foreground &&
	    death.foreground != getpgid(handle->opener))
		return KILLED | INTERRUPTED;
	return KILLED;
}

static uint32_t facts_of_role(const struct handle *handle, pid_t process)
{
	const struct writer *writer = &handle->writer;
	bool stays = writer->line[0] != 0 && writer->line[0] != process && !writer->has_closed;
	uint32_t facts = stays ? WRITER_STAYS : 0;

	if (process == handle->opener)
		return facts | OPENER | AUTHOR;
	return writer_has_in_line(writer, process) ? facts | AUTHOR : facts;
}

static bool has_twin(const struct handle *handle)
{
	list_for_each_item (&handle->file->handles, const struct handle, other) {
		if (handle_is_twin(handle, other))
			return true;
	}
	return false;
}

/*
 * A wrong match would make the commit of written bytes late, and hide its error. So rule out the
 * same file on another mount, and other opens of it, as in `( flock 9; echo x >f ) 9>f`.
 */
static struct held_file describe_file(const struct closer *closer)
{
	const struct handle *handle = closer->handle;
	struct held_file held = handle->held;

	if (!handle->content.written)
		return held;
	held.device = handle->file->fs->kernel.device;
	/* The position changes only after the answer to a write. */
	if (!(closer->facts & WRITER_STAYS) && has_twin(handle))
		held.position = handle->writer.position;
	return held;
}

static void look_at_closer(struct closer *closer)
{
	struct handle *handle = closer->handle;
	struct holders *holders = &handle->file->fs->files->holders;
	struct glance glance;

	closer->held = describe_file(closer);
	glance = holder_glance(holders, &closer->held, closer->thread);
	closer->is_searched = glance.is_complete;
	closer->facts |= CLOSER_KNOWN | (glance.holds ? KEEPS : 0);
	/* A dying process has given up all its descriptors before it closes the first. */
	if (!glance.has_descriptors)
		closer->facts |= facts_of_death(handle, closer->thread);
	if (handle->opener != 0 && !(closer->facts & OPENER) && opener_has_ended(handle->opener))
		closer->facts |= ORPHAN;
}

static void look_at_others(struct closer *closer)
{
	struct handle *handle = closer->handle;
	enum finding finding = holder_find(&handle->file->fs->files->holders, &closer->held,
					   closer->process, closer->is_searched,
					   closer->facts & (OPENER | ORPHAN) ? 0 : handle->opener);

	closer->facts |= OTHERS_KNOWN | (finding == FOUND_NONE ? LAST : 0);
	handle->remembered &= ~(uint32_t)MAY_BE_CLOSED;
	if (finding == FOUND_HIDDEN)
		handle->remembered |= MAY_BE_CLOSED;
}

static void identify(struct closer *closer, uint64_t lock_owner)
{
	struct handle *handle = closer->handle;

	if (handle->writable && handle->opener == 0) {
		closer->facts = lock_owner == handle->first_owner ? HIDDEN | OPENER : HIDDEN;
		handle->remembered |= MAY_BE_CLOSED;
		return;
	}
	closer->process = closer->thread == handle->opener
				  ? handle->opener
				  : process_group_of_thread(closer->thread);
	/* The descriptor has been passed to a process that the mount can't see. */
	closer->facts = closer->process ? facts_of_role(handle, closer->process) : HIDDEN | OPENER;
}

bool closer_commits(struct handle *handle, pid_t thread, uint64_t lock_owner)
{
	struct closer closer = {.handle = handle, .thread = thread};
	enum policy_verdict verdict;

	if (!handle->writable && !(facts_of_handle(handle) & DRAFT))
		return false;
	identify(&closer, lock_owner);
	for (;;) {
		verdict = handle_verdict(handle, ON_CLOSE, closer.facts);
		if (verdict == VERDICT_LOOK_AT_CLOSER)
			look_at_closer(&closer);
		else if (verdict == VERDICT_LOOK_AT_OTHERS)
			look_at_others(&closer);
		else
			break;
	}
	if (closer.process == handle->writer.line[0] && !(closer.facts & KEEPS))
		handle->writer.has_closed = true;
	if (verdict == VERDICT_DISCARD)
		handle_discard(handle);
	return verdict == VERDICT_COMMIT;
}

bool closer_must_wait(pid_t thread)
{
	return signals_death_of(thread).signal == 0 && !call_is_close(thread);
}

/* A supervisor that has written nothing, such as timeout(1), must keep its own exit status. */
int closer_discard_error(const struct handle *handle, pid_t thread)
{
	if (handle->discarded != DISCARDED_FOR_KILL)
		return EIO;
	return handle->writer.was_opener && opener_is_process_of(handle->opener, thread) ? EIO : 0;
}

void closer_before_unlock(struct file *file, pid_t thread)
{
	list_for_each_item (&file->handles, struct handle, handle) {
		uint32_t role;

		if (!handle_is_unfinished(handle) || handle->opener == 0)
			continue;
		role = facts_of_role(handle, process_group_of_thread(thread));
		handle_react(handle, ON_DEATH, role | facts_of_death(handle, thread), NULL, NULL);
	}
}
