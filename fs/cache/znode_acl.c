/*
 * The ACLs in the cache of znodes, and the attributes that are stored in them.
 *
 * The getACL goes out right before another question, so it takes no round trip of its own and
 * nobody waits for it. The czxid and the aversion of each later Stat tell whether its answer still
 * holds.
 */
#include <stdlib.h>

#include "fs/base/protect.h"
#include "fs/base/reply.h"
#include "fs/cache/znode_impl.h"
#include "fs/core/fs.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/client/client.h"
#include "src/zk/code.h"
#include "src/zk/rename_marker.h"

/* Any client can store malformed attributes in any number of znodes. */
enum { MALFORMED_WARNINGS_MAX = 10 };

struct asking {
	struct fs *fs;
	struct znode *znode; /* in use */
	uint64_t id;
};

void znode_acl_drop(struct znode_cache *cache, struct znode *znode)
{
	cache->size -= bytes_size(znode->acl.list.encoded);
	free(znode->acl.memory);
	if (znode->acl.hash)
		map_remove(&cache->by_hash, &znode->acl.by_hash);
	znode->acl = (struct znode_acl){.is_asked = znode->acl.is_asked};
	znode_recount(cache, znode);
}

static void warn_of_malformed(struct fs *fs, const struct znode *znode)
{
	if (fs->znodes.malformed_count >= MALFORMED_WARNINGS_MAX)
		return;
	fs->znodes.malformed_count++;
	log_warn("attributes", "%s: ignoring stored attributes that can't be parsed%s", znode->path,
		 fs->znodes.malformed_count < MALFORMED_WARNINGS_MAX
			 ? ""
			 : "; further such znodes are not logged");
}

static bool is_private(const struct attrs *attrs)
{
	return (attrs->has & ATTRS_MODE) && !(attrs->mode & 0004);
}

static void warn_if_exposed(struct fs *fs, const struct znode *znode)
{
	if (fs->znodes.warned_of_exposure || !is_private(&znode->attrs) ||
	    !protect_is_public(&znode->acl.list))
		return;
	fs->znodes.warned_of_exposure = true;
	log_warn("attributes",
		 "%s has the private mode %04o, but its ACL lets world:anyone read it from a "
		 "server; %s. This is logged once",
		 znode->path, (unsigned)znode->attrs.mode,
		 identity_entry(&fs->identity) ? "repeat its chmod to protect it"
					       : "see Protecting secrets in zkfs(8)");
}

struct znode *znode_of_hash(const struct fs *fs, uint64_t hash)
{
	struct map_entry *found = map_find(&fs->znodes.by_hash, bytes_of(&hash, sizeof(hash)));

	return found ? map_item(found, struct znode, acl.by_hash) : NULL;
}

static void list_by_hash(struct fs *fs, struct znode *znode)
{
	uint64_t hash = rename_marker_hash(bytes_of_text(znode->path));

	if (hash == 0 || znode_of_hash(fs, hash))
		return;
	znode->acl.hash = hash;
	map_insert(&fs->znodes.by_hash, &znode->acl.by_hash,
		   bytes_of(&znode->acl.hash, sizeof(hash)));
}

/* Clients that do not know the entry remove it with every setACL. That must not reveal a secret. */
static void keep_private(struct znode *znode, const struct attrs *now)
{
	if (!znode->attrs_are_lost)
		log_warn("attributes",
			 "%s: a setACL has removed its mode %04o and owner %u:%u, so other mounts "
			 "may let all users read it; run chmod and chown",
			 znode->path, (unsigned)znode->attrs.mode, (unsigned)znode->attrs.uid,
			 (unsigned)znode->attrs.gid);
	znode->attrs_are_lost = true;
	znode->attrs.has &= ATTRS_ACCESS;
	znode->attrs.narrowing = now->narrowing;
	znode->attrs.is_protected = now->is_protected;
}

static void take_attrs(struct fs *fs, struct znode *znode)
{
	bool was_private = znode->attrs_czxid == znode->acl.czxid && is_private(&znode->attrs);
	struct attrs attrs;

	if (!attrs_read(&znode->acl.list, znode->acl.aversion, &attrs))
		warn_of_malformed(fs, znode);
	attrs.is_root = fs_is_root(fs, bytes_of_text(znode->path));
	znode->attrs_czxid = znode->acl.czxid;
	znode->attrs_are_raised = false;
	if (was_private && !(attrs.has & ATTRS_MODE)) {
		keep_private(znode, &attrs);
		return;
	}
	znode->attrs = attrs;
	znode->attrs_are_lost = false;
	warn_if_exposed(fs, znode);
}

static bool refuses_notices(const struct zk_acls *acls)
{
	const int32_t needed = ZK_PERM_CREATE | ZK_PERM_DELETE;
	struct zk_acl acl;

	for (size_t at = 0; zk_acls_next(acls, &at, &acl);)
		if ((acl.perms & ZK_PERM_ADMIN) && (acl.perms & needed) != needed)
			return true;
	return false;
}

static void take(struct fs *fs, struct znode *znode, const struct zk_acls *acls,
		 const struct zk_stat *stat)
{
	size_t size = bytes_size(acls->encoded);
	void *memory = mem_dup(acls->encoded.data, size);
	struct zk_acls list = {acls->count, bytes_of(memory, size)};

	znode_acl_drop(&fs->znodes, znode);
	list_by_hash(fs, znode);
	fs->znodes.size += size;
	znode->acl.memory = memory;
	znode->acl.list = list;
	znode_recount(&fs->znodes, znode);
	znode->acl.refuses_notices = refuses_notices(&list);
	znode->acl.is_known = true;
	znode->acl.serial = ++fs->znodes.acl_count;
	znode->acl.czxid = stat->czxid;
	znode->acl.aversion = stat->aversion;
	take_attrs(fs, znode);
}

static void take_response(struct fs *fs, struct znode *znode,
			  const struct zk_get_acl_response *response)
{
	struct attrs before;
	bool is_comparable;

	/* A bare node gives a new entry the attributes of the evicted one when it is restored. */
	if (!znode->attrs_czxid)
		(void)node_of_path(fs, bytes_of_text(znode->path));
	is_comparable = znode->attrs_czxid && znode->attrs_czxid == response->stat.czxid &&
			!znode->attrs_are_raised;
	before = znode->attrs;
	take(fs, znode, &response->acls, &response->stat);
	if (is_comparable && !attrs_are_shown_alike(&before, &znode->attrs) && fs->znodes.on_attrs)
		fs->znodes.on_attrs(fs, znode);
}

static void take_refusal(struct fs *fs, struct znode *znode)
{
	znode_acl_drop(&fs->znodes, znode);
	znode->acl.is_known = true;
	znode->acl.serial = ++fs->znodes.acl_count;
	znode->acl.is_refused = true;
	znode->acl.awaits_stat = true;
	znode->attrs = (struct attrs){.is_protected = true,
				      .is_root = fs_is_root(fs, bytes_of_text(znode->path))};
}

static void on_reply(const struct zk_reply *reply, void *data)
{
	struct asking *asking = data;
	struct fs *fs = asking->fs;
	struct znode *znode = asking->znode;
	struct zk_get_acl_response response = {0};

	znode->acl.is_asked = false;
	if (reply->outcome == ZK_OUTCOME_LATE)
		client_abandon(fs->client, asking->id);
	else if (reply_acl(reply, &response) == 0)
		take_response(fs, znode, &response);
	else if (reply->outcome == ZK_OUTCOME_REPLIED && reply->code == ZK_NOAUTH)
		take_refusal(fs, znode);
	if (response.stat.czxid)
		znode_take_kind(znode, reply->body, response.stat.czxid);
	/* The question that follows reports any other failure. */
	znode_unuse(fs, znode);
	free(asking);
}

void znode_acl_ask(struct fs *fs, struct znode *znode)
{
	struct bytes path = bytes_of_text(znode->path);
	struct zk_request request;
	struct asking *asking;

	if ((znode->acl.is_known && !znode->acl.is_doubted) || znode->acl.is_asked)
		return;
	asking = mem_alloc(sizeof(*asking));
	*asking = (struct asking){.fs = fs, .znode = znode};
	znode_build_get_acl(fs, path, &request);
	if (client_submit(fs->client, &request, on_reply, asking, &asking->id) != 0) {
		free(asking);
		return;
	}
	znode->acl.is_asked = true;
	znode->use_count++;
}

void znode_acl_check(struct znode *znode)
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

void znode_acl_set(struct fs *fs, struct bytes path, const struct zk_acls *acls,
		   const struct zk_stat *stat)
{
	struct znode *znode = znode_use(fs, path);

	take(fs, znode, acls, stat);
	/* No other setACL has come in between, so what was readable still is. */
	if (znode->stat.czxid == stat->czxid && znode->stat.aversion == stat->aversion - 1)
		znode->stat.aversion = stat->aversion;
	znode_set(fs, path, NULL, stat);
	znode->readable |= protect_is_public(acls);
	znode_unuse(fs, znode);
}

const struct attrs *znode_peek_attrs(const struct fs *fs, struct bytes path)
{
	const struct znode *znode = znode_peek(fs, path);

	return znode && znode_is_fresh(fs, znode) ? &znode->attrs : NULL;
}
