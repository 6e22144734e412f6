#include "t/sim/scenario/misdirected.h"

#include <stdlib.h>

#include "src/base/mem.h"
#include "t/sim/scenario/life.h"
#include "t/sim/world/neighbor.h"

enum { LEADERS_MAX = 3, ROUNDS = 8 };

static void restart(struct sim_host *host)
{
	if (!host || host->world->has_failed)
		return;
	sim_host_crash(host, false);
	sim_host_start(host);
}

static void live(struct sim_ensemble *ensemble)
{
	life_begin(ensemble);
	life_change_leaders(ensemble, life_draw(ensemble, 0, LEADERS_MAX));
}

static void misdirect(struct sim_ensemble *ensemble, struct sim_neighbor *neighbor)
{
	struct sim_host *host = ensemble->hosts[life_draw(ensemble, 0, ensemble->count - 1)];

	host->has_plain_links = false;
	sim_neighbor_misdirect(neighbor, host->sid, true);
	for (int round = 0; round < ROUNDS; round++) {
		if (round == 0 || sim_one_in(&ensemble->chance, 2))
			restart(host);
		if (sim_one_in(&ensemble->chance, 4))
			restart(sim_ensemble_leader(ensemble));
		if (sim_one_in(&ensemble->chance, 3))
			restart(sim_ensemble_leader(&neighbor->ensemble));
		life_go_on(ensemble);
	}
	life_commit(ensemble, 1);
	sim_neighbor_misdirect(neighbor, host->sid, false);
}

void sim_misdirected_tell(struct sim_ensemble *ensemble)
{
	struct sim_neighbor *neighbor = mem_alloc(sizeof(*neighbor));
	bool is_plain = sim_one_in(&ensemble->chance, 3);

	live(ensemble);
	life_rest(ensemble);
	sim_neighbor_init(neighbor, ensemble);
	for (int i = 0; i < neighbor->ensemble.count; i++)
		neighbor->ensemble.hosts[i]->has_plain_links = is_plain;
	live(&neighbor->ensemble);
	misdirect(ensemble, neighbor);
	if (neighbor->promises > 0)
		sim_fail(&ensemble->world, "a server has accepted the epoch of another ensemble");
	if (neighbor->offers > 0 && !is_plain)
		sim_fail(&ensemble->world, "a leader has offered its epoch to another ensemble");
	sim_neighbor_release(neighbor);
	free(neighbor);
	life_need(ensemble, sim_ensemble_is_whole, "not every server is back");
}
