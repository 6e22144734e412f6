#ifndef REPLICA_DRIVER_DESCRIPTORS_H
#define REPLICA_DRIVER_DESCRIPTORS_H

#include <stddef.h>

#include "replica/config/configuration.h"

/*
 * The budget of file descriptors. The store, the history, the other members and the HTTP ports get
 * their reserves first, and the client ports get the rest of RLIMIT_NOFILE. Sessions may not use
 * all of that rest, so that a full server still answers four-letter words. The client ports can
 * also borrow idle descriptors from the HTTP ports (http_lend), which these numbers do not include.
 */
struct descriptors {
	size_t limit;             /* It is the present RLIMIT_NOFILE. */
	size_t http_max;          /* Each HTTP port may use so many. */
	size_t unknown_peers_max; /* It is the unknown_max of peers_listen_new. */
	size_t sockets_max;       /* All client ports together may use so many. */
	size_t clients_max;       /* A session is refused if so many connections have one. */
	size_t local_clients_max; /* The same holds for a client on this machine, such as zkcli, */
	size_t own_clients_max;   /* and for the server's own mount. */
	bool is_short;            /* The limit does not even cover the reserves. */
};

/* Each call reads the limit again, so prlimit(1) takes effect without a restart. */
struct descriptors descriptors_plan(const struct config *config, size_t member_count);

#endif
