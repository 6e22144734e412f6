#include "t/sim/world/shapes.h"

enum shape {
	SHAPE_ALONE,
	SHAPE_BRIDGE,
	SHAPE_DEAF,
	SHAPE_MUTE,
	SHAPE_QUORUM_PORTS,
	SHAPE_OWN_QUORUM_PORT,
	SHAPE_ELECTION_PORT,
	SHAPE_NAME_FAILS,
	SHAPE_NAME_CHANGES,
	SHAPE_RING,
	SHAPE_TANGLE,
	SHAPE_COUNT,
};

static const char *const shape_names[SHAPE_COUNT] = {
	[SHAPE_ALONE] = "shape: alone",
	[SHAPE_BRIDGE] = "shape: bridge",
	[SHAPE_DEAF] = "shape: deaf",
	[SHAPE_MUTE] = "shape: mute",
	[SHAPE_QUORUM_PORTS] = "shape: quorum ports",
	[SHAPE_OWN_QUORUM_PORT] = "shape: own quorum port",
	[SHAPE_ELECTION_PORT] = "shape: election port",
	[SHAPE_NAME_FAILS] = "shape: name fails",
	[SHAPE_NAME_CHANGES] = "shape: name changes",
	[SHAPE_RING] = "shape: ring",
	[SHAPE_TANGLE] = "shape: tangle",
};

struct saboteur {
	struct sim_ensemble *ensemble;
	struct prng *chance;
	sim_servers_t spared;
	struct sim_obstacles *own;
};

static bool has(sim_servers_t servers, int64_t sid)
{
	return servers >> sid & 1;
}

static bool is_spared(const struct saboteur *saboteur, int64_t a, int64_t b)
{
	return a == b || (has(saboteur->spared, a) && has(saboteur->spared, b));
}

static void obstruct(const struct saboteur *saboteur, enum sim_obstacle obstacle, int64_t from,
		     int64_t to)
{
	if (is_spared(saboteur, from, to))
		return;
	sim_trace(&saboteur->ensemble->world, from, "obstacle", obstacle, to, 0);
	sim_net_obstruct(&saboteur->ensemble->net, saboteur->own, obstacle, from, to);
}

static void separate(const struct saboteur *saboteur, enum sim_obstacle obstacle, int64_t a,
		     int64_t b)
{
	obstruct(saboteur, obstacle, a, b);
	obstruct(saboteur, obstacle, b, a);
}

static int64_t draw_voter(const struct saboteur *saboteur)
{
	return sim_between(saboteur->chance, 1, saboteur->ensemble->voter_count);
}

static void make_ring(const struct saboteur *saboteur)
{
	int count = saboteur->ensemble->voter_count;
	int64_t order[SIM_NODES_MAX] = {0};

	for (int i = 0; i < count; i++) {
		int64_t place = sim_between(saboteur->chance, 0, i);

		order[i] = order[place];
		order[place] = i + 1;
	}
	for (int i = 0; i < count; i++)
		for (int j = i + 2; j < count - (i == 0); j++)
			separate(saboteur, SIM_CUT, order[i], order[j]);
}

static void make_tangle(const struct saboteur *saboteur)
{
	int count = saboteur->ensemble->count;

	for (int from = 1; from <= count; from++)
		for (int to = 1; to <= count; to++)
			if (sim_one_in(saboteur->chance, 3))
				obstruct(saboteur,
					 (enum sim_obstacle)prng_below(saboteur->chance,
								       SIM_OBSTACLE_COUNT),
					 from, to);
}

/* What the shape puts between a victim and a server that is none. */
static void estrange(const struct saboteur *saboteur, enum shape shape, int64_t victim,
		     int64_t other)
{
	switch (shape) {
	case SHAPE_DEAF:
		obstruct(saboteur, SIM_CUT, other, victim);
		break;
	case SHAPE_MUTE:
		obstruct(saboteur, SIM_CUT, victim, other);
		break;
	case SHAPE_QUORUM_PORTS:
		separate(saboteur, SIM_QUORUM_BLOCKED, victim, other);
		break;
	case SHAPE_OWN_QUORUM_PORT:
		obstruct(saboteur, SIM_QUORUM_BLOCKED, other, victim);
		break;
	case SHAPE_ELECTION_PORT:
		obstruct(saboteur, SIM_ELECTION_BLOCKED, other, victim);
		break;
	case SHAPE_NAME_CHANGES:
	case SHAPE_NAME_FAILS:
		if (shape == SHAPE_NAME_CHANGES && !is_spared(saboteur, victim, other))
			sim_net_break(&saboteur->ensemble->net, victim, other);
		obstruct(saboteur, SIM_NAME_UNKNOWN, other, victim);
		break;
	default:
		separate(saboteur, SIM_CUT, victim, other);
	}
}

static void estrange_victims(const struct saboteur *saboteur, enum shape shape, int64_t victim)
{
	int64_t second = draw_voter(saboteur);
	int64_t bridge = shape == SHAPE_BRIDGE ? draw_voter(saboteur) : 0;
	sim_servers_t victims = UINT32_C(1) << victim;
	int count = saboteur->ensemble->count;

	if (!has(saboteur->spared, second) && (saboteur->spared || sim_one_in(saboteur->chance, 2)))
		victims |= UINT32_C(1) << second;
	for (int sid = 1; sid <= count; sid++)
		for (int other = 1; other <= count; other++)
			if (has(victims, sid) && !has(victims, other) && other != bridge)
				estrange(saboteur, shape, sid, other);
}

void sim_shape_draw(struct sim_ensemble *ensemble, struct prng *chance, int64_t victim,
		    sim_servers_t spared, struct sim_obstacles *own)
{
	const struct saboteur saboteur = {ensemble, chance, spared, own};
	enum shape shape = (enum shape)prng_below(chance, SHAPE_COUNT);

	sim_trace(&ensemble->world, victim, shape_names[shape], spared, 0, 0);
	if (shape == SHAPE_RING)
		make_ring(&saboteur);
	else if (shape == SHAPE_TANGLE)
		make_tangle(&saboteur);
	else
		estrange_victims(&saboteur, shape, victim);
}

void sim_shape_bridge(struct sim_ensemble *ensemble, struct prng *chance, int64_t victim,
		      sim_servers_t spared, struct sim_obstacles *own)
{
	const struct saboteur saboteur = {ensemble, chance, spared, own};

	sim_trace(&ensemble->world, victim, shape_names[SHAPE_BRIDGE], spared, 0, 0);
	estrange_victims(&saboteur, SHAPE_BRIDGE, victim);
}

void sim_shape_ring(struct sim_ensemble *ensemble, struct prng *chance, struct sim_obstacles *own)
{
	const struct saboteur saboteur = {.ensemble = ensemble, .chance = chance, .own = own};

	sim_trace(&ensemble->world, 0, shape_names[SHAPE_RING], 0, 0, 0);
	make_ring(&saboteur);
}

void sim_shape_star(struct sim_ensemble *ensemble, int64_t hub, struct sim_obstacles *own)
{
	const struct saboteur saboteur = {.ensemble = ensemble, .own = own};

	sim_trace(&ensemble->world, hub, "shape: star", 0, 0, 0);
	for (int a = 1; a <= ensemble->voter_count; a++)
		for (int b = a + 1; b <= ensemble->voter_count; b++)
			if (a != hub && b != hub)
				separate(&saboteur, SIM_CUT, a, b);
}
