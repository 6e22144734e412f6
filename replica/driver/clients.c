#include "replica/driver/clients.h"

#include <stdlib.h>
#include <string.h>

#include "src/base/assert.h"
#include "src/base/mem.h"
#include "src/base/number.h"

enum {
	REFUSED_HOSTS_MAX = 65536,
	REFUSED_KEPT_MS = 60000,
	/* Refused addresses share 20 attempts a second, and can save up those of one second. */
	RETRY_INTERVAL_MS = 50,
	RETRY_SAVED_MS = 1000,
	RETRY_TURN_MS = 25, /* A turn of the loop allows their attempts only for so long. */
};

static size_t slot_of(connection_id_t id)
{
	return id & (CLIENTS_COUNT_MAX - 1);
}

/* ---- hosts ---- */

static struct client_host *get_host(struct map *hosts, const char *address)
{
	struct map_entry *entry = map_find(hosts, bytes_of_text(address));
	struct client_host *host;

	if (entry)
		return map_item(entry, struct client_host, entry);
	host = mem_zalloc(sizeof(*host));
	memcpy(host->address, address, strlen(address) + 1);
	map_insert(hosts, &host->entry, bytes_of_text(host->address));
	return host;
}

static void put_host(struct clients *clients, struct client_host *host)
{
	if (host->count > 0)
		return;
	map_remove(&clients->hosts, &host->entry);
	free(host);
}

static void forget_refused(struct clients *clients)
{
	map_for_each (&clients->refused_hosts, entry) {
		map_remove(&clients->refused_hosts, entry);
		free(map_item(entry, struct client_host, entry));
	}
}

void clients_note_refused(struct clients *clients, const char *address, msec_t now_ms)
{
	if (clients->refused_hosts.count == REFUSED_HOSTS_MAX ||
	    now_ms - clients->refused_ms > REFUSED_KEPT_MS)
		forget_refused(clients);
	clients->refused_ms = now_ms;
	(void)get_host(&clients->refused_hosts, address); /* Only its presence matters. */
}

/*
 * The rate alone does not protect a slow machine: a long turn saves up many attempts, and their
 * handshakes make the next turn longer still.
 */
bool clients_allow_retry(struct clients *clients, const char *address, msec_t now_ms, uint64_t turn)
{
	if (!map_find(&clients->refused_hosts, bytes_of_text(address)))
		return true;
	if (clients->retry_turn != turn)
		clients->retry_turn_ms = now_ms;
	clients->retry_turn = turn;
	if (clients->retry_ms > now_ms || now_ms - clients->retry_turn_ms > RETRY_TURN_MS)
		return false;
	clients->retry_ms =
		number_max(clients->retry_ms, now_ms - RETRY_SAVED_MS) + RETRY_INTERVAL_MS;
	return true;
}

/* ---- slots ---- */

static void grow_slots(struct clients *clients)
{
	size_t count = clients->slot_count ? 2 * clients->slot_count : 64;

	clients->slots = mem_realloc(clients->slots, count * sizeof(*clients->slots));
	memset(clients->slots + clients->slot_count, 0,
	       (count - clients->slot_count) * sizeof(*clients->slots));
	clients->slot_next = clients->slot_count;
	clients->slot_count = count;
}

/* At most half of the slots are taken, so the search is short on average. */
static size_t find_free_slot(struct clients *clients)
{
	if (clients->count * 2 >= clients->slot_count && clients->slot_count < CLIENTS_COUNT_MAX)
		grow_slots(clients);
	while (clients->slots[clients->slot_next])
		clients->slot_next = (clients->slot_next + 1) & (clients->slot_count - 1);
	return clients->slot_next;
}

struct client_socket *clients_find(const struct clients *clients, connection_id_t id)
{
	size_t slot = slot_of(id);
	struct client_socket *client = slot < clients->slot_count ? clients->slots[slot] : NULL;

	return client && client->id == id ? client : NULL;
}

/* ---- jobs ---- */

static void init_job(struct client_job *job, struct client_socket *client)
{
	job->client = client;
	list_init(&job->link);
	heap_entry_init(&job->by_cost);
}

void clients_add_job(struct clients *clients, struct client_job *job)
{
	list_append(&clients->jobs, &job->link);
	heap_insert(&clients->jobs_by_cost, &job->by_cost, (int64_t)job->cost);
}

void clients_remove_job(struct clients *clients, struct client_job *job)
{
	list_remove(&job->link);
	heap_remove(&clients->jobs_by_cost, &job->by_cost);
}

/* ---- coming and going ---- */

static bool is_full(const struct clients *clients, const struct client_host *host,
		    struct limit_hit *ret_hit)
{
	if (clients->per_host_max > 0 && host->count >= clients->per_host_max)
		*ret_hit = (struct limit_hit){.limit = LIMIT_HOST_CONNECTIONS,
					      .max = (uint64_t)host->count};
	else if (clients->count >= CLIENTS_COUNT_MAX ||
		 (clients->count_max > 0 && clients->count >= (size_t)clients->count_max))
		*ret_hit = (struct limit_hit){.limit = LIMIT_CONNECTIONS, .max = clients->count};
	else
		return false;
	return true;
}

struct client_socket *clients_add(struct clients *clients, struct conn *conn, msec_t now_ms,
				  msec_t wall_ms, struct limit_hit *ret_hit)
{
	struct client_host *host = get_host(&clients->hosts, conn_peer_host(conn));
	struct client_socket *client;
	size_t slot;

	if (is_full(clients, host, ret_hit)) {
		put_host(clients, host);
		return NULL;
	}
	slot = find_free_slot(clients);
	client = mem_zalloc(sizeof(*client));
	client->id = ++clients->sequence << CLIENTS_SLOT_BITS | slot;
	client->conn = conn;
	client->host = host;
	client->opened_ms = now_ms;
	client->opened_wall_ms = wall_ms;
	host->count++;
	list_append(&clients->all, &client->link);
	list_append(&clients->nascent, &client->nascent);
	list_init(&client->clogged_link);
	init_job(&client->input, client);
	init_job(&client->output, client);
	list_init(&client->deferred);
	list_init(&client->closing);
	list_init(&client->sasl.stepped);
	clients->slots[slot] = client;
	clients->count++;
	return client;
}

void clients_remove(struct clients *clients, struct client_socket *client)
{
	ASSERT(clients_find(clients, client->id) == client);
	client->host->count--;
	put_host(clients, client->host);
	list_remove(&client->link);
	list_remove(&client->nascent);
	list_remove(&client->clogged_link);
	clients_remove_job(clients, &client->input);
	clients_remove_job(clients, &client->output);
	list_remove(&client->deferred);
	blob_unref(client->past_batch);
	list_remove(&client->closing);
	list_remove(&client->sasl.stepped);
	exchange_free(client->sasl.exchange);
	clients->slots[slot_of(client->id)] = NULL;
	clients->count--;
	free(client);
}

/* ---- reading and not reading ---- */

static void update_reading(struct client_socket *client)
{
	if (client->paused || client->clogged || client->awaits_group_check)
		conn_pause(client->conn);
	else
		conn_resume(client->conn);
}

void clients_set_paused(struct clients *clients, struct client_socket *client, bool paused)
{
	client->paused = paused;
	update_reading(client);
}

void clients_set_awaiting(struct client_socket *client, bool awaits_group_check)
{
	client->awaits_group_check = awaits_group_check;
	update_reading(client);
}

bool clients_check_output(struct clients *clients, struct client_socket *client)
{
	if (client->clogged || conn_output_size(client->conn) < CLIENTS_CLOGGED_SIZE)
		return false;
	/* Most often it is only a large answer, and the kernel takes it. */
	conn_flush(client->conn);
	if (conn_output_size(client->conn) < CLIENTS_CLOGGED_SIZE)
		return false;
	client->clogged = true;
	list_append(&clients->clogged, &client->clogged_link);
	update_reading(client);
	return true;
}

void clients_unclog(struct clients *clients)
{
	list_for_each_safe (&clients->clogged, at) {
		struct client_socket *client = list_item(at, struct client_socket, clogged_link);

		if (conn_output_size(client->conn) >= CLIENTS_DRAINED_SIZE)
			continue;
		client->clogged = false;
		list_remove(&client->clogged_link);
		update_reading(client);
	}
}

/* ---- looking at them ---- */

struct client_socket *clients_first(const struct clients *clients)
{
	struct list *first = list_first(&clients->all);

	return first ? list_item(first, struct client_socket, link) : NULL;
}

struct client_socket *clients_next(const struct clients *clients,
				   const struct client_socket *client)
{
	struct list *next = client->link.next;

	return next == &clients->all ? NULL : list_item(next, struct client_socket, link);
}

struct client_socket *clients_first_nascent(const struct clients *clients)
{
	struct list *first = list_first(&clients->nascent);

	return first ? list_item(first, struct client_socket, nascent) : NULL;
}

bool clients_notice_is_due(struct clients_notice *notice, msec_t now_ms, uint64_t *ret_untold_count)
{
	if (notice->told_ms != 0 && now_ms - notice->told_ms < CLIENTS_NOTICE_INTERVAL_MS) {
		notice->untold_count++;
		return false;
	}
	*ret_untold_count = notice->untold_count;
	*notice = (struct clients_notice){.told_ms = now_ms};
	return true;
}

void clients_init(struct clients *clients, int per_host_max, int count_max)
{
	*clients = (struct clients){.per_host_max = per_host_max, .count_max = count_max};
	list_init(&clients->all);
	list_init(&clients->nascent);
	list_init(&clients->clogged);
	list_init(&clients->jobs);
	heap_init(&clients->jobs_by_cost);
	list_init(&clients->blocked);
	list_init(&clients->deferred);
	map_init(&clients->hosts);
	map_init(&clients->refused_hosts);
}

void clients_release(struct clients *clients)
{
	ASSERT(clients->count == 0 && clients->hosts.count == 0);
	map_release(&clients->hosts);
	forget_refused(clients);
	map_release(&clients->refused_hosts);
	heap_release(&clients->jobs_by_cost);
	free(clients->slots);
	clients->slots = NULL;
}

void clients_check(const struct clients *clients)
{
	size_t count = 0, host_total = 0;

	for (struct client_socket *at = clients_first(clients); at;
	     at = clients_next(clients, at)) {
		ASSERT(clients_find(clients, at->id) == at);
		ASSERT(at->clogged == list_is_linked(&at->clogged_link));
		ASSERT(at->host->count > 0);
		count++;
	}
	map_for_each (&clients->hosts, entry)
		host_total += (size_t)map_item(entry, struct client_host, entry)->count;
	ASSERT(count == clients->count);
	ASSERT(host_total == clients->count);
}
