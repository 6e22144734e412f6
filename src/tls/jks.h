#ifndef TLS_JKS_H
#define TLS_JKS_H

#include "src/base/bytes.h"
#include "src/base/error.h"
#include "src/tls/credentials.h"

/*
 * Java's own key store, JKS, as its keytool made them before Java 9, and as most of the
 * files are that ssl.keyStore.location names.
 *
 * All numbers are big-endian. A text has its size before it, in 2 bytes; a blob, in 4.
 *
 *	4  0xfeedfeed
 *	4  version, 1 or 2
 *	4  how many entries
 *	for each
 *		4  1: a private key with its certificates, 2: a certificate that is trusted
 *		   alias, a text
 *		8  when it came
 *		   for a key: a PKCS #8 EncryptedPrivateKeyInfo, a blob; 4: how many certificates
 *		   the certificates: version 2 has a type, a text, before each; and a blob
 *	20 SHA-1 of the password in UTF-16, "Mighty Aphrodite", and all before
 *
 * A key is encrypted by SHA-1 of the password and 20 bytes of salt, which come first; SHA-1 of the
 * password and of the key comes last.
 */
bool jks_is_one(struct bytes content);

/*
 * Adds to the lists of `credentials`, and sets its key to the first key. Only entries of type 2 are
 * trusted. Without a password, as in Java, the digest is not checked and no key is read. 0, or
 * -EINVAL: ret_error ends a sentence, and `credentials` may be partly filled.
 */
int jks_read(struct bytes content, const char *password, struct credentials *credentials,
	     struct error *ret_error);

#endif
