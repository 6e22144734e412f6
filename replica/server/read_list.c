/* These reads list znodes: getChildren, and Keeper's lists (src/zk/keeper.h). */
#include <stdlib.h>

#include "replica/server/read.h"
#include "replica/server/reply.h"
#include "replica/server/usage.h"
#include "replica/server/watching.h"
#include "src/base/endian.h"
#include "src/base/mem.h"
#include "src/base/number.h"
#include "src/zk/list_limit.h"
#include "src/zk/path.h"

/* A byte that one of Keeper's lists copies counts as so many examined ones. */
enum { COPY_WEIGHT = 4 };
/* So does a row of the grants. */
enum { ROW_WEIGHT = 64 };

/* ---- all children ---- */

struct shared_listing {
	struct map_entry entry;
	const struct znode *znode; /* The pointer is the key. */
	struct blob *children;
};

void read_listings_init(struct read_listings *listings)
{
	map_init(&listings->by_znode);
	listings->size = 0;
}

void read_listings_release(struct read_listings *listings)
{
	map_for_each (&listings->by_znode, at) {
		struct shared_listing *listing = map_item(at, struct shared_listing, entry);

		map_remove(&listings->by_znode, at);
		blob_unref(listing->children);
		free(listing);
	}
	map_release(&listings->by_znode);
}

static struct blob *share_names(struct read *read, const struct znode *znode)
{
	struct read_listings *listings = read->listings;
	struct map_entry *entry = map_find(&listings->by_znode, bytes_of(&znode, sizeof(void *)));
	struct shared_listing *listing;
	struct buf encoded;

	if (entry)
		return map_item(entry, struct shared_listing, entry)->children;
	buf_init(&encoded, read->out->size_max - listings->size);
	last_listing_write(&read->server->last_listing, znode, read->server->now_ms, &encoded);
	if (encoded.error)
		read->out->error = encoded.error;
	listings->size += encoded.size;
	listing = mem_alloc(sizeof(*listing));
	*listing =
		(struct shared_listing){.znode = znode, .children = blob_new(buf_bytes(&encoded))};
	map_insert(&listings->by_znode, &listing->entry, bytes_of(&listing->znode, sizeof(void *)));
	buf_release(&encoded);
	return listing->children;
}

/* Apache counts the names of a listing without their lengths. */
static void note_listing(struct read *read, size_t count, size_t size)
{
	if (read->out->error)
		return;
	usage_note_read(read->server, read->path, size - sizeof(int32_t) * (1 + count));
	read->found_size += size - sizeof(int32_t);
}

static void write_all_names(struct read *read, const struct znode *znode)
{
	size_t count = znode_child_count(znode);
	size_t begin = read->out->size;

	if (read->listings && count > 0 && reply_is_long(read->connection)) {
		struct blob *names = share_names(read, znode);

		note_listing(read, count, names->size);
		reply_insert(read->connection, names);
		return;
	}
	last_listing_write(&read->server->last_listing, znode, read->server->now_ms, read->out);
	note_listing(read, count, read->out->size - begin);
}

/* ---- the children within a client's limit (src/zk/list_limit.h) ---- */

/* A reply that is sent alone can fill the output, whose capacity stops doubling at its maximum. */
static int64_t sendable_names_size(const struct read *read)
{
	size_t header_size = read->out->size - read->connection->frame_at;
	size_t other_size = header_size + sizeof(int32_t) + ZK_STAT_SIZE;

	/* The output may have half of the memory for clients, but watches take their part. */
	other_size += read->server->watches.size / 2;
	return number_max((int64_t)read->out->size_max - (int64_t)other_size, 0);
}

static size_t count_within_limit(const struct read *read, const struct znode *znode)
{
	const struct znode *child = NULL;
	struct zk_list_limit limit;
	size_t count = 0, size = 0, known_size;

	if (read->opcode != ZK_OP_GET_CHILDREN2 || !zk_list_limit_read(read->body, &limit))
		return znode_child_count(znode);
	limit.size_max = (uint32_t)number_min(limit.size_max, sendable_names_size(read));
	known_size = last_listing_size(&read->server->last_listing, znode);
	if (known_size > 0 && known_size - sizeof(int32_t) <= limit.size_max)
		return znode_child_count(znode);
	if (known_size > 0 && !limit.wants_part)
		return 0;
	for (; (child = znode_next_child(znode, child)); count++) {
		size += sizeof(int32_t) + child->name_size;
		if (size > limit.size_max)
			return limit.wants_part ? count + (count == 0) : 0;
	}
	return count;
}

static void write_first_names(struct read *read, const struct znode *znode, size_t count)
{
	const struct znode *child = NULL;
	size_t begin = read->out->size;

	if (count == znode_child_count(znode)) {
		write_all_names(read, znode);
		return;
	}
	jute_write_int(read->out, count > 0 ? (int32_t)count : -1);
	for (size_t i = 0; i < count; i++) {
		child = znode_next_child(znode, child);
		jute_write_ustring(read->out, znode_name(child));
	}
	note_listing(read, count, read->out->size - begin);
}

/* ---- some children, with their Stats and values ---- */

static bool passes(const struct read *read, const struct znode *child, enum zk_list_filter filter)
{
	enum znode_kind kind = tree_kind_of(read->server->tree, child);

	return filter == ZK_LIST_ALL || (kind == ZNODE_EPHEMERAL) == (filter == ZK_LIST_EPHEMERAL);
}

/* A long answer does not copy the larger values. */
static enum zk_code check_children(struct read *read, const struct znode *znode,
				   const struct request_query *query)
{
	const struct znode *child = NULL;

	/* One child of /zookeeper is the table of grants. */
	if (read->only_passes || (bytes_equal_text(read->path, "/zookeeper") &&
				  !granted_is_unlimited(&read->connection->granted)))
		return ZK_NOAUTH;
	while ((child = znode_next_child(znode, child))) {
		size_t size = child->name_size + (query->wants_stats ? ZK_STAT_SIZE : 0);

		if (query->wants_values)
			size += (size_t)number_min(child->data_size, ZNODE_INLINE_SIZE_MAX);
		read->checked_size += COPY_WEIGHT * size;
		if (read->checked_size > AUTH_CHECKED_SIZE_MAX)
			return ZK_BADARGUMENTS;
		if (!read_may(read, child, ZK_PERM_READ))
			return ZK_NOAUTH;
	}
	return ZK_OK;
}

static void write_name(struct read *read, const struct znode *child)
{
	jute_write_ustring(read->out, znode_name(child));
}

static void set_count(struct buf *out, size_t at, size_t count)
{
	if (!out->error)
		endian_put_u32(out->data + at, (uint32_t)count);
}

/* Append a vector with an item for each child that passes, or an empty one without write_item. */
static size_t write_vector(struct read *read, const struct znode *znode, enum zk_list_filter filter,
			   void (*write_item)(struct read *read, const struct znode *child))
{
	const struct znode *child = NULL;
	size_t begin = read->out->size;
	size_t count = 0;

	jute_write_int(read->out, 0);
	while (write_item && !read->out->error && (child = znode_next_child(znode, child))) {
		if (!passes(read, child, filter))
			continue;
		write_item(read, child);
		count++;
	}
	set_count(read->out, begin, count);
	return count;
}

static void write_names(struct read *read, const struct znode *znode, enum zk_list_filter filter)
{
	size_t begin = read->out->size;
	size_t count = write_vector(read, znode, filter, write_name);

	note_listing(read, count, read->out->size - begin);
}

/* ---- the children that lead to a grant ---- */

size_t read_ways(struct read *read, struct buf *out)
{
	struct granted_cursor cursor = {0};
	size_t count = 0, begin = out ? out->size : 0;
	struct bytes child;

	if (out)
		jute_write_int(out, 0);
	while (granted_next_child(&read->connection->granted, read->path, &cursor, &child)) {
		if (!tree_find(read->server->tree, child))
			continue;
		if (out)
			jute_write_ustring(out, zk_path_name(child));
		count++;
	}
	read->checked_size += ROW_WEIGHT * cursor.row_count;
	if (out) {
		set_count(out, begin, count);
		note_listing(read, count, out->size - begin);
	}
	return count;
}

/* ---- any list of children ---- */

enum zk_code read_children(struct read *read, int32_t opcode, const struct request_query *query)
{
	bool is_plain = query->filter == ZK_LIST_ALL && !query->wants_stats && !query->wants_values;
	const struct znode *znode;
	enum zk_code code;

	if (query->filter > ZK_LIST_EPHEMERAL)
		return ZK_BADARGUMENTS;
	code = read_find(read, query->path, &znode);
	if (code == ZK_OK && !is_plain)
		code = check_children(read, znode, query);
	if (code != ZK_OK)
		return code;
	if (query->watch)
		watching_register(read->server, read->connection, WATCH_CHILD, query->path);
	if (read->only_passes)
		(void)read_ways(read, read->out); /* The vector has the count. */
	else if (is_plain)
		write_first_names(read, znode, count_within_limit(read, znode));
	else
		write_names(read, znode, query->filter);
	if (opcode != ZK_OP_GET_CHILDREN)
		read_write_stat(read, znode);
	if (opcode == ZK_OP_LIST_WITH_DATA) {
		write_vector(read, znode, query->filter,
			     query->wants_stats ? read_write_stat : NULL);
		write_vector(read, znode, query->filter,
			     query->wants_values ? read_write_value : NULL);
	}
	return ZK_OK;
}

/* ---- descendants ---- */

struct listed {
	const struct znode *znode;
	size_t path_at; /* in the output */
	size_t path_size;
};

/* The znodes have been listed in this order. */
struct descent {
	struct listed *znodes;
	size_t count;
	size_t capacity;
	size_t count_max;
	struct buf prefix; /* This is a copy of the parent's path, because the output can move. */
};

static void write_path(struct read *read, struct descent *descent, const struct znode *child)
{
	size_t size = descent->prefix.size + child->name_size;

	jute_write_int(read->out, (int32_t)size);
	descent->znodes = mem_grow(descent->znodes, descent->count, &descent->capacity,
				   sizeof(*descent->znodes));
	descent->znodes[descent->count++] = (struct listed){child, read->out->size, size};
	buf_append(read->out, descent->prefix.data, descent->prefix.size);
	buf_append(read->out, child->name, child->name_size);
	read->checked_size += COPY_WEIGHT * size;
}

static enum zk_code descend(struct read *read, struct descent *descent, const struct znode *parent,
			    struct bytes path)
{
	const struct znode *child = NULL;

	buf_reset(&descent->prefix);
	if (parent->parent)
		buf_append(&descent->prefix, path.data, bytes_size(path));
	buf_append_text(&descent->prefix, "/");
	while (descent->count < descent->count_max && (child = znode_next_child(parent, child))) {
		if (read->checked_size > AUTH_CHECKED_SIZE_MAX)
			return ZK_BADARGUMENTS;
		if (read_may(read, child, ZK_PERM_READ))
			write_path(read, descent, child);
	}
	return ZK_OK;
}

enum zk_code read_descendants(struct read *read, const struct request_query *query)
{
	struct descent descent = {.count_max = query->limit};
	size_t begin = read->out->size;
	const struct znode *top;
	enum zk_code code = read_find(read, query->path, &top);

	if (code != ZK_OK || read->only_passes)
		return code != ZK_OK ? code : ZK_NOAUTH;
	buf_init(&descent.prefix, INT32_MAX);
	jute_write_int(read->out, 0);
	code = descend(read, &descent, top, query->path);
	for (size_t at = 0; code == ZK_OK && !read->out->error && at < descent.count; at++) {
		struct listed next = descent.znodes[at];

		code = descend(read, &descent, next.znode,
			       bytes_of(read->out->data + next.path_at, next.path_size));
	}
	set_count(read->out, begin, descent.count);
	note_listing(read, descent.count, read->out->size - begin);
	buf_release(&descent.prefix);
	free(descent.znodes);
	return code;
}
