/* A server's role begins and ends. Connections, watches and local sessions can survive it. */
#include "replica/server/server_impl.h"
#include "src/base/assert.h"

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

void role_begin(struct server *server, enum server_role role, uint32_t epoch)
{
	const struct prep_config prep = {
		.jute_maxbuffer = server->config.jute_maxbuffer,
		.digest_enabled = server->config.digest_enabled,
		.skip_acl = server->config.skip_acl,
		.auth = server->config.auth,
		.reconfig_enabled = server->config.reconfig_enabled,
		.local_sessions = server->config.local_sessions && role == SERVER_LEADER,
		.server_id = server->config.server_id,
		.never_used_max_ms = server->config.never_used_max_ms,
		.enforce_quota = server->config.enforce_quota,
		.reconfigure = server->config.reconfigure,
		.reconfigure_data = server->config.reconfigure_data,
	};

	server->role = role;
	server->epoch_zxid = zxid_make(epoch, 0);
	ASSERT(role != SERVER_LEADER || tree_zxid(server->tree) <= server->epoch_zxid);
	server->proposed = role_applied(server);
	server->committed = server->proposed;
	prep_init(&server->prep, &prep, server->tree, &server->tracker);
	if (!role_makes_transactions(server))
		return;
	track_sessions(server);
	if (server->config.names_authors)
		server->authors = authors_new(&server->config.auth);
	close_orphans(server);
	removal_start(server);
}

void role_begin_audit(struct server *server)
{
	if (server->config.audit_log && server->role != SERVER_READ_ONLY)
		audit_log_begin_epoch(server->config.audit_log, zxid_epoch(server->epoch_zxid),
				      server->now_ms + server->config.timeout_max_ms);
}

void role_end(struct server *server)
{
	proposal_forget_all(server);
	sync_forget_all(server);
	touch_forget_all(server);
	relay_forget_all(server);
	learners_forget_all(server);
	prep_release(&server->prep);
	authors_free(server->authors);
	server->authors = NULL;
	server->unapplied_size = server->abandoned_size = 0;
	map_for_each (&server->tracker.sessions, at) {
		const struct session *session = map_item(at, struct session, entry);

		if (!session->is_local)
			session_forget(&server->tracker, session->id);
	}
}

void server_note_proposed(struct server *server, zxid_t zxid)
{
	ASSERT(server->role == SERVER_LEARNER);
	if (zxid > server->proposed)
		server->proposed = zxid;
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
