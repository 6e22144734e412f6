#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "replica/config/configuration.h"
#include "src/base/mem.h"
#include "t/unit/lib/cmocka.h"
#include "t/unit/zkfsd/config-fixture.h"

static void expect_warning(const char *text, const char *sentence)
{
	struct config config;

	assert_int_equal(parse(&config, text), 0);
	assert_int_equal(config.warning_count, 1);
	assert_string_equal(config.warnings[0], sentence);
	config_release(&config);
}

static void the_tutorials_file_is_good(void **state)
{
	struct config config;

	assert_int_equal(parse(&config, "# The number of milliseconds of each tick\n"
					"tickTime=2000\n"
					"initLimit=10\n"
					"syncLimit=5\n"
					"dataDir=/tmp/zookeeper\n"
					"clientPort=2181\n"
					"#maxClientCnxns=60\n"
					"#autopurge.snapRetainCount=3\n"
					"#autopurge.purgeInterval=1\n"),
			 0);
	assert_int_equal(config.tick_time_ms, 2000);
	assert_string_equal(config.data_dir, "/tmp/zookeeper");
	assert_string_equal(config.data_log_dir, "/tmp/zookeeper");
	assert_int_equal(config.client_port, 2181);
	assert_null(config.client_port_address);
	assert_int_equal(config.min_session_timeout_ms, 4000);
	assert_int_equal(config.max_session_timeout_ms, 40000);
	assert_int_equal(config.warning_count, 0);
	assert_false(config_is_ensemble(&config));
	config_release(&config);
}

static void defaults_are_zookeepers(void **state)
{
	struct config config;

	assert_int_equal(parse(&config, MINIMAL), 0);
	assert_int_equal(config.tick_time_ms, 3000);
	assert_int_equal(config.max_client_cnxns, 60);
	assert_int_equal(config.max_cnxns, 0);
	assert_int_equal(config.sessionless_timeout_ms, 10000);
	assert_int_equal(config.jute_maxbuffer_size, 1048575);
	assert_int_equal(config.global_outstanding_limit, 1000);
	assert_int_equal(config.listen_backlog, -1);
	assert_int_equal(config.removal_interval_ms, 60000);
	assert_int_equal(config.removals_per_minute, 10000);
	assert_int_equal(config.never_used_max_ms, 0);
	assert_string_equal(config.fourletter_whitelist, "");
	assert_true(config.digest_enabled);
	assert_true(config.standalone_enabled);
	assert_false(config.extended_types);
	assert_false(config.skip_acl);
	assert_null(config.super_digest);
	assert_int_equal(config.myid, -1);
	config_release(&config);
}

static void numbers_out_of_range_or_shape_are_errors(void **state)
{
	expect_error(MINIMAL "tickTime=0\n", "zoo.cfg:3: tickTime: 0 is less than 1");
	expect_error(MINIMAL "tickTime=2s\n", "zoo.cfg:3: tickTime: '2s' is not a number");
	expect_error(MINIMAL "tickTime=\n", "zoo.cfg:3: tickTime: '' is not a number");
	expect_error(MINIMAL "tickTime=0x10\n", "zoo.cfg:3: tickTime: '0x10' is not a number");
	expect_error(MINIMAL "tickTime=99999999999\n",
		     "zoo.cfg:3: tickTime: '99999999999' is not a number");
	expect_error("dataDir=/d\nclientPort=65536\n",
		     "zoo.cfg:2: clientPort: 65536 is more than 65535");
}

static void no_limit_of_connections_is_written_in_two_ways(void **state)
{
	struct config config;

	assert_int_equal(parse(&config, MINIMAL "maxClientCnxns=-1\nmaxCnxns=0\n"), 0);
	assert_true(config.max_client_cnxns <= 0);
	assert_int_equal(config.warning_count, 0);
	config_release(&config);
}

static void booleans_of_the_file_are_strict(void **state)
{
	struct config config;

	expect_error(MINIMAL "standaloneEnabled=yes\n",
		     "zoo.cfg:3: standaloneEnabled: 'yes' is neither true nor false");
	assert_int_equal(parse(&config, MINIMAL "quorumListenOnAllIPs=TRUE\n"), 0);
	assert_true(config.quorum_listen_on_all_ips);
	assert_int_equal(config.warning_count, 0);
	config_release(&config);
}

/* Parses value for key beside the minimal file; one warning, or none for NULL. */
static void parse_one(struct config *config, const char *key, const char *value,
		      const char *warning)
{
	char *text = mem_printf("%s%s=%s\n", MINIMAL, key, value);

	assert_int_equal(parse(config, text), 0);
	assert_int_equal(config->warning_count, warning ? 1 : 0);
	if (warning)
		assert_string_equal(config->warnings[0], warning);
	free(text);
}

static void expect_one(const char *key, const char *value, const char *warning)
{
	struct config config;

	parse_one(&config, key, value, warning);
	config_release(&config);
}

static void a_share_is_between_0_and_1(void **state)
{
	struct config config;

	parse_one(&config, "connection_throttle_drop_increase", "0.0205", NULL);
	assert_int_equal(config.connect_drop_increase, 20500);
	config_release(&config);
	parse_one(&config, "connection_throttle_decrease_ratio", "1", NULL);
	assert_int_equal(config.connect_full_share, CONFIG_SHARE_ONE);
	config_release(&config);
	expect_error(MINIMAL "connection_throttle_decrease_ratio=1.5\n",
		     "zoo.cfg:3: connection_throttle_decrease_ratio: 1.5 is not between 0 and 1");
	expect_error(MINIMAL "connection_throttle_decrease_ratio=0x1\n",
		     "zoo.cfg:3: connection_throttle_decrease_ratio: '0x1' is not a number");
	expect_error(MINIMAL "connection_throttle_decrease_ratio=\n",
		     "zoo.cfg:3: connection_throttle_decrease_ratio: '' is not a number");
}

static void acls_are_switched_off_by_yes_alone_and_never_in_silence(void **state)
{
	struct config config;

	parse_one(&config, "skipACL", "yes",
		  "zoo.cfg: skipACL: yes: every client that can connect may read and write "
		  "everything, regardless of ACLs");
	assert_true(config.skip_acl);
	config_release(&config);
	parse_one(&config, "skipACL", "true",
		  "zoo.cfg:3: skipACL: 'true' is treated as off, as on Apache's server: yes "
		  "switches it on");
	assert_false(config.skip_acl);
	config_release(&config);
	parse_one(&config, "skipACL", "no", NULL);
	assert_false(config.skip_acl);
	config_release(&config);
}

static void system_properties_are_on_by_true_alone(void **state)
{
	struct config config;

	parse_one(&config, "extendedTypesEnabled", "True", NULL);
	assert_true(config.extended_types);
	config_release(&config);
	parse_one(&config, "extendedTypesEnabled", "yes",
		  "zoo.cfg:3: extendedTypesEnabled: 'yes' is treated as off, as on Apache's "
		  "server: true switches it on");
	assert_false(config.extended_types);
	config_release(&config);
	parse_one(&config, "digest.enabled", "false", NULL);
	assert_false(config.digest_enabled);
	config_release(&config);
}

static void what_the_server_does_anyway_gets_no_warning(void **state)
{
	static const char *const same[][2] = {
		{"leaderServes", "yes"},
		{"forceSync", "yes"},
		{"syncEnabled", "true"},
		{"localSessionsEnabled", "false"},
		{"observerMasterPort", "0"},
		{"readonlymode.enabled", "false"},
		{"enforceQuota", "false"},
		{"enforceQuota", "true"},
		{"fastleader.maxNotificationInterval", "60000"},
		{"db.autocreate", "true"},
		{"metricsProvider.className",
		 "org.apache.zookeeper.metrics.impl.DefaultMetricsProvider"},
		{"ssl.keyStore.location", "/unused/without/a/secure/port"},
	};

	for (size_t i = 0; i < sizeof(same) / sizeof(same[0]); i++)
		expect_one(same[i][0], same[i][1], NULL);
}

static void what_is_switched_off_in_vain_is_named(void **state)
{
	expect_one("forceSync", "no",
		   "zoo.cfg:3: forceSync: has no effect in this version: every write is on disk "
		   "before it is answered");
	expect_one("forceSync", "false",
		   "zoo.cfg:3: forceSync: 'false' is treated as on, as on Apache's server: "
		   "anything but no switches it on");
	expect_one("leaderServes", "no", NULL); /* nobody leads */
	expect_one("syncEnabled", "false",
		   "zoo.cfg:3: syncEnabled: has no effect in this version: an observer always "
		   "keeps its data on disk");
}

static void missing_security_is_named(void **state)
{
	static const char *const texts[] = {
		MINIMAL "metricsProvider.ssl.keyStore.passwordPath=secret",
		MINIMAL "fips-mode=true",
		MINIMAL "audit.impl.class=org.example.Audit",
		MINIMAL "ssl.quorum.authProvider=own",
		MINIMAL "IPAuthenticationProvider.usexforwardedfor=true",
		MINIMAL "jdk.tls.server.protocols=TLSv1.3",
		MINIMAL "javax.net.ssl.trustStorePassword=secret",
	};
	struct config config;

	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
		assert_int_equal(parse(&config, texts[i]), 0);
		assert_int_equal(config.warning_count, 1);
		assert_non_null(strstr(config.warnings[0], "has no effect in this version"));
		assert_null(strstr(config.warnings[0], "secret"));
		config_release(&config);
	}
	expect_one("fips-mode", "false", NULL);
	expect_one("audit.impl.class", "org.apache.zookeeper.audit.Slf4jAuditLogger", NULL);
	expect_one("metricsProvider.numWorkerThreads", "2", NULL);
}

static void unknown_words_of_the_whitelist_are_named(void **state)
{
	struct config config;

	expect_one("4lw.commands.whitelist", "ruok, mntr,*", NULL);
	expect_one("4lw.commands.whitelist", "ruok,RUOK",
		   "zoo.cfg:3: 4lw.commands.whitelist: there is no four-letter word 'RUOK'");
	expect_one("4lw.commands.whitelist", "hash,stmk", NULL);
	assert_int_equal(parse(&config, MINIMAL "4lw.commands.whitelist=\"ruok,mntr\"\n"), 0);
	assert_int_equal(config.warning_count, 2);
	assert_string_equal(
		config.warnings[0],
		"zoo.cfg:3: 4lw.commands.whitelist: there is no four-letter word '\"ruok'");
	config_release(&config);
}

static void quotes_and_comments_in_a_value_are_named(void **state)
{
	struct config config;

	assert_int_equal(parse(&config, "clientPort=1\ndataDir=\"/d\"\n"), 0);
	assert_int_equal(config.warning_count, 1);
	assert_string_equal(config.warnings[0],
			    "zoo.cfg:2: dataDir: the quotes are part of the value");
	config_release(&config);
	assert_int_equal(parse(&config, "clientPort=1\ndataDir=/d  # where\n"), 0);
	assert_int_equal(config.warning_count, 1);
	assert_string_equal(config.data_dir, "/d  # where");
	assert_string_equal(config.warnings[0], "zoo.cfg:2: dataDir: the text after the # is part "
						"of the value: put a comment on its own line");
	config_release(&config);
}

static void more_warnings_than_fit_are_told_of(void **state)
{
	struct config config;
	struct buf text;

	buf_init(&text, 1 << 16);
	buf_append_text(&text, MINIMAL);
	for (int i = 0; i < 2 * CONFIG_WARNINGS_MAX; i++)
		buf_printf(&text, "nonsense%d=1\n", i);
	config_init(&config);
	assert_int_equal(config_parse(&config, "zoo.cfg", (char *)text.data, text.size), 0);
	assert_int_equal(config.warning_count, CONFIG_WARNINGS_MAX);
	assert_string_equal(config.warnings[CONFIG_WARNINGS_MAX - 1],
			    "zoo.cfg:66: nonsense63: is not the last key with a warning; the "
			    "others are not shown");
	config_release(&config);
	buf_release(&text);
}

static void what_is_missing_is_named(void **state)
{
	expect_error("clientPort=2181\n", "zoo.cfg: dataDir: is missing");
	expect_error("dataDir=/d\n", "zoo.cfg: clientPort: is missing");
	expect_error("dataDir=/d\nclientPortAddress=::1\n",
		     "zoo.cfg: clientPortAddress: needs clientPort");
}

static void session_timeouts_must_be_in_order(void **state)
{
	struct config config;

	expect_error(MINIMAL "minSessionTimeout=5000\nmaxSessionTimeout=4999\n",
		     "zoo.cfg: minSessionTimeout: is larger than maxSessionTimeout");
	assert_int_equal(parse(&config, MINIMAL "tickTime=10\nminSessionTimeout=1\n"), 0);
	assert_int_equal(config.min_session_timeout_ms, 1);
	assert_int_equal(config.max_session_timeout_ms, 200);
	config_release(&config);
}

static void system_properties_are_keys_with_and_without_prefix(void **state)
{
	struct config config;

	assert_int_equal(parse(&config, MINIMAL "jute.maxbuffer=0x400000\n"
						"zookeeper.extendedTypesEnabled=true\n"
						"4lw.commands.whitelist=stat, ruok\n"),
			 0);
	assert_int_equal(config.jute_maxbuffer_size, 0x400000);
	assert_true(config.extended_types);
	assert_string_equal(config.fourletter_whitelist, "stat, ruok");
	assert_int_equal(config.warning_count, 0);
	config_release(&config);
}

static void removals_are_paced_by_file_and_flags(void **state)
{
	struct config config;
	const char *text = MINIMAL "znode.container.maxNeverUsedIntervalMs=2592000000\n";

	config_init(&config);
	assert_int_equal(config_parse_jvm_flags(&config, "-Dznode.container.checkIntervalMs=500 "
							 "-Dznode.container.maxPerMinute=60"),
			 0);
	assert_int_equal(config_parse(&config, "zoo.cfg", text, strlen(text)), 0);
	assert_int_equal(config.removal_interval_ms, 500);
	assert_int_equal(config.removals_per_minute, 60);
	assert_int_equal(config.never_used_max_ms, INT64_C(2592000000));
	assert_int_equal(config.warning_count, 0);
	config_release(&config);
	expect_error(MINIMAL "znode.container.checkIntervalMs=0\n",
		     "zoo.cfg:3: znode.container.checkIntervalMs: 0 is less than 1");
	expect_error(MINIMAL "znode.container.maxNeverUsedIntervalMs=1h\n",
		     "zoo.cfg:3: znode.container.maxNeverUsedIntervalMs: '1h' is not a number");
}

static void jvm_flags_count_unless_the_file_says_otherwise(void **state)
{
	struct config config;
	const char *flags =
		"-Dzookeeper.multiAddress.enabled=true "
		"-Xmx512m -Djute.maxbuffer=2097152 -Dzookeeper.globalOutstandingLimit=7 "
		"-Dzookeeper.tickTime=1 -Dwhatever";
	const char *text = MINIMAL "globalOutstandingLimit=8\n";

	config_init(&config);
	assert_int_equal(config_parse_jvm_flags(&config, flags), 0);
	assert_int_equal(config.warning_count, 1);
	assert_string_equal(config.warnings[0], "$SERVER_JVMFLAGS: zookeeper.tickTime: has no "
						"effect here: it is read only from zoo.cfg");
	assert_int_equal(config_parse(&config, "zoo.cfg", text, strlen(text)), 0);
	assert_int_equal(config_check(&config), 0);
	assert_true(config.multi_address);
	assert_int_equal(config.jute_maxbuffer_size, 2097152);
	assert_int_equal(config.global_outstanding_limit, 8);
	assert_int_equal(config.tick_time_ms, 3000);
	config_release(&config);
}

static void jvm_flags_that_have_no_effect_are_named(void **state)
{
	static const char *const sentences[] = {
		"$SERVER_JVMFLAGS: zookeeper.juteMaxbuffer: unknown key; it has no effect (is "
		"jute.maxbuffer meant?)",
		"$SERVER_JVMFLAGS: -javaagent: zkfsd has no JVM and can't load it",
		"$SERVER_JVMFLAGS: java.security.manager: has no effect in this version: there is "
		"no security manager; see runAs",
	};
	struct config config;

	config_init(&config);
	assert_int_equal(config_parse_jvm_flags(&config,
						"-Dzookeeper.juteMaxbuffer=1 -javaagent:/a.jar=7070"
						" -Djava.security.auth.login.config=/j.conf\r\n"
						"-Djava.security.manager "
						"-Dfile.encoding=UTF-8 -Dzookeeper.log.dir=/l"),
			 0);
	assert_int_equal(config.warning_count, 3);
	for (size_t i = 0; i < 3; i++)
		assert_string_equal(config.warnings[i], sentences[i]);
	config_release(&config);
}

static void the_file_wins_over_a_larger_maxbuffer_and_says_so(void **state)
{
	static const char text[] = MINIMAL "jute.maxbuffer=2000000\n";
	struct config config;

	config_init(&config);
	assert_int_equal(config_parse_jvm_flags(&config, "-Djute.maxbuffer=4000000"), 0);
	assert_int_equal(config_parse(&config, "zoo.cfg", text, strlen(text)), 0);
	assert_int_equal(config.jute_maxbuffer_size, 2000000);
	assert_int_equal(config.warning_count, 1);
	assert_string_equal(config.warnings[0],
			    "zoo.cfg:3: jute.maxbuffer: 2000000 is used, not the 4000000 of "
			    "-Djute.maxbuffer, which Apache's server would use");
	config_release(&config);
}

static void a_maxbuffer_out_of_bounds_is_taken_for_the_bound(void **state)
{
	struct config config;

	parse_one(&config, "jute.maxbuffer", "100", NULL);
	assert_int_equal(config.jute_maxbuffer_size, 100);
	config_release(&config);
	parse_one(&config, "jute.maxbuffer", "-1", "zoo.cfg:3: jute.maxbuffer: -1 counts as 0");
	assert_int_equal(config.jute_maxbuffer_size, 0);
	config_release(&config);
	parse_one(&config, "jute.maxbuffer", "2147483647",
		  "zoo.cfg:3: jute.maxbuffer: 2147483647 counts as 1073741824");
	assert_int_equal(config.jute_maxbuffer_size, 1 << 30);
	config_release(&config);
}

static void an_unknown_key_is_a_warning(void **state)
{
	expect_warning(MINIMAL "tikTime=2000\n",
		       "zoo.cfg:3: tikTime: unknown key; it has no effect (is tickTime meant?)");
	expect_warning(MINIMAL "no.such.key=1\n",
		       "zoo.cfg:3: no.such.key: unknown key; it has no effect");
}

static void what_this_version_lacks_is_a_warning_or_refused(void **state)
{
	struct config config;

	expect_error(MINIMAL "electionAlg=1\n", "zoo.cfg:3: electionAlg: only 3 is supported");
	assert_int_equal(parse(&config, MINIMAL "sslQuorum=false\n"), 0);
	assert_int_equal(config.warning_count, 0);
	config_release(&config);
}

static void a_port_for_tls_needs_certificates(void **state)
{
	struct config config;

	expect_error(MINIMAL "secureClientPort=2281\n",
		     "zoo.cfg: secureClientPort: needs ssl.keyStore.location");
	expect_error(MINIMAL "client.portUnification=true\nssl.keyStore.location=/k\n",
		     "zoo.cfg: client.portUnification: needs ssl.trustStore.location to verify "
		     "client certificates (or set ssl.clientAuth=none)");
	expect_error(MINIMAL "secureClientPort=1\nssl.keyStore.location=/k\nssl.clientAuth=no\n",
		     "zoo.cfg: ssl.clientAuth: must be need, want or none");
	assert_int_equal(parse(&config, "dataDir=/d\nsecureClientPort=2281\n"
					"ssl.clientAuth=None\nssl.keyStore.location=/k\n"),
			 0);
	assert_int_equal(config.client_port, -1);
	assert_int_equal(config.secure_client_port, 2281);
	assert_true(auth_has_scheme(&config.auth, "x509"));
	assert_int_equal(config.warning_count, 0);
	config_release(&config);
	assert_int_equal(parse(&config, MINIMAL "sslQuorum=true\n"), 0); /* alone */
	config_release(&config);
	assert_int_equal(parse(&config, MINIMAL "ssl.keyStore.location=/unused\n"), 0);
	assert_false(auth_has_scheme(&config.auth, "x509"));
	config_release(&config);
}

static void http_is_served_unless_it_is_switched_off(void **state)
{
	struct config config;

	assert_int_equal(parse(&config, MINIMAL), 0);
	assert_true(config.http.is_enabled);
	assert_int_equal(config.http.port, 8080);
	assert_false(config_has_metrics_port(&config));
	config_release(&config);
	assert_int_equal(parse(&config, MINIMAL "admin.enableServer=false\n"), 0);
	assert_false(config.http.is_enabled);
	config_release(&config);
	assert_int_equal(parse(&config, MINIMAL "admin.serverPort=81\nadmin.commandURL=cmd/\n"
						"metricsProvider.className=org.apache.zookeeper."
						"metrics.prometheus.PrometheusMetricsProvider\n"),
			 0);
	assert_int_equal(config.http.port, 81);
	assert_string_equal(config.http.command_url, "/cmd");
	assert_true(config_has_metrics_port(&config));
	assert_int_equal(config.warning_count, 0);
	config_release(&config);
	expect_warning(MINIMAL "admin.needClientAuth=true\n",
		       "zoo.cfg: admin.needClientAuth: needs admin.forceHttps=true, because "
		       "certificates require TLS; until then the port stays closed");
	expect_warning(MINIMAL "admin.needClientAuth=true\nadmin.portUnification=true\n",
		       "zoo.cfg: admin.needClientAuth: clients without TLS present no certificate "
		       "and are still served; set admin.forceHttps=true to refuse them");
}

static void options_that_only_java_needs_are_silent(void **state)
{
	struct config config;

	assert_int_equal(parse(&config,
			       MINIMAL "autopurge.purgeInterval=1\nsnapCount=5\n"
				       "autopurge.snapRetainCount=3\npreAllocSize=64\n"
				       "electionAlg=3\npeerType=participant\n"
				       "admin.serverPort=8081\nadmin.enableServer=false\n"),
			 0);
	assert_int_equal(config.warning_count, 0);
	config_release(&config);
}

/* ---- files ---- */

static char directory[] = "/tmp/test-config-XXXXXX";

static void write_file(const char *name, const char *text)
{
	char *path = mem_printf("%s/%s", directory, name);
	FILE *file = fopen(path, "w");

	assert_non_null(file);
	assert_true(fputs(text, file) >= 0);
	assert_int_equal(fclose(file), 0);
	free(path);
}

static int load(struct config *config)
{
	char *path = mem_printf("%s/zoo.cfg", directory);
	int error;

	config_init(config);
	error = config_load(config, path, NULL);
	free(path);
	return error;
}

static void loading_reads_the_dynamic_file_and_myid(void **state)
{
	struct config config;
	char *text = mem_printf("dataDir=%s\ninitLimit=1\nsyncLimit=1\n"
				"dynamicConfigFile=%s/dyn\n",
				directory, directory);

	write_file("zoo.cfg", text);
	write_file("dyn", "server.1=a:1:2;2181\nserver.2=b:1:2;2182\n");
	write_file("myid", "2\n");
	assert_int_equal(load(&config), 0);
	assert_int_equal(config.myid, 2);
	assert_int_equal(config.client_port, 2182);
	config_release(&config);
	free(text);
}

static void a_bad_myid_names_its_file_where_one_is_needed(void **state)
{
	struct config config;
	char *text = mem_printf("dataDir=%s\nclientPort=2181\n", directory);
	char *ensemble = mem_printf("%sserver.1=a:1:2\nserver.2=b:1:2\n", text);
	char *sentence = mem_printf("%s/myid:1: myid: 'one' is not a number", directory);

	write_file("zoo.cfg", ensemble);
	write_file("myid", "one\n");
	assert_int_equal(load(&config), -EINVAL);
	assert_string_equal(config.error, sentence);
	config_release(&config);
	write_file("zoo.cfg", text);
	assert_int_equal(load(&config), 0);
	config_release(&config);
	free(ensemble);
	free(sentence);
	free(text);
}

/* Writes zoo.cfg, and myid if it is not NULL; loads them. */
static int load_texts(struct config *config, const char *text, const char *myid)
{
	write_file("zoo.cfg", text);
	if (myid)
		write_file("myid", myid);
	return load(config);
}

static void files_with_a_mark_and_windows_lines_are_read(void **state)
{
	static const char *const myids[] = {"\357\273\2772\r\n", "2\r", "  2", "2\n3\n"};
	struct config config;
	char *text = mem_printf("\xef\xbb\xbf"
				"dataDir=%s\r\ninitLimit=1\r\nsyncLimit=1\r\n"
				"server.1=a:1:2;2181\r\nserver.2=b:1:2;2182\r\n",
				directory);

	for (size_t i = 0; i < sizeof(myids) / sizeof(myids[0]); i++) {
		assert_int_equal(load_texts(&config, text, myids[i]), 0);
		assert_string_equal(config.data_dir, directory);
		assert_int_equal(config.client_port, 2182);
		assert_int_equal(config.warning_count, 0);
		config_release(&config);
	}
	free(text);
}

static void a_refusal_names_the_keys_that_nobody_knows(void **state)
{
	struct config config;
	char *sentence = mem_printf("%s/zoo.cfg: dataDir: is missing; unknown key datadir "
				    "(%s/zoo.cfg:1; is dataDir meant?), nonsense (%s/zoo.cfg:3)",
				    directory, directory, directory);

	assert_int_equal(load_texts(&config, "datadir=/d\nclientPort=1\nnonsense=1\n", NULL),
			 -EINVAL);
	assert_string_equal(config.error, sentence);
	config_release(&config);
	free(sentence);
}

static void without_autocreate_a_directory_without_data_is_refused(void **state)
{
	struct config config;
	char *initialize = mem_printf("%s/initialize", directory);
	char *text = mem_printf("dataDir=%s\nclientPort=1\ndatadir.autocreate=false\n", directory);
	char *sentence = mem_printf("%s/zoo.cfg: dataDir: %s has no server data, and "
				    "datadir.autocreate=false forbids creating it; is its disk "
				    "mounted? Use zkServer-initialize.sh only for a new ensemble; "
				    "otherwise see Replace a disk in zkfsd-operations(7)",
				    directory, directory);

	assert_int_equal(load_texts(&config, text, "1"), -EINVAL);
	assert_string_equal(config.error, sentence);
	config_release(&config);
	write_file("initialize", "");
	assert_int_equal(load(&config), 0);
	config_release(&config);
	assert_int_equal(unlink(initialize), 0);
	free(initialize);
	free(sentence);
	free(text);
}

static void a_missing_file_is_named(void **state)
{
	struct config config;

	config_init(&config);
	assert_int_equal(config_load(&config, "/nonexistent/zoo.cfg", NULL), -EINVAL);
	assert_string_equal(config.error,
			    "/nonexistent/zoo.cfg: can't be read: No such file or directory");
	config_release(&config);
}

static int make_directory(void **state)
{
	return mkdtemp(directory) ? 0 : -1;
}

static int remove_directory(void **state)
{
	static const char *const names[] = {"zoo.cfg", "dyn", "myid"};

	for (size_t i = 0; i < 3; i++) {
		char *path = mem_printf("%s/%s", directory, names[i]);

		(void)unlink(path); /* not every test made it */
		free(path);
	}
	return rmdir(directory);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_tutorials_file_is_good),
		cmocka_unit_test(defaults_are_zookeepers),
		cmocka_unit_test(numbers_out_of_range_or_shape_are_errors),
		cmocka_unit_test(booleans_of_the_file_are_strict),
		cmocka_unit_test(no_limit_of_connections_is_written_in_two_ways),
		cmocka_unit_test(a_share_is_between_0_and_1),
		cmocka_unit_test(acls_are_switched_off_by_yes_alone_and_never_in_silence),
		cmocka_unit_test(system_properties_are_on_by_true_alone),
		cmocka_unit_test(what_the_server_does_anyway_gets_no_warning),
		cmocka_unit_test(what_is_switched_off_in_vain_is_named),
		cmocka_unit_test(missing_security_is_named),
		cmocka_unit_test(unknown_words_of_the_whitelist_are_named),
		cmocka_unit_test(quotes_and_comments_in_a_value_are_named),
		cmocka_unit_test(more_warnings_than_fit_are_told_of),
		cmocka_unit_test(what_is_missing_is_named),
		cmocka_unit_test(session_timeouts_must_be_in_order),
		cmocka_unit_test(system_properties_are_keys_with_and_without_prefix),
		cmocka_unit_test(removals_are_paced_by_file_and_flags),
		cmocka_unit_test(jvm_flags_count_unless_the_file_says_otherwise),
		cmocka_unit_test(jvm_flags_that_have_no_effect_are_named),
		cmocka_unit_test(the_file_wins_over_a_larger_maxbuffer_and_says_so),
		cmocka_unit_test(a_maxbuffer_out_of_bounds_is_taken_for_the_bound),
		cmocka_unit_test(an_unknown_key_is_a_warning),
		cmocka_unit_test(what_this_version_lacks_is_a_warning_or_refused),
		cmocka_unit_test(a_port_for_tls_needs_certificates),
		cmocka_unit_test(http_is_served_unless_it_is_switched_off),
		cmocka_unit_test(options_that_only_java_needs_are_silent),
		cmocka_unit_test(loading_reads_the_dynamic_file_and_myid),
		cmocka_unit_test(a_bad_myid_names_its_file_where_one_is_needed),
		cmocka_unit_test(files_with_a_mark_and_windows_lines_are_read),
		cmocka_unit_test(a_refusal_names_the_keys_that_nobody_knows),
		cmocka_unit_test(without_autocreate_a_directory_without_data_is_refused),
		cmocka_unit_test(a_missing_file_is_named),
	};

	return cmocka_run_group_tests(tests, make_directory, remove_directory);
}
