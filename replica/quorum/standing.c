#include "replica/quorum/standing.h"

static const struct standing_traits traits[] = {
	[ZAB_MEMBER] = {.is_confirmed = true,
			.is_members = true,
			.is_of_ensemble = true,
			.keeps_id = true,
			.is_expendable = true},
	[ZAB_EMPTY] = {.is_blank = true, .is_expendable = true},
	[ZAB_ALONE] = {.is_alone = true},
	[ZAB_FORMING] = {.is_alone = true, .is_of_ensemble = true, .keeps_id = true},
	[ZAB_COPY] = {.may_lack_writes = true},
	[ZAB_DAMAGED] = {.is_given_up = true, .keeps_id = true, .is_expendable = true},
	[ZAB_MOVED] = {.is_members = true,
		       .may_be_old = true,
		       .is_of_ensemble = true,
		       .keeps_id = true,
		       .is_expendable = true},
	[ZAB_LOGLESS] = {.is_members = true,
			 .lacks_log = true,
			 .keeps_id = true,
			 .is_expendable = true},
};

static_assert(sizeof(traits) / sizeof(traits[0]) == STANDING_COUNT, "each standing has a row");

bool standing_is_valid(int64_t value)
{
	return value >= 0 && value < STANDING_COUNT;
}

struct standing_traits standing_traits(int64_t standing)
{
	return standing_is_valid(standing) ? traits[standing] : (struct standing_traits){0};
}
