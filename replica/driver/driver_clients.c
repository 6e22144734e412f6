#include "replica/driver/driver_clients.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "replica/driver/descriptors.h"
#include "replica/driver/driver_limits.h"
#include "replica/driver/driver_memory.h"
#include "replica/driver/driver_metrics.h"
#include "replica/driver/driver_past.h"
#include "replica/driver/driver_sasl.h"
#include "replica/driver/driver_store.h"
#include "replica/driver/driver_turn.h"
#include "replica/driver/driver_words.h"
#include "replica/driver/group_check.h"
#include "replica/http/http.h"
#include "replica/tree/request.h"
#include "src/base/log.h"
#include "src/base/number.h"
#include "src/io/address.h"
#include "src/io/peer_user.h"

enum { REFUSED_LOG_INTERVAL_MS = 1000 };

/* ---- ends ---- */

/* Close it after what was sent; the replica is told when its actions have been performed. */
static void close_client(struct driver *driver, struct client_socket *client, const char *why)
{
	log_closed("client", conn_peer(client->conn), why);
	conn_close_after_flush(client->conn);
	client->conn = NULL;
	list_append(&driver->ports->closing, &client->closing);
}

/*
 * A client that has seen more than this server tries again for ever, here and elsewhere. While the
 * server catches up with a leader this passes. That a server lost its data, or got older data, can
 * be told by these lines alone.
 */
static void log_ahead(struct driver *driver, const struct client_socket *client,
		      const struct server_action *action)
{
	char others[96] = "";
	uint64_t untold_count;

	if (!clients_notice_is_due(&driver->ports->clients.ahead, loop_now_ms(driver->loop),
				   &untold_count))
		return;
	if (untold_count > 0)
		(void)snprintf(others, sizeof(others),
			       "; %llu more were refused since the last such message",
			       (unsigned long long)untold_count);
	log_warn("client",
		 "%s: refused: it has seen zxid 0x%llx, and the last one here is 0x%llx: this "
		 "server is behind, or its data are older than the client's (see Restore in "
		 "zkfsd-operations(7))%s",
		 conn_peer(client->conn), (unsigned long long)action->seen_zxid,
		 (unsigned long long)action->zxid, others);
}

/* A flood of connections shall not be a flood of lines. */
static void log_refused(struct driver *driver, const struct conn *conn, const char *why)
{
	msec_t now_ms = loop_now_ms(driver->loop);

	if (driver->ports->refused_ms != 0 &&
	    now_ms - driver->ports->refused_ms < REFUSED_LOG_INTERVAL_MS)
		return;
	driver->ports->refused_ms = now_ms;
	log_warn("client", "%s: refused: %s", conn_peer(conn), why);
}

static void limit_memory(struct driver *driver)
{
	if (driver_memory_is_short(driver))
		driver_free_memory(driver, &driver->ports->clients, &driver->ports->closing);
}

/* The size of an answer about the past is unknown, so none is made for a clogged client. */
static void ask_past(struct driver *driver, struct client_socket *client, struct bytes batch)
{
	const struct server_action action = {
		.type = SERVER_PAST, .connection = client->id, .bytes = batch};

	ASSERT(!client->past_batch);
	if (client->clogged) {
		client->past_batch = blob_new(batch);
		list_append(&driver->ports->clients.deferred, &client->deferred);
	} else if (!driver_ask_past(driver, &action, client->conn)) {
		close_client(driver, client, "its request cannot be answered");
	}
}

static void ask_deferred(struct driver *driver)
{
	list_for_each_safe (&driver->ports->clients.deferred, at) {
		struct client_socket *client = list_item(at, struct client_socket, deferred);
		struct blob *batch = client->past_batch;

		if (client->clogged || !client->conn)
			continue;
		list_remove(at);
		client->past_batch = NULL;
		ask_past(driver, client, blob_bytes(batch));
		blob_unref(batch);
	}
	if (!list_is_empty(&driver->ports->closing))
		driver_pump(driver);
}

/* An action may still name a connection that is just ending. */
void driver_perform_client(struct driver *driver, const struct server_action *action)
{
	struct client_socket *client = clients_find(&driver->ports->clients, action->connection);

	if (!client || !client->conn)
		return;
	if (action->type == SERVER_SEND) {
		if (action->blob)
			conn_write_shared(client->conn, action->blob);
		else
			conn_write(client->conn, action->bytes);
		if (bytes_size(action->bytes) >= SERVER_LARGE_COST)
			client->output_moved_ms = loop_now_ms(driver->loop);
		if (clients_check_output(&driver->ports->clients, client))
			driver_report_client(driver, client, LIMIT_SLOW_READER,
					     CLIENTS_CLOGGED_SIZE);
		limit_memory(driver);
	} else if (action->type == SERVER_CLOSE) {
		if (action->seen_zxid && !client->is_own)
			log_ahead(driver, client, action);
		close_client(driver, client, action->why);
	} else if (action->type == SERVER_PAST) {
		ask_past(driver, client, action->bytes);
	} else if (action->type == SERVER_SASL) {
		driver_step_sasl(driver, client, action->bytes);
	} else {
		clients_set_paused(&driver->ports->clients, client, action->type == SERVER_PAUSE);
		driver_note_wait(client);
	}
}

bool driver_report_closed(struct driver *driver)
{
	struct client_socket *client;
	struct list *first;
	connection_id_t id;
	bool is_known;

	if (list_is_empty(&driver->ports->closing)) {
		driver->memory->freed_size = 0;
		limit_memory(driver);
	}
	first = list_first(&driver->ports->closing);
	if (!first)
		return false;
	client = list_item(first, struct client_socket, closing);
	id = client->id;
	metrics_count(driver->metrics, METRIC_CONNECTIONS_DROPPED, 1);
	is_known = !client->listing;
	driver_forget_word(client);
	driver_forget_past(driver, id);
	clients_remove(&driver->ports->clients, client);
	if (is_known)
		replica_client_closed(driver->replica, id);
	return true;
}

void driver_close_clients(struct driver *driver)
{
	struct client_socket *client;

	group_check_abandon(driver->ports->group_check);
	driver->ports->group_check = NULL;
	while ((client = clients_first(&driver->ports->clients))) {
		if (client->conn) {
			log_closed("client", conn_peer(client->conn), "this server is stopping");
			conn_flush(client->conn);
			conn_close(client->conn);
		}
		driver_forget_word(client);
		clients_remove(&driver->ports->clients, client);
	}
}

/*
 * ---- events ----
 *
 * driver_enter may end any client: at the end of a role, or of a session. So who
 * has called it looks whether the client is still there.
 */

void driver_update_clients(struct driver *driver)
{
	struct driver_ports *ports = driver->ports;
	struct client_socket *answered;

	clients_unclog(&ports->clients);
	ask_deferred(driver);
	if (ports->turn == driver->loop->turn_count)
		return;
	ports->turn = driver->loop->turn_count;
	driver_run_jobs(driver);
	if (list_is_empty(&ports->listings))
		return;
	answered = driver_continue_words(driver);
	if (answered)
		close_client(driver, answered, "its four-letter word was answered");
	driver_pump(driver);
}

static void on_progress(struct conn *conn, void *data)
{
	struct client_socket *client = data;

	client->output_moved_ms = loop_now_ms(client->driver->loop);
	driver_note_heard(client->driver, client->id);
}

static void on_input_kept(struct conn *conn, void *data)
{
	struct driver *driver = ((struct client_socket *)data)->driver;

	if (driver_is_over(driver) || !driver_memory_is_short(driver))
		return;
	driver_enter(driver);
	driver_pump(driver);
}

/* Replaces the loan from the HTTP ports, and returns its size. */
static size_t borrow(struct driver *driver, size_t wanted_count)
{
	size_t count = http_lend(driver->ports->lenders[0], wanted_count);

	return count + http_lend(driver->ports->lenders[1], wanted_count - count);
}

/*
 * The limit on open files and the number of members can change while the server runs. The loan
 * covers the open sockets and one more session.
 */
static struct descriptors update_budget(struct driver *driver)
{
	struct descriptors plan = descriptors_plan(driver->config, driver->servers.count);
	struct conn_pool *pool = &driver->ports->pool;
	int64_t missing = number_max((int64_t)pool->kept_count + 1 - (int64_t)plan.clients_max,
				     (int64_t)pool->count - (int64_t)plan.sockets_max);
	size_t loan = plan.is_short ? 0 : borrow(driver, (size_t)number_max(missing, 0));

	plan.sockets_max += loan;
	plan.clients_max += loan;
	plan.local_clients_max += loan;
	plan.own_clients_max += loan;
	pool->count_max = plan.sockets_max;
	return plan;
}

void driver_return_descriptors(struct driver *driver)
{
	(void)update_budget(driver); /* Nobody is being admitted. */
}

void driver_budget_descriptors(struct driver *driver)
{
	struct descriptors plan = update_budget(driver);

	if (plan.is_short)
		log_warn("node",
			 "the limit of %zu open files may be too low for this server's own files, "
			 "and allows only %zu clients; raise it (LimitNOFILE, ulimit -n)",
			 plan.limit, plan.clients_max);
}

/* Only its first frame distinguishes a client from a four-letter word, which is always answered. */
static bool admit(struct driver *driver, struct client_socket *client)
{
	struct descriptors plan = update_budget(driver);
	size_t count_max = plan.clients_max;

	if (client->is_own)
		count_max = plan.own_clients_max;
	else if (conn_is_local(client->conn))
		count_max = plan.local_clients_max;
	if (driver->ports->pool.kept_count < count_max) {
		client->is_admitted = true;
		conn_keep(client->conn);
		return true;
	}
	metrics_count(driver->metrics, METRIC_CONNECTIONS_REJECTED, 1);
	driver_report_client(driver, client, LIMIT_DESCRIPTORS, plan.clients_max);
	clients_note_refused(&driver->ports->clients, conn_peer_host(client->conn),
			     loop_now_ms(driver->loop));
	close_client(driver, client, "there are too many clients");
	driver_pump(driver);
	return false;
}

static void on_frame(struct conn *conn, struct bytes frame, void *data)
{
	struct client_socket *client = data;
	struct driver *driver = client->driver;
	connection_id_t id = client->id;

	if (driver->state != DRIVER_SERVING)
		return;
	driver_enter(driver);
	if (!clients_find(&driver->ports->clients, id))
		return;
	if (!client->is_admitted && !admit(driver, client))
		return;
	metrics_count(driver->metrics, METRIC_BYTES_RECEIVED, bytes_size(frame) + 4);
	replica_prefetch_frames(driver->replica, conn_unread(conn));
	replica_client_frame(driver->replica, id, frame);
	driver_pump(driver);
}

static size_t uncounted_size(struct bytes frame, void *data)
{
	struct client_socket *client = data;

	client->has_xid_64 =
		bytes_size(frame) == ZK_XID_64_COUNTED_SIZE && zk_connect_has_xid_64(frame);
	return client->has_xid_64 ? 1 : 0;
}

static void on_oversized(struct conn *conn, uint32_t size, struct bytes head, void *data)
{
	const struct client_socket *client = data;
	struct limit_hit hit = {
		.limit = LIMIT_REQUEST_SIZE,
		.max = (uint64_t)client->driver->config->jute_maxbuffer_size,
		.connection = client->id,
		.size = size,
	};
	struct zk_request_header header;
	struct jute_reader reader;

	if (!client->is_admitted) {
		driver_report_client(client->driver, client, LIMIT_FIRST_FRAME, 0);
		return;
	}
	if (client->driver->state == DRIVER_SERVING)
		hit.max = replica_frame_size_max(client->driver->replica, client->id);
	if (size <= hit.max) {
		conn_raise_frame_size_max(conn, size);
		return;
	}
	jute_reader_init(&reader, head.data, bytes_size(head), bytes_size(head));
	if (client->has_xid_64)
		(void)jute_read_int(&reader); /* the upper half */
	zk_request_header_read(&reader, &header);
	if (!reader.error) {
		hit.has_opcode = true;
		hit.opcode = header.opcode;
		hit.path =
			request_peek_path(header.opcode, bytes_of(reader.at, jute_left(&reader)));
	}
	metrics_report_limit(client->driver->metrics, &hit);
}

static void on_closed(struct conn *conn, int error, void *data)
{
	struct client_socket *client = data;
	struct driver *driver = client->driver;

	if (error == -EMFILE)
		driver_report_client(driver, client, LIMIT_IDLE_CONNECTIONS,
				     driver->ports->pool.count_max);
	else if (error == -ENOBUFS)
		driver_report_client(driver, client, LIMIT_UNREAD_REPLIES, CLIENTS_OUTPUT_SIZE_MAX);
	log_closed("client", conn_peer(conn), conn_end_reason(conn, error));
	client->conn = NULL;
	list_append(&driver->ports->closing, &client->closing);
	driver_enter(driver);
	driver_pump(driver);
}

static bool on_word(struct conn *conn, const char word[4], struct bytes rest, void *data)
{
	struct client_socket *client = data;
	struct driver *driver = client->driver;
	connection_id_t id = client->id;

	if (!fourletter_is_word(word))
		return false;
	driver_enter(driver);
	if (!clients_find(&driver->ports->clients, id))
		return true;
	if (driver_answer_word(driver, client, word, rest)) {
		close_client(driver, client, "its four-letter word was answered");
	} else {
		/* The answer may take longer than a connection without a session may stay. */
		list_remove(&client->nascent);
		clients_set_paused(&driver->ports->clients, client, true);
		replica_client_closed(driver->replica, id);
	}
	driver_pump(driver);
	return true;
}

/*
 * Refused clients reconnect without end, and their handshakes would take all of the loop's time.
 * Other addresses always get a handshake, since they may come for a four-letter word.
 */
static bool allows_handshake(struct conn *conn, void *data)
{
	struct driver *driver = data;
	size_t count_max = update_budget(driver).clients_max;

	if (driver->ports->pool.kept_count < count_max || conn_is_local(conn) ||
	    clients_allow_retry(&driver->ports->clients, conn_peer_host(conn), msec_monotonic(),
				driver->loop->handshakes.round))
		return true;
	metrics_count(driver->metrics, METRIC_CONNECTIONS_REJECTED, 1);
	driver_report_conn(driver, conn, LIMIT_DESCRIPTORS, count_max);
	return false;
}

/* The connection's TLS never got so far. */
static void on_refused(struct conn *conn, int error, void *data)
{
	const char *why = conn_refusal(conn, error);
	struct driver *driver = data;

	metrics_count(driver->metrics, METRIC_HANDSHAKES_FAILED,
		      error != -EUSERS && error != -EMFILE);
	metrics_count(driver->metrics, METRIC_HANDSHAKES_EXCEEDED, error == -EBUSY);
	log_closed("client", conn_peer(conn), why ? why : conn_end_reason(conn, error));
	if (error == -EMFILE)
		driver_report_conn(driver, conn, LIMIT_IDLE_CONNECTIONS,
				   driver->ports->pool.count_max);
	else if (error == -EBUSY)
		driver_report_conn(driver, conn, LIMIT_HANDSHAKES, CONN_HANDSHAKES_MAX);
	else if (error == -ETIMEDOUT && !conn_insecure(conn))
		driver_report_conn(driver, conn, LIMIT_HANDSHAKE_TIME, CONN_HANDSHAKE_TIMEOUT_MS);
	else if (why)
		log_refused(driver, conn, why);
}

static const struct conn_callbacks client_callbacks = {
	.on_frame = on_frame,
	.allows_frame = driver_allows_frame,
	.allows_slice = driver_allows_slice,
	.on_word = on_word,
	.uncounted_size = uncounted_size,
	.on_refused = on_refused,
	.allows_handshake = allows_handshake,
	.on_progress = on_progress,
	.on_input_kept = on_input_kept,
	.on_oversized = on_oversized,
	.on_closed = on_closed,
};

/*
 * Root and the server's user are always admitted, because they can read the data directory anyway.
 * *ret_candidate is set for another user, who is admitted if it is in clientGroup.
 */
static const char *refuse_user(const struct driver *driver, const struct conn *conn, bool is_own,
			       uid_t *ret_candidate)
{
	const struct config_mount *mount = &driver->config->mount;
	bool is_private = !mount->is_public && (mount->is_embedded || is_own);
	uid_t user;

	if (!is_private && !driver->config->client_group)
		return NULL;
	if (conn_peer_user(conn, &user) < 0)
		return is_private
			       ? "the user of this connection is unknown"
			       : "it is from no known user of this machine, and clientGroup is set";
	if (peer_user_is_owner(user))
		return NULL;
	if (!is_private) {
		*ret_candidate = user;
		return NULL;
	}
	return mount->is_embedded ? "this replica accepts only its own user and root; mount with "
				    "the option 'public' to accept all local users"
				  : "this port is for the node's own mount; use the client port";
}

static void on_group_checked(uid_t user, bool is_member, void *data);

static void check_group(struct driver *driver, uid_t user)
{
	if (!driver->ports->group_check)
		driver->ports->group_check = group_check_start(
			driver->loop, user, driver->config->client_gid, on_group_checked, driver);
}

static void refuse_outsider(struct driver *driver, struct client_socket *client)
{
	char why[256];

	(void)snprintf(why, sizeof(why), "user %u is not in the group %s (clientGroup)",
		       (unsigned)client->user, driver->config->client_group);
	metrics_count(driver->metrics, METRIC_CONNECTIONS_REJECTED, 1);
	log_refused(driver, client->conn, why);
	close_client(driver, client, why);
}

/* One answer settles all connections of that user. The oldest of the others is checked next. */
static void on_group_checked(uid_t user, bool is_member, void *data)
{
	struct driver *driver = data;

	driver->ports->group_check = NULL;
	driver_enter(driver);
	list_for_each (&driver->ports->clients.nascent, at) {
		struct client_socket *client = list_item(at, struct client_socket, nascent);

		if (!client->awaits_group_check || !client->conn)
			continue;
		if (client->user != user)
			check_group(driver, client->user);
		else if (is_member)
			clients_set_awaiting(client, false);
		else
			refuse_outsider(driver, client);
	}
	driver_pump(driver);
}

/* For ACLs of scheme ip, the own mount has the same address on its port as on the client port. */
static void open_own_client(struct driver *driver, struct client_socket *client)
{
	char host[CONN_ADDRESS_SIZE] = "";

	if (driver->ports->plain.listener && !address_is_any(driver->ports->plain.host))
		listener_host(driver->ports->plain.listener, host);
	if (!*host || strncmp(host, "127.", 4) == 0)
		(void)snprintf(host, sizeof(host), "%s", conn_peer_host(client->conn));
	replica_client_opened(driver->replica, client->id, host);
	replica_client_is_own(driver->replica, client->id);
	client->is_own = true;
	/* driver_session_of can't see a hidden server. */
	if (!driver->config->mount.is_public)
		list_remove(&client->nascent);
}

/* A UID means something only on one machine, and the lookup is too slow for an open server. */
static void identify_user(struct driver *driver, const struct client_socket *client)
{
	uid_t user;

	if (!config_is_ensemble(driver->config) && driver_is_closed(driver) &&
	    conn_is_local(client->conn) && conn_peer_user(client->conn, &user) == 0)
		replica_client_set_user(driver->replica, client->id, user);
}

void driver_accept_client(struct listener *listener, struct conn *conn, void *data)
{
	struct driver *driver = data;
	bool is_own = listener == driver->ports->mount_listener;
	uid_t candidate = 0;
	const char *refusal = refuse_user(driver, conn, is_own, &candidate);
	struct client_socket *client = NULL;
	struct limit_hit hit;

	driver_enter(driver);
	if (!refusal)
		client = clients_add(&driver->ports->clients, conn, loop_now_ms(driver->loop),
				     msec_wall(), &hit);
	if (!client) {
		metrics_count(driver->metrics, METRIC_CONNECTIONS_REJECTED, 1);
		if (refusal)
			log_refused(driver, conn, refusal);
		else
			driver_report_conn(driver, conn, hit.limit, hit.max);
		log_closed("client", conn_peer(conn),
			   refusal ? refusal : "there are too many connections");
		conn_close(conn);
		return;
	}
	client->driver = driver;
	if (!conn_has_tls(conn))
		metrics_count(driver->metrics,
			      strncmp(conn_peer_host(conn), "127.", 4) == 0 ? METRIC_PLAIN_LOCAL
									    : METRIC_PLAIN_REMOTE,
			      1);
	if (driver->config->client_keep_alive)
		conn_set_keep_alive(conn);
	conn_set_data(conn, client);
	if (candidate != 0) {
		client->user = candidate;
		clients_set_awaiting(client, true);
		check_group(driver, candidate);
	}
	if (is_own)
		open_own_client(driver, client);
	else
		replica_client_opened(driver->replica, client->id, conn_peer_host(conn));
	if (conn_peer_subject(conn))
		replica_client_certified(driver->replica, client->id, conn_peer_subject(conn));
	identify_user(driver, client);
	driver_pump(driver);
}

/* zookeeper.nio.sessionlessCnxnTimeout: who connects and asks for no session may not stay. */
void driver_drop_sessionless(struct driver *driver)
{
	msec_t before_ms = loop_now_ms(driver->loop) - driver->config->sessionless_timeout_ms;
	struct client_socket *client;

	while ((client = clients_first_nascent(&driver->ports->clients)) &&
	       client->opened_ms <= before_ms) {
		list_remove(&client->nascent);
		if (driver_session_of(driver, client->id) != 0)
			continue;
		driver_report_client(driver, client, LIMIT_SESSIONLESS_TIME,
				     (uint64_t)driver->config->sessionless_timeout_ms);
		close_client(driver, client, "it did not request a session in time");
		driver_pump(driver);
	}
}

void driver_close_plain_clients(struct driver *driver)
{
	list_for_each (&driver->ports->clients.all, at) {
		struct client_socket *client = list_item(at, struct client_socket, link);

		if (client->conn && !client->is_own && !conn_has_tls(client->conn))
			close_client(driver, client, "the plain port has closed");
	}
}

struct conn_options driver_client_options(const struct driver *driver, bool takes_tls,
					  bool takes_plain)
{
	return (struct conn_options){
		.frame_size_max = (size_t)driver->config->jute_maxbuffer_size,
		.output_size_max = CLIENTS_OUTPUT_SIZE_MAX,
		.callbacks = &client_callbacks,
		.tls = takes_tls ? driver->tls.clients : NULL,
		.takes_plain = takes_plain,
		.budget = &driver->memory->budget,
		.pool = &driver->ports->pool,
	};
}
