#ifndef ZK_CLIENT_REQUEST_H
#define ZK_CLIENT_REQUEST_H

#include <stddef.h>
#include <stdint.h>

#include "src/base/buf.h"
#include "src/base/bytes.h"
#include "src/zk/acl.h"
#include "src/zk/jute.h"
#include "src/zk/record.h"

/*
 * A request as the client session takes it: the encoded record, and what to do
 * when the connection is lost before its answer has come.
 *
 *	struct zk_request request;
 *
 *	zk_request_get_data(&request, path, true);
 *	err = zk_client_submit(client, &request, now_ms, on_reply, data, &id);
 *
 * Each builder initialises the request; zk_client_submit takes it over, also
 * when it refuses it. One that is not submitted is released by its owner.
 * Paths are whole: the client session knows no chroot.
 */

/* What may be done with a request whose reply was lost. */
enum zk_intent {
	ZK_INTENT_NONE,  /* it is sent again only if it is proven to have had no effect */
	ZK_INTENT_AGAIN, /* it can't change anything, so it is sent again: reads, sync */
};

struct zk_request {
	int32_t opcode;
	enum zk_intent
		intent; /* builders choose one; the caller may choose another before submit */
	/*
	 * Belongs to the session in which it was submitted: when that expires it ends
	 * EXPIRED even if it was never sent. Otherwise a request without effect yet
	 * (never sent, or a read) is sent in the new session.
	 */
	bool session_bound;
	/*
	 * Is sent only on the connection that exists when it is submitted. On a later one it ends
	 * NOT_SENT, after CONNECTED, unless it was applied. A request that takes its place begins
	 * with the losses of that reply.
	 */
	bool connection_bound;
	bool skips_barrier; /* It is a write that no cache shows: see zk_client_written_zxid. */
	unsigned losses;
	struct buf frame;    /* room for length, xid and opcode, then the record */
	int32_t part_count;  /* of a multi */
	struct buf expected; /* for each zk_request_expect: part, path, Stat */
	struct buf caller;   /* of a write (caller.h); it is sent where a server takes it */
};

enum { ZK_REQUEST_HEAD_SIZE = 12 };

/* Begin a request of any kind; the caller appends the record to request->frame. */
void zk_request_init(struct zk_request *request, int32_t opcode, enum zk_intent intent);
void zk_request_release(struct zk_request *request);

/* The record alone, as it goes out behind the header. */
struct bytes zk_request_body(const struct zk_request *request);

/* ---- reads: AGAIN ---- */

/* Replies: zk_get_data_response, zk_stat, zk_get_children2_response. */
void zk_request_get_data(struct zk_request *request, struct bytes path, bool watch);
void zk_request_exists(struct zk_request *request, struct bytes path, bool watch);
void zk_request_get_children2(struct zk_request *request, struct bytes path, bool watch);
/* Reply: zk_get_acl_response. */
void zk_request_get_acl(struct zk_request *request, struct bytes path);
/* Reply: zk_path_record. */
void zk_request_sync(struct zk_request *request, struct bytes path);
/* mode: ZK_WATCH_PERSISTENT or ..._RECURSIVE. A server before 3.6 answers UNIMPLEMENTED. */
void zk_request_add_watch(struct zk_request *request, struct bytes path, int32_t mode);
/* type: enum zk_watcher_type */
void zk_request_remove_watches(struct zk_request *request, struct bytes path, int32_t type);
/* This session's, whose paths begin with those bytes. Reply: jute_strings. */
void zk_request_get_ephemerals(struct zk_request *request, struct bytes prefix);
/* How many there are below path. Reply: an int. */
void zk_request_get_all_children_number(struct zk_request *request, struct bytes path);
/* Reply: a vector of zk_client_info. */
void zk_request_who_am_i(struct zk_request *request);

/* ---- writes: NONE ---- */

/*
 * create2, createContainer or createTTL, as flags say (ttl_ms is looked at
 * for the TTL modes only). Reply: zk_create2_response.
 */
void zk_request_create(struct zk_request *request, struct bytes path, struct bytes data,
		       const struct zk_acls *acls, int32_t flags, int64_t ttl_ms);
/* Version -1 is any. Reply: zk_stat. */
void zk_request_set_data(struct zk_request *request, struct bytes path, struct bytes data,
			 int32_t version);
/* No reply record. */
void zk_request_delete(struct zk_request *request, struct bytes path, int32_t version);
/* Version -1 is any. Reply: zk_stat. */
void zk_request_set_acl(struct zk_request *request, struct bytes path, const struct zk_acls *acls,
			int32_t version);

/*
 * Delete a subtree of at most count_max znodes. The request is connection_bound, and the connection
 * must have ZK_FEATURE_REMOVE_RECURSIVE. No reply record.
 */
void zk_request_remove_recursive(struct zk_request *request, struct bytes path, int32_t count_max);

/* Reply: zk_get_data_response, the new configuration. */
void zk_request_reconfig(struct zk_request *request, const struct zk_reconfig_request *record);

/*
 * multi: begin, add operations in order, end. Reply: for each operation a zk_multi_header and its
 * record, or its error; zk_multi_reply_error finds the one that failed.
 */
void zk_request_multi_begin(struct zk_request *request);
void zk_request_multi_create(struct zk_request *request, struct bytes path, struct bytes data,
			     const struct zk_acls *acls, int32_t flags);
/* The same with any flags. ttl_ms is looked at for the TTL modes only. */
void zk_request_multi_create_ttl(struct zk_request *request, struct bytes path, struct bytes data,
				 const struct zk_acls *acls, int32_t flags, int64_t ttl_ms);
void zk_request_multi_set_data(struct zk_request *request, struct bytes path, struct bytes data,
			       int32_t version);
void zk_request_multi_delete(struct zk_request *request, struct bytes path, int32_t version);
void zk_request_multi_check(struct zk_request *request, struct bytes path, int32_t version);
void zk_request_multi_end(struct zk_request *request);

/*
 * Make a setData, a delete, a setACL or the latest part of a multi fail with BADVERSION unless the
 * znode at its path has this czxid before the request. A czxid of 0 expects nothing.
 *
 * The check is left out if the server lacks the feature, or would not accept the larger request.
 */
void zk_request_expect(struct zk_request *request, struct bytes path, zxid_t czxid);
/* The same for a create, which depends on the ACL that the znode at path has. */
void zk_request_expect_acl(struct zk_request *request, struct bytes path, zxid_t czxid,
			   int32_t aversion);
/* The same for any znode. A field of -1 matches every value. */
void zk_request_expect_stat(struct zk_request *request, struct bytes path,
			    const struct zk_stat *stat);

/* How many bytes the request takes as a frame: what jute.maxbuffer limits. */
size_t zk_request_size(const struct zk_request *request);

/*
 * The result of a multi, from its reply's body: ZK_OK, or the code of the
 * operation that failed with its position in ret_at (untouched on ZK_OK). A
 * body that does not decode is ZK_MARSHALLINGERROR at 0. The reader is passed
 * by value: the caller's cursor stays where it was.
 */
int32_t zk_multi_reply_error(struct jute_reader body, size_t *ret_at);

#endif
