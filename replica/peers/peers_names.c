#include "replica/peers/peers_names.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/io/resolver.h"

struct name {
	int64_t sid;
	char *host;
	struct resolver_watch watch;
	union address address; /* one of the last answer; AF_UNSPEC before the first */
	bool is_failing;       /* and the log has said so */
};

struct peers_names {
	size_t count;
	struct name names[QUORUM_SERVER_ADDRESSES_MAX];
};

static void on_answer(void *data)
{
	struct name *name = data;
	const struct resolution *resolution = resolver_result(&name->watch);
	char address[ADDRESS_TEXT_SIZE];
	bool has_moved;

	/* A name that has never resolved is reported when it is dialed. */
	if (resolution->addresses.count == 0) {
		name->is_failing = true;
		return;
	}
	has_moved = name->address.any.sa_family != AF_UNSPEC &&
		    !address_list_has(&resolution->addresses, &name->address.any);
	name->address = resolution->addresses.items[0];
	address_host(&name->address.any, address);
	if (resolution->error && !name->is_failing)
		log_warn("peers",
			 "server %" PRId64 ": its name, %s, can't be resolved: %s; its last known "
			 "address, %s, is used",
			 name->sid, name->host, resolution->error, address);
	else if (!resolution->error && (name->is_failing || has_moved))
		log_info("peers", "server %" PRId64 ": its name, %s, now resolves to %s", name->sid,
			 name->host, address);
	name->is_failing = resolution->error != NULL;
}

struct peers_names *peers_names_new(struct loop *loop, const struct quorum_server *server)
{
	struct peers_names *names = mem_zalloc(sizeof(*names));

	for (size_t i = 0; i < server->address_count; i++) {
		const char *host = server->addresses[i].host;
		struct name *name = &names->names[names->count];

		if (address_is_literal(host))
			continue;
		name->sid = server->id;
		name->host = mem_strdup(host);
		resolver_keep(loop, &name->watch, host, on_answer, name);
		names->count++;
	}
	return names;
}

void peers_names_free(struct peers_names *names)
{
	for (size_t i = 0; names && i < names->count; i++) {
		resolver_unwatch(&names->names[i].watch);
		free(names->names[i].host);
	}
	free(names);
}

void peers_names_refresh(struct peers_names *names)
{
	for (size_t i = 0; names && i < names->count; i++)
		resolver_refresh(&names->names[i].watch);
}

bool peers_names_match(const struct peers_names *names, const char *host, const char *address)
{
	struct sockaddr_storage wanted, literal;
	struct address_list list = {0};

	if (address_parse(address, 0, &wanted) < 0)
		return false;
	if (address_parse(host, 0, &literal) == 0)
		address_list_add(&list, (struct sockaddr *)&literal);
	for (size_t i = 0; i < names->count; i++)
		if (strcmp(names->names[i].host, host) == 0)
			list = resolver_result(&names->names[i].watch)->addresses;
	return address_list_has(&list, (struct sockaddr *)&wanted);
}
