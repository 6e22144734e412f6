#ifndef SASL_EXCHANGE_H
#define SASL_EXCHANGE_H

#include "src/base/bytes.h"
#include "src/sasl/login.h"

/*
 * A SASL exchange: token by token, one side shows to the other who it is. Cyrus SASL does it.
 *
 *	exchange = exchange_accept(login);
 *	while ((outcome = exchange_step(exchange, token, &answer)) == EXCHANGE_GOES_ON)
 *		... send the answer, receive the next token
 *	exchange_free(exchange);
 *
 * The one that accepts takes the first token, which is empty where the mechanism has it begin.
 * A step of GSSAPI for the one that connects may ask a KDC, and so take long; all others are short.
 * Each mechanism has few steps, so that no exchange goes on for ever.
 */
struct exchange;

enum exchange_outcome {
	EXCHANGE_GOES_ON,
	EXCHANGE_DONE,   /* the answer, if it is not null, is the last token */
	EXCHANGE_FAILED, /* for good */
};

/* Is the login's mechanism installed? Without it every first step fails. */
bool exchange_is_possible(struct login *login);

struct exchange *exchange_accept(struct login *login);
/* GSSAPI: with service/host. DIGEST-MD5 has its names from the login. */
struct exchange *exchange_connect(struct login *login, const char *service, const char *host);
void exchange_free(struct exchange *exchange); /* takes NULL */

/* The answer is valid until the next call, and may be null. */
enum exchange_outcome exchange_step(struct exchange *exchange, struct bytes token,
				    struct bytes *ret_answer);

/* DONE, who accepts: the other's name; of GSSAPI the whole principal. */
const char *exchange_peer(const struct exchange *exchange);
/* FAILED: why, without any secret. */
const char *exchange_error(const struct exchange *exchange);

#endif
