#ifndef TLS_RESPONDERS_H
#define TLS_RESPONDERS_H

#include <openssl/x509.h>
#include <time.h>

/*
 * What an authority answers when it is asked about one certificate (OCSP, RFC 6960), at the URL
 * that the certificate has for that (authority information access).
 *
 * The responder is asked when a certificate is first seen, and again before the answer gets old
 * (freshness.h), until the certificate expires. While the responder fails, the last answer is used
 * until it expires. The caller takes the questions to the responder:
 *
 *	ask(question, data)	... question_take(question) in any thread, then
 *	responders_take(responders, question)
 */
struct responders;
struct ocsp_question;

enum {
	RESPONDERS_ANSWERS_MAX = 4096, /* the certificates that were asked about first are forgotten
					*/
	RESPONDERS_REFRESHES_MAX = 2,  /* at once, so that first questions do not wait for them */
	QUESTION_TIME_S = 5,
};

enum verdict {
	VERDICT_NONE,    /* nobody is to be asked, or has answered: lists may tell */
	VERDICT_AWAITED, /* the first answer is on its way */
	VERDICT_GOOD,
	VERDICT_REVOKED,
};

typedef void responders_ask(struct ocsp_question *question, void *data);
/* An old answer from that URL was used. */
typedef void responders_warn(const char *url, time_t age_s, void *data);

struct responders *responders_new(responders_ask *ask, responders_warn *warn, void *data);
void responders_free(struct responders *responders); /* takes NULL */

/* The issuer's key must have signed the certificate. */
enum verdict responders_judge(struct responders *responders, X509 *certificate, X509 *issuer);

/* Asks again about the certificates that are due. Call it by a timer, and after each answer. */
void responders_refresh(struct responders *responders, time_t now_s);

/* Blocks for up to QUESTION_TIME_S. */
void question_take(struct ocsp_question *question);
const char *question_url(const struct ocsp_question *question);
/* The question is given back: it is gone. False: it has no answer that counts. */
bool responders_take(struct responders *responders, struct ocsp_question *question);

#endif
