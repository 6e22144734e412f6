#ifndef REPLICA_SQLITE_FORMAT_H
#define REPLICA_SQLITE_FORMAT_H

/* The user_version of every database, and the number in the name of their directory, zkfs-1. */
enum { STORE_FORMAT = 1 };

#endif
