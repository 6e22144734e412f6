#include "fs/core/inval.h"

#include <linux/fuse.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/uio.h>

#include "fs/core/fs.h"
#include "src/base/assert.h"
#include "src/base/list.h"
#include "src/base/mem.h"

/* Beyond this number of jobs, names end by their lifetimes (node_cache_timeout). */
enum { INVAL_COUNT_MAX = 200000 };

struct job {
	struct list link;
	uint64_t parent_nodeid;
	char *shown;
};

struct inval {
	struct fuse_session *fuse;
	pthread_t thread;
	pthread_mutex_t mutex;
	pthread_cond_t changed;
	struct list jobs;
	size_t count;
	uint64_t queued_count; /* used by the loop alone */
	uint64_t done_count;
	bool stopping;
	bool is_calling;
	bool can_prune;
};

static void job_free(struct job *job)
{
	list_remove(&job->link);
	free(job->shown);
	free(job);
}

static struct job *next_job(struct inval *inval)
{
	struct list *link = list_first(&inval->jobs);

	if (!link)
		return NULL;
	list_remove(link);
	inval->count--;
	return list_item(link, struct job, link);
}

static void *run(void *data)
{
	struct inval *inval = data;

	pthread_mutex_lock(&inval->mutex);
	while (!inval->stopping) {
		struct job *job = next_job(inval);

		if (!job) {
			pthread_cond_wait(&inval->changed, &inval->mutex);
			continue;
		}
		inval->is_calling = true;
		pthread_mutex_unlock(&inval->mutex);
		/* The result tells whether the kernel held that name, which doesn't matter. */
		(void)fuse_lowlevel_notify_inval_entry(inval->fuse, job->parent_nodeid, job->shown,
						       strlen(job->shown));
		job_free(job);
		pthread_mutex_lock(&inval->mutex);
		inval->is_calling = false;
		inval->done_count++;
	}
	pthread_mutex_unlock(&inval->mutex);
	return NULL;
}

/* libfuse has this call from 3.18 on. A kernel without it answers EINVAL. */
static bool prune(struct fuse_session *fuse, const uint64_t *nodeids, size_t count)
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
	return writev(fuse_session_fd(fuse), parts, 2) > 0;
}

struct inval *inval_new(struct fs *fs)
{
	struct inval *inval = mem_zalloc(sizeof(*inval));

	inval->fuse = fs->fuse;
	inval->can_prune = prune(fs->fuse, NULL, 0);
	list_init(&inval->jobs);
	pthread_mutex_init(&inval->mutex, NULL);
	pthread_cond_init(&inval->changed, NULL);
	ASSERT(pthread_create(&inval->thread, NULL, run, inval) == 0);
	return inval;
}

bool inval_stop(struct inval *inval)
{
	bool is_calling;

	if (!inval)
		return true;
	pthread_mutex_lock(&inval->mutex);
	inval->stopping = true;
	is_calling = inval->is_calling;
	pthread_cond_signal(&inval->changed);
	pthread_mutex_unlock(&inval->mutex);
	return !is_calling;
}

void inval_free(struct inval *inval)
{
	struct job *job;

	if (!inval)
		return;
	pthread_join(inval->thread, NULL);
	while ((job = next_job(inval)))
		job_free(job);
	pthread_cond_destroy(&inval->changed);
	pthread_mutex_destroy(&inval->mutex);
	free(inval);
}

/* False: the kernel has not processed the reply that creates this inode yet. */
static bool inval_attrs(struct fs *fs, uint64_t nodeid)
{
	/* Offset -1 means the attributes only. */
	return !fs->inval || fuse_lowlevel_notify_inval_inode(fs->fuse, nodeid, -1, 0) == 0;
}

void inval_inode(struct fs *fs, uint64_t nodeid)
{
	const struct node *node = node_find(fs, nodeid);

	if (!node || list_is_linked(&node->cached_link))
		(void)inval_attrs(fs, nodeid);
}

bool inval_cached(struct fs *fs, struct node *node)
{
	node->cached_until_ms = 0;
	if (list_is_linked(&node->cached_link) && !inval_attrs(fs, node->nodeid) &&
	    node->lookup_count > 0)
		return false;
	list_remove(&node->cached_link);
	return true;
}

void inval_all_inodes_soon(struct fs *fs)
{
	list_splice(&fs->nodes.outdated, &fs->nodes.cached);
}

bool inval_continue(struct fs *fs)
{
	struct list *at;

	for (int i = 0; i < NODE_SLICE_COUNT && (at = list_first(&fs->nodes.outdated)); i++) {
		/* A node that stays in a list is invalidated again by its next change. */
		if (!inval_cached(fs, list_item(at, struct node, cached_link))) {
			list_remove(at);
			list_append(&fs->nodes.cached, at);
		}
	}
	return !list_is_empty(&fs->nodes.outdated);
}

void inval_all_inodes(struct fs *fs)
{
	inval_all_inodes_soon(fs);
	while (inval_continue(fs))
		continue;
}

bool inval_can_prune(const struct fs *fs)
{
	return fs->inval && fs->inval->can_prune;
}

void inval_prune(struct fs *fs, const uint64_t *nodeids, size_t count)
{
	/* After a failure, the kernel keeps the inodes until it needs their memory. */
	if (inval_can_prune(fs))
		(void)prune(fs->fuse, nodeids, count);
}

void inval_pages(struct fs *fs, uint64_t nodeid)
{
	if (fs->inval)
		(void)fuse_lowlevel_notify_inval_inode(fs->fuse, nodeid, 0, 0);
}

/* The kernel extends a file for bytes that are stored in it, so the last one is. */
void inval_size(struct fs *fs, uint64_t nodeid, struct bytes value)
{
	struct fuse_bufvec last = FUSE_BUFVEC_INIT(1);
	uint8_t byte;

	if (!fs->inval || bytes_size(value) == 0)
		return;
	byte = ((const uint8_t *)value.data)[value.size - 1];
	last.buf[0].mem = &byte;
	/* The call fails for an inode that the kernel doesn't have yet. */
	(void)fuse_lowlevel_notify_store(fs->fuse, nodeid, value.size - 1, &last, 0);
}

void inval_entry(struct fs *fs, uint64_t parent_nodeid, const char *shown)
{
	struct inval *inval = fs->inval;

	if (!inval)
		return;
	pthread_mutex_lock(&inval->mutex);
	if (inval->count < INVAL_COUNT_MAX) {
		struct job *job = mem_zalloc(sizeof(*job));

		list_init(&job->link);
		job->parent_nodeid = parent_nodeid;
		job->shown = mem_strdup(shown);
		list_append(&inval->jobs, &job->link);
		inval->count++;
		inval->queued_count++;
		pthread_cond_signal(&inval->changed);
	}
	pthread_mutex_unlock(&inval->mutex);
}

uint64_t inval_queued_count(const struct fs *fs)
{
	return fs->inval ? fs->inval->queued_count : 0;
}

uint64_t inval_done_count(const struct fs *fs)
{
	uint64_t count;

	if (!fs->inval)
		return UINT64_MAX;
	pthread_mutex_lock(&fs->inval->mutex);
	count = fs->inval->done_count;
	pthread_mutex_unlock(&fs->inval->mutex);
	return count;
}
