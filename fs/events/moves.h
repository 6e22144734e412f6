#ifndef FS_MOVES_H
#define FS_MOVES_H

#include "src/base/bytes.h"
#include "src/zk/opcode.h"
#include "src/zk/zxid.h"

struct fs;

/*
 * Moves: recognizes the mv of another client among the events of a recursive watch. The events of
 * one txn come together, and those of a mv are
 *
 *	a file        CHANGED or CREATED of the target, perhaps a marker, DELETED of the source
 *	a directory   CREATED of the target and of all below it, then as many DELETED, the last of
 *	              which is that of the source
 *
 * Such a run is a mv only with a proof that one txn made it: a rename marker
 * (src/zk/rename_marker.h), equal zxids of the events, or Stats of the target and of the source's
 * directory that show the same zxid. Those Stats are asked for, at most MOVES_ASKING_MAX pairs at a
 * time, and prove nothing once either has changed again.
 *
 * For a mv, IN_MOVED_FROM and IN_MOVED_TO are raised in addition to the events of the single
 * changes. Only a rename marker takes the file from the target's open handles (fs/events/former.h):
 * any client may set one znode and delete another in a multi.
 */
enum { MOVES_ASKING_MAX = 64 };

struct moves *moves_new(struct fs *fs);
void moves_free(struct moves *moves);

/* Take every event, before it is raised. True: it is only that of a rename marker. */
bool moves_event(struct moves *moves, enum zk_event_type type, struct bytes path, zxid_t zxid);

#endif
