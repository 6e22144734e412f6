/*
 * What the client session says of a write against what really became of it.
 * The server is a model with a few znodes that counts how often it applied
 * each write; connections end at any moment, with some requests applied and
 * their answers lost. Each seed is a run of its own.
 *
 * Other clients write the same bytes, and delete and create the same znodes.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "src/base/buf.h"
#include "src/base/endian.h"
#include "src/base/mem.h"
#include "src/base/prng.h"
#include "src/zk/client.h"
#include "src/zk/code.h"
#include "src/zk/opcode.h"
#include "src/zk/recall.h"
#include "src/zk/record.h"
#include "t/unit/lib/cmocka.h"
#include "t/unit/lib/records.h"

enum { PATHS = 4, STEPS = 6000, SEEDS = 300, TIMEOUT_MS = 6000, SESSION = 9 };

struct node {
	bool present;
	struct buf data;
	struct zk_stat stat;
};

/* One path and what its user knows of it: one write at a time, as a file has one commit. */
struct lane {
	struct world *world;
	char path[8];
	bool busy;
	bool knows; /* what follows is what the server has, or had when it last told */
	bool present;
	int32_t version;

	/* The write on its way, as the server saw it. */
	unsigned applied;
	int32_t xid;
	zxid_t zxid;
	int32_t code;
};

struct tally {
	unsigned outcomes[ZK_OUTCOME_CLOSED + 1];
	unsigned sent_again;
	unsigned recalled;
};

struct world {
	struct prng prng;
	msec_t now_ms;
	bool has_others; /* somebody else writes the same znodes */
	bool recalls;

	struct zk_client *client;
	bool is_connecting;
	bool is_connected;
	struct buf to_server; /* sent, and not yet read by the server */
	struct buf to_client; /* answered, and not yet read by the client */

	zxid_t zxid;
	struct node nodes[PATHS];
	zxid_t pzxid; /* of the root */

	struct lane lanes[PATHS];
	struct tally *tally;
};

/* ---- the model of a server ---- */

static struct node *node_of(struct world *w, struct bytes path)
{
	for (size_t i = 0; i < PATHS; i++) {
		if (bytes_equal_text(path, w->lanes[i].path))
			return &w->nodes[i];
	}
	return NULL;
}

/* Few values, so that equal bytes are common. */
static struct bytes some_value(struct world *w)
{
	return bytes_of_text(prng_below(&w->prng, 2) ? "a" : "b");
}

static void put_value(struct node *node, struct bytes data)
{
	buf_reset(&node->data);
	buf_append(&node->data, data.data, bytes_size(data));
}

static int32_t apply_create(struct world *w, const struct zk_create_request *request)
{
	struct node *node = node_of(w, request->path);

	if (node->present)
		return ZK_NODEEXISTS;
	node->present = true;
	node->stat = (struct zk_stat){.czxid = w->zxid, .mzxid = w->zxid};
	w->pzxid = w->zxid;
	if (request->flags == ZK_EPHEMERAL)
		node->stat.ephemeral_owner = SESSION;
	put_value(node, request->data);
	return ZK_OK;
}

static int32_t apply_set(struct world *w, const struct zk_set_data_request *request)
{
	struct node *node = node_of(w, request->path);

	if (!node->present)
		return ZK_NONODE;
	if (request->version != -1 && request->version != node->stat.version)
		return ZK_BADVERSION;
	node->stat.version++;
	node->stat.mzxid = w->zxid;
	put_value(node, request->data);
	return ZK_OK;
}

static int32_t apply_delete(struct world *w, struct node *node)
{
	if (!node->present)
		return ZK_NONODE;
	node->present = false;
	w->pzxid = w->zxid;
	return ZK_OK;
}

static int32_t apply_record(struct world *w, int32_t opcode, struct jute_reader *record)
{
	struct zk_create_request create;
	struct zk_set_data_request set;

	switch (opcode) {
	case ZK_OP_CREATE2:
		zk_create_request_read(record, &create);
		return apply_create(w, &create);
	case ZK_OP_SET_DATA:
		zk_set_data_request_read(record, &set);
		return apply_set(w, &set);
	case ZK_OP_DELETE:
		return apply_delete(w, node_of(w, jute_read_ustring(record)));
	default:
		fail_msg("the model has no opcode %d", opcode);
		return ZK_UNIMPLEMENTED;
	}
}

/* A write of the session: every one takes a zxid. */
static int32_t apply(struct world *w, const struct zk_request_header *header,
		     struct jute_reader *record)
{
	struct jute_reader path = *record;
	struct lane *lane = &w->lanes[node_of(w, jute_read_ustring(&path)) - w->nodes];

	assert_true(lane->busy);
	lane->xid = header->xid;
	lane->zxid = ++w->zxid;
	lane->code = apply_record(w, header->opcode, record);
	lane->applied += lane->code == ZK_OK;
	return lane->code;
}

static void recall(struct world *w, struct jute_reader *record, struct buf *body)
{
	struct zk_recall_response response = {.verdict = ZK_RECALL_NOT_APPLIED, .body = BYTES_NULL};
	struct zk_recall_request request;

	assert_true(w->recalls);
	zk_recall_request_read(record, &request);
	for (size_t i = 0; i < PATHS; i++) {
		if (w->lanes[i].xid != request.xid)
			continue;
		assert_true(w->lanes[i].zxid > request.since);
		response.verdict = ZK_RECALL_REPLIED;
		response.zxid = w->lanes[i].zxid;
		response.err = w->lanes[i].code;
	}
	zk_recall_response_write(body, &response);
}

static void answer_sync(struct world *w, struct jute_reader *record, struct buf *body)
{
	jute_write_ustring(body, jute_read_ustring(record));
	if (w->recalls)
		zk_recall_offer_write(body);
}

static int32_t look(struct world *w, int32_t opcode, struct jute_reader *record, struct buf *body)
{
	struct zk_path_watch_request request;
	struct zk_get_data_response response;
	struct node *node;

	zk_path_watch_request_read(record, &request);
	node = node_of(w, request.path);
	if (!node) {
		zk_stat_write(body, &(struct zk_stat){.pzxid = w->pzxid});
		return ZK_OK;
	}
	if (!node->present)
		return ZK_NONODE;
	response.data = buf_bytes(&node->data);
	response.stat = node->stat;
	if (opcode == ZK_OP_GET_DATA)
		zk_get_data_response_write(body, &response);
	else
		zk_stat_write(body, &response.stat);
	return ZK_OK;
}

static bool is_look(int32_t opcode)
{
	return opcode == ZK_OP_GET_DATA || opcode == ZK_OP_EXISTS;
}

static void put_frame(struct buf *to, const struct buf *frame)
{
	endian_put_u32(buf_extend(to, 4), (uint32_t)frame->size);
	buf_append(to, frame->data, frame->size);
}

static void answer(struct world *w, int32_t xid, int32_t code, const struct buf *body)
{
	struct zk_reply_header header = {.xid = xid, .zxid = w->zxid, .err = code};
	struct buf frame;

	buf_init(&frame, 1 << 20);
	zk_reply_header_write(&frame, &header);
	if (code == ZK_OK)
		buf_append(&frame, body->data, body->size);
	put_frame(&w->to_client, &frame);
	buf_release(&frame);
}

static void answer_handshake(struct world *w)
{
	struct zk_connect_response response = {
		.timeout_ms = TIMEOUT_MS,
		.session_id = SESSION,
		.password = bytes_of_text("sixteen bytes pw"),
	};
	struct buf frame;

	buf_init(&frame, 1 << 10);
	zk_connect_response_write(&frame, &response);
	put_frame(&w->to_client, &frame);
	buf_release(&frame);
}

/* The server reads one frame; false if none has come. */
static bool serve_one(struct world *w)
{
	struct zk_request_header header;
	struct jute_reader record;
	struct buf body;
	int32_t code = ZK_OK;
	size_t size;

	if (w->to_server.size == 0)
		return false;
	buf_init(&body, 1 << 20);
	size = endian_get_u32(w->to_server.data);
	jute_reader_init(&record, w->to_server.data + 4, size, size);
	zk_request_header_read(&record, &header);
	if (header.xid == 0) {
		answer_handshake(w); /* a ConnectRequest begins with version 0 */
	} else {
		if (is_look(header.opcode))
			code = look(w, header.opcode, &record, &body);
		else if (header.opcode == ZK_OP_RECALL)
			recall(w, &record, &body);
		else if (header.opcode == ZK_OP_SYNC)
			answer_sync(w, &record, &body);
		else if (header.opcode == ZK_OP_MULTI)
			w->zxid++; /* the barrier */
		else if (header.opcode != ZK_OP_PING)
			code = apply(w, &header, &record);
		answer(w, header.xid, code, &body);
	}
	buf_consume(&w->to_server, 4 + size);
	buf_release(&body);
	return true;
}

static void other_client_writes(struct world *w)
{
	struct node *node = &w->nodes[prng_below(&w->prng, PATHS)];
	uint64_t what = prng_below(&w->prng, 4);

	w->zxid++;
	if (!node->present && what < 2) {
		node->present = true;
		node->stat = (struct zk_stat){.czxid = w->zxid, .mzxid = w->zxid};
		w->pzxid = w->zxid;
		put_value(node, some_value(w));
	} else if (node->present && what == 0) {
		(void)apply_delete(w, node); /* it is present */
	} else if (node->present) {
		node->stat.version++;
		node->stat.mzxid = w->zxid;
		put_value(node, some_value(w));
	}
}

/* ---- the network ---- */

static void pump(struct world *w)
{
	struct zk_client_action action;

	while (zk_client_next_action(w->client, w->now_ms, &action)) {
		if (action.type == ZK_CLIENT_CONNECT)
			w->is_connecting = true;
		else if (action.type == ZK_CLIENT_SEND)
			buf_append(&w->to_server, action.bytes.data, bytes_size(action.bytes));
		else
			fail_msg("the session gave up a good server");
	}
	zk_client_check(w->client);
}

static void deliver_one(struct world *w)
{
	struct buf frame;
	size_t size;

	if (w->to_client.size == 0)
		return;
	size = endian_get_u32(w->to_client.data);
	buf_init(&frame, 1 << 20);
	buf_append(&frame, w->to_client.data + 4, size);
	buf_consume(&w->to_client, 4 + size);
	assert_int_equal(zk_client_received(w->client, buf_bytes(&frame), w->now_ms), 0);
	buf_release(&frame);
}

/* What the server has read it applies; what it has answered is lost, and the rest was never read.
 */
static void lose_connection(struct world *w)
{
	uint64_t served = prng_below(&w->prng, 4);

	if (!w->is_connected)
		return;
	while (served-- > 0 && serve_one(w))
		;
	buf_reset(&w->to_server);
	buf_reset(&w->to_client);
	w->is_connected = false;
	zk_client_disconnected(w->client, w->now_ms);
}

static void pass_time(struct world *w)
{
	msec_t deadline_ms = zk_client_deadline(w->client);

	if (w->is_connecting) {
		w->is_connecting = false;
		w->is_connected = true;
		zk_client_connected(w->client, w->now_ms);
	} else if (!w->is_connected && deadline_ms < INT64_MAX) {
		if (deadline_ms > w->now_ms)
			w->now_ms = deadline_ms;
		zk_client_tick(w->client, w->now_ms);
	}
}

/* ---- the user, and the claims ---- */

static void on_reply(const struct zk_reply *reply, void *data)
{
	struct lane *lane = data;
	struct world *w = lane->world;
	bool is_connected = zk_client_state(w->client) == ZK_CLIENT_CONNECTED;

	assert_true(lane->busy);
	assert_true(lane->applied <= 1);
	if (reply->outcome != ZK_OUTCOME_UNKNOWN)
		assert_int_equal(lane->applied, reply->code == ZK_OK);
	if (reply->outcome == ZK_OUTCOME_REPLIED && !w->has_others)
		assert_int_equal(reply->code, ZK_OK);
	w->tally->outcomes[reply->outcome]++;
	w->tally->sent_again += is_connected && reply->losses > 0;
	w->tally->recalled += !is_connected && reply->outcome == ZK_OUTCOME_REPLIED;
	lane->busy = false;
	lane->knows = false;
}

/* A lane reads before it writes. What it sees can be old by then. */
static void take_a_look(struct world *w, struct lane *lane)
{
	const struct node *node = node_of(w, bytes_of_text(lane->path));

	lane->knows = true;
	lane->present = node->present;
	lane->version = node->stat.version;
}

static void build(struct world *w, const struct lane *lane, struct zk_request *request)
{
	struct bytes path = bytes_of_text(lane->path);
	struct zk_acls acls = zk_acls_open();
	uint64_t what = prng_below(&w->prng, 4);

	if (!lane->present)
		zk_request_create(request, path, some_value(w), &acls,
				  what < 2 ? ZK_EPHEMERAL : ZK_PERSISTENT, 0);
	else if (what == 0)
		zk_request_delete(request, path, -1);
	else
		zk_request_set_data(request, path, some_value(w), what == 1 ? -1 : lane->version);
}

static void write_something(struct world *w, struct lane *lane)
{
	struct zk_request request;

	if (lane->busy)
		return;
	if (!lane->knows) {
		/* He asks the server over the same session: so he has seen what it has seen. */
		if (zk_client_last_zxid(w->client) != w->zxid)
			return;
		take_a_look(w, lane);
	}
	build(w, lane, &request);
	lane->applied = 0;
	lane->busy = true;
	assert_int_equal(zk_client_submit(w->client, &request, w->now_ms, on_reply, lane, NULL), 0);
}

/* Anything, so that the session learns the newest zxid. */
static void read_something(struct world *w)
{
	struct zk_request request;

	zk_request_sync(&request, bytes_of_text("/"));
	if (zk_client_submit(w->client, &request, w->now_ms, NULL, NULL, NULL))
		return; /* enough are waiting */
}

static void ignore_state(enum zk_client_state state, bool new_session, void *data)
{
}

static void ignore_event(const struct zk_client_event *event, void *data)
{
}

static void step(struct world *w)
{
	uint64_t what = prng_below(&w->prng, 100);

	if (what < 30)
		write_something(w, &w->lanes[prng_below(&w->prng, PATHS)]);
	else if (what < 55)
		(void)serve_one(w); /* there may be nothing to serve */
	else if (what < 85)
		deliver_one(w);
	else if (what < 88)
		lose_connection(w);
	else if (what < 90 && w->has_others)
		other_client_writes(w);
	else if (what < 93)
		read_something(w);
	else
		pass_time(w);
	pump(w);
}

static void finish(struct world *w)
{
	for (int i = 0; i < 100000 && zk_client_pending(w->client) > 0; i++) {
		pass_time(w);
		pump(w);
		(void)serve_one(w); /* there may be nothing to serve */
		deliver_one(w);
		pump(w);
	}
	assert_int_equal(zk_client_pending(w->client), 0);
}

static void run_seed(uint64_t seed, bool recalls, struct tally *tally)
{
	const struct zk_client_options options = {
		.server_count = 1, .timeout_ms = TIMEOUT_MS, .seed = seed, .hard = true};
	const struct zk_client_callbacks callbacks = {.on_state = ignore_state,
						      .on_event = ignore_event};
	struct world *w = mem_zalloc(sizeof(*w));

	prng_init(&w->prng, seed);
	w->has_others = seed % 4 != 0;
	w->recalls = recalls;
	w->tally = tally;
	w->client = zk_client_new(&options, &callbacks, 0);
	buf_init(&w->to_server, 64 << 20);
	buf_init(&w->to_client, 64 << 20);
	for (size_t i = 0; i < PATHS; i++) {
		w->lanes[i].world = w;
		(void)snprintf(w->lanes[i].path, sizeof(w->lanes[i].path), "/%u", (unsigned)i);
		buf_init(&w->nodes[i].data, 1 << 20);
	}
	for (int i = 0; i < STEPS; i++)
		step(w);
	finish(w);
	for (size_t i = 0; i < PATHS; i++)
		buf_release(&w->nodes[i].data);
	zk_client_free(w->client);
	buf_release(&w->to_server);
	buf_release(&w->to_client);
	free(w);
}

static struct tally run_seeds(bool recalls)
{
	struct tally tally = {.recalled = 0};

	for (uint64_t seed = 1; seed <= SEEDS; seed++)
		run_seed(seed, recalls, &tally);
	print_message("# %u replied (%u sent again, %u recalled), %u resolved, %u unknown\n",
		      tally.outcomes[ZK_OUTCOME_REPLIED], tally.sent_again, tally.recalled,
		      tally.outcomes[ZK_OUTCOME_RESOLVED], tally.outcomes[ZK_OUTCOME_UNKNOWN]);
	/* Otherwise nothing was tested. */
	assert_true(tally.outcomes[ZK_OUTCOME_REPLIED] > 10000);
	assert_true(tally.sent_again > 1000);
	return tally;
}

static void by_proofs_no_write_is_applied_twice_or_told_wrongly(void **state)
{
	struct tally tally = run_seeds(false);

	assert_true(tally.outcomes[ZK_OUTCOME_RESOLVED] > 100);
	assert_true(tally.outcomes[ZK_OUTCOME_UNKNOWN] > 100);
}

static void with_recall_no_outcome_is_unknown_either(void **state)
{
	struct tally tally = run_seeds(true);

	assert_true(tally.recalled > 1000);
	assert_int_equal(tally.outcomes[ZK_OUTCOME_UNKNOWN], 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(by_proofs_no_write_is_applied_twice_or_told_wrongly),
		cmocka_unit_test(with_recall_no_outcome_is_unknown_either),
	};

	return cmocka_run_group_tests_name("client-outcomes", tests, NULL, NULL);
}
