#include "replica/config/translation.h"

#include "replica/config/dynamic_config.h"
#include "replica/quorum/members.h"
#include "replica/store/data_dir.h"
#include "src/base/assert.h"
#include "src/base/msec.h"
#include "src/zk/version.h"

enum {
	STANDALONE_SERVER_ID = 1,
	/* QuorumPeer: a search for a leader takes as long at least before it is one in vain. */
	READ_ONLY_AFTER_MS_MIN = 2000,
	LEADER_TIMEOUT_MS_DEFAULT = 2000,
	PACKAGED_SYNC_LIMIT_MS = 10000,
	HEARTBEATS_PER_TIMEOUT = 8,
	HEARTBEAT_MS_MIN = 5,
};

static int32_t larger(int32_t a, int32_t b)
{
	return a > b ? a : b;
}

/* What the file says is of global sessions, so with weights it holds as many times more. */
static int32_t weigh(int32_t count, int32_t weight)
{
	return count > INT32_MAX / weight ? INT32_MAX : count * weight;
}

/* BlueThrottle, ZooKeeperServer.processConnectRequest */
static void configure_throttles(struct server_config *server, const struct config *config)
{
	int32_t local = config->connect_weighs ? config->local_session_weight : 1;
	int32_t global = config->connect_weighs ? larger(config->global_session_weight, local) : 1;

	server->request_count_max = config->request_count_max;
	server->drops_stale_requests = config->drop_stale_requests && config->check_stale_latency;
	server->request_wait_max_ms = config->request_wait_max_ms;
	server->multi_read_parts_max = config->multi_read_parts_max;
	server->multi_read_size_max = config->multi_read_size_max;
	server->large_request_threshold = config->large_request_threshold;
	server->large_requests_size_max = config->large_requests_size_max;
	server->connects = (struct bucket_config){
		.size = weigh(config->connect_tokens, global),
		.fill_ms = config->connect_fill_ms,
		.fill_count = weigh(config->connect_fill_count, global),
		.freeze_ms = config->connect_freeze_ms,
		.drop_increase = config->connect_drop_increase,
		.drop_decrease = config->connect_drop_decrease,
		.full_share = config->connect_full_share,
	};
	server->new_session_cost = config->local_sessions ? local : global;
	server->resumed_session_cost =
		config->connect_weighs ? larger(config->renewed_session_weight, local) : 1;
}

static void configure_server(struct server_config *server, const struct config *config)
{
	server_config_init(server);
	server->server_id =
		config_is_ensemble(config) ? (uint8_t)config->myid : STANDALONE_SERVER_ID;
	server->tick_ms = config->tick_time_ms;
	server->timeout_min_ms = config->min_session_timeout_ms;
	server->timeout_max_ms = config->max_session_timeout_ms;
	server->jute_maxbuffer = (uint32_t)config->jute_maxbuffer_size;
	server->outstanding_limit = (uint32_t)config->global_outstanding_limit;
	server->sessionless_timeout_ms = config->sessionless_timeout_ms;
	configure_throttles(server, config);
	server->extended_types = config->extended_types;
	server->digest_enabled = config->digest_enabled;
	server->skip_acl = config->skip_acl;
	server->reconfig_enabled = config->reconfig_enabled;
	server->local_sessions = config->local_sessions;
	server->upgrades_sessions = config->upgrades_sessions;
	server->enforce_quota = config->enforce_quota;
	server->disabled_features = config->disabled_features;
	server->names_authors = true;
	server->answers_past = true;
	server->auth = config->auth;
	server->enforced_schemes = config->enforced_schemes;
	server->grants.initial = config->initial_grants;
	server->has_sasl = config->client_login;
	server->keeps_sasl_failed = config->keeps_sasl_failed;
	server->sasl_super_users = config->sasl_super_names;
	server->removal_interval_ms = config->removal_interval_ms;
	server->ttl_interval_ms = config->ttl_interval_ms;
	server->removals_per_minute = config->removals_per_minute;
	server->never_used_max_ms = config->never_used_max_ms;
}

/* An operator who has raised syncLimit expects long pauses. */
static msec_t silence_ms(const struct config *config)
{
	msec_t limit_ms = (msec_t)config->sync_limit_ticks * config->tick_time_ms;

	if (config->leader_timeout_ms > 0)
		return msec_min(config->leader_timeout_ms, limit_ms);
	return limit_ms > PACKAGED_SYNC_LIMIT_MS ? limit_ms
						 : msec_min(LEADER_TIMEOUT_MS_DEFAULT, limit_ms);
}

static msec_t heartbeat_ms(const struct config *config)
{
	msec_t shortest_ms = msec_min(msec_min(silence_ms(config), LEADER_TIMEOUT_MS_DEFAULT),
				      config->min_session_timeout_ms);

	return msec_max(shortest_ms / HEARTBEATS_PER_TIMEOUT, HEARTBEAT_MS_MIN);
}

static void configure_zab(struct zab_config *zab, const struct config *config, bool has_data)
{
	struct buf text;
	int error;

	zab_config_init(zab);
	zab->version = zk_short_version;
	zab->has_grants = true;
	zab->myid = config->myid;
	zab->tick_ms = config->tick_time_ms;
	zab->init_limit = config->init_limit_ticks;
	zab->sync_limit = config->sync_limit_ticks;
	zab->common_txn_size_max = txn_size_max((uint32_t)config->jute_maxbuffer_size);
	zab->history_size_max = TRANSLATION_HISTORY_SIZE_MAX;
	zab->history_count_max = (size_t)config->commit_log_count;
	zab->connect_limit = config->connect_limit_ticks;
	zab->resend_min_ms = config->resend_min_ms;
	zab->resend_max_ms = config->resend_max_ms;
	zab->followers_wait_ms = config->followers_wait_ms;
	zab->silence_ms = silence_ms(config);
	zab->heartbeat_ms = heartbeat_ms(config);
	zab->observer_pause_ms = config->observer_pause_ms;
	zab->has_observer_masters = config->observer_master_port > 0;
	zab->may_bootstrap = data_dir_may_bootstrap(config->data_dir);
	zab->waits_for_data = !config->db_autocreate;
	buf_init(&text, MEMBERS_TEXT_SIZE_MAX);
	config_write_members(config, &text);
	error = members_parse(buf_bytes(&text), &zab->members);
	ASSERT(!error); /* config_check has tried it */
	buf_release(&text);
	zab->may_reconfigure = config->reconfig_enabled;
	if (!config->reconfig_enabled)
		return;
	zab->members_floor = (zxid_t)dynamic_config_floor(config, has_data);
	if (!dynamic_config_is_next_obsolete(config, has_data))
		(void)dynamic_config_load_next(config, &zab->last_seen); /* mostly there is none */
}

static msec_t read_only_after_ms(const struct config *config)
{
	if (!config->read_only_mode)
		return 0;
	return config->tick_time_ms > READ_ONLY_AFTER_MS_MIN ? config->tick_time_ms
							     : READ_ONLY_AFTER_MS_MIN;
}

struct replica_config translate_config(const struct config *config, bool has_data)
{
	struct replica_config replica_config = {
		.is_standalone = !config_is_ensemble(config),
		.keeps_leader_free = !config->leader_serves,
		.read_only_after_ms = read_only_after_ms(config),
		.ignores_leases = !config->has_session_leases,
		.hold_ms = config->client_hold_ms,
		.extends_hold = config->has_default_hold,
		.reconfig = {.is_standalone_enabled = config->standalone_enabled,
			     .may_have_several_addresses = config->multi_address,
			     .has_extended_types = config->extended_types,
			     .can_serve_tls = config_can_serve_tls(config),
			     .myid = config->myid,
			     .plain = {config->client_port_address, config->client_port},
			     .secure = {config->secure_client_port_address,
					config->is_secure_port_of_line
						? -1
						: config->secure_client_port},
			     .admin = {config->http.address,
				       config->http.is_enabled ? config->http.port : 0}},
	};

	configure_server(&replica_config.server, config);
	if (!replica_config.is_standalone)
		configure_zab(&replica_config.zab, config, has_data);
	return replica_config;
}
