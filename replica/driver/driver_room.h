#ifndef REPLICA_DRIVER_ROOM_H
#define REPLICA_DRIVER_ROOM_H

#include "replica/driver/driver_impl.h"
#include "replica/system/room.h"

struct driver_room {
	struct room data; /* This is the disk of data_path. */
	struct room log;  /* This is the disk of log_path, if that is another one. */
	msec_t due_ms;    /* The next check is due at this time. */
};

/* Call it once a turn. It logs when free space becomes short, and when it is back. */
void driver_look_for_room(struct driver *driver);
/* Return whether the data and the log share a disk. */
bool driver_is_on_one_disk(const struct driver *driver);

#endif
