#ifndef TLS_REVOCATION_H
#define TLS_REVOCATION_H

#include <openssl/x509.h>
#include <stdbool.h>

#include "src/tls/responders.h"

/*
 * Certificates that their authority has taken back. What a chain begins with is trusted as it is;
 * for each of the others there must be a list that is valid now, and leaves it out.
 *
 * Lists are in the trust store, or where a certificate says (its distribution points), once it is
 * sure that an authority has signed that: in a file, which is read each time, or at a URL. What is
 * at a URL is asked for when it is needed first; until it is there, its certificates are refused,
 * and who shows one tries again. It is asked for anew, and used on meanwhile, when it is
 * REVOCATION_AGE_S old or its time is over.
 *
 * With responders (tls/responders.h) these are asked first: lists count for a certificate that
 * they say nothing of.
 */
struct revocation;

enum {
	REVOCATION_PLACES_MAX = 64,
	REVOCATION_AGE_S = 300,
	REVOCATION_RETRY_S = 5, /* between two tries */
};

/* Begin to fetch the list at that URL: revocation_take follows, later. */
typedef void revocation_fetch(const char *url, void *data);

/* fetch may be NULL: then URLs are passed over. Responders are the caller's, or NULL. */
struct revocation *revocation_new(revocation_fetch *fetch, struct responders *responders,
				  void *data);
void revocation_free(struct revocation *revocation); /* takes NULL */

/* The store goes by it, and must not outlive it. */
void revocation_check_with(struct revocation *revocation, X509_STORE *store);

/*
 * For the store's callback, where OpenSSL lacks a list: has a responder said that the certificate
 * is good? If it was taken back, that is the error from now on.
 */
bool revocation_is_good(X509_STORE_CTX *verification);

/* Takes the list over. NULL: it could not be had; the next who needs it asks again. */
void revocation_take(struct revocation *revocation, const char *url, X509_CRL *list);

#endif
