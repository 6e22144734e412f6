#include "t/fuzz/fuzz.h"

#include <stdlib.h>

#include "src/base/assert.h"
#include "src/zk/caller.h"
#include "src/zk/changed.h"
#include "src/zk/code.h"
#include "src/zk/counter.h"
#include "src/zk/past.h"
#include "src/zk/path.h"

static void check_when(struct bytes text)
{
	struct zk_when when, again;
	struct buf written;

	if (zk_when_parse(text, &when) < 0)
		return;
	ASSERT(when.value >= 0);
	buf_init(&written, SIZE_MAX);
	zk_when_format_time(&written, when.value);
	ASSERT(zk_when_parse(buf_bytes(&written), &again) == 0);
	ASSERT(again.kind == ZK_WHEN_TIME);
	ASSERT(again.value == when.value ||
	       bytes_equal_text(buf_bytes(&written), "9999-12-31T23:59:59.999Z"));
	buf_release(&written);
}

static void check_counter(struct bytes text)
{
	struct buf entry;
	int32_t counter;

	buf_init(&entry, SIZE_MAX);
	zk_acl_write(&entry, &(struct zk_acl){0, bytes_of_text("zkfs-counter"), text});
	ASSERT(zk_counter_read_raise(&(struct zk_acls){1, buf_bytes(&entry)}, &counter));
	ASSERT(counter >= -1);
	buf_release(&entry);
}

static void check_answer(struct jute_reader reader)
{
	struct zk_past_answer answer;
	struct zk_past_change change;
	int32_t count = 0;

	zk_past_answer_read(ZK_OK, reader, &answer);
	ASSERT(!bytes_is_null(answer.message));
	ASSERT((zk_past_errno(answer.status) == 0) == (answer.status == ZK_PAST_OK));
	for (size_t at = 0; zk_past_changes_next(&answer.log.changes, &at, &change); count++)
		ASSERT(!zk_past_session_end_text(change.session_end) ==
		       (change.session_end == ZK_PAST_NO_SESSION_END));
	ASSERT(answer.log.end.zxid >= -1 && answer.log.end.time_ms >= 0);
	ASSERT(answer.log.older.zxid >= -1 && answer.log.older.time_ms >= 0);
	ASSERT(count == answer.log.changes.count || answer.log.changes.count < 0);
}

static void check_changed(struct jute_reader reader)
{
	struct zk_changed_question question;
	struct zk_changed_answer answer;
	struct zk_changed_znode znode;
	int32_t count = 0;

	zk_changed_answer_read(ZK_OK, reader, &answer);
	for (size_t at = 0; zk_changed_next(&answer.znodes, &at, &znode); count++)
		ASSERT(zk_path_is_valid(znode.path) && znode.kind <= ZK_CHANGED_ACL);
	ASSERT(count == answer.znodes.count);
	ASSERT(count == 0 || bytes_is_null(answer.refusal));
	zk_changed_question_read(&reader, &question);
	ASSERT(reader.error || (zk_path_is_valid(question.path) && question.since_zxid >= 0));
}

/* Any name makes a well-formed caller, and no caller that is read has a character to escape. */
static void check_caller(struct bytes bytes)
{
	char *name = bytes_dup(bytes);
	struct bytes caller = zk_caller_read(bytes);
	struct buf text, body;

	ASSERT(caller.size >= 0 && caller.size <= ZK_CALLER_SIZE_MAX);
	for (const char *at = caller.data; at < (const char *)caller.data + caller.size; at++)
		ASSERT(*at >= ' ' && *at <= 'z' && !strchr("\"&'(),:<>\\", *at));
	buf_init(&text, ZK_CALLER_SIZE_MAX);
	buf_init(&body, SIZE_MAX);
	zk_caller_format(&text, name, name, name);
	zk_caller_write(&body, buf_bytes(&text));
	ASSERT(!text.error && bytes_equal(zk_caller_read(buf_bytes(&body)), buf_bytes(&text)));
	buf_release(&body);
	buf_release(&text);
	free(name);
}

/*
 * A WHEN, a counter, a caller, a question about the past, or its answer. Claims: a time is read
 * as it was written, and every change of a log that was accepted can be read.
 */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct zk_past_question question;
	struct jute_reader reader;

	if (size > FUZZ_SIZE_MAX)
		return 0;
	check_when(bytes_of(data, size));
	check_counter(bytes_of(data, size));
	check_caller(bytes_of(data, size));
	if (zk_past_path_parse(bytes_of(data, size), &question) == 0)
		ASSERT(bytes_begins_with(question.path, bytes_of_text("/")));
	jute_reader_init(&reader, data, size, size);
	check_answer(reader);
	check_changed(reader);
	zk_past_question_read(&reader, &question);
	ASSERT(reader.error || (question.when.value >= 0 && question.cursor.zxid >= 0));
	return 0;
}
