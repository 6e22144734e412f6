#ifndef BASE_LOCK_IOCTL_H
#define BASE_LOCK_IOCTL_H

#include <stdint.h>
#include <sys/ioctl.h>

/*
 * The ioctls with which a program asks the mount about the lock of a descriptor. They are a public
 * interface, which zkfs-semantics(7) describes under "Leases".
 */
struct zkfs_lease {
	int64_t token;
	int64_t remaining_ms; /* from the start of the call; 0: not known */
	int64_t timeout_ms;   /* of the session */
};

/* Unlike _IOR, _IOWR gives the same number on all architectures: 0xc0187a01. */
#define ZKFS_IOC_LEASE _IOWR('z', 1, struct zkfs_lease)

/* This request also renews the lease of a stopping mount, which ZKFS_IOC_LEASE refuses. */
struct zkfs_hold {
	struct zkfs_lease lease;
	int64_t wait_ms; /* input: how long a stopping mount is to wait for the release */
	int64_t stop_ms; /* how long it still waits, from the start of the call; -1: it runs */
};

#define ZKFS_IOC_HOLD _IOWR('z', 2, struct zkfs_hold) /* 0xc0287a02 */

/* The rest of a node's stop must fit into its unit's TimeoutStopSec of 5 minutes. */
enum { ZKFS_HOLD_WAIT_MAX_MS = 240000 };

#endif
