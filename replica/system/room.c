#include "replica/system/room.h"

#include "src/base/assert.h"

#define MIB (UINT64_C(1) << 20)

/*
 * A share of the disk, and what is plenty on a large one: some minutes, seconds
 * and moments of a log that is written to as fast as can be.
 */
static const struct {
	unsigned share;
	uint64_t size_max;
} marks[ROOM_LEVELS] = {
	{10, 4096 * MIB},
	{25, 1024 * MIB},
	{100, 256 * MIB},
};

uint64_t room_mark(uint64_t size, int level)
{
	uint64_t mark;

	ASSERT(level >= 1 && level <= ROOM_LEVELS);
	mark = size / marks[level - 1].share;
	return mark < marks[level - 1].size_max ? mark : marks[level - 1].size_max;
}

/* A quarter more than a mark, so that what comes and goes is not told each time. */
static bool is_clear_of(uint64_t size, uint64_t free_size, int level)
{
	uint64_t mark = room_mark(size, level);

	return free_size >= mark + mark / 4;
}

enum room_news room_look(struct room *room, uint64_t size, uint64_t free_size)
{
	int before = room->level;

	room->size = size;
	room->free_size = free_size;
	while (room->level < ROOM_LEVELS && free_size < room_mark(size, room->level + 1))
		room->level++;
	if (room->level > before)
		return ROOM_IS_SHORT;
	while (room->level > 0 && is_clear_of(size, free_size, room->level))
		room->level--;
	return room->level == 0 && before > 0 ? ROOM_IS_BACK : ROOM_NOTHING_NEW;
}
