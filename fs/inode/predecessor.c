#include "fs/inode/predecessor.h"

#include <stdlib.h>
#include <string.h>

#include "fs/base/times.h"
#include "src/base/mem.h"

/* ---- one predecessor ---- */

struct predecessor *predecessor_new(struct bytes path, const struct viewer *remover)
{
	struct predecessor *predecessor = mem_zalloc(sizeof(*predecessor));

	predecessor->reference_count = 1;
	predecessor->path = bytes_dup(path);
	predecessor->remover = viewer_resolve(remover);
	buf_init(&predecessor->memory, SIZE_MAX); /* a reply bounds it */
	return predecessor;
}

struct predecessor *predecessor_hold(struct predecessor *predecessor)
{
	predecessor->reference_count++;
	return predecessor;
}

void predecessor_drop(struct predecessor *predecessor)
{
	if (!predecessor || --predecessor->reference_count > 0)
		return;
	buf_release(&predecessor->memory);
	free(predecessor->path);
	free(predecessor);
}

void predecessor_set_acls(struct predecessor *predecessor, const struct zk_acls *acls)
{
	predecessor->acls = attrs_join_text(acls, BYTES_NULL, &predecessor->memory);
}

/* ---- the table ---- */

static struct predecessor *item(struct map_entry *entry)
{
	return entry ? map_item(entry, struct predecessor, by_path) : NULL;
}

static size_t size_of(const struct predecessor *predecessor)
{
	return sizeof(*predecessor) + strlen(predecessor->path) + predecessor->memory.size;
}

static void forget(struct predecessors *table, struct predecessor *predecessor)
{
	table->size -= size_of(predecessor);
	map_remove(&table->by_path, &predecessor->by_path);
	predecessor_drop(predecessor);
}

void predecessors_init(struct predecessors *table)
{
	map_init(&table->by_path);
	table->size = 0;
}

void predecessors_release(struct predecessors *table)
{
	while (table->by_path.count > 0)
		forget(table, item(map_first(&table->by_path)));
	map_release(&table->by_path);
}

void predecessors_forget(struct predecessors *table, struct bytes path)
{
	struct predecessor *found = item(map_find(&table->by_path, path));

	if (found)
		forget(table, found);
}

void predecessors_note_successor(struct predecessors *table, struct bytes path)
{
	struct predecessor *found = item(map_find(&table->by_path, path));

	if (found)
		found->has_successor = true;
}

void predecessors_add(struct predecessors *table, struct predecessor *predecessor, msec_t now_ms)
{
	struct bytes path = bytes_of_text(predecessor->path);

	predecessors_forget(table, path);
	table->size += size_of(predecessor);
	while (table->size > PREDECESSORS_SIZE_MAX && table->by_path.count > 0)
		forget(table, item(map_first(&table->by_path)));
	predecessor->expires_ms = now_ms + PREDECESSOR_AGE_MAX_MS;
	map_insert(&table->by_path, &predecessor_hold(predecessor)->by_path, path);
}

struct predecessor *predecessors_find(const struct predecessors *table, struct bytes path,
				      msec_t at_ms)
{
	struct predecessor *found = item(map_find(&table->by_path, path));

	return found && at_ms <= found->expires_ms ? found : NULL;
}

void predecessors_note_wait(struct predecessors *table, const struct viewer *caller,
			    msec_t begun_ms, msec_t now_ms)
{
	struct viewer waiter;

	if (now_ms - begun_ms < PREDECESSOR_WAIT_MIN_MS)
		return;
	waiter = viewer_resolve(caller);
	map_for_each (&table->by_path, at) {
		struct predecessor *predecessor = item(at);
		msec_t left_ms = predecessor->expires_ms - begun_ms;

		/* More than the maximum is left if the entry was added or extended meanwhile. */
		if (predecessor->remover.thread == waiter.thread ||
		    viewer_is_same_process(&predecessor->remover, &waiter))
			predecessor->expires_ms =
				now_ms + msec_min(left_ms, PREDECESSOR_AGE_MAX_MS);
	}
}
