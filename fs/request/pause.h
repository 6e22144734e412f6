#ifndef FS_PAUSE_H
#define FS_PAUSE_H

#include "fs/request/request.h"

typedef void (*pause_fn)(struct request *request, struct node *node);

/*
 * Handle an unanswered request again in a millisecond: it waits for something that sends no event
 * to the loop. then does not run if the caller stops waiting first. The pause uses request->data
 * and request->on_withdraw.
 */
void pause_request(struct request *request, struct node *node, pause_fn then);

#endif
