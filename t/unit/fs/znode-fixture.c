#include "t/unit/fs/znode-fixture.h"

#include <stdlib.h>
#include <string.h>

#include "src/base/mem.h"
#include "src/zk/code.h"
#include "src/zk/opcode.h"
#include "t/unit/lib/records.h"

/* ---- a server that answers when the test says so ---- */

struct list asked;
uint64_t id_last, abandoned_id;
int refusal;
msec_t now_ms, last_heard_ms;
zxid_t last_zxid;

int client_submit(struct client *client, struct zk_request *request, zk_client_on_reply *on_reply,
		  void *data, uint64_t *ret_id)
{
	struct bytes body = zk_request_body(request);
	struct jute_reader reader;
	struct asked *question;

	if (refusal) {
		zk_request_release(request);
		return refusal;
	}
	question = mem_zalloc(sizeof(*question));
	jute_reader_init(&reader, body.data, (size_t)body.size, 1 << 20);
	question->opcode = request->opcode;
	question->path = bytes_dup(jute_read_ustring(&reader));
	question->on_reply = on_reply;
	question->data = data;
	question->id = ++id_last;
	*ret_id = question->id;
	list_append(&asked, &question->link);
	zk_request_release(request);
	return 0;
}

void client_abandon(struct client *client, uint64_t id)
{
	abandoned_id = id;
}

const struct zk_client *client_session(const struct client *client)
{
	return NULL;
}

msec_t zk_client_timeout_ms(const struct zk_client *client)
{
	return 9000;
}

msec_t zk_client_last_heard(const struct zk_client *client)
{
	return last_heard_ms;
}

zxid_t zk_client_last_zxid(const struct zk_client *client)
{
	return last_zxid;
}

bool zk_client_is_watching(const struct zk_client *client, struct bytes path, int32_t type)
{
	return false;
}

msec_t loop_now_ms(const struct loop *loop)
{
	return now_ms;
}

struct node *node_of_path(struct node_table *nodes, struct bytes path)
{
	return NULL;
}

/* ---- questions ---- */

struct fs_options options = {.acl = "world:anyone:cdrwa"};
struct fs fs;

/* As fs/session/drain.h, for a mount without events. */
static void take_outputs(void)
{
	struct cache_output *output;

	for (fetch_send(&fs); (output = cache_next(fs.cache)); fetch_send(&fs)) {
		if (output->kind == CACHE_ANSWER)
			output->answer.then(output->answer.data, output->answer.code,
					    output->answer.error, output->znode);
		cache_finish(fs_cache(&fs), output);
	}
}

static void take(void *data, int32_t code, int error, struct znode *znode)
{
	struct answer *answer = data;

	answer->count++;
	answer->code = code;
	answer->error = error;
	if (error)
		return;
	answer->known = znode->known;
	answer->stat = znode->stat;
	answer->is_dir = znode_is_shown_as_dir(fs.cache, znode);
	if (znode->known & ZNODE_DATA)
		memcpy(answer->text, znode->value->data, znode->value->size);
}

struct answer get(const char *path, unsigned want)
{
	static struct answer answers[1000];
	static size_t next;
	struct answer *answer = &answers[next++ % 1000];

	ask(answer, path, want);
	return *answer;
}

void ask(struct answer *answer, const char *path, unsigned want)
{
	memset(answer, 0, sizeof(*answer));
	znode_get(&fs, bytes_of_text(path), want, take, answer);
	take_outputs();
}

void ask_shown(struct answer *answer, const char *path)
{
	memset(answer, 0, sizeof(*answer));
	znode_get_shown(&fs, bytes_of_text(path), take, answer);
	take_outputs();
}

size_t asked_count(void)
{
	size_t count = 0;

	take_outputs();
	list_for_each (&asked, at)
		count += list_item(at, struct asked, link)->opcode != ZK_OP_GET_ACL;
	return count;
}

static struct asked *oldest(void)
{
	assert_false(list_is_empty(&asked));
	return list_item(list_first(&asked), struct asked, link);
}

static void reply_to_oldest(enum zk_outcome outcome, int32_t code, const struct buf *body)
{
	struct zk_reply zk_reply = {.outcome = outcome, .code = code, .sent = true};
	struct asked *question = oldest();

	list_remove(&question->link);
	jute_reader_init(&zk_reply.body, body ? body->data : NULL, body ? body->size : 0, 1 << 20);
	question->on_reply(&zk_reply, question->data);
	free(question->path);
	free(question);
	take_outputs();
}

/* The getACL before a question fares as that does. Each ACL is open, and has no attributes. */
static void reply_acl_first(enum zk_outcome outcome, int32_t code)
{
	struct zk_get_acl_response response = {zk_acls_open(), stat_of(1, 0, 0)};
	struct buf buf;

	if (oldest()->opcode != ZK_OP_GET_ACL)
		return;
	buf_init(&buf, 1000);
	zk_get_acl_response_write(&buf, &response);
	reply_to_oldest(outcome, code, &buf);
	buf_release(&buf);
}

void reply(int32_t opcode, const char *path, enum zk_outcome outcome, int32_t code,
	   const struct buf *body)
{
	take_outputs();
	reply_acl_first(outcome, code);
	assert_int_equal(oldest()->opcode, opcode);
	assert_string_equal(oldest()->path, path);
	reply_to_oldest(outcome, code, body);
}

struct zk_stat stat_of(zxid_t mzxid, int32_t length, int32_t children)
{
	return (struct zk_stat){
		.czxid = 1,
		.mzxid = mzxid,
		.pzxid = 1,
		.data_length = length,
		.num_children = children,
	};
}

void reply_error(int32_t opcode, const char *path, int32_t code)
{
	reply(opcode, path, ZK_OUTCOME_REPLIED, code, NULL);
}

void reply_exists(const char *path, struct zk_stat stat)
{
	struct buf buf;

	buf_init(&buf, 1000);
	zk_stat_write(&buf, &stat);
	reply(ZK_OP_EXISTS, path, ZK_OUTCOME_REPLIED, ZK_OK, &buf);
	buf_release(&buf);
}

void reply_with_data(const char *path, struct bytes data, zxid_t mzxid, int32_t children)
{
	struct zk_get_data_response response = {
		.data = data, .stat = stat_of(mzxid, (int32_t)bytes_size(data), children)};
	struct buf buf;

	buf_init(&buf, 2 << 20);
	zk_get_data_response_write(&buf, &response);
	reply(ZK_OP_GET_DATA, path, ZK_OUTCOME_REPLIED, ZK_OK, &buf);
	buf_release(&buf);
}

void reply_with_children(const char *path, const char *names, int32_t length)
{
	struct zk_get_children2_response response = {0};
	struct buf list, buf;
	int32_t count = 0;

	buf_init(&list, 1 << 20);
	for (const char *at = names; *at; count++) {
		size_t size = strcspn(at, " ");

		jute_write_ustring(&list, bytes_of(at, size));
		at += size + (at[size] == ' ');
	}
	response.children.count = count;
	response.children.encoded = bytes_of(list.data ? (const void *)list.data : "", list.size);
	response.stat = stat_of(1, length, count);
	buf_init(&buf, 1 << 20);
	zk_get_children2_response_write(&buf, &response);
	reply(ZK_OP_GET_CHILDREN2, path, ZK_OUTCOME_REPLIED, ZK_OK, &buf);
	buf_release(&buf);
	buf_release(&list);
}

int set_up(void **state)
{
	list_init(&asked);
	refusal = 0;
	abandoned_id = 0;
	now_ms = 1000000;
	last_heard_ms = now_ms;
	memset(&fs, 0, sizeof(fs));
	fs.options = &options;
	fs.session.is_live = true;
	fs.client = (struct client *)&asked; /* opaque */
	fs.cache = cache_new(&options, "/");
	fs.cache->watched = true;
	return 0;
}

int tear_down(void **state)
{
	assert_int_equal(asked_count(), 0);
	cache_free(fs.cache);
	return 0;
}
