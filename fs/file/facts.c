#include "fs/file/facts.h"

bool handle_is_unfinished(const struct handle *handle)
{
	const struct content *content = &handle->content;

	if (handle->released || handle->file->unlinked)
		return false;
	if (handle->commit.state == COMMIT_QUEUED || !list_is_empty(&handle->commit.waiting_next))
		return false;
	if (content->append && !content->draft.sized)
		return false;
	return !draft_is_empty(&content->draft) ||
	       (handle->origin == HANDLE_CREATES && !handle_is_committing(handle));
}

static uint32_t fact_if(bool holds, enum policy_fact fact)
{
	return holds ? fact : 0;
}

static uint32_t facts_of_draft(const struct handle *handle)
{
	const struct content *content = &handle->content;
	const struct draft *draft = &content->draft;
	bool is_unfinished = handle_is_unfinished(handle);
	bool is_whole = handle->owes_value || (draft->sized && draft->keep == 0);
	bool replaces = is_unfinished && is_whole && !(content->append && content->written);
	bool is_job = handle->is_sequential && handle->owes_value;
	bool is_empty = draft->sized ? draft->size == 0
				     : handle->origin == HANDLE_CREATES && draft_is_empty(draft);

	return fact_if(handle_has_draft(handle), DRAFT) |
	       fact_if(content->written || handle->duty.has_due || handle_is_committing(handle),
		       EDITED) |
	       fact_if(is_unfinished, UNFINISHED) | fact_if(is_empty, EMPTY) |
	       fact_if(handle->lock_count > 0 && content_is_number(content), NUMBER) |
	       fact_if(replaces, REPLACES) |
	       fact_if(replaces && (is_job || !handle->seen.is_empty), PRECIOUS) |
	       fact_if(content->broken && content_is_clean(content), BROKEN);
}

uint32_t facts_of_handle(const struct handle *handle)
{
	const struct file *file = handle->file;

	return facts_of_draft(handle) | handle->remembered |
	       fact_if(handle->content.append, APPENDS) | fact_if(handle->is_tethered, TETHERED) |
	       fact_if(file->node->open.is_unborn, UNBORN) |
	       fact_if(file->node->open.is_unborn && !file->node->attached, NAMELESS) |
	       fact_if(handle->lock_count > 0, LOCKED) | fact_if(handle_is_barred(handle), LOST);
}

uint32_t facts_of_caller(const struct handle *handle, pid_t thread)
{
	if (thread == 0 || opener_is_process_of(handle->opener, thread))
		return OPENER | DESCENDANT;
	return fact_if(opener_is_ancestor(handle->opener, thread), DESCENDANT);
}

enum policy_verdict handle_verdict(struct handle *handle, enum policy_event event, uint32_t facts)
{
	struct policy_decision decision = policy_decide(event, facts_of_handle(handle) | facts);

	handle->remembered = decision.remembered;
	return decision.verdict;
}
