#include "replica/driver/driver_impl.h"

#include "src/base/log.h"

/* Nothing that was not durable has been answered, so going on is the only mistake left. */
void driver_fail(struct driver *driver, const char *area, const char *sentence)
{
	if (driver->state == DRIVER_FAILED)
		return;
	log_error(area, "%s", sentence);
	driver->state = DRIVER_FAILED;
	loop_stop(driver->loop);
}

session_id_t driver_session_of(const struct driver *driver, connection_id_t id)
{
	struct server *server = replica_clients_server(driver->replica);
	struct server_connection_stats stats;

	return server && server_get_connection_stats(server, id, &stats) ? stats.session_id : 0;
}
