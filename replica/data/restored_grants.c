#include "replica/data/restored_grants.h"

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
		write_row(text, grant, is_revoked(present, grant) ? " (revoked)" : " (removed)");
	}
	if (count == 0)
		buf_append_text(text, "No revoked or removed right comes back.\n");
	for (size_t at = 0; (grant = zk_grants_at(present, at)); at++) {
		struct bytes name = zk_grants_name_of(grant->identity);

		if (!is_revoked(present, grant) && !gives(restored, grant)) {
			buf_append_text(text, "A grant is lost; repeat it: zkcli grant");
			write_row(text, grant, "");
		}
		if (grant->right == ZK_RIGHT_REVOKED && !is_revoked(restored, grant))
			buf_printf(text, "A revocation is lost; repeat it: zkcli revoke '%.*s'\n",
				   (int)bytes_size(name), (const char *)name.data);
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

void restored_grants_describe(struct buf *text, bool was_closed, const struct zk_grants *present,
			      const struct zk_grants *restored)
{
	const struct zk_grant *grant;

	if (restored && present) {
		describe_changes(text, present, restored);
	} else if (restored) {
		buf_append_text(text, "These grants apply now. Repeat any later revocation:\n");
		for (size_t at = 0; (grant = zk_grants_at(restored, at)); at++) {
			buf_append_text(text, " ");
			write_row(text, grant, "");
		}
	} else if (was_closed) {
		buf_append_text(text, "The restored data has no grants, unlike the data that it "
				      "replaces: it is open to everybody. zkcli grants -enforce "
				      "closes it.\n");
	}
}
