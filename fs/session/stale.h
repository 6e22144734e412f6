#ifndef FS_STALE_H
#define FS_STALE_H

#include "fs/core/fs.h"

/*
 * The option stale: reads go on while the mount's session has no server.
 *
 *	          no server           a delay           no quorum           the limit
 *	CONNECTED ---------> WAITING --------> READING ----------> REFUSING ---------> EXPIRED
 *
 * The mount starts in WAITING, and every state ends when the session has a server. The limit also
 * ends READING.
 *
 * In READING and REFUSING, fs->outage.is_stale is set, and a standby session (src/client/client.h)
 * answers the reads. While that has no server either, the cache answers what it can
 * (fs/cache/cache.h).
 *
 * Members may need syncLimit to notice a silent leader, so a session without a server proves
 * nothing about the quorum. The mount therefore polls all servers with srvr, and no call fails
 * earlier than it would without the option until none has claimed a quorum for STALE_GRACE_MS. Then
 * REFUSING sets fs->outage.lacks_quorum.
 *
 * A server answers a session in order, so one request that waits for the quorum blocks all later
 * reads. A node therefore also polls while it is CONNECTED and gets no replies. If a read waits and
 * no quorum answers, it gives up the connection. A slow disk or a quick election is not enough.
 *
 * Reads never go backwards, because
 *  1. the standby uses no server that is behind what the mount has seen;
 *  2. the mount's session then uses no server that is behind what the standby has seen;
 *  3. the cache is dropped when the standby shows a newer state;
 *  4. the standby ends before the session reports the outcome of a write.
 *
 * Locks end with the session, as they do without the option. Their holders notice a lost server
 * because their descriptors wait in READING, and fail in REFUSING (fs/file/file.c).
 *
 * A node also runs this without the option, for .zkfs/stale (fs/past/latest_ask.h). WAITING
 * then lasts STALE_GRACE_MS, EXPIRED follows it, and no connection is given up. With or without the
 * option, a node sets fs->outage.is_cut_off after WAITING, and while no quorum answers in
 * CONNECTED.
 */
struct stale;

enum {
	STALE_QUIET_MS = 1000,     /* a node waits this long for a reply before it polls */
	STALE_NODE_DELAY_MS = 250, /* a node's session has this long to reach another member */
};

struct stale_source {
	const struct zk_servers *servers; /* for the standby; they are borrowed */
	struct client_options options;
};

/* All other functions do nothing with NULL, which stands for a mount that needs none. */
struct stale *stale_new(struct fs *fs, const struct stale_source *source);
void stale_free(struct stale *stale);

/* Report each change of the state of fs->client, before anything else acts on it. */
void stale_session_changed(struct stale *stale, enum zk_client_state state);
/* Report the zxid of each watch event. */
void stale_note_event(struct stale *stale, zxid_t zxid);
/* A write is about to get the reply that it had lost, so the standby must end (rule 4). */
void stale_note_recall(struct stale *stale);

/* What the standby has become since the last call: CONNECTED or AUTH_FAILED; else DISCONNECTED. */
enum zk_client_state stale_take_standby_state(struct stale *stale);

/* Append the lines of .zkfs/status. */
void stale_print_status(const struct stale *stale, struct buf *buf);

#endif
