#ifndef ZAB_QUORUM_SERVER_H
#define ZAB_QUORUM_SERVER_H

#include <stddef.h>
#include <stdint.h>

#include "src/base/buf.h"
#include "src/base/error.h"

/*
 * One server of the ensemble, as a server.N line describes it
 * (QuorumPeer.QuorumServer):
 *
 *	server.N = address[|address...][;[plain][;[secure]]]
 *	address  = host:quorumPort:electionPort[:participant|observer]
 *	plain    = [host:]clientPort
 *	secure   = [host:]secureClientPort
 *
 * The secure part is new in ZooKeeper 3.10. Apache's earlier servers can't read such a line.
 *
 * An IPv6 host is written in brackets and kept without them.
 */
enum { QUORUM_SERVER_ADDRESSES_MAX = 16 };

struct quorum_address {
	char *host;
	int quorum_port;
	int election_port;
};

struct quorum_server {
	int64_t id;
	bool is_observer;
	size_t address_count; /* at least 1 */
	struct quorum_address addresses[QUORUM_SERVER_ADDRESSES_MAX];
	char *client_host; /* "0.0.0.0" if only the port was given; NULL without a plain part */
	int client_port;
	char *secure_client_host; /* the same for the secure part */
	int secure_client_port;
	int64_t weight; /* 1 unless weight.N says otherwise */
	int line;       /* in the file it came from */
};

/*
 * Reads the value of server.N. 0, or -EINVAL with *ret_error a sentence, and then nothing in
 * ret_server to release.
 */
int quorum_server_parse(int64_t id, const char *value, struct quorum_server *ret_server,
			struct error *ret_error);
/*
 * Refuses a host with a blank, in a line that an operator has written. The parser accepts it,
 * because Apache's leader commits such a line, and its followers have to go on.
 */
int quorum_server_check_hosts(const struct quorum_server *server, struct error *ret_error);
void quorum_server_release(struct quorum_server *server);
void quorum_server_copy(struct quorum_server *ret_copy, const struct quorum_server *server);

/* The whole line, as Apache's servers write it: with the role, and each port with its host. */
void quorum_server_write(struct buf *text, const struct quorum_server *server);

/* Whether peers reach both at the same hosts and quorum ports. */
bool quorum_server_is_at_same_place(const struct quorum_server *a, const struct quorum_server *b);

/* Whether both lines have a quorum host and port in common. A wildcard names no host. */
bool quorum_server_shares_place(const struct quorum_server *a, const struct quorum_server *b);

/* Whether a listener at host (NULL: all addresses) and port would collide with one of this line. */
bool quorum_server_has_peer_port(const struct quorum_server *server, const char *host, int port);
bool quorum_server_has_client_port(const struct quorum_server *server, const char *host, int port);
bool quorum_server_has_secure_port(const struct quorum_server *server, const char *host, int port);

#endif
