#ifndef ZK_ACL_H
#define ZK_ACL_H

#include <stdint.h>

#include "src/base/buf.h"
#include "src/base/bytes.h"
#include "src/zk/jute.h"

/* ZooDefs.Perms. An ACL's perms are not validated: any int is stored. */
enum {
	ZK_PERM_READ = 1,
	ZK_PERM_WRITE = 2,
	ZK_PERM_CREATE = 4,
	ZK_PERM_DELETE = 8,
	ZK_PERM_ADMIN = 16,
	ZK_PERM_ALL = 31,
};

struct zk_acl {
	int32_t perms;
	struct bytes scheme; /* may be null on the wire; never in a stored list */
	struct bytes id;
};

void zk_acl_write(struct buf *buf, const struct zk_acl *acl);

/*
 * vector<ACL>, in its encoded form as struct jute_strings has it: count is -1
 * for null, encoded are the elements without the count. Two lists are equal
 * when count and bytes are: order matters, as in ZooKeeper's ACL cache.
 */
struct zk_acls {
	int32_t count;
	struct bytes encoded;
};

struct zk_acls zk_acls_read(struct jute_reader *reader);
void zk_acls_write(struct buf *buf, const struct zk_acls *acls);
bool zk_acls_next(const struct zk_acls *acls, size_t *at, struct zk_acl *ret_acl);

/* world:anyone:cdrwa (Ids.OPEN_ACL_UNSAFE), and world:anyone:r. */
struct zk_acls zk_acls_open(void);
struct zk_acls zk_acls_read_only(void);
/* Return whether this is zk_acls_open(). Most ACLs are, and the test does not decode them. */
bool zk_acls_are_open(const struct zk_acls *acls);
/* Return whether world:anyone may read. */
bool zk_acls_are_public(const struct zk_acls *acls);

/* A mount stores attributes in an entry that permits nothing (src/client/attrs_entry.h). */
bool zk_acl_holds_attrs(const struct zk_acl *acl);
/* Find the first such entry. */
bool zk_acls_find_attrs(const struct zk_acls *acls, struct zk_acl *ret_acl);

/*
 * zkCli's text form: "scheme:id:perms[,scheme:id:perms...]"; the id may hold
 * colons (digest) and commas (x509), the perms are letters of "cdrwa" after the
 * last colon. zk_acls_parse appends the encoded elements to buf, which the
 * caller initialised, and points ret_acls into it. 0, or -EINVAL with nothing
 * set and nothing appended: for what isn't such a text, or doesn't fit into buf.
 */
int zk_acls_parse(const char *text, struct buf *buf, struct zk_acls *ret_acls);
void zk_acls_format(struct buf *buf, const struct zk_acls *acls);
/* The same with "x" for the hash of each digest, as getACL answers a client without ADMIN. */
void zk_acls_format_masked(struct buf *buf, const struct zk_acls *acls);

#endif
