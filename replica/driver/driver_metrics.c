/* What is measured where the replica meets its disk and its peers (replica/metrics/metrics.h). */
#include "replica/driver/driver_metrics.h"

/* ---- the disk ---- */

void driver_note_log(int64_t took_us, size_t count, void *data)
{
	struct driver *driver = data;

	if (took_us / 1000 > driver->config->slow_commit_ms) {
		driver->measures->slow_sync_count++;
		events_note_slow_sync(&driver->measures->events, took_us / 1000,
				      loop_now_ms(driver->loop));
	}
	driver->metrics->sync_us += (uint64_t)took_us;
	metrics_observe(driver->metrics, METRIC_FSYNC_TIME, took_us / 1000);
	metrics_observe(driver->metrics, METRIC_FLUSH_TIME, took_us / 1000);
	metrics_count(driver->metrics, METRIC_LOGGED, count);
	metrics_observe(driver->metrics, METRIC_BATCH_SIZE, (int64_t)count);
}

void driver_note_tree(int64_t took_us, void *data)
{
	struct driver *driver = data;

	driver->measures->tree_wall_ms = msec_wall();
	metrics_observe(driver->metrics, METRIC_SNAPSHOT_TIME, took_us / 1000);
}

/* ---- roles: QuorumPeer, Follower, Observer, Leader ---- */

static void begin_search(struct driver *driver, msec_t now_ms)
{
	metrics_count(driver->metrics, METRIC_LOOKING, 1);
	/* A search that led to no role that serves goes on. */
	if (driver->measures->unavailable_ms == 0)
		driver->measures->unavailable_ms = now_ms;
	driver->measures->voted_ms = 0;
}

static void end_search(struct driver *driver, msec_t now_ms)
{
	struct zab_status status;

	if (driver->measures->voted_ms != 0)
		return;
	driver->measures->voted_ms = now_ms;
	zab_get_status(replica_zab(driver->replica), &status);
	metrics_observe(driver->metrics, METRIC_ELECTION_TIME, status.election_ms);
}

static void begin_to_serve(struct driver *driver, enum zab_state state, msec_t now_ms)
{
	if (state == ZAB_FOLLOWING)
		metrics_observe(driver->metrics, METRIC_FOLLOWER_SYNC_TIME,
				now_ms - driver->measures->voted_ms);
	else if (state == ZAB_OBSERVING)
		metrics_observe(driver->metrics, METRIC_OBSERVER_SYNC_TIME,
				now_ms - driver->measures->voted_ms);
	if (driver->measures->unavailable_ms == 0)
		return;
	metrics_observe(driver->metrics, METRIC_UNAVAILABLE_TIME,
			now_ms - driver->measures->unavailable_ms);
	if (state == ZAB_LEADING)
		metrics_observe(driver->metrics, METRIC_LEADER_UNAVAILABLE_TIME,
				now_ms - driver->measures->unavailable_ms);
	driver->measures->unavailable_ms = 0;
}

static void note_event(struct driver *driver, const struct zab_action *action, msec_t now_ms)
{
	struct zab_status status;

	if (action->state != ZAB_LOOKING && !action->is_serving)
		return;
	if (action->state == ZAB_LOOKING && action->sid >= 0) {
		events_note_appointment(&driver->measures->events, action->sid, now_ms);
		return;
	}
	zab_get_status(replica_zab(driver->replica), &status);
	events_note_role(&driver->measures->events, action->state, status.leader, action->epoch,
			 now_ms);
}

void driver_note_failover(struct driver *driver, const char *summary)
{
	events_note_failover(&driver->measures->events, summary, loop_now_ms(driver->loop));
}

void driver_note_role(struct driver *driver, const struct zab_action *action)
{
	msec_t now_ms = loop_now_ms(driver->loop);

	note_event(driver, action, now_ms);
	if (action->state == ZAB_LOOKING) {
		begin_search(driver, now_ms);
		return;
	}
	end_search(driver, now_ms);
	if (action->is_serving)
		begin_to_serve(driver, action->state, now_ms);
}
