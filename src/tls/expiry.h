#ifndef TLS_EXPIRY_H
#define TLS_EXPIRY_H

#include <openssl/x509.h>
#include <time.h>

/* When the own certificate stops working. */
enum { EXPIRY_NOTICE_S = 14 * 24 * 3600 };

/* Unix time; 0 for NULL or a malformed time. */
time_t expiry_seconds(const ASN1_TIME *at);

/*
 * The certificate that expires first on the path from `own` through its issuers among `others`.
 * Of several certificates of one issuer, the path takes the one that expires last. Borrowed.
 */
X509 *expiry_find_first(X509 *own, const STACK_OF(X509) * others);

/* NULL while more than EXPIRY_NOTICE_S remain; otherwise a sentence that the caller frees. */
char *expiry_warning(const X509 *certificate, const char *key_store, time_t now_s);

#endif
