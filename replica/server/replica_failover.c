/* The replica measures each failover, and reports it in one line, in metrics and in an action. */
#include <stdio.h>

#include "replica/quorum/notification.h"
#include "replica/server/replica_impl.h"

static void enter_phase(struct replica *replica, int phase)
{
	struct replica_failover *failover = &replica->failover;

	failover->phase_ms[failover->phase] += replica->now_ms - failover->phase_began_ms;
	failover->phase_began_ms = replica->now_ms;
	failover->phase = phase;
}

/* If a role ends before its barrier, the same failover continues. */
void replica_begin_failover(struct replica *replica, const char *cause)
{
	struct replica_failover *failover = &replica->failover;

	if (failover->phase == FAILOVER_PHASE_NONE)
		(void)snprintf(failover->cause, sizeof(failover->cause), "%s", cause); /* or cut */
	enter_phase(replica, FAILOVER_PHASE_ELECTION);
	map_for_each (&replica->clients, at) {
		struct replica_client *client = map_item(at, struct replica_client, by_id);

		client->awaits_outcome = client->state == CLIENT_SERVED;
	}
}

void replica_note_failover_phase(struct replica *replica, const struct zab_action *role)
{
	if (replica->failover.phase == FAILOVER_PHASE_NONE)
		return;
	if (role->state == ZAB_LOOKING) {
		if (replica->failover.election_count++ == 0)
			replica->failover.is_planned = role->sid >= 0;
		enter_phase(replica, FAILOVER_PHASE_ELECTION);
	} else {
		enter_phase(replica,
			    role->is_serving ? FAILOVER_PHASE_BARRIER : FAILOVER_PHASE_SYNC);
	}
}

void replica_count_outcome(struct replica *replica, struct replica_client *client,
			   enum failover_outcome outcome)
{
	if (!client->awaits_outcome)
		return;
	client->awaits_outcome = false;
	replica->failover.counts[outcome]++;
	if (replica->config.server.metrics)
		replica->config.server.metrics->failover_connections[outcome]++;
}

void replica_count_outcome_of_all(struct replica *replica, enum failover_outcome outcome)
{
	map_for_each (&replica->clients, at)
		replica_count_outcome(replica, map_item(at, struct replica_client, by_id), outcome);
}

static void log_summary(struct replica *replica, size_t write_count)
{
	const struct replica_failover *failover = &replica->failover;
	long long election_ms = failover->phase_ms[FAILOVER_PHASE_ELECTION];
	long long sync_ms = failover->phase_ms[FAILOVER_PHASE_SYNC];
	long long barrier_ms = failover->phase_ms[FAILOVER_PHASE_BARRIER];
	struct replica_action action = {.type = REPLICA_FAILOVER};
	struct buf closed;

	buf_init(&closed, SIZE_MAX);
	for (enum failover_outcome outcome = 0; outcome < OUTCOME_COUNT; outcome++)
		if (outcome != OUTCOME_KEPT && failover->counts[outcome] > 0)
			buf_printf(&closed, ", %zu closed (%s)", failover->counts[outcome],
				   failover_outcome_name(outcome));
	buf_append(&closed, "", 1);
	action.zab.text = replica_log(
		replica, LOG_LEVEL_INFO,
		"failover took %lld ms (election %lld, synchronization %lld, barrier %lld); "
		"connections: %zu kept%s; held writes: %zu; cause: %s",
		election_ms + sync_ms + barrier_ms, election_ms, sync_ms, barrier_ms,
		failover->counts[OUTCOME_KEPT], (const char *)closed.data, write_count,
		failover->cause);
	replica_put(replica, &action);
	buf_release(&closed);
}

void replica_end_failover(struct replica *replica)
{
	struct metrics *metrics = replica->config.server.metrics;
	const msec_t *phase_ms = replica->failover.phase_ms;
	size_t write_count;

	if (!server_has_released(replica->server, &write_count))
		return;
	enter_phase(replica, FAILOVER_PHASE_NONE);
	replica_count_outcome_of_all(replica, OUTCOME_KEPT);
	log_summary(replica, write_count);
	metrics_count(metrics, METRIC_FAILOVERS, 1);
	metrics_count(metrics, METRIC_PLANNED_FAILOVERS, replica->failover.is_planned);
	metrics_count(metrics, METRIC_HELD_WRITES, write_count);
	metrics_observe(metrics, METRIC_FAILOVER_ELECTION_TIME, phase_ms[FAILOVER_PHASE_ELECTION]);
	metrics_observe(metrics, METRIC_FAILOVER_SYNC_TIME, phase_ms[FAILOVER_PHASE_SYNC]);
	metrics_observe(metrics, METRIC_FAILOVER_BARRIER_TIME, phase_ms[FAILOVER_PHASE_BARRIER]);
	replica->failover = (struct replica_failover){0};
}

/* Members also repeat their votes outside elections, and those are not traced. */
void replica_trace_vote(struct replica *replica, const char *direction, int64_t sid,
			struct bytes bytes)
{
	struct notification heard;

	if (!replica->config.server.traces || notification_read(bytes, &heard) < 0 ||
	    (replica->state != ZAB_LOOKING && heard.state != ZAB_LOOKING))
		return;
	replica_log(replica, LOG_LEVEL_DEBUG,
		    "vote %s server %lld: %s, round %lld, leader %lld, epoch %lld, zxid 0x%llx",
		    direction, (long long)sid, zab_state_name(heard.state),
		    (long long)heard.election_epoch, (long long)heard.vote.leader,
		    (long long)heard.vote.peer_epoch, (unsigned long long)heard.vote.zxid);
}
