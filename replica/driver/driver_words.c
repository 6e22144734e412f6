#include "replica/driver/driver_words.h"

#include <stdlib.h>
#include <string.h>

#include "replica/driver/descriptors.h"
#include "replica/driver/driver_limits.h"
#include "replica/driver/driver_memory.h"
#include "replica/driver/driver_metrics.h"
#include "replica/http/http.h"
#include "src/base/mem.h"

/* So many listings may wait for their clients to read. One more ends the oldest. */
enum { BLOCKED_COUNT_MAX = 16 };

struct word_listing {
	struct list link; /* It is on the ports' list until the last slice is written. */
	struct client_socket *client;
	struct fourletter_listing state;
};

static size_t count_possible_clients(const struct driver *driver)
{
	struct descriptors plan = descriptors_plan(driver->config, driver->servers.count);

	if (plan.is_short)
		return plan.clients_max;
	return plan.clients_max + http_lendable_count(driver->ports->lenders[0]) +
	       http_lendable_count(driver->ports->lenders[1]);
}

/* Either context may be NULL. */
static int64_t first_expiry_s(const struct tls_context *one, const struct tls_context *other)
{
	int64_t one_s = tls_context_expiry_s(one), other_s = tls_context_expiry_s(other);

	return one_s == 0 || (other_s != 0 && other_s < one_s) ? other_s : one_s;
}

bool driver_is_closed(const struct driver *driver)
{
	const struct tree *tree = replica_tree(driver->replica);

	return driver->config->initial_grants || (tree && granted_find_table(tree));
}

static bool is_unlimited(const struct driver *driver, const struct client_socket *client)
{
	const struct server *server = replica_clients_server(driver->replica);
	struct auth_ids ids = replica_client_ids(driver->replica, client->id);
	struct granted granted;

	if (!server)
		return !driver_is_closed(driver);
	granted = granted_to(server_grants(server), &ids);
	return granted_is_unlimited(&granted);
}

void driver_monitor(const struct driver *driver, struct monitor *monitor)
{
	msec_t now_ms = loop_now_ms(driver->loop);

	*monitor = (struct monitor){
		.is_closed = driver_is_closed(driver),
		.version = fourletter_version(),
		.proposals = driver->measures->proposals,
		.connection_count = driver->ports->clients.count,
		.tree_memory_size = replica_memory_use(driver->replica).tree_size,
		.tree_memory_size_max = driver->plan.capacity.bulk_size_max,
		.client_memory_size = driver_memory_size(driver),
		.client_memory_size_max = driver->memory->size_max,
		.client_descriptor_count = driver->ports->pool.kept_count,
		.client_descriptor_count_max = count_possible_clients(driver),
		.handshake_count = listener_handshake_count(driver->ports->plain.listener) +
				   listener_handshake_count(driver->ports->secure.listener),
		.has_observers = driver->config->observer_master_port > 0,
		.word_count = driver->measures->word_count,
		.uptime_ms = now_ms - driver->measures->started_ms,
		.role_ms = now_ms - driver->measures->role_ms,
		.insecure_visit_count = http_insecure_count(driver->measures->http),
		.metrics = driver->metrics,
		.certificates = {{"client", tls_context_expiry_s(driver->tls.clients)},
				 {"quorum",
				  first_expiry_s(driver->tls.quorum, driver->tls.outgoing)},
				 {"http", first_expiry_s(driver->tls.http, driver->tls.metrics)}},
	};
	driver_get_limit_counts(driver, monitor->limit_counts);
	monitor_look(monitor, driver->replica);
}

static struct fourletter_view look(struct driver *driver, struct monitor *monitor)
{
	driver_monitor(driver, monitor);
	return (struct fourletter_view){
		.config = driver->config,
		.self = driver->self,
		.clients = &driver->ports->clients,
		.replica = driver->replica,
		.monitor = monitor,
		.metrics = driver->metrics,
		.data_dir = driver->data_path,
		.log_dir = driver->log_path,
		.client_port = driver->ports->plain.number,
		.secure_client_port = driver->ports->secure.number,
		.word_count = &driver->measures->word_count,
		.trace_mask = &driver->measures->trace_mask,
		.now_ms = loop_now_ms(driver->loop),
		.wall_ms = msec_wall(),
	};
}

bool driver_answer_word(struct driver *driver, struct client_socket *client, const char word[4],
			struct bytes rest)
{
	struct fourletter_listing state;
	struct fourletter_view view;
	struct monitor monitor;
	struct buf answer;

	/* This form is safe to send to a server of any kind (client/ensemble_query.c). */
	if (memcmp(word, "srvr", 4) == 0 && bytes_equal_text(rest, ENSEMBLE_WORD))
		word = ENSEMBLE_WORD;
	client->said_word = true;
	driver->measures->word_count++;
	view = look(driver, &monitor);
	view.rest = rest;
	view.is_admitted = replica_client_is_admitted(driver->replica, client->id);
	view.is_restricted = !is_unlimited(driver, client);
	if (fourletter_begin_listing(&driver->ports->fourletter, word, &view, &state)) {
		client->listing = mem_alloc(sizeof(*client->listing));
		*client->listing = (struct word_listing){.client = client, .state = state};
		list_append(&driver->ports->listings, &client->listing->link);
		return false;
	}
	buf_init(&answer, SIZE_MAX);
	fourletter_answer(&driver->ports->fourletter, word, &view, &answer);
	conn_write(client->conn, buf_bytes(&answer));
	buf_release(&answer);
	return true;
}

/* Return the oldest listing that can go on, or the oldest of too many that can't; else NULL. */
static struct word_listing *find_next(const struct driver *driver, bool *ret_is_blocked)
{
	const struct list *listings = &driver->ports->listings;
	int blocked_count = 0;

	list_for_each (listings, at) {
		struct word_listing *listing = list_item(at, struct word_listing, link);

		*ret_is_blocked = conn_output_size(listing->client->conn) >= CLIENTS_DRAINED_SIZE;
		if (!*ret_is_blocked)
			return listing;
		if (++blocked_count > BLOCKED_COUNT_MAX)
			return list_item(listings->next, struct word_listing, link);
	}
	return NULL;
}

bool driver_words_have_work(const struct driver *driver)
{
	bool is_blocked;

	return find_next(driver, &is_blocked);
}

/* Return false if the slice was the last. */
static bool write_slice(struct driver *driver, struct word_listing *listing)
{
	struct monitor monitor;
	const struct fourletter_view view = look(driver, &monitor);
	struct buf answer;
	bool has_more;

	buf_init(&answer, SIZE_MAX);
	has_more = fourletter_continue(&listing->state, &view, &answer);
	conn_write(listing->client->conn, buf_bytes(&answer));
	buf_release(&answer);
	return has_more;
}

struct client_socket *driver_continue_words(struct driver *driver)
{
	bool is_blocked;
	struct word_listing *listing = find_next(driver, &is_blocked);

	if (!listing || (!is_blocked && write_slice(driver, listing)))
		return NULL;
	if (is_blocked)
		driver_report_client(driver, listing->client, LIMIT_UNREAD_LISTINGS,
				     BLOCKED_COUNT_MAX);
	list_remove(&listing->link);
	return listing->client;
}

void driver_forget_word(struct client_socket *client)
{
	if (!client->listing)
		return;
	list_remove(&client->listing->link);
	fourletter_end_listing(&client->listing->state);
	free(client->listing);
	client->listing = NULL;
}
