#include "replica/system/audit.h"

#include <pwd.h>
#include <stdio.h>
#include <unistd.h>

#include "src/base/log.h"

void audit_write(struct bytes line, bool is_failure, void *data)
{
	log_say(is_failure ? LOG_LEVEL_ERROR : LOG_LEVEL_INFO, "audit", "%.*s", line.size,
		(const char *)line.data);
}

const char *audit_user(void)
{
	static char name[64];
	const struct passwd *user = getpwuid(geteuid());

	/* A container may have no names. */
	(void)snprintf(name, sizeof(name), "%s", user ? user->pw_name : "?");
	return name;
}

void audit_process(const char *operation, const char *result)
{
	log_info("audit", "user=%s\toperation=%s\tresult=%s", audit_user(), operation, result);
}
