#ifndef TLS_PKCS12_H
#define TLS_PKCS12_H

#include "src/base/bytes.h"
#include "src/tls/credentials.h"

/*
 * A PKCS12 store (RFC 7292). OpenSSL's PKCS12_parse drops the attributes that say which
 * certificates are trusted, and it rejects a password for a file without a MAC.
 *
 * Java trusts only certificates with its attribute trustedKeyUsage. Other tools do not write that
 * attribute, so every certificate of a file that shows no sign of Java is trusted, as in PEM.
 */

/*
 * Adds to the lists of `credentials`, and sets its key to the first key. password may be NULL.
 * 0, or -EINVAL: ret_error ends a sentence, and `credentials` may be partly filled.
 */
int pkcs12_read(struct bytes content, const char *password, struct credentials *credentials,
		struct error *ret_error);

#endif
