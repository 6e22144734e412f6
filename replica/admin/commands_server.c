/* Commands about the server itself. */
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "replica/admin/commands.h"
#include "replica/quorum/quorum_server.h"
#include "src/base/number.h"

void command_ruok(struct command_call *call)
{
}

void command_configuration(struct command_call *call)
{
	const struct admin_settings *settings = &call->view->settings;
	struct json *json = call->json;

	json_int(json, "client_port", settings->client_port);
	json_text(json, "data_dir", settings->data_dir);
	json_text(json, "data_log_dir", settings->log_dir);
	json_int(json, "tick_time", settings->tick_ms);
	json_int(json, "max_client_cnxns", settings->max_client_cnxns);
	json_int(json, "min_session_timeout", settings->min_session_timeout_ms);
	json_int(json, "max_session_timeout", settings->max_session_timeout_ms);
	json_int(json, "server_id", settings->server_id);
	json_int(json, "client_port_listen_backlog", settings->listen_backlog);
}

void command_dirs(struct command_call *call)
{
	json_int(call->json, "datadir_size", call->view->data_size);
	json_int(call->json, "logdir_size", call->view->log_size);
}

static void write_pair(void *data, const char *key, const char *value)
{
	json_text(data, key, value);
}

void command_environment(struct command_call *call)
{
	call->view->sources->visit_environment(call->view->owner, write_pair, call->json);
}

void command_system_properties(struct command_call *call)
{
	call->view->sources->visit_properties(call->view->owner, write_pair, call->json);
}

void command_initial_configuration(struct command_call *call)
{
	json_text(call->json, "initial_configuration", call->view->settings.file_text);
}

/* ---- the trace mask: nothing is traced, whatever it is ---- */

void command_get_trace_mask(struct command_call *call)
{
	json_int(call->json, "tracemask", *call->view->trace_mask);
}

void command_set_trace_mask(struct command_call *call)
{
	const char *text = admin_argument(call->request, "traceMask");
	int64_t mask;

	if (number_parse(text, NUMBER_SPACE | NUMBER_SIGN, INT64_MIN, INT64_MAX, &mask)) {
		*call->view->trace_mask = mask;
		command_get_trace_mask(call);
		return;
	}
	(void)snprintf(call->text, sizeof(call->text), /* a long one is cut */
		       "setTraceMask requires long traceMask argument%s%s", text ? ", got " : "",
		       text ? text : "");
	call->error = call->text;
}

/* ---- the tree ---- */

void command_hash(struct command_call *call)
{
	const struct tree *tree = replica_tree(call->view->replica);
	const struct tree_mark *mark;

	json_begin_array(call->json, "digests");
	for (size_t at = 0; tree && (mark = tree_get_mark(tree, at)); at++) {
		json_begin_object(call->json, NULL);
		json_int(call->json, "zxid", mark->zxid);
		json_int(call->json, "digest_version", 2);
		json_int(call->json, "digest", (int64_t)mark->digest);
		json_end_object(call->json);
	}
	json_end_array(call->json);
}

void command_last_snapshot(struct command_call *call)
{
	const struct admin_view *view = call->view;
	char zxid[20];

	(void)snprintf(zxid, sizeof(zxid), "%" PRIx64, (uint64_t)view->tree_zxid); /* it fits */
	json_text(call->json, "zxid", zxid);
	json_int(call->json, "timestamp", view->tree_wall_ms < 0 ? -1 : view->tree_wall_ms / 1000);
}

/* ---- its role ---- */

void command_is_read_only(struct command_call *call)
{
	json_bool(call->json, "read_only", replica_is_read_only(call->view->replica));
}

static const struct member *find_leader(const struct command_call *call)
{
	const struct zab *zab = replica_zab(call->view->replica);

	return members_find(zab_members(zab), call->view->monitor.status.leader);
}

/* The host of "host:port:port:participant;..."; in brackets it has colons. */
static struct bytes host_of(const char *address)
{
	if (*address == '[')
		return bytes_of(address + 1, strcspn(address + 1, "]"));
	return bytes_of(address, strcspn(address, ":"));
}

void command_leader(struct command_call *call)
{
	const struct monitor *monitor = &call->view->monitor;
	const struct member *leader;

	if (!monitor->is_member) {
		call->error = "server is not initialized";
		return;
	}
	leader = find_leader(call);
	json_bool(call->json, "is_leader", monitor->is_leader);
	json_int(call->json, "leader_id", monitor->status.leader);
	json_bytes(call->json, "leader_ip", leader ? host_of(leader->address) : bytes_of_text(""));
}

/* How Apache writes an address of its own. */
struct place {
	const char *host;
	int port;
};

static void write_place(struct json *json, const char *key, const struct place *place)
{
	char text[300];

	(void)snprintf(text, sizeof(text), strchr(place->host, ':') ? "[%s]:%d" : "%s:%d",
		       place->host, place->port); /* a host's name is at most 255 bytes */
	json_text(json, key, text);
}

struct places {
	struct place items[QUORUM_SERVER_ADDRESSES_MAX];
	size_t count;
};

static void write_places(struct json *json, const char *key, const struct places *places,
			 const char *host)
{
	json_begin_array(json, key);
	for (size_t i = 0; i < places->count; i++) {
		struct place place = places->items[i];

		if (host)
			place.host = host;
		write_place(json, NULL, &place);
	}
	json_end_array(json);
}

/* MultipleAddresses; this server reaches all of its own. */
static void write_addresses(struct json *json, const char *key, const struct places *places)
{
	json_begin_object(json, key);
	json_bool(json, "empty", places->count == 0);
	write_places(json, "all_addresses", places, NULL);
	write_places(json, "all_reachable_addresses", places, NULL);
	write_place(json, "one", &places->items[0]);
	write_place(json, "reachable_address", &places->items[0]);
	write_places(json, "wildcard_addresses", places, "0.0.0.0");
	json_begin_array(json, "all_ports");
	for (size_t i = 0; i < places->count; i++)
		json_int(json, NULL, places->items[i].port);
	json_end_array(json);
	json_begin_array(json, "all_host_strings");
	for (size_t i = 0; i < places->count; i++)
		json_text(json, NULL, places->items[i].host);
	json_end_array(json);
	write_places(json, "all_reachable_addresses_or_all", places, NULL);
	write_place(json, "reachable_or_one", &places->items[0]);
	json_end_object(json);
}

static struct places places_of(const struct quorum_server *server, bool for_elections)
{
	struct places places = {.count = server->address_count};

	for (size_t i = 0; i < places.count; i++)
		places.items[i] = (struct place){
			.host = server->addresses[i].host,
			.port = for_elections ? server->addresses[i].election_port
					      : server->addresses[i].quorum_port,
		};
	return places;
}

static void write_client_address(struct command_call *call, const struct quorum_server *self)
{
	const struct place place = {
		.host = self->client_host ? self->client_host : "0.0.0.0",
		.port = self->client_host ? self->client_port : call->view->settings.client_port,
	};

	write_place(call->json, "client_address", &place);
}

void command_zabstate(struct command_call *call)
{
	const struct quorum_server *self = call->view->settings.self;
	const struct monitor *monitor = &call->view->monitor;
	struct json *json = call->json;
	struct places quorum, election;
	char zxid[24];

	if (!monitor->is_member || !self) {
		json_bool(json, "voting", false);
		json_text(json, "zabstate", "");
		return;
	}
	quorum = places_of(self, false);
	election = places_of(self, true);
	json_int(json, "myid", self->id);
	json_bool(json, "is_leader", monitor->is_leader);
	write_addresses(json, "quorum_address", &quorum);
	write_addresses(json, "election_address", &election);
	write_client_address(call, self);
	json_bool(json, "voting",
		  members_is_voter(zab_members(replica_zab(call->view->replica)), self->id));
	(void)snprintf(zxid, sizeof(zxid), "0x%" PRIx64, (uint64_t)monitor->stats.zxid);
	json_text(json, "last_zxid", zxid);
	json_int(json, "zab_epoch", zxid_epoch(monitor->stats.zxid));
	json_int(json, "zab_counter", zxid_counter(monitor->stats.zxid));
	json_text(json, "zabstate", "broadcast");
}

/* ---- the ensemble ---- */

static void write_member(struct json *json, const struct member *member)
{
	struct quorum_server server;
	struct place client;
	struct places places;
	char key[24];
	struct error why;

	if (quorum_server_parse(member->sid, member->address, &server, &why) < 0)
		return; /* the text was read when it came */
	(void)snprintf(key, sizeof(key), "%" PRId64, member->sid);
	json_begin_object(json, key);
	places = places_of(&server, false);
	write_places(json, "server_addresses", &places, NULL);
	places = places_of(&server, true);
	write_places(json, "election_addresses", &places, NULL);
	client = (struct place){.host = server.client_host, .port = server.client_port};
	if (server.client_host)
		write_place(json, "client_address", &client);
	else
		json_text(json, "client_address", "");
	json_text(json, "learner_type", "participant");
	json_end_object(json);
	quorum_server_release(&server);
}

void command_voting_view(struct command_call *call)
{
	const struct zab *zab = replica_zab(call->view->replica);
	const struct members *members = zab ? zab_members(zab) : NULL;

	json_begin_object(call->json, "current_config");
	for (size_t i = 0; members && i < members->count; i++)
		if (!members->members[i].is_observer)
			write_member(call->json, &members->members[i]);
	json_end_object(call->json);
}

/* LearnerHandler.getLearnerHandlerInfo */
static void write_observer(const struct command_call *call, const struct zab_learner_status *status)
{
	const struct admin_view *view = call->view;
	struct admin_learner learner;
	struct json *json = call->json;

	if (!view->sources->find_learner(view->owner, status->link, &learner))
		return;
	json_begin_object(json, NULL);
	json_text(json, "remote_socket_address", learner.address);
	json_int(json, "sid", status->sid);
	json_int(json, "established", learner.opened_wall_ms);
	json_int(json, "queued_packets", (int64_t)learner.queued_count);
	json_int(json, "queued_packets_size", (int64_t)learner.queued_size);
	json_int(json, "packets_received", (int64_t)learner.packets_received);
	json_int(json, "packets_sent", (int64_t)learner.packets_sent);
	json_int(json, "requests", (int64_t)learner.request_count);
	json_int(json, "last_zxid", status->acked);
	json_end_object(json);
}

void command_observers(struct command_call *call)
{
	const struct zab *zab = replica_zab(call->view->replica);
	struct zab_learner_status status;

	json_int(call->json, "synced_observers",
		 (int64_t)call->view->monitor.status.synced_observer_count);
	json_begin_array(call->json, "observers");
	for (size_t at = 0; zab && zab_next_learner(zab, &at, &status);)
		if (status.is_observer && status.is_synced)
			write_observer(call, &status);
	json_end_array(call->json);
}

/* ---- monitor ---- */

static void write_number(void *data, const char *name, enum monitor_kind kind, int64_t value)
{
	json_int(data, name, value);
}

static void write_ratio(void *data, const char *name, uint64_t sum, uint64_t count)
{
	json_average(data, name, sum, count);
}

static void write_summary(void *data, const struct monitor_summary *summary);

static const struct monitor_visitor monitor_visitor = {
	.number = write_number,
	.ratio = write_ratio,
	.summary = write_summary,
};

static void write_summary(void *data, const struct monitor_summary *summary)
{
	monitor_visit_summary(summary, &monitor_visitor, data);
}

void command_monitor(struct command_call *call)
{
	const struct monitor *monitor = &call->view->monitor;
	const char *state = monitor_peer_state(monitor);

	json_text(call->json, "version", monitor->version);
	if (monitor->mode)
		json_text(call->json, "server_state", monitor->mode);
	if (state)
		json_text(call->json, "peer_state", state);
	if (monitor->is_member && monitor->status.state == ZAB_OBSERVING)
		json_int(call->json, "observer_master_id", monitor->status.leader);
	monitor_visit(monitor, &monitor_visitor, call->json);
}
