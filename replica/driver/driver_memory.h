#ifndef REPLICA_DRIVER_MEMORY_H
#define REPLICA_DRIVER_MEMORY_H

#include "replica/driver/clients.h"
#include "replica/driver/driver_impl.h"

/*
 * The limit on the memory of all client connections together (clientMemoryLimitMb). The budget
 * counts their input and output; the server counts their requests, ids and watches.
 */
struct driver_memory {
	struct conn_budget budget;
	size_t size_max;
	size_t freed_size; /* The server frees this much when it learns of the closed clients. */
};

static inline size_t driver_memory_size(const struct driver *driver)
{
	const struct server *server = replica_clients_server(driver->replica);

	return driver->memory->budget.size + (server ? server_memory_size(server) : 0);
}

static inline bool driver_memory_is_short(const struct driver *driver)
{
	return driver_memory_size(driver) > driver->memory->size_max + driver->memory->freed_size;
}

/*
 * Close the connections that hold the most until the rest fit, and append their clients to closing.
 * The caller resets freed_size once the replica knows of them all.
 */
void driver_free_memory(struct driver *driver, struct clients *clients, struct list *closing);

#endif
