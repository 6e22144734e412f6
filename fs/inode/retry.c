#include "fs/inode/retry.h"

#include "fs/inode/node.h"
#include "src/zk/rename_marker.h"

static struct retry_note *find(struct retries *retries, pid_t thread)
{
	for (size_t i = 0; i < retries->count; i++)
		if (retries->notes[i].thread == thread)
			return &retries->notes[i];
	return NULL;
}

static void drop(struct retries *retries, struct retry_note *note)
{
	const struct retry_note *last = &retries->notes[--retries->count];

	for (; note < last; note++)
		note[0] = note[1];
}

static uint64_t hash_of(const struct node *node)
{
	return node ? rename_marker_hash(bytes_of_text(node->path)) : 0;
}

void retry_begin(struct retries *retries, pid_t thread, enum retry retry, const struct node *gone,
		 msec_t now_ms)
{
	retry_end(retries, thread);
	if (retries->count == RETRY_COUNT_MAX)
		drop(retries, &retries->notes[0]);
	retries->notes[retries->count++] = (struct retry_note){.thread = thread,
							       .retry = retry,
							       .path_hash = hash_of(gone),
							       .nodeid = gone ? gone->nodeid : 0,
							       .begun_ms = now_ms};
}

void retry_note_found(struct retries *retries, pid_t thread)
{
	struct retry_note *note = find(retries, thread);

	if (note && note->retry == RETRY_OF_OPEN)
		note->retry = RETRY_FOUND;
}

enum retry retry_of(struct retries *retries, pid_t thread, msec_t now_ms)
{
	const struct retry_note *note;

	while (retries->count > 0 && now_ms - retries->notes[0].begun_ms > RETRY_MS_MAX)
		drop(retries, &retries->notes[0]);
	note = find(retries, thread);
	return note ? note->retry : RETRY_NONE;
}

enum retry retry_at(struct retries *retries, pid_t thread, const struct node *node, msec_t now_ms)
{
	enum retry retry = retry_of(retries, thread, now_ms);
	const struct retry_note *note = find(retries, thread);

	if (retry == RETRY_OF_STAT)
		return RETRY_NONE;
	if (!note || !node)
		return retry;
	if (note->path_hash != hash_of(node))
		return RETRY_PERHAPS;
	return retry == RETRY_OF_OPEN && note->nodeid != node->nodeid ? RETRY_FOUND : retry;
}

void retry_end(struct retries *retries, pid_t thread)
{
	struct retry_note *note = find(retries, thread);

	if (note)
		drop(retries, note);
}

void retry_note_entry(struct retries *retries, pid_t thread, uint64_t nodeid)
{
	struct retry_note *note = find(retries, thread);

	if (note && note->retry == RETRY_OF_STAT)
		note->found_nodeid = nodeid;
}

void retry_note_attr(struct retries *retries, pid_t thread)
{
	struct retry_note *note = find(retries, thread);

	if (note && note->retry == RETRY_OF_STAT)
		drop(retries, note);
}

bool retry_has_entry(struct retries *retries, pid_t thread, uint64_t nodeid, msec_t now_ms)
{
	return retry_of(retries, thread, now_ms) == RETRY_OF_STAT &&
	       find(retries, thread)->found_nodeid == nodeid;
}

bool retry_forbids_caching(const struct retries *retries, uint64_t nodeid, msec_t now_ms)
{
	for (size_t i = 0; i < retries->count; i++) {
		const struct retry_note *note = &retries->notes[i];

		if (note->found_nodeid == nodeid && now_ms - note->begun_ms <= RETRY_MS_MAX)
			return true;
	}
	return false;
}

void retry_note_refusal(struct retries *retries, pid_t thread, uint64_t nodeid, msec_t now_ms)
{
	retries->refusals[retries->refusal_next] = (struct retry_refusal){thread, nodeid, now_ms};
	retries->refusal_next = (retries->refusal_next + 1) % RETRY_REFUSALS_MAX;
}

unsigned retry_count_refusals(const struct retries *retries, pid_t thread, uint64_t nodeid)
{
	unsigned count = 0;

	for (size_t i = 0; i < RETRY_REFUSALS_MAX; i++)
		count += retries->refusals[i].thread == thread &&
			 retries->refusals[i].nodeid == nodeid;
	return count;
}

bool retry_was_refused_since(const struct retries *retries, pid_t thread, msec_t since_ms)
{
	for (size_t i = 0; i < RETRY_REFUSALS_MAX; i++) {
		const struct retry_refusal *refusal = &retries->refusals[i];

		if (refusal->nodeid && refusal->thread == thread && refusal->refused_ms >= since_ms)
			return true;
	}
	return false;
}
