#include "t/sim/world/neighbor.h"

enum {
	ENTRANCE = SIM_NET_NODES_MAX - 1,
	EXIT = SIM_NODES_MAX - 1,
	STEP_US = 1000,
	CONNECT_US = 200 * 1000,
	PACKET_SIZE_MAX = 1024,
};

static void step(void *data)
{
	struct sim_neighbor *neighbor = data;
	struct sim_world *home = &neighbor->home->world;
	struct sim_world *world = &neighbor->ensemble.world;

	sim_world_run_until(world, world->now_us + STEP_US);
	if (world->has_failed)
		sim_fail(home, "in the other ensemble: %s", world->failure);
	sim_timer_set(home, &neighbor->step, home->now_us + STEP_US);
}

static void close_tunnel(struct sim_neighbor *neighbor)
{
	sim_net_close(&neighbor->home->net, neighbor->entrance_link);
	sim_net_close(&neighbor->ensemble.net, neighbor->exit_link);
	sim_net_disconnect(&neighbor->ensemble.net, EXIT);
	neighbor->entrance_link = neighbor->exit_link = 0;
	buf_reset(&neighbor->greeting);
}

static void connect_exit(struct sim_neighbor *neighbor, enum sim_port port)
{
	struct sim_ensemble *ensemble = &neighbor->ensemble;

	for (int64_t sid = 1; sid <= ensemble->count; sid++) {
		if (!ensemble->net.nodes[sid].is_listening[port])
			continue;
		sim_net_connect(&ensemble->net, EXIT, sid, port,
				ensemble->world.now_us + CONNECT_US);
		return;
	}
	close_tunnel(neighbor);
}

static void count(struct sim_neighbor *neighbor, struct bytes bytes)
{
	struct zab_packet packet;

	if (zab_packet_read(bytes, PACKET_SIZE_MAX, &packet) <= 0)
		return;
	neighbor->offers += packet.type == ZAB_LEADERINFO && packet.zxid != 0;
	neighbor->promises += packet.type == ZAB_ACKEPOCH;
}

static void at_entrance(void *data, const struct sim_event *event)
{
	struct sim_neighbor *neighbor = data;

	if (event->type == SIM_ACCEPTED) {
		close_tunnel(neighbor);
		neighbor->entrance_link = event->link;
	} else if (event->type == SIM_CLOSED) {
		close_tunnel(neighbor);
	} else if (event->type == SIM_RECEIVED && neighbor->exit_link == 0) {
		buf_append(&neighbor->greeting, event->bytes.data, bytes_size(event->bytes));
		connect_exit(neighbor, neighbor->home->net.nodes[event->sid].connecting_port);
	} else if (event->type == SIM_RECEIVED) {
		count(neighbor, event->bytes);
		sim_net_send(&neighbor->ensemble.net, neighbor->exit_link, event->bytes);
	}
}

static void at_exit(void *data, const struct sim_event *event)
{
	struct sim_neighbor *neighbor = data;

	if (event->type == SIM_CONNECTED && event->link != 0) {
		neighbor->exit_link = event->link;
		neighbor->visits++;
		sim_net_send(&neighbor->ensemble.net, event->link, buf_bytes(&neighbor->greeting));
	} else if (event->type == SIM_CONNECTED || event->type == SIM_CLOSED) {
		close_tunnel(neighbor);
	} else if (event->type == SIM_RECEIVED) {
		count(neighbor, event->bytes);
		sim_net_send(&neighbor->home->net, neighbor->entrance_link, event->bytes);
	}
}

void sim_neighbor_init(struct sim_neighbor *neighbor, struct sim_ensemble *home)
{
	struct sim_ensemble *ensemble = &neighbor->ensemble;
	struct sim_options options = home->options;

	*neighbor = (struct sim_neighbor){.home = home};
	options.seed = prng_next(&home->chance);
	options.voters = 3;
	options.observers = 0;
	options.is_plain = !options.is_scripted;
	sim_ensemble_init(ensemble, home->kind, &options);
	for (int i = 0; i < ensemble->count; i++)
		ensemble->hosts[i]->id_salt = UINT64_C(1) << 62;
	buf_init(&neighbor->greeting, PACKET_SIZE_MAX);
	sim_net_add(&ensemble->net, EXIT, at_exit, neighbor);
	sim_net_up(&ensemble->net, EXIT);
	sim_net_add(&home->net, ENTRANCE, at_entrance, neighbor);
	sim_net_up(&home->net, ENTRANCE);
	sim_net_listen(&home->net, ENTRANCE, SIM_QUORUM_PORT, true);
	sim_net_listen(&home->net, ENTRANCE, SIM_MASTER_PORT, true);
	sim_timer_init(&neighbor->step, step, neighbor);
	sim_timer_set(&home->world, &neighbor->step, home->world.now_us);
}

void sim_neighbor_release(struct sim_neighbor *neighbor)
{
	close_tunnel(neighbor);
	sim_net_down(&neighbor->home->net, ENTRANCE, false);
	sim_timer_stop(&neighbor->home->world, &neighbor->step);
	sim_ensemble_release(&neighbor->ensemble);
	buf_release(&neighbor->greeting);
}

void sim_neighbor_misdirect(struct sim_neighbor *neighbor, int64_t sid, bool is_misdirected)
{
	struct sim_node *node = &neighbor->home->net.nodes[sid];

	for (int to = 1; to <= neighbor->home->count; to++)
		node->wrong_addresses[to] = is_misdirected ? ENTRANCE : 0;
}
