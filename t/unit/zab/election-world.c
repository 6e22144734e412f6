#include "t/unit/zab/election-world.h"

#include <stdio.h>

#include "t/sim/world/ensemble.h"
#include "t/sim/world/mail.h"

msec_t now_ms(const struct world *world)
{
	return world->time.now_us / 1000;
}

/* ---- the network ---- */

static void post(void *data, int64_t to, struct bytes bytes)
{
	struct server *server = data;

	server->world->sent_count++;
	sim_mail_send(server->world->net.mail, server->sid, to, bytes);
}

static void post_notification(void *data, int64_t sid, const struct notification *notification)
{
	struct server *server = data;
	struct notification whole = *notification;
	struct buf buf;

	whole.config = bytes_of(server->world->members.text, server->world->members.text_size);
	buf_init(&buf, NOTIFICATION_SIZE_MAX);
	notification_write(&buf, &whole);
	post(server, sid, buf_bytes(&buf));
	buf_release(&buf);
}

static void tell_apache(struct server *server, const struct sim_event *event)
{
	struct notification notification;

	if (event->type != SIM_HEARD)
		return;
	assert_int_equal(notification_read(event->bytes, &notification), 0);
	notification.config = BYTES_NULL;
	apache_election_notification(&server->apache, event->sid, &notification,
				     now_ms(server->world));
}

static void on_event(void *data, const struct sim_event *event)
{
	struct server *server = data;

	assert_true(server->is_up);
	if (server->is_apache) {
		tell_apache(server, event);
		return;
	}
	if (event->type == SIM_HEARD)
		election_notification(&server->election, event->sid, event->bytes,
				      now_ms(server->world));
	else
		election_set_reachable(&server->election, event->sid,
				       event->type == SIM_REACHABLE ? ELECTION_REACHABLE
								    : ELECTION_UNREACHABLE,
				       now_ms(server->world));
	election_check(&server->election);
}

/* ---- servers ---- */

static void look(struct server *server)
{
	msec_t started_ms = now_ms(server->world);
	struct zab_vote own = {
		.leader = server->sid,
		.zxid = server->zxid,
		.peer_epoch = server->epoch,
	};

	server->is_looking = true;
	server->is_established = false;
	server->leader = 0;
	server->look_at_ms = 0;
	if (server->is_apache) {
		apache_election_start(&server->apache, own, started_ms);
		return;
	}
	if (server->is_empty)
		own.zxid = -1;
	election_start(&server->election, own, started_ms);
	election_check(&server->election);
}

void boot(struct server *server)
{
	struct world *world = server->world;

	assert_false(server->is_up);
	server->is_up = true;
	election_init(&server->election, server->sid, &world->members, post, server);
	apache_election_init(&server->apache, server->sid, world->count, post_notification, server);
	sim_net_up(&world->net, server->sid);
	look(server);
}

void crash(struct server *server)
{
	assert_true(server->is_up);
	server->is_up = false;
	server->is_established = false;
	sim_net_down(&server->world->net, server->sid, false);
	election_release(&server->election);
}

/* The role is taken as soon as the election has found it. */
static void take_role(struct server *server)
{
	struct zab_vote vote = {0};

	if (!server->is_looking)
		return;
	if (server->is_apache) {
		if (server->apache.state == ZAB_LOOKING)
			return;
		vote = server->apache.current;
	} else {
		if (!election_decided(&server->election, &vote))
			return;
		election_settle(&server->election,
				vote.leader == server->sid ? ZAB_LEADING : ZAB_FOLLOWING, vote);
	}
	server->is_looking = false;
	server->leader = vote.leader;
	server->role_ms = now_ms(server->world);
}

static void set_epoch(struct server *server, int64_t epoch, zxid_t zxid)
{
	struct zab_vote vote = server->election.proposal;

	server->epoch = epoch;
	server->zxid = zxid;
	server->is_empty = false;
	server->is_established = true;
	vote.peer_epoch = epoch;
	if (server->is_apache)
		apache_election_set_epoch(&server->apache, epoch);
	else
		election_settle(&server->election, server->election.state, vote);
}

bool is_leading(const struct server *server)
{
	return server->is_up && !server->is_looking && server->leader == server->sid;
}

/* On the quorum port, whatever the election's connections are. */
static bool is_following(const struct server *server, const struct server *leader)
{
	return server->is_up && !server->is_looking && server->leader == leader->sid &&
	       server != leader;
}

/* A leader drops a learner that knows more than itself before it has a quorum. */
static bool knows_more(const struct server *server, const struct server *leader)
{
	return server->epoch > leader->epoch ||
	       (server->epoch == leader->epoch && server->zxid > leader->zxid);
}

static void look_soon(struct server *server)
{
	if (server->look_at_ms == 0)
		server->look_at_ms =
			now_ms(server->world) + 1 + (msec_t)prng_below(&server->world->prng, 100);
}

static void lead(struct server *leader)
{
	struct world *world = leader->world;
	int64_t epoch = leader->epoch;
	int64_t count = 1;

	for_each_server (world, server) {
		if (!is_following(server, leader))
			continue;
		if (!leader->is_established && knows_more(server, leader)) {
			look_soon(server);
			continue;
		}
		count++;
		if (server->epoch > epoch)
			epoch = server->epoch;
	}
	if (count <= world->count / 2) {
		if (now_ms(world) - leader->role_ms >
		    (leader->is_established ? LOST_QUORUM_MS : LEADER_WAIT_MS))
			look(leader);
		return;
	}
	leader->role_ms = now_ms(world);
	if (!leader->is_established)
		set_epoch(leader, epoch + 1,
			  zxid_make((uint32_t)epoch + 1, (uint32_t)prng_below(&world->prng, 3)));
}

static void follow(struct server *server)
{
	struct world *world = server->world;
	struct server *leader = &world->servers[server->leader];

	if (!is_leading(leader)) {
		if (server->is_established)
			look_soon(server); /* the connection broke */
		else if (now_ms(world) - server->role_ms > FOLLOWER_WAIT_MS)
			look(server);
	} else if (leader->is_established &&
		   (!server->is_established || server->epoch != leader->epoch)) {
		set_epoch(server, leader->epoch, leader->zxid);
	}
}

static void run_server(struct server *server)
{
	msec_t at_ms = now_ms(server->world);

	if (server->is_apache) {
		apache_election_tick(&server->apache, at_ms);
	} else if (election_next_tick_ms(&server->election) <= at_ms) {
		election_tick(&server->election, at_ms);
		election_check(&server->election);
	}
	if (server->look_at_ms > 0 && at_ms >= server->look_at_ms)
		look(server);
	take_role(server);
	if (server->is_looking)
		return;
	if (server->leader == server->sid)
		lead(server);
	else
		follow(server);
}

static void step(struct world *world)
{
	sim_world_run_until(&world->time, world->time.now_us + STEP_MS * INT64_C(1000));
	for_each_server (world, server) {
		if (server->is_up)
			run_server(server);
	}
}

void run_for(struct world *world, msec_t ms)
{
	for (msec_t end_ms = now_ms(world) + ms; now_ms(world) < end_ms;)
		step(world);
}

bool is_settled(struct world *world)
{
	const struct server *leader = NULL;

	for_each_server (world, server) {
		const struct server *its_leader = &world->servers[server->leader];

		if (!server->is_up)
			continue;
		if (server->is_looking || server->look_at_ms > 0 || !server->is_established ||
		    (leader && leader != its_leader))
			return false;
		leader = its_leader;
	}
	return leader && is_leading(leader);
}

msec_t run_until_settled(struct world *world, msec_t limit_ms)
{
	msec_t begin_ms = now_ms(world);

	while (!is_settled(world)) {
		if (now_ms(world) - begin_ms > limit_ms) {
			for_each_server (world, server)
				fprintf(stderr,
					"%lld: apache %d up %d looking %d leader %lld est %d "
					"epoch %lld zxid %llx\n",
					(long long)server->sid, server->is_apache, server->is_up,
					server->is_looking, (long long)server->leader,
					server->is_established, (long long)server->epoch,
					(unsigned long long)server->zxid);
			fail_msg("not settled after %lld ms", (long long)limit_ms);
		}
		step(world);
	}
	return now_ms(world) - begin_ms;
}

/* ---- worlds ---- */

void world_init(struct world *world, uint64_t seed, int64_t count, msec_t delay_ms)
{
	*world = (struct world){.count = count};
	prng_init(&world->prng, seed);
	sim_world_init(&world->time, false);
	sim_net_init(&world->net, &world->time, prng_next(&world->prng));
	world->net.delay_us_max = delay_ms * 1000;
	sim_ensemble_members(&world->members, 1, (int)count, (int)count);
	for (int64_t sid = 1; sid <= count; sid++) {
		world->servers[sid] = (struct server){.world = world, .sid = sid};
		sim_net_add(&world->net, sid, on_event, &world->servers[sid]);
	}
}

void world_release(struct world *world)
{
	for_each_server (world, server) {
		if (server->is_up)
			election_release(&server->election);
	}
	sim_net_release(&world->net);
	sim_world_release(&world->time);
	members_release(&world->members);
}

void choose_disks(struct world *world)
{
	for_each_server (world, server) {
		server->epoch = 1 + (int64_t)prng_below(&world->prng, 3);
		server->zxid = zxid_make((uint32_t)(server->epoch - 1),
					 (uint32_t)prng_below(&world->prng, 4));
	}
}

const struct server *best(struct world *world)
{
	const struct server *best = world->servers + 1;

	for_each_server (world, server) {
		if (!knows_more(best, server))
			best = server; /* and of equal ones the larger sid */
	}
	return best;
}

void boot_all(struct world *world)
{
	for_each_server (world, server)
		boot(server);
}

struct server *random_server(struct world *world)
{
	return &world->servers[1 + prng_below(&world->prng, (uint64_t)world->count)];
}

static int64_t up_count(struct world *world)
{
	int64_t count = 0;

	for_each_server (world, server)
		count += server->is_up;
	return count;
}

/* Two servers can't reach each other, or can again. */
static void change_path(struct sim_net *net, int64_t a, int64_t b)
{
	void (*change)(struct sim_net *, int64_t, int64_t) =
		sim_net_is_cut(net, a, b) ? sim_net_mend : sim_net_cut;

	change(net, a, b);
	change(net, b, a);
}

void cause_fault(struct world *world)
{
	struct server *server = random_server(world);
	struct server *other = random_server(world);

	switch (prng_below(&world->prng, 4)) {
	case 0: /* the leader, if there is one */
		server = server->leader > 0 ? &world->servers[server->leader] : server;
		/* fall through */
	case 1:
		if (server->is_up)
			crash(server);
		break;
	case 2:
		if (!server->is_up)
			boot(server);
		break;
	default:
		if (server != other)
			change_path(&world->net, server->sid, other->sid);
	}
}

void end_faults(struct world *world)
{
	int64_t wanted = world->count - (int64_t)prng_below(&world->prng, 2);

	while (up_count(world) < wanted) {
		struct server *server = random_server(world);

		if (!server->is_up)
			boot(server);
	}
	for (int64_t a = 1; a <= world->count; a++)
		for (int64_t b = 1; b < a; b++)
			if (sim_net_is_cut(&world->net, a, b))
				change_path(&world->net, a, b);
}
