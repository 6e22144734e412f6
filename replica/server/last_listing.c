#include "replica/server/last_listing.h"

#include "src/zk/jute.h"

void last_listing_init(struct last_listing *last)
{
	*last = (struct last_listing){0};
	buf_init(&last->encoded, SIZE_MAX);
}

void last_listing_release(struct last_listing *last)
{
	buf_release(&last->encoded);
	last->znode = NULL;
}

/* A delete raises pzxid. A create may change only the count, once cversion has overflowed. */
static bool is_current(const struct last_listing *last, const struct znode *znode)
{
	const struct znode_stat stat = znode_stored_stat(znode);

	return last->znode == znode && last->czxid == stat.czxid && last->pzxid == stat.pzxid &&
	       last->cversion == stat.cversion && last->child_count == znode_child_count(znode);
}

static void keep(struct last_listing *last, const struct znode *znode, struct bytes encoded)
{
	const struct znode_stat stat = znode_stored_stat(znode);

	last->znode = znode;
	last->czxid = stat.czxid;
	last->pzxid = stat.pzxid;
	last->cversion = stat.cversion;
	last->child_count = znode_child_count(znode);
	buf_reset(&last->encoded);
	buf_append(&last->encoded, encoded.data, bytes_size(encoded));
}

void last_listing_write(struct last_listing *last, const struct znode *znode, msec_t now_ms,
			struct buf *out)
{
	const struct znode *child = NULL;
	size_t begin = out->size;

	if (is_current(last, znode)) {
		buf_append(out, last->encoded.data, last->encoded.size);
		last->used_ms = now_ms;
		return;
	}
	jute_write_int(out, (int32_t)znode_child_count(znode));
	while (!out->error && (child = znode_next_child(znode, child)))
		jute_write_ustring(out, znode_name(child));
	if (out->error || znode_child_count(znode) < LAST_LISTING_COUNT_MIN)
		return;
	keep(last, znode, bytes_of(out->data + begin, out->size - begin));
	last->used_ms = now_ms;
}

size_t last_listing_size(const struct last_listing *last, const struct znode *znode)
{
	return is_current(last, znode) ? last->encoded.size : 0;
}

void last_listing_tick(struct last_listing *last, msec_t now_ms)
{
	if (last->znode && now_ms - last->used_ms >= LAST_LISTING_KEPT_MS)
		last_listing_release(last);
}
