#ifndef REPLICA_IO_NOTIFY_H
#define REPLICA_IO_NOTIFY_H

/*
 * What a service manager is told that has named a socket for it ($NOTIFY_SOCKET, sd_notify(3)):
 * "READY=1", "STOPPING=1", "STATUS=...". Without one, and where nobody listens, nothing happens.
 */
void notify_manager(const char *state);

#endif
