#ifndef FS_COMPARE_H
#define FS_COMPARE_H

#include "src/base/bytes.h"
#include "src/zk/opcode.h"
#include "src/zk/record.h"

struct fs;
struct znode;

/*
 * The comparison after a lost connection. No event tells of the changes that were made meanwhile.
 * So when the connection is back, the mount asks the server which paths have changed
 * (src/zk/changed.h), and compares those. Without a complete answer, it walks through all that the
 * kernel holds. Each difference is told as the event that was missed:
 *
 *	a live file or directory	gone: DELETED; made anew: DELETED and CREATED;
 *					a newer value: CHANGED
 *	a name in a live directory	in the old list only: DELETED; younger: CREATED;
 *					a newer value: CHANGED
 *
 * "Younger" and "newer" compare with the last zxid that was seen while the
 * connection was up: all changes up to that one have been told. Several changes
 * of a path are told as one. Missed is a name that came and went meanwhile.
 * COMPARE_FLIGHT_MAX questions are in flight at a time, and a turn of the loop takes at most
 * COMPARE_SLICE_STEPS nodes or names.
 *
 * If the connection is lost again before the end, the next comparison starts
 * from the same zxid, or from that of a server that was further behind.
 *
 * After a restore, or a start from an old copy, the servers' zxids can't be compared with the
 * cached ones. Every file is then reported as CHANGED, and every name that is not in the old list
 * as CREATED. The comparison starts again in that way as soon as it finds one of these signs:
 *
 *  - the epochs have jumped by RESTORE_EPOCH_MARGIN;
 *  - a zkfsd that does not lag says that it lacks what the mount has seen;
 *  - a Stat can't be a later state of what its node has shown.
 */
enum {
	COMPARE_FLIGHT_MAX = 128,
	COMPARE_SLICE_STEPS = 1024,
	COMPARE_NOTES_MAX = 16384,
};

struct compare;

struct compare *compare_new(struct fs *fs);
void compare_free(struct compare *compare);

/* The connection is lost: all changes that were seen until now have been told. */
void compare_interrupted(struct compare *compare);

/* The next comparison reports what is newer than zxid. */
void compare_from(struct compare *compare, zxid_t zxid);
/* The next comparison is with another history, in which an equal zxid does not mean equal data. */
void compare_went_back(struct compare *compare);
/* Whether that comparison is due or under way. */
bool compare_has_gone_back(const struct compare *compare);

/* The connection is back: compare. may_resume: the session and its watch are the old ones. */
void compare_begin(struct compare *compare, bool may_resume);

/* A watch event has come. zxid is -1 where the server doesn't tell. */
void compare_event(struct compare *compare, zxid_t zxid);
/* A reply has told the Stat of a znode, and its node has not taken that yet. */
void compare_answered(struct compare *compare, const struct znode *znode);
/*
 * Take the lists that were replaced and the nodes that were detached, perhaps before they were
 * compared. Of the freed nodes of existing znodes, the latest COMPARE_NOTES_MAX are compared.
 */
void compare_take_records(struct compare *compare);
/* That znode is known to be deleted. */
void compare_drop_forgotten(struct compare *compare, struct bytes path);

/* Whether no comparison is under way. */
bool compare_is_complete(const struct compare *compare);

/*
 * An own write of path has become a txn (kind as in fs/events/change.h): an answer that
 * shows it is no difference. stat has the zxids of what was made; NULL where
 * they aren't known: any zxid is taken for the write's then. Outside of a
 * comparison nothing is remembered.
 */
void compare_own(struct compare *compare, enum zk_event_type kind, struct bytes path,
		 const struct zk_stat *stat);

/*
 * An event has been told. One that comes during a comparison shows that the
 * watch works again: later changes of this kind have their own events, and an
 * earlier, missed one has coalesced with this one. So the comparison needn't
 * tell it.
 */
void compare_told(struct compare *compare, enum zk_event_type type, struct bytes path);

/* The end of path has been told; the comparison of an old list doesn't repeat it. */
void compare_deleted(struct compare *compare, struct bytes path);
/* Its creation has been told since. */
void compare_created(struct compare *compare, struct bytes path);

#endif
