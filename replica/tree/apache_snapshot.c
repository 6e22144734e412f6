#include "replica/tree/apache_snapshot.h"

#include <errno.h>
#include <libdeflate.h>
#include <string.h>

#include "replica/tree/apache_format.h"
#include "src/base/assert.h"
#include "src/base/endian.h"

enum {
	DIGEST_HEAD_SIZE = 12, /* zxid and version */
	DIGEST_TEXT_SIZE_MAX = 64,
};

void apache_snapshot_init(struct apache_snapshot *snapshot, size_t field_size_max,
			  const struct snapshot_handler *handler, void *data)
{
	*snapshot = (struct apache_snapshot){.adler = APACHE_ADLER_OF_NOTHING};
	snapshot_reader_init(&snapshot->tree, field_size_max, handler, data);
	snapshot->tree.ends_with_nodes = true;
}

void apache_snapshot_release(struct apache_snapshot *snapshot)
{
	snapshot_reader_release(&snapshot->tree);
}

static int feed_header(struct apache_snapshot *snapshot, struct bytes bytes, size_t *ret_consumed)
{
	const uint8_t *header = bytes.data;

	if (bytes_size(bytes) < APACHE_FILE_HEADER_SIZE)
		return 0;
	if (endian_get_u32(header) != APACHE_SNAPSHOT_MAGIC ||
	    endian_get_u32(header + 4) != APACHE_FILE_VERSION)
		return -EBADMSG;
	snapshot->has_header = true;
	*ret_consumed = APACHE_FILE_HEADER_SIZE;
	return 0;
}

static void feed_tail(struct apache_snapshot *snapshot, struct bytes bytes)
{
	size_t room = sizeof(snapshot->tail) - snapshot->tail_size;
	size_t size = bytes_size(bytes) < room ? bytes_size(bytes) : room;

	if (size > 0)
		memcpy(snapshot->tail + snapshot->tail_size, bytes.data, size);
	snapshot->tail_size += size;
}

int apache_snapshot_feed(struct apache_snapshot *snapshot, struct bytes bytes, size_t *ret_consumed)
{
	const uint8_t *data = bytes.data;
	size_t size = bytes_size(bytes);
	size_t tree_size = 0;
	size_t header_size = 0;
	int error = 0;

	*ret_consumed = 0;
	if (size == 0)
		return 0;
	if (!snapshot->has_header)
		error = feed_header(snapshot, bytes, &header_size);
	if (error || !snapshot->has_header)
		return error;
	if (!snapshot_reader_is_done(&snapshot->tree))
		error = snapshot_reader_feed(&snapshot->tree,
					     bytes_of(data + header_size, size - header_size),
					     &tree_size);
	*ret_consumed = header_size + tree_size;
	snapshot->adler = libdeflate_adler32(snapshot->adler, data, *ret_consumed);
	if (error || !snapshot_reader_is_done(&snapshot->tree))
		return error;
	feed_tail(snapshot, bytes_of(data + *ret_consumed, size - *ret_consumed));
	*ret_consumed = size;
	return 0;
}

/* ---- behind the tree ---- */

static bool is_sealed(const struct apache_snapshot *snapshot, size_t at)
{
	static const uint8_t path[] = {0, 0, 0, 1, '/'};
	const uint8_t *seal = snapshot->tail + at;

	return at <= snapshot->tail_size && snapshot->tail_size - at >= APACHE_SEAL_SIZE &&
	       endian_get_u64(seal) == libdeflate_adler32(snapshot->adler, snapshot->tail, at) &&
	       memcmp(seal + 8, path, sizeof(path)) == 0;
}

/* How long the digest part is; 0 where there can't be one. */
static size_t digest_size(const struct apache_snapshot *snapshot, size_t at)
{
	const uint8_t *digest = snapshot->tail + at;
	uint32_t text_size;

	if (snapshot->tail_size - at < DIGEST_HEAD_SIZE + 4)
		return 0;
	if ((int32_t)endian_get_u32(digest + 8) >= APACHE_DIGEST_VERSION)
		return DIGEST_HEAD_SIZE + 8;
	text_size = endian_get_u32(digest + DIGEST_HEAD_SIZE);
	return text_size <= DIGEST_TEXT_SIZE_MAX ? DIGEST_HEAD_SIZE + 4 + text_size : 0;
}

/* A part of that size with a seal behind it begins with a zxid; where the next part would begin. */
static size_t read_part(const struct apache_snapshot *snapshot, size_t at, size_t size,
			zxid_t *ret_zxid)
{
	zxid_t zxid;

	if (size == 0 || !is_sealed(snapshot, at + size))
		return at;
	zxid = (zxid_t)endian_get_u64(snapshot->tail + at);
	if (zxid > *ret_zxid)
		*ret_zxid = zxid;
	return at + size + APACHE_SEAL_SIZE;
}

int apache_snapshot_finish(const struct apache_snapshot *snapshot, zxid_t *ret_applied_zxid)
{
	zxid_t zxid = 0;
	size_t at = APACHE_SEAL_SIZE;

	if (!snapshot_reader_is_done(&snapshot->tree) || !is_sealed(snapshot, 0))
		return -EBADMSG;
	/* What is torn here says nothing about the tree: then the zxids are not known. */
	at = read_part(snapshot, at, digest_size(snapshot, at), &zxid);
	(void)read_part(snapshot, at, sizeof(zxid_t), &zxid); /* the last part */
	*ret_applied_zxid = zxid;
	return 0;
}

struct apache_digest apache_snapshot_digest(const struct apache_snapshot *snapshot)
{
	const uint8_t *part = snapshot->tail + APACHE_SEAL_SIZE;
	struct apache_digest digest = {0};

	/* A server that has applied nothing since its start writes zxid 0 and no real digest. */
	(void)read_part(snapshot, APACHE_SEAL_SIZE, digest_size(snapshot, APACHE_SEAL_SIZE),
			&digest.zxid);
	digest.is_known = digest.zxid > 0 && endian_get_u32(part + 8) == APACHE_DIGEST_VERSION;
	if (digest.is_known)
		digest.value = endian_get_u64(part + DIGEST_HEAD_SIZE);
	return digest;
}
