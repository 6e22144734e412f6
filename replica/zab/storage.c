#include "replica/zab/storage.h"

#include <errno.h>

#include "replica/zab/action.h"
#include "replica/zab/dispute.h"
#include "replica/zab/lead.h"
#include "replica/zab/quorum.h"
#include "replica/zab/reconfig.h"
#include "replica/zab/self.h"
#include "replica/zab/zab_impl.h"
#include "src/base/assert.h"

/* ---- writing ---- */

const struct history *zab_recent_log(const struct zab *zab)
{
	return &zab->history;
}

static void note_mark(struct zab *zab, zxid_t zxid, const struct blob *txn)
{
	struct mark mark;

	if (zxid_counter(zxid) != 1)
		return;
	mark = mark_of(zxid, txn);
	marks_add(&zab->storing.marks, &mark);
	zab->storing.has_new_mark = true;
}

void zab_append(struct zab *zab, zxid_t zxid, struct blob *txn)
{
	history_append(zab_log_of(zab), zxid, txn);
	note_mark(zab, zxid, txn);
	/* Before the transaction is on disk: a start tells from the log whether it came to that. */
	zab_note_reconfig(zab, zxid, txn);
	if (zab->is_dead)
		return;
	zab_emit_txn(zab, ZAB_APPEND, zxid, txn,
		     zab->storing.is_staging ? zab->storing.staged.base : zab->committed);
}

/* While the server lines change, a dispute can need the space of two old marks. */
static struct blob *encode_marks(struct zab *zab)
{
	struct marks marks = zab->storing.marks;

	for (;;) {
		buf_reset(&zab->scratch);
		marks_write(&zab->scratch, &marks);
		identity_write(&zab->scratch, &zab->storing.identity);
		voter_sets_write(&zab->scratch, &zab->storing.voter_sets);
		dispute_write(zab, &zab->scratch);
		if (zab->scratch.size <= ZAB_MARKS_SIZE_MAX)
			return blob_new(buf_bytes(&zab->scratch));
		marks_evict(&marks);
	}
}

void zab_set_epochs(struct zab *zab, uint32_t accepted_epoch, uint32_t current_epoch,
		    enum zab_standing standing)
{
	bool is_install = zab->storing.is_staging;
	struct zab_action *action;
	struct blob *marks;

	zab->storing.has_new_mark = false;
	marks = encode_marks(zab);
	action = zab_emit(zab, is_install ? ZAB_INSTALL_SNAPSHOT : ZAB_SET_EPOCHS, marks);
	action->bytes = blob_bytes(marks);
	ASSERT(accepted_epoch >= current_epoch);
	ASSERT(zab->storing.pending_count < ZAB_PENDING_MAX);
	action->accepted_epoch = accepted_epoch;
	action->current_epoch = current_epoch;
	action->standing = standing;
	action->zxid = zab->storing.staged.base;
	zab->storing.pending[zab->storing.pending_count++] = (struct zab_pending){
		.accepted_epoch = accepted_epoch,
		.current_epoch = current_epoch,
		.appended = zab_appended(zab),
		.is_install = is_install,
		.standing = standing,
		.identity = zab->storing.identity,
	};
}

void zab_store_marks(struct zab *zab)
{
	if (zab->storing.has_new_mark && zab->may_deliver && zab->storing.pending_count == 0)
		zab_set_epochs(zab, zab->durable.accepted_epoch, zab->durable.current_epoch,
			       zab->durable.standing);
}

void zab_truncate(struct zab *zab, zxid_t zxid)
{
	ASSERT(!zab->storing.is_staging);
	ASSERT(zab->durable.logged == zab_appended(zab));
	ASSERT(zxid >= zab->delivered);
	history_truncate(&zab->history, zxid);
	marks_truncate(&zab->storing.marks, zxid);
	zab->durable.logged = zxid;
	if (MUTATES(zab, ZAB_MUTATION_KEEP_AT_TRUNC))
		return;
	zab_emit(zab, ZAB_TRUNCATE, NULL)->zxid = zxid;
	zab->storing.truncating++;
}

bool zab_is_drained(const struct zab *zab)
{
	return zab->durable.logged == zab_appended(zab) && zab->storing.pending_count == 0 &&
	       zab->storing.truncating == 0;
}

void zab_trim(struct zab *zab)
{
	zxid_t limit = zab->durable.tree;

	leader_for_each(zab, learner)
	{
		if (learner->phase >= LEARNER_SYNCING && !learner->feed.is_behind &&
		    learner->informed < limit)
			limit = learner->informed;
	}
	history_trim(&zab->history, limit, zab->config.history_size_max - zab->history_cut_size,
		     zab->config.history_count_max);
}

/* The staged generation is the valid one. */
static void install(struct zab *zab)
{
	zxid_t last = history_last(&zab->history);

	ASSERT(zab->storing.is_staging);
	if (MUTATES(zab, ZAB_MUTATION_KEEP_LOG_AT_SNAP) &&
	    last > history_last(&zab->storing.staged)) {
		history_release(
			&zab->storing.staged); /* the old log seems to go on behind the snapshot */
	} else {
		history_release(&zab->history);
		zab->history = zab->storing.staged;
		history_init(&zab->storing.staged, 0);
	}
	zab->storing.is_staging = false;
	zab->has_broken_log = false;
	zab->suspect = SUSPECT_NONE;
	dispute_note_new_tree(zab);
}

void zab_finish_pending(struct zab *zab)
{
	struct zab_pending done = zab->storing.pending[0];

	ASSERT(zab->storing.pending_count > 0);
	zab->storing.pending_count--;
	for (size_t i = 0; i < zab->storing.pending_count; i++)
		zab->storing.pending[i] = zab->storing.pending[i + 1];
	zab->durable.accepted_epoch = done.accepted_epoch;
	zab->durable.current_epoch = done.current_epoch;
	zab->durable.identity = done.identity;
	if (!zab_traits(zab).is_confirmed)
		zab->durable.standing = done.standing;
	if (done.is_install) {
		zxid_t zxid = zab->storing.staged.base;

		install(zab);
		zab->durable.base = zab->durable.tree = zab->committed = zab->delivered = zxid;
		zab->known = zab->known > zxid ? zab->known : zxid;
		zab->durable.logged = done.appended;
		if (MUTATES(zab, ZAB_MUTATION_KEEP_LOG_AT_SNAP))
			zab->durable.logged = zab_appended(zab);
	}
	if (done.appended > zab->durable.logged)
		zab->durable.logged = done.appended;
}

void zab_abort_staged(struct zab *zab)
{
	if (!zab->storing.is_staging)
		return;
	for (size_t i = 0; i < zab->storing.pending_count; i++)
		if (zab->storing.pending[i].is_install)
			return; /* too late: it will be valid */
	zab_emit(zab, ZAB_ABORT_SNAPSHOT, NULL);
	history_release(&zab->storing.staged);
	zab->storing.is_staging = false;
}

/* ---- the start ---- */

/* A server whose data is not of an ensemble waits for all voters anyway. */
static void read_voter_sets(struct zab *zab, struct jute_reader *reader)
{
	struct voter_sets voter_sets = voter_sets_read(reader);

	if (zab_traits(zab).is_of_ensemble)
		zab_set_voter_sets(zab, &voter_sets);
}

/* Without them only what the log still has can be compared. */
void zab_read_marks(struct zab *zab, struct bytes marks)
{
	struct jute_reader reader;

	jute_reader_init(&reader, marks.data, bytes_size(marks), bytes_size(marks));
	marks_read(&reader, &zab->storing.marks);
	zab->durable.identity = zab->storing.identity = identity_read(&reader);
	read_voter_sets(zab, &reader);
	dispute_read(&zab->dispute, &reader);
}

void zab_write_restored(struct buf *buf, uint64_t source, zxid_t restored_zxid)
{
	marks_write(buf, &(struct marks){0});
	identity_write(buf, &(struct identity){.source = source, .restored_zxid = restored_zxid});
}

/* What comes before the oldest row of the log, as far as that can be known. */
static bool begin_history(struct zab *zab, zxid_t oldest)
{
	if (oldest > zab->durable.tree) {
		history_init(&zab->history, zab->durable.tree);
		return true;
	}
	if (zxid_counter(oldest) > 1) {
		history_init(&zab->history, oldest - 1);
		return true;
	}
	history_init(&zab->history, oldest); /* of an epoch: the one before it is not known */
	return false;
}

int zab_recover(struct zab *zab, zxid_t zxid, struct blob *txn)
{
	ASSERT(!zab->is_started);
	if (zab->durable.logged == 0 && !begin_history(zab, zxid)) {
		note_mark(zab, zxid, txn);
		zab->durable.logged = zxid;
		return 0;
	}
	if (!history_follows(history_last(&zab->history), zxid))
		return -EBADMSG;
	history_append(&zab->history, zxid, txn);
	note_mark(zab, zxid, txn);
	zab->durable.logged = zxid;
	return 0;
}
