#ifndef FS_COMMIT_H
#define FS_COMMIT_H

#include "fs/file/facts.h"

/*
 * Commits. A commit of a handle is one write to the server of all that was
 * written through the handle up to then; for an unborn file it also makes the
 * znode.
 *
 *	          handle_commit
 *	                |
 *	 QUEUED  behind the other handles of the file
 *	                |  the draft is frozen (content_commit_begin)
 *	     unborn? ---+--- WHOLE, COMPARE -----+
 *	        |       |                        |
 *	        |   OVER, APPEND: the newest <---|--- BADVERSION
 *	        |       |                        |
 *	     create     +-------> setData <------+
 *	        |                    |
 *	        +--- NODEEXISTS: it is an existing file from now on
 *	        |                    |
 *	        +------ outcome -----+
 *
 * A commit that yields (fs/file/policy.h) sends the version that its handle has seen. If the file
 * has a later value, that stays.
 *
 * After a success, the due attributes (fs/file/due.h) are stored as a part of the commit.
 *
 * Nobody waits for the commit that a RELEASE begins, although the close(2) has
 * returned. So later commits of other files wait for it, and so do the other
 * changes (file_after_released).
 *
 * After a lost connection the client finds out what became of a request. A setData
 * that was not applied is sent again only after a look at the znode. A commit goes on when a caller
 * stops waiting (EINTR, ETIMEDOUT), and may outlast its session (fs/file/outage.h). A failed commit
 * drops all that is uncommitted of the handle, and saves it locally (fs/file/rescue.h). It is
 * logged once, and is reported by the next fsync of the file.
 */

/*
 * Commit all that has been written through the handle. then (or NULL) gets 0 or
 * an errno: at once where there is nothing to do, and ETIMEDOUT possibly before
 * the outcome is known.
 */
void handle_commit(struct handle *handle, file_then_fn then, void *data);

/* Do what the policy says about the event. then (or NULL) gets 0 at once unless that commits. */
void handle_react(struct handle *handle, enum policy_event event, uint32_t facts, file_then_fn then,
		  void *data);

/*
 * The file has this version now, by the commit that had that turn; with UINT64_MAX, by one that may
 * be later than all opens. This ends the truncations that must not erase it.
 */
void file_note_version(struct file *file, const struct zk_stat *stat, uint64_t turn);

/* Wait for the commit under way only; then runs at once if there is none. */
void handle_await(struct handle *handle, file_then_fn then, void *data);

/* If handle_is_retrying: wait until all that is written is committed, or is given up. */
void handle_await_retry(struct handle *handle, file_then_fn then, void *data);

/* A lost handle has refused a call, so an unfinished draft that has survived is incomplete. */
void handle_bar(struct handle *handle);

/*
 * An edit has failed. Unless another follows, the close replaces no value. If the server would have
 * refused it, the next fsync of the file fails, unless a commit succeeds first.
 */
void handle_note_failed_edit(struct handle *handle, int error);

/* After each edit, commit, or loss: count the memory, and begin or end the idle time. */
void handle_changed(struct handle *handle);

/* The kernel has released the handle: commit or discard what is uncommitted. */
void handle_release(struct handle *handle);

/* Discard and log an unfinished draft: VERDICT_DISCARD. */
void handle_discard(struct handle *handle);

/* If the handle is unfinished, discard its draft because the mount is ending. */
void handle_discard_unfinished(struct handle *handle);

#endif
