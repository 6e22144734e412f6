/*
 * The containers and TTL znodes of a tree, which a leader looks through now and then. All others
 * cost nothing for it.
 */
#include <stdlib.h>

#include "replica/tree/tree_impl.h"
#include "src/base/assert.h"
#include "src/base/mem.h"

struct removable {
	struct map_entry entry;
	struct list ttl_link; /* in tree->with_ttl, unless it is a container */
	struct znode *znode;  /* the key */
};

static struct bytes key_of(struct znode *const *znode)
{
	return bytes_of(znode, sizeof(*znode));
}

void tree_add_removable(struct tree *tree, struct znode *znode)
{
	struct removable *removable = mem_zalloc(sizeof(*removable));

	removable->znode = znode;
	list_init(&removable->ttl_link);
	if (tree_kind_of(tree, znode) == ZNODE_TTL) {
		list_append(&tree->with_ttl, &removable->ttl_link);
		tree->ttl_counts.added++;
	}
	map_insert(&tree->removables, &removable->entry, key_of(&removable->znode));
}

void tree_drop_removable(struct tree *tree, struct znode *znode)
{
	struct map_entry *entry = map_find(&tree->removables, key_of(&znode));
	struct removable *removable;

	ASSERT(entry);
	removable = map_item(entry, struct removable, entry);
	if (tree->next_with_ttl == &removable->ttl_link)
		tree->next_with_ttl = removable->ttl_link.next;
	tree->ttl_counts.removed += list_is_linked(&removable->ttl_link);
	list_remove(&removable->ttl_link);
	if (tree->next_removable == entry)
		tree->next_removable = map_next(&tree->removables, entry);
	map_remove(&tree->removables, entry);
	free(removable);
}

void tree_claim_ephemerals(struct tree *tree, session_id_t id)
{
	if (tree->extended_types || !tree_owner_is_ttl(tree, id))
		return;
	for (struct list *link = tree->with_ttl.next; link != &tree->with_ttl;) {
		struct znode *znode = list_item(link, struct removable, ttl_link)->znode;

		link = link->next;
		if (znode_stored_stat(znode).ephemeral_owner != id)
			continue;
		tree_drop_removable(tree, znode);
		tree_session_add_ephemeral(tree, znode);
		tree->ephemeral_count++;
	}
}

void tree_rewind_removables(struct tree *tree)
{
	tree->next_removable = map_first(&tree->removables);
}

const struct znode *tree_next_removable(struct tree *tree)
{
	struct map_entry *entry = tree->next_removable;

	if (!entry)
		return NULL;
	tree->next_removable = map_next(&tree->removables, entry);
	return map_item(entry, struct removable, entry)->znode;
}

void tree_rewind_with_ttl(struct tree *tree)
{
	tree->next_with_ttl = tree->with_ttl.next;
}

const struct znode *tree_next_with_ttl(struct tree *tree)
{
	struct list *link = tree->next_with_ttl;

	if (link == &tree->with_ttl)
		return NULL;
	tree->next_with_ttl = link->next;
	return list_item(link, struct removable, ttl_link)->znode;
}

struct tree_ttl_counts tree_ttl_counts(const struct tree *tree)
{
	return tree->ttl_counts;
}
