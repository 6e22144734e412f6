#ifndef METRICS_LIMIT_H
#define METRICS_LIMIT_H

#include <stdint.h>

#include "src/base/buf.h"
#include "src/base/bytes.h"

/*
 * The table of all limits that a client can reach. The code that enforces a limit passes a
 * limit_hit to metrics_report_limit, and replica/driver/driver_limits.c counts and logs it.
 *
 * A new limit needs a row in limit.c, in LIMITS of zkfsd(8), and in t/t2150-limits.sh.
 */
enum limit {
	LIMIT_DESCRIPTORS,
	LIMIT_IDLE_CONNECTIONS,
	LIMIT_CONNECTIONS,
	LIMIT_HOST_CONNECTIONS,
	LIMIT_CONNECTION_RATE,
	LIMIT_HANDSHAKES,
	LIMIT_HANDSHAKE_TIME,
	LIMIT_SESSIONLESS_TIME,
	LIMIT_FIRST_FRAME,
	LIMIT_REQUEST_SIZE,
	LIMIT_WRITE_SIZE,
	LIMIT_UNKNOWN_OPCODE,
	LIMIT_LARGE_REQUESTS,
	LIMIT_STALE_REQUEST,
	LIMIT_REQUEST_WAIT,
	LIMIT_BACKLOG,
	LIMIT_CREDENTIALS,
	LIMIT_EPHEMERALS,
	LIMIT_TRANSACTION_SIZE,
	LIMIT_REMOVAL_MEMORY,
	LIMIT_ACL_CHECKS,
	LIMIT_MULTI_READ_PARTS,
	LIMIT_MULTI_READ_SIZE,
	LIMIT_QUOTA,
	LIMIT_MEMORY,
	LIMIT_REGISTER_MEMORY,
	LIMIT_SESSION_MEMORY,
	LIMIT_REPLY_SIZE,
	LIMIT_UNREAD_REPLIES,
	LIMIT_CLIENT_MEMORY,
	LIMIT_UNREAD_LISTINGS,
	LIMIT_HISTORY_REPLY_SIZE,
	LIMIT_FORWARDED_REQUESTS,
	LIMIT_FORWARDED_CREDENTIALS,
	LIMIT_HTTP_CONNECTIONS,
	LIMIT_HTTP_HOST_CONNECTIONS,
	LIMIT_HTTP_HEADER_SIZE,
	LIMIT_HTTP_BODY_SIZE,
	LIMIT_HTTP_RESPONSE_SIZE,
	LIMIT_HTTP_TRANSFER_RATE,
	/* The remaining limits only delay requests. */
	LIMIT_SLOW_READER,
	LIMIT_PIPELINE,
	LIMIT_OUTSTANDING_REQUESTS,
	LIMIT_REQUEST_THROTTLE,
	LIMIT_WRITES_IN_PROGRESS,
	LIMIT_DISK_LAG,
	LIMIT_COUNT
};

static inline bool limit_only_delays(enum limit limit)
{
	return limit >= LIMIT_SLOW_READER;
}

/* A field that is unknown is zero. */
struct limit_hit {
	enum limit limit;
	uint64_t max;        /* The limit has this value, in the unit of its sentence. */
	uint64_t connection; /* The driver finds the address and the session of this connection. */
	struct bytes address;
	struct bytes name; /* the client's, in the grants */
	int64_t session_id;
	bool has_opcode;
	int32_t opcode;
	uint64_t size; /* The request, or else the connection's memory, has so many bytes. */
	struct bytes path;
	bool is_removal;     /* A recursive removal has reached the limit. */
	const char *feature; /* ClickHouse avoids the limit without this feature of Keeper's. */
};

/* Return the name that the log and the metrics use. */
const char *limit_name(enum limit limit);

/* Append the line for the log. The address and the path are escaped, and cut if they are long. */
void limit_describe(const struct limit_hit *hit, struct buf *text);

#endif
