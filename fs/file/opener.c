#include "fs/file/opener.h"

enum { ANCESTORS_MAX = 1000 };

bool opener_has_ended(pid_t opener)
{
	struct process leader = process_of_thread(opener);

	/* Another process may have the id by now, but then as a thread of another group. */
	return leader.group != opener || leader.is_dead;
}

bool opener_is_process_of(pid_t opener, pid_t thread)
{
	if (opener == 0 || thread <= 0)
		return false;
	return thread == opener || process_group_of_thread(thread) == opener;
}

bool opener_is_ancestor(pid_t opener, pid_t thread)
{
	pid_t at = thread;

	if (opener == 0 || thread <= 0)
		return false;
	/* No chain is that long; one that changes while it is read might have no end. */
	for (int i = 0; i < ANCESTORS_MAX; i++) {
		struct process process;

		if (at == opener)
			return i == 0 || opener != 1;
		process = process_of_thread(at);
		if (process.group == opener)
			return i == 0 || opener != 1;
		if (process.group == 0 || process.parent == 0)
			return false;
		at = process.parent;
	}
	return false;
}
