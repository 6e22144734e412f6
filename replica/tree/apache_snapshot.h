#ifndef TREE_APACHE_SNAPSHOT_H
#define TREE_APACHE_SNAPSHOT_H

#include <stddef.h>
#include <stdint.h>

#include "replica/tree/apache_format.h"
#include "replica/tree/snapshot.h"
#include "src/base/bytes.h"
#include "src/zk/zxid.h"

/*
 * A snapshot file of Apache's server, 3.4 to 3.9, once it is uncompressed
 * (FileSnap, SnapStream, DataTree):
 *
 *	int "ZKSN", int version 2, long dbid
 *	the stream of snapshot.h up to its terminator
 *	seal
 *	long zxid, int version, long digest		3.6 and later, if it computes digests
 *	seal
 *	long zxid					3.9 and later
 *	seal
 *
 *	seal: long Adler-32 of all that precedes, ustring "/"
 *
 * The file's name has the zxid at which its writing began. Transactions went on meanwhile, and
 * the tree holds part of what they did; the zxids behind the tree were read when it was written.
 *
 *	apache_snapshot_init(&snapshot, field_size_max, &handler, data)
 *	apache_snapshot_feed(&snapshot, bytes, &consumed)	until the file ends
 *	apache_snapshot_finish(&snapshot, &applied_zxid)	whether it is whole
 *	apache_snapshot_release(&snapshot)
 */
struct apache_snapshot {
	struct snapshot_reader tree;
	bool has_header;
	uint32_t adler; /* of the header and the tree, as far as they were read */
	uint8_t tail[APACHE_TAIL_SIZE_MAX]; /* behind the tree; what is longer is no part of it */
	size_t tail_size;
};

/* As snapshot_reader_init. */
void apache_snapshot_init(struct apache_snapshot *snapshot, size_t field_size_max,
			  const struct snapshot_handler *handler, void *data);
void apache_snapshot_release(struct apache_snapshot *snapshot);

/* As snapshot_reader_feed; what is behind all parts is taken, and left out. */
int apache_snapshot_feed(struct apache_snapshot *snapshot, struct bytes bytes,
			 size_t *ret_consumed);

/*
 * At the file's end: 0 if the first seal is there and right, so that what the handler got is what
 * was written; else -EBADMSG. *ret_applied_zxid is the last transaction of which the tree can hold
 * a part, or 0 where the file doesn't say.
 */
int apache_snapshot_finish(const struct apache_snapshot *snapshot, zxid_t *ret_applied_zxid);

/* The digest that Apache's tree had after the transaction zxid. */
struct apache_digest {
	bool is_known; /* the file has one, of the version that tree_digest computes */
	zxid_t zxid;
	uint64_t value;
};

/* After apache_snapshot_finish has returned 0. */
struct apache_digest apache_snapshot_digest(const struct apache_snapshot *snapshot);

#endif
