/* The paths that wait to be compared, and what a comparison need not report. */
#include <stdlib.h>
#include <string.h>

#include "fs/events/compare_impl.h"
#include "src/base/mem.h"
#include "src/base/number.h"

/* ---- items ---- */

struct compare_item *compare_add(struct compare *compare, struct bytes path)
{
	struct compare_item *item = mem_zalloc(sizeof(*item) + bytes_size(path) + 1);

	item->compare = compare;
	memcpy(item->path, path.data, bytes_size(path));
	list_init(&item->link);
	list_append(&compare->waiting, &item->link);
	return item;
}

void compare_item_free(struct compare_item *item)
{
	list_remove(&item->link);
	free(item);
}

bool compare_takes_node(const struct compare *compare, const struct node *node)
{
	return node && node->nodeid < compare->end_nodeid && node->attached && node_is_live(node) &&
	       (node->kind == NODE_FILE || node->kind == NODE_DIR) && !node->open.is_unborn;
}

/* ---- notes ---- */

struct compare_note *compare_find_note(const struct map *notes, struct bytes path)
{
	struct map_entry *entry = map_find(notes, path);

	return entry ? map_item(entry, struct compare_note, by_path) : NULL;
}

static void note_drop(struct map *notes, struct compare_note *note)
{
	map_remove(notes, &note->by_path);
	free(note);
}

void compare_clear_notes(struct map *notes)
{
	map_for_each (notes, at)
		note_drop(notes, map_item(at, struct compare_note, by_path));
}

static struct compare_note *note_get(struct map *notes, struct bytes path)
{
	struct compare_note *note = compare_find_note(notes, path);

	if (note)
		return note;
	if (notes->count >= COMPARE_NOTES_MAX)
		note_drop(notes, map_item(map_first(notes), struct compare_note, by_path));
	note = mem_zalloc(sizeof(*note) + bytes_size(path) + 1);
	memcpy(note->path, path.data, bytes_size(path));
	map_insert(notes, &note->by_path, bytes_of_text(note->path));
	return note;
}

/* ---- own writes ---- */

void compare_own(struct compare *compare, enum zk_event_type kind, struct bytes path,
		 const struct zk_stat *stat)
{
	struct compare_note *own;

	if (kind == ZK_EVENT_NODE_CREATED)
		path_ring_remove(&compare->deleted, path);
	if (compare->phase == COMPARE_COMPLETE)
		return;
	own = note_get(&compare->own, path);
	if (kind != ZK_EVENT_NODE_DATA_CHANGED) {
		own->is_gone = kind == ZK_EVENT_NODE_DELETED;
		own->is_made = kind == ZK_EVENT_NODE_CREATED;
		own->czxid = stat ? stat->czxid : 0;
	}
	own->mzxid = stat ? stat->mzxid : 0;
}

/* ---- what has been told ---- */

void compare_told(struct compare *compare, enum zk_event_type type, struct bytes path)
{
	if (compare->phase != COMPARE_COMPLETE)
		note_get(&compare->told, path)->told |= 1u << type;
}

bool compare_was_told(const struct compare *compare, enum zk_event_type type, struct bytes path)
{
	const struct compare_note *note = compare_find_note(&compare->told, path);

	return note && (note->told & 1u << type);
}

void compare_deleted(struct compare *compare, struct bytes path)
{
	zxid_t zxid = zk_client_last_zxid(client_session(compare->fs->client));

	path_ring_add(&compare->deleted, path, number_max(zxid, compare->event_zxid));
}

void compare_created(struct compare *compare, struct bytes path)
{
	path_ring_remove(&compare->deleted, path);
}

bool compare_has_gone_back(const struct compare *compare)
{
	return compare->has_gone_back;
}
