#ifndef TLS_RESPONDERS_H
#define TLS_RESPONDERS_H

#include <openssl/x509.h>
#include <stdbool.h>

/*
 * What an authority answers when it is asked about one certificate (OCSP, RFC 6960), at the URL
 * that the certificate has for that (authority information access).
 *
 * It is asked when a certificate is seen first, and anew when the answer is RESPONDERS_AGE_S old;
 * meanwhile that counts on, until its time is over. The questions are taken to the responder by
 * somebody else:
 *
 *	ask(question, data)	... question_take(question) in any thread, then
 *	responders_take(responders, question)
 */
struct responders;
struct question;

enum {
	RESPONDERS_ANSWERS_MAX = 4096, /* the certificates that were asked about first are forgotten
					*/
	RESPONDERS_AGE_S = 300,
	RESPONDERS_RETRY_S = 5, /* between two tries */
	QUESTION_TIME_S = 5,
};

enum verdict {
	VERDICT_NONE,    /* nobody is to be asked, or has answered: lists may tell */
	VERDICT_AWAITED, /* the first answer is on its way */
	VERDICT_GOOD,
	VERDICT_REVOKED,
};

typedef void responders_ask(struct question *question, void *data);

struct responders *responders_new(responders_ask *ask, void *data);
void responders_free(struct responders *responders); /* takes NULL */

/* The issuer's key must have signed the certificate. */
enum verdict responders_judge(struct responders *responders, X509 *certificate, X509 *issuer);

/* Blocks for up to QUESTION_TIME_S. */
void question_take(struct question *question);
const char *question_url(const struct question *question);
/* The question is given back: it is gone. False: it has no answer that counts. */
bool responders_take(struct responders *responders, struct question *question);

#endif
