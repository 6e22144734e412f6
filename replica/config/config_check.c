/* These functions check what the keys of a configuration mean together. */
#include "replica/config/configuration.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "replica/config/config_keys.h"
#include "replica/config/configuration_impl.h"
#include "replica/config/dynamic_config.h"
#include "replica/config/plain_port.h"
#include "replica/config/secure_port.h"
#include "replica/quorum/members.h"
#include "src/base/mem.h"
#include "src/base/msec.h"
#include "src/base/workdir.h"
#include "src/zk/opcode.h"

size_t config_voter_count(const struct config *config)
{
	size_t count = 0;

	for (size_t i = 0; i < config->server_count; i++)
		count += !config->servers[i].is_observer;
	return count;
}

bool config_is_ensemble(const struct config *config)
{
	size_t voters = config_voter_count(config);
	/* The leader's standaloneEnabled has allowed the observers that a reconfig stored. */
	bool has_stored_observers = config_version(config) > 0 && config->server_count > voters;

	return voters > 1 || (voters == 1 && (!config->standalone_enabled || has_stored_observers));
}

const struct quorum_server *config_self(const struct config *config)
{
	const struct quorum_server *self = config->servers;

	while (self->id != config->myid)
		self++;
	return self;
}

void config_warn_of(struct config *config, const char *key, const char *what)
{
	config_warn(config, &(struct place){.file = config->file, .key = key}, "%s", what);
}

/* By default, clients stay through any outage that Apache's members would wait out. */
static void set_default_hold(struct config *config)
{
	enum { HOLD_MS_MIN = 5000 };
	msec_t sync_limit_ms = (msec_t)config->sync_limit_ticks * config->tick_time_ms;

	config->client_hold_ms = (int)msec_max(HOLD_MS_MIN, msec_min(sync_limit_ms, INT_MAX));
	config->has_default_hold = true;
}

static int check_sessions(struct config *config)
{
	if (config->tick_time_ms > INT_MAX / 20)
		return config_fail_missing(config, "tickTime", "is too large");
	if (config->client_hold_ms == -1)
		set_default_hold(config);
	if (config->min_session_timeout_ms == -1)
		config->min_session_timeout_ms = 2 * config->tick_time_ms;
	if (config->max_session_timeout_ms == -1)
		config->max_session_timeout_ms = 20 * config->tick_time_ms;
	if (config->min_session_timeout_ms > config->max_session_timeout_ms)
		return config_fail_missing(config, "minSessionTimeout",
					   "is larger than maxSessionTimeout");
	return 0;
}

static int refuse_missing_line(struct config *config, const struct place *place)
{
	long long id = config->myid;

	if (config_version(config) == 0)
		return config_fail(config, place, "%s/myid says %lld, but there is no server.%lld",
				   config->data_dir, id, id);
	return config_fail(
		config, place,
		"%s/myid says %lld, but there is no server.%lld; if this server is to "
		"join the ensemble, add the comment '" DYNAMIC_CONFIG_JOINER_NOTE
		"server.%lld=HOST:PORT:PORT[;CLIENTPORT]' on a new line at the end of %s",
		config->data_dir, id, id, id, config->dynamic_config_file);
}

/* Whoever points dataDir at the wrong place finds no myid there, or another's. */
static int check_identity(struct config *config)
{
	struct place place = {.file = config->file, .key = "dataDir"};
	struct buf text;
	struct members members;
	int error;

	if (config->myid < 0 && access(config->data_dir, F_OK) < 0)
		return config_fail(config, &place,
				   "%s does not exist; a member of an ensemble needs it, with a "
				   "file myid that holds the N of its own server.N line",
				   config->data_dir);
	if (config->myid < 0)
		return config_fail(
			config, &place,
			"%s has no file myid; it holds the N of this server's own server.N line",
			config->data_dir);
	if (!config_find_server(config, config->myid))
		return refuse_missing_line(config, &place);
	if (config->extended_types && config->myid > 254)
		return config_fail(config, &place,
				   "%s/myid says %lld; with extendedTypesEnabled 254 is the "
				   "largest",
				   config->data_dir, (long long)config->myid);
	buf_init(&text, MEMBERS_TEXT_SIZE_MAX);
	config_write_members(config, &text);
	error = text.error ? text.error : members_parse(buf_bytes(&text), &members);
	buf_release(&text);
	if (error < 0)
		return config_fail_missing(config, config->group_count ? "group.N" : "server.N",
					   config->group_count
						   ? "the groups must list every participant "
						     "exactly once, and only configured servers"
						   : "the lines are too long");
	members_release(&members);
	return 0;
}

static int check_ensemble(struct config *config)
{
	if (config->server_count > 0 && config_voter_count(config) == 0)
		return config_fail_missing(config, "server.N", "observers without participants");
	if (!config_is_ensemble(config)) {
		if (config->server_count > 1)
			return config_fail_missing(config, "server.N",
						   "a single participant can't have observers");
		if (!config->standalone_enabled)
			config_warn_of(
				config, "standaloneEnabled",
				"false has no effect: there is no server.N line, so this server "
				"runs standalone");
		return 0;
	}
	if (config->init_limit_ticks == 0)
		return config_fail_missing(config, "initLimit", "is missing");
	if (config->sync_limit_ticks == 0)
		return config_fail_missing(config, "syncLimit", "is missing");
	return check_identity(config);
}

static int check_client_port(struct config *config)
{
	struct quorum_server *self = config_find_server(config, config->myid);

	if (!self && config->server_count == 1)
		self = &config->servers[0];
	return secure_port_choose(config, self) < 0 ? -EINVAL : plain_port_choose(config, self);
}

void config_make_absolute(char **path)
{
	char *absolute = *path ? workdir_path(*path) : NULL;

	free(*path);
	*path = absolute;
}

/* Clients of a server that only reads look for another by isro (FourLetterCommands.isEnabled). */
static void check_read_only_mode(struct config *config)
{
	char *words = config->fourletter_whitelist;

	if (!config->read_only_mode)
		return;
	config->fourletter_whitelist = mem_printf("%s%sisro", words, *words ? "," : "");
	free(words);
	if (config_is_ensemble(config) && !config->local_sessions)
		config_warn_of(
			config, "readonlymode.enabled",
			"no session can be created without a quorum, because localSessionsEnabled "
			"is false");
}

static void check_features(struct config *config)
{
	const struct place place = {.file = config->file, .key = "disabledKeeperFeatures"};
	const char *names = config->disabled_feature_names;
	char *copy = mem_strdup(names ? names : "");
	char *rest = copy;
	char *name;

	while ((name = strsep(&rest, ", \t"))) {
		zk_features_t features = zk_features_named(name);

		if (*name && features == 0)
			config_warn(config, &place, "there is no feature '%s'", name);
		config->disabled_features |= features;
	}
	free(copy);
}

int config_set_directories(struct config *config)
{
	if (!config->data_dir || !*config->data_dir)
		return config_fail_missing(config, "dataDir", "is missing");
	if (!config->data_log_dir || !*config->data_log_dir) {
		free(config->data_log_dir);
		config->data_log_dir = mem_strdup(config->data_dir);
	}
	config_make_absolute(&config->data_dir);
	config_make_absolute(&config->data_log_dir);
	return 0;
}

static int check_misplaced_guards(struct config *config)
{
	const struct config_key *key;

	for (size_t i = 0; (key = config_key_at(i)); i++)
		if (config->is_guard_misplaced[i] && !config->is_key_given[i])
			return config_fail_missing(config, key->name,
						   "has no effect as a -D option, which would "
						   "leave a protection off; set it in this file");
	return 0;
}

int config_check(struct config *config)
{
	int error = config_set_directories(config);

	if (error == 0)
		error = check_misplaced_guards(config);
	if (error < 0)
		return error;
	if (config->skip_acl)
		config_warn_of(config, "skipACL",
			       "yes: every client that can connect may read and write everything, "
			       "regardless of ACLs");
	error = check_sessions(config);
	if (error == 0)
		error = check_ensemble(config);
	if (error == 0)
		error = check_client_port(config);
	if (error == 0)
		error = config_check_tls(config);
	if (error == 0)
		error = config_check_identity(config);
	if (error == 0) {
		check_read_only_mode(config);
		check_features(config);
		config_check_http(config);
	}
	return error;
}
