#ifndef FS_GATE_H
#define FS_GATE_H

#include "fs/request/request.h"

/*
 * A request that shows something passes the gate first (fs/core/fresh.h). Under a read lease it
 * passes at once, and renews the lease if half of that is over. Otherwise it waits for a sync that
 * is sent after it arrived, and that asks for a lease. So an idle mount holds none, and a mount
 * that is denied one asks for each request. The requests that arrive meanwhile share a sync.
 *
 * Where the servers have no leases, one sync a second keeps attributes that recent, and only opens,
 * listings and missing names wait for their own: close-to-open, as in NFS. Such a server reports
 * no child that the session may not read, so their directory is asked for with that sync. Nor does
 * it report a setACL, so the same holds for a file that is opened for writing.
 *
 * A request fails as its sync does. A stale mount lets all pass while it has no server.
 */
enum gate_need {
	GATE_NOTHING, /* It only renews a lease. */
	GATE_ATTRS,
	GATE_VALUE,
	GATE_NAMES, /* of the node, which is a directory */
};

/* The arguments of a handler. */
struct gated {
	struct request *request;
	struct node *node;
	const char *name; /* or NULL */
	struct fuse_file_info fi;
	size_t size;
	off_t offset;
	struct fuse_file_info to_fi; /* of a copy */
	off_t to_offset;
	void (*then)(struct gated *call);
};

struct gate *gate_new(struct fs *fs);
/* Call it after the client is gone, and all requests are answered. */
void gate_free(struct gate *gate);

/*
 * Run the call now or later, or answer it with an error. A call that waits is copied, and uses
 * request->data and request->on_withdraw until it runs.
 */
void gate_pass(struct gated *call, enum gate_need need);
/* The same for a LOOKUP. */
void gate_pass_lookup(struct gated *call);
/*
 * The same for a GETATTR of the root, which is on the way to .zkfs. So it never fails, and gets the
 * last known attributes if the server is silent.
 */
void gate_pass_root(struct gated *call);

void gate_disconnected(struct gate *gate);
/* Append the lines of .zkfs/status. */
void gate_print_status(const struct gate *gate, struct buf *buf);

#endif
