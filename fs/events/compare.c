#include "fs/events/compare.h"

#include <stdlib.h>
#include <string.h>

#include "fs/core/fs.h"
#include "fs/events/change_impl.h"
#include "fs/events/inject.h"
#include "src/base/list.h"
#include "src/base/mem.h"
#include "src/client/client.h"
#include "src/zk/code.h"
#include "src/zk/path.h"

/* A path to be compared; in compare->waiting until it is asked for. */
struct item {
	struct list link;
	struct map_entry by_path; /* in compare->saved */
	struct compare *compare;
	unsigned round;
	char *path;
	bool is_name; /* a name in a live directory; else a live node */
	bool was_known;
	bool is_dir;
	zxid_t czxid;             /* of the node */
	struct jute_strings list; /* of the directory's children, as known before */
	void *list_memory;
	struct names *names; /* of a directory whose list has come; or NULL */
};

/* A note about a path; each map of notes uses some of the fields. */
struct note {
	struct map_entry by_path;
	unsigned told; /* events, as 1 << enum zk_event_type */
	/* The outcome of own writes; zxid 0: not known. */
	bool is_gone;
	bool is_made; /* with czxid */
	zxid_t czxid;
	zxid_t mzxid;
	char path[];
};

struct compare {
	struct fs *fs;
	compare_difference_fn on_difference;
	void *data;
	zxid_t seen_zxid;
	unsigned round; /* answers of an interrupted round are ignored */
	bool complete;  /* no comparison is under way */
	struct list waiting;
	struct list asked;
	struct map saved;   /* items with the lists of compare_save_lists */
	size_t in_flight;   /* items in asked */
	struct map deleted; /* notes of ends that were told */
	struct map own;     /* of own writes during a comparison */
	struct map told;    /* of events that were told during a comparison */
};

static void ask_next(struct compare *compare);
static void names_free(struct names *names);

static struct item *item_new(struct compare *compare, const char *path)
{
	struct item *item = mem_zalloc(sizeof(*item));

	list_init(&item->link);
	item->compare = compare;
	item->round = compare->round;
	item->path = mem_strdup(path);
	item->list = JUTE_STRINGS_NULL;
	return item;
}

static void item_free(struct item *item)
{
	list_remove(&item->link);
	free(item->path);
	free(item->list_memory);
	names_free(item->names);
	free(item);
}

/* An answer has come: free the item, and ask for the next one. */
static void item_done(struct item *item)
{
	struct compare *compare = item->compare;

	item_free(item);
	compare->in_flight--;
	ask_next(compare);
}

static void tell(struct compare *compare, enum zk_event_type type, const char *path)
{
	compare->on_difference(compare->data, type, bytes_of_text(path));
}

/* ---- notes ---- */

static struct note *note_find(const struct map *notes, struct bytes path)
{
	struct map_entry *entry = map_find(notes, path);

	return entry ? map_item(entry, struct note, by_path) : NULL;
}

static void note_drop(struct map *notes, struct note *note)
{
	map_remove(notes, &note->by_path);
	free(note);
}

static void notes_clear(struct map *notes)
{
	map_for_each (notes, at)
		note_drop(notes, map_item(at, struct note, by_path));
}

static struct note *note_get(struct map *notes, struct bytes path)
{
	struct note *note = note_find(notes, path);

	if (note)
		return note;
	if (notes->count >= COMPARE_NOTES_MAX)
		note_drop(notes, map_item(map_first(notes), struct note, by_path));
	note = mem_zalloc(sizeof(*note) + bytes_size(path) + 1);
	memcpy(note->path, path.data, bytes_size(path));
	map_insert(notes, &note->by_path, bytes_of_text(note->path));
	return note;
}

/* ---- own writes ---- */

void compare_own(struct compare *compare, enum zk_event_type kind, struct bytes path,
		 const struct zk_stat *stat)
{
	struct note *own;

	if (compare->complete)
		return;
	own = note_get(&compare->own, path);
	if (kind != ZK_EVENT_NODE_DATA_CHANGED) {
		own->is_gone = kind == ZK_EVENT_NODE_DELETED;
		own->is_made = kind == ZK_EVENT_NODE_CREATED;
		own->czxid = stat ? stat->czxid : 0;
	}
	own->mzxid = stat ? stat->mzxid : 0;
}

static bool is_gone_by_us(const struct compare *compare, struct bytes path)
{
	const struct note *own = note_find(&compare->own, path);

	return own && own->is_gone;
}

static bool is_made_by_us(const struct compare *compare, struct bytes path,
			  const struct zk_stat *stat)
{
	const struct note *own = note_find(&compare->own, path);

	return own && own->is_made && (own->czxid == 0 || own->czxid == stat->czxid);
}

static bool is_changed_by_us(const struct compare *compare, struct bytes path,
			     const struct zk_stat *stat)
{
	const struct note *own = note_find(&compare->own, path);

	return own && !own->is_gone && (own->mzxid == 0 || own->mzxid == stat->mzxid);
}

/* ---- events during a comparison ---- */

void compare_told(struct compare *compare, enum zk_event_type type, struct bytes path)
{
	if (!compare->complete)
		note_get(&compare->told, path)->told |= 1u << type;
}

static bool has_event(const struct compare *compare, enum zk_event_type type, struct bytes path)
{
	const struct note *note = note_find(&compare->told, path);

	return note && (note->told & 1u << type);
}

/* ---- the names of a directory ---- */

/* The names of a list as a map; they point into the list. */
struct name_set {
	struct map names;
	struct map_entry *memory;
};

static void name_set_init(struct name_set *set, const struct jute_strings *list)
{
	struct bytes name;
	size_t count = 0;

	map_init(&set->names);
	set->memory =
		mem_zalloc((list->count > 0 ? (size_t)list->count : 0) * sizeof(struct map_entry));
	for (size_t at = 0; jute_strings_next(list, &at, &name);)
		if (!map_find(&set->names, name))
			map_insert(&set->names, &set->memory[count++], name);
}

static void name_set_release(struct name_set *set)
{
	map_release(&set->names);
	free(set->memory);
}

/*
 * The names of a directory are compared one by one, for which it waits once more:
 * there may be many.
 */
struct names {
	struct name_set before;
	struct jute_strings now;
	void *now_memory;
	size_t at;
};

static void names_free(struct names *names)
{
	if (!names)
		return;
	name_set_release(&names->before);
	free(names->now_memory);
	free(names);
}

static void tell_gone(const struct item *item, const struct jute_strings *now)
{
	struct compare *compare = item->compare;
	struct name_set now_set;
	struct bytes name;

	name_set_init(&now_set, now);
	for (size_t at = 0; jute_strings_next(&item->list, &at, &name);) {
		char *text = zk_path_join(bytes_of_text(item->path), name);
		struct bytes path = bytes_of_text(text);

		/* The comparison of a live node tells of its end. */
		if (!map_find(&now_set.names, name) && !map_find(&compare->deleted, path) &&
		    !is_gone_by_us(compare, path) && !node_of_path(compare->fs, path))
			tell(compare, ZK_EVENT_NODE_DELETED, text);
		free(text);
	}
	name_set_release(&now_set);
}

static void begin_names(struct item *item, const struct jute_strings *now)
{
	struct names *names = mem_zalloc(sizeof(*names));

	name_set_init(&names->before, &item->list);
	names->now = *now;
	names->now_memory = mem_dup(now->encoded.data, bytes_size(now->encoded));
	names->now.encoded.data = names->now_memory;
	item->names = names;
}

/* The next name to ask for, as an item; NULL at the end. Live nodes are compared by themselves. */
static struct item *next_name(struct item *dir)
{
	struct names *names = dir->names;
	struct bytes name;

	while (jute_strings_next(&names->now, &names->at, &name)) {
		char *path = zk_path_join(bytes_of_text(dir->path), name);
		struct item *item = NULL;

		if (!node_of_path(dir->compare->fs, bytes_of_text(path))) {
			item = item_new(dir->compare, path);
			item->is_name = true;
			item->was_known = map_find(&names->before.names, name);
		}
		free(path);
		if (item)
			return item;
	}
	return NULL;
}

/*
 * With one-shot watches, the server tells of changed values itself when those are
 * set again; without inotify, nobody is told.
 */
static bool has_watched_values(const struct compare *compare, const struct zk_stat *stat)
{
	return stat->num_children > 0 && !compare->fs->znodes.one_shot &&
	       !inject_off_reason(compare->fs);
}

static void on_list(void *data, int32_t code, int error, struct znode *znode)
{
	struct item *item = data;
	struct compare *compare = item->compare;
	bool has_changed;

	if (item->round != compare->round || code != ZK_OK) {
		item_done(item);
		return;
	}
	has_changed = znode->stat.pzxid > compare->seen_zxid;
	if (has_changed)
		tell_gone(item, &znode->children);
	if (!has_changed && !has_watched_values(compare, &znode->stat)) {
		item_done(item);
		return;
	}
	begin_names(item, &znode->children);
	list_remove(&item->link);
	list_prepend(&compare->waiting, &item->link);
	compare->in_flight--;
	ask_next(compare);
}

/* ---- one path ---- */

static bool is_changed(const struct item *item, const struct zk_stat *stat)
{
	const struct compare *compare = item->compare;
	struct bytes path = bytes_of_text(item->path);

	return stat->mzxid > compare->seen_zxid && !is_changed_by_us(compare, path, stat) &&
	       !has_event(compare, ZK_EVENT_NODE_DATA_CHANGED, path);
}

/*
 * A setACL has no zxid, so only the trace of its notice (src/zk/rename_marker.h) dates it. A lock
 * or a child leaves the same trace, and an ephemeral has none.
 */
static bool may_have_new_attrs(const struct compare *compare, const struct znode *znode)
{
	return znode->stat.aversion > 0 && znode->attrs.has &&
	       (znode->stat.pzxid > compare->seen_zxid || znode->stat.ephemeral_owner);
}

static void compare_name(const struct item *item, int32_t code, struct znode *znode)
{
	struct compare *compare = item->compare;
	struct bytes path = bytes_of_text(item->path);

	if (code != ZK_OK)
		return;
	if (znode->stat.czxid <= compare->seen_zxid) {
		if (is_changed(item, &znode->stat))
			tell(compare, ZK_EVENT_NODE_DATA_CHANGED, item->path);
		if (may_have_new_attrs(compare, znode))
			change_raise_found_attrs(compare->fs, znode);
		return;
	}
	if (is_made_by_us(compare, path, &znode->stat) ||
	    has_event(compare, ZK_EVENT_NODE_CREATED, path))
		return;
	if (item->was_known && !map_find(&compare->deleted, path))
		tell(compare, ZK_EVENT_NODE_DELETED, item->path);
	tell(compare, ZK_EVENT_NODE_CREATED, item->path);
}

/* With a note, as the node may be detached by the time that its name's turn comes. */
static void tell_of_node(const struct item *item, enum zk_event_type type)
{
	compare_told(item->compare, type, bytes_of_text(item->path));
	tell(item->compare, type, item->path);
}

/* Tell that a live node is gone; false if that was told already, or done by this mount. */
static bool compare_node_gone(const struct item *item)
{
	struct bytes path = bytes_of_text(item->path);

	if (is_gone_by_us(item->compare, path) ||
	    has_event(item->compare, ZK_EVENT_NODE_DELETED, path))
		return false;
	tell_of_node(item, ZK_EVENT_NODE_DELETED);
	return true;
}

static void compare_node(const struct item *item, const struct znode *znode)
{
	struct compare *compare = item->compare;
	struct bytes path = bytes_of_text(item->path);
	const struct zk_stat *stat = &znode->stat;

	if (item->czxid && stat->czxid != item->czxid && !is_made_by_us(compare, path, stat)) {
		/* After a missed DELETED, the CREATED must come last, even if it was told. */
		if (compare_node_gone(item) || !has_event(compare, ZK_EVENT_NODE_CREATED, path))
			tell_of_node(item, ZK_EVENT_NODE_CREATED);
	} else if (is_changed(item, stat) ||
		   (!item->is_dir && znode_is_shown_as_dir(compare->fs, znode))) {
		tell_of_node(item, ZK_EVENT_NODE_DATA_CHANGED);
	}
}

/* Watchers keep the root when it is deleted, so they need an event for each of its names. */
static void compare_root_gone(const struct item *item)
{
	tell_gone(item, &JUTE_STRINGS_NULL);
	tell(item->compare, ZK_EVENT_NODE_DELETED, item->path);
}

static void on_znode(void *data, int32_t code, int error, struct znode *znode)
{
	struct item *item = data;
	struct compare *compare = item->compare;

	if (item->round != compare->round) {
		item_done(item);
		return;
	}
	if (item->is_name)
		compare_name(item, code, znode);
	else if (code == ZK_NONODE && fs_is_root(compare->fs, bytes_of_text(item->path)))
		compare_root_gone(item);
	else if (code == ZK_NONODE)
		(void)compare_node_gone(item);
	else if (code == ZK_OK)
		compare_node(item, znode);
	if (item->is_dir && code == ZK_OK)
		znode_get(compare->fs, bytes_of_text(item->path), ZNODE_STAT | ZNODE_CHILDREN,
			  on_list, item);
	else
		item_done(item);
}

/* The next item to ask for; NULL at the end. */
static struct item *next_item(struct compare *compare)
{
	for (struct list *at; (at = list_first(&compare->waiting));) {
		struct item *item = list_item(at, struct item, link);
		struct item *name;

		if (!item->names) {
			list_remove(at);
			return item;
		}
		name = next_name(item);
		if (name)
			return name;
		item_free(item);
	}
	return NULL;
}

static void ask_next(struct compare *compare)
{
	struct item *item;

	while (compare->in_flight < COMPARE_FLIGHT_MAX && (item = next_item(compare))) {
		list_append(&compare->asked, &item->link);
		compare->in_flight++;
		if (item->is_name)
			znode_get(compare->fs, bytes_of_text(item->path), ZNODE_STAT, on_znode,
				  item);
		else
			znode_get_shown(compare->fs, bytes_of_text(item->path), on_znode, item);
	}
	if (compare->in_flight == 0) {
		compare->complete = true;
		notes_clear(&compare->own);
		notes_clear(&compare->told);
	}
}

/* ---- a round ---- */

static bool is_compared(const struct node *node)
{
	return node->attached && node_is_live(node) &&
	       (node->kind == NODE_FILE || node->kind == NODE_DIR) && !node_is_unborn(node);
}

static void keep_list(struct item *item, const struct znode *znode)
{
	if (!znode || !znode->children_memory)
		return;
	item->list = znode->children;
	item->list_memory =
		mem_dup(znode->children.encoded.data, bytes_size(znode->children.encoded));
	item->list.encoded.data = item->list_memory;
}

static void drop(struct list *items)
{
	list_for_each_safe (items, at)
		item_free(list_item(at, struct item, link));
}

void compare_interrupted(struct compare *compare)
{
	drop(&compare->waiting);
	compare->round++;
	notes_clear(&compare->told);
	if (compare->complete)
		compare->seen_zxid = zk_client_last_zxid(client_session(compare->fs->client));
}

void compare_from(struct compare *compare, zxid_t zxid)
{
	compare->seen_zxid = zxid;
}

void compare_save_lists(struct compare *compare)
{
	map_for_each (&compare->fs->nodes.by_id, at) {
		const struct node *node = node_of_slot(compare->fs, node_slot_at(at));
		struct item *item;

		if (!is_compared(node) || node->kind != NODE_DIR ||
		    map_find(&compare->saved, bytes_of_text(node->path)))
			continue;
		item = item_new(compare, node->path);
		keep_list(item, znode_peek(compare->fs, bytes_of_text(node->path)));
		map_insert(&compare->saved, &item->by_path, bytes_of_text(item->path));
	}
}

static struct item *take_saved(struct compare *compare, struct map_entry *entry)
{
	struct item *item = map_item(entry, struct item, by_path);

	map_remove(&compare->saved, entry);
	item->round = compare->round;
	return item;
}

static void drop_saved(struct compare *compare)
{
	map_for_each (&compare->saved, at)
		item_free(take_saved(compare, at));
}

void compare_begin(struct compare *compare)
{
	struct fs *fs = compare->fs;

	compare->complete = false;
	map_for_each (&fs->nodes.by_id, at) {
		const struct node *node = node_of_slot(compare->fs, node_slot_at(at));
		struct map_entry *saved;
		struct item *item;

		if (!is_compared(node))
			continue;
		saved = map_find(&compare->saved, bytes_of_text(node->path));
		item = saved ? take_saved(compare, saved) : item_new(compare, node->path);
		item->czxid = node->czxid;
		item->is_dir = node->kind == NODE_DIR;
		if (item->is_dir && !item->list_memory)
			keep_list(item, znode_peek(fs, bytes_of_text(node->path)));
		list_append(&compare->waiting, &item->link);
	}
	drop_saved(compare);
	ask_next(compare);
}

bool compare_is_complete(const struct compare *compare)
{
	return compare->complete;
}

void compare_deleted(struct compare *compare, struct bytes path)
{
	struct note *known = note_find(&compare->deleted, path);

	if (known)
		note_drop(&compare->deleted, known); /* so that it is the latest */
	(void)note_get(&compare->deleted, path);
}

struct compare *compare_new(struct fs *fs, compare_difference_fn on_difference, void *data)
{
	struct compare *compare = mem_zalloc(sizeof(*compare));

	compare->fs = fs;
	compare->on_difference = on_difference;
	compare->data = data;
	compare->complete = true;
	list_init(&compare->waiting);
	list_init(&compare->asked);
	map_init(&compare->saved);
	map_init(&compare->deleted);
	map_init(&compare->own);
	map_init(&compare->told);
	return compare;
}

void compare_free(struct compare *compare)
{
	if (!compare)
		return;
	drop(&compare->waiting);
	drop(&compare->asked); /* the client is gone: no answer comes any more */
	drop_saved(compare);
	map_release(&compare->saved);
	notes_clear(&compare->deleted);
	map_release(&compare->deleted);
	notes_clear(&compare->own);
	map_release(&compare->own);
	notes_clear(&compare->told);
	map_release(&compare->told);
	free(compare);
}
