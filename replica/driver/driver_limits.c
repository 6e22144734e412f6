#include "replica/driver/driver_limits.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "src/base/log.h"

enum { KEEPER_WARNING_MS = 24 * 3600 * 1000 };

static void identify(const struct driver *driver, struct limit_hit *hit)
{
	const struct client_socket *client = clients_find(driver->limits->clients, hit->connection);

	if (client)
		hit->address = bytes_of_text(client->conn ? conn_peer(client->conn)
							  : client->host->address);
	hit->session_id = driver_session_of(driver, hit->connection);
}

static void write_line(const struct driver *driver, struct limit_hit hit, enum log_level level,
		       uint64_t suppressed_count)
{
	struct buf text;

	if (hit.connection != 0)
		identify(driver, &hit);
	buf_init(&text, LOG_SENTENCE_SIZE_MAX);
	limit_describe(&hit, &text);
	if (suppressed_count > 0)
		buf_printf(&text, " suppressed=%" PRIu64, suppressed_count);
	log_say(level, "client", "%.*s", (int)text.size, (const char *)text.data);
	buf_release(&text);
}

/* The HTTP threads report no opcode, so only the loop looks at the server. */
static const char *note_feature(const struct driver *driver, const struct limit_hit *hit)
{
	const struct server *server =
		hit->has_opcode ? replica_clients_server(driver->replica) : NULL;
	const char *feature = server ? server_feature_to_disable(server, hit) : NULL;

	if (feature) {
		driver->limits->keeper_feature = feature;
		driver->limits->keeper_ms = msec_monotonic();
	}
	return feature;
}

static void on_limit(const struct limit_hit *reported, void *data)
{
	const struct driver *driver = data;
	struct driver_limits *limits = driver->limits;
	struct limit_hit hit = *reported;
	bool is_refusal = !limit_only_delays(hit.limit);
	struct clients_notice *notices;
	uint64_t suppressed_count;
	bool is_due;

	hit.feature = note_feature(driver, &hit);
	notices = hit.feature ? limits->keeper_notices : limits->notices;
	pthread_mutex_lock(&limits->mutex);
	limits->counts[hit.limit]++;
	is_due = clients_notice_is_due(&notices[hit.limit], msec_monotonic(), &suppressed_count);
	pthread_mutex_unlock(&limits->mutex);
	if (is_due)
		write_line(driver, hit, is_refusal ? LOG_LEVEL_WARN : LOG_LEVEL_INFO,
			   suppressed_count);
	else if (is_refusal && log_level() == LOG_LEVEL_DEBUG)
		write_line(driver, hit, LOG_LEVEL_DEBUG, 0);
}

void driver_init_limits(struct driver *driver, const struct clients *clients)
{
	*driver->limits =
		(struct driver_limits){.clients = clients, .mutex = PTHREAD_MUTEX_INITIALIZER};
	driver->metrics->on_limit = on_limit;
	driver->metrics->limit_data = driver;
}

void driver_report_client(struct driver *driver, const struct client_socket *client,
			  enum limit limit, uint64_t max)
{
	on_limit(&(struct limit_hit){.limit = limit, .max = max, .connection = client->id}, driver);
}

void driver_report_conn(struct driver *driver, const struct conn *conn, enum limit limit,
			uint64_t max)
{
	const struct limit_hit hit = {
		.limit = limit, .max = max, .address = bytes_of_text(conn_peer(conn))};

	on_limit(&hit, driver);
}

void driver_get_limit_counts(const struct driver *driver, uint64_t ret_counts[LIMIT_COUNT])
{
	pthread_mutex_lock(&driver->limits->mutex);
	memcpy(ret_counts, driver->limits->counts, sizeof(driver->limits->counts));
	pthread_mutex_unlock(&driver->limits->mutex);
}

void driver_warn_of_keeper(struct driver *driver, struct ensemble_checkup *checkup)
{
	const struct server *server = replica_clients_server(driver->replica);
	const char *path = server ? server_hidden_keeper_path(server) : NULL;
	struct driver_limits *limits = driver->limits;
	char text[ENSEMBLE_WARNING_SIZE];

	if (limits->keeper_feature && msec_monotonic() - limits->keeper_ms < KEEPER_WARNING_MS) {
		(void)snprintf(text, sizeof(text),
			       "A request with Keeper's extensions exceeded a limit in the last 24 "
			       "hours, and the log names its path. ClickHouse may have failed, or "
			       "left the znodes of a dropped table. It avoids the limit with "
			       "disabledKeeperFeatures=%s on all servers.",
			       limits->keeper_feature); /* it fits */
		ensemble_add_warning(checkup, bytes_of_text("keeper"), bytes_of_text(text));
	}
	if (path) {
		(void)snprintf(text, sizeof(text),
			       "A real znode %s hides the server's own value. ClickHouse may send "
			       "unsupported requests, and mounts may lose their protection against "
			       "races. Delete that znode.",
			       path); /* it fits */
		ensemble_add_warning(checkup, bytes_of_text("keeper"), bytes_of_text(text));
		if (path != limits->hidden_path)
			log_warn("client", "%s", text);
	}
	limits->hidden_path = path;
}
