#ifndef CLIENT_IDENTITY_H
#define CLIENT_IDENTITY_H

#include "src/zk/client_request.h"

/*
 * Who a session is in ACLs. Pure.
 *
 * Its "login" is the identity that private znodes belong to (privacy.h): its first digest, or else
 * its SASL user. A certificate or a host's principal is no login, because it names one machine, and
 * the other mounts could not read the files.
 */
struct own_identity {
	char *const *logins; /* "scheme:credentials"; borrowed */
	size_t login_count;
	struct zk_acl entry; /* all permissions for the login; none if there is no login */
	struct buf id;       /* the memory of entry.id */
	bool is_settled;     /* no server needs to be asked about it */
};

void identity_init(struct own_identity *identity, char *const *logins, size_t login_count,
		   bool has_certificate, bool has_sasl);
void identity_release(struct own_identity *identity);

/*
 * The request that can settle it, and the body of its successful reply. The request changes
 * nothing, but needs the permission to create a child of dir.
 */
void identity_build_question(const struct own_identity *identity, struct bytes dir,
			     struct zk_request *ret_request);
void identity_take_answer(struct own_identity *identity, struct jute_reader body);

/* The ACL entry of the login, or NULL. */
static inline const struct zk_acl *identity_entry(const struct own_identity *identity)
{
	return identity->entry.perms ? &identity->entry : NULL;
}

/*
 * Return whether the entry is the digest of one of the logins. A masked one counts by name.
 */
bool identity_is_own(const struct own_identity *identity, const struct zk_acl *acl);

/* What an ACL permits this session. Only the server knows its identities other than digests. */
struct own_perms {
	int32_t certain;
	int32_t possible;
};
struct own_perms identity_perms(const struct own_identity *identity, const struct zk_acls *acls);

/*
 * Return the entries of an ACL from the server that this client can give to a new znode. The result
 * points into memory, which is emptied first.
 */
struct zk_acls identity_copy_acls(const struct own_identity *identity, const struct zk_acls *acls,
				  struct buf *memory);

/*
 * A creator must be able to write its file and to set its mode. If the ACL may forbid that, both
 * are permitted to whoever could read the file and replace it anyway. memory must be empty.
 */
struct zk_acls identity_empower(const struct own_identity *identity, const struct zk_acls *acls,
				struct buf *memory);

#endif
