#include "replica/tree/overlay.h"

#include <stdlib.h>
#include <string.h>

#include "replica/tree/footprint.h"
#include "src/base/assert.h"
#include "src/base/mem.h"
#include "src/zk/path.h"

enum { UNDOS_KEPT = 16384 };

struct overlay_entry {
	struct map_entry entry;
	struct list by_zxid;
	struct list by_owner; /* an ephemeral that exists: on its session's proposed_ephemerals */
	/* A child that is not in the tree yet is on this list. Other children may be on it too. */
	struct list children;
	struct list sibling;
	zxid_t zxid;
	bool exists;
	struct overlay_znode znode; /* with a reference of its own to the ACL */
	uint32_t path_size;
	char path[];
};

struct overlay_undo {
	struct overlay_entry *entry;
	bool was_added; /* the change brought the entry itself */
	zxid_t zxid;
	bool exists;
	struct overlay_znode znode;
};

void overlay_init(struct overlay *overlay, struct tree *tree, struct session_tracker *tracker)
{
	*overlay = (struct overlay){.tree = tree, .tracker = tracker, .digest = tree_digest(tree)};
	map_init(&overlay->entries);
	list_init(&overlay->by_zxid);
	spool_init(&overlay->spool, SPOOL_CHUNK_SMALL);
}

static void put_acls(struct overlay *overlay, bool exists, const struct overlay_znode *znode)
{
	if (exists)
		tree_put_acls(overlay->tree, znode->acls);
}

static void free_entry(struct overlay *overlay, struct overlay_entry *entry)
{
	put_acls(overlay, entry->exists, &entry->znode);
	map_remove(&overlay->entries, &entry->entry);
	list_remove(&entry->by_zxid);
	list_remove(&entry->by_owner);
	list_remove(&entry->sibling);
	list_for_each_safe (&entry->children, at)
		list_remove(at);
	spool_free(entry);
}

static void forget_undos(struct overlay *overlay)
{
	for (size_t at = 0; at < overlay->undo_count; at++)
		put_acls(overlay, overlay->undos[at].exists, &overlay->undos[at].znode);
	overlay->undo_count = 0;
	if (overlay->undo_capacity > UNDOS_KEPT) {
		free(overlay->undos);
		overlay->undos = NULL;
		overlay->undo_capacity = 0;
	}
}

void overlay_release(struct overlay *overlay)
{
	forget_undos(overlay);
	list_for_each_safe (&overlay->by_zxid, at)
		free_entry(overlay, list_item(at, struct overlay_entry, by_zxid));
	map_release(&overlay->entries);
	spool_release(&overlay->spool);
	free(overlay->undos);
}

/* ---- looking ---- */

static struct overlay_entry *find_entry(const struct overlay *overlay, struct bytes path)
{
	struct map_entry *entry = map_find(&overlay->entries, path);

	return entry ? map_item(entry, struct overlay_entry, entry) : NULL;
}

static bool look_into_tree(const struct overlay *overlay, struct bytes path,
			   struct overlay_znode *ret_znode)
{
	const struct znode *znode = tree_find(overlay->tree, path);

	if (!znode)
		return false;
	*ret_znode = (struct overlay_znode){
		.stat = znode_stored_stat(znode),
		.child_count = (int32_t)znode_child_count(znode),
		.content_crc = znode->content_crc,
		.data_size = znode->data_size,
		.digest = znode->digest,
		.acls = znode->acls,
	};
	return true;
}

/* The root has two names. */
static struct bytes one_name(struct bytes path)
{
	return bytes_size(path) == 0 ? bytes_of("/", 1) : path;
}

bool overlay_look(const struct overlay *overlay, struct bytes path, struct overlay_znode *ret_znode)
{
	struct overlay_entry *entry = find_entry(overlay, one_name(path));

	if (!entry)
		return look_into_tree(overlay, path, ret_znode);
	if (entry->exists)
		*ret_znode = entry->znode;
	return entry->exists;
}

size_t overlay_visit_children(const struct overlay *overlay, struct bytes path,
			      bool (*visit)(void *data, struct bytes path), void *data)
{
	const struct overlay_entry *parent = find_entry(overlay, path);
	const struct znode *znode = tree_find(overlay->tree, path);
	const struct znode *child = NULL;
	bool goes_on = true;
	size_t count = 0;
	struct buf text;

	buf_init(&text, INT32_MAX);
	for (; goes_on && znode && (child = znode_next_child(znode, child)); count++) {
		struct bytes child_path = znode_path(child, &text);
		const struct overlay_entry *entry = find_entry(overlay, child_path);

		if (!entry || (entry->exists && !list_is_linked(&entry->sibling)))
			goes_on = visit(data, child_path);
	}
	buf_release(&text);
	if (!parent || !goes_on)
		return count;
	list_for_each (&parent->children, at) {
		const struct overlay_entry *entry = list_item(at, struct overlay_entry, sibling);

		count++;
		if (entry->exists && !visit(data, map_entry_key(&entry->entry)))
			break;
	}
	return count;
}

/* ---- changing ---- */

enum znode_kind overlay_kind_of(const struct overlay *overlay, const struct znode_stat *stat)
{
	session_id_t owner = stat->ephemeral_owner;

	return znode_kind_of(owner, tree_owner_is_ttl(overlay->tree, owner) &&
					    (tree_extended_types(overlay->tree) ||
					     !session_find(overlay->tracker, owner)));
}

/*
 * The counts need the same answer when an entry comes and when it goes, so this does not ask for
 * the session. Without extended types, a TTL znode counts as an ephemeral of no tracked session.
 */
static bool is_ephemeral(const struct overlay *overlay, const struct overlay_znode *znode)
{
	return znode_kind_of(znode->stat.ephemeral_owner, tree_extended_types(overlay->tree)) ==
	       ZNODE_EPHEMERAL;
}

static void add_charge(struct overlay *overlay, struct session *session, int64_t charge)
{
	growth_move_charge(&overlay->charges, session->charge, session->charge + charge);
	session->charge += charge;
}

/* The path counts twice, because it has the name. */
static int64_t charge_of(const struct overlay_znode *znode, size_t path_size)
{
	return (int64_t)(FOOTPRINT_ZNODE +
			 footprint_extra(&znode->stat, path_size, znode->data_size) + path_size +
			 znode->data_size + footprint_of_acls(1, znode->acls->size));
}

/* The entry's session gains an ephemeral, and its size in a closeSession; with sign -1 it loses it.
 */
static void count_ephemeral(struct overlay *overlay, struct overlay_entry *entry, int sign)
{
	struct session *session = session_find(overlay->tracker, entry->znode.stat.ephemeral_owner);
	size_t size = sizeof(int32_t) + entry->path_size;
	int64_t charge = sign * charge_of(&entry->znode, entry->path_size);

	if (!session)
		return;
	overlay->growth.charge += charge;
	add_charge(overlay, session, charge);
	list_remove(&entry->by_owner);
	if (sign < 0) {
		session->ephemeral_size -= size;
		return;
	}
	session->ephemeral_size += size;
	list_append(&session->proposed_ephemerals, &entry->by_owner);
}

static int64_t footprint_of(const struct overlay_entry *entry)
{
	const struct overlay_znode *znode = &entry->znode;

	return (int64_t)(footprint_extra(&znode->stat, entry->path_size, znode->data_size) +
			 znode->data_size);
}

/* The entry's znode is created, or with sign -1 deleted. */
static void count_existence(struct overlay *overlay, const struct overlay_entry *entry, int sign)
{
	struct bytes path = bytes_of(entry->path, entry->path_size);

	overlay->growth.size += sign * (int64_t)(FOOTPRINT_ZNODE + bytes_size(zk_path_name(path)));
	if (is_ephemeral(overlay, &entry->znode))
		overlay->growth.ephemeral_count += sign;
	else if (entry->znode.stat.ephemeral_owner != ZNODE_OWNER_CONTAINER &&
		 znode_is_digested(path))
		overlay->growth.persistent_count += sign;
}

static void count(struct overlay *overlay, struct overlay_entry *entry, int sign)
{
	if (!entry->exists)
		return;
	if (is_ephemeral(overlay, &entry->znode))
		count_ephemeral(overlay, entry, sign);
	overlay->growth.size += sign * footprint_of(entry);
	if (!znode_is_digested(bytes_of(entry->path, entry->path_size)))
		return;
	if (sign < 0)
		overlay->digest -= entry->znode.digest;
	else
		overlay->digest += entry->znode.digest;
}

static void move_to(struct overlay *overlay, struct overlay_entry *entry, bool exists,
		    const struct overlay_znode *znode)
{
	count(overlay, entry, -1);
	if (exists)
		entry->znode = *znode;
	if (exists != entry->exists)
		count_existence(overlay, entry, exists ? 1 : -1);
	entry->exists = exists;
	count(overlay, entry, 1);
}

static struct overlay_entry *add_entry(struct overlay *overlay, struct bytes path)
{
	struct overlay_entry *entry =
		spool_alloc(&overlay->spool, sizeof(*entry) + bytes_size(path));

	memset(entry, 0, sizeof(*entry));
	entry->path_size = (uint32_t)bytes_size(path);
	memcpy(entry->path, path.data, entry->path_size);
	list_init(&entry->by_zxid);
	list_init(&entry->by_owner);
	list_init(&entry->children);
	list_init(&entry->sibling);
	map_insert(&overlay->entries, &entry->entry, bytes_of(entry->path, entry->path_size));
	entry->exists = look_into_tree(overlay, path, &entry->znode);
	if (entry->exists)
		acl_list_ref(entry->znode.acls);
	return entry;
}

/* The undo takes over the reference of the state that it remembers. */
static void remember(struct overlay *overlay, struct overlay_entry *entry, bool was_added)
{
	overlay->undos = mem_grow(overlay->undos, overlay->undo_count, &overlay->undo_capacity,
				  sizeof(*overlay->undos));
	overlay->undos[overlay->undo_count++] = (struct overlay_undo){.entry = entry,
								      .was_added = was_added,
								      .zxid = entry->zxid,
								      .exists = entry->exists,
								      .znode = entry->znode};
}

static struct overlay_entry *change(struct overlay *overlay, zxid_t zxid, struct bytes path,
				    bool exists, const struct overlay_znode *znode)
{
	struct overlay_entry *entry = find_entry(overlay, one_name(path));
	bool is_new = !entry;

	if (is_new)
		entry = add_entry(overlay, one_name(path));
	if (exists)
		acl_list_ref(znode->acls);
	remember(overlay, entry, is_new);
	move_to(overlay, entry, exists, znode);
	entry->zxid = zxid;
	list_remove(&entry->by_zxid);
	list_append(&overlay->by_zxid, &entry->by_zxid);
	return entry;
}

static struct overlay_entry *put_entry(struct overlay *overlay, zxid_t zxid, struct bytes path,
				       const struct overlay_znode *znode)
{
	struct overlay_znode put = *znode;

	put.digest = znode_digest(znode->content_crc, &znode->stat);
	return change(overlay, zxid, path, true, &put);
}

void overlay_put(struct overlay *overlay, zxid_t zxid, struct bytes path,
		 const struct overlay_znode *znode)
{
	put_entry(overlay, zxid, path, znode);
}

void overlay_create(struct overlay *overlay, zxid_t zxid, struct bytes path,
		    const struct overlay_znode *znode, const struct overlay_znode *parent)
{
	struct overlay_entry *above = put_entry(overlay, zxid, zk_path_parent(path), parent);
	struct overlay_entry *entry = put_entry(overlay, zxid, path, znode);

	list_remove(&entry->sibling);
	list_append(&above->children, &entry->sibling);
}

void overlay_delete(struct overlay *overlay, zxid_t zxid, struct bytes path)
{
	change(overlay, zxid, path, false, NULL);
}

void overlay_delete_subtree(struct overlay *overlay, zxid_t zxid, struct bytes path)
{
	const struct znode *top = tree_find(overlay->tree, path);
	struct buf below;

	map_for_each (&overlay->entries, at)
		if (zk_path_is_within(map_entry_key(at), path))
			overlay_delete(overlay, zxid, map_entry_key(at));
	buf_init(&below, INT32_MAX);
	for (const struct znode *at = top; at; at = tree_next_within(at, top))
		overlay_delete(overlay, zxid, znode_path(at, &below));
	buf_release(&below);
}

void overlay_begin(struct overlay *overlay)
{
	overlay->growth = (struct growth){0};
	forget_undos(overlay);
}

static void undo(struct overlay *overlay, const struct overlay_undo *last)
{
	struct overlay_entry *entry = last->entry;
	struct overlay_znode undone = entry->znode;
	bool existed = entry->exists;

	move_to(overlay, entry, last->exists, &last->znode); /* It reads the old ACL. */
	put_acls(overlay, existed, &undone);
	entry->zxid = last->zxid;
	/* An older entry keeps its new place: it goes a little later than it could. */
	if (last->was_added)
		free_entry(overlay, entry);
}

void overlay_rollback(struct overlay *overlay)
{
	while (overlay->undo_count > 0)
		undo(overlay, &overlay->undos[--overlay->undo_count]);
}

void overlay_applied(struct overlay *overlay, zxid_t zxid)
{
	struct list *first;

	forget_undos(overlay);
	while ((first = list_first(&overlay->by_zxid))) {
		struct overlay_entry *entry = list_item(first, struct overlay_entry, by_zxid);

		if (entry->zxid > zxid)
			return;
		if (first->next != &overlay->by_zxid)
			map_prepare_removal(
				&overlay->entries,
				&list_item(first->next, struct overlay_entry, by_zxid)->entry);
		free_entry(overlay, entry);
	}
}

/* ---- ephemerals ---- */

static void visit_applied(const struct overlay *overlay, const struct tree_session *session,
			  overlay_path_fn *visit, void *data)
{
	struct overlay_znode znode;

	map_for_each (&session->ephemerals, at) {
		struct bytes path = map_entry_key(at);

		if (overlay_look(overlay, path, &znode) &&
		    znode.stat.ephemeral_owner == session->id)
			visit(data, path);
	}
}

static bool tree_owns(const struct tree_session *session, struct bytes path)
{
	return session && map_find(&session->ephemerals, path) != NULL;
}

void overlay_visit_ephemerals(const struct overlay *overlay, session_id_t session_id,
			      overlay_path_fn *visit, void *data)
{
	const struct tree_session *applied = tree_find_session(overlay->tree, session_id);
	const struct session *session = session_find(overlay->tracker, session_id);

	if (applied)
		visit_applied(overlay, applied, visit, data);
	if (!session)
		return;
	list_for_each (&session->proposed_ephemerals, at) {
		struct overlay_entry *entry = list_item(at, struct overlay_entry, by_owner);
		struct bytes path = map_entry_key(&entry->entry);

		if (!tree_owns(applied, path))
			visit(data, path);
	}
}

static void charge_ephemeral(void *data, struct bytes path)
{
	struct overlay *overlay = data;
	struct overlay_znode znode;

	if (overlay_look(overlay, path, &znode) && is_ephemeral(overlay, &znode))
		add_charge(overlay, session_find(overlay->tracker, znode.stat.ephemeral_owner),
			   charge_of(&znode, bytes_size(path)));
}

void overlay_count_charges(struct overlay *overlay)
{
	if (overlay->has_charges)
		return;
	overlay->has_charges = true;
	overlay->charges = (struct growth_charges){0};
	map_for_each (&overlay->tracker->sessions, at) {
		struct session *session = map_item(at, struct session, entry);

		session->charge = 0;
		overlay_visit_ephemerals(overlay, session->id, charge_ephemeral, overlay);
	}
}
