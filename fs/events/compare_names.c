/*
 * The names of a directory are compared with the list that the cache had before. Any read may
 * replace that list first, so it is copied when that is about to happen. A directory may have
 * millions of names, and each step takes one of them.
 */
#include <stdlib.h>
#include <string.h>

#include "fs/events/compare_impl.h"
#include "fs/events/inject.h"
#include "src/base/mem.h"
#include "src/zk/path.h"

/* The path and the names follow the struct. */
struct copied_list {
	struct map_entry by_path; /* in compare->old_lists, if it is an old one */
	struct jute_strings names;
	zxid_t pzxid;
	char path[];
};

struct new_name {
	struct map_entry by_name;
	bool is_old; /* too */
};

/* A directory whose new list has come. Without an old list, only the last stage is needed. */
struct names {
	struct list link;
	enum { INDEXING_NEW, FINDING_GONE, ASKING } stage;
	size_t at; /* in the list of that stage */
	struct copied_list *old;
	struct copied_list *new;
	bool is_gone; /* the root */
	struct map index;
	struct new_name *indexed;
};

static struct copied_list *copy_list(struct bytes path, const struct jute_strings *names)
{
	size_t path_size = bytes_size(path), size = bytes_size(names->encoded);
	struct copied_list *list = mem_alloc(sizeof(*list) + path_size + 1 + size);
	char *encoded = list->path + path_size + 1;

	if (path_size > 0)
		memcpy(list->path, path.data, path_size);
	list->path[path_size] = '\0';
	if (size > 0)
		memcpy(encoded, names->encoded.data, size);
	list->names = (struct jute_strings){names->count, bytes_of(encoded, size)};
	return list;
}

/* ---- old lists ---- */

static struct copied_list *find_old(const struct compare *compare, struct bytes path)
{
	struct map_entry *entry = map_find(&compare->old_lists, path);

	return entry ? map_item(entry, struct copied_list, by_path) : NULL;
}

static void drop_old(struct compare *compare, struct copied_list *old)
{
	if (old)
		map_remove(&compare->old_lists, &old->by_path);
	free(old);
}

void compare_keep_list(struct compare *compare, struct bytes path, const struct jute_strings *names,
		       zxid_t pzxid)
{
	struct copied_list *old;

	/* Watchers know nothing of a list that was read later. */
	if (pzxid > compare->told_zxid || find_old(compare, path))
		return;
	/* Without an empty list, the next one could be taken for the old one. A file needs none. */
	if (names->count == 0 && !node_of_key(compare->fs->nodes, NODE_DIR, path, NULL))
		return;
	old = copy_list(path, names);
	old->pzxid = pzxid;
	map_insert(&compare->old_lists, &old->by_path, bytes_of_text(old->path));
}

void compare_drop_lists(struct compare *compare)
{
	map_for_each (&compare->old_lists, at)
		drop_old(compare, map_item(at, struct copied_list, by_path));
}

/* ---- one directory ---- */

/*
 * With one-shot watches, the server tells of changed values itself when those are
 * set again; without inotify, nobody is told.
 */
static bool has_watched_values(const struct compare *compare, const struct zk_stat *stat)
{
	return stat->num_children > 0 && !compare->fs->cache->one_shot &&
	       !inject_off_reason(compare->fs);
}

static bool is_under_way(const struct compare *compare, struct bytes path)
{
	list_for_each (&compare->names, at)
		if (bytes_equal_text(path, list_item(at, struct names, link)->new->path))
			return true;
	return false;
}

void compare_begin_names(struct compare *compare, struct bytes path, const struct znode *dir)
{
	/* The root of a restored empty tree has the pzxid 0. */
	bool has_changed = !dir || dir->stat.pzxid > compare->seen_zxid || compare->has_gone_back;
	struct names *names;

	if ((!has_changed && !has_watched_values(compare, &dir->stat)) ||
	    is_under_way(compare, path))
		return;
	names = mem_zalloc(sizeof(*names));
	names->old = has_changed ? find_old(compare, path) : NULL;
	names->new = copy_list(path, dir ? &dir->children : &(struct jute_strings){0});
	names->new->pzxid = dir ? dir->stat.pzxid : 0;
	names->is_gone = !dir;
	names->stage = names->old ? INDEXING_NEW : ASKING;
	map_init(&names->index);
	if (names->old && names->new->names.count > 0)
		names->indexed =
			mem_alloc((size_t)names->new->names.count * sizeof(struct new_name));
	list_init(&names->link);
	list_append(&compare->names, &names->link);
}

static void names_free(struct names *names)
{
	list_remove(&names->link);
	map_release(&names->index);
	free(names->indexed);
	free(names->new);
	free(names);
}

void compare_drop_names(struct compare *compare)
{
	list_for_each_safe (&compare->names, at)
		names_free(list_item(at, struct names, link));
}

static struct new_name *find_new(const struct names *names, struct bytes name)
{
	struct map_entry *entry = map_find(&names->index, name);

	return entry ? map_item(entry, struct new_name, by_name) : NULL;
}

static void index_name(struct names *names, struct bytes name)
{
	struct new_name *indexed = &names->indexed[names->index.count];

	if (find_new(names, name))
		return;
	*indexed = (struct new_name){0};
	map_insert(&names->index, &indexed->by_name, name);
}

/* Whether the new list still holds: events may have come between two steps. */
static bool is_up_to_date(const struct compare *compare, const struct names *names)
{
	struct bytes path = bytes_of_text(names->new->path);
	const struct zk_stat *stat = znode_peek_stat(fs_cache(compare->fs), path);

	if (names->is_gone)
		return !compare_was_told(compare, ZK_EVENT_NODE_CREATED, path);
	return stat && stat->pzxid == names->new->pzxid;
}

static void add_name(struct compare *compare, const struct names *names, struct bytes path,
		     bool was_known)
{
	struct compare_item *item = compare_add(compare, path);

	item->is_name = true;
	item->was_known = was_known;
	item->listed_zxid = was_known && names->old ? names->old->pzxid : 0;
}

/* A live node is compared by itself. One-shot watches find new names without an old list. */
static void take_name(struct compare *compare, struct names *names, struct bytes name)
{
	struct new_name *indexed = find_new(names, name);
	const struct node *node;
	struct bytes path;
	char *text;

	if (names->stage == FINDING_GONE && indexed) {
		indexed->is_old = true;
		return;
	}
	text = zk_path_join(bytes_of_text(names->new->path), name);
	path = bytes_of_text(text);
	node = node_of_path(compare->fs->nodes, path);
	if (!compare_takes_node(compare, node) && !(node && node->open.is_unborn)) {
		if (names->stage == ASKING)
			add_name(compare, names, path,
				 indexed ? indexed->is_old : compare->fs->cache->one_shot);
		else if (is_up_to_date(compare, names))
			compare_name_gone(compare, path, names->old->pzxid);
		else
			add_name(compare, names, path, true);
	}
	free(text);
}

/* Watchers keep the root when it is deleted, so its event follows those of its names. */
static void end_names(struct compare *compare, struct names *names)
{
	if (names->is_gone && is_up_to_date(compare, names))
		compare_tell(compare, ZK_EVENT_NODE_DELETED, bytes_of_text(names->new->path));
	drop_old(compare, names->old);
	names_free(names);
}

bool compare_next_name(struct compare *compare)
{
	struct list *first = list_first(&compare->names);
	struct names *names = first ? list_item(first, struct names, link) : NULL;
	const struct copied_list *list;
	struct bytes name;

	if (!names)
		return false;
	list = names->stage == FINDING_GONE ? names->old : names->new;
	if (jute_strings_next(&list->names, &names->at, &name)) {
		if (names->stage == INDEXING_NEW)
			index_name(names, name);
		else
			take_name(compare, names, name);
	} else if (names->stage == ASKING) {
		end_names(compare, names);
	} else {
		names->stage++;
		names->at = 0;
	}
	return true;
}
