#ifndef REPLICA_DRIVER_MEMBERS_H
#define REPLICA_DRIVER_MEMBERS_H

#include "replica/driver/driver_impl.h"

/* Set the driver's servers to those of the configuration file. */
void driver_begin_servers(struct driver *driver);
void driver_release_servers(struct driver_servers *servers);
/* Perform a ZAB_MEMBERS action. The new configuration is durable when it returns. */
void driver_follow_members(struct driver *driver);
/* Write the files of the current configuration again. */
void driver_store_members(struct driver *driver);

/* Call it once a turn. It repeats a failed move of the client or election port. */
void driver_repeat_moves(struct driver *driver);

#endif
