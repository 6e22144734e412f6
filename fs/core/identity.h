#ifndef FS_IDENTITY_H
#define FS_IDENTITY_H

#include "src/zk/acl.h"

struct fs;
struct fs_options;

/*
 * Who the session is in ACLs.
 *
 * The mount's "login" is the identity that private znodes belong to (fs/modes/privacy.h): its first
 * digest, or else its SASL user. A certificate or a host's principal is no login, because it names
 * one machine, and the other mounts could not read the files.
 */
struct identity {
	struct zk_acl entry; /* all permissions for the login; none if there is no login */
	struct buf id;       /* the memory of entry.id */
	bool is_settled;     /* no server needs to be asked about it */
};

void identity_init(struct identity *identity, const struct fs_options *options);
void identity_release(struct identity *identity);
/* The session has a new connection. The answer comes before that of any later request. */
void identity_ask(struct fs *fs);

/* The ACL entry of the login, or NULL. */
static inline const struct zk_acl *identity_entry(const struct identity *identity)
{
	return identity->entry.perms ? &identity->entry : NULL;
}

/*
 * Return whether the entry is the digest of one of the mount's logins. A masked one counts by name.
 */
bool identity_is_own(const struct fs_options *options, const struct zk_acl *acl);

/* What an ACL permits this session. Only the server knows its identities other than digests. */
struct own_perms {
	int32_t certain;
	int32_t possible;
};
struct own_perms identity_perms(const struct fs_options *options, const struct zk_acls *acls);

/*
 * Return the entries of an ACL from the server that this mount can give to a new znode. The result
 * points into memory, which is emptied first.
 */
struct zk_acls identity_copy_acls(const struct fs_options *options, const struct zk_acls *acls,
				  struct buf *memory);

#endif
