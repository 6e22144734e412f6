#ifndef FS_CONTENT_H
#define FS_CONTENT_H

#include <stddef.h>
#include <sys/types.h>

#include "fs/cache/znode.h"
#include "fs/handle/draft.h"

/*
 * The content of one open handle: what it reads, and what was written through
 * it. Pure: no FUSE, no server.
 *
 *	draft      written since the last commit began
 *	  over
 *	sending    what the commit under way has frozen; `view` is the result
 *	  over
 *	base       the version of the value that the handle reads
 *
 * Reading. A read shows one version. Only a clean handle changes to the newest
 * version (content_wants_newest, content_offer), and only
 *
 *  - for a read at offset 0, and for the first read after a granted lock;
 *  - after the end was reported, if the newest version extends its own. A handle
 *    whose commit compares never does this: it would compare with a version that
 *    the program has not seen.
 *
 * Writing. A commit writes a whole value, by one setData or create. Its rule
 * says what the draft is laid over, and which version the server has to compare:
 *
 *	rule      opened                          over      version sent
 *	-------   -----------------------------   -------   ------------
 *	WHOLE     O_TRUNC                         its own   -1
 *	COMPARE   O_RDWR, and has been read       its own   of its own; BADVERSION is ESTALE
 *	OVER      else                            newest    of the newest; retried
 *	APPEND    O_APPEND                        newest    of the newest; retried
 *
 * With O_APPEND and O_TRUNC, WHOLE holds until the truncation is committed, then
 * APPEND. With O_RDWR and O_TRUNC, COMPARE holds once the truncation is committed
 * and the handle has been read. With O_APPEND and O_RDWR, APPEND holds, but a
 * truncation after a read is COMPARE. An own commit makes its result the base,
 * except that a reader keeps its own if its append went to an unrelated value.
 *
 * Invariants:
 *  1. view is there exactly while a commit is under way
 *  2. base changes only while the handle is clean, or by its own commit
 */
enum commit_rule { COMMIT_WHOLE, COMMIT_COMPARE, COMMIT_OVER, COMMIT_APPEND };

struct content {
	bool readable;
	bool writable;
	bool append;      /* fcntl(F_SETFL) may change it */
	bool synchronous; /* each write is committed, and its failure told, at once */
	bool truncating;  /* opened with O_TRUNC; O_APPEND: until that is committed */
	bool was_read;
	bool first_read_done; /* the value taken at open has been used */
	bool end_reported;
	bool is_outdated; /* a read at the end has met a newest version that does not extend its own
			   */
	bool doubted;     /* the next read takes the newest version, whatever it is */
	bool written;     /* the draft holds more than the truncation by open(2) */
	bool committing;
	enum commit_rule rule; /* of the commit that is under way */
	/*
	 * broken is the errno of a failed commit, whose bytes are lost, or that
	 * of a write that was refused, and the others with it. Writing
	 * on behind them would leave a hole, so writes are refused with it until
	 * the handle takes the newest version or is truncated to nothing. It
	 * stays 0 with plain appends and O_SYNC, where no write depends on the
	 * position of lost bytes.
	 */
	int broken;
	struct value *base; /* NULL: none was asked for (O_TRUNC), or there is none yet */
	size_t *open_size;  /* counts base: see value_keep_open */
	struct draft draft;
	struct draft sending;
	struct buf view;
	struct buf refused; /* what content_refuse has dropped, for the owner to take */
	size_t size_max;
	size_t fenced_size_max; /* a second limit for edits: fs/file/fence.h */
};

/* open_flags as of open(2). size_max: the longest value that can be sent. */
void content_init(struct content *content, int open_flags, size_t size_max, size_t *open_size);
void content_release(struct content *content);

/* ---- reading ---- */

/* Whether a read at offset must take the newest version first. */
bool content_wants_newest(const struct content *content, size_t offset);

/* Make value the base of a clean handle, which holds a reference of its own to it. */
void content_take(struct content *content, struct value *value);

/* Take value for a read at offset, if the rules above allow it. */
void content_offer(struct content *content, struct value *value, size_t offset);

/* A lock was granted: the next read of a clean handle takes the newest version. */
void content_doubt(struct content *content);

/* The size of what the handle shows, for stat too. */
size_t content_size(const struct content *content);

/*
 * At most size bytes from offset; none at or past the end. They point into the
 * value, or into scratch, which is emptied first, and are valid until the next
 * call.
 */
struct bytes content_read(struct content *content, size_t offset, size_t size, struct buf *scratch);

/* Whether the handle shows one decimal number, and else only white space. */
bool content_is_number(const struct content *content);

/* All that the handle shows; ret_bytes is emptied first. Reading this way has no effect. */
void content_copy(const struct content *content, struct buf *ret_bytes);
/*
 * The same if something is uncommitted. The old value is left out of an append, and where the
 * handle may not read it.
 */
void content_copy_uncommitted(const struct content *content, struct buf *ret_bytes);

/* ---- writing: 0, -EFBIG, -EAGAIN (commit first: see draft.h), or -broken ---- */

int content_write(struct content *content, size_t offset, struct bytes bytes);
int content_append(struct content *content, struct bytes bytes);
int content_truncate(struct content *content, size_t size);
int content_extend(struct content *content, size_t size);
/*
 * A write was refused with a positive errno. The others are no value without it, so nothing is
 * committed, not even a truncation by open(2). That does not apply to O_SYNC, nor to
 * appends without a truncation.
 */
void content_refuse(struct content *content, int error);

/* ---- committing ---- */

/* The size of the value after all commits, if the server's value has stored_size now. */
size_t content_size_over(const struct content *content, size_t stored_size);
/* The version with which the next commit will compare; NULL if none, or not known yet. */
const struct value *content_compared_base(const struct content *content);

/* Whether nothing is uncommitted, not even a truncation by open(2). */
bool content_is_clean(const struct content *content);

/* Freeze the draft, which may be empty (a new file without data). No commit may be under way. */
void content_commit_begin(struct content *content);

/* The value to send, laid over newest (NULL: nothing) if the rule says so. 0 or -EFBIG. */
int content_commit_value(const struct content *content, const struct value *newest,
			 struct buf *ret_bytes);

/* The commit under way compares with base after all: it was to create a file that is there. */
void content_commit_compares(struct content *content, struct value *base);

/* The commit succeeded: committed is the new base, and gets a reference; NULL: not known. */
void content_commit_done(struct content *content, struct value *committed);

/* The commit failed with a positive errno: all that is uncommitted is lost. */
void content_commit_failed(struct content *content, int error);

/* Drop what is uncommitted: the file was unlinked, or nobody uses the handle. */
void content_discard(struct content *content);
/* The same, except for the commit under way. */
void content_discard_draft(struct content *content);

/* Heap bytes of what is uncommitted, and at least the size of the value that it will be. */
size_t content_memory(const struct content *content);

void content_check(const struct content *content);

#endif
