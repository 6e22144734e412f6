#include "src/zk/base64.h"

#include <errno.h>
#include <openssl/evp.h>
#include <stdlib.h>
#include <string.h>

#include "src/base/mem.h"

/* EVP_DecodeBlock needs the padding, takes '=' anywhere, and counts the padding in its result. */
int base64_decode(struct buf *value, const char *text)
{
	size_t count = strspn(text, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
				    "0123456789+/");
	size_t padding = (4 - count % 4) % 4, given = strspn(text + count, "=");
	uint8_t *decoded;
	char *padded;

	if (text[count + given] || padding == 3 || (given != 0 && given != padding) ||
	    count > INT32_MAX / 2)
		return -EINVAL;
	padded = mem_printf("%s==", text);
	decoded = mem_alloc(count + padding);
	/* The text is valid. */
	(void)EVP_DecodeBlock(decoded, (const uint8_t *)padded, (int)(count + padding));
	buf_append(value, decoded, count * 3 / 4);
	free(padded);
	free(decoded);
	return 0;
}
