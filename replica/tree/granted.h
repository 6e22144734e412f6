#ifndef TREE_GRANTED_H
#define TREE_GRANTED_H

#include "replica/tree/auth.h"
#include "replica/tree/tree.h"
#include "src/zk/grants.h"
#include "src/zk/path.h"

/* ---- the table of a tree (src/zk/grants.h) ---- */

/* Return the znode of the table, or NULL if the tree is open. */
const struct znode *granted_find_table(const struct tree *tree);

/*
 * Return a reference to the table that applies, or NULL if everybody may do everything. That is the
 * tree's own, or else the initial one, which may be NULL. A malformed table has no rows.
 */
struct zk_grants *granted_load_table(const struct tree *tree, struct zk_grants *initial);

/* ---- what the identities of one client are granted ---- */

/* Further identities with rows give no rights. */
enum { GRANTED_IDENTITIES_MAX = 8 };

/* It borrows from its table. If it is all zero, it permits nothing. */
struct granted {
	bool is_closed;
	/* ADMIN or MEMBER permits everything, and REVOKED nothing. It is ADMIN without a table. */
	enum zk_right rank;
	size_t count;
	const struct zk_grantee *grantees[GRANTED_IDENTITIES_MAX];
	const struct zk_grant *last_row; /* granted_for has found it; or NULL */
};

struct granted granted_to(const struct zk_grants *grants, const struct auth_ids *ids);

/* In an open ensemble, everybody is unlimited, but only the super user is an administrator. */
static inline bool granted_is_unlimited(const struct granted *granted)
{
	return granted->rank == ZK_RIGHT_ADMIN || granted->rank == ZK_RIGHT_MEMBER;
}

static inline bool granted_is_admin(const struct granted *granted)
{
	return granted->is_closed && granted_is_unlimited(granted);
}

enum zk_right granted_by_rows(const struct granted *granted, struct bytes path,
			      const struct zk_grant **ret_row);

/*
 * This is the one decision about a path, for every kind of request. It does not depend on whether
 * the znode exists, so ask before the lookup. The result is at most ADMIN.
 */
static inline enum zk_right granted_at(const struct granted *granted, struct bytes path)
{
	const struct zk_grant *ignored;

	return granted_is_unlimited(granted) ? ZK_RIGHT_ADMIN
					     : granted_by_rows(granted, path, &ignored);
}

/*
 * The same, except that it may report less than the client has, if that is enough. A search among
 * 1,000 rows costs a fifth of a read, so this first tries the row of the last call.
 */
static inline enum zk_right granted_for(struct granted *granted, struct bytes path,
					enum zk_right enough)
{
	const struct zk_grant *row = granted->last_row;

	if (granted_is_unlimited(granted))
		return ZK_RIGHT_ADMIN;
	if (row && row->right >= enough && zk_path_is_within(path, row->path) &&
	    !zk_path_is_system(path))
		return row->right;
	return granted_by_rows(granted, path, &granted->last_row);
}

/*
 * A client that may only pass a znode sees the children that lead to its grants. This returns their
 * paths one by one, whether or not they exist. The cursor is zero before the first.
 */
struct granted_cursor {
	size_t grantee_at;
	size_t row_at;
	size_t row_count; /* So many rows have been examined. */
};
bool granted_next_child(const struct granted *granted, struct bytes path,
			struct granted_cursor *cursor, struct bytes *ret_child);

/* Clients with the same hash have the same rights. It is 0 in an open ensemble. */
uint64_t granted_hash(const struct granted *granted);

/* ---- the passwords of sessions ---- */

/*
 * The secret is the ID of the table's mark: the time at which Apache's passwords expire, a colon,
 * and random digits. Without a secret, these functions use Apache's passwords.
 */
void granted_make_password(const char *secret, session_id_t session_id,
			   uint8_t ret_password[ZK_PASSWORD_SIZE]);
bool granted_is_password(const char *secret, session_id_t session_id, struct bytes password);

#endif
