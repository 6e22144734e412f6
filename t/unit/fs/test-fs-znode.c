#include "t/unit/fs/znode-fixture.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "fs/cache/listing.h"
#include "fs/cache/znode.h"
#include "fs/core/fs.h"
#include "src/base/mem.h"
#include "src/zk/code.h"
#include "src/zk/opcode.h"
#include "src/zk/unreported.h"
#include "t/unit/lib/records.h"

static void what_is_known_is_asked_once(void **state)
{
	struct answer first, second;

	ask(&first, "/a", ZNODE_DATA);
	ask(&second, "/a", ZNODE_DATA);
	assert_int_equal(asked_count(), 1);
	reply_with_data("/a", bytes_of_text("value"), 3, 0);
	assert_int_equal(first.count, 1);
	assert_int_equal(second.count, 1);
	assert_string_equal(second.text, "value");

	assert_string_equal(get("/a", ZNODE_DATA).text, "value");
	assert_int_equal(asked_count(), 0);
}

static void first_stat_comes_with_the_list_for_that_needs_the_same_right_as_events(void **state)
{
	struct answer answer;

	ask(&answer, "/a", ZNODE_STAT);
	reply_with_children("/a", "x y", 0);
	assert_int_equal(answer.stat.num_children, 2);
	assert_int_equal(get("/a", ZNODE_CHILDREN).count, 1);

	/* Once that is known, the Stat alone is asked for. */
	znode_forget(fs_cache(&fs), bytes_of_text("/a"), ZNODE_STAT);
	ask(&answer, "/a", ZNODE_STAT);
	reply_exists("/a", stat_of(2, 0, 2));
	assert_int_equal(answer.count, 1);
}

static void a_stat_tells_what_of_before_still_holds(void **state)
{
	struct answer answer;

	ask(&answer, "/a", ZNODE_DATA);
	reply_with_data("/a", bytes_of_text("old"), 3, 0);
	znode_forget(fs_cache(&fs), bytes_of_text("/a"), ZNODE_STAT | ZNODE_DATA);
	ask(&answer, "/a", ZNODE_STAT);
	reply_exists("/a", stat_of(3, 3, 0));
	assert_string_equal(get("/a", ZNODE_DATA).text, "old");

	znode_forget(fs_cache(&fs), bytes_of_text("/a"), ZNODE_STAT | ZNODE_DATA);
	ask(&answer, "/a", ZNODE_STAT);
	reply_exists("/a", stat_of(4, 3, 0));
	ask(&answer, "/a", ZNODE_DATA);
	reply_with_data("/a", bytes_of_text("new"), 4, 0);
	assert_string_equal(answer.text, "new");
}

static void without_a_watch_nothing_is_kept(void **state)
{
	struct answer answer;

	fs.cache->watched = false;
	for (int i = 0; i < 2; i++) {
		ask(&answer, "/a", ZNODE_DATA);
		reply_with_data("/a", bytes_of_text("value"), 3, 0);
		assert_string_equal(answer.text, "value");
	}
	assert_int_equal(fs.cache->by_path.count, 0);
}

static void silence_for_a_third_of_the_timeout_ends_trust(void **state)
{
	struct answer answer;

	ask(&answer, "/a", ZNODE_DATA);
	reply_with_data("/a", bytes_of_text("value"), 3, 0);
	now_ms = last_heard_ms + 2999;
	assert_true(znode_is_fresh(fs_cache(&fs), znode_peek(fs_cache(&fs), bytes_of_text("/a"))));
	assert_int_equal(
		znode_fresh_ms(fs_cache(&fs), znode_peek(fs_cache(&fs), bytes_of_text("/a"))), 1);
	now_ms = last_heard_ms + 3000;
	assert_false(znode_is_fresh(fs_cache(&fs), znode_peek(fs_cache(&fs), bytes_of_text("/a"))));

	/* Heard, but not asked about for a whole timeout: its ACL may have been closed. */
	now_ms += 7000;
	last_heard_ms = now_ms;
	assert_false(znode_is_fresh(fs_cache(&fs), znode_peek(fs_cache(&fs), bytes_of_text("/a"))));
	ask(&answer, "/a", ZNODE_DATA);
	reply_error(ZK_OP_GET_DATA, ZK_UNREPORTED_PATH, ZK_NONODE);
	reply_with_data("/a", bytes_of_text("value"), 3, 0);
	assert_int_equal(answer.count, 1);
}

static void what_is_not_there_is_asked_again(void **state)
{
	struct answer answer;

	for (int i = 0; i < 2; i++) {
		ask(&answer, "/a", ZNODE_STAT);
		reply_error(ZK_OP_GET_CHILDREN2, "/a", ZK_NONODE);
		assert_int_equal(answer.code, ZK_NONODE);
		assert_int_equal(answer.error, ENOENT);
	}
	assert_int_equal(fs.cache->by_path.count, 0);
}

static void without_read_the_stat_comes_from_exists_and_is_not_kept(void **state)
{
	struct answer stat, data;

	for (int i = 0; i < 2; i++) {
		ask(&data, "/a", ZNODE_CHILDREN);
		ask(&stat, "/a", ZNODE_STAT);
		reply_error(ZK_OP_GET_CHILDREN2, "/a", ZK_NOAUTH);
		assert_int_equal(data.error, EACCES);
		assert_int_equal(stat.count, 0);
		reply_exists("/a", stat_of(3, 7, 0));
		assert_int_equal(stat.error, 0);
		assert_int_equal(stat.stat.data_length, 7);
	}
}

static void a_refusal_is_not_for_a_reader_that_came_after_the_question(void **state)
{
	struct answer early, late;

	ask(&early, "/a", ZNODE_DATA);
	ask(&late, "/a", ZNODE_DATA);
	reply_error(ZK_OP_GET_DATA, "/a", ZK_NOAUTH);
	assert_int_equal(early.error, EACCES);
	assert_int_equal(late.count, 0);
	reply_error(ZK_OP_GET_DATA, "/a", ZK_NONODE);
	assert_int_equal(late.error, ENOENT);
}

static void an_event_between_question_and_use_makes_it_unknown(void **state)
{
	struct answer answer;

	ask(&answer, "/a", ZNODE_DATA);
	reply_with_data("/a", bytes_of_text("value"), 3, 0);
	znode_forget(fs_cache(&fs), bytes_of_text("/a"), ZNODE_STAT | ZNODE_DATA);
	ask(&answer, "/a", ZNODE_DATA);
	assert_int_equal(answer.count, 0);
	reply_with_data("/a", bytes_of_text("newer"), 4, 0);
	assert_string_equal(answer.text, "newer");
}

static void no_server_ends_the_wait_and_the_read(void **state)
{
	struct answer answer;

	ask(&answer, "/a", ZNODE_DATA);
	reply(ZK_OP_GET_DATA, "/a", ZK_OUTCOME_LATE, ZK_OK, NULL);
	assert_int_equal(answer.error, ETIMEDOUT);
	assert_int_not_equal(answer.code, ZK_OK);
	assert_int_equal(abandoned_id, id_last);

	refusal = -ETIMEDOUT;
	assert_int_equal(get("/a", ZNODE_DATA).error, ETIMEDOUT);
	assert_int_equal(fs.cache->by_path.count, 0);
}

static void a_reply_that_does_not_decode_is_an_error(void **state)
{
	struct answer answer;

	ask(&answer, "/a", ZNODE_DATA);
	reply(ZK_OP_GET_DATA, "/a", ZK_OUTCOME_REPLIED, ZK_OK, NULL);
	assert_int_equal(answer.error, EIO);
	assert_int_not_equal(answer.code, ZK_OK);
}

/* The mount has created an open znode. */
static void created(struct bytes path, struct bytes data, const struct zk_stat *stat)
{
	struct zk_acls open = zk_acls_open();

	znode_created(fs_cache(&fs), path, data, stat);
	znode_acl_set(fs_cache(&fs), path, &open, stat);
}

static void own_create_is_known_and_its_parent_is_not(void **state)
{
	struct zk_stat stat = stat_of(5, 4, 0);
	struct answer answer;

	ask(&answer, "/", ZNODE_CHILDREN);
	reply_with_children("/", "", 0);
	created(bytes_of_text("/a"), bytes_of_text("mine"), &stat);
	assert_string_equal(get("/a", ZNODE_DATA | ZNODE_CHILDREN).text, "mine");
	ask(&answer, "/", ZNODE_CHILDREN);
	reply_with_children("/", "a", 0);
	assert_int_equal(answer.count, 1);

	znode_deleted(fs_cache(&fs), bytes_of_text("/a"));
	ask(&answer, "/a", ZNODE_STAT);
	reply_error(ZK_OP_GET_CHILDREN2, "/a", ZK_NONODE);
	assert_int_equal(answer.error, ENOENT);
}

static void own_set_is_known(void **state)
{
	struct zk_stat stat = stat_of(6, 3, 0);
	struct answer answer;
	struct value *value;

	ask(&answer, "/a", ZNODE_DATA);
	reply_with_data("/a", bytes_of_text("before"), 3, 0);
	value = value_new(bytes_of_text("set"), &stat);
	znode_set(fs_cache(&fs), bytes_of_text("/a"), value, &stat);
	value_drop(value);
	assert_string_equal(get("/a", ZNODE_DATA).text, "set");
}

static void a_type_is_told_by_children_and_null(void **state)
{
	struct answer answer;

	ask_shown(&answer, "/file");
	reply_with_children("/file", "", 5);
	assert_int_equal(answer.count, 1);
	assert_false(answer.is_dir);

	ask_shown(&answer, "/dir");
	reply_with_children("/dir", "child", 5);
	assert_true(answer.is_dir);

	ask_shown(&answer, "/null");
	reply_with_children("/null", "", 0);
	assert_int_equal(answer.count, 0);
	reply_with_data("/null", BYTES_NULL, 1, 0);
	assert_true(answer.is_dir);

	ask_shown(&answer, "/empty");
	reply_with_children("/empty", "", 0);
	reply_with_data("/empty", bytes_of("", 0), 1, 0);
	assert_int_equal(answer.count, 1);
	assert_false(answer.is_dir);
}

#define CONTENDER "0123456789abcdef0123456789abcdef__lock__0000000001"

static void contenders_make_no_directory(void **state)
{
	struct answer answer;

	ask_shown(&answer, "/locked");
	reply_with_children("/locked", CONTENDER, 5);
	assert_false(answer.is_dir);

	ask_shown(&answer, "/locked-dir");
	reply_with_children("/locked-dir", CONTENDER " child", 5);
	assert_true(answer.is_dir);

	ask_shown(&answer, "/locked-empty");
	reply_with_children("/locked-empty", CONTENDER, 0);
	reply_with_data("/locked-empty", bytes_of("", 0), 1, 1);
	assert_int_equal(answer.count, 1);
	assert_false(answer.is_dir);
}

static void what_can_not_be_read_is_shown_all_the_same(void **state)
{
	struct answer answer;

	ask_shown(&answer, "/a");
	reply_error(ZK_OP_GET_CHILDREN2, "/a", ZK_NOAUTH);
	reply_exists("/a", stat_of(3, 0, 0));
	assert_int_equal(answer.error, 0);
	assert_false(answer.is_dir);

	ask_shown(&answer, "/b");
	reply_error(ZK_OP_GET_CHILDREN2, "/b", ZK_NOAUTH);
	reply_exists("/b", stat_of(3, 0, 2));
	assert_true(answer.is_dir);
}

static void memory_is_bounded_and_the_latest_stays(void **state)
{
	size_t size = 1 << 20;
	char *data = mem_zalloc(size);
	struct answer answer;
	char path[32];

	fs.cache->unpinned_max = 64 << 20;
	for (int i = 0; i < 100; i++) {
		snprintf(path, sizeof(path), "/big-%d", i);
		memset(&answer, 0, sizeof(answer));
		ask(&answer, path, ZNODE_STAT);
		reply_with_children(path, "", (int32_t)size);
		created(bytes_of_text(path), bytes_of(data, size),
			&(struct zk_stat){.czxid = 1, .pzxid = 1, .data_length = (int32_t)size});
		assert_false(cache_shrink(fs_cache(&fs)));
		assert_true(cache_cost(fs.cache) <= fs.cache->unpinned_max);
	}
	assert_null(znode_peek(fs_cache(&fs), bytes_of_text("/big-0")));
	assert_true(znode_peek(fs_cache(&fs), bytes_of_text("/big-99"))->known & ZNODE_DATA);
	free(data);
}

static void create_many(const char *prefix, int count, struct bytes data)
{
	struct zk_stat stat = stat_of(1, data.size, 0);
	char path[32];

	for (int i = 0; i < count; i++) {
		snprintf(path, sizeof(path), "%s%d", prefix, i);
		created(bytes_of_text(path), data, &stat);
		assert_false(cache_shrink(fs_cache(&fs)));
		assert_true(cache_cost(fs.cache) <= fs.cache->unpinned_max);
	}
}

static void what_no_server_knows_is_spared_within_a_bound(void **state)
{
	options.emptydir = true;
	fs.cache->unpinned_max = 64 << 10;
	create_many("/empty", 1, bytes_of("", 0));
	create_many("/full", 1000, bytes_of_text("value"));
	assert_null(znode_peek(fs_cache(&fs), bytes_of_text("/full0")));
	assert_int_equal(znode_peek(fs_cache(&fs), bytes_of_text("/empty0"))->local.file_czxid, 1);

	create_many("/later", 1000, bytes_of("", 0));
	assert_null(znode_peek(fs_cache(&fs), bytes_of_text("/empty0")));
	assert_true(znode_peek(fs_cache(&fs), bytes_of_text("/later999"))->known & ZNODE_DATA);
	options.emptydir = false;
}

static void a_loss_of_the_connection_forgets_all(void **state)
{
	struct znode *znode = znode_use(fs_cache(&fs), bytes_of_text("/a"));
	struct answer answer;

	ask(&answer, "/a", ZNODE_DATA);
	reply_with_data("/a", bytes_of_text("value"), 3, 0);
	fs.session.is_live = false;
	znode_forget_all(fs_cache(&fs));
	assert_null(znode_peek_stat(fs_cache(&fs), bytes_of_text("/a")));
	ask(&answer, "/a", ZNODE_DATA);
	reply_with_data("/a", bytes_of_text("value"), 3, 0);
	assert_string_equal(answer.text, "value");
	assert_int_equal(znode->known, 0);
	znode_unuse(fs.cache, znode);
	assert_int_equal(fs.cache->by_path.count, 0);
}

static void ask_empty(struct answer *answer, const char *path)
{
	ask_shown(answer, path);
	reply_with_children(path, "", 0);
	reply_with_data(path, bytes_of("", 0), 1, 0);
	assert_int_equal(answer->count, 1);
}

static void with_emptydir_only_what_was_made_here_is_an_empty_file(void **state)
{
	struct answer answer;

	options.emptydir = true;
	ask_empty(&answer, "/theirs");
	assert_true(answer.is_dir);

	created(bytes_of_text("/ours"), bytes_of("", 0), &(struct zk_stat){.czxid = 1});
	znode_forget_all(fs_cache(&fs));
	ask_shown(&answer, "/ours");
	reply_exists("/ours", stat_of(0, 0, 0));
	assert_int_equal(answer.count, 1);
	assert_false(answer.is_dir);

	/* Deleted, and made anew by others. */
	znode_deleted(fs_cache(&fs), bytes_of_text("/ours"));
	ask_empty(&answer, "/ours");
	assert_true(answer.is_dir);
	options.emptydir = false;
}

static void a_value_is_not_passed_on_with_a_newer_stat(void **state)
{
	struct answer answer;

	ask(&answer, "/a", ZNODE_DATA);
	reply_with_data("/a", bytes_of_text("old"), 3, 0);
	znode_forget(fs_cache(&fs), bytes_of_text("/a"), ZNODE_STAT | ZNODE_CHILDREN);
	ask(&answer, "/a", ZNODE_DATA);
	znode_forget(fs_cache(&fs), bytes_of_text("/a"), ZNODE_STAT | ZNODE_DATA);
	reply_with_data("/a", bytes_of_text("new"), 4, 0);
	assert_string_equal(answer.text, "new");
}

static bool is_fresh(const char *path)
{
	return znode_is_fresh(fs_cache(&fs), znode_peek(fs_cache(&fs), bytes_of_text(path)));
}

static void a_proof_renews_what_was_read_after_the_last_unreported_change(void **state)
{
	const char *paths[] = {"/early", "/late", "/asked", "/zookeeper/config"};
	struct answer answer;
	struct buf proof;

	for (size_t i = 0; i < sizeof(paths) / sizeof(*paths); i++) {
		last_zxid = 10 + (zxid_t)i;
		ask(&answer, paths[i], ZNODE_DATA);
		reply_with_data(paths[i], bytes_of_text("value"), 3, 0);
	}
	last_heard_ms = now_ms += 20000;
	ask(&answer, "/asked", ZNODE_DATA);
	buf_init(&proof, 16);
	jute_write_long(&proof, 11);
	jute_write_long(&proof, 77);
	reply(ZK_OP_GET_DATA, ZK_UNREPORTED_PATH, ZK_OUTCOME_REPLIED, ZK_OK, &proof);
	buf_release(&proof);
	reply_with_data("/asked", bytes_of_text("value"), 3, 0);
	assert_true(is_fresh("/late"));
	assert_false(is_fresh("/early"));
	assert_false(is_fresh("/zookeeper/config"));
	last_heard_ms = now_ms += 9001;
	assert_false(is_fresh("/late"));
	last_heard_ms = now_ms -= 9001;
	znode_check_again(fs.cache);
	assert_false(is_fresh("/late"));
}

/* ---- listings ---- */

static bool lacks(const char *path)
{
	return listing_lacks(fs_cache(&fs), bytes_of_text(path));
}

static void list_dir(const char *names)
{
	struct answer answer;

	ask(&answer, "/d", ZNODE_CHILDREN);
	reply_with_children("/d", names, 0);
}

static void name_event(const char *path, bool exists)
{
	listing_event(fs_cache(&fs), bytes_of_text(path), exists);
	znode_listed_anew(fs_cache(&fs), bytes_of_text(path));
}

static void reply_dir_stat(int32_t cversion, int32_t children)
{
	struct zk_stat stat = stat_of(1, 0, children);

	stat.cversion = cversion;
	stat.pzxid += cversion;
	reply_exists("/d", stat);
}

static void a_listing_answers_for_a_second_after_its_question_was_sent(void **state)
{
	struct answer answer;

	ask(&answer, "/d", ZNODE_CHILDREN);
	now_ms += 400;
	reply_with_children("/d", "a b", 0);
	assert_true(lacks("/d/c"));
	assert_false(lacks("/d/a"));
	now_ms += 600;
	assert_false(lacks("/d/c"));
}

static void a_listing_in_use_is_renewed_before_it_expires(void **state)
{
	list_dir("a b");
	now_ms += 999;
	assert_true(lacks("/d/c"));
	reply_dir_stat(0, 2);
	now_ms += 100;
	assert_true(lacks("/d/c"));
}

static void a_sync_a_lock_and_a_lost_connection_end_a_listing(void **state)
{
	void (*const ends[])(struct cache *) = {znode_check_again, znode_end_recent,
						znode_forget_all};

	list_dir("a");
	for (size_t i = 0; i < sizeof(ends) / sizeof(*ends); i++) {
		znode_refresh(fs_cache(&fs), bytes_of_text("/d"), ZNODE_CHILDREN);
		reply_with_children("/d", "a", 0);
		assert_true(lacks("/d/c"));
		ends[i](fs_cache(&fs));
		assert_false(lacks("/d/c"));
	}
}

static void events_keep_a_listing_and_its_list_up(void **state)
{
	list_dir("a b");
	listing_refresh(fs_cache(&fs), bytes_of_text("/d/c"));
	name_event("/d/c", true);
	name_event("/d/a", false);
	/* The same multi may create it again, until a reply has advanced the session's zxid. */
	assert_false(lacks("/d/a"));
	last_zxid++;
	reply_dir_stat(2, 2);
	assert_true(lacks("/d/a"));
	assert_false(lacks("/d/c"));
	assert_int_equal(get("/d", ZNODE_CHILDREN).count, 1);
	assert_memory_equal(znode_peek(fs_cache(&fs), bytes_of_text("/d"))->children.encoded.data,
			    "\0\0\0\1b\0\0\0\1c", 10);
}

static void a_change_without_an_event_drops_a_listing(void **state)
{
	list_dir("a hidden");
	listing_refresh(fs_cache(&fs), bytes_of_text("/d/c"));
	name_event("/d/c", true);
	/* One unreadable child has replaced another. */
	reply_dir_stat(3, 3);
	assert_false(lacks("/d/other"));
}

static void an_own_create_without_an_event_is_not_missing(void **state)
{
	struct zk_stat stat = stat_of(5, 0, 0);

	list_dir("a");
	assert_true(lacks("/d/c"));
	created(bytes_of_text("/d/c"), bytes_of_text(""), &stat);
	znode_doubt(fs_cache(&fs), bytes_of_text("/d/c"));
	assert_false(lacks("/d/c"));
}

#define test(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		test(what_is_known_is_asked_once),
		test(first_stat_comes_with_the_list_for_that_needs_the_same_right_as_events),
		test(a_stat_tells_what_of_before_still_holds),
		test(without_a_watch_nothing_is_kept),
		test(silence_for_a_third_of_the_timeout_ends_trust),
		test(what_is_not_there_is_asked_again),
		test(without_read_the_stat_comes_from_exists_and_is_not_kept),
		test(a_refusal_is_not_for_a_reader_that_came_after_the_question),
		test(an_event_between_question_and_use_makes_it_unknown),
		test(no_server_ends_the_wait_and_the_read),
		test(a_reply_that_does_not_decode_is_an_error),
		test(own_create_is_known_and_its_parent_is_not),
		test(own_set_is_known),
		test(a_type_is_told_by_children_and_null),
		test(contenders_make_no_directory),
		test(with_emptydir_only_what_was_made_here_is_an_empty_file),
		test(what_can_not_be_read_is_shown_all_the_same),
		test(memory_is_bounded_and_the_latest_stays),
		test(what_no_server_knows_is_spared_within_a_bound),
		test(a_loss_of_the_connection_forgets_all),
		test(a_value_is_not_passed_on_with_a_newer_stat),
		test(a_proof_renews_what_was_read_after_the_last_unreported_change),
		test(a_listing_answers_for_a_second_after_its_question_was_sent),
		test(a_listing_in_use_is_renewed_before_it_expires),
		test(a_sync_a_lock_and_a_lost_connection_end_a_listing),
		test(events_keep_a_listing_and_its_list_up),
		test(a_change_without_an_event_drops_a_listing),
		test(an_own_create_without_an_event_is_not_missing),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
