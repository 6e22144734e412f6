#include "t/sim/replica/ensemble.h"

#include <inttypes.h>
#include <stdlib.h>

#include "src/base/mem.h"
#include "t/sim/replica/client.h"
#include "t/sim/replica/replica.h"
#include "t/sim/run.h"

enum {
	CLIENTS_MAX = 6,
	TIMEOUT_TICKS_MIN = 3, /* of a session */
	TIMEOUT_TICKS_MAX = 20,
	QUIET_TIMEOUTS = 2,
	MORE_MEMORY_FACTOR = 100,
	ANSWERS_US_MAX = 10 * 1000 * 1000,
};

struct crowd {
	struct whole_check *check;
	struct whole_client clients[CLIENTS_MAX];
	struct whole_readers readers;
	msec_t timeout_ms_max;
};

static struct crowd *crowd_of(const struct sim_ensemble *ensemble)
{
	return ensemble->crowd;
}

/* ---- servers ---- */

static void draw_config(struct sim_ensemble *ensemble, int32_t tick_ms,
			struct server_config *ret_config)
{
	server_config_init(ret_config);
	ret_config->tick_ms = tick_ms;
	ret_config->timeout_min_ms = 2 * tick_ms;
	ret_config->timeout_max_ms = TIMEOUT_TICKS_MAX * tick_ms;
	ret_config->removal_interval_ms = (int32_t)sim_between(&ensemble->chance, 20, 1000);
	ret_config->outstanding_limit = sim_one_in(&ensemble->chance, 4) ? 3 : 1000;
}

static struct sim_host *new_host(struct sim_ensemble *ensemble, const struct zab_config *config,
				 uint64_t seed)
{
	struct whole_replica *replica = mem_alloc(sizeof(*replica));
	struct server_config server;

	draw_config(ensemble, (int32_t)config->tick_ms, &server);
	whole_replica_init(replica, &ensemble->world, &ensemble->net, config, &server, seed);
	if (!sim_one_in(&ensemble->chance, 12))
		replica->hold_ms =
			config->tick_ms * sim_between(&ensemble->chance, 2, TIMEOUT_TICKS_MAX);
	replica->extends_hold = seed % 2 == 0;
	replica->ignores_leases = sim_one_in(&ensemble->chance, 12);
	replica->mutation = (enum server_mutation)ensemble->options.mutation;
	return &replica->host;
}

static void free_host(struct sim_host *host)
{
	struct whole_replica *replica = whole_replica_of(host);

	whole_replica_release(replica);
	free(replica);
}

/* ---- clients ---- */

static void release_clients(struct sim_ensemble *ensemble)
{
	for (int i = 0; i < ensemble->client_count; i++) {
		whole_client_release(&crowd_of(ensemble)->clients[i]);
		sim_net_down(&ensemble->net, SIM_NODES_MAX + i, false);
	}
}

static void make_clients(struct sim_ensemble *ensemble)
{
	struct crowd *crowd = crowd_of(ensemble);
	msec_t tick_ms = ensemble->hosts[0]->config.tick_ms;

	for (int i = 0; i < ensemble->client_count; i++) {
		msec_t timeout_ms = tick_ms * sim_between(&ensemble->chance, TIMEOUT_TICKS_MIN,
							  TIMEOUT_TICKS_MAX);

		if (timeout_ms > crowd->timeout_ms_max)
			crowd->timeout_ms_max = timeout_ms;
		whole_client_init(&crowd->clients[i], &ensemble->world, &ensemble->net,
				  crowd->check, SIM_NODES_MAX + i, ensemble->count, timeout_ms,
				  prng_next(&ensemble->chance));
		crowd->clients[i].dozes = i % 2 == 1;
		crowd->clients[i].holds_lock = i == 0;
		if (ensemble->options.has_readers)
			whole_reader_init(&crowd->clients[i], &crowd->readers);
	}
	crowd->readers = (struct whole_readers){
		.clients = crowd->clients, .count = ensemble->client_count, .ensemble = ensemble};
}

/* Servers that must not serve stay with the checker of what was before. */
static void begin(struct sim_ensemble *ensemble)
{
	struct crowd *crowd;

	if (ensemble->crowd)
		release_clients(ensemble);
	else
		ensemble->crowd = mem_zalloc(sizeof(*crowd));
	crowd = crowd_of(ensemble);
	crowd->check = whole_check_new(&ensemble->world, crowd->check);
	for (int i = 0; i < ensemble->count; i++)
		if (!ensemble->hosts[i]->must_not_serve)
			whole_replica_of(ensemble->hosts[i])->check = crowd->check;
	make_clients(ensemble);
}

static void end(struct sim_ensemble *ensemble)
{
	release_clients(ensemble);
	whole_check_free(crowd_of(ensemble)->check);
	free(ensemble->crowd);
}

static void let_ask(struct sim_ensemble *ensemble, bool may_ask)
{
	for (int i = 0; i < ensemble->client_count; i++)
		crowd_of(ensemble)->clients[i].is_stopped = !may_ask;
}

static bool is_everybody_resting(const struct sim_ensemble *ensemble)
{
	const struct whole_client *clients = crowd_of(ensemble)->clients;

	for (int i = 0; i < ensemble->client_count; i++)
		if (!clients[i].is_asleep && !clients[i].is_dozing)
			return false;
	return ensemble->client_count > 0;
}

/* ---- what has to come after the repair ---- */

static bool has_everybody_written(struct sim_ensemble *ensemble)
{
	for (int i = 0; i < ensemble->client_count; i++)
		if (crowd_of(ensemble)->clients[i].last_write_us < 0)
			return false;
	return true;
}

static bool is_everybody_idle(struct sim_ensemble *ensemble)
{
	for (int i = 0; i < ensemble->client_count; i++)
		if (!whole_client_is_idle(&crowd_of(ensemble)->clients[i]))
			return false;
	return true;
}

/* Clients that stay connected keep their sessions. */
static void rest(struct sim_ensemble *ensemble)
{
	const struct crowd *crowd = crowd_of(ensemble);
	struct sim_world *world = &ensemble->world;
	session_id_t sessions[CLIENTS_MAX] = {0};

	for (int i = 0; i < ensemble->client_count; i++)
		sessions[i] = zk_client_session_id(crowd->clients[i].client);
	sim_world_run_until(world, world->now_us + QUIET_TIMEOUTS * crowd->timeout_ms_max * 1000);
	for (int i = 0; i < ensemble->client_count && !world->has_failed; i++)
		if (zk_client_session_id(crowd->clients[i].client) != sessions[i] ||
		    !whole_check_is_open(crowd->check, sessions[i]))
			sim_fail(world,
				 "session 0x%" PRIx64 " is gone, and its client was connected",
				 sessions[i]);
}

static bool is_everybody_past_barrier(struct sim_ensemble *ensemble)
{
	for (int i = 0; i < ensemble->client_count; i++)
		if (crowd_of(ensemble)->clients[i].reader.awaited_zxid != 0)
			return false;
	return is_everybody_idle(ensemble);
}

static uint64_t count_timeouts(const struct sim_ensemble *ensemble)
{
	uint64_t count = 0;

	for (int i = 0; i < ensemble->client_count; i++)
		count += crowd_of(ensemble)->clients[i].reader.counts.timeouts;
	return count;
}

/* Without a fault, no wait at the barrier ends by its time limit. */
static void pass_barriers(struct sim_ensemble *ensemble)
{
	struct whole_client *clients = crowd_of(ensemble)->clients;
	struct sim_world *world = &ensemble->world;
	uint64_t count;

	for (int i = 0; i < ensemble->client_count; i++)
		clients[i].reader.is_prompt = true;
	sim_world_run_until(world, world->now_us + (int64_t)3 * ZK_READ_LEASE_MS * 1000);
	count = count_timeouts(ensemble);
	for (int round = 0; round < 3 && !world->has_failed; round++) {
		for (int i = 0; i < ensemble->client_count; i++) {
			whole_reader_use(&clients[i]);
			whole_client_write(&clients[i]);
		}
		if (!sim_ensemble_need(ensemble, is_everybody_past_barrier,
				       world->now_us + SIM_RECOVERY_MS_MAX * INT64_C(1000),
				       "a client stays at the barrier"))
			return;
	}
	if (count_timeouts(ensemble) != count)
		sim_fail(world,
			 "a write has waited for the whole length of a lease, without a fault");
}

static void check_all(struct sim_ensemble *ensemble)
{
	struct crowd *crowd = crowd_of(ensemble);

	for (int i = 0; i < ensemble->client_count; i++)
		whole_client_check_refused(&crowd->clients[i]);
	for (int i = 0; i < ensemble->count && !ensemble->world.has_failed; i++) {
		struct sim_host *host = ensemble->hosts[i];
		struct replica *replica = whole_replica_of(host)->replica;
		const struct sim_strict *strict = &whole_replica_of(host)->strict;

		if (sim_host_link(host, strict->link))
			sim_strict_check_answered(strict);
		replica_check(replica);
		if (!host->must_not_serve)
			whole_check_final(crowd->check, host->sid, replica_tree(replica));
	}
}

static void recover(struct sim_ensemble *ensemble, int64_t until_us)
{
	struct whole_client *clients = crowd_of(ensemble)->clients;

	for (int i = 0; i < ensemble->client_count; i++) {
		whole_client_awake(&clients[i]);
		clients[i].last_write_us = -1;
	}
	for (int i = 0; i < ensemble->count; i++)
		ensemble->hosts[i]->tree_size_max *= MORE_MEMORY_FACTOR;
	until_us += ANSWERS_US_MAX;
	if (!sim_ensemble_need(ensemble, has_everybody_written, until_us,
			       "not every client has written"))
		return;
	ensemble->recovered_us = ensemble->world.now_us;
	let_ask(ensemble, false);
	if (!sim_ensemble_need(ensemble, is_everybody_idle, until_us,
			       "not every client is answered"))
		return;
	rest(ensemble);
	if (ensemble->options.has_readers)
		pass_barriers(ensemble);
	until_us = ensemble->world.now_us + ANSWERS_US_MAX;
	if (!sim_ensemble_need(ensemble, is_everybody_idle, until_us,
			       "not every client is connected"))
		return;
	for (int i = 0; i < ensemble->client_count; i++)
		whole_client_read_all(&clients[i]);
	if (sim_ensemble_need(ensemble, is_everybody_idle, until_us,
			      "not every read is answered") &&
	    sim_ensemble_need(ensemble, sim_ensemble_is_current, until_us,
			      "not every server has the whole history"))
		check_all(ensemble);
}

/* ---- the rest of a kind ---- */

static void reconfigure(struct sim_ensemble *ensemble, const char *server_lines)
{
	struct crowd *crowd = crowd_of(ensemble);
	uint64_t first;

	if (ensemble->client_count == 0)
		return;
	first = prng_below(&ensemble->chance, (uint64_t)ensemble->client_count);
	for (int i = 0; i < ensemble->client_count; i++)
		if (whole_client_reconfigure(&crowd->clients[(first + (uint64_t)i) %
							     (uint64_t)ensemble->client_count],
					     server_lines))
			return;
}

static void count(const struct sim_ensemble *ensemble, struct sim_tally *tally)
{
	const struct crowd *crowd = crowd_of(ensemble);

	sim_tally_add(tally, "expired", whole_check_expired(crowd->check));
	sim_tally_add(tally, "removed", whole_check_removed(crowd->check));
	for (int i = 0; i < ensemble->client_count; i++) {
		const struct whole_client *client = &crowd->clients[i];

		sim_tally_add(tally, "writes", client->counts.writes);
		sim_tally_add(tally, "reads", client->counts.reads);
		sim_tally_add(tally, "events", client->counts.events);
		sim_tally_add(tally, "lives", client->counts.lives);
		sim_tally_add(tally, "moves", client->counts.moves);
		sim_tally_add(tally, "kept", client->counts.kept);
		sim_tally_add(tally, "out of memory", client->counts.out_of_memory);
		sim_tally_add(tally, "unknown", client->counts.unknown);
		sim_tally_add(tally, "resolved", client->counts.resolved);
		if (!ensemble->options.has_readers)
			continue;
		sim_tally_add(tally, "leases", client->reader.counts.leases);
		sim_tally_add(tally, "denials", client->reader.counts.denials);
		sim_tally_add(tally, "recalls", client->reader.counts.recalls);
		sim_tally_add(tally, "barriers", client->reader.counts.barriers);
		sim_tally_add(tally, "timeouts", client->reader.counts.timeouts);
	}
}

static const char *mutation_name(int mutation)
{
	static const char *const names[SERVER_MUTATION_COUNT] = {
		[SERVER_MUTATION_NONE] = "none",
		[SERVER_MUTATION_READ_OVERTAKES] = "read-overtakes",
		[SERVER_MUTATION_ANSWER_EARLY] = "answer-early",
		[SERVER_MUTATION_SYNC_AT_ONCE] = "sync-at-once",
		[SERVER_MUTATION_REVALIDATE_ALWAYS] = "revalidate-always",
		[SERVER_MUTATION_ACCEPT_AHEAD] = "accept-ahead",
		[SERVER_MUTATION_FORWARD_REORDERS] = "forward-reorders",
		[SERVER_MUTATION_NO_TOUCH] = "no-touch",
		[SERVER_MUTATION_EXPIRE_EARLY] = "expire-early",
		[SERVER_MUTATION_CLOSE_UNAPPLIED] = "close-unapplied",
		[SERVER_MUTATION_NO_MISSED_EVENTS] = "no-missed-events",
		[SERVER_MUTATION_FORGET_SET_WATCHES] = "forget-set-watches",
		[SERVER_MUTATION_STAGE_NO_SESSIONS] = "stage-no-sessions",
		[SERVER_MUTATION_OLD_OWNER_WRITES] = "old-owner-writes",
		[SERVER_MUTATION_SYNC_UNCONFIRMED] = "sync-unconfirmed",
		[SERVER_MUTATION_SYNC_OVERTAKES] = "sync-overtakes",
		[SERVER_MUTATION_MOVE_UNLOGGED] = "move-unlogged",
		[SERVER_MUTATION_NO_BARRIER] = "no-barrier",
		[SERVER_MUTATION_RENEW_UNCONFIRMED] = "renew-unconfirmed",
		[SERVER_MUTATION_DEPOSED_RENEWS] = "deposed-renews",
		[SERVER_MUTATION_REPORT_ONCE] = "report-once",
		[SERVER_MUTATION_NO_CONFIRMATION] = "no-confirmation",
		[SERVER_MUTATION_NO_ORPHANS] = "no-orphans",
		[SERVER_MUTATION_HOLD_IGNORED] = "hold-ignored",
		[SERVER_MUTATION_NO_INHERITANCE] = "no-inheritance",
		[SERVER_MUTATION_NEVER_BLIND] = "never-blind",
	};

	return mutation < SERVER_MUTATION_COUNT ? names[mutation] : NULL;
}

const struct sim_kind sim_whole_replicas = {
	.reads_streams = true,
	.name = "replicasim",
	.mutation_name = mutation_name,
	.new_host = new_host,
	.free_host = free_host,
	.begin = begin,
	.end = end,
	.let_ask = let_ask,
	.is_everybody_resting = is_everybody_resting,
	.client_count_max = CLIENTS_MAX,
	.story_one_in = 4,
	.reconfigure = reconfigure,
	.recover = recover,
	.count = count,
};
