/*
 * Requests arrive in groups under load. A server that makes transactions looks ahead in its input,
 * and prefetches the znodes that the next requests name (tree/prefetch.h).
 */
#include "replica/server/replica_impl.h"
#include "replica/tree/prefetch.h"
#include "src/zk/jute.h"
#include "src/zk/opcode.h"
#include "src/zk/record.h"

/* Take the request at the start of *bytes. False if no whole one is there. */
typedef bool take_fn(const struct replica *replica, struct bytes *bytes,
		     struct zab_request *ret_request);

static bool take_packet(const struct replica *replica, struct bytes *bytes,
			struct zab_request *ret_request)
{
	struct zab_packet packet;
	int64_t size = zab_packet_read(*bytes, replica->config.zab.data_size_max, &packet);

	if (size <= 0 || packet.type != ZAB_REQUEST)
		return false;
	*bytes = bytes_of((const uint8_t *)bytes->data + size, bytes_size(*bytes) - (size_t)size);
	return zab_request_read(packet.data, ret_request) == 0;
}

static bool take_frame(const struct replica *replica, struct bytes *bytes,
		       struct zab_request *ret_request)
{
	struct zk_request_header header;
	struct jute_reader reader;
	struct bytes frame;

	jute_reader_init(&reader, bytes->data, bytes_size(*bytes), bytes_size(*bytes));
	frame = jute_read_buffer(&reader);
	*bytes = bytes_of(reader.at, jute_left(&reader));
	jute_reader_init(&reader, frame.data, bytes_size(frame), bytes_size(frame));
	zk_request_header_read(&reader, &header);
	ret_request->opcode = header.opcode;
	ret_request->body = bytes_of(reader.at, jute_left(&reader));
	return !reader.error;
}

/* A create counts too, because the search for a znode that is not there reads the index. */
static bool names_znode(int32_t opcode)
{
	return opcode == ZK_OP_SET_DATA || opcode == ZK_OP_SET_ACL || opcode == ZK_OP_DELETE ||
	       zk_opcode_is_create(opcode);
}

static void look_ahead(struct replica *replica, struct bytes bytes, take_fn *take)
{
	struct bytes paths[PREFETCH_COUNT];
	struct zab_request request;
	size_t count = 0;

	if (!replica->server || (replica->zab && replica->state != ZAB_LEADING))
		return;
	if (replica->prefetched_count > 0) {
		replica->prefetched_count--;
		return;
	}
	while (count < PREFETCH_COUNT && take(replica, &bytes, &request) &&
	       names_znode(request.opcode))
		paths[count++] = prefetch_guess_path(request.body);
	replica->prefetched_count = count;
	if (count > 0)
		prefetch_znodes(replica->tree, paths, count);
}

void replica_prefetch_packets(struct replica *replica, struct bytes bytes)
{
	look_ahead(replica, bytes, take_packet);
}

void replica_prefetch_frames(struct replica *replica, struct bytes bytes)
{
	look_ahead(replica, bytes, take_frame);
}
