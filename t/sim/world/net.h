#ifndef T_SIM_WORLD_NET_H
#define T_SIM_WORLD_NET_H

#include <stdint.h>

#include "src/base/blob.h"
#include "src/base/list.h"
#include "src/base/prng.h"
#include "t/sim/world/event.h"
#include "t/sim/world/world.h"

/*
 * The network between the servers of a simulation, and their clients.
 *
 * A node is a machine with one process, which is told what it hears (event.h). Between nodes:
 *
 *  - links, the connections to a quorum port: FIFO both ways, with a delay that
 *    varies. A link never loses what lies between two packets that it delivered.
 *    A link has two numbers, one for each end, never used twice.
 *  - mail, the election connections (mail.h): one slot a pair, of servers.
 *
 * Clients are nodes, too. They have links only, which any server that is up accepts: it knows
 * by the peer's number to which port that is.
 *
 * What can go wrong:
 *  - a path (from, to) is cut: what is under way stays there, in order, until it is mended
 *    (TCP tries again); a connection over it can neither be made nor seen to end.
 *    A partition is cuts both ways; cuts are counted.
 *  - a port is blocked: like a cut both ways, but only for the links that one server makes to
 *    another, or only for the election connection between the two
 *  - a server does not know another's address, because the name fails or has changed: its
 *    connections stay, and it can make no new one
 *  - a server has a wrong address for another's links (neighbor.h)
 *  - a link breaks: both ends hear it, what was under way is lost
 *  - a process pauses: what comes for it waits
 *  - a process ends: what it sent arrives up to some point, then the end of the link
 *
 * Nothing is told from inside a call of this module.
 */
enum {
	SIM_NODES_MAX = 8,      /* servers: sids 1 to 7 */
	SIM_NET_NODES_MAX = 16, /* clients: from SIM_NODES_MAX on */
};

/* Where a server accepts links: a leader's learners, and the observers of a follower. */
enum sim_port { SIM_QUORUM_PORT, SIM_MASTER_PORT, SIM_PORT_COUNT };

/* What can lie between one node and another. */
enum sim_obstacle {
	SIM_CUT,
	SIM_QUORUM_BLOCKED, /* and the port for observers */
	SIM_ELECTION_BLOCKED,
	SIM_NAME_UNKNOWN,
	SIM_OBSTACLE_COUNT,
};

/* How many of each kind there are: from, to. */
struct sim_obstacles {
	uint8_t counts[SIM_OBSTACLE_COUNT][SIM_NET_NODES_MAX][SIM_NET_NODES_MAX];
};

struct sim_node {
	struct sim_net *net;
	int64_t sid; /* 0: there is none */
	sim_tell_fn *tell;
	void *data;
	bool is_up;
	bool is_listening[SIM_PORT_COUNT];
	int64_t paused_until_us;
	/* A link that it makes to server i arrives at node wrong_addresses[i], unless that is 0. */
	int64_t wrong_addresses[SIM_NET_NODES_MAX];
	/* The last ZAB_CONNECT. */
	int64_t connecting_to; /* 0: none */
	enum sim_port connecting_port;
	int64_t connect_until_us;
	struct sim_timer connect_timer;
};

struct sim_net {
	struct sim_world *world;
	struct prng chance;
	int64_t delay_us_min;
	int64_t delay_us_max;
	struct sim_node nodes[SIM_NET_NODES_MAX];
	struct sim_obstacles obstacles;
	bool is_orderly;  /* no election connection is replaced */
	bool is_truthful; /* a replaced one is never told as a loss */
	bool is_stream; /* what has arrived on a link is told at once, as a socket's reader gets it
			 */
	struct list links;
	uint64_t last_link;
	struct sim_mail *mail;
};

void sim_net_init(struct sim_net *net, struct sim_world *world, uint64_t seed);
void sim_net_release(struct sim_net *net);

bool sim_net_is_client(int64_t sid);
void sim_net_add(struct sim_net *net, int64_t sid, sim_tell_fn *tell, void *data);
/* The server's process starts, or ends; if is_silent, nobody hears of its end for seconds. */
void sim_net_up(struct sim_net *net, int64_t sid);
void sim_net_down(struct sim_net *net, int64_t sid, bool is_silent);
void sim_net_pause(struct sim_net *net, int64_t sid, int64_t until_us);

/* ---- for a process ---- */

void sim_net_listen(struct sim_net *net, int64_t sid, enum sim_port port, bool is_listening);
/* A client's port is always open. */
void sim_net_connect(struct sim_net *net, int64_t sid, int64_t to, enum sim_port port,
		     int64_t until_us);
void sim_net_disconnect(struct sim_net *net, int64_t sid);
/* All take the number of the own end. What is sent on a link that is closed is dropped. */
void sim_net_send(struct sim_net *net, uint64_t link, struct bytes bytes);
void sim_net_close(struct sim_net *net, uint64_t link);
/* How many bytes are under way to the other end. */
size_t sim_net_queued_size(const struct sim_net *net, uint64_t link);
/* Take nothing from it for now: the process is busy with the last of it. */
void sim_net_hold(struct sim_net *net, uint64_t link, bool is_held);

/* ---- for who breaks things ---- */

void sim_net_cut(struct sim_net *net, int64_t from, int64_t to);
void sim_net_mend(struct sim_net *net, int64_t from, int64_t to);
bool sim_net_is_cut(const struct sim_net *net, int64_t from, int64_t to);
/* Add an obstacle, and note it in own. sim_net_clear removes all that are noted there. */
void sim_net_obstruct(struct sim_net *net, struct sim_obstacles *own, enum sim_obstacle obstacle,
		      int64_t from, int64_t to);
void sim_net_clear(struct sim_net *net, struct sim_obstacles *own);
bool sim_net_has(const struct sim_net *net, enum sim_obstacle obstacle, int64_t from, int64_t to);
/* Whether a link that from has made to the other carries packets both ways. */
bool sim_net_carries(const struct sim_net *net, int64_t from, int64_t to);
/* Break all links between the two. */
void sim_net_break(struct sim_net *net, int64_t sid, int64_t other);
/* Break one of all, if there is one. */
void sim_net_break_one(struct sim_net *net);

/* Tell the node's process. */
void sim_net_tell(const struct sim_node *node, struct sim_event event);
/* How long a message takes now. */
int64_t sim_net_delay_us(struct sim_net *net);

#endif
