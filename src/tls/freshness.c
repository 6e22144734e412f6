#include "src/tls/freshness.h"

/* After the clock was set back, the age is unknown and therefore too high. */
static bool has_passed(time_t since_s, time_t now_s, time_t span_s)
{
	return now_s < since_s || now_s - since_s >= span_s;
}

static bool is_older(const struct freshness *freshness, time_t now_s, time_t age_s)
{
	return has_passed(freshness->taken_s, now_s, age_s) ||
	       (freshness->next_update_s != 0 && now_s > freshness->next_update_s);
}

bool freshness_is_due(const struct freshness *freshness, time_t now_s, time_t retry_s)
{
	return !freshness->is_awaited && has_passed(freshness->asked_s, now_s, retry_s) &&
	       is_older(freshness, now_s, FRESHNESS_REFRESH_S);
}

void freshness_ask(struct freshness *freshness, time_t now_s)
{
	freshness->is_awaited = true;
	freshness->asked_s = now_s;
}

void freshness_take(struct freshness *freshness, time_t now_s, time_t next_update_s)
{
	freshness->taken_s = now_s;
	freshness->next_update_s = next_update_s;
}

bool freshness_needs_warning(struct freshness *freshness, time_t now_s)
{
	if (freshness->taken_s == 0 || !is_older(freshness, now_s, FRESHNESS_AGE_S) ||
	    !has_passed(freshness->warned_s, now_s, FRESHNESS_AGE_S))
		return false;
	freshness->warned_s = now_s;
	return true;
}
