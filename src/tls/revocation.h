#ifndef TLS_REVOCATION_H
#define TLS_REVOCATION_H

#include <openssl/x509.h>
#include <time.h>

#include "src/tls/responders.h"

/*
 * Certificates that their authority has taken back. What a chain begins with is trusted as it is;
 * for each of the others there must be a list that is valid now, and leaves it out.
 *
 * Lists are in the trust store, or at a certificate's distribution points, which are used only
 * after the certificate's signature is verified. A list at a URL is fetched when it is first
 * needed, and its certificates are refused until it arrives. It is fetched again before it gets old
 * (freshness.h). A list in a file is also read again when the file changes: at once if the file is
 * small, and like a list at a URL if it is large.
 *
 * With responders (tls/responders.h) these are asked first: lists count for a certificate that
 * they say nothing of.
 */
struct revocation;

enum {
	REVOCATION_PLACES_MAX = 1024,
	REVOCATION_SMALL_FILE_SIZE = 128 << 10, /* a few milliseconds of parsing */
};

/* Begin to fetch the list at that URL: revocation_take follows, later. */
typedef void revocation_fetch(const char *url, void *data);

/* An old list from that URL was used. */
typedef void revocation_warn(const char *url, time_t age_s, void *data);

/* Without fetch, only files are used, and all are read at once. Responders are the caller's, or
 * NULL. */
struct revocation *revocation_new(revocation_fetch *fetch, revocation_warn *warn,
				  struct responders *responders, void *data);
void revocation_free(struct revocation *revocation); /* takes NULL */

/* The store goes by it, and must not outlive it. */
void revocation_check_with(struct revocation *revocation, X509_STORE *store);

/*
 * For the store's callback, where OpenSSL lacks a list: has a responder said that the certificate
 * is good? If it was taken back, that is the error from now on.
 */
bool revocation_is_good(X509_STORE_CTX *verification);

/* Fetches the lists that are due again. Call it by a timer. */
void revocation_refresh(struct revocation *revocation, time_t now_s);

/* The list at an http: or file: URL, or NULL. It blocks, and may run on any thread. */
X509_CRL *revocation_load(const char *url);

/* Takes the list over. NULL: it could not be fetched. */
void revocation_take(struct revocation *revocation, const char *url, X509_CRL *list);

#endif
