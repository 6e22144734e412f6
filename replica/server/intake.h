#ifndef SERVER_INTAKE_H
#define SERVER_INTAKE_H

#include "replica/server/server_impl.h"

/*
 * Intake decides what a frame is, and whether it has to wait in the connection's backlog. Only
 * intake takes a connection's next frame, so the modules below it are never reentered.
 */

void intake_frame(struct server *server, struct connection *connection, struct bytes frame,
		  msec_t received_ms);
/* Answer the requests at the head of the queue that wait for nothing. */
void intake_drain(struct server *server, struct connection *connection);
/* The same after a request about the past has been answered, for which writes may wait. */
void intake_drain_after_past(struct server *server, struct connection *connection);
/* Lift one reason for a pause. If it was the last one, take the frames of the backlog. */
void intake_resume(struct server *server, struct connection *connection, enum pause_reason reason);
/* Take the requests that waited until fewer, or smaller ones, are in process. */
void intake_unstall(struct server *server);

#endif
