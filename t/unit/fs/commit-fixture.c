#include "t/unit/fs/commit-fixture.h"

#include <fcntl.h>
#include <string.h>

#include "fs/core/inval.h"
#include "fs/events/change.h"
#include "fs/events/inject.h"
#include "fs/file/ttl.h"
#include "fs/modes/attr_store.h"
#include "src/base/mem.h"

struct commit_world world;

/* ---- replacements of the modules around the commit ---- */

static struct jute_reader reader_of(struct bytes bytes)
{
	struct jute_reader reader;

	jute_reader_init(&reader, bytes.data, bytes_size(bytes), 4096);
	return reader;
}

int fetch_submit(struct fs *fs, struct zk_request *request, zk_client_on_reply *on_reply,
		 void *data, uint64_t *ret_id)
{
	struct submitted *submitted = &world.submitted[world.count];
	struct jute_reader reader = reader_of(zk_request_body(request));
	struct zk_create_request create = {.data = BYTES_NULL};
	struct zk_set_data_request set = {.data = BYTES_NULL};
	struct bytes sent;

	assert_true(world.count < SUBMITTED_MAX);
	if (world.refuse) {
		zk_request_release(request);
		return world.refuse;
	}
	if (request->opcode == ZK_OP_SET_DATA)
		zk_set_data_request_read(&reader, &set);
	else if (request->opcode == ZK_OP_CREATE2)
		zk_create_request_read(&reader, &create);
	sent = request->opcode == ZK_OP_SET_DATA ? set.data : create.data;
	*submitted = (struct submitted){
		.opcode = request->opcode,
		.intent = request->intent,
		.session_bound = request->session_bound,
		.version = set.version,
		.on_reply = on_reply,
		.on_reply_data = data,
	};
	assert_true(bytes_size(sent) < sizeof(submitted->data));
	if (bytes_size(sent) > 0)
		memcpy(submitted->data, sent.data, bytes_size(sent));
	zk_request_release(request);
	world.count++;
	return 0;
}

const struct zk_client *client_session(const struct client *client)
{
	return NULL;
}

size_t zk_client_frame_size_max(const struct zk_client *client)
{
	return 4096;
}

zk_features_t zk_client_features(const struct zk_client *client)
{
	return 0;
}

session_id_t zk_client_session_id(const struct zk_client *client)
{
	return 1;
}

zxid_t zk_client_last_zxid(const struct zk_client *client)
{
	return world.last_zxid;
}

const struct zk_client_older *zk_client_older(const struct zk_client *client)
{
	return &world.older;
}

struct rescue *rescue_new(struct fs *fs)
{
	return NULL;
}

void rescue_free(struct rescue *rescue)
{
}

void rescue_save(struct rescue *rescue, enum rescue_kind kind, const char *path, uid_t user,
		 struct buf *bytes)
{
	size_t used = strlen(world.rescued);

	assert_true(used + bytes->size < sizeof(world.rescued));
	memcpy(world.rescued + used, bytes->data, bytes->size);
	world.rescued_kind = kind;
	world.rescued_count++;
	buf_release(bytes);
}

void client_abandon(struct client *client, uint64_t id)
{
}

void reply_log_unknown(const struct zk_reply *reply, const char *path)
{
}

/* The cache has no session, so it asks nothing, and nothing in it is fresh. */
struct cache *fs_cache(const struct fs *fs)
{
	return fs->cache;
}

void root_guard(struct fs *fs, struct bytes path, void (*then)(void *data, int error), void *data)
{
	then(data, 0);
}

void znode_get(struct fs *fs, struct bytes path, unsigned want, znode_then_fn then, void *data)
{
	struct znode znode = {.known = want | ZNODE_STAT, .exists = true};

	world.reads++;
	if (world.znode_code != ZK_OK) {
		then(data, world.znode_code, zk_code_errno(world.znode_code), NULL);
		return;
	}
	znode.stat = world.znode_stat;
	if (znode.stat.num_children > 0)
		znode.children = (struct jute_strings){1, bytes_of("\0\0\0\1x", 5)};
	znode.value = value_new(bytes_of_text(world.znode_data), &znode.stat);
	then(data, ZK_OK, 0, &znode);
	value_drop(znode.value);
}

msec_t fresh_proof_since_ms(const struct fs *fs, msec_t then_ms)
{
	return then_ms;
}

void admit_note_stored(struct fs *fs, struct bytes path, size_t size, bool is_new)
{
}

void attr_store(struct fs *of, struct node *node, const struct attr_change *change,
		void (*then)(void *data, int error), void *data)
{
	fail();
}

struct node *node_hold(struct node *node)
{
	node->hold_count++;
	return node;
}

void node_drop(struct node_table *nodes, struct node *node)
{
	assert_true(node->hold_count > 0);
	node->hold_count--;
}

struct node *node_of_path(struct node_table *nodes, struct bytes path)
{
	return NULL;
}

bool node_is_dir(const struct node *node)
{
	return node->kind == NODE_DIR;
}

void node_detach(struct node_table *nodes, struct node *node)
{
	node->attached = false;
}

void inval_inode(struct fs *fs, uint64_t nodeid)
{
}

void inval_entry(struct fs *fs, uint64_t parent_nodeid, const char *shown)
{
}

void change_own_begin(struct fs *fs, enum zk_event_type kind, struct bytes path)
{
	world.own_begun++;
}

void change_own_end(struct fs *fs, enum zk_event_type kind, struct bytes path, bool succeeded)
{
	world.own_ended++;
	world.own_succeeded += succeeded;
}

void change_own_end_as(struct fs *fs, enum zk_event_type kind, struct bytes path,
		       struct bytes real_path, zxid_t zxid)
{
	change_own_end(fs, kind, path, true);
}

void node_move(struct node_table *nodes, struct node *node, struct bytes path, zxid_t czxid)
{
}

void change_raise_created(struct fs *fs, struct bytes path)
{
}

struct node *node_find(struct node_table *nodes, uint64_t nodeid)
{
	return NULL;
}

void change_raise_value(struct fs *fs, struct bytes path)
{
}

void inject_reveal(struct fs *fs, struct node *mode_dir, const char *shown, struct node *node)
{
}

/* ---- what the tests call ---- */

int set_up(void **state)
{
	memset(&world, 0, sizeof(world));
	assert_int_equal(loop_init(&world.loop), 0);
	world.options = (struct fs_options){
		.timeout_ms = 10000, .cache_size = 1 << 30, .acl = "world:anyone:cdrwa"};
	world.fs = (struct fs){
		.options = &world.options, .loop = &world.loop, .session.is_live = true};
	world.fs.cache = cache_new(&world.options, "/");
	budget_init(&world.fs.budget, &world.options);
	world.fs.files = files_new(&world.fs);
	list_init(&world.dir.open.unborn);
	world.dir = (struct node){.kind = NODE_DIR, .path = "/", .attached = true};
	list_init(&world.dir.open.unborn);
	world.node = (struct node){.kind = NODE_FILE, .path = "/f", .czxid = 5, .attached = true};
	world.znode_stat = (struct zk_stat){.czxid = 5, .mzxid = 6, .version = 3};
	return 0;
}

int tear_down(void **state)
{
	files_free(world.fs.files);
	cache_free(world.fs.cache);
	loop_turn(&world.loop, false);
	assert_int_equal(loop_release(&world.loop), 0);
	assert_int_equal(world.node.hold_count, 0);
	assert_int_equal(world.dir.hold_count, 0);
	assert_int_equal(world.own_begun, world.own_ended);
	return 0;
}

void znode_is(const char *data, int32_t version)
{
	assert_true(strlen(data) < sizeof(world.znode_data));
	memcpy(world.znode_data, data, strlen(data) + 1);
	world.znode_stat.version = version;
}

struct handle *opened(int flags, const char *data, int32_t version)
{
	struct handle *handle = handle_new(file_of(&world.fs, &world.node), flags, 0);
	struct value *value;

	znode_is(data, version);
	if (!(flags & O_TRUNC)) {
		value = value_new(bytes_of_text(data), &world.znode_stat);
		content_take(&handle->content, value);
		value_drop(value);
	}
	return handle;
}

struct handle *created(int flags)
{
	struct handle *handle = handle_new(file_of(&world.fs, &world.node), flags, 0);
	struct file *file = handle->file;

	world.node.czxid = 0;
	file->node->open.is_unborn = true;
	birth_init(&file->birth, &world.fs);
	handle->origin = HANDLE_CREATES;
	file->dir = &world.dir;
	node_hold(&world.dir);
	file->shown = mem_strdup("f");
	list_append(&world.dir.open.unborn, &file->unborn_link);
	return handle;
}

void writes(struct handle *handle, const char *text)
{
	struct content *content = &handle->content;
	int error = content->append
			    ? content_append(content, bytes_of_text(text))
			    : content_write(content, content_size(content), bytes_of_text(text));

	assert_int_equal(error, 0);
	handle_changed(handle);
}

void remember(void *data, int error)
{
	*(int *)data = error;
}

void answer(const struct zk_reply *reply)
{
	struct submitted *submitted = &world.submitted[world.answered];

	assert_true(world.answered < world.count);
	if (reply->outcome != ZK_OUTCOME_LATE)
		world.answered++;
	if (submitted->on_reply)
		submitted->on_reply(reply, submitted->on_reply_data);
}

void answer_code(int32_t code)
{
	answer(&(struct zk_reply){.outcome = ZK_OUTCOME_REPLIED, .code = code});
}

void answer_outcome(enum zk_outcome outcome)
{
	answer(&(struct zk_reply){.outcome = outcome, .code = ZK_CONNECTIONLOSS, .sent = true});
}

void answer_ok(int32_t version)
{
	struct zk_stat stat = {.czxid = 5, .mzxid = 7, .version = version};
	struct zk_create2_response response = {.path = bytes_of_text("/f"), .stat = stat};
	struct buf buf;

	buf_init(&buf, 4096);
	if (world.submitted[world.answered].opcode == ZK_OP_CREATE2)
		zk_create2_response_write(&buf, &response);
	else
		zk_stat_write(&buf, &stat);
	answer(&(struct zk_reply){.outcome = ZK_OUTCOME_REPLIED,
				  .code = ZK_OK,
				  .sent = true,
				  .body = reader_of(buf_bytes(&buf))});
	buf_release(&buf);
}
