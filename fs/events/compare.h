#ifndef FS_COMPARE_H
#define FS_COMPARE_H

#include "src/base/bytes.h"
#include "src/zk/opcode.h"
#include "src/zk/record.h"

struct fs;

/*
 * The comparison after a lost connection. No event tells of the changes that
 * were made meanwhile. So when the connection is back, all that the kernel holds
 * is compared with the server, and each difference is told as the event that was
 * missed:
 *
 *	a live file or directory	gone: DELETED; made anew: DELETED and CREATED;
 *					a newer value: CHANGED
 *	a name in a live directory	in the old list only: DELETED; younger: CREATED;
 *					a newer value: CHANGED
 *
 * "Younger" and "newer" compare with the last zxid that was seen while the
 * connection was up: all changes up to that one have been told. Several changes
 * of a path are told as one. Missed is a name that came and went meanwhile.
 * COMPARE_FLIGHT_MAX questions are in flight at a time.
 *
 * If the connection is lost again before the end, the next comparison starts
 * from the same zxid.
 */
enum {
	COMPARE_FLIGHT_MAX = 128,
	COMPARE_NOTES_MAX = 16384,
};

struct compare;

typedef void (*compare_difference_fn)(void *data, enum zk_event_type type, struct bytes path);

struct compare *compare_new(struct fs *fs, compare_difference_fn on_difference, void *data);
void compare_free(struct compare *compare);

/* The connection is lost: all changes that were seen until now have been told. */
void compare_interrupted(struct compare *compare);

/* The next comparison reports what is newer than zxid; with 0, all live files as CHANGED. */
void compare_from(struct compare *compare, zxid_t zxid);

/* Save the old lists for the next comparison, because reads may replace them before it. */
void compare_save_lists(struct compare *compare);

/* The connection is back: compare. */
void compare_begin(struct compare *compare);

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

#endif
