#include "replica/driver/descriptors.h"

#include <sys/resource.h>

#include "replica/http/http.h"
#include "replica/peers/peers_election.h"
#include "replica/peers/peers_links.h"
#include "src/base/number.h"

enum {
	/* The loops, listeners, log files, name lookups and the store's databases need these. */
	BASE_COUNT = 64,
	/* The history keeps its files open: 32 by size, 16 by age, or more of the largest size. */
	HISTORY_COUNT = 56,
	HISTORY_FILE_SIZE = 256 << 20,
	/* A member needs its connections, and the databases from which it is synchronized. */
	MEMBER_COUNT = 12,
	/* Each kind of connection from an unknown peer gets such a part of the limit. */
	UNKNOWN_PEER_SHARE = 64,
	/* Each HTTP port, and the connections without a session, get such a part of the limit. */
	HTTP_PORT_SHARE = 12,
	SESSIONLESS_SHARE = 16,
	SESSIONLESS_COUNT_MAX = 1024,
	/* Sessions may use all but such a part of the latter. */
	SESSIONLESS_KEPT_SHARE = 4,
	LOCAL_COUNT = 8,
	OWN_COUNT = 4,
	CLIENT_COUNT_MIN = 8,
};

static int64_t read_limit(void)
{
	struct rlimit limit = {.rlim_cur = RLIM_INFINITY};

	(void)getrlimit(RLIMIT_NOFILE, &limit); /* It fails only for wrong arguments. */
	return limit.rlim_cur < INT32_MAX ? (int64_t)limit.rlim_cur : INT32_MAX;
}

/* Two ports have handshakes: the election port, and either the quorum port or that for observers.
 */
static int64_t count_unknown_peers(int64_t unknown_max)
{
	return 2 * unknown_max + number_min(unknown_max, PEERS_HALF_OPEN_MAX) +
	       number_min(unknown_max, PEERS_STRANGERS_MAX) +
	       number_min(unknown_max, PEERS_LINKS_FRESH_MAX);
}

static int64_t count_own_files(const struct config *config, size_t member_count,
			       int64_t unknown_max)
{
	int64_t count = BASE_COUNT;

	if (config->history.retain_ms != 0 && config->history.size_max != 0)
		count += HISTORY_COUNT + config->history.size_max / HISTORY_FILE_SIZE;
	if (member_count > 0)
		count += count_unknown_peers(unknown_max) + MEMBER_COUNT * (int64_t)member_count;
	return count;
}

struct descriptors descriptors_plan(const struct config *config, size_t member_count)
{
	int64_t limit = read_limit();
	int64_t http = number_min(limit / HTTP_PORT_SHARE, HTTP_DESCRIPTORS_MAX);
	int64_t sessionless = number_min(limit / SESSIONLESS_SHARE, SESSIONLESS_COUNT_MAX);
	/* All members may connect at the same moment. */
	int64_t unknown = number_min(number_max(limit / UNKNOWN_PEER_SHARE, (int64_t)member_count),
				     CONN_HANDSHAKES_MAX);
	int http_port_count = config->http.is_enabled + config->http.has_metrics_https +
			      (config_has_metrics_port(config) && config->http.metrics_port >= 0);
	int64_t rest = limit - count_own_files(config, member_count, unknown) -
		       http_port_count * http - sessionless - LOCAL_COUNT - OWN_COUNT;
	size_t sockets = (size_t)(number_max(rest, CLIENT_COUNT_MIN) + sessionless);
	size_t clients = (size_t)number_max(
		rest + sessionless - sessionless / SESSIONLESS_KEPT_SHARE, CLIENT_COUNT_MIN);

	return (struct descriptors){
		.limit = (size_t)limit,
		.http_max = (size_t)http,
		.unknown_peers_max = (size_t)unknown,
		.sockets_max = sockets + LOCAL_COUNT + OWN_COUNT,
		.clients_max = clients,
		.local_clients_max = clients + LOCAL_COUNT,
		.own_clients_max = clients + LOCAL_COUNT + OWN_COUNT,
		.is_short = rest < CLIENT_COUNT_MIN,
	};
}
