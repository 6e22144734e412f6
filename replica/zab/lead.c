#include "replica/zab/lead.h"

#include "replica/zab/zab_impl.h"

struct learner *leader_next(const struct zab *zab, const struct learner *learner)
{
	const struct list *head;

	if (!zab->lead)
		return NULL;
	head = &zab->lead->learners;
	for (const struct list *at = learner ? learner->link_in_list.next : head->next; at != head;
	     at = at->next) {
		struct learner *next = list_item(at, struct learner, link_in_list);

		if (next->phase != LEARNER_GONE)
			return next;
	}
	return NULL;
}

struct learner *leader_find(const struct zab *zab, zab_link_t link)
{
	leader_for_each(zab, learner) if (learner->link == link) return learner;
	return NULL;
}

struct learner *leader_find_server(const struct zab *zab, int64_t sid)
{
	leader_for_each(zab, learner) if (learner->sid == sid) return learner;
	return NULL;
}

zxid_t leader_committed(const struct zab *zab)
{
	return zab->known > zab->lead->history ? zab->known : zab->lead->history;
}

bool leader_awaits_commit(const struct zab *zab)
{
	return zab->known < zab_appended(zab);
}

bool leader_needs_former(const struct zab *zab)
{
	return zab->known < zab->lead->former_until;
}
