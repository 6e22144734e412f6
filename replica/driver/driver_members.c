/* The ensemble's configuration has changed: files, connections and listeners follow. */
#include "replica/driver/driver_members.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "replica/config/dynamic_config.h"
#include "replica/driver/driver_move.h"
#include "replica/driver/driver_peers.h"
#include "replica/driver/driver_sasl.h"
#include "replica/store/store_chore.h"
#include "src/base/assert.h"
#include "src/base/log.h"
#include "src/base/mem.h"

enum { ELECTION_RETRY_MS = 5000 };

/* ---- files ---- */

/* A failure must not stop the server: the same mistake is likely on all members. */
static struct error copy_members(const struct config *config)
{
	struct error warning = {0};

	if (!config->reconfig_enabled || dynamic_config_copy(config, &warning) == 0)
		return warning;
	error_set(&warning, 0, "%s; let the server's user write there, and restart the server",
		  warning.text);
	log_warn("node", "%s", warning.text);
	return warning;
}

struct members_chore {
	struct store_chore chore;
	struct driver *driver;    /* The log worker reads only its config, which never changes. */
	struct members committed; /* It is empty if its file stays as it is. */
	struct members last_seen; /* It is empty if nothing is proposed. */
	struct port_notes notes;
	bool is_joining;
	struct error copy_warning;
};

static int write_members(struct store_chore *chore, struct error *ret_error)
{
	struct members_chore *files = list_item(chore, struct members_chore, chore);
	const struct config *config = files->driver->config;

	if (files->committed.count > 0) {
		int error = dynamic_config_store(config, &files->committed, &files->notes,
						 files->is_joining, ret_error);

		if (error < 0)
			return error;
		files->copy_warning = copy_members(config);
	}
	return dynamic_config_store_next(
		config, files->last_seen.count > 0 ? &files->last_seen : NULL, ret_error);
}

static void on_members_written(struct store_chore *chore)
{
	struct members_chore *files = list_item(chore, struct members_chore, chore);

	if (files->committed.count > 0)
		files->driver->peers->copy_warning = files->copy_warning;
	members_release(&files->committed);
	members_release(&files->last_seen);
	port_notes_release(&files->notes);
	free(files);
}

/* Each later promise or acknowledgement waits for the log worker, and so for these files. */
static void store_members(struct driver *driver, bool has_moved)
{
	const struct zab *zab = replica_zab(driver->replica);
	const struct members *members = zab_members(zab);
	struct members_chore *files = mem_alloc(sizeof(*files));

	*files = (struct members_chore){
		.chore = {.run = write_members, .done = on_members_written},
		.driver = driver,
		.notes = driver_port_notes(driver),
	};
	if (members->version != driver->peers->members_version ||
	    (has_moved && members->version > 0))
		members_copy(&files->committed, members);
	if (members_find(&files->committed, driver->config->myid))
		driver->peers->is_joining = false;
	files->is_joining = driver->peers->is_joining;
	if (zab_last_seen(zab))
		members_copy(&files->last_seen, zab_last_seen(zab));
	driver->peers->members_version = members->version;
	store_hurry_chore(driver->store, &files->chore);
}

void driver_store_members(struct driver *driver)
{
	store_members(driver, true);
}

/* ---- who is connected to ---- */

static struct quorum_server *find(const struct driver_servers *servers, int64_t sid)
{
	for (size_t i = 0; i < servers->count; i++)
		if (servers->servers[i].id == sid)
			return &servers->servers[i];
	return NULL;
}

static void add(struct driver_servers *servers, const struct members *members)
{
	for (size_t i = 0; members && i < members->count; i++) {
		const struct member *member = &members->members[i];
		struct error why;
		int error;

		if (find(servers, member->sid))
			continue;
		error = quorum_server_parse(member->sid, member->address,
					    &servers->servers[servers->count], &why);
		ASSERT(error == 0); /* members_parse has read it */
		servers->count++;
	}
}

/* By GSSAPI, who connects is to be of one of their hosts. */
static void tell_sasl(struct driver *driver)
{
	driver->sasl->peers.servers = driver->servers.servers;
	driver->sasl->peers.server_count = driver->servers.count;
}

void driver_begin_servers(struct driver *driver)
{
	const struct config *config = driver->config;
	struct driver_servers *servers = &driver->servers;

	servers->servers = mem_zalloc((config->server_count + 1) * sizeof(*servers->servers));
	for (size_t i = 0; i < config->server_count; i++)
		quorum_server_copy(&servers->servers[servers->count++], &config->servers[i]);
	driver->self = find(servers, config->myid);
	driver->peers->members_version = (zxid_t)config_version(config);
	/* Without a version or without data, the own line may be the operator's addition. */
	driver->peers->is_joining = config->is_joiner || config_version(config) == 0 ||
				    standing_traits(store_state(driver->store)->standing).is_blank;
	driver_begin_moves(driver);
	driver->peers->copy_warning = copy_members(config);
	tell_sasl(driver);
}

void driver_release_servers(struct driver_servers *servers)
{
	for (size_t i = 0; i < servers->count; i++)
		quorum_server_release(&servers->servers[i]);
	free(servers->servers);
	*servers = (struct driver_servers){0};
}

/* A server that was removed goes on where it is. */
static void keep_self(struct driver_servers *servers, const struct driver_servers *before,
		      int64_t myid)
{
	if (!find(servers, myid))
		quorum_server_copy(&servers->servers[servers->count++], find(before, myid));
}

/* ---- where it listens ---- */

/* After a failure the old port stays open, so that a reconfig back to it reaches this server. */
static void move_election(struct driver *driver)
{
	struct driver_peers *peers = driver->peers;
	struct error why;

	if (peers_election_move(peers->election, &peers->move.to, &why) == 0) {
		peers->places = peers->move.to;
		peers->move.due_ms = 0;
		return;
	}
	error_set(&peers->move.warning, 0,
		  "%s; free the port or change the line with reconfig before a restart", why.text);
	if (peers->move.due_ms == 0)
		log_warn("peers", "%s", peers->move.warning.text);
	peers->move.due_ms = loop_now_ms(driver->loop) + ELECTION_RETRY_MS;
	(void)peers_election_move(peers->election, &peers->places, &why); /* it is repeated too */
}

static void move_peers(struct driver *driver, const struct quorum_server *to)
{
	struct driver_peers *peers = driver->peers;

	driver_make_way_for_peers(driver);
	peers_places_find(driver->loop, &peers->move.to, to,
			  driver->config->quorum_listen_on_all_ips,
			  (uint16_t)driver->config->observer_master_port);
	peers_links_move(peers->links, &peers->move.to);
	peers->move.due_ms = 0;
	move_election(driver);
}

static bool is_same_election_place(const struct quorum_server *a, const struct quorum_server *b)
{
	if (!quorum_server_is_at_same_place(a, b))
		return false;
	for (size_t i = 0; i < a->address_count; i++)
		if (a->addresses[i].election_port != b->addresses[i].election_port)
			return false;
	return true;
}

/* ---- all of it ---- */

/* This can happen without a new version (members_is_stripped). */
static bool has_gained_secure_port(const struct driver_servers *before,
				   const struct driver_servers *servers)
{
	for (size_t i = 0; i < before->count; i++) {
		const struct quorum_server *now = find(servers, before->servers[i].id);

		if (now && now->secure_client_host && !before->servers[i].secure_client_host)
			return true;
	}
	return false;
}

void driver_follow_members(struct driver *driver)
{
	const struct zab *zab = replica_zab(driver->replica);
	const struct members *last_seen = zab_last_seen(zab);
	struct driver_servers before = driver->servers;
	struct driver_servers *servers = &driver->servers;
	int64_t myid = driver->config->myid;
	size_t count_max = zab_members(zab)->count + (last_seen ? last_seen->count : 0) + 1;
	const struct quorum_server *old_self = driver->self;
	const struct quorum_server *self;

	*servers = (struct driver_servers){
		.servers = mem_zalloc(count_max * sizeof(*servers->servers))};
	add(servers, zab_members(zab));
	add(servers, last_seen);
	keep_self(servers, &before, myid);
	driver->self = self = find(servers, myid);
	peers_links_set_servers(driver->peers->links, servers->servers, servers->count);
	peers_election_set_servers(driver->peers->election, servers->servers, servers->count);
	tls_setup_set_servers(&driver->tls, servers->servers, servers->count);
	tell_sasl(driver);
	if (!is_same_election_place(old_self, self))
		move_peers(driver, self);
	store_members(driver, driver_follow_own_line(driver, old_self) ||
				      has_gained_secure_port(&before, servers));
	driver_release_servers(&before);
}

static bool is_due(const struct driver *driver, msec_t due_ms)
{
	return due_ms != 0 && loop_now_ms(driver->loop) >= due_ms;
}

void driver_repeat_moves(struct driver *driver)
{
	if (is_due(driver, driver->peers->move.due_ms) && driver->peers->election)
		move_election(driver);
	if (is_due(driver, driver_move_due_ms(driver)) && driver->replica &&
	    driver_move_clients(driver) && driver->config->reconfig_enabled)
		store_members(driver, true);
}
