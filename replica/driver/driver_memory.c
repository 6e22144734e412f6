#include "replica/driver/driver_memory.h"

enum { STUCK_MS = 100, STUCK_WEIGHT = 4 };

static size_t size_in_server(const struct driver *driver, const struct client_socket *client)
{
	const struct server *server = replica_clients_server(driver->replica);

	return server ? server_connection_memory_size(server, client->id) : 0;
}

/* Buffers that are stuck weigh more than those of a client that is busy with a large value. */
static size_t weigh_conn(const struct conn *conn)
{
	return conn_memory_size(conn) * (conn_idle_ms(conn) >= STUCK_MS ? STUCK_WEIGHT : 1);
}

static size_t weigh(const struct driver *driver, const struct client_socket *client)
{
	if (!client->conn)
		return 0;
	/* Output that waits for a turn of the server is not stuck. */
	return (list_is_linked(&client->output.link) ? conn_memory_size(client->conn)
						     : weigh_conn(client->conn)) +
	       size_in_server(driver, client);
}

/* id is 0 for a lingering connection. */
static void close_conn(struct driver *driver, struct conn *conn, connection_id_t id, size_t size)
{
	const struct limit_hit hit = {
		.limit = LIMIT_CLIENT_MEMORY,
		.max = driver->memory->size_max >> 20,
		.connection = id,
		.address = bytes_of_text(conn_peer(conn)),
		.size = size,
	};

	metrics_count(driver->metrics, METRIC_CLOSED_FOR_MEMORY, 1);
	metrics_report_limit(driver->metrics, &hit);
	conn_close(conn);
}

static void close_client(struct driver *driver, struct client_socket *client, struct list *closing)
{
	size_t size = size_in_server(driver, client);

	driver->memory->freed_size += size;
	close_conn(driver, client->conn, client->id, size + conn_memory_size(client->conn));
	client->conn = NULL;
	list_append(closing, &client->closing);
}

/*
 * A search looks at all clients. Where thousands are about as bad as the worst, enough of them go
 * together that the next search is not needed at once.
 */
static void close_similar(struct driver *driver, struct clients *clients, size_t worst_weight,
			  struct list *closing)
{
	const struct driver_memory *memory = driver->memory;
	size_t goal_size = memory->size_max - memory->size_max / 32;

	for (struct client_socket *at = clients_first(clients);
	     at && driver_memory_size(driver) > goal_size + memory->freed_size;
	     at = clients_next(clients, at))
		if (weigh(driver, at) >= worst_weight - worst_weight / 8)
			close_client(driver, at, closing);
}

/* Return false if no connection holds anything. */
static bool close_worst(struct driver *driver, struct clients *clients, struct list *closing)
{
	struct conn *lingering = conn_budget_find_lingering(&driver->memory->budget);
	size_t worst_weight = lingering ? weigh_conn(lingering) : 0;
	struct client_socket *worst = NULL;

	for (struct client_socket *at = clients_first(clients); at;
	     at = clients_next(clients, at)) {
		size_t weight = weigh(driver, at);

		if (weight > worst_weight) {
			worst = at;
			worst_weight = weight;
		}
	}
	if (worst) {
		close_client(driver, worst, closing);
		close_similar(driver, clients, worst_weight, closing);
	} else if (worst_weight > 0) {
		close_conn(driver, lingering, 0, conn_memory_size(lingering));
	}
	return worst_weight > 0;
}

void driver_free_memory(struct driver *driver, struct clients *clients, struct list *closing)
{
	while (driver_memory_is_short(driver) && close_worst(driver, clients, closing))
		;
}
