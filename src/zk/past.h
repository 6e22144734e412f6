#ifndef ZK_PAST_H
#define ZK_PAST_H

#include <stdint.h>

#include "src/base/buf.h"
#include "src/base/bytes.h"
#include "src/zk/acl.h"
#include "src/zk/client_request.h"
#include "src/zk/jute.h"
#include "src/zk/record.h"
#include "src/zk/when.h"
#include "src/zk/zxid.h"

/*
 * Questions about the past: zkfsd's extension of the client protocol.
 *
 * Any client can read ZK_PAST_AT_PATH/WHEN/PATH with ordinary requests. Our own clients need more:
 * the text of an error, the list of changes, and a NONODE that can't come from a server without
 * history. They ask a question, which is a getData of ZK_PAST_PATH with more bytes after the
 * record. That path is invalid, so no znode has it. Other servers ignore the bytes and answer
 * NONODE, so a question may be sent to any server, and again after a reconnect.
 *
 *	question   ustring ZK_PAST_PATH, bool false, int kind, int when's kind, long when's value,
 *	           ustring path, int parts, int size_max, bool recursive, bool forward, long zxid,
 *	           int index, long first zxid
 *	answer     int status, ustring message, long zxid, int kind, and if the status is OK:
 *	  RESOLVE  long time, bool unbroken
 *	  ZNODE    Stat, int flags, long ttl, int perms, buffer data, vector<ACL>,
 *	           vector<ACL> last, vector<ustring> children, int lost counter,
 *	           vector<ACL> newest (not from 1.3.0)
 *	  LOG      long zxid, int index, bool complete, vector<buffer> changes,
 *	           moment end, moment older, bool hidden (not from 1.3.0)
 *	moment     long zxid, long time
 *	change     long zxid, int index, long time, int opcode, ustring path, int size,
 *	           long session, ustring address, ustring ids, int session's end,
 *	           ustring host, ustring user, ustring program, int kinship (not from 1.3.0)
 *
 * A later version may append fields to a question, an answer and a change.
 *
 * Permissions. A znode of the past is read under four ACLs: that of the time, and the last ones of
 * the same znode, of its first private successor, and of the newest znode of its path. A log leaves
 * out the changes of znodes that the client may not read.
 *
 * Erasing needs no opcode. The super user, or a server's owner (erase.h), creates a child of
 * ZK_PAST_ERASED_PATH whose data is a path. Servers then forget what that path, and everything
 * below it, was before the child's czxid. A log still lists those changes, without their sizes.
 */
#define ZK_PAST_PATH        "/zookeeper//past"
#define ZK_PAST_AT_PATH     "/zookeeper/at"
#define ZK_PAST_ERASED_PATH "/zookeeper/erased"

/* The values of these enums are sent to other programs: add new ones at the end. */

enum zk_past_kind {
	ZK_PAST_RESOLVE, /* the zxid of `when` */
	ZK_PAST_ZNODE,   /* the znode `path` at `when` */
	ZK_PAST_LOG,     /* the next changes of `path` from `cursor` */
};

/* What ZK_PAST_ZNODE returns besides the Stat. The ACL alone needs READ or ADMIN, all else READ. */
enum { ZK_PAST_DATA = 1, ZK_PAST_ACL = 2, ZK_PAST_CHILDREN = 4, ZK_PAST_COUNTER = 8 };

enum zk_past_status {
	ZK_PAST_OK,
	ZK_PAST_UNSUPPORTED, /* this server keeps no history */
	ZK_PAST_OUT_OF_SPAN, /* before its history, in a gap, or in its future */
	ZK_PAST_ERASED,
	ZK_PAST_NONODE,
	ZK_PAST_NOAUTH,
	ZK_PAST_INVALID,   /* the question is malformed */
	ZK_PAST_TOO_LARGE, /* the answer would be too large for a client */
	ZK_PAST_FAILED,    /* the history can't be read, or the answer is malformed */
};

/*
 * A place between two changes: just before the change `index` of the transaction `zxid`. The
 * changes of a multi or of a session's end are numbered from 0.
 */
struct zk_past_cursor {
	zxid_t zxid;
	int32_t index;
};

/* The place after every change of that transaction. */
static inline struct zk_past_cursor zk_past_after(zxid_t zxid)
{
	return (struct zk_past_cursor){.zxid = zxid, .index = INT32_MAX};
}
#define ZK_PAST_NEWEST zk_past_after(INT64_MAX)

struct zk_past_question {
	enum zk_past_kind kind;
	struct zk_when when; /* A server reads a local time in its own zone. */
	struct bytes path;
	int32_t parts;
	int32_t size_max; /* A larger value or list of children is left out, as null. 0: no limit.
			   */
	bool is_recursive;
	bool is_forward; /* oldest first */
	struct zk_past_cursor cursor;
	zxid_t first_zxid; /* A page of a backward log may end once it is past this transaction. */
};

struct zk_past_znode {
	struct zk_stat stat;
	int32_t flags;  /* ZK_PERSISTENT, ZK_EPHEMERAL, ZK_CONTAINER or ZK_PERSISTENT_WITH_TTL */
	int64_t ttl_ms; /* of the last */
	int32_t perms;  /* what the ACL of that time alone grants this client */
	/* A part that was not asked for is null. */
	struct bytes data;
	struct zk_acls acls;        /* Without ADMIN, the hash of a digest is "x". */
	struct zk_acls last_acls;   /* of the same znode, now or when it was deleted; with acls */
	struct zk_acls newest_acls; /* the same for the newest znode of this path */
	struct jute_strings children;
	/*
	 * The highest sequence counter of all deleted znodes of this path, or 0 if this znode still
	 * exists. It is -1 without ZK_PAST_COUNTER, or if the server does not know that part.
	 */
	int32_t lost_counter;
};

/* Whether the end of its session has deleted an ephemeral. An unknown value is read as ENDED. */
enum zk_past_session_end {
	ZK_PAST_NO_SESSION_END,
	ZK_PAST_SESSION_ENDED, /* the cause is not known */
	ZK_PAST_SESSION_CLOSED,
	ZK_PAST_SESSION_EXPIRED,
};

/*
 * Whether a change has the session and the caller (caller.h) of the one before it in its page. Any
 * reader may know that. An editor's save is several such changes; those of zkcli never are.
 */
enum zk_past_kinship { ZK_PAST_CALLER_UNKNOWN, ZK_PAST_SAME_CALLER, ZK_PAST_OTHER_CALLER };

struct zk_past_change {
	zxid_t zxid;
	int32_t index;
	msec_t time_ms;
	int32_t opcode; /* ZK_OP_CREATE, ZK_OP_DELETE, ZK_OP_SET_DATA or ZK_OP_SET_ACL */
	struct bytes path;
	int32_t size;            /* of the new value, or -1 if the change sets none */
	session_id_t session_id; /* 0: the leader has removed a container or a TTL znode */
	/* These are empty if they are not known, and null if the client may not see them. */
	struct bytes address;
	struct bytes ids;                 /* "scheme:user", separated by commas */
	struct bytes host, user, program; /* the client's claim, escaped already (caller.h) */
	enum zk_past_session_end session_end;
	int32_t kinship; /* enum zk_past_kinship */
};

/* The moment after a transaction. */
struct zk_past_moment {
	zxid_t zxid;
	msec_t time_ms;
};
#define ZK_PAST_NO_MOMENT ((struct zk_past_moment){.zxid = -1})

/*
 * One page of a log. It may be empty and yet not complete. A complete forward log has reached all
 * that the server had applied when it took the question; `next` continues it later, on any server.
 * A complete backward log has reached a gap or the start of the span, which the message names.
 */
struct zk_past_log {
	struct zk_past_cursor next;
	bool is_complete;
	struct jute_strings changes; /* for zk_past_changes_next */
	/*
	 * Of a complete backward log. The server lacks the changes after `older` and up to `end`,
	 * which can include the cursor. `older` is ZK_PAST_NO_MOMENT at the start of the span.
	 */
	struct zk_past_moment end;
	struct zk_past_moment older;
	/* Of a backward log of "/" and one transaction: it left out a change that is no notice. */
	bool has_hidden;
};

struct zk_past_answer {
	enum zk_past_status status;
	struct bytes message; /* a sentence for the user, without a full stop; never null */
	zxid_t zxid;          /* of `when`, if the status is OK, NONODE or NOAUTH */
	msec_t time_ms;       /* of a resolved time or age; otherwise 0 */
	bool is_unbroken;     /* The server vouches that no gap follows the resolved moment. */
	enum zk_past_kind kind;
	struct zk_past_znode znode;
	struct zk_past_log log;
};

/* ---- clients ---- */

void zk_request_past(struct zk_request *request, const struct zk_past_question *question);

/* The code and the body are those of the reply, which the answer's spans point into. */
void zk_past_answer_read(int32_t code, struct jute_reader body, struct zk_past_answer *ret_answer);

/* False at the end. *at is 0 before the first. */
bool zk_past_changes_next(const struct jute_strings *changes, size_t *at,
			  struct zk_past_change *ret_change);

/* "its session expired" and the like, or NULL. */
const char *zk_past_session_end_text(enum zk_past_session_end end);

/* Append " (claims host web1 user alice program vi)", or as much of that as is known. */
void zk_past_append_claim(struct buf *text, const struct zk_past_change *change);

/* The positive errno for a status: ERANGE outside the span, ENODATA for what is erased. */
int zk_past_errno(enum zk_past_status status);

/*
 * Make ZK_PAST_AT_PATH/WHEN/PATH a ZK_PAST_ZNODE question, whose path points into it. The question
 * keeps its parts. 0 or -EINVAL.
 */
int zk_past_path_parse(struct bytes path, struct zk_past_question *question);

/* ---- servers ---- */

/* The reader stands after the getData's record. An unknown kind is an error of the reader. */
void zk_past_question_read(struct jute_reader *reader, struct zk_past_question *ret_question);
void zk_past_answer_write(struct buf *buf, const struct zk_past_answer *answer);
/* Append one element of zk_past_log.changes. */
void zk_past_change_write(struct buf *buf, const struct zk_past_change *change);

#endif
