/* What the client session makes of a write whose reply was lost, on a server without recall. */
#include <errno.h>

#include "src/base/endian.h"
#include "src/zk/code.h"
#include "src/zk/opcode.h"
#include "t/unit/zk/client-fixture.h"

enum write {
	SET,
	SET_ANY,
	SET_ACL,
	SET_ACL_ANY,
	CREATE,
	EPHEMERAL,
	SEQUENTIAL,
	DELETE,
	RENAME,
};

enum fate { AGAIN, DONE, UNKNOWN };

struct row {
	const char *name;
	struct node node; /* what the server shows at /d/n */
	zxid_t pzxid;     /* and at /d, if the node is absent */
	enum fate fate;
};

static void build_rename(struct zk_request *request)
{
	struct zk_acls acls = zk_acls_open();

	zk_request_multi_begin(request);
	zk_request_multi_create(request, text("/to"), text("ours"), &acls, ZK_EPHEMERAL);
	zk_request_multi_delete(request, text("/d/n"), -1);
	zk_request_multi_check(request, text("/other"), EXPECTED);
	zk_request_multi_end(request);
}

static void build(struct zk_request *request, enum write write)
{
	struct zk_acls acls = zk_acls_open();
	struct bytes path = text("/d/n");

	if (write == SET || write == SET_ANY)
		zk_request_set_data(request, path, text("ours"), write == SET ? EXPECTED : -1);
	else if (write == SET_ACL || write == SET_ACL_ANY)
		zk_request_set_acl(request, path, &acls, write == SET_ACL ? EXPECTED : -1);
	else if (write == CREATE || write == EPHEMERAL)
		zk_request_create(request, path, text("ours"), &acls,
				  write == CREATE ? ZK_PERSISTENT : ZK_EPHEMERAL, 0);
	else if (write == SEQUENTIAL)
		zk_request_create(request, text("/d/"), text("ours"), &acls,
				  ZK_PERSISTENT_SEQUENTIAL, 0);
	else if (write == DELETE)
		zk_request_delete(request, path, -1);
	else
		build_rename(request);
}

static void check_fate(struct world *w, enum fate fate, int32_t opcode)
{
	const struct note *note = &w->notes[0];

	assert_int_equal(w->state, ZK_CLIENT_CONNECTED);
	if (fate == AGAIN) {
		assert_int_equal(w->note_count, 0);
		take(w, opcode);
		answer(w, BASE + 60, ZK_OK);
		assert_int_equal(note->outcome, ZK_OUTCOME_REPLIED);
		assert_int_equal(note->zxid, BASE + 60);
	} else if (fate == DONE) {
		assert_int_equal(note->outcome, ZK_OUTCOME_RESOLVED);
		assert_int_equal(note->code, ZK_OK);
		assert_true(note->has_stat);
	} else {
		assert_int_equal(note->outcome, ZK_OUTCOME_UNKNOWN);
	}
	assert_true(nothing_is_sent(w));
	assert_int_equal(w->note_count, 1);
	assert_true(note->sent);
}

static void play(enum write write, const struct row *row)
{
	struct world *w = begin_established(NULL);
	struct zk_request request;
	int32_t opcode;

	print_message("# %s\n", row->name);
	build(&request, write);
	opcode = request.opcode;
	submit(w, &request, 1);
	pump(w);
	lose(w);
	come_back_to_inquiry(w, false);
	if (write != SEQUENTIAL) {
		take_probe(w, "/d/n");
		show_node(w, &row->node);
	}
	if (!row->node.present) {
		take_probe(w, "/d");
		show_node(w, &(struct node){.present = row->pzxid != 0, .pzxid = row->pzxid});
	}
	check_fate(w, row->fate, opcode);
	finish(w);
}

static void play_all(enum write write, const struct row *rows, size_t count)
{
	static const struct row absent[] = {
		{"absent all along", {.present = false}, BASE, AGAIN},
		{"absent, perhaps not all along", {.present = false}, BASE + 1, UNKNOWN},
		{"absent, with its parent", {.present = false}, 0, UNKNOWN},
	};

	for (size_t i = 0; i < count; i++)
		play(write, &rows[i]);
	for (size_t i = 0; i < sizeof(absent) / sizeof(absent[0]); i++)
		play(write, &absent[i]);
}

#define PLAY(write, rows) play_all(write, rows, sizeof(rows) / sizeof((rows)[0]))
#define NODE(c, m, ...)                                                                            \
	{                                                                                          \
		.present = true, .czxid = (c), .mzxid = (m), __VA_ARGS__                           \
	}

static void equal_bytes_do_not_prove_a_versioned_set(void **state)
{
	static const struct row rows[] = {
		{"unchanged", NODE(OLD, OLD, .version = EXPECTED), 0, AGAIN},
		{"stale before", NODE(OLD, BASE, .version = EXPECTED + 3), 0, AGAIN},
		{"reached since", NODE(OLD, NEW, .version = EXPECTED), 0, AGAIN},
		{"other bytes", NODE(OLD, NEW, .version = EXPECTED + 1, .data = "x"), 0, AGAIN},
		{"null", NODE(OLD, NEW, .version = EXPECTED + 1), 0, AGAIN},
		{"our bytes", NODE(OLD, NEW, .version = EXPECTED + 1, .data = "ours"), 0, UNKNOWN},
		{"two more", NODE(OLD, NEW, .version = EXPECTED + 2, .data = "x"), 0, UNKNOWN},
		{"extended", NODE(OLD, NEW, .version = EXPECTED + 2, .data = "ours+"), 0, UNKNOWN},
		{"created again", NODE(NEW, NEW, .version = EXPECTED), 0, UNKNOWN},
	};

	PLAY(SET, rows);
}

static void an_unconditional_set_is_sent_again_only_to_an_unchanged_znode(void **state)
{
	static const struct row rows[] = {
		{"unchanged", NODE(OLD, BASE, .version = 7), 0, AGAIN},
		{"our bytes", NODE(OLD, BASE + 1, .version = 0, .data = "ours"), 0, UNKNOWN},
		{"other bytes", NODE(OLD, NEW, .version = 0, .data = "x"), 0, UNKNOWN},
	};

	PLAY(SET_ANY, rows);
}

static void a_set_acl_is_judged_by_the_aversion(void **state)
{
	static const struct row versioned[] = {
		{"unchanged", NODE(OLD, NEW, .aversion = EXPECTED), 0, AGAIN},
		{"changed", NODE(OLD, OLD, .aversion = EXPECTED + 1), 0, UNKNOWN},
	};
	static const struct row any[] = {
		{"never changed", NODE(OLD, NEW, .aversion = 0), 0, AGAIN},
		{"changed at some time", NODE(OLD, OLD, .aversion = 1), 0, UNKNOWN},
	};

	PLAY(SET_ACL, versioned);
	PLAY(SET_ACL_ANY, any);
}

static void only_its_owner_proves_a_create(void **state)
{
	static const struct row persistent[] = {
		{"old", NODE(BASE, NEW, .data = "ours"), 0, AGAIN},
		{"our bytes", NODE(NEW, NEW, .data = "ours"), 0, UNKNOWN},
		{"other bytes", NODE(NEW, NEW, .data = "x"), 0, UNKNOWN},
	};
	static const struct row ephemeral[] = {
		{"ours", NODE(NEW, NEW, .owner = SESSION), 0, DONE},
		{"ours before", NODE(OLD, OLD, .owner = SESSION), 0, AGAIN},
		{"another's", NODE(NEW, NEW, .owner = SESSION + 1), 0, UNKNOWN},
	};

	PLAY(CREATE, persistent);
	PLAY(EPHEMERAL, ephemeral);
	play_all(SEQUENTIAL, NULL, 0);
}

static void a_znode_that_is_gone_proves_no_delete_and_no_rename(void **state)
{
	static const struct row rows[] = {
		{"still there", NODE(OLD, NEW, .version = 9), 0, AGAIN},
		{"created again", NODE(NEW, NEW, .owner = SESSION), 0, UNKNOWN},
	};

	PLAY(DELETE, rows);
	PLAY(RENAME, rows);
}

static void of_two_creates_in_doubt_the_owner_proves_neither(void **state)
{
	struct world *w = begin_established(NULL);

	submit_create(w, "/n", ZK_EPHEMERAL, 1);
	submit_create(w, "/n", ZK_EPHEMERAL, 2);
	pump(w);
	lose(w);
	come_back_to_inquiry(w, false);
	for (int i = 0; i < 2; i++) {
		take_probe(w, "/n");
		show_node(w, &(struct node)NODE(NEW, NEW, .owner = SESSION));
	}
	assert_int_equal(w->notes[0].outcome, ZK_OUTCOME_UNKNOWN);
	assert_int_equal(w->notes[1].outcome, ZK_OUTCOME_UNKNOWN);
	finish(w);
}

static void a_create_that_was_answered_is_no_proof_for_the_next(void **state)
{
	struct world *w = begin_established(NULL);

	submit_create(w, "/n", ZK_EPHEMERAL, 1);
	submit_create(w, "/n", ZK_EPHEMERAL, 2);
	pump(w);
	take(w, ZK_OP_CREATE2);
	answer(w, NEW, ZK_OK);
	lose(w);
	come_back_to_inquiry(w, false);
	take_probe(w, "/n");
	show_node(w, &(struct node)NODE(NEW, NEW, .owner = SESSION));
	take(w, ZK_OP_CREATE2);
	finish(w);
}

static void a_create_that_was_recalled_is_no_proof_for_an_earlier_one(void **state)
{
	const struct zk_client_options options = {.server_count = 1, .timeout_ms = TIMEOUT_MS};

	for (zxid_t czxid = NEW - 1; czxid <= NEW; czxid++) {
		struct world *w = begin_established(&options);

		submit_create(w, "/n", ZK_EPHEMERAL, 1);
		submit_create(w, "/n", ZK_EPHEMERAL, 2);
		pump(w);
		lose(w);
		come_back_to_inquiry(w, true);
		(void)take_recall(w);
		answer_recall(w, ZK_RECALL_UNKNOWN, 0, ZK_OK, NULL);
		(void)take_recall(w);
		answer_recall(w, ZK_RECALL_REPLIED, NEW, czxid == NEW ? ZK_OK : ZK_NODEEXISTS,
			      NULL);
		take_probe(w, "/n");
		show_node(w, &(struct node)NODE(czxid, czxid, .owner = SESSION));
		assert_int_equal(w->notes[1].tag, 1);
		assert_int_equal(w->notes[1].outcome,
				 czxid == NEW ? ZK_OUTCOME_UNKNOWN : ZK_OUTCOME_RESOLVED);
		finish(w);
	}
}

static void pings_keep_the_proofs_of_an_idle_session_recent(void **state)
{
	struct world *w = begin_established(NULL);

	assert_int_equal(answer_xid(w, ZK_XID_PING, NEW, ZK_OK, NULL), 0);
	submit_set(w, "/n", -1, 1);
	pump(w);
	lose(w);
	come_back_to_inquiry(w, false);
	take_probe(w, "/n");
	show_node(w, &(struct node)NODE(OLD, NEW, .version = 1));
	check_fate(w, AGAIN, ZK_OP_SET_DATA);
	finish(w);
}

static void nothing_is_judged_where_the_barrier_failed(void **state)
{
	struct world *w = begin_established(NULL);

	submit_set(w, "/n", EXPECTED, 1);
	pump(w);
	lose(w);
	accept_connection(w);
	(void)take_handshake(w);
	assert_int_equal(answer_handshake(w, SESSION, TIMEOUT_MS), 0);
	take(w, ZK_OP_MULTI);
	assert_int_equal(answer_xid(w, w->header.xid, 0, ZK_THROTTLEDOP, NULL), -EBADMSG);
	assert_false(w->is_connected);
	assert_int_equal(w->note_count, 0);
	come_back_to_inquiry(w, false);
	take_probe(w, "/n");
	finish(w);
}

static void an_unreadable_znode_proves_nothing(void **state)
{
	struct world *w = begin_established(NULL);

	submit_create(w, "/n", ZK_PERSISTENT, 1);
	pump(w);
	lose(w);
	come_back_to_inquiry(w, false);
	take_probe(w, "/n");
	answer(w, BASE + 50, ZK_NOAUTH);
	check_fate(w, UNKNOWN, 0);
	finish(w);
}

static void a_multi_asks_for_a_create_that_every_server_can_apply(void **state)
{
	struct zk_acls acls = zk_acls_open();
	struct zk_request request;
	size_t at;

	zk_request_multi_begin(&request);
	at = request.frame.size;
	zk_request_multi_create(&request, text("/to"), text(""), &acls, ZK_PERSISTENT);
	assert_int_equal(endian_get_u32(request.frame.data + at), ZK_OP_CREATE);
	zk_request_release(&request);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(equal_bytes_do_not_prove_a_versioned_set),
		cmocka_unit_test(an_unconditional_set_is_sent_again_only_to_an_unchanged_znode),
		cmocka_unit_test(a_set_acl_is_judged_by_the_aversion),
		cmocka_unit_test(only_its_owner_proves_a_create),
		cmocka_unit_test(a_znode_that_is_gone_proves_no_delete_and_no_rename),
		cmocka_unit_test(of_two_creates_in_doubt_the_owner_proves_neither),
		cmocka_unit_test(a_create_that_was_answered_is_no_proof_for_the_next),
		cmocka_unit_test(a_create_that_was_recalled_is_no_proof_for_an_earlier_one),
		cmocka_unit_test(pings_keep_the_proofs_of_an_idle_session_recent),
		cmocka_unit_test(nothing_is_judged_where_the_barrier_failed),
		cmocka_unit_test(an_unreadable_znode_proves_nothing),
		cmocka_unit_test(a_multi_asks_for_a_create_that_every_server_can_apply),
	};

	return cmocka_run_group_tests_name("unknown outcomes", tests, NULL, NULL);
}
