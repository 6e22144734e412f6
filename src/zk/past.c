#include "src/zk/past.h"

#include <errno.h>

#include "src/zk/code.h"
#include "src/zk/opcode.h"

/* An int between 0 and last. */
static int32_t read_enum(struct jute_reader *reader, int32_t last)
{
	int32_t value = jute_read_int(reader);

	if (value >= 0 && value <= last)
		return value;
	jute_fail(reader);
	return 0;
}

static void cursor_write(struct buf *buf, const struct zk_past_cursor *cursor)
{
	jute_write_long(buf, cursor->zxid);
	jute_write_int(buf, cursor->index);
}

static void cursor_read(struct jute_reader *reader, struct zk_past_cursor *ret_cursor)
{
	ret_cursor->zxid = jute_read_long(reader);
	ret_cursor->index = jute_read_int(reader);
	if (ret_cursor->zxid < 0 || ret_cursor->index < 0)
		jute_fail(reader);
}

static void moment_write(struct buf *buf, struct zk_past_moment moment)
{
	jute_write_long(buf, moment.zxid);
	jute_write_long(buf, moment.time_ms);
}

static struct zk_past_moment moment_read(struct jute_reader *reader)
{
	struct zk_past_moment moment;

	moment.zxid = jute_read_long(reader);
	moment.time_ms = jute_read_long(reader);
	if (moment.time_ms < 0)
		moment.time_ms = 0;
	return moment.zxid < 0 ? ZK_PAST_NO_MOMENT : moment;
}

/* ---- questions ---- */

void zk_request_past(struct zk_request *request, const struct zk_past_question *question)
{
	struct buf *buf = &request->frame;

	zk_request_get_data(request, bytes_of_text(ZK_PAST_PATH), false);
	jute_write_int(buf, question->kind);
	jute_write_int(buf, question->when.kind);
	jute_write_long(buf, question->when.value);
	jute_write_ustring(buf, question->path);
	jute_write_int(buf, question->parts);
	jute_write_int(buf, question->size_max);
	jute_write_boolean(buf, question->is_recursive);
	jute_write_boolean(buf, question->is_forward);
	cursor_write(buf, &question->cursor);
	jute_write_long(buf, question->first_zxid);
}

void zk_past_question_read(struct jute_reader *reader, struct zk_past_question *ret_question)
{
	ret_question->kind = read_enum(reader, ZK_PAST_LOG);
	ret_question->when.kind = read_enum(reader, ZK_WHEN_LOCAL_TIME);
	ret_question->when.value = jute_read_long(reader);
	ret_question->path = jute_read_ustring(reader);
	ret_question->parts = jute_read_int(reader);
	ret_question->size_max = jute_read_int(reader);
	ret_question->is_recursive = jute_read_boolean(reader);
	ret_question->is_forward = jute_read_boolean(reader);
	cursor_read(reader, &ret_question->cursor);
	ret_question->first_zxid = jute_read_long(reader);
	if (ret_question->when.value < 0)
		jute_fail(reader);
}

int zk_past_path_parse(struct bytes path, struct zk_past_question *question)
{
	const struct bytes top = bytes_of_text(ZK_PAST_AT_PATH "/");
	const char *when, *end, *slash;

	if (!bytes_begins_with(path, top))
		return -EINVAL;
	when = (const char *)path.data + top.size;
	end = (const char *)path.data + path.size;
	slash = memchr(when, '/', (size_t)(end - when));
	question->kind = ZK_PAST_ZNODE;
	question->path = slash ? bytes_of(slash, (size_t)(end - slash)) : bytes_of_text("/");
	return zk_when_parse(bytes_of(when, (size_t)((slash ? slash : end) - when)),
			     &question->when);
}

/* ---- changes ---- */

void zk_past_change_write(struct buf *buf, const struct zk_past_change *change)
{
	size_t begin = buf->size;

	jute_write_int(buf, 0); /* the length, when it is known */
	jute_write_long(buf, change->zxid);
	jute_write_int(buf, change->index);
	jute_write_long(buf, change->time_ms);
	jute_write_int(buf, change->opcode);
	jute_write_ustring(buf, change->path);
	jute_write_int(buf, change->size);
	jute_write_long(buf, change->session_id);
	jute_write_ustring(buf, change->address);
	jute_write_ustring(buf, change->ids);
	jute_write_int(buf, change->session_end);
	jute_write_ustring(buf, change->host);
	jute_write_ustring(buf, change->user);
	jute_write_ustring(buf, change->program);
	jute_write_int(buf, change->kinship);
	if (!buf->error)
		endian_put_u32(buf->data + begin, (uint32_t)(buf->size - begin - 4));
}

static enum zk_past_session_end session_end_read(struct jute_reader *reader)
{
	int32_t end = jute_read_int(reader);

	return end >= 0 && end <= ZK_PAST_SESSION_EXPIRED ? end : ZK_PAST_SESSION_ENDED;
}

static bool change_read(struct bytes encoded, struct zk_past_change *ret_change)
{
	struct jute_reader reader;

	jute_reader_init(&reader, encoded.data, bytes_size(encoded), bytes_size(encoded));
	ret_change->zxid = jute_read_long(&reader);
	ret_change->index = jute_read_int(&reader);
	ret_change->time_ms = jute_read_long(&reader);
	ret_change->opcode = jute_read_int(&reader);
	ret_change->path = jute_read_ustring(&reader);
	ret_change->size = jute_read_int(&reader);
	ret_change->session_id = jute_read_long(&reader);
	ret_change->address = jute_read_ustring(&reader);
	ret_change->ids = jute_read_ustring(&reader);
	ret_change->session_end = session_end_read(&reader);
	ret_change->host = ret_change->user = ret_change->program =
		bytes_is_null(ret_change->address) ? BYTES_NULL : bytes_of("", 0);
	if (jute_left(&reader) > 0) {
		ret_change->host = jute_read_ustring(&reader);
		ret_change->user = jute_read_ustring(&reader);
		ret_change->program = jute_read_ustring(&reader);
	}
	ret_change->kinship =
		jute_left(&reader) > 0 ? jute_read_int(&reader) : ZK_PAST_CALLER_UNKNOWN;
	return !reader.error && bytes_size(ret_change->path) > 0;
}

bool zk_past_changes_next(const struct jute_strings *changes, size_t *at,
			  struct zk_past_change *ret_change)
{
	struct bytes encoded;

	return jute_strings_next(changes, at, &encoded) && change_read(encoded, ret_change);
}

const char *zk_past_session_end_text(enum zk_past_session_end end)
{
	static const char *const texts[] = {
		[ZK_PAST_SESSION_ENDED] = "its session ended",
		[ZK_PAST_SESSION_CLOSED] = "its session was closed",
		[ZK_PAST_SESSION_EXPIRED] = "its session expired",
	};

	return texts[end];
}

void zk_past_append_claim(struct buf *text, const struct zk_past_change *change)
{
	static const char *const names[] = {"host", "user", "program"};
	const struct bytes words[] = {change->host, change->user, change->program};
	size_t begin = text->size;

	for (size_t i = 0; i < 3; i++)
		if (words[i].size > 0)
			buf_printf(text, "%s %s %.*s", text->size == begin ? " (claims" : "",
				   names[i], words[i].size, (const char *)words[i].data);
	if (text->size > begin)
		buf_append_text(text, ")");
}

/* ---- answers ---- */

static void znode_write(struct buf *buf, const struct zk_past_znode *znode)
{
	zk_stat_write(buf, &znode->stat);
	jute_write_int(buf, znode->flags);
	jute_write_long(buf, znode->ttl_ms);
	jute_write_int(buf, znode->perms);
	jute_write_buffer(buf, znode->data);
	zk_acls_write(buf, &znode->acls);
	zk_acls_write(buf, &znode->last_acls);
	jute_write_strings(buf, &znode->children);
	jute_write_int(buf, znode->lost_counter);
	zk_acls_write(buf, &znode->newest_acls);
}

static void znode_read(struct jute_reader *reader, struct zk_past_znode *ret_znode)
{
	zk_stat_read(reader, &ret_znode->stat);
	ret_znode->flags = jute_read_int(reader);
	ret_znode->ttl_ms = jute_read_long(reader);
	ret_znode->perms = jute_read_int(reader);
	ret_znode->data = jute_read_buffer(reader);
	ret_znode->acls = zk_acls_read(reader);
	ret_znode->last_acls = zk_acls_read(reader);
	ret_znode->children = jute_read_strings(reader);
	ret_znode->lost_counter = jute_read_int(reader);
	ret_znode->newest_acls =
		jute_left(reader) > 0 ? zk_acls_read(reader) : ret_znode->last_acls;
}

static void log_write(struct buf *buf, const struct zk_past_log *log)
{
	cursor_write(buf, &log->next);
	jute_write_boolean(buf, log->is_complete);
	jute_write_strings(buf, &log->changes);
	moment_write(buf, log->end);
	moment_write(buf, log->older);
	jute_write_boolean(buf, log->has_hidden);
}

static void log_read(struct jute_reader *reader, struct zk_past_log *ret_log)
{
	struct zk_past_change change;
	struct bytes encoded;

	cursor_read(reader, &ret_log->next);
	ret_log->is_complete = jute_read_boolean(reader);
	ret_log->changes = jute_read_strings(reader);
	ret_log->end = moment_read(reader);
	ret_log->older = moment_read(reader);
	ret_log->has_hidden = jute_left(reader) > 0 && jute_read_boolean(reader);
	for (size_t at = 0; !reader->error && jute_strings_next(&ret_log->changes, &at, &encoded);)
		if (bytes_is_null(encoded) || !change_read(encoded, &change))
			jute_fail(reader);
}

void zk_past_answer_write(struct buf *buf, const struct zk_past_answer *answer)
{
	jute_write_int(buf, answer->status);
	jute_write_ustring(buf, answer->message);
	jute_write_long(buf, answer->zxid);
	jute_write_int(buf, answer->kind);
	if (answer->status == ZK_PAST_OK && answer->kind == ZK_PAST_RESOLVE) {
		jute_write_long(buf, answer->time_ms);
		jute_write_boolean(buf, answer->is_unbroken);
	}
	if (answer->status == ZK_PAST_OK && answer->kind == ZK_PAST_ZNODE)
		znode_write(buf, &answer->znode);
	if (answer->status == ZK_PAST_OK && answer->kind == ZK_PAST_LOG)
		log_write(buf, &answer->log);
}

static struct zk_past_answer failure(enum zk_past_status status, const char *message)
{
	return (struct zk_past_answer){.status = status, .message = bytes_of_text(message)};
}

void zk_past_answer_read(int32_t code, struct jute_reader body, struct zk_past_answer *ret_answer)
{
	struct zk_past_answer answer = {0};

	if (code == ZK_NONODE) {
		*ret_answer = failure(ZK_PAST_UNSUPPORTED,
				      "This server keeps no history: it is not zkfsd");
		return;
	}
	if (code != ZK_OK) {
		*ret_answer = failure(ZK_PAST_FAILED, zk_code_name(code));
		return;
	}
	answer.status = read_enum(&body, ZK_PAST_FAILED);
	answer.message = jute_read_ustring(&body);
	answer.zxid = jute_read_long(&body);
	answer.kind = read_enum(&body, ZK_PAST_LOG);
	if (answer.status == ZK_PAST_OK && answer.kind == ZK_PAST_RESOLVE) {
		answer.time_ms = jute_read_long(&body);
		answer.is_unbroken = jute_read_boolean(&body);
	}
	if (answer.status == ZK_PAST_OK && answer.kind == ZK_PAST_ZNODE)
		znode_read(&body, &answer.znode);
	if (answer.status == ZK_PAST_OK && answer.kind == ZK_PAST_LOG)
		log_read(&body, &answer.log);
	if (body.error || bytes_is_null(answer.message))
		answer = failure(ZK_PAST_FAILED, "The server's answer is malformed");
	*ret_answer = answer;
}

int zk_past_errno(enum zk_past_status status)
{
	static const int errnos[] = {
		[ZK_PAST_OK] = 0,
		[ZK_PAST_UNSUPPORTED] = EOPNOTSUPP,
		[ZK_PAST_OUT_OF_SPAN] = ERANGE,
		[ZK_PAST_ERASED] = ENODATA,
		[ZK_PAST_NONODE] = ENOENT,
		[ZK_PAST_NOAUTH] = EACCES,
		[ZK_PAST_INVALID] = EINVAL,
		[ZK_PAST_TOO_LARGE] = EFBIG,
		[ZK_PAST_FAILED] = EIO,
	};

	return errnos[status];
}
