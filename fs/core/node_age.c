/* How nodes age: from recent to idle, and from idle to pruned. See fs/inode/node.h. */
#include "fs/core/fs.h"
#include "fs/core/inval.h"

static struct node_slot *first_slot(const struct list *slots)
{
	return list_is_empty(slots) ? NULL : list_item(slots->next, struct node_slot, age);
}

static void age_oldest(struct fs *fs)
{
	struct node *node = node_of_full_slot(first_slot(&fs->nodes->recent));

	node_leave_age(fs->nodes, node);
	if (node->hold_count > 0)
		return; /* node_drop makes it recent again */
	/* No bare node has attributes in the kernel, so a sync has few to invalidate. */
	if (!inval_cached(fs, node))
		node_note_use(fs->nodes, node);
	else
		node_make_idle(fs->nodes, node);
}

bool node_table_age(struct fs *fs, size_t recent_count_max)
{
	struct node_table *table = fs->nodes;
	size_t count = table->recent_count;
	struct node_slot *slot;

	for (int i = 0; i < NODE_SLICE_COUNT && (slot = first_slot(&table->abandoned)); i++) {
		list_remove(&slot->age);
		node_forget_id(fs->nodes, node_slot_id(slot), 0);
	}
	for (int i = 0; i < NODE_SLICE_COUNT && table->recent_count > recent_count_max; i++)
		age_oldest(fs);
	return !list_is_empty(&table->abandoned) ||
	       (table->recent_count > recent_count_max && table->recent_count < count);
}

bool node_table_prune(struct fs *fs)
{
	uint64_t nodeids[INVAL_PRUNE_COUNT_MAX];
	struct node_slot *slot;
	size_t count = 0;

	while (count < INVAL_PRUNE_COUNT_MAX && (slot = first_slot(&fs->nodes->idle))) {
		list_remove(&slot->age);
		nodeids[count++] = node_slot_id(slot);
	}
	if (count > 0)
		inval_prune(fs, nodeids, count);
	return count > 0;
}
