/* What full and bare nodes share: their memory, their age and their parent. */
#include <stdlib.h>
#include <string.h>

#include "fs/inode/node_impl.h"
#include "src/base/mem.h"

struct node_slot *node_slot_of_id(struct node_table *nodes, uint64_t nodeid)
{
	struct map_entry *found = map_find(&nodes->by_id, bytes_of(&nodeid, sizeof(nodeid)));

	return found ? node_slot_at(found) : NULL;
}

struct bytes node_slot_path(const struct node_slot *slot)
{
	return slot->is_bare ? map_entry_key(&slot->by_key)
			     : bytes_of_text(node_of_full_slot(slot)->path);
}

void node_leave_age(struct node_table *nodes, struct node *node)
{
	nodes->recent_count -= node->slot.is_recent;
	node->slot.is_recent = false;
	list_remove(&node->slot.age);
}

bool node_is_referenced(const struct node *node)
{
	return node->slot.lookup_count > 0 || node->hold_count > 0 || node->slot.child_count > 0;
}

void node_note_use(struct node_table *nodes, struct node *node)
{
	node_leave_age(nodes, node);
	node->slot.is_recent = node_is_referenced(node);
	nodes->recent_count += node->slot.is_recent;
	list_append(node->slot.is_recent ? &nodes->recent : &nodes->abandoned, &node->slot.age);
}

void node_leave_formers(struct node_table *nodes, struct node *node)
{
	list_remove(&node->events.former_link);
	if (node->events.former_of)
		znode_unuse(nodes->cache, node->events.former_of);
	node->events.former_of = NULL;
}

/* The key is about as long as the path. */
size_t node_cost(const struct node *node)
{
	return mem_cost(sizeof(*node)) + 2 * (mem_cost(strlen(node->path) + 1) + MAP_BUCKET_COST);
}

struct node *node_alloc(struct node_table *nodes, struct bytes path)
{
	struct node *node = slabs_zalloc(&nodes->slabs);

	list_init(&node->slot.age);
	list_init(&node->open.unborn);
	list_init(&node->detached.link);
	list_init(&node->cached.link);
	list_init(&node->events.retype_link);
	list_init(&node->events.former_link);
	node->path = bytes_dup(path);
	nodes->size += node_cost(node);
	return node;
}

void node_free(struct node_table *nodes, struct node *node)
{
	nodes->size -= node_cost(node);
	node_leave_age(nodes, node);
	node_leave_formers(nodes, node);
	list_remove(&node->cached.link);
	list_remove(&node->events.retype_link);
	list_remove(&node->detached.link);
	value_drop(node->events.remains);
	free(node->path);
	free(node->key);
	slabs_free(&nodes->slabs, node);
}

/* The caller may still use the parent, so node_table_age frees it if nothing else keeps it. */
void node_leave_parent(struct node_table *nodes, uint64_t parent_nodeid)
{
	struct node_slot *parent = node_slot_of_id(nodes, parent_nodeid);

	if (!parent || --parent->child_count > 0)
		return;
	if (!parent->is_bare) {
		node_note_use(nodes, node_of_full_slot(parent));
	} else if (parent->lookup_count == 0) {
		list_remove(&parent->age);
		list_append(&nodes->abandoned, &parent->age);
	}
}

void node_lend_attrs(struct node *node)
{
	if (node->znode && node->znode->attrs_of.czxid < node->czxid &&
	    !attrs_are_blank(&node->attrs))
		znode_lend_attrs(node->znode, &node->attrs, node->czxid);
}

void node_add_record(struct list *records, const struct node_slot *slot, zxid_t czxid, zxid_t mzxid,
		     bool is_dir)
{
	struct bytes path = node_slot_path(slot);
	struct node_record *record = mem_zalloc(sizeof(*record) + bytes_size(path) + 1);

	*record = (struct node_record){
		.nodeid = node_slot_id(slot), .czxid = czxid, .mzxid = mzxid, .is_dir = is_dir};
	memcpy(record->path, path.data, bytes_size(path)); /* NOLINT(*NonNullParamChecker) */
	list_init(&record->link);
	list_append(records, &record->link);
}

struct node_record *node_next_record(struct list *records)
{
	struct list *first = list_first(records);

	if (!first)
		return NULL;
	list_remove(first);
	return list_item(first, struct node_record, link);
}
