#include "fs/names/gone.h"

#include <errno.h>
#include <stdlib.h>

#include "fs/host/call.h"
#include "fs/request/pause.h"
#include "src/base/mem.h"
#include "src/zk/code.h"

/*
 * One try can send two LOOKUPs, because the kernel ignores the error of the one that revalidates a
 * cached name. So a thread holds an inode after two refusals, and other requests count twice.
 */
enum { WEIGHT_LOOKUP = 1, WEIGHT_TRY = 2 };

/* A question about the znode that has the node's path now. */
struct probe {
	struct request *request; /* held */
	struct node *node;       /* held */
	unsigned weight;
	enum system_call call;
};

static void probe_begin(const struct probe *probe, znode_then_fn then)
{
	request_hold(probe->request);
	node_hold(probe->node);
	znode_get_shown(probe->request->fs, bytes_of_text(probe->node->path), then,
			mem_dup(probe, sizeof(*probe)));
}

static void probe_end(struct probe *probe)
{
	node_drop(probe->request->fs->nodes, probe->node);
	request_drop(probe->request);
	free(probe);
}

static msec_t now_ms(const struct request *request)
{
	return loop_now_ms(request->fs->loop);
}

/* False: the request is paused, and again will run. */
static bool find_call(struct request *request, struct node *node, pause_fn again,
		      enum system_call *ret_call)
{
	*ret_call = request->answered ? CALL_UNKNOWN : call_of_thread(request->caller.thread);
	if (*ret_call != CALL_PENDING || now_ms(request) - request->begun_ms >= THREAD_DELAY_MS)
		return true;
	pause_request(request, node, again);
	return false;
}

/* ---- ESTALE or ENOENT ---- */

/* The kernel keeps the name of an own removal while the answer waits for the leases of others. */
static bool has_lost_name(const struct fs *fs, const struct node *node)
{
	const struct node *dir = node_find(fs->nodes, node->parent_nodeid);

	return node->names.is_unlinked && !(dir && dir->locked.dir && fresh_has_hidden_writes(fs));
}

static bool is_held(const struct request *request, const struct node *node)
{
	return (node_is_dir(node) && has_lost_name(request->fs, node)) ||
	       retry_count_refusals(&request->fs->requests.retries, request->caller.thread,
				    node->nodeid) >= WEIGHT_TRY;
}

static void ask_for_retry(struct request *request, const struct node *node, unsigned weight)
{
	/* All threads of other PID namespaces have the ID 0. */
	for (unsigned i = 0; i < weight && request->caller.thread; i++)
		retry_note_refusal(&request->fs->requests.retries, request->caller.thread,
				   node->nodeid, now_ms(request));
	request_reply_error(request, ESTALE);
}

/* If the path is free, ENOENT is right for every caller and saves the kernel's only retry. */
static void on_path(void *data, int32_t code, int error, struct znode *znode)
{
	struct probe *probe = data;

	if (error)
		request_reply_error(probe->request, error);
	else
		ask_for_retry(probe->request, probe->node, probe->weight);
	probe_end(probe);
}

static void refuse(struct request *request, struct node *node, unsigned weight)
{
	if (is_held(request, node))
		request_reply_error(request, ENOENT);
	else
		probe_begin(&(struct probe){.request = request, .node = node, .weight = weight},
			    on_path);
}

void gone_refuse(struct request *request, struct node *node)
{
	enum system_call call;

	if (!find_call(request, node, gone_refuse, &call))
		return;
	if (call == CALL_ONCE)
		request_reply_error(request, ENOENT);
	else
		refuse(request, node, WEIGHT_TRY);
}

void gone_refuse_lookup(struct request *request, struct node *dir)
{
	refuse(request, dir, WEIGHT_LOOKUP);
}

/* ---- the attributes of a file that nobody has open ---- */

static enum retry retry_of_caller(const struct request *request, const struct node *node)
{
	return retry_at(&request->fs->requests.retries, request->caller.thread, node,
			now_ms(request));
}

static void note_retry(const struct request *request, const struct node *node,
		       enum system_call call)
{
	enum retry retry = RETRY_PERHAPS;

	if (call == CALL_STAT)
		retry = RETRY_OF_STAT;
	else if (call == CALL_CREATE)
		retry = RETRY_OF_OPEN;
	retry_begin(&request->fs->requests.retries, request->caller.thread, retry, node,
		    now_ms(request));
}

static void retry_getattr(struct request *request, const struct node *node, enum system_call call)
{
	note_retry(request, node, call);
	request_reply_error(request, ESTALE);
}

static bool may_create(enum system_call call)
{
	return call != CALL_STAT && call != CALL_OPEN;
}

static void on_replacement(void *data, int32_t code, int error, struct znode *znode)
{
	struct probe *probe = data;
	struct request *request = probe->request;
	struct fs *fs = request->fs;
	enum retry retry = retry_of_caller(request, probe->node);

	/* The kernel's retry is used up, and the OPEN that follows can do without the file. */
	if (code == ZK_NONODE && probe->call != CALL_STAT && retry == RETRY_FOUND) {
		request_reply_attr(request, probe->node);
		probe_end(probe);
		return;
	}
	/* A first try with O_CREAT needs ESTALE: with ENOENT the kernel would create nothing. */
	if (code == ZK_NONODE && may_create(probe->call) && retry < RETRY_OF_OPEN)
		error = ESTALE;
	if (code == ZK_OK && (znode_is_shown_as_dir(fs->cache, znode) ||
			      probe->node->is_link != znode_shows_link(znode)))
		error = ESTALE;
	if (error == ESTALE) {
		retry_getattr(request, probe->node, probe->call);
	} else if (error) {
		retry_end(&fs->requests.retries, request->caller.thread);
		request_reply_error(request, error);
	} else {
		if (!probe->node->file)
			node_take_stat(probe->node, znode);
		request_reply_attr(request, probe->node);
	}
	probe_end(probe);
}

/* A retry is shown the file that has the name now. That of a stat does not get here. */
static void stat_closed_file(struct request *request, struct node *node, enum system_call call)
{
	if (node->events.is_former ||
	    (call != CALL_STAT && retry_of_caller(request, node) != RETRY_NONE)) {
		probe_begin(&(struct probe){.request = request, .node = node, .call = call},
			    on_replacement);
		return;
	}
	retry_getattr(request, node, call);
}

/* ---- GETATTR ---- */

static bool is_open_file(const struct node *node)
{
	return node->file || (node->open.is_replaced && !node->events.is_former);
}

static bool may_be_retry(const struct request *request)
{
	return !request->caller.thread ||
	       retry_was_refused_since(&request->fs->requests.retries, request->caller.thread,
				       request->begun_ms - THREAD_DELAY_MS);
}

static bool may_have_name(const struct fs *fs, const struct node *node)
{
	return !has_lost_name(fs, node) && fresh_now_ms() < node->detached.named_until_ms;
}

/* The file had its name during this call, and a second ESTALE would reach the program. */
static bool was_just_found(const struct request *request, const struct node *node)
{
	return retry_has_entry(&request->fs->requests.retries, request->caller.thread, node->nodeid,
			       now_ms(request));
}

static void refuse_getattr(struct request *request, struct node *node, enum system_call call)
{
	if (call == CALL_STAT)
		note_retry(request, node, call);
	if (node->kind == NODE_DIR && may_be_retry(request))
		refuse(request, node, WEIGHT_TRY);
	else
		ask_for_retry(request, node, WEIGHT_TRY);
}

void gone_getattr(struct request *request, struct node *node)
{
	enum system_call call;

	if (is_held(request, node) || was_just_found(request, node) ||
	    (is_open_file(node) && !may_have_name(request->fs, node))) {
		request_reply_attr(request, node);
		return;
	}
	if (!find_call(request, node, gone_getattr, &call))
		return;
	if (call == CALL_ONCE || (is_open_file(node) && call != CALL_STAT))
		request_reply_attr(request, node);
	else if (!is_open_file(node) && node->kind == NODE_FILE && !node->names.is_misplaced)
		stat_closed_file(request, node, call);
	else
		refuse_getattr(request, node, call);
}
