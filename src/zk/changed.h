#ifndef ZK_CHANGED_H
#define ZK_CHANGED_H

#include <stdint.h>

#include "src/base/buf.h"
#include "src/base/bytes.h"
#include "src/zk/client_request.h"
#include "src/zk/jute.h"
#include "src/zk/zxid.h"

/*
 * An extension of zkfsd, by which a client asks which znodes at or below a path have changed since
 * a zxid. The server answers from its history (past.h). An erase removes only values, so it makes
 * no difference here.
 *
 * The question is a getData of ZK_CHANGED_PATH with more bytes after the record. That path is
 * invalid, so other servers ignore the bytes and answer NONODE.
 *
 *	question   ustring ZK_CHANGED_PATH, bool false, ustring path, long since,
 *	           bool only unreported, long witness, long age
 *	answer     ustring refusal, and if that is null: long zxid, vector<buffer> znodes
 *	znode      ustring path, int kind, long czxid
 *
 * A later version may append fields to each of them.
 *
 * An answer is complete or a refusal. A complete one names each znode once, in the order of their
 * first changes, and leaves out only
 *  - the changes of a znode while the client may not read it, of which no watch tells either. If
 *    such a znode is created or deleted, its parent is named;
 *  - what servers change below /zookeeper without a transaction.
 *
 * It names a znode only if the client may read it, or could at some time since then, and if every
 * znode between the path and that one was readable all the time. If it would have to name another,
 * the server refuses.
 *
 * Later requests wait for the answer, so a question fails with OPERATIONTIMEOUT after a tenth of
 * the session timeout, or after ZK_CHANGED_WAIT_MS_MAX if that is less.
 */
#define ZK_CHANGED_PATH "/zookeeper//changed"
/* The refusal of a server that lags behind the client, or has another history. */
#define ZK_CHANGED_FOREIGN "the client has seen changes that this server lacks"

enum { ZK_CHANGED_COUNT_MAX = 4096, ZK_CHANGED_WAIT_MS_MAX = 1000 };

struct zk_changed_question {
	struct bytes path;
	zxid_t since_zxid; /* The changes of this transaction are not wanted. */
	/* Leave out the changes for which a recursive watch gets an event (unreported.h). */
	bool is_only_unreported;
	/*
	 * Servers that were set back to older data lack changes, and may have used their zxids for
	 * others. They refuse if they lack the latest change that the client has seen, or if a
	 * change up to that one or up to since_zxid is younger than the client's knowledge of both.
	 */
	zxid_t witness_zxid; /* 0: none */
	msec_t age_ms;
};

/* Each kind includes those before it. The values are sent, and an unknown one is read as ACL. */
enum zk_changed_kind {
	ZK_CHANGED_CHILDREN, /* A child was created or deleted. */
	ZK_CHANGED_ZNODE,    /* The znode was created, deleted or written. */
	ZK_CHANGED_ACL,
};

struct zk_changed_znode {
	struct bytes path;
	enum zk_changed_kind kind;
	/* Of the first znode of that path that was changed while it was readable; or INT64_MAX. */
	zxid_t czxid;
};

struct zk_changed_answer {
	struct bytes refusal;       /* a phrase that says why; null if the answer is complete */
	zxid_t zxid;                /* It has all changes up to this one. */
	struct jute_strings znodes; /* for zk_changed_next */
};

/* ---- clients ---- */

void zk_request_changed(struct zk_request *request, const struct zk_changed_question *question);

/*
 * The code and the body are those of the reply, which the answer points into. An error and a
 * malformed body are read as refusals. The paths of an answer are valid.
 */
void zk_changed_answer_read(int32_t code, struct jute_reader body,
			    struct zk_changed_answer *ret_answer);

/* False at the end. *at is 0 before the first. */
bool zk_changed_next(const struct jute_strings *znodes, size_t *at,
		     struct zk_changed_znode *ret_znode);

/* ---- servers ---- */

/* The reader stands after the getData's record. Invalid paths and numbers are its errors. */
void zk_changed_question_read(struct jute_reader *reader, struct zk_changed_question *ret_question);
void zk_changed_answer_write(struct buf *buf, const struct zk_changed_answer *answer);
void zk_changed_refusal_write(struct buf *buf, const char *refusal);
/* Append one element of zk_changed_answer.znodes. */
void zk_changed_znode_write(struct buf *buf, const struct zk_changed_znode *znode);

#endif
