#include "replica/tree/txn.h"

#include <errno.h>

#include "replica/tree/acl_cache.h"
#include "src/base/assert.h"
#include "src/base/endian.h"
#include "src/zk/caller.h"

/* ---- how large it may be ---- */

enum { EXTRA_SIZE_MIN = 1024 };

size_t txn_size_max(uint32_t jute_maxbuffer)
{
	size_t extra_size = jute_maxbuffer < EXTRA_SIZE_MIN ? EXTRA_SIZE_MIN : jute_maxbuffer;
	size_t size_max = jute_maxbuffer + extra_size;

	return size_max < TXN_SIZE_MAX ? size_max : TXN_SIZE_MAX;
}

size_t txn_ephemeral_size_max(uint32_t jute_maxbuffer)
{
	return txn_size_max(jute_maxbuffer) - TXN_HEADER_SIZE - sizeof(int32_t) - TXN_DIGEST_SIZE;
}

/* ---- the parts around the record ---- */

static void header_read(struct jute_reader *reader, struct txn_header *ret_header)
{
	ret_header->session_id = jute_read_long(reader);
	ret_header->cxid = jute_read_int(reader);
	ret_header->zxid = jute_read_long(reader);
	ret_header->time = jute_read_long(reader);
	ret_header->type = jute_read_int(reader);
}

static void header_write(struct buf *buf, const struct txn_header *header)
{
	jute_write_long(buf, header->session_id);
	jute_write_int(buf, header->cxid);
	jute_write_long(buf, header->zxid);
	jute_write_long(buf, header->time);
	jute_write_int(buf, header->type);
}

static void digest_read(struct jute_reader *reader, struct txn_digest *ret_digest)
{
	ret_digest->version = jute_read_int(reader);
	ret_digest->tree_digest = jute_read_long(reader);
}

static void digest_write(struct buf *buf, const struct txn_digest *digest)
{
	jute_write_int(buf, digest->version);
	jute_write_long(buf, digest->tree_digest);
}

static void trailer_write(struct buf *buf, char form, uint32_t number)
{
	ASSERT(number <= TXN_AUTHOR_DISTANCE_MAX);
	jute_write_int(buf, (int32_t)((uint32_t)form << 24 | number));
}

static bool append_text(struct buf *txn, char kind, struct bytes text, size_t size_max)
{
	struct txn decoded;

	if (txn->size + TXN_DIGEST_SIZE + TXN_TRAILER_SIZE_MIN + bytes_size(text) > size_max ||
	    txn_decode(buf_bytes(txn), &decoded) < 0)
		return false;
	if (!decoded.has_digest)
		digest_write(txn, &(struct txn_digest){0});
	trailer_write(txn, kind, (uint32_t)bytes_size(text));
	buf_append(txn, text.data, bytes_size(text));
	return true;
}

bool txn_append_author(struct buf *txn, struct bytes author, size_t size_max)
{
	return append_text(txn, 'A', author, size_max);
}

bool txn_append_caller(struct buf *txn, struct bytes caller, size_t size_max)
{
	if (txn->size + TXN_TRAILER_SIZE_MIN + bytes_size(caller) > size_max)
		return false;
	trailer_write(txn, 'C', (uint32_t)bytes_size(caller));
	buf_append(txn, caller.data, bytes_size(caller));
	return true;
}

bool txn_append_reason(struct buf *txn, struct bytes reason, size_t size_max)
{
	return append_text(txn, 'R', reason, size_max);
}

void txn_append_author_distance(struct buf *txn, uint32_t distance)
{
	trailer_write(txn, 'a', distance);
}

/* The reader stands at an author of that size. */
static struct bytes caller_read(struct jute_reader reader, uint32_t author_size)
{
	uint32_t head, size;

	jute_reader_init(&reader, reader.at + author_size, jute_left(&reader) - author_size, 0);
	head = (uint32_t)jute_read_int(&reader);
	size = head & TXN_AUTHOR_DISTANCE_MAX;
	if (head >> 24 != 'C' || size > jute_left(&reader) || size > ZK_CALLER_SIZE_MAX)
		return (struct bytes){0};
	return bytes_of(reader.at, size);
}

/* Bytes that are no trailer are ignored, as Java has it. */
static void trailer_read(struct jute_reader *reader, struct txn *txn)
{
	uint32_t head = (uint32_t)jute_read_int(reader);
	uint32_t number = head & TXN_AUTHOR_DISTANCE_MAX;

	if (head >> 24 == 'a' && txn->header.zxid > number)
		txn->author_zxid = txn->header.zxid - number;
	if ((head >> 24 != 'A' && head >> 24 != 'R') || number > jute_left(reader))
		return;
	if (head >> 24 == 'R') {
		txn->reason = bytes_of(reader->at, number);
	} else {
		txn->author_zxid = txn->header.zxid;
		txn->author = bytes_of(reader->at, number);
		txn->caller = caller_read(*reader, number);
	}
	if (txn->digest.version == 0)
		txn->has_digest = false;
}

/* ---- records, both directions side by side ---- */

static bool has_ephemeral(int32_t type)
{
	return type == ZK_OP_CREATE || type == ZK_OP_CREATE2;
}

/* CreateTxn, CreateContainerTxn, CreateTTLTxn */
static void create_read(struct jute_reader *reader, int32_t type, struct txn_create *ret_create)
{
	ret_create->path = jute_read_ustring(reader);
	ret_create->data = jute_read_buffer(reader);
	ret_create->acls = acl_list_read(reader);
	ret_create->ephemeral = has_ephemeral(type) && jute_read_boolean(reader);
	ret_create->parent_cversion = jute_read_int(reader);
	ret_create->ttl_ms = type == ZK_OP_CREATE_TTL ? jute_read_long(reader) : 0;
}

static void create_write(struct buf *buf, int32_t type, const struct txn_create *create)
{
	jute_write_ustring(buf, create->path);
	jute_write_buffer(buf, create->data);
	zk_acls_write(buf, &create->acls);
	if (has_ephemeral(type))
		jute_write_boolean(buf, create->ephemeral);
	jute_write_int(buf, create->parent_cversion);
	if (type == ZK_OP_CREATE_TTL)
		jute_write_long(buf, create->ttl_ms);
}

/* CreateTxnV0: servers before 3.4 left the parent's cversion to who applies it. */
static void create_v0_read(struct jute_reader *reader, struct txn_create *ret_create)
{
	ret_create->path = jute_read_ustring(reader);
	ret_create->data = jute_read_buffer(reader);
	ret_create->acls = acl_list_read(reader);
	ret_create->ephemeral = jute_read_boolean(reader);
	ret_create->parent_cversion = -1;
	ret_create->ttl_ms = 0;
}

static void set_data_read(struct jute_reader *reader, struct txn_set_data *ret_set_data)
{
	ret_set_data->path = jute_read_ustring(reader);
	ret_set_data->data = jute_read_buffer(reader);
	ret_set_data->version = jute_read_int(reader);
}

static void set_data_write(struct buf *buf, const struct txn_set_data *set_data)
{
	jute_write_ustring(buf, set_data->path);
	jute_write_buffer(buf, set_data->data);
	jute_write_int(buf, set_data->version);
}

static void set_acl_read(struct jute_reader *reader, struct txn_set_acl *ret_set_acl)
{
	ret_set_acl->path = jute_read_ustring(reader);
	ret_set_acl->acls = acl_list_read(reader);
	ret_set_acl->version = jute_read_int(reader);
}

static void set_acl_write(struct buf *buf, const struct txn_set_acl *set_acl)
{
	jute_write_ustring(buf, set_acl->path);
	zk_acls_write(buf, &set_acl->acls);
	jute_write_int(buf, set_acl->version);
}

static void check_read(struct jute_reader *reader, struct txn_check *ret_check)
{
	ret_check->path = jute_read_ustring(reader);
	ret_check->version = jute_read_int(reader);
}

static void check_write(struct buf *buf, const struct txn_check *check)
{
	jute_write_ustring(buf, check->path);
	jute_write_int(buf, check->version);
}

/*
 * Nothing marks an absent record, so it is tried first, as Java does; what is
 * left where there is none is nothing or a digest. A digest would have to be
 * zero in its upper half to read as the two paths that its version 2 promises.
 */
static void close_session_read(struct jute_reader *reader, struct txn_close_session *ret_close)
{
	struct jute_reader before = *reader;

	ret_close->has_paths = true;
	ret_close->paths = jute_read_strings(reader);
	if (!reader->error)
		return;
	ret_close->has_paths = false;
	ret_close->paths = JUTE_STRINGS_NULL;
	if (jute_left(&before) == 0 || jute_left(&before) == TXN_DIGEST_SIZE)
		*reader = before;
}

static void close_session_write(struct buf *buf, const struct txn_close_session *close)
{
	if (close->has_paths)
		jute_write_strings(buf, &close->paths);
}

static bool is_subtype(int32_t type)
{
	switch (type) {
	case ZK_OP_CREATE:
	case ZK_OP_CREATE2:
	case ZK_OP_CREATE_CONTAINER:
	case ZK_OP_CREATE_TTL:
	case ZK_OP_DELETE:
	case ZK_OP_DELETE_CONTAINER:
	case ZK_OP_SET_DATA:
	case ZK_OP_CHECK:
	case ZK_OP_ERROR:
		return true;
	default:
		return false;
	}
}

static void record_read(struct jute_reader *reader, struct txn_record *record);

static struct txn_origin origin_read(struct jute_reader *reader, int32_t type)
{
	bool is_there = type != ZK_OP_ERROR && jute_left(reader) == sizeof(int32_t);
	uint32_t origin = is_there ? (uint32_t)jute_read_int(reader) : 0;
	uint8_t role = (uint8_t)(origin >> 24);

	if (role != TXN_PART && role != TXN_WHOLE && role != TXN_IMPLIED)
		return (struct txn_origin){.role = TXN_PLAIN};
	return (struct txn_origin){.role = role, .opcode = (uint16_t)origin};
}

/* Txn: {int type, buffer record}. Other bytes after the record are ignored, as Java has it. */
static void sub_read(struct jute_reader *reader, struct txn_record *ret_record)
{
	struct jute_reader inner;
	struct bytes data;

	ret_record->type = jute_read_int(reader);
	data = jute_read_buffer(reader);
	if (bytes_is_null(data) || !is_subtype(ret_record->type)) {
		jute_fail(reader);
		return;
	}
	jute_reader_init(&inner, data.data, bytes_size(data), bytes_size(data));
	record_read(&inner, ret_record);
	ret_record->origin = origin_read(&inner, ret_record->type);
	if (inner.error)
		jute_fail(reader);
}

/* The type and the length are before any sub-transaction. */
enum { SUB_SIZE_MIN = 8 };

static void multi_read(struct jute_reader *reader, struct txn_multi *ret_multi)
{
	int32_t count = jute_read_count(reader, SUB_SIZE_MIN);
	const uint8_t *begin = reader->at;
	struct txn_record record;

	for (int32_t i = 0; i < count && !reader->error; i++)
		sub_read(reader, &record);
	if (count < 0)
		jute_fail(reader);
	ret_multi->count = count;
	ret_multi->encoded = bytes_of(begin, (size_t)(reader->at - begin));
}

static void multi_write(struct buf *buf, const struct txn_multi *multi)
{
	jute_write_int(buf, multi->count);
	buf_append(buf, multi->encoded.data, bytes_size(multi->encoded));
}

/* record->type says which. */
static void record_read(struct jute_reader *reader, struct txn_record *record)
{
	switch (record->type) {
	case ZK_OP_CREATE:
	case ZK_OP_CREATE2:
	case ZK_OP_CREATE_CONTAINER:
	case ZK_OP_CREATE_TTL:
		create_read(reader, record->type, &record->create);
		break;
	case ZK_OP_DELETE:
	case ZK_OP_DELETE_CONTAINER:
		record->delete.path = jute_read_ustring(reader);
		break;
	case ZK_OP_SET_DATA:
	case ZK_OP_RECONFIG:
		set_data_read(reader, &record->set_data);
		break;
	case ZK_OP_SET_ACL:
		set_acl_read(reader, &record->set_acl);
		break;
	case ZK_OP_CHECK:
		check_read(reader, &record->check);
		break;
	case ZK_OP_MULTI:
		multi_read(reader, &record->multi);
		break;
	case ZK_OP_CREATE_SESSION:
		record->create_session.timeout_ms = jute_read_int(reader);
		break;
	case ZK_OP_CLOSE_SESSION:
		close_session_read(reader, &record->close_session);
		break;
	case ZK_OP_ERROR:
		record->error.err = jute_read_int(reader);
		break;
	default:
		jute_fail(reader);
	}
}

static void record_write(struct buf *buf, const struct txn_record *record)
{
	switch (record->type) {
	case ZK_OP_CREATE:
	case ZK_OP_CREATE2:
	case ZK_OP_CREATE_CONTAINER:
	case ZK_OP_CREATE_TTL:
		create_write(buf, record->type, &record->create);
		break;
	case ZK_OP_DELETE:
	case ZK_OP_DELETE_CONTAINER:
		jute_write_ustring(buf, record->delete.path);
		break;
	case ZK_OP_SET_DATA:
	case ZK_OP_RECONFIG:
		set_data_write(buf, &record->set_data);
		break;
	case ZK_OP_SET_ACL:
		set_acl_write(buf, &record->set_acl);
		break;
	case ZK_OP_CHECK:
		check_write(buf, &record->check);
		break;
	case ZK_OP_MULTI:
		multi_write(buf, &record->multi);
		break;
	case ZK_OP_CREATE_SESSION:
		jute_write_int(buf, record->create_session.timeout_ms);
		break;
	case ZK_OP_CLOSE_SESSION:
		close_session_write(buf, &record->close_session);
		break;
	case ZK_OP_ERROR:
		jute_write_int(buf, record->error.err);
		break;
	default:
		ASSERT(!"a type of transaction");
	}
}

/* ---- the whole ---- */

static void top_record_read(struct jute_reader *reader, struct txn_record *record)
{
	const uint8_t *begin = reader->at;

	if (record->type == ZK_OP_CHECK) {
		jute_fail(reader);
		return;
	}
	record_read(reader, record);
	if (reader->error && record->type == ZK_OP_CREATE) {
		reader->at = begin;
		reader->error = 0;
		create_v0_read(reader, &record->create);
		/* Digests came later, so nothing is behind one. */
		if (jute_left(reader) > 0)
			jute_fail(reader);
	}
}

/* It decodes in place: clearing and copying a struct txn would take as long as the decoding. */
int txn_decode(struct bytes bytes, struct txn *ret_txn)
{
	struct jute_reader reader;

	jute_reader_init(&reader, bytes.data, bytes_size(bytes), bytes_size(bytes));
	header_read(&reader, &ret_txn->header);
	if (reader.error)
		return reader.error;
	ret_txn->record.type = ret_txn->header.type;
	ret_txn->record.origin = (struct txn_origin){.role = TXN_PLAIN};
	top_record_read(&reader, &ret_txn->record);
	ret_txn->has_digest = jute_left(&reader) >= TXN_DIGEST_SIZE;
	ret_txn->digest = (struct txn_digest){0};
	ret_txn->author_zxid = 0;
	ret_txn->author = ret_txn->caller = ret_txn->reason = (struct bytes){0};
	if (ret_txn->has_digest)
		digest_read(&reader, &ret_txn->digest);
	if (!reader.error && jute_left(&reader) >= TXN_TRAILER_SIZE_MIN)
		trailer_read(&reader, ret_txn);
	return reader.error;
}

bool txn_has_known_digest(const struct txn *txn)
{
	return txn->has_digest && txn->digest.version == TXN_DIGEST_VERSION;
}

bool txn_contradicts_digest(const struct txn *txn, uint64_t tree_digest)
{
	return txn_has_known_digest(txn) && (uint64_t)txn->digest.tree_digest != tree_digest;
}

bool txn_confirms_digest(const struct txn *txn, uint64_t tree_digest)
{
	return txn_has_known_digest(txn) && (uint64_t)txn->digest.tree_digest == tree_digest;
}

int txn_decode_header(struct bytes bytes, struct txn_header *ret_header)
{
	struct jute_reader reader;

	jute_reader_init(&reader, bytes.data, bytes_size(bytes), bytes_size(bytes));
	header_read(&reader, ret_header);
	return reader.error;
}

void txn_encode(struct buf *buf, const struct txn *txn)
{
	ASSERT(txn->record.type == txn->header.type);
	ASSERT(txn->record.type != ZK_OP_CHECK);
	header_write(buf, &txn->header);
	record_write(buf, &txn->record);
	if (txn->has_digest)
		digest_write(buf, &txn->digest);
}

bool txn_multi_next(const struct txn_multi *multi, size_t *at, struct txn_record *ret_record)
{
	struct jute_reader reader;
	size_t size = bytes_size(multi->encoded);

	if (*at >= size)
		return false;
	jute_reader_init(&reader, (const uint8_t *)multi->encoded.data + *at, size - *at, size);
	sub_read(&reader, ret_record);
	ASSERT(!reader.error);
	*at = size - jute_left(&reader);
	return true;
}

void txn_multi_append(struct buf *buf, const struct txn_record *record)
{
	size_t begin;

	ASSERT(is_subtype(record->type));
	jute_write_int(buf, record->type);
	begin = buf->size;
	jute_write_int(buf, 0); /* the length, when it is known */
	record_write(buf, record);
	if (record->origin.role != TXN_PLAIN)
		trailer_write(buf, (char)record->origin.role, record->origin.opcode);
	if (!buf->error)
		endian_put_u32(buf->data + begin, (uint32_t)(buf->size - begin - 4));
}
