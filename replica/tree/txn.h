#ifndef TREE_TXN_H
#define TREE_TXN_H

#include <stdint.h>

#include "src/base/buf.h"
#include "src/base/bytes.h"
#include "src/zk/acl.h"
#include "src/zk/jute.h"
#include "src/zk/opcode.h"
#include "src/zk/zxid.h"

/*
 * A transaction, as PROPOSAL and INFORM carry it and logs hold it:
 *
 *	TxnHeader | record (closeSession's may be absent) | TxnDigest (may be absent)
 *
 * with no lengths between the three (SerializeUtils.deserializeTxn, TxnHeader,
 * package txn of zookeeper.jute). A struct holds the fields in their order in
 * the bytes; spans point into the bytes that were decoded, or to the caller's
 * memory for what is encoded.
 *
 *	struct txn txn;
 *
 *	if (txn_decode(bytes, &txn) == 0)
 *		apply(tree, &txn);
 *
 * Two servers can hold different bytes for one zxid (a failed multi that a
 * leader sends again has other sub-types), so transactions are never compared
 * by their bytes.
 */
struct txn_header {
	session_id_t session_id; /* TxnHeader.clientId; 0 for the leader's own deletes */
	int32_t cxid;            /* 0 for createSession and what a server began */
	zxid_t zxid;
	msec_t time;  /* the leader's wall clock */
	int32_t type; /* enum zk_opcode; ZK_OP_ERROR for a request that failed */
};
enum { TXN_HEADER_SIZE = 32 };

/* create, create2, createContainer, createTTL */
struct txn_create {
	struct bytes path; /* final: with the sequence number */
	struct bytes data;
	struct zk_acls acls;     /* as stored: after the fix-up */
	bool ephemeral;          /* create and create2 only */
	int32_t parent_cversion; /* the parent's stored one after this; -1: one more than it has */
	int64_t ttl_ms;          /* createTTL only */
};

/* delete, deleteContainer */
struct txn_delete {
	struct bytes path;
};

/* setData; reconfig, where path is /zookeeper/config and version -1 */
struct txn_set_data {
	struct bytes path;
	struct bytes data;
	int32_t version; /* the new one */
};

struct txn_set_acl {
	struct bytes path;
	struct zk_acls acls;
	int32_t version; /* the new aversion */
};

/* Within a multi only: no server can read a log that has one outside. */
struct txn_check {
	struct bytes path;
	int32_t version;
};

struct txn_create_session {
	int32_t timeout_ms;
};

struct txn_close_session {
	/* False: the leader leaves the ephemerals to each server (closeSessionTxn.enabled). */
	bool has_paths;
	struct jute_strings paths; /* null where there are none; in no order */
};

struct txn_error {
	int32_t err; /* enum zk_code */
};

/*
 * The sub-transactions in their encoded form, each {int type, buffer record};
 * txn_decode has checked every one. In a multi that failed, those before the
 * one that did are what they would have been, it is {-1, its code} and the rest
 * {-1, RUNTIMEINCONSISTENCY}; nothing of it is applied. One that a Java leader
 * sent again is -1 throughout, and the records of the first kind are left as
 * they were: their first int stands for the code, whatever it is.
 */
struct txn_multi {
	int32_t count;
	struct bytes encoded;
};

/*
 * A part that the leader has made of one of Keeper's writes (src/zk/keeper.h) says so after its
 * record, so that every server can derive the reply from the transaction alone:
 *
 *	byte role, 3 bytes opcode
 *
 * Apache's servers keep these bytes, and ignore them. A multi that failed has
 * one part for each requested operation.
 */
enum txn_role {
	TXN_PLAIN = 0,     /* The part was requested as it is, and has no such bytes. */
	TXN_PART = 'P',    /* It stands for an operation of the requested multi. */
	TXN_WHOLE = 'W',   /* It is the last part, and stands for a request that was no multi. */
	TXN_IMPLIED = 'I', /* It belongs to the next part, and has no reply. */
};

struct txn_origin {
	uint8_t role; /* enum txn_role */
	uint16_t opcode;
};

struct txn_record {
	int32_t type; /* selects the member; a transaction's is its header's */
	struct txn_origin origin;
	union {
		struct txn_create create;
		struct txn_delete delete;
		struct txn_set_data set_data;
		struct txn_set_acl set_acl;
		struct txn_check check;
		struct txn_create_session create_session;
		struct txn_close_session close_session;
		struct txn_error error;
		struct txn_multi multi;
	};
};

/* What the leader says the tree digest is behind this transaction. */
struct txn_digest {
	int32_t version; /* TXN_DIGEST_VERSION in all that 3.6 and later write */
	int64_t tree_digest;
};
enum { TXN_DIGEST_SIZE = 12, TXN_DIGEST_VERSION = 2 };

/*
 * The largest transaction, header and digest included, that every server of an ensemble reads. One
 * of Apache's ends at a larger one, and again at each start, as its log has it. It takes a buffer
 * of jute.maxbuffer and as much again, or 1024 bytes more if that is less
 * (BinaryInputArchive.checkLength: zookeeper.jute.maxbuffer.extrasize), from the leader and from
 * its log alike.
 */
size_t txn_size_max(uint32_t jute_maxbuffer);
/* No setting raises that above this size, and a zkfsd accepts this size with any setting. */
enum { TXN_SIZE_MAX = 64 << 20 };
/* What of it a closeSession has for the paths of the session's ephemerals, 4 bytes for each length
 * included. */
size_t txn_ephemeral_size_max(uint32_t jute_maxbuffer);

struct txn {
	struct txn_header header;
	struct txn_record record;
	bool has_digest;
	struct txn_digest digest;
	/* The transaction that names its author: this one, an earlier one of the session, or 0. */
	zxid_t author_zxid;
	struct bytes author; /* It is empty unless this transaction names it. */
	struct bytes caller; /* It comes with the author, if the client has named one. */
	struct bytes reason; /* An error may say why its request was refused. */
};

/*
 * The trailer. A zkfsd that leads appends one of these after the digest. Apache's servers ignore
 * it, and drop it from their logs.
 *
 *	byte 'A', 3 bytes size, author    the author (replica/server/author.h)
 *	byte 'a', 3 bytes distance        the author is that of the transaction at zxid - distance
 *	byte 'R', 3 bytes size, reason    why a reconfig was refused
 *
 * The author may be followed by its caller (src/zk/caller.h), which release 1.3.0 ignores:
 *
 *	byte 'C', 3 bytes size, caller
 *
 * Without a digest a text would be read as one, so it gets a digest of version 0 in front,
 * which no server compares. txn_encode writes no trailer.
 */
enum { TXN_TRAILER_SIZE_MIN = 4, TXN_AUTHOR_DISTANCE_MAX = 0xffffff };
/* txn holds one whole transaction. False, and nothing is appended, if it would pass size_max. */
bool txn_append_author(struct buf *txn, struct bytes author, size_t size_max);
bool txn_append_caller(struct buf *txn, struct bytes caller, size_t size_max);
bool txn_append_reason(struct buf *txn, struct bytes reason, size_t size_max);
void txn_append_author_distance(struct buf *txn, uint32_t distance);

/*
 * 0, or -EBADMSG for bytes that aren't a transaction, a type that servers don't
 * know, a top-level check, or a multi with a sub-transaction of these kinds.
 * Fewer than TXN_DIGEST_SIZE bytes behind the record are no digest, as Java has
 * it. A create without parentCVersion (CreateTxnV0, before 3.4) reads as -1.
 * After an error, *ret_txn is undefined.
 */
int txn_decode(struct bytes bytes, struct txn *ret_txn);

bool txn_has_known_digest(const struct txn *txn);
/* Does its digest say that the tree behind it is another than one of that digest, or that one? */
bool txn_contradicts_digest(const struct txn *txn, uint64_t tree_digest);
bool txn_confirms_digest(const struct txn *txn, uint64_t tree_digest);

/* The header alone, for who forwards or files a transaction. 0 or -EBADMSG. */
int txn_decode_header(struct bytes bytes, struct txn_header *ret_header);

/* Append it; record.type and header.type must be the same. */
void txn_encode(struct buf *buf, const struct txn *txn);

/*
 * The sub-transactions of a decoded multi, in order; false at the end. *at is 0
 * before the first.
 */
bool txn_multi_next(const struct txn_multi *multi, size_t *at, struct txn_record *ret_record);

/*
 * Append one sub-transaction to buf, whose bytes are txn_multi.encoded in the
 * end; the caller counts them.
 */
void txn_multi_append(struct buf *buf, const struct txn_record *record);

#endif
