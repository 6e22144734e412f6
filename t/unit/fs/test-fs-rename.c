#include "t/unit/lib/cmocka.h"

#include <stdlib.h>
#include <string.h>

#include "fs/cache/znode.h"
#include "fs/core/place.h"
#include "fs/events/change.h"
#include "fs/events/inject.h"
#include "fs/file/file.h"
#include "fs/file/temporary.h"
#include "fs/file/ttl.h"
#include "fs/modes/attr_store.h"
#include "fs/names/gone.h"
#include "fs/names/mv_copy.h"
#include "fs/names/namespace.h"
#include "fs/names/subtree.h"
#include "fs/session/drain.h"
#include "src/base/mem.h"
#include "src/zk/code.h"
#include "src/zk/opcode.h"
#include "src/zk/path.h"
#include "t/unit/fs/fake-mount.h"
#include "t/unit/fs/fake-znodes.h"
#include "t/unit/lib/records.h"

enum { BODY_SIZE_MAX = 1 << 16 };

static struct fs *fs;

/* ---- what a rename asks of its neighbours ---- */

static struct request request;
static int answer; /* -1: none yet */
static struct {
	int32_t opcode; /* 0: nothing was sent */
	request_then_fn then;
	void *data;
} sent;

const struct author *request_author(struct request *asking)
{
	return &asking->author;
}

struct request *request_hold(struct request *held)
{
	return held;
}

void request_drop(struct request *dropped)
{
}

void request_awaits_change(struct request *waiting, const char *path)
{
}

void request_reply_error(struct request *answered, int error)
{
	assert_int_equal(answer, -1);
	answer = error;
}

bool request_submit(struct request *sender, struct zk_request *zk_request, request_then_fn then,
		    void *data)
{
	assert_int_equal(sent.opcode, 0);
	sent.opcode = zk_request->opcode;
	sent.then = then;
	sent.data = data;
	zk_request_release(zk_request);
	return true;
}

void place_find(struct fs *of, struct node *dir, const char *shown, place_then_fn then, void *data)
{
	struct place place = {.kind = PLACE_ZNODE};

	place.path = zk_path_join(bytes_of_text(dir->path), bytes_of_text(shown));
	then(data, 0, &place);
	free(place.path);
}

void file_settle(struct node *node, file_then_fn then, void *data)
{
	then(data, 0);
}

void file_before_change(struct fs *of, const struct viewer *caller, const struct node *node,
			file_then_fn then, void *data)
{
	then(data, 0);
}

void temporary_pause(struct fs *of, const struct node *node)
{
}

void temporary_renamed(struct fs *of, struct node *node)
{
}

void temporary_resume(struct fs *of, const struct node *node)
{
}

void namespace_unlinked(struct fs *of, struct node *node)
{
	if (node)
		node_detach(of->nodes, node);
}

void inject_follow_dirs(struct fs *of)
{
}

void gone_refuse(struct request *refused, struct node *node)
{
	fail();
}

void mv_copy_check(struct request *checker, struct bytes from, struct bytes to,
		   enum mv_copy_scope scope, void (*then)(void *data, int error), void *data)
{
	fail();
}

void attr_store(struct fs *of, struct node *node, const struct attr_change *change,
		void (*then)(void *data, int error), void *data)
{
	fail();
}

struct zk_kind ttl_kind_of(const struct fs *of, struct bytes path, zxid_t czxid)
{
	return (struct zk_kind){0};
}

void ttl_remember(struct fs *of, struct bytes path, const struct create_mode *mode, zxid_t czxid)
{
}

struct node *file_unborn_first(const struct node *dir)
{
	return NULL;
}

/* A directory with /x in it. */
void subtree_read(struct request *reader, struct bytes path, size_t size_max,
		  void (*then)(void *data, int error, struct subtree *subtree), void *data)
{
	struct subtree *subtree = mem_zalloc(sizeof(*subtree));
	char *root = bytes_dup(path);
	char *paths[] = {root, mem_printf("%s/x", root)};

	list_init(&subtree->items);
	for (int i = 0; i < 2; i++) {
		struct subtree_item *item = mem_zalloc(sizeof(*item));

		item->path = paths[i];
		item->stat = fake_znodes_stat(item->path);
		item->value = value_new(BYTES_NULL, &item->stat);
		list_append(&subtree->items, &item->link);
	}
	then(data, 0, subtree);
}

void subtree_free(struct subtree *subtree)
{
	if (!subtree)
		return;
	list_for_each_safe (&subtree->items, at) {
		struct subtree_item *item = list_item(at, struct subtree_item, link);

		value_drop(item->value);
		free(item->path);
		free(item);
	}
	free(subtree);
}

/* ---- renaming ---- */

static int set_up(void **state)
{
	fs = fake_mount_begin(false);
	request.fs = fs;
	answer = -1;
	sent.opcode = 0;
	return 0;
}

static int set_up_one_shot(void **state)
{
	fs = fake_mount_begin(true);
	request.fs = fs;
	answer = -1;
	sent.opcode = 0;
	return 0;
}

static int tear_down(void **state)
{
	assert_int_equal(answer, 0);
	fake_mount_end(fs);
	return 0;
}

static void event(enum zk_event_type type, const char *path)
{
	change_event(fs, type, bytes_of_text(path), -1);
	(void)drain(fs);
}

/* What the server sends of its txn before the reply. */
static void own_events(const char *from, enum zk_event_type type, const char *to)
{
	event(ZK_EVENT_NODE_DELETED, from);
	if (type != ZK_EVENT_NODE_CREATED || !fs->cache->one_shot)
		event(type, to);
	if (fs->cache->one_shot)
		event(ZK_EVENT_NODE_CHILDREN_CHANGED, "/d");
}

static void reply(int32_t opcode, const struct zk_reply *zk_reply)
{
	assert_int_equal(sent.opcode, opcode);
	sent.opcode = 0;
	sent.then(&request, zk_reply, sent.data);
	(void)drain(fs);
}

static void write_result(struct buf *buf, int32_t type)
{
	const struct zk_multi_header header = {.type = type};

	zk_multi_header_write(buf, &header);
}

static void reply_multi(struct buf *buf, zxid_t zxid)
{
	const struct zk_multi_header end = {.type = -1, .done = true, .err = -1};
	struct zk_reply zk_reply = {.outcome = ZK_OUTCOME_REPLIED, .zxid = zxid};

	zk_multi_header_write(buf, &end);
	jute_reader_init(&zk_reply.body, buf->data, buf->size, BODY_SIZE_MAX);
	reply(ZK_OP_MULTI, &zk_reply);
	buf_release(buf);
}

/* The reply has come; what is asked from now on isn't answered yet. */
static void rename_onto(const char *target)
{
	struct node *dir = node_of_path(fs->nodes, bytes_of_text("/d"));
	char *path = mem_printf("/d/%s", target);
	struct zk_stat stat;
	struct buf buf;

	namespace_rename(&request, dir, "f", dir, target, 0);
	fake_znodes_answer_all();
	fake_znodes_begin_multi();
	fake_znodes_delete("/d/f");
	fake_znodes_set(path);
	fake_znodes_end_multi();
	own_events("/d/f", ZK_EVENT_NODE_DATA_CHANGED, path);
	buf_init(&buf, BODY_SIZE_MAX);
	write_result(&buf, ZK_OP_SET_DATA);
	stat = fake_znodes_stat(path);
	zk_stat_write(&buf, &stat);
	write_result(&buf, ZK_OP_DELETE);
	reply_multi(&buf, stat.mzxid);
	free(path);
}

static void write_created(struct buf *buf, const char *path)
{
	struct zk_path_record record = {.path = bytes_of_text(path)};

	write_result(buf, ZK_OP_CREATE);
	zk_path_record_write(buf, &record);
}

static void rename_to_new(void)
{
	struct node *dir = node_of_path(fs->nodes, bytes_of_text("/d"));
	struct buf buf;
	zxid_t zxid;

	namespace_rename(&request, dir, "f", dir, "new", 0);
	fake_znodes_answer_all();
	fake_znodes_begin_multi();
	fake_znodes_delete("/d/f");
	zxid = fake_znodes_create("/d/new");
	fake_znodes_end_multi();
	own_events("/d/f", ZK_EVENT_NODE_CREATED, "/d/new");
	buf_init(&buf, BODY_SIZE_MAX);
	write_created(&buf, "/d/new");
	write_result(&buf, ZK_OP_DELETE);
	reply_multi(&buf, zxid);
}

static void what_others_set_right_after_a_rename_onto_a_file_is_raised(void **state)
{
	struct node *source = node_of_path(fs->nodes, bytes_of_text("/d/f"));

	fake_mount_hold(fs, "/d/old", NODE_FILE);
	rename_onto("old");
	fake_znodes_set("/d/old");
	event(ZK_EVENT_NODE_DATA_CHANGED, "/d/old");
	fake_znodes_answer_all();
	assert_raised("MODIFY /d/old");
	assert_ptr_equal(node_of_path(fs->nodes, bytes_of_text("/d/old")), source);
	assert_int_equal(source->czxid, fake_znodes_stat("/d/old").czxid);
}

static void what_others_set_right_after_a_rename_is_raised(void **state)
{
	struct node *source = node_of_path(fs->nodes, bytes_of_text("/d/f"));

	rename_to_new();
	fake_znodes_set("/d/new");
	event(ZK_EVENT_NODE_DATA_CHANGED, "/d/new");
	fake_znodes_answer_all();
	assert_raised("MODIFY /d/new");
	assert_ptr_equal(node_of_path(fs->nodes, bytes_of_text("/d/new")), source);
	assert_int_equal(source->czxid, fake_znodes_stat("/d/new").czxid);
}

static void what_others_set_right_after_a_rename_of_a_directory_is_raised(void **state)
{
	struct node *source, *dir = node_of_path(fs->nodes, bytes_of_text("/d"));
	struct buf buf;
	zxid_t zxid;

	fake_znodes_create("/d/sub");
	fake_znodes_create("/d/sub/x");
	event(ZK_EVENT_NODE_CHILDREN_CHANGED, "/d");
	fake_mount_hold(fs, "/d/sub", NODE_DIR);
	source = fake_mount_hold(fs, "/d/sub/x", NODE_FILE);
	assert_raised(fs->cache->one_shot ? "CREATE /d/sub" : "");
	namespace_rename(&request, dir, "sub", dir, "new", 0);
	fake_znodes_answer_all();
	fake_znodes_begin_multi();
	fake_znodes_delete("/d/sub/x");
	fake_znodes_delete("/d/sub");
	zxid = fake_znodes_create("/d/new");
	fake_znodes_create("/d/new/x");
	fake_znodes_end_multi();
	own_events("/d/sub", ZK_EVENT_NODE_CREATED, "/d/new");
	own_events("/d/sub/x", ZK_EVENT_NODE_CREATED, "/d/new/x");
	buf_init(&buf, BODY_SIZE_MAX);
	write_created(&buf, "/d/new");
	write_created(&buf, "/d/new/x");
	write_result(&buf, ZK_OP_DELETE);
	write_result(&buf, ZK_OP_DELETE);
	reply_multi(&buf, zxid);
	fake_znodes_set("/d/new/x");
	event(ZK_EVENT_NODE_DATA_CHANGED, "/d/new/x");
	fake_znodes_answer_all();
	assert_raised("MODIFY /d/new/x");
	assert_ptr_equal(node_of_path(fs->nodes, bytes_of_text("/d/new/x")), source);
	assert_int_equal(source->czxid, zxid);
}

static void a_rename_alone_raises_nothing(void **state)
{
	fake_mount_hold(fs, "/d/old", NODE_FILE);
	rename_onto("old");
	fake_znodes_answer_all();
	assert_raised("");
}

static void a_rename_to_a_new_name_alone_raises_nothing(void **state)
{
	rename_to_new();
	fake_znodes_answer_all();
	assert_raised("");
}

#define test(name)          cmocka_unit_test_setup_teardown(name, set_up, tear_down)
#define test_one_shot(name) cmocka_unit_test_setup_teardown(name, set_up_one_shot, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		test(what_others_set_right_after_a_rename_onto_a_file_is_raised),
		test(what_others_set_right_after_a_rename_is_raised),
		test(what_others_set_right_after_a_rename_of_a_directory_is_raised),
		test(a_rename_alone_raises_nothing),
		test(a_rename_to_a_new_name_alone_raises_nothing),
		test_one_shot(what_others_set_right_after_a_rename_onto_a_file_is_raised),
		test_one_shot(what_others_set_right_after_a_rename_is_raised),
		test_one_shot(what_others_set_right_after_a_rename_of_a_directory_is_raised),
		test_one_shot(a_rename_alone_raises_nothing),
		test_one_shot(a_rename_to_a_new_name_alone_raises_nothing),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
