#ifndef REPLICA_IO_ROOM_H
#define REPLICA_IO_ROOM_H

#include <stdint.h>

/*
 * When to say that a disk is nearly full. It has ROOM_LEVELS marks of free room,
 * each lower than the one before; each is told once when it is passed, and again
 * only after there was clearly more room than that. A replica ends when it can't
 * write, so this comes before. The marks are 10, 4 and 1 percent of the disk,
 * or on a large one 4 GiB, 1 GiB and 256 MiB.
 *
 * Pure: the figures come from the caller, in bytes.
 */
enum { ROOM_LEVELS = 3 };

enum room_news {
	ROOM_NOTHING_NEW,
	ROOM_IS_SHORT, /* a mark was passed */
	ROOM_IS_BACK,  /* it is above all of them again */
};

struct room {
	int level;     /* marks that are passed */
	uint64_t size; /* as of the last look, like the next; 0 before the first */
	uint64_t free_size;
};

/* The free room below which a disk of that size is at that level, from 1 on. */
uint64_t room_mark(uint64_t size, int level);

enum room_news room_look(struct room *room, uint64_t size, uint64_t free_size);

#endif
