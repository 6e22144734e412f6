/*
 * The ACLs in the cache of znodes, and the attributes that are stored in them.
 *
 * The getACL goes out right before another question, so it takes no round trip of its own and
 * nobody waits for it. The czxid and the aversion of each later Stat tell whether its answer still
 * holds.
 */
#include "fs/cache/cache_impl.h"

#include <stdlib.h>

#include "fs/base/reply.h"
#include "src/base/mem.h"
#include "src/client/protect.h"
#include "src/zk/code.h"
#include "src/zk/rename_marker.h"

/* Any client can store malformed attributes in any number of znodes. */
enum { MALFORMED_WARNINGS_MAX = 10 };

void acl_drop(struct cache *cache, struct znode *znode)
{
	cache->size -= bytes_size(znode->acl.list.encoded);
	free(znode->acl.memory);
	if (znode->acl.hash)
		map_remove(&cache->by_hash, &znode->acl.by_hash);
	znode->acl = (struct znode_acl){0};
	lru_recount(cache, znode);
}

void acl_note_missing(struct cache *cache, struct znode *znode)
{
	acl_drop(cache, znode);
	znode->attrs_of.are_lost = false;
}

void acl_outdate(struct znode *znode)
{
	znode->acl.is_known = false;
}

void acl_doubt(struct znode *znode)
{
	znode->acl.is_doubted = true;
}

void acl_check(struct znode *znode)
{
	struct znode_acl *acl = &znode->acl;

	if (acl->awaits_stat) {
		acl->czxid = znode->stat.czxid;
		acl->aversion = znode->stat.aversion;
		acl->awaits_stat = false;
	}
	if (acl->czxid != znode->stat.czxid || acl->aversion != znode->stat.aversion)
		acl->is_known = false;
}

struct znode *znode_of_hash(const struct cache *cache, uint64_t hash)
{
	struct map_entry *found = map_find(&cache->by_hash, bytes_of(&hash, sizeof(hash)));

	return found ? map_item(found, struct znode, acl.by_hash) : NULL;
}

static void list_by_hash(struct cache *cache, struct znode *znode)
{
	uint64_t hash = rename_marker_hash(bytes_of_text(znode->path));

	if (hash == 0 || znode_of_hash(cache, hash))
		return;
	znode->acl.hash = hash;
	map_insert(&cache->by_hash, &znode->acl.by_hash, bytes_of(&znode->acl.hash, sizeof(hash)));
}

bool znode_refuses_notices(const struct znode *znode)
{
	const int32_t needed = ZK_PERM_CREATE | ZK_PERM_DELETE;
	struct zk_acl acl;

	for (size_t at = 0; zk_acls_next(&znode->acl.list, &at, &acl);)
		if ((acl.perms & ZK_PERM_ADMIN) && (acl.perms & needed) != needed)
			return true;
	return false;
}

/* ---- attributes ---- */

static void warn_of_malformed(struct cache *cache, const struct znode *znode)
{
	if (cache->malformed_count >= MALFORMED_WARNINGS_MAX)
		return;
	cache->malformed_count++;
	cache_warn(cache, "attributes", "%s: ignoring stored attributes that can't be parsed%s",
		   znode->path,
		   cache->malformed_count < MALFORMED_WARNINGS_MAX
			   ? ""
			   : "; further such znodes are not logged");
}

static bool is_private(const struct attrs *attrs)
{
	return (attrs->has & ATTRS_MODE) && !(attrs->mode & 0004);
}

static void warn_if_exposed(struct cache *cache, const struct znode *znode)
{
	if (cache->warned_of_exposure || !is_private(&znode->attrs) ||
	    !protect_is_public(&znode->acl.list))
		return;
	cache->warned_of_exposure = true;
	cache_warn(cache, "attributes",
		   "%s has the private mode %04o, but its ACL lets world:anyone read it from a "
		   "server; %s. This is logged once",
		   znode->path, (unsigned)znode->attrs.mode,
		   cache->now.has_login ? "repeat its chmod to protect it"
					: "see Protecting secrets in zkfs(8)");
}

/* Clients that do not know the entry remove it with every setACL. That must not reveal a secret. */
static void keep_private(struct cache *cache, struct znode *znode, const struct attrs *now)
{
	if (!znode->attrs_of.are_lost)
		cache_warn(
			cache, "attributes",
			"%s: a setACL has removed its mode %04o and owner %u:%u, so other mounts "
			"may let all users read it; run chmod and chown",
			znode->path, (unsigned)znode->attrs.mode, (unsigned)znode->attrs.uid,
			(unsigned)znode->attrs.gid);
	znode->attrs_of.are_lost = true;
	znode->attrs.has &= ATTRS_ACCESS;
	znode->attrs.narrowing = now->narrowing;
	znode->attrs.is_protected = now->is_protected;
}

static void take_attrs(struct cache *cache, struct znode *znode)
{
	bool was_private = znode->attrs_of.czxid == znode->acl.czxid && is_private(&znode->attrs);
	struct attrs attrs;

	if (!attrs_read(&znode->acl.list, znode->acl.aversion, &attrs))
		warn_of_malformed(cache, znode);
	attrs.is_root = cache_is_root(cache, bytes_of_text(znode->path));
	znode->attrs_of.czxid = znode->acl.czxid;
	znode->attrs_of.are_raised = false;
	if (was_private && !(attrs.has & ATTRS_MODE)) {
		keep_private(cache, znode, &attrs);
		return;
	}
	znode->attrs = attrs;
	znode->attrs_of.are_lost = false;
	warn_if_exposed(cache, znode);
}

void znode_lend_attrs(struct znode *znode, const struct attrs *attrs, zxid_t czxid)
{
	znode->attrs = *attrs;
	znode->attrs_of.czxid = czxid;
}

void znode_note_attrs_raised(struct znode *znode)
{
	znode->attrs_of.are_raised = true;
}

/* ---- replies ---- */

void znode_build_get_acl(const struct cache *cache, struct bytes path,
			 struct zk_request *ret_request)
{
	zk_request_get_acl(ret_request, path);
	if (cache->limits_lists)
		zk_request_ask_kind(ret_request);
}

void znode_set_kind(struct znode *znode, struct zk_kind kind, zxid_t czxid)
{
	znode->kind.value = kind;
	znode->kind.czxid = czxid;
}

void acl_take(struct cache *cache, struct znode *znode, const struct zk_acls *acls,
	      const struct zk_stat *stat)
{
	size_t size = bytes_size(acls->encoded);
	void *memory = mem_dup(acls->encoded.data, size);
	struct zk_acls list = {acls->count, bytes_of(memory, size)};

	acl_drop(cache, znode);
	list_by_hash(cache, znode);
	cache->size += size;
	znode->acl.memory = memory;
	znode->acl.list = list;
	lru_recount(cache, znode);
	znode->acl.is_known = true;
	znode->acl.serial = ++cache->acl_count;
	znode->acl.czxid = stat->czxid;
	znode->acl.aversion = stat->aversion;
	take_attrs(cache, znode);
}

static void take_response(struct cache *cache, struct znode *znode,
			  const struct zk_get_acl_response *response)
{
	bool is_comparable = znode->attrs_of.czxid &&
			     znode->attrs_of.czxid == response->stat.czxid &&
			     !znode->attrs_of.are_raised;
	struct attrs before = znode->attrs;

	acl_take(cache, znode, &response->acls, &response->stat);
	if (is_comparable && !attrs_are_shown_alike(&before, &znode->attrs))
		(void)cache_emit(cache, CACHE_ATTRS, znode);
}

static void take_refusal(struct cache *cache, struct znode *znode)
{
	acl_drop(cache, znode);
	znode->acl.is_known = true;
	znode->acl.serial = ++cache->acl_count;
	znode->acl.is_refused = true;
	znode->acl.awaits_stat = true;
	znode->attrs = (struct attrs){.is_protected = true,
				      .is_root = cache_is_root(cache, bytes_of_text(znode->path))};
}

/* The question that follows reports any other failure. */
void acl_take_reply(struct cache *cache, struct znode *znode, const struct zk_reply *reply)
{
	struct zk_get_acl_response response = {0};
	struct zk_kind kind;

	if (reply_acl(reply, &response) == 0)
		take_response(cache, znode, &response);
	else if (reply->outcome == ZK_OUTCOME_REPLIED && reply->code == ZK_NOAUTH)
		take_refusal(cache, znode);
	if (response.stat.czxid && zk_kind_read(reply->body, &kind))
		znode_set_kind(znode, kind, response.stat.czxid);
}
