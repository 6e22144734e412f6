#include "replica/zab/large_txn.h"

#include "replica/quorum/release.h"
#include "replica/zab/contacts.h"
#include "replica/zab/zab_impl.h"

static bool accepts(const struct zab *zab, int64_t sid)
{
	return sid == zab->config.myid ||
	       release_is_supported(bytes_of_text(contacts_get(zab, sid)->version));
}

bool large_txn_is_accepted(const struct zab *zab)
{
	const struct members *members = &zab->committed_members;

	for (size_t i = 0; i < members->count; i++)
		if (!accepts(zab, members->members[i].sid))
			return false;
	for (size_t i = 0; i < zab->contacts.count; i++) {
		const struct contact *contact = &zab->contacts.items[i];

		if (contacts_is_joiner(zab, contact) && !accepts(zab, contact->sid))
			return false;
	}
	return true;
}

bool large_txn_prevents_diff(const struct zab *zab, const struct learner *learner)
{
	const struct history *history = &zab->history;

	if (accepts(zab, learner->sid))
		return false;
	for (size_t at = history_after(history, learner->last_zxid); at < history->count; at++)
		if (history_at(history, at)->txn->size > zab->config.common_txn_size_max)
			return true;
	return false;
}
