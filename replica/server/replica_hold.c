/* The replica decides whether its server survives an election (hold.h), and for how long. */
#include "replica/server/replica_impl.h"

/* An election connection that was only replaced is back within this time. */
enum { REACH_GRACE_MS = 300 };

static size_t count_clients(const struct replica *replica)
{
	size_t count = 0;

	map_for_each (&replica->clients, at)
		count += map_item(at, struct replica_client, by_id)->state == CLIENT_SERVED;
	return count;
}

/* Return for how long the last role had no proof of a quorum before it ended. */
static msec_t waited_ms(const struct replica *replica)
{
	return replica->hold.began_ms - zab_get_lease(replica->zab).backed_ms;
}

static bool follows_silence(const struct replica *replica)
{
	return waited_ms(replica) >= replica->config.zab.silence_ms;
}

bool replica_begin_hold(struct replica *replica)
{
	if (replica->hold.is_active)
		return true;
	if (!replica->hold.terms.can_hold || count_clients(replica) == 0 ||
	    zab_has_diverged(replica->zab)) {
		replica_count_outcome_of_all(replica, replica->hold.terms.can_hold
							      ? OUTCOME_SNAPSHOT
							      : OUTCOME_UNSUPPORTED);
		return false;
	}
	replica->hold.is_active = true;
	replica->hold.began_ms = replica->now_ms;
	replica->is_server_hidden = true;
	server_hold(replica->server);
	if (replica->hold.has_master || !follows_silence(replica))
		server_shorten_leases(replica->server);
	return true;
}

/* A configuration can also come with an election, and not by a transaction. */
static void update_config(struct replica *replica)
{
	const struct members *members = zab_members(replica->zab);
	const struct znode *znode = tree_find(replica->tree, bytes_of_text(TREE_CONFIG_PATH));

	if (znode && !bytes_equal(znode_data(znode), bytes_of(members->text, members->text_size)))
		replica_set_config(replica);
}

void replica_abandon_hold(struct replica *replica, enum failover_outcome outcome, const char *why)
{
	size_t count;

	if (!replica->hold.is_active)
		return;
	count = count_clients(replica);
	if (count > 0)
		replica_log(replica, LOG_LEVEL_INFO, "closing %zu held client connections: %s",
			    count, why);
	replica_count_outcome_of_all(replica, outcome);
	replica_drop_server(replica);
	update_config(replica);
}

/* Abandon the hold if the connections can't be kept in that role. */
static void review_role(struct replica *replica, const struct zab_action *role)
{
	const struct replica_hold *hold = &replica->hold;

	if (role->moves_since == 0 || role->moves_since > hold->epoch + 1)
		replica_abandon_hold(replica, OUTCOME_UNSUPPORTED,
				     "a leader may not have logged the moves of sessions");
	else if (role->has_keeper_writes != hold->terms.has_keeper_writes)
		replica_abandon_hold(replica, OUTCOME_UNSUPPORTED,
				     "the new leader supports other extensions of the protocol");
	/* The barrier could overtake the requests that an observer master still relays. */
	else if (role->epoch == hold->epoch && (role->is_master || hold->has_master))
		replica_abandon_hold(replica, OUTCOME_OBSERVER_MASTER,
				     "an observer master may still have their requests");
	else if (role->state == ZAB_LEADING && replica->config.keeps_leader_free)
		replica_abandon_hold(replica, OUTCOME_ROLE,
				     "this server leads, and leaderServes is off");
}

void replica_serve_role(struct replica *replica, const struct zab_action *role)
{
	enum server_role server_role = role->state == ZAB_LEADING ? SERVER_LEADER : SERVER_LEARNER;
	struct replica_hold *hold = &replica->hold;

	review_role(replica, role);
	hold->epoch = role->epoch;
	hold->has_led = role->state == ZAB_LEADING;
	hold->has_master = role->is_master;
	hold->terms.has_leases = role->has_lease && !replica->config.ignores_leases;
	hold->terms.can_hold = role->moves_since != 0 && replica->config.hold_ms > 0;
	hold->terms.has_keeper_writes = role->has_keeper_writes;
	replica->had_apache_leader = !role->has_keeper_writes;
	update_config(replica);
	if (!hold->is_active) {
		replica_begin_server(replica, server_role, role->epoch);
		return;
	}
	hold->is_active = false;
	replica->is_server_hidden = false;
	server_rejoin(replica->server, server_role, role->epoch, replica->appended);
}

/*
 * Return when the member stops hoping for a quorum, or INT64_MAX.
 *
 * A leader that is cut off steps down only after syncLimit, so its clients may have waited long
 * enough already. Peers that are unreachable after a silence may only have lost their network, and
 * Apache's members would wait syncLimit for them.
 */
static msec_t hopeless_at_ms(const struct replica *replica)
{
	const struct replica_hold *hold = &replica->hold;
	const struct zab_config *config = &replica->config.zab;
	msec_t backed_ms = zab_get_lease(replica->zab).backed_ms;
	msec_t soon_ms = replica->looking_ms + REACH_GRACE_MS;

	if (replica->state != ZAB_LOOKING)
		return INT64_MAX;
	if (hold->has_led && waited_ms(replica) >= replica->config.hold_ms)
		return soon_ms;
	if (zab_may_reach_quorum(replica->zab))
		return INT64_MAX;
	if (!follows_silence(replica))
		return soon_ms;
	return msec_max(soon_ms, backed_ms + config->sync_limit * config->tick_ms);
}

msec_t replica_hold_end_ms(const struct replica *replica)
{
	msec_t hold_ms = replica->config.hold_ms;

	if (!replica->hold.is_active)
		return INT64_MAX;
	if (replica->state != ZAB_LOOKING && replica->config.extends_hold)
		return zab_sync_advanced_ms(replica->zab) + hold_ms;
	return msec_min(replica->hold.began_ms + hold_ms, hopeless_at_ms(replica));
}

void replica_review_hold(struct replica *replica)
{
	if (!zab_has_readable_data(replica->zab))
		replica_abandon_hold(replica, OUTCOME_SNAPSHOT,
				     "this server's data is going to be replaced");
	else if (replica->now_ms < replica_hold_end_ms(replica))
		return;
	else if (hopeless_at_ms(replica) != INT64_MAX)
		replica_abandon_hold(replica, OUTCOME_NO_QUORUM, "no quorum is reachable");
	else
		replica_abandon_hold(replica, OUTCOME_TIMEOUT,
				     "no leader was joined within clientHoldMs");
}
