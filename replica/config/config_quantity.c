#include "replica/config/config_quantity.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <strings.h>

struct unit {
	const char *name;
	int64_t factor;
};

/* The largest comes first. A duration needs a unit, as ZooKeeper's own keys use several. */
static const struct unit durations[] = {
	{"d", 86400000}, {"h", 3600000}, {"m", 60000}, {"s", 1000}, {"ms", 1}, {0},
};
static const struct unit sizes[] = {
	{"T", INT64_C(1) << 40}, {"G", 1 << 30}, {"M", 1 << 20}, {"K", 1 << 10}, {"", 1}, {0},
};

static const struct unit *units_of(enum config_kind kind)
{
	return kind == CONFIG_DURATION ? durations : sizes;
}

/* "M" may be written "m", "MB" or "MiB". */
static bool is_named(enum config_kind kind, const struct unit *unit, const char *text)
{
	size_t size = strlen(unit->name);

	if (kind == CONFIG_DURATION)
		return strcmp(text, unit->name) == 0;
	if (strncasecmp(text, unit->name, size) != 0)
		return false;
	text += size;
	return !*text || strcasecmp(text, "B") == 0 || (size > 0 && strcasecmp(text, "iB") == 0);
}

bool config_parse_quantity(enum config_kind kind, const char *text, int64_t *ret_number)
{
	int64_t number;
	char *end;

	if (*text < '0' || *text > '9')
		return false;
	errno = 0;
	number = strtoll(text, &end, 10);
	for (const struct unit *unit = units_of(kind); errno == 0 && unit->name; unit++) {
		if (!is_named(kind, unit, end) && (number != 0 || *end))
			continue;
		if (number > INT64_MAX / unit->factor)
			return false;
		*ret_number = number * unit->factor;
		return true;
	}
	return false;
}

void config_format_quantity(enum config_kind kind, int64_t number, struct buf *text)
{
	const struct unit *unit = units_of(kind);

	if (number < 0)
		return;
	while (number % unit->factor != 0)
		unit++;
	buf_printf(text, "%" PRId64 "%s", number / unit->factor, number > 0 ? unit->name : "");
}
