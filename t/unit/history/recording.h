#ifndef T_UNIT_HISTORY_RECORDING_H
#define T_UNIT_HISTORY_RECORDING_H

#include "replica/history/undo_log_life.h"
#include "replica/tree/apply.h"
#include "src/base/blob.h"

/*
 * A tree with its history, and a store in memory. The test's thread is both the loop and a reader:
 * a reader's question is answered at once.
 */
struct recording {
	char *dir;
	struct undo_log_options options; /* They take effect at the next start. */
	struct undo_log *undo_log;
	struct undo_log_reader *reader;
	struct tree *tree;
	struct apply apply;
	struct error why;
	msec_t time_ms;          /* of the next transaction */
	session_id_t session_id; /* likewise */
	const char *author;      /* The next transaction names it, unless it is NULL. */
	zxid_t author_zxid;      /* Otherwise it points to this one, unless that is 0. */

	struct tree *stored; /* as of the last checkpoint */
	struct blob **log;   /* the transactions since then */
	size_t log_count;
	size_t log_capacity;
};

/* cmocka's setup and teardown. The recording is not started yet. */
int recording_setup(void **state);
int recording_teardown(void **state);

/* Load the stored tree and replay the log, as a server does. */
void recording_start(struct recording *recording);
void recording_stop(struct recording *recording);
void recording_write_out(struct recording *recording);
/* The server misses the transactions between these two calls, and gets their result by a SNAP. */
void recording_fall_behind(struct recording *recording);
void recording_catch_up(struct recording *recording);

/* Each returns the transaction's zxid. */
zxid_t recording_apply(struct recording *recording, struct txn_record record);
zxid_t recording_create(struct recording *recording, const char *path, struct bytes data);
zxid_t recording_set(struct recording *recording, const char *path, struct bytes data);
zxid_t recording_delete(struct recording *recording, const char *path);

enum { EDIT_COUNT = 50, EDITED_SIZE = 4000 };

/* Create /a, and edit it EDIT_COUNT times. Version n has the zxid that is returned, plus n. */
zxid_t recording_write_edits(struct recording *recording);
/* Return the value of that version, which is valid until the next call. */
const char *recording_edited_text(int version);

/* An ACL of about that size, in memory, which differs with the letter. */
struct zk_acls recording_long_acls(char letter, size_t size, struct buf *memory);

struct undo_log_span recording_span(struct recording *recording);
/* The files, oldest first; NULL after the last. The caller frees the path. */
char *recording_file(const struct recording *recording, size_t index);
bool recording_files_contain(const struct recording *recording, const char *text);

#endif
