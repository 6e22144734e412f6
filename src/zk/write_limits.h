#ifndef ZK_WRITE_LIMITS_H
#define ZK_WRITE_LIMITS_H

#include <stdint.h>

#include "src/base/buf.h"
#include "src/zk/jute.h"

/*
 * An extension of zkfsd, by which a client knows whether a limit may refuse its next write. It
 * exists wherever read leases do (read_lease.h).
 *
 * The note ZK_LEASE_LIMITS ends with
 *
 *	int growth_max | int quota_serial
 *
 * A client that has asked for a lease assumes ZK_WRITE_LIMITS_NONE, and gets that note whenever the
 * limits differ from what it knows. Any other client can subscribe with a sync of
 * ZK_WRITE_LIMITS_PATH, and gets its first note before the reply.
 *
 * A dry run tells for certain. It is a multi of the write and a check of ZK_VERSION_DRY_RUN, which
 * fails at the write if the leader would refuse that. Other servers check ACLs and quotas there,
 * too; only zkfsd also checks its memory. With ZK_VERSION_TRIAL instead, the write is larger than
 * the client needs, so its refusal is not reported to operators.
 */
#define ZK_WRITE_LIMITS_PATH "/zookeeper/limits"

enum { ZK_VERSION_DRY_RUN = INT32_MIN, ZK_VERSION_TRIAL };

struct zk_write_limits {
	/* The leader has the memory for a write that adds so many bytes; INT32_MAX: for any. */
	int32_t growth_max;
	/* It changes with the limits of any quota, and is 0 while no quota is enforced. */
	int32_t quota_serial;
};

#define ZK_WRITE_LIMITS_NONE ((struct zk_write_limits){.growth_max = INT32_MAX})
/* The ensemble has a server without this extension. */
#define ZK_WRITE_LIMITS_UNKNOWN ((struct zk_write_limits){.growth_max = -1})

static inline bool zk_write_limits_equal(struct zk_write_limits a, struct zk_write_limits b)
{
	return a.growth_max == b.growth_max && a.quota_serial == b.quota_serial;
}

static inline void zk_write_limits_write(struct buf *buf, struct zk_write_limits limits)
{
	jute_write_int(buf, limits.growth_max);
	jute_write_int(buf, limits.quota_serial);
}

static inline void zk_write_limits_read(struct jute_reader *reader,
					struct zk_write_limits *ret_limits)
{
	ret_limits->growth_max = jute_read_int(reader);
	ret_limits->quota_serial = jute_read_int(reader);
}

#endif
