#include "src/zk/changed.h"

#include "src/zk/code.h"
#include "src/zk/path.h"

static struct bytes read_path(struct jute_reader *reader)
{
	struct bytes path = jute_read_ustring(reader);

	if (bytes_is_null(path) || !zk_path_is_valid(path))
		jute_fail(reader);
	return path;
}

static int64_t read_natural(struct jute_reader *reader)
{
	int64_t value = jute_read_long(reader);

	if (value < 0)
		jute_fail(reader);
	return value;
}

/* ---- questions ---- */

void zk_request_changed(struct zk_request *request, const struct zk_changed_question *question)
{
	struct buf *buf = &request->frame;

	zk_request_get_data(request, bytes_of_text(ZK_CHANGED_PATH), false);
	jute_write_ustring(buf, question->path);
	jute_write_long(buf, question->since_zxid);
	jute_write_boolean(buf, question->is_only_unreported);
	jute_write_long(buf, question->witness_zxid);
	jute_write_long(buf, question->age_ms);
}

void zk_changed_question_read(struct jute_reader *reader, struct zk_changed_question *ret_question)
{
	ret_question->path = read_path(reader);
	ret_question->since_zxid = read_natural(reader);
	ret_question->is_only_unreported = jute_read_boolean(reader);
	ret_question->witness_zxid = read_natural(reader);
	ret_question->age_ms = read_natural(reader);
}

/* ---- znodes ---- */

void zk_changed_znode_write(struct buf *buf, const struct zk_changed_znode *znode)
{
	jute_write_int(buf, (int32_t)(4 + bytes_size(znode->path) + 4 + 8));
	jute_write_ustring(buf, znode->path);
	jute_write_int(buf, znode->kind);
	jute_write_long(buf, znode->czxid);
}

static bool znode_read(struct bytes encoded, struct zk_changed_znode *ret_znode)
{
	struct jute_reader reader;
	int32_t kind;

	jute_reader_init(&reader, encoded.data, bytes_size(encoded), bytes_size(encoded));
	ret_znode->path = read_path(&reader);
	kind = jute_read_int(&reader);
	ret_znode->kind = kind >= 0 && kind <= ZK_CHANGED_ACL ? kind : ZK_CHANGED_ACL;
	ret_znode->czxid = read_natural(&reader);
	return !reader.error;
}

bool zk_changed_next(const struct jute_strings *znodes, size_t *at,
		     struct zk_changed_znode *ret_znode)
{
	struct bytes encoded;

	return jute_strings_next(znodes, at, &encoded) && znode_read(encoded, ret_znode);
}

/* ---- answers ---- */

void zk_changed_answer_write(struct buf *buf, const struct zk_changed_answer *answer)
{
	jute_write_ustring(buf, BYTES_NULL);
	jute_write_long(buf, answer->zxid);
	jute_write_strings(buf, &answer->znodes);
}

void zk_changed_refusal_write(struct buf *buf, const char *refusal)
{
	jute_write_ustring(buf, bytes_of_text(refusal));
}

static void complete_answer_read(struct jute_reader *reader, struct zk_changed_answer *ret_answer)
{
	struct zk_changed_znode znode;
	struct bytes encoded;

	ret_answer->zxid = read_natural(reader);
	ret_answer->znodes = jute_read_strings(reader);
	if (ret_answer->znodes.count < 0 || ret_answer->znodes.count > ZK_CHANGED_COUNT_MAX)
		jute_fail(reader);
	for (size_t at = 0;
	     !reader->error && jute_strings_next(&ret_answer->znodes, &at, &encoded);)
		if (bytes_is_null(encoded) || !znode_read(encoded, &znode))
			jute_fail(reader);
}

static struct zk_changed_answer refusal_of(const char *text)
{
	return (struct zk_changed_answer){.refusal = bytes_of_text(text)};
}

void zk_changed_answer_read(int32_t code, struct jute_reader body,
			    struct zk_changed_answer *ret_answer)
{
	struct zk_changed_answer answer = {0};

	if (code != ZK_OK) {
		*ret_answer = refusal_of(code == ZK_NONODE ? "the server does not know the question"
							   : zk_code_name(code));
		return;
	}
	answer.refusal = jute_read_ustring(&body);
	if (bytes_is_null(answer.refusal))
		complete_answer_read(&body, &answer);
	*ret_answer = body.error ? refusal_of("the answer is malformed") : answer;
}
