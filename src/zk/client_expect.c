/*
 * A request that expects certain znodes (zk_request_expect) takes its form each time that it is
 * sent, because the next server may have other features. The call keeps the plain frame.
 *
 *	plain                     checked
 *	setACL                    setACLIf
 *	create, setData, delete   multi(checkStat, the request)
 *	multi(parts)              multi(a checkStat for each expectation, parts)
 *
 * Likewise, its caller (zk/caller.h) follows only if this server takes it, and it fits.
 */
#include "src/zk/caller.h"
#include "src/zk/client_impl.h"
#include "src/zk/code.h"
#include "src/zk/opcode.h"

struct expectation {
	size_t part;
	struct bytes path;
	struct zk_stat stat;
};

static struct jute_reader reader_of(const struct buf *buf)
{
	struct jute_reader reader;

	jute_reader_init(&reader, buf->data, buf->size, buf->size);
	return reader;
}

static bool next_expectation(struct jute_reader *expected, struct expectation *ret_expectation)
{
	if (jute_left(expected) == 0)
		return false;
	ret_expectation->part = (size_t)jute_read_int(expected);
	ret_expectation->path = jute_read_ustring(expected);
	zk_stat_read(expected, &ret_expectation->stat);
	return true;
}

static void write_header(struct buf *buf, int32_t type, bool done, int32_t err)
{
	zk_multi_header_write(buf, &(struct zk_multi_header){type, done, err});
}

/* ---- the request ---- */

static void write_set_acl_if(struct buf *frame, const struct call *call)
{
	struct jute_reader expected = reader_of(&call->expected);
	struct expectation expectation;

	buf_append(frame, call->frame.data, call->frame.size);
	if (next_expectation(&expected, &expectation))
		zk_stat_write(frame, &expectation.stat);
}

static void write_multi(struct buf *frame, const struct call *call)
{
	struct jute_reader expected = reader_of(&call->expected);
	struct bytes record = zk_call_record(call);
	struct expectation expectation;

	buf_append(frame, call->frame.data, ZK_REQUEST_HEAD_SIZE);
	while (next_expectation(&expected, &expectation)) {
		const struct zk_path_version_request check = {expectation.path, -1};

		write_header(frame, ZK_OP_CHECK_STAT, false, -1);
		zk_path_version_request_write(frame, &check);
		zk_stat_write(frame, &expectation.stat);
	}
	if (call->opcode != ZK_OP_MULTI)
		write_header(frame, call->opcode, false, -1);
	buf_append(frame, record.data, bytes_size(record));
	if (call->opcode != ZK_OP_MULTI)
		write_header(frame, -1, true, -1);
}

/* The checks need not count towards jute.maxbuffer (zk/keeper.h), but the headers of a multi do. */
static bool is_accepted(const struct zk_client *client, const struct call *call, size_t size)
{
	bool is_wrapped = call->opcode != ZK_OP_MULTI && call->opcode != ZK_OP_SET_ACL;

	if (client->server_size_max == 0)
		return size <= client->options.frame_size_max;
	if ((client->offer.features & ZK_FEATURE(MULTI_READ)) && size <= ZK_KEEPER_FRAME_SIZE_MAX)
		size = call->frame.size - 4 + (is_wrapped ? 2 * ZK_MULTI_HEADER_SIZE : 0);
	return size <= client->server_size_max;
}

static struct buf *add_checks(struct zk_client *client, struct call *call, int32_t *ret_opcode)
{
	bool sets_acl = call->opcode == ZK_OP_SET_ACL;
	zk_features_t feature = sets_acl ? ZK_FEATURE(SET_ACL_IF) : ZK_FEATURE(CHECK_STAT);
	struct buf *frame = &client->checked_frame;

	call->has_checks = false;
	*ret_opcode = call->opcode;
	if (call->expected.size == 0 || !(client->offer.features & feature))
		return &call->frame;
	buf_reset(frame);
	if (sets_acl)
		write_set_acl_if(frame, call);
	else
		write_multi(frame, call);
	if (!is_accepted(client, call, frame->size - 4))
		return &call->frame;
	call->has_checks = !sets_acl;
	*ret_opcode = sets_acl ? ZK_OP_SET_ACL_IF : ZK_OP_MULTI;
	return frame;
}

struct buf *zk_client_choose_frame(struct zk_client *client, struct call *call, int32_t *ret_opcode)
{
	struct buf *frame = add_checks(client, call, ret_opcode);
	size_t plain_size = frame->size,
	       size = plain_size - 4 + call->caller.size + ZK_CALLER_TAIL_SIZE;

	if (call->caller.size == 0 || size > client->offer.caller_frame_size_max ||
	    size + 4 > frame->size_max)
		return frame;
	/* The caller lies after the end of the frame, so a large value is not copied for it. */
	zk_caller_write(frame, buf_bytes(&call->caller));
	client->frame_with_caller = *frame;
	buf_truncate(frame, plain_size);
	return &client->frame_with_caller;
}

/* ---- the reply ---- */

/* Read the result of a part up to its record, and return its code. */
static int32_t read_result(struct jute_reader *body)
{
	struct zk_multi_header header;
	int32_t code;

	zk_multi_header_read(body, &header);
	code = header.type == ZK_OP_ERROR ? jute_read_int(body) : ZK_OK;
	return body->error || header.done ? ZK_MARSHALLINGERROR : code;
}

/* The results end with the part that has failed, because the others say nothing. */
static void write_failure(struct buf *body, size_t part, int32_t code)
{
	for (size_t i = 0; i <= part; i++) {
		write_header(body, ZK_OP_ERROR, false, i == part ? code : ZK_OK);
		jute_write_int(body, i == part ? code : ZK_OK);
	}
	write_header(body, -1, true, -1);
}

/*
 * A server that recalls a multi from its log can't tell that a part was a create2, and returns only
 * the path. The Stat follows from the request, except for its times.
 */
static void complete_create(const struct zk_client *client, const struct call *call,
			    struct zk_reply *reply, struct buf *memory)
{
	struct bytes record = zk_call_record(call);
	struct jute_reader body = reply->body, request;
	struct zk_create2_response created;
	struct zk_create_request create;
	struct zk_path_record path;

	zk_path_record_read(&body, &path);
	if (body.error || jute_left(&body) != ZK_MULTI_HEADER_SIZE)
		return;
	jute_reader_init(&request, record.data, bytes_size(record), bytes_size(record));
	zk_create_request_read(&request, &create);
	created = (struct zk_create2_response){
		.path = path.path,
		.stat = {.czxid = reply->zxid,
			 .mzxid = reply->zxid,
			 .pzxid = reply->zxid,
			 .ephemeral_owner =
				 zk_create_is_ephemeral(create.flags) ? client->session_id : 0,
			 .data_length = (int32_t)bytes_size(create.data)},
	};
	zk_create2_response_write(memory, &created);
	reply->body = reader_of(memory);
}

void zk_call_hide_checks(const struct zk_client *client, const struct call *call,
			 struct zk_reply *reply, struct buf *memory)
{
	struct jute_reader expected = reader_of(&call->expected);
	struct expectation expectation = {0};
	int32_t code = ZK_OK;

	if (!call->has_checks || reply->outcome != ZK_OUTCOME_REPLIED || reply->code != ZK_OK)
		return;
	while (code == ZK_OK && next_expectation(&expected, &expectation))
		code = read_result(&reply->body);
	if (call->opcode != ZK_OP_MULTI)
		code = reply->code = code == ZK_OK ? read_result(&reply->body) : code;
	else if (code != ZK_OK)
		write_failure(memory, expectation.part, code);
	if (code != ZK_OK)
		reply->body = reader_of(memory);
	else if (call->opcode == ZK_OP_CREATE2)
		complete_create(client, call, reply, memory);
}
