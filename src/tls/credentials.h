#ifndef TLS_CREDENTIALS_H
#define TLS_CREDENTIALS_H

#include <openssl/evp.h>
#include <openssl/x509.h>

#include "src/base/error.h"

/*
 * What a key store or a trust store has in it. The content tells what a file is, not its name:
 *
 *	PEM	a private key, certificates, revocation lists, in any order
 *	PKCS12	a private key, certificates (tls/pkcs12.h)
 *	JKS	Java's own, as PKCS12 (tls/jks.h); its other one, JCEKS, is refused
 */
struct credentials {
	EVP_PKEY *key;                 /* NULL: there is none */
	STACK_OF(X509) * certificates; /* the key's first */
	STACK_OF(X509) * trusted;      /* those of them that a trust store vouches for; borrowed */
	STACK_OF(X509_CRL) * revoked;
	bool trusts_key_chain; /* a PKCS12 file with a key names no trusted entries, so all are */
};

enum { CREDENTIALS_SIZE_MAX = 64 << 20, CREDENTIALS_FETCH_S = 5 };

/* password may be NULL. 0, or -EINVAL with a sentence. */
int credentials_read(struct credentials *ret_credentials, const char *file, const char *password,
		     struct error *ret_error);
void credentials_release(struct credentials *credentials);

/* For the readers of the formats. credentials_add takes the certificate over. */
void credentials_init(struct credentials *credentials);
void credentials_add(struct credentials *credentials, X509 *certificate, bool is_trusted);
void credentials_trust_all(struct credentials *credentials);

/* The first revocation list of a file, PEM or not; NULL: it has none. */
X509_CRL *credentials_read_crl(const char *file);
/* The list at a URL; blocks for up to CREDENTIALS_FETCH_S, in whatever thread. */
X509_CRL *credentials_fetch_crl(const char *url);

/* A file that has a password alone, perhaps with a line's end behind it. As above. */
int credentials_read_password(const char *file, char **ret_password, struct error *ret_error);

#endif
