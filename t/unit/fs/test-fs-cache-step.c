/* The cache by its step interface: the test is its driver, and there is no mount. */
#include "t/unit/lib/cmocka.h"

#include <errno.h>
#include <stdio.h>

#include "fs/cache/cache.h"
#include "src/zk/changed.h"
#include "src/zk/code.h"
#include "t/unit/lib/records.h"

static const struct fs_options options = {.inotify = true};
static struct cache *cache;

static int set_up(void **state)
{
	cache = cache_new(&options, "/");
	cache->now = (struct cache_moment){.timeout_ms = 9000, .is_live = true};
	cache->watched = true;
	return 0;
}

static int set_up_one_shot(void **state)
{
	set_up(state);
	cache->watched = false;
	cache->one_shot = true;
	return 0;
}

static int tear_down(void **state)
{
	cache_free(cache);
	return 0;
}

/* ---- the driver ---- */

static struct cache_output *next(enum cache_output_kind kind)
{
	struct cache_output *output = cache_next(cache);

	assert_non_null(output);
	assert_int_equal(output->kind, kind);
	return output;
}

static struct cache_output *next_request(enum cache_question question, const char *path)
{
	struct cache_output *output = next(CACHE_REQUEST);

	assert_int_equal(output->request.question, question);
	assert_string_equal(output->znode->path, path);
	return output;
}

/* The data of the next answer must be waiter. */
static void take_answer(const void *waiter, int error)
{
	struct cache_output *output = next(CACHE_ANSWER);

	assert_ptr_equal(output->answer.data, waiter);
	assert_int_equal(output->answer.error, error);
	cache_finish(cache, output);
}

static void ask(const char *path, unsigned want, void *waiter)
{
	assert_null(znode_ask(cache, bytes_of_text(path), want, NULL, waiter));
}

/* Each znode has the open ACL and at most one child. NULL: it has none. */
static void reply(struct cache_output *request, const char *child)
{
	struct zk_reply zk_reply = {.outcome = ZK_OUTCOME_REPLIED};
	struct zk_stat stat = {.czxid = 1, .mzxid = 1, .num_children = child != NULL};
	struct buf names, body;

	buf_init(&names, 100);
	buf_init(&body, 1000);
	if (child)
		jute_write_ustring(&names, bytes_of_text(child));
	if (request->request.question == ASK_ACL)
		zk_get_acl_response_write(&body,
					  &(struct zk_get_acl_response){zk_acls_open(), stat});
	else if (request->request.question == ASK_CHILDREN)
		zk_get_children2_response_write(
			&body, &(struct zk_get_children2_response){
				       {stat.num_children, buf_bytes(&names)}, stat});
	else
		zk_stat_write(&body, &stat);
	jute_reader_init(&zk_reply.body, body.data, body.size, 1000);
	cache_take_reply(cache, request, &zk_reply);
	buf_release(&body);
	buf_release(&names);
}

/* The first question about a znode comes after its getACL, which this answers. */
static struct cache_output *first_request(const char *path)
{
	reply(next_request(ASK_ACL, path), NULL);
	return next_request(ASK_CHILDREN, path);
}

static void settle(void)
{
	cache_finish(cache, next(CACHE_SETTLED));
}

/* ---- requests that the client refuses ---- */

static void without_space_for_a_watch_a_question_is_sent_again_first(void **state)
{
	struct cache_output *request;
	int waiter;

	ask("/a", ZNODE_STAT, &waiter);
	ask("/b", ZNODE_STAT, NULL);
	request = first_request("/a");
	assert_true(request->request.sets_watch);
	cache_take_unsent(cache, request, ENOSPC);
	request = next_request(ASK_CHILDREN, "/a");
	assert_false(request->request.sets_watch);

	(void)first_request("/b");
	reply(request, NULL);
	cache_finish(cache, next(CACHE_SEEN));
	take_answer(&waiter, 0);
	assert_int_equal(znode_peek(cache, bytes_of_text("/a"))->trust.armed, 0);
}

static void so_it_is_if_nobody_waits(void **state)
{
	znode_refresh(cache, bytes_of_text("/a"), ZNODE_STAT);
	cache_take_unsent(cache, first_request("/a"), ENOSPC);
	assert_false(next_request(ASK_CHILDREN, "/a")->request.sets_watch);
}

static void a_second_refusal_is_the_answer(void **state)
{
	int waiter;

	ask("/a", ZNODE_STAT, &waiter);
	cache_take_unsent(cache, first_request("/a"), ENOSPC);
	cache_take_unsent(cache, next_request(ASK_CHILDREN, "/a"), ENOSPC);
	take_answer(&waiter, ENOSPC);
	assert_null(cache_next(cache));
}

static void without_space_for_a_watch_arming_is_given_up(void **state)
{
	znode_arm(cache, bytes_of_text("/a"));
	cache_take_unsent(cache, next_request(ASK_EXISTS, "/a"), ENOSPC);
	assert_null(cache_next(cache));
	assert_int_equal(cache->arming_count, 0);
	assert_null(znode_peek(cache, bytes_of_text("/a")));
}

static void the_next_znode_is_armed_in_its_place(void **state)
{
	char path[16];

	for (int i = 0; i <= CACHE_ARMING_MAX; i++) {
		snprintf(path, sizeof(path), "/%d", i);
		znode_arm(cache, bytes_of_text(path));
	}
	assert_false(list_is_empty(&cache->to_arm));
	cache_take_unsent(cache, next_request(ASK_EXISTS, "/0"), ENOSPC);
	assert_true(list_is_empty(&cache->to_arm));
	assert_int_equal(cache->arming_count, CACHE_ARMING_MAX);
}

static void an_arming_question_that_somebody_waits_for_is_sent_without_its_watch(void **state)
{
	znode_arm(cache, bytes_of_text("/a"));
	ask("/a", ZNODE_STAT, NULL);
	cache_take_unsent(cache, next_request(ASK_EXISTS, "/a"), ENOSPC);
	assert_false(next_request(ASK_EXISTS, "/a")->request.sets_watch);
	assert_null(cache_next(cache));
}

static void a_full_client_fails_each_waiter_and_leaves_no_entry(void **state)
{
	int first, second;

	ask("/a", ZNODE_STAT, &first);
	ask("/a", ZNODE_CHILDREN, &second);
	cache_take_unsent(cache, next_request(ASK_ACL, "/a"), ENOBUFS);
	cache_take_unsent(cache, next_request(ASK_CHILDREN, "/a"), ENOBUFS);
	take_answer(&first, ENOBUFS);
	take_answer(&second, ENOBUFS);
	assert_null(cache_next(cache));
	assert_int_equal(cache->by_path.count, 0);
}

static void a_full_client_puts_arming_off_until_the_next_reply(void **state)
{
	struct cache_output *sent;

	znode_arm(cache, bytes_of_text("/sent"));
	znode_arm(cache, bytes_of_text("/refused"));
	sent = next_request(ASK_EXISTS, "/sent");
	cache_take_unsent(cache, next_request(ASK_EXISTS, "/refused"), ENOBUFS);
	assert_null(cache_next(cache));

	reply(sent, NULL);
	cache_finish(cache, next(CACHE_SEEN));
	settle();
	assert_true(next_request(ASK_EXISTS, "/refused")->request.sets_watch);
}

static void a_full_client_is_offered_one_arming_question_at_a_time(void **state)
{
	struct cache_output *offered;

	znode_arm(cache, bytes_of_text("/a"));
	cache_take_unsent(cache, next_request(ASK_EXISTS, "/a"), ENOBUFS);
	znode_arm(cache, bytes_of_text("/b"));
	offered = next_request(ASK_EXISTS, "/a");
	assert_null(cache_next(cache));
	cache_take_unsent(cache, offered, ENOBUFS);
}

static void a_refused_arming_question_fails_no_waiter_of_another(void **state)
{
	int waiter;

	ask("/a", ZNODE_DATA, &waiter);
	(void)next_request(ASK_ACL, "/a");
	(void)next_request(ASK_DATA, "/a");
	znode_arm(cache, bytes_of_text("/a"));
	cache_take_unsent(cache, next_request(ASK_CHILDREN, "/a"), ENOBUFS);
	assert_null(cache_next(cache));
}

/* ---- one-shot watches that were lost ---- */

static void a_new_acl_needs_new_watches(void **state)
{
	struct bytes path = bytes_of_text("/a");
	struct cache_output *request;

	(void)znode_use(cache, path);
	znode_arm(cache, path);
	reply(next_request(ASK_CHILDREN, "/a"), NULL);
	cache_finish(cache, next(CACHE_SEEN));
	request = next_request(ASK_EXISTS, "/a");
	settle();
	reply(request, NULL);
	cache_finish(cache, next(CACHE_SEEN));
	settle();
	znode_arm(cache, path);
	assert_null(cache_next(cache));

	znode_outdate(cache, &(struct zk_changed_znode){.path = path, .kind = ZK_CHANGED_ACL});
	znode_arm(cache, path);
	assert_true(next_request(ASK_CHILDREN, "/a")->request.sets_watch);
}

static void a_list_that_an_outage_ends_is_asked_for_again(void **state)
{
	struct cache_output *request;

	znode_refresh(cache, bytes_of_text("/a"), ZNODE_CHILDREN);
	request = first_request("/a");
	cache->now.is_live = false;
	cache_take_reply(cache, request, &(struct zk_reply){.outcome = ZK_OUTCOME_TIMED_OUT});
	cache_finish(cache, next(CACHE_SEEN));
	settle();
	assert_null(cache_next(cache));

	cache->now.is_live = true;
	znode_arm(cache, bytes_of_text("/b"));
	assert_true(next_request(ASK_CHILDREN, "/a")->request.sets_watch);
}

/* ---- the order of outputs ---- */

static void a_reply_is_seen_before_its_answers_which_keep_their_order(void **state)
{
	struct cache_output *seen;
	int first, second;

	ask("/a", ZNODE_STAT, &first);
	ask("/a", ZNODE_CHILDREN, &second);
	reply(first_request("/a"), "x");
	seen = next(CACHE_SEEN);
	assert_int_equal(seen->znode->known, ZNODE_STAT | ZNODE_CHILDREN);
	assert_null(cache_next(cache));
	cache_finish(cache, seen);
	take_answer(&first, 0);
	take_answer(&second, 0);
	settle();
	assert_null(cache_next(cache));
}

static void what_a_waiter_asks_leaves_before_the_next_answer(void **state)
{
	int first, second;

	ask("/a", ZNODE_STAT, &first);
	ask("/a", ZNODE_STAT, &second);
	reply(first_request("/a"), NULL);
	cache_finish(cache, next(CACHE_SEEN));
	take_answer(&first, 0);
	ask("/b", ZNODE_STAT, NULL);
	(void)first_request("/b");
	take_answer(&second, 0);
}

static void an_uncovered_entry_is_known_until_the_cache_settles(void **state)
{
	struct znode *znode = znode_use(cache, bytes_of_text("/a"));
	int waiter;

	cache->watched = false;
	ask("/a", ZNODE_STAT, &waiter);
	reply(first_request("/a"), NULL);
	cache_finish(cache, next(CACHE_SEEN));
	take_answer(&waiter, 0);
	assert_true(znode->known & ZNODE_STAT);
	settle();
	assert_int_equal(znode->known, 0);
}

/* ---- old lists ---- */

/* Read the list of /d twice. The outputs of the second reply are left in the queue. */
static void replace_list(const char *old_child, const char *new_child)
{
	znode_refresh(cache, bytes_of_text("/d"), ZNODE_CHILDREN);
	reply(first_request("/d"), old_child);
	cache_finish(cache, next(CACHE_SEEN));
	settle();
	znode_refresh(cache, bytes_of_text("/d"), ZNODE_CHILDREN);
	reply(next_request(ASK_CHILDREN, "/d"), new_child);
}

static void the_old_list_of_an_entry_in_use_survives_in_an_output(void **state)
{
	struct znode *znode = znode_use(cache, bytes_of_text("/d"));
	struct cache_output *output;

	replace_list("old", "new");
	output = next(CACHE_OLD_LIST);
	assert_memory_equal(znode->children.encoded.data, "\0\0\0\3new", 7);
	znode_deleted(cache, bytes_of_text("/d"));
	znode_unuse(cache, znode);
	assert_ptr_equal(output->znode, znode);
	assert_int_equal(output->old.children.count, 1);
	assert_memory_equal(output->old.children.encoded.data, "\0\0\0\3old", 7);
	cache_finish(cache, output);
}

static void an_old_list_may_be_empty(void **state)
{
	struct cache_output *output;

	(void)znode_use(cache, bytes_of_text("/d"));
	replace_list(NULL, "new");
	output = next(CACHE_OLD_LIST);
	assert_int_equal(output->old.children.count, 0);
	cache_finish(cache, output);
}

static void the_old_list_of_another_entry_is_freed(void **state)
{
	replace_list("old", "new");
	cache_finish(cache, next(CACHE_SEEN));
}

#define test(name)          cmocka_unit_test_setup_teardown(name, set_up, tear_down)
#define test_one_shot(name) cmocka_unit_test_setup_teardown(name, set_up_one_shot, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		test_one_shot(without_space_for_a_watch_a_question_is_sent_again_first),
		test_one_shot(so_it_is_if_nobody_waits),
		test_one_shot(a_second_refusal_is_the_answer),
		test_one_shot(without_space_for_a_watch_arming_is_given_up),
		test_one_shot(the_next_znode_is_armed_in_its_place),
		test_one_shot(an_arming_question_that_somebody_waits_for_is_sent_without_its_watch),
		test(a_full_client_fails_each_waiter_and_leaves_no_entry),
		test_one_shot(a_full_client_puts_arming_off_until_the_next_reply),
		test_one_shot(a_full_client_is_offered_one_arming_question_at_a_time),
		test_one_shot(a_refused_arming_question_fails_no_waiter_of_another),
		test_one_shot(a_new_acl_needs_new_watches),
		test_one_shot(a_list_that_an_outage_ends_is_asked_for_again),
		test(a_reply_is_seen_before_its_answers_which_keep_their_order),
		test(what_a_waiter_asks_leaves_before_the_next_answer),
		test(an_uncovered_entry_is_known_until_the_cache_settles),
		test(the_old_list_of_an_entry_in_use_survives_in_an_output),
		test(an_old_list_may_be_empty),
		test(the_old_list_of_another_entry_is_freed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
