#ifndef ZK_DIGEST_H
#define ZK_DIGEST_H

#include <openssl/evp.h>

#include "src/base/buf.h"
#include "src/base/bytes.h"

/*
 * Append the identity that the scheme "digest" derives from the login "user:password", which is
 * user ":" base64(hash(login)). False: OpenSSL lacks the algorithm.
 */
bool zk_digest_append(struct buf *id, struct bytes login, const EVP_MD *algorithm);

#endif
