#ifndef ZK_CALLER_H
#define ZK_CALLER_H

#include "src/base/buf.h"
#include "src/base/bytes.h"

/*
 * The caller of a write is the host, the local user and the program that have caused it. This
 * extension of zkfsd records it in the history, beside the proven address and ids (past.h). It is
 * only the client's claim, and decides nothing.
 *
 * A caller has one form in requests, transactions and the history: three words, separated by single
 * spaces, as in "web1 alice vi". A word is empty if it is unknown. It has only letters, digits and
 * "%+-._@$", and other bytes are written as %XX. So it can be printed as it is, and cannot pose as
 * an id. A leader ignores any other text.
 *
 *	after the record of a write	the caller, byte size, "zkcaller"
 *
 * Learners forward these bytes unread, and the leader of release 1.3.0 ignores them. A client
 * leaves them out if the frame would exceed the server's jute.maxbuffer.
 *
 * Detection. A server offers ZK_FEATURE_CALLER only under a leader that is a zkfsd, so Apache's
 * servers never get a caller. The first write of a session need not wait for the flags (keeper.h):
 *
 *	the password of a new session	ZK_CALLER_QUESTION; all servers ignore that field
 *	after the connect response	int jute.maxbuffer, if the server offers the feature
 *
 * A session that resumes has a real password, so it reads the flags.
 */
#define ZK_CALLER_SHELL    "zkcli"
#define ZK_CALLER_QUESTION "zkfs-has-caller?"

enum { ZK_CALLER_WORD_SIZE_MAX = 64, ZK_CALLER_SIZE_MAX = 3 * ZK_CALLER_WORD_SIZE_MAX + 2 };

/* Append the caller of these names. They are escaped, and cut if they are too long. */
void zk_caller_format(struct buf *caller, const char *host, const char *user, const char *program);
/* Return false, and three empty words, if the text is no caller. */
bool zk_caller_split(struct bytes caller, struct bytes *ret_host, struct bytes *ret_user,
		     struct bytes *ret_program);

/* Append it to the record of a write. That takes ZK_CALLER_TAIL_SIZE bytes more than its text. */
void zk_caller_write(struct buf *frame, struct bytes caller);
enum { ZK_CALLER_TAIL_SIZE = 9 };
/* Return the caller at the end of a write's body. It is empty unless there is a well-formed one. */
struct bytes zk_caller_read(struct bytes body);

#endif
