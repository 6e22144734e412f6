#ifndef T_SIM_WORLD_MAIL_H
#define T_SIM_WORLD_MAIL_H

#include "t/sim/world/net.h"

/*
 * Election connections, as ZooKeeper's connection manager keeps them: one between two servers,
 * made again and again while it is down. For each direction one slot: a newer message replaces one
 * that has not left yet; on a new connection with an empty slot the last message is sent again.
 *
 * Only what the server with the higher number dialled stays. The other's dial is closed and
 * answered by one of the higher server, so where both dial at the same time a connection that is
 * there is replaced: what was under way on it is lost.
 *
 * A process is told of each new connection, as replica/peers/peers_election.h promises, and whom it
 * does not reach: soon where the peer's machine says so, after a while where nothing answers. Half
 * of the processes whose connection is replaced are first told that the peer is out of reach.
 *
 * Part of the network (net.h), which owns it.
 */
struct sim_mail;

struct sim_mail *sim_mail_new(struct sim_net *net);
void sim_mail_free(struct sim_mail *mail);

void sim_mail_send(struct sim_mail *mail, int64_t from, int64_t to, struct bytes bytes);

/* Told by that: a process started or ended; a path was cut or mended. */
void sim_mail_node_changed(struct sim_mail *mail, int64_t sid);
void sim_mail_path_changed(struct sim_mail *mail, int64_t from, int64_t to);

#endif
