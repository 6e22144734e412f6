#include "replica/server/learners.h"

#include <stdlib.h>
#include <string.h>

#include "replica/server/action.h"
#include "replica/server/limiting.h"
#include "replica/server/local.h"
#include "replica/server/move.h"
#include "replica/server/past.h"
#include "replica/server/proposal.h"
#include "replica/server/queue.h"
#include "src/base/assert.h"
#include "src/base/mem.h"
#include "src/zk/opcode.h"

/*
 * REQUESTs of one learner wait until transactions may be made again. The link must still be read,
 * for its ACKs. Our own learners send less than BACKLOG_SIZE_MAX, but Apache's count requests and
 * not bytes. Beyond it only the header of a write is kept, and the write fails with THROTTLEDOP.
 */
enum { BACKLOG_SIZE_MAX = 64 * 1024 * 1024, BACKLOG_HEADERS_SIZE_MAX = 32 * 1024 * 1024 };

/* These requests of a learner wait until writes may begin. */
struct learner_backlog {
	struct map_entry entry;
	zab_link_t link;
	struct list backlog; /* struct backlog_request */
	size_t backlog_size;
};

/* The last link of a member, which owns its clients' sessions. */
struct member_link {
	int64_t sid;
	zab_link_t link;
};

/* The answer to a learner's REVALIDATE, which is sent when zxid is committed. */
struct learner_wait {
	struct list link;
	zab_link_t learner;
	zxid_t zxid;
	session_id_t session_id;
	bool is_valid;
};

/* A REQUEST, with its body and ids behind it; or a REVALIDATE that came after one. */
struct backlog_request {
	struct list link;
	struct zab_request request;
	struct auth_ids ids;
	bool has_ids;
	bool is_revalidate;
	bool is_throttled;
	struct zab_session session; /* of a REVALIDATE */
	size_t size;                /* with the struct */
	uint8_t bytes[];
};

struct learners {
	struct map backlogs; /* struct learner_backlog, by link */
	struct list waits;   /* struct learner_wait, by zxid */
	struct member_link links[MEMBERS_MAX];
	size_t link_count;
};

/* ---- answers, behind what was proposed before ---- */

static void send_answer(struct server *server, const struct learner_wait *wait)
{
	struct buf *data =
		action_packet_begin(server, SERVER_TO_LEARNER, wait->learner, ZAB_REVALIDATE);

	zab_revalidated_write(data, wait->session_id, wait->is_valid);
	action_packet_end(server, NULL);
}

static void answer_in_turn(struct server *server, const struct learner_wait *answer)
{
	struct learner_wait *wait;

	if (list_is_empty(&server->role.proposer->proposals)) {
		send_answer(server, answer);
		return;
	}
	wait = mem_alloc(sizeof(*wait));
	*wait = *answer;
	wait->zxid = server->role.proposed;
	list_append(&server->role.learners->waits, &wait->link);
}

static void forget_wait(struct learner_wait *wait)
{
	list_remove(&wait->link);
	free(wait);
}

void learners_answer(struct server *server, zxid_t zxid)
{
	struct list *first;

	while ((first = list_first(&server->role.learners->waits))) {
		struct learner_wait *wait = list_item(first, struct learner_wait, link);

		if (wait->zxid > zxid)
			return;
		send_answer(server, wait);
		forget_wait(wait);
	}
}

bool server_quorum_committed(struct server *server, zxid_t zxid)
{
	if (!server->role.learners || list_is_empty(&server->role.learners->waits))
		return false;
	action_begin_event(server);
	learners_answer(server, zxid);
	return server->actions.count > 0;
}

size_t learners_pending_syncs(const struct server *server)
{
	size_t count = 0;

	list_for_each (&server->role.proposer->proposals, at)
		count += list_item(at, struct proposal, link)->is_awaited;
	return count;
}

/* The core answers it: only the core can put a SYNC between two commits. */
static void take_sync(struct server *server, zab_link_t link)
{
	const struct server_action sync = {.type = SERVER_SYNC, .link = link};
	bool is_idle = list_is_empty(&server->role.proposer->proposals);

	if (!is_idle)
		list_item(server->role.proposer->proposals.prev, struct proposal, link)
			->is_awaited = true;
	if ((MUTATES(server, SERVER_MUTATION_SYNC_UNCONFIRMED) && is_idle) ||
	    (MUTATES(server, SERVER_MUTATION_SYNC_OVERTAKES) && !is_idle))
		action_send_sync(server, link);
	else
		action_emit(server, &sync);
}

/* ---- writes ---- */

/* The session's client is elsewhere from now on: a connection here has missed that, and ends. */
static void move_session(struct server *server, zab_link_t link, session_id_t session_id)
{
	struct connection *connection = connection_of_session(server, session_id);

	session_set_owner(&server->tracker, session_id, link);
	move_log(server, session_id);
	if (connection)
		connection_close_moved(server, connection);
}

/* Neither 0 nor what an ephemeral's owner means besides a session. */
static bool is_session_id(const struct server *server, session_id_t id)
{
	return znode_kind_of(id, tree_extended_types(server->tree)) == ZNODE_EPHEMERAL;
}

static void refuse_for_memory(struct server *server, const struct zab_request *request,
			      struct prep_request *prep)
{
	limiting_report_forwarded(server, request, &prep->ids, LIMIT_SESSION_MEMORY, 0);
	proposal_refuse(server, prep, ZK_SYSTEMERROR);
}

/*
 * The learner has chosen the id. Whoever proposes one that is there already tries to steal it. The
 * transaction has cxid 0, so it would not answer a request with another one.
 */
static void create_session(struct server *server, zab_link_t link,
			   const struct zab_request *request, struct prep_request *prep)
{
	struct jute_reader reader;
	int32_t timeout_ms;

	jute_reader_init(&reader, request->body.data, bytes_size(request->body),
			 bytes_size(request->body));
	timeout_ms = jute_read_int(&reader);
	if (reader.error)
		proposal_refuse(server, prep, ZK_MARSHALLINGERROR);
	else if (!is_session_id(server, request->session_id))
		proposal_refuse(server, prep, ZK_BADARGUMENTS);
	else if (session_find(&server->tracker, request->session_id))
		proposal_refuse(server, prep, ZK_SESSIONEXPIRED);
	else if (request->cxid != 0)
		proposal_refuse(server, prep, ZK_BADARGUMENTS);
	else if (!prep_has_memory_for_session(&server->role.proposer->prep))
		refuse_for_memory(server, request, prep);
	else
		proposal_create_session(server, request->session_id, timeout_ms, link);
}

static bool is_session_known(const struct server *server, session_id_t id)
{
	const struct session *session = session_find(&server->tracker, id);

	return session && !session->closing;
}

/* Java's leader asks nothing of a closeSession; but the session may be another's by now. */
static void close_session(struct server *server, zab_link_t link, struct prep_request *prep)
{
	struct session *session = session_find(&server->tracker, prep->session_id);
	bool is_made;

	if (!is_session_known(server, prep->session_id)) {
		proposal_refuse(server, prep, ZK_SESSIONEXPIRED);
	} else if (!session_claim(session, link)) {
		proposal_refuse(server, prep, ZK_SESSIONMOVED);
	} else {
		is_made = proposal_make(server, prep);
		ASSERT(is_made);
	}
}

static void take_write(struct server *server, struct prep_request *prep, bool has_ids)
{
	enum zk_code code = has_ids ? past_check_write(server, prep->opcode, prep->body, &prep->ids)
				    : ZK_MARSHALLINGERROR;

	if (code != ZK_OK)
		proposal_refuse(server, prep, code);
	else if (!proposal_make(server, prep))
		proposal_refuse(server, prep, ZK_MARSHALLINGERROR);
}

static void take_request(struct server *server, zab_link_t link, const struct zab_request *request,
			 const struct auth_ids *ids)
{
	struct prep_request prep = {
		.session_id = request->session_id,
		.owner = MUTATES(server, SERVER_MUTATION_OLD_OWNER_WRITES) ? SESSION_OWNER_NONE
									   : link,
		.cxid = request->cxid,
		.opcode = request->opcode,
		.body = request->body,
		.ids = ids ? *ids : AUTH_IDS_NONE,
	};

	switch (request->opcode) {
	case ZK_OP_CREATE_SESSION:
		create_session(server, link, request, &prep);
		break;
	case ZK_OP_CLOSE_SESSION:
		close_session(server, link, &prep);
		break;
	case ZK_OP_SYNC:
		take_sync(server, link);
		break;
	case ZK_OP_CHECK:
		proposal_refuse(server, &prep, ZK_UNIMPLEMENTED);
		break;
	default: /* a read, or nothing that is known, is dropped, as Java has it */
		if (!zk_opcode_is_write(request->opcode))
			break;
		/* A client always has its address as an id, unless replica_link.c skipped them. */
		if (ids && ids->count == 0)
			limiting_report_forwarded(server, request, ids, LIMIT_FORWARDED_CREDENTIALS,
						  ZAB_AUTH_SIZE_MAX);
		take_write(server, &prep, ids != NULL);
	}
}

/*
 * The answer waits for what the session asked for before, so that its client finds that done,
 * and the learner doesn't take it for what the client asks for next (forward.h).
 */
static void take_revalidate(struct server *server, zab_link_t link,
			    const struct zab_session *session)
{
	const struct learner_wait answer = {
		.learner = link,
		.session_id = session->id,
		.is_valid = !local_find(server, session->id) &&
			    session_touch(&server->tracker, session->id, session->timeout_ms,
					  server->now_ms),
	};

	if (answer.is_valid)
		move_session(server, link, session->id);
	else
		(void)move_log_refusal(server, session->id); /* the answer waits in either case */
	answer_in_turn(server, &answer);
}

/* ---- what waits ---- */

static struct learner_backlog *find_learner(const struct server *server, zab_link_t link)
{
	struct map_entry *entry =
		map_find(&server->role.learners->backlogs, bytes_of(&link, sizeof(link)));

	return entry ? map_item(entry, struct learner_backlog, entry) : NULL;
}

static struct learner_backlog *find_or_add(struct server *server, zab_link_t link)
{
	struct learner_backlog *learner = find_learner(server, link);

	if (learner)
		return learner;
	learner = mem_zalloc(sizeof(*learner));
	learner->link = link;
	list_init(&learner->backlog);
	map_insert(&server->role.learners->backlogs, &learner->entry,
		   bytes_of(&learner->link, sizeof(learner->link)));
	return learner;
}

static void drop_first(struct learner_backlog *learner)
{
	struct backlog_request *waiting =
		list_item(list_first(&learner->backlog), struct backlog_request, link);

	learner->backlog_size -= waiting->size;
	list_remove(&waiting->link);
	free(waiting);
}

static void forget_learner(struct server *server, struct learner_backlog *learner)
{
	while (!list_is_empty(&learner->backlog))
		drop_first(learner);
	map_remove(&server->role.learners->backlogs, &learner->entry);
	free(learner);
}

static void *put(void *at, struct bytes bytes)
{
	if (bytes_size(bytes) > 0)
		memcpy(at, bytes.data, bytes_size(bytes));
	return (uint8_t *)at + bytes_size(bytes);
}

static struct backlog_request *copy_request(const struct zab_request *request,
					    const struct auth_ids *ids)
{
	size_t ids_size = ids ? bytes_size(ids->encoded) : 0;
	size_t size = sizeof(struct backlog_request) + bytes_size(request->body) + ids_size;
	struct backlog_request *waiting = mem_zalloc(size);
	void *ids_at = put(waiting->bytes, request->body);

	waiting->size = size;
	waiting->request = *request;
	waiting->request.body = bytes_of(waiting->bytes, bytes_size(request->body));
	waiting->has_ids = ids != NULL;
	if (ids) {
		waiting->ids.count = ids->count;
		waiting->ids.encoded = bytes_of(ids_at, ids_size);
		(void)put(ids_at, ids->encoded); /* the end of it */
	}
	return waiting;
}

static void postpone(struct server *server, zab_link_t link, struct backlog_request *waiting)
{
	const struct server_action close = {
		.type = SERVER_CLOSE_LEARNER,
		.link = link,
		.why = "too many of its requests are waiting",
	};
	struct learner_backlog *learner = find_or_add(server, link);

	learner->backlog_size += waiting->size;
	list_append(&learner->backlog, &waiting->link);
	if (learner->backlog_size <= BACKLOG_SIZE_MAX + BACKLOG_HEADERS_SIZE_MAX)
		return;
	forget_learner(server, learner);
	action_emit(server, &close);
}

static struct backlog_request *copy_header(const struct server *server,
					   const struct zab_request *request,
					   const struct auth_ids *ids)
{
	struct zab_request header = *request;
	struct backlog_request *waiting;

	/* The body of a createSession is one int. */
	if (bytes_size(header.body) > sizeof(int32_t))
		header.body = bytes_of(header.body.data, sizeof(int32_t));
	waiting = copy_request(&header, NULL);
	waiting->is_throttled =
		zk_opcode_is_write(request->opcode) && request->opcode != ZK_OP_CLOSE_SESSION;
	if (waiting->is_throttled)
		limiting_report_forwarded(server, request, ids, LIMIT_FORWARDED_REQUESTS,
					  BACKLOG_SIZE_MAX);
	return waiting;
}

/* The learner is forgotten with its last request. */
static void take_first(struct server *server, struct learner_backlog *learner)
{
	const struct backlog_request *waiting =
		list_item(list_first(&learner->backlog), struct backlog_request, link);
	struct prep_request prep = {.session_id = waiting->request.session_id,
				    .cxid = waiting->request.cxid};

	if (waiting->is_revalidate) {
		take_revalidate(server, learner->link, &waiting->session);
	} else if (waiting->is_throttled) {
		metrics_count(server->config.metrics, METRIC_THROTTLED_OPS, 1);
		proposal_refuse(server, &prep, ZK_THROTTLEDOP);
	} else {
		take_request(server, learner->link, &waiting->request,
			     waiting->has_ids ? &waiting->ids : NULL);
	}
	drop_first(learner);
	if (list_is_empty(&learner->backlog))
		forget_learner(server, learner);
}

bool learners_have_backlog(const struct server *server)
{
	return server->role.learners && server->role.learners->backlogs.count > 0;
}

void learners_take_backlogs(struct server *server)
{
	map_for_each (&server->role.learners->backlogs, at)
		if (queue_takes_writes(server))
			take_first(server, map_item(at, struct learner_backlog, entry));
}

void learners_take_request(struct server *server, zab_link_t link,
			   const struct zab_request *request, const struct auth_ids *ids)
{
	struct learner_backlog *learner = find_learner(server, link);

	if (MUTATES(server, SERVER_MUTATION_FORWARD_REORDERS) && server->intake.is_open &&
	    !learner && request->opcode == ZK_OP_SET_DATA) {
		postpone(server, link, copy_request(request, ids));
		return;
	}
	if (MUTATES(server, SERVER_MUTATION_FORWARD_REORDERS) && server->intake.is_open &&
	    learner) {
		take_request(server, link, request, ids);
		learners_take_backlogs(server);
		return;
	}
	if (queue_takes_writes(server) && !learner) {
		take_request(server, link, request, ids);
		return;
	}
	postpone(server, link,
		 learner && learner->backlog_size > BACKLOG_SIZE_MAX
			 ? copy_header(server, request, ids)
			 : copy_request(request, ids));
}

/* ---- sessions ---- */

/*
 * A REVALIDATE must not overtake the REQUESTs of the backlog. It would give the session back to
 * their link, and let a write pass that another server has reported as not applied. A move that is
 * logged also waits until transactions may be made.
 */
void learners_revalidate(struct server *server, zab_link_t link, const struct zab_session *session)
{
	struct backlog_request *waiting;

	if (!find_learner(server, link) && (server->intake.is_open || !server->terms.can_hold)) {
		take_revalidate(server, link, session);
		return;
	}
	/* The client is back now, however long its answer waits. The answer says if it is too late.
	 */
	(void)session_touch(&server->tracker, session->id, session->timeout_ms, server->now_ms);
	waiting = mem_zalloc(sizeof(*waiting));
	waiting->size = sizeof(*waiting);
	waiting->is_revalidate = true;
	waiting->session = *session;
	postpone(server, link, waiting);
}

/* The core has closed a member's old link before it takes a packet from the new one. */
void server_learner_is(struct server *server, zab_link_t link, int64_t sid)
{
	struct learners *learners = server->role.learners;

	if (server->role.kind != SERVER_LEADER || !server->terms.can_hold)
		return;
	for (size_t i = 0; i < learners->link_count; i++) {
		struct member_link *known = &learners->links[i];

		if (known->sid != sid)
			continue;
		if (known->link != link)
			session_replace_owner(&server->tracker, known->link, link);
		known->link = link;
		return;
	}
	if (learners->link_count < MEMBERS_MAX)
		learners->links[learners->link_count++] = (struct member_link){sid, link};
}

/* ---- the beginning and the end ---- */

void learners_begin_role(struct server *server)
{
	struct learners *learners = mem_zalloc(sizeof(*learners));

	map_init_for_ids(&learners->backlogs);
	list_init(&learners->waits);
	server->role.learners = learners;
}

void learners_forget(struct server *server, zab_link_t link)
{
	struct learner_backlog *learner = find_learner(server, link);

	if (learner)
		forget_learner(server, learner);
	list_for_each_safe (&server->role.learners->waits, at) {
		struct learner_wait *wait = list_item(at, struct learner_wait, link);

		if (wait->learner == link)
			forget_wait(wait);
	}
}

void learners_end_role(struct server *server)
{
	struct learners *learners = server->role.learners;

	map_for_each (&learners->backlogs, at)
		forget_learner(server, map_item(at, struct learner_backlog, entry));
	map_release(&learners->backlogs);
	list_for_each_safe (&learners->waits, at)
		forget_wait(list_item(at, struct learner_wait, link));
	free(learners);
}
