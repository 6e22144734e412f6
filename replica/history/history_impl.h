#ifndef REPLICA_HISTORY_HISTORY_IMPL_H
#define REPLICA_HISTORY_HISTORY_IMPL_H

#include <pthread.h>
#include <stdatomic.h>

#include "replica/history/archive.h"
#include "replica/history/eraser.h"
#include "replica/history/history_life.h"
#include "replica/history/old_tree.h"
#include "replica/history/recorder.h"

/* What history.c and the readers share. The loop never takes the archive's lock while it serves. */
struct history {
	/* These never change. */
	void (*notify)(void *data);
	void *data;
	size_t queue_size_max;
	msec_t tend_interval_ms;
	pthread_t thread;

	/* These are the loop's. */
	struct history_recorder recorder;
	bool is_tree_wrong;
	bool has_recorded; /* The archive will reach up to the recorder's zxid. */
	enum history_origin next_origin;
	struct history_old_tree old;
	msec_t patient_until_ms; /* While nobody is served, a full queue waits for the disk. */
	struct list turn_erases; /* struct history_erase */

	/* It changes whenever the tree that readers saw may have nothing to do with the files. */
	atomic_uint lineage;
	atomic_bool has_questions;

	/* The archive's lock is taken first. */
	pthread_mutex_t archive_lock;
	struct history_archive archive;
	struct history_eraser eraser;

	pthread_mutex_t lock;
	pthread_cond_t has_work; /* for the thread */
	pthread_cond_t is_done;  /* for readers and the tree worker */
	struct list queue;       /* struct chunk, oldest first */
	size_t queue_size;
	struct list spares; /* struct chunk */
	size_t spare_count;
	struct list erases;    /* struct history_erase */
	struct list questions; /* struct history_present */
	zxid_t checkpoint_zxid;
	zxid_t durable_zxid;
	bool wants_sync;
	bool is_syncing;
	bool is_overdue; /* The tree worker has stopped waiting for the current sync. */
	bool is_cancelled;
	bool is_stopping;
	bool has_span;
	struct history_span span;
};

/* A reader's question to the loop, and the answer. */
struct history_present {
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
	struct history_record znode;
	struct buf bytes;
	struct buf names; /* as in struct jute_strings */
};

/* Have the loop answer, and write every record up to its zxid to the archive. 0 or -ECANCELED. */
int history_ask(struct history *history, struct history_present *present);

static inline void history_lock_archive(struct history *history)
{
	ASSERT(pthread_mutex_lock(&history->archive_lock) == 0);
}

static inline void history_unlock_archive(struct history *history)
{
	ASSERT(pthread_mutex_unlock(&history->archive_lock) == 0);
}

#endif
