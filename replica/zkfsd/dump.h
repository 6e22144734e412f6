#ifndef REPLICA_ZKFSD_DUMP_H
#define REPLICA_ZKFSD_DUMP_H

/*
 * zkfsd --dump PATH SOURCE writes a subtree of what --restore can read to stdout, for the zkcli of
 * the same release. Each frame is an int with its size, and an answer of src/zk/past.h:
 *
 *	RESOLVE  comes first. It is unbroken unless the source may lack writes.
 *	ZNODE    has the path as its message, and the status NONODE if PATH does not exist.
 *
 * The znodes come breadth first, with the children of each in the order of bytes_compare. Returns
 * the exit status: 0, or 2 with a sentence on stderr.
 */
int dump_print(const char *path, const char *source);

#endif
