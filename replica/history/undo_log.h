#ifndef REPLICA_HISTORY_UNDO_LOG_H
#define REPLICA_HISTORY_UNDO_LOG_H

#include <stddef.h>
#include <stdint.h>

#include "replica/tree/znode.h"
#include "src/base/bytes.h"
#include "src/base/error.h"
#include "src/zk/acl.h"
#include "src/zk/jute.h"
#include "src/zk/zxid.h"

/*
 * Reading the past of the tree. undo_log_life.h says how a server records it.
 *
 * History is an undo log. Before a transaction changes a znode, the server records the znode as it
 * was. So a znode after zxid Z is the one in the first record after Z, or the present one if there
 * is no such record. (A record may hold only the changed part of a value: see delta.h.) So history
 * is one span that ends at the present. A SNAP leaves a gap in it: the difference between the two
 * trees is recorded, but not the changes that made it. A restore, or a run with history switched
 * off, discards everything before it.
 *
 * A reader belongs to one thread, which must not be the loop's. Its calls block: they read files,
 * and they wait for the loop to look at the present tree. Each call sees at least every
 * transaction that was applied before it began. The loop must call undo_log_cancel before it joins
 * such a thread.
 *
 * A call returns 0 or a negative errno, with a sentence for the user in ret_error:
 *
 *	-ERANGE		the moment is in a gap or outside the span, which the sentence names
 *	-ENOENT		the znode did not exist at that moment
 *	-EIDRM		the value was erased
 *	-E2BIG		the names of the children exceed UNDO_LOG_CHILDREN_SIZE_MAX
 *	-EIO		a file is damaged or cannot be read
 *	-ECANCELED	the server is stopping
 *
 * Paths must be valid. The bytes that a function returns belong to the reader, and stay valid until
 * the same function is called again.
 */
struct undo_log;
struct undo_log_reader;

enum { UNDO_LOG_CHILDREN_SIZE_MAX = 256 << 20 };

/* A reader holds a bounded cache. It must be freed before its undo log is closed. */
struct undo_log_reader *undo_log_reader_new(struct undo_log *undo_log);
void undo_log_reader_free(struct undo_log_reader *reader);

/*
 * Between these two, a call sees every transaction that was applied before the batch began, and
 * perhaps no later one. In return, consecutive calls about one path wait for the loop only once.
 */
void undo_log_begin_batch(struct undo_log_reader *reader);
void undo_log_end_batch(struct undo_log_reader *reader);

/* ---- the span ---- */

/* Why there is no earlier history. The numbers are stored. */
enum undo_log_origin {
	UNDO_LOG_STARTED,  /* The server is new or restored, or history was switched on. */
	UNDO_LOG_SNAPSHOT, /* The leader sent a snapshot. */
	UNDO_LOG_EXPIRED,  /* history.retain */
	UNDO_LOG_FULL,     /* history.maxBytes */
	UNDO_LOG_NO_SPACE, /* The disk ran low. */
	UNDO_LOG_LOST,     /* A file was damaged or missing, or could not be written in time. */
	UNDO_LOG_OVERRUN,  /* The disk was too slow. The files store this as UNDO_LOG_LOST. */
};

const char *undo_log_origin_text(enum undo_log_origin origin);

/*
 * The server missed the changes after from_zxid, up to and including to_zxid. It knows the tree at
 * both of these zxids, and at no moment between them.
 */
struct undo_log_gap {
	zxid_t from_zxid;
	zxid_t to_zxid;
	msec_t from_ms; /* of the last transaction before the gap */
	msec_t to_ms;
};

/* With one gap more, the span begins after the oldest. */
enum { UNDO_LOG_GAP_COUNT_MAX = 8 };

/* The tree is known from first_zxid and first_ms to last_zxid, except in the gaps. */
struct undo_log_span {
	zxid_t first_zxid;
	zxid_t last_zxid; /* This is the last transaction that was applied. */
	msec_t first_ms;  /* wall clock */
	enum undo_log_origin origin;
	uint64_t size;                                    /* of the files */
	struct undo_log_gap gaps[UNDO_LOG_GAP_COUNT_MAX]; /* oldest first */
	size_t gap_count;
	msec_t last_ms; /* of the last change, or of a later transaction */
	/* The leaders' clock was last set back just before this zxid, or never (0). */
	zxid_t set_back_zxid;
	msec_t set_back_ms; /* It had reached this time. */
};

/* Whether the tree after that zxid is known. */
bool undo_log_span_has(const struct undo_log_span *span, zxid_t zxid);
/* The gap with the change of that zxid, or NULL. */
const struct undo_log_gap *undo_log_span_find_gap(const struct undo_log_span *span, zxid_t zxid);

/* A time or an age, and the zxid that was found for it. */
struct undo_log_time {
	msec_t time_ms;
	bool is_age;
	msec_t now_ms;
	zxid_t zxid;
};

/* -EINVAL if a clock was set back, so that the zxid may not be the one that was meant. */
int undo_log_span_check_time(const struct undo_log_span *span, const struct undo_log_time *time,
			     struct error *ret_error);

/* -ERANGE: there is no span at present, as during a SNAP or on a full disk. */
int undo_log_read_span(struct undo_log_reader *reader, struct undo_log_span *ret_span,
		       struct error *ret_error);

/* "history reaches from zxid 0x5 (2026-12-24T18:00:00Z) to 0x9; older changes have expired" */
void undo_log_describe_span(const struct undo_log_span *span, struct error *ret_text);

/*
 * The zxid of the tree at a time of the leaders' wall clocks: that of the last change at or before
 * it, or the first of the span. For a time in the future, that is the last change of all.
 */
int undo_log_find_zxid(struct undo_log_reader *reader, msec_t time_ms, zxid_t *ret_zxid,
		       struct error *ret_error);

/* ---- a znode at a moment ---- */

struct undo_log_znode {
	struct zk_stat stat;          /* as a client saw it */
	session_id_t ephemeral_owner; /* as it was stored: see znode_kind_of */
	struct bytes data;
	struct zk_acls acls;
};

/* The znode after the transaction zxid. A zxid that no transaction had means the one before. */
int undo_log_read_znode(struct undo_log_reader *reader, zxid_t zxid, struct bytes path,
			struct undo_log_znode *ret_znode, struct error *ret_error);

/* The same call without the value and its size, so it works for an erased znode too. */
int undo_log_read_metadata(struct undo_log_reader *reader, zxid_t zxid, struct bytes path,
			   struct undo_log_znode *ret_znode, struct error *ret_error);

/* The names of its children, in no order. */
int undo_log_read_children(struct undo_log_reader *reader, zxid_t zxid, struct bytes path,
			   struct jute_strings *ret_names, struct error *ret_error);

/* Each is the ACL that a znode has at present, or the one that it was deleted with. */
struct undo_log_last_acls {
	struct zk_acls own;
	struct zk_acls newest; /* of the path's newest znode, which may be the same one */
	/*
	 * Of the first successor that was not public at its delete, or else the newest again.
	 * Whoever may replace the newest znode must not be able to undo an owner's repair.
	 */
	struct zk_acls repaired;
};

/*
 * The last ACLs for the znode with that path and czxid.
 * -ERANGE if its delete is not in the span, which may have shrunk since the caller saw the znode.
 * UNDO_LOG_DELETED_IN_GAP: one of them is that from before the gap, and may have changed in it.
 */
enum { UNDO_LOG_DELETED_IN_GAP = 1 };
int undo_log_read_last_acls(struct undo_log_reader *reader, struct bytes path, zxid_t czxid,
			    struct undo_log_last_acls *ret_acls, struct error *ret_error);

/*
 * The highest sequence counter with which any znode of that path was deleted in the span. It is 0
 * if the znode with that czxid still exists, and -1 if one was deleted in a gap.
 */
int undo_log_read_lost_counter(struct undo_log_reader *reader, struct bytes path, zxid_t czxid,
			       int32_t *ret_counter, struct error *ret_error);

/* ---- changes ---- */

/* A change's place in history. The changes of one transaction are numbered from 0. */
struct undo_log_place {
	zxid_t zxid;
	uint32_t index;
};

/* Why a session ended. Files of format 1 lack that. The numbers are stored. */
enum undo_log_session_end {
	UNDO_LOG_SESSION_ENDED,
	UNDO_LOG_SESSION_CLOSED,
	UNDO_LOG_SESSION_EXPIRED
};

/* What a transaction did to one znode. The upkeep of quota statistics is not listed. */
struct undo_log_change {
	struct undo_log_place place;
	msec_t time_ms;
	int32_t opcode;   /* ZK_OP_CREATE, ZK_OP_DELETE, ZK_OP_SET_DATA or ZK_OP_SET_ACL */
	int32_t txn_type; /* such as ZK_OP_MULTI, ZK_OP_CLOSE_SESSION or ZK_OP_RECONFIG */
	enum undo_log_session_end session_end; /* if txn_type is ZK_OP_CLOSE_SESSION */
	struct bytes path;
	zxid_t czxid;
	int32_t size;        /* of the value after the change, or of the one that was deleted */
	struct zk_acls acls; /* before the change, or those of a new znode */
	session_id_t session_id;
	struct bytes author; /* as its transaction named it; empty if it is unknown */
	struct bytes caller; /* likewise (src/zk/caller.h) */
};

struct undo_log_query {
	struct bytes path;
	bool is_recursive;
	bool is_forward;
	/*
	 * Forward, the next change is the first at or after this place. Backward, it is the last
	 * before it. Each call advances the place. Any reader can resume from it, on any member.
	 */
	struct undo_log_place place;
	/* Each call subtracts the bytes of history that it reads, about 1 MB in a millisecond. */
	int64_t budget;
};

#define UNDO_LOG_NEWEST ((struct undo_log_place){.zxid = INT64_MAX})

/*
 * UNDO_LOG_END: forward, every change that was applied before the call has been returned; backward,
 * the beginning of the span or a gap is reached. UNDO_LOG_PAUSED: the budget is used up.
 * Forward, a place at or before the span's first zxid gives -ERANGE, and so does reaching a gap.
 * A query that starts on the other side of a gap lists the changes there.
 */
enum { UNDO_LOG_END, UNDO_LOG_CHANGE, UNDO_LOG_PAUSED };
int undo_log_next_change(struct undo_log_reader *reader, struct undo_log_query *query,
			 struct undo_log_change *ret_change, struct error *ret_error);

/* The czxid and the ACL that another znode had just before the change at that place. */
int undo_log_read_acls_at(struct undo_log_reader *reader, struct undo_log_place place,
			  struct bytes path, zxid_t *ret_czxid, struct zk_acls *ret_acls,
			  struct error *ret_error);

/* The value and the ACL that a change left, which is not a delete. */
int undo_log_read_result(struct undo_log_reader *reader, const struct undo_log_change *change,
			 struct bytes *ret_data, struct zk_acls *ret_acls, struct error *ret_error);

/* ---- on the loop's thread ---- */

/* Every call of a reader that waits for the loop fails from now on. Takes NULL. */
void undo_log_cancel(struct undo_log *undo_log);

/*
 * Overwrite, in the files, the values of path and of all znodes below it that were replaced or
 * deleted at or before zxid. The work is done in the background. A call for an erase that has been
 * completed costs nothing, provided that no erase is reported in a later turn of the loop than one
 * with a higher zxid. Takes NULL.
 */
void undo_log_erase(struct undo_log *undo_log, struct bytes path, zxid_t zxid);

#endif
