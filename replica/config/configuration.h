#ifndef REPLICA_IO_CONFIGURATION_H
#define REPLICA_IO_CONFIGURATION_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "replica/config/port_note.h"
#include "replica/quorum/quorum_server.h"
#include "replica/tree/auth.h"
#include "src/base/buf.h"
#include "src/sasl/jaas.h"
#include "src/zk/grants.h"
#include "src/zk/keeper.h"

/*
 * zoo.cfg: what ZooKeeper's QuorumPeerConfig and its system properties say,
 * checked as a whole, with ZooKeeper's defaults filled in.
 *
 * A key is known (config_keys.c has them all) or gets a warning, unless it looks
 * like one that restricts access (config_guard.h). As in
 * ZooKeeper, what Java reads from a system property `zookeeper.k` may be
 * written as `k`; here `zookeeper.k` works too, and so do the properties whose
 * names have no such prefix (jute.maxbuffer). What stands in the file wins over
 * a -D option in $SERVER_JVMFLAGS.
 *
 * What ZooKeeper offers and this version lacks gets a warning when leaving it
 * out does no harm, and is refused when somebody relies on it (an
 * authentication provider). A value that asks for what this server does anyway
 * gets none.
 *
 *	struct config config;
 *
 *	config_init(&config);
 *	if (config_load(&config, "zoo.cfg", getenv("SERVER_JVMFLAGS")) < 0)
 *		fprintf(stderr, "%s\n", config.error);	"zoo.cfg:3: tickTime: ..."
 *	config_release(&config);
 */
enum {
	CONFIG_SERVERS_MAX = 255, /* members of an ensemble */
	CONFIG_GROUPS_MAX = 64,
	CONFIG_WARNINGS_MAX = 64,
	CONFIG_KEYS_MAX = 512,      /* rows of the table in config_keys.c */
	CONFIG_SHARE_ONE = 1000000, /* shares are in millionths */
};

/* group.N=members, as it stands there. */
struct config_group {
	int64_t id;
	char *members; /* "1:2:3" */
};

/* What keys of one beginning say, each by its whole name: authProvider.1 and so on. */
struct config_list {
	struct config_item {
		char *key; /* without "zookeeper." */
		char *value;
	} * items;
	size_t count;
	size_t capacity;
};

/* A key store or a trust store. */
struct config_store {
	char *file; /* NULL: there is none */
	char *password;
	char *password_file;
};

/* ssl.* or ssl.quorum.*, as it is written; config_tls.c checks it, and tls_setup.h makes something
 * of it. */
struct config_tls {
	struct config_store key_store;
	struct config_store trust_store;
	struct config_store client_key_store;   /* replaces key_store in outgoing connections */
	struct config_store server_trust_store; /* replaces trust_store in incoming ones */
	char *protocol;
	char *enabled_protocols;
	char *cipher_suites;
	char *client_auth;
	bool checks_server_host;
	bool checks_client_host;
	bool checks_revocation;
	bool asks_responders;
	bool renews;
};

/* history.*: either limit turns history off if it is 0. */
struct config_history {
	int64_t retain_ms;
	int64_t size_max; /* -1: 1 GiB, or a tenth of the disk if that is less */
	bool shows_authors;
};

struct config {
	char *file; /* the name that messages use */
	char *path; /* the same file, absolute; NULL: it was no file */

	/* Absolute paths, dataDir also where dataLogDir was not given. */
	char *data_dir;
	char *data_log_dir;
	bool was_data_dir_relative;

	char *run_as;           /* NULL: the process keeps its user */
	bool root_creates_dirs; /* root has started it, and creates them for that user */

	char *client_group; /* NULL: a client may run as any user, on any machine */
	gid_t client_gid;

	int client_port;             /* -1: none, but a secure one; 0: any free port */
	char *client_port_address;   /* NULL: all addresses */
	bool is_client_port_of_line; /* the own server line alone has it */
	bool is_client_line_ignored; /* plain_port.h */
	bool is_plain_port_closed;   /* A note overrides a read-only zoo.cfg (port_note.h). */
	bool is_secure_port_closed;
	bool is_plain_port_fixed; /* Only zoo.cfg decides on it (plain_port.h). */
	int secure_client_port;   /* for TLS; -1: none */
	char *secure_client_port_address;
	bool is_secure_port_of_line;  /* The own line or a note (port_note.h) names it. */
	bool is_secure_line_ignored;  /* A note overrides the own line. */
	bool client_port_unification; /* client_port takes TLS, too */
	struct config_tls client_tls;
	bool quorum_has_tls;          /* sslQuorum: what is dialed */
	bool quorum_port_unification; /* the ports between servers take both */
	struct config_tls quorum_tls; /* ssl.quorum.* */
	bool checks_revocation;       /* the default of ssl.crl and ssl.quorum.crl */
	int listen_backlog;           /* -1: the system's */
	int max_client_cnxns;         /* of one address, 0 or less: any number */
	int max_cnxns;                /* of all, 0 or less: any number */
	int sessionless_timeout_ms;
	int jute_maxbuffer_size;
	int global_outstanding_limit;
	int commit_log_count; /* transactions kept in memory for learners */

	/* Throttles: server.h, bucket.h. */
	int request_count_max;
	bool drop_stale_requests;
	bool check_stale_latency;
	int request_wait_max_ms;
	int multi_read_parts_max; /* 0 or less: no limit, as for the next */
	int64_t multi_read_size_max;
	int large_request_threshold;
	int large_requests_size_max;
	int memory_mib_max; /* 0 takes the limit of the system, and -1 turns the budget off. */
	int client_memory_mib_max; /* 0: a share of the memory that the process may use */
	int connect_tokens;
	int connect_fill_ms;
	int connect_fill_count;
	int connect_freeze_ms;
	int connect_drop_increase; /* in millionths, as the next two */
	int connect_drop_decrease;
	int connect_full_share;
	bool connect_weighs;
	int global_session_weight;
	int local_session_weight;
	int renewed_session_weight;
	char *fourletter_whitelist;

	int tick_time_ms;
	int min_session_timeout_ms;
	int max_session_timeout_ms;
	int init_limit_ticks; /* 0: not given */
	int sync_limit_ticks;

	struct config_history history;
	int64_t data_check_interval_ms; /* With 0, there is no regular check. */
	bool repairs_data;

	/* Rules of the tree and of the request processor. */
	bool extended_types;
	bool skip_acl;
	bool enforce_quota;
	bool has_audit;
	bool digest_enabled;

	/* Identities: config_identity.c makes `auth` and `enforced_schemes` of the rest. */
	struct auth_rules auth;
	char *enforced_schemes; /* NULL: nobody has to authenticate */
	char *super_digest;     /* NULL: nobody is super by a digest */
	char *digest_algorithm;
	bool has_digest;
	char *ensemble_names;
	char *x509_super_user;
	struct config_list auth_providers;
	bool enforce_auth;
	char *enforce_auth_schemes;
	char *initial_grant_words;
	struct zk_grants *initial_grants; /* NULL: the tree alone says whether it is closed */
	/* SASL: config_check reads no file, config_load makes `jaas` and what points into it. */
	bool require_sasl;
	bool keeps_sasl_failed;
	struct config_list sasl_super_users;
	const char **sasl_super_names; /* their values, NULL behind the last */
	char *any_sasl_user;
	char *sasl_super_password;
	bool principals_without_host;
	bool principals_without_realm;
	char *jaas_file;
	char *jvm_flags; /* for ${name} in that file; may hold secrets; NULL: none */
	char *jaas_server_section;
	char *kerberos_file; /* NULL: $KRB5_CONFIG, or the system's */
	struct jaas jaas;
	const struct jaas_section *client_login; /* how clients log in; NULL: none can */

	/* SASL between servers (quorum.auth.*). */
	struct config_quorum_sasl {
		bool is_enabled;
		bool is_required;   /* who connects has to authenticate */
		bool authenticates; /* this server does so */
		char *principal;    /* of the others, for GSSAPI */
		char *server_section;
		char *learner_section;
		const struct jaas_section *server_login; /* if enabled, as is the next */
		const struct jaas_section *learner_login;
	} quorum_sasl;

	/* Containers and TTL znodes: server.h. */
	int removal_interval_ms;
	int removals_per_minute;
	int ttl_interval_ms;
	int64_t never_used_max_ms;

	/* What to do without a server's data: begin with none, or refuse. */
	bool data_dir_autocreate; /* false: config_load refuses a directory without any */
	bool db_autocreate;

	/* Over HTTP: commands, metrics and a page; and metrics alone at a port of their own. */
	struct config_http {
		bool is_enabled;
		char *address; /* NULL: all */
		int port;
		char *command_url;
		int idle_timeout_ms;
		bool needs_tls;          /* admin.forceHttps */
		bool takes_tls;          /* admin.portUnification */
		bool needs_certificates; /* of who comes by TLS */
		bool shows_values;       /* of znodes, without a login */
		bool gives_snapshots;
		bool takes_snapshots;
		int snapshot_interval_ms; /* between two, either way */
		char *metrics_provider;   /* a Java class, by which a port for metrics is wanted */
		char *metrics_address;
		int metrics_port;         /* for plain HTTP; -1: none */
		char *metrics_https_text; /* metricsProvider.httpsPort */
		bool has_metrics_https;
		int metrics_https_port;        /* -1: that text is not a port */
		struct config_tls metrics_tls; /* only the common stores, protocols and suites */
		bool metrics_need_certificates;
		bool metrics_want_certificates;
		bool has_process_metrics;
		bool has_namespace_metrics;
	} http;

	/* These come from the command line, not from zoo.cfg. */
	struct config_mount {
		int fd;           /* a bound socket on which the own mount is served; 0: none */
		bool has_tls;     /* that mount speaks TLS */
		bool is_embedded; /* the server exists for that mount alone */
		bool is_public;   /* an embedded server accepts all local users */
	} mount;

	/* The ensemble. */
	bool leader_serves;
	int observer_master_port; /* 0: observers follow the leader */
	int connect_limit_ticks;  /* 0: initLimit */
	int peer_connect_timeout_ms;
	int initiation_timeout_ms; /* -1: syncLimit */
	int bind_tries_max;        /* 0: any number */
	int resend_min_ms;
	int resend_max_ms;
	int leader_timeout_ms; /* 0: it depends on syncLimit */
	int client_hold_ms;
	bool has_default_hold; /* clientHoldMs is not set. */
	char *disabled_feature_names;
	zk_features_t disabled_features;
	bool has_session_leases;
	int followers_wait_ms; /* -1: two ticks */
	int snapshots_max;     /* sent at once; each has a thread that reads the database */
	int leader_retry_ms;
	int observer_pause_ms;
	bool client_keep_alive;
	bool peer_keep_alive;
	int slow_commit_ms;
	bool read_only_mode;
	bool local_sessions;
	bool upgrades_sessions;
	bool standalone_enabled;
	bool reconfig_enabled;
	bool multi_address;
	bool quorum_listen_on_all_ips;
	bool is_observer; /* peerType */
	char *dynamic_config_file;
	struct port_notes port_notes; /* of that file */
	struct quorum_server
		noted_joiner; /* of that file (dynamic_config.h), or without addresses */
	bool has_members_in_data_dir;
	bool is_joiner; /* The own line is among the servers, but not among the stored members. */
	struct quorum_server *servers; /* in the order of the file */
	size_t server_count;
	struct config_group groups[CONFIG_GROUPS_MAX]; /* none: a majority is a quorum */
	size_t group_count;
	int64_t myid; /* -1: there is no myid file */

	bool is_key_given[CONFIG_KEYS_MAX];       /* by config_key_index */
	bool is_guard_misplaced[CONFIG_KEYS_MAX]; /* A -D option asks for it, without effect. */
	char *warnings[CONFIG_WARNINGS_MAX];
	size_t warning_count;
	char *unknown_keys; /* NULL: none; where they stand, and what they are like */
	char *ignored_keys; /* NULL: none; those that fail a strict check (config_keys.h) */
	char *error;        /* after a failure: "file:line: key: what is wrong" */
};

void config_init(struct config *config);
void config_release(struct config *config);

/*
 * Reads the file, its dynamicConfigFile, and dataDir/myid. jvm_flags holds -D
 * options as they are written for java, and may be NULL; the variables that a JVM
 * reads by itself apply too. 0, or -EINVAL with
 * config->error; then nothing but the error and a release is of use.
 */
int config_load(struct config *config, const char *file, const char *jvm_flags);
/* The two halves of config_load. The first reads only the file itself, which is enough for runAs.
 */
int config_load_main(struct config *config, const char *file, const char *jvm_flags);
int config_load_rest(struct config *config);

void config_warn_of(struct config *config, const char *key, const char *what);

/*
 * The parts of config_load that need no file: parse each text, then check
 * what they say together. config_parse must come first.
 */
int config_parse(struct config *config, const char *file, const char *text, size_t size);
int config_parse_dynamic(struct config *config, const char *file, const char *text, size_t size);
int config_parse_jvm_flags(struct config *config, const char *flags);
int config_check(struct config *config);

/* Are metrics wanted at a port of their own, as Apache's PrometheusMetricsProvider has them? */
bool config_has_metrics_port(const struct config *config);

/*
 * Does a default open the admin port, although the configuration is recognizably one for Apache
 * 3.10, which would keep that port closed?
 */
bool config_opens_unexpected_port(const struct config *config);

size_t config_voter_count(const struct config *config);
/* Must this server find a quorum, or does it serve alone? */
bool config_is_ensemble(const struct config *config);
/* The own line of an ensemble. */
const struct quorum_server *config_self(const struct config *config);

/*
 * The ensemble as the text that servers exchange (quorum/members.h): all server lines,
 * with groups these and the weights, and the version, which is the number at the
 * end of dynamicConfigFile's name, or 0. A client part is told where the line has
 * one; a clientPort of its own is nobody else's business, as in ZooKeeper.
 */
void config_write_members(const struct config *config, struct buf *text);
uint64_t config_version(const struct config *config);
/* Return whether any server line has a TLS port. */
bool config_has_secure_line(const struct config *config);
/* Return whether the keys ssl.* have all that a TLS client port needs. The files are not read. */
bool config_can_serve_tls(const struct config *config);
/* Return whether this server shows a certificate to other servers, and asks for theirs. */
bool config_verifies_members(const struct config *config);

#endif
