#include "replica/store/store_salvage_tree.h"

#include <stdlib.h>

#include "replica/store/store_tree_schema.h"
#include "src/base/mem.h"
#include "src/base/number.h"

/* The number of its columns tells the table of a row (store_tree_schema.h). */
enum { PREFIX = 2, SESSION = 3, ACL = 4, HEAD = 6, NODE_2 = 14, NODE_3 = 15 };
enum { CORRECTED_SIZE_MAX = 16 << 10, CORRECTIONS_MAX = 16 };

/* A part is a row of the table prefix or acl. */
struct part {
	size_t table;
	int64_t id;
	struct bytes bytes;
};

struct search {
	struct store_salvaged_tree *tree;
	struct store_carving *carving;
	size_t znode_capacity;
	size_t session_capacity;
	struct part *parts;
	size_t part_count;
	size_t part_capacity;
	uint64_t checksum_sum;
	size_t corrections;
};

/* ---- collecting ---- */

static void add_node(struct search *search, const struct store_carved_row *row)
{
	const struct store_carved_value *values = row->values;
	struct store_salvaged_tree *tree = search->tree;

	tree->znodes = mem_grow(tree->znodes, tree->znode_count, &search->znode_capacity,
				sizeof(*tree->znodes));
	tree->znodes[tree->znode_count++] = (struct store_salvaged_znode){
		.id = row->id,
		.row.stat.czxid =
			values[1].is_number ? values[1].number : row->id / STORE_IDS_PER_CZXID,
		.row.stat.mzxid = values[2].number,
		.row.stat.pzxid = values[3].number,
		.row.stat.ctime = values[4].number,
		.row.stat.mtime = values[5].number,
		.row.stat.version = (int32_t)values[6].number,
		.row.stat.cversion = (int32_t)values[7].number,
		.row.stat.aversion = (int32_t)values[8].number,
		.row.stat.ephemeral_owner = values[9].number,
		.checksum = values[10].number,
		.row.path = values[11].bytes,
		.acl = values[12],
		.has_prefix = row->count == NODE_3 && values[13].number,
		.row.data = values[row->count - 1].bytes,
	};
}

static void add_session(struct search *search, const struct store_carved_row *row)
{
	const struct store_salvaged_session session = {row->id, (int32_t)row->values[1].number};
	struct store_salvaged_tree *tree = search->tree;

	if (row->values[2].number != store_session_checksum(session.id, session.timeout_ms))
		return;
	tree->sessions = mem_grow(tree->sessions, tree->session_count, &search->session_capacity,
				  sizeof(session));
	tree->sessions[tree->session_count++] = session;
	tree->intact_count++;
	search->checksum_sum += (uint64_t)row->values[2].number;
}

static void add_head(struct store_salvaged_tree *tree, const struct store_carved_value *values)
{
	const struct store_tree_head head = {
		.zxid = values[1].number,
		.digest = (uint64_t)values[2].number,
		.row_count = values[3].number,
		.checksum_sum = (uint64_t)values[4].number,
	};

	if (values[5].number != store_head_checksum(&head) || head.zxid < tree->head.zxid)
		return;
	tree->head = head;
	tree->has_head = true;
}

/* A whole tree may share one ACL, so one bad bit in it is corrected. Each znode confirms that. */
static struct bytes correct_acl(struct search *search, int64_t crc, struct bytes entries)
{
	size_t size = bytes_size(entries);
	uint8_t *copy;

	if (size == 0 || size > CORRECTED_SIZE_MAX || store_crc_bytes(0, entries) == crc ||
	    search->corrections++ >= CORRECTIONS_MAX)
		return entries;
	copy = memcpy(store_carve_alloc(search->carving, size), entries.data, size);
	for (size_t bit = 0; bit < 8 * size; bit++) {
		copy[bit / 8] ^= 1U << bit % 8;
		if (store_crc_bytes(0, bytes_of(copy, size)) == crc)
			break;
		copy[bit / 8] ^= 1U << bit % 8;
	}
	return bytes_of(copy, size);
}

static void collect_row(const struct store_carved_row *row, void *data)
{
	struct search *search = data;

	if (row->count == NODE_2 || row->count == NODE_3) {
		add_node(search, row);
	} else if (row->count == SESSION) {
		add_session(search, row);
	} else if (row->count == HEAD) {
		add_head(search->tree, row->values);
	} else if (row->count == PREFIX || row->count == ACL) {
		search->parts = mem_grow(search->parts, search->part_count, &search->part_capacity,
					 sizeof(*search->parts));
		search->parts[search->part_count++] =
			(struct part){row->count, row->id,
				      row->count == ACL ? correct_acl(search, row->values[1].number,
								      row->values[3].bytes)
							: row->values[1].bytes};
	}
}

/* ---- checking ---- */

static int compare(int64_t a, int64_t b)
{
	return (a > b) - (a < b);
}

static int compare_parts(const void *a, const void *b)
{
	const struct part *left = a, *right = b;

	return left->table != right->table ? compare((int64_t)left->table, (int64_t)right->table)
					   : compare(left->id, right->id);
}

static struct bytes find_part(const struct search *search, size_t table, int64_t id)
{
	const struct part key = {.table = table, .id = id};
	const struct part *part = search->part_count > 0
					  ? bsearch(&key, search->parts, search->part_count,
						    sizeof(key), compare_parts)
					  : NULL;

	return part ? part->bytes : BYTES_NULL;
}

static void check_znode(const struct search *search, struct store_salvaged_znode *znode)
{
	struct tree_row *row = &znode->row;
	struct bytes acl =
		znode->acl.is_number ? find_part(search, ACL, znode->acl.number) : znode->acl.bytes;
	struct bytes prefix = znode->has_prefix ? find_part(search, PREFIX, znode->id) : BYTES_NULL;

	if (prefix.size > 0 && prefix.size < STORE_TREE_PAGE_SIZE && !bytes_is_null(row->data)) {
		size_t size = bytes_size(prefix) + bytes_size(row->data);
		uint8_t *value = store_carve_alloc(search->carving, size);

		memcpy(value, prefix.data, bytes_size(prefix));
		memcpy(value + prefix.size, row->data.data, bytes_size(row->data));
		row->data = bytes_of(value, size);
	}
	znode->is_intact =
		znode->checksum == store_row_checksum(row, acl) && store_split_acl(acl, &row->acls);
}

/* Of the rows with one path, the newest intact one comes last. */
static int compare_znodes(const void *a, const void *b)
{
	const struct store_salvaged_znode *left = a, *right = b;
	int order = bytes_compare(left->row.path, right->row.path);

	if (!order)
		order = compare(left->is_intact, right->is_intact);
	if (!order)
		order = compare(left->row.stat.mzxid, right->row.stat.mzxid);
	return order ? order : compare(left->row.stat.aversion, right->row.stat.aversion);
}

static void check_znodes(struct search *search)
{
	struct store_salvaged_tree *tree = search->tree;
	size_t count = tree->znode_count;

	for (size_t i = 0; i < count; i++)
		check_znode(search, &tree->znodes[i]);
	if (count > 0)
		qsort(tree->znodes, count, sizeof(*tree->znodes), compare_znodes);
	tree->znode_count = 0;
	for (size_t i = 0; i < count; i++) {
		const struct store_salvaged_znode znode = tree->znodes[i];

		if (i + 1 < count && bytes_equal(znode.row.path, tree->znodes[i + 1].row.path))
			continue;
		tree->znodes[tree->znode_count++] = znode;
		tree->intact_count += znode.is_intact;
		search->checksum_sum += (uint64_t)znode.checksum;
		if (!tree->has_head && znode.is_intact)
			tree->head.zxid =
				number_max(tree->head.zxid,
					   number_max(znode.row.stat.mzxid, znode.row.stat.pzxid));
	}
}

void store_salvage_tree(struct store_salvaged_tree *tree, struct store_carving *carving,
			size_t frame_count)
{
	struct search search = {.tree = tree, .carving = carving};

	*tree = (struct store_salvaged_tree){0};
	store_carve_rows(carving, frame_count, collect_row, &search);
	if (search.part_count > 0)
		qsort(search.parts, search.part_count, sizeof(*search.parts), compare_parts);
	check_znodes(&search);
	tree->is_accounted =
		tree->has_head && search.checksum_sum == tree->head.checksum_sum &&
		(int64_t)(tree->znode_count + tree->session_count) == tree->head.row_count;
	free(search.parts);
}

void store_salvaged_tree_release(struct store_salvaged_tree *tree)
{
	free(tree->znodes);
	free(tree->sessions);
	*tree = (struct store_salvaged_tree){0};
}
