#ifndef SERVER_ANSWER_H
#define SERVER_ANSWER_H

#include <stddef.h>

#include "replica/tree/apply.h"
#include "replica/tree/txn.h"
#include "src/base/buf.h"
#include "src/zk/code.h"

/* The reply to a write, made of its transaction and of what applying that gave. */
struct answer {
	const struct txn *txn;
	const struct apply_outcome *outcomes; /* one, or one for each part of a multi */
	size_t outcome_count;
	/*
	 * The body of a multi's request, or empty. Only the request tells which of its creates are
	 * create2, which are answered with a Stat.
	 */
	struct bytes request;
};

/* For the transaction that apply has applied last. */
struct answer answer_of(const struct txn *txn, const struct apply *apply);

/* These tell what was requested. The transaction of one of Keeper's writes has other types. */
bool answer_is_multi(const struct answer *answer);
int32_t answer_opcode(const struct apply_outcome *outcome);

/* The code in the reply's header. A multi has ZK_OK there, and its errors in the body. */
enum zk_code answer_code(const struct answer *answer);
/* Append what follows the header. */
void answer_write(const struct answer *answer, struct buf *out);

/* Whether the leader refused the request, or a part of it, with that code. */
bool answer_is_refused(const struct txn *txn, enum zk_code code);

#endif
