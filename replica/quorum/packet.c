#include "replica/quorum/packet.h"

#include <errno.h>

#include "replica/quorum/release.h"
#include "src/base/assert.h"
#include "src/base/endian.h"
#include "src/zk/jute.h"

enum { LEARNER_INFO_MAGIC = 0x7a6b6673 };

static const char *const names[] = {
	[ZAB_REQUEST] = "REQUEST",
	[ZAB_PROPOSAL] = "PROPOSAL",
	[ZAB_ACK] = "ACK",
	[ZAB_COMMIT] = "COMMIT",
	[ZAB_PING] = "PING",
	[ZAB_REVALIDATE] = "REVALIDATE",
	[ZAB_SYNC] = "SYNC",
	[ZAB_INFORM] = "INFORM",
	[ZAB_COMMITANDACTIVATE] = "COMMITANDACTIVATE",
	[ZAB_NEWLEADER] = "NEWLEADER",
	[ZAB_FOLLOWERINFO] = "FOLLOWERINFO",
	[ZAB_UPTODATE] = "UPTODATE",
	[ZAB_DIFF] = "DIFF",
	[ZAB_TRUNC] = "TRUNC",
	[ZAB_SNAP] = "SNAP",
	[ZAB_OBSERVERINFO] = "OBSERVERINFO",
	[ZAB_LEADERINFO] = "LEADERINFO",
	[ZAB_ACKEPOCH] = "ACKEPOCH",
	[ZAB_INFORMANDACTIVATE] = "INFORMANDACTIVATE",
};

static const char *const own_names[] = {
	"VIEW",         "HANDOVER_REQUEST", "HANDOVER_OFFER", "HANDOVER_READY", "HANDOVER",
	"DIGEST_QUERY", "DIGESTS",          "HEARTBEAT",      "READERS",
};

const char *zab_packet_name(int32_t type)
{
	if (type >= ZAB_VIEW && type <= ZAB_READERS)
		return own_names[type - ZAB_VIEW];
	if (type < 0 || (size_t)type >= sizeof(names) / sizeof(names[0]) || !names[type])
		return "unknown";
	return names[type];
}

/* ---- the cursor ---- */

/*
 * A packet comes in pieces, so this cursor tells "not there yet" from "never
 * valid", which jute's, made for whole frames, does not.
 */
struct cursor {
	const uint8_t *at;
	const uint8_t *end;
	int error; /* 0, -EAGAIN: more bytes are needed, or -EBADMSG */
};

static inline const uint8_t *take(struct cursor *cursor, size_t size)
{
	const uint8_t *at = cursor->at;

	if (cursor->error)
		return NULL;
	if (size > (size_t)(cursor->end - cursor->at)) {
		cursor->error = -EAGAIN;
		return NULL;
	}
	cursor->at += size;
	return at;
}

static inline int32_t read_int(struct cursor *cursor)
{
	const uint8_t *at = take(cursor, 4);

	return at ? (int32_t)endian_get_u32(at) : 0;
}

static int64_t read_long(struct cursor *cursor)
{
	const uint8_t *at = take(cursor, 8);

	return at ? (int64_t)endian_get_u64(at) : 0;
}

static inline struct bytes read_buffer(struct cursor *cursor, size_t size_max)
{
	int32_t size = read_int(cursor);
	const uint8_t *at;

	if (cursor->error || size == -1)
		return BYTES_NULL;
	if (size < -1 || (size_t)size > size_max) {
		cursor->error = -EBADMSG;
		return BYTES_NULL;
	}
	at = take(cursor, (size_t)size);
	return at ? bytes_of(at, (size_t)size) : BYTES_NULL;
}

/* A scheme or an id, of the vector that began at start. */
static void skip_auth_string(struct cursor *cursor, const uint8_t *start)
{
	size_t used = (size_t)(cursor->at - start);

	(void)read_buffer(cursor, ZAB_AUTH_SIZE_MAX - used); /* only where it ends */
	if (cursor->at - start > ZAB_AUTH_SIZE_MAX)
		cursor->error = -EBADMSG; /* by its length field */
}

/* An id is two lengths at least: a count beyond the maximum is refused before its elements come. */
static struct bytes read_auth(struct cursor *cursor, int32_t count)
{
	const uint8_t *start = cursor->at;

	if (count < -1 || count > ZAB_AUTH_SIZE_MAX / 8) {
		cursor->error = -EBADMSG;
		return BYTES_NULL;
	}
	for (int32_t i = 0; i < 2 * count && !cursor->error; i++)
		skip_auth_string(cursor, start);
	return bytes_of(start, (size_t)(cursor->at - start));
}

int64_t zab_packet_read(struct bytes bytes, size_t data_size_max, struct zab_packet *ret_packet)
{
	const uint8_t *start = bytes.data;
	struct cursor cursor = {.at = start};
	struct bytes data, auth;
	int32_t type, auth_count;
	zxid_t zxid;

	if (bytes_size(bytes) == 0)
		return 0;
	cursor.end = start + bytes_size(bytes);
	type = read_int(&cursor);
	zxid = read_long(&cursor);
	data = read_buffer(&cursor, data_size_max);
	auth_count = read_int(&cursor);
	auth = read_auth(&cursor, auth_count);
	if (cursor.error)
		return cursor.error == -EAGAIN ? 0 : cursor.error;
	ASSERT(cursor.at - start >= ZAB_PACKET_SIZE_MIN);
	*ret_packet = (struct zab_packet){
		.type = type, .zxid = zxid, .data = data, .auth_count = auth_count, .auth = auth};
	return cursor.at - start;
}

int64_t zab_packet_read_head(struct bytes bytes, size_t data_size_max,
			     struct zab_packet *ret_packet)
{
	const uint8_t *start = bytes.data;
	struct cursor cursor = {.at = start, .end = start + bytes_size(bytes)};
	struct zab_packet packet = {0};

	packet.type = read_int(&cursor);
	packet.zxid = read_long(&cursor);
	packet.data = read_buffer(&cursor, data_size_max);
	packet.auth_count = read_int(&cursor);
	if (cursor.error)
		return cursor.error == -EAGAIN ? 0 : cursor.error;
	*ret_packet = packet;
	return cursor.at - start;
}

void zab_packet_write(struct buf *buf, const struct zab_packet *packet)
{
	ASSERT(packet->auth_count >= -1);
	ASSERT(packet->auth_count > 0 || bytes_size(packet->auth) == 0);
	jute_write_int(buf, packet->type);
	jute_write_long(buf, packet->zxid);
	jute_write_buffer(buf, packet->data);
	jute_write_int(buf, packet->auth_count);
	buf_append(buf, packet->auth.data, bytes_size(packet->auth));
}

/* ---- what is in data ---- */

static struct jute_reader reader_of(struct bytes data)
{
	struct jute_reader reader;

	jute_reader_init(&reader, data.data, bytes_size(data), bytes_size(data));
	return reader;
}

static void read_extension(struct jute_reader *reader, struct zab_learner_info *info)
{
	info->version = jute_read_ustring(reader);
	info->wants_heartbeats = jute_read_int(reader) == ZAB_HEARTBEAT;
	info->process_id = (uint64_t)jute_read_long(reader);
	info->destination.ensemble_id = (uint64_t)jute_read_long(reader);
	info->destination.process_id = (uint64_t)jute_read_long(reader);
	if (reader->error || !release_is_supported(info->version))
		info->version = release_name_of_refused(info->version);
	info->trunc_floor = jute_read_long(reader);
	info->has_readers = jute_read_boolean(reader);
	info->has_grants = jute_read_boolean(reader);
}

int zab_learner_info_read(struct bytes data, struct zab_learner_info *ret_info)
{
	struct jute_reader reader = reader_of(data);
	struct zab_learner_info info = {0};

	info.sid = jute_read_long(&reader);
	info.protocol_version = jute_read_int(&reader);
	if (jute_left(&reader) >= 8)
		info.config_version = jute_read_long(&reader);
	if (reader.error)
		return reader.error;
	if (jute_read_int(&reader) == LEARNER_INFO_MAGIC)
		read_extension(&reader, &info);
	*ret_info = info;
	return 0;
}

void zab_learner_info_write(struct buf *buf, const struct zab_learner_info *info)
{
	jute_write_long(buf, info->sid);
	jute_write_int(buf, info->protocol_version);
	jute_write_long(buf, info->config_version);
	if (bytes_size(info->version) == 0)
		return;
	jute_write_int(buf, LEARNER_INFO_MAGIC);
	jute_write_ustring(buf, info->version);
	jute_write_int(buf, info->wants_heartbeats ? ZAB_HEARTBEAT : 0);
	jute_write_long(buf, (int64_t)info->process_id);
	jute_write_long(buf, (int64_t)info->destination.ensemble_id);
	jute_write_long(buf, (int64_t)info->destination.process_id);
	jute_write_long(buf, info->trunc_floor);
	jute_write_boolean(buf, info->has_readers);
	if (info->has_grants)
		jute_write_boolean(buf, true);
}

struct zab_leader_info zab_leader_info_read(struct bytes data)
{
	struct jute_reader reader = reader_of(data);
	struct zab_leader_info info;

	(void)jute_read_int(&reader); /* All leaders have the same protocol version. */
	info.identity = identity_read(&reader);
	info.voter_sets = voter_sets_read(&reader);
	info.process_id = (uint64_t)jute_read_long(&reader);
	info.has_grants = jute_read_boolean(&reader) && info.process_id != 0;
	return info;
}

void zab_leader_info_write(struct buf *buf, const struct zab_leader_info *info)
{
	jute_write_int(buf, ZAB_PROTOCOL_VERSION);
	if (info->identity.id != 0 || info->voter_sets.count > 0 || info->process_id != 0)
		identity_write(buf, &info->identity);
	voter_sets_write(buf, &info->voter_sets);
	if (info->process_id == 0)
		return;
	voter_sets_write_end(buf, &info->voter_sets);
	jute_write_long(buf, (int64_t)info->process_id);
	if (info->has_grants)
		jute_write_boolean(buf, true);
}

int zab_heartbeat_read(struct bytes data, struct zab_heartbeat *ret_heartbeat)
{
	struct jute_reader reader = reader_of(data);
	struct zab_heartbeat heartbeat;

	heartbeat.lease.reported_ms = jute_read_long(&reader);
	heartbeat.lease.backed_ms = jute_read_long(&reader);
	heartbeat.moves_since = (uint32_t)jute_read_int(&reader);
	heartbeat.silence_ms = jute_read_int(&reader);
	heartbeat.is_replaceable = jute_read_boolean(&reader);
	heartbeat.has_keeper_writes = jute_read_boolean(&reader);
	heartbeat.wants_early_report = jute_read_boolean(&reader);
	if (reader.error)
		return reader.error;
	*ret_heartbeat = heartbeat;
	return 0;
}

void zab_heartbeat_write(struct buf *buf, const struct zab_heartbeat *heartbeat)
{
	jute_write_long(buf, heartbeat->lease.reported_ms);
	jute_write_long(buf, heartbeat->lease.backed_ms);
	jute_write_int(buf, (int32_t)heartbeat->moves_since);
	jute_write_int(buf, heartbeat->silence_ms);
	jute_write_boolean(buf, heartbeat->is_replaceable);
	jute_write_boolean(buf, heartbeat->has_keeper_writes);
	jute_write_boolean(buf, heartbeat->wants_early_report);
}

int zab_session_read(struct bytes data, struct zab_session *ret_session)
{
	struct jute_reader reader = reader_of(data);
	struct zab_session session;

	session.id = jute_read_long(&reader);
	session.timeout_ms = jute_read_int(&reader);
	if (reader.error)
		return reader.error;
	*ret_session = session;
	return 0;
}

void zab_session_write(struct buf *buf, const struct zab_session *session)
{
	jute_write_long(buf, session->id);
	jute_write_int(buf, session->timeout_ms);
}

int zab_revalidated_read(struct bytes data, session_id_t *ret_id, bool *ret_valid)
{
	struct jute_reader reader = reader_of(data);
	session_id_t id = jute_read_long(&reader);
	bool valid = jute_read_boolean(&reader);

	if (reader.error)
		return reader.error;
	*ret_id = id;
	*ret_valid = valid;
	return 0;
}

void zab_revalidated_write(struct buf *buf, session_id_t id, bool valid)
{
	jute_write_long(buf, id);
	jute_write_boolean(buf, valid);
}

int zab_request_read(struct bytes data, struct zab_request *ret_request)
{
	struct jute_reader reader = reader_of(data);
	struct zab_request request;

	request.session_id = jute_read_long(&reader);
	request.cxid = jute_read_int(&reader);
	request.opcode = jute_read_int(&reader);
	if (reader.error)
		return reader.error;
	request.body = bytes_of(reader.at, jute_left(&reader));
	*ret_request = request;
	return 0;
}

void zab_request_write(struct buf *buf, const struct zab_request *request)
{
	jute_write_long(buf, request->session_id);
	jute_write_int(buf, request->cxid);
	jute_write_int(buf, request->opcode);
	buf_append(buf, request->body.data, bytes_size(request->body));
}
