#include "t/sim/scenario/operator.h"

#include "src/base/buf.h"

enum { THINK_MS_MAX = 900, TEXT_SIZE_MAX = 4096, OBSERVER_ONE_IN = 5, ABSENT_ONE_IN = 4 };
/* The last change has to get through, also where clients leave a leader room only now and then. */
enum { INSIST_MS_MAX = 50 };

/* ---- what the operator wants ---- */

static void write_server(struct buf *text, int sid, bool is_observer)
{
	buf_printf(text, "server.%d=127.0.0.1:%d:%d:%s\n", sid, 2000 + sid, 3000 + sid,
		   is_observer ? "observer" : "participant");
}

/* Most servers are voters. */
static void draw_servers(struct sim_operator *admin, struct buf *text)
{
	for (int sid = 1; sid <= admin->ensemble->count; sid++) {
		bool is_absent = sim_one_in(&admin->chance, ABSENT_ONE_IN);
		bool is_observer = sim_one_in(&admin->chance, OBSERVER_ONE_IN);

		if (!is_absent)
			write_server(text, sid, is_observer);
	}
}

/*
 * All servers as voters. Observers don't count for what a new configuration needs, a quorum of its
 * voters in sync, but who is no member does: so where there are any, all leave but the voters.
 */
static void draw_last_servers(struct sim_operator *admin, struct buf *text)
{
	const struct sim_host *leader = sim_ensemble_leader(admin->ensemble);
	const struct members *members = leader ? &leader->config.members : NULL;
	bool has_observers = members && members_voter_count(members) < members->count;

	for (int sid = 1; sid <= admin->ensemble->count; sid++)
		if (!has_observers || members_is_voter(members, sid))
			write_server(text, sid, false);
}

bool sim_operator_is_content(struct sim_ensemble *ensemble)
{
	const struct sim_host *leader = sim_ensemble_leader(ensemble);

	return leader && !leader->config.last_seen.text &&
	       members_voter_count(&leader->config.members) == (size_t)ensemble->count;
}

static void turn(void *data)
{
	struct sim_operator *admin = data;
	struct sim_ensemble *ensemble = admin->ensemble;
	struct sim_world *world = &ensemble->world;
	int64_t think_ms_max = admin->is_done ? INSIST_MS_MAX : THINK_MS_MAX;
	struct buf text;

	if (world->has_failed)
		return;
	sim_timer_set(world, &admin->timer,
		      world->now_us + sim_between(&admin->chance, 1, think_ms_max) * 1000);
	if (admin->is_done && sim_operator_is_content(ensemble))
		return;
	buf_init(&text, TEXT_SIZE_MAX);
	if (admin->is_done)
		draw_last_servers(admin, &text);
	else
		draw_servers(admin, &text);
	buf_append(&text, "", 1);
	ensemble->kind->reconfigure(ensemble, (const char *)text.data);
	buf_release(&text);
}

void sim_operator_init(struct sim_operator *admin, struct sim_ensemble *ensemble, uint64_t seed)
{
	*admin = (struct sim_operator){.ensemble = ensemble};
	prng_init(&admin->chance, seed);
	sim_timer_init(&admin->timer, turn, admin);
	sim_timer_set(&ensemble->world, &admin->timer, ensemble->world.now_us);
}

void sim_operator_release(struct sim_operator *admin)
{
	if (admin->ensemble)
		sim_timer_stop(&admin->ensemble->world, &admin->timer);
}
