#ifndef FS_SERVICE_H
#define FS_SERVICE_H

#include <sys/types.h>

#include "src/base/msec.h"

/*
 * A mount that a service has started stays in the service's control group, and systemd signals all
 * its processes at once. If the mount ended first, their last writes would land in the bare mount
 * point. So after a signal from systemd, the mount serves until they have ended. It does not wait
 * for any zkfs or its children, which may be waiting in the same way.
 *
 * A signal from anybody else is meant for the mount alone, and ends that wait: the control group
 * may be that of a login or a container, or the service itself may be waiting for the mount.
 *
 * Zero is the state before any signal.
 */
struct service {
	bool is_stopping;
	bool seemed_empty; /* at the last call of service_must_wait */
	pid_t member;      /* the last process that was found, or 0 */
};

/* Record the sender of this signal from now on. Call it after libuv has installed its handler. */
void service_watch_sender(int number);
/* Call this from libuv's callback for such a signal. */
void service_take_signal(struct service *service);
/* Whether to serve on. Call it again after each pause, in which the loop has taken requests. */
bool service_must_wait(struct service *service, msec_t deadline_ms);

#endif
