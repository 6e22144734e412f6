#include "t/sim/check/check.h"

#include <inttypes.h>
#include <stdlib.h>

#include "src/base/assert.h"
#include "src/base/mem.h"
#include "t/sim/check/check-impl.h"
#include "t/sim/core/app.h"

struct sim_check *sim_check_new(struct sim_world *world, const struct members *members)
{
	struct sim_check *check = mem_zalloc(sizeof(*check));

	check->world = world;
	members_copy(&check->members, members);
	return check;
}

void sim_check_free(struct sim_check *check)
{
	if (!check)
		return;
	members_release(&check->members);
	free(check->history);
	free(check);
}

void sim_check_only_consequences(struct sim_check *check)
{
	check->only_consequences = true;
}

void sim_check_set_members(struct sim_check *check, const struct members *members)
{
	members_release(&check->members);
	members_copy(&check->members, members);
}

void sim_check_add_disk(struct sim_check *check, int64_t sid, const struct sim_disk *disk,
			bool is_stranger)
{
	if (check)
		check->servers[sid] =
			(struct sim_witness){.disk = disk, .is_stranger = is_stranger};
}

/* ---- quorums, as they are and not as anybody believes ---- */

struct asked {
	const struct sim_check *check;
	sim_voter_fn *has;
	int64_t what;
};

static bool asked_has(const void *data, int64_t sid)
{
	const struct asked *asked = data;

	return asked->has(asked->check, sid, asked->what);
}

bool sim_check_quorum(const struct sim_check *check, sim_voter_fn *has, int64_t what)
{
	struct asked asked = {check, has, what};

	return members_is_quorum(&check->members, asked_has, &asked);
}

static bool voter_holds(const struct sim_check *check, int64_t sid, int64_t zxid)
{
	const struct sim_witness *server = &check->servers[sid];

	return !server->is_stranger &&
	       (sim_disk_holds(server->disk, zxid) || zxid <= server->disk->wiped_zxid);
}

bool sim_check_is_held(struct sim_check *check, zxid_t zxid)
{
	if (check->held != zxid && sim_check_quorum(check, voter_holds, zxid))
		check->held = zxid;
	return check->held == zxid;
}

static bool voter_reached(const struct sim_check *check, int64_t sid, int64_t epoch)
{
	const struct sim_witness *server = &check->servers[sid];

	return !server->is_stranger &&
	       (server->disk->current_epoch >= epoch || server->disk->wiped_epoch >= epoch);
}

bool sim_check_voter_promised(const struct sim_check *check, int64_t sid, int64_t epoch)
{
	const struct sim_disk *disk = check->servers[sid].disk;

	return disk->accepted_epoch >= epoch || disk->wiped_accepted_epoch >= epoch;
}

struct sim_epoch *sim_check_epoch_of(struct sim_check *check, uint32_t number)
{
	ASSERT(number < SIM_EPOCHS_MAX);
	return &check->epochs[number];
}

/* ---- the history ---- */

/* How many transactions are below it. */
static size_t count_below(const struct sim_check *check, zxid_t zxid)
{
	size_t low = 0;
	size_t high = check->count;

	while (low < high) {
		size_t middle = (low + high) / 2;

		if (check->history[middle].zxid < zxid)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

size_t sim_check_place(const struct sim_check *check, zxid_t zxid)
{
	size_t place = count_below(check, zxid);

	return place < check->count && check->history[place].zxid == zxid ? place : check->count;
}

zxid_t sim_check_last_up_to(const struct sim_check *check, zxid_t zxid)
{
	size_t count = count_below(check, zxid + 1);

	return count > 0 ? check->history[count - 1].zxid : 0;
}

static zxid_t last_of(const struct sim_check *check)
{
	return check->count > 0 ? check->history[check->count - 1].zxid : 0;
}

static void append(struct sim_check *check, int64_t sid, zxid_t zxid, uint64_t hash)
{
	zxid_t last = last_of(check);
	bool follows = zxid == last + 1 ||
		       (zxid_epoch(zxid) > zxid_epoch(last) && zxid_counter(zxid) == 1);

	if (!follows)
		sim_fail(check->world,
			 "server %" PRId64 " delivers 0x%" PRIx64
			 ", but the history ends at 0x%" PRIx64,
			 sid, zxid, last);
	if (!check->only_consequences && !sim_check_is_held(check, zxid))
		sim_fail(check->world,
			 "server %" PRId64 " delivers 0x%" PRIx64 ", which no quorum has durable",
			 sid, zxid);
	check->history =
		mem_grow(check->history, check->count, &check->capacity, sizeof(check->history[0]));
	check->history[check->count++] = (struct sim_entry){zxid, hash};
}

size_t sim_check_restored(struct sim_check *check, int64_t sid, zxid_t zxid)
{
	size_t count;

	if (!check)
		return 0;
	count = count_below(check, zxid);
	if (zxid_counter(zxid) != 0) { /* else an epoch without a transaction yet, or nothing */
		if (sim_check_place(check, zxid) == check->count)
			sim_fail(check->world,
				 "server %" PRId64 " has a tree at 0x%" PRIx64
				 ", which was never committed",
				 sid, zxid);
		else
			count++;
	}
	check->servers[sid].position = count;
	return count;
}

size_t sim_check_delivered(struct sim_check *check, int64_t sid, zxid_t zxid, struct bytes txn)
{
	uint64_t hash = sim_hash(0, txn.data, bytes_size(txn));
	const struct sim_entry *entry;
	struct sim_witness *server;

	if (!check || check->world->has_failed)
		return 0;
	server = &check->servers[sid];
	if (sim_is_reconfig(txn) && !sim_disk_holds(server->disk, zxid))
		sim_fail(check->world,
			 "server %" PRId64 " delivers the reconfig 0x%" PRIx64
			 ", which its own log does not hold",
			 sid, zxid);
	if (server->position == check->count)
		append(check, sid, zxid, hash);
	entry = &check->history[server->position];
	if (entry->zxid != zxid)
		sim_fail(check->world,
			 "server %" PRId64 " delivers 0x%" PRIx64
			 " where the history has 0x%" PRIx64,
			 sid, zxid, entry->zxid);
	else if (entry->hash != hash)
		sim_fail(check->world, "server %" PRId64 " delivers other bytes at 0x%" PRIx64, sid,
			 zxid);
	return server->position++;
}

void sim_check_proposed(struct sim_check *check, int64_t sid, zxid_t zxid)
{
	if (check && sim_check_leader(check, zxid_epoch(zxid)) != sid)
		sim_fail(check->world,
			 "server %" PRId64 " proposes 0x%" PRIx64
			 " in an epoch that it does not lead",
			 sid, zxid);
}

size_t sim_check_count(const struct sim_check *check)
{
	return check->count;
}

bool sim_check_is_current(const struct sim_check *check, int64_t sid)
{
	return check->servers[sid].position == check->count;
}

/* ---- roles ---- */

struct electors {
	const struct sim_heard *heard;
	int64_t sid, leader;
};

static bool elector_has(const void *data, int64_t sid)
{
	const struct electors *electors = data;

	return sid == electors->sid ||
	       (electors->heard[sid].votes & UINT32_C(1) << electors->leader);
}

void sim_check_appointed(struct sim_check *check, int64_t sid, int64_t leader)
{
	if (check)
		check->servers[sid].appointments |= UINT32_C(1) << leader;
}

void sim_check_elected(struct sim_check *check, int64_t sid, int64_t leader)
{
	struct electors electors = {.sid = sid, .leader = leader};

	if (!check || check->only_consequences)
		return;
	if (check->servers[sid].appointments & UINT32_C(1) << leader) {
		check->servers[sid].appointments &= ~(UINT32_C(1) << leader);
		return;
	}
	electors.heard = check->servers[sid].heard;
	/* A member may take the leader's word, for which the leader was checked. */
	if (sid != leader && electors.heard[leader].has_led &&
	    check->servers[sid].disk->standing == ZAB_MEMBER)
		return;
	if (!members_is_quorum(&check->members, elector_has, &electors))
		sim_fail(check->world,
			 "server %" PRId64 " takes %" PRId64
			 " for elected, without a quorum of votes",
			 sid, leader);
}

/*
 * Of the epochs before. There can be a later one already: the last ack of NEWLEADER was long under
 * way, and who sent it has gone on. That leader can commit nothing any more.
 */
static bool has_history_before(const struct sim_check *check, int64_t sid, uint32_t number)
{
	size_t position = check->servers[sid].position;

	return position == check->count || zxid_epoch(check->history[position].zxid) >= number;
}

static void check_leader(struct sim_check *check, int64_t sid, uint32_t number)
{
	struct sim_epoch *epoch = sim_check_epoch_of(check, number);

	if (epoch->leader)
		sim_fail(check->world, "epoch %u is established by %" PRId64 " and by %" PRId64,
			 number, epoch->leader, sid);
	if (!check->only_consequences && !sim_check_quorum(check, voter_reached, number))
		sim_fail(check->world, "server %" PRId64 " leads epoch %u without a quorum in it",
			 sid, number);
	if (!has_history_before(check, sid, number))
		sim_fail(check->world,
			 "server %" PRId64
			 " leads epoch %u without the history before it, up to 0x%" PRIx64,
			 sid, number, last_of(check));
	epoch->leader = sid;
	epoch->established_us = check->world->now_us;
	if (number > check->established)
		check->established = number;
}

void sim_check_serving(struct sim_check *check, int64_t sid, enum zab_state state, uint32_t number)
{
	uint32_t current;

	if (!check)
		return;
	current = check->servers[sid].disk->current_epoch;
	if (!check->only_consequences && current != number)
		sim_fail(check->world, "server %" PRId64 " serves epoch %u, but its disk says %u",
			 sid, number, current);
	if (state == ZAB_LEADING)
		check_leader(check, sid, number);
	else if (sim_check_leader(check, number) == 0)
		sim_fail(check->world, "server %" PRId64 " serves epoch %u, which nobody leads",
			 sid, number);
}

/*
 * A log must agree with the leader's log about all earlier epochs. This holds until that leader
 * accepts a later epoch, whose leader may truncate its log before it changes its current epoch.
 */
static void check_same_log(struct sim_check *check, int64_t sid, uint32_t number, int64_t leader)
{
	const struct sim_disk *disk = check->servers[leader].disk;
	const struct sim_generation *own = &check->servers[sid].disk->valid;
	const struct sim_generation *its = &disk->valid;

	if (disk->current_epoch != number || disk->accepted_epoch != number || its->row_count == 0)
		return;
	for (size_t i = 0; i < own->row_count; i++) {
		zxid_t zxid = own->rows[i].zxid;
		const struct sim_row *row;

		if (zxid < its->rows[0].zxid || zxid_epoch(zxid) >= number)
			continue;
		row = sim_disk_row(disk, zxid);
		if (!row || !bytes_equal(blob_bytes(row->txn), blob_bytes(own->rows[i].txn))) {
			sim_fail(check->world,
				 "server %" PRId64 " is in epoch %u with 0x%" PRIx64
				 ", which its leader %" PRId64 " has not",
				 sid, number, zxid, leader);
			return;
		}
	}
}

static bool voter_is(const struct sim_check *check, int64_t sid, int64_t wanted)
{
	return sid == wanted;
}

/* A leader that is a quorum by itself has nobody to offer its epoch to: it accepts it. */
static void note_lone_offer(struct sim_check *check, int64_t sid)
{
	struct sim_epoch *epoch =
		sim_check_epoch_of(check, check->servers[sid].disk->accepted_epoch);

	if (epoch->offerers == 0 && sim_check_quorum(check, voter_is, sid))
		epoch->offerers = UINT64_C(1) << sid;
}

void sim_check_epochs(struct sim_check *check, int64_t sid, bool may_lead)
{
	struct sim_witness *server;
	const struct sim_epoch *epoch;
	uint32_t number;

	if (!check || check->only_consequences)
		return;
	if (may_lead)
		note_lone_offer(check, sid);
	server = &check->servers[sid];
	number = server->disk->current_epoch;
	epoch = sim_check_epoch_of(check, number);
	if (number == 0 || number == server->current_epoch)
		return;
	server->current_epoch = number;
	/* One can be of the moment between a TRUNC and the epoch that it was for. */
	if (server->disk->standing == ZAB_COPY || server->disk->standing == ZAB_DAMAGED)
		return;
	may_lead = may_lead || epoch->offerers >> sid & 1; /* it has given up meanwhile */
	if (may_lead && (epoch->candidate == 0 || epoch->candidate == sid))
		return;
	if (epoch->candidate == 0)
		sim_fail(check->world,
			 "server %" PRId64 " is in epoch %u, which nobody has said NEWLEADER of",
			 sid, number);
	else if (sim_disk_logged(server->disk) < epoch->initial_zxid)
		sim_fail(check->world,
			 "server %" PRId64 " is in epoch %u with a log up to 0x%" PRIx64
			 ", below 0x%" PRIx64 " where that epoch begins",
			 sid, number, sim_disk_logged(server->disk), epoch->initial_zxid);
	else
		check_same_log(check, sid, number, epoch->candidate);
}

uint32_t sim_check_epoch(const struct sim_check *check)
{
	return check->established;
}

int64_t sim_check_leader(const struct sim_check *check, uint32_t epoch)
{
	ASSERT(epoch < SIM_EPOCHS_MAX);
	return check->epochs[epoch].leader;
}
