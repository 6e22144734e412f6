#ifndef ZK_VERSION_H
#define ZK_VERSION_H

/*
 * "3.9.5-zkfs-0.1.0, built on 2026-11-21 00:00 UTC": what our programs say that they are.
 * ZooKeeper's version comes first, as clients decide by what stands before the '-'.
 */
#define ZK_VERSION "3.9.5-zkfs-" PACKAGE_VERSION ", built on " ZKFS_BUILD_DATE

/* The same in the view of an ensemble (zk/ensemble.h). */
#define ZK_SHORT_VERSION "zkfs " PACKAGE_VERSION

#endif
