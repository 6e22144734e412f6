#ifndef ZK_OPCODE_H
#define ZK_OPCODE_H

#include <stdint.h>

#include "src/zk/keeper.h"

/*
 * ZooDefs.OpCode. The same numbers are the types of transactions. A new opcode needs a row in
 * opcode.c, and t/unit/server/test-opcodes.c then fails until the server handles it.
 */
enum zk_opcode {
	ZK_OP_NOTIFICATION = 0,
	ZK_OP_CREATE = 1,
	ZK_OP_DELETE = 2,
	ZK_OP_EXISTS = 3,
	ZK_OP_GET_DATA = 4,
	ZK_OP_SET_DATA = 5,
	ZK_OP_GET_ACL = 6,
	ZK_OP_SET_ACL = 7,
	ZK_OP_GET_CHILDREN = 8,
	ZK_OP_SYNC = 9,
	ZK_OP_PING = 11,
	ZK_OP_GET_CHILDREN2 = 12,
	ZK_OP_CHECK = 13,
	ZK_OP_MULTI = 14,
	ZK_OP_CREATE2 = 15,
	ZK_OP_RECONFIG = 16,
	ZK_OP_CHECK_WATCHES = 17,
	ZK_OP_REMOVE_WATCHES = 18,
	ZK_OP_CREATE_CONTAINER = 19,
	ZK_OP_DELETE_CONTAINER = 20,
	ZK_OP_CREATE_TTL = 21,
	ZK_OP_MULTI_READ = 22,
	ZK_OP_AUTH = 100,
	ZK_OP_SET_WATCHES = 101,
	ZK_OP_SASL = 102,
	ZK_OP_GET_EPHEMERALS = 103,
	ZK_OP_GET_ALL_CHILDREN_NUMBER = 104,
	ZK_OP_SET_WATCHES2 = 105,
	ZK_OP_ADD_WATCH = 106,
	ZK_OP_WHO_AM_I = 107,
	ZK_OP_FILTERED_LIST = 500, /* These are ClickHouse Keeper's: zk/keeper.h */
	ZK_OP_CHECK_NOT_EXISTS = 501,
	ZK_OP_CREATE_IF_NOT_EXISTS = 502,
	ZK_OP_REMOVE_RECURSIVE = 503,
	ZK_OP_CHECK_STAT = 504,
	ZK_OP_TRY_REMOVE = 505,
	ZK_OP_LIST_WITH_DATA = 506,
	ZK_OP_LIST_RECURSIVE = 507,
	ZK_OP_RECALL = 10001,   /* not in ZooKeeper: zk/recall.h */
	ZK_OP_ENSEMBLE = 10010, /* nor are these: zk/ensemble.h */
	ZK_OP_HANDOVER = 10011,
	ZK_OP_SHED = 10012,       /* zk/shed.h */
	ZK_OP_SET_ACL_IF = 10020, /* zk/keeper.h */
	ZK_OP_CREATE_SESSION = -10,
	ZK_OP_CLOSE_SESSION = -11,
	ZK_OP_ERROR = -1,
};

/* Special xids (ClientCnxn). */
enum {
	ZK_XID_NOTIFICATION = -1,
	ZK_XID_PING = -2,
	ZK_XID_AUTH = -4,
	ZK_XID_SET_WATCHES = -8,
	ZK_XID_LEASE_NOTE = -1001, /* not in ZooKeeper: zk/read_lease.h */
};

/* CreateMode flags. */
enum zk_create_flags {
	ZK_PERSISTENT = 0,
	ZK_EPHEMERAL = 1,
	ZK_PERSISTENT_SEQUENTIAL = 2,
	ZK_EPHEMERAL_SEQUENTIAL = 3,
	ZK_CONTAINER = 4,
	ZK_PERSISTENT_WITH_TTL = 5,
	ZK_PERSISTENT_SEQUENTIAL_WITH_TTL = 6,
};
bool zk_create_is_ephemeral(int32_t flags);
bool zk_create_is_sequential(int32_t flags);
bool zk_create_has_ttl(int32_t flags);

/* Watcher.Event.EventType, as far as servers send it. */
enum zk_event_type {
	ZK_EVENT_NONE = -1,
	ZK_EVENT_NODE_CREATED = 1,
	ZK_EVENT_NODE_DELETED = 2,
	ZK_EVENT_NODE_DATA_CHANGED = 3,
	ZK_EVENT_NODE_CHILDREN_CHANGED = 4,
};

enum { ZK_STATE_SYNC_CONNECTED = 3 };

/* AddWatchMode. */
enum { ZK_WATCH_PERSISTENT = 0, ZK_WATCH_PERSISTENT_RECURSIVE = 1 };

/* Watcher.WatcherType, for removeWatches and checkWatches. */
enum zk_watcher_type {
	ZK_WATCHER_CHILDREN = 1,
	ZK_WATCHER_DATA = 2,
	ZK_WATCHER_ANY = 3,
	ZK_WATCHER_PERSISTENT = 4,
	ZK_WATCHER_PERSISTENT_RECURSIVE = 5,
};

/* jute.maxbuffer's default: the largest frame, without its length word. */
enum { ZK_JUTE_MAXBUFFER_DEFAULT = 0xfffff };

/* ZooKeeper's name for it ("getData"), "unknown" where there is none. */
const char *zk_opcode_name(int32_t opcode);
/* Return the name that `cons` shows ("GETD"), or "NA". */
const char *zk_opcode_short_name(int32_t opcode);
/* Return the operation of the audit log, or NULL if the request is not audited. */
const char *zk_opcode_audit_name(int32_t opcode);
/* Return the feature that a server must offer for it, or 0. */
zk_features_t zk_opcode_feature(int32_t opcode);

enum zk_opcode_property {
	ZK_OPCODE_READ = 1 << 0,       /* The answer depends on the tree alone. */
	ZK_OPCODE_REPEATABLE = 1 << 1, /* It is no read, but a client may send it again. */
	ZK_OPCODE_WRITE = 1 << 2,      /* The request makes a transaction. */
	ZK_OPCODE_CREATE = 1 << 3,
	ZK_OPCODE_CHECK = 1 << 4,          /* It can fail a transaction, and changes nothing. */
	ZK_OPCODE_WITH_STAT = 1 << 5,      /* The reply to this write ends with a Stat. */
	ZK_OPCODE_IN_MULTI = 1 << 6,       /* It may be a part of a multi. */
	ZK_OPCODE_IN_MULTI_READ = 1 << 7,  /* It may be a part of ZooKeeper's multiRead. */
	ZK_OPCODE_IN_KEEPER_READ = 1 << 8, /* It may be a part of Keeper's multiRead. */
};

/* Return whether it has any of the properties. An unknown opcode has none. */
__attribute__((const)) bool zk_opcode_is(int32_t opcode, unsigned properties);

static inline bool zk_opcode_is_write(int32_t opcode)
{
	return zk_opcode_is(opcode, ZK_OPCODE_WRITE);
}

static inline bool zk_opcode_is_create(int32_t opcode)
{
	return zk_opcode_is(opcode, ZK_OPCODE_CREATE);
}

#endif
