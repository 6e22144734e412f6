#ifndef SERVER_AUTHOR_H
#define SERVER_AUTHOR_H

#include "replica/tree/prep.h"

/*
 * The authors of transactions. Only the leader knows the ids of every client that writes, so it
 * names them in the transaction's trailer (replica/tree/txn.h), from which every member learns
 * them. It does so at a session's first write, after a change of its ids or of its caller
 * (src/zk/caller.h), and once a minute for a member whose history began in between. Other
 * transactions point back to that one.
 *
 * An author is the client's address, a space, and its ids: "10.0.0.7 digest:alice,sasl:app". It
 * has user names and never a hash.
 */
enum { AUTHOR_SIZE_MAX = 1024 };

/* The authors that a leader has named recently, in a table of a fixed size. */
struct authors;

struct authors *authors_new(const struct auth_rules *rules); /* The rules are borrowed. */
void authors_free(struct authors *authors);

/* Append the trailer to the request's transaction, if it may change a znode and stays in size_max.
 */
void authors_sign(struct authors *authors, const struct prep_request *request, size_t size_max,
		  struct buf *txn);

/* Append the ids as an author has them, until the buffer is full. */
void author_append_ids(const struct auth_rules *rules, const struct auth_ids *ids,
		       struct buf *text);

/* Both parts are empty if the author is. */
void author_split(struct bytes author, struct bytes *ret_address, struct bytes *ret_ids);

#endif
