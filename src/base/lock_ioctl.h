#ifndef BASE_LOCK_IOCTL_H
#define BASE_LOCK_IOCTL_H

#include <stdint.h>
#include <sys/ioctl.h>

/*
 * The ioctl(2) with which a program asks the mount about the lock of a descriptor. It is a public
 * interface, which zkfs-semantics(7) describes under "Leases".
 */
struct zkfs_lease {
	int64_t token;
	int64_t remaining_ms; /* from the start of the call; 0: not known */
	int64_t timeout_ms;   /* of the session */
};

/* Unlike _IOR, _IOWR gives the same number on all architectures: 0xc0187a01. */
#define ZKFS_IOC_LEASE _IOWR('z', 1, struct zkfs_lease)

#endif
