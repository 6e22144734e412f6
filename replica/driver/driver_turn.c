#include "replica/driver/driver_turn.h"

#include <time.h>

#include "replica/driver/driver_memory.h"

enum {
	YOUNG_TURN_MS = 4,
	/* The cheapest jobs get this time in a turn, and so do the oldest. */
	SHARE_US = 2000,
	JOB_US = 500,
	/* Sending so many bytes costs as much as making one byte of a reply. */
	SENT_BYTES_PER_COST = 16,
	STUCK_OUTPUT_MS = 1000,
	RENEWALS_PER_TIMEOUT = 8,
};

static int64_t read_clock_us(clockid_t clock)
{
	struct timespec now;

	(void)clock_gettime(clock, &now); /* Linux always has the monotonic clocks. */
	return (int64_t)now.tv_sec * 1000000 + now.tv_nsec / 1000;
}

/* ---- sessions ---- */

void driver_note_heard(struct driver *driver, connection_id_t id)
{
	if (driver_is_over(driver))
		return;
	driver_enter(driver);
	if (replica_clients_server(driver->replica))
		server_connection_heard(replica_clients_server(driver->replica), id);
}

static void plan_renewal(struct driver *driver)
{
	if (driver->ports->renewal_ms == 0)
		driver->ports->renewal_ms =
			loop_now_ms(driver->loop) + 1 +
			driver->config->min_session_timeout_ms / RENEWALS_PER_TIMEOUT;
}

void driver_note_wait(struct client_socket *client)
{
	client->wait_began_ms = loop_now_ms(client->driver->loop);
	plan_renewal(client->driver);
}

/* The server does not read from this client, so it would miss the client's end. */
static bool may_be_alive(const struct driver *driver, const struct client_socket *client)
{
	return client->conn && !conn_has_hung_up(client->conn) &&
	       loop_now_ms(driver->loop) - client->wait_began_ms <
		       driver->config->max_session_timeout_ms;
}

static bool waits_for_server(const struct client_socket *client)
{
	return list_is_linked(&client->input.link) || list_is_linked(&client->output.link) ||
	       (client->paused && !client->clogged);
}

static void renew_sessions(struct driver *driver)
{
	const struct clients *clients = &driver->ports->clients;

	if (driver->ports->renewal_ms == 0 || driver->ports->renewal_ms > loop_now_ms(driver->loop))
		return;
	driver->ports->renewal_ms = 0;
	for (struct client_socket *at = clients_first(clients); at;
	     at = clients_next(clients, at)) {
		if (!waits_for_server(at) || !may_be_alive(driver, at))
			continue;
		driver_note_heard(driver, at->id);
		plan_renewal(driver);
	}
}

/* ---- memory ---- */

static bool is_half_full(const struct driver *driver)
{
	return driver->memory->budget.size > driver->memory->size_max / 2;
}

/* The result is limited, so that one or two huge replies cannot hold up all others. */
static size_t moving_size(const struct driver *driver, const struct client_socket *client)
{
	size_t size_max = driver->memory->size_max / 4;

	if (!client->conn || conn_output_size(client->conn) == 0)
		return 0;
	if (loop_now_ms(driver->loop) - client->output_moved_ms >= STUCK_OUTPUT_MS &&
	    !list_is_linked(&client->output.link))
		return 0;
	return conn_memory_size(client->conn) < size_max ? conn_memory_size(client->conn)
							 : size_max;
}

static bool has_memory_for_replies(const struct driver *driver)
{
	const struct clients *clients = &driver->ports->clients;
	size_t size = 0;

	if (!is_half_full(driver))
		return true;
	for (struct client_socket *at = clients_first(clients); at; at = clients_next(clients, at))
		size += moving_size(driver, at);
	return size <= driver->memory->size_max / 2;
}

/* ---- new jobs ---- */

/* The coarse clock is cheap enough to read for every frame. */
static bool may_run_at_once(const struct driver *driver)
{
	return list_is_empty(&driver->ports->clients.jobs) &&
	       read_clock_us(CLOCK_MONOTONIC_COARSE) / 1000 - loop_now_ms(driver->loop) <
		       YOUNG_TURN_MS;
}

/* A job handles at least one frame, however slow the machine is. */
static bool has_time_for_frame(struct driver *driver, const struct client_socket *client)
{
	struct driver_ports *ports = driver->ports;
	int64_t now_us;

	if (ports->running != client->id)
		return may_run_at_once(driver) && !is_half_full(driver);
	now_us = read_clock_us(CLOCK_MONOTONIC);
	if (ports->job_end_us == 0)
		ports->job_end_us = now_us + JOB_US;
	return now_us < ports->job_end_us;
}

/* The driver may have set its timer for this turn already. */
static void note_waiting(struct client_socket *client)
{
	driver_note_wait(client);
	loop_again(client->driver->loop);
}

bool driver_allows_frame(struct conn *conn, struct bytes input, void *data)
{
	struct client_socket *client = data;
	struct driver *driver = client->driver;
	struct clients *clients = &driver->ports->clients;
	struct server *server = replica_clients_server(driver->replica);
	connection_id_t id = client->id;
	size_t reads_cost;

	if (driver->state != DRIVER_SERVING || !server || !client->is_admitted)
		return true;
	if (server_should_defer(server, id, input))
		list_append(&clients->blocked, &client->input.link);
	else if (has_time_for_frame(driver, client))
		return true;
	reads_cost = server_reads_cost(server, id, input);
	client->input.cost = reads_cost + SERVER_INPUT_BYTE_COST * bytes_size(input);
	client->input.needs_memory = reads_cost >= SERVER_LARGE_COST;
	if (!list_is_linked(&client->input.link))
		clients_add_job(clients, &client->input);
	note_waiting(client);
	driver_note_heard(driver, id);
	return false;
}

bool driver_allows_slice(struct conn *conn, void *data)
{
	struct client_socket *client = data;
	struct driver *driver = client->driver;

	if (driver->state != DRIVER_SERVING || driver->ports->running == client->id ||
	    may_run_at_once(driver))
		return true;
	if (!list_is_linked(&client->output.link)) {
		client->output.cost = conn_output_size(conn) / SENT_BYTES_PER_COST;
		clients_add_job(&driver->ports->clients, &client->output);
		note_waiting(client);
	}
	return false;
}

/* ---- waiting jobs ---- */

/* Scarce memory goes to the oldest jobs. Otherwise cheaper ones could always take it first. */
static struct client_job *find_cheapest(const struct driver *driver)
{
	struct heap_entry *first = heap_first(&driver->ports->clients.jobs_by_cost);
	struct client_job *job = first ? list_item(first, struct client_job, by_cost) : NULL;

	return job && (!job->needs_memory || !is_half_full(driver)) ? job : NULL;
}

static struct client_job *find_oldest(const struct driver *driver)
{
	const struct list *jobs = &driver->ports->clients.jobs;
	bool has_memory = list_is_empty(jobs) || has_memory_for_replies(driver);

	list_for_each (jobs, at) {
		struct client_job *job = list_item(at, struct client_job, link);

		if (has_memory || !job->needs_memory)
			return job;
	}
	return NULL;
}

static void run_job(struct driver *driver, struct client_job *job)
{
	struct driver_ports *ports = driver->ports;
	struct client_socket *client = job->client;

	clients_remove_job(&ports->clients, job);
	if (!client->conn)
		return;
	ports->running = client->id;
	ports->job_end_us = 0;
	if (job == &client->output) {
		conn_flush(client->conn);
	} else {
		conn_offer_input(client->conn);
		/* The job's time includes encrypting and sending a large reply. */
		client = clients_find(&ports->clients, ports->running);
		if (client && client->conn && conn_output_size(client->conn) >= SERVER_LARGE_COST)
			conn_flush(client->conn);
	}
	ports->running = 0;
}

static void run_share(struct driver *driver, struct client_job *(*find)(const struct driver *))
{
	struct client_job *job = find(driver);
	int64_t end_us = job ? read_clock_us(CLOCK_MONOTONIC) + SHARE_US : 0;

	while (job && !driver_is_over(driver)) {
		run_job(driver, job);
		job = read_clock_us(CLOCK_MONOTONIC) < end_us ? find(driver) : NULL;
	}
}

void driver_unblock_jobs(struct driver *driver)
{
	const struct server *server = replica_clients_server(driver->replica);
	struct clients *clients = &driver->ports->clients;

	list_for_each_safe (&clients->blocked, at) {
		struct client_job *job = list_item(at, struct client_job, link);

		if (server && server_has_requests(server, job->client->id))
			continue;
		list_remove(at);
		clients_add_job(clients, job);
	}
}

void driver_run_jobs(struct driver *driver)
{
	renew_sessions(driver);
	run_share(driver, find_cheapest);
	run_share(driver, find_oldest);
}

/* Output becomes stuck without an event, so jobs that lack memory poll for it. */
msec_t driver_jobs_due_ms(const struct driver *driver)
{
	const struct driver_ports *ports = driver->ports;

	if (!list_is_empty(&ports->clients.jobs))
		return loop_now_ms(driver->loop) + (find_oldest(driver) ? 0 : YOUNG_TURN_MS);
	return ports->renewal_ms != 0 ? ports->renewal_ms : INT64_MAX;
}
