#ifndef CLIENT_CLIENT_H
#define CLIENT_CLIENT_H

#include <stddef.h>
#include <stdint.h>

#include "src/io/loop.h"
#include "src/sasl/login.h"
#include "src/zk/client.h"
#include "src/zk/client_servers.h"

/*
 * The client session of zk/client.h, run over a loop: opens the connections
 * that it asks for, sends once a turn, ticks it. One struct client is one
 * session.
 *
 *	client = client_new(&loop, &servers, &options, &callbacks);
 *	zk_request_get_data(&request, path, false);
 *	err = client_submit(client, &request, on_reply, data, &id);
 *	...
 *	client_close(client);     ... on_state(ZK_CLIENT_CLOSED)
 *	client_free(client);
 *
 * Everything runs on the loop's thread. Nothing is connected before the loop
 * turns. The servers' names are kept resolved in the background, and their
 * last known addresses are used while DNS fails (io/resolver.h).
 */
struct client;

/* No reply of a zkfsd is larger. A larger one ends the connection. */
enum { CLIENT_REPLY_SIZE_MAX = 1 << 30 };

struct client_options {
	msec_t timeout_ms;     /* 0: ZK_CLIENT_TIMEOUT_DEFAULT_MS */
	size_t frame_size_max; /* jute.maxbuffer of the server; 0: as in struct zk_client_options */
	enum zk_onexpire onexpire;
	bool hard;
	bool awaits_readers;           /* as in zk/client.h */
	bool waits_for_long_replies;   /* see zk_client_receiving */
	bool begins_with_first;        /* of the servers, the first is tried before all others */
	bool takes_read_only;          /* as in zk/client.h */
	uint64_t seed;                 /* 0: one of its own, from the system */
	struct tls_context *tls;       /* NULL: without TLS; it must outlive the client */
	struct tls_context *first_tls; /* it replaces tls for the first server; or NULL */
	struct login *sasl;            /* who it is by SASL, or NULL; it must outlive the client */
	/* With sasl, and for GSSAPI alone: the servers' principal, zookeeper/_HOST if it is NULL.
	   _HOST is the name by which each server is connected to. */
	const char *server_principal;
};

/* The servers are copied. Callbacks as in zk/client.h, the same rules hold. */
struct client *client_new(struct loop *loop, const struct zk_servers *servers,
			  const struct client_options *options,
			  const struct zk_client_callbacks *callbacks);

/* Not from within a callback. Without client_close before, the session stays on the server. */
void client_free(struct client *client);

/*
 * zk_client_submit, zk_client_abandon, zk_client_forget_watches, zk_client_add_auth and
 * zk_client_close with the loop's time.
 */
int client_submit(struct client *client, struct zk_request *request, zk_client_on_reply *on_reply,
		  void *data, uint64_t *ret_id);
void client_abandon(struct client *client, uint64_t id);
void client_forget_watches(struct client *client, struct bytes path, int32_t type);
int client_add_auth(struct client *client, struct bytes scheme, struct bytes auth);
void client_keep_session(struct client *client);
void client_close(struct client *client);

/* zk_client_want_offer */
void client_want_offer(struct client *client);

/* zk_client_renew_lease */
void client_renew_lease(struct client *client);

/* zk_client_note_visible and zk_client_confirm */
void client_note_visible(struct client *client, zxid_t zxid);
void client_confirm(struct client *client);

/* zk_client_note_zxid */
void client_note_zxid(struct client *client, zxid_t zxid);

/*
 * Start a standby session, with the credentials of the client, which must have no server. Until
 * client_end_standby, or until the client has a server again, the standby answers the reads that
 * belong to no session, those that already wait included. It uses read-only servers, but none that
 * is behind what the client has seen. All other requests wait for the client.
 *
 * The caller must end the standby when the client is CONNECTED, AUTH_FAILED or CLOSED. Neither
 * function may be called from a callback of the standby, and this one from no callback.
 */
void client_begin_standby(struct client *client, const struct zk_servers *servers,
			  const struct client_options *options,
			  const struct zk_client_callbacks *callbacks);
/*
 * zk_client_stop_waiting, until client_end_standby. A standby that has no server waits for one for
 * patience_ms, or with 0 as its options say. Not for callbacks.
 */
void client_stop_waiting(struct client *client, msec_t patience_ms);
void client_release_reads(struct client *client); /* see zk_client_release_reads */
/* The reads go back to the client. Without a standby it does nothing. */
void client_end_standby(struct client *client);
/* A standby that answers only what is submitted to it, with any data. The caller frees it. */
struct client *client_new_standby(struct client *client, const struct zk_servers *servers,
				  const struct client_options *options,
				  const struct zk_client_callbacks *callbacks);
/* For queries; NULL if there is none. */
const struct client *client_standby(const struct client *client);

/* A new session at only one of the client's servers, with the client's credentials. */
struct client *client_new_at(const struct client *client, size_t server,
			     const struct client_options *options,
			     const struct zk_client_callbacks *callbacks);
/* The index of the server in use, or tried last. */
size_t client_server_index(const struct client *client);
/* zk_client_switch_server */
bool client_switch_server(struct client *client, size_t server);
/* zk_client_move_home */
void client_move_home(struct client *client);
/* Hold back the replies and events of the present connection, or release them. */
void client_hold_input(struct client *client, bool holds);

/* The first server has moved to this port of the same host. */
void client_set_first_port(struct client *client, uint16_t port);

/* For the queries of zk/client.h. */
const struct zk_client *client_session(const struct client *client);

const struct zk_servers *client_servers(const struct client *client);
/* "host:port" of the server in use, or tried last; what went wrong last ("" if nothing has). */
const char *client_server(const struct client *client);
const char *client_last_error(const struct client *client);
void client_forget_error(struct client *client);
/* For ZK_CLIENT_AUTH_FAILED: a sentence, if it was SASL that failed; else NULL. */
const char *client_sasl_error(const struct client *client);

/*
 * Where the connection goes, of all the addresses that the server's name may
 * have: conn_peer_host and conn_peer_port. "" and 0 while there is none.
 */
const char *client_peer_host(const struct client *client);
uint16_t client_peer_port(const struct client *client);
/* The connection itself, or NULL. It is valid until the loop turns. */
const struct conn *client_conn(const struct client *client);

#endif
