#include "t/unit/lib/cmocka.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "fs/core/fs.h"
#include "fs/core/inval.h"
#include "fs/events/change.h"
#include "fs/events/inject.h"
#include "fs/events/prefetch.h"
#include "fs/events/turn.h"
#include "fs/file/file.h"
#include "fs/names/namespace.h"
#include "src/zk/code.h"

enum { FAR_COUNT = 2000 };

/*
 * Whose turn it is with the notifier, which the test plays: a command that was
 * sent is kept here, and answered when the story wants. The clock is the
 * test's too. The functions below stand for the modules around, and for libuv.
 */
static struct {
	struct fs_options options;
	struct loop loop;
	struct fs fs;
	struct node *a, *b; /* two directories */
	struct helper notifier;
	msec_t now_ms;
	uv_timer_cb on_timer; /* NULL: it isn't set */
	uv_timer_t *timer;
	msec_t timer_ms;
	uv_poll_cb on_poll;
	uv_poll_t *poll;
	bool is_answered; /* the notifier has something to say */
	bool is_busy;
	bool is_gone;         /* what the server is asked for */
	bool is_dir;          /* the same */
	struct node *checked; /* the last node whose type was compared with its znode */
	char last[64];        /* the last command: dir/name */
	unsigned performed;
	/* Where is_far, a question waits for round_trip(), and a path is cached from then on. */
	bool is_far;
	struct asked {
		char path[32];
		znode_then_fn then;
		void *data;
	} asked[2 * PREFETCH_QUESTIONS_MAX], cached[FAR_COUNT];
	size_t asked_count, cached_count;
} world;

int notifier_send(struct helper *notifier, const struct notifier_command *command)
{
	assert_false(world.is_busy);
	world.is_busy = true;
	if (command->op == NOTIFIER_ATTACH)
		return 0;
	snprintf(world.last, sizeof(world.last), "%s/%s", command->dir, command->name);
	world.performed++;
	return 0;
}

int notifier_receive(struct helper *notifier, int *ret_result)
{
	if (!world.is_answered)
		return -EAGAIN;
	world.is_answered = false;
	*ret_result = 0;
	return 0;
}

msec_t loop_now_ms(const struct loop *loop)
{
	return world.now_ms;
}

void loop_again(struct loop *loop)
{
}

int uv_timer_init(uv_loop_t *loop, uv_timer_t *timer)
{
	return 0;
}

int uv_timer_start(uv_timer_t *timer, uv_timer_cb on_timer, uint64_t timeout, uint64_t repeat)
{
	world.timer = timer;
	world.on_timer = on_timer;
	world.timer_ms = world.now_ms + (msec_t)timeout;
	return 0;
}

int uv_poll_init(uv_loop_t *loop, uv_poll_t *poll, int fd)
{
	return 0;
}

int uv_poll_start(uv_poll_t *poll, int events, uv_poll_cb on_poll)
{
	world.poll = poll;
	world.on_poll = on_poll;
	return 0;
}

int uv_poll_stop(uv_poll_t *poll)
{
	return 0;
}

void uv_close(uv_handle_t *handle, uv_close_cb on_close)
{
	on_close(handle);
}

/* The cache has no session, so nothing in it is fresh. */
struct cache *fs_cache(const struct fs *fs)
{
	return fs->cache;
}

void znode_get(struct fs *fs, struct bytes path, unsigned want, znode_then_fn then, void *data)
{
	fail();
}

static bool is_cached(const char *path)
{
	for (size_t i = 0; i < world.cached_count; i++)
		if (strcmp(world.cached[i].path, path) == 0)
			return true;
	return !world.is_far;
}

static void ask_far(const char *path, znode_then_fn then, void *data)
{
	struct asked *asked = &world.asked[world.asked_count];

	assert_true(world.asked_count++ < 2 * (size_t)PREFETCH_QUESTIONS_MAX);
	*asked = (struct asked){.then = then, .data = data};
	snprintf(asked->path, sizeof(asked->path), "%s", path);
}

void znode_get_shown(struct fs *fs, struct bytes path, znode_then_fn then, void *data)
{
	char *text = bytes_dup(path);
	struct znode znode = {.known = ZNODE_STAT, .exists = true, .path = text};

	znode.stat.num_children = world.is_dir;
	if (!is_cached(text))
		ask_far(text, then, data);
	else if (world.is_gone)
		then(data, ZK_NONODE, ENOENT, NULL);
	else
		then(data, ZK_OK, 0, &znode);
	free(text);
}

struct node *node_of_znode(struct fs *fs, const struct znode *znode)
{
	return node_get(fs->nodes, NODE_FILE, bytes_of_text(znode->path), NULL, 1);
}

void change_check_type(struct fs *fs, struct node *node)
{
}

bool change_is_of_value(struct fs *fs, struct node *node, const struct znode *znode)
{
	world.checked = node;
	return true;
}

bool change_compare_forgotten(struct fs *fs, const struct znode *znode)
{
	return false;
}

void inval_note_cached(struct fs *fs, struct node *node)
{
}

void inval_entry(struct fs *fs, uint64_t parent_nodeid, const char *shown)
{
}

/* ---- the story's words ---- */

/* As fs/session/drain.h does. */
static void end_input(void)
{
	if (world.fs.handoff.may_inject)
		inject_pump(&world.fs);
	world.fs.handoff.may_inject = false;
}

static void notifier_is_ready(void)
{
	if (!world.is_busy)
		return;
	world.is_busy = false;
	world.is_answered = true;
	world.on_poll(world.poll, 0, UV_READABLE);
	end_input();
	assert_false(world.is_answered);
}

static void advance(msec_t ms)
{
	for (msec_t end_ms = world.now_ms + ms; world.now_ms < end_ms;) {
		world.now_ms++;
		if (world.on_timer && world.now_ms >= world.timer_ms) {
			uv_timer_cb on_timer = world.on_timer;

			world.on_timer = NULL;
			on_timer(world.timer);
			end_input();
		}
	}
}

static void create(struct node *dir, const char *path)
{
	inject_created(&world.fs, dir, bytes_of_text(path));
	end_input();
}

/* The last command of so many. */
static void performed(unsigned count, const char *last)
{
	assert_int_equal(world.performed, count);
	assert_string_equal(world.last, last);
}

static struct node *make(enum node_kind kind, const char *path)
{
	struct node *node = node_get(world.fs.nodes, kind, bytes_of_text(path), NULL, 1);

	node_hold(node);
	return node;
}

static int set_up(void **state)
{
	memset(&world, 0, sizeof(world));
	world.now_ms = 1000;
	world.options.inotify = true;
	world.fs.options = &world.options;
	world.fs.loop = &world.loop;
	world.fs.root_path = "/root";
	world.fs.session.is_live = true;
	list_init(&world.fs.requests.all);
	world.fs.cache = cache_new(world.fs.options, world.fs.root_path);
	world.fs.nodes = node_table_new(world.fs.cache);
	world.a = make(NODE_DIR, "/root/a");
	world.b = make(NODE_DIR, "/root/b");
	world.fs.events.inject = inject_new(&world.fs);
	inject_attach(&world.fs, &world.notifier, "/mnt", NULL, NULL);
	assert_null(inject_off_reason(&world.fs));
	notifier_is_ready();
	return 0;
}

static int tear_down(void **state)
{
	world.fs.ending.closing = true;
	inject_free(world.fs.events.inject);
	node_table_free(world.fs.nodes);
	cache_free(world.fs.cache);
	return 0;
}

static void locked_directory_is_passed_over_for_100_ms_while_events_flow(void **state)
{
	unsigned count = 0;
	msec_t end_ms = world.now_ms + TURN_PASS_OVER_MS;

	world.a->locked.dir = 1;
	create(world.a, "/root/a/held-back");
	create(world.b, "/root/b/flows");
	performed(++count, "b/flows");
	while (true) {
		/* One always waits behind the one that the notifier is at. */
		create(world.b, "/root/b/flows");
		advance(1);
		if (world.now_ms == end_ms)
			break;
		notifier_is_ready();
		performed(++count, "b/flows");
	}
	notifier_is_ready();
	performed(++count, "a/held-back");
	notifier_is_ready();
	performed(++count, "b/flows");
}

static void locked_directory_is_served_after_100_ms_if_nothing_else_happens(void **state)
{
	world.a->locked.dir = 1;
	create(world.a, "/root/a/held-back");
	advance(TURN_PASS_OVER_MS - 1);
	assert_int_equal(world.performed, 0);
	advance(1);
	performed(1, "a/held-back");
}

static void directory_that_is_unlocked_is_served_at_once_and_locked_again_waits_anew(void **state)
{
	world.a->locked.dir = 1;
	create(world.a, "/root/a/1");
	create(world.a, "/root/a/2");
	advance(TURN_PASS_OVER_MS / 2);
	world.a->locked.dir = 0;
	inject_pump(&world.fs);
	performed(1, "a/1");
	world.a->locked.dir = 1;
	notifier_is_ready();
	advance(TURN_PASS_OVER_MS - 1);
	performed(1, "a/1");
	advance(1);
	performed(2, "a/2");
}

/* The directory's lock is released by an answer of the server's, which doesn't come. */
static void locked_directory_is_passed_over_as_long_as_there_is_no_server(void **state)
{
	world.fs.session.is_live = false;
	world.a->locked.dir = 1;
	create(world.a, "/root/a/held-back");
	create(world.b, "/root/b/unlocked");
	performed(1, "b/unlocked");
	notifier_is_ready();
	advance(100 * TURN_PASS_OVER_MS);
	performed(1, "b/unlocked");
	world.fs.session.is_live = true;
	inject_resume(&world.fs);
	end_input();
	performed(2, "a/held-back");
}

static void locked_inode_holds_back_its_own_change_alone(void **state)
{
	struct node *f = make(NODE_FILE, "/root/a/f");

	f->locked.inode = 1;
	inject_modified(&world.fs, f);
	end_input();
	create(world.b, "/root/b/flows");
	performed(1, "b/flows");
	notifier_is_ready();
	advance(TURN_PASS_OVER_MS - 1);
	performed(1, "b/flows");
	advance(1);
	performed(2, "a/f");
	notifier_is_ready();
	node_drop(world.fs.nodes, f);
}

static void delete_listed(struct node *dir)
{
	dir->names.lister_count = 1;
	dir->names.listed_ms = world.now_ms;
	inject_deleted(&world.fs, world.a, bytes_of_text(dir->path), dir, true);
	end_input();
}

static void directory_that_is_being_listed_is_deleted_when_that_ends_or_pauses(void **state)
{
	struct node *first = make(NODE_DIR, "/root/a/first");
	struct node *second = make(NODE_DIR, "/root/a/second");

	delete_listed(first);
	create(world.b, "/root/b/flows");
	performed(1, "b/flows");
	notifier_is_ready();
	advance(TURN_LISTER_MS / 2);
	performed(1, "b/flows");
	first->names.lister_count = 0;
	inject_pump(&world.fs);
	performed(2, "a/first");
	notifier_is_ready();

	delete_listed(second);
	advance(TURN_LISTER_MS - 1);
	performed(2, "a/first");
	advance(1);
	performed(3, "a/second");
	notifier_is_ready();
	node_drop(world.fs.nodes, first);
	node_drop(world.fs.nodes, second);
}

static void modify(struct node *dir, const char *path)
{
	inject_modified_name(&world.fs, dir, bytes_of_text(path));
	end_input();
}

static void changes_of_a_file_that_nobody_looked_up_coalesce_until_one_is_raised(void **state)
{
	create(world.b, "/root/b/busy");
	modify(world.a, "/root/a/f");
	modify(world.a, "/root/a/f");
	modify(world.a, "/root/a/g");
	performed(1, "b/busy");
	notifier_is_ready();
	performed(2, "a/f");
	modify(world.a, "/root/a/f");
	notifier_is_ready();
	performed(3, "a/g");
	notifier_is_ready();
	performed(4, "a/f");
	notifier_is_ready();
	performed(4, "a/f");
}

static void change_of_a_file_whose_creation_waits_is_shown_by_that(void **state)
{
	create(world.b, "/root/b/busy");
	create(world.a, "/root/a/f");
	modify(world.a, "/root/a/f");
	notifier_is_ready();
	performed(2, "a/f");
	modify(world.a, "/root/a/f");
	notifier_is_ready();
	performed(3, "a/f");
	notifier_is_ready();
	performed(3, "a/f");
}

/* Nobody asks the server for a file that is gone, and what is there now isn't touched. */
static void change_of_a_file_that_is_gone_is_raised_before_its_end(void **state)
{
	create(world.b, "/root/b/busy");
	modify(world.a, "/root/a/f");
	inject_deleted(&world.fs, world.a, bytes_of_text("/root/a/f"), NULL, false);
	end_input();
	world.is_gone = true;
	notifier_is_ready();
	performed(2, "a/f");
	notifier_is_ready();
	performed(3, "a/f");
	modify(world.a, "/root/a/f");
	notifier_is_ready();
	performed(3, "a/f");
}

static void change_of_a_file_that_only_the_mount_holds_checks_its_type(void **state)
{
	struct node *f = make(NODE_FILE, "/root/a/f");

	world.is_dir = true;
	modify(world.a, "/root/a/f");
	assert_ptr_equal(world.checked, f);
	assert_int_equal(world.performed, 0);
	node_drop(world.fs.nodes, f);
}

static void one_directory_keeps_its_order_though_its_first_is_held_back(void **state)
{
	struct node *f = make(NODE_FILE, "/root/a/f");

	f->locked.inode = 1;
	inject_modified(&world.fs, f);
	end_input();
	create(world.a, "/root/a/later");
	assert_int_equal(world.performed, 0);
	f->locked.inode = 0;
	inject_pump(&world.fs);
	performed(1, "a/f");
	notifier_is_ready();
	performed(2, "a/later");
	node_drop(world.fs.nodes, f);
}

/* ---- bursts ---- */

static void notifier_does_all(void)
{
	while (world.is_busy)
		notifier_is_ready();
}

static void round_trip(void)
{
	static struct asked answered[2 * PREFETCH_QUESTIONS_MAX];
	size_t count = world.asked_count;

	memcpy(answered, world.asked, sizeof(answered));
	world.asked_count = 0;
	for (size_t i = 0; i < count; i++) {
		assert_true(world.cached_count < FAR_COUNT);
		world.cached[world.cached_count++] = answered[i];
		znode_get_shown(&world.fs, bytes_of_text(answered[i].path), answered[i].then,
				answered[i].data);
		end_input();
	}
}

static void create_many(struct node *dir, unsigned count)
{
	for (unsigned i = 0; i < count; i++) {
		char path[32];

		snprintf(path, sizeof(path), "%s/%u", dir->path, i);
		create(dir, path);
	}
}

static void burst_takes_a_round_trip_for_each_window(void **state)
{
	world.is_far = true;
	create_many(world.a, 3 * PREFETCH_WINDOW);
	for (unsigned i = 1; i <= 3; i++) {
		assert_int_equal(world.asked_count, PREFETCH_WINDOW);
		round_trip();
		notifier_does_all();
		assert_int_equal(world.performed, i * PREFETCH_WINDOW);
	}
}

static void answers_that_the_cache_has_lost_are_asked_again_together(void **state)
{
	world.is_far = true;
	create_many(world.a, 100);
	round_trip();
	world.cached_count = 0;
	notifier_does_all();
	performed(1, "a/0");
	round_trip();
	notifier_does_all();
	performed(100, "a/99");
}

static void burst_in_many_directories_has_bounded_questions(void **state)
{
	enum { COUNT = 3 * PREFETCH_QUESTIONS_MAX };

	world.is_far = true;
	for (unsigned i = 0; i < COUNT; i++) {
		char path[32];

		snprintf(path, sizeof(path), "/root/%u", i);
		create_many(make(NODE_DIR, path), 1);
	}
	advance(2 * TURN_PATIENCE_MS);
	for (int i = 0; i < 3; i++) {
		round_trip();
		notifier_does_all();
	}
	assert_int_equal(world.performed, COUNT);
}

static void directories_keep_their_order_until_one_is_overdue_and_then_take_turns(void **state)
{
	create_many(world.a, 100);
	create_many(world.b, 2);
	advance(TURN_PATIENCE_MS - 1);
	notifier_is_ready();
	performed(2, "a/1");
	advance(1);
	for (int i = 0; i < 4; i++)
		notifier_is_ready();
	performed(6, "b/1");
}

static void directory_that_waits_for_the_server_delays_another_for_a_short_time(void **state)
{
	world.is_far = true;
	create(world.a, "/root/a/unanswered");
	inject_deleted(&world.fs, world.b, bytes_of_text("/root/b/f"), NULL, false);
	end_input();
	advance(TURN_PATIENCE_MS + TURN_POLL_MS);
	performed(1, "b/f");
}

static void directory_is_deleted_after_what_happened_in_it(void **state)
{
	struct node *inner = make(NODE_DIR, "/root/a/inner");

	create_many(inner, 10);
	inject_deleted(&world.fs, world.a, bytes_of_text(inner->path), inner, true);
	end_input();
	advance(TURN_PATIENCE_MS);
	notifier_does_all();
	performed(11, "a/inner");
}

static void mv_keeps_its_place_in_both_directories(void **state)
{
	for (unsigned i = 0; i < 2; i++) {
		struct node *busy = i ? world.a : world.b;

		world.performed = 0;
		create_many(busy, 10);
		inject_moved(&world.fs, world.a, bytes_of_text("/root/a/from"), world.b,
			     bytes_of_text("/root/b/to"), false);
		end_input();
		create_many(i ? world.b : world.a, 1);
		advance(TURN_PATIENCE_MS);
		for (int j = 0; j < 10; j++)
			notifier_is_ready();
		performed(11, "a/from");
		notifier_does_all();
		performed(12, i ? "b/0" : "a/0");
	}
}

static void mv_from_nowhere_into_a_busy_directory_delays_no_other(void **state)
{
	create_many(world.a, 10);
	inject_moved(&world.fs, NULL, bytes_of_text("/root/c/1"), world.a,
		     bytes_of_text("/root/a/to"), false);
	end_input();
	inject_moved(&world.fs, NULL, bytes_of_text("/root/c/2"), world.b,
		     bytes_of_text("/root/b/to"), false);
	end_input();
	advance(TURN_PATIENCE_MS);
	notifier_is_ready();
	notifier_is_ready();
	performed(3, ".zkfs/moved");
}

#define TEST(function) cmocka_unit_test_setup_teardown(function, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(locked_directory_is_passed_over_for_100_ms_while_events_flow),
		TEST(locked_directory_is_served_after_100_ms_if_nothing_else_happens),
		TEST(directory_that_is_unlocked_is_served_at_once_and_locked_again_waits_anew),
		TEST(locked_directory_is_passed_over_as_long_as_there_is_no_server),
		TEST(locked_inode_holds_back_its_own_change_alone),
		TEST(directory_that_is_being_listed_is_deleted_when_that_ends_or_pauses),
		TEST(changes_of_a_file_that_nobody_looked_up_coalesce_until_one_is_raised),
		TEST(change_of_a_file_whose_creation_waits_is_shown_by_that),
		TEST(change_of_a_file_that_is_gone_is_raised_before_its_end),
		TEST(change_of_a_file_that_only_the_mount_holds_checks_its_type),
		TEST(one_directory_keeps_its_order_though_its_first_is_held_back),
		TEST(burst_takes_a_round_trip_for_each_window),
		TEST(answers_that_the_cache_has_lost_are_asked_again_together),
		TEST(burst_in_many_directories_has_bounded_questions),
		TEST(directories_keep_their_order_until_one_is_overdue_and_then_take_turns),
		TEST(directory_that_waits_for_the_server_delays_another_for_a_short_time),
		TEST(directory_is_deleted_after_what_happened_in_it),
		TEST(mv_keeps_its_place_in_both_directories),
		TEST(mv_from_nowhere_into_a_busy_directory_delays_no_other),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
