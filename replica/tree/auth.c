#include "replica/tree/auth.h"

#include <arpa/inet.h>
#include <openssl/evp.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "replica/tree/x500.h"
#include "src/base/assert.h"
#include "src/base/map.h"
#include "src/base/mem.h"
#include "src/base/text.h"
#include "src/base/utf8.h"
#include "src/zk/digest.h"
#include "src/zk/jute.h"

/* ---- ids ---- */

bool auth_ids_next(const struct auth_ids *ids, size_t *at, struct auth_id *ret_id)
{
	const uint8_t *data = ids->encoded.data;
	size_t size = bytes_size(ids->encoded);
	struct jute_reader reader;

	if (*at >= size)
		return false;
	jute_reader_init(&reader, data + *at, size - *at, size);
	ret_id->scheme = jute_read_ustring(&reader);
	ret_id->id = jute_read_ustring(&reader);
	*at = size - jute_left(&reader);
	return !reader.error;
}

void auth_add_id(struct auth *auth, const char *scheme, struct bytes id)
{
	struct auth_ids ids = auth_get_ids(auth);
	size_t size = auth->encoded.size;
	struct auth_id have;

	for (size_t at = 0; auth_ids_next(&ids, &at, &have);)
		if (bytes_equal_text(have.scheme, scheme) && bytes_equal(have.id, id))
			return;
	jute_write_ustring(&auth->encoded, bytes_of_text(scheme));
	jute_write_ustring(&auth->encoded, id);
	if (auth->encoded.error)
		buf_truncate(&auth->encoded, size);
	else
		auth->count++;
}

bool auth_is_full(const struct auth *auth)
{
	return auth->encoded.error != 0;
}

bool auth_names_have(const char *names, struct bytes name)
{
	for (const char *at = names;;) {
		const char *end = at + strcspn(at, ",");
		const char *next = *end ? end + 1 : NULL;

		if (bytes_equal(name, text_trim_bytes(bytes_of(at, (size_t)(end - at)))))
			return true;
		if (!next)
			return false;
		at = next;
	}
}

void auth_init(struct auth *auth, struct bytes address)
{
	buf_init(&auth->encoded, AUTH_SIZE_MAX);
	auth->count = 0;
	auth_add_id(auth, "ip", address);
}

void auth_release(struct auth *auth)
{
	buf_release(&auth->encoded);
}

struct bytes auth_ids_address(const struct auth_ids *ids)
{
	struct auth_id id;

	for (size_t at = 0; auth_ids_next(ids, &at, &id);)
		if (bytes_equal_text(id.scheme, "ip"))
			return id.id;
	return BYTES_NULL;
}

bool auth_is_loopback(const char *address)
{
	return strncmp(address, "127.", 4) == 0 || strcmp(address, "::1") == 0 ||
	       strcmp(address, "0:0:0:0:0:0:0:1") == 0 || strncmp(address, "::ffff:127.", 11) == 0;
}

struct auth_ids auth_get_ids(const struct auth *auth)
{
	return (struct auth_ids){.count = auth->count,
				 .encoded = bytes_of(auth->encoded.data, auth->encoded.size)};
}

/* ---- scheme ip (IPAuthenticationProvider) ---- */

struct ip_prefix {
	uint8_t address[16];
	int size; /* 4 or 16 */
	int bits;
};

/*
 * A number below limit, which is at most 1000; -1 if it isn't one. Integer.parseInt takes a sign,
 * and any zeros before it.
 */
static int read_number(const char **at, const char *end, int limit)
{
	bool is_negative = *at < end && **at == '-';
	const char *begin;
	int number = 0;

	if (*at < end && (**at == '-' || **at == '+'))
		(*at)++;
	for (begin = *at; *at < end && **at >= '0' && **at <= '9'; (*at)++)
		if (number < limit)
			number = number * 10 + (**at - '0');
	return *at > begin && number < limit && !(is_negative && number > 0) ? number : -1;
}

static bool read_ipv4(const char *at, const char *end, struct ip_prefix *prefix)
{
	for (int part = 0; part < 4; part++) {
		int number = read_number(&at, end, 256);

		if (number < 0 || (part < 3 && (at == end || *at++ != '.')))
			return false;
		prefix->address[part] = (uint8_t)number;
	}
	prefix->size = 4;
	return at == end;
}

/* No embedded IPv4, no zone, no brackets: 3.9.4 has a parser of its own that knows none of them. */
static bool read_ipv6(const char *at, const char *end, struct ip_prefix *prefix)
{
	char text[INET6_ADDRSTRLEN];
	size_t size = (size_t)(end - at);

	if (size >= sizeof(text) || memchr(at, '.', size) || memchr(at, '\0', size))
		return false;
	memcpy(text, at, size);
	text[size] = '\0';
	prefix->size = 16;
	return inet_pton(AF_INET6, text, prefix->address) == 1;
}

static bool read_prefix(struct bytes text, struct ip_prefix *prefix)
{
	const char *at = text.data;
	const char *end = at + bytes_size(text);
	const char *slash = memchr(at, '/', bytes_size(text));
	const char *address_end = slash ? slash : end;
	const char *bits = slash ? slash + 1 : end;

	if (!read_ipv4(at, address_end, prefix) && !read_ipv6(at, address_end, prefix))
		return false;
	prefix->bits = prefix->size * 8;
	if (!slash)
		return true;
	prefix->bits = read_number(&bits, end, prefix->bits + 1);
	return prefix->bits >= 0 && bits == end;
}

static bool ip_is_valid(struct bytes id)
{
	struct ip_prefix prefix;

	return read_prefix(id, &prefix);
}

static bool ip_matches(const struct auth_rules *rules, struct bytes address, struct bytes acl_id)
{
	struct ip_prefix have;
	struct ip_prefix want;

	if (!read_prefix(address, &have) || !read_prefix(acl_id, &want) || have.size != want.size)
		return false;
	for (int bit = 0; bit < want.bits; bit += 8) {
		int left = want.bits - bit;
		uint8_t mask = left >= 8 ? 0xff : (uint8_t)(0xff << (8 - left));

		if ((have.address[bit / 8] ^ want.address[bit / 8]) & mask)
			return false;
	}
	return true;
}

static enum zk_code ip_authenticate(struct auth *auth, const struct auth_rules *rules,
				    struct bytes payload)
{
	return ZK_OK; /* the id is there from the beginning */
}

static struct bytes whole_user(struct bytes id)
{
	return id;
}

/* ---- scheme digest (DigestAuthenticationProvider) ---- */

#define DIGEST_OF_BYTES "digest-of-bytes"

/* All that a Java runtime has, but MD2. */
static const struct auth_digest {
	const char *name;
	const EVP_MD *(*algorithm)(void);
} digests[] = {
	{"SHA-1", EVP_sha1},
	{"SHA1", EVP_sha1},
	{"SHA", EVP_sha1},
	{"MD5", EVP_md5},
	{"SHA-224", EVP_sha224},
	{"SHA-256", EVP_sha256},
	{"SHA-384", EVP_sha384},
	{"SHA-512", EVP_sha512},
	{"SHA-512/224", EVP_sha512_224},
	{"SHA-512/256", EVP_sha512_256},
	{"SHA3-224", EVP_sha3_224},
	{"SHA3-256", EVP_sha3_256},
	{"SHA3-384", EVP_sha3_384},
	{"SHA3-512", EVP_sha3_512},
};

const struct auth_digest *auth_digest_find(const char *name)
{
	for (size_t at = 0; at < sizeof(digests) / sizeof(digests[0]); at++)
		if (strcasecmp(name, digests[at].name) == 0)
			return &digests[at];
	return NULL;
}

const char *auth_digest_name(const struct auth_digest *digest)
{
	return digest && digest->algorithm != EVP_sha1 ? digest->name : "SHA1";
}

bool auth_digest_can_yield(const struct auth_digest *digest, const char *id)
{
	static const char base64[] =
		"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
	size_t size = (size_t)EVP_MD_get_size((digest ? digest : &digests[0])->algorithm());
	size_t letters = (4 * size + 2) / 3, padding = (3 - size % 3) % 3;
	const char *hash = strchr(id, ':');

	return hash && strspn(hash + 1, base64) == letters &&
	       strcmp(hash + 1 + letters, &"=="[2 - padding]) == 0;
}

/* Java splits at ':' into exactly two parts; it drops empty parts at the end, none elsewhere. */
static bool digest_is_valid(struct bytes id)
{
	const char *text = id.data;
	size_t size = bytes_size(id);
	int colons = 0;

	while (size > 0 && text[size - 1] == ':')
		size--;
	for (size_t at = 0; at < size; at++)
		colons += text[at] == ':';
	return colons == 1;
}

static bool digest_matches(const struct auth_rules *rules, struct bytes id, struct bytes acl_id)
{
	return bytes_equal(id, acl_id);
}

static struct bytes digest_user(struct bytes id)
{
	const char *colon = memchr(id.data, ':', bytes_size(id));

	return colon ? bytes_of(id.data, (size_t)(colon - (const char *)id.data)) : id;
}

static void add_digest(struct auth *auth, const char *scheme, struct bytes payload,
		       const struct auth_rules *rules)
{
	const struct auth_digest *digest = rules->digest ? rules->digest : &digests[0];
	struct buf id;

	buf_init(&id, AUTH_SIZE_MAX);
	/* OpenSSL's default provider has every algorithm of the table. */
	ASSERT(zk_digest_append(&id, payload, digest->algorithm()));
	if (id.error)
		auth->encoded.error = id.error;
	if (!id.error && rules->super_digest &&
	    bytes_equal_text(buf_bytes(&id), rules->super_digest))
		auth_add_id(auth, "super", bytes_of("", 0));
	if (!id.error)
		auth_add_id(auth, scheme, buf_bytes(&id));
	buf_release(&id);
}

/*
 * An Apache server makes a String of the payload first, so that of bytes that are no UTF-8, as a
 * password in Latin-1 has them, other ones are hashed. The first release hashed them as they came:
 * by the scheme DIGEST_OF_BYTES its ACLs still know their owner, and no new one gets that id.
 */
static enum zk_code digest_authenticate(struct auth *auth, const struct auth_rules *rules,
					struct bytes payload)
{
	struct buf text;

	buf_init(&text, SIZE_MAX);
	utf8_append_repaired(&text, payload);
	add_digest(auth, "digest", buf_bytes(&text), rules);
	if (!bytes_equal(buf_bytes(&text), payload))
		add_digest(auth, DIGEST_OF_BYTES, payload, rules);
	buf_release(&text);
	return auth_is_full(auth) ? ZK_AUTHFAILED : ZK_OK;
}

/* ---- scheme sasl (SASLAuthenticationProvider) ---- */

static bool is_part(char letter)
{
	return letter != '/' && letter != '@';
}

/* A Kerberos principal, service[/host]@REALM, or a name without any '@' (KerberosName). */
static bool sasl_is_valid(struct bytes id)
{
	const char *at = id.data;
	const char *end = at + bytes_size(id);

	if (!memchr(at, '@', bytes_size(id)))
		return true;
	while (is_part(*at))
		at++;
	if (*at == '/')
		for (at++; is_part(*at);)
			at++;
	if (*at++ != '@')
		return false;
	while (at < end && is_part(*at))
		at++;
	return at == end;
}

static bool sasl_matches(const struct auth_rules *rules, struct bytes id, struct bytes acl_id)
{
	return bytes_equal_text(id, "super") || bytes_equal(id, acl_id) ||
	       (rules->any_sasl_user && bytes_equal_text(acl_id, rules->any_sasl_user));
}

/* An exchange of its own adds the id. */
static enum zk_code sasl_authenticate(struct auth *auth, const struct auth_rules *rules,
				      struct bytes payload)
{
	return ZK_AUTHFAILED;
}

/* ---- scheme x509 (X509AuthenticationProvider) ---- */

void auth_add_certificate(struct auth *auth, const struct auth_rules *rules, struct bytes subject)
{
	struct buf text;

	buf_init(&text, AUTH_SIZE_MAX);
	utf8_append_repaired(&text, subject);
	if (!text.error && rules->x509_super_user &&
	    bytes_equal_text(buf_bytes(&text), rules->x509_super_user))
		auth_add_id(auth, "super", buf_bytes(&text));
	if (!text.error)
		auth_add_id(auth, "x509", buf_bytes(&text));
	buf_release(&text);
}

static bool x509_matches(const struct auth_rules *rules, struct bytes id, struct bytes acl_id)
{
	return bytes_equal(id, acl_id);
}

/* The certificate was shown when the connection began: a packet can only ask for the same again. */
static enum zk_code x509_authenticate(struct auth *auth, const struct auth_rules *rules,
				      struct bytes payload)
{
	struct auth_ids ids = auth_get_ids(auth);
	struct auth_id id;

	for (size_t at = 0; auth_ids_next(&ids, &at, &id);)
		if (bytes_equal_text(id.scheme, "x509"))
			return ZK_OK;
	return ZK_AUTHFAILED;
}

/* ---- scheme ensemble (EnsembleAuthenticationProvider) ---- */

static enum zk_code ensemble_authenticate(struct auth *auth, const struct auth_rules *rules,
					  struct bytes payload)
{
	if (bytes_size(payload) == 0 || !rules->ensemble_names ||
	    auth_names_have(rules->ensemble_names, payload))
		return ZK_OK;
	return ZK_BADARGUMENTS;
}

static bool nothing_is_valid(struct bytes id)
{
	return false;
}

static bool nothing_matches(const struct auth_rules *rules, struct bytes id, struct bytes acl_id)
{
	return false;
}

/* ---- the providers ---- */

static const struct provider {
	const char *scheme;
	unsigned needs; /* enum auth_provider; 0: it is there without being asked for */
	bool (*is_valid)(struct bytes acl_id);
	bool (*matches)(const struct auth_rules *rules, struct bytes id, struct bytes acl_id);
	enum zk_code (*authenticate)(struct auth *auth, const struct auth_rules *rules,
				     struct bytes payload);
	struct bytes (*user)(struct bytes id);
	bool needs_payload;
	bool is_authenticated; /* counts for the expansion of "auth" */
} providers[] = {
	{"ip", 0, ip_is_valid, ip_matches, ip_authenticate, whole_user, false, false},
	{"digest", 0, digest_is_valid, digest_matches, digest_authenticate, digest_user, true,
	 true},
	{"sasl", AUTH_SASL, sasl_is_valid, sasl_matches, sasl_authenticate, whole_user, false,
	 true},
	{"x509", AUTH_X509, x500_is_name, x509_matches, x509_authenticate, whole_user, false, true},
	{"ensemble", AUTH_ENSEMBLE, nothing_is_valid, nothing_matches, ensemble_authenticate,
	 whole_user, false, false},
};

static bool is_there(const struct auth_rules *rules, const struct provider *provider)
{
	if (rules->without_digest && strcmp(provider->scheme, "digest") == 0)
		return false;
	return (provider->needs & ~rules->providers) == 0;
}

static const struct provider *find_provider(const struct auth_rules *rules, struct bytes scheme)
{
	for (size_t at = 0; at < sizeof(providers) / sizeof(providers[0]); at++)
		if (bytes_equal_text(scheme, providers[at].scheme))
			return is_there(rules, &providers[at]) ? &providers[at] : NULL;
	return NULL;
}

bool auth_has_scheme(const struct auth_rules *rules, const char *scheme)
{
	return find_provider(rules, bytes_of_text(scheme));
}

enum zk_code auth_add(struct auth *auth, const struct auth_rules *rules, struct bytes scheme,
		      struct bytes payload)
{
	const struct provider *provider = find_provider(rules, scheme);

	if (!provider || (bytes_is_null(payload) && provider->needs_payload))
		return ZK_AUTHFAILED;
	return provider->authenticate(auth, rules, payload);
}

struct bytes auth_user(const struct auth_rules *rules, const struct auth_id *id)
{
	const struct provider *provider = find_provider(rules, id->scheme);

	if (bytes_equal_text(id->scheme, "user"))
		return id->id;
	return provider ? provider->user(id->id) : bytes_of("", 0);
}

/* ---- checking ---- */

static bool is_anyone(const struct zk_acl *acl)
{
	return bytes_equal_text(acl->scheme, "world") && bytes_equal_text(acl->id, "anyone");
}

/* Is it an id of the scheme that the ACL names? */
static bool has_scheme(const struct auth_id *id, struct bytes scheme)
{
	return bytes_equal(id->scheme, scheme) || (bytes_equal_text(id->scheme, DIGEST_OF_BYTES) &&
						   bytes_equal_text(scheme, "digest"));
}

static bool entry_matches(const struct auth_rules *rules, const struct auth_ids *ids,
			  const struct zk_acl *acl)
{
	const struct provider *provider;
	struct auth_id id;

	if (is_anyone(acl))
		return true;
	provider = find_provider(rules, acl->scheme);
	if (!provider || bytes_is_null(acl->id))
		return false;
	for (size_t at = 0; auth_ids_next(ids, &at, &id);)
		if (has_scheme(&id, acl->scheme) && provider->matches(rules, id.id, acl->id))
			return true;
	return false;
}

bool auth_is_super(const struct auth_ids *ids)
{
	struct auth_id id;

	for (size_t at = 0; auth_ids_next(ids, &at, &id);)
		if (bytes_equal_text(id.scheme, "super"))
			return true;
	return false;
}

/*
 * A client can give itself a thousand digest ids and a znode tens of thousands of entries. Those
 * ids are therefore looked up in a map, and only the few others are compared with each entry.
 */
static bool any_entry_matches(const struct auth_rules *rules, const struct auth_ids *ids,
			      const struct zk_acls *acls, int32_t perms, bool skips_anyone)
{
	struct map_entry *entries = mem_alloc((size_t)ids->count * sizeof(*entries));
	struct auth_ids others = {0};
	bool matches = false;
	struct map digest_ids;
	struct buf encoded;
	struct auth_id id;
	struct zk_acl acl;

	map_init(&digest_ids);
	buf_init(&encoded, SIZE_MAX);
	for (size_t at = 0, count = 0; count < (size_t)ids->count && auth_ids_next(ids, &at, &id);
	     count++) {
		if (!has_scheme(&id, bytes_of_text("digest"))) {
			jute_write_ustring(&encoded, id.scheme);
			jute_write_ustring(&encoded, id.id);
			others.count++;
		} else if (!bytes_is_null(id.id) && !map_find(&digest_ids, id.id)) {
			map_insert(&digest_ids, &entries[count], id.id);
		}
	}
	others.encoded = buf_bytes(&encoded);
	for (size_t at = 0; !matches && zk_acls_next(acls, &at, &acl);)
		if ((acl.perms & perms) != 0 && !(skips_anyone && is_anyone(&acl)))
			matches = bytes_equal_text(acl.scheme, "digest")
					  ? find_provider(rules, acl.scheme) &&
						    !bytes_is_null(acl.id) &&
						    map_find(&digest_ids, acl.id)
					  : entry_matches(rules, &others, &acl);
	buf_release(&encoded);
	map_release(&digest_ids);
	free(entries);
	return matches;
}

bool auth_permits(const struct auth_rules *rules, const struct auth_ids *ids,
		  const struct zk_acls *acls, int32_t perms)
{
	enum { FEW = 4 };
	struct zk_acl acl;

	if (acls->count <= 0 || zk_acls_are_open(acls))
		return true;
	if (acls->count > FEW && ids->count > FEW)
		return any_entry_matches(rules, ids, acls, perms, false) || auth_is_super(ids);
	for (size_t at = 0; zk_acls_next(acls, &at, &acl);)
		if ((acl.perms & perms) != 0 && entry_matches(rules, ids, &acl))
			return true;
	return auth_is_super(ids);
}

bool auth_permits_all(const struct auth_rules *rules, const struct auth_ids *ids,
		      const struct zk_acls *acls)
{
	for (int32_t perm = 1; perm < ZK_PERM_ALL; perm <<= 1)
		if (!auth_permits(rules, ids, acls, perm))
			return false;
	return true;
}

bool auth_is_named(const struct auth_rules *rules, const struct auth_ids *ids,
		   const struct zk_acls *acls)
{
	return any_entry_matches(rules, ids, acls, ZK_PERM_ALL, true);
}

/* ---- the fix-up of what a client asks for ---- */

static bool expand_auth(const struct auth_rules *rules, const struct auth_ids *ids, int32_t perms,
			struct buf *buf, int32_t *count)
{
	bool found = false;
	struct auth_id id;

	for (size_t at = 0; auth_ids_next(ids, &at, &id);) {
		const struct provider *provider = find_provider(rules, id.scheme);
		struct zk_acl acl = {.perms = perms, .scheme = id.scheme, .id = id.id};

		if (!provider || !provider->is_authenticated)
			continue;
		zk_acl_write(buf, &acl);
		(*count)++;
		found = true;
	}
	return found;
}

static enum zk_code fix_entry(const struct auth_rules *rules, const struct auth_ids *ids,
			      const struct zk_acl *acl, struct buf *buf, int32_t *count)
{
	const struct provider *provider;

	if (bytes_is_null(acl->scheme))
		return ZK_INVALIDACL;
	if (bytes_equal_text(acl->scheme, "auth"))
		return !buf->error && expand_auth(rules, ids, acl->perms, buf, count)
			       ? ZK_OK
			       : ZK_INVALIDACL;
	if (!is_anyone(acl)) {
		provider = find_provider(rules, acl->scheme);
		if (bytes_is_null(acl->id) && bytes_equal_text(acl->scheme, "world"))
			return ZK_MARSHALLINGERROR;
		if (!provider)
			return ZK_INVALIDACL;
		if (bytes_is_null(acl->id))
			return ZK_MARSHALLINGERROR;
		if (!provider->is_valid(acl->id))
			return ZK_INVALIDACL;
	}
	zk_acl_write(buf, acl);
	(*count)++;
	return ZK_OK;
}

/*
 * Entries that were met already. A map, for a frame holds tens of thousands of
 * entries and the loop waits for none of them.
 */
struct entry_set {
	struct map map;
	struct map_entry *entries;
	size_t count;
};

static bool entry_set_add(struct entry_set *set, struct bytes encoded)
{
	if (map_find(&set->map, encoded))
		return false;
	map_insert(&set->map, &set->entries[set->count++], encoded);
	return true;
}

static enum zk_code fix_entries(const struct auth_rules *rules, const struct auth_ids *ids,
				const struct zk_acls *acls, struct entry_set *seen, struct buf *buf,
				int32_t *count)
{
	const uint8_t *encoded = acls->encoded.data;
	enum zk_code code = ZK_OK;
	struct zk_acl acl;
	size_t begin = 0;

	for (size_t at = 0; code == ZK_OK && zk_acls_next(acls, &at, &acl); begin = at)
		if (acls->count == 1 || entry_set_add(seen, bytes_of(encoded + begin, at - begin)))
			code = fix_entry(rules, ids, &acl, buf, count);
	return code;
}

enum zk_code auth_fix_acls(const struct auth_rules *rules, const struct auth_ids *ids,
			   const struct zk_acls *acls, struct buf *buf, struct zk_acls *ret_acls)
{
	struct entry_set seen = {0};
	size_t begin = buf->size;
	int32_t count = 0;
	enum zk_code code;

	if (acls->count <= 0)
		return ZK_INVALIDACL;
	map_init(&seen.map);
	if (acls->count > 1)
		seen.entries = mem_alloc((size_t)acls->count * sizeof(struct map_entry));
	code = fix_entries(rules, ids, acls, &seen, buf, &count);
	map_release(&seen.map);
	free(seen.entries);
	if (code != ZK_OK)
		return code;
	if (buf->error)
		return ZK_INVALIDACL;
	*ret_acls = (struct zk_acls){.count = count,
				     .encoded = bytes_of(buf->data + begin, buf->size - begin)};
	return ZK_OK;
}

static size_t expanded_size(const struct auth_rules *rules, const struct auth_ids *ids)
{
	size_t size = 0;
	struct auth_id id;

	for (size_t at = 0; auth_ids_next(ids, &at, &id);) {
		const struct provider *provider = find_provider(rules, id.scheme);

		/* The leader may have a provider that this server lacks. */
		if (!provider || provider->is_authenticated)
			size += 3 * sizeof(int32_t) + bytes_size(id.scheme) + bytes_size(id.id);
	}
	return size;
}

size_t auth_acls_growth(const struct auth_rules *rules, const struct auth_ids *ids,
			const struct zk_acls *acls)
{
	size_t auth_count = 0;
	size_t growth = 0;
	struct buf repaired;
	struct zk_acl acl;

	if (zk_acls_are_open(acls))
		return 0;
	buf_init(&repaired, SIZE_MAX);
	for (size_t at = 0; zk_acls_next(acls, &at, &acl);) {
		auth_count += bytes_equal_text(acl.scheme, "auth");
		buf_reset(&repaired);
		utf8_append_repaired(&repaired, acl.id);
		growth += repaired.size - bytes_size(acl.id);
	}
	buf_release(&repaired);
	return auth_count > 0 ? growth + auth_count * expanded_size(rules, ids) : growth;
}
