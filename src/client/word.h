#ifndef CLIENT_WORD_H
#define CLIENT_WORD_H

#include <stdint.h>

#include "src/base/buf.h"
#include "src/base/error.h"
#include "src/io/loop.h"

/*
 * A client of the four-letter words. It sends one word on a connection of its own, and reads the
 * answer until the server closes the connection.
 */
struct word_query;
struct tls_context;

struct word_request {
	const char *host;
	uint16_t port;
	const char *word;        /* "srvr"; up to four more characters may follow */
	struct tls_context *tls; /* or NULL */
	msec_t timeout_ms;       /* for everything: look-up, connection, TLS and answer */
};

/*
 * error is 0 if the server answered and closed the connection. Otherwise why explains it:
 * -ECONNREFUSED, -ETIMEDOUT, -EPROTO (TLS), -ECONNRESET (closed without an answer), -EMSGSIZE (the
 * answer exceeds the maximum of its buffer) and so on. What did arrive is in the buffer.
 */
typedef void word_on_answer(int error, const struct error *why, void *data);

/*
 * Appends to answer, which must live as long as the query. on_answer is called once, never from
 * within word_ask, and the query is gone by then.
 */
struct word_query *word_ask(struct loop *loop, const struct word_request *request,
			    struct buf *answer, word_on_answer *on_answer, void *data);
void word_cancel(struct word_query *query); /* on_answer is not called. NULL is ignored */

/* The same for a program without a loop: blocks, and returns the error. */
int word_ask_and_wait(const struct word_request *request, struct buf *answer,
		      struct error *ret_error);

/* From an answer to srvr: "leader", "follower", "observer", "standalone", "read-only" or NULL. */
const char *word_srvr_mode(struct bytes answer);

#endif
