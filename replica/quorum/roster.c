#include "replica/quorum/roster.h"

#include <string.h>

static bool has_sid(const struct roster *roster, int64_t sid)
{
	return roster->bits[sid / 8] >> sid % 8 & 1;
}

static bool is_same(const struct roster *a, const struct roster *b)
{
	return memcmp(a->bits, b->bits, ROSTER_SIZE) == 0;
}

static bool roster_of(const struct members *members, struct roster *ret_roster)
{
	struct roster roster = {0};

	if (members->has_groups)
		return false;
	for (size_t i = 0; i < members->count; i++) {
		int64_t sid = members->members[i].sid;

		if (members->members[i].is_observer)
			continue;
		if (sid < 0 || sid > ROSTER_SID_MAX)
			return false;
		roster.bits[sid / 8] |= (uint8_t)(1 << sid % 8);
	}
	*ret_roster = roster;
	return true;
}

struct rosters rosters_of(const struct members *members)
{
	struct rosters rosters = {0};

	rosters.count = roster_of(members, &rosters.rosters[0]);
	return rosters;
}

bool rosters_equal(const struct rosters *a, const struct rosters *b)
{
	return a->count == b->count &&
	       memcmp(a->rosters, b->rosters, a->count * sizeof(a->rosters[0])) == 0;
}

bool rosters_add(struct rosters *rosters, const struct members *members)
{
	struct roster roster;

	if (!roster_of(members, &roster))
		return true;
	for (size_t i = 0; i < rosters->count; i++)
		if (is_same(&rosters->rosters[i], &roster))
			return true;
	if (rosters->count == ROSTERS_MAX)
		return false;
	rosters->rosters[rosters->count++] = roster;
	return true;
}

bool rosters_match(const struct rosters *rosters, const struct members *members)
{
	struct rosters own = rosters_of(members);

	return rosters->count == 0 || rosters_equal(rosters, &own);
}

static bool is_majority(const struct roster *roster, members_has_fn *has, const void *data)
{
	size_t count = 0, present = 0;

	for (int64_t sid = 0; sid <= ROSTER_SID_MAX; sid++) {
		if (!has_sid(roster, sid))
			continue;
		count++;
		present += has(data, sid);
	}
	return present > count / 2;
}

const struct roster *rosters_find_unmet(const struct rosters *rosters, members_has_fn *has,
					const void *data)
{
	for (size_t i = 0; i < rosters->count; i++)
		if (!is_majority(&rosters->rosters[i], has, data))
			return &rosters->rosters[i];
	return NULL;
}

void roster_write_text(struct buf *text, const struct roster *roster)
{
	const char *separator = "";

	for (int sid = 0; sid <= ROSTER_SID_MAX; sid++) {
		if (!has_sid(roster, sid))
			continue;
		buf_printf(text, "%s%d", separator, sid);
		separator = ", ";
	}
}

void rosters_write(struct buf *buf, const struct rosters *rosters)
{
	for (size_t i = 0; i < rosters->count; i++)
		buf_append(buf, rosters->rosters[i].bits, ROSTER_SIZE);
}

void rosters_write_end(struct buf *buf, const struct rosters *rosters)
{
	static const struct roster none;

	if (rosters->count < ROSTERS_MAX)
		buf_append(buf, none.bits, ROSTER_SIZE);
}

/* A roster without a voter ends the list, so a later version can put more fields after one. */
struct rosters rosters_read(struct jute_reader *reader)
{
	struct rosters rosters = {0};

	while (!reader->error && rosters.count < ROSTERS_MAX && jute_left(reader) >= ROSTER_SIZE) {
		struct roster *roster = &rosters.rosters[rosters.count];

		memcpy(roster->bits, reader->at, ROSTER_SIZE);
		reader->at += ROSTER_SIZE;
		if (is_same(roster, &(struct roster){0}))
			break;
		rosters.count++;
	}
	return rosters;
}
