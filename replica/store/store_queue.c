/* The loop thread queues the log worker's jobs here. */
#include <errno.h>
#include <string.h>

#include "replica/store/store_work.h"
#include "replica/tree/txn.h"
#include "src/base/mem.h"
#include "src/zk/grants.h"

struct store_job *store_new_job(struct store *store, enum store_job_type type)
{
	struct store_job *job = store->shared.free_jobs[0];

	store->shared.free_jobs[0] = store->shared.free_jobs[1];
	store->shared.free_jobs[1] = NULL;
	if (!job) {
		job = mem_zalloc(sizeof(*job));
		store_batch_init(&job->batch);
	}
	job->type = type;
	store_batch_reset(&job->batch, store->appended_zxid);
	list_append(&store->shared.jobs, &job->link);
	store->shared.jobs_in_hand++;
	return job;
}

/* With the mutex held: the job that the transaction goes with. */
static struct store_job *job_for(struct store *store, struct bytes txn)
{
	struct store_job *open = store_open_job(&store->shared);

	if (!open || !store_batch_has_room(&open->batch, txn))
		return store_new_job(store, STORE_JOB_BATCH);
	return open;
}

void store_queue_txn(struct store *store, zxid_t zxid, struct bytes txn, zxid_t committed)
{
	struct store_job *job = job_for(store, txn);
	size_t size_before = job->batch.txns.size;

	store_batch_add(&job->batch, zxid, txn, committed);
	store->shared.queue_size += job->batch.txns.size - size_before;
	store->appended_zxid = zxid;
	gather_appended(&store->gather);
}

/* A create's path comes first, so almost no transaction has to be decoded. */
static bool creates_table(struct bytes bytes)
{
	enum { PATH_AT = TXN_HEADER_SIZE + 4, PATH_SIZE = sizeof(ZK_GRANTS_PATH) - 1 };
	struct txn txn;

	return bytes_size(bytes) >= PATH_AT + PATH_SIZE &&
	       memcmp((const char *)bytes.data + PATH_AT, ZK_GRANTS_PATH, PATH_SIZE) == 0 &&
	       txn_decode(bytes, &txn) == 0 &&
	       (txn.record.type == ZK_OP_CREATE || txn.record.type == ZK_OP_CREATE2) &&
	       !bytes_is_null(zk_grants_find_mark(&txn.record.create.acls));
}

void store_set_closed(struct store *store, bool is_closed)
{
	if (store->is_closed == is_closed)
		return;
	store->is_closed = is_closed;
	store_lock(&store->shared);
	store_new_job(store, STORE_JOB_FORMAT)->is_closed = is_closed;
	store_wake(&store->shared, STORE_LOG_WORKER);
	store_unlock(&store->shared);
}

void store_note_committed(struct store *store, zxid_t zxid, bool has_grants)
{
	if (has_grants || (zxid >= store->closing_zxid && !store->staged_generation))
		store_set_closed(store, has_grants);
}

int store_append(struct store *store, zxid_t zxid, struct bytes txn, zxid_t committed)
{
	int error = 0;

	ASSERT(store->is_loaded && zxid > store->appended_zxid && zxid > 0);
	if (bytes_size(txn) > STORE_TXN_SIZE_MAX)
		return -EMSGSIZE;
	if (creates_table(txn)) {
		store->closing_zxid = zxid;
		store_set_closed(store, true);
	}
	store_lock(&store->shared);
	if (store->shared.queue_size + bytes_size(txn) > STORE_QUEUE_SIZE_MAX) {
		error = -ENOBUFS;
	} else {
		store_queue_txn(store, zxid, txn, committed);
		if (!store->is_corked)
			store_wake_to_commit(store);
	}
	store_unlock(&store->shared);
	if (error)
		return error;
	store_lag_add(store->staged_generation ? &store->staged_lag : &store->lag, zxid,
		      bytes_size(txn));
	return 0;
}

size_t store_queue_size(struct store *store)
{
	size_t size;

	store_lock(&store->shared);
	size = store->shared.queue_size;
	store_unlock(&store->shared);
	return size;
}

struct store_job *store_new_epochs_job(struct store *store, enum store_job_type type,
				       const struct store_epochs *epochs)
{
	struct store_job *job = store_new_job(store, type);
	size_t size = bytes_size(epochs->marks);

	ASSERT(size <= STORE_MARKS_SIZE_MAX);
	job->accepted_epoch = epochs->accepted_epoch;
	job->current_epoch = epochs->current_epoch;
	job->standing = epochs->standing;
	job->marks.size = size;
	if (size > 0)
		memcpy(job->marks.bytes, epochs->marks.data, size);
	store->state.accepted_epoch = job->accepted_epoch;
	store->state.current_epoch = job->current_epoch;
	store->state.standing = job->standing;
	store->state.marks = job->marks;
	return job;
}

void store_set_epochs(struct store *store, const struct store_epochs *epochs)
{
	ASSERT(store->is_loaded);
	store_lock(&store->shared);
	(void)store_new_epochs_job(store, STORE_JOB_EPOCHS, epochs);
	store_wake(&store->shared, STORE_LOG_WORKER);
	store_unlock(&store->shared);
}

void store_checkpoint_epochs(struct store *store)
{
	store_lock(&store->shared);
	(void)store_new_job(store, STORE_JOB_CHECKPOINT); /* It has no fields. */
	store_wake(&store->shared, STORE_LOG_WORKER);
	store_unlock(&store->shared);
}

void store_truncate(struct store *store, zxid_t zxid)
{
	struct store_job *job;

	ASSERT(store->is_loaded && store->staged_generation == 0);
	ASSERT(zxid >= store->state.base_zxid && zxid >= store->handed_zxid &&
	       zxid <= store->appended_zxid);
	store->appended_zxid = zxid;
	store_lag_cut(&store->lag, zxid);
	store_lock(&store->shared);
	job = store_new_job(store, STORE_JOB_TRUNCATE);
	job->zxid = zxid;
	store_wake(&store->shared, STORE_LOG_WORKER);
	store_unlock(&store->shared);
}
