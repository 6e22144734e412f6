#ifndef T_SIM_WORLD_EVENT_H
#define T_SIM_WORLD_EVENT_H

#include <stdint.h>

#include "replica/quorum/history.h"
#include "src/base/bytes.h"
#include "src/zk/zxid.h"

/* What a process is told by what is around it, and what comes with it. */
enum sim_event_type {
	/* The network. */
	SIM_HEARD,       /* sid, bytes: a notification */
	SIM_REACHABLE,   /* sid */
	SIM_UNREACHABLE, /* sid */
	SIM_ACCEPTED,    /* link, and sid: who is at the other end */
	SIM_CONNECTED,   /* link, sid; link 0: failed for good */
	SIM_CLOSED,      /* link, sid */
	SIM_RECEIVED,    /* link, sid, bytes */
	/* The disk. */
	SIM_LOGGED,         /* zxid, in the valid log */
	SIM_EPOCHS_DURABLE, /* by themselves, or with what was installed */
	SIM_TRUNCATED,
	SIM_TREE_DURABLE, /* zxid */
	SIM_DISK_FAILED,  /* the process has to end */
	/* A snapshot that it sends. */
	SIM_SNAPSHOT_OPENED, /* link, zxid */
	SIM_SNAPSHOT_SENT,   /* link */
	/* A learner that catches up. */
	SIM_DRAINED, /* link, txns */
};

struct sim_event {
	enum sim_event_type type;
	int64_t sid;
	uint64_t link;
	zxid_t zxid;
	struct bytes bytes;
	struct history *txns;
};

typedef void sim_tell_fn(void *data, const struct sim_event *event);

#endif
