#include "replica/config/configuration.h"

#include <errno.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "replica/config/config_guard.h"
#include "replica/config/config_keys.h"
#include "replica/config/configuration_impl.h"
#include "replica/config/dynamic_config.h"
#include "replica/config/secure_port.h"
#include "replica/quorum/members.h"
#include "src/base/mem.h"
#include "src/base/properties.h"
#include "src/base/text.h"
#include "src/zk/opcode.h"

/* ---- sentences ---- */

static char *sentence_at(const struct place *place, const char *format, va_list args)
{
	char text[1024];

	(void)vsnprintf(text, sizeof(text), format, args); /* a long value is cut */
	if (place->line > 0)
		return mem_printf("%s:%d: %s: %s", place->file, place->line, place->key, text);
	return mem_printf("%s: %s: %s", place->file, place->key, text);
}

int config_fail(struct config *config, const struct place *place, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	free(config->error);
	config->error = sentence_at(place, format, args);
	va_end(args);
	return -EINVAL;
}

int config_fail_missing(struct config *config, const char *key, const char *what)
{
	return config_fail(config, &(struct place){.file = config->file, .key = key}, "%s", what);
}

int config_refuse_empty(struct config *config, const char *key, const char *value)
{
	if (!value || *value)
		return 0;
	return config_fail_missing(config, key, "is empty; give it a value, or remove the line");
}

void config_warn(struct config *config, const struct place *place, const char *format, ...)
{
	va_list args;

	if (config->warning_count == CONFIG_WARNINGS_MAX)
		return;
	if (config->warning_count == CONFIG_WARNINGS_MAX - 1)
		format = "is not the last key with a warning; the others are not shown";
	va_start(args, format);
	config->warnings[config->warning_count++] = sentence_at(place, format, args);
	va_end(args);
}

/* ---- server.N, weight.N, group.N ---- */

struct quorum_server *config_find_server(struct config *config, int64_t id)
{
	for (size_t i = 0; i < config->server_count; i++)
		if (config->servers[i].id == id)
			return &config->servers[i];
	return NULL;
}

static int add_server(struct config *config, const struct place *place, const char *value)
{
	const char *number = strchr(place->key, '.') + 1;
	struct quorum_server *server;
	struct error why;
	int64_t id;

	if (!config_parse_id(number, &id))
		return config_fail(config, place, "'%s' is not a server ID, as in server.1",
				   number);
	if (config_find_server(config, id))
		return config_fail(config, place, "server %lld is listed twice", (long long)id);
	if (config->server_count == CONFIG_SERVERS_MAX)
		return config_fail(config, place, "more than %d servers", CONFIG_SERVERS_MAX);
	server = &config->servers[config->server_count];
	if (quorum_server_parse(id, value, server, &why) < 0)
		return config_fail(config, place, "%s", why.text);
	server->line = place->line;
	config->server_count++;
	if (config_version(config) == 0 && quorum_server_check_hosts(server, &why) < 0)
		return config_fail(config, place, "%s", why.text);
	if (server->address_count == 1 || config->multi_address)
		return 0;
	/* The leader's setting has allowed a line that a reconfig stored. */
	if (config_version(config) == 0)
		return config_fail(config, place,
				   "several addresses need multiAddress.enabled=true");
	config_warn(config, place, "has several addresses, so set multiAddress.enabled=true");
	return 0;
}

/* What it names is checked with all the rest, by config_check. */
static int add_group(struct config *config, const struct place *place, const char *value)
{
	int64_t id;

	if (!config_parse_id(strchr(place->key, '.') + 1, &id) || !*value ||
	    strspn(value, "0123456789:") != strlen(value))
		return config_fail(config, place, "needs group.N=A:B:C, with server IDs");
	if (config->group_count == CONFIG_GROUPS_MAX)
		return config_fail(config, place, "more than %d groups", CONFIG_GROUPS_MAX);
	config->groups[config->group_count++] =
		(struct config_group){.id = id, .members = mem_strdup(value)};
	return 0;
}

static int set_weight(struct config *config, const struct place *place, const char *value)
{
	struct quorum_server *server;
	int64_t id, weight;

	if (!config_parse_id(strchr(place->key, '.') + 1, &id) || !config_parse_id(value, &weight))
		return config_fail(config, place, "needs weight.N=W, two numbers");
	server = config_find_server(config, id);
	if (server)
		server->weight = weight;
	else
		config_warn(config, place, "there is no server.%lld", (long long)id);
	return 0;
}

/* QuorumHierarchical: a weight makes the quorum one of groups, which then hold every voter. */
static int check_weights(struct config *config, const char *file,
			 const struct properties *properties)
{
	if (config->group_count > 0 || config_voter_count(config) == 0)
		return 0;
	for (size_t i = 0; i < properties->count; i++) {
		const struct property *at = &properties->entries[i];
		struct place place = {file, at->line, at->key};

		if (text_begins_with(at->key, "weight."))
			return config_fail(
				config, &place,
				"weights apply only within groups, and there is no group.N line");
	}
	return 0;
}

static bool is_member_key(const char *key)
{
	return text_begins_with(key, "server.") || text_begins_with(key, "weight.") ||
	       text_begins_with(key, "group.");
}

/* Weights name servers, wherever in the file these stand; so servers go first. */
static int parse_members(struct config *config, const char *file,
			 const struct properties *properties)
{
	static const char *const passes[] = {"server.", "weight.", "group."};
	int error = 0;

	for (size_t pass = 0; pass < 3; pass++) {
		for (size_t i = 0; i < properties->count && error == 0; i++) {
			const struct property *at = &properties->entries[i];
			struct place place = {file, at->line, at->key};

			if (!text_begins_with(at->key, passes[pass]))
				continue;
			if (pass == 0)
				error = add_server(config, &place, at->value);
			else if (pass == 1)
				error = set_weight(config, &place, at->value);
			else
				error = add_group(config, &place, at->value);
		}
	}
	return error < 0 ? error : check_weights(config, file, properties);
}

void config_forget_members(struct config *config)
{
	for (size_t i = 0; i < config->server_count; i++)
		quorum_server_release(&config->servers[i]);
	for (size_t i = 0; i < config->group_count; i++)
		free(config->groups[i].members);
	config->server_count = config->group_count = 0;
}

/* ---- the texts ---- */

static int set_peer_type(struct config *config, const struct place *place, const char *value)
{
	config->is_observer = strcasecmp(value, "observer") == 0;
	if (config->is_observer || strcasecmp(value, "participant") == 0)
		return 0;
	return config_fail(config, place, "'%s' is neither participant nor observer", value);
}

/* What tunes a part that is switched off has no effect for Apache's server either. */
static bool is_moot(const struct properties *properties, const char *key)
{
	const struct property *admin = properties_find(properties, "admin.enableServer");

	return text_begins_with(key, "admin.") && admin && strcmp(key, admin->key) != 0 &&
	       strcasecmp(admin->value, "false") == 0;
}

static int parse_key(struct config *config, const struct properties *properties,
		     const struct place *place, const char *value)
{
	if (is_member_key(place->key) || is_moot(properties, place->key))
		return 0;
	if (!config_key_find(place->key))
		return config_refuse_misspelled_guard(config, place, value);
	if (strcmp(place->key, "peerType") == 0)
		return set_peer_type(config, place, value);
	return config_set(config, place, value);
}

/* Before anything can be refused: a key that is missing may be there under a wrong name. */
static void find_unknown_keys(struct config *config, const char *file,
			      const struct properties *properties)
{
	for (size_t i = 0; i < properties->count; i++) {
		const struct property *at = &properties->entries[i];

		if (!is_member_key(at->key) && !config_key_find(at->key) &&
		    !config_wanted_guard(at->key, at->value))
			config_warn_unknown(config, &(struct place){file, at->line, at->key});
	}
}

/* Apache's server takes this key from -D alone; here the file wins, as for all the others. */
static void compare_maxbuffer(struct config *config, const char *file,
			      const struct properties *properties, int size_of_flags)
{
	const struct property *at = properties_find(properties, "jute.maxbuffer");

	if (at && size_of_flags != ZK_JUTE_MAXBUFFER_DEFAULT &&
	    size_of_flags != config->jute_maxbuffer_size)
		config_warn(config, &(struct place){file, at->line, at->key},
			    "%d is used, not the %d of -Djute.maxbuffer, which Apache's server "
			    "would use",
			    config->jute_maxbuffer_size, size_of_flags);
}

static int parse_properties(struct config *config, const char *file, const char *text, size_t size,
			    struct properties *properties)
{
	if (properties_parse(properties, text, size) == 0)
		return 0;
	free(config->error);
	config->error = mem_printf("%s:%d: %s", file, properties->error_line, properties->error);
	return -EINVAL;
}

int config_parse(struct config *config, const char *file, const char *text, size_t size)
{
	struct properties properties;
	int size_of_flags = config->jute_maxbuffer_size;
	int error;

	free(config->file);
	config->file = mem_strdup(file);
	properties_init(&properties);
	error = parse_properties(config, file, text, size, &properties);
	if (error == 0)
		find_unknown_keys(config, file, &properties);
	for (size_t i = 0; error == 0 && i < properties.count; i++) {
		const struct property *at = &properties.entries[i];
		struct place place = {file, at->line, at->key};

		if (config->dynamic_config_file && is_member_key(at->key))
			error = config_fail(config, &place, "belongs in dynamicConfigFile %s",
					    config->dynamic_config_file);
		else
			error = parse_key(config, &properties, &place, at->value);
	}
	if (error == 0)
		error = parse_members(config, file, &properties);
	if (error == 0 && config->dynamic_config_file && config->server_count > 0)
		error = config_fail_missing(
			config, "dynamicConfigFile",
			"this file also has server lines; move them to the dynamic file");
	if (error == 0)
		compare_maxbuffer(config, file, &properties, size_of_flags);
	properties_release(&properties);
	return error;
}

/* A malformed note is an ordinary comment. */
static void read_joiner_note(struct config *config, const char *text, size_t size)
{
	static const char prefix[] = DYNAMIC_CONFIG_JOINER_NOTE "server.";
	char *copy = mem_printf("%.*s", (int)size, text);
	char *line = strstr(copy, prefix);
	struct quorum_server server;
	struct error ignored;
	int64_t id;

	quorum_server_release(&config->noted_joiner);
	if (line) {
		line += strlen(prefix);
		line[strcspn(line, "\r\n")] = '\0';
		if (config_parse_id(strsep(&line, "="), &id) && line &&
		    quorum_server_parse(id, line, &server, &ignored) == 0)
			config->noted_joiner = server;
	}
	free(copy);
}

int config_parse_dynamic(struct config *config, const char *file, const char *text, size_t size)
{
	struct properties properties;
	int error;

	port_notes_read(&config->port_notes, text, size);
	read_joiner_note(config, text, size);
	properties_init(&properties);
	error = parse_properties(config, file, text, size, &properties);
	for (size_t i = 0; error == 0 && i < properties.count; i++) {
		const struct property *at = &properties.entries[i];
		struct place place = {file, at->line, at->key};

		if (strcmp(at->key, "version") == 0)
			error = config_fail(config, &place,
					    "the version is part of the file's name");
		else if (!is_member_key(at->key))
			error = config_fail(
				config, &place,
				"only server, group and weight lines are allowed in this file");
	}
	if (error == 0)
		error = parse_members(config, file, &properties);
	properties_release(&properties);
	return error;
}

/* java.security.egd only names the source of random numbers. */
static bool is_jvm_security_property(const char *name)
{
	static const char *const prefixes[] = {
		"java.security.",   "javax.security.", "sun.security.", "com.sun.security.",
		"com.sun.net.ssl.", "jdk.security.",   "jdk.certpath.",
	};

	for (size_t i = 0; i < sizeof(prefixes) / sizeof(prefixes[0]); i++)
		if (text_begins_with(name, prefixes[i]))
			return strcmp(name, "java.security.egd") != 0;
	return false;
}

/* A shorter property of another program, such as runId, resembles a key by chance. */
enum { DISTINCT_NAME_SIZE_MIN = 10 };

static int parse_jvm_property(struct config *config, const struct place *place, const char *value)
{
	static const char prefix[] = "zookeeper.";
	const struct config_key *key = config_key_find(place->key);
	bool has_prefix = text_begins_with(place->key, prefix);
	const char *name = has_prefix ? place->key + strlen(prefix) : place->key;

	if (key && key->is_system)
		return config_set(config, place, value);
	key = config_key_find(name);
	if (key && strcmp(key->name, name) == 0 && config_wanted_guard(name, value))
		config->is_guard_misplaced[config_key_index(key)] = true;
	else if ((has_prefix || strlen(name) >= DISTINCT_NAME_SIZE_MIN) &&
		 config_refuse_misspelled_guard(config, place, value) < 0)
		return -EINVAL;
	if (!has_prefix) {
		if (is_jvm_security_property(name))
			config_note_ignored(config, name);
	} else if (key) {
		config_note_ignored(config, place->key);
		config_warn(config, place, "has no effect here: it is read only from zoo.cfg");
	} else {
		config_warn_unknown(config, place);
	}
	return 0;
}

/* Quotes, or another dash before the D, make a word that Java would refuse to start with. */
static int check_other_flag(struct config *config, const char *variable, const char *flag)
{
	const char *name = strstr(flag, "zookeeper.");

	if (!name || !config_guard_like(name))
		return 0;
	return config_fail(config, &(struct place){.file = variable, .key = flag},
			   "would leave a protection off; write -D%s=VALUE, without quotes", name);
}

/* Of the options for java only -Dname=value is for the server. */
static int parse_jvm_flag(struct config *config, const char *variable, char *flag)
{
	struct place place = {.file = variable, .key = flag};
	char *value = flag;

	if (text_begins_with(flag, "-javaagent:")) {
		place.key = "-javaagent";
		config_note_ignored(config, place.key);
		config_warn(config, &place, "zkfsd has no JVM and can't load it");
		return 0;
	}
	if (*flag == '@' || text_begins_with(flag, "-XX:VMOptionsFile="))
		return config_fail(config, &place,
				   "is not read, and may restrict access; put its -D options into "
				   "the variable or into zoo.cfg instead");
	(void)strsep(&value, "=");
	if (!text_begins_with(flag, "-D"))
		return check_other_flag(config, variable, flag);
	place.key = flag + 2;
	if (value)
		return parse_jvm_property(config, &place, value);
	if (strcmp(place.key, "java.security.manager") == 0)
		return config_set(config, &place, "default");
	if (config_guard_like(place.key))
		return config_fail(config, &place,
				   "has no value, which would leave a protection off");
	return 0;
}

/* Cuts the next option off *rest, without its quotes. NULL: a quote is not closed. */
static char *next_option(char **rest)
{
	char *option = *rest, *to = option, *at = option;
	char quote = 0;

	for (; *at && (quote || !strchr(" \t\r\n", *at)); at++) {
		if (quote ? *at == quote : *at == '"' || *at == '\'')
			quote = quote ? '\0' : *at;
		else
			*to++ = *at;
	}
	*rest = *at ? at + 1 : NULL;
	*to = '\0';
	return quote ? NULL : option;
}

/* Blanks separate the flags, so an option that has one is left out rather than cut short. */
static void remember_option(struct config *config, const char *option)
{
	char *earlier = config->jvm_flags;

	if (strpbrk(option, " \t\r\n"))
		return;
	config->jvm_flags = mem_printf("%s %s", earlier ? earlier : "", option);
	free(earlier);
}

int config_parse_java_variable(struct config *config, const char *variable)
{
	const struct place place = {.file = variable, .key = "quote"};
	char *text = bytes_dup(bytes_of_text(getenv(variable + 1)));
	int error = 0;

	for (char *rest = text; error == 0 && rest;) {
		char *option = next_option(&rest);

		if (option)
			remember_option(config, option);
		error = option ? parse_jvm_flag(config, variable, option)
			       : config_fail(config, &place, "is not closed");
	}
	free(text);
	return error;
}

int config_parse_jvm_flags(struct config *config, const char *flags)
{
	char *text = mem_strdup(flags);
	char *rest = text;
	char *earlier = config->jvm_flags;
	char *flag;
	int error = 0;

	config->jvm_flags = mem_printf("%s %s", earlier ? earlier : "", flags);
	free(earlier);
	while (error == 0 && (flag = strsep(&rest, " \t\r\n")))
		error = parse_jvm_flag(config, "$SERVER_JVMFLAGS", flag);
	free(text);
	return error;
}

/* ---- life cycle ---- */

void config_init(struct config *config)
{
	*config = (struct config){
		.file = mem_strdup(""),
		.client_port = -1,
		.secure_client_port = -1,
		.listen_backlog = -1,
		.max_client_cnxns = 60,
		.sessionless_timeout_ms = 10000,
		.jute_maxbuffer_size = ZK_JUTE_MAXBUFFER_DEFAULT,
		.global_outstanding_limit = 1000,
		.removal_interval_ms = 60000,
		.removals_per_minute = 10000,
		.commit_log_count = 100000,
		.drop_stale_requests = true,
		.large_request_threshold = -1,
		.large_requests_size_max = 100 * 1024 * 1024,
		.connect_fill_ms = 1,
		.connect_fill_count = 1,
		.connect_freeze_ms = -1,
		.connect_drop_increase = CONFIG_SHARE_ONE / 50,
		.connect_drop_decrease = CONFIG_SHARE_ONE / 500,
		.global_session_weight = 3,
		.local_session_weight = 1,
		.renewed_session_weight = 2,
		.fourletter_whitelist = mem_strdup(""),
		.tick_time_ms = 3000,
		.min_session_timeout_ms = -1,
		.max_session_timeout_ms = -1,
		.digest_enabled = true,
		.has_digest = true,
		.jaas_server_section = mem_strdup("Server"),
		.quorum_sasl = {.principal = mem_strdup("zkquorum/localhost"),
				.server_section = mem_strdup("QuorumServer"),
				.learner_section = mem_strdup("QuorumLearner")},
		.data_dir_autocreate = true,
		.db_autocreate = true,
		.http = {.is_enabled = true,
			 .port = 8080,
			 .command_url = mem_strdup("/commands"),
			 .idle_timeout_ms = 30000,
			 .gives_snapshots = true,
			 .takes_snapshots = true,
			 .snapshot_interval_ms = 300000,
			 .metrics_port = 7000,
			 .metrics_need_certificates = true,
			 .metrics_want_certificates = true,
			 .has_process_metrics = true},
		.leader_serves = true,
		.peer_connect_timeout_ms = 5000,
		.initiation_timeout_ms = -1,
		.bind_tries_max = 1,
		.resend_min_ms = 200,
		.resend_max_ms = 60000,
		.has_session_leases = true,
		.client_hold_ms = -1,
		.followers_wait_ms = -1,
		.snapshots_max = 4,
		.leader_retry_ms = 100,
		.slow_commit_ms = 1000,
		.data_check_interval_ms = INT64_C(24) * 3600 * 1000,
		.repairs_data = true,
		.history = {.retain_ms = INT64_C(24) * 3600 * 1000, .size_max = -1},
		.standalone_enabled = true,
		.servers = mem_zalloc(CONFIG_SERVERS_MAX * sizeof(struct quorum_server)),
		.myid = -1,
	};
	config_init_tls(config);
}

static void release_list(struct config_list *list)
{
	for (size_t i = 0; i < list->count; i++) {
		free(list->items[i].key);
		free(list->items[i].value);
	}
	free(list->items);
}

void config_release(struct config *config)
{
	config_forget_members(config);
	for (size_t i = 0; i < config->warning_count; i++)
		free(config->warnings[i]);
	free(config->servers);
	free(config->file);
	free(config->path);
	free(config->run_as);
	free(config->client_group);
	free(config->data_dir);
	free(config->data_log_dir);
	free(config->client_port_address);
	config_release_tls(config);
	free(config->fourletter_whitelist);
	free(config->disabled_feature_names);
	free(config->http.address);
	free(config->http.command_url);
	free(config->http.metrics_provider);
	free(config->http.metrics_address);
	free(config->http.metrics_https_text);
	free(config->enforced_schemes);
	free(config->super_digest);
	free(config->digest_algorithm);
	free(config->ensemble_names);
	free(config->x509_super_user);
	release_list(&config->auth_providers);
	free(config->enforce_auth_schemes);
	free(config->initial_grant_words);
	zk_grants_unref(config->initial_grants);
	release_list(&config->sasl_super_users);
	free(config->sasl_super_names);
	free(config->any_sasl_user);
	free(config->sasl_super_password);
	free(config->jaas_file);
	free(config->jvm_flags);
	free(config->jaas_server_section);
	free(config->kerberos_file);
	free(config->quorum_sasl.principal);
	free(config->quorum_sasl.server_section);
	free(config->quorum_sasl.learner_section);
	jaas_release(&config->jaas);
	free(config->dynamic_config_file);
	port_notes_release(&config->port_notes);
	quorum_server_release(&config->noted_joiner);
	free(config->unknown_keys);
	free(config->ignored_keys);
	free(config->error);
	*config = (struct config){0};
}
