#include "src/zk/digest.h"

#include <string.h>

bool zk_digest_append(struct buf *id, struct bytes login, const EVP_MD *algorithm)
{
	size_t size = bytes_size(login);
	const char *colon = size > 0 ? memchr(login.data, ':', size) : NULL;
	uint8_t hash[EVP_MAX_MD_SIZE];
	uint8_t base64[(EVP_MAX_MD_SIZE + 2) / 3 * 4 + 1];
	unsigned hash_size;

	if (!EVP_Digest(login.data, size, hash, &hash_size, algorithm, NULL))
		return false;
	buf_append(id, login.data, colon ? (size_t)(colon - (const char *)login.data) : size);
	buf_append(id, ":", 1);
	buf_append(id, base64, (size_t)EVP_EncodeBlock(base64, hash, (int)hash_size));
	return true;
}
