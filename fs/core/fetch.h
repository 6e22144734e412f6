#ifndef FS_FETCH_H
#define FS_FETCH_H

#include "fs/cache/cache.h"

struct fs;

/*
 * The way to the server. It sends the requests of the cache (fs/cache/cache.h), and hands their
 * replies in. The answers leave the cache through fs/session/drain.h.
 */

/* Send the requests that the cache has queued. */
void fetch_send(struct fs *fs);
/* As client_submit, but after those. A session's requests are answered in order. */
int fetch_submit(struct fs *fs, struct zk_request *request, zk_client_on_reply *then, void *data,
		 uint64_t *ret_id);
/* If the outcome of a change is unknown, log that with the path of the znode and the reason. */
void reply_log_unknown(const struct zk_reply *reply, const char *path);

/* Get the wanted parts of a znode. then runs once: before this returns if they are known. */
void znode_get(struct fs *fs, struct bytes path, unsigned want, znode_then_fn then, void *data);
/* The same for ZNODE_STAT and the parts that znode_is_shown_as_dir needs. */
void znode_get_shown(struct fs *fs, struct bytes path, znode_then_fn then, void *data);
/*
 * znode_get for a caller that takes the answer as proof that the session is alive. While a stale
 * mount still expects a quorum, it waits for the session as it does without the option. The caller
 * must check fs->lacks_quorum in `then`. After an error, the znode may be NULL.
 */
void znode_get_live(struct fs *fs, struct bytes path, unsigned want, znode_then_fn then,
		    void *data);

/*
 * For a write to path, or below it, that reads nothing first. then gets ENOENT if path is a root
 * that is a link (fs/cache/root.h), another errno, or 0. It runs at once unless the server must be
 * asked.
 */
void root_guard(struct fs *fs, struct bytes path, void (*then)(void *data, int error), void *data);

#endif
