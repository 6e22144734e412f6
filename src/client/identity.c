#include "src/client/identity.h"

#include <stdlib.h>
#include <string.h>

#include "src/client/protect.h"
#include "src/zk/code.h"
#include "src/zk/digest.h"
#include "src/zk/rename_marker.h"

/* Return the "user:password" of a login, or NULL for another scheme. */
static const char *digest_login(const char *auth)
{
	static const char scheme[] = "digest:";

	return strncmp(auth, scheme, strlen(scheme)) == 0 ? auth + strlen(scheme) : NULL;
}

/* The server replaces the scheme "auth" by all identities of the session. */
static struct zk_acl auth_entry(int32_t perms)
{
	return (struct zk_acl){perms, bytes_of_text("auth"), bytes_of("", 0)};
}

/* ---- the login ---- */

void identity_init(struct own_identity *identity, char *const *logins, size_t login_count,
		   bool has_certificate, bool has_sasl)
{
	const char *login = NULL;

	*identity = (struct own_identity){
		.logins = logins, .login_count = login_count, .is_settled = !has_sasl};
	buf_init(&identity->id, SIZE_MAX); /* a login or a reply bounds it */
	for (size_t i = 0; i < login_count && !login; i++)
		login = digest_login(logins[i]);
	if (!login)
		return;
	identity->entry = auth_entry(ZK_PERM_ALL);
	identity->is_settled = (login_count == 1 && !has_certificate && !has_sasl) ||
			       !zk_digest_append(&identity->id, bytes_of_text(login), EVP_sha1());
	if (identity->is_settled)
		return;
	identity->entry.scheme = bytes_of_text("digest");
	identity->entry.id = buf_bytes(&identity->id);
}

void identity_release(struct own_identity *identity)
{
	buf_release(&identity->id);
}

/*
 * A server with another digestAlg would lock the client out of its own files. The multi always
 * fails: with NOAUTH if the session may not read a znode with the entry.
 */
static void build_digest_probe(const struct own_identity *identity, struct bytes dir,
			       struct zk_request *ret_request)
{
	char *path = notice_path(dir, &(struct rename_marker){0});
	struct buf memory;

	buf_init(&memory, SIZE_MAX); /* a login bounds it */
	zk_acl_write(&memory, &identity->entry);
	zk_request_multi_begin(ret_request);
	zk_request_multi_create(ret_request, bytes_of_text(path), bytes_of("", 0),
				&(struct zk_acls){1, buf_bytes(&memory)}, 0);
	zk_request_multi_check(ret_request, bytes_of_text(path), INT32_MIN);
	zk_request_multi_end(ret_request);
	ret_request->intent = ZK_INTENT_AGAIN;
	buf_release(&memory);
	free(path);
}

static void take_digest_probe(struct own_identity *identity, struct jute_reader body)
{
	size_t at = 0;
	int32_t code = zk_multi_reply_error(body, &at);

	identity->is_settled = at > 0;
	if (at > 0 && code == ZK_NOAUTH)
		identity->entry = auth_entry(ZK_PERM_ALL);
}

/* Only the server knows the name, because it may remove the host or the realm of a principal. */
static void take_sasl_user(struct own_identity *identity, struct jute_reader body)
{
	struct zk_client_info info;

	for (int32_t count = jute_read_int(&body); count > 0; count--) {
		zk_client_info_read(&body, &info);
		if (body.error)
			return;
		if (!bytes_equal_text(info.scheme, "sasl") || info.user.size <= 0)
			continue;
		identity->is_settled = true;
		if (memchr(info.user.data, '/', bytes_size(info.user)))
			return;
		buf_append(&identity->id, info.user.data, bytes_size(info.user));
		identity->entry = (struct zk_acl){ZK_PERM_ALL, bytes_of_text("sasl"),
						  buf_bytes(&identity->id)};
		return;
	}
}

void identity_build_question(const struct own_identity *identity, struct bytes dir,
			     struct zk_request *ret_request)
{
	if (identity_entry(identity))
		build_digest_probe(identity, dir, ret_request);
	else
		zk_request_who_am_i(ret_request);
}

void identity_take_answer(struct own_identity *identity, struct jute_reader body)
{
	if (identity->is_settled)
		return;
	if (identity_entry(identity))
		take_digest_probe(identity, body);
	else
		take_sasl_user(identity, body);
}

/* ---- the session in an ACL ---- */

/* These are the values of digestAlg. */
static bool is_digest_of(const char *login, struct bytes id)
{
	const EVP_MD *algorithms[] = {EVP_sha1(), EVP_sha256(), EVP_sha3_256()};
	bool matches = false;
	struct buf own;

	buf_init(&own, SIZE_MAX); /* a login bounds it */
	for (size_t i = 0; i < sizeof(algorithms) / sizeof(algorithms[0]) && !matches; i++) {
		buf_reset(&own);
		matches = zk_digest_append(&own, bytes_of_text(login), algorithms[i]) &&
			  bytes_equal(buf_bytes(&own), id);
	}
	buf_release(&own);
	return matches;
}

bool identity_is_own(const struct own_identity *identity, const struct zk_acl *acl)
{
	for (size_t i = 0; i < identity->login_count; i++) {
		const char *login = digest_login(identity->logins[i]);

		if (login && bytes_equal_text(acl->scheme, "digest") &&
		    bytes_begins_with(acl->id, bytes_of(login, strcspn(login, ":") + 1)) &&
		    (protect_entry_is_masked(acl) || is_digest_of(login, acl->id)))
			return true;
	}
	return false;
}

struct own_perms identity_perms(const struct own_identity *identity, const struct zk_acls *acls)
{
	struct own_perms perms = {.certain = protect_perms_of_world(acls)};
	struct zk_acl acl;

	for (size_t at = 0; zk_acls_next(acls, &at, &acl);) {
		if (bytes_equal_text(acl.scheme, "auth") || identity_is_own(identity, &acl))
			perms.certain |= acl.perms;
		else if (!bytes_equal_text(acl.scheme, "digest"))
			perms.possible |= acl.perms;
	}
	perms.possible |= perms.certain;
	return perms;
}

/* A masked digest can't be copied, but the server fills in the session's own for "auth". */
struct zk_acls identity_copy_acls(const struct own_identity *identity, const struct zk_acls *acls,
				  struct buf *memory)
{
	struct zk_acl acl;
	int32_t count = 0;

	buf_reset(memory);
	for (size_t at = 0; zk_acls_next(acls, &at, &acl);) {
		if (protect_entry_is_masked(&acl) && !identity_is_own(identity, &acl))
			continue;
		if (protect_entry_is_masked(&acl))
			acl = auth_entry(acl.perms);
		zk_acl_write(memory, &acl);
		count++;
	}
	return (struct zk_acls){count, buf_bytes(memory)};
}

struct zk_acls identity_empower(const struct own_identity *identity, const struct zk_acls *acls,
				struct buf *memory)
{
	const int32_t owning = ZK_PERM_WRITE | ZK_PERM_ADMIN;
	const int32_t replacing = ZK_PERM_READ | ZK_PERM_CREATE | ZK_PERM_DELETE;
	struct zk_acl acl;

	if ((identity_perms(identity, acls).certain & owning) == owning)
		return *acls;
	for (size_t at = 0; zk_acls_next(acls, &at, &acl);) {
		if ((acl.perms & replacing) == replacing)
			acl.perms |= owning;
		zk_acl_write(memory, &acl);
	}
	return (struct zk_acls){acls->count, buf_bytes(memory)};
}
