#ifndef TLS_SUITES_H
#define TLS_SUITES_H

#include <openssl/ssl.h>

#include "src/base/error.h"

/* The versions of TLS and the cipher suites that a context offers. */

/* Both lists are as in struct tls_options, and may be NULL. 0, or -EINVAL. */
int suites_set(SSL_CTX *ssl, const char *protocols, const char *suites, struct error *ret_error);

/*
 * Can any client complete a handshake with this server? That depends on versions, suites, the kind
 * of key and OpenSSL's security level together, so this tries one in memory. 0, or -EINVAL.
 */
int suites_try_server(SSL_CTX *server, struct error *ret_error);

#endif
