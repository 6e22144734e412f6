#ifndef REPLICA_HISTORY_UNDO_LOG_IMPL_H
#define REPLICA_HISTORY_UNDO_LOG_IMPL_H

#include <pthread.h>
#include <stdatomic.h>

#include "replica/history/archive.h"
#include "replica/history/eraser.h"
#include "replica/history/old_tree.h"
#include "replica/history/recorder.h"
#include "replica/history/undo_log_life.h"

/*
 * What undo_log.c and the readers share. The loop never takes the archive's lock while it serves.
 */
struct undo_log {
	/* These never change. */
	void (*notify)(void *data);
	void *data;
	size_t wanted_queue_size; /* with unlimited memory */
	msec_t tend_interval_ms;
	pthread_t thread;

	/* The loop changes these with the lock held. */
	size_t queue_size_ceiling;
	size_t queue_size_max;

	/* These are the loop's. */
	struct undo_log_recorder recorder;
	bool is_tree_wrong;
	bool has_recorded; /* The archive will reach up to the recorder's zxid. */
	enum undo_log_origin next_origin;
	struct undo_log_old_tree old;
	msec_t patient_until_ms; /* While nobody is served, a full queue waits for the disk. */
	struct list turn_erases; /* struct undo_log_erase */
	const struct tree *tree; /* It is valid only while the recorder reports a full chunk. */
	size_t tree_size;        /* The tree took this much memory when the credit was updated. */
	size_t credit_size;      /* The tree has left this much memory to the queue. */
	size_t packed_size;      /* of all packed chunks, written or not */

	/* It changes whenever the tree that readers saw may have nothing to do with the files. */
	atomic_uint lineage;
	atomic_bool has_questions;
	atomic_bool waits_long; /* See undo_log_allow_long_wait. */

	/* The archive's lock is taken first. */
	pthread_mutex_t archive_lock;
	struct undo_log_archive archive;
	struct undo_log_eraser eraser;

	pthread_mutex_t lock;
	pthread_cond_t has_work; /* for the thread */
	pthread_cond_t is_done;  /* for readers and the tree worker */
	struct list queue;       /* struct chunk, oldest first */
	size_t queue_size;       /* in memory */
	struct list written;     /* These packed chunks wait for the loop to free them. */
	struct list spares;      /* struct chunk */
	size_t spare_count;
	struct list erases;    /* struct undo_log_erase */
	struct list questions; /* struct undo_log_present */
	zxid_t checkpoint_zxid;
	zxid_t durable_zxid;
	bool wants_sync;
	bool is_syncing;
	bool is_overdue; /* The tree worker has stopped waiting for the current sync. */
	bool is_cancelled;
	bool is_stopping;
	bool has_span;
	struct undo_log_span span;
};

/* A reader's question to the loop, and the answer. */
struct undo_log_present {
	struct list link;
	struct bytes path; /* null: only the zxid is wanted */
	bool wants_data;
	bool wants_children;

	bool is_answered;
	bool is_recorded; /* There is a tree, and history reaches up to it. */
	unsigned lineage;
	zxid_t zxid;
	bool extended_types;
	bool exists;
	/* The data, the ACL, the Stat and the number of children. The first two are in bytes. */
	struct undo_log_record znode;
	struct buf bytes;
	struct buf names; /* as in struct jute_strings */
};

/* Have the loop answer, and write every record up to its zxid to the archive. 0 or -ECANCELED. */
int undo_log_ask(struct undo_log *undo_log, struct undo_log_present *present);

static inline void undo_log_lock_archive(struct undo_log *undo_log)
{
	ASSERT(pthread_mutex_lock(&undo_log->archive_lock) == 0);
}

static inline void undo_log_unlock_archive(struct undo_log *undo_log)
{
	ASSERT(pthread_mutex_unlock(&undo_log->archive_lock) == 0);
}

#endif
