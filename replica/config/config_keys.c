#include "replica/config/config_keys.h"

#include <stdlib.h>
#include <string.h>

#include "replica/config/configuration.h"
#include "src/base/mem.h"
#include "src/base/spelling.h"

/* clang-format off */
#define FIELD(field) .offset = offsetof(struct config, field)
#define NUMBER(text, field, low, high) \
	{.name = text, .kind = CONFIG_NUMBER, FIELD(field), .min = low, .max = high}
#define BOOLEAN(text, field) \
	{.name = text, .kind = CONFIG_BOOLEAN, .reading = CONFIG_STRICT, FIELD(field)}
#define LENIENT_BOOLEAN(text, field) \
	{.name = text, .kind = CONFIG_BOOLEAN, .reading = CONFIG_IF_TRUE, FIELD(field)}
#define TEXT(text, field) {.name = text, .kind = CONFIG_TEXT, FIELD(field)}
#define SYSTEM_NUMBER(text, field, low, high) \
	{.name = text, .kind = CONFIG_NUMBER, .is_system = true, FIELD(field), .min = low, .max = high}
#define BENT_NUMBER(text, field, low) \
	{.name = text, .kind = CONFIG_NUMBER, .is_system = true, .is_bent = true, FIELD(field), \
	 .min = low, .max = INT_MAX}
#define SHARE(text, field) {.name = text, .kind = CONFIG_SHARE, .is_system = true, FIELD(field)}
#define SYSTEM_BOOLEAN(text, field, how) \
	{.name = text, .kind = CONFIG_BOOLEAN, .reading = how, .is_system = true, FIELD(field)}
#define SYSTEM_TEXT(text, field) {.name = text, .kind = CONFIG_TEXT, .is_system = true, FIELD(field)}
#define SECRET_TEXT(text, field) \
	{.name = text, .kind = CONFIG_TEXT, .is_system = true, .is_secret = true, FIELD(field)}
#define SYSTEM_LIST(text, field, words) \
	{.name = text, .kind = CONFIG_LIST, .is_system = true, FIELD(field), .value = words}
#define PROVIDER(name) "org.apache.zookeeper.server.auth." name "AuthenticationProvider"
#define STORE_KEYS(prefix, field) \
	SYSTEM_TEXT(prefix "location", field.file), \
	SECRET_TEXT(prefix "password", field.password), \
	SYSTEM_TEXT(prefix "passwordPath", field.password_file), \
	IGNORED(prefix "type") /* the content tells */
/* What ssl.* and ssl.quorum.* have in common. */
#define TLS_KEYS(prefix, field) \
	STORE_KEYS(prefix "keyStore.", field.key_store), \
	STORE_KEYS(prefix "trustStore.", field.trust_store), \
	STORE_KEYS(prefix "client.keyStore.", field.client_key_store), \
	STORE_KEYS(prefix "server.trustStore.", field.server_trust_store), \
	SYSTEM_TEXT(prefix "protocol", field.protocol), \
	SYSTEM_TEXT(prefix "enabledProtocols", field.enabled_protocols), \
	SYSTEM_TEXT(prefix "ciphersuites", field.cipher_suites), \
	SYSTEM_TEXT(prefix "clientAuth", field.client_auth), \
	SYSTEM_BOOLEAN(prefix "hostnameVerification", field.checks_server_host, CONFIG_IF_TRUE), \
	SYSTEM_BOOLEAN(prefix "clientHostnameVerification", field.checks_client_host, CONFIG_IF_TRUE), \
	SYSTEM_BOOLEAN(prefix "crl", field.checks_revocation, CONFIG_IF_TRUE), \
	SYSTEM_BOOLEAN(prefix "ocsp", field.asks_responders, CONFIG_IF_TRUE), \
	IGNORED(prefix "sslProvider"), /* Java's TLS, or OpenSSL */ \
	REFUSED(prefix "context.supplier.class"), \
	ABSENT(prefix "handshakeDetectionTimeoutMillis", "5000", "a handshake times out after 5 seconds")
#define FIXED(text, how, values) \
	{.name = text, .kind = CONFIG_FIXED, .reading = how, .is_system = true, .value = values}
#define IGNORED(text) {.name = text, .kind = CONFIG_IGNORED, .is_system = true}
#define FAMILY(text, endings) \
	{.name = text, .kind = CONFIG_IGNORED, .is_system = true, .value = endings}
#define ABSENT(text, values, what) \
	{.name = text, .kind = CONFIG_ABSENT, .is_system = true, .value = values, .instead = what}
#define ABSENT_BOOLEAN(text, how, values, what) \
	{.name = text, .kind = CONFIG_ABSENT, .reading = how, .is_system = true, .value = values, \
	 .instead = what}
#define REFUSED(text) {.name = text, .kind = CONFIG_REFUSED, .is_system = true}
#define METRICS_STORE_KEYS(prefix, field) \
	TEXT(prefix "location", field.file), \
	{.name = prefix "password", .kind = CONFIG_TEXT, .is_secret = true, FIELD(field.password)}, \
	IGNORED(prefix "type")
#define JAVA_TLS "TLS follows only the keys ssl.* and OpenSSL's configuration"

enum { PORT_MAX = 65535, TICKS_MAX = 1000000 };

static const struct config_key keys[] = {
	/* QuorumPeerConfig.parseProperties */
	TEXT("dataDir", data_dir),
	TEXT("dataLogDir", data_log_dir),
	TEXT("runAs", run_as), /* only zkfsd has it */
	TEXT("clientGroup", client_group), /* likewise */
	NUMBER("clientPort", client_port, 0, PORT_MAX),
	TEXT("clientPortAddress", client_port_address),
	NUMBER("clientPortListenBacklog", listen_backlog, INT_MIN, INT_MAX),
	NUMBER("tickTime", tick_time_ms, 1, 3600000),
	NUMBER("initLimit", init_limit_ticks, 0, TICKS_MAX),
	NUMBER("syncLimit", sync_limit_ticks, 0, TICKS_MAX),
	NUMBER("maxClientCnxns", max_client_cnxns, INT_MIN, INT_MAX),
	NUMBER("minSessionTimeout", min_session_timeout_ms, -1, INT_MAX),
	NUMBER("maxSessionTimeout", max_session_timeout_ms, -1, INT_MAX),
	TEXT("dynamicConfigFile", dynamic_config_file),
	BOOLEAN("standaloneEnabled", standalone_enabled),
	BOOLEAN("reconfigEnabled", reconfig_enabled),
	SYSTEM_BOOLEAN("multiAddress.enabled", multi_address, CONFIG_STRICT),
	BOOLEAN("quorumListenOnAllIPs", quorum_listen_on_all_ips),
	FIXED("electionAlg", CONFIG_AS_IT_IS, "3"),
	IGNORED("peerType"), /* checked by configuration.c; the own server line decides */
	NUMBER("connectToLearnerMasterLimit", connect_limit_ticks, 0, TICKS_MAX),
	ABSENT("syncEnabled", "true", "an observer always keeps its data on disk"),
	BOOLEAN("localSessionsEnabled", local_sessions),
	BOOLEAN("localSessionsUpgradingEnabled", upgrades_sessions),
	{.name = "observerMasterPort", .kind = CONFIG_NUMBER, .is_bent = true,
	 FIELD(observer_master_port), .min = 0, .max = PORT_MAX},
	ABSENT("multiAddress.reachabilityCheckEnabled", "true", "a server's addresses are tried in turn"),
	ABSENT("multiAddress.reachabilityCheckTimeoutMs", "1000", "a server's addresses are tried in turn"),
	ABSENT("oraclePath", "", "a quorum is always a majority; no oracle is used"),
	TEXT("metricsProvider.className", http.metrics_provider),
	TEXT("metricsProvider.httpHost", http.metrics_address),
	NUMBER("metricsProvider.httpPort", http.metrics_port, -1, PORT_MAX),
	LENIENT_BOOLEAN("metricsProvider.exportJvmInfo", http.has_process_metrics),
	LENIENT_BOOLEAN("metricsProvider.exportNamespaces", http.has_namespace_metrics),
	TEXT("metricsProvider.httpsPort", http.metrics_https_text), /* no value stops a start */
	METRICS_STORE_KEYS("metricsProvider.ssl.keyStore.", http.metrics_tls.key_store),
	METRICS_STORE_KEYS("metricsProvider.ssl.trustStore.", http.metrics_tls.trust_store),
	TEXT("metricsProvider.ssl.enabledProtocols", http.metrics_tls.enabled_protocols),
	TEXT("metricsProvider.ssl.ciphersuites", http.metrics_tls.cipher_suites),
	LENIENT_BOOLEAN("metricsProvider.ssl.need.client.auth", http.metrics_need_certificates),
	LENIENT_BOOLEAN("metricsProvider.ssl.want.client.auth", http.metrics_want_certificates),
	ABSENT("metricsProvider.ssl.*", "", NULL),
	FAMILY("metricsProvider.*", "httpVersion maxQueueSize numWorkerThreads workerShutdownTimeoutMs "
	       "prometheusMetricsSummaryRotateIntervalSeconds"),
	IGNORED("autopurge.snapRetainCount"),
	IGNORED("autopurge.purgeInterval"),
	IGNORED("quorum.cnxn.threads.size"),
	FAMILY("jvm.*", "pause.monitor pause.info-threshold.ms pause.warn-threshold.ms pause.sleep.time.ms"),
	NUMBER("secureClientPort", secure_client_port, 0, PORT_MAX),
	TEXT("secureClientPortAddress", secure_client_port_address),
	BOOLEAN("sslQuorum", quorum_has_tls),
	BOOLEAN("portUnification", quorum_port_unification),
	BOOLEAN("sslQuorumReloadCertFiles", quorum_tls.renews),
	BOOLEAN("quorum.auth.enableSasl", quorum_sasl.is_enabled),
	BOOLEAN("quorum.auth.serverRequireSasl", quorum_sasl.is_required),
	BOOLEAN("quorum.auth.learnerRequireSasl", quorum_sasl.authenticates),
	TEXT("quorum.auth.kerberos.servicePrincipal", quorum_sasl.principal),
	TEXT("quorum.auth.server.saslLoginContext", quorum_sasl.server_section),
	TEXT("quorum.auth.learner.saslLoginContext", quorum_sasl.learner_section),

	/* System properties: clients and requests */
	{.name = "jute.maxbuffer", .kind = CONFIG_NUMBER, .is_system = true, .is_bent = true,
	 FIELD(jute_maxbuffer_size), .min = 0, .max = 1 << 30},
	ABSENT("jute.maxbuffer.extrasize", "", "servers accept 64 MiB from each other"),
	{.name = "4lw.commands.whitelist", .kind = CONFIG_WORDS, .is_system = true,
	 FIELD(fourletter_whitelist)},
	BENT_NUMBER("globalOutstandingLimit", global_outstanding_limit, 0),
	SYSTEM_NUMBER("commitLogCount", commit_log_count, 1, INT_MAX),
	SYSTEM_NUMBER("maxCnxns", max_cnxns, INT_MIN, INT_MAX),
	SYSTEM_NUMBER("nio.sessionlessCnxnTimeout", sessionless_timeout_ms, 1, INT_MAX),
	SYSTEM_BOOLEAN("extendedTypesEnabled", extended_types, CONFIG_IF_TRUE),
	SYSTEM_BOOLEAN("skipACL", skip_acl, CONFIG_IF_YES),
	SYSTEM_BOOLEAN("enforceQuota", enforce_quota, CONFIG_IF_TRUE),
	SYSTEM_BOOLEAN("audit.enable", has_audit, CONFIG_IF_TRUE),
	SYSTEM_BOOLEAN("digest.enabled", digest_enabled, CONFIG_IF_TRUE),
	SYSTEM_NUMBER("znode.ttl.checkIntervalMs", ttl_interval_ms, 0, INT_MAX),
	SYSTEM_NUMBER("znode.container.checkIntervalMs", removal_interval_ms, 1, INT_MAX),
	SYSTEM_NUMBER("znode.container.maxPerMinute", removals_per_minute, 0, INT_MAX),
	{.name = "znode.container.maxNeverUsedIntervalMs", .kind = CONFIG_LONG, .is_system = true,
	 FIELD(never_used_max_ms)},
	SYSTEM_BOOLEAN("readonlymode.enabled", read_only_mode, CONFIG_IF_TRUE),
	BENT_NUMBER("request_throttle_max_requests", request_count_max, 0),
	SYSTEM_BOOLEAN("request_throttle_drop_stale", drop_stale_requests, CONFIG_IF_TRUE),
	SYSTEM_BOOLEAN("request_stale_latency_check", check_stale_latency, CONFIG_IF_TRUE),
	ABSENT_BOOLEAN("request_stale_connection_check", CONFIG_IF_TRUE, "true",
		       "pending requests of a closed connection are always dropped"),
	IGNORED("request_throttle_stall_time"),
	IGNORED("request_throttler.shutdownTimeout"),
	BENT_NUMBER("throttled_op_wait_time", request_wait_max_ms, 0),
	SYSTEM_NUMBER("largeRequestThreshold", large_request_threshold, INT_MIN, INT_MAX),
	SYSTEM_NUMBER("largeRequestMaxBytes", large_requests_size_max, 1, INT_MAX),
	{.name = "multiRead.maxOps", .kind = CONFIG_NUMBER, .is_system = true, .is_lenient = true,
	 FIELD(multi_read_parts_max), .min = INT_MIN, .max = INT_MAX},
	{.name = "multiRead.maxResponseBytes", .kind = CONFIG_LONG, .is_system = true, .is_lenient = true,
	 FIELD(multi_read_size_max)},
	SYSTEM_NUMBER("memoryLimitMb", memory_mib_max, -1, INT_MAX),
	SYSTEM_NUMBER("clientMemoryLimitMb", client_memory_mib_max, 0, INT_MAX),
	BENT_NUMBER("connection_throttle_tokens", connect_tokens, 0),
	BENT_NUMBER("connection_throttle_fill_time", connect_fill_ms, 1),
	BENT_NUMBER("connection_throttle_fill_count", connect_fill_count, 0),
	BENT_NUMBER("connection_throttle_freeze_time", connect_freeze_ms, -1),
	SHARE("connection_throttle_drop_increase", connect_drop_increase),
	SHARE("connection_throttle_drop_decrease", connect_drop_decrease),
	SHARE("connection_throttle_decrease_ratio", connect_full_share),
	SYSTEM_BOOLEAN("connection_throttle_weight_enabled", connect_weighs, CONFIG_IF_TRUE),
	BENT_NUMBER("connection_throttle_global_session_weight", global_session_weight, 1),
	BENT_NUMBER("connection_throttle_local_session_weight", local_session_weight, 1),
	BENT_NUMBER("connection_throttle_renew_session_weight", renewed_session_weight, 1),
	IGNORED("enableEagerACLCheck"),
	ABSENT_BOOLEAN("emulate353TTLNodes", CONFIG_IF_TRUE, "false",
		       "TTL znodes use the format of 3.5.4 and later"),
	SYSTEM_BOOLEAN("clientTcpKeepAlive", client_keep_alive, CONFIG_IF_TRUE),
	SYSTEM_BOOLEAN("tcpKeepAlive", peer_keep_alive, CONFIG_IF_TRUE),

	/* ... who may do what */
	SECRET_TEXT("DigestAuthenticationProvider.superDigest", super_digest),
	SYSTEM_TEXT("DigestAuthenticationProvider.digestAlg", digest_algorithm),
	SYSTEM_BOOLEAN("DigestAuthenticationProvider.enabled", has_digest, CONFIG_IF_TRUE),
	SYSTEM_LIST("authProvider.*", auth_providers,
		    PROVIDER("Digest") " " PROVIDER("IP") " " PROVIDER("Ensemble") " "
		    PROVIDER("SASL") " " PROVIDER("X509")),
	SYSTEM_TEXT("ensembleAuthName", ensemble_names),
	SYSTEM_BOOLEAN("enforce.auth.enabled", enforce_auth, CONFIG_IF_TRUE),
	SYSTEM_TEXT("enforce.auth.schemes", enforce_auth_schemes),
	SECRET_TEXT("grants.initial", initial_grant_words), /* only zkfsd has it */
	SYSTEM_BOOLEAN("sessionRequireClientSASLAuth", require_sasl, CONFIG_IF_TRUE),
	IGNORED("requireClientAuthScheme"), /* checked by config_identity.c */
	SYSTEM_BOOLEAN("allowSaslFailedClients", keeps_sasl_failed, CONFIG_IF_TRUE),
	SYSTEM_LIST("superUser", sasl_super_users, NULL),
	SYSTEM_LIST("superUser.*", sasl_super_users, NULL),
	SYSTEM_TEXT("letAnySaslUserDoX", any_sasl_user),
	SYSTEM_TEXT("java.security.auth.login.config", jaas_file),
	SYSTEM_TEXT("java.security.krb5.conf", kerberos_file),
	SYSTEM_TEXT("sasl.serverconfig", jaas_server_section),
	SECRET_TEXT("SASLAuthenticationProvider.superPassword", sasl_super_password),
	SYSTEM_BOOLEAN("kerberos.removeHostFromPrincipal", principals_without_host, CONFIG_IF_TRUE),
	SYSTEM_BOOLEAN("kerberos.removeRealmFromPrincipal", principals_without_realm, CONFIG_IF_TRUE),
	FIXED("security.auth_to_local", CONFIG_AS_IT_IS, "DEFAULT"),
	SYSTEM_TEXT("X509AuthenticationProvider.superUser", x509_super_user),
	ABSENT_BOOLEAN("IPAuthenticationProvider.usexforwardedfor", CONFIG_IF_TRUE, "false",
		       "ACLs never use the address in X-Forwarded-For"),
	ABSENT("java.security.manager", "disallow", "there is no security manager; see runAs"),
	ABSENT("java.security.policy", "", "there is no security manager; see runAs"),
	IGNORED("requireKerberosConfig"),
	IGNORED("kinit"),
	FAMILY("kerberos.*", "canonicalizeHostNames minReLoginTimeMs shutdownTimeoutMs"),
	FAMILY("sasl.*", "client client.allowReverseDnsLookup client.canonicalize.hostname client.username "
	       "clientconfig"),

	/* ... TLS */
	TLS_KEYS("ssl.", client_tls),
	ABSENT_BOOLEAN("ssl.allowReverseDnsLookup", CONFIG_IF_TRUE, "false",
		       "a client's certificate is checked against its address only"),
	TLS_KEYS("ssl.quorum.", quorum_tls),
	ABSENT_BOOLEAN("ssl.quorum.allowReverseDnsLookup", CONFIG_IF_TRUE, "false",
		       "a server's certificate is checked against its address and the server lines, and its names are resolved"),
	FIXED("ssl.authProvider", CONFIG_AS_IT_IS, "x509"),
	ABSENT("ssl.quorum.authProvider", "x509", "the trust store decides which servers may join"),
	SYSTEM_BOOLEAN("client.portUnification", client_port_unification, CONFIG_IF_TRUE),
	SYSTEM_BOOLEAN("client.certReload", client_tls.renews, CONFIG_IF_TRUE),
	ABSENT("netty.server.outstandingHandshake.limit", "-1 250 256",
	       "a port has at most 256 TLS handshakes at once"),
	FAMILY("client.*", "secure"),
	IGNORED("clientCnxnSocket"),
	ABSENT_BOOLEAN("fips-mode", CONFIG_IF_TRUE, "false", "DIGEST-MD5 stays allowed"),
	ABSENT("java.security.properties", "", JAVA_TLS),
	ABSENT("javax.net.ssl.*", "", JAVA_TLS),
	ABSENT("jdk.tls.*", "", JAVA_TLS),
	SYSTEM_BOOLEAN("com.sun.net.ssl.checkRevocation", checks_revocation, CONFIG_IF_TRUE),

	/* ... the disk: this store has its own ways */
	SYSTEM_BOOLEAN("datadir.autocreate", data_dir_autocreate, CONFIG_IF_TRUE),
	SYSTEM_BOOLEAN("db.autocreate", db_autocreate, CONFIG_IF_TRUE),
	ABSENT_BOOLEAN("forceSync", CONFIG_IF_NO, "true", "every write is on disk before it is answered"),
	SYSTEM_NUMBER("fsync.warningthresholdms", slow_commit_ms, 0, INT_MAX),
	{.name = "dataCheck.interval", .kind = CONFIG_DURATION, .is_system = true, FIELD(data_check_interval_ms)},
	SYSTEM_BOOLEAN("dataCheck.repair", repairs_data, CONFIG_STRICT),
	{.name = "history.retain", .kind = CONFIG_DURATION, .is_system = true, FIELD(history.retain_ms)},
	{.name = "history.maxBytes", .kind = CONFIG_SIZE, .is_system = true, FIELD(history.size_max)},
	SYSTEM_BOOLEAN("history.showAuthors", history.shows_authors, CONFIG_STRICT),
	IGNORED("snapCount"),
	IGNORED("snapSizeLimitInKb"),
	IGNORED("snapshot.trust.empty"),
	IGNORED("snapshot.compression.method"),
	IGNORED("snapshotSizeFactor"),
	IGNORED("txnLogSizeLimitInKb"),
	IGNORED("preAllocSize"),
	IGNORED("flushDelay"),
	IGNORED("maxWriteQueuePollTime"),
	IGNORED("maxBatchSize"),
	IGNORED("serializeLastProcessedZxid.enabled"),
	IGNORED("closeSessionTxn.enabled"),

	/* ... the ensemble */
	SYSTEM_BOOLEAN("leaderServes", leader_serves, CONFIG_IF_NO),
	SYSTEM_NUMBER("cnxTimeout", peer_connect_timeout_ms, 1, INT_MAX),
	BENT_NUMBER("quorumCnxnTimeoutMs", initiation_timeout_ms, -1),
	BENT_NUMBER("electionPortBindRetry", bind_tries_max, 0),
	SYSTEM_NUMBER("fastleader.minNotificationInterval", resend_min_ms, 1, INT_MAX / 2),
	SYSTEM_NUMBER("fastleader.maxNotificationInterval", resend_max_ms, 1, INT_MAX / 2),
	SYSTEM_NUMBER("leaderTimeoutMs", leader_timeout_ms, 0, INT_MAX),
	SYSTEM_BOOLEAN("sessionLeasesEnabled", has_session_leases, CONFIG_STRICT),
	SYSTEM_TEXT("disabledKeeperFeatures", disabled_feature_names),
	SYSTEM_NUMBER("clientHoldMs", client_hold_ms, 0, INT_MAX),
	BENT_NUMBER("leader.maxTimeToWaitForEpoch", followers_wait_ms, -1),
	BENT_NUMBER("leader.maxConcurrentSnapSyncs", snapshots_max, 1),
	ABSENT("leader.maxConcurrentDiffSyncs", "100", "the transactions that are sent then are already in memory"),
	FAMILY("leader.*", "ackLoggingFrequency closeSocketAsync nodelay"),
	BENT_NUMBER("leaderConnectDelayDuringRetryMs", leader_retry_ms, 1),
	BENT_NUMBER("observer.reconnectDelayMs", observer_pause_ms, 0),
	ABSENT("observer.election.DelayMs", "200", "an observer looks for a leader at once"),
	ABSENT_BOOLEAN("observer.syncEnabled", CONFIG_IF_TRUE, "true",
		       "an observer always keeps its data on disk"),
	FAMILY("observerMaster.*", "sizeLimit"),
	ABSENT_BOOLEAN("forceSnapshotSync", CONFIG_IF_TRUE, "false", "a server is always sent the transactions that it lacks"),
	IGNORED("learner.asyncSending"),
	IGNORED("learner.closeSocketAsync"),
	IGNORED("follower.nodelay"),
	IGNORED("follower.skipLearnerRequestToNextProcessor"),
	IGNORED("forward_learner_requests_to_commit_processor_disabled"),
	FAMILY("messageTracker.*", "BufferSize Enabled"),

	/* ... administration, and what only the Java server is made of */
	SYSTEM_BOOLEAN("admin.enableServer", http.is_enabled, CONFIG_IF_TRUE),
	SYSTEM_TEXT("admin.serverAddress", http.address),
	SYSTEM_NUMBER("admin.serverPort", http.port, 0, PORT_MAX),
	SYSTEM_TEXT("admin.commandURL", http.command_url),
	SYSTEM_NUMBER("admin.idleTimeout", http.idle_timeout_ms, 1, INT_MAX),
	SYSTEM_BOOLEAN("admin.forceHttps", http.needs_tls, CONFIG_IF_TRUE),
	SYSTEM_BOOLEAN("admin.portUnification", http.takes_tls, CONFIG_IF_TRUE),
	IGNORED("admin.httpVersion"),
	SYSTEM_BOOLEAN("admin.needClientAuth", http.needs_certificates, CONFIG_IF_TRUE),
	SYSTEM_BOOLEAN("admin.showValues", http.shows_values, CONFIG_IF_TRUE),
	SYSTEM_BOOLEAN("admin.snapshot.enabled", http.gives_snapshots, CONFIG_IF_TRUE),
	SYSTEM_BOOLEAN("admin.restore.enabled", http.takes_snapshots, CONFIG_IF_TRUE),
	SYSTEM_NUMBER("admin.rateLimiterIntervalInMS", http.snapshot_interval_ms, 0, INT_MAX),
	ABSENT("admin.*", "", NULL),
	ABSENT("audit.impl.class",
	       "org.apache.zookeeper.audit.Slf4jAuditLogger "
	       "org.apache.zookeeper.audit.Log4jAuditLogger",
	       "only the built-in audit log is written"),
	FAMILY("audit.*", ""),
	ABSENT("com.sun.management.jmxremote.port", "", "there is no JMX; monitor over HTTP, or with the four-letter word mntr"),
	FAMILY("nio.*", "directBufferBytes numSelectorThreads numWorkerThreads shutdownTimeout"),
	FAMILY("netty.*", "advancedFlowControl.enabled server.earlyDropSecureConnectionHandshakes"),
	IGNORED("serverCnxnFactory"),
	FAMILY("commitProcessor.*", "maxCommitBatchSize maxReadBatchSize numWorkerThreads shutdownTimeout"),
	IGNORED("maxResponseCacheSize"),
	IGNORED("maxGetChildrenResponseCacheSize"),
	IGNORED("watchManagerName"),
	FAMILY("watcherClean*", "IntervalInSeconds ThreadsNum Threshold"),
	IGNORED("maxInProcessingDeadWatchers"),
	IGNORED("bitHashCacheSize"),
	IGNORED("intBufferStartingSizeBytes"),
	FAMILY("pathStats.*", "delay enabled initialDelay maxDepth sampleRate slotCapacity slotDuration topPathMax"),
	FAMILY("jmx.*", "log4j.disable log4j.mbean"),
	FAMILY("log.*", "dir file threshold maxfilesize maxbackupindex"),
	IGNORED("root.logger"),
	IGNORED("console.threshold"),

	/* ... Java's client, whose flags may be shared with the server */
	IGNORED("request.timeout"),
	IGNORED("disableAutoWatchReset"),
	IGNORED("shuffleDnsResponse"),
	FAMILY("hostProvider.*", "dnsSrvRefreshIntervalSeconds"),
};
/* clang-format on */

#define SYSTEM_PREFIX "zookeeper."

enum { KEY_COUNT = sizeof(keys) / sizeof(keys[0]) };
static_assert((int)KEY_COUNT <= CONFIG_KEYS_MAX, "struct config has a flag for each key");

static bool matches(const struct config_key *key, const char *name)
{
	size_t size = strlen(key->name);

	if (key->name[size - 1] == '*')
		return strncmp(key->name, name, size - 1) == 0;
	return strcmp(key->name, name) == 0;
}

static const struct config_key *find(const char *name)
{
	for (size_t i = 0; i < KEY_COUNT; i++)
		if (matches(&keys[i], name))
			return &keys[i];
	return NULL;
}

const struct config_key *config_key_find(const char *name)
{
	const struct config_key *key = find(name);

	if (key || strncmp(name, SYSTEM_PREFIX, strlen(SYSTEM_PREFIX)) != 0)
		return key;
	key = find(name + strlen(SYSTEM_PREFIX));
	return key && key->is_system ? key : NULL;
}

const struct config_key *config_key_at(size_t index)
{
	return index < KEY_COUNT ? &keys[index] : NULL;
}

size_t config_key_index(const struct config_key *key)
{
	return (size_t)(key - keys);
}

/* ---- typing mistakes ---- */

/* The prefix may be misspelled too. */
static const char *skip_prefix(const char *name)
{
	const char *dot = strchr(name, '.');
	struct spelling_guess guess = {0};
	char *first;

	if (!dot)
		return name;
	first = mem_printf("%.*s", (int)(dot + 1 - name), name);
	spelling_consider(&guess, first, SYSTEM_PREFIX);
	free(first);
	return guess.name ? dot + 1 : name;
}

const char *config_key_guess(const char *name)
{
	struct spelling_guess guess = {0};

	name = skip_prefix(name);
	for (size_t i = 0; i < KEY_COUNT; i++)
		if (!strchr(keys[i].name, '*'))
			spelling_consider(&guess, name, keys[i].name);
	return guess.name;
}
