#include "t/sim/replica/reader.h"

#include <inttypes.h>

#include "src/base/number.h"
#include "src/zk/code.h"
#include "src/zk/opcode.h"
#include "t/sim/replica/client-impl.h"
#include "t/sim/world/ensemble.h"

enum {
	MILLION = 1000 * 1000,
	/* With the servers' 5 %, any two clocks differ by less than a tenth. */
	DRIFT_PPM_MAX = 40 * 1000,
	LATE_ONE_IN = 12,
	LATE_US_MAX = 1500 * 1000,
	ONLY_WRITES_ONE_IN = 5,
	PLAIN_BARRIER_ONE_IN = 4,
};

static msec_t clock_ms(const struct whole_client *client)
{
	return client->world->now_us * (MILLION + client->reader.drift_ppm) / MILLION / 1000;
}

/* ---- the promise ---- */

static bool is_promised(struct whole_readers *all)
{
	for (int i = 0; i < all->ensemble->count; i++)
		all->was_mixed |= all->ensemble->hosts[i]->has_plain_links ||
				  all->ensemble->hosts[i]->is_reticent;
	return !all->was_mixed;
}

static void check_holder(const struct whole_client *client)
{
	const struct whole_reader *reader = &client->reader;

	if (is_promised(reader->all) && reader->lease.grant != ZK_LEASE_UNSUPPORTED &&
	    zk_read_lease_left_ms(&reader->lease, clock_ms(client)) > 0 &&
	    reader->heard_zxid < reader->all->visible_zxid)
		sim_fail(client->world,
			 "client %" PRId64 " has a read lease at 0x%" PRIx64
			 ", but the write 0x%" PRIx64 " has returned",
			 client->node, reader->heard_zxid, reader->all->visible_zxid);
}

static void publish(struct whole_client *client, zxid_t zxid)
{
	struct whole_readers *all = client->reader.all;

	sim_trace(client->world, client->node, "visible", zxid, 0, 0);
	client->reader.counts.barriers++;
	all->visible_zxid = number_max(all->visible_zxid, zxid);
	for (int i = 0; i < all->count; i++)
		check_holder(&all->clients[i]);
}

/* ---- a writer ---- */

static void on_barrier_limit(void *data)
{
	struct whole_client *client = data;

	sim_trace(client->world, client->node, "barrier limit", client->reader.awaited_zxid, 0, 0);
	client->reader.counts.timeouts++;
	zk_client_note_visible(client->client, client->reader.awaited_zxid);
	whole_reader_review(client);
}

void whole_reader_review(struct whole_client *client)
{
	struct whole_reader *reader = &client->reader;
	zxid_t written_zxid;

	if (!reader->all)
		return;
	if (reader->awaited_zxid != 0) {
		if (!zk_client_is_visible(client->client, reader->awaited_zxid))
			return;
		sim_timer_stop(client->world, &reader->barrier);
		publish(client, reader->awaited_zxid);
		reader->awaited_zxid = 0;
	}
	written_zxid = zk_client_written_zxid(client->client);
	if (!zk_client_is_visible(client->client, written_zxid)) {
		reader->awaited_zxid = written_zxid;
		sim_timer_set(client->world, &reader->barrier,
			      client->world->now_us + (int64_t)ZK_READ_LEASE_MS * 1000 * MILLION /
							      (MILLION + reader->drift_ppm));
	} else if (written_zxid > reader->all->visible_zxid) {
		publish(client, written_zxid);
	}
}

static void on_plain_barrier(const struct zk_reply *reply, void *data)
{
	struct whole_client *client = data;

	if (reply->outcome == ZK_OUTCOME_REPLIED && reply->code == ZK_OK)
		publish(client, zk_client_written_zxid(client->client));
}

/* ---- a holder ---- */

void whole_reader_hear(struct whole_client *client, zxid_t zxid)
{
	client->reader.heard_zxid = number_max(client->reader.heard_zxid, zxid);
}

static void on_confirm(void *data)
{
	struct whole_client *client = data;

	if (client->is_asleep)
		return;
	zk_client_confirm(client->client);
	whole_client_pump(client);
}

void whole_reader_take_note(const struct zk_lease_note *note, void *data)
{
	struct whole_client *client = data;
	struct whole_reader *reader = &client->reader;

	if (note->kind != ZK_LEASE_RECALL && note->kind != ZK_LEASE_REVOKE)
		return;
	reader->counts.recalls++;
	if (note->kind == ZK_LEASE_REVOKE)
		zk_read_lease_drop(&reader->lease);
	if (!reader->is_prompt && sim_one_in(&client->chance, LATE_ONE_IN))
		sim_timer_set(client->world, &reader->confirm,
			      client->world->now_us + sim_between(&client->chance, 0, LATE_US_MAX));
	else
		zk_client_confirm(client->client);
}

static void on_lease(const struct zk_reply *reply, void *data)
{
	struct whole_client *client = data;
	struct whole_reader *reader = &client->reader;
	enum zk_lease_grant grant;

	if (reply->outcome != ZK_OUTCOME_REPLIED || reply->code != ZK_OK || client->is_closing) {
		zk_read_lease_fail(&reader->lease);
		return;
	}
	grant = zk_lease_grant_read(reply->body);
	sim_trace(client->world, client->node, "lease", grant, reader->lease.asked_ms, 0);
	reader->counts.leases += grant == ZK_LEASE_GRANTED;
	reader->counts.denials += grant == ZK_LEASE_DENIED;
	zk_read_lease_take(&reader->lease, grant);
	check_holder(client);
}

static void on_watch(const struct zk_reply *reply, void *data)
{
	struct whole_reader *reader = data;

	reader->watch = reply->outcome == ZK_OUTCOME_REPLIED && reply->code == ZK_OK
				? READER_WATCHING
				: READER_UNWATCHED;
}

static bool submit(struct whole_client *client, struct zk_request *request,
		   zk_client_on_reply *on_reply, void *data)
{
	return zk_client_submit(client->client, request, whole_client_now_ms(client), on_reply,
				data, NULL) == 0;
}

void whole_reader_use(struct whole_client *client)
{
	struct whole_reader *reader = &client->reader;
	msec_t now_ms = clock_ms(client);
	struct zk_request request;

	if (!reader->all)
		return;
	if (reader->only_writes) {
		if (!sim_one_in(&client->chance, PLAIN_BARRIER_ONE_IN))
			return;
		zk_request_sync(&request, bytes_of_text(ZK_BARRIER_PATH));
		(void)submit(client, &request, on_plain_barrier, client); /* or it proves nothing */
	} else if (reader->watch == READER_UNWATCHED) {
		zk_request_add_watch(&request, bytes_of_text("/"), ZK_WATCH_PERSISTENT_RECURSIVE);
		if (submit(client, &request, on_watch, reader))
			reader->watch = READER_ASKING;
	} else if (reader->watch == READER_WATCHING && !reader->lease.is_asking &&
		   (zk_read_lease_left_ms(&reader->lease, now_ms) == 0 ||
		    zk_read_lease_is_due(&reader->lease, now_ms))) {
		zk_request_sync(&request, bytes_of_text(ZK_READ_LEASE_PATH));
		if (submit(client, &request, on_lease, client))
			zk_read_lease_ask(&reader->lease, now_ms);
	}
}

/* ---- lives ---- */

void whole_reader_init(struct whole_client *client, struct whole_readers *all)
{
	struct whole_reader *reader = &client->reader;

	reader->all = all;
	reader->only_writes = sim_one_in(&client->chance, ONLY_WRITES_ONE_IN);
	reader->drift_ppm = sim_between(&client->chance, -DRIFT_PPM_MAX, DRIFT_PPM_MAX);
	sim_timer_init(&reader->confirm, on_confirm, client);
	sim_timer_init(&reader->barrier, on_barrier_limit, client);
}

void whole_reader_drop(struct whole_client *client)
{
	if (!client->reader.all)
		return;
	zk_read_lease_drop(&client->reader.lease);
	sim_timer_stop(client->world, &client->reader.confirm);
}

void whole_reader_end_life(struct whole_client *client)
{
	struct whole_reader *reader = &client->reader;

	if (!reader->all)
		return;
	whole_reader_drop(client);
	sim_timer_stop(client->world, &reader->barrier);
	reader->lease = (struct zk_read_lease){0};
	reader->watch = READER_UNWATCHED;
	reader->heard_zxid = reader->awaited_zxid = 0;
}
