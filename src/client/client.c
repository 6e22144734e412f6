#include "src/client/client.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#include "src/base/assert.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/io/conn.h"
#include "src/io/resolver.h"
#include "src/sasl/steps.h"
#include "src/zk/code.h"
#include "src/zk/opcode.h"

enum {
	/* Beyond it no more requests are handed to the connection: they wait in the session. */
	OUTPUT_PAUSE_SIZE = 1 << 20,
	/* The greeting of another protocol must not pass for the length of a huge reply. */
	FIRST_FRAME_SIZE_MAX = 64 << 20,
	/* Only a bound: the session itself gives up a try earlier. */
	CONNECT_TIMEOUT_MS = 600000,
	/* Each standby has request ids of its own: 2 to this power of them. */
	STANDBY_ID_BITS = 40,
};

struct client {
	struct loop *loop;
	struct loop_hook hook;
	uv_timer_t timer; /* to the session's deadline */
	struct zk_client *session;
	struct client *standby; /* NULL: none */
	uint64_t standby_count;
	bool must_close; /* client_close has left that to the next pump */
	struct zk_servers servers;
	struct resolver_watch names[ZK_SERVERS_MAX]; /* of those servers that have a name */
	size_t server_at;                            /* the one in use, or tried last */
	struct conn *conn;                           /* NULL: none */
	struct tls_context *tls;
	struct tls_context *first_tls;
	struct login *login;
	char *server_principal;
	struct steps *steps;  /* of SASL on this connection; NULL: none yet, or without it */
	bool sasl_has_failed; /* on this connection */
	bool waits_for_long_replies;
	size_t output_size_max;
	char *server;
	char *last_error;
	char *wait_error; /* what is wrong as long as conn waits for an address; or NULL */
};

static void note_error(struct client *client, const char *what)
{
	free(client->last_error);
	client->last_error = mem_printf("%s: %s", client->server, what);
}

/* ---- names ---- */

/* All names are kept resolved, as the next server may be needed when DNS is down. */
static void keep_names(struct client *client)
{
	for (size_t i = 0; i < client->servers.count; i++) {
		const char *host = client->servers.servers[i].host;

		if (!address_is_literal(host))
			resolver_keep(client->loop, &client->names[i], host, NULL, NULL);
	}
}

static char *explain_unresolved(const struct client *client, const char *why)
{
	return mem_printf("%s: the name can't be resolved: %s", client->server, why);
}

static void note_unresolved(struct client *client, const char *why)
{
	free(client->last_error);
	client->last_error = explain_unresolved(client, why);
}

/* If look-ups fail too, the server may have moved, so the message says both. */
static void note_network_error(struct client *client, int error)
{
	const char *lookup_error = NULL;
	char *text;

	if (!address_is_literal(client->servers.servers[client->server_at].host))
		lookup_error = resolver_result(&client->names[client->server_at])->error;
	if (!lookup_error) {
		note_error(client, strerror(-error));
		return;
	}
	text = mem_printf("%s at the last known address; the name can't be resolved: %s",
			  strerror(-error), lookup_error);
	note_error(client, text);
	free(text);
}

/* ---- SASL ---- */

static void sasl_failed(struct client *client, const char *what, const char *why)
{
	char *text = mem_printf("%s%s%s", what, *why ? ": " : "", why);

	note_error(client, text);
	free(text);
	client->sasl_has_failed = true;
	zk_client_sasl_failed(client->session, loop_now_ms(client->loop));
}

static void sasl_refused(struct client *client)
{
	sasl_failed(client, "the server refuses this client's SASL login", "");
}

static void on_step(enum exchange_outcome outcome, struct bytes answer, void *data)
{
	struct client *client = data;
	msec_t now_ms = loop_now_ms(client->loop);

	if (outcome == EXCHANGE_FAILED)
		sasl_failed(client, "this client can't authenticate by SASL",
			    steps_error(client->steps));
	else if (outcome == EXCHANGE_DONE && bytes_size(answer) == 0)
		zk_client_sasl_done(client->session, now_ms);
	else
		zk_client_sasl_answer(client->session, answer, outcome == EXCHANGE_DONE, now_ms);
}

static void authenticate(struct client *client, const struct zk_server *server,
			 const struct zk_client_action *action)
{
	if (action->code != ZK_OK) {
		sasl_refused(client);
		return;
	}
	if (!client->steps)
		client->steps = steps_new(client->loop, client->login, client->server_principal,
					  server->host, on_step, client);
	steps_take(client->steps, action->bytes);
}

static void end_sasl(struct client *client)
{
	steps_free(client->steps);
	client->steps = NULL;
}

/* ---- what happens on the connection ---- */

static void on_connected(struct conn *conn, void *data)
{
	struct client *client = data;

	zk_client_connected(client->session, loop_now_ms(client->loop));
}

static void on_frame(struct conn *conn, struct bytes frame, void *data)
{
	struct client *client = data;
	int error = zk_client_received(client->session, frame, loop_now_ms(client->loop));

	conn_raise_frame_size_max(conn, CLIENT_REPLY_SIZE_MAX);
	if (error == -EACCES)
		note_error(client, "the server requires an authentication scheme that this client "
				   "does not use (enforce.auth.schemes, SASL)");
	else if (error < 0)
		note_error(client, "the server's answer is not in the ZooKeeper protocol");
}

static void on_input_kept(struct conn *conn, void *data)
{
	struct client *client = data;

	if (client->waits_for_long_replies)
		zk_client_receiving(client->session, loop_now_ms(client->loop));
}

static void on_closed(struct conn *conn, int error, void *data)
{
	struct client *client = data;

	log_closed("session", client->server, conn_end_reason(conn, error));
	client->conn = NULL;
	end_sasl(client);
	/* With TLS, one read can bring both the refusal and the end of the connection. */
	if (zk_client_sasl_is_refused(client->session))
		sasl_refused(client);
	else if (conn_unresolved(conn))
		note_unresolved(client, conn_unresolved(conn));
	else if (conn_insecure(conn))
		note_error(client, conn_insecure(conn));
	else if (error == -ECONNRESET && zk_client_session_id(client->session) == 0)
		note_error(client, "the server closed the connection; its log may say why");
	else
		note_network_error(client, error);
	zk_client_disconnected(client->session, loop_now_ms(client->loop));
}

static const struct conn_callbacks conn_callbacks = {
	.on_connected = on_connected,
	.on_frame = on_frame,
	.on_input_kept = on_input_kept,
	.on_closed = on_closed,
};

/* ---- what the session wants ---- */

static void connect_to(struct client *client, size_t server_at)
{
	const struct zk_server *server = &client->servers.servers[server_at];
	const struct conn_options options = {
		.frame_size_max = FIRST_FRAME_SIZE_MAX,
		.output_size_max = client->output_size_max,
		.callbacks = &conn_callbacks,
		.tls = server_at == 0 ? client->first_tls : client->tls,
		.is_rationed = true,
	};

	ASSERT(!client->conn);
	client->sasl_has_failed = false;
	client->server_at = server_at;
	free(client->server);
	client->server = mem_printf(strchr(server->host, ':') ? "[%s]:%u" : "%s:%u", server->host,
				    server->port);
	client->conn = conn_connect(client->loop, server->host, server->port, CONNECT_TIMEOUT_MS,
				    &options, client);
	free(client->wait_error);
	client->wait_error = NULL;
	if (conn_unresolved(client->conn))
		client->wait_error = explain_unresolved(client, conn_unresolved(client->conn));
}

static void perform(struct client *client, const struct zk_client_action *action)
{
	switch (action->type) {
	case ZK_CLIENT_CONNECT:
		connect_to(client, action->server);
		return;
	case ZK_CLIENT_SEND:
		conn_write(client->conn, action->bytes);
		return;
	case ZK_CLIENT_AUTHENTICATE:
		authenticate(client, &client->servers.servers[action->server], action);
		return;
	case ZK_CLIENT_DISCONNECT:
		if (client->conn)
			log_closed("session", client->server, action->why);
		if (client->conn && conn_unresolved(client->conn))
			note_unresolved(client, conn_unresolved(client->conn));
		end_sasl(client);
		conn_close(client->conn);
		client->conn = NULL;
		return;
	}
}

/* A full output holds back requests, not the end of a connection that is stuck. */
static bool may_pull(const struct client *client)
{
	return zk_client_state(client->session) != ZK_CLIENT_CONNECTED ||
	       conn_output_size(client->conn) <= OUTPUT_PAUSE_SIZE;
}

/*
 * Nothing to do but to wake the loop: its hook pumps, and arms the timer for what is next. Until
 * then the timer stays armed, as a loop with nothing that could happen turns no more.
 */
static void on_timer(uv_timer_t *timer)
{
	int err = uv_timer_start(timer, on_timer, 1, 0);

	ASSERT(!err);
}

static void arm_timer(struct client *client, msec_t deadline_ms, msec_t now_ms)
{
	int err;

	if (deadline_ms == INT64_MAX) {
		(void)uv_timer_stop(&client->timer); /* always 0 */
		return;
	}
	err = uv_timer_start(&client->timer, on_timer,
			     deadline_ms > now_ms ? (uint64_t)(deadline_ms - now_ms) : 1, 0);
	ASSERT(!err);
}

/* Before the loop blocks: one pull for all that happened in this turn. */
static void pump(struct loop_hook *hook)
{
	struct client *client = list_item(hook, struct client, hook);
	msec_t now_ms = loop_now_ms(client->loop);
	struct zk_client_action action;

	if (client->must_close) {
		client->must_close = false;
		zk_client_close(client->session, now_ms);
	}
	if (zk_client_deadline(client->session) <= now_ms)
		zk_client_tick(client->session, now_ms);
	while (may_pull(client) && zk_client_next_action(client->session, now_ms, &action))
		perform(client, &action);
	arm_timer(client, zk_client_deadline(client->session), now_ms);
}

/* ---- life ---- */

static uint64_t random_seed(void)
{
	uint64_t seed;

	if (getrandom(&seed, sizeof(seed), 0) != sizeof(seed))
		return uv_hrtime(); /* only spreads clients over servers */
	return seed;
}

static void copy_servers(struct zk_servers *to, const struct zk_servers *from)
{
	*to = *from;
	for (size_t i = 0; i < from->count; i++)
		to->servers[i].host = mem_strdup(from->servers[i].host);
	to->chroot = mem_strdup(from->chroot);
}

/* standby_number is 0 for a client that is no standby. */
static struct client *make_client(struct loop *loop, const struct zk_servers *servers,
				  const struct client_options *options,
				  const struct zk_client_callbacks *callbacks,
				  uint64_t standby_number)
{
	struct client *client = mem_zalloc(sizeof(*client));
	struct zk_client_options session_options = {
		.server_count = servers->count,
		.timeout_ms =
			options->timeout_ms ? options->timeout_ms : ZK_CLIENT_TIMEOUT_DEFAULT_MS,
		.frame_size_max = options->frame_size_max,
		.seed = options->seed ? options->seed : random_seed(),
		.authenticates = options->sasl,
		.begins_with_first = options->begins_with_first,
		.takes_read_only = options->takes_read_only || standby_number > 0,
		.is_standby = standby_number > 0,
		.id_base = standby_number << STANDBY_ID_BITS,
		.onexpire = options->onexpire,
		.hard = options->hard,
		.awaits_readers = options->awaits_readers,
	};
	int err;

	client->loop = loop;
	client->waits_for_long_replies = options->waits_for_long_replies;
	client->tls = options->tls;
	client->first_tls = options->first_tls ? options->first_tls : options->tls;
	client->login = options->sasl;
	client->server_principal = mem_strdup(options->server_principal ? options->server_principal
									: "zookeeper/_HOST");
	client->server = mem_strdup("");
	client->last_error = mem_strdup("");
	copy_servers(&client->servers, servers);
	keep_names(client);
	client->session = zk_client_new(&session_options, callbacks, loop_now_ms(loop));
	/* Wherever pulling stops there is room for one more frame. */
	client->output_size_max = OUTPUT_PAUSE_SIZE +
				  2 * zk_client_frame_size_max(client->session) +
				  ZK_CLIENT_LEARNED_SIZE_MAX + 4096;
	err = uv_timer_init(&loop->uv, &client->timer);
	ASSERT(!err);
	client->timer.data = client;
	loop_hook_add(loop, &client->hook, pump);
	arm_timer(client, loop_now_ms(loop), loop_now_ms(loop));
	return client;
}

struct client *client_new(struct loop *loop, const struct zk_servers *servers,
			  const struct client_options *options,
			  const struct zk_client_callbacks *callbacks)
{
	return make_client(loop, servers, options, callbacks, 0);
}

void client_free(struct client *client)
{
	if (!client)
		return;
	client_free(client->standby);
	end_sasl(client);
	if (client->conn)
		log_closed("session", client->server, "the client is done");
	conn_close(client->conn);
	loop_hook_remove(&client->hook);
	zk_client_free(client->session);
	for (size_t i = 0; i < client->servers.count; i++)
		resolver_unwatch(&client->names[i]);
	zk_servers_release(&client->servers);
	free(client->server_principal);
	free(client->server);
	free(client->last_error);
	free(client->wait_error);
	uv_close((uv_handle_t *)&client->timer, loop_free_data);
}

/* ---- the standby ---- */

struct client *client_new_standby(struct client *client, const struct zk_servers *servers,
				  const struct client_options *options,
				  const struct zk_client_callbacks *callbacks)
{
	struct client *standby =
		make_client(client->loop, servers, options, callbacks, ++client->standby_count);

	zk_client_copy_auths(client->session, standby->session);
	/* A server that has never had a transaction would claim that the tree is empty. */
	zk_client_note_zxid(standby->session, 1);
	return standby;
}

void client_begin_standby(struct client *client, const struct zk_servers *servers,
			  const struct client_options *options,
			  const struct zk_client_callbacks *callbacks)
{
	struct zk_client *standby;

	ASSERT(!client->standby);
	client->standby = client_new_standby(client, servers, options, callbacks);
	standby = client->standby->session;
	zk_client_note_zxid(standby, zk_client_seen_zxid(client->session));
	zk_client_move_reads(client->session, standby);
}

void client_stop_waiting(struct client *client, msec_t patience_ms)
{
	ASSERT(client->standby);
	if (patience_ms > 0)
		zk_client_limit_patience(client->standby->session,
					 loop_now_ms(client->loop) + patience_ms);
	zk_client_stop_waiting(client->session);
}

void client_release_reads(struct client *client)
{
	zk_client_release_reads(client->session, loop_now_ms(client->loop));
}

void client_end_standby(struct client *client)
{
	if (!client->standby)
		return;
	zk_client_resume_waiting(client->session);
	zk_client_move_reads(client->standby->session, client->session);
	client_free(client->standby);
	client->standby = NULL;
}

const struct client *client_standby(const struct client *client)
{
	return client->standby;
}

/* ---- moves ---- */

struct client *client_new_at(const struct client *client, size_t server,
			     const struct client_options *options,
			     const struct zk_client_callbacks *callbacks)
{
	struct zk_servers one = client->servers;
	struct client *other;

	one.servers[0] = one.servers[server];
	one.count = 1;
	other = client_new(client->loop, &one, options, callbacks);
	if (server != 0)
		other->first_tls = other->tls;
	zk_client_copy_auths(client->session, other->session);
	return other;
}

size_t client_server_index(const struct client *client)
{
	return client->server_at;
}

bool client_switch_server(struct client *client, size_t server)
{
	return zk_client_switch_server(client->session, server, loop_now_ms(client->loop));
}

void client_move_home(struct client *client)
{
	zk_client_move_home(client->session);
}

void client_hold_input(struct client *client, bool holds)
{
	if (client->conn && holds)
		conn_pause(client->conn);
	else if (client->conn)
		conn_resume(client->conn);
}

/* ---- the session's operations, with the loop's time ---- */

int client_submit(struct client *client, struct zk_request *request, zk_client_on_reply *on_reply,
		  void *data, uint64_t *ret_id)
{
	if (client->standby && zk_request_is_movable(request))
		client = client->standby;
	return zk_client_submit(client->session, request, loop_now_ms(client->loop), on_reply, data,
				ret_id);
}

void client_abandon(struct client *client, uint64_t id)
{
	zk_client_abandon(client->session, id);
	if (client->standby)
		zk_client_abandon(client->standby->session, id);
}

void client_forget_watches(struct client *client, struct bytes path, int32_t type)
{
	zk_client_forget_watches(client->session, path, type);
}

int client_add_auth(struct client *client, struct bytes scheme, struct bytes auth)
{
	return zk_client_add_auth(client->session, scheme, auth);
}

void client_keep_session(struct client *client)
{
	zk_client_keep_session(client->session);
}

void client_close(struct client *client)
{
	/* CLOSED ends the standby, whose callback may be the caller. */
	client->must_close = client->standby != NULL;
	if (client->must_close)
		loop_again(client->loop);
	else
		zk_client_close(client->session, loop_now_ms(client->loop));
}

void client_want_offer(struct client *client)
{
	zk_client_want_offer(client->session);
}

void client_renew_lease(struct client *client)
{
	zk_client_renew_lease(client->session, loop_now_ms(client->loop));
}

void client_note_visible(struct client *client, zxid_t zxid)
{
	zk_client_note_visible(client->session, zxid);
}

void client_confirm(struct client *client)
{
	zk_client_confirm(client->session);
	loop_again(client->loop);
}

void client_note_zxid(struct client *client, zxid_t zxid)
{
	zk_client_note_zxid(client->session, zxid);
}

void client_set_first_port(struct client *client, uint16_t port)
{
	client->servers.servers[0].port = port;
}

const struct zk_client *client_session(const struct client *client)
{
	return client->session;
}

const struct zk_servers *client_servers(const struct client *client)
{
	return &client->servers;
}

const char *client_server(const struct client *client)
{
	return client->server;
}

const char *client_last_error(const struct client *client)
{
	/* A caller with a short deadline may ask before the first try is over. */
	if (!*client->last_error && client->conn && conn_unresolved(client->conn))
		return client->wait_error;
	return client->last_error;
}

void client_forget_error(struct client *client)
{
	client->last_error[0] = '\0';
}

const char *client_sasl_error(const struct client *client)
{
	return client->sasl_has_failed ? client->last_error : NULL;
}

const struct conn *client_conn(const struct client *client)
{
	return client->conn;
}

const char *client_peer_host(const struct client *client)
{
	return client->conn ? conn_peer_host(client->conn) : "";
}

uint16_t client_peer_port(const struct client *client)
{
	return client->conn ? conn_peer_port(client->conn) : 0;
}
