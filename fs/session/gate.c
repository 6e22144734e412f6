#include "fs/session/gate.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>

#include "fs/base/reply.h"
#include "fs/core/inval.h"
#include "fs/core/place.h"
#include "fs/file/access.h"
#include "fs/file/admit.h"
#include "fs/file/sync.h"
#include "src/base/mem.h"

struct waiter {
	struct list link;
	struct gated call;
	char *name; /* owned */
	enum gate_need need;
	bool is_root;
	bool awaits_stat;   /* Its node is read with the sync. */
	uint64_t ask_count; /* when it arrived */
	msec_t arrived_ms;
};

struct gate {
	struct fs *fs;
	struct loop_hook hook;
	struct list waiters; /* oldest first */
	uint64_t ask_count;
	bool has_declined; /* The last sync has asked for no lease. */
	bool awaits_stats; /* The reads that follow the last sync are in flight. */
};

static bool is_unsupported(const struct fs *fs)
{
	return fs->fresh.lease.grant == ZK_LEASE_UNSUPPORTED;
}

/* ---- waiters ---- */

static void waiter_free(struct waiter *waiter)
{
	struct request *request = waiter->call.request;

	list_remove(&waiter->link);
	node_drop(request->fs->nodes, waiter->call.node);
	request_drop(request);
	free(waiter->name);
	free(waiter);
}

static void on_withdraw(struct request *request, int error)
{
	struct waiter *waiter = request->data;

	if (waiter->is_root)
		request_reply_attr(request, waiter->call.node);
	waiter_free(waiter);
}

static void release(struct waiter *waiter, int error)
{
	struct request *request = waiter->call.request;

	list_remove(&waiter->link);
	request->patient_until_ms = 0;
	request->on_withdraw = NULL;
	request->data = NULL;
	if (!error)
		waiter->call.then(&waiter->call);
	else if (waiter->is_root)
		request_reply_attr(request, waiter->call.node);
	else
		request_reply_error(request, error);
	waiter_free(waiter);
}

static void release_all(struct gate *gate, int error)
{
	for (struct list *first; (first = list_first(&gate->waiters));)
		release(list_item(first, struct waiter, link), error);
}

static bool is_covered(const struct gate *gate, const struct waiter *waiter)
{
	const struct fs *fs = gate->fs;

	if (waiter->ask_count < gate->ask_count)
		return !waiter->awaits_stat || !gate->awaits_stats;
	return zk_read_lease_left_ms(&fs->fresh.lease, waiter->arrived_ms) > 0 &&
	       (waiter->need == GATE_ATTRS || !is_unsupported(fs));
}

static void release_covered(struct gate *gate)
{
	struct list ready;

	list_init(&ready);
	list_for_each_safe (&gate->waiters, at) {
		if (!is_covered(gate, list_item(at, struct waiter, link)))
			continue;
		list_remove(at);
		list_append(&ready, at);
	}
	for (struct list *first; (first = list_first(&ready));)
		release(list_item(first, struct waiter, link), 0);
}

/* ---- the sync ---- */

static bool is_asking(const struct gate *gate)
{
	return gate->fs->fresh.lease.is_asking || gate->awaits_stats;
}

static void fail(struct gate *gate, int error)
{
	zk_read_lease_fail(&gate->fs->fresh.lease);
	release_all(gate, gate->fs->outage.is_stale ? 0 : error);
}

static void on_synced(const struct zk_reply *reply, void *data)
{
	struct gate *gate = data;
	struct fs *fs = gate->fs;
	enum zk_lease_grant grant;

	if (reply_errno(reply)) {
		fail(gate, reply_errno(reply));
		return;
	}
	grant = gate->has_declined ? ZK_LEASE_DENIED : zk_lease_grant_read(reply->body);
	zk_read_lease_take(&fs->fresh.lease, grant);
	fs->fresh.synced_ms = loop_now_ms(fs->loop);
	fs->fresh.synced_connection = fs->session.connection_count;
	if (grant == ZK_LEASE_GRANTED)
		fs->nodes->named_until_ms = fs->fresh.lease.until_ms;
	if (grant != ZK_LEASE_UNSUPPORTED && !fs->fresh.is_listening)
		sync_forget_acls(fs);
	if (!gate->has_declined)
		fs->fresh.is_listening = grant != ZK_LEASE_UNSUPPORTED;
	release_covered(gate);
}

static void on_stats(const struct zk_reply *reply, void *data)
{
	struct gate *gate = data;

	gate->awaits_stats = false;
	if (!is_asking(gate))
		release_covered(gate);
}

static bool doubts_permission(struct fs *fs, const struct waiter *waiter)
{
	return waiter->need == GATE_VALUE && (waiter->call.fi.flags & O_ACCMODE) != O_RDONLY &&
	       !access_is_known(fs, bytes_of_text(waiter->call.node->path), ZK_PERM_WRITE,
				loop_now_ms(fs->loop));
}

static void ask_for_stats(struct gate *gate)
{
	struct fs *fs = gate->fs;
	struct zk_request last;
	bool has_asked = false;

	list_for_each_item (&gate->waiters, struct waiter, waiter) {
		struct bytes path = bytes_of_text(waiter->call.node->path);

		waiter->awaits_stat = waiter->need == GATE_NAMES || doubts_permission(fs, waiter);
		if (!waiter->awaits_stat)
			continue;
		znode_refresh(fs_cache(fs), path, ZNODE_STAT);
		if (waiter->need == GATE_VALUE)
			admit_prepare(fs, path);
		has_asked = true;
	}
	if (!has_asked)
		return;
	zk_request_exists(&last, bytes_of_text(fs->root_path), false);
	last.connection_bound = true;
	gate->awaits_stats = fetch_submit(fs, &last, on_stats, gate, NULL) == 0;
}

/* A stale node gives up a connection without a quorum only if a read waits for it. */
static void follow_with_read(struct fs *fs)
{
	struct zk_request read;

	zk_request_exists(&read, bytes_of_text(fs->root_path), false);
	(void)fetch_submit(fs, &read, NULL, NULL, NULL); /* or the sync has failed too */
}

static void ask(struct gate *gate)
{
	struct fs *fs = gate->fs;
	struct zk_request sync;
	int error;

	gate->ask_count++;
	gate->has_declined = fs->fresh.is_declining && fs->fresh.is_listening;
	zk_read_lease_ask(&fs->fresh.lease, fresh_now_ms());
	zk_request_sync(&sync, bytes_of_text(gate->has_declined ? "/" : ZK_READ_LEASE_PATH));
	error = fetch_submit(fs, &sync, on_synced, gate, NULL);
	if (error) {
		fail(gate, -error);
		return;
	}
	if (!fs->fresh.is_listening)
		ask_for_stats(gate);
	if (fs->options->stale_ms > 0)
		follow_with_read(fs);
}

/* All requests of a turn share a sync. */
static void on_turn(struct loop_hook *hook)
{
	struct gate *gate = list_item(hook, struct gate, hook);

	if (list_is_empty(&gate->waiters))
		return;
	if (gate->fs->outage.is_stale)
		release_all(gate, 0);
	else if (!is_asking(gate))
		ask(gate);
	else
		return;
	loop_again(gate->fs->loop);
}

/* ---- passing ---- */

static bool is_open(struct gate *gate, enum gate_need need)
{
	struct fs *fs = gate->fs;

	if (fs->options->nocto || fs->outage.is_stale)
		return true;
	if (fresh_left_ms(fs) == 0 || (is_unsupported(fs) && need > GATE_ATTRS))
		return need == GATE_NOTHING;
	if (!is_asking(gate) && zk_read_lease_is_due(&fs->fresh.lease, fresh_now_ms()))
		ask(gate);
	return true;
}

static msec_t patience_ms(const struct fs *fs)
{
	const struct zk_read_lease *lease = &fs->fresh.lease;

	return SILENT_SERVER_MS - (lease->is_asking ? fresh_now_ms() - lease->asked_ms : 0);
}

static struct waiter *enqueue(const struct gated *call, enum gate_need need)
{
	struct request *request = call->request;
	struct gate *gate = request->fs->gate;
	struct waiter *waiter = mem_alloc(sizeof(*waiter));

	*waiter = (struct waiter){.call = *call,
				  .name = call->name ? mem_strdup(call->name) : NULL,
				  .need = need,
				  .ask_count = gate->ask_count,
				  .arrived_ms = fresh_now_ms()};
	waiter->call.name = waiter->name;
	list_init(&waiter->link);
	list_append(&gate->waiters, &waiter->link);
	request_hold(request);
	node_hold(call->node);
	request->patient_until_ms = loop_now_ms(request->fs->loop) + patience_ms(request->fs);
	request->data = waiter;
	request->on_withdraw = on_withdraw;
	request->fs->fresh.wait_count++;
	/* Its attributes have ended with the lease, and need no invalidation (fs/core/inval.h). */
	if (fresh_left_ms(request->fs) == 0 && !fresh_kernel_may_have_names(request->fs))
		inval_note_expired(call->node);
	return waiter;
}

/* No other client can change what the node shows. */
static bool is_local(const struct node *node)
{
	return !node_has_znode(node) || !node->attached || node->open.is_unborn;
}

void gate_pass(struct gated *call, enum gate_need need)
{
	if (is_local(call->node) || is_open(call->request->fs->gate, need))
		call->then(call);
	else
		(void)enqueue(call, need); /* it needs nothing more */
}

void gate_pass_lookup(struct gated *call)
{
	struct fs *fs = call->request->fs;
	struct place place = {.kind = PLACE_ZNODE};
	enum gate_need need = GATE_ATTRS;

	if (call->node->kind != NODE_ZKFS && is_open(fs->gate, GATE_NAMES)) {
		call->then(call);
		return;
	}
	if (call->node->attached && place_parse(fs, call->node, call->name, &place) != 0)
		place = (struct place){.kind = PLACE_ZNODE};
	if (!place.path || !znode_peek_shown(fs_cache(fs), bytes_of_text(place.path)))
		need = GATE_NAMES;
	free(place.path);
	if (call->node->kind == NODE_ZKFS || place.kind == PLACE_ZKFS || is_open(fs->gate, need))
		call->then(call);
	else
		(void)enqueue(call, need); /* it needs nothing more */
}

void gate_pass_root(struct gated *call)
{
	struct fs *fs = call->request->fs;
	msec_t left_ms = patience_ms(fs);

	if (is_open(fs->gate, GATE_ATTRS)) {
		call->then(call);
	} else if (!fs->session.is_live || fs->outage.is_cut_off || left_ms <= 0) {
		request_reply_attr(call->request, call->node);
	} else {
		enqueue(call, GATE_ATTRS)->is_root = true;
		request_wait_at_most(call->request, (uint64_t)left_ms);
	}
}

void gate_disconnected(struct gate *gate)
{
	gate->fs->fresh.is_listening = false;
}

void gate_print_status(const struct gate *gate, struct buf *buf)
{
	const struct fs *fs = gate->fs;
	const char *reads = "current";

	if (fs->options->nocto)
		reads = "cached";
	else if (is_unsupported(fs))
		reads = "close-to-open";
	buf_printf(buf, "reads %s\n", reads);
	buf_printf(buf, "read_waits %" PRIu64 "\n", fs->fresh.wait_count);
	buf_printf(buf, "write_timeouts %" PRIu64 "\n", fs->fresh.timeout_count);
}

/* ---- life ---- */

struct gate *gate_new(struct fs *fs)
{
	struct gate *gate = mem_zalloc(sizeof(*gate));

	gate->fs = fs;
	list_init(&gate->waiters);
	loop_hook_add(fs->loop, &gate->hook, on_turn);
	return gate;
}

void gate_free(struct gate *gate)
{
	loop_hook_remove(&gate->hook);
	free(gate);
}
