#include "fs/request/credentials.h"

#include <stdlib.h>

#include "fs/request/request.h"
#include "src/base/mem.h"

enum { GROUPS_USUAL = 32 };

struct caller_credentials {
	const struct fs_options *options;
	struct viewer caller;
	int group_count;
	gid_t groups[]; /* the supplementary ones */
};

/* group_count may exceed capacity. Where /proc does not tell the groups, there are none. */
static struct caller_credentials *read_groups(const struct request *request, int capacity)
{
	struct caller_credentials *credentials =
		mem_zalloc(sizeof(*credentials) + (size_t)capacity * sizeof(gid_t));

	credentials->options = request->fs->options;
	credentials->caller = request->caller;
	if (request->fuse)
		credentials->group_count =
			fuse_req_getgroups(request->fuse, capacity, credentials->groups);
	return credentials;
}

struct caller_credentials *credentials_new(const struct request *request)
{
	struct caller_credentials *credentials;
	int capacity = GROUPS_USUAL;

	if (request->caller.user == 0)
		return NULL;
	while ((credentials = read_groups(request, capacity))->group_count > capacity) {
		capacity = credentials->group_count;
		free(credentials);
	}
	return credentials;
}

static bool is_in_group(const struct caller_credentials *credentials, gid_t group)
{
	for (int i = 0; i < credentials->group_count; i++) {
		if (credentials->groups[i] == group)
			return true;
	}
	return credentials->caller.group == group;
}

bool credentials_permit(const struct caller_credentials *credentials, const struct attrs *stored,
			enum attrs_type type, int want)
{
	struct attrs shown;

	if (!credentials)
		return true;
	shown = attrs_shown(stored, type, credentials->options);
	if (shown.uid == credentials->caller.user)
		shown.mode >>= 6;
	else if (is_in_group(credentials, shown.gid))
		shown.mode >>= 3;
	return (shown.mode & (mode_t)want) == (mode_t)want;
}

bool credentials_own(const struct caller_credentials *credentials, const struct attrs *stored)
{
	return !credentials || attrs_shown(stored, ATTRS_FILE, credentials->options).uid ==
				       credentials->caller.user;
}
