#ifndef REPLICA_DRIVER_OPEN_H
#define REPLICA_DRIVER_OPEN_H

#include "replica/driver/driver_impl.h"

/* Open the store, and make the replica from its contents. */
int driver_open_store(struct driver *driver, struct error *ret_error);

/*
 * Replace the data of a standalone server with a snapshot file, and close all connections. This
 * blocks the loop as long as a start does. After an error the server continues with its old data.
 * Don't call it within an event of the replica.
 */
int driver_restore(struct driver *driver, const char *path, struct error *ret_error);

#endif
