#include "replica/server/role.h"

#include <stdlib.h>

#include "replica/server/barrier.h"
#include "replica/server/learners.h"
#include "replica/server/proposal.h"
#include "replica/server/relay.h"
#include "replica/server/removal.h"
#include "replica/server/sync.h"
#include "replica/server/touch.h"
#include "replica/server/watching.h"
#include "src/base/assert.h"
#include "src/base/mem.h"

static void track_sessions(struct server *server)
{
	const struct tree_session *at = NULL;

	while ((at = tree_next_session(server->tree, at))) {
		struct session *session;

		if (!at->open)
			continue;
		session = session_track(&server->tracker, at->id, at->timeout_ms, server->now_ms);
		session->ephemeral_size = at->ephemeral_size;
	}
}

/* Ephemerals of no session, as a foreign snapshot can hold them, go by a transaction like any
 * other. */
static void close_orphans(struct server *server)
{
	const struct tree_session *at = NULL;

	while ((at = tree_next_session(server->tree, at)))
		if (!at->open)
			proposal_close_session(server, at->id);
}

static void begin_learner(struct server *server)
{
	struct learner_role *learner = mem_zalloc(sizeof(*learner));

	map_init_for_ids(&learner->touched);
	learner->touch_round = 1;
	heap_init(&learner->silences);
	server->role.learner = learner;
	relay_begin_role(server);
}

static void end_learner(struct server *server)
{
	struct learner_role *learner = server->role.learner;

	relay_end_role(server);
	touch_forget_all(server);
	map_release(&learner->touched);
	while (learner->silences.count > 0)
		heap_remove(&learner->silences, heap_first(&learner->silences));
	heap_release(&learner->silences);
	free(learner);
}

void role_begin(struct server *server, enum server_role role, uint32_t epoch)
{
	server->role = (struct role_state){.kind = role, .epoch_zxid = zxid_make(epoch, 0)};
	ASSERT(role != SERVER_LEADER || tree_zxid(server->tree) <= server->role.epoch_zxid);
	server->role.proposed = role_applied(server);
	list_init(&server->role.asked_syncs);
	list_init(&server->role.syncs);
	if (role == SERVER_LEARNER)
		begin_learner(server);
	if (role == SERVER_LEADER)
		learners_begin_role(server);
	if (role_makes_transactions(server)) {
		proposal_begin_role(server);
		removal_begin_role(server);
		track_sessions(server);
		proposal_store_grants(server);
		close_orphans(server);
	}
	barrier_begin_role(server);
}

void role_begin_audit(struct server *server)
{
	if (server->config.audit_log && server->role.kind != SERVER_READ_ONLY)
		audit_log_begin_epoch(server->config.audit_log, zxid_epoch(server->role.epoch_zxid),
				      server->now_ms + server->config.timeout_max_ms);
}

void role_end(struct server *server)
{
	ASSERT(list_is_empty(&server->role.syncs));
	sync_forget_all(server);
	barrier_end_role(server);
	if (server->role.kind == SERVER_LEARNER)
		end_learner(server);
	if (server->role.kind == SERVER_LEADER)
		learners_end_role(server);
	if (role_makes_transactions(server)) {
		removal_end_role(server);
		proposal_end_role(server);
	}
	map_for_each (&server->tracker.sessions, at) {
		const struct session *session = map_item(at, struct session, entry);

		if (!session->is_local)
			session_forget(&server->tracker, session->id);
	}
}

void server_note_proposed(struct server *server, zxid_t zxid)
{
	ASSERT(server->role.kind == SERVER_LEARNER);
	if (zxid > server->role.proposed)
		server->role.proposed = zxid;
}

void server_set_terms(struct server *server, struct server_terms terms)
{
	ASSERT(!server->started);
	server->terms = terms;
}

void server_start(struct server *server, enum server_role role, uint32_t epoch, msec_t now_ms,
		  msec_t wall_ms)
{
	session_id_t first_id = server->config.first_session_id;

	ASSERT(!server->started);
	server->started = true;
	server->now_ms = now_ms;
	server->wall_ms = wall_ms;
	/* Java uses its monotonic clock, which starts again with the machine. */
	if (first_id == 0)
		first_id = session_first_id(server->config.server_id, wall_ms);
	session_tracker_init(&server->tracker, server->config.tick_ms, first_id);
	bucket_init(&server->bucket, &server->config.connects, now_ms, (uint64_t)first_id);
	apply_init(&server->apply, server->tree, &server->watches, watching_event, server);
	role_begin(server, role, epoch);
	role_begin_audit(server);
}
