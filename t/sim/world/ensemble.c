#include "t/sim/world/ensemble.h"

#include "src/base/assert.h"

enum {
	MACHINE_KINDS = 6,
	MEMBERS_SIZE_MAX = 4096,
	SCRIPTED_TICK_MS = 200,
	SCRIPTED_US_MAX = 10,
};

/* Most machines are near and fast; some are far apart, or have old disks. */
static const int64_t delays_us[MACHINE_KINDS] = {500, 2000, 2000, 2000, 8000, 20000};
static const int64_t syncs_us[MACHINE_KINDS] = {500, 3000, 3000, 3000, 10000, 25000};

void sim_options_init(struct sim_options *options)
{
	*options = (struct sim_options){.seed = 1, .observers = -1, .clients = -1};
}

/* ---- what the seed says ---- */

static void draw_options(struct sim_ensemble *ensemble)
{
	struct sim_options *options = &ensemble->options;
	struct prng *chance = &ensemble->chance;
	int voters = sim_one_in(chance, 4) ? 5 : 3;
	int observers = sim_one_in(chance, 2) ? 0 : (int)sim_between(chance, 1, 2);
	int64_t chaos_ms = sim_between(chance, 3000, 8000);

	if (options->voters == 0)
		options->voters = voters;
	if (options->observers < 0)
		options->observers = observers;
	if (options->clients < 0)
		options->clients = (int)sim_between(chance, 2, ensemble->kind->client_count_max);
	if (options->chaos_ms == 0)
		options->chaos_ms = chaos_ms;
	ensemble->voter_count = options->voters;
	ensemble->count = options->voters + options->observers;
	ensemble->client_count = options->clients;
	ASSERT(ensemble->count < SIM_NODES_MAX);
	ASSERT(ensemble->client_count <= ensemble->kind->client_count_max);
}

/* Time is short here, so that a run meets many timeouts; and so is the history that is kept. */
static void draw_config(struct sim_ensemble *ensemble, struct zab_config *config)
{
	struct prng *chance = &ensemble->chance;

	/* syncLimit, of three ticks, has room for the slowest answer of a network. */
	config->tick_ms = sim_between(chance, 40, 150) + ensemble->net.delay_us_max * 10 / 1000;
	config->init_limit = (int32_t)sim_between(chance, 5, 12);
	config->sync_limit = (int32_t)sim_between(chance, 3, 6);
	config->slow_disk_ms = config->tick_ms * config->sync_limit / 2;
	config->history_count_max = (size_t)sim_between(chance, 2, 150);
	config->history_size_max = (size_t)sim_between(chance, 1000, 50000);
	config->outstanding_size_max = (size_t)sim_between(chance, 500, 20000);
	/* What is outstanding, and some more: else who is slow for a moment is dropped again and
	 * again. */
	config->pinned_size_max =
		config->outstanding_size_max + (size_t)sim_between(chance, 10000, 100000);
	config->may_bootstrap = sim_one_in(chance, 2);
	/* In two runs of three, learners catch up by a few transactions at a time. */
	if (!sim_one_in(chance, 3))
		config->batch_size = (size_t)sim_between(chance, 200, 1500);
}

/* Delivery runs ahead of a slow log at once, after the usual part of a tick, or hardly ever. */
static msec_t pick_log_wait_ms(const struct zab_config *config)
{
	const msec_t waits_ms[] = {1, config->tick_ms / 8, config->tick_ms * config->init_limit};

	return waits_ms[config->tick_ms % 3];
}

static void make_config(struct sim_ensemble *ensemble, struct zab_config *ret_config)
{
	zab_config_init(ret_config);
	ret_config->members = ensemble->members;
	if (ensemble->options.is_scripted) {
		ret_config->tick_ms = SCRIPTED_TICK_MS;
		return;
	}
	draw_config(ensemble, ret_config);
	if (ensemble->options.is_plain) {
		ret_config->tick_ms = 100;
		ret_config->init_limit = 10;
		ret_config->sync_limit = 5;
		ret_config->history_count_max = 20;
		ret_config->pinned_size_max = 1000000;
		ret_config->may_bootstrap = true;
		return;
	}
	ret_config->log_wait_ms = pick_log_wait_ms(ret_config);
	ret_config->heartbeat_ms = ret_config->tick_ms / 4;
	ret_config->silence_ms =
		ret_config->tick_ms * sim_between(&ensemble->chance, 2, ret_config->sync_limit);
	ret_config->logs_moves = true;
}

static void make_machines(struct sim_ensemble *ensemble)
{
	const struct sim_options *options = &ensemble->options;
	bool has_stalls =
		!options->is_scripted && !options->is_plain && sim_one_in(&ensemble->chance, 2);

	for (int i = 0; i < ensemble->count; i++) {
		struct sim_disk *disk = &ensemble->hosts[i]->disk;

		if (options->is_scripted) {
			disk->sync_us_min = disk->sync_us_max = 1;
			disk->rows = SIM_ROWS_KEPT;
		} else if (!options->is_plain) {
			disk->sync_us_max = syncs_us[prng_below(&ensemble->chance, MACHINE_KINDS)];
			ensemble->hosts[i]->has_stalls = has_stalls;
			ensemble->hosts[i]->has_plain_links =
				has_stalls && sim_one_in(&ensemble->chance, 3);
		}
	}
}

static void make_net(struct sim_ensemble *ensemble)
{
	const struct sim_options *options = &ensemble->options;
	struct sim_net *net = &ensemble->net;

	sim_net_init(net, &ensemble->world, prng_next(&ensemble->chance));
	net->is_orderly = options->is_plain || options->is_scripted;
	net->is_stream = ensemble->kind->reads_streams;
	if (options->is_scripted) {
		net->delay_us_min = 1;
		net->delay_us_max = SCRIPTED_US_MAX;
	} else if (!options->is_plain) {
		net->delay_us_max = delays_us[prng_below(&ensemble->chance, MACHINE_KINDS)];
	}
}

void sim_ensemble_members(struct members *ret_members, int first, int last, int voters)
{
	struct buf text;

	buf_init(&text, MEMBERS_SIZE_MAX);
	for (int sid = first; sid <= last; sid++)
		buf_printf(&text, "server.%d=127.0.0.1:%d:%d:%s\n", sid, 2000 + sid, 3000 + sid,
			   sid > voters ? "observer" : "participant");
	buf_append_text(&text, "version=0");
	if (members_parse(buf_bytes(&text), ret_members))
		ASSERT(!"the ensemble can be read");
	buf_release(&text);
}

/* ---- life ---- */

/* A history, who checks it, and who writes it. */
static void begin(struct sim_ensemble *ensemble)
{
	if (!ensemble->options.is_scripted)
		ensemble->check = sim_check_new(&ensemble->world, &ensemble->members);
	if (ensemble->options.only_consequences)
		sim_check_only_consequences(ensemble->check);
	for (int i = 0; i < ensemble->count; i++) {
		struct sim_host *host = ensemble->hosts[i];

		ASSERT(!host->is_up);
		host->check = host->must_not_serve ? NULL : ensemble->check;
		sim_check_add_disk(ensemble->check, host->sid, &host->disk, host->must_not_serve);
	}
	if (ensemble->kind->begin)
		ensemble->kind->begin(ensemble);
}

void sim_ensemble_init(struct sim_ensemble *ensemble, const struct sim_kind *kind,
		       const struct sim_options *options)
{
	struct zab_config config;

	*ensemble = (struct sim_ensemble){.kind = kind, .options = *options};
	prng_init(&ensemble->chance, options->seed);
	draw_options(ensemble);
	sim_world_init(&ensemble->world, options->is_tracing);
	make_net(ensemble);
	sim_ensemble_members(&ensemble->members, 1, ensemble->count, ensemble->voter_count);
	make_config(ensemble, &config);
	for (int i = 0; i < ensemble->count; i++) {
		config.myid = i + 1;
		ensemble->hosts[i] =
			kind->new_host(ensemble, &config, prng_next(&ensemble->chance));
		ensemble->hosts[i]->servers = ensemble->hosts;
		ensemble->hosts[i]->is_scripted = options->is_scripted;
	}
	make_machines(ensemble);
	begin(ensemble);
}

void sim_ensemble_begin_anew(struct sim_ensemble *ensemble)
{
	sim_check_free(ensemble->check);
	begin(ensemble);
}

void sim_ensemble_release(struct sim_ensemble *ensemble)
{
	sim_ensemble_crash(ensemble);
	if (ensemble->kind->end)
		ensemble->kind->end(ensemble);
	sim_check_free(ensemble->check);
	for (int i = 0; i < ensemble->count; i++)
		ensemble->kind->free_host(ensemble->hosts[i]);
	sim_net_release(&ensemble->net);
	members_release(&ensemble->members);
	sim_world_release(&ensemble->world);
}

void sim_ensemble_start(struct sim_ensemble *ensemble)
{
	for (int i = 0; i < ensemble->count; i++)
		if (!ensemble->hosts[i]->is_up)
			sim_host_start(ensemble->hosts[i]);
}

void sim_ensemble_crash(struct sim_ensemble *ensemble)
{
	for (int i = 0; i < ensemble->count; i++)
		if (ensemble->hosts[i]->is_up)
			sim_host_crash(ensemble->hosts[i], false);
}

/* ---- how it is ---- */

struct sim_host *sim_ensemble_host(struct sim_ensemble *ensemble, int64_t sid)
{
	ASSERT(sid > 0 && sid <= ensemble->count);
	return ensemble->hosts[sid - 1];
}

struct sim_host *sim_ensemble_leader(struct sim_ensemble *ensemble)
{
	struct sim_host *leader = NULL;

	for (int i = 0; i < ensemble->count; i++) {
		struct sim_host *host = ensemble->hosts[i];

		if (host->is_serving && host->state == ZAB_LEADING &&
		    (!leader || host->epoch > leader->epoch))
			leader = host;
	}
	if (leader && ensemble->check && leader->epoch != sim_check_epoch(ensemble->check))
		return NULL; /* it has not heard yet that there was another */
	return leader;
}

bool sim_ensemble_has_leader(struct sim_ensemble *ensemble)
{
	return sim_ensemble_leader(ensemble);
}

bool sim_ensemble_is_whole(struct sim_ensemble *ensemble)
{
	const struct sim_host *leader = sim_ensemble_leader(ensemble);

	for (int i = 0; leader && i < ensemble->count; i++) {
		const struct sim_host *host = ensemble->hosts[i];

		if (!host->must_not_serve && (!host->is_serving || host->epoch != leader->epoch))
			return false;
	}
	return leader;
}

bool sim_ensemble_is_current(struct sim_ensemble *ensemble)
{
	for (int i = 0; i < ensemble->count; i++)
		if (!ensemble->hosts[i]->must_not_serve &&
		    !sim_check_is_current(ensemble->check, i + 1))
			return false;
	return true;
}

bool sim_ensemble_wait(struct sim_ensemble *ensemble, sim_condition_fn *condition, int64_t ms_max)
{
	struct sim_world *world = &ensemble->world;
	int64_t until_us = world->now_us + ms_max * 1000;

	while (!condition(ensemble))
		if (world->now_us >= until_us || !sim_world_step(world))
			return false;
	return !world->has_failed;
}

bool sim_ensemble_wait_fairly(struct sim_ensemble *ensemble, sim_condition_fn *condition,
			      int64_t ms_max)
{
	enum { WAITS_MAX = 5 };
	struct sim_world *world = &ensemble->world;

	for (int waits = 0; waits < WAITS_MAX; waits++) {
		uint64_t spoiled = world->spoiled_snapshots;
		int64_t began_us = world->now_us;

		world->extended_waits += waits > 0;
		if (sim_ensemble_wait(ensemble, condition, ms_max))
			return true;
		if (spoiled == world->spoiled_snapshots && world->reloaded_us <= began_us)
			break;
		if (world->now_us < world->reloaded_us)
			sim_world_run_until(world, world->reloaded_us);
	}
	return false;
}

bool sim_ensemble_need(struct sim_ensemble *ensemble, sim_condition_fn *condition, int64_t until_us,
		       const char *missing)
{
	struct sim_world *world = &ensemble->world;

	if (sim_ensemble_wait(ensemble, condition, (until_us - world->now_us) / 1000))
		return true;
	sim_fail(world, "%s in time", missing);
	return false;
}
