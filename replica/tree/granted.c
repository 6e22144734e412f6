#include "replica/tree/granted.h"

#include <inttypes.h>
#include <openssl/evp.h>
#include <openssl/sha.h>
#include <stdlib.h>
#include <string.h>

#include "replica/tree/session.h"
#include "src/base/mem.h"

const struct znode *granted_find_table(const struct tree *tree)
{
	const struct znode *znode = tree_find(tree, bytes_of_text(ZK_GRANTS_PATH));
	struct zk_acls acls;

	if (!znode)
		return NULL;
	acls = acl_list_acls(znode->acls);
	return bytes_is_null(zk_grants_find_mark(&acls)) ? NULL : znode;
}

struct zk_grants *granted_load_table(const struct tree *tree, struct zk_grants *initial)
{
	const struct znode *znode = granted_find_table(tree);
	struct zk_grants *grants;
	struct error error;

	if (!znode)
		return zk_grants_ref(initial);
	grants = zk_grants_parse(znode_data(znode), &error);
	return grants ? grants : zk_grants_parse(BYTES_NULL, &error);
}

struct granted granted_to(const struct zk_grants *grants, const struct auth_ids *ids)
{
	struct granted granted = {.is_closed = grants != NULL};
	struct auth_id id;

	if (!grants)
		return (struct granted){.rank = ZK_RIGHT_ADMIN};
	for (size_t at = 0; auth_ids_next(ids, &at, &id);) {
		const struct zk_grantee *grantee;

		if (bytes_equal_text(id.scheme, "super"))
			return (struct granted){.is_closed = true, .rank = ZK_RIGHT_ADMIN};
		grantee = zk_grants_find(grants, id.scheme, id.id);
		if (!grantee)
			continue;
		if (zk_grantee_rank(grantee) > granted.rank)
			granted.rank = zk_grantee_rank(grantee);
		if (granted.count < GRANTED_IDENTITIES_MAX)
			granted.grantees[granted.count++] = grantee;
	}
	return granted;
}

/* Some clients find the servers in the configuration. The table is an empty znode to them. */
static enum zk_right limit_system_right(struct bytes path, enum zk_right right)
{
	if (bytes_equal_text(path, TREE_CONFIG_PATH))
		return ZK_RIGHT_READ;
	if (right < ZK_RIGHT_READ)
		return right;
	return bytes_equal_text(path, ZK_GRANTS_PATH) ? ZK_RIGHT_PASS : ZK_RIGHT_READ;
}

enum zk_right granted_by_rows(const struct granted *granted, struct bytes path,
			      const struct zk_grant **ret_row)
{
	enum zk_right greatest = ZK_RIGHT_NONE;

	if (granted->count == 0 || granted->rank == ZK_RIGHT_REVOKED)
		return ZK_RIGHT_NONE;
	if (bytes_size(path) == 0)
		path = bytes_of_text("/");
	for (size_t at = 0; at < granted->count; at++) {
		enum zk_right right = zk_grantee_search(granted->grantees[at], path, ret_row);

		if (right > greatest)
			greatest = right;
	}
	return zk_path_is_system(path) ? limit_system_right(path, greatest) : greatest;
}

/* Return the child of the path that leads to the row's path, or null. */
static struct bytes find_way(const struct zk_grant *row, struct bytes path)
{
	const char *begin = row->path.data, *end = begin + bytes_size(row->path), *slash;
	const char *name = begin + bytes_size(path) + 1;

	if (bytes_size(row->path) <= bytes_size(path) || !zk_path_is_within(row->path, path))
		return BYTES_NULL;
	slash = memchr(name, '/', (size_t)(end - name));
	return bytes_of(begin, (size_t)((slash ? slash : end) - begin));
}

static bool is_first_way(const struct granted *granted, const struct granted_cursor *cursor,
			 struct bytes child)
{
	const struct zk_grantee *grantee = granted->grantees[cursor->grantee_at];

	for (size_t at = 0; at < cursor->grantee_at; at++)
		if (zk_grantee_right_at(granted->grantees[at], child) != ZK_RIGHT_NONE)
			return false;
	return cursor->row_at == 0 ||
	       !zk_path_is_within(zk_grantee_at(grantee, cursor->row_at - 1)->path, child);
}

bool granted_next_child(const struct granted *granted, struct bytes path,
			struct granted_cursor *cursor, struct bytes *ret_child)
{
	if (bytes_size(path) == 0)
		path = bytes_of_text("/");
	for (; cursor->grantee_at < granted->count; cursor->grantee_at++, cursor->row_at = 0) {
		const struct zk_grantee *grantee = granted->grantees[cursor->grantee_at];
		const struct zk_grant *row;

		while ((row = zk_grantee_at(grantee, cursor->row_at))) {
			struct bytes child = find_way(row, path);
			bool is_new = !bytes_is_null(child) && is_first_way(granted, cursor, child);

			cursor->row_at++;
			cursor->row_count++;
			if (is_new) {
				*ret_child = child;
				return true;
			}
		}
	}
	return false;
}

uint64_t granted_hash(const struct granted *granted)
{
	uint64_t hash = granted_is_unlimited(granted) ? 1 : granted->rank + 2;

	if (!granted->is_closed)
		return 0;
	for (size_t at = 0; granted->rank == ZK_RIGHT_NONE && at < granted->count; at++)
		hash += zk_grantee_hash(granted->grantees[at]);
	return hash;
}

void granted_make_password(const char *secret, session_id_t session_id,
			   uint8_t ret_password[ZK_PASSWORD_SIZE])
{
	uint8_t hash[SHA256_DIGEST_LENGTH];
	char *text;

	if (!secret) {
		session_password(session_id, ret_password);
		return;
	}
	text = mem_printf("%s:%016" PRIx64, secret, (uint64_t)session_id);
	SHA256((const uint8_t *)text, strlen(text), hash);
	memcpy(ret_password, hash, ZK_PASSWORD_SIZE);
	free(text);
}

bool granted_is_password(const char *secret, session_id_t session_id, struct bytes password)
{
	uint8_t expected[ZK_PASSWORD_SIZE];

	granted_make_password(secret, session_id, expected);
	return bytes_size(password) == sizeof(expected) &&
	       CRYPTO_memcmp(password.data, expected, sizeof(expected)) == 0;
}
