#ifndef SERVER_SERVER_IMPL_H
#define SERVER_SERVER_IMPL_H

#include "replica/server/audit.h"
#include "replica/server/author.h"
#include "replica/server/bucket.h"
#include "replica/server/connection.h"
#include "replica/server/last_listing.h"
#include "replica/server/mutation.h"
#include "replica/server/server.h"
#include "replica/tree/apply.h"
#include "replica/tree/prep.h"
#include "replica/tree/session.h"
#include "replica/tree/tree.h"
#include "replica/tree/txn.h"
#include "replica/tree/watch.h"
#include "src/base/list.h"
#include "src/base/map.h"

/*
 * What the parts of the server share:
 *
 *	server.c      life, events
 *	role.c        a role begins and ends
 *	hold.c        connections that survive an election
 *	lease.c       connections that end before their sessions can expire
 *	stats.c       what an operator sees
 *	action.c      the actions of an event
 *	establish.c   connect requests, sessions that begin
 *	intake.c      frames: what each is, and whether it waits
 *	authentication.c  who a connection is, and whether it may ask for anything
 *	proposal.c    writes that become transactions here
 *	forward.c     a learner's: writes, syncs and sessions that go to the leader
 *	learners.c    a leader's: what its learners send
 *	local.c       sessions that this server alone knows
 *	relay.c       a follower's: what its observers send goes on to the leader
 *	removal.c     containers and TTL znodes, which go in time
 *	commit.c      what is committed: applied, answered
 *	answer.c      the reply to a write
 *	recall_log.c  the last replies of all sessions, for clients that have lost them
 *	audit.c       a line for each write, also when its client has gone
 *	read.c        requests that the replica answers from its tree
 *	read_list.c   lists of children and descendants
 *	read_multi.c  multiRead
 *	read_estimate.c  how large their answers will be
 *	keeper.c      which of Keeper's extensions are offered
 *	past.c        requests about the past, which the driver answers
 *	watching.c    requests about watches, and the events
 *	reply.c       the bytes that go to a connection
 *	usage.c       who causes the load
 *
 * A frame goes intake -> read, or intake -> proposal -> (the log) -> commit, or intake ->
 * forward -> (the leader) -> commit, and ends in reply.
 */

/*
 * Writes wait while unapplied_size is beyond this. It keeps what clients cause on the links between
 * servers, and what a leader holds for one of our learners, far below the limits that end a link.
 */
enum { SERVER_UNAPPLIED_SIZE_MAX = 32 << 20 };

/* A transaction that was proposed and is not applied yet. */
struct proposal {
	struct list link;
	zxid_t zxid;
	struct blob *txn;
	size_t size;     /* It counts with this size in unapplied_size, which also bounds walks. */
	bool is_awaited; /* by a learner's sync */
};

/* A sync that was sent to the leader, or to a leader's core. SYNC names none: the oldest is meant.
 */
struct asked_sync {
	struct list link;
	struct queued *queued; /* NULL: its client is gone, or was an observer's */
	zab_link_t observer;   /* who is to have the answer; or NONE */
	size_t abandoned_size; /* The answer takes this much from server->unapplied_size. */
	bool is_barrier;       /* The held connections wait for it. */
};

struct sync_answer {
	bool is_barrier;
	struct connection *ready;
};

/* A session whose client was heard of since the last PING. */
struct touched {
	struct map_entry entry;
	session_id_t id;
	int32_t timeout_ms;
};

/* A learner whose REQUESTs are held back, of a leader. */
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

/* The check of containers and TTL znodes. */
struct removal {
	msec_t due_ms; /* for the next look */
	msec_t begun_ms;
	bool is_checking;
};

/* Where the client of a session is that has moved: at an observer, or here. */
struct relayed_session {
	struct map_entry entry;
	session_id_t id;
	session_owner_t owner;
};

/* An action, and what of its packet lies in server->packets until it is taken. */
struct step {
	struct server_action action;
	size_t packet_at;
	const struct connection *connection; /* of a SEND */
};

/* How many watchers an event has, for the metrics. */
struct watching_told {
	enum zk_event_type type;
	const void *path;
	uint64_t count;
};

enum hold_phase { HOLD_NONE, HOLD_LEADERLESS, HOLD_BARRIER_SENT, HOLD_BARRIER_KNOWN };

struct hold {
	enum hold_phase phase;
	zxid_t barrier_zxid; /* In HOLD_BARRIER_KNOWN, the hold ends when this one is applied. */
};

struct server {
	struct server_config config;
	enum server_role role;
	zxid_t epoch_zxid; /* all that is at or below it was applied when the role began */
	bool started;
	bool intake;
	bool is_applying; /* More commits are applied when the actions have been taken. */
	bool is_fenced;   /* server_set_fenced */
	struct server_terms terms;
	struct hold hold;
	struct zab_lease lease;
	struct heap leases; /* The connections are ordered by the time of their next review. */
	size_t lapsed_count;
	msec_t now_ms;
	msec_t wall_ms;
	struct tree *tree;
	struct size_scan *sizes;
	struct watches watches;
	struct session_tracker tracker; /* of a learner: of local sessions alone */
	size_t local_session_count;
	struct prep prep;
	struct authors *authors; /* NULL unless it makes transactions and names their authors */
	struct apply apply;
	struct server_expiry *expiries; /* not taken yet */
	size_t expiry_count, expiry_capacity;
	struct map connections;    /* struct connection by id */
	struct map by_session;     /* and by session */
	struct list unestablished; /* in the order in which they were opened */
	struct list outgoing;      /* connections with bytes that an action names */
	struct heap
		silences; /* of a learner: connections by when to look whether they are silent */
	struct removal removal;     /* not of a learner */
	struct removal ttl_removal; /* the additional check of TTL znodes */
	struct list proposals;
	struct spool writes;     /* struct queued of writes that keep their bodies */
	struct spool in_process; /* other struct queued, and struct proposal */
	struct spool txns;       /* the proposals' blobs, which a history keeps for longer */
	struct list syncs;       /* struct queued that wait for their zxid, in its order */
	struct list asked_syncs; /* of a learner or a leader */
	/* Of a follower. */
	bool has_observers;
	struct list relayed; /* the REVALIDATEs that wait for their answers */
	struct map relayed_sessions;
	struct map touched;               /* of a learner: struct touched by session */
	uint64_t touch_round;             /* how often it was taken, and one more */
	struct map learners;              /* of a leader: struct learner_backlog by link */
	struct list learner_waits;        /* of a leader: by zxid */
	struct member_link *member_links; /* of a leader */
	size_t member_link_count, member_link_capacity;
	zxid_t proposed;
	zxid_t committed;
	zxid_t acl_zxid; /* of the last setACL that this server has applied */
	size_t outstanding;
	size_t past_count; /* These of them ask about the past, and do not count for any limit. */
	uint32_t outstanding_limit; /* this server's part */
	size_t large_size;          /* of the large requests among them */
	size_t connections_size;    /* The connections hold this memory, without their watches. */
	size_t output_size;         /* The large outputs of this event take this memory. */
	struct list stalled; /* connections with requests that wait until fewer are in process */
	/* It is the size of the proposals; on a learner, of the requests that were forwarded. */
	size_t unapplied_size;
	size_t abandoned_size; /* This part of it is of closed connections (sync_reclaim). */
	struct list writers;   /* These connections wait with a write (PAUSE_INTAKE). */
	struct bucket bucket;  /* of connect requests */
	uint64_t digest_mismatches;
	zxid_t digest_mismatch_zxid;
	uint64_t unfit_count;
	struct last_listing last_listing;
	struct buf txn;     /* the one that is being made */
	struct buf packets; /* data and ids of the packets that the steps name */
	struct step *steps;
	size_t step_count;
	size_t step_at;
	size_t piece_at; /* So many pieces of the SEND at step_at were taken. */
	size_t step_capacity;
	struct server_stats stats;
	struct watching_told told; /* by the event that is just being told */
	struct connection *sender; /* It sent the last frame, which saves look-ups; or NULL. */
#ifdef WITH_MUTATIONS
	enum server_mutation mutation;
#endif
};

/* Bring connections_size up to date after the connection's requests or ids have changed. */
static inline void server_charge(struct server *server, struct connection *connection)
{
	size_t size = connection->queued_size + connection->backlog_size +
		      connection->auth.encoded.capacity + connection->sasl_token.capacity;

	server->connections_size += size - connection->charged_size;
	connection->charged_size = size;
}

static inline bool role_makes_transactions(const struct server *server)
{
	return server->role == SERVER_STANDALONE || server->role == SERVER_LEADER;
}

/* Return server_applied. */
static inline zxid_t role_applied(const struct server *server)
{
	zxid_t zxid = tree_zxid(server->tree);

	return zxid > server->epoch_zxid ? zxid : server->epoch_zxid;
}

/* ---- action.c ---- */

/* The actions of the last event were performed: their bytes go. */
void action_begin_event(struct server *server);
void action_emit(struct server *server, const struct server_action *action);
/*
 * Emit an action with a packet, whose data is null; or what is appended to the buf that is
 * returned, and then action_packet_end, which copies the ids (NULL: none).
 */
struct buf *action_packet_begin(struct server *server, enum server_action_type type,
				zab_link_t link, enum zab_packet_type packet);
void action_packet_end(struct server *server, const struct auth_ids *ids);
/* The answer to a sync. */
void action_send_sync(struct server *server, zab_link_t link);
void action_send_output(struct server *server, struct connection *connection);
void action_cut_inserts(struct connection *connection, size_t at);
bool action_take(struct server *server, struct server_action *ret_action);

/* ---- role.c ---- */

void role_begin(struct server *server, enum server_role role, uint32_t epoch);
/* Tell the audit log that the unanswered writes of earlier roles will not be sent again. */
void role_begin_audit(struct server *server);
/* Forget everything of the role but the connections and the local sessions. */
void role_end(struct server *server);

/* ---- hold.c ---- */

void hold_note_applied(struct server *server);
void hold_note_barrier(struct server *server);

/* ---- lease.c ---- */

/* The connect request goes to the leader now. A welcome shows that a quorum has confirmed it. */
void lease_request(const struct server *server, struct connection *connection);
/* Set the time of the next review; or close the connection, and return false. */
bool lease_review(struct server *server, struct connection *connection);
void lease_touch(const struct server *server, struct connection *connection);
void lease_tick(struct server *server);
msec_t lease_next_tick_ms(const struct server *server);

/* ---- establish.c ---- */

/* Propose or forward the createSession of the connection's session. */
void establish_create_session(struct server *server, const struct connection *connection);
/* Whether that connect request begins a read-only session, which needs no transaction. */
bool establish_begins_reader(const struct server *server, const struct connection *connection,
			     struct bytes frame);
void establish_connect(struct server *server, struct connection *connection, struct bytes frame);
/* The createSession was applied, or (not is_valid) the leader refused it. */
void establish_finish(struct server *server, struct connection *connection, bool is_valid);
/* The leader knows the session, or not. */
void establish_revalidated(struct server *server, struct connection *connection, bool is_valid);
/* Welcome a connection that is REVALIDATING, if nothing is missing any more. */
bool establish_resume(struct server *server, struct connection *connection);

/* ---- intake.c ---- */

void intake_resume(struct server *server, struct connection *connection, enum pause_reason reason);
void intake_frame(struct server *server, struct connection *connection, struct bytes frame,
		  msec_t received_ms);
/* Answer what stands at the head of the queue and waits for nothing. */
void intake_drain(struct server *server, struct connection *connection);
/* Look at requests that waited until fewer, or smaller ones, are in process. */
void intake_unstall(struct server *server);

/* ---- authentication.c ---- */

/* False: the request is another's, and may be carried out. */
bool authentication_take(struct server *server, struct connection *connection,
			 const struct client_request *request);
/* What server_sasl_stepped says. */
void authentication_take_sasl_step(struct server *server, struct connection *connection,
				   const struct server_sasl_step *step);
bool authentication_permits(const struct server *server, const struct connection *connection,
			    const struct zk_acls *acls, int32_t perms);

/* ---- proposal.c ---- */

/* Propose a write that is in its queue. It becomes QUEUED_COMMIT or QUEUED_FAILED. */
void proposal_send_write(struct server *server, struct queued *queued,
			 const struct client_request *request);
/* The transaction of a request, with the next zxid. False: it makes none, as it does not decode. */
bool proposal_make(struct server *server, struct prep_request *request);
/* An error transaction for one who waits for a transaction. */
void proposal_refuse(struct server *server, struct prep_request *request, enum zk_code code);
void proposal_create_session(struct server *server, session_id_t session_id, int32_t timeout_ms,
			     session_owner_t owner);
/* Without a request of the client: the session expired, or is none. */
void proposal_close_session(struct server *server, session_id_t session_id);
/* The delete of a container or TTL znode whose time is over. False: it isn't. */
bool proposal_remove(struct server *server, const struct znode *znode);
void proposal_forget_all(struct server *server);
void proposal_forget(struct server *server, struct proposal *proposal);

/* ---- removal.c ---- */

void removal_start(struct server *server);
void removal_tick(struct server *server);

/* ---- forward.c ---- */

enum zk_code forward_write(struct server *server, struct connection *connection,
			   const struct client_request *request);
/* Send a request that is in its queue, unless its connection is held. */
void forward_send_write(struct server *server, struct queued *queued,
			const struct client_request *request);
/* The request counts in server->unapplied_size until it is answered. */
void forward_count_sent(struct server *server, struct queued *queued);
void forward_create_session(struct server *server, const struct connection *connection);
/* Is that the transaction of the forwarded request? */
bool forward_is_answer(const struct queued *queued, const struct txn_header *header);
/* Would a Java leader survive it? */
bool forward_is_harmless(const struct server *server, const struct zab_request *request,
			 const struct auth_ids *ids);
void forward_send(struct server *server, const struct zab_request *request,
		  const struct auth_ids *ids);
void forward_send_revalidate(struct server *server, const struct zab_session *session);
void forward_send_for(struct server *server, const struct connection *connection, int32_t xid,
		      int32_t opcode, struct bytes body);

/* ---- local.c ---- */

/* Whether new sessions are local. */
bool local_begins(const struct server *server);
/* The session if it is a local one; else NULL. */
struct session *local_find(const struct server *server, session_id_t id);
void local_begin(struct server *server, session_id_t id, int32_t timeout_ms);
/* The session has expired, or is closed by its client, whose connection ends. */
void local_end(struct server *server, session_id_t id);
/* A local session becomes everybody's, if that is allowed and the request, which is dealt with
 * next, needs it. */
bool local_upgrade(struct server *server, const struct connection *connection,
		   const struct client_request *request);

/* ---- relay.c ---- */

void relay_request(struct server *server, zab_link_t observer, const struct zab_request *request,
		   const struct auth_ids *ids);
void relay_revalidate(struct server *server, zab_link_t observer,
		      const struct zab_session *session);
/* False: no observer has asked for it. */
bool relay_revalidated(struct server *server, session_id_t session_id, bool is_valid);
/* The session's client has come here. */
void relay_take_session(struct server *server, session_id_t id);
/* The session is over. */
void relay_forget_session(struct server *server, session_id_t id);
void relay_forget(struct server *server, zab_link_t observer);
void relay_forget_all(struct server *server);

/* ---- learners.c ---- */

/* What server_learner_request, _revalidate and _closed say. */
void learners_take_request(struct server *server, zab_link_t link,
			   const struct zab_request *request, const struct auth_ids *ids);
void learners_revalidate(struct server *server, zab_link_t link, const struct zab_session *session);
void learners_forget(struct server *server, zab_link_t link);
/* Take the oldest held REQUEST of each learner, as long as writes may begin. */
void learners_take_backlogs(struct server *server);
/* Transactions that syncs wait for. */
size_t learners_pending_syncs(const struct server *server);
/* Send the answers that have waited for the commit of zxid. */
void learners_answer(struct server *server, zxid_t zxid);
void learners_forget_all(struct server *server);
bool learners_have_backlog(const struct server *server);

/* ---- commit.c ---- */

/* Apply what is committed, or a part of it: see is_applying. */
void commit_apply_proposals(struct server *server);
/* Apply the transaction, fire its watches, answer those that waited for it. */
void commit_apply(struct server *server, const struct txn *txn);

/* ---- read.c ---- */

/* The answer, behind everything before it. */
void read_execute(struct server *server, struct connection *connection,
		  const struct client_request *request);

/* ---- keeper.c ---- */

/* Return the features that work. They are the same throughout a server's life. */
zk_features_t keeper_features(const struct server *server);
/* Return whether the request needs no others. */
bool keeper_allows(const struct server *server, int32_t opcode, struct bytes body);
/* Return whether the request may be forwarded, whatever this server offers its own clients. */
bool keeper_leader_knows(const struct server *server, int32_t opcode, struct bytes body);
/* Only a connection with offered_features can pass the driver with more than jute.maxbuffer. */
bool keeper_is_oversized(const struct server *server, const struct connection *connection,
			 const struct client_request *request);

/* ---- past.c ---- */

/* Whether the path is one of the past, at or below /zookeeper/at. */
bool past_has_path(const struct server *server, struct bytes path);
bool past_is_asked(const struct server *server, const struct client_request *request);
void past_enqueue(struct server *server, struct connection *connection,
		  const struct client_request *request);
/* A request about the past is at the head of the queue. The driver may have it already. */
void past_dispatch(struct server *server, struct connection *connection);
/* The past is read-only, and only the super user erases it. ZK_OK for any other write. */
enum zk_code past_check_write(const struct server *server, int32_t opcode, struct bytes body,
			      const struct auth_ids *ids);
void past_answer(struct server *server, struct connection *connection, struct bytes replies);

/* ---- watching.c ---- */

enum zk_code watching_set_watches(struct server *server, struct connection *connection,
				  struct bytes body, bool has_persistent);
enum zk_code watching_add(struct server *server, struct connection *connection, struct bytes body);
enum zk_code watching_check(struct server *server, struct connection *connection,
			    struct bytes body);
enum zk_code watching_remove(struct server *server, struct connection *connection,
			     struct bytes body);
/* A read's watch. */
void watching_register(struct server *server, struct connection *connection,
		       enum watch_table_id table, struct bytes path);
/* The answer to ZK_UNREPORTED_PATH. */
zxid_t watching_unreported(const struct server *server, const struct connection *connection);
/* The transaction's last event was told. */
void watching_count_told(struct server *server);
/* apply_event_fn, data is the server. */
void watching_event(void *data, struct watcher *watcher, zxid_t zxid, enum zk_event_type type,
		    struct bytes path, const struct zk_acls *acls);

/* ---- usage.c ---- */

/* A request of one of this server's own clients, whether it succeeds or not. */
void usage_count_read(struct server *server, struct connection *connection,
		      const struct client_request *request, size_t reply_size);
void usage_count_write(struct server *server, struct connection *connection,
		       const struct client_request *request);
uint64_t usage_per_minute(const struct server *server, const struct connection *connection);
/* Append the report of src/zk/load.h, or return NOAUTH. The server must have metrics. */
enum zk_code usage_write_report(const struct server *server, const struct connection *connection,
				struct buf *out);
/* For the metrics of namespaces: a znode was read, and size is that of its data or names. */
void usage_note_read(const struct server *server, struct bytes path, size_t size);
void usage_note_applied(const struct server *server, const struct txn *txn);
/* server->txn holds the request's transaction. */
void usage_note_prepared(const struct server *server, const struct prep_request *request);

/* ---- limiting.c ---- */

/* Report that the connection has reached a limit whose value is max. request may be NULL. */
void limiting_report(const struct server *server, const struct connection *connection,
		     const struct client_request *request, enum limit limit, uint64_t max);
/* Report it, and close the connection. */
void limiting_close(struct server *server, struct connection *connection,
		    const struct client_request *request, enum limit limit, uint64_t max);
/* Report it for a client of another server. ids may be NULL. */
void limiting_report_forwarded(const struct server *server, const struct zab_request *request,
			       const struct auth_ids *ids, enum limit limit, uint64_t max);
/* Report server->prep.limit, for a client of any server. */
void limiting_report_prepared(const struct server *server, const struct prep_request *request);

/* ---- reply.c ---- */

/*
 * A frame begins; records are appended to the buf that is returned, then
 * reply_end. The header's zxid is the tree's but where reply_begin_at gives one.
 */
struct buf *reply_begin(struct server *server, struct connection *connection, int64_t xid,
			enum zk_code err);
struct buf *reply_begin_at(struct server *server, struct connection *connection, int64_t xid,
			   zxid_t zxid, enum zk_code err);
/* Without a reply header: the answer to a connect request. */
struct buf *reply_begin_bare(struct server *server, struct connection *connection);
/* Return whether the output is so long that more values should be inserted, and not copied. */
bool reply_is_long(const struct connection *connection);
/* Append the blob's bytes to the frame by a reference. */
void reply_insert(struct connection *connection, struct blob *blob);
/* Return false, and set the output's error, if the frame passes a limit. */
bool reply_fits(struct server *server, struct connection *connection);
/* Close a connection whose output or watches have passed their limit. */
void reply_refuse(struct server *server, struct connection *connection);
void reply_end(struct server *server, struct connection *connection);
/* The same of a watch's event. */
void reply_end_event(struct server *server, struct connection *connection);
/* Take back the frame that was begun. */
void reply_cancel(struct server *server, struct connection *connection);
/* A frame of the header alone. */
void reply_code(struct server *server, struct connection *connection, int64_t xid,
		enum zk_code err);
/* The request is answered now: count its latency. */
void reply_count(struct server *server, struct connection *connection,
		 const struct client_request *request);

/* ---- read_estimate.c ---- */

/* Estimate the bytes that the read would examine or answer, once the queued writes are applied. */
size_t read_estimate(const struct server *server, const struct connection *connection,
		     const struct client_request *request);

/* ---- connection.c ---- */

/* NULL if there is none. */
struct connection *connection_find(const struct server *server, connection_id_t id);
/* What is queued goes out, then the connection ends; its watches and requests are gone at once. */
void connection_close(struct server *server, struct connection *connection, const char *why);
void connection_pause(struct server *server, struct connection *connection,
		      enum pause_reason reason);
/* No two connections have one session. */
void connection_set_session(struct server *server, struct connection *connection,
			    session_id_t session_id);
struct connection *connection_of_session(const struct server *server, session_id_t session_id);
void connection_open(struct server *server, connection_id_t id, const char *address);
void connection_free(struct server *server, struct connection *connection);

/* ---- queue.c ---- */

/* A request is in process from here on ... */
struct queued *queue_add(struct server *server, struct connection *connection,
			 const struct client_request *request, bool keeps_body);
/* ... to here: it is answered, or nobody waits for that any more. */
void queue_remove(struct server *server, struct queued *queued);
/* May one more request be in process? */
bool queue_takes_requests(const struct server *server);
/* Return whether another write may begin. */
bool queue_takes_writes(const struct server *server);
size_t queue_large_size(const struct server *server, const struct client_request *request);
struct queued *queue_first(const struct connection *connection);
void queue_detach_sync(struct queued *queued);

/* ---- move.c ---- */

void move_log(struct server *server, session_id_t session_id);
/* The leader refuses to resume the session. Return whether the answer must wait for a commit. */
bool move_log_refusal(struct server *server, session_id_t session_id);
/* An error transaction was applied, which may be a move. */
void move_note_error(struct server *server, const struct txn *txn);

/* ---- sync.c ---- */

/* The sync waits for the leader's SYNC; on a leader, for that of its own core. */
bool sync_ask(struct server *server, struct connection *connection,
	      const struct client_request *request);
void sync_send(struct server *server, struct queued *queued, struct bytes body);
/* Send the sync whose answer sets barrier_zxid. */
void sync_send_barrier(struct server *server);
/* The oldest sync that was forwarded has its answer. False: there is none. */
bool sync_take_answer(struct server *server, struct sync_answer *ret_answer);
/*
 * Send a sync that is the first request of the connection's queue: when it is answered, all is
 * known that the session has asked for before.
 */
void sync_catch_up(struct server *server, struct connection *connection);
/* Find out when the leader has handled the requests of closed connections, if they are many. */
void sync_reclaim(struct server *server);
/* The request's answer goes to the observer. */
void sync_relay(struct server *server, zab_link_t observer, const struct zab_request *request,
		const struct auth_ids *ids);
void sync_forget_observer(struct server *server, zab_link_t observer);
void sync_forget_all(struct server *server);
bool sync_await(struct server *server, struct queued *queued, zxid_t zxid);
struct connection *sync_take_applied(struct server *server);

/* ---- touch.c ---- */

/* The client is there. False: its session is gone, or being closed. */
bool touch_session(struct server *server, struct connection *connection);
/* Renew the session as touch_session does, but without a new contact with its client. */
bool touch_renew(struct server *server, struct connection *connection);
/* The next PING tells that the session's client was heard of. */
void touch_report(struct server *server, session_id_t session_id, int32_t timeout_ms);
void touch_forget_all(struct server *server);

#endif
