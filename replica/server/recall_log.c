#include "replica/server/recall_log.h"

#include <stdlib.h>
#include <string.h>

#include "replica/server/answer.h"
#include "src/base/assert.h"
#include "src/base/mem.h"

enum { BODY_SIZE_KEPT = 16 << 10, BATCH_CAPACITY_MAX = 4 << 10 };

struct recall_reply {
	zxid_t zxid;
	int32_t xid;
	int32_t err;
	uint32_t body_size;
	bool lacks_stats;
	alignas(zxid_t) uint8_t body[];
};

/*
 * Consecutive replies of one session, which are allocated and dropped together. This is on the
 * path of every write, where an allocation for each reply costs a tenth of the rate.
 */
struct recall_batch {
	struct recall_batch *next; /* the session's next newer one */
	zxid_t last;
	size_t count;
	size_t used;
	size_t capacity;
	alignas(struct recall_reply) uint8_t replies[];
};

struct recall_session {
	struct map_entry entry;
	struct list by_age;
	session_id_t id;
	zxid_t floor;
	struct recall_batch *oldest; /* NULL: it has none */
	struct recall_batch *newest; /* valid while there is an oldest */
	size_t count;
	size_t size; /* with the struct */
};

/* ---- sessions and their replies ---- */

static struct recall_session *find_session(const struct recall_log *log, session_id_t id)
{
	struct map_entry *entry = map_find(&log->sessions, bytes_of(&id, sizeof(id)));

	return entry ? map_item(entry, struct recall_session, entry) : NULL;
}

static struct recall_session *add_session(struct recall_log *log, session_id_t id)
{
	struct recall_session *session = mem_zalloc(sizeof(*session));

	session->id = id;
	session->floor = log->floor;
	session->size = sizeof(*session);
	map_insert(&log->sessions, &session->entry, bytes_of(&session->id, sizeof(session->id)));
	list_append(&log->by_age, &session->by_age);
	log->size += session->size;
	return session;
}

/* The bytes that a reply takes in a batch, with the padding that aligns the next one. */
static size_t size_of(const struct recall_reply *reply)
{
	const size_t unit = alignof(struct recall_reply);

	return sizeof(*reply) + (reply->body_size + unit - 1) / unit * unit;
}

/* The reply at offset *at, which then moves to the next one; NULL at the end of the batch. */
static const struct recall_reply *next_reply(const struct recall_batch *batch, size_t *at)
{
	const struct recall_reply *reply = (const void *)(batch->replies + *at);

	if (*at == batch->used)
		return NULL;
	*at += size_of(reply);
	return reply;
}

/* Drop its oldest batches while it exceeds size_max, or has ZK_RECALL_COUNT newer replies. */
static void trim(struct recall_log *log, struct recall_session *session, size_t size_max)
{
	struct recall_batch *batch;

	while ((batch = session->oldest) &&
	       (session->size > size_max || session->count - batch->count >= ZK_RECALL_COUNT)) {
		session->oldest = batch->next;
		session->floor = batch->last;
		session->count -= batch->count;
		session->size -= sizeof(*batch) + batch->capacity;
		log->size -= sizeof(*batch) + batch->capacity;
		free(batch);
	}
}

static void drop_session(struct recall_log *log, struct recall_session *session)
{
	trim(log, session, 0);
	log->size -= session->size;
	map_remove(&log->sessions, &session->entry);
	list_remove(&session->by_age);
	free(session);
}

/* A session keeps so much when the log is full. */
static size_t share_of(const struct recall_log *log)
{
	return log->size_max / 2 / log->sessions.count;
}

/*
 * The shares add up to half of the maximum, so one pass is always enough. It frees a quarter, which
 * makes passes rare. A session is dropped whole only if there are too many for their bare structs:
 * local sessions end without a transaction.
 */
static void shrink(struct recall_log *log)
{
	size_t share = share_of(log);

	list_for_each_safe (&log->by_age, at) {
		struct recall_session *session = list_item(at, struct recall_session, by_age);

		if (log->size <= log->size_max / 4 * 3)
			return;
		trim(log, session, share);
		if (session->size <= share)
			continue;
		if (session->floor > log->floor)
			log->floor = session->floor;
		drop_session(log, session);
	}
}

/* A batch is a small part of its session and of a share, so that little is wasted or lost. */
static void add_batch(struct recall_log *log, struct recall_session *session, size_t size_min)
{
	size_t capacity = (session->size < share_of(log) ? session->size : share_of(log)) / 8;
	struct recall_batch *batch;

	if (capacity > BATCH_CAPACITY_MAX)
		capacity = BATCH_CAPACITY_MAX;
	if (capacity < size_min)
		capacity = size_min;
	batch = mem_alloc(sizeof(*batch) + capacity);
	*batch = (struct recall_batch){.capacity = capacity};
	if (session->oldest)
		session->newest->next = batch;
	else
		session->oldest = batch;
	session->newest = batch;
	session->size += sizeof(*batch) + capacity;
	log->size += sizeof(*batch) + capacity;
}

/* Append the reply, whose body is log->body. */
static void append(struct recall_log *log, struct recall_session *session,
		   const struct recall_reply *reply)
{
	size_t size = size_of(reply);
	struct recall_batch *batch;

	if (!session->oldest || session->newest->used + size > session->newest->capacity)
		add_batch(log, session, size);
	batch = session->newest;
	memcpy(batch->replies + batch->used, reply, sizeof(*reply));
	if (reply->body_size > 0)
		memcpy(batch->replies + batch->used + sizeof(*reply), log->body.data,
		       reply->body_size);
	batch->used += size;
	mem_prefetch(batch->replies + batch->used, size);
	batch->last = reply->zxid;
	batch->count++;
	session->count++;
}

static void add_reply(struct recall_log *log, const struct answer *answer, bool lacks_stats)
{
	const struct txn_header *header = &answer->txn->header;
	struct recall_session *session = find_session(log, header->session_id);
	struct recall_reply reply = {
		.zxid = header->zxid,
		.xid = header->cxid,
		.err = answer_code(answer),
		.lacks_stats = lacks_stats,
	};

	if (!session)
		session = add_session(log, header->session_id);
	list_remove(&session->by_age);
	list_append(&log->by_age, &session->by_age);
	answer_write(answer, &log->body);
	ASSERT(!log->body.error);
	reply.body_size = (uint32_t)log->body.size;
	append(log, session, &reply);
	if (log->body.capacity > BODY_SIZE_KEPT)
		buf_release(&log->body);
	buf_reset(&log->body);
	trim(log, session, SIZE_MAX);
	if (log->size > log->size_max)
		shrink(log);
}

/* ---- the reply to a transaction that is not applied ---- */

/* False: its reply has a Stat that only the tree could tell. */
static bool predict(const struct txn_header *header, const struct txn_record *record,
		    struct apply_outcome *ret_outcome)
{
	*ret_outcome = (struct apply_outcome){
		.type = record->type, .origin = record->origin, .path = BYTES_NULL};
	if (record->type == ZK_OP_ERROR) {
		ret_outcome->err = (enum zk_code)record->error.err;
	} else if (record->type == ZK_OP_CHECK) {
		ret_outcome->path = record->check.path;
	} else if (zk_opcode_is_create(record->type)) {
		bool has_owner = record->type == ZK_OP_CREATE2 && record->create.ephemeral;

		ret_outcome->path = record->create.path;
		ret_outcome->stat = (struct zk_stat){
			.czxid = header->zxid,
			.mzxid = header->zxid,
			.pzxid = header->zxid,
			.ctime = header->time,
			.mtime = header->time,
			.ephemeral_owner = has_owner ? header->session_id : 0,
			.data_length = (int32_t)bytes_size(record->create.data),
		};
	}
	return !zk_opcode_is(record->type, ZK_OPCODE_WITH_STAT) ||
	       zk_opcode_is_create(record->type);
}

/* If one part has failed, all are reported as errors: those before it with ZK_OK. */
static bool predict_multi(const struct txn *txn, struct apply_outcome *ret_outcomes)
{
	struct txn_record record;
	bool is_complete = true;
	bool has_failed = false;
	size_t count = 0;

	for (size_t at = 0; txn_multi_next(&txn->record.multi, &at, &record); count++) {
		is_complete &= predict(&txn->header, &record, &ret_outcomes[count]);
		if (has_failed && record.type != ZK_OP_ERROR)
			ret_outcomes[count].err = ZK_RUNTIMEINCONSISTENCY;
		has_failed |= record.type == ZK_OP_ERROR;
	}
	for (size_t i = 0; has_failed && i < count; i++)
		ret_outcomes[i] =
			(struct apply_outcome){.type = ZK_OP_ERROR, .err = ret_outcomes[i].err};
	return is_complete || has_failed;
}

static void add_predicted_reply(struct recall_log *log, const struct txn *txn)
{
	bool is_multi = txn->header.type == ZK_OP_MULTI;
	size_t count = is_multi && txn->record.multi.count > 0 ? (size_t)txn->record.multi.count
							       : !is_multi;
	struct apply_outcome *outcomes = mem_zalloc((count + 1) * sizeof(*outcomes));
	bool is_complete = is_multi ? predict_multi(txn, outcomes)
				    : predict(&txn->header, &txn->record, outcomes);
	const struct answer answer = {.txn = txn, .outcomes = outcomes, .outcome_count = count};

	add_reply(log, &answer, !is_complete);
	free(outcomes);
}

/* ---- the log ---- */

void recall_log_init(struct recall_log *log, bool has_local_sessions, zxid_t zxid)
{
	*log = (struct recall_log){
		.has_local_sessions = has_local_sessions,
		.size_max = RECALL_LOG_SIZE_MAX,
		.floor = zxid,
		.last = zxid,
	};
	map_init_for_ids(&log->sessions);
	list_init(&log->by_age);
	buf_init(&log->body, SIZE_MAX);
}

void recall_log_limit(struct recall_log *log, size_t size_max)
{
	log->size_max = size_max < RECALL_LOG_SIZE_MAX ? size_max : RECALL_LOG_SIZE_MAX;
	if (log->size > log->size_max)
		shrink(log);
}

void recall_log_reset(struct recall_log *log, zxid_t zxid)
{
	map_for_each (&log->sessions, at)
		drop_session(log, map_item(at, struct recall_session, entry));
	log->floor = log->last = zxid;
}

void recall_log_release(struct recall_log *log)
{
	recall_log_reset(log, 0);
	map_release(&log->sessions);
	buf_release(&log->body);
}

/* A request that was refused for its session's sake has had no effect, and may be sent again. */
static bool is_worth_recalling(const struct txn *txn)
{
	return txn->header.session_id != 0 && !answer_is_refused(txn, ZK_SESSIONMOVED) &&
	       !answer_is_refused(txn, ZK_SESSIONEXPIRED);
}

/*
 * No reply of a new session is missing, even if its client has seen no zxid yet. But a local
 * session may have written before it became a global one.
 */
static void begin_session(struct recall_log *log, session_id_t id)
{
	if (log->has_local_sessions || find_session(log, id))
		return;
	add_session(log, id)->floor = 0;
	if (log->size > log->size_max)
		shrink(log);
}

void recall_log_add(struct recall_log *log, const struct txn *txn, const struct apply *apply)
{
	session_id_t id = txn->header.session_id;
	struct recall_session *closed;
	struct answer answer;

	ASSERT(txn->header.zxid > log->last);
	log->last = txn->header.zxid;
	if (txn->header.type == ZK_OP_CREATE_SESSION) {
		begin_session(log, id);
	} else if (txn->header.type == ZK_OP_CLOSE_SESSION) {
		if ((closed = find_session(log, id)))
			drop_session(log, closed);
	} else if (is_worth_recalling(txn) && apply) {
		answer = answer_of(txn, apply);
		add_reply(log, &answer, false);
	} else if (is_worth_recalling(txn)) {
		add_predicted_reply(log, txn);
	}
}

/* Of several with that xid, the newest. */
static const struct recall_reply *find_reply(const struct recall_session *session,
					     const struct zk_recall_request *request)
{
	const struct recall_reply *found = NULL;
	const struct recall_reply *reply;

	for (const struct recall_batch *batch = session->oldest; batch; batch = batch->next)
		for (size_t at = 0; (reply = next_reply(batch, &at));)
			if (reply->xid == request->xid && reply->zxid > request->since)
				found = reply;
	return found;
}

struct zk_recall_response recall_log_find(const struct recall_log *log, session_id_t session_id,
					  const struct zk_recall_request *request)
{
	const struct recall_session *session = find_session(log, session_id);
	const struct recall_reply *reply = session ? find_reply(session, request) : NULL;
	bool is_complete = (session ? session->floor : log->floor) <= request->since;

	if (!reply)
		return (struct zk_recall_response){
			.verdict = is_complete ? ZK_RECALL_NOT_APPLIED : ZK_RECALL_UNKNOWN,
			.body = BYTES_NULL,
		};
	return (struct zk_recall_response){
		.verdict = reply->lacks_stats ? ZK_RECALL_REPLIED_WITHOUT_STAT : ZK_RECALL_REPLIED,
		.zxid = reply->zxid,
		.err = reply->err,
		.body = bytes_of(reply->body, reply->body_size),
	};
}

static void check_session(const struct recall_log *log, const struct recall_session *session)
{
	zxid_t zxid = session->floor;
	size_t size = sizeof(*session);
	size_t count = 0;

	for (const struct recall_batch *batch = session->oldest; batch; batch = batch->next) {
		const struct recall_reply *reply;

		for (size_t at = 0; (reply = next_reply(batch, &at)); count++) {
			ASSERT(reply->zxid > zxid);
			zxid = reply->zxid;
		}
		ASSERT(zxid == batch->last);
		size += sizeof(*batch) + batch->capacity;
	}
	ASSERT(zxid <= log->last);
	ASSERT(size == session->size);
	ASSERT(count == session->count);
	ASSERT(!session->oldest || count - session->oldest->count < ZK_RECALL_COUNT);
}

void recall_log_check(const struct recall_log *log)
{
	size_t size = 0;

	list_for_each (&log->by_age, at) {
		const struct recall_session *session = list_item(at, struct recall_session, by_age);

		check_session(log, session);
		size += session->size;
	}
	ASSERT(size == log->size);
	ASSERT(size <= log->size_max);
}
