#ifndef FS_HOME_H
#define FS_HOME_H

#include "fs/core/fs.h"

/*
 * A node's session returns from another member to the node's own server.
 *
 * No server repeats the events that a recursive watch misses between two connections. So a second
 * session, the scout, goes first. It proves that the own server has a quorum and accepts the
 * mount's login, and it records the events during the move:
 *
 *	SCOUTING   the scout connects, and sets its watch
 *	DECLINING  the mount lets its read lease expire, for which writers would otherwise wait
 *	MOVING     the session syncs, leaves at one zxid, and has its watch again at a later one
 *	BRIDGING   the session's input is held until the scout has synced; the mount then gets the
 *	           scout's events between those two zxids
 *
 * If a server fails meanwhile, the move is an ordinary lost connection (fs/events/compare.h).
 */
struct home;

/* The options and callbacks are those of fs->client. Without begins_with_first, nothing moves. */
struct home *home_new(struct fs *fs, const struct client_options *options,
		      const struct zk_client_callbacks *callbacks);
void home_free(struct home *home);

/* Report on_state and on_watching of fs->client. */
void home_session_changed(struct home *home, enum zk_client_state state);
void home_note_watching(struct home *home);

#endif
