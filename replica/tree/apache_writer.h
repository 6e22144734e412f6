#ifndef TREE_APACHE_WRITER_H
#define TREE_APACHE_WRITER_H

#include <stdint.h>

#include "replica/tree/snapshot.h"
#include "replica/tree/tree.h"
#include "src/base/buf.h"
#include "src/base/bytes.h"

/*
 * Files as Apache's server writes them, 3.6 and later: what apache_snapshot.h and apache_log.h
 * read.
 *
 *	apache_writer_init(&writer, tree)
 *	while (apache_writer_next(&writer, &buf))	write and empty buf
 *	apache_writer_release(&writer)
 *
 * The tree must not change meanwhile. Beside it, each distinct ACL list is in memory once.
 */
struct apache_writer {
	const struct tree *tree;
	struct snapshot_writer snapshot;
	const struct tree_session *session; /* the last that was written */
	const struct znode *znode;          /* likewise */
	struct buf path;
	uint32_t adler;
	enum {
		APACHE_WRITER_BEGIN,
		APACHE_WRITER_SESSIONS,
		APACHE_WRITER_ACLS,
		APACHE_WRITER_ZNODES,
		APACHE_WRITER_DONE,
	} state;
};

void apache_writer_init(struct apache_writer *writer, const struct tree *tree);
void apache_writer_release(struct apache_writer *writer);

/* Puts the next piece of the snapshot into buf, which is empty; false behind the last. */
bool apache_writer_next(struct apache_writer *writer, struct buf *buf);

/*
 * The parts of a snapshot around the stream of snapshot.h, whose signature it lacks: append what
 * comes before, and behind; adler is that of all in between and before.
 */
uint32_t apache_adler(uint32_t adler, struct bytes bytes); /* 1 is that of nothing */
void apache_write_snapshot_header(struct buf *buf);
void apache_write_tail(struct buf *buf, uint32_t adler, zxid_t zxid, uint64_t digest);

/* Append what a log begins with, and an entry of it. */
void apache_write_log_header(struct buf *buf);
void apache_write_log_entry(struct buf *buf, struct bytes txn);

#endif
