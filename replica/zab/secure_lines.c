#include "replica/zab/secure_lines.h"

#include "replica/zab/contacts.h"
#include "replica/zab/zab_impl.h"
#include "src/base/text.h"

static bool is_old(const char *version)
{
	static const char *const old[] = {"older zkfs", "zkfs 0.", "zkfs 1.0.", "zkfs 1.1.",
					  "zkfs 1.2."};

	for (size_t i = 0; i < sizeof(old) / sizeof(old[0]); i++)
		if (text_begins_with(version, old[i]))
			return true;
	return false;
}

/* Once the lines have a secure part, a reconfig may still remove the old members. */
static bool is_affected(const struct zab *zab, const struct members *members,
			const struct contact *contact)
{
	if (members_find(members, contact->sid))
		return true;
	return !members_have_secure_port(&zab->committed_members) &&
	       (members_find(&zab->committed_members, contact->sid) ||
		contacts_is_joiner(zab, contact));
}

const char *secure_lines_find_old_server(const struct zab *zab, const struct members *members,
					 int64_t *ret_sid)
{
	if (!members_have_secure_port(members))
		return NULL;
	for (size_t i = 0; i < zab->contacts.count; i++) {
		const struct contact *contact = &zab->contacts.items[i];

		if (is_old(contact->version) && is_affected(zab, members, contact)) {
			*ret_sid = contact->sid;
			return contact->version;
		}
	}
	return NULL;
}
