#ifndef SERVER_SERVER_H
#define SERVER_SERVER_H

#include <stddef.h>
#include <stdint.h>

#include "replica/metrics/metrics.h"
#include "replica/quorum/packet.h"
#include "replica/server/bucket.h"
#include "replica/server/budget.h"
#include "replica/server/recall_log.h"
#include "replica/tree/auth.h"
#include "replica/tree/growth.h"
#include "replica/tree/prep.h"
#include "replica/tree/session.h"
#include "replica/tree/size_scan.h"
#include "replica/tree/tree.h"
#include "replica/tree/watch.h"
#include "replica/zab/zab.h"
#include "src/base/blob.h"
#include "src/base/buf.h"
#include "src/base/bytes.h"
#include "src/zk/ensemble.h"
#include "src/zk/keeper.h"
#include "src/zk/record.h"
#include "src/zk/shed.h"
#include "src/zk/zxid.h"

/*
 * The core of a replica towards its clients: what ZooKeeperServer and its
 * request processors do. It turns requests into transactions (or has its leader do that), is
 * told what is committed, applies that in zxid order, and answers.
 *
 * A server has one of these roles:
 *
 *	standalone	makes transactions, and commits what is logged
 *	leader		makes them for its own clients and for those of its learners, who send
 *			REQUESTs; owns the sessions of all, and expires them
 *	learner		sends each write to the leader as a REQUEST and answers it when the
 *			transaction comes back, known by session and cxid; reads are answered here
 *	read-only	is cut off from the quorum: for clients that said that they may read what
 *			is old, and in local sessions alone (ReadOnlyZooKeeperServer)
 *
 * It is a step function without clock or I/O. The driver reports events by the
 * functions below and after each takes all actions, in order:
 *
 *	server_frame(server, connection, frame);
 *	while (server_take_action(server, &action))
 *		perform(&action);
 *
 * Life cycle: server_new with a tree that everything committed so far was applied to
 * (tree/replay.h); server_start once; then events. Time comes from server_tick only: call it
 * at every turn of the loop, before the other events of that turn. At the end of a role, a
 * leader or a learner may hold its connections for the next one (hold.h). Otherwise it is freed:
 * its clients get no replies, and their requests are as lost as on a connection that breaks.
 *
 * Order that it guarantees to clients: replies of a connection are in the order
 * of its requests (auth excepted); a read sees the connection's own writes;
 * an event precedes every reply whose zxid is that of its transaction or later.
 *
 * A queued read is answered as soon as the write before it is applied, because the next transaction
 * may be the connection's own. Its answer therefore can't wait for the client to read. Instead, the
 * connection is paused while the queued reads are expected to produce much output, and an answer
 * refers to large values rather than copying them.
 *
 * Invariants:
 *  1. applied <= committed <= proposed; but on a learner, what lies between applied and
 *     proposed is in the queue of proposals, one zxid after the other
 *  2. a connection has at most one session, a session at most one connection
 *  3. a request waits in its connection's queue until everything before it is answered
 *  4. the session of a leader's own established connection has no other owner (R23: it is
 *     closed as soon as the session moves)
 */

/* A line of the audit log (audit.c), without its end. */
typedef void server_audit_fn(struct bytes line, bool is_failure, void *data);

struct server_config {
	uint8_t server_id;          /* the top byte of session ids: myid, or 1 for a standalone */
	int32_t tick_ms;            /* tickTime */
	int32_t timeout_min_ms;     /* minSessionTimeout */
	int32_t timeout_max_ms;     /* maxSessionTimeout */
	uint32_t jute_maxbuffer;    /* bytes of a frame; what the driver enforces, too */
	uint32_t outstanding_limit; /* globalOutstandingLimit, of an ensemble */
	int32_t sessionless_timeout_ms; /* zookeeper.nio.sessionlessCnxnTimeout */
	int32_t request_count_max;      /* in process, beyond which others wait; 0: none does */
	bool drops_stale_requests;   /* with its connection, one that waited for a session's timeout
				      */
	int32_t request_wait_max_ms; /* throttled_op_wait_time; 0: any */
	int32_t large_request_threshold; /* bytes above which a request is large; 0 or less: none is
					  */
	int32_t large_requests_size_max; /* of all large ones that are in process */
	int32_t multi_read_parts_max;    /* multiRead.maxOps; 0 or less: no limit */
	int64_t multi_read_size_max;     /* multiRead.maxResponseBytes; 0 or less: no limit */
	size_t output_size_max; /* One event may copy this much into the outputs of all connections.
				 */
	size_t memory_size_max; /* It is at most clientMemoryLimitMb, in bytes. */
	/* The memory budget sets these, and the two before them (budget.h). */
	size_t connections_size_max;
	size_t unapplied_size_max;
	size_t removal_size_max;
	struct ensemble_capacity capacity;
	struct bucket_config connects; /* connection_throttle_* */
	int32_t new_session_cost;      /* in tokens */
	int32_t resumed_session_cost;
	bool extended_types;    /* zookeeper.extendedTypesEnabled: TTL znodes */
	bool digest_enabled;    /* zookeeper.digest.enabled: transactions carry the tree digest */
	bool skip_acl;          /* zookeeper.skipACL */
	bool reconfig_enabled;  /* reconfigEnabled */
	bool local_sessions;    /* localSessionsEnabled; of no effect on a standalone */
	bool upgrades_sessions; /* localSessionsUpgradingEnabled */
	bool names_authors;     /* transactions get a trailer (author.h) */
	bool answers_past;      /* the driver performs SERVER_PAST */
	bool enforce_quota;     /* zookeeper.enforceQuota */
	zk_features_t disabled_features; /* disabledKeeperFeatures */
	/* Identities: who a client can prove to be, and who may do everything. */
	struct auth_rules auth;
	const char *enforced_schemes; /* enforce.auth.schemes: who is nobody by any of them may ask
					 for nothing; NULL: everybody may */
	struct prep_grants grants;
	/* Return the identity by which the other members know this one, or NULL. It may be NULL. */
	const char *(*get_member_identity)(void *ensemble_data);
	bool has_sasl;                       /* clients can authenticate by SASL: SERVER_SASL */
	bool keeps_sasl_failed;              /* zookeeper.allowSaslFailedClients */
	const char *const *sasl_super_users; /* zookeeper.superUser.*, NULL behind the last; or NULL
					      */
	/* Containers and TTL znodes (znode.container.*): how often all are looked at, how many go
	 * in a minute, and how long a container stays that never had a child; 0: until it is
	 * deleted. */
	int32_t removal_interval_ms;
	int32_t removals_per_minute;
	msec_t never_used_max_ms;
	int32_t ttl_interval_ms;          /* of an additional check of the TTL znodes; 0: none */
	prep_reconfigure_fn *reconfigure; /* a leader's; NULL: the members are fixed */
	void *reconfigure_data;
	/* For ZK_OP_ENSEMBLE and ZK_OP_HANDOVER; NULL: they are not implemented. */
	void (*get_ensemble)(void *data, struct ensemble_view *ret_view);
	/*
	 * Return how long the learners wait for a silent leader, or 0 if one of them does not
	 * accept large transactions (zab/large_txn.h). NULL counts as 0.
	 */
	msec_t (*large_txn_ms)(void *data);
	void *ensemble_data;
	struct recall_log *recall;      /* is given what is applied; NULL: recall is not offered */
	struct readers_memory *readers; /* NULL: it has no read leases (readers.h) */
	struct metrics *metrics;        /* what it counts; NULL: nothing */
	void (*log)(enum log_level level, const char *text, void *data); /* or NULL */
	void *log_data;
	bool traces;            /* The log also gets the level DEBUG. */
	server_audit_fn *audit; /* NULL: nobody keeps an audit log */
	void *audit_data;
	struct audit_log *audit_log;   /* The replica makes it of the two above; or it is NULL. */
	const char *audit_user;        /* whose process this is */
	session_id_t first_session_id; /* 0: made from server_id and the clock at server_start */
};

/* ZooKeeper's defaults. */
void server_config_init(struct server_config *config);

struct server;

enum server_role { SERVER_STANDALONE, SERVER_LEADER, SERVER_LEARNER, SERVER_READ_ONLY };

/* A connection is a number of the driver's choice, never used twice. */
typedef uint64_t connection_id_t;

/* The tree is borrowed: the server alone changes it until server_free. The config is copied;
 * texts that it names must live as long as the server. */
struct server *server_new(const struct server_config *config, struct tree *tree);
void server_free(struct server *server);
/* The same, but its watches join the list for watches_free_deferred. */
void server_free_into(struct server *server, struct list *deferred_watches);

/*
 * epoch is that of the leader, 0 for a standalone; the tree holds everything of earlier epochs,
 * and a leader's nothing of this one: its first transaction has counter 1. A leader gives every
 * session of the tree its whole timeout, and closes what is left of sessions that are gone.
 */
void server_start(struct server *server, enum server_role role, uint32_t epoch, msec_t now_ms,
		  msec_t wall_ms);
/* What server_stats.digest_mismatches begins with: those counted before there was a server. */
void server_set_digest_mismatches(struct server *server, uint64_t count);
uint64_t server_digest_mismatches(const struct server *server);
/*
 * How many voters share outstanding_limit: of more than two each takes what would be the whole if
 * one of them were gone (LeaderZooKeeperServer, FollowerZooKeeperServer). At first, and as an
 * observer or alone, a server has all of it.
 */
void server_set_voter_count(struct server *server, size_t count);

/*
 * Whether the requests of a session's old connection are refused once the session has moved here.
 * At first they are. Where they may not be, a recall never says "not applied".
 */
void server_set_fenced(struct server *server, bool is_fenced);

/* Change server_config.traces. */
void server_set_tracing(struct server *server, bool traces);

/* What a member's leader makes possible. At first a server has none of it. */
struct server_terms {
	bool has_leases;        /* Connections end before their sessions can expire (lease.h). */
	bool can_hold;          /* The moves of sessions are logged, and server_hold is allowed. */
	bool has_keeper_writes; /* The leader understands the writes of src/zk/keeper.h. */
};
/* Call it before server_start. */
void server_set_terms(struct server *server, struct server_terms terms);
/* Call it before each server_tick. It is not an event. */
void server_set_lease(struct server *server, struct zab_lease lease);
/* Expiries wait for the latest such time, each for at most delay_max_ms. It causes no action. */
void server_pause_expiries(struct server *server, msec_t until_ms, msec_t delay_max_ms);
/* Pings may overtake a request until it has waited for this long (ping.h). It causes no action. */
void server_set_patience(struct server *server, msec_t patience_ms);

/* Return the table that the server enforces, or NULL. It is valid until the next event. */
struct zk_grants *server_grants(const struct server *server);

/* Return the flags that a client would read now (src/zk/keeper.h). */
zk_features_t server_offered_features(const struct server *server);
/* Return a path of Keeper's that clients read and at which a real znode exists, or NULL. */
const char *server_hidden_keeper_path(const struct server *server);
/* Return the feature without which ClickHouse would not have reached the limit, or NULL. */
const char *server_feature_to_disable(const struct server *server, const struct limit_hit *hit);

/* ---- events: elections ---- */

/*
 * The role has ended. The server gets what it has missed by server_deliver, and no new connections
 * but those on which the own mount only reads.
 */
void server_hold(struct server *server);
/* No leader will give the clients of this hold time to move, so their leases must (lease.h). */
void server_shorten_leases(struct server *server);
/* A holding server tries another link, so its next report must have all of its sessions. */
void server_report_again(struct server *server);
/* The next role begins, as with server_start. A learner's log ends at proposed. */
void server_rejoin(struct server *server, enum server_role role, uint32_t epoch, zxid_t proposed);
/* Return whether no connection is held any more, and how many writes waited for that. */
bool server_has_released(const struct server *server, size_t *ret_write_count);

/* ---- events ---- */

/*
 * now_ms is monotonic, wall_ms is since 1970 and goes into transactions. Expires sessions,
 * closes connections that asked for none in time, or have been silent for their session's timeout,
 * and removes containers and TTL znodes.
 */
void server_tick(struct server *server, msec_t now_ms, msec_t wall_ms);

/* When server_tick has work at the latest, in the time of now_ms. */
msec_t server_next_tick_ms(const struct server *server);

/* address is the peer's IP address as text without port or zone: its id of scheme "ip". */
void server_connection_opened(struct server *server, connection_id_t connection,
			      const char *address);

/*
 * A new connection's certificate, which was found to be valid, is for subject
 * (auth_add_certificate). Not an event.
 */
void server_connection_certified(struct server *server, connection_id_t connection,
				 const char *subject);
/* Likewise for the local user that a new connection belongs to. */
void server_connection_set_user(struct server *server, connection_id_t connection, uint32_t uid);

/*
 * A new connection is that of the replica's own mount. If it accepts a read-only server, a member
 * in any role gives it a local session that can only read, also without localSessionsEnabled. Not
 * an event.
 */
void server_connection_is_own(struct server *server, connection_id_t connection);

/* The client has proved that it may erase (src/zk/erase.h). It may be gone. Not an event. */
void server_connection_allow_erase(struct server *server, connection_id_t connection);
bool server_connection_may_erase(const struct server *server, connection_id_t connection);

/* This is jute_maxbuffer, until the connection reads Keeper's flags. Not an event. */
size_t server_frame_size_max(const struct server *server, connection_id_t connection);
/* A whole frame without its length word, which the driver has checked against that size. */
void server_frame(struct server *server, connection_id_t connection, struct bytes frame);

/*
 * The next three functions help a driver to order its work, and are not events. The connection may
 * be unknown. input has frames with their length words, and the last one may be incomplete.
 */
enum { SERVER_LARGE_COST = 16 << 10, SERVER_INPUT_BYTE_COST = 8 };
/* Guess the work for the reads in input. The unit is the work for one byte of a reply. */
size_t server_reads_cost(const struct server *server, connection_id_t connection,
			 struct bytes input);
/*
 * One commit can release the queued reads of all connections. Return whether those are so large
 * that the first frame, another large read, should wait until server_has_requests is false.
 */
bool server_should_defer(const struct server *server, connection_id_t connection,
			 struct bytes input);
bool server_has_requests(const struct server *server, connection_id_t connection);

/*
 * The client is reading a long answer or waits for the server, so it counts as alive although its
 * pings are not read. The connection may be unknown. Not an event.
 */
void server_connection_heard(struct server *server, connection_id_t connection);

/* The connection ended: by its peer, an error, or a SERVER_CLOSE that has been performed. */
void server_connection_closed(struct server *server, connection_id_t connection);

struct server_asker {
	struct auth_ids ids;
	const char *address;
	bool is_local;
};

/*
 * The asker needs all permissions on the root, as Apache demands. The root is open by default, so
 * it must also be local, be the super user, or be named in that ACL. In a closed ensemble it must
 * be an administrator instead. Not an event.
 */
bool server_may_shed(const struct server *server, const struct server_asker *asker);
/* Close 0 to 100 percent of the connections whose clients can move (shed.h). */
struct zk_shed_result server_shed(struct server *server, int32_t percentage,
				  const struct server_asker *asker);

/* What the other side of a SASL exchange makes of a token. */
struct server_sasl_step {
	bool has_failed;
	struct bytes token; /* to send back, or null */
	struct bytes id;    /* who the client is, once that is shown; else null */
};

/* The answer to SERVER_SASL, if the connection has not ended. What it sends waits for that. */
void server_sasl_stepped(struct server *server, connection_id_t connection,
			 const struct server_sasl_step *step);

/*
 * The answer to SERVER_PAST, if the connection has not ended: an int code and a buffer with the
 * record, for each of the first requests. The others are asked for again.
 */
void server_past_answered(struct server *server, connection_id_t connection, struct bytes replies);

/*
 * Not on a learner: every proposal up to zxid is committed: apply and answer.
 * On a standalone that is what the log has on disk.
 */
void server_committed(struct server *server, zxid_t zxid);

/* Whether new transactions may be made. While not, writes wait, those of learners
 * included; reads go on. */
void server_set_intake(struct server *server, bool allowed);

/* ---- events of a leader: what learners send; of a follower: what its observers do, which goes on
 * to the leader ---- */

/*
 * A REQUEST that came by link: a write is proposed as if a client here had sent it, but that
 * what is refused makes an error transaction, whatever the reason, since the learner waits for
 * one; a sync becomes a SERVER_SYNC; anything else is dropped, as Java has it. ids are NULL where
 * the packet's authinfo is null.
 */
void server_learner_request(struct server *server, zab_link_t link,
			    const struct zab_request *request, const struct auth_ids *ids);
/* REVALIDATE: a client moved there. The answer is an action, once all that is proposed now is
 * committed. */
void server_learner_revalidate(struct server *server, zab_link_t link,
			       const struct zab_session *session);
/* A quorum has committed zxid, perhaps without this server. Return whether actions follow. */
bool server_quorum_committed(struct server *server, zxid_t zxid);
/* The table of a PING. 0, or -EBADMSG: the link is to be closed. Not an event: there is no action.
 */
int server_learner_touched(struct server *server, zab_link_t link, struct bytes table);
/* The learner may be cut off. Its clients get time to move to another member (lease.h). */
void server_learner_silent(struct server *server, zab_link_t link);
/* The link is that of the member sid, which keeps the sessions of its last one. Not an event. */
void server_learner_is(struct server *server, zab_link_t link, int64_t sid);
/* What it asked for and was not answered is forgotten, what it had proposed is not. */
void server_learner_closed(struct server *server, zab_link_t link);

/*
 * A READERS packet of the learner sid, or with ZAB_LINK_NONE of the leader. Return 0, or -EBADMSG:
 * the link is to be closed.
 */
int server_readers_note(struct server *server, zab_link_t link, int64_t sid, struct bytes data);

/* Call it once config.readers->is_ending is set. Return whether a lease has not ended yet. */
bool server_revoke_read_leases(struct server *server);

/* ---- events of a learner: what its leader sends ---- */

/* A committed transaction, the next one: apply it, answer who asked for it. It must decode. */
void server_deliver(struct server *server, zxid_t zxid, struct bytes txn);
/*
 * SYNC: the oldest sync that was sent is answered, once everything known to be proposed now is
 * applied. False: none was sent. On a leader this is the answer to its oldest SERVER_SYNC without a
 * link.
 */
bool server_synced(struct server *server);
/* The answer to a REVALIDATE. */
void server_revalidated(struct server *server, session_id_t session_id, bool is_valid);
/* Everything up to zxid was proposed (logged here, or about to be). Not an event. */
void server_note_proposed(struct server *server, zxid_t zxid);
/* Append the table for a PING: sessions whose clients were heard of since the last one. Not an
 * event. Return whether more of them remain, which did not fit. */
bool server_take_touched(struct server *server, struct buf *table);

/* ---- actions ---- */

enum server_action_type {
	/*
	 * Send bytes on connection, after those sent before. They are frames with their length
	 * words, and a large frame may take several actions. If blob is set, the bytes are that
	 * blob's, and the driver may take a reference instead of a copy.
	 */
	SERVER_SEND,
	/* Close connection once everything sent is out; read nothing more. */
	SERVER_CLOSE,
	/*
	 * Read nothing more from connection until SERVER_RESUME. Frames that were read already
	 * may still be given.
	 */
	SERVER_PAUSE,
	SERVER_RESUME,
	/* Give bytes, a token, to connection's SASL exchange, which begins with its first:
	 * server_sasl_stepped. */
	SERVER_SASL,
	/*
	 * Answer connection's requests about the past (src/zk/past.h): server_past_answered. bytes
	 * has an int opcode and a buffer with the record for each.
	 */
	SERVER_PAST,
	/* Propose txn (a standalone: append it to the log); server_committed when that is done. */
	SERVER_APPEND,
	/*
	 * Of a leader: have the core answer a sync (zab_sync) of the learner at link, or with
	 * ZAB_LINK_NONE one of a client here -> server_synced.
	 */
	SERVER_SYNC,
	/* Send packet to the learner at link: REVALIDATE's answer; a follower's SYNC; READERS. */
	SERVER_TO_LEARNER,
	/* Close link, and log why. No server_learner_closed follows. */
	SERVER_CLOSE_LEARNER,
	/* Send packet to the leader: REQUEST, REVALIDATE, READERS. */
	SERVER_TO_LEADER,
	/* Have the core ask for a handover to the server sid (zab_hand_over). */
	SERVER_HAND_OVER,
};

struct server_action {
	enum server_action_type type;
	connection_id_t connection;
	struct bytes bytes; /* SEND, SASL, PAST: valid until the next event */
	zxid_t zxid;        /* APPEND; CLOSE: the last that is applied here */
	zxid_t seen_zxid;   /* CLOSE: the client has seen this one, and was refused for it; or 0 */
	const char *why;    /* CLOSE, CLOSE_LEARNER: for the log */
	enum failover_outcome outcome; /* CLOSE: a failover counts the connection as this. */
	struct blob *txn;         /* APPEND: take a reference to keep it beyond the next event */
	struct blob *blob;        /* SEND: it holds the bytes, or is NULL */
	zab_link_t link;          /* SYNC, TO_LEARNER, CLOSE_LEARNER */
	int64_t sid;              /* HAND_OVER */
	struct zab_packet packet; /* TO_LEARNER, TO_LEADER: valid until the next event */
};

/* False when there is none left. Perform each action before taking the next. */
bool server_take_action(struct server *server, struct server_action *ret_action);

/* ---- what an operator sees ---- */

/* The last warning about a quota or a reconfig, once, or NULL. Valid until the next event. */
const char *server_take_warning(struct server *server);

/* For the log: how many connections were closed since the last call for lack of a renewal. */
size_t server_take_lapsed(struct server *server);

struct server_stats {
	uint64_t packets_received;
	uint64_t packets_sent;
	/* Bytes of replies; 0: there was none. */
	size_t response_size;
	size_t response_size_min;
	size_t response_size_max;
	/* Of answered requests, from arrival to reply. */
	msec_t latency_min_ms;
	msec_t latency_max_ms;
	uint64_t latency_sum_ms;
	uint64_t latency_count;
	uint64_t outstanding;           /* requests in process */
	int32_t connection_drop_chance; /* in millionths (bucket.h) */
	/* Of a leader: transactions that syncs of its learners wait for
	 * (Leader.getNumPendingSyncs). */
	size_t pending_sync_count;
	/* Transactions of others whose digest wasn't the tree's (zk_digest_mismatches_count), and
	   the last of them that was delivered (0: none was). */
	uint64_t digest_mismatches;
	zxid_t digest_mismatch_zxid;
	uint64_t unfit_count; /* those of this role that had no digest, but did not fit the tree */
	size_t connection_count;
	size_t session_count; /* without the local ones, which are the next */
	size_t local_session_count;
	size_t znode_count; /* as srvr shows it: the root counts twice */
	size_t ephemeral_count;
	size_t watch_count;
	uint64_t data_size;
	/* Applied. A new leader's is its epoch's beginning, a learner's the last transaction, as
	 * Apache's servers say it. */
	zxid_t zxid;
	zxid_t proposed; /* the last transaction made; on a learner, the last known */
};

void server_get_stats(const struct server *server, struct server_stats *ret_stats);
void server_reset_stats(struct server *server); /* srst */

struct server_connection_stats {
	connection_id_t connection;
	session_id_t session_id; /* 0 before it is established */
	int32_t timeout_ms;
	uint64_t outstanding;
	uint64_t packets_received;
	uint64_t packets_sent;
	int32_t last_opcode;
	int32_t last_xid;
	zxid_t last_zxid;
	msec_t opened_ms; /* in the time of now_ms, as is the next */
	msec_t last_reply_ms;
	msec_t last_latency_ms;
	msec_t latency_min_ms;
	msec_t latency_max_ms;
	uint64_t latency_sum_ms;
	uint64_t latency_count;
	size_t watch_count;
	uint64_t requests_per_minute; /* the rate of the last minute, without pings */
};

/* Who has caused the load of the last minute. The server must have metrics. */
void server_report_load(const struct server *server, struct zk_load_report *ret_report);
/* The search for the largest znodes. The server owns it, and the driver gives it time. */
struct size_scan *server_size_scan(const struct server *server);

/* False if there is no such connection. */
bool server_get_connection_stats(const struct server *server, connection_id_t connection,
				 struct server_connection_stats *ret_stats);
void server_reset_connection_stats(struct server *server); /* crst */

/* Return the memory of the requests, ids and watches of all connections, or of one. */
size_t server_memory_size(const struct server *server);
size_t server_connection_memory_size(const struct server *server, connection_id_t connection);
/* Return about how much all connections and local sessions take while they are idle. */
size_t server_connections_size(const struct server *server);
void server_config_limit_memory(struct server_config *config, const struct budget_plan *plan);
void server_limit_memory(struct server *server, const struct budget_plan *plan);
/* Only a leader or a standalone server refuses growth. */
struct growth_refusal server_get_refusal(const struct server *server);

/*
 * Up to which all is applied. An epoch without a transaction begins above the tree's zxid, and so
 * does what is known to be proposed in it.
 */
zxid_t server_applied(const struct server *server);
struct tree *server_tree(struct server *server); /* for write-out, and dump */
/* The session id that it would give next: a later server in the same process begins there. */
session_id_t server_next_session_id(const struct server *server);
const struct session_tracker *server_sessions(const struct server *server); /* for dump */
struct watches *server_watches(struct server *server); /* for counts and walks */
/* The session behind a watcher of server_watches. */
session_id_t server_watcher_session(const struct watcher *watcher);
connection_id_t server_watcher_connection(const struct watcher *watcher);
/* Who the client has shown itself to be; none if it is gone. Valid until the next event. */
struct auth_ids server_connection_ids(const struct server *server, connection_id_t connection);

/* Recompute every invariant; O(everything). */
void server_check(const struct server *server);

#endif
