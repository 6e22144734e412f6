/* The configuration of an ensemble: who belongs to it, and which of them this server is. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "replica/config/configuration.h"
#include "src/base/mem.h"
#include "t/unit/lib/cmocka.h"
#include "t/unit/zkfsd/config-fixture.h"

#define ENSEMBLE_LINES "initLimit=10\nsyncLimit=5\nserver.1=a:2888:3888\nserver.2=b:2888:3888\n"
#define ENSEMBLE       MINIMAL ENSEMBLE_LINES

static void server_lines_become_servers(void **state)
{
	struct config config;
	struct quorum_server *server;

	assert_int_equal(parse_ensemble(&config,
					"dataDir=/d\ninitLimit=10\nsyncLimit=5\nweight.2=5\n"
					"group.1=1:2\n"
					"server.1 = zk01:2888:3888:participant;2181\n"
					"server.2 = [::1]:2888:3888;[fe80::1]:2182\n"
					"server.3 = 10.0.0.3:2889:3889:OBSERVER\n",
					1),
			 0);
	assert_int_equal(config.server_count, 3);
	assert_int_equal(config_voter_count(&config), 2);
	assert_true(config_is_ensemble(&config));
	assert_int_equal(config.client_port, 2181);
	server = &config.servers[1];
	assert_int_equal(server->id, 2);
	assert_string_equal(server->addresses[0].host, "::1");
	assert_int_equal(server->addresses[0].quorum_port, 2888);
	assert_int_equal(server->addresses[0].election_port, 3888);
	assert_string_equal(server->client_host, "fe80::1");
	assert_int_equal(server->client_port, 2182);
	assert_int_equal(server->line, 7);
	assert_int_equal(server->weight, 5);
	server = &config.servers[2];
	assert_true(server->is_observer);
	assert_null(server->client_host);
	assert_int_equal(server->weight, 1);
	config_release(&config);
}

static void expect_server_error(const char *value, const char *sentence)
{
	char *text = mem_printf("%sserver.1=%s\n", MINIMAL, value);
	char *expected = mem_printf("zoo.cfg:3: server.1: %s", sentence);

	expect_error(text, expected);
	free(text);
	free(expected);
}

static void bad_server_lines_say_why(void **state)
{
	const char *grammar = "needs host:quorumPort:electionPort[:participant|observer]"
			      "[;[[clientHost:]clientPort][;[clientHost:]secureClientPort]]";

	expect_error(MINIMAL "server.n=a:1:2\n",
		     "zoo.cfg:3: server.n: 'n' is not a server ID, as in server.1");
	expect_error(MINIMAL "server.=a:1:2\n",
		     "zoo.cfg:3: server.: '' is not a server ID, as in server.1");
	expect_server_error("a:2888", grammar);
	expect_server_error("a:1:2:participant:5", grammar);
	expect_server_error("", grammar);
	expect_server_error("[::1:1:2", grammar);
	expect_server_error("a:x:2", "'x' is not a valid quorum port");
	expect_server_error("a:1:70000", "'70000' is not a valid election port");
	expect_server_error("a:1:1", "quorum port and election port are the same");
	expect_server_error("a:1:2:learner", "the role is 'learner', not participant or observer");
	expect_server_error("a:1:2;x", "'x' is not a valid client port");
	expect_server_error("a:1:2;3;x", "'x' is not a valid TLS port");
	expect_server_error("a:1:2;;h:4:5", grammar);
	expect_server_error("a :1:2", "'a ' is not a valid host");
	expect_server_error("a:1:2;;b\tc:4", "'b\tc' is not a valid host");
	expect_server_error("a:1:2;3;4;5", "more than two ';'");
	expect_server_error("a:1:2|b:3:4", "several addresses need multiAddress.enabled=true");
	expect_server_error("a:1:2|b:3:4:observer", "its addresses have different roles");
	expect_error(MINIMAL "server.1=a:1:2\nserver.01=b:1:2\n",
		     "zoo.cfg:4: server.01: server 1 is listed twice");
}

static void weights_need_groups(void **state)
{
	struct config config;

	expect_refusal(ENSEMBLE "weight.2=3\n", 1,
		       "zoo.cfg:7: weight.2: weights apply only within groups, and there is no "
		       "group.N line");
	assert_int_equal(parse_ensemble(&config, ENSEMBLE "group.1=1:2\nweight.3=1\n", 1), 0);
	assert_int_equal(config.warning_count, 1);
	assert_string_equal(config.warnings[0], "zoo.cfg:8: weight.3: there is no server.3");
	config_release(&config);
}

static void expect_members(const char *text, const char *members)
{
	struct config config;
	struct buf buf;

	assert_int_equal(parse_ensemble(&config, text, 1), 0);
	buf_init(&buf, 64 << 10);
	config_write_members(&config, &buf);
	assert_int_equal(buf.size, strlen(members));
	assert_memory_equal(buf.data, members, buf.size);
	assert_int_equal(config_self(&config)->id, 1);
	buf_release(&buf);
	config_release(&config);
}

static void the_members_are_written_as_servers_exchange_them(void **state)
{
	expect_members(ENSEMBLE "server.3 = [::1]:2888:3888:observer;[fe80::1]:2182\n",
		       "server.1=a:2888:3888:participant\n"
		       "server.2=b:2888:3888:participant\n"
		       "server.3=[::1]:2888:3888:observer;[fe80::1]:2182\n"
		       "version=0");
	expect_members("dataDir=/d\n" ENSEMBLE_LINES "multiAddress.enabled=true\n"
		       "server.3=c:1:2|d:3:4;2181\nclientPort=2181\n"
		       "group.1=1:2\ngroup.2=3\nweight.2=0\n",
		       "server.1=a:2888:3888:participant\n"
		       "server.2=b:2888:3888:participant\n"
		       "server.3=c:1:2|d:3:4:participant;0.0.0.0:2181\n"
		       "group.1=1:2\ngroup.2=3\n"
		       "weight.1=1\nweight.2=0\nweight.3=1\n"
		       "version=0");
}

#define NO_PORTS "dataDir=/d\ninitLimit=10\nsyncLimit=5\n"
#define STORES   "ssl.keyStore.location=k\nssl.trustStore.location=t\n"

static void a_line_can_have_a_tls_port(void **state)
{
	struct config config;

	expect_members(ENSEMBLE "server.3=c:1:2;3;4\nserver.4=d:1:2;;[::1]:4\nserver.5=e:1:2;3;\n",
		       "server.1=a:2888:3888:participant\n"
		       "server.2=b:2888:3888:participant\n"
		       "server.3=c:1:2:participant;0.0.0.0:3;0.0.0.0:4\n"
		       "server.4=d:1:2:participant;;[::1]:4\n"
		       "server.5=e:1:2:participant;0.0.0.0:3\n"
		       "version=0");
	assert_int_equal(
		parse_ensemble(&config, NO_PORTS STORES "server.1=a:1:2;;a:4\nserver.2=b:1:2\n", 1),
		0);
	assert_int_equal(config.client_port, -1);
	assert_int_equal(config.secure_client_port, 4);
	assert_string_equal(config.secure_client_port_address, "a");
	config_release(&config);
	expect_refusal(NO_PORTS STORES "secureClientPort=5\nserver.1=a:1:2;;4\nserver.2=b:1:2\n", 1,
		       "zoo.cfg: secureClientPort: contradicts the TLS port in this server's own "
		       "server line");
	expect_refusal(NO_PORTS "server.1=a:1:2;;4\nserver.2=b:1:2\n", 1,
		       "zoo.cfg: the TLS port of this server's line: needs ssl.keyStore.location");
}

/* The leader checks the ACLs of all servers' clients. */
static void the_tls_port_of_another_server_enables_x509(void **state)
{
	struct config config;

	assert_int_equal(parse_ensemble(&config, ENSEMBLE "server.3=c:1:2;;4\n", 1), 0);
	assert_true(config.auth.providers & AUTH_X509);
	config_release(&config);
}

static void groups_hold_every_participant_once(void **state)
{
	static const char sentence[] = "zoo.cfg: group.N: the groups must list every participant "
				       "exactly once, and only configured servers";

	expect_refusal(ENSEMBLE "group.1=1\n", 1, sentence);
	expect_refusal(ENSEMBLE "group.1=1:2\ngroup.2=2\n", 1, sentence);
	expect_refusal(ENSEMBLE "group.1=1:2:3\n", 1, sentence);
	expect_error(ENSEMBLE "group.1=\n",
		     "zoo.cfg:7: group.1: needs group.N=A:B:C, with server IDs");
	expect_error(ENSEMBLE "group.x=1:2\n",
		     "zoo.cfg:7: group.x: needs group.N=A:B:C, with server IDs");
}

static void an_ensemble_obeys_leader_serves_and_autocreate(void **state)
{
	struct config config;

	assert_int_equal(
		parse_ensemble(&config, ENSEMBLE "leaderServes=no\ndb.autocreate=false\n", 1), 0);
	assert_false(config.leader_serves);
	assert_false(config.db_autocreate);
	assert_int_equal(config.warning_count, 0);
	config_release(&config);
}

static void an_ensemble_may_be_reconfigured(void **state)
{
	struct config config;

	assert_int_equal(parse_ensemble(&config, ENSEMBLE "reconfigEnabled=true\n", 1), 0);
	assert_true(config.reconfig_enabled);
	assert_int_equal(config.warning_count, 0);
	config_release(&config);
}

static void an_ensemble_needs_its_limits_and_its_own_number(void **state)
{
	struct config config;

	assert_int_equal(parse_ensemble(&config, ENSEMBLE, 2), 0);
	config_release(&config);
	expect_refusal(ENSEMBLE, -1,
		       "zoo.cfg: dataDir: /d does not exist; a member of an ensemble needs it, "
		       "with a file myid that holds the N of its own server.N line");
	expect_refusal("clientPort=1\ndataDir=/usr\n" ENSEMBLE_LINES, -1,
		       "zoo.cfg: dataDir: /usr has no file myid; it holds the N of this "
		       "server's own server.N line");
	expect_refusal(ENSEMBLE, 3, "zoo.cfg: dataDir: /d/myid says 3, but there is no server.3");
	expect_refusal(ENSEMBLE "extendedTypesEnabled=true\nserver.255=c:1:2\n", 255,
		       "zoo.cfg: dataDir: /d/myid says 255; with extendedTypesEnabled 254 is the "
		       "largest");
	assert_int_equal(parse_ensemble(&config, MINIMAL "server.1=a:1:2\nserver.2=b:1:2\n", 1),
			 -EINVAL);
	assert_string_equal(config.error, "zoo.cfg: initLimit: is missing");
	config_release(&config);
	expect_error(MINIMAL "server.1=a:1:2:observer\n",
		     "zoo.cfg: server.N: observers without participants");
	expect_error(MINIMAL "server.1=a:1:2\nserver.2=b:1:2:observer\n",
		     "zoo.cfg: server.N: a single participant can't have observers");
}

static void one_participant_is_standalone_at_its_lines_client_port(void **state)
{
	struct config config;

	assert_int_equal(parse_ensemble(&config, "dataDir=/d\nserver.1=a:1:2;127.0.0.1:2185\n", 1),
			 0);
	assert_false(config_is_ensemble(&config));
	assert_int_equal(config.client_port, 2185);
	assert_string_equal(config.client_port_address, "127.0.0.1");
	config_release(&config);
	assert_int_equal(parse_ensemble(&config, MINIMAL "server.1=a:1:2;2185\n", 1), -EINVAL);
	assert_string_equal(config.error, "zoo.cfg: clientPort: contradicts the client address in "
					  "this server's own server line");
	config_release(&config);
}

static void members_live_in_one_file_only(void **state)
{
	expect_error(MINIMAL "dynamicConfigFile=/f\nserver.1=a:1:2\n",
		     "zoo.cfg:4: server.1: belongs in dynamicConfigFile /f");
	expect_error(MINIMAL "server.1=a:1:2\ndynamicConfigFile=/f\n",
		     "zoo.cfg: dynamicConfigFile: this file also has server lines; move them to "
		     "the dynamic file");
}

static void the_dynamic_file_holds_members_only(void **state)
{
	struct config config;
	const char *good = "server.1=a:1:2;2181\nserver.2=b:1:2;2181\n";
	const char *versioned = "server.1=a:1:2\nversion=100000000\n";
	const char *mixed = "clientPort=1\n";

	config_init(&config);
	assert_int_equal(config_parse_dynamic(&config, "dyn", good, strlen(good)), 0);
	assert_int_equal(config.server_count, 2);
	config_release(&config);
	config_init(&config);
	assert_int_equal(config_parse_dynamic(&config, "dyn", versioned, strlen(versioned)),
			 -EINVAL);
	assert_string_equal(config.error, "dyn:2: version: the version is part of the file's name");
	config_release(&config);
	config_init(&config);
	assert_int_equal(config_parse_dynamic(&config, "dyn", mixed, strlen(mixed)), -EINVAL);
	assert_string_equal(
		config.error,
		"dyn:1: clientPort: only server, group and weight lines are allowed in this file");
	config_release(&config);
}

static void servers_that_speak_tls_need_certificates(void **state)
{
	struct config config;

	assert_int_equal(parse_ensemble(&config,
					MINIMAL "initLimit=5\nsyncLimit=2\nsslQuorum=true\n"
						"ssl.quorum.keyStore.location=/k\n"
						"server.1=a:1:2\nserver.2=b:1:2\n",
					1),
			 -EINVAL);
	assert_string_equal(config.error,
			    "zoo.cfg: sslQuorum: needs ssl.quorum.trustStore.location");
	config_release(&config);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(server_lines_become_servers),
		cmocka_unit_test(bad_server_lines_say_why),
		cmocka_unit_test(weights_need_groups),
		cmocka_unit_test(the_members_are_written_as_servers_exchange_them),
		cmocka_unit_test(a_line_can_have_a_tls_port),
		cmocka_unit_test(the_tls_port_of_another_server_enables_x509),
		cmocka_unit_test(groups_hold_every_participant_once),
		cmocka_unit_test(an_ensemble_obeys_leader_serves_and_autocreate),
		cmocka_unit_test(an_ensemble_may_be_reconfigured),
		cmocka_unit_test(an_ensemble_needs_its_limits_and_its_own_number),
		cmocka_unit_test(one_participant_is_standalone_at_its_lines_client_port),
		cmocka_unit_test(members_live_in_one_file_only),
		cmocka_unit_test(the_dynamic_file_holds_members_only),
		cmocka_unit_test(servers_that_speak_tls_need_certificates),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
