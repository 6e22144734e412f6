#include "t/fuzz/scratch-server.h"

#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "replica/data/recovery.h"
#include "replica/data/restore.h"
#include "replica/tree/snapshot.h"
#include "src/base/assert.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/zk/opcode.h"
#include "src/zk/path.h"
#include "src/zk/record.h"

enum {
	CLIENT = 1,
	VISITED_COUNT_MAX = 12,
	TICK_MS = 500,
	ELECTION_TICKS = 8,
	SEGMENT_SIZE = 1 << 20
};

/* ---- the folder ---- */

void scratch_init(struct config *config, unsigned flags)
{
	/* A run syncs dozens of times, which only memory does fast enough. */
	char *dir =
		mem_printf("%s/zkfs-fuzz.XXXXXX", access("/dev/shm", W_OK) == 0 ? "/dev/shm" : ".");
	char *text;

	ASSERT(mkdtemp(dir));
	text = mem_printf("dataDir=%s\nclientPort=2181\nextendedTypesEnabled=%s\nskipACL=%s\n%s",
			  dir, flags & SCRATCH_EXTENDED_TYPES ? "true" : "false",
			  flags & SCRATCH_CHECKS_ACLS ? "no" : "yes",
			  flags & SCRATCH_MEMBER ? "initLimit=5\nsyncLimit=2\nstandaloneEnabled="
						   "false\nserver.1=127.0.0.1:2888:3888\n"
						 : "");
	log_set_level(LOG_LEVEL_ERROR);
	config_init(config);
	ASSERT(config_parse(config, "zoo.cfg", text, strlen(text)) == 0);
	config->path = mem_printf("%s/zoo.cfg", dir);
	if (flags & SCRATCH_MEMBER)
		config->myid = 1;
	ASSERT(config_check(config) == 0);
	free(text);
	free(dir);
}

static int remove_entry(const char *path, const struct stat *status, int type, struct FTW *place)
{
	return remove(path);
}

void scratch_release(struct config *config)
{
	ASSERT(nftw(config->data_dir, remove_entry, 8, FTW_DEPTH | FTW_PHYS) == 0);
	config_release(config);
}

void scratch_append(const struct config *config, const char *name, struct bytes bytes)
{
	char *path = mem_printf("%s/%s", config->data_dir, name);
	char *slash = strrchr(path, '/');
	FILE *file;

	*slash = '\0';
	(void)mkdir(path, 0700); /* usually it is there */
	*slash = '/';
	file = fopen(path, "ae");
	ASSERT(file);
	if (bytes_size(bytes) > 0)
		ASSERT(fwrite(bytes.data, bytes_size(bytes), 1, file) == 1);
	ASSERT(fclose(file) == 0);
	free(path);
}

/* ---- between the replica and the store ---- */

struct node {
	struct store *store;
	struct replica *replica;
	msec_t now_ms;
	bool has_failed;
	bool has_client;
	int32_t xid;
};

static void on_log_durable(zxid_t zxid, void *data)
{
	replica_logged(((struct node *)data)->replica, zxid);
}

static void on_epochs_durable(void *data)
{
	replica_epochs_durable(((struct node *)data)->replica);
}

static void on_failed(const char *sentence, void *data)
{
	ASSERT(sentence[0]);
	((struct node *)data)->has_failed = true;
}

static void perform_on_disk(struct node *node, const struct zab_action *action)
{
	if (action->type == ZAB_APPEND) {
		ASSERT(store_append(node->store, action->zxid, blob_bytes(action->txn),
				    action->committed) == 0);
		return;
	}
	ASSERT(action->type == ZAB_SET_EPOCHS);
	store_set_epochs(node->store,
			 &(struct store_epochs){.accepted_epoch = action->accepted_epoch,
						.current_epoch = action->current_epoch,
						.standing = action->standing,
						.marks = action->bytes});
}

static void perform(struct node *node, const struct replica_action *action)
{
	if (action->type == REPLICA_DISK)
		perform_on_disk(node, &action->zab);
	else if (action->type == REPLICA_CLIENT && action->client.type == SERVER_CLOSE)
		node->has_client = false;
	else if (action->type == REPLICA_PEER && action->zab.type == ZAB_FATAL)
		node->has_failed = true;
}

static void settle(struct node *node)
{
	struct replica_action action;
	bool has_worked = true;

	while (has_worked && !node->has_failed) {
		while (!node->has_failed && replica_take_action(node->replica, &action))
			perform(node, &action);
		has_worked = store_step(node->store, STORE_LOG_WORKER) ||
			     store_step(node->store, STORE_TREE_WORKER);
		store_poll(node->store);
	}
	if (!node->has_failed)
		replica_check(node->replica);
}

static void pass_time(struct node *node, msec_t ms)
{
	if (node->has_failed)
		return;
	node->now_ms += ms;
	replica_tick(node->replica, node->now_ms, node->now_ms);
	settle(node);
}

static void write_tree(struct node *node)
{
	struct tree *tree = replica_tree(node->replica);
	struct store_writeout *writeout;

	if (node->has_failed)
		return;
	writeout = store_writeout_new(tree_zxid(tree), tree_digest(tree));
	tree_take_changes(tree, store_writeout_add, writeout);
	store_write_tree(node->store, writeout);
	settle(node);
}

/* ---- the client ---- */

static void send_frame(struct node *node, struct buf *frame)
{
	if (node->has_client && !node->has_failed) {
		replica_client_frame(node->replica, CLIENT, buf_bytes(frame));
		settle(node);
	}
	buf_release(frame);
}

static void connect_client(struct node *node)
{
	const struct zk_connect_request request = {.timeout_ms = 10000,
						   .password = bytes_of("", 0)};
	struct buf frame;

	node->has_client = true;
	replica_client_opened(node->replica, CLIENT, "127.0.0.1");
	settle(node);
	buf_init(&frame, SIZE_MAX);
	zk_connect_request_write(&frame, &request);
	send_frame(node, &frame);
}

/* A create is sequential, and nothing is conditional on a version. */
static void ask(struct node *node, enum zk_opcode opcode, const char *path)
{
	const struct zk_acls acls = zk_acls_open();
	struct buf frame;

	buf_init(&frame, SIZE_MAX);
	jute_write_int(&frame, ++node->xid);
	jute_write_int(&frame, opcode);
	jute_write_ustring(&frame, bytes_of_text(path));
	if (opcode == ZK_OP_CREATE || opcode == ZK_OP_SET_DATA)
		jute_write_buffer(&frame, bytes_of_text("value"));
	if (opcode == ZK_OP_CREATE)
		zk_acls_write(&frame, &acls);
	if (opcode == ZK_OP_GET_CHILDREN2)
		jute_write_boolean(&frame, true);
	else if (opcode != ZK_OP_GET_ACL)
		jute_write_int(&frame, opcode == ZK_OP_CREATE ? ZK_PERSISTENT_SEQUENTIAL : -1);
	send_frame(node, &frame);
}

static void visit(struct node *node, char *path, bool may_have_child)
{
	char *child = zk_path_join(bytes_of_text(path), bytes_of_text("new"));

	ask(node, ZK_OP_GET_CHILDREN2, path);
	ask(node, ZK_OP_GET_ACL, path);
	ask(node, ZK_OP_SET_DATA, path);
	if (may_have_child)
		ask(node, ZK_OP_CREATE, child);
	ask(node, ZK_OP_DELETE, path);
	free(child);
}

static void visit_all(struct node *node)
{
	const struct tree *tree = replica_tree(node->replica);
	char *paths[VISITED_COUNT_MAX];
	size_t count = 0;
	struct buf path;

	buf_init(&path, SIZE_MAX);
	for (const struct znode *at = tree_walk_next(tree, NULL); at && count < VISITED_COUNT_MAX;
	     at = tree_walk_next(tree, at))
		paths[count++] = bytes_dup(znode_path(at, &path));
	buf_release(&path);
	while (count-- > 0) {
		visit(node, paths[count], count % 2 == 0);
		free(paths[count]);
	}
}

/* ---- claims ---- */

static int take_session(session_id_t id, int32_t timeout_ms, void *data)
{
	return tree_load_session(data, id, timeout_ms);
}

static int take_row(const struct tree_row *row, void *data)
{
	return tree_load_row(data, row);
}

static void check_snap(struct node *node)
{
	static const struct snapshot_handler handler = {take_session, take_row};
	struct tree *tree = tree_new(true);
	struct store_snapshot *snapshot;
	struct snapshot_reader reader;
	struct error why;
	struct bytes piece;
	size_t consumed;
	zxid_t zxid;
	int result;

	ASSERT(store_open_snapshot(node->store, &snapshot, &why) == 0);
	ASSERT(store_snapshot_zxid(snapshot, true, &zxid, &why) == 0);
	snapshot_reader_init(&reader, STORE_TXN_SIZE_MAX, &handler, tree);
	while ((result = store_snapshot_wait(snapshot, &piece, &why)) == STORE_SNAPSHOT_PIECE)
		ASSERT(snapshot_reader_feed(&reader, piece, &consumed) == 0 &&
		       consumed == bytes_size(piece));
	ASSERT(result == STORE_SNAPSHOT_END && snapshot_reader_is_done(&reader));
	ASSERT(tree_digest(tree) == store_snapshot_digest(snapshot));
	snapshot_reader_release(&reader);
	store_close_snapshot(snapshot);
	tree_free(tree);
}

static void stop(struct node *node)
{
	store_close(node->store);
	replica_free(node->replica);
}

static bool start(struct node *node, const struct config *config)
{
	static const struct store_events events = {.log_durable = on_log_durable,
						   .epochs_durable = on_epochs_durable,
						   .failed = on_failed};
	const struct store_options options = {
		.data_dir = config->data_dir,
		.myid = config_is_ensemble(config) ? config->myid : STORE_MYID_NONE,
		.segment_size = SEGMENT_SIZE,
	};
	struct error why = {0};

	*node = (struct node){.now_ms = INT64_C(1700000000000)};
	if (store_open(&options, &events, node, &node->store, &why) < 0 ||
	    recovery_run(node->store, config, NULL, NULL, &node->replica, &why) < 0) {
		ASSERT(why.text[0]);
		stop(node);
		return false;
	}
	return true;
}

static void run(struct node *node)
{
	replica_start(node->replica, node->now_ms, node->now_ms);
	settle(node);
	for (int i = 0; i < ELECTION_TICKS && !replica_is_serving(node->replica); i++)
		pass_time(node, TICK_MS);
	if (node->has_failed || !replica_is_serving(node->replica))
		return;
	connect_client(node);
	visit_all(node);
	write_tree(node);
	if (!node->has_failed)
		check_snap(node);
	/* What these remove stays in the log. */
	pass_time(node, INT32_MAX);
	pass_time(node, INT32_MAX);
	tree_check(replica_tree(node->replica));
}

/* A member applies the end of its log only when it leads again. */
static void check_restart(const struct config *config, zxid_t zxid, uint64_t digest)
{
	struct node node;

	ASSERT(start(&node, config));
	if (!config_is_ensemble(config))
		ASSERT(tree_zxid(replica_tree(node.replica)) == zxid);
	if (tree_zxid(replica_tree(node.replica)) == zxid)
		ASSERT(tree_digest(replica_tree(node.replica)) == digest);
	stop(&node);
}

bool scratch_serve(const struct config *config)
{
	struct node node;
	uint64_t digest;
	zxid_t zxid;

	if (!start(&node, config))
		return false;
	run(&node);
	zxid = tree_zxid(replica_tree(node.replica));
	digest = tree_digest(replica_tree(node.replica));
	stop(&node);
	if (!node.has_failed)
		check_restart(config, zxid, digest);
	return !node.has_failed;
}

void scratch_restore(const struct config *config, const char *source)
{
	const struct restore_request request = {.source = source};
	struct error why = {0};
	struct restore_report report;

	if (restore_run(config, &request, &report, &why) == 0)
		ASSERT(scratch_serve(config));
	else
		ASSERT(why.text[0]);
	restore_report_release(&report);
}
