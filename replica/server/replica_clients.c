/* Connections of clients: they come and stay while a replica looks for a leader, too. */
#include <stdlib.h>

#include "replica/server/replica_impl.h"
#include "src/base/assert.h"
#include "src/base/mem.h"

static struct replica_client *find(const struct replica *replica, connection_id_t id)
{
	struct map_entry *entry;

	if (replica->sender && replica->sender->id == id)
		return replica->sender;
	entry = map_find(&replica->clients, bytes_of(&id, sizeof(id)));
	return entry ? map_item(entry, struct replica_client, by_id) : NULL;
}

void replica_client_opened(struct replica *replica, connection_id_t connection, const char *address)
{
	struct replica_client *client = mem_zalloc(sizeof(*client));

	client->id = connection;
	client->address = mem_strdup(address);
	client->state = CLIENT_WAITING;
	list_init(&client->waiting);
	list_append(&replica->waiting, &client->waiting);
	map_insert(&replica->clients, &client->by_id, bytes_of(&client->id, sizeof(client->id)));
	if (replica_is_serving(replica))
		(void)replica_serve_client(replica); /* nobody else waits */
}

static void serve(struct replica *replica, struct replica_client *client)
{
	list_remove(&client->waiting);
	client->state = CLIENT_SERVED;
	client->is_known = true;
	server_connection_opened(replica->server, client->id, client->address);
	if (client->subject)
		server_connection_certified(replica->server, client->id, client->subject);
	if (client->has_user)
		server_connection_set_user(replica->server, client->id, client->uid);
	if (client->is_own)
		server_connection_is_own(replica->server, client->id);
}

bool replica_serve_client(struct replica *replica)
{
	struct list *first = list_first(&replica->waiting);

	if (first)
		serve(replica, list_item(first, struct replica_client, waiting));
	return first;
}

void replica_client_is_own(struct replica *replica, connection_id_t connection)
{
	struct replica_client *client = find(replica, connection);

	ASSERT(client);
	client->is_own = true;
	if (client->is_known)
		server_connection_is_own(replica->server, connection);
}

void replica_client_certified(struct replica *replica, connection_id_t connection,
			      const char *subject)
{
	struct replica_client *client = find(replica, connection);

	ASSERT(client && !client->subject);
	client->subject = mem_strdup(subject);
	if (client->is_known)
		server_connection_certified(replica->server, connection, subject);
}

void replica_client_set_user(struct replica *replica, connection_id_t connection, uint32_t uid)
{
	struct replica_client *client = find(replica, connection);

	ASSERT(client && !client->has_user);
	client->has_user = true;
	client->uid = uid;
	if (client->is_known)
		server_connection_set_user(replica->server, connection, uid);
}

bool replica_client_is_admitted(const struct replica *replica, connection_id_t connection)
{
	const char *schemes = replica->config.server.enforced_schemes;
	const struct replica_client *client = find(replica, connection);

	return !schemes || auth_names_have(schemes, bytes_of_text("ip")) ||
	       (client && client->subject && auth_names_have(schemes, bytes_of_text("x509")));
}

static void close_client(struct replica *replica, struct replica_client *client, const char *why)
{
	const struct replica_action close = {
		.type = REPLICA_CLIENT,
		.client = {.type = SERVER_CLOSE, .connection = client->id, .why = why},
	};

	list_remove(&client->waiting);
	client->state = CLIENT_CLOSED;
	replica_put(replica, &close);
}

static bool accepts_read_only(struct bytes frame)
{
	struct zk_connect_request request;
	struct jute_reader reader;

	jute_reader_init(&reader, frame.data, bytes_size(frame), bytes_size(frame));
	zk_connect_request_read(&reader, &request);
	return !reader.error && request.read_only;
}

void replica_client_frame(struct replica *replica, connection_id_t connection, struct bytes frame)
{
	struct replica_client *client = find(replica, connection);

	ASSERT(client);
	replica->sender = client;
	if (client->is_own && client->state == CLIENT_WAITING && accepts_read_only(frame) &&
	    replica_lets_own_mount_read(replica))
		serve(replica, client);
	if (client->is_known) {
		server_frame(replica->server, connection, frame);
	} else if (client->state == CLIENT_WAITING) {
		metrics_count(replica->config.server.metrics, METRIC_CLOSED_WITHOUT_SERVER, 1);
		close_client(replica, client, "this server is not serving");
	}
}

void replica_client_sasl_stepped(struct replica *replica, connection_id_t connection,
				 const struct server_sasl_step *step)
{
	struct replica_client *client = find(replica, connection);

	ASSERT(client);
	if (client->is_known)
		server_sasl_stepped(replica->server, connection, step);
}

void replica_client_past_answered(struct replica *replica, connection_id_t connection,
				  struct bytes replies)
{
	struct replica_client *client = find(replica, connection);

	if (client && client->is_known)
		server_past_answered(replica->server, connection, replies);
}

struct auth_ids replica_client_ids(const struct replica *replica, connection_id_t connection)
{
	const struct replica_client *client = find(replica, connection);

	return client && client->is_known ? server_connection_ids(replica->server, connection)
					  : AUTH_IDS_NONE;
}

size_t replica_frame_size_max(const struct replica *replica, connection_id_t connection)
{
	return replica->server ? server_frame_size_max(replica->server, connection)
			       : replica->config.server.jute_maxbuffer;
}

static void forget(struct replica *replica, struct replica_client *client)
{
	map_remove(&replica->clients, &client->by_id);
	replica->sender = NULL;
	list_remove(&client->waiting);
	free(client->address);
	free(client->subject);
	free(client);
}

void replica_client_closed(struct replica *replica, connection_id_t connection)
{
	struct replica_client *client = find(replica, connection);

	ASSERT(client);
	if (client->is_known)
		server_connection_closed(replica->server, connection);
	replica_count_outcome(replica, client, OUTCOME_OTHER);
	forget(replica, client);
}

void replica_note_client_closed(struct replica *replica, connection_id_t connection,
				enum failover_outcome outcome)
{
	struct replica_client *client = find(replica, connection);

	client->state = CLIENT_CLOSED;
	replica_count_outcome(replica, client, outcome);
}

void replica_close_clients(struct replica *replica)
{
	map_for_each (&replica->clients, at) {
		struct replica_client *client = map_item(at, struct replica_client, by_id);

		client->is_known = false;
		if (client->state == CLIENT_SERVED)
			close_client(replica, client,
				     "this server has stopped serving in its role");
	}
}

void replica_free_clients(struct replica *replica)
{
	map_for_each (&replica->clients, at)
		forget(replica, map_item(at, struct replica_client, by_id));
	map_release(&replica->clients);
}
