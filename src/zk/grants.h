#ifndef ZK_GRANTS_H
#define ZK_GRANTS_H

#include "src/base/buf.h"
#include "src/base/error.h"
#include "src/zk/acl.h"

/*
 * Grants give an identity a right on a subtree. zkfsd enforces them in addition to ACLs, once an
 * ensemble is closed. zkfs-access(7) explains the rights.
 *
 * The table is the value of ZK_GRANTS_PATH. Each line is a row, with tabs between its fields:
 *
 *	x509:CN=web1	read	/config
 *	sasl:boss	admin
 *	x509:CN=web2	revoked
 *
 * An identity is x509:SUBJECT, sasl:USER, digest:USER:HASH or user:UID. The last is the local user
 * of a single server.
 *
 * An ensemble is closed while that znode has the mark, an ACL entry that other servers reject. An
 * unmarked znode of the same name means nothing. These requests must stand alone, not in a multi:
 *
 *	create with zk_grants_mark()	closes; for the super user, or a server's owner (erase.h)
 *	setData				replaces the table; for those, and for administrators
 *	delete				opens; for the same
 *
 * If the leader refuses one with BADARGUMENTS, the body of the reply is a buffer with the reason.
 * A server without grants answers the create with INVALIDACL.
 */
#define ZK_GRANTS_PATH   "/zookeeper/grants"
#define ZK_GRANTS_SCHEME "zkfs-grants"

/*
 * A getData of these invalid paths is answered with a buffer of text, and no Stat.
 *
 * OWN has the rows of the connection's identities; the super user's is "super<TAB>admin". An open
 * ensemble answers NONODE.
 *
 * USERS is for those who may close the ensemble or change the table. It has a line for each
 * connection of this server: its address, and its identities, with tabs between them. The super
 * user has the identity "super". On a member, a line "member<TAB>IDENTITY" comes first, if the
 * other members can verify who it is. A server without grants answers NONODE.
 */
#define ZK_GRANTS_OWN_PATH   "/zookeeper//grants"
#define ZK_GRANTS_USERS_PATH "/zookeeper//users"

/* Each right includes those before it, except REVOKED, which cancels all others. */
enum zk_right {
	ZK_RIGHT_NONE,
	ZK_RIGHT_PASS, /* No row has it. It applies to the ancestors of a row's path. */
	ZK_RIGHT_READ,
	ZK_RIGHT_REGISTER,
	ZK_RIGHT_WRITE,
	ZK_RIGHT_ADMIN, /* This one and the later ones have no path. */
	ZK_RIGHT_MEMBER,
	ZK_RIGHT_REVOKED,
};

const char *zk_right_name(enum zk_right right);
/* Return NONE unless a row can have a right of that name. */
enum zk_right zk_right_of(struct bytes name);

static inline bool zk_right_has_path(enum zk_right right)
{
	return right < ZK_RIGHT_ADMIN;
}

struct zk_grant {
	struct bytes identity;
	enum zk_right right;
	struct bytes path; /* empty if the right has none */
};

/* Return 0, or -EINVAL if no table can have the row. */
int zk_grant_check(const struct zk_grant *grant, struct error *ret_error);
void zk_grant_write(struct buf *text, const struct zk_grant *grant);

/* People call the identity x509:CN=web1 just web1, or CN=web1. These two functions convert. */
void zk_grants_append_identity(struct buf *identity, struct bytes name);
struct bytes zk_grants_name_of(struct bytes identity);

/*
 * Append the rows that such words give, or return -EINVAL:
 *
 *	web1 read /config /certs register /services/web server-4 member
 *
 * After the first word, any word that is neither a right nor a path is the next name.
 */
int zk_grants_write_words(struct buf *text, const char *const *words, size_t count,
			  struct error *ret_error);

/* The ACL of a create that closes an ensemble. The leader adds the secret (tree/granted.h). */
struct zk_acls zk_grants_mark(void);
/* Return the ID of the mark, or null if the ACL has none. */
struct bytes zk_grants_find_mark(const struct zk_acls *acls);

/* ---- a parsed table ---- */

/* It never changes, so any thread may read it. Only one thread may take and drop references. */
struct zk_grants;
/* These are the rows of one identity. They live as long as their table. */
struct zk_grantee;

/* The text is copied. Empty lines are skipped. Return NULL for a malformed line. */
struct zk_grants *zk_grants_parse(struct bytes text, struct error *ret_error);
/* Both take NULL. */
struct zk_grants *zk_grants_ref(struct zk_grants *grants);
void zk_grants_unref(struct zk_grants *grants);

struct bytes zk_grants_text(const struct zk_grants *grants);
/* The rows are sorted by identity, and then by path. Return NULL after the last. */
const struct zk_grant *zk_grants_at(const struct zk_grants *grants, size_t at);
/* Return NULL if the identity SCHEME:ID has no row. */
const struct zk_grantee *zk_grants_find(const struct zk_grants *grants, struct bytes scheme,
					struct bytes id);
/* The same for a whole identity, such as x509:CN=server-1. */
const struct zk_grantee *zk_grants_find_identity(const struct zk_grants *grants,
						 struct bytes identity);
/* Return ADMIN, MEMBER, REVOKED or NONE. */
enum zk_right zk_grants_rank_of(const struct zk_grants *grants, struct bytes identity);
/* Return the right at the path of a client that has all identities of the table. */
enum zk_right zk_grants_greatest_right(const struct zk_grants *grants, struct bytes path);

const struct zk_grant *zk_grantee_at(const struct zk_grantee *grantee, size_t at);
enum zk_right zk_grantee_rank(const struct zk_grantee *grantee);
/* The hash of the rows is the same on all servers. */
uint64_t zk_grantee_hash(const struct zk_grantee *grantee);
/* Return the greatest right that the rows with paths give. The path need not be valid. */
enum zk_right zk_grantee_right_at(const struct zk_grantee *grantee, struct bytes path);
/* The same. If the right is READ or greater, *ret_row is a row that covers the path. */
enum zk_right zk_grantee_search(const struct zk_grantee *grantee, struct bytes path,
				const struct zk_grant **ret_row);

#endif
