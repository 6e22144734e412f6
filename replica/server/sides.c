#include "replica/server/sides.h"

#include <stdlib.h>

#include "replica/server/action.h"
#include "src/base/mem.h"
#include "src/base/number.h"
#include "src/zk/read_lease.h"

struct side {
	struct list link_in_list;
	int64_t sid;     /* of a learner */
	zab_link_t link; /* of a learner that is connected */
	bool is_connected;
	bool has_reported; /* in this role */
	bool is_new;       /* Its report had READERS_NEW. */
	bool is_mixed;
	zxid_t confirmed; /* or READERS_NONE */
	msec_t until_ms;  /* A learner's leases have ended by then. */
	zxid_t asked;     /* of the last WANT that it was sent */
	struct demand demand;
	uint64_t told_version;
};

struct sides {
	struct list all;
	struct side *leader; /* NULL on a leader and a standalone server */
	msec_t began_ms;
	uint64_t version; /* It grows with each change that all sides must hear of. */
	bool has_holders;
	bool has_plain_learner;

	/* A leader, or a standalone server. */
	struct sid_set witnesses; /* These have reported, and were not blind. */
	msec_t unknown_until_ms;  /* The witnesses are no quorum yet. */
	msec_t lost_until_ms;     /* A process that had holders has ended. */
	bool is_blind;
	zxid_t expected; /* A writer of this server will wait for it. */

	/* A learner. */
	struct sid_set listed; /* in the leader's last STATE */
	bool is_leader_blind;
	struct lateness probe;
	zxid_t echo_zxid; /* The probe ends when this one is applied; or 0. */
	bool is_master_late;
};

#define sides_for_each(sides, side)                                                                \
	for (struct side * (side) = next_side((sides), &(sides)->all); (side);                     \
	     (side) = next_side((sides), &(side)->link_in_list))

static struct side *next_side(const struct sides *sides, const struct list *at)
{
	return at->next == &sides->all ? NULL : list_item(at->next, struct side, link_in_list);
}

static struct side *add_side(struct sides *sides, int64_t sid)
{
	struct side *side = mem_alloc(sizeof(*side));

	*side = (struct side){.sid = sid, .confirmed = READERS_NONE};
	list_init(&side->link_in_list);
	list_append(&sides->all, &side->link_in_list);
	return side;
}

static void free_side(struct side *side)
{
	list_remove(&side->link_in_list);
	free(side);
}

static struct side *find_or_add_learner(struct sides *sides, int64_t sid)
{
	sides_for_each (sides, side)
		if (side != sides->leader && side->sid == sid)
			return side;
	return add_side(sides, sid);
}

static bool has_leases(const struct side *side)
{
	return side->confirmed != READERS_NONE;
}

static void send_note(struct server *server, const struct side *side, struct readers_note note,
		      const struct sid_set *sids)
{
	enum server_action_type type =
		side == server->readers.sides->leader ? SERVER_TO_LEADER : SERVER_TO_LEARNER;

	if (!side->is_connected)
		return;
	readers_note_write(action_packet_begin(server, type, side->link, ZAB_READERS), note, sids);
	action_packet_end(server, NULL);
}

/* ---- what a side has ---- */

static void set_confirmed(struct sides *sides, struct side *side, zxid_t zxid)
{
	if (has_leases(side) && zxid != READERS_NONE) {
		side->confirmed = number_max(side->confirmed, zxid);
		return;
	}
	sides->version += side->confirmed != zxid && side != sides->leader;
	side->confirmed = zxid;
	side->asked = 0;
}

static void set_mixed(struct sides *sides, struct side *side, bool is_mixed)
{
	sides->version += side->is_mixed != is_mixed;
	side->is_mixed = is_mixed;
}

void sides_set_limits(struct server *server, struct readers_limits limits)
{
	struct readers_limits *known = &server->readers.leader_limits;

	server->readers.sides->version += known->growth_max != limits.growth_max ||
					  known->enforces_quotas != limits.enforces_quotas;
	*known = limits;
}

static bool is_mixed_beside(const struct sides *sides, const struct side *excepted)
{
	sides_for_each (sides, side)
		if (side != excepted && side->is_mixed)
			return true;
	return sides->has_plain_learner;
}

bool sides_are_mixed(const struct server *server)
{
	return is_mixed_beside(server->readers.sides, NULL);
}

bool sides_review_learners(struct server *server)
{
	const struct readers_memory *memory = server->config.readers;
	struct sides *sides = server->readers.sides;

	if (sides->has_plain_learner == memory->has_plain_learner(memory->data))
		return false;
	sides->has_plain_learner = !sides->has_plain_learner;
	sides->version++;
	return true;
}

/* ---- the leases of an earlier leader ---- */

static bool is_blind(const struct readers_memory *memory, msec_t now_ms)
{
	return !memory->was_member ||
	       now_ms < msec_max(memory->new_until_ms, memory->blind_until_ms);
}

static const struct sid_set *remembered(const struct readers_memory *memory, msec_t now_ms)
{
	return now_ms < memory->others_until_ms ? &memory->others : NULL;
}

static void remember(struct readers_memory *memory, const struct sid_set *sids, bool were_unknown,
		     msec_t now_ms)
{
	if (!remembered(memory, now_ms))
		memory->others.count = 0;
	for (size_t i = 0; i < sids->count; i++) {
		were_unknown |= !sid_set_add(&memory->others, sids->sids[i]);
		memory->others_until_ms = now_ms + ZK_READ_LEASE_MS;
	}
	if (were_unknown)
		memory->blind_until_ms = now_ms + ZK_READ_LEASE_MS;
}

static void inherit_from(struct server *server, int64_t sid)
{
	const struct readers_memory *memory = server->config.readers;
	struct sides *sides = server->readers.sides;
	msec_t until_ms = sides->began_ms + ZK_READ_LEASE_MS;
	struct side *side;

	if (sid == memory->myid) {
		sides->lost_until_ms = msec_max(sides->lost_until_ms, memory->new_until_ms);
		return;
	}
	side = find_or_add_learner(sides, sid);
	if (side->has_reported && side->is_new) {
		sides->lost_until_ms = msec_max(sides->lost_until_ms, until_ms);
	} else if (!side->has_reported) {
		set_confirmed(sides, side, 0);
		side->until_ms = until_ms;
	}
}

/* sids may be NULL. */
static void take_witness(struct server *server, int64_t sid, const struct sid_set *sids)
{
	const struct readers_memory *memory = server->config.readers;
	struct sides *sides = server->readers.sides;

	if (server->now_ms >= sides->unknown_until_ms)
		return;
	for (size_t i = 0; sids && i < sids->count; i++)
		if (!MUTATES(server, SERVER_MUTATION_NO_INHERITANCE))
			inherit_from(server, sids->sids[i]);
	if (sid_set_add(&sides->witnesses, sid) &&
	    memory->is_quorum(memory->data, &sides->witnesses))
		sides->unknown_until_ms = ZAB_NEVER_MS;
}

static void begin_leading(struct server *server)
{
	const struct readers_memory *memory = server->config.readers;
	struct sides *sides = server->readers.sides;

	if (server->role.kind == SERVER_STANDALONE) {
		if (tree_session_count(server->tree) > 0)
			sides->lost_until_ms = memory->new_until_ms;
	} else if (tree_zxid(server->tree) != 0) {
		sides->unknown_until_ms = server->now_ms + ZK_READ_LEASE_MS;
		if (!is_blind(memory, server->now_ms))
			take_witness(server, memory->myid, remembered(memory, server->now_ms));
	}
}

/* Return false if the list is too long. */
static bool list_holders(const struct server *server, struct sid_set *ret_sids)
{
	const struct sides *sides = server->readers.sides;
	bool fits = true;

	ret_sids->count = 0;
	if (sides->has_holders)
		fits = sid_set_add(ret_sids, server->config.readers->myid);
	sides_for_each (sides, side)
		if (has_leases(side))
			fits &= sid_set_add(ret_sids, side->sid);
	return fits;
}

/* ---- roles ---- */

static void begin_following(struct server *server)
{
	struct readers_memory *memory = server->config.readers;
	struct sides *sides = server->readers.sides;
	bool has_leader = server->hold.phase != HOLD_LEADERLESS;

	sides->leader = add_side(sides, -1);
	sides->probe.probe_at_ms = server->now_ms;
	if (has_leader && !memory->has_knowing_leader) {
		sides->leader->is_mixed = memory->is_informed = true;
		return;
	}
	sides->leader->confirmed = 0;
	sides->leader->is_connected = has_leader;
}

void sides_begin_role(struct server *server)
{
	struct sides *sides = mem_alloc(sizeof(*sides));

	*sides = (struct sides){.began_ms = server->now_ms,
				.version = 1,
				.unknown_until_ms = ZAB_NEVER_MS,
				.lost_until_ms = ZAB_NEVER_MS};
	list_init(&sides->all);
	server->readers.sides = sides;
	server->readers.is_lagging = false;
	(void)sides_review_learners(server); /* no side has been told anything yet */
	if (server->role.kind == SERVER_LEARNER)
		begin_following(server);
	else if (role_makes_transactions(server))
		begin_leading(server);
}

void sides_end_role(struct server *server)
{
	struct readers_memory *memory = server->config.readers;
	struct sides *sides = server->readers.sides;

	if (server->role.kind == SERVER_LEADER)
		sides->is_leader_blind = !list_holders(server, &sides->listed) || sides->is_blind;
	memory->was_member |= server->role.kind != SERVER_READ_ONLY;
	remember(memory, &sides->listed, sides->is_leader_blind, server->now_ms);
	list_for_each_safe (&sides->all, at) {
		struct side *side = list_item(at, struct side, link_in_list);

		/* The leader lists only the master for the holders of its observers. */
		if (sides->leader && side != sides->leader && has_leases(side))
			memory->orphans_until_ms =
				msec_max(memory->orphans_until_ms, side->until_ms);
		free_side(side);
	}
	free(sides);
	server->readers.sides = NULL;
}

/* ---- how late this server is ---- */

static void review_probe(struct server *server)
{
	struct sides *sides = server->readers.sides;

	if (sides->echo_zxid != 0 && sides->echo_zxid <= role_applied(server)) {
		sides->echo_zxid = 0;
		lateness_answer(&sides->probe, server->now_ms);
	}
	server->readers.is_lagging =
		sides->is_master_late || lateness_is_slow(&sides->probe, server->now_ms);
}

static void send_probe(struct server *server)
{
	struct sides *sides = server->readers.sides;

	if (!sides->leader || !sides->leader->is_connected ||
	    !lateness_is_due(&sides->probe, server->now_ms))
		return;
	lateness_ask(&sides->probe, server->now_ms);
	send_note(server, sides->leader, (struct readers_note){.kind = READERS_PROBE}, NULL);
}

void sides_note_applied(struct server *server)
{
	if (server->readers.sides->echo_zxid != 0)
		review_probe(server);
}

/* ---- notes that arrive ---- */

static void announce_lease(struct server *server)
{
	struct side *leader = server->readers.sides->leader;

	if (leader)
		send_note(server, leader, (struct readers_note){.kind = READERS_HOLD}, NULL);
}

void sides_note_request(struct server *server, bool is_granted)
{
	send_probe(server);
	if (is_granted)
		announce_lease(server);
}

void sides_expect_write(struct server *server)
{
	struct sides *sides = server->readers.sides;

	if (!sides->leader)
		sides->expected = server->role.proposed;
	else if (has_leases(sides->leader))
		send_note(server, sides->leader, (struct readers_note){.kind = READERS_EXPECT},
			  NULL);
}

/* The sync of the new lease will include all that this server has proposed, or applied. */
static void take_hold(struct server *server, struct side *side)
{
	struct sides *sides = server->readers.sides;

	if (!has_leases(side) && !MUTATES(server, SERVER_MUTATION_HOLD_IGNORED))
		set_confirmed(sides, side,
			      sides->leader ? role_applied(server) : server->role.proposed);
	side->until_ms = server->now_ms + ZK_READ_LEASE_MS;
	announce_lease(server);
}

/* A learner's first report replaces what was known of it, unless its process is new. */
static void take_report(struct server *server, struct side *side, zab_link_t link,
			struct readers_note note, const struct sid_set *sids)
{
	struct sides *sides = server->readers.sides;

	side->is_new = note.flags & READERS_NEW;
	if (side->is_new && has_leases(side))
		sides->lost_until_ms = msec_max(sides->lost_until_ms, side->until_ms);
	side->link = link;
	side->is_connected = side->has_reported = true;
	side->demand = (struct demand){0};
	side->told_version = 0;
	side->until_ms = server->now_ms + ZK_READ_LEASE_MS;
	set_confirmed(sides, side, READERS_NONE);
	set_confirmed(sides, side, note.zxid);
	if (has_leases(side))
		announce_lease(server);
	if (!(note.flags & READERS_BLIND))
		take_witness(server, side->sid, sids);
}

static void take_from_learner(struct server *server, zab_link_t link, int64_t sid,
			      struct readers_note note, const struct sid_set *sids)
{
	struct sides *sides = server->readers.sides;
	struct side *side = find_or_add_learner(sides, sid);
	const struct readers_note echo = {.kind = READERS_ECHO,
					  .flags = server->readers.is_lagging ? READERS_LATE : 0,
					  .zxid = role_applied(server)};

	if (note.kind == READERS_STATE) {
		if (!side->is_connected || side->link != link)
			take_report(server, side, link, note, sids);
		else if (has_leases(side))
			set_confirmed(sides, side, note.zxid);
		set_mixed(sides, side, note.flags & READERS_MIXED);
	} else if (note.kind == READERS_WANT) {
		demand_add(&side->demand, note.zxid);
	} else if (note.kind == READERS_EXPECT && !sides->leader) {
		demand_add(&side->demand, server->role.proposed);
	} else if (note.kind == READERS_HOLD) {
		take_hold(server, side);
	} else if (note.kind == READERS_PROBE) {
		send_note(server, side, echo, NULL);
		send_probe(server);
	}
}

static void take_from_leader(struct server *server, struct readers_note note,
			     const struct sid_set *sids)
{
	struct sides *sides = server->readers.sides;

	if (note.kind == READERS_STATE) {
		set_confirmed(sides, sides->leader, note.zxid);
		set_mixed(sides, sides->leader, note.flags & READERS_MIXED);
		sides_set_limits(server, (struct readers_limits){note.growth_max,
								 note.flags & READERS_QUOTAS});
		sides->listed = *sids;
		sides->is_leader_blind = note.flags & READERS_BLIND;
		server->config.readers->is_informed = true;
	} else if (note.kind == READERS_WANT) {
		demand_add(&sides->leader->demand, note.zxid);
	} else if (note.kind == READERS_ECHO && sides->probe.is_asked) {
		sides->echo_zxid = number_max(1, note.zxid);
		sides->is_master_late = note.flags & READERS_LATE;
	}
}

void sides_take_note(struct server *server, zab_link_t link, int64_t sid, struct readers_note note,
		     const struct sid_set *sids)
{
	const struct side *leader = server->readers.sides->leader;

	if (link != ZAB_LINK_NONE)
		take_from_learner(server, link, sid, note, sids);
	else if (leader && leader->is_connected)
		take_from_leader(server, note, sids);
	review_probe(server);
}

void sides_forget(struct server *server, zab_link_t link)
{
	struct sides *sides = server->readers.sides;

	sides_for_each (sides, side) {
		if (side == sides->leader || side->link != link)
			continue;
		side->is_connected = false;
		side->demand = (struct demand){0};
		set_mixed(sides, side, false);
	}
}

/* ---- notes that are due ---- */

/* The promise does not hold in a mixed ensemble, where a quorum may never report. */
static msec_t blind_until_ms(const struct server *server)
{
	const struct sides *sides = server->readers.sides;

	if (MUTATES(server, SERVER_MUTATION_NEVER_BLIND) || sides_are_mixed(server))
		return ZAB_NEVER_MS;
	return msec_max(sides->unknown_until_ms, sides->lost_until_ms);
}

msec_t sides_expire(struct server *server)
{
	struct sides *sides = server->readers.sides;
	msec_t next_ms = blind_until_ms(server);

	sides->version += sides->is_blind != (server->now_ms < next_ms);
	sides->is_blind = server->now_ms < next_ms;
	if (!sides->is_blind)
		next_ms = INT64_MAX;
	list_for_each_safe (&sides->all, at) {
		struct side *side = list_item(at, struct side, link_in_list);

		if (side == sides->leader)
			continue;
		if (has_leases(side) && server->now_ms >= side->until_ms)
			set_confirmed(sides, side, READERS_NONE);
		if (has_leases(side))
			next_ms = msec_min(next_ms, side->until_ms);
		else if (!side->is_connected)
			free_side(side);
	}
	return next_ms;
}

zxid_t sides_wanted(const struct server *server)
{
	zxid_t zxid = 0;

	sides_for_each (server->readers.sides, side)
		if (demand_is_open(&side->demand))
			zxid = number_max(zxid, side->demand.last);
	return zxid;
}

/* The lowest of the sides' numbers, and the lowest without the side that has it. */
struct lowest {
	const struct side *side;
	int64_t first;
	int64_t second;
};

static void lowest_add(struct lowest *lowest, const struct side *side, int64_t number)
{
	if (number < lowest->first)
		*lowest = (struct lowest){side, number, lowest->first};
	else
		lowest->second = number_min(lowest->second, number);
}

static int64_t lowest_beside(const struct lowest *lowest, const struct side *side)
{
	return side == lowest->side ? lowest->second : lowest->first;
}

static void send_state(struct server *server, struct side *side, zxid_t confirmed)
{
	const struct readers_memory *memory = server->config.readers;
	struct sides *sides = server->readers.sides;
	struct readers_note note = {.kind = READERS_STATE, .zxid = confirmed};
	const struct sid_set *sids = NULL;
	struct sid_set holders;

	note.growth_max = server->readers.leader_limits.growth_max;
	if (server->readers.leader_limits.enforces_quotas)
		note.flags |= READERS_QUOTAS;
	if (is_mixed_beside(sides, side))
		note.flags |= READERS_MIXED;
	if (side == sides->leader && side->told_version == 0) {
		note.flags |= is_blind(memory, server->now_ms) ? READERS_BLIND : 0;
		note.flags |= server->now_ms < memory->new_until_ms ? READERS_NEW : 0;
		sids = remembered(memory, server->now_ms);
	} else if (!sides->leader) {
		note.flags |=
			!list_holders(server, &holders) || sides->is_blind ? READERS_BLIND : 0;
		sids = &holders;
	}
	send_note(server, side, note, sids);
	side->told_version = sides->version;
	demand_tell(&side->demand, confirmed);
}

static bool needs_state(const struct sides *sides, const struct side *side, zxid_t confirmed)
{
	return side->told_version != sides->version || demand_is_met(&side->demand, confirmed) ||
	       (confirmed == READERS_NONE) != (side->demand.told == READERS_NONE);
}

zxid_t sides_exchange(struct server *server, zxid_t wanted, zxid_t confirmed)
{
	struct sides *sides = server->readers.sides;
	zxid_t own = sides->is_blind ? 0 : confirmed;
	struct lowest confirmations = {NULL, own, own};
	zxid_t own_wish = number_max(wanted, sides->expected);
	struct lowest wishes = {NULL, -own_wish, -own_wish};

	sides->version += sides->has_holders != (confirmed != READERS_NONE);
	sides->has_holders = confirmed != READERS_NONE;
	sides_for_each (sides, side) {
		lowest_add(&confirmations, side, side->confirmed);
		if (demand_is_open(&side->demand))
			lowest_add(&wishes, side, -side->demand.last);
	}
	sides_for_each (sides, side) {
		zxid_t wish = -lowest_beside(&wishes, side);

		if (!side->is_connected)
			continue;
		if (needs_state(sides, side, lowest_beside(&confirmations, side)))
			send_state(server, side, lowest_beside(&confirmations, side));
		if (wish > side->confirmed && wish > side->asked) {
			side->asked = wish;
			send_note(server, side, (struct readers_note){READERS_WANT, .zxid = wish},
				  NULL);
		}
	}
	return confirmations.first;
}
