#ifndef FS_FACTS_H
#define FS_FACTS_H

#include "fs/file/handle.h"
#include "fs/file/policy.h"

/* The inputs of fs/file/policy.h, except those about a closer (fs/file/closer.h). */

/* The facts about the handle, its draft, its locks and its session. */
uint32_t facts_of_handle(const struct handle *handle);

/* OPENER and DESCENDANT. A thread that is hidden, and so is 0, may be both. */
uint32_t facts_of_caller(const struct handle *handle, pid_t thread);

/* Ask the policy, with more facts about the event. The handle remembers what the policy says. */
enum policy_verdict handle_verdict(struct handle *handle, enum policy_event event, uint32_t facts);

/*
 * Return whether a commit could publish a partial value: the handle is open, has changes other than
 * appends, and nobody has asked for their commit.
 */
bool handle_is_unfinished(const struct handle *handle);

#endif
