/* The last fields of the answers about the past. */
#include "t/unit/lib/cmocka.h"

#include "src/zk/code.h"
#include "src/zk/past.h"

/* Write the answer, and read it without its last bytes. Its spans are not valid. */
static struct zk_past_answer read_cut(struct zk_past_answer answer, size_t cut_size)
{
	struct jute_reader reader;
	struct buf buf;

	buf_init(&buf, SIZE_MAX);
	answer.message = bytes_of_text("");
	zk_past_answer_write(&buf, &answer);
	jute_reader_init(&reader, buf.data, buf.size - cut_size, buf.size);
	zk_past_answer_read(ZK_OK, reader, &answer);
	buf_release(&buf);
	return answer;
}

static void a_log_without_its_end_is_malformed(void **state)
{
	const struct zk_past_answer sent = {
		.kind = ZK_PAST_LOG, .log = {.end = {9, 90}, .older = {5, 50}, .has_hidden = true}};

	assert_int_equal(read_cut(sent, 0).log.end.zxid, 9);
	assert_int_equal(read_cut(sent, 0).log.older.time_ms, 50);
	assert_true(read_cut(sent, 0).log.has_hidden);
	assert_int_equal(read_cut(sent, 1).status, ZK_PAST_OK); /* as 1.3.0 ends it */
	assert_int_equal(read_cut(sent, 33).status, ZK_PAST_FAILED);
	assert_int_equal(read_cut(sent, 2).status, ZK_PAST_FAILED);
}

static void a_moment_without_its_time_is_malformed(void **state)
{
	const struct zk_past_answer sent = {.kind = ZK_PAST_RESOLVE, .is_unbroken = true};

	assert_true(read_cut(sent, 0).is_unbroken);
	assert_int_equal(read_cut(sent, 9).status, ZK_PAST_FAILED);
}

static enum zk_past_session_end read_end(int sent)
{
	struct zk_past_change change = {.path = bytes_of_text("/a"), .session_end = sent};
	struct jute_strings changes = {.count = 1};
	struct buf buf;
	size_t at = 0;

	buf_init(&buf, SIZE_MAX);
	zk_past_change_write(&buf, &change);
	changes.encoded = buf_bytes(&buf);
	assert_true(zk_past_changes_next(&changes, &at, &change));
	buf_release(&buf);
	return change.session_end;
}

static void the_end_of_a_session_may_be_of_an_unknown_kind(void **state)
{
	assert_int_equal(read_end(ZK_PAST_SESSION_EXPIRED), ZK_PAST_SESSION_EXPIRED);
	assert_int_equal(read_end(99), ZK_PAST_SESSION_ENDED);
}

static void a_change_of_the_last_release_has_no_caller(void **state)
{
	for (int is_shown = 0; is_shown < 2; is_shown++) {
		struct zk_past_change change = {
			.path = bytes_of_text("/a"),
			.address = bytes_of_text(is_shown ? "10.0.0.7" : NULL)};
		struct jute_strings changes = {.count = 1};
		struct buf buf;
		size_t at = 0;

		buf_init(&buf, SIZE_MAX);
		zk_past_change_write(&buf, &change);
		buf_truncate(&buf, buf.size - 4 * sizeof(int32_t));
		endian_put_u32(buf.data, (uint32_t)buf.size - 4);
		changes.encoded = buf_bytes(&buf);
		assert_true(zk_past_changes_next(&changes, &at, &change));
		assert_true(bytes_equal(change.user, bytes_of_text(is_shown ? "" : NULL)));
		buf_release(&buf);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_log_without_its_end_is_malformed),
		cmocka_unit_test(a_moment_without_its_time_is_malformed),
		cmocka_unit_test(the_end_of_a_session_may_be_of_an_unknown_kind),
		cmocka_unit_test(a_change_of_the_last_release_has_no_caller),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
