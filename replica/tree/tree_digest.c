#include "replica/tree/tree_digest.h"

#include "replica/tree/tree_impl.h"

/* ---- other charsets ---- */

static bool has_ascii_path(const struct znode *znode)
{
	for (; znode; znode = znode->parent)
		for (size_t i = 0; i < znode->name_size; i++)
			if ((uint8_t)znode->name[i] >= 0x80)
				return false;
	return true;
}

/* Like String.getBytes, this puts '?' for each character that the charset lacks. */
static void recode(struct buf *path, enum tree_charset charset)
{
	uint8_t *text = path->data;
	size_t size = 0;

	for (size_t i = 0; i < path->size; i++) {
		if (text[i] < 0x80)
			text[size++] = text[i];
		else if (charset == TREE_LATIN1 && (text[i] & 0xfe) == 0xc2 && i + 1 < path->size)
			text[size++] = (uint8_t)(text[i] << 6 | (text[i + 1] & 0x3f));
		else if (text[i] >= 0xc0)
			text[size++] = '?';
	}
	buf_truncate(path, size);
}

static uint64_t digest_in(const struct znode *znode, const struct znode_stat *stat,
			  enum tree_charset charset)
{
	struct buf path;
	uint32_t crc;

	if (charset == TREE_UTF8 || has_ascii_path(znode))
		return znode_digest(znode->content_crc, stat);
	buf_init(&path, INT32_MAX);
	(void)znode_path(znode, &path); /* it is used from the buffer */
	recode(&path, charset);
	crc = znode_content_crc(buf_bytes(&path), znode_data(znode));
	buf_release(&path);
	return znode_digest(crc, stat);
}

void tree_sum_charsets(struct tree *tree, const struct znode *znode, int sign)
{
	struct znode_stat stat;

	if (!znode->digested || has_ascii_path(znode))
		return;
	stat = znode_stored_stat(znode);
	for (enum tree_charset charset = 0; charset < TREE_CHARSET_COUNT; charset++)
		tree->charset_offsets[charset] +=
			(uint64_t)sign * (digest_in(znode, &stat, charset) - znode->digest);
}

/* By how much a foreign digest exceeds the tree's. */
static uint64_t excess_of(struct tree *tree, uint64_t digest, enum tree_charset charset)
{
	if (charset != TREE_UTF8 && !tree->sums_charsets) {
		tree->sums_charsets = true;
		for (const struct znode *at = tree->root; at; at = tree_walk_next(tree, at))
			tree_sum_charsets(tree, at, 1);
	}
	return digest - tree->digest - tree->charset_offsets[charset];
}

bool tree_matches_digest(struct tree *tree, uint64_t digest)
{
	for (enum tree_charset charset = 0; charset < TREE_CHARSET_COUNT; charset++)
		if (excess_of(tree, digest, charset) == 0)
			return true;
	return false;
}

/* ---- mispredicted containers ---- */

static uint64_t container_excess(const struct tree *tree, const struct apply_outcome *outcome,
				 enum tree_charset charset)
{
	bool is_create = outcome->type == ZK_OP_CREATE || outcome->type == ZK_OP_CREATE2;
	const struct znode *znode = is_create ? tree_find(tree, outcome->path) : NULL;
	struct znode_stat real, predicted;

	if (!znode)
		return 0;
	real = predicted = znode_stored_stat(znode);
	predicted.ephemeral_owner = ZNODE_OWNER_CONTAINER;
	return digest_in(znode, &predicted, charset) - digest_in(znode, &real, charset);
}

/* A transaction does not record the flag, so this tries each of its creates, and all together. */
static bool is_from_containers(const struct apply *apply, uint64_t excess,
			       enum tree_charset charset)
{
	uint64_t all = 0;

	for (size_t i = 0; excess != 0 && i < apply->outcome_count; i++) {
		uint64_t one = container_excess(apply->tree, &apply->outcomes[i], charset);

		if (one == excess)
			return true;
		all += one;
	}
	return all == excess;
}

/* ---- transactions ---- */

static bool writes_root(const struct apply *apply)
{
	for (size_t i = 0; i < apply->outcome_count; i++)
		if (bytes_equal_text(apply->outcomes[i].path, "/"))
			return true;
	return false;
}

void tree_check_txn(const struct apply *apply, const struct txn *txn)
{
	struct tree *tree = apply->tree;

	if (!txn_has_known_digest(txn))
		return;
	for (enum tree_charset charset = 0; charset < TREE_CHARSET_COUNT; charset++) {
		uint64_t excess = excess_of(tree, (uint64_t)txn->digest.tree_digest, charset);

		if (is_from_containers(apply, excess, charset) ||
		    is_from_containers(apply, excess - tree->container_excess, charset)) {
			tree->container_excess = excess;
			tree->contradicted_zxid = 0;
			return;
		}
	}
	/* Apache predicts the root twice, as "/" and as "", so such a digest proves nothing. */
	if (!writes_root(apply))
		tree->contradicted_zxid = txn->header.zxid;
}

zxid_t tree_contradicted_zxid(const struct tree *tree)
{
	return tree->contradicted_zxid;
}

/* ---- rows ---- */

static uint64_t initial_digest_of(struct bytes path)
{
	return znode_digest(znode_content_crc(path, bytes_of("", 0)), &(struct znode_stat){0});
}

uint64_t tree_initial_digest(void)
{
	return initial_digest_of(bytes_of_text("/")) +
	       initial_digest_of(bytes_of_text("/zookeeper"));
}

uint64_t tree_row_digest(const struct tree_row *row)
{
	bool replaces_initial =
		bytes_size(row->path) <= 1 || bytes_equal_text(row->path, "/zookeeper");

	if (!znode_is_digested(row->path))
		return 0;
	return znode_digest(znode_content_crc(row->path, row->data), &row->stat) -
	       (replaces_initial ? initial_digest_of(row->path) : 0);
}
