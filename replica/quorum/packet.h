#ifndef ZAB_PACKET_H
#define ZAB_PACKET_H

#include <stddef.h>
#include <stdint.h>

#include "replica/quorum/identity.h"
#include "replica/quorum/voter_set.h"
#include "src/base/buf.h"
#include "src/base/bytes.h"
#include "src/base/msec.h"
#include "src/zk/zxid.h"

/*
 * QuorumPacket, what leader and learners say to each other on the quorum
 * port: an unframed stream of
 *
 *	int type | long zxid | buffer data | vector<Id> authinfo
 *
 * in both directions. Its length is known from its own fields alone.
 */
enum zab_packet_type {
	ZAB_REQUEST = 1,
	ZAB_PROPOSAL = 2,
	ZAB_ACK = 3,
	ZAB_COMMIT = 4,
	ZAB_PING = 5,
	ZAB_REVALIDATE = 6,
	ZAB_SYNC = 7,
	ZAB_INFORM = 8,
	ZAB_COMMITANDACTIVATE = 9,
	ZAB_NEWLEADER = 10,
	ZAB_FOLLOWERINFO = 11,
	ZAB_UPTODATE = 12,
	ZAB_DIFF = 13,
	ZAB_TRUNC = 14,
	ZAB_SNAP = 15,
	ZAB_OBSERVERINFO = 16,
	ZAB_LEADERINFO = 17,
	ZAB_ACKEPOCH = 18,
	ZAB_INFORMANDACTIVATE = 19,
	/* Not in ZooKeeper. They pass only between servers that have shown that they know them. */
	ZAB_VIEW = 10001,             /* zab/view.h */
	ZAB_HANDOVER_REQUEST = 10002, /* zab/handover.h, as are the next */
	ZAB_HANDOVER_OFFER = 10003,
	ZAB_HANDOVER_READY = 10004,
	ZAB_HANDOVER = 10005,
	ZAB_DIGEST_QUERY = 10006, /* zab/digests.h, as is the next */
	ZAB_DIGESTS = 10007,
	ZAB_HEARTBEAT = 10008, /* zab/heartbeat.h */
	ZAB_READERS = 10009,   /* quorum/readers_note.h */
};

/* "PROPOSAL"; of a type that is none, "unknown". */
const char *zab_packet_name(int32_t type);

struct zab_packet {
	int32_t type;
	zxid_t zxid;
	struct bytes data; /* may be null */
	/* vector<Id>: the count, -1 for null, and the elements as they are encoded. */
	int32_t auth_count;
	struct bytes auth;
};

enum {
	ZAB_PACKET_SIZE_MIN = 20,
	/* Of one vector<Id>, encoded; a connection's ids are below 64 KiB (tree/auth.h). */
	ZAB_AUTH_SIZE_MAX = 128 * 1024,
	ZAB_PROTOCOL_VERSION = 0x10000,
};

/*
 * The packet that bytes begin with. Its size in bytes; 0: it is not whole yet;
 * -EBADMSG: a length that is negative (but -1) or beyond data_size_max or
 * ZAB_AUTH_SIZE_MAX, or a vector whose elements aren't ids. Spans of ret_packet
 * point into bytes. Checks a length as soon as its four bytes are there, so what
 * a caller buffers for one packet is bounded by its maxima.
 */
int64_t zab_packet_read(struct bytes bytes, size_t data_size_max, struct zab_packet *ret_packet);
/* Read the same up to the count of the ids. The ids are left to the caller, and auth is empty. */
int64_t zab_packet_read_head(struct bytes bytes, size_t data_size_max,
			     struct zab_packet *ret_packet);
void zab_packet_write(struct buf *buf, const struct zab_packet *packet);

/* ---- data of FOLLOWERINFO and OBSERVERINFO ---- */

/* A name identifies a running server (zab/destination.h). A part is 0 if it is unknown. */
struct zab_name {
	uint64_t ensemble_id;
	uint64_t process_id;
};

struct zab_learner_info {
	int64_t sid;
	int32_t protocol_version;
	zxid_t config_version; /* 0 where a 3.4 peer sends none */
	/*
	 * The rest follows what Apache's leader reads, and is not sent if the version is empty:
	 *
	 *	int "zkfs" | ustring version | int ZAB_HEARTBEAT or 0 | long process ID |
	 *	long, long destination | long trunc_floor | bool has_readers | bool has_grants
	 *
	 * If it can't be read, release_is_unsupported holds for the version (quorum/release.h).
	 */
	struct bytes version;
	bool wants_heartbeats;
	uint64_t process_id;
	struct zab_name destination;
	/*
	 * The learner accepts a TRUNC to any transaction from this one on, followed by the leader's
	 * transactions of later epochs. 0 means that it accepts none; 1.3.0 omits a 0.
	 */
	zxid_t trunc_floor;
	/* It knows READERS. A leader that does too says so in the zxid field of UPTODATE. */
	bool has_readers;
	bool has_grants; /* as in a claim (quorum/claim.h) */
};
/* 0 or -EBADMSG: less than 12 bytes; peers before 3.4 are not spoken to. */
int zab_learner_info_read(struct bytes data, struct zab_learner_info *ret_info);
void zab_learner_info_write(struct buf *buf, const struct zab_learner_info *info);

/* ---- data of LEADERINFO ---- */

/*
 *	int protocol version | identity | voter sets | the end of the voter sets | long process ID |
 *	bool has_grants
 *
 * The data ends after the last field that is set. Apache's learners read only the first.
 */
struct zab_leader_info {
	struct identity identity;
	struct voter_sets voter_sets;
	uint64_t process_id;
	bool has_grants; /* It is sent only with a process ID. */
};
enum { ZAB_LEADER_INFO_SIZE_MAX = 4 + IDENTITY_SIZE + VOTER_SETS_SIZE_MAX + 9 };
/* Missing fields are 0, and further bytes are ignored. */
struct zab_leader_info zab_leader_info_read(struct bytes data);
void zab_leader_info_write(struct buf *buf, const struct zab_leader_info *info);

/* ---- data of REVALIDATE, and an element of PING's table ---- */

struct zab_session {
	session_id_t id;
	int32_t timeout_ms;
};
enum { ZAB_SESSION_SIZE = 12 };
int zab_session_read(struct bytes data, struct zab_session *ret_session);
void zab_session_write(struct buf *buf, const struct zab_session *session);

/* REVALIDATE's answer: long id, byte valid. */
int zab_revalidated_read(struct bytes data, session_id_t *ret_id, bool *ret_valid);
void zab_revalidated_write(struct buf *buf, session_id_t id, bool valid);

/* ---- data of a leader's HEARTBEAT ---- */

/* The times are those of the clock of the server that holds the lease. */
struct zab_lease {
	msec_t reported_ms; /* The leader knows of all contacts with clients before this time. */
	msec_t backed_ms;   /* The leader had no successor at this time. */
};
/* This time lies before all others, and leaves space for arithmetic. */
#define ZAB_NEVER_MS (INT64_MIN / 4)

struct zab_heartbeat {
	struct zab_lease lease;
	uint32_t moves_since;    /* as in ZAB_ROLE */
	int32_t silence_ms;      /* of the sender's configuration */
	bool is_replaceable;     /* The followers can replace a silent leader in that time. */
	bool has_keeper_writes;  /* as in ZAB_ROLE */
	bool wants_early_report; /* The learner may answer before UPTODATE. */
};
enum { ZAB_HEARTBEAT_SIZE = 27 };
/* Return 0 or -EBADMSG. Further bytes are ignored. */
int zab_heartbeat_read(struct bytes data, struct zab_heartbeat *ret_heartbeat);
void zab_heartbeat_write(struct buf *buf, const struct zab_heartbeat *heartbeat);

/* ---- data of REQUEST ---- */

struct zab_request {
	session_id_t session_id;
	int32_t cxid;
	int32_t opcode;
	struct bytes body; /* the client's record, unchanged */
};
/* 0 or -EBADMSG: null, or less than 16 bytes. */
int zab_request_read(struct bytes data, struct zab_request *ret_request);
void zab_request_write(struct buf *buf, const struct zab_request *request);

#endif
