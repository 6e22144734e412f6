#include "replica/driver/driver_limits.h"

#include <inttypes.h>
#include <string.h>

#include "src/base/log.h"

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

static void on_limit(const struct limit_hit *hit, void *data)
{
	const struct driver *driver = data;
	struct driver_limits *limits = driver->limits;
	bool is_refusal = !limit_only_delays(hit->limit);
	uint64_t suppressed_count;
	bool is_due;

	pthread_mutex_lock(&limits->mutex);
	limits->counts[hit->limit]++;
	is_due = clients_notice_is_due(&limits->notices[hit->limit], msec_monotonic(),
				       &suppressed_count);
	pthread_mutex_unlock(&limits->mutex);
	if (is_due)
		write_line(driver, *hit, is_refusal ? LOG_LEVEL_WARN : LOG_LEVEL_INFO,
			   suppressed_count);
	else if (is_refusal && log_level() == LOG_LEVEL_DEBUG)
		write_line(driver, *hit, LOG_LEVEL_DEBUG, 0);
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
