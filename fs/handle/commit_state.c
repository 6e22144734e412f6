#include "fs/handle/commit_state.h"

#include <stdlib.h>

#include "src/base/assert.h"
#include "src/base/mem.h"

/* The states that may follow each state, as bits. */
static const unsigned moves[] = {
	[COMMIT_IDLE] = 1u << COMMIT_QUEUED,
	[COMMIT_QUEUED] = 1u << COMMIT_DECIDING | 1u << COMMIT_IDLE,
	[COMMIT_DECIDING] = 1u << COMMIT_READING | 1u << COMMIT_SENT | 1u << COMMIT_PAUSED |
			    1u << COMMIT_SUSPENDED | 1u << COMMIT_STORING | 1u << COMMIT_IDLE,
	[COMMIT_READING] = 1u << COMMIT_DECIDING,
	[COMMIT_SENT] = 1u << COMMIT_DECIDING,
	[COMMIT_PAUSED] = 1u << COMMIT_DECIDING,
	[COMMIT_SUSPENDED] = 1u << COMMIT_DECIDING,
	[COMMIT_STORING] = 1u << COMMIT_IDLE,
};

void commit_init(struct commit *commit)
{
	*commit = (struct commit){.state = COMMIT_IDLE};
	list_init(&commit->queued);
	list_init(&commit->waiting);
	list_init(&commit->waiting_next);
	list_init(&commit->waiting_end);
	buf_init(&commit->value, SIZE_MAX); /* the handle's content bounds it */
}

void commit_release(struct commit *commit)
{
	list_remove(&commit->queued);
	buf_release(&commit->value);
	free(commit->path);
}

void commit_enter(struct commit *commit, enum commit_state state)
{
	ASSERT(moves[commit->state] & 1u << state);
	if (commit->state == COMMIT_QUEUED)
		list_remove(&commit->queued);
	commit->state = state;
	if (state != COMMIT_IDLE)
		return;
	buf_release(&commit->value);
	commit->delay = COMMIT_ON_TIME;
	commit->is_reported = false;
	commit->is_patient = commit->is_rescued = commit->is_in_doubt = false;
	commit->losses = 0;
}

void commit_begin_request(struct commit *commit, enum commit_state state, const char *path)
{
	commit_enter(commit, state);
	commit->path = mem_strdup(path);
}

char *commit_end_request(struct commit *commit)
{
	char *path = commit->path;

	ASSERT(path);
	commit->path = NULL;
	commit_enter(commit, COMMIT_DECIDING);
	return path;
}

void commit_check(const struct commit *commit)
{
	enum commit_state state = commit->state;

	ASSERT(state != COMMIT_DECIDING);
	ASSERT((state == COMMIT_QUEUED) == list_is_linked(&commit->queued));
	ASSERT((state == COMMIT_READING || state == COMMIT_SENT) == (commit->path != NULL));
	ASSERT(state != COMMIT_IDLE || list_is_empty(&commit->waiting));
	ASSERT(commit_is_under_way(commit) || list_is_empty(&commit->waiting_next));
	ASSERT(commit_is_under_way(commit) || commit->is_patient || !commit_is_late(commit));
	ASSERT(commit->is_patient || list_is_empty(&commit->waiting_end));
	ASSERT(state != COMMIT_SUSPENDED || (commit->is_patient && commit_is_late(commit)));
}
