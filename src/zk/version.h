#ifndef ZK_VERSION_H
#define ZK_VERSION_H

/* What the programs say that they are. scripts/revision finds the commit and its date. */

/*
 * "3.9.5-zkfs-1.0.0-0f3bf59, built on 2026-12-26 10:00 UTC". ZooKeeper's version comes first,
 * because clients decide by what stands before the first '-'.
 */
extern const char zk_version[];

/* "zkfs 1.0.0-0f3bf59", for the view of an ensemble (zk/ensemble.h). */
extern const char zk_short_version[];

/* "0f3bf59, built on 2026-12-26 10:00 UTC" */
extern const char zk_build[];

#endif
