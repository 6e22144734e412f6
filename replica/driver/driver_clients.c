#include "replica/driver/driver_clients.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "replica/driver/driver_memory.h"
#include "replica/driver/driver_metrics.h"
#include "replica/driver/driver_past.h"
#include "replica/driver/driver_sasl.h"
#include "replica/driver/driver_store.h"
#include "replica/driver/driver_words.h"
#include "replica/store/data_dir.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/io/address.h"
#include "src/zk/client_servers.h"

enum {
	/* A client whose requests have taken this long waits for the next turn. */
	TURN_SHARE_MS = 4,
	REFUSED_LOG_INTERVAL_MS = 1000,
	/* Between tries to listen where the clients are to be. */
	MOVE_INTERVAL_MS = 2000,
	/* Names of ZK_SERVERS_MAX servers: no more than a client takes. */
	ADDRESSES_SIZE_MAX = 32 << 10,
};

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
		clients_check_output(&driver->ports->clients, client);
		limit_memory(driver);
	} else if (action->type == SERVER_CLOSE) {
		if (action->is_refusal)
			log_refused(driver, client->conn, action->why);
		else if (action->seen_zxid && !client->is_own)
			log_ahead(driver, client, action);
		close_client(driver, client, action->why);
	} else if (action->type == SERVER_PAST) {
		ask_past(driver, client, action->bytes);
	} else if (action->type == SERVER_SASL) {
		driver_step_sasl(driver, client, action->bytes);
	} else {
		clients_set_paused(&driver->ports->clients, client, action->type == SERVER_PAUSE);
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

/* The coarse clock is cheap enough to read for every frame. */
static void yield_if_due(struct driver *driver, connection_id_t id)
{
	struct driver_ports *ports = driver->ports;
	struct client_socket *client;
	struct timespec now;
	msec_t now_ms;

	(void)clock_gettime(CLOCK_MONOTONIC_COARSE, &now); /* Linux always has this clock */
	now_ms = (msec_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
	if (ports->reader != id) {
		ports->reader = id;
		ports->reader_ms = now_ms;
	} else if (now_ms - ports->reader_ms > TURN_SHARE_MS &&
		   (client = clients_find(&ports->clients, id))) {
		clients_yield(&ports->clients, client);
	}
}

void driver_update_clients(struct driver *driver)
{
	struct driver_ports *ports = driver->ports;
	struct client_socket *answered;

	clients_unclog(&ports->clients);
	ask_deferred(driver);
	if (ports->turn == driver->loop->turn_count)
		return;
	ports->turn = driver->loop->turn_count;
	ports->reader = 0;
	clients_end_yields(&ports->clients);
	if (list_is_empty(&ports->listings))
		return;
	answered = driver_continue_words(driver);
	if (answered)
		close_client(driver, answered, "its four-letter word was answered");
	driver_pump(driver);
}

bool driver_clients_have_work(const struct driver *driver)
{
	return !list_is_empty(&driver->ports->clients.yielded) || driver_words_have_work(driver);
}

static void on_progress(struct conn *conn, void *data)
{
	const struct client_socket *client = data;
	struct driver *driver = client->driver;
	connection_id_t id = client->id;

	if (driver_is_over(driver))
		return;
	driver_enter(driver);
	if (replica_server(driver->replica))
		server_connection_heard(replica_server(driver->replica), id);
}

static void on_input_kept(struct conn *conn, void *data)
{
	struct driver *driver = ((struct client_socket *)data)->driver;

	if (driver_is_over(driver) || !driver_memory_is_short(driver))
		return;
	driver_enter(driver);
	driver_pump(driver);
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
	driver->disk->request_count++;
	metrics_count(driver->metrics, METRIC_BYTES_RECEIVED, bytes_size(frame) + 4);
	replica_prefetch_frames(driver->replica, conn_unread(conn));
	replica_client_frame(driver->replica, id, frame);
	driver_pump(driver);
	yield_if_due(driver, id);
}

static void on_closed(struct conn *conn, int error, void *data)
{
	struct client_socket *client = data;
	struct driver *driver = client->driver;

	if (error == -EMSGSIZE)
		log_warn("client",
			 "%s: sent a frame of more than %d bytes (jute.maxbuffer); closed",
			 conn_peer(conn), driver->config->jute_maxbuffer_size);
	else if (error == -ENOBUFS)
		log_warn("client", "%s: did not read %d bytes of replies; closed", conn_peer(conn),
			 CLIENTS_OUTPUT_SIZE_MAX);
	else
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

/* The connection's TLS never got so far. */
static void on_refused(struct conn *conn, int error, void *data)
{
	const char *why = conn_refusal(conn, error);
	struct driver *driver = data;

	metrics_count(driver->metrics, METRIC_HANDSHAKES_FAILED, 1);
	metrics_count(driver->metrics, METRIC_HANDSHAKES_EXCEEDED, error == -EBUSY);
	log_closed("client", conn_peer(conn), why ? why : conn_end_reason(conn, error));
	if (why)
		log_refused(driver, conn, why);
}

static const struct conn_callbacks client_callbacks = {
	.on_frame = on_frame,
	.on_word = on_word,
	.on_refused = on_refused,
	.on_progress = on_progress,
	.on_input_kept = on_input_kept,
	.on_closed = on_closed,
};

/* The tree is no more open than the data directory, which these two users can read anyway. */
static const char *refuse_user(const struct driver *driver, const struct conn *conn, bool is_own)
{
	const struct config_mount *mount = &driver->config->mount;
	uid_t user;

	if (mount->is_public || (!mount->is_embedded && !is_own))
		return NULL;
	if (conn_peer_user(conn, &user) < 0)
		return "the user of this connection is unknown";
	if (user == 0 || user == geteuid())
		return NULL;
	return mount->is_embedded ? "this replica accepts only its own user and root; mount with "
				    "the option 'public' to accept all local users"
				  : "this port is for the node's own mount; use the client port";
}

/* For ACLs of scheme ip, the own mount has the same address on its port as on the client port. */
static void open_own_client(struct driver *driver, struct client_socket *client)
{
	char host[CONN_ADDRESS_SIZE] = "";

	if (driver->ports->listener && !address_is_any(driver->ports->client_host))
		listener_host(driver->ports->listener, host);
	if (!*host || strncmp(host, "127.", 4) == 0)
		(void)snprintf(host, sizeof(host), "%s", conn_peer_host(client->conn));
	replica_client_opened(driver->replica, client->id, host);
	replica_client_is_own(driver->replica, client->id);
	client->is_own = true;
	/* has_session can't see a hidden server. */
	if (!driver->config->mount.is_public)
		list_remove(&client->nascent);
}

static void on_accept(struct listener *listener, struct conn *conn, void *data)
{
	struct driver *driver = data;
	bool is_own = listener == driver->ports->mount_listener;
	const char *refusal = refuse_user(driver, conn, is_own);
	struct client_socket *client = NULL;
	struct error why;

	driver_enter(driver);
	if (!refusal)
		client = clients_add(&driver->ports->clients, conn, loop_now_ms(driver->loop),
				     msec_wall(), &why);
	if (!client) {
		metrics_count(driver->metrics, METRIC_CONNECTIONS_REJECTED, 1);
		log_refused(driver, conn, refusal ? refusal : why.text);
		log_closed("client", conn_peer(conn), refusal ? refusal : why.text);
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
	if (is_own)
		open_own_client(driver, client);
	else
		replica_client_opened(driver->replica, client->id, conn_peer_host(conn));
	if (conn_peer_subject(conn))
		replica_client_certified(driver->replica, client->id, conn_peer_subject(conn));
	driver_pump(driver);
}

static bool has_session(const struct driver *driver, const struct client_socket *client)
{
	struct server *server = replica_server(driver->replica);
	struct server_connection_stats stats;

	return server && server_get_connection_stats(server, client->id, &stats) &&
	       stats.session_id != 0;
}

/* zookeeper.nio.sessionlessCnxnTimeout: who connects and asks for no session may not stay. */
void driver_drop_sessionless(struct driver *driver)
{
	msec_t before_ms = loop_now_ms(driver->loop) - driver->config->sessionless_timeout_ms;
	struct client_socket *client;

	while ((client = clients_first_nascent(&driver->ports->clients)) &&
	       client->opened_ms <= before_ms) {
		list_remove(&client->nascent);
		if (has_session(driver, client))
			continue;
		close_client(driver, client, "it did not request a session in time");
		driver_pump(driver);
	}
}

/* ---- listening ---- */

/* NULL is, too. */
static bool is_any_address(const char *host)
{
	return !host || strcmp(host, "0.0.0.0") == 0 || strcmp(host, "::") == 0;
}

static char *make_address(const char *host, int port)
{
	if (is_any_address(host))
		host = "127.0.0.1";
	return mem_printf(strchr(host, ':') ? "[%s]:%d" : "%s:%d", host, port);
}

/* Where a mount with or without TLS reaches another server. Nothing is added if it can't. */
static void append_address(struct buf *text, const struct config *config,
			   const struct quorum_server *server)
{
	const char *host = server->client_host;
	int port = host ? server->client_port : config->client_port;

	if (config->mount.has_tls && config->secure_client_port >= 0) {
		host = NULL;
		port = config->secure_client_port;
	} else if (!config->mount.has_tls && config->client_port < 0) {
		return;
	}
	if (is_any_address(host))
		host = server->addresses[0].host;
	if (port > 0)
		buf_printf(text, strchr(host, ':') ? ",[%s]:%d" : ",%s:%d", host, port);
}

char *driver_addresses(const struct driver *driver)
{
	const struct driver_servers *servers = &driver->servers;
	const struct driver_ports *ports = driver->ports;
	size_t count = 1;
	struct buf text;
	char *addresses;

	buf_init(&text, ADDRESSES_SIZE_MAX);
	if (ports->mount_listener && (driver->config->mount.has_tls || !ports->listener))
		buf_printf(&text, "127.0.0.1:%d", listener_port(ports->mount_listener));
	else
		buf_append_text(&text, ports->address);
	for (size_t i = 0; i < servers->count; i++)
		if (&servers->servers[i] != driver->self && ++count <= ZK_SERVERS_MAX)
			append_address(&text, driver->config, &servers->servers[i]);
	addresses = bytes_dup(buf_bytes(&text));
	buf_release(&text);
	return addresses;
}

static struct conn_options client_options(const struct driver *driver, bool takes_tls,
					  bool takes_plain)
{
	return (struct conn_options){
		.frame_size_max = (size_t)driver->config->jute_maxbuffer_size,
		.output_size_max = CLIENTS_OUTPUT_SIZE_MAX,
		.callbacks = &client_callbacks,
		.tls = takes_tls ? driver->tls.clients : NULL,
		.takes_plain = takes_plain,
		.budget = &driver->memory->budget,
	};
}

void driver_log_ports(const struct driver *driver)
{
	const struct driver_ports *ports = driver->ports;
	struct listener *listener = driver->config->mount.is_embedded && ports->mount_listener
					    ? ports->mount_listener
					    : ports->listener;
	char *plain = listener ? listener_describe(listener) : NULL;
	char *secure = ports->secure_listener ? listener_describe(ports->secure_listener) : NULL;

	log_info("node", "serves clients %s%s%s%s%s; its last transaction is 0x%" PRIx64,
		 plain ? "at " : "", plain ? plain : "", plain && secure ? " and " : "",
		 secure ? "with TLS at " : "", secure ? secure : "",
		 (uint64_t)store_state(driver->store)->logged_zxid);
	free(secure);
	free(plain);
}

static int open_listener(struct driver *driver, const char *host, int port, bool is_secure,
			 struct listener **ret_listener, struct error *ret_error)
{
	const struct config *config = driver->config;
	int backlog = config->listen_backlog > 0 ? config->listen_backlog : SOMAXCONN;
	struct conn_options options =
		client_options(driver, is_secure || config->client_port_unification, !is_secure);
	int error = listener_open(driver->loop, host, (uint16_t)port, backlog, &options, on_accept,
				  driver, ret_listener);

	if (error < 0)
		return error_set(ret_error, error, "can't listen on %s port %d: %s",
				 host ? host : "any address,", port, strerror(-error));
	return 0;
}

/* What others on this machine find in dataDir. */
static int tell_address(struct driver *driver, const char *host, int port, struct error *ret_error)
{
	char *address = make_address(host, port);
	int error = data_dir_write_address(driver->data_path, address);

	if (error < 0) {
		free(address);
		return error_set(ret_error, error, "%s: can't be written to: %s", driver->data_path,
				 strerror(-error));
	}
	free(driver->ports->address);
	driver->ports->address = address;
	return 0;
}

/* In place of the listener that is there. */
static int listen_at(struct driver *driver, const char *host, int port, struct error *ret_error)
{
	struct listener *listener;
	char *copy;
	int error = open_listener(driver, host, port, false, &listener, ret_error);

	if (error < 0)
		return error;
	error = tell_address(driver, host, listener_port(listener), ret_error);
	if (error < 0) {
		listener_close(listener);
		return error;
	}
	copy = host ? mem_strdup(host) : NULL;
	listener_close(driver->ports->listener);
	free(driver->ports->client_host);
	driver->ports->listener = listener;
	driver->ports->client_host = copy;
	driver->ports->client_port = listener_port(listener);
	return 0;
}

static bool listens_at(const struct driver *driver, const char *host, int port)
{
	if (driver->ports->client_port != port)
		return false;
	if (is_any_address(host) || is_any_address(driver->ports->client_host))
		return is_any_address(host) && is_any_address(driver->ports->client_host);
	return strcmp(driver->ports->client_host, host) == 0;
}

/* A listener at all addresses of a port keeps every other one from it. */
static void give_port_up(struct driver *driver)
{
	listener_close(driver->ports->listener);
	driver->ports->listener = NULL;
}

void driver_move_clients(struct driver *driver, const char *host, int port)
{
	bool is_known = driver->ports->move_due_ms != 0;
	struct error why;

	driver->ports->move_due_ms = 0;
	if (listens_at(driver, host, port))
		return;
	if (driver->ports->client_port == port)
		give_port_up(driver);
	if (listen_at(driver, host, port, &why) == 0) {
		driver_log_ports(driver);
		return;
	}
	driver->ports->move_due_ms = loop_now_ms(driver->loop) + MOVE_INTERVAL_MS;
	if (!is_known)
		log_error("node",
			  "%s; the ensemble's configuration names that address; until it can be "
			  "used, clients are served at %s",
			  why.text, driver->ports->address);
	if (driver->ports->listener ||
	    listen_at(driver, driver->ports->client_host, driver->ports->client_port, &why) == 0)
		return;
	driver_fail(driver, "node", why.text);
}

void driver_move_clients_if_due(struct driver *driver)
{
	const struct quorum_server *self = driver->self;

	if (driver->ports->move_due_ms == 0 ||
	    loop_now_ms(driver->loop) < driver->ports->move_due_ms)
		return;
	if (self->client_host)
		driver_move_clients(driver, self->client_host, self->client_port);
	else
		driver->ports->move_due_ms = 0; /* by a newer configuration it is where it is */
}

static int listen_for_tls(struct driver *driver, struct error *ret_error)
{
	const char *host = driver->config->secure_client_port_address;
	int error = open_listener(driver, host, driver->config->secure_client_port, true,
				  &driver->ports->secure_listener, ret_error);

	if (error < 0)
		return error;
	driver->ports->secure_client_port = listener_port(driver->ports->secure_listener);
	if (driver->ports->listener)
		return 0;
	return tell_address(driver, host, driver->ports->secure_client_port, ret_error);
}

/* This is the only port of an embedded replica. */
static int listen_for_mount(struct driver *driver, struct error *ret_error)
{
	const struct config *config = driver->config;
	struct driver_ports *ports = driver->ports;
	struct conn_options options = client_options(driver, config->mount.has_tls, true);
	int error;

	if (config->mount.has_tls && config->secure_client_port < 0 &&
	    !config->client_port_unification)
		return error_set(ret_error, -EINVAL,
				 "%s: the mount option 'tls' needs secureClientPort or "
				 "client.portUnification",
				 config->file);
	error = listener_adopt(driver->loop, config->mount.fd, SOMAXCONN, &options, on_accept,
			       driver, &ports->mount_listener);
	if (error < 0)
		return error_set(ret_error, error, "can't listen on --mount-fd: %s",
				 strerror(-error));
	if (!config->mount.is_embedded)
		return 0;
	ports->client_port = listener_port(ports->mount_listener);
	return tell_address(driver, NULL, ports->client_port, ret_error);
}

int driver_listen(struct driver *driver, struct error *ret_error)
{
	const struct config *config = driver->config;
	int error = 0;

	driver->ports->client_port = driver->ports->secure_client_port = -1;
	if (config->mount.fd)
		error = listen_for_mount(driver, ret_error);
	if (error == 0 && config->client_port >= 0 && driver->ports->client_port < 0)
		error = listen_at(driver, config->client_port_address, config->client_port,
				  ret_error);
	if (error == 0 && config->secure_client_port >= 0)
		error = listen_for_tls(driver, ret_error);
	return error;
}

void driver_unlisten(struct driver *driver)
{
	listener_close(driver->ports->listener);
	listener_close(driver->ports->secure_listener);
	listener_close(driver->ports->mount_listener);
	driver->ports->mount_listener = NULL;
	driver->ports->listener = NULL;
	driver->ports->secure_listener = NULL;
	driver->ports->move_due_ms = 0;
}
