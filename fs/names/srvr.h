#ifndef FS_SRVR_H
#define FS_SRVR_H

#include <stdbool.h>
#include <stdint.h>

#include "src/io/loop.h"

/*
 * The mode of the session's server: its part in the ensemble. No request of a
 * session asks for that, but every ZooKeeper server answers the four-letter word
 * srvr, on a connection of its own, with a line like "Mode: follower".
 *
 * The mode is "unknown" if no answer comes within SRVR_DEADLINE_MS, if it has no
 * such line (srvr is not on the server's whitelist, or it serves nobody), or if
 * it names no mode of ZooKeeper's.
 *
 *	srvr_ask ---> on_answer, once, never from within srvr_ask
 *	    \-------> srvr_forget: on_answer is not called
 */
struct srvr;
struct tls_context;

enum {
	SRVR_DEADLINE_MS = 500,
	/* An answer has some 300 bytes: the version, counters, and the mode. */
	SRVR_ANSWER_SIZE_MAX = 4096,
};

/* The callback may call all functions of this header. */
typedef void srvr_on_answer(void *data);

/* tls: for its connections, or NULL. */
struct srvr *srvr_new(struct loop *loop, struct tls_context *tls, srvr_on_answer *on_answer,
		      void *data);
void srvr_free(struct srvr *srvr); /* NULL is ignored */

/* Begin to ask that server. A question under way is given up; the last answer stays for now. */
void srvr_ask(struct srvr *srvr, const char *host, uint16_t port);
bool srvr_is_asking(const struct srvr *srvr);

/* There is no server: give up the question, and make the mode unknown. */
void srvr_forget(struct srvr *srvr);

/* "leader", "follower", "observer", "standalone", "read-only" or "unknown"; static. */
const char *srvr_mode(const struct srvr *srvr);
/* The age of the last answer; INT64_MAX if there was none since srvr_forget. */
msec_t srvr_age_ms(const struct srvr *srvr);

#endif
