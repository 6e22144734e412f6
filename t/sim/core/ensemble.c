#include "t/sim/core/ensemble.h"

#include <stdlib.h>

#include "replica/zab/mutation.h"
#include "src/base/mem.h"
#include "t/sim/core/reconfigure.h"
#include "t/sim/run.h"

struct crowd {
	struct sim_history *history;
	struct sim_client clients[SIM_CLIENTS_MAX];
	size_t transactions; /* when everything was repaired */
	int32_t probes;
};

struct sim_client *sim_clients_of(const struct sim_ensemble *ensemble)
{
	return ((struct crowd *)ensemble->crowd)->clients;
}

/* ---- servers ---- */

static struct sim_host *new_host(struct sim_ensemble *ensemble, const struct zab_config *config,
				 uint64_t seed)
{
	struct sim_server *server = mem_alloc(sizeof(*server));

	sim_server_init(server, &ensemble->world, &ensemble->net, config, seed);
	server->core.mutation = (enum zab_mutation)ensemble->options.mutation;
	return &server->core.host;
}

static void free_host(struct sim_host *host)
{
	struct sim_server *server = sim_server_of(host);

	sim_server_release(server);
	free(server);
}

/* ---- clients ---- */

static void end(struct sim_ensemble *ensemble)
{
	struct crowd *crowd = ensemble->crowd;

	for (int i = 0; i < ensemble->client_count; i++)
		sim_client_release(&crowd->clients[i]);
	sim_history_free(crowd->history);
	free(crowd);
	ensemble->crowd = NULL;
}

static void begin(struct sim_ensemble *ensemble)
{
	struct crowd *crowd = mem_zalloc(sizeof(*crowd));

	if (ensemble->crowd)
		end(ensemble);
	ensemble->crowd = crowd;
	crowd->history = sim_history_new(&ensemble->world, ensemble->check);
	for (int i = 0; i < ensemble->count; i++)
		sim_server_of(ensemble->hosts[i])->history =
			ensemble->hosts[i]->must_not_serve ? NULL : crowd->history;
	for (int i = 0; i < ensemble->client_count; i++)
		sim_client_init(&crowd->clients[i], &ensemble->world, crowd->history,
				ensemble->hosts, ensemble->count, i + 1,
				prng_next(&ensemble->chance));
}

static void let_ask(struct sim_ensemble *ensemble, bool may_ask)
{
	for (int i = 0; i < ensemble->client_count; i++)
		sim_clients_of(ensemble)[i].is_stopped = !may_ask;
}

/* Each probe opens a session that no client has: a transaction like any other. */
static void probe(struct sim_ensemble *ensemble)
{
	struct crowd *crowd = ensemble->crowd;

	for (int i = 0; i < ensemble->count; i++) {
		struct sim_host *host = ensemble->hosts[i];
		struct sim_request request = {.session = SIM_CLIENTS_MAX + 1, .opcode = SIM_OPEN};

		request.cxid = ++crowd->probes;
		request.attachment = (uint32_t)request.cxid;
		if (host->is_serving && !sim_host_is_paused(host))
			sim_server_ask(sim_server_of(host), &request);
	}
}

/* ---- a run ---- */

static bool has_written(struct sim_ensemble *ensemble)
{
	const struct crowd *crowd = ensemble->crowd;

	return sim_check_count(ensemble->check) > crowd->transactions ||
	       ensemble->client_count == 0;
}

static void recover(struct sim_ensemble *ensemble, int64_t until_us)
{
	struct crowd *crowd = ensemble->crowd;

	crowd->transactions = sim_check_count(ensemble->check);
	if (!sim_ensemble_need(ensemble, has_written, until_us, "no write commits"))
		return;
	ensemble->recovered_us = ensemble->world.now_us;
	let_ask(ensemble, false);
	(void)sim_ensemble_need(ensemble, sim_ensemble_is_current, until_us,
				"not every server has the whole history");
}

static void reconfigure(struct sim_ensemble *ensemble, const char *server_lines)
{
	struct sim_host *leader = sim_ensemble_leader(ensemble);

	if (leader)
		(void)sim_reconfigure(leader, server_lines); /* or another time */
}

static void count(const struct sim_ensemble *ensemble, struct sim_tally *tally)
{
	for (int i = 0; i < ensemble->client_count; i++)
		sim_tally_add(tally, "acknowledged", sim_clients_of(ensemble)[i].acknowledged);
}

static const char *mutation_name(int mutation)
{
	static const char *const names[ZAB_MUTATION_COUNT] = {
		[ZAB_MUTATION_NONE] = "none",
		[ZAB_MUTATION_SKIP_ACCEPTED_EPOCH] = "skip-accepted-epoch",
		[ZAB_MUTATION_NEW_LINES_SUFFICE] = "new-lines-suffice",
		[ZAB_MUTATION_EPOCH_BEFORE_HISTORY] = "epoch-before-history",
		[ZAB_MUTATION_ACK_NEWLEADER_EARLY] = "ack-newleader-early",
		[ZAB_MUTATION_ACK_EARLY] = "ack-early",
		[ZAB_MUTATION_LEADER_COUNTS_UNLOGGED] = "leader-counts-unlogged",
		[ZAB_MUTATION_MINORITY] = "minority",
		[ZAB_MUTATION_MINORITY_ELECTION] = "minority-election",
		[ZAB_MUTATION_KEEP_AT_TRUNC] = "keep-at-trunc",
		[ZAB_MUTATION_DIFF_WITH_HOLE] = "diff-with-hole",
		[ZAB_MUTATION_APPLY_TAIL_AT_RESTART] = "apply-tail-at-restart",
		[ZAB_MUTATION_APPLY_BEFORE_UPTODATE] = "apply-before-uptodate",
		[ZAB_MUTATION_RECONFIG_BEFORE_LOGGED] = "reconfig-before-logged",
		[ZAB_MUTATION_KEEP_LOG_AT_SNAP] = "keep-log-at-snap",
		[ZAB_MUTATION_VOTE_DELIVERED] = "vote-delivered",
		[ZAB_MUTATION_REUSE_EPOCH] = "reuse-epoch",
		[ZAB_MUTATION_EMPTY_VOTES] = "empty-votes",
		[ZAB_MUTATION_STALE_VOTE] = "stale-vote",
		[ZAB_MUTATION_ACK_OVERTAKES] = "ack-overtakes",
		[ZAB_MUTATION_NO_DRAIN] = "no-drain",
		[ZAB_MUTATION_NEWLEADER_BEFORE_SNAP] = "newleader-before-snap",
		[ZAB_MUTATION_OBSERVER_COUNTS] = "observer-counts",
		[ZAB_MUTATION_YIELD_TO_OLD_DISK] = "yield-to-old-disk",
		[ZAB_MUTATION_IGNORE_MARKS] = "ignore-marks",
		[ZAB_MUTATION_LAGGING_LEADS] = "lagging-leads",
		[ZAB_MUTATION_FORMING_ENDS_EARLY] = "forming-ends-early",
		[ZAB_MUTATION_REPLACE_ALONE] = "replace-alone",
		[ZAB_MUTATION_WAIT_FOR_GONE] = "wait-for-gone",
		[ZAB_MUTATION_STALLED_LEADS] = "stalled-leads",
		[ZAB_MUTATION_OLD_QUORUM_SUFFICES] = "old-quorum-suffices",
		[ZAB_MUTATION_ACTIVATE_EARLY] = "activate-early",
		[ZAB_MUTATION_NEVER_WITHDRAW] = "never-withdraw",
		[ZAB_MUTATION_IGNORE_ELECTION] = "ignore-election",
		[ZAB_MUTATION_LEASE_WITHOUT_QUORUM] = "lease-without-quorum",
		[ZAB_MUTATION_ALL_LOG_MOVES] = "all-log-moves",
		[ZAB_MUTATION_NEWLEADER_BEFORE_HISTORY] = "newleader-before-history",
		[ZAB_MUTATION_FOLLOW_ANY_LEADER] = "follow-any-leader",
		[ZAB_MUTATION_ADMIT_ANY_LEARNER] = "admit-any-learner",
		[ZAB_MUTATION_TRUNC_TO_APPLIED] = "trunc-to-applied",
		[ZAB_MUTATION_KEEP_OLD_TAIL] = "keep-old-tail",
		[ZAB_MUTATION_SKIP_OWN_PROMISE] = "skip-own-promise",
		[ZAB_MUTATION_DAMAGED_FORM] = "damaged-form",
		[ZAB_MUTATION_DAMAGED_IS_MEMBER] = "damaged-is-member",
		[ZAB_MUTATION_TORN_VOTES_AT_ONCE] = "torn-votes-at-once",
		[ZAB_MUTATION_OLD_COPY_VOTES] = "old-copy-votes",
		[ZAB_MUTATION_LOGLESS_FORM] = "logless-form",
	};

	return mutation < ZAB_MUTATION_COUNT ? names[mutation] : NULL;
}

const struct sim_kind sim_small_servers = {
	.name = "zabsim",
	.mutation_name = mutation_name,
	.new_host = new_host,
	.free_host = free_host,
	.begin = begin,
	.end = end,
	.let_ask = let_ask,
	.probe = probe,
	.client_count_max = SIM_CLIENTS_MAX,
	.reconfigure = reconfigure,
	.story_one_in = 2,
	.recover = recover,
	.count = count,
};
