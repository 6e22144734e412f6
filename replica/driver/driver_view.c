/* What the driver knows, as answers over HTTP want it (replica/admin/view.h). */
#include <stdio.h>
#include <string.h>

#include "replica/config/config_show.h"
#include "replica/driver/driver_admin.h"
#include "replica/driver/driver_clients.h"
#include "replica/driver/driver_history.h"
#include "replica/driver/driver_metrics.h"
#include "replica/driver/driver_peers.h"
#include "replica/driver/driver_repair.h"
#include "replica/driver/driver_room.h"
#include "replica/driver/driver_words.h"
#include "replica/store/store_scrub.h"
#include "replica/system/environment.h"

/* ---- sources ---- */

/* False for a client without a socket, which is just ending. */
static bool describe(const struct client_socket *client, struct admin_connection *ret_connection)
{
	if (!client || !client->conn)
		return false;
	*ret_connection = (struct admin_connection){
		.id = client->id,
		.address = conn_peer(client->conn) + 1, /* without Java's slash */
		.interest = fourletter_interest(client),
		.is_secure = conn_has_tls(client->conn),
		.opened_wall_ms = client->opened_wall_ms,
	};
	return true;
}

static bool next_connection(const void *owner, size_t *at, struct admin_connection *ret_connection)
{
	const struct driver *driver = owner;
	const struct clients *clients = &driver->ports->clients;

	while (*at < clients->slot_count)
		if (describe(clients->slots[(*at)++], ret_connection))
			return true;
	return false;
}

static bool find_connection(const void *owner, connection_id_t id,
			    struct admin_connection *ret_connection)
{
	const struct driver *driver = owner;

	return describe(clients_find(&driver->ports->clients, id), ret_connection);
}

static bool find_learner(const void *owner, zab_link_t link, struct admin_learner *ret_learner)
{
	const struct driver *driver = owner;
	struct peers_links_traffic traffic;

	if (!driver->peers->links || !peers_links_get_traffic(driver->peers->links, link, &traffic))
		return false;
	*ret_learner = (struct admin_learner){
		.address = peers_links_address(driver->peers->links, link),
		.opened_wall_ms = msec_wall() - (loop_now_ms(driver->loop) - traffic.opened_ms),
		.queued_count = traffic.queued_count,
		.queued_size = traffic.queued_size,
		.packets_received = traffic.received_count,
		.packets_sent = traffic.sent_count,
		.request_count = traffic.request_count,
	};
	return true;
}

static void reset_learners(const void *owner)
{
	const struct driver *driver = owner;

	if (driver->peers->links)
		peers_links_reset_traffic(driver->peers->links);
}

static void visit_environment(const void *owner, admin_pair_fn *visit, void *data)
{
	environment_visit(fourletter_version(), visit, data);
}

struct property_visit {
	admin_pair_fn *visit;
	void *data;
};

/* System properties begin with "zookeeper.", but for those that have another beginning of their
 * own.
 */
static void visit_property(void *data, const struct config_key *key, const char *name,
			   const char *value)
{
	static const char *const own[] = {"jute.", "java.", "znode.", "readonlymode."};
	const struct property_visit *visit = data;
	char full[128];

	if (key && !key->is_system)
		return;
	for (size_t i = 0; i < sizeof(own) / sizeof(own[0]); i++)
		if (strncmp(name, own[i], strlen(own[i])) == 0) {
			visit->visit(visit->data, name, value ? value : "********");
			return;
		}
	(void)snprintf(full, sizeof(full), "zookeeper.%s", name); /* a long one is cut */
	visit->visit(visit->data, full, value ? value : "********");
}

static void visit_properties(const void *owner, admin_pair_fn *visit, void *data)
{
	const struct driver *driver = owner;
	struct property_visit properties = {.visit = visit, .data = data};

	config_show(driver->config, visit_property, &properties);
}

static const struct admin_sources sources = {
	.next_connection = next_connection,
	.find_connection = find_connection,
	.find_learner = find_learner,
	.reset_learners = reset_learners,
	.visit_environment = visit_environment,
	.visit_properties = visit_properties,
};

/* ---- the view ---- */

static void set_settings(const struct driver *driver, struct admin_settings *settings)
{
	const struct config *config = driver->config;

	*settings = (struct admin_settings){
		.client_port = driver->ports->plain.number,
		.secure_client_port = driver->ports->secure.number,
		.http_port = driver->admin->http ? http_port(driver->admin->http) : -1,
		.hostname = driver->admin->hostname,
		.data_dir = driver->data_path,
		.log_dir = driver->log_path,
		.tick_ms = config->tick_time_ms,
		.max_client_cnxns = config->max_client_cnxns,
		.jute_maxbuffer_size = config->jute_maxbuffer_size,
		.min_session_timeout_ms = config->min_session_timeout_ms,
		.max_session_timeout_ms = config->max_session_timeout_ms,
		.server_id = config_is_ensemble(config) ? config->myid : 0,
		.listen_backlog = config->listen_backlog,
		.file_text = driver->admin->file_text,
		.self = driver->self,
		.auth = &config->auth,
		.skips_acls = config->skip_acl,
		.shows_values = config->http.shows_values,
		.command_url = config->http.command_url,
	};
}

static struct monitor_data_check look_at_data_check(const struct driver *driver)
{
	struct store_scrub_report report = store_scrub_report(driver->store);

	return (struct monitor_data_check){
		.is_damaged = report.is_damaged || driver->repair->awaits_leader,
		.lacks_files = report.is_damaged && report.lacks_files,
		.age_ms = report.passed_ms ? msec_max(msec_monotonic() - report.passed_ms, 1) : 0,
		.repair_count = driver->repair->times.count,
		.was_repaired = driver_count_recent_repairs(driver) > 0,
		.doubts_disk = driver_doubts_disk(driver),
		.interval_ms = driver->config->data_check_interval_ms,
	};
}

void driver_look(struct driver *driver, const struct driver_sight *sight, struct admin_view *view)
{
	*view = (struct admin_view){
		.replica = driver->replica,
		.sources = &sources,
		.owner = driver,
		.data_size = sight->data_size,
		.log_size = sight->log_size,
		.slow_sync_count = driver->measures->slow_sync_count,
		.tree_zxid = store_state(driver->store)->tree_zxid,
		.tree_wall_ms = driver->measures->tree_wall_ms,
		.is_stopping = driver->state != DRIVER_SERVING,
		.trend = &driver->admin->trend,
		.events = &driver->measures->events,
		.room_level = driver->room->data.level > driver->room->log.level
				      ? driver->room->data.level
				      : driver->room->log.level,
		.now_ms = loop_now_ms(driver->loop),
		.wall_ms = msec_wall(),
		.metrics = driver->metrics,
		.word_count = &driver->measures->word_count,
		.trace_mask = &driver->measures->trace_mask,
	};
	driver_monitor(driver, &view->monitor);
	view->monitor.process = sight->process;
	view->monitor.disks[0] = (struct monitor_disk){"data", driver->room->data.size,
						       driver->room->data.free_size};
	view->monitor.disks[1] =
		(struct monitor_disk){"log", driver->room->log.size, driver->room->log.free_size};
	view->monitor.history = driver_monitor_history(driver);
	view->monitor.data_check = look_at_data_check(driver);
	view->monitor.backup_due_s = driver->admin->backup_due_s;
	view->monitor.hides_process = !driver->config->http.has_process_metrics;
	view->monitor.process.started_wall_ms = msec_wall() - view->monitor.uptime_ms;
	set_settings(driver, &view->settings);
}
