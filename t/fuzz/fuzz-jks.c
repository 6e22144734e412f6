#include <openssl/sha.h>
#include <stdlib.h>
#include <string.h>

#include "src/base/assert.h"
#include "src/base/mem.h"
#include "src/tls/jks.h"
#include "src/tls/pkcs12.h"
#include "t/fuzz/fuzz.h"

/*
 * Key stores, JKS and PKCS12. Claim: a refusal has a reason; no more certificates are trusted than
 * the store has; JKS yields no key without a password.
 */

/* "secret" and what else comes before the content. */
static const uint8_t salt[] = "\0s\0e\0c\0r\0e\0tMighty Aphrodite";

/* Makes the digest at the end the right one, or nothing behind it would ever be reached. */
static void seal(uint8_t *content, size_t size)
{
	size_t salt_size = sizeof(salt) - 1;
	uint8_t *all = mem_alloc(salt_size + size);

	memcpy(all, salt, salt_size);
	memcpy(all + salt_size, content, size);
	(void)SHA1(all, salt_size + size, content + size); /* returns where that is */
	free(all);
}

static void read_one(struct bytes content, const char *password)
{
	bool is_pkcs12 = bytes_size(content) > 0 && *(const uint8_t *)content.data == 0x30;
	struct credentials credentials;
	struct error why = {""};
	bool is_good;

	credentials_init(&credentials);
	is_good = (is_pkcs12 ? pkcs12_read : jks_read)(content, password, &credentials, &why) == 0;
	ASSERT(is_good || *why.text);
	ASSERT(is_pkcs12 || password || !credentials.key);
	ASSERT(sk_X509_num(credentials.trusted) <= sk_X509_num(credentials.certificates));
	credentials_release(&credentials);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	uint8_t *content = mem_alloc(size + SHA_DIGEST_LENGTH);

	memcpy(content, data, size);
	read_one(bytes_of(content, size), "secret");
	read_one(bytes_of(content, size), NULL);
	if (size >= SHA_DIGEST_LENGTH)
		size -= SHA_DIGEST_LENGTH;
	seal(content, size);
	read_one(bytes_of(content, size + SHA_DIGEST_LENGTH), "secret");
	free(content);
	return 0;
}
