#include "replica/zab/election_trace.h"

#include <stdarg.h>
#include <stdio.h>

void election_trace(const struct election *election, const char *rule, const char *format, ...)
{
	char reason[200], line[320];
	va_list arguments;

	if (!election->trace)
		return;
	va_start(arguments, format);
	(void)vsnprintf(reason, sizeof(reason), format, arguments); /* A long one is cut. */
	va_end(arguments);
	(void)snprintf(line, sizeof(line), "election round %lld: %s (%s)",
		       (long long)election->round, reason, rule); /* likewise */
	election->trace(election->data, line);
}
