#ifndef ZAB_READERS_NOTE_H
#define ZAB_READERS_NOTE_H

#include "replica/quorum/members.h"
#include "src/base/buf.h"
#include "src/base/bytes.h"
#include "src/zk/zxid.h"

/*
 * The data of a READERS packet, in which two servers tell each other about the read leases on their
 * sides of a link. server/sides.h explains the exchange.
 *
 *	byte kind | long zxid | byte flags | vector<long> sids | int growth_max
 */
enum readers_note_kind {
	READERS_STATE = 1, /* No lease on the sender's side hides a write up to zxid. */
	READERS_WANT,      /* Send a STATE when that holds for zxid. */
	READERS_HOLD,      /* A learner's client asks for a lease, and its sync follows. */
	READERS_PROBE,     /* A learner measures how late it applies transactions. */
	READERS_ECHO,      /* The answer to a PROBE: the sender has applied zxid. */
	READERS_EXPECT,    /* A WANT will follow for the REQUEST that came last. */
};

enum readers_note_flag {
	READERS_MIXED = 1,   /* STATE: a server on the sender's side does not know read leases. */
	READERS_BLIND = 2,   /* STATE: servers that are not in the list may have holders too. */
	READERS_NEW = 4,     /* STATE: the sender's previous process may still have holders. */
	READERS_LATE = 8,    /* ECHO: the sender itself applies transactions late. */
	READERS_QUOTAS = 16, /* STATE: the leader enforces quotas. */
};

/* The zxid of a STATE whose side has no lease. Its sender will report the next one in time. */
#define READERS_NONE INT64_MAX

struct sid_set {
	size_t count;
	int64_t sids[MEMBERS_MAX];
};

bool sid_set_has(const struct sid_set *set, int64_t sid);
/* Return false if the set is full. */
bool sid_set_add(struct sid_set *set, int64_t sid);

/* What a STATE tells a learner about the leader's next writes: see server/forecast.h. */
struct readers_limits {
	int32_t growth_max;
	bool enforces_quotas;
};

struct readers_note {
	uint8_t kind;
	uint8_t flags;
	zxid_t zxid;
	int32_t growth_max;
};

/* Return 0 or -EBADMSG. Further bytes are ignored. The set has the servers with holders. */
int readers_note_read(struct bytes data, struct readers_note *ret_note, struct sid_set *ret_sids);
/* sids may be NULL. */
void readers_note_write(struct buf *buf, struct readers_note note, const struct sid_set *sids);

#endif
