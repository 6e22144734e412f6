#include "replica/peers/peers_duplicates.h"

#include <stdio.h>

#include "replica/zab/duplicate.h"
#include "src/base/log.h"

static struct peers_duplicate *find_entry(struct peers_duplicates *duplicates, int64_t sid,
					  msec_t now_ms)
{
	struct peers_duplicate *expired = NULL;

	for (size_t i = 0; i < PEERS_DUPLICATES_MAX; i++) {
		struct peers_duplicate *entry = &duplicates->items[i];

		if (now_ms >= entry->until_ms)
			expired = entry;
		else if (entry->sid == sid)
			return entry;
	}
	return expired;
}

static const char *without_slash(const char *address)
{
	return address + (*address == '/');
}

void peers_duplicates_note(struct peers_duplicates *duplicates, int64_t sid, const char *kept,
			   const char *refused, msec_t now_ms)
{
	struct peers_duplicate *entry = find_entry(duplicates, sid, now_ms);

	if (!entry)
		return;
	entry->sid = sid;
	entry->until_ms = now_ms + DUPLICATE_MEMORY_MS;
	(void)snprintf(entry->text, sizeof(entry->text),
		       "Two servers have ID %lld: %s is connected, and %s was refused in the last "
		       "minute. Writes can be lost if they take turns. Stop the wrong one, or "
		       "correct its myid and server lines.",
		       (long long)sid, without_slash(kept), without_slash(refused)); /* it fits */
	if (now_ms < entry->log_at_ms)
		return;
	entry->log_at_ms = entry->until_ms;
	log_warn("peers", "%s", entry->text);
}

void peers_duplicates_warn(const struct peers_duplicates *duplicates, msec_t now_ms,
			   struct ensemble_checkup *checkup)
{
	for (size_t i = 0; i < PEERS_DUPLICATES_MAX; i++)
		if (now_ms < duplicates->items[i].until_ms)
			ensemble_add_warning(checkup, bytes_of_text("duplicate_id"),
					     bytes_of_text(duplicates->items[i].text));
}
