#include "replica/tree/prefetch.h"

#include "replica/tree/tree_impl.h"
#include "replica/tree/txn.h"
#include "src/base/mem.h"
#include "src/zk/jute.h"

struct bytes prefetch_guess_path(struct bytes record)
{
	struct jute_reader reader;
	struct bytes path;

	jute_reader_init(&reader, record.data, bytes_size(record), bytes_size(record));
	path = jute_read_ustring(&reader);
	return bytes_is_null(path) ? bytes_of("", 0) : path;
}

/* Each loop reads only what the one before it has requested. */
static void find_all(const struct tree *tree, const struct bytes paths[], size_t count,
		     const struct znode *ret_znodes[])
{
	struct znode_key keys[PREFETCH_COUNT];

	ASSERT(count <= PREFETCH_COUNT);
	for (size_t i = 0; i < count; i++)
		keys[i] = tree_key(tree, paths[i]);
	for (size_t i = 0; i < count; i++)
		znode_index_prefetch(&tree->index, &keys[i]);
	for (size_t i = 0; i < count; i++) {
		ret_znodes[i] = znode_index_guess(&tree->index, &keys[i]);
		if (ret_znodes[i])
			mem_prefetch(ret_znodes[i], sizeof(struct znode) + MEM_LINE_SIZE / 2);
	}
	for (size_t i = 0; i < count; i++)
		if (ret_znodes[i] && ret_znodes[i]->rest)
			mem_prefetch(ret_znodes[i]->rest, sizeof(struct znode_rest));
}

void prefetch_znodes(const struct tree *tree, const struct bytes paths[], size_t count)
{
	const struct znode *znodes[PREFETCH_COUNT];

	find_all(tree, paths, count, znodes);
}

static struct bytes record_of(const struct blob *txn)
{
	return txn->size < TXN_HEADER_SIZE
		       ? BYTES_NULL
		       : bytes_of(txn->bytes + TXN_HEADER_SIZE, txn->size - TXN_HEADER_SIZE);
}

void prefetch_txns(const struct tree *tree, const struct blob *const txns[], size_t count)
{
	const struct znode *znodes[PREFETCH_COUNT];
	struct bytes paths[PREFETCH_COUNT] = {0};

	ASSERT(count <= PREFETCH_COUNT);
	if (count < 2)
		return;
	for (size_t i = 0; i < count; i++)
		mem_prefetch(txns[i], sizeof(struct blob) + TXN_HEADER_SIZE + MEM_LINE_SIZE);
	for (size_t i = 0; i < count; i++)
		paths[i] = prefetch_guess_path(record_of(txns[i]));
	find_all(tree, paths, count, znodes);
	for (size_t i = 0; i < count; i++) {
		mem_prefetch(txns[i]->bytes, txns[i]->size);
		if (znodes[i])
			mem_prefetch(znode_data(znodes[i]).data, znodes[i]->data_size);
	}
}
