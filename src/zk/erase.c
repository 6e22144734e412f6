#include "src/zk/erase.h"

#include <openssl/evp.h>
#include <stdlib.h>
#include <string.h>

#include "src/base/mem.h"

bool zk_erase_make_proof(struct bytes key, const char *client_end, const char *server_end,
			 struct zk_erase_proof *ret_proof)
{
	bool is_made;
	char *ends;

	if (bytes_size(key) != sizeof(struct zk_erase_key) ||
	    !bytes_begins_with(key, bytes_of_text(ZK_ERASE_KEY_LABEL)))
		return false;
	ends = mem_printf("%s %s", client_end, server_end);
	is_made = EVP_Q_mac(NULL, "HMAC", NULL, "SHA256", NULL, key.data, bytes_size(key),
			    (const uint8_t *)ends, strlen(ends), ret_proof->bytes,
			    sizeof(ret_proof->bytes), NULL);
	free(ends);
	return is_made;
}

bool zk_erase_proof_equals(const struct zk_erase_proof *right, struct bytes given)
{
	return bytes_size(given) == sizeof(right->bytes) &&
	       CRYPTO_memcmp(right->bytes, given.data, sizeof(right->bytes)) == 0;
}

void zk_request_erase_owner(struct zk_request *request, struct bytes proof)
{
	zk_request_get_data(request, bytes_of_text(ZK_ERASE_OWNER_PATH), false);
	jute_write_buffer(&request->frame, proof);
}
