#ifndef ZK_LARGEST_H
#define ZK_LARGEST_H

#include <stddef.h>
#include <stdint.h>

#include "src/base/buf.h"
#include "src/zk/jute.h"
#include "src/zk/zxid.h"

/*
 * The largest values and the longest lists of children in a server's tree. A Java client drops its
 * connection when a reply exceeds its own jute.maxbuffer, so these znodes become unreadable first.
 * A server appends this to its load report (zk/load.h), once it has scanned its tree:
 *
 *	largest  long zxid, and one vector of rows for each enum zk_largest_kind
 *	row      buffer path, long size, int child_count
 *
 * The third vector has the subtrees that take the most memory.
 */
enum {
	ZK_LARGEST_ROWS_MAX = 20,
	ZK_LARGEST_PATH_SIZE_MAX = 512,
	ZK_LARGEST_DEFAULT_LIMIT = 1048575, /* a Java client's jute.maxbuffer */
};

enum zk_largest_kind {
	ZK_LARGEST_VALUES,
	ZK_LARGEST_LISTS,
	ZK_LARGEST_SUBTREES,
	ZK_LARGEST_KIND_COUNT
};

struct zk_largest_row {
	char path[ZK_LARGEST_PATH_SIZE_MAX]; /* any bytes */
	size_t path_size;                    /* 0 if the ACLs hide the path from the reader */
	uint64_t size; /* of the value, of the encoded names, or of the subtree's memory */
	uint32_t child_count;
};

struct zk_largest_table {
	struct zk_largest_row rows[ZK_LARGEST_ROWS_MAX]; /* the largest first */
	size_t count;
};

struct zk_largest {
	zxid_t zxid; /* of the tree when the scan began */
	struct zk_largest_table tables[ZK_LARGEST_KIND_COUNT];
};

/* Appends a row unless the table is full. A long path is cut, and ends with "...". */
void zk_largest_add(struct zk_largest_table *table, struct bytes path, uint64_t size,
		    uint32_t child_count);

/* How a reply with a value or list of that size compares with a limit. Near is from 80 % on. */
enum zk_largest_risk { ZK_LARGEST_FITS, ZK_LARGEST_IS_NEAR, ZK_LARGEST_EXCEEDS };
enum zk_largest_risk zk_largest_risk(uint64_t size, uint64_t limit);
/* "is near ..." or "exceeds ...", if that size is a risk at the default limit; otherwise NULL. */
const char *zk_largest_warning(enum zk_largest_kind kind, uint64_t size);

const char *zk_largest_title(enum zk_largest_kind kind);        /* "Largest values", ... */
const char *zk_largest_noun(enum zk_largest_kind kind);         /* "value" or "list of children" */
struct bytes zk_largest_name(const struct zk_largest_row *row); /* the path, or "(hidden)" */

void zk_largest_write(struct buf *out, const struct zk_largest *largest);
/* Malformed input sets reader->error. */
void zk_largest_read(struct jute_reader *reader, struct zk_largest *largest);

#endif
