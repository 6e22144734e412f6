#ifndef REPLICA_IO_DRIVER_TRANSFER_H
#define REPLICA_IO_DRIVER_TRANSFER_H

#include "replica/driver/driver_impl.h"
#include "replica/http/http.h"

/*
 * The commands snapshot and restore of the AdminServer: a tree as a file, in the format of Apache's
 * server. A thread writes or checks the file, so its size costs neither the loop's time nor memory;
 * there is one such thread at most.
 *
 *	snapshot	the tree's database gets all that was answered before, and is written into a
 *			file, which is sent, or kept in dataDir/snapshots with streaming=false
 *	restore		the upload is a file without a name; once that is found to be whole, the
 *			clients' connections end, and it takes the place of what a standalone had
 */
struct transfer;

/* Takes NULL: then nothing is given or taken. */
struct transfer *transfer_new(struct driver *driver);
/* Before its http is closed: the exchange that is under way gets an answer. */
void transfer_stop(struct transfer *transfer, struct http *http);
void transfer_free(struct transfer *transfer);

/* http_events.begin: refuses an upload before it comes, or gives it a file. True: it is answered.
 */
bool transfer_begin(struct transfer *transfer, struct http_exchange *exchange);

/*
 * http_events.answer for command, snapshot or restore. True: the exchange has its answer; else
 * transfer_update gives it.
 */
bool transfer_answer(struct transfer *transfer, const char *command,
		     struct http_exchange *exchange);

/* Once a turn. */
void transfer_update(struct transfer *transfer, struct http *http);

/* Return whether a snapshot is waiting for a checkpoint of the tree. */
bool transfer_awaits_tree(const struct transfer *transfer);

/* On any thread: is the data being replaced, so that the loop has no time? */
bool transfer_is_restoring(const struct transfer *transfer);

#endif
