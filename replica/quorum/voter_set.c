#include "replica/quorum/voter_set.h"

#include <string.h>

static bool has_sid(const struct voter_set *voter_set, int64_t sid)
{
	return voter_set->bits[sid / 8] >> sid % 8 & 1;
}

static bool is_same(const struct voter_set *a, const struct voter_set *b)
{
	return memcmp(a->bits, b->bits, VOTER_SET_SIZE) == 0;
}

static bool voter_set_of(const struct members *members, struct voter_set *ret_voter_set)
{
	struct voter_set voter_set = {0};

	if (members->has_groups)
		return false;
	for (size_t i = 0; i < members->count; i++) {
		int64_t sid = members->members[i].sid;

		if (members->members[i].is_observer)
			continue;
		if (sid < 0 || sid > VOTER_SET_SID_MAX)
			return false;
		voter_set.bits[sid / 8] |= (uint8_t)(1 << sid % 8);
	}
	*ret_voter_set = voter_set;
	return true;
}

struct voter_sets voter_sets_of(const struct members *members)
{
	struct voter_sets voter_sets = {0};

	voter_sets.count = voter_set_of(members, &voter_sets.sets[0]);
	return voter_sets;
}

bool voter_sets_equal(const struct voter_sets *a, const struct voter_sets *b)
{
	return a->count == b->count && memcmp(a->sets, b->sets, a->count * sizeof(a->sets[0])) == 0;
}

bool voter_sets_add(struct voter_sets *voter_sets, const struct members *members)
{
	struct voter_set voter_set;

	if (!voter_set_of(members, &voter_set))
		return true;
	for (size_t i = 0; i < voter_sets->count; i++)
		if (is_same(&voter_sets->sets[i], &voter_set))
			return true;
	if (voter_sets->count == VOTER_SETS_MAX)
		return false;
	voter_sets->sets[voter_sets->count++] = voter_set;
	return true;
}

bool voter_sets_match(const struct voter_sets *voter_sets, const struct members *members)
{
	struct voter_sets own = voter_sets_of(members);

	return voter_sets->count == 0 || voter_sets_equal(voter_sets, &own);
}

static bool is_majority(const struct voter_set *voter_set, members_has_fn *has, const void *data)
{
	size_t count = 0, present = 0;

	for (int64_t sid = 0; sid <= VOTER_SET_SID_MAX; sid++) {
		if (!has_sid(voter_set, sid))
			continue;
		count++;
		present += has(data, sid);
	}
	return present > count / 2;
}

const struct voter_set *voter_sets_find_unmet(const struct voter_sets *voter_sets,
					      members_has_fn *has, const void *data)
{
	for (size_t i = 0; i < voter_sets->count; i++)
		if (!is_majority(&voter_sets->sets[i], has, data))
			return &voter_sets->sets[i];
	return NULL;
}

void voter_set_write_text(struct buf *text, const struct voter_set *voter_set)
{
	const char *separator = "";

	for (int sid = 0; sid <= VOTER_SET_SID_MAX; sid++) {
		if (!has_sid(voter_set, sid))
			continue;
		buf_printf(text, "%s%d", separator, sid);
		separator = ", ";
	}
}

void voter_sets_write(struct buf *buf, const struct voter_sets *voter_sets)
{
	for (size_t i = 0; i < voter_sets->count; i++)
		buf_append(buf, voter_sets->sets[i].bits, VOTER_SET_SIZE);
}

void voter_sets_write_end(struct buf *buf, const struct voter_sets *voter_sets)
{
	static const struct voter_set none;

	if (voter_sets->count < VOTER_SETS_MAX)
		buf_append(buf, none.bits, VOTER_SET_SIZE);
}

/* A voter set without a voter ends the list, so a later version can put more fields after one. */
struct voter_sets voter_sets_read(struct jute_reader *reader)
{
	struct voter_sets voter_sets = {0};

	while (!reader->error && voter_sets.count < VOTER_SETS_MAX &&
	       jute_left(reader) >= VOTER_SET_SIZE) {
		struct voter_set *voter_set = &voter_sets.sets[voter_sets.count];

		memcpy(voter_set->bits, reader->at, VOTER_SET_SIZE);
		reader->at += VOTER_SET_SIZE;
		if (is_same(voter_set, &(struct voter_set){0}))
			break;
		voter_sets.count++;
	}
	return voter_sets;
}
