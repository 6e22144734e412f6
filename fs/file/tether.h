#ifndef FS_TETHER_H
#define FS_TETHER_H

#include "fs/core/fs.h"

struct join;

/*
 * A tether ties an ephemeral to the handle that creates it in D/.ephemeral/.ttl=0. When the handle
 * ends, the tether is cut: it deletes the znode, and tries again for as long as the session lives.
 *
 * It reads the Stat before each try, and deletes only the znode with the right owner and czxid.
 * A zkfsd checks the czxid again as a part of the delete. Other servers can only check the version.
 *
 * The deletion does not count as an own change, because the kernel has raised no event for it.
 */
struct tether;

struct tether *tether_new(struct fs *fs, const char *path, const struct author *author);

/* Both take the tether over. The first follows renames, and deletes nothing if none was created. */
void tether_cut(struct tether *tether, const struct node *node);
/* The create has an unknown outcome, so there may be a znode whose czxid is not known. */
void tether_cut_in_doubt(struct tether *tether);

/* A create of this mount has succeeded, so that znode is not the result of one that is in doubt. */
void tether_note_created(struct fs *fs, struct bytes path, zxid_t czxid);

/* Make the join wait for the deletions under way, except for those that have met a fault. */
void tether_await_all(struct fs *fs, struct join *join);

/* Call it after the client is gone. */
void tether_free_all(struct fs *fs);

#endif
