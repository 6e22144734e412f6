#ifndef TREE_AUTH_H
#define TREE_AUTH_H

#include <stddef.h>
#include <stdint.h>

#include "src/base/buf.h"
#include "src/base/bytes.h"
#include "src/zk/acl.h"
#include "src/zk/code.h"

/*
 * A connection's ids, and what an ACL lets it do: the authentication
 * providers of ZooKeeper (scheme ip, digest, sasl, x509 and ensemble; world and auth in ACLs,
 * super). A provider is one entry of the table in auth.c.
 */

/* Providers that are there only if the configuration names them (authProvider.N). */
enum auth_provider {
	AUTH_SASL = 1,     /* ids of scheme sasl count in ACLs */
	AUTH_ENSEMBLE = 2, /* a client may say which ensemble it means */
	AUTH_X509 = 4,     /* ids of scheme x509 count in ACLs: whom certificates are for */
};

struct auth_digest;

/* A digest algorithm by Java's name (MessageDigest.getInstance), in any case; NULL: there is none.
 */
const struct auth_digest *auth_digest_find(const char *name);
/* The same name for all spellings of an algorithm. digest NULL: SHA-1. */
const char *auth_digest_name(const struct auth_digest *digest);
/* Could a login yield this id, "user:hash"? digest NULL: SHA-1. */
bool auth_digest_can_yield(const struct auth_digest *digest, const char *id);

/*
 * What the configuration says of all this. All zero: ip and digest, which is SHA-1, and nobody is
 * super. The texts are the owner's; lists have commas between their words.
 */
struct auth_rules {
	unsigned providers;               /* enum auth_provider */
	bool without_digest;              /* the scheme digest is switched off */
	const struct auth_digest *digest; /* NULL: SHA-1 */
	const char *super_digest;         /* the id of scheme digest that is super, or NULL */
	const char *any_sasl_user;   /* an ACL for this id of scheme sasl is one for all of them */
	const char *ensemble_names;  /* NULL: any name is right */
	const char *x509_super_user; /* whose certificate makes super, or NULL */
};

struct auth_id {
	struct bytes scheme;
	struct bytes id;
};

/* A connection's ids, encoded as vector<Id> without its count, as REQUEST packets carry them. */
struct auth_ids {
	int32_t count;
	struct bytes encoded;
};

#define AUTH_IDS_NONE ((struct auth_ids){.count = 0, .encoded = {.data = "", .size = 0}})

/* False at the end. *at is 0 before the first. */
bool auth_ids_next(const struct auth_ids *ids, size_t *at, struct auth_id *ret_id);
/* Return the client's address, or null. Apache's servers forward it as an id too. */
struct bytes auth_ids_address(const struct auth_ids *ids);
/* The address is an IP address as text. */
bool auth_is_loopback(const char *address);

/* The ids of one connection, growing. */
struct auth {
	struct buf encoded;
	int32_t count;
};
enum { AUTH_SIZE_MAX = 64 * 1024 };

void auth_init(struct auth *auth, struct bytes address); /* with the id "ip" */
void auth_release(struct auth *auth);
struct auth_ids auth_get_ids(const struct auth *auth);

/*
 * An auth packet. ZK_OK with the ids added (those that are there already are
 * not added again); ZK_AUTHFAILED: unknown scheme, or the provider refuses; ZK_BADARGUMENTS: the
 * client means another ensemble, and is to try another server: nothing is answered.
 * A digest of bytes that are no UTF-8
 * is two ids: Apache's, and one of scheme digest-of-bytes, for ACLs that the first release stored.
 */
enum zk_code auth_add(struct auth *auth, const struct auth_rules *rules, struct bytes scheme,
		      struct bytes payload);

/* An id that was found out elsewhere. One that would pass AUTH_SIZE_MAX is left out. */
void auth_add_id(struct auth *auth, const char *scheme, struct bytes id);
/* Return whether an id was left out. */
bool auth_is_full(const struct auth *auth);
/* The connection's certificate, which was found to be valid, is for subject
 * (X509AuthenticationProvider). */
void auth_add_certificate(struct auth *auth, const struct auth_rules *rules, struct bytes subject);

/* Is it one of the words between commas? The blanks around them do not count. */
bool auth_names_have(const char *names, struct bytes name);

/*
 * A check takes time in proportion to the size of the ACL plus that of the ids. The checks of one
 * multi, multiRead or setWatches may examine this much together; the rest fails with BADARGUMENTS.
 */
enum { AUTH_CHECKED_SIZE_MAX = 128 << 20 };

/* Does any entry of acls give one of perms to one of ids? (ZooKeeperServer.checkACL) */
bool auth_permits(const struct auth_rules *rules, const struct auth_ids *ids,
		  const struct zk_acls *acls, int32_t perms);
/* Whether the ids have each of the five permissions, by one entry or by several. */
bool auth_permits_all(const struct auth_rules *rules, const struct auth_ids *ids,
		      const struct zk_acls *acls);
/* Whether an entry other than world:anyone gives one of the ids a permission. */
bool auth_is_named(const struct auth_rules *rules, const struct auth_ids *ids,
		   const struct zk_acls *acls);
bool auth_is_super(const struct auth_ids *ids);

/*
 * The list that is stored for the one that a client asks for
 * (PrepRequestProcessor.fixupACL): duplicates go, "auth" becomes the ids of the
 * connection. Appended to buf, which must have a maximum. ZK_OK,
 * ZK_INVALIDACL, or ZK_MARSHALLINGERROR (null id text).
 */
enum zk_code auth_fix_acls(const struct auth_rules *rules, const struct auth_ids *ids,
			   const struct zk_acls *acls, struct buf *buf, struct zk_acls *ret_acls);

/*
 * Return by how many bytes the list can grow at Apache's leader, which expands "auth" and replaces
 * each malformed piece of UTF-8 with three bytes.
 */
size_t auth_acls_growth(const struct auth_rules *rules, const struct auth_ids *ids,
			const struct zk_acls *acls);

/* Has that scheme a provider? */
bool auth_has_scheme(const struct auth_rules *rules, const char *scheme);

/* What whoAmI shows of an id. */
struct bytes auth_user(const struct auth_rules *rules, const struct auth_id *id);

#endif
