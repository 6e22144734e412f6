#include "replica/driver/past_job.h"

#include <ctype.h>
#include <errno.h>
#include <inttypes.h>

#include "src/base/local_time.h"
#include "src/zk/code.h"
#include "src/zk/opcode.h"
#include "src/zk/path.h"

enum {
	/* A job ends at one of these, and its connection waits for another turn. */
	TURN_US = 20000,
	TURN_SIZE_MAX = 1 << 20,
	/* Our clients read no larger reply. */
	REPLY_SIZE_MAX = (64 << 20) - 4096,
	/* A client's clock may be so far ahead of the server's. */
	CLOCK_SKEW_MS = 2000,
};

/* ---- WHEN ---- */

int past_name_span(struct past_inquiry *inquiry)
{
	struct undo_log_span span;
	int error = undo_log_read_span(inquiry->reader, &span, &inquiry->message);

	if (error == 0)
		undo_log_describe_span(&span, &inquiry->message);
	return error;
}

static int refuse_moment(struct past_inquiry *inquiry, const char *why)
{
	int error = past_name_span(inquiry);

	return error < 0 ? error
			 : error_set(&inquiry->message, -ERANGE, "%s: %s", why,
				     inquiry->message.text);
}

static int resolve_zxid(struct past_inquiry *inquiry, zxid_t zxid)
{
	const struct past_job *job = inquiry->job;

	if (zxid > job->applied_zxid)
		return refuse_moment(inquiry, "This server has not reached that zxid");
	inquiry->answer.zxid = zxid < job->tree_zxid ? zxid : job->tree_zxid;
	return 0;
}

static int check_span(struct past_inquiry *inquiry)
{
	zxid_t zxid = inquiry->answer.zxid;
	struct undo_log_span span;
	int error = undo_log_read_span(inquiry->reader, &span, &inquiry->message);

	if (error < 0)
		return error;
	if (zxid < span.first_zxid)
		return refuse_moment(inquiry, "That zxid is too old");
	if (!undo_log_span_has(&span, zxid))
		return refuse_moment(inquiry, "That zxid is in a gap");
	inquiry->answer.is_unbroken =
		span.gap_count == 0 || zxid >= span.gaps[span.gap_count - 1].to_zxid;
	return 0;
}

/* Without a leader, only a later change proves that this server has all changes up to a time. */
static int check_cut_off(struct past_inquiry *inquiry)
{
	zxid_t last_change;
	int error = undo_log_find_zxid(inquiry->reader, INT64_MAX, &last_change, &inquiry->message);

	if (error < 0 || inquiry->answer.zxid < last_change)
		return error;
	return refuse_moment(inquiry, "This server has no leader, and may have missed changes "
				      "before that time");
}

static int check_time(struct past_inquiry *inquiry)
{
	const struct undo_log_time time = {.time_ms = inquiry->answer.time_ms,
					   .is_age = inquiry->question.when.kind == ZK_WHEN_AGE,
					   .now_ms = msec_wall(),
					   .zxid = inquiry->answer.zxid};
	struct undo_log_span span;
	int error = undo_log_read_span(inquiry->reader, &span, &inquiry->message);

	return error < 0 ? error : undo_log_span_check_time(&span, &time, &inquiry->message);
}

static int resolve(struct past_inquiry *inquiry)
{
	const struct zk_when *when = &inquiry->question.when;
	msec_t now_ms = msec_wall(), time_ms = when->value;
	int error;

	if (when->kind == ZK_WHEN_ZXID)
		return resolve_zxid(inquiry, when->value);
	if (when->kind == ZK_WHEN_AGE)
		time_ms = when->value < now_ms ? now_ms - when->value : 0;
	else if (when->kind == ZK_WHEN_LOCAL_TIME)
		time_ms = local_time_to_wall(when->value);
	if (time_ms > now_ms + CLOCK_SKEW_MS)
		return refuse_moment(inquiry, "That time is in the future");
	inquiry->answer.time_ms = time_ms;
	error = undo_log_find_zxid(inquiry->reader, time_ms, &inquiry->answer.zxid,
				   &inquiry->message);
	if (error == 0)
		error = check_time(inquiry);
	return error == 0 && inquiry->job->is_cut_off ? check_cut_off(inquiry) : error;
}

/* ---- one question ---- */

static int inquire(struct past_inquiry *inquiry)
{
	const struct zk_past_question *question = &inquiry->question;
	struct bytes path = question->kind == ZK_PAST_RESOLVE ? bytes_of_text("/") : question->path;
	int error;

	if (!zk_path_is_valid(path))
		return error_set(&inquiry->message, -EINVAL, "The path is not valid");
	if (granted_at(&inquiry->job->granted, path) == ZK_RIGHT_NONE)
		return error_set(&inquiry->message, -EACCES, "No grant covers this path");
	if (question->kind == ZK_PAST_LOG)
		return past_read_log(inquiry);
	error = resolve(inquiry);
	if (error < 0)
		return error;
	return question->kind == ZK_PAST_ZNODE ? past_read_znode(inquiry) : check_span(inquiry);
}

static enum zk_past_status status_of(int error)
{
	switch (error) {
	case 0:
		return ZK_PAST_OK;
	case -EOPNOTSUPP:
		return ZK_PAST_UNSUPPORTED;
	case -ERANGE:
		return ZK_PAST_OUT_OF_SPAN;
	case -EIDRM:
		return ZK_PAST_ERASED;
	case -ENOENT:
		return ZK_PAST_NONODE;
	case -EACCES:
		return ZK_PAST_NOAUTH;
	case -EINVAL:
		return ZK_PAST_INVALID;
	case -E2BIG:
		return ZK_PAST_TOO_LARGE;
	default:
		return ZK_PAST_FAILED;
	}
}

static bool is_too_large(const struct zk_past_znode *znode)
{
	return bytes_size(znode->data) + bytes_size(znode->acls.encoded) +
		       bytes_size(znode->last_acls.encoded) +
		       bytes_size(znode->newest_acls.encoded) +
		       bytes_size(znode->children.encoded) >
	       REPLY_SIZE_MAX;
}

static void report_too_large(const struct past_inquiry *inquiry)
{
	const struct auth_ids ids = auth_get_ids(&inquiry->job->auth);
	const struct limit_hit hit = {
		.limit = LIMIT_HISTORY_REPLY_SIZE,
		.max = REPLY_SIZE_MAX,
		.address = auth_ids_address(&ids),
		.session_id = inquiry->job->session_id,
		.path = inquiry->question.path,
	};

	metrics_report_limit(inquiry->job->metrics, &hit);
}

/* Fill in the answer by `find`, unless history is off. */
static void answer_by(struct past_inquiry *inquiry, int (*find)(struct past_inquiry *inquiry))
{
	char *text = inquiry->message.text;
	int error = inquiry->reader ? find(inquiry)
				    : error_set(&inquiry->message, -EOPNOTSUPP,
						"This server keeps no history: history.retain or "
						"history.maxBytes is 0");

	if (error == 0 && is_too_large(&inquiry->answer.znode))
		error = error_set(&inquiry->message, -E2BIG, "The answer is larger than 64 MiB");
	if (error == -E2BIG)
		report_too_large(inquiry);
	text[0] = (char)toupper((unsigned char)text[0]);
	inquiry->answer.status = status_of(error);
	inquiry->answer.kind = inquiry->question.kind;
	inquiry->answer.message = bytes_of_text(text);
}

/* ---- ordinary requests below /zookeeper/at ---- */

static enum zk_code code_of(enum zk_past_status status)
{
	switch (status) {
	case ZK_PAST_OK:
		return ZK_OK;
	case ZK_PAST_UNSUPPORTED:
		return ZK_UNIMPLEMENTED;
	case ZK_PAST_NONODE:
		return ZK_NONODE;
	case ZK_PAST_NOAUTH:
		return ZK_NOAUTH;
	case ZK_PAST_FAILED:
		return ZK_SYSTEMERROR;
	default:
		return ZK_BADARGUMENTS;
	}
}

static int32_t parts_of(int32_t opcode)
{
	switch (opcode) {
	case ZK_OP_GET_DATA:
		return ZK_PAST_DATA;
	case ZK_OP_GET_ACL:
		return ZK_PAST_ACL;
	case ZK_OP_EXISTS:
		return 0;
	default:
		return ZK_PAST_CHILDREN;
	}
}

/* /zookeeper/at itself has no children, and the span as its value. */
static int read_top(struct past_inquiry *inquiry)
{
	struct zk_past_znode *znode = &inquiry->answer.znode;
	int error = past_name_span(inquiry);

	if (error < 0 && error != -ERANGE)
		return error;
	znode->data = bytes_of_text(inquiry->message.text);
	znode->stat.data_length = znode->data.size;
	znode->acls = zk_acls_read_only();
	return 0;
}

static enum zk_code answer_ordinary(struct past_inquiry *inquiry, int32_t opcode, struct bytes path,
				    struct buf *out)
{
	struct zk_past_question *question = &inquiry->question;
	const struct zk_past_znode *znode = &inquiry->answer.znode;

	question->parts = parts_of(opcode);
	if (bytes_equal_text(path, ZK_PAST_AT_PATH))
		answer_by(inquiry, read_top);
	else if (zk_past_path_parse(path, question) == 0)
		answer_by(inquiry, inquire);
	else
		return ZK_BADARGUMENTS;
	if (inquiry->answer.status != ZK_PAST_OK)
		return code_of(inquiry->answer.status);
	if (question->parts == ZK_PAST_DATA)
		jute_write_buffer(out, znode->data);
	else if (question->parts == ZK_PAST_ACL)
		zk_acls_write(out, &znode->acls);
	else if (question->parts == ZK_PAST_CHILDREN)
		jute_write_strings(out, &znode->children);
	if (opcode != ZK_OP_GET_CHILDREN)
		zk_stat_write(out, &znode->stat);
	return ZK_OK;
}

/* ---- the batch ---- */

static enum zk_code answer_changed(const struct past_inquiry *inquiry, struct jute_reader *reader,
				   struct buf *out)
{
	struct zk_changed_question question;

	zk_changed_question_read(reader, &question);
	if (reader->error)
		return ZK_MARSHALLINGERROR;
	past_answer_changed(inquiry->job, inquiry->reader, &question, out);
	return ZK_OK;
}

/* Nothing is appended unless the result is ZK_OK. A watch on the past would never fire. */
static enum zk_code answer_request(struct past_inquiry *inquiry, int32_t opcode, struct bytes body,
				   struct buf *out)
{
	struct jute_reader reader;
	struct bytes path;
	bool is_question;

	jute_reader_init(&reader, body.data, bytes_size(body), bytes_size(body));
	path = jute_read_ustring(&reader);
	is_question = bytes_equal_text(path, ZK_PAST_PATH);
	if (opcode != ZK_OP_GET_ACL)
		(void)jute_read_boolean(&reader);
	if (bytes_equal_text(path, ZK_CHANGED_PATH))
		return answer_changed(inquiry, &reader, out);
	if (bytes_equal_text(path, ZK_ERASE_OWNER_PATH))
		return past_answer_owner(&inquiry->job->server_owner, &reader, out);
	if (is_question)
		zk_past_question_read(&reader, &inquiry->question);
	if (reader.error)
		return ZK_MARSHALLINGERROR;
	if (!is_question)
		return answer_ordinary(inquiry, opcode, path, out);
	answer_by(inquiry, inquire);
	zk_past_answer_write(out, &inquiry->answer);
	return ZK_OK;
}

static void append_reply(struct past_inquiry *inquiry, struct jute_reader *requests,
			 struct buf *out)
{
	int32_t opcode = jute_read_int(requests);
	struct bytes body = jute_read_buffer(requests);
	size_t begin = out->size;
	enum zk_code code;

	ASSERT(!requests->error);
	(void)buf_extend(out, 8); /* the code and the length, when they are known */
	code = answer_request(inquiry, opcode, body, out);
	ASSERT(!out->error);
	endian_put_u32(out->data + begin, (uint32_t)code);
	endian_put_u32(out->data + begin + 4, (uint32_t)(out->size - begin - 8));
}

void past_job_run(struct past_job *job, struct undo_log_reader *reader)
{
	int64_t due_us = usec_monotonic() + TURN_US;
	struct jute_reader requests;

	jute_reader_init(&requests, job->requests.data, job->requests.size, job->requests.size);
	if (reader)
		undo_log_begin_batch(reader);
	do {
		struct past_inquiry inquiry = {.job = job, .reader = reader, .due_us = due_us};

		buf_init(&inquiry.scratch, SIZE_MAX);
		buf_init(&inquiry.names, SIZE_MAX);
		append_reply(&inquiry, &requests, &job->replies);
		buf_release(&inquiry.scratch);
		buf_release(&inquiry.names);
	} while (jute_left(&requests) > 0 && job->replies.size < TURN_SIZE_MAX &&
		 usec_monotonic() < due_us);
	if (reader)
		undo_log_end_batch(reader);
}
