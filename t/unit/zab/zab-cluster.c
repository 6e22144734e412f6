#include "t/unit/zab/zab-cluster.h"

#include <stdlib.h>
#include <string.h>

#include "src/base/mem.h"
#include "t/unit/lib/cmocka.h"

enum { TEXTS_SIZE_MAX = 64 * 1024, SAID_SIZE_MAX = 1024 * 1024 };

struct node {
	struct sim_core core;
	struct buf texts;
	struct buf said;
};

static struct node *node_of(const struct sim_core *core)
{
	return list_item(core, struct node, core);
}

/* ---- the application ---- */

static bool restore(struct sim_core *core, const struct blob *tree, zxid_t zxid)
{
	struct buf *texts = &node_of(core)->texts;

	buf_reset(texts);
	if (tree)
		buf_append(texts, tree->bytes, tree->size);
	return true;
}

static struct blob *save(struct sim_core *core)
{
	struct buf *texts = &node_of(core)->texts;

	return blob_new(bytes_of(texts->data, texts->size));
}

static struct blob *new_tree(void)
{
	return blob_new(bytes_of("", 0));
}

static uint64_t digest(const struct sim_core *core)
{
	const struct buf *texts = &node_of(core)->texts;

	return sim_hash(0, texts->data, texts->size);
}

static void apply(struct sim_core *core, zxid_t zxid, struct blob *txn)
{
	struct buf *texts = &node_of(core)->texts;

	assert_true(sim_disk_holds(&core->host.disk, zxid) || core->host.disk.is_stuck);
	if (texts->size > 0)
		buf_append_text(texts, " ");
	buf_append(texts, txn->bytes, txn->size);
}

/* Nobody asks for anything but the test. */
static void ask(struct sim_core *core, struct bytes request)
{
}

static void do_nothing(struct sim_core *core)
{
}

/* ---- the servers ---- */

static struct sim_host *new_host(struct sim_ensemble *in, const struct zab_config *config,
				 uint64_t seed)
{
	static const struct sim_application application = {
		.restore = restore,
		.save = save,
		.new_tree = new_tree,
		.digest = digest,
		.apply = apply,
		.ask = ask,
		.propose = do_nothing,
		.leave = do_nothing,
	};
	struct node *node = mem_alloc(sizeof(*node));

	sim_core_init(&node->core, &application, &in->world, &in->net, config, seed);
	buf_init(&node->texts, TEXTS_SIZE_MAX);
	buf_init(&node->said, SAID_SIZE_MAX);
	node->core.host.said = &node->said;
	return &node->core.host;
}

static void free_host(struct sim_host *host)
{
	struct node *node = node_of(sim_core_of(host));

	sim_host_release(host);
	buf_release(&node->texts);
	buf_release(&node->said);
	free(node);
}

/* ---- the cluster ---- */

struct sim_ensemble cluster;

void set_up_servers(int voters, int observers)
{
	static const struct sim_kind kind = {.new_host = new_host, .free_host = free_host};

	cluster_init(&cluster, &kind, voters, observers, 1);
}

int set_up(void **state)
{
	set_up_servers(3, 0);
	return 0;
}

int set_up_observer(void **state)
{
	set_up_servers(3, 1);
	return 0;
}

int set_up_five(void **state)
{
	set_up_servers(5, 0);
	return 0;
}

int tear_down(void **state)
{
	sim_ensemble_release(&cluster);
	return 0;
}

struct sim_host *node(int64_t sid)
{
	return sim_ensemble_host(&cluster, sid);
}

struct sim_core *core(int64_t sid)
{
	return sim_core_of(node(sid));
}

void start(int64_t sid)
{
	sim_host_start(node(sid));
}

void start_all(void)
{
	sim_ensemble_start(&cluster);
}

void crash(int64_t sid)
{
	sim_host_crash(node(sid), false);
}

void crash_all(void)
{
	sim_ensemble_crash(&cluster);
}

void run_for(msec_t ms)
{
	cluster_run(&cluster, ms);
}

int64_t begin_anew_without_3(void)
{
	int64_t leader;

	for (int64_t sid = 1; sid <= 2; sid++) {
		sim_host_wipe(node(sid));
		node(sid)->config.may_bootstrap = true;
		start(sid);
	}
	leader = cluster_await(&cluster, 2);
	propose(leader, "new");
	return leader;
}

/* ---- disks ---- */

void hold(int64_t sid, bool is_held)
{
	sim_disk_set_stuck(&node(sid)->disk, is_held);
}

void sync_some(int64_t sid, size_t count)
{
	sim_disk_sync(&node(sid)->disk, count);
}

void write_tree(int64_t sid)
{
	sim_host_write_tree(node(sid));
	cluster_settle(&cluster);
}

void write_alone(int64_t sid, const char *text)
{
	sim_disk_write_alone(&node(sid)->disk, bytes_of_text(text));
}

void put_tree(int64_t sid, zxid_t zxid, const char *texts)
{
	struct sim_generation *valid = &node(sid)->disk.valid;

	assert_false(node(sid)->is_up);
	blob_unref(valid->tree);
	valid->tree = blob_new(bytes_of_text(texts));
	valid->tree_zxid = zxid;
}

/* ---- transactions ---- */

zxid_t begin_propose(int64_t leader, const char *text)
{
	struct sim_host *host = node(leader);
	struct blob *txn = blob_new(bytes_of_text(text));
	struct zab *zab = core(leader)->zab;
	zxid_t zxid;

	assert_true(sim_turn_begin(host));
	assert_true(zab_can_propose(zab));
	zxid = zab_next_zxid(zab);
	zab_propose(zab, zxid, txn);
	blob_unref(txn);
	sim_turn_end(host);
	return zxid;
}

void propose(int64_t leader, const char *text)
{
	(void)begin_propose(leader, text); /* its zxid is not of interest */
	cluster_settle(&cluster);
}

struct bytes applied(int64_t sid)
{
	return buf_bytes(&node_of(core(sid))->texts);
}

void assert_applied(int64_t sid, const char *texts)
{
	struct bytes has = applied(sid);

	if (!bytes_equal_text(has, texts))
		fail_msg("server %d has \"%.*s\", not \"%s\"", (int)sid, has.size,
			 (const char *)has.data, texts);
}

size_t applied_count(int64_t sid)
{
	struct bytes has = applied(sid);
	size_t count = bytes_size(has) > 0;

	for (size_t at = 0; at < bytes_size(has); at++)
		count += ((const char *)has.data)[at] == ' ';
	return count;
}

size_t times_said(int64_t sid, const char *text)
{
	const struct buf *said = node(sid)->said;
	const uint8_t *at = said->data;
	size_t count = 0;

	while (at &&
	       (at = memmem(at, (size_t)(said->data + said->size - at), text, strlen(text)))) {
		count++;
		at += strlen(text);
	}
	return count;
}
