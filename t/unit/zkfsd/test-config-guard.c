/* A request for access control that the server does not understand stops the start. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "replica/config/config_guard.h"
#include "replica/config/config_keys.h"
#include "replica/config/configuration.h"
#include "src/base/mem.h"
#include "t/unit/lib/cmocka.h"
#include "t/unit/zkfsd/config-fixture.h"

#define SASL_PROVIDER "authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider\n"

#define GROUP_IN_ENSEMBLE                                                                          \
	"clientGroup=zkfs\ninitLimit=5\nsyncLimit=5\n"                                             \
	"server.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2\n"
#define QUORUM_TLS                                                                                 \
	"sslQuorum=true\nssl.quorum.keyStore.location=k.pem\n"                                     \
	"ssl.quorum.trustStore.location=t.pem\n"
#define QUORUM_SASL "quorum.auth.enableSasl=true\nquorum.auth.learnerRequireSasl=true\n"

/* phrase is a part of the refusal, or NULL if the configuration is accepted. */
static void expect(const char *flags, const char *lines, const char *phrase)
{
	char *text = mem_printf(MINIMAL "%s\n", lines);
	struct config config;
	int error;

	config_init(&config);
	config.myid = 1;
	error = config_parse_jvm_flags(&config, flags);
	if (error == 0)
		error = config_parse(&config, "zoo.cfg", text, strlen(text));
	if (error == 0)
		error = config_check(&config);
	if (phrase ? error != -EINVAL || !strstr(config.error, phrase) : error != 0)
		fail_msg("%s %s: %s", flags, lines, error ? config.error : "accepted");
	config_release(&config);
	free(text);
}

static void an_unclear_value_is_refused(void **state)
{
	expect_error(MINIMAL "enforce.auth.enabled=yes\n",
		     "zoo.cfg:3: enforce.auth.enabled: 'yes' would leave this protection off; "
		     "write true or false");
	expect("", "enforce.auth.enabled=true # since May", "protection off");
	expect("", "sessionRequireClientSASLAuth=\"true\"", "protection off");
	expect("", "ssl.quorum.hostnameVerification=1", "protection off");
	expect("", "ssl.crl=", "protection off");
	expect("", "admin.forceHttps=on", "protection off");
	expect("-Dzookeeper.enforce.auth.enabled=ture", "", "protection off");
	expect("-Dzookeeper.enforce.auth.enabled", "", "has no value");
}

static void a_clear_or_safe_value_keeps_its_meaning(void **state)
{
	expect("", "enforce.auth.enabled=no\nssl.crl=0\nadmin.forceHttps=False", NULL);
	expect("", "enforce.auth.enabled=TRUE\nenforce.auth.schemes=digest", NULL);
	expect("", "skipACL=true\nadmin.enableServer=yes\nextendedTypesEnabled=yes", NULL);
	expect("", "admin.enableServer=false\nadmin.forceHttps=yes\nadmin.serverAdress=x", NULL);
}

static void a_misspelled_guard_is_refused(void **state)
{
	expect_error(MINIMAL "clientPortAdress=127.0.0.1\n",
		     "zoo.cfg:3: clientPortAdress: unknown key that would leave a protection off; "
		     "write clientPortAddress, or remove it");
	expect("", "enforce.auth.enable=true", "write enforce.auth.enabled,");
	expect("", "sslquorum=true", "write sslQuorum,");
	expect("", "zookeeper.sslQuorum=true", "write sslQuorum,");
	expect("", "sessionRequireClientSaslAuth=true", "write sessionRequireClientSASLAuth,");
	expect("", "admin.serverAdress=127.0.0.1", "write admin.serverAddress,");
	expect("", "metricsProvider.httphost=127.0.0.1", "write metricsProvider.httpHost,");
	expect("-Dzookeeper.admin.forcehttps=true", "", "write admin.forceHttps,");
	expect("-Dzookeper.ssl.crl=true", "", "write ssl.crl,");
	expect("-Dzookeeper.enforce.auth.enable=true", "", "write enforce.auth.enabled,");
}

static void other_misspellings_are_warnings(void **state)
{
	expect("", "tikTime=1\nskipAcl=yes\nmetricsProvider.httpport=1\nadmin.serverport=1", NULL);
	expect("", "quorum.auth.learner.loginContext=QuorumLearner", NULL);
	expect("-Dzookeeper.tickTime=1 -Xmx1g -cp zookeeper.jar -Dzookeeper.log.dir", "", NULL);
}

static void every_guard_is_refused_without_its_last_letter(void **state)
{
	const struct config_key *key;
	int count = 0;

	for (size_t i = 0; (key = config_key_at(i)); i++) {
		char *line;

		if (!config_guard_like(key->name) || strcmp(key->name, "runAs") == 0)
			continue;
		line = mem_printf("%.*s=true", (int)strlen(key->name) - 1, key->name);
		expect("", line, key->name);
		free(line);
		count++;
	}
	/* A guard whose key is not in the table would be missing here. runAs is too short. */
	assert_int_equal(count, 37);
	expect("", "runas=zkfs", "write runAs,");
}

static void a_guard_in_the_wrong_place_is_refused(void **state)
{
	expect("-Dzookeeper.sslQuorum=true", "", "sslQuorum: has no effect as a -D option");
	expect("-DclientPortAddress=127.0.0.1", "", "clientPortAddress: has no effect as a -D");
	expect("\"-Dzookeeper.enforce.auth.enabled=true\"", "", "without quotes");
	expect("\xe2\x80\x93"
	       "Dzookeeper.ssl.crl=true",
	       "", "write -Dzookeeper.ssl.crl=");
}

static void a_mistake_that_opens_nothing_is_accepted(void **state)
{
	expect("-Dzookeeper.clientPortAddress=127.0.0.1", "clientPortAddress=127.0.0.1", NULL);
	expect("-Dzookeeper.sslQuorum=false -Dzookeeper.audit.enabled=false", "", NULL);
	expect("", "audit.enabled=false\nmetricsProvider.ssl.need.client.aut=false", NULL);
	expect("-DrunId=7 -Dssl.cert=/x", "", NULL);
	expect("", "admin.enableserver=false", "write admin.enableServer,");
	expect("-Dzookeeper.runas=zkfs", "", "write runAs,");
	expect("-Denforce.auth.enable=true", "", "write enforce.auth.enabled,");
}

static void a_client_group_needs_closed_quorum_ports(void **state)
{
	expect("", "clientGroup=zkfs", NULL);
	expect("", GROUP_IN_ENSEMBLE, "through the quorum port");
	expect("", GROUP_IN_ENSEMBLE QUORUM_TLS, NULL);
	expect("", GROUP_IN_ENSEMBLE QUORUM_TLS "portUnification=true", "through the quorum port");
	expect("", GROUP_IN_ENSEMBLE QUORUM_TLS "ssl.quorum.clientAuth=want", "the quorum port");
	expect("", GROUP_IN_ENSEMBLE QUORUM_SASL, "through the quorum port");
	expect("", GROUP_IN_ENSEMBLE QUORUM_SASL "quorum.auth.serverRequireSasl=true", NULL);
}

static void an_argument_file_is_refused(void **state)
{
	expect("-Xmx1g @/etc/options", "", "@/etc/options: is not read");
	expect("-XX:VMOptionsFile=/etc/options", "", "is not read");
}

static void half_a_request_is_refused(void **state)
{
	expect("", "enforce.auth.schemes=digest", "has no effect alone");
	expect("", "enforce.authentication.enabled=true\nenforce.auth.schemes=digest", "alone");
	expect("", "enforce.auth.enabled=false\nenforce.auth.schemes=digest", NULL);
	expect("", SASL_PROVIDER "requireClientAuthScheme=sasl", "requireClientAuthScheme: has no");
	expect("-Dzookeeper.requireClientAuthScheme=sasl", "", "requireClientAuthScheme: has no");
	expect("-Dzookeeper.sessionRequireClientSASLAuth=true",
	       SASL_PROVIDER "requireClientAuthScheme=sasl", NULL);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_unclear_value_is_refused),
		cmocka_unit_test(a_clear_or_safe_value_keeps_its_meaning),
		cmocka_unit_test(a_misspelled_guard_is_refused),
		cmocka_unit_test(other_misspellings_are_warnings),
		cmocka_unit_test(every_guard_is_refused_without_its_last_letter),
		cmocka_unit_test(a_guard_in_the_wrong_place_is_refused),
		cmocka_unit_test(a_mistake_that_opens_nothing_is_accepted),
		cmocka_unit_test(a_client_group_needs_closed_quorum_ports),
		cmocka_unit_test(an_argument_file_is_refused),
		cmocka_unit_test(half_a_request_is_refused),
	};

	return cmocka_run_group_tests_name("config, guards", tests, NULL, NULL);
}
