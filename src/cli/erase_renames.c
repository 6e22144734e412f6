/*
 * Without its rename marker and the notices that keep sequence counters (fs/names/skip.h), the
 * transaction of a rename has one of these forms:
 *
 *	a move		[delete TO], write TO and what is below it, delete FROM last
 *	an exchange	delete FROM and TO with what is below them, create TO, create FROM
 *
 * The last change of a move may also be the write, as other clients order it.
 */
#include "src/cli/erase_renames.h"

#include <stdlib.h>
#include <string.h>

#include "src/base/mem.h"
#include "src/cli/members.h"
#include "src/cli/past_log.h"
#include "src/zk/opcode.h"
#include "src/zk/path.h"
#include "src/zk/rename_marker.h"

struct edit {
	struct list link;
	struct map_entry by_path;
	int32_t opcode;
	struct bytes path;
	struct edit *source; /* of a write in a rename: the delete */
	struct stay *stay;   /* of a write in a rename */
	char bytes[];
};

struct search {
	struct renames *renames;
	struct map stays; /* by path: the earliest after the transaction */

	/* The transaction that is being read. Its last change comes first. */
	zxid_t zxid;
	bool has_marker;
	struct list writes;
	size_t write_count;
	struct map deletes;
};

/* ---- the form of a transaction ---- */

static struct edit *find_source(struct search *search, struct bytes path, struct bytes from,
				struct bytes to)
{
	struct map_entry *entry;
	char *source;

	if (!zk_path_is_within(path, to))
		return NULL;
	source = mem_printf("%.*s%.*s", from.size, (const char *)from.data, path.size - to.size,
			    (const char *)path.data + to.size);
	entry = map_find(&search->deletes, bytes_of_text(source));
	free(source);
	return entry ? map_item(entry, struct edit, by_path) : NULL;
}

static struct bytes first_write_outside(const struct search *search, struct bytes top)
{
	for (struct list *at = search->writes.prev; at != &search->writes; at = at->prev) {
		const struct edit *write = list_item(at, struct edit, link);

		if (!zk_path_is_within(write->path, top))
			return write->path;
	}
	return BYTES_NULL;
}

/* Sets the source of each write. False if the transaction is no rename. */
static bool pair_edits(struct search *search)
{
	struct bytes from, to;
	bool is_exchange;

	if (search->write_count == 0 || search->deletes.count < search->write_count)
		return false;
	to = list_item(search->writes.prev, struct edit, link)->path;
	from = map_entry_key(map_first(&search->deletes));
	is_exchange = bytes_equal(from, to);
	if (is_exchange)
		from = first_write_outside(search, to);
	if (bytes_is_null(from))
		return false;
	list_for_each (&search->writes, at) {
		struct edit *write = list_item(at, struct edit, link);

		write->source = find_source(search, write->path, from, to);
		if (!write->source && is_exchange)
			write->source = find_source(search, write->path, to, from);
		if (!write->source)
			return false;
	}
	return true;
}

/* ---- stays ---- */

/* The search goes back in time, so any earlier change of the path belongs to another stay. */
static struct stay *pass_beginning(struct search *search, struct bytes path)
{
	struct map_entry *entry = map_find(&search->stays, path);
	struct stay *stay = entry ? map_item(entry, struct stay, by_path) : NULL;

	if (stay)
		stay->has_begun = true;
	return stay;
}

static struct stay *get_stay(struct search *search, struct bytes path)
{
	struct map_entry *entry = map_find(&search->stays, path);
	struct stay *stay = entry ? map_item(entry, struct stay, by_path) : NULL;

	if (stay && !stay->has_begun)
		return stay;
	if (stay)
		map_remove(&search->stays, entry);
	stay = mem_zalloc(sizeof(*stay) + bytes_size(path));
	memcpy(stay->bytes, path.data, bytes_size(path));
	stay->path = bytes_of(stay->bytes, bytes_size(path));
	map_insert(&search->stays, &stay->by_path, stay->path);
	list_append(&search->renames->stays, &stay->link);
	search->renames->count++;
	return stay;
}

static void add_source(struct search *search, const struct edit *write)
{
	struct stay *later = pass_beginning(search, write->source->path);
	struct stay *stay = get_stay(search, write->source->path);

	/* The name of a backup extends that of its file. A shared temporary name has no successor.
	 */
	if (bytes_begins_with(write->path, stay->path))
		stay->successor = later;
	stay->target = write->stay;
	stay->zxid = search->zxid;
	stay->has_marker = search->has_marker;
	stay->is_of_tree = search->write_count > 1;
}

/* All targets come before the sources, because a path is both in an exchange. */
static void end_transaction(struct search *search)
{
	bool is_rename = pair_edits(search);

	list_for_each (&search->writes, at) {
		struct edit *write = list_item(at, struct edit, link);

		if (is_rename)
			write->stay = get_stay(search, write->path);
		if (write->opcode == ZK_OP_CREATE && !map_find(&search->deletes, write->path))
			(void)pass_beginning(search, write->path); /* Most paths have no stay. */
	}
	list_for_each_safe (&search->writes, at) {
		struct edit *write = list_item(at, struct edit, link);

		if (is_rename)
			add_source(search, write);
		free(write);
	}
	map_for_each (&search->deletes, at) {
		map_remove(&search->deletes, at);
		free(map_item(at, struct edit, by_path));
	}
	list_init(&search->writes);
	search->write_count = 0;
	search->has_marker = false;
}

/* ---- the walk ---- */

static struct edit *edit_new(const struct zk_past_change *change)
{
	struct edit *edit = mem_zalloc(sizeof(*edit) + bytes_size(change->path));

	memcpy(edit->bytes, change->path.data, bytes_size(change->path));
	edit->path = bytes_of(edit->bytes, bytes_size(change->path));
	edit->opcode = change->opcode;
	return edit;
}

/* A revert restores a data version with a setData right after the create. They are one write. */
static void add_write(struct search *search, const struct zk_past_change *change)
{
	struct edit *later = list_item(search->writes.prev, struct edit, link);

	if (search->write_count > 0 && later->opcode == ZK_OP_SET_DATA &&
	    bytes_equal(later->path, change->path)) {
		later->opcode = change->opcode;
		return;
	}
	list_append(&search->writes, &edit_new(change)->link);
	search->write_count++;
}

struct bytes renames_swapped_name(struct bytes path)
{
	const char *name = zk_path_name(path).data;
	size_t size = bytes_size(zk_path_name(path));

	if (size > 2 && name[0] == '#' && name[size - 1] == '#')
		return bytes_of(name + 1, size - 2);
	if (size > 5 && name[0] == '.' && memcmp(name + size - 4, ".sw", 3) == 0)
		return bytes_of(name + 1, size - 5);
	return BYTES_NULL;
}

static int take_change(const struct zk_past_change *change, void *data)
{
	struct search *search = data;
	struct rename_marker marker;

	if (change->zxid != search->zxid)
		end_transaction(search);
	search->zxid = change->zxid;
	if (search->renames->count > RENAMES_STAY_COUNT_MAX) {
		search->renames->has_hole = true;
		return PAST_LOG_STOP;
	}
	if (notice_parse(change->path, &marker))
		return SHELL_OK;
	if (bytes_size(change->path) > 1 && !bytes_is_null(renames_swapped_name(change->path)))
		get_stay(search, change->path)->is_swap_file = true;
	if (rename_marker_parse(change->path, &marker)) {
		search->has_marker = true;
	} else if (change->opcode == ZK_OP_CREATE || change->opcode == ZK_OP_SET_DATA) {
		add_write(search, change);
	} else if (change->opcode == ZK_OP_DELETE && !map_find(&search->deletes, change->path)) {
		struct edit *edit = edit_new(change);

		map_insert(&search->deletes, &edit->by_path, edit->path);
	}
	return SHELL_OK;
}

int renames_read(struct shell *shell, struct renames *renames)
{
	struct past_log log = {.path = bytes_of_text("/"), .is_recursive = true};
	struct search search = {.renames = renames};
	int status;

	*renames = (struct renames){0};
	list_init(&renames->stays);
	list_init(&search.writes);
	map_init(&search.stays);
	map_init(&search.deletes);
	status = past_log_walk(shell, &log, take_change, &search);
	end_transaction(&search);
	if ((log.is_exhausted && members_warn_of_unasked(shell, log.end)) || log.has_missed ||
	    status != SHELL_OK)
		renames->is_incomplete = true;
	renames->has_hole |= log.has_missed && log.end.zxid >= 0;
	map_release(&search.deletes);
	map_release(&search.stays);
	return status;
}

void renames_release(struct renames *renames)
{
	list_for_each_safe (&renames->stays, at)
		free(list_item(at, struct stay, link));
}
