#include "src/tls/pkcs12.h"

#include <errno.h>
#include <openssl/pkcs12.h>
#include <openssl/provider.h>
#include <string.h>

#include "src/base/assert.h"

#define TRUSTED_KEY_USAGE "2.16.840.1.113894.746875.1.1"

enum { OID_SIZE = 64, NESTING_MAX = 8 };

struct reader {
	const char *password; /* NULL differs from "" in the older encryption schemes */
	struct credentials *credentials;
	bool has_java_key;
};

static bool is_trusted_entry(const PKCS12_SAFEBAG *bag)
{
	const STACK_OF(X509_ATTRIBUTE) *attributes = PKCS12_SAFEBAG_get0_attrs(bag);
	char oid[OID_SIZE];

	for (int i = 0; i < sk_X509_ATTRIBUTE_num(attributes); i++) {
		X509_ATTRIBUTE *attribute = sk_X509_ATTRIBUTE_value(attributes, i);

		if (OBJ_obj2txt(oid, sizeof(oid), X509_ATTRIBUTE_get0_object(attribute), 1) > 0 &&
		    strcmp(oid, TRUSTED_KEY_USAGE) == 0)
			return true;
	}
	return false;
}

/* Java stores an entry's creation time as its key ID; other tools store a hash or a number. */
static bool has_java_key_id(const PKCS12_SAFEBAG *bag)
{
	static const char prefix[] = "Time ";
	const ASN1_TYPE *id = PKCS12_SAFEBAG_get0_attr(bag, NID_localKeyID);

	return id && id->type == V_ASN1_OCTET_STRING &&
	       ASN1_STRING_length(id->value.octet_string) >= (int)strlen(prefix) &&
	       memcmp(ASN1_STRING_get0_data(id->value.octet_string), prefix, strlen(prefix)) == 0;
}

static bool take_key(struct reader *reader, const PKCS12_SAFEBAG *bag)
{
	const PKCS8_PRIV_KEY_INFO *plain = PKCS12_SAFEBAG_get0_p8inf(bag);
	PKCS8_PRIV_KEY_INFO *decrypted = NULL;

	reader->has_java_key = reader->has_java_key || has_java_key_id(bag);
	if (reader->credentials->key)
		return true;
	if (!plain)
		plain = decrypted = PKCS12_decrypt_skey(bag, reader->password, -1);
	if (plain)
		reader->credentials->key = EVP_PKCS82PKEY(plain);
	PKCS8_PRIV_KEY_INFO_free(decrypted);
	return reader->credentials->key;
}

static bool take_certificate(struct reader *reader, const PKCS12_SAFEBAG *bag)
{
	X509 *certificate;

	if (PKCS12_SAFEBAG_get_bag_nid(bag) != NID_x509Certificate)
		return true;
	certificate = PKCS12_SAFEBAG_get1_cert(bag);
	if (certificate)
		credentials_add(reader->credentials, certificate, is_trusted_entry(bag));
	return certificate;
}

/* NOLINTNEXTLINE(misc-no-recursion): NESTING_MAX bounds it. */
static bool take_bags(struct reader *reader, const STACK_OF(PKCS12_SAFEBAG) * bags, int depth)
{
	bool is_good = bags && depth <= NESTING_MAX;

	for (int i = 0; is_good && i < sk_PKCS12_SAFEBAG_num(bags); i++) {
		const PKCS12_SAFEBAG *bag = sk_PKCS12_SAFEBAG_value(bags, i);
		int type = PKCS12_SAFEBAG_get_nid(bag);

		if (type == NID_keyBag || type == NID_pkcs8ShroudedKeyBag)
			is_good = take_key(reader, bag);
		else if (type == NID_certBag)
			is_good = take_certificate(reader, bag);
		else if (type == NID_safeContentsBag)
			is_good = take_bags(reader, PKCS12_SAFEBAG_get0_safes(bag), depth + 1);
	}
	return is_good;
}

static bool take_safe(struct reader *reader, PKCS7 *safe)
{
	STACK_OF(PKCS12_SAFEBAG) * bags;
	bool is_good;

	if (PKCS7_type_is_data(safe))
		bags = PKCS12_unpack_p7data(safe);
	else if (PKCS7_type_is_encrypted(safe))
		bags = PKCS12_unpack_p7encdata(safe, reader->password, -1);
	else
		return true;
	is_good = take_bags(reader, bags, 0);
	sk_PKCS12_SAFEBAG_pop_free(bags, PKCS12_SAFEBAG_free);
	return is_good;
}

static bool take_safes(struct reader *reader, const PKCS12 *archive)
{
	STACK_OF(PKCS7) *safes = PKCS12_unpack_authsafes(archive);
	bool is_good = safes;

	for (int i = 0; is_good && i < sk_PKCS7_num(safes); i++)
		is_good = take_safe(reader, sk_PKCS7_value(safes, i));
	sk_PKCS7_pop_free(safes, PKCS7_free);
	return is_good;
}

/* Java 8 and OpenSSL 1 encrypt with RC2, which OpenSSL 3 has only in its legacy provider. */
static bool take_safes_again(struct reader *reader, const PKCS12 *archive)
{
	static OSSL_PROVIDER *_Atomic legacy; /* stays loaded until the process ends */

	if (!legacy)
		legacy = OSSL_PROVIDER_try_load(NULL, "legacy", 1);
	if (!legacy)
		return false;
	credentials_release(reader->credentials);
	credentials_init(reader->credentials);
	return take_safes(reader, archive);
}

static bool check_password(struct reader *reader, PKCS12 *archive)
{
	if (!PKCS12_mac_present(archive) || PKCS12_verify_mac(archive, reader->password, -1))
		return true;
	if (*reader->password)
		return false;
	reader->password = NULL;
	return PKCS12_verify_mac(archive, NULL, 0);
}

static void put_own_first(struct credentials *credentials)
{
	STACK_OF(X509) *all = credentials->certificates;

	for (int i = 0; credentials->key && i < sk_X509_num(all); i++) {
		if (X509_check_private_key(sk_X509_value(all, i), credentials->key)) {
			ASSERT(sk_X509_unshift(all, sk_X509_delete(all, i)));
			return;
		}
	}
}

int pkcs12_read(struct bytes content, const char *password, struct credentials *credentials,
		struct error *ret_error)
{
	struct reader reader = {.password = password ? password : "", .credentials = credentials};
	const uint8_t *at = content.data;
	PKCS12 *archive = d2i_PKCS12(NULL, &at, (long)bytes_size(content));
	bool is_good;

	if (!archive)
		return error_set(ret_error, -EINVAL, "is neither PEM nor PKCS12");
	is_good = check_password(&reader, archive) &&
		  (take_safes(&reader, archive) || take_safes_again(&reader, archive));
	PKCS12_free(archive);
	if (!is_good)
		return error_set(ret_error, -EINVAL, "is damaged, or the password is wrong");
	put_own_first(credentials);
	if (sk_X509_num(credentials->trusted) == 0 && !reader.has_java_key) {
		credentials_trust_all(credentials);
		credentials->trusts_key_chain = credentials->key;
	}
	return 0;
}
