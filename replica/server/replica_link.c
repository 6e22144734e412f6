/*
 * Bytes of a peer. Packets go to the core, but for those whose transaction could
 * not be applied by us or by a Java server: they end the link before anything of them is logged.
 * Once logged, such a transaction would end each start of every server that has it.
 */
#include <stdlib.h>

#include "replica/server/replica_impl.h"
#include "replica/tree/txn.h"
#include "src/base/assert.h"
#include "src/base/endian.h"
#include "src/base/mem.h"

/* Behind the designated leader of INFORMANDACTIVATE. */
enum { DESIGNATED_SIZE = 8 };
/* The length of a packet's data follows its type and zxid. */
enum { DATA_LENGTH_AT = 12 };

static struct bytes skip(struct bytes bytes, size_t size)
{
	if (bytes_size(bytes) < size)
		return BYTES_NULL;
	return bytes_of((const uint8_t *)bytes.data + size, bytes_size(bytes) - size);
}

/* jute.maxbuffer has no say here: the other members may have, or have had, a larger one. */
static size_t data_size_max(const struct replica *replica, zab_link_t link)
{
	return zab_link_is_proven(replica->zab, link) ? TXN_SIZE_MAX
						      : replica->config.zab.data_size_max;
}

static bool is_good_txn(zxid_t zxid, struct bytes bytes)
{
	struct txn txn;

	return !bytes_is_null(bytes) && txn_decode(bytes, &txn) == 0 && txn.header.zxid == zxid;
}

static bool is_good(const struct zab_packet *packet)
{
	switch (packet->type) {
	case ZAB_PROPOSAL:
	case ZAB_INFORM:
		return is_good_txn(packet->zxid, packet->data);
	case ZAB_INFORMANDACTIVATE:
		return is_good_txn(packet->zxid, skip(packet->data, DESIGNATED_SIZE));
	default:
		return true;
	}
}

/* What the core hands on comes with a later action, when the driver's bytes may be gone. */
static void keep(struct replica *replica, struct zab_packet *packet)
{
	if (packet->type != ZAB_REQUEST && packet->type != ZAB_REVALIDATE &&
	    packet->type != ZAB_PING && packet->type != ZAB_SYNC && packet->type != ZAB_READERS)
		return;
	buf_reset(&replica->packet);
	buf_append(&replica->packet, packet->data.data, bytes_size(packet->data));
	buf_append(&replica->packet, packet->auth.data, bytes_size(packet->auth));
	if (!bytes_is_null(packet->data))
		packet->data = bytes_of(buf_bytes(&replica->packet).data, bytes_size(packet->data));
	packet->auth = skip(buf_bytes(&replica->packet), bytes_size(packet->data));
}

/*
 * An ACK or a COMMIT holds for all transactions before its own. So of a run of them, as a batch
 * brings, the last one says all. Those of counter 0 are about epochs. Returns the size of the run.
 */
static size_t take_run(const struct replica *replica, struct bytes bytes, size_t size,
		       struct zab_packet *packet)
{
	struct zab_packet next;
	int64_t next_size;

	if ((packet->type != ZAB_ACK && packet->type != ZAB_COMMIT) ||
	    zxid_counter(packet->zxid) == 0)
		return size;
	for (;;) {
		next_size = zab_packet_read(skip(bytes, size), replica->config.zab.data_size_max,
					    &next);
		/* A stranger's may be any number. */
		if (next_size <= 0 || next.type != packet->type ||
		    (uint64_t)next.zxid != (uint64_t)packet->zxid + 1 ||
		    zxid_counter(next.zxid) == 0)
			return size;
		*packet = next;
		size += (size_t)next_size;
	}
}

/*
 * Apache's servers let a client add any number of ids, and forward all of them with each write.
 * Where they pass ZAB_AUTH_SIZE_MAX, the request is taken as one without ids, which has the rights
 * of world:anyone alone, and the ids are skipped as they arrive.
 */
struct skipped_ids {
	struct list link;
	zab_link_t learner;
	uint64_t string_count; /* So many strings have not begun. */
	size_t size;           /* The current string has so many bytes left. */
};

static struct skipped_ids *find_skipped(const struct replica *replica, zab_link_t link)
{
	list_for_each (&replica->skipped, at)
		if (list_item(at, struct skipped_ids, link)->learner == link)
			return list_item(at, struct skipped_ids, link);
	return NULL;
}

void replica_forget_skipped(struct replica *replica, zab_link_t link)
{
	list_for_each_safe (&replica->skipped, at) {
		struct skipped_ids *skipped = list_item(at, struct skipped_ids, link);

		if (link == ZAB_LINK_NONE || skipped->learner == link) {
			list_remove(at);
			free(skipped);
		}
	}
}

/* Return the size of the packet's head, or -1 if the bytes are not such a request. */
static int64_t begin_to_skip(struct replica *replica, zab_link_t link, struct bytes bytes,
			     struct zab_packet *ret_packet)
{
	int64_t size = zab_packet_read_head(bytes, data_size_max(replica, link), ret_packet);
	struct skipped_ids *skipped;

	if (size <= 0 || ret_packet->type != ZAB_REQUEST || ret_packet->auth_count <= 0 ||
	    zab_link_sid(replica->zab, link) < 0)
		return -1;
	skipped = mem_zalloc(sizeof(*skipped));
	skipped->learner = link;
	skipped->string_count = 2 * (uint64_t)ret_packet->auth_count;
	list_append(&replica->skipped, &skipped->link);
	ret_packet->auth_count = 0;
	return size;
}

static size_t refuse(struct replica *replica, zab_link_t link, struct bytes bytes)
{
	replica_log(replica, LOG_LEVEL_WARN,
		    "a peer sent an invalid packet: closing the connection");
	replica_close_link(replica, link);
	return bytes_size(bytes);
}

static size_t refuse_packet(struct replica *replica, zab_link_t link, struct bytes bytes)
{
	struct bytes length = skip(bytes, DATA_LENGTH_AT);
	int32_t size =
		bytes_size(length) >= sizeof(size) ? (int32_t)endian_get_u32(length.data) : 0;

	if (size <= TXN_SIZE_MAX || !zab_link_is_proven(replica->zab, link))
		return refuse(replica, link, bytes);
	replica_log(replica, LOG_LEVEL_WARN,
		    "a member's %s has %d bytes, above the fixed limit of %d MiB: closing the "
		    "connection; lower jute.maxbuffer on the other members",
		    zab_packet_name((int32_t)endian_get_u32(bytes.data)), size, TXN_SIZE_MAX >> 20);
	replica_close_link(replica, link);
	return bytes_size(bytes);
}

static size_t skip_ids(struct replica *replica, struct skipped_ids *skipped, struct bytes bytes)
{
	size_t used = skipped->size < bytes_size(bytes) ? skipped->size : bytes_size(bytes);

	skipped->size -= used;
	if (used == 0 && bytes_size(bytes) >= sizeof(int32_t)) {
		int32_t size = (int32_t)endian_get_u32(bytes.data);

		if (size < -1 || size > TXN_SIZE_MAX)
			return refuse(replica, skipped->learner, bytes);
		skipped->size = size > 0 ? (size_t)size : 0;
		skipped->string_count--;
		used = sizeof(int32_t);
	}
	if (skipped->size == 0 && skipped->string_count == 0)
		replica_forget_skipped(replica, skipped->learner);
	return used;
}

void replica_link_drained(struct replica *replica, zab_link_t link, struct history *txns)
{
	zab_link_drained(replica->zab, link, txns);
}

size_t replica_link_bytes(struct replica *replica, zab_link_t link, struct bytes bytes)
{
	struct skipped_ids *skipped = find_skipped(replica, link);
	struct zab_packet packet;
	int64_t size;

	if (skipped)
		return skip_ids(replica, skipped, bytes);
	if (link == replica->receiving)
		return replica_snapshot_bytes(replica, bytes);
	size = zab_packet_read(bytes, data_size_max(replica, link), &packet);
	if (size == 0) {
		zab_link_heard(replica->zab, link);
		return 0;
	}
	if (size < 0)
		size = begin_to_skip(replica, link, bytes, &packet);
	if (size < 0)
		return refuse_packet(replica, link, bytes);
	if (!is_good(&packet)) {
		replica_log(replica, LOG_LEVEL_ERROR,
			    "%s of 0x%llx holds no valid transaction: closing the connection",
			    zab_packet_name(packet.type), (unsigned long long)packet.zxid);
		replica_close_link(replica, link);
		return bytes_size(bytes);
	}
	size = (int64_t)take_run(replica, bytes, (size_t)size, &packet);
	keep(replica, &packet);
	if (packet.type == ZAB_REQUEST)
		replica_prefetch_packets(replica, skip(bytes, (size_t)size));
	if (packet.type == ZAB_ACK && replica->state == ZAB_LEADING)
		metrics_acked(replica->config.server.metrics, zab_link_sid(replica->zab, link),
			      packet.zxid);
	zab_packet(replica->zab, link, &packet);
	return (size_t)size;
}
