#include "fs/core/inval.h"

#include <errno.h>
#include <linux/fuse.h>
#include <stdlib.h>
#include <sys/uio.h>

#include "fs/core/fs.h"
#include "fs/host/invalidator.h"
#include "src/base/assert.h"
#include "src/base/list.h"
#include "src/base/log.h"
#include "src/base/mem.h"

enum {
	/* Beyond this number of jobs, names end by their lifetimes (node_cache_timeout). */
	INVAL_COUNT_MAX = 200000,
	/* Each batch under way holds a clone of the device. Further names share a batch. */
	INVAL_BATCHES_MAX = 16,
	INVAL_SILENCE_MS = 100,
	INVAL_RETRY_MS = 50,
};

struct job {
	struct list link;
	uint64_t parent_nodeid;
	char *shown;
};

struct inval {
	struct fs *fs;
	int device;
	struct helper *invalidator; /* NULL after its death */
	uv_poll_t poll;
	uv_timer_t retry;
	struct list jobs; /* not sent yet */
	unsigned batch_count;
	uint64_t queued_count;
	uint64_t done_count;
	bool can_prune;
};

/* Free the jobs before that link. */
static void free_jobs(struct inval *inval, const struct list *end)
{
	while (inval->jobs.next != end) {
		struct job *job = list_item(inval->jobs.next, struct job, link);

		list_remove(&job->link);
		free(job->shown);
		free(job);
	}
}

/*
 * While the server is silent, a caller can hold a directory's lock for long. The invalidator must
 * not wait there: if it is killed together with zkfs, as systemd does after a crash, nobody
 * answers the other callers that are ahead of it.
 */
static bool must_wait(const struct fs *fs, const struct job *job)
{
	const struct node *dir = node_find(fs->nodes, job->parent_nodeid);
	msec_t progress_ms = zk_client_last_progress(client_session(fs->client));

	return dir && dir->locked.dir > 0 &&
	       loop_now_ms(fs->loop) - progress_ms >= INVAL_SILENCE_MS;
}

static bool send_batch(struct inval *inval)
{
	struct invalidator_batch batch = {0};
	const struct list *end;

	for (end = inval->jobs.next; end != &inval->jobs; end = end->next) {
		const struct job *job = list_item(end, struct job, link);

		if (must_wait(inval->fs, job) ||
		    !invalidator_batch_add(&batch, job->parent_nodeid, job->shown))
			break;
	}
	if (batch.size == 0 || invalidator_send(inval->invalidator, inval->device, &batch) < 0)
		return false;
	free_jobs(inval, end);
	inval->batch_count++;
	return true;
}

static void send_jobs(struct inval *inval);

static void on_retry(uv_timer_t *timer)
{
	send_jobs(timer->data);
}

static void send_jobs(struct inval *inval)
{
	while (!list_is_empty(&inval->jobs) && inval->batch_count < INVAL_BATCHES_MAX) {
		if (!send_batch(inval)) {
			(void)uv_timer_start(&inval->retry, on_retry, INVAL_RETRY_MS, 0);
			return;
		}
	}
}

static void on_answer(uv_poll_t *poll, int status, int events)
{
	struct inval *inval = poll->data;
	int count;

	while ((count = invalidator_receive(inval->invalidator)) >= 0) {
		inval->done_count += (uint64_t)count;
		inval->batch_count--;
	}
	if (count == -EAGAIN) {
		send_jobs(inval);
		return;
	}
	log_error("mount", "the process zkfs-inval has died, so removed files may stay visible "
			   "until the kernel's cache expires; restart the mount");
	(void)uv_poll_stop(poll); /* always 0 */
	inval->invalidator = NULL;
	inval->done_count = UINT64_MAX;
	free_jobs(inval, &inval->jobs);
}

/* libfuse has this call from 3.18 on. A kernel without it answers EINVAL. */
static bool prune(int device, const uint64_t *nodeids, size_t count)
{
	enum { NOTIFY_PRUNE = 9 };
	struct {
		struct fuse_out_header header;
		uint32_t count;
		uint32_t unused[3];
	} head = {.header.error = NOTIFY_PRUNE, .count = (uint32_t)count};
	const struct iovec parts[] = {{&head, sizeof(head)},
				      {(void *)nodeids, count * sizeof(*nodeids)}};

	head.header.len = (uint32_t)(parts[0].iov_len + parts[1].iov_len);
	return writev(device, parts, 2) > 0;
}

struct inval *inval_new(struct fs *fs, struct helper *invalidator)
{
	struct inval *inval = mem_zalloc(sizeof(*inval));

	inval->fs = fs;
	inval->device = fuse_session_fd(fs->fuse);
	inval->invalidator = invalidator;
	inval->can_prune = prune(inval->device, NULL, 0);
	list_init(&inval->jobs);
	ASSERT(uv_poll_init(&fs->loop->uv, &inval->poll, invalidator->fd) == 0);
	(void)uv_timer_init(&fs->loop->uv, &inval->retry); /* never fails */
	inval->poll.data = inval->retry.data = inval;
	ASSERT(uv_poll_start(&inval->poll, UV_READABLE, on_answer) == 0);
	return inval;
}

static void on_poll_closed(uv_handle_t *poll)
{
	struct inval *inval = poll->data;

	uv_close((uv_handle_t *)&inval->retry, loop_free_data);
}

void inval_free(struct inval *inval)
{
	if (!inval)
		return;
	free_jobs(inval, &inval->jobs);
	uv_close((uv_handle_t *)&inval->poll, on_poll_closed);
	if (inval->invalidator)
		helper_dismiss(inval->invalidator);
}

void inval_note_cached(struct fs *fs, struct node *node)
{
	if (!list_is_linked(&node->cached.link))
		list_append(&fs->nodes->cached, &node->cached.link);
}

void inval_note_lifetime(struct node *node, msec_t until_ms)
{
	node->cached.until_ms = until_ms;
}

void inval_note_expired(struct node *node)
{
	list_remove(&node->cached.link);
}

/* False: the kernel has not processed the reply that creates this inode yet. */
static bool inval_attrs(struct fs *fs, uint64_t nodeid)
{
	/* Offset -1 means the attributes only. */
	return !fs->kernel.inval || fuse_lowlevel_notify_inval_inode(fs->fuse, nodeid, -1, 0) == 0;
}

/* The node stays in a list, so it is also invalidated again by its next change. */
static void note_unsettled(struct fs *fs, struct node *node)
{
	list_remove(&node->cached.link);
	list_append(&fs->nodes->unsettled, &node->cached.link);
}

void inval_inode(struct fs *fs, uint64_t nodeid)
{
	struct node *node = node_find(fs->nodes, nodeid);

	if (!node)
		(void)inval_attrs(fs, nodeid);
	else if (list_is_linked(&node->cached.link) && !inval_cached(fs, node))
		note_unsettled(fs, node);
}

void inval_path(struct fs *fs, struct bytes path)
{
	const struct node *nodes[] = {node_of_path(fs->nodes, path),
				      node_of_key(fs->nodes, NODE_DATA, path, NULL)};

	for (size_t i = 0; i < sizeof(nodes) / sizeof(nodes[0]); i++)
		if (nodes[i])
			inval_inode(fs, nodes[i]->nodeid);
}

bool inval_cached(struct fs *fs, struct node *node)
{
	node->cached.until_ms = 0;
	if (list_is_linked(&node->cached.link) && !inval_attrs(fs, node->nodeid) &&
	    node->slot.lookup_count > 0)
		return false;
	list_remove(&node->cached.link);
	return true;
}

void inval_all_inodes_soon(struct fs *fs)
{
	list_splice(&fs->nodes->outdated, &fs->nodes->cached);
	list_splice(&fs->nodes->outdated, &fs->nodes->unsettled);
}

bool inval_settle(struct fs *fs)
{
	list_for_each_safe (&fs->nodes->unsettled, at)
		(void)inval_cached(fs, list_item(at, struct node, cached.link)); /* or it stays */
	return list_is_empty(&fs->nodes->unsettled);
}

bool inval_continue(struct fs *fs)
{
	struct list *at;

	for (int i = 0; i < NODE_SLICE_COUNT && (at = list_first(&fs->nodes->outdated)); i++) {
		struct node *node = list_item(at, struct node, cached.link);

		if (!inval_cached(fs, node))
			note_unsettled(fs, node);
	}
	return !list_is_empty(&fs->nodes->outdated);
}

void inval_all_inodes(struct fs *fs)
{
	inval_all_inodes_soon(fs);
	while (inval_continue(fs))
		continue;
}

bool inval_can_prune(const struct fs *fs)
{
	return fs->kernel.inval && fs->kernel.inval->can_prune;
}

void inval_prune(struct fs *fs, const uint64_t *nodeids, size_t count)
{
	/* After a failure, the kernel keeps the inodes until it needs their memory. */
	if (inval_can_prune(fs))
		(void)prune(fs->kernel.inval->device, nodeids, count);
}

void inval_pages(struct fs *fs, uint64_t nodeid)
{
	if (fs->kernel.inval)
		(void)fuse_lowlevel_notify_inval_inode(fs->fuse, nodeid, 0, 0);
}

/* The kernel extends a file for bytes that are stored in it, so the last one is. */
void inval_size(struct fs *fs, uint64_t nodeid, struct bytes value)
{
	struct fuse_bufvec last = FUSE_BUFVEC_INIT(1);
	uint8_t byte;

	if (!fs->kernel.inval || bytes_size(value) == 0)
		return;
	byte = ((const uint8_t *)value.data)[value.size - 1];
	last.buf[0].mem = &byte;
	/* The call fails for an inode that the kernel doesn't have yet. */
	(void)fuse_lowlevel_notify_store(fs->fuse, nodeid, value.size - 1, &last, 0);
}

void inval_entry(struct fs *fs, uint64_t parent_nodeid, const char *shown)
{
	struct inval *inval = fs->kernel.inval;
	struct job *job;

	if (!inval || !inval->invalidator ||
	    inval->queued_count - inval->done_count >= INVAL_COUNT_MAX)
		return;
	job = mem_alloc(sizeof(*job));
	*job = (struct job){.parent_nodeid = parent_nodeid, .shown = mem_strdup(shown)};
	list_init(&job->link);
	list_append(&inval->jobs, &job->link);
	inval->queued_count++;
	send_jobs(inval);
}

uint64_t inval_queued_count(const struct fs *fs)
{
	return fs->kernel.inval ? fs->kernel.inval->queued_count : 0;
}

uint64_t inval_done_count(const struct fs *fs)
{
	return fs->kernel.inval ? fs->kernel.inval->done_count : UINT64_MAX;
}
