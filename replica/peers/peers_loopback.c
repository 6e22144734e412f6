#include "replica/peers/peers_loopback.h"

#include <inttypes.h>

#include "src/base/mem.h"
#include "src/io/resolver.h"

static bool are_loopback(const struct peers_places *places)
{
	struct sockaddr_storage address;

	for (size_t i = 0; i < places->count; i++)
		if (address_parse(places->places[i].host, 0, &address) < 0 ||
		    !address_is_loopback((struct sockaddr *)&address))
			return false;
	return places->count > 0;
}

static bool is_elsewhere(struct loop *loop, const struct quorum_server *server, bool may_block)
{
	for (size_t i = 0; i < server->address_count; i++) {
		const char *host = server->addresses[i].host;
		union address address;
		int error = may_block ? resolver_first_address(loop, host, &address)
				      : resolver_known_address(loop, host, &address);

		if (!error && !address_is_any(host) && !address_is_loopback(&address.any))
			return true;
	}
	return false;
}

char *peers_loopback_warning(struct loop *loop, const struct peers_loopback_check *check)
{
	if (!are_loopback(check->places))
		return NULL;
	for (size_t i = 0; i < check->server_count; i++) {
		const struct quorum_server *server = &check->servers[i];

		if (server->id != check->myid && is_elsewhere(loop, server, check->may_block))
			return mem_printf(
				"The server listens for other servers only on the loopback address "
				"%s, which server %" PRId64
				" can't reach from another host. Set quorumListenOnAllIPs=true, or "
				"correct the server's own address in /etc/hosts or in its server "
				"line. Then restart it.",
				check->places->places[0].host, server->id);
	}
	return NULL;
}
