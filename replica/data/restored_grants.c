#include "replica/data/restored_grants.h"

#include "replica/tree/granted.h"
#include "src/base/siphash.h"

static void write_row(struct buf *text, const struct zk_grant *grant, const char *remark)
{
	struct bytes name = zk_grants_name_of(grant->identity);

	buf_printf(text, " %.*s %s", (int)bytes_size(name), (const char *)name.data,
		   zk_right_name(grant->right));
	if (zk_right_has_path(grant->right))
		buf_printf(text, " %.*s", (int)bytes_size(grant->path),
			   (const char *)grant->path.data);
	buf_printf(text, "%s\n", remark);
}

static bool gives(const struct zk_grants *grants, const struct zk_grant *grant)
{
	const struct zk_grantee *grantee = zk_grants_find_identity(grants, grant->identity);

	if (!grantee || zk_grantee_rank(grantee) == ZK_RIGHT_REVOKED)
		return false;
	return zk_grantee_rank(grantee) >= grant->right ||
	       zk_grantee_right_at(grantee, grant->path) >= grant->right;
}

static bool is_revoked(const struct zk_grants *grants, const struct zk_grant *grant)
{
	return zk_grants_rank_of(grants, grant->identity) == ZK_RIGHT_REVOKED;
}

/* ---- the table's znode ---- */

static void copy_table(struct tree *tree, const struct znode *table)
{
	const struct tree_create create = {
		.path = bytes_of_text(ZK_GRANTS_PATH),
		.data = znode_data(table),
		.acls = acl_list_acls(table->acls),
		.parent_cversion = -1,
		.zxid = znode_stored_stat(table).mzxid,
		.time_ms = znode_stored_stat(table).mtime,
	};

	(void)tree_delete(tree, create.path, 0); /* An unmarked znode may have the name. */
	(void)tree_create(tree, &create);        /* /zookeeper is always there. */
}

struct tree *restored_grants_save(const struct tree *tree)
{
	const struct znode *table = granted_find_table(tree);
	struct tree *saved = table ? tree_new(false) : NULL;

	if (saved)
		copy_table(saved, table);
	return saved;
}

/* It has the secret, which differs for each closing of an ensemble. */
static struct bytes acl_of(const struct znode *table)
{
	return acl_list_acls(table->acls).encoded;
}

uint64_t restored_grants_hash(const struct tree *tree, uint64_t hash)
{
	const struct znode *table = granted_find_table(tree);

	if (!table)
		return hash;
	hash = siphash((uint64_t[2]){hash}, acl_of(table).data, bytes_size(acl_of(table)));
	return siphash((uint64_t[2]){hash, (uint64_t)znode_stored_stat(table).mzxid},
		       znode_data(table).data, bytes_size(znode_data(table)));
}

/* ---- the rows ---- */

/* The administrators that replaced a removed one must stay, or there may be none. */
static void keep_admins(const struct zk_grants *present, const struct zk_grants *restored,
			struct buf *rows, struct buf *text)
{
	const struct zk_grant *grant;

	for (size_t at = 0; (grant = zk_grants_at(present, at)); at++) {
		if (grant->right != ZK_RIGHT_ADMIN || gives(restored, grant) ||
		    is_revoked(restored, grant))
			continue;
		zk_grant_write(rows, grant);
		buf_append_text(text, "An administrator is kept:");
		write_row(text, grant, "");
	}
}

/* Return whether the merged rows differ from the restored ones. */
static bool merge_rows(const struct zk_grants *present, const struct zk_grants *restored,
		       bool is_later, struct buf *rows, struct buf *text)
{
	const struct zk_grant *grant;
	size_t size = text->size;
	bool drops_admin = false;

	for (size_t at = 0; (grant = zk_grants_at(present, at)); at++) {
		if (grant->right != ZK_RIGHT_REVOKED || is_revoked(restored, grant))
			continue;
		zk_grant_write(rows, grant);
		buf_append_text(text, "A revocation is kept:");
		write_row(text, grant,
			  zk_grants_rank_of(restored, grant->identity) == ZK_RIGHT_MEMBER
				  ? " (a voter with this name needs another certificate)"
				  : "");
	}
	for (size_t at = 0; (grant = zk_grants_at(restored, at)); at++) {
		if (is_revoked(restored, grant) || gives(present, grant) ||
		    (!is_later && !is_revoked(present, grant))) {
			zk_grant_write(rows, grant);
			continue;
		}
		drops_admin |= grant->right == ZK_RIGHT_ADMIN;
		if (!is_revoked(present, grant)) {
			buf_append_text(text, "A right stays removed:");
			write_row(text, grant, "");
		}
	}
	if (drops_admin)
		keep_admins(present, restored, rows, text);
	return text->size > size;
}

/* The table keeps its zxid, so a restore of a newer backup can follow, and brings its grants. */
static void merge_tables(struct tree *tree, const struct tree *saved,
			 const struct zk_grants *present, struct buf *text)
{
	const struct znode *table = granted_find_table(tree), *other = granted_find_table(saved);
	struct zk_grants *restored = granted_load_table(tree, NULL);
	struct znode_stat stat = znode_stored_stat(table), other_stat = znode_stored_stat(other);
	bool is_later = bytes_equal(acl_of(table), acl_of(other)) && other_stat.mzxid >= stat.mzxid;
	struct buf rows;

	buf_init(&rows, SIZE_MAX);
	if (merge_rows(present, restored, is_later, &rows, text))
		(void)tree_set_data(tree, bytes_of_text(ZK_GRANTS_PATH), buf_bytes(&rows),
				    stat.version, stat.mzxid, stat.mtime); /* It is there. */
	buf_release(&rows);
	zk_grants_unref(restored);
}

static void describe_changes(struct buf *text, const struct zk_grants *present,
			     const struct zk_grants *restored)
{
	const struct zk_grant *grant;
	size_t count = 0;

	for (size_t at = 0; (grant = zk_grants_at(restored, at)); at++) {
		if (is_revoked(restored, grant) || gives(present, grant))
			continue;
		if (count++ == 0)
			buf_append_text(text, "These rights come back:\n");
		buf_append_text(text, " ");
		write_row(text, grant, "");
	}
	if (count == 0)
		buf_append_text(text, "No revoked or removed right comes back.\n");
	for (size_t at = 0; (grant = zk_grants_at(present, at)); at++) {
		struct bytes name = zk_grants_name_of(grant->identity);

		if (!is_revoked(present, grant) && !gives(restored, grant)) {
			buf_append_text(text, "A grant is lost; repeat it: zkcli grant");
			write_row(text, grant, "");
		}
		if (grant->right == ZK_RIGHT_MEMBER && !is_revoked(present, grant) &&
		    is_revoked(restored, grant))
			buf_printf(
				text,
				"The member %.*s is revoked in this data, so no quorum will form "
				"with it. Give it a certificate with another name, or restore an "
				"export.\n",
				(int)bytes_size(name), (const char *)name.data);
	}
}

void restored_grants_keep(struct tree *tree, const struct tree *saved, bool is_complete,
			  struct zk_grants *initial, struct buf *text)
{
	struct zk_grants *present = saved ? granted_load_table(saved, NULL) : NULL, *restored;
	const struct zk_grant *grant;

	if (saved && granted_find_table(tree)) {
		merge_tables(tree, saved, present, text);
	} else if (saved) {
		copy_table(tree, granted_find_table(saved));
		buf_append_text(text,
				"The restored data has no grants, so the present ones are kept.\n");
	}
	restored = granted_load_table(tree, initial);
	if (present && is_complete) {
		describe_changes(text, present, restored);
	} else if (restored) {
		buf_append_text(text, "These grants apply now. Repeat any later revocation:\n");
		for (size_t at = 0; (grant = zk_grants_at(restored, at)); at++) {
			buf_append_text(text, " ");
			write_row(text, grant, "");
		}
	} else if (!is_complete) {
		buf_append_text(text, "The restored data has no grants, unlike the data that it "
				      "replaces: it is open to everybody. zkcli grants -enforce "
				      "closes it.\n");
	}
	zk_grants_unref(restored);
	zk_grants_unref(present);
}
