#include <openssl/sha.h>
#include <stdlib.h>
#include <string.h>

#include "src/base/assert.h"
#include "src/base/mem.h"
#include "src/tls/jks.h"
#include "t/fuzz/fuzz.h"

/*
 * Java's key store. Claim: a refusal has a reason, and leaves no key; without a password there is
 * none; what has a key has its certificate first, if there is one.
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
	STACK_OF(X509) *certificates = sk_X509_new_null();
	EVP_PKEY *key = NULL;
	struct error why = {0};
	bool is_good = jks_read(content, password, &key, certificates, &why) == 0;

	ASSERT(is_good || (*why.text && !key));
	ASSERT(password || !key);
	EVP_PKEY_free(key);
	sk_X509_pop_free(certificates, X509_free);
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
