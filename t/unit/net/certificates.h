#ifndef UNIT_CERTIFICATES_H
#define UNIT_CERTIFICATES_H

#include <openssl/evp.h>
#include <openssl/x509.h>

/*
 * Certificates as tests need them, signed by an authority of their own. Their files are in a
 * directory that goes with them: ca.pem, and NAME.pem with a key and its certificate.
 */
struct certificates {
	char dir[32];
	EVP_PKEY *key;
	X509 *authority;
	long serial;
};

/* What is different from a good one, for a server or a client at 127.0.0.1 or localhost. */
struct certificate_wish {
	const char *subject; /* "CN=x,O=y" in the certificate's own order; NULL: CN=NAME */
	const char *hosts;   /* "DNS:a,IP:b"; "": none */
	const char *points;  /* distribution points of its revocation list: "URI:..." */
	int from_days;       /* from now; 0: since yesterday */
	int to_days;         /* 0: for a week */
};

void certificates_init(struct certificates *certificates);
void certificates_release(struct certificates *certificates);

/* "DIR/NAME", which the caller frees. */
char *certificates_path(const struct certificates *certificates, const char *name);

/* wish may be NULL. Returns the certificate's number. */
long certificates_issue(struct certificates *certificates, const char *name,
			const struct certificate_wish *wish);
/* NAME.p12 with what is in NAME.pem. */
void certificates_pack(struct certificates *certificates, const char *name, const char *password);
/* The authority's list of revoked numbers, 0 behind the last, as PEM behind what the file has. */
void certificates_revoke(struct certificates *certificates, const char *file, const long *serials,
			 int to_days);

#endif
